"""Does a simulated cluster stay correct under the faults of a seed? See ``raft sim --help``."""

MOST_SERVERS = 7
SHORT, LONG = 4.0, 60.0
"""How long faults are injected per seed, in simulated seconds: in the usual and the slow tests."""
