"""The active faults of servers: their processes, disks, clocks and broken rules."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from raft.printable import printable
from raftviz.model.active_faults.fault import ActiveFault
from raftviz.model.server_view import ServerView
from raftviz.model.text.faults import disk_mark
from raftviz.model.text.messages import LONG
from raftviz.model.text.servers import IN_FAULT, servers_text
from raftviz.model.view import ClusterView


class ServerFaultKind(NamedTuple):
    """One kind of fault of a server. In its commands, ``{a}`` stands for the servers."""

    affects: Callable[[ServerView], bool]
    label: Callable[[ServerView], str]
    preset: str
    remover: str

    def removal(self, servers: Sequence[ServerView]) -> tuple[str, ...]:
        """Return the command that removes the fault from those servers that have it, if any."""
        affected = [server for server in servers if self.affects(server)]
        return (self.remover.format(a=_ids(affected)),) if affected else ()


def _disk_label(server: ServerView) -> str:
    assert server.host.disk_faults is not None
    return f"S{server.id}: {disk_mark(server.host.disk_faults)}"


DOWN = ServerFaultKind(
    affects=lambda server: not server.process.alive and server.process.exit is not None,
    label=lambda server: f"S{server.id} is down",
    preset="kill {a}",
    remover="restart {a}",
)
PAUSED = ServerFaultKind(
    affects=lambda server: server.process.paused,
    label=lambda server: f"S{server.id} is paused",
    preset="pause {a}",
    remover="resume {a}",
)
DISK = ServerFaultKind(
    affects=lambda server: server.host.disk_faults is not None,
    label=_disk_label,
    preset="disk {a} slow {slow}",
    remover="disk {a} ok",
)
CLOCK = ServerFaultKind(
    affects=lambda server: server.host.clock != 1,
    label=lambda server: f"S{server.id}: clock ×{server.host.clock:g}",
    # With the default timers, such a follower often times out between two heartbeats.
    preset="clock {a} x4",
    remover="clock {a} ok",
)
SERVER_FAULTS = (DOWN, PAUSED, DISK, CLOCK)


def server_faults(view: ClusterView) -> Iterator[ActiveFault]:
    """Yield the faults of processes, disks and clocks."""
    for server in view.servers.values():
        for fault in SERVER_FAULTS:
            if fault.affects(server):
                yield ActiveFault(fault.label(server), _remedies(fault, server), (server.id,))


def _remedies(fault: ServerFaultKind, server: ServerView) -> tuple[str, ...]:
    [command] = fault.removal([server])
    if fault is DOWN and _has_fatal_disk(server):
        return (*DISK.removal([server]), command)
    return _while_awake([server], command) if fault is DISK else (command,)


def broken_rules(view: ClusterView) -> Iterator[ActiveFault]:
    """Yield one fault for each rule that any server breaks."""
    for rule in sorted({rule for rules in view.broken.values() for rule in rules}):
        servers = [server for server in view.servers.values() if rule in server.host.broken]
        name = printable(rule, LONG)
        ids = tuple(server.id for server in servers)
        remedies = _while_awake(servers, f"mend {name}")
        yield ActiveFault(f"{name} in {servers_text(ids, IN_FAULT)}", remedies, ids)


def server_remedies(view: ClusterView) -> Iterator[str]:
    """Yield the commands that remove the faults of all servers."""
    servers = list(view.servers.values())
    paused = [server for server in servers if server.process.paused]
    # A paused server's disk cannot be repaired, and may or may not crash it once it resumes.
    doomed = [server for server in paused if _has_fatal_disk(server)]
    if doomed:
        yield f"kill {_ids(doomed)}"
    if len(paused) > len(doomed):
        yield "resume all"
    yield from DISK.removal(servers)
    yield from CLOCK.removal(servers)
    if view.broken:
        yield "mend"
    if doomed or any(map(DOWN.affects, servers)):
        yield "restart all"


def _has_fatal_disk(server: ServerView) -> bool:
    disk = server.host.disk_faults
    return disk is not None and (disk.full or disk.fails_sync or disk.tears)


def _while_awake(servers: Sequence[ServerView], command: str) -> tuple[str, ...]:
    """Surround a command that paused servers refuse with ``resume`` and ``pause``."""
    paused = _ids([server for server in servers if server.process.paused])
    return (f"resume {paused}", command, f"pause {paused}") if paused else (command,)


def _ids(servers: Sequence[ServerView]) -> str:
    return " ".join(str(server.id) for server in servers)
