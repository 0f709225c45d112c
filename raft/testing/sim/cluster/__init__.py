"""What does a simulated cluster consist of?

This package contains the simulated servers with their clocks, disks and state machine, the network
between them, and their clients.
"""
