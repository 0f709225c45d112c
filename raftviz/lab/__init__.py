"""How does a cluster run, deterministically and under faults?

A lab supervises the servers and owns their network and clock. It has no user interface.
"""
