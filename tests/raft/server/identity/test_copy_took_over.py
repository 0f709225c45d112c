"""The manual's remedy for a copy that took over ("Run a copy"), followed on real servers."""

import shutil
from contextlib import asynccontextmanager

import pytest

from raft import Raft
from raft.storage.original import MARK_NAME
from tests.support.cluster import NAME, RealCluster, eventually, run
from tests.support.deadline import DEADLINE

COPIED = (1, 2)
NOT_COPIED = 3


async def start_all(cluster):
    for server in cluster.addresses:
        await cluster.start(server)


async def kill_all(cluster):
    for server in list(cluster.processes):
        await cluster.kill(server)


async def write_everywhere(cluster, key):
    """Write a key, and wait until each running server has applied it."""
    await cluster.put(key, b"1")
    commit = max(status.commit_index for status in (await cluster.statuses()).values())
    for server in cluster.processes:
        await cluster.raft.wait(lambda status: status.last_applied >= commit, DEADLINE, server)


def copy_of(original, directory):
    """Return an unmarked majority that shares the secret, and names no other peer."""
    directory.mkdir()
    copy = RealCluster(directory, len(COPIED), options=["--join"])
    shutil.copy(original.secret_file, copy.secret_file)
    copy.proof = original.proof
    copy.raft = Raft(copy.addresses, NAME, copy.proof)
    for server in COPIED:
        shutil.copytree(original.data(server), copy.data(server))
        (copy.data(server) / MARK_NAME).unlink()
    return copy


async def take_over(original, copy, original_term):
    """Let the copy lead in a higher term. One original follows it, and the others are refused."""
    while (await copy.leader()).term <= original_term:
        await kill_all(copy)
        await start_all(copy)
    await copy.put(b"other", b"1")

    async def follows_the_copy():
        status = await original.status(NOT_COPIED)
        return status is not None and status.leader in COPIED

    await original.start(NOT_COPIED)
    await eventually(follows_the_copy, "the original follows the copy's leader")
    await copy.put(b"copied", b"1")

    async def both_are_refused():
        status = await original.status(NOT_COPIED)
        return status is not None and {each.server for each in status.problems} >= set(COPIED)

    for server in COPIED:
        await original.start(server)
    await eventually(both_are_refused, "the other originals are refused")


@asynccontextmanager
async def restored(cluster, server, name):
    """Create a new cluster from a directory, and yield a function that runs its client commands."""
    directory = cluster.directory / name
    directory.mkdir()
    new = RealCluster(directory, size=1)
    (address,) = new.addresses.values()
    new.addresses = {server: address}
    new.founders = ()  # so the server starts with --join
    new.environment |= {"RAFT_CLUSTER": name, "RAFT_SERVERS": f"{server}={address}"}
    created = await run(
        *("new-cluster", str(cluster.data(server)), "--cluster", name),
        *("--data", str(new.data(server)), "--address", address, "--accept-loss"),
    )
    assert created.status == 0, created.err

    async def command(*words):
        finished = await new.command(*words, "--timeout", f"{DEADLINE}s")
        assert finished.status == 0, finished.err
        return finished.out.decode()

    async with new:
        yield command


def keys_in(scan):
    return {line.split("\t")[0] for line in scan.splitlines()}


@pytest.mark.thorough
async def test_the_remedy_recovers_the_writes_of_both_sides(tmp_path):
    async with RealCluster(tmp_path) as original:
        await write_everywhere(original, b"early")
        await kill_all(original)
        copy = copy_of(original, tmp_path / "copy")
        original.options = ("--join",)
        await start_all(original)
        await write_everywhere(original, b"late")
        original_term = (await original.leader()).term
        await kill_all(original)
        async with copy:
            await take_over(original, copy, original_term)

            # Step 1: stop the originals first.
            directories = [(side, server) for side in (original, copy) for server in side.addresses]
            for side, server in directories:
                assert await side.stop(server) == 0

    # Step 2: read each directory.
    keys = {}
    for side, server in directories:
        async with restored(side, server, f"read-{len(keys)}") as command:
            keys[side, server] = keys_in(await command("scan"))
    assert keys[original, 1] == keys[original, 2] == {"early", "late"}
    assert keys[copy, 1] | keys[copy, 2] == {"early", "other", "copied"}

    # Step 3: keep the directory with the lower term, and repeat the writes that it lacks.
    async with restored(original, 1, "kept") as command:
        for key in set().union(*keys.values()) - keys[original, 1]:
            await command("put", key, "1")
        assert keys_in(await command("scan")) == {"early", "late", "other", "copied"}
