"""Exports a recording as a log for ShiViz (https://bestchai.bitbucket.io/shiviz/).

ShiViz draws a space-time diagram with a line for each server and an arrow for each message. It
needs a vector clock on every event: a server increments its own component, and merges the sender's
clock when a message is delivered. The first line of the log is the regular expression that parses
the events. The second line is empty, which means that the log holds a single run.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator

from raft.core.messages import ServerId
from raftviz.model import events as ev
from raftviz.model.text.events import describe, noteworthy
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView

HEAD = r"(?<host>\S+) (?<clock>\{[^}]*\}) (?<time>\S+) (?<event>.*)"

_ON_PROCESSES = ev.ServerSpawned | ev.ServerExited | ev.ServerPaused | ev.ServerResumed
Clock = Counter[ServerId]


def shiviz_log(events: Iterable[ev.Event]) -> Iterator[str]:
    """Yield the lines of the log: all messages, and the noteworthy events of each server."""
    yield from (HEAD, "")
    view = ClusterView()
    clocks: dict[ServerId, Clock] = {}
    sent: dict[int, Clock] = {}
    """The sender's vector clock at the time of sending, for each message in flight."""
    for event in events:
        server = _server_of(event, view)
        if server:
            clock = clocks.setdefault(server, Clock())
            if isinstance(event.what, ev.MessageDelivered):
                clock |= sent.get(event.what.message_id, Clock())
            clock[server] += 1
            vector = json.dumps(
                {f"S{server_id}": count for server_id, count in sorted(clock.items())}
            )
            yield f"S{server} {vector} {clock_text(event.virtual_time)} {describe(event, view)}"
        match event.what:
            case ev.MessageSent(number) if server:
                sent[number] = clocks[server].copy()
            case ev.MessageDuplicated(number, copy) if number in sent:
                sent[copy] = sent[number]
            case ev.MessageDelivered(number) | ev.MessageDropped(number):
                sent.pop(number, None)
        view.apply(event)


def _server_of(event: ev.Event, view: ClusterView) -> ServerId:
    """Return the server on whose line the event appears, or 0 if the log omits it."""
    match event.what:
        case ev.MessageSent(message=message):
            return message.src
        case ev.MessageDelivered(number) if (flight := view.flights.get(number)) is not None:
            return flight.dst
        case _ if isinstance(event.what, _ON_PROCESSES):
            return event.what.server
    return event.source if noteworthy(event, view) else ServerId(0)
