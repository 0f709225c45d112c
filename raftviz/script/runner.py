"""Plays a script on a laboratory, without a screen: for tests, lectures and CI."""

from __future__ import annotations

import asyncio
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from itertools import zip_longest
from typing import TextIO

from raft.cli.serve import FAILED as SERVER_FAILED
from raft.clock import MIN_DELAY
from raft.printable import printable
from raftviz.api.exit_status import FAILED, PASSED
from raftviz.api.lab import Lab
from raftviz.commands.language import Expect, Until, Wait
from raftviz.commands.syntax.reader import MAX_ECHO, format_duration
from raftviz.model.checkers.checker import linearizability_verdict
from raftviz.model.checkers.linearizability import LINEARIZABILITY, Histories
from raftviz.model.checkers.safety import SafetyProperty
from raftviz.model.conditions.condition import Condition, ConditionError
from raftviz.model.events import (
    DiskDamaged,
    Event,
    OperationReturned,
    Outcome,
    RuleBroken,
    RuleMended,
    ServerExited,
    Verdict,
    Warned,
)
from raftviz.model.text.events import clock_text, describe, duration_text, proof_lines, verdict_text
from raftviz.model.text.faults import broken_text
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView
from raftviz.script.parser import Line

_NEWS = (Warned, RuleBroken, RuleMended, DiskDamaged)
"""Events that are always reported, whatever the script does."""


@dataclass(frozen=True, slots=True)
class Transcript:
    """Where a play is written: ``words`` for a person, ``events`` (if wanted) as JSON lines.

    ``comparable`` events are the same in every run of a seed.
    """

    text: TextIO
    events: TextIO | None = None
    comparable: bool = False

    def event(self, event: Event, view: ClusterView) -> None:
        """Write an event after which the cluster looks like this, if that is wanted."""
        if self.events is not None:
            line = event_json(event, view.broken, comparable=self.comparable)
            print(line, file=self.events, flush=True)

    def write_line(self, text: str) -> None:
        """Write a line for a person."""
        print(printable(text), file=self.text, flush=True)


@dataclass(slots=True)
class _Watch:
    """A condition that is judged after every event until it holds."""

    condition: Condition
    held: bool = False
    error: ConditionError | None = None

    def look(self, view: ClusterView) -> None:
        try:
            self.held = self.held or self.condition.holds(view)
        except ConditionError as error:
            self.error = error

    @property
    def over(self) -> bool:
        return self.held or self.error is not None


@dataclass(frozen=True, slots=True)
class Failure:
    """Why a play failed."""

    what: str
    """A promise of Raft, or the line of the script that asked for something else."""
    text: str
    """In plain words, safe to show."""
    time: float
    """Seconds of the cluster's time."""


class ScriptRunner:
    """One play of one script. ``view`` is the cluster as far as its events have arrived.

    One that is ``searching`` for failures goes on after a command that was refused, and ends
    at the first failure of another kind.
    """

    def __init__(
        self, lab: Lab, lines: list[Line], transcript: Transcript, *, searching: bool = False
    ) -> None:
        self.view = ClusterView()
        self.histories = Histories(keeps_long=True)
        """Counts the operations, and judges in the end what is too long to be judged live."""
        self.failure: Failure | None = None
        """The first one."""
        self.refused: list[Line] = []
        self._outcomes: Counter[Outcome] = Counter()
        self._searching = searching
        self._lab = lab
        self._lines = lines
        self._transcript = transcript
        self._heard = asyncio.Event()
        self._watch: _Watch | None = None
        self._going: set[asyncio.Task[bool]] = set()
        """Commands that are carried out."""
        self.at: Line | None = None
        """What is carried out now, or was last."""

    async def play(self) -> int:
        """Carry the script out and return the exit status."""
        listening = asyncio.create_task(self._listen())
        playing = asyncio.create_task(self._play())
        try:
            await asyncio.wait((listening, playing), return_when=asyncio.FIRST_COMPLETED)
            if not playing.done():
                listening.result()
                self._say("the laboratory ended by itself")
                return FAILED
            passed = playing.result()
        except asyncio.CancelledError:
            where = f"at line {self.at.number}" if self.at else "before its first line"
            self._say(f"interrupted {where}")
            raise
        finally:
            tasks = (listening, playing, *self._going)
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        return self._verdict(passed)

    def _verdict(self, passed: bool) -> int:
        self._judge_answers()
        properties = " ".join(
            f"{'✗' if p.value in self.view.verdicts else '✓'} {p.word}" for p in SafetyProperty
        )
        properties += " ? linearizability" * bool(self.histories.undecided)
        safe = self.failure is None
        verdict = "passed" if passed and safe else "FAILED"
        if self._outcomes and not self._outcomes[Outcome.OK]:
            verdict += f", {'but' if passed and safe else 'and'} {_none_succeeded(self._outcomes)}"
        broken = f" · BROKEN ON PURPOSE: {broken_text(self.view.broken)}" * bool(self.view.broken)
        self._say(f"{verdict} · safety {properties}{broken}")
        return PASSED if passed and safe else FAILED

    def _report(self, verdict: Verdict) -> None:
        """Say what the judge has found."""
        if verdict.violated:
            self._note(verdict.promise, verdict_text(verdict))
        for line in (verdict_text(verdict), *proof_lines(verdict)):
            self._say(line)

    def _note(self, what: str, text: str) -> None:
        if self.failure is None:
            self.failure = Failure(what, printable(text), self._now())

    def _say(self, text: str) -> None:
        broken = "!broken! " if self.view.broken else ""
        self._transcript.write_line(f"{clock_text(self._now())}  {broken}{text}")

    def _now(self) -> float:
        return self.view.clock.now(self._lab.now())

    # --- Hearing -----------------------------------------------------------------------------

    async def _listen(self) -> None:
        while events := await self._lab.next_events():
            for event in events:
                self._hear(event)
            self._heard.set()

    def _judge_answers(self) -> None:
        """Report answers to clients that cannot be explained, unless the laboratory has."""
        _, known = self.view.verdicts.get(LINEARIZABILITY, (0.0, None))
        if (text := self.histories.violation()) is not None and not (known and known.violated):
            self._report(linearizability_verdict(text, self.histories))

    def _hear(self, event: Event) -> None:
        if isinstance(event.what, _NEWS) or (
            isinstance(event.what, ServerExited) and not event.what.expected
        ):
            self._say(describe(event, self.view))
        if isinstance(event.what, ServerExited) and _is_bug(event.what):
            self._note("a server that cannot go on", describe(event, self.view))
        if isinstance(event.what, Verdict):
            self._report(event.what)
        if isinstance(event.what, OperationReturned):
            self._outcomes[event.what.outcome] += 1
        self.histories.apply(event)
        self.view.apply(event)
        self._transcript.event(event, self.view)
        if self._watch is not None:
            # After every single event: what a condition waits for may last no longer.
            self._watch.look(self.view)

    # --- Playing -----------------------------------------------------------------------------

    async def _play(self) -> bool:
        """Carry out one line after the other, up to the first that fails."""
        while not self.view.servers:
            await self._hear_more()
        for line, following in zip_longest(self._lines, self._lines[1:]):
            if self._searching and self.failure is not None:
                return False
            self.at = line
            match line.command:
                case Wait(seconds):
                    await self._pass_time(seconds)
                    self._done(line, "")
                case Until(moment):
                    await self._pass_time(moment - self._now())
                    self._done(line, "")
                case Expect(within=within):
                    if not await self._expect(line, within):
                        return False
                case _:
                    if not await self._command_until(line, following):
                        return False
        return True

    async def _command_until(self, line: Line, following: Line | None) -> bool:
        """Carry out a command, up to the moment for which the next line may wait."""
        going = asyncio.create_task(self._command(line))
        self._going.add(going)
        going.add_done_callback(self._going.discard)
        if following is not None and isinstance(following.command, Until):
            late = asyncio.create_task(self._pass_time(following.command.moment - self._now()))
            await asyncio.wait({going, late}, return_when=asyncio.FIRST_COMPLETED)
            late.cancel()
            if not going.done():
                return True
        return await going

    async def _command(self, line: Line) -> bool:
        answer = await self._lab.command(line.text)
        while self.view.sequence < answer.sequence:
            await self._hear_more()
        self._done(line, answer.text if answer.ok else f"REFUSED: {answer.text}")
        if answer.ok:
            return True
        self.refused.append(line)
        if not self._searching:
            self._note(line.text, answer.text)
        return self._searching

    async def _expect(self, line: Line, within: float) -> bool:
        assert line.condition is not None
        begun = self._now()
        watch = self._watch = _Watch(line.condition)
        watch.look(self.view)
        await self._pass_time(within, watch)
        self._watch = None
        if watch.held:
            waited = self._now() - begun
            self._done(line, f"holds after {duration_text(waited)}" if within else "holds")
        elif watch.error is not None:
            self._done(line, f"FAILED: {watch.error}")
        else:
            limit = f" within {format_duration(within)}" if within else ""
            self._done(line, "FAILED")
            self._say(f"  expected{limit}: {line.condition}")
            self._say(f"  seen: {line.condition.explain(self.view)}")
        if not watch.held:
            seen = watch.error or line.condition.explain(self.view)
            self._note(line.text, f"{line.text}: {seen}")
        return watch.held

    async def _pass_time(self, seconds: float, watch: _Watch | None = None) -> None:
        """Let ``seconds`` of the cluster's time pass; stop earlier if ``watch`` is over.

        While time is frozen, real seconds count, so that no script hangs for ever.
        """
        while seconds > MIN_DELAY and not (watch and watch.over):
            begun = self._lab.now()
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    await self._hear_more()
            seconds -= self._lab.now() - begun

    async def _hear_more(self) -> None:
        self._heard.clear()
        await self._heard.wait()

    def _done(self, line: Line, result: str) -> None:
        text = f"line {line.number}  {printable(line.text, MAX_ECHO)}"
        first, *others = result.split("\n")
        if others:
            self._say(text)
            for row in (first, *others):
                self._say(f"  {row}")
        else:
            self._say(text + (f"  →  {first}" if first else ""))


def _none_succeeded(outcomes: Counter[Outcome]) -> str:
    labels = {Outcome.FAILED: "failed", Outcome.UNKNOWN: "with an unknown outcome"}
    counts = (f"{outcomes[kind]:,} {label}" for kind, label in labels.items() if outcomes[kind])
    return f"no client operation succeeded ({', '.join(counts)})"


def _is_bug(exited: ServerExited) -> bool:
    """Tell whether a server ended because it found itself in an impossible state."""
    return not exited.expected and exited.how.startswith(f"exit status {SERVER_FAILED}")
