"""Commands that reach a leader together share an entry, and each is answered for itself."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest

from raft.core.events import EntriesAppended
from raft.core.messages import Entry, EntryKind, Index
from raft.machine.base import MAX_ANSWER_BYTES
from raft.machine.batch import decode_batch
from raft.security import handshake
from raft.server import proposals
from raft.wire.frames import AnswerTooLong, Consistency, Proposals, Rejected, Result, Welcome
from tests.raft.server.test_member import ONE, THREE, applied, steady_members
from tests.raft.server.test_server import Journal, Seat, is_leader, seat
from tests.support.cluster import eventually
from tests.support.deadline import DEADLINE


def appended(node: Seat) -> list[Entry]:
    """Return the entries that clients' commands became."""
    entries = [
        each for event in node.seen if isinstance(event, EntriesAppended) for each in event.entries
    ]
    return [entry for entry in entries if entry.kind in (EntryKind.COMMAND, EntryKind.BATCH)]


async def test_commands_proposed_together_share_one_entry() -> None:
    async with seat() as node:
        await node.until(is_leader)
        await node.ask_many(Proposals((1, 2, 3), (b"a", b"b", b"c")))
        (entry,) = appended(node)
    assert (entry.kind, decode_batch(entry.data)) == (EntryKind.BATCH, [b"a", b"b", b"c"])


async def test_entries_are_bounded_and_a_large_command_has_its_own(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(proposals, "MAX_BATCH", 4)
    monkeypatch.setattr(proposals, "MAX_BATCH_BYTES", 20)
    commands = (*[b"x"] * 9, bytes(21), b"12345678901", b"1234567890", b"a", b"b")
    async with seat() as node:
        await node.until(is_leader)
        answers = await node.ask_many(Proposals(tuple(range(len(commands))), commands))
        entries = appended(node)
    assert answers == {number: Result(b"%d" % (number + 4)) for number in range(len(commands))}
    sizes = [
        len(decode_batch(entry.data)) if entry.kind is EntryKind.BATCH else 1 for entry in entries
    ]
    assert sizes == [4, 4, 1, 1, 1, 3]


async def test_a_command_that_is_refused_leaves_the_others_together() -> None:
    class Picky(Journal):
        def check(self, data: bytes) -> str | None:
            return "bad" if data == b"bad" else None

    async with seat(machine=Picky()) as node:
        await node.until(is_leader)
        answers = await node.ask_many(Proposals((1, 2, 3), (b"a", b"bad", b"c")))
        (entry,) = appended(node)
    assert answers == {1: Result(b"4"), 2: Rejected("bad"), 3: Result(b"5")}
    assert decode_batch(entry.data) == [b"a", b"c"]


async def test_an_answer_that_is_too_long_is_that_of_one_command() -> None:
    class Talkative(Journal):
        def apply(self, index: int, data: bytes) -> bytes:
            answer = super().apply(index, data)
            return bytes(MAX_ANSWER_BYTES + 1) if data == b"tell all" else answer

    async with seat(machine=Talkative()) as node:
        await node.until(is_leader)
        answers = await node.ask_many(Proposals((1, 2, 3), (b"a", b"tell all", b"c")))
        assert len(appended(node)) == 1
    assert answers == {1: Result(b"4"), 2: AnswerTooLong(MAX_ANSWER_BYTES + 1), 3: Result(b"6")}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("revision", [0, 1])
async def test_where_a_server_knows_of_no_batches_there_are_none(
    revision: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It would refuse the log."""
    monkeypatch.setattr(handshake, "REVISION", revision)
    async with steady_members() as cluster:
        raft = cluster[ONE]
        await asyncio.gather(*(each.propose(b"first", DEADLINE) for each in cluster.values()))
        before = (await raft.status()).last_index
        await asyncio.gather(*(raft.propose(b"x", DEADLINE) for _ in range(30)))
        more = (await raft.status()).last_index - before
    assert more >= 30 if revision == 0 else more < 10


async def test_servers_of_both_kinds_have_one_state(monkeypatch: pytest.MonkeyPatch) -> None:
    """Commands share entries from when the last older server is replaced."""
    older = {THREE}
    receive = handshake.ServerHandshake.receive

    def answer(self: handshake.ServerHandshake, *what: Any) -> Welcome | None:
        welcome = receive(self, *what)
        is_older = welcome is not None and self._identity.server in older
        return replace(welcome, revision=0) if is_older else welcome

    def identity(*arguments: Any, **options: Any) -> handshake.Identity:
        made = handshake.Identity(*arguments, **options)
        return replace(made, histories=None) if made.server in older else made

    monkeypatch.setattr(handshake.ServerHandshake, "receive", answer)
    monkeypatch.setattr("raft.server.server.Identity", identity)
    async with steady_members() as cluster:
        raft, core = cluster[ONE], cluster[ONE]._server.core

        async def write(first: int) -> set[EntryKind]:
            """Write much at once; return the kinds of the entries that it became."""
            before = core.log.last_index
            numbers = range(first, first + 30)
            await asyncio.gather(*(raft.propose(b"%d" % number, DEADLINE) for number in numbers))
            last = core.log.last_index
            for member in cluster.values():
                await member.wait(applied(last), DEADLINE)
            states = [await raft.read(b"", DEADLINE, me, Consistency.STALE) for me in cluster]
            assert len(states[0].split(b",")) == first + 30
            assert states == [states[0]] * 3
            return {entry.kind for entry in core.log.entries(Index(before + 1), last)}

        assert await write(0) == {EntryKind.NOOP, EntryKind.COMMAND}  # the initial state first
        older.clear()
        link = raft._server._links._links[THREE]
        assert link._connection is not None
        link._connection.close("it is replaced")

        async def is_known() -> bool:
            return link.revision > 0

        await eventually(is_known, "the new one has said what it knows")
        assert EntryKind.BATCH in await write(30)
