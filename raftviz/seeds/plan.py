"""Derives a run from a seed: its settings, its client load, and its timed faults.

A plan runs as a scenario script. Any subset of a plan is therefore a valid run too, and the
scenario file alone reproduces the run.
"""

from __future__ import annotations

import random
from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.api.options import LabOptions
from raftviz.api.shebang import shebang_line
from raftviz.commands.chaos import CHAOS_KINDS
from raftviz.commands.load import Load, Mix
from raftviz.commands.syntax.reader import format_duration
from raftviz.lab.commands.chaos import Chaos, Fault
from raftviz.script.loader import NEEDS_PROGRAM
from raftviz.script.parser import Line, read_script

FAULT_SECONDS = 3.0
"""The length, in simulated seconds, of the part of a run during which new faults start."""
LONGEST_PAUSE_MS = 300
"""The longest interval between two consecutive faults or membership changes, in milliseconds."""
MEMBERS_SHARE = 0.1
"""The fraction of a run's random actions that change members or transfer leadership.

The other actions are faults.
"""
MAX_NEW_SERVERS = 2
"""The most servers that join the cluster during a run."""
MIN_MEMBERS = 2
"""The size below which a run removes no server, so that the cluster still replicates."""
WAIT_LIMIT = "10s"
"""The simulated time that a run waits for its first leader, and for each step of recovery.

It is written as a duration in the command language, for use after ``within``.
"""

# Until all servers follow one leader, a deposed leader may accept the put and leave it undecided.
_EXPECTED = f"""\
wait leaders == 1 && servers.all(s, !(s.id in voters) || s.leader == leader) within {WAIT_LIMIT}
put end 1
expect last.outcome == "ok"
wait servers.all(s, !(s.id in voters) || s.alive && s.kv.end == "1") within {WAIT_LIMIT}
"""


@dataclass(frozen=True, slots=True)
class PlannedFault:
    """A fault with its start and end, in milliseconds after the first leader was elected."""

    fault: Fault
    begin: int
    end: int | None = None
    """The time at which the fault is healed, in milliseconds after the first leader's election.

    None means that it lasts until all remaining faults are healed, at ``Plan.end``.
    """


class _TimedCommands(NamedTuple):
    """The commands that cause or heal one fault, with their time in milliseconds."""

    time: int
    commands: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class BasePlan(ABC):
    """The settings and the commands that determine one seed's run."""

    options: LabOptions

    @property
    def seed(self) -> int:
        assert self.options.seed is not None
        return self.options.seed

    @property
    @abstractmethod
    def fault_commands(self) -> list[str]:
        """The commands that cause a fault."""

    @abstractmethod
    def commands(self) -> Iterator[str]:
        """Yield the lines of the scenario."""

    def lines(self) -> list[Line]:
        """Return the parsed commands. Raises ScriptError."""
        return read_script("\n".join(self.commands()).encode(), self.options.servers)

    def first_line(self) -> str:
        """Return the scenario file's ``#!`` line, which holds the settings of the run."""
        return shebang_line(replace(self.options, in_process=False))

    def scenario(self, shows: str, without: frozenset[int] = frozenset()) -> str:
        """Return the scenario file for this run, with ``shows`` as its opening comment.

        The lines whose numbers (from 1) are in ``without`` are left out.
        """
        lines = (line for at, line in enumerate(self.commands(), 1) if at not in without)
        comments = [f"# {printable(shows)}"]
        if self.options.programs:
            comments.append(f"# {NEEDS_PROGRAM}")
        return "\n".join((self.first_line(), *comments, "", *lines, ""))


@dataclass(frozen=True, slots=True)
class Plan(BasePlan):
    """The inputs of one seed's run of the built-in servers: settings, client load and faults."""

    load: Load
    faults: tuple[PlannedFault, ...]
    end: int
    """The time at which all remaining faults are healed. Every fault starts before then.

    It is measured in milliseconds after the first leader's election.
    """
    broken: str | None = None
    """The name of a Raft rule that all servers break on purpose, or None."""
    recovers: bool = True
    """Whether the run ends by checking that the cluster recovers."""

    @property
    def fault_commands(self) -> list[str]:
        return [planned.fault.command for planned in self.faults]

    def until(self, end: int) -> Plan:
        """Return the plan shortened to ``end``, without the faults that start later."""
        begun = tuple(planned for planned in self.faults if planned.begin < end)
        return replace(self, end=end, faults=begun)

    def commands(self) -> Iterator[str]:
        if self.broken is not None:
            yield f"break {self.broken}"
        yield f"wait leader != 0 within {WAIT_LIMIT}"
        yield str(self.load)
        yield from self._timed_faults()
        if self.recovers:
            yield from self._recovery()

    def _timed_faults(self) -> Iterator[str]:
        """Yield the commands that cause and heal faults, and the waits between, up to ``end``."""
        now = 0
        for time, commands in self._schedule():
            if time > now:
                yield _wait(time - now)
                now = time
            yield from commands
        if self.end > now:
            yield _wait(self.end - now)

    def _schedule(self) -> list[_TimedCommands]:
        """Return the start of each fault, and each healing before ``end``, in order of time."""
        steps = []
        for planned in self.faults:
            steps.append(_TimedCommands(planned.begin, (planned.fault.command,)))
            if planned.end is not None and planned.end < self.end:
                steps.append(_TimedCommands(planned.end, planned.fault.heals))
        return sorted(steps, key=lambda step: step.time)

    def _recovery(self) -> Iterator[str]:
        """Yield the commands that heal the remaining faults, and check that a write succeeds."""
        for planned in self.faults:
            if planned.end is None or planned.end >= self.end:
                yield from planned.fault.heals
        yield "load off"
        if self.options.textbook:
            # A put that meets a last change of leader stays undecided until the next write.
            yield "put first 1"
        yield from _EXPECTED.splitlines()


def _wait(milliseconds: int) -> str:
    return f"wait {format_duration(milliseconds / 1000)}"


def planned(seed: int, broken: str | None = None, /, **settings: Any) -> Plan:
    """Return the plan of a seed. ``settings`` override the lab options that the seed draws."""
    rng = random.Random(f"plan {seed}")  # noqa: S311 - not for secrets
    options = LabOptions(
        servers=rng.choice((2, 3, 3, 3, 4, 5, 5, 5)),
        delay=rng.choice((0.005, 0.010, 0.020)),
        seed=seed,
        pre_vote=rng.random() < 0.5,
        check_quorum=rng.random() < 0.5,
        snapshot_entries=rng.choice((10, 30, LabOptions().snapshot_entries)),
        in_process=True,
    )
    options = replace(options, **settings)
    load = Load(
        clients=rng.randint(1, 5),
        mix=rng.choice((Mix(), Mix(40, 40, 20), Mix(20, 80, 0))),
        keys=rng.randint(1, 3),
        sessions=rng.randint(0, 3),
    )
    end = round(FAULT_SECONDS * 1000)
    return Plan(options, load, _faults(rng, options.servers, end), end, broken)


def _faults(rng: random.Random, servers: int, end: int) -> tuple[PlannedFault, ...]:
    """Draw the faults that start before ``end``, and the times at which they are healed."""
    founders = [ServerId(number) for number in range(1, servers + 1)]
    chaos = Chaos(rng.getrandbits(32), CHAOS_KINDS, founders)
    changes = _membership_changes(rng, founders)
    faults: list[PlannedFault] = []
    now = 0
    while True:
        now += rng.randint(1, LONGEST_PAUSE_MS)
        if now >= end:
            return tuple(faults)
        if rng.random() < MEMBERS_SHARE:
            change = Fault(next(changes), heals=())
            faults.append(PlannedFault(change, begin=now))
            continue
        begun, healed = chaos.turn()
        if begun is not None:
            faults.append(PlannedFault(begun, begin=now))
        for position, earlier in enumerate(faults):
            if earlier.fault is healed:
                faults[position] = replace(earlier, end=now)


def _membership_changes(rng: random.Random, founders: list[ServerId]) -> Iterator[str]:
    """Yield an endless sequence of membership changes and leadership transfers.

    A transfer takes the place of a change that would exceed the limits on the cluster's size.
    """
    members = list(founders)
    newcomers = [ServerId(len(founders) + number) for number in range(1, MAX_NEW_SERVERS + 1)]
    while True:
        server = rng.choice(members)
        verb = rng.choice(("add", "replace", "remove", "transfer", "demote", "promote"))
        if verb == "add" and newcomers:
            newcomer = newcomers.pop(0)
            members.append(newcomer)
            yield f"add {newcomer}"
        elif verb == "replace" and newcomers:
            newcomer = newcomers.pop(0)
            members.remove(server)
            members.append(newcomer)
            yield f"replace {server} {newcomer}"
        elif verb == "remove" and len(members) > MIN_MEMBERS:
            members.remove(server)
            yield f"remove {server}"
        elif verb in ("demote", "promote"):
            yield f"{verb} {server}"
        else:
            yield f"transfer {server}"
