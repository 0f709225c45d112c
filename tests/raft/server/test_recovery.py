"""Real servers whose disks age, or are lost: the others give back what they held."""

from __future__ import annotations

import shutil
from pathlib import Path

from raft.storage.formats import known_disks
from raft.storage.formats.log_file import used_bytes
from tests.support.cluster import RealCluster, eventually


def flip_in_the_log(directory: Path) -> Path:
    """Flip a bit of the last thing that is written in a server's log."""
    path = max(directory.glob("log-*"), key=lambda path: int(path.name.removeprefix("log-")))
    content = bytearray(path.read_bytes())
    content[used_bytes(bytes(content), 0) - 20] ^= 4
    path.write_bytes(content)
    return path


async def test_a_damaged_log_is_got_back_from_the_others(cluster: RealCluster) -> None:
    for number in range(20):
        await cluster.put(b"key %d" % number, b"x" * 100)
    leader = await cluster.leader()
    await cluster.kill(leader.server)
    path = flip_in_the_log(cluster.data(leader.server))
    helper = next(server for server in cluster.addresses if server != leader.server)
    await cluster.kill(helper)
    await cluster.start(leader.server)
    assert f"{path}: damaged at byte" in cluster.log(leader.server)
    assert "follower, recovering" in (await cluster.command("status")).out.decode()
    await cluster.kill(leader.server)
    await cluster.start(leader.server)
    assert "still recovering the log" in cluster.log(leader.server)
    await cluster.start(helper)
    await cluster.put(b"after", b"y")

    async def recovered() -> bool | None:
        return "the log is recovered" in cluster.log(leader.server) or None

    await eventually(recovered, "the server votes again")
    assert "recovering" not in (await cluster.command("status")).out.decode()
    await cluster.kill(helper)
    assert await cluster.get(b"key 19") == b"x" * 100, "it votes again, or nobody could lead"
    assert list(cluster.data(leader.server).glob("damaged-log-*")) != []


async def test_a_server_without_its_disk_does_not_vote_until_it_has_recovered(
    cluster: RealCluster,
) -> None:
    """All are down when one disk is lost: only the server that was behind can detect it."""
    leader = (await cluster.leader()).server
    behind, emptied = (server for server in cluster.addresses if server != leader)

    async def knows_the_disk() -> bool:
        # A leader can be elected before the two followers have ever connected to each other.
        stored = (cluster.data(behind) / known_disks.NAME).read_bytes()
        return emptied in known_disks.decode(stored).others

    await eventually(knows_the_disk, "one follower has stored the other's disk id")
    await cluster.kill(behind)
    await cluster.put(b"key", b"value")
    await cluster.kill(leader)
    await cluster.kill(emptied)
    shutil.rmtree(cluster.data(emptied))
    await cluster.start(behind)
    await cluster.start(emptied)

    async def detected() -> bool:
        status = await cluster.status(emptied)
        return status is not None and status.forgotten

    await eventually(detected, "it detects that it lost its disk")
    listed = (await cluster.command("status")).out.decode()
    assert "follower, does not count" in listed
    assert "restart any voters that are down" in listed
    assert "follow 'Run a copy'" in cluster.log(emptied)
    await cluster.start(leader)
    assert await cluster.get(b"key") == b"value"

    async def counts() -> bool:
        return "it votes and counts" in cluster.log(emptied)

    await eventually(counts, "it counts again")
    await cluster.kill(behind)
    assert await cluster.get(b"key") == b"value", "by the server that had lost its disk"
