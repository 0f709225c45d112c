"""How does a cluster run, deterministically and under faults?

This package contains the lab, which supervises the servers, owns their network and clock, and has
no user interface.
"""
