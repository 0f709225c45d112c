"""Handles faults of the servers' hosts: power, disks, clocks."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import assert_never

from raft.core.messages import ServerId
from raft.storage.disk import Disk
from raftviz.commands import hosts as cmd
from raftviz.commands.hosts import DiskFault
from raftviz.commands.syntax.reader import Servers
from raftviz.commands.targets import eligible
from raftviz.lab.cluster import corruption
from raftviz.lab.cluster.context import Context
from raftviz.model.faults import DiskChanged, DiskDamaged
from raftviz.model.text.faults import disk_text
from raftviz.model.text.servers import listed

AMNESIA = (
    "it has lost its votes and the entries that it acknowledged. Once its peers report that, it "
    "neither votes nor counts in a majority until they commit an entry without it"
)


class HostHandler:
    """Handles ``power``, ``disk`` and ``clock``."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._cluster = context.cluster

    async def execute(self, command: cmd.HostCommand) -> str:
        match command:
            case cmd.Power(servers):
                chosen = eligible(servers, self._context.view, self._cannot_lose_power)
                await self._cluster.cut_power(chosen)
                return f"the power of {listed(chosen)} was cut"
            case cmd.Disk(servers, fault):
                return self._disk(servers, fault)
            case cmd.Clock(servers, factor):
                chosen = eligible(servers, self._context.view, self._cluster.not_in_lockstep)
                for server in chosen:
                    self._cluster.set_clock_factor(server, factor)
                how = "as fast as" if factor == 1 else f"{factor:g} times as fast as"
                return f"the clock of {listed(chosen)} runs {how} the cluster's from now on"

    def _cannot_lose_power(self, server: ServerId) -> str | None:
        return self._cluster.not_running(server) or self._cluster.not_in_lockstep(server)

    def _cannot_set_faults(self, server: ServerId) -> str | None:
        return self._cluster.paused_objection(server) or self._cluster.not_in_lockstep(server)

    def _disk(self, servers: Servers, fault: DiskFault | cmd.Slow | cmd.Flip) -> str:
        match fault:
            case DiskFault.WIPE if not self._context.view.settings.supports.disk_faults:
                return self._damage(servers, corruption.wipe_tree)
            case DiskFault.WIPE:
                return f"{self._damage(servers, corruption.wipe)}; {AMNESIA}"
            case cmd.Flip(file, offset):
                return self._damage(servers, partial(corruption.flip, file=file, offset=offset))
            case cmd.Slow(delay):
                return self._set_faults(servers, lambda disk: replace(disk, delay=delay))
            case DiskFault.FULL:
                return self._set_faults(servers, lambda disk: replace(disk, full=True))
            case DiskFault.FAIL_SYNC:
                return self._set_faults(servers, lambda disk: replace(disk, fails_sync=True))
            case DiskFault.TEAR:
                return self._set_faults(servers, lambda disk: replace(disk, tears=True))
            case DiskFault.NONE:
                return self._set_faults(servers, lambda disk: DiskChanged(disk.server))
            case _:
                assert_never(fault)

    def _set_faults(self, servers: Servers, change: Callable[[DiskChanged], DiskChanged]) -> str:
        """Apply ``change`` to the faults of each server's disk, and describe the result."""
        chosen = eligible(servers, self._context.view, self._cannot_set_faults)
        for server in chosen:
            self._cluster.set_disk(change(self._cluster.host(server).disk))
        return f"the disk of {listed(chosen)} {disk_text(self._cluster.host(chosen[0]).disk)}"

    def _damage(self, servers: Servers, harm: Callable[[Disk, Path], str]) -> str:
        """Apply ``harm`` to the files of dead servers, and describe the damage."""
        chosen = eligible(servers, self._context.view, self._cluster.not_dead)
        stream = self._context.stream
        done = []
        for server in chosen:
            what = harm(*self._cluster.data_of(server))
            stream.emit(DiskDamaged(server, what))
            if harm in (corruption.wipe, corruption.wipe_tree):
                stream.emit(stream.view.servers[server].wiped(), server)
            done.append(f"S{server}: {what}")
        return "; ".join(done)
