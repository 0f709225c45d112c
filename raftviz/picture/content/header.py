"""What the header says about the cluster, its safety, its progress and its time."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from raft.core.events import Role
from raftviz.diagnosis.stalls.stall import StallKind
from raftviz.model.checkers.coverage import Missing, gaps_in
from raftviz.model.checkers.properties import LINEARIZABILITY
from raftviz.model.events import Mismatch, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.pace import PacePhase
from raftviz.model.screen_parts import PictureOption, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.text.faults import broken_text
from raftviz.model.text.values import enabled_options
from raftviz.picture.content.anomalies import anomalies
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.faces import doubt_of
from raftviz.picture.content.sides import is_stale
from raftviz.viewer.concealment import PUBLIC
from raftviz.viewer.screen import ScreenState

PARTS_SHOWN = {
    "term": (ScreenPart.TERMS,),
    "leader": (ScreenPart.ROLES,),
    "time": (ScreenPart.TIMERS,),
    "safety": (ScreenPart.COMMIT, ScreenPart.SAFETY),
    "anomalies": (ScreenPart.COMMIT, ScreenPart.SAFETY),
    "options": (ScreenPart.RPCS,),
    "broken": (ScreenPart.BROKEN,),
    "faults": (ScreenPart.FAULTS,),
    "rate": (ScreenPart.RATE,),
}
"""A fact is left out while a lesson hides one of its parts."""
STALL_TEXTS = {
    StallKind.NO_LEADER: "stalled",
    StallKind.CHANGING_LEADERS: "stalled: leaders keep changing",
    StallKind.NO_COMMIT: "stalled: no commits",
    StallKind.NO_ANSWER: "stalled: no answers",
}
"""The long form of each stall. Another fact of the header already says that there is no leader."""


class HeaderLabel(NamedTuple):
    """A few words of the header."""

    text: str
    emphasis: Emphasis = Emphasis.STRONG
    is_badge: bool = False
    """Whether the text stands on the colour of its emphasis."""
    term: int | None = None
    """The term on whose colour the text stands, if any."""


Form = Sequence[HeaderLabel]
"""One wording of a fact."""
Fact = list[Form]
"""The wordings of one fact, shortest first. It has none if there is nothing to say."""


class HeaderFacts:
    """The header's facts about a state."""

    def __init__(self, state: ScreenState) -> None:
        self._state = state

    def by_name(self) -> dict[str, Fact]:
        """Return the facts, without those that a lesson hides."""
        state = self._state
        if state.awaits_scene:
            return {}
        if state.lesson.is_text_only:
            return {"guests": self._guests()}
        if state.starting:
            return {"rate": self._rate()}
        leaders = self._leaders()
        suffered = self._anomalies()
        facts = {
            "rate": self._rate(),
            "term": self._term(leaders),
            "leader": self._leader(leaders),
            "up": self._up(),
            "safety": self._safety(has_anomaly=bool(suffered)),
            "anomalies": _badges(suffered, emphasis=Emphasis.WARNING) if suffered else [],
            "stall": self._stall(),
            "broken": self._broken(),
            "faults": self._faults(),
            "chaos": _badges("chaos", emphasis=Emphasis.WARNING) if state.view.chaos else [],
            "load": self._load(),
            "options": self._options(),
            "guests": self._guests(),
            "recorded": self._recorded(),
            "lag": self._lag(),
            "time": _texts(self.clock_text),
        }
        return {
            name: fact
            for name, fact in facts.items()
            if state.lesson.hidden.isdisjoint(PARTS_SHOWN.get(name, ()))
        }

    def _leaders(self) -> list[ServerView]:
        """Return the servers that believe that they lead, the oldest term first."""
        servers = self._state.view.servers.values()
        leaders = [server for server in servers if server.role is Role.LEADER]
        return sorted(leaders, key=lambda leader: (leader.term, leader.id))

    @property
    def _mark_if_guessed(self) -> str:
        """A question mark if roles and terms are guessed from messages; otherwise empty."""
        return doubt_of(*self._state.view.servers.values())

    def _term(self, leaders: list[ServerView]) -> Fact:
        """Return the cluster's highest term, unless one of several leaders is shown with it."""
        term = self._state.view.term
        if len(leaders) > 1 and leaders[-1].term == term:
            return []
        return [[HeaderLabel(f"term {term}{self._mark_if_guessed}", term=term)]]

    def _leader(self, leaders: list[ServerView]) -> Fact:
        """Return who leads, in several lengths, of which the header shows one that fits.

        A single leader's term is named only if it is not the highest.
        """
        if not leaders:
            return _texts(f"no leader{self._mark_if_guessed}", emphasis=Emphasis.STRONG)
        if ScreenPart.TERMS in self._state.lesson.hidden:
            names = ", ".join(
                f"★ leader {self._state.lesson.example.name(leader.id)}" for leader in leaders
            )
            return _texts(names, emphasis=Emphasis.STRONG)
        if len(leaders) > 1:
            return self._several_leaders(leaders)
        [leader] = leaders
        name = f"{self._state.lesson.example.name(leader.id)}{self._mark_if_guessed}"
        if leader.term != self._state.view.term:
            name += f" (term {leader.term})"
        role = "stale leader" if is_stale(self._state.view, leader.term) else "leader"
        return _texts(f"★ {name}", f"★ {role} {name}", emphasis=Emphasis.STRONG)

    def _several_leaders(self, leaders: list[ServerView]) -> Fact:
        """Return the ways to name several leaders with their terms, from shortest to longest.

        More than two leaders may shrink to their number.
        """
        doubt = self._mark_if_guessed
        short = self._leader_labels(leaders, term_prefix="t")
        full = self._leader_labels(leaders, term_prefix="term ")
        if len(leaders) == 2:
            return [short, full, [HeaderLabel(f"two leaders{doubt}:", Emphasis.STRONG), *full]]
        count = f"{len(leaders)} leaders{doubt}"
        alone = HeaderLabel(count, Emphasis.STRONG)
        lead = HeaderLabel(f"{count}:", Emphasis.STRONG)
        return [[alone], short, full, [lead, *full]]

    def _leader_labels(self, leaders: list[ServerView], term_prefix: str) -> Form:
        """Return a label such as ``★ S1 t3`` for each leader."""
        labels = []
        for leader in leaders:
            name = self._state.lesson.example.name(leader.id)
            text = f"★ {name} {term_prefix}{leader.term}{self._mark_if_guessed}"
            labels.append(HeaderLabel(text, term=leader.term))
        return labels

    def _up(self) -> Fact:
        """Return how many servers are up and, in the long form, how many are paused."""
        servers = self._state.view.servers.values()
        alive = [server for server in servers if server.process.alive]
        up = f"{len(alive)} of {len(servers)} up"
        if self._state.ending.reason is not None:
            return _texts(up, f"last known: {up}")
        paused = [server for server in servers if server.process.paused]
        return _texts(up, f"{up}, {len(paused)} paused") if paused else _texts(up)

    def _anomalies(self) -> str:
        """Return what the clients in the picture have suffered, unless a lesson hides remarks."""
        state = self._state
        if ScreenPart.REMARKS in state.lesson.hidden:
            return ""
        return ", ".join(anomalies(state))

    def _safety(self, *, has_anomaly: bool) -> Fact:
        """Return the violated properties, or else how much has been checked and found safe.

        Less can be checked if an external program does not report its roles, terms or logs.
        """
        view = self._state.view
        violated = self.violated_properties()
        if violated:
            return self._violation(violated)
        if LINEARIZABILITY in view.verdicts:
            return _texts("undecided", "linearizability undecided", emphasis=Emphasis.WARNING)
        if gaps := gaps_in(view):
            return self._partly_checked(gaps[0].missing)
        if any(server.machine.not_compared for server in view.servers.values()):
            return _texts("not compared", "✓ safe, state not compared", emphasis=Emphasis.WARNING)
        if has_anomaly:
            return _texts("✓ safe", "✓ Raft is safe", emphasis=Emphasis.GOOD)
        return _texts("✓ safe", emphasis=Emphasis.GOOD)

    def _partly_checked(self, missing: Missing) -> Fact:
        """Return what has been checked although some reports are missing."""
        match missing:
            case Missing.STATE if any(map(_is_answered, self._state.view.operations)):
                texts = "✓ linearizable", "✓ linearizable, Raft unchecked"
                return _texts(*texts, emphasis=Emphasis.GOOD)
            case Missing.STATE:
                return _texts("? unchecked", "? no state or answer to check")
            case Missing.ELECTIONS if self._state.view.has_guessed_logs:
                return _texts("? unchecked", "? no election, logs unchecked")
            case Missing.ELECTIONS:
                return _texts("? unchecked", "? no election to check")
            case Missing.TERMS:
                return _texts("? no terms", "? no terms to check")
            case Missing.CERTAIN_LOGS:
                texts = "✓ election, logs?", "✓ election, logs unchecked"
                return _texts(*texts, emphasis=Emphasis.GOOD)
            case Missing.LOGS:
                texts = "✓ election, logs?", "✓ election, no logs to check"
                return _texts(*texts, emphasis=Emphasis.GOOD)
            case Missing.COMMITS:
                texts = "✓ logs, commit?", "✓ logs, no commit to check"
                return _texts(*texts, emphasis=Emphasis.GOOD)
            case Missing.EVENTS:
                texts = "? events lost", "? lost events are unchecked"
                return _texts(*texts, emphasis=Emphasis.WARNING)

    def _stall(self) -> Fact:
        """Return the warning that the cluster makes no progress."""
        stall = self._state.stall
        if stall is None:
            return []
        return _badges("stalled", STALL_TEXTS[stall.kind], emphasis=Emphasis.WARNING)

    def violated_properties(self) -> list[str]:
        """Return the names of the violated properties, the ``PUBLIC`` ones first."""
        names = self._state.view.violations
        public = [name for name in names if name in PUBLIC]
        if PictureOption.PUBLIC_VERDICTS in self._state.lesson.options:
            return public
        return public + [name for name in names if name not in PUBLIC]

    def _violation(self, properties: list[str]) -> Fact:
        """Return the first violated property; in full with its time and the number of others."""
        first, *others = properties
        time, _ = self._state.view.verdicts[first]
        full = f"× {first} violated at {time:.2f} s"
        if others:
            full += f" and {len(others)} more"
        return _badges("× unsafe", f"× {first}", f"× {first} violated", full, emphasis=Emphasis.BAD)

    def _broken(self) -> Fact:
        """Return the warning that rules are broken. A lesson may ask which, so it hides them."""
        broken = self._state.view.broken
        if not broken:
            return []
        texts = ["BROKEN", "BROKEN ON PURPOSE"]
        if not self._state.has_presenter:
            texts.append(f"BROKEN ON PURPOSE: {broken_text(broken)}")
        return _badges(*texts, emphasis=Emphasis.BAD)

    def _faults(self) -> Fact:
        """Return the number of active faults, unless a lesson hides them or the keys."""
        state = self._state
        if state.shown.conceals or ScreenPart.KEYS in state.lesson.hidden:
            return []
        count = state.shown.fault_count
        if not count:
            return []
        return _texts("1 fault" if count == 1 else f"{count} faults", emphasis=Emphasis.WARNING)

    def _load(self) -> Fact:
        """Return the generated client load's throughput, latency and failures.

        Until these are measured, return the load's description.
        """
        view = self._state.view
        measured = view.measured
        if measured is None or not measured.seconds:
            first_two_words = " ".join(view.load.split()[:2])
            return _texts(first_two_words, view.load)
        rate = f"load {measured.ok / measured.seconds:.0f} ops/s"
        timed = f"{rate}, p99 {measured.p99 * 1000:.0f} ms" if measured.ok else rate
        counts = {"failed": measured.failed, "unknown": measured.unknown}
        faults = "".join(f", {count} {word}" for word, count in counts.items() if count)
        return _texts(rate, timed, timed + faults)

    def _options(self) -> Fact:
        """Return the lab's enabled options, except that its servers run in process."""
        settings = replace(self._state.view.settings, in_process=False)
        return _texts(", ".join(enabled_options(settings)))

    def _lag(self) -> Fact:
        """Return a warning while the screen is behind a running lab."""
        state = self._state
        if state.lag.seconds > 0 and state.ending.reason is None and not state.frozen:
            return _badges(f"behind by {state.lag.seconds:.0f} s", emphasis=Emphasis.BAD)
        return []

    @property
    def clock_text(self) -> str:
        """The simulated time, with milliseconds while it is frozen."""
        state = self._state
        decimals = 3 if state.frozen or state.past is not None else 2
        return f"{state.virtual:.{decimals}f} s"

    def _guests(self) -> Fact:
        """Return the number of guests of a shared screen, as a warning if they may run commands."""
        watching = f"{self._state.sharing.guests} watching"
        if self._state.sharing.guests_command:
            return _badges(f"{watching}, commands on", emphasis=Emphasis.WARNING)
        return _texts(watching) if self._state.sharing.guests else []

    def _recorded(self) -> Fact:
        """Return the size of the recording, while the past is shown."""
        size = self._state.lab.recorded_bytes
        if not self._state.is_rewound or self._state.lesson.is_experiment or not size:
            return []
        amount = f"{size / 1e6:.1f} MB" if size >= 1e6 else f"{size / 1e3:.0f} kB"
        return _texts(f"{amount} recorded")

    def _rate(self) -> Fact:
        """Return how fast simulated time advances, or why it does not.

        With ``auto_rate``, the speed adapts to what the cluster is doing, which the phase names.
        ``reached`` is the measured speed, if the requested one is not met.
        """
        state = self._state
        if state.is_in_past or (state.past is not None and not state.frozen):
            text = "◄ replay" if state.shown.is_replayed else "◄ past"
            return _badges(text, emphasis=Emphasis.WARNING)
        if state.ending.reason is not None:
            return _badges("■ ended", emphasis=Emphasis.BAD)
        if state.starting:
            return _texts("starting the servers…", emphasis=Emphasis.PLAIN)
        if state.lab.recorded or state.frozen:
            text = "recording" if state.lab.recorded else "frozen"
            return _badges(text, emphasis=Emphasis.STRONG)
        if state.view.clock.auto_rate:
            # Equal widths, so that the rest of the header does not move when the phase changes.
            texts = {phase: f"► auto: {phase.value}" for phase in PacePhase}
            longest = max(map(len, texts.values()))
            text = texts[state.shown.pace.phase].rjust(longest)
            return _texts("► auto", text, emphasis=Emphasis.PLAIN)
        text = f"► {pace_text(state.view.clock.rate)}"
        if state.lab.reached is None:
            return _texts(text, emphasis=Emphasis.PLAIN)
        return _texts(text, f"{text} (reached: ×{state.lab.reached:g})", emphasis=Emphasis.PLAIN)


def wording_of(fact: Fact, limit: int) -> str:
    """Return the longest wording of a fact that has at most ``limit`` characters, if any has."""
    wordings = (" ".join(label.text for label in form) for form in reversed(fact))
    return next((wording for wording in wordings if len(wording) <= limit), "")


def _texts(*texts: str, emphasis: Emphasis = Emphasis.QUIET) -> Fact:
    """Return a fact with these texts as its wordings, except the empty ones."""
    return [[HeaderLabel(text, emphasis)] for text in texts if text]


def _badges(*texts: str, emphasis: Emphasis) -> Fact:
    """Return a fact with these texts as its wordings, on the colour of an emphasis."""
    return [[HeaderLabel(text, emphasis, is_badge=True)] for text in texts]


def _is_answered(operation: OperationView) -> bool:
    """Return whether an operation's result says anything about its key."""
    return operation.outcome is Outcome.OK or operation.mismatch is not Mismatch.NONE


def pace_text(rate: float) -> str:
    """Return a rate of simulated time as ``10× slower``, ``real time`` or ``2× faster``."""
    if rate == math.inf:
        return "full speed"
    if rate == 1:
        return "real time"
    return f"{round(1 / rate, 2):g}× slower" if rate < 1 else f"{rate:g}× faster"
