"""Storing, sending and restoring a large snapshot leaves a server in touch with its cluster."""

from __future__ import annotations

import asyncio
import itertools
import threading
import zlib
from contextlib import AsyncExitStack
from typing import Any, cast

import pytest

from raft import Config, Member, MemoryStore, ServerConfig
from raft.core.core import Core
from raft.core.log import Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Appended, AppendEntriesReply, Entry, EntryKind, Index, Term
from raft.core.ready import Ready
from raft.machine.watch import Stalls
from raft.server import applier
from raft.server.applier import Applier, SnapshotPolicy
from raft.server.links.keepalive import KeepAlive
from raft.server.snapshot_taker import SnapshotTaker
from tests.raft.machine.test_steps import Words, wrapped
from tests.raft.server.test_applier import Committed
from tests.raft.server.test_member import ONE, SECRET, TWO
from tests.support.cluster import eventually, free_addresses
from tests.support.deadline import DEADLINE

HOUR = 3600.0


def snapshot_at(index: int, *words: bytes) -> Snapshot:
    return Snapshot(Index(index), Term(1), Configuration((ONE,)), wrapped(Words(*words)).snapshot())


def ready_with(snapshot: Snapshot | None = None, *replies: Any, entries: Any = ()) -> Ready:
    first = Index(snapshot.index + 1 if snapshot else 0)
    return Ready(1, None, snapshot, bool(snapshot), Index(0), (), (), replies, first, entries, ())


def test_a_restore_yields_to_the_loop_and_to_a_newer_snapshot(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    ticks = itertools.count(step=applier.SLICE / 1.5)
    monkeypatch.setattr(applier, "host_clock", lambda: ticks.__next__)
    core, machine, scheduled = Committed(), Words(b"old "), []
    work = Applier(
        cast(Core, core),
        wrapped(machine),
        SnapshotPolicy(0, 0),
        SnapshotTaker(wrapped(machine), Stalls(), lambda: None),
        applied=lambda *_: None,
        go_on=lambda: scheduled.append(True),
    )
    work.take(ready_with(snapshot_at(5, *[b"a "] * 9)))
    work.work()
    work.work()
    assert (machine.words, core.last_applied, len(scheduled)) == ([b"old "], 0, 2)
    later = Entry(Term(1), EntryKind.COMMAND, b"c")
    work.take(ready_with(snapshot_at(8, *[b"b "] * 4), entries=(later,)))
    while work.busy:
        work.work()
    assert (machine.query(b""), core.last_applied) == (b"b b b b c ", 9)


def reply(term: int, match_index: int) -> AppendEntriesReply:
    return AppendEntriesReply(TWO, ONE, Term(term), Appended(Index(match_index)))


def test_only_a_stored_acknowledgement_is_repeated_and_only_during_a_snapshot() -> None:
    now = 0.0
    keepalive = KeepAlive(1.0, lambda: now)
    stored, unsaved = reply(1, 3), ready_with(None, reply(1, 4))
    keepalive.saved(ready_with(None, stored))
    assert keepalive.saving(unsaved) == (), "a disk that is merely slow is not hidden"
    snapshot = ready_with(snapshot_at(3))
    assert keepalive.saving(snapshot) == ()
    assert keepalive.saving(ready_with(None, reply(2, 4))) == (), "that is another term"
    assert keepalive.saving(unsaved) == (stored,)
    assert keepalive.saving(unsaved) == (), "it was just repeated"
    now = 1.0
    assert keepalive.saving(unsaved) == (stored,)
    keepalive.saved(snapshot)
    now = 2.0
    assert keepalive.saving(unsaved) == ()


class SlowSnapshots(MemoryStore):
    def __init__(self) -> None:
        super().__init__()
        self.is_writing = False
        self.may_finish = threading.Event()

    def save(self, hard_state: Any, first_index: Any, entries: Any, snapshot: Any = None) -> None:
        is_first = self.load().snapshot is None
        if snapshot is not None and not is_first:
            self.is_writing = True
            self.may_finish.wait(DEADLINE)
        super().save(hard_state, first_index, entries, snapshot)


async def test_a_leader_hears_from_a_follower_that_writes_a_snapshot() -> None:
    addresses = tuple(zip((ONE, TWO), free_addresses(2), strict=True))
    store = SlowSnapshots()

    def member(me: Any, timeout: float, store: MemoryStore) -> Member:
        core = Config(me, (ONE, TWO), timeout, 2 * timeout, addresses=addresses)
        return Member(ServerConfig(core, "test", SECRET), store, Words())

    async with AsyncExitStack() as stack:
        follower = await stack.enter_async_context(member(TWO, HOUR, store))
        leader = await stack.enter_async_context(member(ONE, 0.15, MemoryStore()))
        stack.callback(leader._server.stop)
        stack.callback(store.may_finish.set)
        await leader.propose(b"a", DEADLINE)
        await follower.wait(lambda status: status.last_applied == status.last_index, DEADLINE)
        taking = asyncio.create_task(follower.snapshot(TWO, DEADLINE))
        progress = leader._server.core.progress[TWO]
        heard: set[float] = set()

        async def keeps_hearing() -> bool:
            if store.is_writing:
                heard.add(progress.replied_at)
            return len(heard) > 3

        await eventually(keeps_hearing, "the leader hears from the follower")
        assert not taking.done()
        store.may_finish.set()
        await taking


async def test_the_loop_never_checksums_a_whole_snapshot(monkeypatch: pytest.MonkeyPatch) -> None:
    chunk = 1024
    sizes = []
    crc32 = zlib.crc32

    def counting_crc32(data: bytes, start: int = 0) -> int:
        if threading.current_thread() is threading.main_thread():
            sizes.append(len(data))
        return crc32(data, start)

    monkeypatch.setattr(zlib, "crc32", counting_crc32)
    source, target = Words(*[b"word "] * chunk), Words()

    def member(me: Any, members: Any, machine: Words) -> Member:
        core = Config(me, members, snapshot_chunk_bytes=chunk)
        config = ServerConfig(core, "test", SECRET, "127.0.0.1:0")
        return Member(config, MemoryStore(), machine)

    async with member(ONE, (ONE,), source) as leader, member(TWO, (), target) as newcomer:
        await leader.propose(b"last", DEADLINE)
        index = await leader.snapshot(ONE, DEADLINE)
        await leader.add_learner(TWO, newcomer.address, DEADLINE)
        await newcomer.wait(lambda status: status.last_applied >= index, DEADLINE)
    assert target.words == source.words
    assert max(sizes) == chunk
