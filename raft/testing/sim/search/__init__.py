"""How are many seeds run, and a failure shrunk and reported?

This package contains the ``raft sim`` command, its pool of worker processes, the shrinker that
minimizes a failing run, and the reports.
"""
