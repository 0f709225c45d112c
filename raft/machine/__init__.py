"""What do committed commands do?

This package contains the state machine interface, wrappers that add batches, sessions and error
checks, and two state machines: a key-value store and a register.
"""
