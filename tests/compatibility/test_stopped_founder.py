"""A founder that a release stopped for its initial state stops again, with its data intact.

Release 6cd2897f wrote ``golden/data_directories/6cd2897f-stopped-founder``. Three founders ran
``member.py file serve`` at the ports 28751 to 28753, and the file of server 3 held ``ONLY_COPY``.
Server 1 led, and a client proposed ``COMMANDS``. Server 3 stopped at the no-op with the checksum
of the leader's first snapshot. Then the others were killed.
"""

import asyncio

import pytest

from raft import Config, Member, ServerConfig, StateMachineError, Wal
from raft.testing import simulate
from tests.compatibility.member import CLUSTER, INITIAL_JOURNAL, FileJournal
from tests.compatibility.test_data_directories import unpack
from tests.support.deadline import DEADLINE

ADDRESSES = {server: f"127.0.0.1:2875{server}" for server in (1, 2, 3)}
STOPPED = 3
ONLY_COPY = b"the-only-copy\n"
COMMANDS = (b"a\n", b"b\n")
JOURNAL = INITIAL_JOURNAL + b"".join(COMMANDS)


def journal_file(folder, server):
    return folder / f"s{server}.journal"


@pytest.fixture
def folder(tmp_path):
    """The data directories and the machines' files, as the release left them."""
    for server in ADDRESSES:
        directory = unpack("6cd2897f-stopped-founder", server, tmp_path / f"s{server}")
        (directory / "original-mark").unlink()
        journal_file(tmp_path, server).write_bytes(ONLY_COPY if server == STOPPED else JOURNAL)
    return tmp_path


def member(folder, server):
    core = Config(server, tuple(ADDRESSES), addresses=tuple(ADDRESSES.items()))
    store = Wal(folder / f"s{server}", CLUSTER, server, members=ADDRESSES)
    machine = FileJournal(journal_file(folder, server))
    return Member(ServerConfig(core, CLUSTER, b"k" * 32), store, machine)


async def run_stopped_founder(folder):
    async with member(folder, STOPPED) as founder, asyncio.timeout(DEADLINE):
        await founder.run()


async def assert_founder_stops_intact(folder):
    with pytest.raises(StateMachineError):
        await run_stopped_founder(folder)
    assert journal_file(folder, STOPPED).read_bytes() == ONLY_COPY


def test_the_founder_stops_at_each_start_and_the_others_run_on(folder):
    async def main():
        async with member(folder, 1) as first, member(folder, 2) as second:
            await assert_founder_stops_intact(folder)
            await first.propose(b"c\n")
            await assert_founder_stops_intact(folder)
            await second.propose(b"d\n")
            for survivor in (first, second):
                await survivor.wait(lambda status: status.last_applied == status.last_index)

    simulate(main())
    for server in (1, 2):
        assert journal_file(folder, server).read_bytes() == JOURNAL + b"c\nd\n"


def test_the_founders_data_is_set_aside_if_the_others_have_compacted_their_logs(folder):
    async def main():
        async with member(folder, 1) as first, member(folder, 2) as second:
            await first.propose(b"c\n")
            for survivor in (first, second):
                await survivor.wait(lambda status: status.last_applied == status.last_index)
                await survivor.snapshot(survivor.id)
            async with member(folder, STOPPED) as founder:
                compacted = (await first.status()).snapshot_index
                await founder.wait(lambda status: status.last_applied >= compacted)

    simulate(main())
    assert (folder / f"s{STOPPED}" / "replaced-initial-state-1").read_bytes() == ONLY_COPY
