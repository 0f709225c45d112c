"""The parts of a running lab that commands are carried out on."""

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
    """What every family of commands may use; each lab has one of them."""

    stream: Stream
    time: ClusterTime
    fabric: Fabric
    cluster: Cluster
    raft: Raft
    """The lab's own client of the cluster."""
    operations: Operations
    stepper: Stepper
    tasks: asyncio.TaskGroup
    """For what goes on after a command has been answered."""
    connect: Callable[[], Raft]
    """Makes another client of the cluster, with a session of its own."""

    @property
    def view(self) -> ClusterView:
        """What is known of the lab at this moment."""
        return self.stream.view
