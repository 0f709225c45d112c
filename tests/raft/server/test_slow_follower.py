"""A follower that installs snapshots slowly catches up, within a bound on the leader's memory."""

import asyncio

import pytest

from raft import Config, Member, MemoryStore, Register, ServerConfig, SnapshotPolicy
from raft.clock import VirtualClock, simulated_host
from raft.machine.register import Write, encode_command
from raft.testing import simulate

ADDRESSES = tuple((number, f"127.0.0.1:{7000 + number}") for number in (1, 2, 3))
ENTRIES_PER_SECOND = 10
INSTALL_SECONDS = 1.0
ENTRIES_PER_INSTALL = int(ENTRIES_PER_SECOND * INSTALL_SECONDS)
"""How many entries the leader appends while the follower installs one snapshot."""
NEVER = 0


class SlowStore(MemoryStore):
    """A store that needs ``INSTALL_SECONDS`` for a snapshot, and records each one's index."""

    def __init__(self):
        super().__init__()
        self.installed = []

    def save(self, hard_state, first_index, entries, snapshot=None):
        super().save(hard_state, first_index, entries, snapshot)
        if snapshot is not None:
            self.installed.append(snapshot.index)
            simulated_host().extend_background(VirtualClock(), INSTALL_SECONDS, lambda: None)


def member(number, store, snapshot_entries):
    core = Config(number, (1, 2, 3), addresses=ADDRESSES, pre_vote=True, check_quorum=True)
    policy = SnapshotPolicy(entries=snapshot_entries)
    return Member(ServerConfig(core, "test", b"s" * 32, snapshots=policy), store, Register())


async def found_with_third(raft, store):
    """Run server 3 only until the other founders have met it, which is before any election."""
    async with member(3, store, NEVER):
        for server in (1, 2):
            while (await raft.status(server)).problems:
                await asyncio.sleep(0.001)


async def write(raft, entries):
    for _ in range(entries):
        await raft.propose(encode_command(Write(b"value")))
        await asyncio.sleep(1 / ENTRIES_PER_SECOND)


async def lag(raft):
    """Return how many entries the slowest follower lacks, as ``raft members`` shows it."""
    members = await raft.members()
    return max(members.last_index - progress.match_index for progress in members.progress)


def test_a_follower_slower_than_the_snapshot_interval_catches_up_under_load():
    interval = ENTRIES_PER_INSTALL // 2
    store = SlowStore()

    async def main():
        async with member(1, MemoryStore(), interval) as raft, member(2, MemoryStore(), interval):
            await found_with_third(raft, store)
            await write(raft, 4 * interval)
            async with member(3, store, NEVER):
                await write(raft, 4 * ENTRIES_PER_INSTALL)
                assert await lag(raft) == 0
                assert 1 <= len(store.installed) <= 2

    simulate(main())


@pytest.mark.thorough
def test_a_follower_beyond_the_bound_catches_up_only_when_writes_pause(monkeypatch):
    monkeypatch.setattr("raft.server.retention.CATCH_UP_BYTES", 0)
    monkeypatch.setattr("raft.server.retention.CATCH_UP_INTERVALS", 1)
    interval = ENTRIES_PER_INSTALL // 2
    store = SlowStore()

    async def main():
        async with member(1, MemoryStore(), interval) as raft, member(2, MemoryStore(), interval):
            await found_with_third(raft, store)
            await write(raft, 4 * interval)
            latest = (await raft.status()).snapshot_index
            async with member(3, store, NEVER) as follower:
                for _ in range(10):
                    await write(raft, ENTRIES_PER_INSTALL)
                    assert await lag(raft) >= interval
                assert store.installed[0] < latest
                assert len(store.installed) >= 8

                last_index = (await raft.members()).last_index
                await follower.wait(lambda status: status.last_applied >= last_index)

    simulate(main())


@pytest.mark.thorough_variants
@pytest.mark.parametrize("head_start", range(60, 80, 4))
def test_a_follower_twice_as_fast_as_the_snapshot_interval_catches_up_under_load(head_start):
    interval = 2 * ENTRIES_PER_INSTALL
    store = SlowStore()

    async def main():
        async with member(1, MemoryStore(), interval) as raft, member(2, MemoryStore(), interval):
            await found_with_third(raft, store)
            await write(raft, head_start)
            async with member(3, store, NEVER):
                await write(raft, 5 * ENTRIES_PER_INSTALL)
                assert await lag(raft) == 0
                assert 1 <= len(store.installed) <= 3

    simulate(main())
