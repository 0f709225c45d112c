"""How does a server run in simulated time, so that a seed reproduces a run?

This package contains an event loop that simulates a host, and a variant of it whose time and
network another process controls.
"""
