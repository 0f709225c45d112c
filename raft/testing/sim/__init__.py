"""Does a simulated cluster stay correct under the faults of a seed?

This package contains the deterministic simulator behind ``raft sim``, which derives a cluster and
its faults from a random seed and checks Raft's invariants after every event.
"""

MOST_SERVERS = 7
SHORT, LONG = 4.0, 60.0
"""The simulated seconds for which a run injects faults: SHORT by default, LONG in slow tests."""
