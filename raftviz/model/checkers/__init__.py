"""Does a run keep the safety properties of Raft, and is its history linearizable?"""
