"""Reads from a step's commands what they will add to the logs, so that it can be given room."""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from raft.printable import printable
from raftviz.commands.clients import Put
from raftviz.commands.language import try_parse
from raftviz.commands.servers import Snapshot
from raftviz.commands.syntax.reader import CommandError
from raftviz.model.text.snapshots import serial_text


class Forecast(NamedTuple):
    """An estimate of what some commands add to the picture of the logs."""

    entries: int = 0
    writes: tuple[str, ...] = ()
    """The texts of the new entries that set a key, such as ``x=1``."""
    servers: frozenset[int] = frozenset()
    """The servers that are added."""
    sides: int = 1
    """The most sides into which the network is partitioned."""
    compacts: bool = False


@lru_cache(maxsize=16)
def forecast_of(commands: tuple[str, ...]) -> Forecast:
    """Return what these commands add, without running them."""
    parsed = [each for each in map(try_parse, commands) if not isinstance(each, CommandError)]
    growths = [command.traits.adds for command in parsed]
    return Forecast(
        entries=sum(growth.entries for growth in growths),
        writes=tuple(_entry_text(command) for command in parsed if isinstance(command, Put)),
        servers=frozenset(growth.server for growth in growths if growth.server is not None),
        sides=max((growth.sides for growth in growths), default=1),
        compacts=any(isinstance(command, Snapshot) for command in parsed),
    )


def _entry_text(put: Put) -> str:
    serial = f"{serial_text(1)} " if put.once else ""
    return f"{serial}{printable(put.key)}={printable(put.value)}"
