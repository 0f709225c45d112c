"""Files that are deleted under a running server."""

from __future__ import annotations

import asyncio
from pathlib import Path

from raft.storage.reading import LOG_NAME, SNAPSHOT_NAME, VOTE_NAME, numbers
from tests.random_operator.checker import Violation
from tests.random_operator.cluster import Cluster, happens
from tests.random_operator.directory import DATA, Directory
from tests.random_operator.process import Process
from tests.random_operator.site import log

NOTICE_SECONDS = 2.0
"""The time in which a server must stop: twice the second that is promised."""
WRITE_SECONDS = 0.6
"""The time in which a cluster that has a leader acknowledges a write, if it can."""
QUIET_SECONDS = 0.2
"""The time after a write in which its snapshots are saved, and obsolete files are removed."""


async def delete_log(cluster: Cluster) -> None:
    """Delete the newest segment or the whole directory of a server that every commit needs."""
    victim = _choose_victim(cluster)
    stopped = cluster.rng.sample(cluster.others(victim.command.server), cluster.spare)
    await cluster.kill(stopped)
    await cluster.require_commit("with a bare majority")
    await asyncio.sleep(cluster.rng.choice((0, QUIET_SECONDS)))
    is_whole = cluster.rng.random() < 0.5
    if is_whole:
        log.info("delete the directory of server %d", victim.command.server)
        victim.directory.disk.remove_directory(DATA)
    else:
        _delete(victim.directory, _numbered(victim.directory, LOG_NAME)[-1])
    if await cluster.commits(WRITE_SECONDS):
        cluster.fail(Violation.UNKEPT, str(victim.command))
    await _require_stop(cluster, victim)
    await cluster.restart(stopped)
    await _repair(cluster, victim, keeps_rest=not is_whole)


async def delete_any_file(cluster: Cluster) -> None:
    """Delete a segment, the snapshot or the vote file of an idle server."""
    victim = _choose_victim(cluster)
    await asyncio.sleep(QUIET_SECONDS)
    segments = _numbered(victim.directory, LOG_NAME)
    snapshots = _numbered(victim.directory, SNAPSHOT_NAME)
    _delete(victim.directory, cluster.rng.choice([*segments, *snapshots[-1:], DATA / VOTE_NAME]))
    await _require_stop(cluster, victim)
    await _repair(cluster, victim, keeps_rest=cluster.rng.random() < 0.5)


def _choose_victim(cluster: Cluster) -> Process:
    return cluster.processes[cluster.rng.choice(cluster.voters)]


def _numbered(directory: Directory, prefix: str) -> list[Path]:
    """Return the files of one kind, oldest first."""
    found = numbers(directory.disk.names(DATA), prefix)
    return [DATA / f"{prefix}{number}" for number in sorted(found)]


def _delete(directory: Directory, path: Path) -> None:
    log.info("delete %s of server %d", path, directory.server)
    directory.disk.remove(path)


async def _require_stop(cluster: Cluster, victim: Process) -> None:
    if not await happens(lambda: victim.storage_error, NOTICE_SECONDS):
        cluster.fail(Violation.UNNOTICED, str(victim.command))


async def _repair(cluster: Cluster, victim: Process, *, keeps_rest: bool) -> None:
    server = victim.command.server
    if keeps_rest:
        victim.directory.is_intact = False
        await cluster.start(victim.directory, cluster.joining_command(server))
    else:
        await cluster.start_empty(server)
    await cluster.settle("after files were deleted")
