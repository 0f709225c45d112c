"""Commands on a server's host: its power, disk and clock."""

from __future__ import annotations

import enum
import re
from dataclasses import replace

from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.reader import (
    Reader,
    ReadingError,
    Servers,
    format_rate,
    format_servers,
    read_rate,
)
from raftviz.commands.syntax.spec import CommandSpec, Form, OnServers, Takes, on_servers, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits
from raftviz.model.text.lists import alternatives

DISK_WORDS = ("slow", "full", "failsync", "tear", "ok", "flip", "wipe")
FILES = ("log", "vote", "snapshot")
FASTEST, SLOWEST = 10.0, 0.1

_HOST_FAULT = Traits(
    purpose=Purpose.CHANGE,
    access=Access.USER,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=True,
    may_be_pending=False,
)


class DiskFault(enum.Enum):
    """The faults of the ``disk`` command that take no argument, such as ``disk 3 full``."""

    FULL = "full"
    FAIL_SYNC = "failsync"
    TEAR = "tear"
    NONE = "ok"
    WIPE = "wipe"

    def __str__(self) -> str:
        return self.value


@written("slow {delay:duration}")
class Slow:
    """The disk fault ``slow``, which makes each fsync take ``delay`` simulated seconds longer."""

    delay: float


@value
class Flip:
    """The disk fault ``flip``, which flips one bit in a file of a stopped server.

    The bit is in the byte at ``offset``, or in the middle if ``offset`` is None.
    """

    file: str
    offset: int | None

    def __str__(self) -> str:
        return f"flip {self.file}" if self.offset is None else f"flip {self.file} #{self.offset}"


@value
class Power(OnServers):
    """``power 3``: cut the power of a server's host."""

    traits = replace(_HOST_FAULT, needs=(needs.POWER_CUTS,))


@written("disk {servers:servers} {fault}")
class Disk:
    """The ``disk`` command, which injects a fault into the disks of servers, or clears faults.

    Examples: ``disk 3 slow 50ms``, ``disk 3 full``, ``disk 3 flip vote #120``, ``disk 3 ok``.
    """

    servers: Servers
    fault: DiskFault | Slow | Flip

    @property
    def traits(self) -> Traits:
        if self.fault is DiskFault.WIPE:
            return _HOST_FAULT
        return replace(_HOST_FAULT, needs=(needs.DISK_FAULTS,))


@value
class Clock:
    """``clock 3 x1.5`` · ``clock 3 x1/2`` · ``clock 3 ok``: set the speed of a server's clock."""

    servers: Servers
    factor: float

    traits = replace(_HOST_FAULT, needs=(needs.TIMERS,))

    def __str__(self) -> str:
        factor = "ok" if self.factor == 1 else f"x{format_rate(self.factor)}"
        return f"clock {format_servers(self.servers)} {factor}"


HostCommand = Power | Disk | Clock

_FAULTS = {fault.value: fault for fault in DiskFault}
_OFFSET = re.compile(r"#([0-9]{1,9})")
_CLOCK = f"ok, or a clock speed (x1.5, x1/2: from {SLOWEST:g} to {FASTEST:g})"


def _disk(reader: Reader) -> Disk:
    servers = reader.servers_then()
    column = reader.column
    word = reader.word(" or ".join(DISK_WORDS)).text.lower()
    if word == "slow":
        return Disk(servers, Slow(reader.duration()))
    if word == "flip":
        return Disk(servers, _flip(reader))
    if word not in _FAULTS:
        raise ReadingError(column, alternatives(DISK_WORDS), DISK_WORDS)
    return Disk(servers, _FAULTS[word])


def _flip(reader: Reader) -> Flip:
    file = reader.keyword(FILES, "log, vote or snapshot")
    if reader.at_end:
        return Flip(file, None)
    offset = reader.word("a byte offset (#120)")
    if (match := _OFFSET.fullmatch(offset.text)) is None:
        raise ReadingError(offset.column, "a byte offset (#120)")
    return Flip(file, int(match[1]))


def _read_factor(text: str) -> float | None:
    """Return the factor in ``x1.5`` or ``1.5x``, or None if it is invalid or out of range."""
    number = text.strip("xX×")
    factor = read_rate(number.strip()) if len(number) == len(text) - 1 else None
    return factor if isinstance(factor, float) and SLOWEST <= factor <= FASTEST else None


def _clock(reader: Reader) -> Clock:
    servers = reader.servers_then()
    if reader.take("ok"):
        return Clock(servers, 1.0)
    return Clock(servers, reader.quantity(_CLOCK, _read_factor, ("ok",)))


SPECS: tuple[CommandSpec[HostCommand], ...] = (
    CommandSpec(
        "power SERVERS",
        "cut the power: unlike kill, this loses writes that were not synced to disk",
        "power leader",
        on_servers(Power),
        Takes.SERVERS,
    ),
    CommandSpec(
        "disk SERVERS FAULT",
        "set a disk fault: slow 50ms, full, failsync, tear, ok; on a dead server: flip FILE, wipe",
        "disk 3 slow 50ms",
        _disk,
        Takes.SERVERS,
        more=("disk leader full", "disk 3 flip log #120", "disk all ok"),
        words=(*DISK_WORDS, *FILES),
        plain=Form("disk SERVERS wipe", "empty the data directory", "disk 3 wipe"),
    ),
    CommandSpec(
        "clock SERVERS xRATE | ok",
        "make servers' clocks run faster or slower than the cluster's",
        "clock 3 x1.5",
        _clock,
        Takes.SERVERS,
        more=("clock 3 ok",),
        words=("x1.5", "x2", "x1/2", "ok"),
    ),
)
