"""Servers that move, and hosts that vanish."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from raft.core.messages import ServerId
from tests.random_operator.checker import Checker, Violation
from tests.random_operator.cluster import Cluster, happens
from tests.random_operator.command import JOIN, Command
from tests.random_operator.episodes.upkeep import MOVE_DISTANCE, ensure_learner
from tests.random_operator.process import Process
from tests.random_operator.site import RECOVERY_SECONDS

GENERATION_SECONDS = 0.5
"""The time after the commit of a move or a restart in which all members record its generation."""


async def move_with_outdated_peers(cluster: Cluster) -> None:
    """Move every member in turn, with the peer list of the beginning. Snapshots cover the moves."""
    commands = await present_commands(cluster)
    for server in cluster.rng.sample(cluster.members, len(cluster.members)):
        await _move(cluster, commands[server])
        await cluster.settle("after a move with an outdated peer list")
        await cluster.require_logged(server)
        await cluster.settle("after a move was recorded")
        await cluster.snapshot()


async def move_leader_past_lost_disk(cluster: Cluster) -> None:
    """A member moves, and loses its disk. Meanwhile another moves and leads, with an old list."""
    commands = await present_commands(cluster)
    lost, leader = cluster.rng.sample(cluster.voters, 2)
    await _move(cluster, commands[lost])
    await cluster.require_logged(lost)
    await cluster.settle("after a move")
    await cluster.snapshot()
    await cluster.kill([lost])
    await _move(cluster, commands[leader])
    await cluster.transfer(leader)
    await cluster.require_logged(leader)
    without_peers = replace(cluster.joining_command(lost), peers={})
    await cluster.start(cluster.empty_directory(lost), without_peers)
    await cluster.settle("after a disk was replaced beside a leader that has moved")


async def move_majority(cluster: Cluster) -> None:
    """Stop a majority of the voters or more, and start them elsewhere with new peer lists."""
    rng = cluster.rng
    moved = cluster.others(*rng.sample(cluster.voters, rng.randint(0, cluster.spare)))
    await _relocate(cluster, moved)
    await cluster.settle("after a majority moved at once")


async def move_to_another_host(cluster: Cluster) -> None:
    """Move one member on a copy of its directory, without confirming the move."""
    commands = await present_commands(cluster)
    server = cluster.rng.choice(cluster.members)
    async with cluster.load():
        await cluster.kill([server])
        cluster.ports[server] += MOVE_DISTANCE
        moved = replace(commands[server], port=cluster.ports[server])
        await cluster.start(cluster.processes[server].directory.copy(), moved)
        await cluster.settle("after a move to another host")


async def move_all_to_other_hosts(cluster: Cluster) -> None:
    """Start every member on a copy, in place or elsewhere, and only then confirm the moves.

    In place, that is also what a false alarm on every server looks like.
    """
    await present_commands(cluster)
    distance = cluster.rng.choice((0, MOVE_DISTANCE))
    await cluster.kill(cluster.members)
    copies = [cluster.processes[server].directory.copy() for server in cluster.members]
    for server in cluster.members:
        cluster.ports[server] += distance
    for copy in copies:
        await cluster.start(copy, cluster.full_command(copy.server, cluster.ports))
    await cluster.commits(GENERATION_SECONDS)
    await cluster.kill(cluster.members)
    for copy in copies:
        copy.confirm_move()
        await cluster.start(copy, cluster.full_command(copy.server, cluster.ports))
    await cluster.settle("after all moves were confirmed")
    for server in cluster.members:
        await cluster.require_logged(server)


async def bring_back_directory_left_behind(cluster: Cluster) -> None:
    """Move one voter or all, and then start a directory that stayed behind in place of its own."""
    server = cluster.rng.choice(cluster.voters)
    moved = cluster.rng.choice(([server], cluster.voters))
    await cluster.kill(moved)
    left_behind = cluster.processes[server].directory.unmarked_copy()
    old_port = cluster.ports[server]
    await _relocate(cluster, moved)
    await cluster.settle("after a move")
    await asyncio.sleep(GENERATION_SECONDS)
    cluster.ports[server] = old_port
    await cluster.start(left_behind, cluster.full_command(server, cluster.ports))
    if not await happens(lambda: cluster.processes[server].has_recovered, RECOVERY_SECONDS):
        cluster.fail(Violation.STALE_COUNTED, f"the directory that server {server} left behind")
    await cluster.settle("after a directory that stayed behind returned")
    await cluster.require_logged(server)


async def bring_back_majority_left_behind(cluster: Cluster) -> None:
    """Move all voters, and then run their old directories instead. Only a learner knows better."""
    await ensure_learner(cluster)
    await cluster.kill(cluster.voters)
    left_behind = [
        Process(cluster.site, old.command, old.directory.unmarked_copy(), Checker())
        for old in map(cluster.processes.__getitem__, cluster.voters)
    ]
    await _relocate(cluster, cluster.voters)
    await cluster.settle("after all voters moved")
    await asyncio.sleep(GENERATION_SECONDS)
    await cluster.kill(cluster.voters)
    for process in left_behind:
        await process.start()
    await asyncio.sleep(GENERATION_SECONDS)
    if not all(process.server.status().forgotten for process in left_behind):
        cluster.fail(Violation.STALE_COUNTED, "the directories that all voters left behind")
    for process in left_behind:
        await process.kill()
    await cluster.restart(cluster.voters)
    await cluster.settle("after the directories left behind had stopped")


async def replace_vanished_host(cluster: Cluster) -> None:
    """A host dies silently. Another takes its address, as under a DNS name, with any disk."""
    server = cluster.rng.choice(cluster.members)
    vanished = cluster.processes[server]
    async with cluster.load():
        await vanished.vanish()
        await asyncio.sleep(cluster.rng.uniform(0, 1))
        if cluster.rng.random() < 0.5:
            await cluster.start(vanished.directory)
        else:
            await cluster.start_empty(server)
        await cluster.settle("after a host vanished")


async def present_commands(cluster: Cluster) -> dict[ServerId, Command]:
    """Return commands whose peer lists are right for now."""
    for server in cluster.members:
        await cluster.require_logged(server)
    await cluster.settle("before any move")
    return {
        server: replace(cluster.full_command(server, cluster.ports), members=JOIN)
        for server in cluster.members
    }


async def _relocate(cluster: Cluster, servers: list[ServerId]) -> None:
    """Move members at once, with new peer lists, and wait until the log has their addresses."""
    await cluster.kill(servers)
    for server in servers:
        cluster.ports[server] += MOVE_DISTANCE
    for server in servers:
        command = cluster.full_command(server, cluster.ports)
        await cluster.start(cluster.processes[server].directory, command)
    for server in servers:
        await cluster.require_logged(server)


async def _move(cluster: Cluster, command: Command) -> None:
    """Restart a member with a command in which only its own port is changed."""
    server = command.server
    cluster.ports[server] += MOVE_DISTANCE
    moved = replace(command, port=cluster.ports[server])
    await cluster.start(cluster.processes[server].directory, moved)
