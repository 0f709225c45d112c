"""How is a run stored, and how is it replayed?

This package contains the file format of recordings, and the code that plans and verifies a replay.
"""
