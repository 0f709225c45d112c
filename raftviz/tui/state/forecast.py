"""Reads from a step's commands what they will add to the logs, so that it can be given room."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from raft.printable import printable
from raftviz.commands.clients import Cas, Delete, ProposeText, Put
from raftviz.commands.language import try_parse
from raftviz.commands.members import Add, Change, Members, Replace
from raftviz.commands.network import Isolate, Partition
from raftviz.model.text.snapshots import serial_text

_ENTRIES_OF_CHANGE = 2
"""A change of the voters appends the joint configuration, and then the new one (§6)."""


class Forecast(NamedTuple):
    """An estimate of what some commands add to the picture of the logs."""

    entries: int = 0
    writes: tuple[str, ...] = ()
    """The texts of the new entries that set a key, such as ``x=1``."""
    servers: frozenset[int] = frozenset()
    """The servers that are added."""
    sides: int = 1
    """The most sides into which the network is partitioned."""


@lru_cache(maxsize=16)
def forecast_of(commands: tuple[str, ...]) -> Forecast:
    """Return what these commands add, without running them."""
    entries = 0
    writes = []
    servers = set()
    sides = 1
    for text in commands:
        match try_parse(text):
            case Put(key=key, value=value, once=once):
                entries += 1
                serial = f"{serial_text(1)} " if once else ""
                writes.append(f"{serial}{printable(key)}={printable(value)}")
            case Cas() | Delete() | ProposeText():
                entries += 1
            case Add(server=server, learner=stays_learner):
                entries += 1 if stays_learner else 1 + _ENTRIES_OF_CHANGE
                servers.add(server)
            case Replace(new=server):
                entries += 1 + 2 * _ENTRIES_OF_CHANGE  # an addition, and then a removal
                servers.add(server)
            case Change() | Members():
                entries += _ENTRIES_OF_CHANGE
            case Partition(groups=groups):
                sides = max(sides, len(groups), 2)
            case Isolate():
                sides = max(sides, 2)
    return Forecast(entries, tuple(writes), frozenset(servers), sides)
