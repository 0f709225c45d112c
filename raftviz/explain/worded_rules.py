"""A decision by a rule that no function of ``Rules`` applies, so that only words can show it."""

from __future__ import annotations

from typing import NamedTuple

from raft.core.events import RuleApplied, RuleValue
from raft.core.messages import ServerId


class WordedDecision(NamedTuple):
    """What a server or its client did, and by which rule."""

    server: ServerId
    text: str
    reason: RuleApplied


def applied(rule: str, result: str, **facts: object) -> RuleApplied:
    """Return a rule's result for these facts, in the form in which servers report their rules."""
    values = tuple(RuleValue(name, str(fact)) for name, fact in facts.items())
    return RuleApplied(rule, values, result)
