"""What the commands say about histories, and how ``--join`` avoids a second one."""

from __future__ import annotations

import shutil

import pytest

from raft.core.messages import ServerId
from raft.storage.formats.founding import CONFIRMATION, history_text
from tests.support.cluster import RealCluster, eventually, run
from tests.support.deadline import DEADLINE

ONE, TWO = ServerId(1), ServerId(2)


async def history_of(cluster: RealCluster, server: ServerId) -> str:
    async def known() -> int | None:
        status = await cluster.status(server)
        return None if status is None else status.history

    return history_text(await eventually(known, f"server {server} has a history id"))


async def start_second(cluster: RealCluster, founders: tuple[ServerId, ...]) -> list[str]:
    """Start server 2 without ``--join``. Return the options that name both servers."""
    await cluster.put(b"key", b"value")
    cluster.founders = founders
    await cluster.start_new(TWO)
    return [f"--server={server}={address}" for server, address in cluster.addresses.items()]


async def test_commands_report_a_second_history(alone: RealCluster) -> None:
    both = await start_second(alone, founders=(TWO,))
    ours, theirs = await history_of(alone, ONE), await history_of(alone, TWO)

    added = await alone.command("add", "2", alone.addresses[TWO])
    assert added.status == 1
    assert f"its history id is {theirs}, not {ours}" in added.err
    assert not (await alone.raft.members(DEADLINE)).learners

    status = await alone.command("status", *both)
    assert status.status == 1
    assert f"{ours} (server 1), {theirs} (server 2)" in status.err
    assert "--join" in status.err

    report = (await run("inspect", str(alone.data(ONE)))).out.decode()
    assert f"history id {ours}\n" in report
    assert f"proposes history id {ours}; voters 1" in report
    assert report.count("confirms the history id; voters 1") == 1
    assert str(CONFIRMATION) not in report


@pytest.mark.thorough
async def test_status_remarks_on_a_server_that_only_lists_itself(alone: RealCluster) -> None:
    both = await start_second(alone, founders=(ONE, TWO))
    status = await alone.command("status", *both)
    assert status.status == 0
    assert b"server 2 lists itself as a member" in status.out


@pytest.mark.thorough
@pytest.mark.parametrize("with_peers", [True, False])
async def test_join_replaces_a_founders_disk(cluster: RealCluster, with_peers: bool) -> None:
    await cluster.put(b"key", b"value")
    (history,) = {await history_of(cluster, server) for server in cluster.founders}
    await cluster.kill(ONE)
    shutil.rmtree(cluster.data(ONE))

    founders = cluster.founders
    cluster.founders = founders if with_peers else ()
    cluster.options = ("--join",)
    await cluster.start(ONE)
    assert await history_of(cluster, ONE) == history
    await cluster.raft.wait(lambda status: not status.forgotten, DEADLINE, ONE)

    await cluster.kill(ONE)
    cluster.founders, cluster.options = founders, ()
    await cluster.start(ONE)
    await cluster.kill(TWO)  # so that a commit needs server 1
    await cluster.put(b"other", b"value")
    assert await cluster.get(b"key") == b"value"
