"""The active faults of servers: their processes, disks, clocks and broken rules."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from raft.printable import printable
from raftviz.model.active_faults.fault import ActiveFault, group_text
from raftviz.model.server_view import ServerView
from raftviz.model.text.faults import disk_mark
from raftviz.model.text.messages import LONG
from raftviz.model.view import ClusterView


def server_faults(view: ClusterView) -> Iterator[ActiveFault]:
    """Yield the faults of processes, disks and clocks."""
    for server in view.servers.values():
        number = server.id
        if _is_down(server):
            repair = (f"disk {number} ok",) if _has_fatal_disk(server) else ()
            yield ActiveFault(f"S{number} is down", (*repair, f"restart {number}"))
        if server.paused:
            yield ActiveFault(f"S{number} is paused", (f"resume {number}",))
        if server.disk is not None:
            remedies = _while_awake([server], f"disk {number} ok")
            yield ActiveFault(f"S{number}: {disk_mark(server.disk)}", remedies)
        if server.clock != 1:
            yield ActiveFault(f"S{number}: clock ×{server.clock:g}", (f"clock {number} ok",))


def broken_rules(view: ClusterView) -> Iterator[ActiveFault]:
    """Yield one fault for each rule that any server breaks."""
    for rule in sorted({rule for rules in view.broken.values() for rule in rules}):
        servers = [server for server in view.servers.values() if rule in server.broken]
        name = printable(rule, LONG)
        where = group_text([server.id for server in servers])
        yield ActiveFault(f"{name} in {where}", _while_awake(servers, f"mend {name}"))


def server_remedies(view: ClusterView) -> Iterator[str]:
    """Yield the commands that remove the faults of all servers."""
    servers = view.servers.values()
    paused = [server for server in servers if server.paused]
    # A paused server's disk cannot be repaired, and may or may not crash it once it resumes.
    doomed = [server for server in paused if _has_fatal_disk(server)]
    if doomed:
        yield f"kill {_ids(doomed)}"
    if len(paused) > len(doomed):
        yield "resume all"
    if with_disk_fault := [server for server in servers if server.disk is not None]:
        yield f"disk {_ids(with_disk_fault)} ok"
    if skewed := [server for server in servers if server.clock != 1]:
        yield f"clock {_ids(skewed)} ok"
    if view.broken:
        yield "mend"
    if doomed or any(map(_is_down, servers)):
        yield "restart all"


def _is_down(server: ServerView) -> bool:
    return not server.alive and server.exit is not None


def _has_fatal_disk(server: ServerView) -> bool:
    disk = server.disk
    return disk is not None and (disk.full or disk.fails_sync or disk.tears)


def _while_awake(servers: Sequence[ServerView], command: str) -> tuple[str, ...]:
    """Surround a command that paused servers refuse with ``resume`` and ``pause``."""
    paused = _ids([server for server in servers if server.paused])
    return (f"resume {paused}", command, f"pause {paused}") if paused else (command,)


def _ids(servers: Sequence[ServerView]) -> str:
    return " ".join(str(server.id) for server in servers)
