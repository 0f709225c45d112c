"""Servers that tell nothing, nonsense, or too much: reported, and the others are heard."""

from __future__ import annotations

import asyncio
import re
import time
from contextlib import asynccontextmanager
from types import SimpleNamespace
from unittest.mock import create_autospec

import pytest

from raft.clock import VirtualClock
from raft.core.events import TermChanged
from raft.core.messages import Term
from raft.transport import Identity
from raft.wire.frames import (
    ClientReply,
    NotLeader,
    Observation,
    SetClock,
    SetDisk,
)
from raftviz.lab.backends.base import ProcessExit
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster import observer
from raftviz.lab.cluster.host import ServerClock
from raftviz.lab.cluster.observer import Observer
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.cluster.supervisor import Cluster
from raftviz.lab.network.fabric import Fabric
from raftviz.model.events import LabStarted, Warned
from tests.raft.client.scripted import CLUSTER, ONE, SECRET, Scripted, silent
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import server_state, spawned


class Rogue(Scripted):
    """A server that tells its observers what a test lets it tell."""

    def __init__(self, *frames):
        super().__init__(ONE, silent)
        self.frames = frames

    def observer_attached(self, connection):
        self.connections.add(connection)
        for frame in self.frames:
            connection.send(frame)


def told(event, age=0.0):
    return Observation(0.0, time.monotonic() - age, event)


STATE = told(server_state(1))


@pytest.fixture
async def observing():
    """Return a function that observes a rogue server; it gives the observer and all warnings."""
    rogues = []

    async def observe(rogue):
        rogues.append(rogue)
        address = await rogue.start()
        stream = Stream(VirtualClock())
        stream.emit(LabStarted("test", (ONE,), 0.15, 0.3, 0.05, 1))
        stream.emit(spawned(1))
        warnings = []
        stream.listener = lambda event: warnings.extend(
            [event.what.text] if isinstance(event.what, Warned) else []
        )
        observer = Observer(ONE, stream, ServerClock())
        identity = Identity(CLUSTER, None, SECRET)
        async with asyncio.timeout(DEADLINE):
            await observer.attach(address, identity, SetClock(0.0, 0.0, 1.0))
        return observer, stream, warnings

    yield observe
    for rogue in rogues:
        rogue.stop()


async def test_a_server_that_never_sends_its_state_is_killed(observing, monkeypatch):
    monkeypatch.setattr(observer, "STATE_SECONDS", 0.05)
    with pytest.raises(TimeoutError, match="did not send its state"):
        await observing(Rogue())


async def test_a_forbidden_frame_ends_the_connection_with_the_reason(observing):
    rogue = Rogue(STATE)
    observer, _, _ = await observing(rogue)
    (connection,) = rogue.connections
    connection.send(ClientReply(1, NotLeader(None)))
    async with asyncio.timeout(DEADLINE):
        await observer.closed.wait()
    assert observer.reason == "a server may not send ClientReply here"


async def test_a_server_that_sends_events_too_fast_is_reported_once(observing):
    late = [told(TermChanged(Term(term)), age=5.0) for term in range(1, 4)]
    _, stream, warnings = await observing(Rogue(STATE, *late, told(TermChanged(Term(4)))))
    async with asyncio.timeout(DEADLINE):
        while stream.view.term < 4:
            await asyncio.sleep(0)
    (warning,) = warnings
    assert re.fullmatch(r"the events of S1 arrive \d+ s late: there are too many", warning)


@asynccontextmanager
async def a_cluster_of(rogue):
    """Yield a cluster with this one server, its network, and what it warned of."""
    over, warnings = asyncio.Event(), asyncio.Queue()

    async def ended():
        await over.wait()
        return ProcessExit(0, "exit status 0")

    async def started(*how):
        return SimpleNamespace(
            server=ONE,
            pid=77,
            address=address,
            host_port=0,
            paused=False,
            killed=True,
            ended=ended,
            watch_stops=lambda on_change: None,
        )

    address = await rogue.start()
    fabric = create_autospec(Fabric, instance=True, ports={ONE: address})
    stream = Stream(VirtualClock())
    stream.emit(LabStarted("test", (ONE,), 0.15, 0.3, 0.05, 1))
    stream.listener = lambda event: (
        warnings.put_nowait(event.what.text) if isinstance(event.what, Warned) else None
    )
    clock = ClusterTime(VirtualClock(), lambda rate: None)
    identity = Identity(CLUSTER, None, SECRET)
    supervisor = SimpleNamespace(start=started, threads={})
    async with asyncio.timeout(DEADLINE), asyncio.TaskGroup() as tasks:
        try:
            yield Cluster(supervisor, fabric, stream, clock, identity, tasks), fabric, warnings
        finally:
            rogue.stop()
            for connection in rogue.connections:
                connection.close("it ends")
            over.set()


async def test_a_server_gets_its_disk_and_clock_settings_before_any_peer_reaches_it():
    told_to_it, up = [], []

    class Restarted(Rogue):
        def control(self, connection, control):
            told_to_it.append(type(control))
            if len(told_to_it) == 2:
                connection.send(STATE)

    async with a_cluster_of(Restarted()) as (cluster, fabric, _):
        fabric.server_up = lambda server, address: up.extend(told_to_it)
        await cluster.start_all([ONE])
    assert up == [SetDisk, SetClock]
