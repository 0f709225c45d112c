"""The command that makes servers take a snapshot."""

from __future__ import annotations

import pytest


@pytest.fixture
async def lab(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.leader()
    await lab.do("put x 1")
    await lab.until(lambda view: all(each.machine.kv for each in view.servers.values()))
    return lab


def snapshot_indexes(view):
    return [server.log.snapshot and server.log.snapshot[0] for server in view.servers.values()]


async def test_only_the_named_servers_take_a_snapshot(lab):
    assert await lab.do("snapshot 2") == "S2 took a snapshot up to index 2"
    assert snapshot_indexes(lab.view) == [None, 2, None]
    assert await lab.refused("snapshot 2") == "S2 has applied no entry that a snapshot could add"
    assert await lab.do("snapshot all") == "S1 and S3 took a snapshot up to index 2"
    assert snapshot_indexes(lab.view) == [2, 2, 2]


async def test_a_server_that_cannot_take_a_snapshot_is_named(lab):
    await lab.do("pause 3")
    assert "S3 is paused" in await lab.refused("snapshot 3")
    await lab.do("cut client 2")
    assert await lab.do("snapshot 2") == "S2 took no snapshot: the link from the client is blocked"


@pytest.mark.parametrize("fault", ["cut", "stall", "hold"])
async def test_a_snapshot_does_not_wait_for_a_blocked_reply(lab, fault):
    await lab.do("freeze")
    await lab.do(f"{fault} 2 -> client")
    assert await lab.do("snapshot 2") == "S2 took a snapshot up to index 2"


async def test_a_snapshot_whose_reply_is_lost_is_not_denied(lab):
    await lab.do("loss 2 -> client 100%")
    assert await lab.do("snapshot 2") == "S2 took a snapshot up to index 2"


async def test_a_snapshot_proceeds_as_frozen_time_moves(lab):
    await lab.do("freeze")
    await lab.do("snapshot 2")
    await lab.do("advance 100ms")
    assert snapshot_indexes(lab.view) == [None, 2, None]


async def test_the_leaders_snapshot_is_not_mistaken_for_the_followers_own(lab, monkeypatch):
    monkeypatch.setattr("raftviz.lab.commands.snapshots.OPERATION_SECONDS", 1.0)
    leader = lab.view.leader
    laggard = next(server for server in lab.view.servers if server != leader)
    for command in f"isolate {laggard}", "put x 2", f"snapshot {leader}", f"cut client {laggard}":
        await lab.do(command)
    await lab.do("freeze")
    await lab.do(f"heal {leader} {laggard}")
    await lab.do(f"snapshot {laggard}")
    await lab.do("advance 900ms")
    assert lab.view.servers[laggard].log.snapshot
    await lab.do("advance 200ms")
    assert any("took no snapshot" in str(event.what) for event in lab.events)
