"""Does a run keep the safety properties of Raft, and is its history linearizable?

This package contains the checkers that test these properties after each event.
"""
