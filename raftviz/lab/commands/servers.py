"""Handles the commands on processes: kill, stop, restart, pause, resume, timeout, snapshot."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Sequence
from functools import partial

from raft.core.events import Role
from raft.core.messages import Index, ServerId
from raft.deterministic.loop import until_idle
from raft.wire.frames import Campaign, SetProbe
from raftviz.commands import servers as cmd
from raftviz.commands.syntax.reader import Selector
from raftviz.commands.targets import eligible
from raftviz.lab.cluster.context import Context
from raftviz.lab.commands.pending import outcome_or_pending
from raftviz.lab.commands.snapshots import take_snapshots
from raftviz.model.text.durations import duration_text
from raftviz.model.text.servers import listed


class ServerHandler:
    """Checks the preconditions of a process command, and passes it to the ``Cluster``."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._cluster = context.cluster

    async def execute(self, command: cmd.ServerCommand) -> str | Awaitable[str]:
        match command:
            case cmd.Kill(servers):
                chosen = eligible(servers, self._context.view, self._cluster.dead)
                if self._context.time.frozen and not self._context.time.is_passing:
                    # Disk writes take no simulated time: let those already reported finish.
                    await until_idle()
                await self._cluster.kill_all(chosen)
                return f"{listed(chosen)} killed"
            case cmd.Stop(servers):
                chosen = eligible(servers, self._context.view, self._cluster.not_running)
                if (
                    self._context.time.is_handling_while_frozen
                ):  # a leader first hands over, which takes time
                    return outcome_or_pending(
                        self._context, command, partial(self._stop_later, chosen)
                    )
                await self._cluster.stop_all(chosen)
                return f"{listed(chosen)} stopped"
            case cmd.Restart(servers):
                chosen = eligible(servers, self._context.view, self._cluster.not_dead)
                await self._cluster.start_all(chosen)
                return f"{listed(chosen)} restarted"
            case cmd.Pause(servers):
                chosen = eligible(servers, self._context.view, self._cluster.not_running)
                await self._cluster.pause_all(chosen)
                return f"{listed(chosen)} paused"
            case cmd.Resume(servers):
                chosen = eligible(servers, self._context.view, self._not_paused)
                await self._cluster.resume_all(chosen)
                return f"{listed(chosen)} resumed"
            case cmd.Timeout(servers):
                chosen = eligible(servers, self._context.view, self._cannot_campaign)
                for server in chosen:
                    self._cluster.control(server, Campaign())
                await until_idle()
                return f"{listed(chosen)} timed out"
            case cmd.Snapshot(servers):
                chosen = eligible(servers, self._context.view, self._cannot_snapshot)
                work = partial(take_snapshots, self._context, chosen)
                return outcome_or_pending(self._context, command, work)
            case cmd.Preempt(servers, seconds):
                chosen = eligible(servers, self._context.view, self._cannot_stall)
                for server in chosen:
                    self._cluster.threads[server].stall(seconds)
                await until_idle()
                return f"the threads of {listed(chosen)} stall for {duration_text(seconds)}"
            case cmd.Probe():
                return await self._probe(command)

    async def _probe(self, command: cmd.Probe) -> str:
        view = self._context.view
        (leader,) = eligible(Selector.LEADER, view, self._cluster.not_running)
        index = Index(command.next_index)
        chosen = eligible(command.servers, view, partial(self._cannot_probe, leader, index))
        for follower in chosen:
            self._cluster.control(leader, SetProbe(follower, index, command.fast_backup))
        await until_idle()
        return f"S{leader}'s nextIndex for {listed(chosen)} is {index}"

    def _cannot_probe(self, leader: ServerId, index: Index, follower: ServerId) -> str | None:
        leader_view = self._context.view.servers[leader]
        progress = leader_view.progress.get(follower)
        if progress is None:
            return f"S{follower} is not a follower of S{leader}"
        least = progress.match_index + 1
        most = leader_view.log.last_index + 1
        if least <= index <= most:
            return None
        return f"S{follower}'s nextIndex must be from {least} to {most}"

    def _cannot_stall(self, server: ServerId) -> str | None:
        if reason := self._cluster.not_running(server):
            return reason
        offers = self._cluster.threads[server].stalls
        return None if offers else f'S{server} cannot stall threads: its init_ok lacks "stalls"'

    def _cannot_snapshot(self, server: ServerId) -> str | None:
        if reason := self._cluster.not_running(server):
            return reason
        if self._context.view.servers[server].has_applied_since_snapshot:
            return None
        return f"S{server} has applied no entry that a snapshot could add"

    async def _stop_later(self, servers: Sequence[ServerId]) -> str:
        """Stop servers as frozen time moves. Meanwhile, another command may end them."""
        stopping = asyncio.create_task(self._cluster.stop_all(servers))
        self._cluster.pending_stops.add(stopping)
        stopping.add_done_callback(self._cluster.pending_stops.discard)
        if killed := await stopping:
            return f"{listed(killed)} killed during the shutdown"
        return f"{listed(servers)} stopped"

    def _not_paused(self, server: ServerId) -> str | None:
        running = None if self._cluster.is_paused(server) else f"S{server} is not paused"
        return self._cluster.dead(server) or running

    def _cannot_campaign(self, server: ServerId) -> str | None:
        leads = self._context.view.servers[server].role is Role.LEADER
        return (
            self._cluster.not_running(server)
            or self._cluster.not_in_lockstep(server)
            or (f"S{server} leads, and a leader has no election timer" if leads else None)
        )
