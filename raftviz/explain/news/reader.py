"""Reads news from a stream, and adds what only the neighbouring events can tell."""

from __future__ import annotations

from raft.core.messages import AppendEntries, InstallSnapshot, RequestPreVote, RequestVote, ServerId
from raftviz.explain.instants import begins_instant, is_later
from raftviz.explain.news.dispatch import news_of
from raftviz.explain.news.item import Broadcast, News
from raftviz.model import events as ev
from raftviz.model.faults import PowerCut
from raftviz.model.journal import Flight
from raftviz.model.trace import RESOLUTION
from raftviz.model.view import ClusterView

_REQUESTS = AppendEntries | InstallSnapshot | RequestPreVote | RequestVote


class NewsReader:
    """Call ``read`` before the view applies each event."""

    def __init__(self) -> None:
        self._latest: dict[tuple[type, ServerId | None], list[News]] = {}
        """The latest simultaneous news, by the kind of event and the sender of any broadcast."""
        self._received: dict[ServerId, Broadcast | None] = {}
        """The broadcast of the last message that each server has got in the current instant."""
        self._time = 0.0
        self._losing_power: set[ServerId] = set()
        """The servers whose power has been cut, and whose exit is still to come."""

    def read(self, event: ev.Event, view: ClusterView) -> News | None:
        """Return the event as news, or None if it is routine."""
        what = event.what
        if self._received and begins_instant(event, self._time):
            self._received.clear()
        if isinstance(what, ev.MessageDelivered) and (flight := view.flights.get(what.message_id)):
            self._received[flight.dst] = _broadcast_of(flight, event.virtual_time, view)
            self._time = event.virtual_time
        elif isinstance(what, ev.LabStarted):
            self._latest.clear()
        elif isinstance(what, ev.CommandBegun):
            self._end_groups_of_faults()
        elif isinstance(what, PowerCut):
            self._losing_power.add(what.server)
        news = news_of(event, view)
        if news is None:
            return None
        if isinstance(what, ev.ServerExited) and news.server in self._losing_power:
            self._losing_power.remove(news.server)
            news = news._replace(lost_power=True)
        if not news.is_fault and (broadcast := self._received.get(news.server)):
            news = news._replace(broadcast=broadcast)
        return self._join_group(news)

    def _end_groups_of_faults(self) -> None:
        """Keep the faults of two commands apart, even in frozen time."""
        groups = self._latest.items()
        self._latest = {kind: group for kind, group in groups if not group[0].is_fault}

    def _join_group(self, news: News) -> News:
        key = type(news.event.what), news.broadcast.sender if news.broadcast else None
        group = self._latest.get(key)
        if group is None or not _belong_together(group[0], news):
            group = self._latest[key] = []
        group.append(news)
        return news._replace(simultaneous=group)


def _belong_together(first: News, later: News) -> bool:
    if later.broadcast is not None:
        return later.broadcast == first.broadcast
    return not is_later(later.event, first.event.virtual_time)


def _broadcast_of(flight: Flight, now: float, view: ClusterView) -> Broadcast | None:
    """Return the broadcast of a request that arrives on time over one of unequal links."""
    link = view.links.get((flight.src, flight.dst))
    if link is None or not link.spread or not isinstance(flight.message, _REQUESTS):
        return None
    ends = flight.sent + link.delay + link.spread + RESOLUTION
    return Broadcast(flight.src, flight.sent, ends) if now <= ends else None
