"""The fencing services' real code on a virtual clock, with random faults.

`clock`, `network`, `kubernetes` and `switches` are the models, `cluster` runs the services among
them, `faults` is what can happen, and `judge` has the properties. `seeds` draws a run from a seed.
"""
