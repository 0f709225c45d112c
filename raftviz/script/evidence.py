"""The facts that accompany a failure: the servers' state, their printed lines, and warnings."""

from __future__ import annotations

import enum
from collections import defaultdict, deque
from collections.abc import Iterable, Sequence
from itertools import chain, repeat
from typing import NamedTuple

from raft.core.events import Role, RoleChanged
from raft.core.messages import ServerId
from raft.core.words import role_name
from raft.printable import printable
from raftviz.api.subprocess import TRACE_HEADLINE
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.diagnosis.source_lines import without_numbers
from raftviz.explain.statement import has_guesses
from raftviz.model.events import Event, Mistake, Printed, ProofStep, Topic, Verdict, Warned
from raftviz.model.server_view import LAB, ServerView
from raftviz.model.text.durations import duration_text
from raftviz.model.text.events import describe
from raftviz.model.text.values import clock_text, operation_text, proof_lines
from raftviz.model.view import ClusterView

QUOTED_AT_EXIT, QUOTED_OF_TRACEBACK = 20, 80
"""The printed lines that are quoted at a server's exit: usually, and to complete a traceback."""
TRACEBACK_SECONDS = 0.01
"""The lines that a server prints this shortly before its last one count as one traceback."""
QUOTED_ARRIVALS = 2
"""The messages that are quoted at a server's exit."""
QUOTED_DISTINCT = 5
"""The number of warnings that a failure quotes, and of printed lines at an unmet expectation."""
PRELUDE_EVENTS = 4
"""The number of a server's prints and changes of role that are kept for its next warning."""


class Relevance(enum.IntEnum):
    """The kinds of evidence, the most telling first."""

    DIAGNOSIS = enum.auto()
    WARNING = enum.auto()
    OF_ACCUSED = enum.auto()
    OF_OTHERS = enum.auto()
    PRINT = enum.auto()


class ProofLine(NamedTuple):
    """An indented, printable line of a failure's proof."""

    text: str
    relevance: Relevance = Relevance.OF_OTHERS
    time: float = 0.0
    quotes: Printed | Warned | None = None
    server: ServerId = LAB
    """The server that printed it, if it is a print."""


class RunWarning(NamedTuple):
    """The first warning of a run about one mistake, and what led to it."""

    warned: Warned
    time: float | None = None
    """The cluster time in seconds, or None if the warning is about the whole run."""
    prelude: tuple[str, ...] = ()
    """Its server's prints and changes of role just before it, as the lines of a proof."""
    line_number: int = 0
    """The number of the script's line that was running."""


def quoted(prints: Iterable[Event]) -> list[ProofLine]:
    """Return the lines that quote what programs have printed."""
    return [
        ProofLine(_step_text(event), Relevance.PRINT, event.virtual_time, event.what, event.source)
        for event in prints
        if isinstance(event.what, Printed)
    ]


def _step_text(event: Event) -> str:
    text = describe(event)
    if isinstance(change := event.what, RoleChanged):
        text = f"S{event.source} becomes {role_name(change.role)} in term {change.term}"
    return f"  │ {clock_text(event.virtual_time)}  {text}"


def verdict_lines(verdict: Verdict, now: float) -> list[ProofLine]:
    """Return the lines of the proof of a verdict that is given at the time ``now``."""
    texts = proof_lines(verdict)
    steps = chain(verdict.steps, repeat(ProofStep(now, is_central=False)))
    return [
        ProofLine(text, _of_accused_if(step.is_central), step.time)
        for text, step in zip(texts, steps, strict=False)
    ]


def _of_accused_if(is_accused: bool) -> Relevance:
    return Relevance.OF_ACCUSED if is_accused else Relevance.OF_OTHERS


def last_output(prints: Sequence[Event], server: int) -> list[ProofLine]:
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
        *[ProofLine("  │ … (earlier lines are left out)")] * (start > 0),
        *quoted(events[start : start + count]),
        *[ProofLine("  │ … (later lines are left out)")] * (start + count < len(events)),
    ]


def last_arrivals(deliveries: Sequence[MessageStep], server: int) -> tuple[ProofLine, ...]:
    """Quote the last messages that reached a server. One of them may have made it crash."""
    own = [step for step in deliveries if step.server == server]
    lines = []
    for step in own[-QUOTED_ARRIVALS:]:
        text = printable(f"  │ {clock_text(step.time)}  {step.arrival_text}")
        lines.append(ProofLine(text, Relevance.OF_ACCUSED, step.time))
    return tuple(lines)


def chronological(lines: Iterable[ProofLine]) -> list[ProofLine]:
    """Sort the lines of a proof. Those of one instant keep their order."""
    return sorted(lines, key=lambda line: line.time)


def _is_headline(event: Event) -> bool:
    return isinstance(event.what, Printed) and bool(TRACE_HEADLINE.match(event.what.text))


class Evidence:
    """Collects what can explain a failure. It states facts, and names no cause."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self.first_warnings: dict[Mistake, RunWarning] = {}
        self._latest_warnings: dict[Mistake, Warned] = {}
        self._recent: defaultdict[ServerId, deque[Event]] = defaultdict(
            lambda: deque(maxlen=PRELUDE_EVENTS)
        )
        """Each server's latest prints and changes of role."""
        self._leader_campaign: Event | None = None
        """The latest event in which a leader became a candidate, which Raft's leaders never do."""

    def apply(self, event: Event, line_number: int) -> None:
        """Remember a warning, a print or a change of role, during this line of the script."""
        match event.what:
            case Warned() as warned:
                first = RunWarning(warned, event.virtual_time, self._prelude(warned), line_number)
                self.first_warnings.setdefault(warned.mistake, first)
                self._latest_warnings[warned.mistake] = warned
            case Printed():
                self._recent[event.source].append(event)
            case RoleChanged(role=role):
                self._recent[event.source].append(event)
                self._follow_role(event, role)

    def _follow_role(self, change: Event, role: Role) -> None:
        server = self._view.servers.get(change.source)
        campaign = self._leader_campaign
        if role is Role.CANDIDATE and server and server.role is Role.LEADER:
            self._leader_campaign = change
        elif role is Role.LEADER and campaign and _is_same_turn(campaign, change):
            self._leader_campaign = None  # it has kept its role in a new term: no timer is to blame

    def _prelude(self, warned: Warned) -> tuple[str, ...]:
        recent = (event for server in warned.about.servers for event in self._recent[server])
        return tuple(_step_text(event) for event in recent if not _repeats(event, warned))

    @property
    def _quoted_warnings(self) -> list[Warned]:
        return list(self._latest_warnings.values())[-QUOTED_DISTINCT:]

    def warnings(self) -> list[ProofLine]:
        """Return the lines that quote the latest warnings."""
        return list(map(_warning_line, self._quoted_warnings))

    def prints(self) -> list[Event]:
        """Return the latest printed lines, except those that only repeat a quoted warning."""
        warnings = self._quoted_warnings
        return [
            printed
            for printed in self._view.last_prints
            if not any(_repeats(printed, warned) for warned in warnings)
        ]

    def lines(self, now: float, about: Topic, *, knows_timers: bool) -> list[ProofLine]:
        """Return the lines that describe the cluster when an expectation fails at the time ``now``.

        ``knows_timers`` says whether a server that reports no timer has none.
        """
        lines = []
        ended = [operation for operation in self._view.operations if operation.outcome is not None]
        if ended and (last := ended[-1]).detail:
            text = f"  the last operation that ended, {operation_text(last)}: {last.detail}"
            lines.append(ProofLine(printable(text)))
        for server in self._view.servers.values():
            text = f"  S{server.id}: {self._state(server, now, knows_timers)}"
            lines.append(ProofLine(text, _of_accused_if(server.id in about.servers)))
        if self._leader_campaign:
            lines.append(_warning_line(Warned(_leader_campaign_text(self._leader_campaign))))
        return [*lines, *self.warnings(), *quoted(_distinct(self.prints()))]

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


def _is_same_turn(first: Event, second: Event) -> bool:
    return (first.source, first.virtual_time) == (second.source, second.virtual_time)


def _leader_campaign_text(campaign: Event) -> str:
    return (
        f"S{campaign.source} went from leader straight to candidate at "
        f"{clock_text(campaign.virtual_time)}, although a leader starts no election"
    )


def _warning_line(warned: Warned) -> ProofLine:
    return ProofLine(printable(f"  warning: {warned.text}"), Relevance.WARNING, quotes=warned)


def _repeats(event: Event, warned: Warned) -> bool:
    """Return whether a program has printed its own warning, without the first words."""
    return isinstance(event.what, Printed) and warned.text.endswith(f": {event.what.text}")


def _distinct(prints: Sequence[Event]) -> list[Event]:
    """Return the last printed lines that differ in more than their numbers, oldest first."""
    latest = {
        without_numbers(event.what.text): event
        for event in prints
        if isinstance(event.what, Printed)
    }
    return sorted(latest.values(), key=lambda event: event.sequence)[-QUOTED_DISTINCT:]
