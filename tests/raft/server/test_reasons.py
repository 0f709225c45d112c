"""What servers tell of their decisions is bounded, and changes nothing."""

from __future__ import annotations

from raft.core.events import RuleApplied
from raft.core.messages import Term
from raft.core.rules import Rules
from raft.server.reasons import A_SECOND, AT_ONCE, reasoned


def test_under_load_reports_are_rate_limited_for_each_result() -> None:
    told: list[RuleApplied] = []
    now = 0.0
    rules = reasoned(Rules(), told.append, lambda: now)
    for _ in range(1000):
        assert rules.may_commit(Term(2), Term(2))
        now += 0.001
    assert AT_ONCE <= len(told) <= AT_ONCE + A_SECOND
    assert not rules.may_commit(Term(1), Term(2))
    assert told[-1].result == "False"
