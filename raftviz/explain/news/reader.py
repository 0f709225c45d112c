"""Reads news from a stream, and adds what only the neighbouring events can tell."""

from __future__ import annotations

from raft.core.messages import ServerId
from raftviz.explain.instants import is_later
from raftviz.explain.news.dispatch import news_of
from raftviz.explain.news.item import News
from raftviz.model import events as ev
from raftviz.model.faults import PowerCut
from raftviz.model.view import ClusterView


class NewsReader:
    """Call ``read`` before the view applies each event."""

    def __init__(self) -> None:
        self._latest: dict[type, list[News]] = {}
        """For each kind of event, its latest simultaneous news."""
        self._losing_power: set[ServerId] = set()
        """The servers whose power has been cut, and whose exit is still to come."""

    def read(self, event: ev.Event, view: ClusterView) -> News | None:
        """Return the event as news, or None if it is routine."""
        what = event.what
        if isinstance(what, ev.LabStarted):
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
        return self._join_group(news)

    def _end_groups_of_faults(self) -> None:
        """Keep the faults of two commands apart, even in frozen time."""
        groups = self._latest.items()
        self._latest = {kind: group for kind, group in groups if not group[0].is_fault}

    def _join_group(self, news: News) -> News:
        kind = type(news.event.what)
        group = self._latest.get(kind)
        if group is None or is_later(news.event, group[0].event.virtual_time):
            group = self._latest[kind] = []
        group.append(news)
        return news._replace(simultaneous=group)
