"""A recording as a log for ShiViz (https://bestchai.bitbucket.io/shiviz/).

That draws space and time: a line for every server, an arrow for every message.
Each event has a vector clock: how many events of every server it can know of. A server counts its
own events, and takes over with a message what its sender knew. The first line of the log tells
ShiViz how to read the others, and the second one that there is one run in it.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator

from raft.core.messages import ServerId
from raftviz.model import events as ev
from raftviz.model.text.events import clock_text, describe, noteworthy
from raftviz.model.view import ClusterView

HEAD = r"(?<host>\S+) (?<clock>\{[^}]*\}) (?<time>\S+) (?<event>.*)"

_ON_PROCESSES = ev.ServerSpawned | ev.ServerExited | ev.ServerPaused | ev.ServerResumed
Clock = Counter[ServerId]


def shiviz_log(events: Iterable[ev.Event]) -> Iterator[str]:
    """Yield the lines: all messages, and whatever servers do that is part of the story."""
    yield from (HEAD, "")
    view = ClusterView()
    clocks: dict[ServerId, Clock] = {}
    sent: dict[int, Clock] = {}
    """What the sender of each message knew that is on its way."""
    for event in events:
        server = _place(event, view)
        if server:
            clock = clocks.setdefault(server, Clock())
            if isinstance(event.what, ev.MessageDelivered):
                clock |= sent.get(event.what.message_id, Clock())
            clock[server] += 1
            told = json.dumps({f"S{one}": count for one, count in sorted(clock.items())})
            yield f"S{server} {told} {clock_text(event.virtual_time)} {describe(event, view)}"
        match event.what:
            case ev.MessageSent(number) if server:
                sent[number] = clocks[server].copy()
            case ev.MessageDuplicated(number, copy) if number in sent:
                sent[copy] = sent[number]
            case ev.MessageDelivered(number) | ev.MessageDropped(number):
                sent.pop(number, None)
        view.apply(event)


def _place(event: ev.Event, view: ClusterView) -> ServerId:
    """Return the server at which something happened that is to be seen, 0 if there is none."""
    match event.what:
        case ev.MessageSent(message=message):
            return message.src
        case ev.MessageDelivered(number) if (flight := view.flights.get(number)) is not None:
            return flight.dst
        case _ if isinstance(event.what, _ON_PROCESSES):
            return event.what.server
    return event.source if noteworthy(event, view) else ServerId(0)
