"""Reads the marks that a ``CommandGiven`` stores: the answer ``PENDING``, and the number 0.

In frozen time, the lab answers ``PENDING`` to a command with the trait ``may_be_pending``. A
second ``CommandGiven`` later reports the outcome. Its number is 0, like that of a command of chaos,
which gives none of these. A client's request has events of its own for its start and its end.
"""

from __future__ import annotations

from typing import TypeGuard

from raftviz.commands.language import may_be_pending
from raftviz.model.events import CommandGiven, Payload
from raftviz.model.text.answers import PENDING


def begins_pending_change(what: Payload) -> bool:
    """Return whether an event answers a change that has yet to end."""
    return isinstance(what, CommandGiven) and what.answer == PENDING and may_be_pending(what.text)


def ends_pending_change(what: Payload) -> TypeGuard[CommandGiven]:
    """Return whether an event reports the outcome of a change that was pending."""
    return isinstance(what, CommandGiven) and not what.number and may_be_pending(what.text)


def is_from_chaos(given: CommandGiven) -> bool:
    """Return whether chaos gave a command, rather than the user or a script."""
    return not given.number and not may_be_pending(given.text)
