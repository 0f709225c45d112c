"""The ``chaos`` command: random faults, determined by a seed."""

from __future__ import annotations

from dataclasses import replace

from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.reader import Reader, ReadingError, format_duration
from raftviz.commands.syntax.spec import CommandSpec, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits

CHAOS_EVERY = 2.0
"""The default interval between faults, in simulated seconds."""
MAX_SEED = 999_999_999
DISK_KINDS = frozenset({"power", "disk"})
"""The kinds of faults that need a simulated disk."""

_CHAOS = Traits(
    purpose=Purpose.CHANGE,
    access=Access.USER,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=True,
    may_be_pending=False,
)


@value
class ChaosOn:
    """The ``chaos on`` command, which starts injecting random faults.

    Example: ``chaos on seed 7 kinds kill partition every 2s``. If ``kinds`` is empty, all kinds of
    faults are used.
    """

    seed: int | None = None
    kinds: tuple[str, ...] = ()
    every: float = CHAOS_EVERY

    @property
    def traits(self) -> Traits:
        if DISK_KINDS.isdisjoint(self.kinds):
            return _CHAOS
        return replace(_CHAOS, needs=(needs.DISK_CHAOS,))

    def __str__(self) -> str:
        seed = "" if self.seed is None else f" seed {self.seed}"
        kinds = f" kinds {' '.join(self.kinds)}" if self.kinds else ""
        return f"chaos on{seed}{kinds} every {format_duration(self.every)}"


@written("chaos off")
class ChaosOff:
    """``chaos off``: inject no more faults, and heal the active ones."""

    traits = _CHAOS


ChaosCommand = ChaosOn | ChaosOff

CHAOS_KINDS = (
    *("kill", "power", "pause", "timeout", "disk", "clock", "partition", "isolate"),
    *("cut", "stall", "reset", "loss", "delay", "duplicate", "reorder"),
)
"""The kinds of faults that ``chaos on`` can inject, each named after the command that causes it."""


def _chaos(reader: Reader) -> ChaosOn | ChaosOff:
    if reader.take("off"):
        return ChaosOff()
    if not reader.take("on"):
        reader.fail("on or off", ("on", "off"))
    chaos = ChaosOn()
    while not reader.at_end:
        if reader.take("seed"):
            chaos = replace(chaos, seed=reader.count(MAX_SEED))
        elif reader.take("every"):
            chaos = replace(chaos, every=_pause(reader))
        elif reader.take("kinds"):
            chaos = replace(chaos, kinds=_kinds(reader))
        else:
            reader.fail("seed, kinds or every", ("seed", "kinds", "every"))
    return chaos


def _pause(reader: Reader) -> float:
    column = reader.column
    seconds = reader.duration()
    if seconds < 0.01:
        raise ReadingError(column, "a duration of 10ms or more")
    return seconds


def _kinds(reader: Reader) -> tuple[str, ...]:
    found: list[str] = []
    while (kind := next(filter(reader.take, CHAOS_KINDS), None)) is not None:
        found.append(kind)
        reader.take(",")
    if not found:
        reader.fail(f"kinds of faults ({', '.join(CHAOS_KINDS)})", CHAOS_KINDS)
    return tuple(dict.fromkeys(found))


SPECS: tuple[CommandSpec[ChaosCommand], ...] = (
    CommandSpec(
        "chaos on | off",
        "inject random faults, determined by a seed: [seed 7] [kinds kill cut] [every 2s]",
        "chaos on seed 7",
        _chaos,
        more=("chaos on kinds kill partition every 500ms", "chaos off"),
        words=("on", "off", "seed", "kinds", "every", *CHAOS_KINDS),
    ),
)
