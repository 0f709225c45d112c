"""Formats results: coverage, the command that reproduces a run, and the run's last events."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from raft.core.events import CoreEvent
from raft.core.messages import Message, ServerId
from raft.testing.network import Happening
from raft.testing.sim import SHORT
from raft.testing.sim.checks.states import STATES
from raft.testing.sim.faults import KINDS, Fault
from raft.testing.sim.run import Outcome, run
from raft.testing.sim.scenario import scenario
from raft.testing.sim.words import happening_line

REPLAY_LINES = 200
"""The number of lines that are printed from the end of a failed run's event trace.

It is enough to show most runs in full once they have been shrunk.
"""

_MASK = (1 << 64) - 1


@dataclass(slots=True)
class Summary:
    """The accumulated outcomes of many runs."""

    seeds: int = 0
    events: int = 0
    checked: int = 0
    committed: int = 0
    operations: int = 0
    answered: int = 0
    trace: int = 0
    """A fingerprint of all runs: the sum of the hashes of each run's events.

    A sum is used so that the order in which the runs finish does not matter.
    """
    faults: Counter[str] = field(default_factory=Counter)
    states: Counter[str] = field(default_factory=Counter)
    failures: list[Outcome] = field(default_factory=list)

    def add(self, outcome: Outcome) -> None:
        self.seeds += 1
        self._add_totals(outcome)
        if outcome.failure is not None:
            self.failures.append(outcome)

    def merge(self, other: Summary) -> None:
        self.seeds += other.seeds
        self._add_totals(other)
        self.failures += other.failures

    def _add_totals(self, other: Outcome | Summary) -> None:
        self.events += other.events
        self.checked += other.checked
        self.committed += other.committed
        self.operations += other.operations
        self.answered += other.answered
        self.trace = (self.trace + other.trace) & _MASK
        self.faults += other.faults
        self.states += other.states

    def lines(self, seconds: float) -> Iterator[str]:
        """Yield the coverage report. ``seconds`` is the elapsed wall-clock time."""
        yield (
            f"{self.seeds:,} seeds, {self.events:,} events "
            f"({self.events / seconds:,.0f} a second), "
            f"{self.checked:,} facts checked, {self.committed:,} entries committed, "
            f"{self.answered:,} of {self.operations:,} operations answered"
        )
        yield "faults: " + _counted(self.faults)
        yield "states: " + _counted(self.states)
        if missing := [kind for kind in KINDS if kind not in self.faults]:
            yield "no fault of kind: " + ", ".join(missing)
        if missing := [state for state in STATES if state not in self.states]:
            yield "states not reached: " + ", ".join(missing)
        # After a failure, the set of completed seeds depends on the timing of the workers.
        if self.seeds == 1 or not self.failures:
            yield trace_line(self.trace)


def trace_line(trace: int) -> str:
    """Format a trace hash. Identical runs print the same line."""
    return f"trace: {trace & _MASK:016x}"


def _counted(counts: Counter[str]) -> str:
    return ", ".join(f"{name} {count:,}" for name, count in counts.most_common()) or "none"


def command(outcome: Outcome) -> str:
    """Return the command line that reproduces a run exactly."""
    plan = outcome.plan
    seed = plan.scenario.seed
    words = [f"raft sim --seeds {seed}"]
    if plan.scenario.size != scenario(seed).size:
        words.append(f"--servers {plan.scenario.size}")
    if plan.scenario.seconds != SHORT:
        words.append(f"--seconds {plan.scenario.seconds:g}")
    if plan.scenario.textbook:
        words.append("--textbook")
    if plan.scenario.mutant:
        words.append(f"--mutant {plan.scenario.mutant}")
    if plan.kinds is not None:
        words.append("--faults " + ",".join(plan.kinds))
    kept = [str(fault.number) for fault in plan.faults if fault.at < plan.end]
    words.append("--keep " + (",".join(kept) or "none"))
    if plan.until is not None:
        words.append(f"--until {plan.until:.3f}")
    if plan.operations is not None:
        words.append(f"--operations {plan.operations}")
    return " ".join(words)


def format_replay(outcome: Outcome) -> list[str]:
    """Replay an outcome's plan. Return its settings, its faults and its last events as lines."""
    tail: deque[str] = deque(maxlen=REPLAY_LINES)
    total = 0

    def watch(now: float, server: ServerId, what: object) -> None:
        nonlocal total
        line = _line(server, what)
        if line is not None:
            total += 1
            tail.append(f"{now:9.4f}  {line}")

    again = run(outcome.plan, watch)
    lines = list(_setting(again))
    if total > len(tail):
        lines.append(f"  ({total - len(tail):,} earlier lines omitted)")
    lines += tail
    if again.failure is not None:
        lines.append(f"{again.failure.at:9.4f}  {again.failure.text}")
    return lines


def _setting(outcome: Outcome) -> Iterable[str]:
    s = outcome.plan.scenario
    yield (
        f"{s.size} servers, election timeouts {s.election_timeout * 1000:g} to "
        f"{s.election_timeout * 2000:g} ms, messages take {s.delay * 1000:g} to "
        f"{(s.delay + s.jitter) * 1000:g} ms; "
        f"pre-vote {_on(s.pre_vote)}, check-quorum {_on(s.check_quorum)}, leases {_on(s.leases)}"
    )
    yield trace_line(outcome.trace)
    for fault in outcome.plan.faults:
        if fault.at < outcome.plan.end:
            yield f"  fault at {fault}"


def _on(flag: bool) -> str:
    return "on" if flag else "off"


def _line(server: ServerId, what: object) -> str | None:
    if isinstance(what, Fault):
        return f"*** {what}"
    if isinstance(what, Message | CoreEvent):
        return happening_line(Happening(server, what))
    return str(what)
