"""How is a run forked, that is, continued from a past moment?

This package contains the code that replays the run in a second lab, which then replaces the first.
"""
