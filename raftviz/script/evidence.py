"""The facts that accompany a failure: the servers' state, their printed lines, and warnings."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from raft.core.events import Role, RoleChanged
from raft.core.words import role_name
from raft.printable import printable
from raftviz.api.subprocess import TRACE_HEADLINE
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.model.events import Event, Printed, Warned
from raftviz.model.explain.statement import has_guesses
from raftviz.model.server_view import ServerView
from raftviz.model.text.events import describe
from raftviz.model.text.values import clock_text, operation_text
from raftviz.model.view import ClusterView
from raftviz.model.words.durations import duration_text

QUOTED_AT_EXIT, QUOTED_OF_TRACEBACK = 20, 80
"""The printed lines that are quoted at a server's exit: usually, and to complete a traceback."""
TRACEBACK_SECONDS = 0.01
"""The lines that a server prints this shortly before its last one count as one traceback."""
QUOTED_ARRIVALS = 2
"""The messages that are quoted at a server's exit."""
QUOTED_DISTINCT = 5
"""The number of warnings that a failure quotes, and of printed lines at an unmet expectation."""


def quoted(events: Iterable[Event]) -> list[str]:
    """Return events as the indented lines of a proof."""
    return [f"  │ {clock_text(event.virtual_time)}  {describe(event)}" for event in events]


def last_output(prints: Sequence[Event], server: int) -> list[str]:
    """Quote the end of what a server printed before it exited, and mark a cut."""
    events = [event for event in prints if event.source == server]
    at_once = sum(
        events[-1].virtual_time - event.virtual_time < TRACEBACK_SECONDS for event in events
    )
    count = min(max(at_once, QUOTED_AT_EXIT), QUOTED_OF_TRACEBACK)
    start = max(len(events) - count, 0)
    tops = (
        i for i, event in enumerate(events) if i >= len(events) - at_once and _is_headline(event)
    )
    start = min(start, max(tops, default=start))  # a stack trace matters most at its error
    return [
        *["  │ … (earlier lines are left out)"] * (start > 0),
        *quoted(events[start : start + count]),
        *["  │ … (later lines are left out)"] * (start + count < len(events)),
    ]


def last_arrivals(deliveries: Sequence[MessageStep], server: int) -> tuple[str, ...]:
    """Quote the last messages that reached a server. One of them may have made it crash."""
    own = [step for step in deliveries if step.server == server]
    latest = own[-QUOTED_ARRIVALS:]
    return tuple(printable(f"  │ {clock_text(step.time)}  {step.arrival_text}") for step in latest)


def chronological(lines: Iterable[str]) -> list[str]:
    """Sort the lines of a proof, each of which begins with a gutter and its time."""
    return sorted(lines, key=lambda line: line.split()[:2])


def _is_headline(event: Event) -> bool:
    return isinstance(event.what, Printed) and bool(TRACE_HEADLINE.match(event.what.text))


class Evidence:
    """Collects what can explain a failure. It states facts, and names no cause."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self._warnings: dict[str, str] = {}
        self._timed_out_leader: Event | None = None
        """The latest event in which a leader became a candidate."""

    def apply(self, event: Event) -> None:
        """Remember a warning, or a change of role that Raft lacks."""
        match event.what:
            case Warned(text=text):
                self._warn(text)
            case RoleChanged(role=Role.CANDIDATE):
                server = self._view.servers.get(event.source)
                if server and server.role is Role.LEADER:
                    self._timed_out_leader = event
                    self._warn(_timed_out_text(event))
            case RoleChanged(role=Role.LEADER) if campaign := self._timed_out_leader:
                if (campaign.source, campaign.virtual_time) == (event.source, event.virtual_time):
                    # It has kept its role in a new term, and no timer is to blame.
                    self._warnings.pop(_pattern(_timed_out_text(campaign)), None)

    def _warn(self, text: str) -> None:
        self._warnings[_pattern(text)] = text

    @property
    def _latest_warnings(self) -> list[str]:
        return list(self._warnings.values())[-QUOTED_DISTINCT:]

    def warnings(self, headline: str = "") -> list[str]:
        """Return the latest warnings as indented, printable lines, except one in ``headline``."""
        others = (text for text in self._latest_warnings if text not in headline)
        return [printable(f"  warning: {text}") for text in others]

    def prints(self) -> list[Event]:
        """Return the latest printed lines, except those that only repeat a quoted warning."""
        warnings = self._latest_warnings
        prints = self._view.last_prints
        return [
            printed for printed in prints if not any(_repeats(printed, text) for text in warnings)
        ]

    def lines(self, now: float, *, knows_timers: bool) -> list[str]:
        """Return the indented, printable lines that describe the cluster at the time ``now``.

        ``knows_timers`` says whether a server that reports no timer has none.
        """
        view, lines = self._view, []
        ended = [operation for operation in view.operations if operation.outcome is not None]
        if ended and (last := ended[-1]).detail:
            lines.append(f"the last operation that ended, {operation_text(last)}: {last.detail}")
        servers = view.servers.values()
        lines += (f"S{server.id}: {self._state(server, now, knows_timers)}" for server in servers)
        state = [printable(f"  {line}") for line in lines]
        return [*state, *self.warnings(), *quoted(_distinct(self.prints()))]

    def _state(self, server: ServerView, now: float, knows_timers: bool) -> str:
        if not server.process.alive:
            return "down"
        facts = ["paused"] * server.process.paused
        if has_guesses(self._view):
            facts.append("reports no state")
        else:
            facts.append(f"{role_name(server.role)} in term {server.term}")
            log = f"log length {server.log.last_index}, commit index {server.commit_index}"
            facts.append(log + " (guesses)" * server.log.is_guessed)
        if server.timer.is_armed:
            facts.append(f"a timer is due in {duration_text(max(server.timer.deadline - now, 0))}")
        elif knows_timers:
            facts.append("reports no timer")
        if server.host.clock != 1:
            facts.append(f"its clock runs at {server.host.clock:g} times the usual speed")
        return ", ".join(facts)


def _timed_out_text(campaign: Event) -> str:
    return (
        f"S{campaign.source} went from leader straight to candidate at "
        f"{clock_text(campaign.virtual_time)}; did its election timer still run?"
    )


def _repeats(event: Event, warning: str) -> bool:
    """Return whether a printed line is a warning without its label, such as "S1 is blocked: "."""
    return isinstance(event.what, Printed) and warning.endswith(f": {event.what.text}")


def _distinct(prints: Sequence[Event]) -> list[Event]:
    """Return the last printed lines that differ in more than their numbers, oldest first."""
    latest = {_pattern(describe(event)): event for event in prints}
    return sorted(latest.values(), key=lambda event: event.sequence)[-QUOTED_DISTINCT:]


def _pattern(text: str) -> str:
    return re.sub(r"\d+", "0", text)
