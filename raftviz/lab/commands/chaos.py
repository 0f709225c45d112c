"""Injects random faults (a nemesis), using the same commands that a user would type.

The sequence depends only on the seed, the kinds of fault and the servers, never on how the cluster
reacts. The same seed therefore gives the same commands in every run.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import Awaitable, Callable, Iterable, Sequence

from raft.clock import host_rng
from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.api.lab import Answer
from raftviz.commands import chaos as cmd
from raftviz.commands.availability import chaos_kinds
from raftviz.commands.chaos import CHAOS_KINDS, MAX_SEED
from raftviz.commands.syntax.reader import format_duration
from raftviz.commands.targets import CommandRefused
from raftviz.lab.clock.actors import become_actor
from raftviz.lab.cluster.context import Context
from raftviz.lab.commands.cancellation import until_ended
from raftviz.model.faults import ChaosChanged
from raftviz.model.tally import is_majority

MAX_FAULTS = 3
"""The most faults that ``chaos`` keeps in force at once. At this limit it heals one next."""
HEALED = 0.4
"""The probability that the next action of ``chaos`` heals a fault instead of causing one. It
applies while fewer than ``MAX_FAULTS`` faults are in force."""


@value
class Fault:
    """A fault to inject: the command that causes it, and the commands that undo it.

    ``server`` is the server, if any, that is unavailable while the fault is in force.
    """

    command: str
    heals: tuple[str, ...]
    server: ServerId | None = None


class Chaos:
    """A generator of commands that cause and heal random faults, determined by a seed."""

    def __init__(self, seed: int, kinds: Sequence[str], servers: Sequence[ServerId]) -> None:
        self._rng = random.Random(seed)  # noqa: S311 - no secrecy
        self._kinds = tuple(kinds)
        self._servers = tuple(servers)
        self._faults: list[Fault] = []

    def next(self) -> tuple[str, ...]:
        """Return the next commands to run, which cause a fault or heal one. There may be none."""
        begun, healed = self.turn()
        return (begun.command,) if begun else healed.heals if healed else ()

    def turn(self) -> tuple[Fault | None, Fault | None]:
        """Choose the next action: return ``(fault to cause, fault to heal)``, at most one set."""
        if self._faults and (len(self._faults) >= MAX_FAULTS or self._rng.random() < HEALED):
            return None, self._faults.pop(self._rng.randrange(len(self._faults)))
        fault = self._draw()
        if fault is None:
            return None, self._faults.pop(0) if self._faults else None
        if fault.heals:
            self._faults.append(fault)
        return fault, None

    def heal_all(self) -> tuple[str, ...]:
        """Return the commands that undo all faults in force."""
        faults, self._faults = self._faults, []
        return tuple(command for fault in faults for command in fault.heals)

    def _draw(self) -> Fault | None:
        """Choose a random fault, or return None if the choice does not suit the cluster.

        A fault is unsuitable if it needs two servers and there is only one, or if it would leave
        no majority of servers available.
        """
        kind = self._rng.choice(self._kinds)
        away = {fault.server for fault in self._faults if fault.server is not None}
        here = [server for server in self._servers if server not in away]
        server = self._rng.choice(here)
        other = self._rng.choice([peer for peer in self._servers if peer != server] or [server])
        remaining = len(self._servers) - len(away) - 1
        if kind in _DISABLES_SERVER and not is_majority(remaining, len(self._servers)):
            return None
        if kind in _NEEDS_TWO and other == server:
            return None
        return self._of(kind, server, other)

    def _of(self, kind: str, server: ServerId, other: ServerId) -> Fault:
        link = f"{server} -> {other}"
        match kind:
            case "kill" | "power":
                return Fault(f"{kind} {server}", (f"restart {server}",), server)
            case "pause":
                return Fault(f"pause {server}", (f"resume {server}",), server)
            case "isolate":
                return Fault(f"isolate {server}", (f"heal {server}",))
            case "cut" | "stall" | "reset":
                return Fault(f"{kind} {link}", (f"heal {link}",))
            case "loss" | "duplicate" | "reorder":
                return Fault(f"{kind} {link} {self._rng.choice((10, 30, 60))}%", (f"heal {link}",))
            case "delay":
                return Fault(
                    f"delay {link} {self._rng.choice((50, 100, 300))}ms", (f"heal {link}",)
                )
            case "partition":
                return Fault(f"partition {self._group()}", ("heal",))
            case "clock":
                factor = self._rng.choice(("1/2", "0.8", "1.25", "2"))
                return Fault(f"clock {server} x{factor}", (f"clock {server} ok",))
            case "disk":
                return self._of_disk(server)
        return Fault(f"timeout {server}", ())

    def _group(self) -> str:
        size = self._rng.randint(1, max(1, len(self._servers) // 2))
        return " ".join(map(str, sorted(self._rng.sample(self._servers, size))))

    def _of_disk(self, server: ServerId) -> Fault:
        ok = f"disk {server} ok"
        what = self._rng.choice(("slow", "full", "failsync", "tear"))
        if what == "slow":
            return Fault(f"disk {server} slow {self._rng.choice((20, 50, 100, 300))}ms", (ok,))
        # If the server writes nothing it survives, and the restart is refused.
        return Fault(f"disk {server} {what}", (ok, f"restart {server}"), server)


_DISABLES_SERVER = frozenset({"kill", "power", "pause", "disk"})
_NEEDS_TWO = frozenset(CHAOS_KINDS) - _DISABLES_SERVER - {"clock", "timeout"}


class ChaosHandler:
    """Handles ``chaos``. ``run_command`` executes each generated command."""

    def __init__(self, context: Context, run_command: Callable[[str], Awaitable[Answer]]) -> None:
        self._context = context
        self._run_command = run_command
        self._chaos: Chaos | None = None
        self._task: asyncio.Task[None] | None = None
        self._acting: asyncio.Task[None] | None = None

    async def execute(self, command: cmd.ChaosCommand) -> str | Awaitable[str]:
        """Start or stop chaos. Stopping returns an awaitable that heals the faults."""
        match command:
            case cmd.ChaosOn():
                return self._begin(command)
            case cmd.ChaosOff():
                if self._chaos is None or self._task is None:
                    raise CommandRefused("chaos is not on")
                chaos, task, self._chaos, self._task = self._chaos, self._task, None, None
                task.cancel()
                self._context.stream.emit(ChaosChanged(""))
                return self._end(chaos, task, self._acting)

    def _begin(self, command: cmd.ChaosOn) -> str:
        if self._chaos is not None:
            raise CommandRefused("chaos is already on")
        kinds = command.kinds or chaos_kinds(self._context.view.settings.supports)
        seed = command.seed
        if seed is None:
            seed = host_rng().randint(1, MAX_SEED)  # a replay draws the same seed
        chosen = cmd.ChaosOn(seed, command.kinds, command.every)
        self._chaos = Chaos(seed, kinds, list(self._context.view.servers))
        self._context.stream.emit(ChaosChanged(str(chosen)))
        self._task = self._context.tasks.create_task(self._run(self._chaos, command.every))
        often = format_duration(command.every)
        return f"a fault comes every {often} of the cluster's time, by seed {seed}"

    async def _run(self, chaos: Chaos, every: float) -> None:
        become_actor()
        due = self._context.time.clock.now()
        while True:
            due = max(due + every, self._context.time.clock.now())
            await self._context.time.until(due)
            if stops := self._context.cluster.pending_stops:
                await asyncio.wait(stops)  # a stop in running time delays a fault too
            # Shielded from ``chaos off``, which heals a fault only after it is fully applied.
            self._acting = self._context.tasks.create_task(self._run_all(chaos.next()))
            await asyncio.shield(self._acting)

    async def _run_all(self, commands: Iterable[str]) -> None:
        for command in commands:
            await self._run_command(command)

    async def _end(
        self, chaos: Chaos, task: asyncio.Task[None], acting: asyncio.Task[None] | None
    ) -> str:
        await until_ended(task)
        if acting is not None:
            await acting
        await self._run_all(chaos.heal_all())
        return "chaos is off, and its faults are healed"
