"""The parts of a running lab that commands act on."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import dataclass

from raft.client.handle import Raft
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.operations import Operations
from raftviz.lab.cluster.stepper import Stepper
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.cluster.supervisor import Cluster
from raftviz.lab.network.fabric import Fabric
from raftviz.model.view import ClusterView


@dataclass(frozen=True, slots=True)
class Context:
    """What the command handlers share. Each cluster has one."""

    stream: Stream
    time: ClusterTime
    fabric: Fabric
    cluster: Cluster
    raft: Raft
    """The lab's own client of the cluster."""
    operations: Operations
    stepper: Stepper
    tasks: asyncio.TaskGroup
    """Owns the tasks that outlive the answer to a command."""
    connect: Callable[[], Raft]
    """Creates another client of the cluster, with its own session."""

    @property
    def view(self) -> ClusterView:
        """The current state of the cluster."""
        return self.stream.view
