"""What happens in the run of a seed: its settings, its clients, and its faults with their moments.

A plan is written as a scenario, and that is what runs. So any part of a plan is a run, too, and
whoever has the scenario has the run.
"""

from __future__ import annotations

import random
from collections.abc import Iterator
from dataclasses import dataclass, replace

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.api.options import LabOptions
from raftviz.commands.chaos import CHAOS_KINDS
from raftviz.commands.load import Load, Mix
from raftviz.commands.syntax.reader import format_duration
from raftviz.lab.commands.chaos import Chaos, Fault
from raftviz.script.parser import first_line

SECONDS = 3.0
"""Seconds of the cluster's time during which faults begin."""
LONGEST_PAUSE_MS = 300
"""Between two things that happen."""
MEMBERS_SHARE = 0.1
"""The share of turns in which the members or the leader are changed."""
MAX_NEW_SERVERS = 2
PATIENCE = "10s"
"""How long the cluster may take to recover when all is in order again."""

# Before all follow one leader, a deposed one may take a command, whose outcome then is unknown.
_EXPECTED = f"""\
wait leaders == 1 && servers.all(s, !(s.id in voters) || s.leader == leader) within {PATIENCE}
put end 1
expect last.outcome == "ok"
wait servers.all(s, !(s.id in voters) || s.alive && s.kv.end == "1") within {PATIENCE}
"""


@dataclass(frozen=True, slots=True)
class PlannedFault:
    """A fault from its beginning to its end, in milliseconds from when there was a leader."""

    fault: Fault
    begin: int
    end: int | None = None
    """When it is healed; None: when all faults are over."""


@dataclass(frozen=True, slots=True)
class Plan:
    """All that decides a run: the same plan gives the same run, event for event."""

    options: LabOptions
    load: Load
    faults: tuple[PlannedFault, ...]
    end: int
    """When all faults are over, in milliseconds; each of them begins before that."""
    broken: str | None = None
    """A rule that all servers break."""
    recovers: bool = True
    """Whether the cluster is asked to recover in the end."""

    @property
    def seed(self) -> int:
        """The seed of all chance."""
        assert self.options.seed is not None
        return self.options.seed

    def until(self, end: int) -> Plan:
        """Return the same plan, but all faults are over at ``end``."""
        begun = tuple(planned for planned in self.faults if planned.begin < end)
        return replace(self, end=end, faults=begun)

    def commands(self) -> Iterator[str]:
        """Return what happens, line by line."""
        if self.broken is not None:
            yield f"break {self.broken}"
        yield f"wait leader != 0 within {PATIENCE}"
        yield str(self.load)
        now = 0
        for moment, commands in self._by_moment():
            if moment > now:
                yield f"wait {format_duration((moment - now) / 1000)}"
                now = moment
            yield from commands
        if self.end > now:
            yield f"wait {format_duration((self.end - now) / 1000)}"
        if self.recovers:
            for planned in self.faults:
                if planned.end is None or planned.end >= self.end:
                    yield from planned.fault.heals
            yield "load off"
            yield from _EXPECTED.splitlines()

    def _by_moment(self) -> list[tuple[int, tuple[str, ...]]]:
        done: list[tuple[int, tuple[str, ...]]] = []
        for planned in self.faults:
            done.append((planned.begin, (planned.fault.command,)))
            if planned.end is not None and planned.end < self.end:
                done.append((planned.end, planned.fault.heals))
        return sorted(done, key=lambda it: it[0])

    def first_line(self) -> str:
        """Return the line that says how the scenario is run."""
        return first_line(replace(self.options, in_process=False))

    def scenario(self, shows: str, without: frozenset[int] = frozenset()) -> str:
        """Return the file that repeats this run; ``shows`` says what goes wrong in it.

        The lines whose numbers (from 1) are in ``without`` are left out.
        """
        lines = (line for at, line in enumerate(self.commands(), 1) if at not in without)
        return "\n".join((self.first_line(), f"# {printable(shows)}", "", *lines, ""))


def planned(seed: int, broken: str | None = None) -> Plan:
    """Return what happens in the run of a seed."""
    chance = random.Random(f"plan {seed}")  # noqa: S311 - no secrecy
    options = LabOptions(
        servers=chance.choice((2, 3, 3, 3, 4, 5, 5, 5)),
        delay=chance.choice((0.005, 0.010, 0.020)),
        seed=seed,
        pre_vote=chance.random() < 0.5,
        check_quorum=chance.random() < 0.5,
        snapshot_entries=chance.choice((10, 30, LabOptions().snapshot_entries)),
        in_process=True,
    )
    load = Load(
        clients=chance.randint(1, 5),
        mix=chance.choice((Mix(), Mix(40, 40, 20), Mix(20, 80, 0))),
        keys=chance.randint(1, 3),
        sessions=chance.randint(0, 3),
    )
    end = round(SECONDS * 1000)
    return Plan(options, load, _faults(chance, options.servers, end), end, broken)


def _faults(chance: random.Random, servers: int, end: int) -> tuple[PlannedFault, ...]:
    """Draw faults, each with its end."""
    founders = [ServerId(number) for number in range(1, servers + 1)]
    chaos = Chaos(chance.getrandbits(32), CHAOS_KINDS, founders)
    changes = _changes(chance, founders)
    found: list[PlannedFault] = []
    now = 0
    while (now := now + chance.randint(1, LONGEST_PAUSE_MS)) < end:
        if chance.random() < MEMBERS_SHARE:
            found.append(PlannedFault(Fault(next(changes), ()), now))
            continue
        begun, healed = chaos.turn()
        if begun is not None:
            found.append(PlannedFault(begun, now))
        for place, one in enumerate(found):
            if one.fault is healed:
                found[place] = replace(one, end=now)
    return tuple(found)


def _changes(chance: random.Random, founders: list[ServerId]) -> Iterator[str]:
    """Yield changes of the members, and of who leads, for ever."""
    members = list(founders)
    new = len(founders) + 1
    while True:
        server = chance.choice(members)
        what = chance.choice(("add", "replace", "remove", "transfer", "demote", "promote"))
        if what in ("add", "replace") and new > len(founders) + MAX_NEW_SERVERS:
            what = "transfer"
        if what == "remove" and len(members) < 3:
            what = "transfer"
        if what in ("remove", "replace"):
            members.remove(server)
        if what in ("add", "replace"):
            members.append(ServerId(new))
            yield f"add {new}" if what == "add" else f"replace {server} {new}"
            new += 1
        else:
            yield f"{what} {server}"
