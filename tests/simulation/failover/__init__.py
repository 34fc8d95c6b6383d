"""The failover services' real code, in fencing's cluster and with its faults.

`workloads` models pods and Services, `judge` has the properties, and `seeds` draws a run.
"""
