"""A machine that was removed while it was off stops itself when it returns.

Each machine has a random secret, and the control planes have a copy. They disclose it once the
machine is removed. A machine that hears its own secret therefore has a proof, which needs no API,
no clock and no address, and which a pod can neither read nor guess. Silence changes nothing.
"""
