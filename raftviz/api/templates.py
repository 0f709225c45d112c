"""The most frequent event frames, for which ``raft.wire.templates`` compiles fast codecs."""

from __future__ import annotations

from raft.wire import forms
from raft.wire.templates import NUMBER, TIME
from raftviz.model.events import Event, MessageDelivered, MessageSent, Payload

_HAPPENINGS: tuple[Payload, ...] = (
    MessageDelivered(NUMBER),
    *(MessageSent(NUMBER, message, TIME) for message in forms.MESSAGES),
    *forms.EVENTS,
)

EVENTS = tuple(Event(NUMBER, TIME, TIME, NUMBER, what) for what in _HAPPENINGS)
