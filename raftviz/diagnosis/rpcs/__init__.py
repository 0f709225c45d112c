"""Explains a violation by the RPCs of Maelstrom programs, without reading any program's state.

``history`` has the latest RPCs. ``tally`` finds why a leader had no right to its term,
``restriction`` a vote for an outdated log, and ``stale`` a message of an earlier term that took
effect. They run only once a property is violated, so they never accuse a correct program.
"""
