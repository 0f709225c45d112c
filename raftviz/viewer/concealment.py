"""Decides what the screen may show while a lesson asks the reader to find a fault.

Symptoms stay visible: roles, terms, logs, crashes and violated properties. Their injected causes
are hidden.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TypeGuard

from raft.core.events import RuleApplied
from raftviz.model import events as ev
from raftviz.model.checkers.properties import LINEARIZABILITY, SafetyProperty
from raftviz.model.presentation import Concealment
from raftviz.model.text.events import KINDS

PUBLIC = frozenset(
    {LINEARIZABILITY, *(safety_property.value for safety_property in SafetyProperty)}
)
"""The properties that may be named during a lesson. Any other would give away a broken rule."""


def concealed(event: ev.Event) -> ev.Event | None:
    """Return the event without any mention of an injected fault, or None to omit it."""
    concealment = KINDS[type(event.what)].concealment
    if concealment is not Concealment.REDACTED:
        return event if concealment is Concealment.SHOWN else None
    match what := event.what:
        case ev.LabStarted():
            return replace(event, what=replace(what, broken=""))
        case RuleApplied() if what.broken:
            return replace(event, what=replace(what, broken="", right=what.result))
        case ev.AttemptChanged():
            return None if what.stage.is_loss else event
        case ev.Verdict():
            return event if what.promise in PUBLIC else None
        case RuleApplied() | ev.MessageDropped():  # the view needs a drop: see ``is_injected_loss``
            return event
    raise AssertionError(f"no rule redacts {type(what).__name__}")


def is_injected_loss(what: ev.Payload) -> TypeGuard[ev.MessageDropped]:
    """Return whether a fault dropped a message. Such a message vanishes without a mark."""
    return isinstance(what, ev.MessageDropped) and what.reason is not ev.DropReason.SERVER_DOWN
