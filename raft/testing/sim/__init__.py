"""Does a simulated cluster stay correct under the faults of a seed? See ``raft sim --help``."""

MOST_SERVERS = 7
SHORT, LONG = 4.0, 60.0
"""Simulated seconds of faults per seed, in the usual tests and in the slow ones."""
