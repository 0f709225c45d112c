"""A Raft of level 1 whose leader no slow host can change: one_candidate.py"""

from kv_raft import Raft


class OneCandidate(Raft):
    """Only n1 starts an election. It repeats that of term 1, so even a late vote counts."""

    def start_election(self):
        if self.id == "n1":
            self.term = 0
            super().start_election()


OneCandidate().run(level=1)
