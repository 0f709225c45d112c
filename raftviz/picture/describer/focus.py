"""What a page is about, and what it must not show."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from raft.core.messages import EntryKind, ServerId
from raftviz.model.events import Event
from raftviz.model.screen_parts import FigureMark, LogMark, Marks, ScreenPart
from raftviz.model.view import ClusterView
from raftviz.script.subject import Subject
from raftviz.viewer.panel_names import LOGS
from raftviz.viewer.screen import ScreenState

_ALWAYS_USUAL = frozenset(
    {
        FigureMark.CLIENTS,
        FigureMark.CONFIGURATIONS,
        FigureMark.LEASES,
        FigureMark.MESSAGES,
    }
)


@dataclass(frozen=True, slots=True)
class Focus:
    """A moment of a cluster, as one page presents it."""

    state: ScreenState
    marks: Marks
    news: Sequence[Event] = ()
    """The events since the page's scene was set."""
    is_sequel: bool = False
    """Whether the page continues a script, whose earlier pages have shown all but the news."""

    @property
    def view(self) -> ClusterView:
        return self.state.view

    @property
    def subject(self) -> Subject:
        return self.state.lesson.subject

    @property
    def reproduces_figure(self) -> bool:
        """Whether a script builds given logs. Its faults and messages are only a means."""
        return self.is_sequel and self.state.lesson.is_figure

    def may_show(self, *parts: ScreenPart) -> bool:
        """Return whether the lesson hides none of the parts."""
        return self.state.lesson.hidden.isdisjoint(parts)

    def has_mark(self, *marks: LogMark | FigureMark) -> bool:
        """Return whether the page has any of the marks."""
        return not self.marks.isdisjoint(marks)

    def is_news(self, sequence: int) -> bool:
        """Return whether the event with this number came after the scene was set."""
        return bool(self.news) and sequence >= self.news[0].sequence

    def name(self, server: ServerId) -> str:
        return self.state.lesson.example.name(server)


def usual_marks(state: ScreenState) -> Marks:
    """Return the marks of a page whose author has listed none.

    It is about the logs once they hold more than no-ops, and until then about the timers.
    """
    lesson = state.lesson
    if lesson.is_figure:
        return frozenset({FigureMark.LOGS, FigureMark.VOTES, LogMark.CHECKS})
    usual = _ALWAYS_USUAL if has_working_leader(state.view) else _ALWAYS_USUAL | {FigureMark.VOTES}
    logs = [server.log for server in state.view.servers.values()]
    has_commands = any(entry.kind is not EntryKind.NOOP for log in logs for entry in log.entries)
    is_about_logs = has_commands or lesson.main_picture == LOGS or any(log.snapshot for log in logs)
    if not is_about_logs or ScreenPart.LOGS in lesson.hidden:
        return usual | {FigureMark.TIMERS}
    # The commands of the user's own state machine do not say what it holds.
    states = set() if state.view.settings.supports.key_value else {LogMark.STATE}
    return usual | {FigureMark.LOGS, FigureMark.COPIES, FigureMark.SESSIONS} | states


def has_working_leader(view: ClusterView) -> bool:
    """Return whether a leader has committed an entry of the latest term, long after its win."""
    if view.leader is None:
        return False
    leader = view.servers[view.leader]
    committed = leader.log.known_entry(leader.commit_index)
    return committed is not None and committed.term == view.term
