"""What is checked during a run, and at its end?

This package contains the safety invariants that the simulator checks after every event, and the
liveness checks that follow once all faults are healed.
"""
