"""Whose word a server takes that it has lost its disk, while their history ids differ."""

import asyncio

import pytest

from raft import Config, Member, ServerConfig
from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.core.messages import AppendEntries, Entry, EntryKind
from raft.deterministic.loop import simulate
from raft.security.histories import KnownHistories
from raft.storage.formats.founding import Founding
from raft.storage.formats.known_disks import KnownDisks
from raft.transport import Identity, PeerLink
from raft.wire.frames import HistoryClaim
from tests.raft.server.history.test_clusters import SECRET, THREE, address
from tests.raft.server.identity.hosts import StoreWithDiskIds
from tests.raft.server.journal import Journal

TERM = 5
NEW_DISK, LOST_DISK, PEERS_DISK = 11, 22, 33
NEVER = 1000.0
"""An election timeout, in simulated seconds."""


def store_with_a_proposed_id():
    record = tuple(Founding(history=0xA, index=1, founders=3).reserved_ids())
    proposal = Entry(1, EntryKind.CONFIGURATION, Configuration(THREE, removed=record).encode())
    store = StoreWithDiskIds()
    store.save(HardState(TERM), 1, [proposal])
    store.save_disk_ids(KnownDisks(NEW_DISK).encode())
    return store


def peer_with_another_id():
    histories = KnownHistories()
    histories.mine = HistoryClaim(0xB, 1, committed=True)
    disks = KnownDisks(PEERS_DISK, {1: LOST_DISK})
    return Identity("test", 2, SECRET, disks=disks, histories=histories)


@pytest.mark.parametrize(
    ("term", "is_believed"), [(TERM - 1, False), (TERM, True), (TERM + 1, True)]
)
def test_only_a_current_leader_is_believed(term, is_believed):
    async def main():
        config = ServerConfig(Config(1, THREE, NEVER, 2 * NEVER), "test", SECRET, address(1))
        async with Member(config, store_with_a_proposed_id(), Journal()) as member:
            link = PeerLink(peer_with_another_id(), 1, address(1))
            link.start()
            link.send(AppendEntries(2, 1, term, 0, 0, (), leader_commit=0))
            await asyncio.sleep(1)
            link.close()
            assert (await member.status()).forgotten == is_believed

    simulate(main())
