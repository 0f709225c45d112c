"""Commands on processes: kill, stop, restart, pause, resume, time out, snapshot, preempt, probe."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.reader import Reader, Servers, format_servers, read_duration
from raftviz.commands.syntax.spec import CommandSpec, OnServers, Takes, on_servers, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits

MAX_STALL = 5.0
MAX_INDEX = 999_999_999

_INTERVENTION = Traits(
    purpose=Purpose.CHANGE,
    access=Access.GUESTS,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=False,
)
_FAULT_OR_REPAIR = replace(_INTERVENTION, concerns_faults=True)


@value
class Kill(OnServers):
    """``kill 2`` · ``kill leader``: crash a server, as with SIGKILL."""

    traits = _FAULT_OR_REPAIR


@value
class Restart(OnServers):
    """``restart 2`` · ``restart all``: restart a dead server from the data on its disk."""

    traits = _FAULT_OR_REPAIR


@value
class Pause(OnServers):
    """``pause leader``: suspend a server, as with SIGSTOP."""

    traits = _FAULT_OR_REPAIR


@value
class Resume(OnServers):
    """``resume 2``: continue a paused server, as with SIGCONT."""

    traits = _FAULT_OR_REPAIR


@value
class Timeout(OnServers):
    """``timeout 3``: the server starts an election now."""

    traits = replace(_INTERVENTION, needs=(needs.TIMERS,))


@value
class Stop(OnServers):
    """``stop leader``: shut a server down (SIGTERM). A leader first transfers its leadership."""

    traits = replace(_FAULT_OR_REPAIR, may_be_pending=True)


@value
class Snapshot(OnServers):
    """``snapshot 2``: the server takes a snapshot of its applied state now (§7)."""

    traits = replace(_INTERVENTION, needs=(needs.SNAPSHOTS,), may_be_pending=True)


@written("preempt {servers:servers} {seconds:duration}")
class Preempt:
    """``preempt 2 40ms``: for that long, a program stalls some threads before their locks."""

    servers: Servers
    seconds: float

    traits = replace(_INTERVENTION, needs=(needs.THREADS,))


def _preempt(reader: Reader) -> Preempt:
    servers, read = reader.servers_then(), partial(read_duration, most=MAX_STALL)
    return Preempt(servers, reader.quantity(f"a duration of at most {MAX_STALL:g}s", read))


@value
class Probe:
    """``probe 2 at 5 fast``: set the leader's nextIndex for followers, and how it backs up."""

    servers: Servers
    next_index: int
    fast_backup: bool = False

    traits = replace(_INTERVENTION, needs=(needs.NEXT_INDEX,))

    def __str__(self) -> str:
        text = f"probe {format_servers(self.servers)} at {self.next_index}"
        return f"{text} fast" if self.fast_backup else text


def _probe(reader: Reader) -> Probe:
    servers = reader.servers_then()
    reader.require("at")
    next_index = reader.count(MAX_INDEX)
    return Probe(servers, next_index, fast_backup=reader.take("fast"))


ServerCommand = Kill | Stop | Restart | Pause | Resume | Timeout | Snapshot | Preempt | Probe

SPECS: tuple[CommandSpec[ServerCommand], ...] = (
    CommandSpec(
        "kill SERVERS",
        "crash server processes (SIGKILL)",
        "kill leader",
        on_servers(Kill),
        Takes.SERVERS,
    ),
    CommandSpec(
        "stop SERVERS",
        "shut servers down (SIGTERM); a leader first transfers its leadership",
        "stop leader",
        on_servers(Stop),
        Takes.SERVERS,
    ),
    CommandSpec(
        "restart SERVERS",
        "restart dead servers from the data on their disks",
        "restart all",
        on_servers(Restart),
        Takes.SERVERS,
    ),
    CommandSpec(
        "pause SERVERS",
        "suspend server processes (SIGSTOP); their connections stay open",
        "pause 2",
        on_servers(Pause),
        Takes.SERVERS,
    ),
    CommandSpec(
        "resume SERVERS",
        "resume paused processes (SIGCONT)",
        "resume 2",
        on_servers(Resume),
        Takes.SERVERS,
    ),
    CommandSpec(
        "timeout SERVERS",
        "trigger an election timeout now",
        "timeout 3",
        on_servers(Timeout),
        Takes.SERVERS,
        aliases=("time out",),
    ),
    CommandSpec(
        "snapshot SERVERS",
        "take a snapshot now, which replaces the applied entries of the log",
        "snapshot 2",
        on_servers(Snapshot),
        Takes.SERVERS,
    ),
    CommandSpec(
        "preempt SERVERS DURATION",
        "for that long, stall some of a program's threads before they take a lock",
        "preempt 2 40ms",
        _preempt,
        Takes.SERVERS,
    ),
    CommandSpec(
        "probe SERVERS at INDEX [fast]",
        "set the leader's nextIndex for followers; fast: back up by terms even with textbook",
        "probe 2 at 5",
        _probe,
        Takes.SERVERS,
        more=("probe 2 at 5 fast",),
    ),
)
