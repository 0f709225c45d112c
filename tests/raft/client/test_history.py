"""A client stays in one history, and its waits end with their owner."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from raft import Config, Member, MemoryStore, Register, ServerConfig
from raft.client import handle, routing
from raft.core.messages import Index
from raft.errors import (
    HistoryMismatchError,
    LaggingError,
    OutcomeUnknownError,
    RaftError,
    UnreachableError,
)
from raft.machine.register import Write, encode_command
from raft.machine.sessions import Sessions
from raft.transport import Connection
from raft.wire.frames import (
    ClientReply,
    ClientRequest,
    NotLeader,
    Propose,
    Reply,
    Result,
    StatusQuery,
)
from tests.raft.client.scripted import (
    CLUSTER,
    ONE,
    SECRET,
    THREE,
    TWO,
    Script,
    Scripted,
    cluster,
    hangs_up,
    says,
    silent,
    status,
)
from tests.support.cluster import free_addresses
from tests.support.deadline import DEADLINE

OURS, THEIRS = 0xA, 0xB


def answers(request: ClientRequest, connection: Connection) -> Reply:
    return status(ONE) if isinstance(request.body, StatusQuery) else Result(b"answer")


def founder(address: str = "127.0.0.1:0", peer: str = "") -> Member:
    core = Config(ONE, (ONE,))
    config = ServerConfig(core, CLUSTER, SECRET, listen=address)
    if peer:
        config = replace(config, peers={TWO: peer})
    return Member(config, MemoryStore(), Register())


def applies(register: Register) -> Script:
    """Return a script that applies commands, with sessions, to a register."""
    machine = Sessions(register)
    log: list[bytes] = []

    def script(request: ClientRequest, connection: Connection) -> Result:
        assert isinstance(request.body, Propose)
        log.append(request.body.data)
        return Result(machine.apply(Index(len(log)), log[-1]))

    return script


@pytest.mark.parametrize("history", [THEIRS, 0])
async def test_client_skips_a_server_without_its_history(history: int) -> None:
    first = Scripted(ONE, answers, history=OURS)
    stranger = Scripted(TWO, says(status(TWO)), history=history)
    async with cluster(first, stranger, Scripted(THREE, answers, history=OURS)) as raft:
        await raft.propose(b"1", DEADLINE)
        first.script = says(NotLeader(TWO))
        await raft.status(TWO, DEADLINE)
        raft.prefer(TWO)
        assert await raft.propose(b"2", DEADLINE) == b"answer"
    assert len(stranger.requests) == 1


@pytest.mark.usefixtures("impatient")
@pytest.mark.parametrize(
    ("history", "error"), [(THEIRS, HistoryMismatchError), (0, UnreachableError)]
)
async def test_named_server_must_show_the_history(history: int, error: type[RaftError]) -> None:
    first = Scripted(ONE, answers, history=OURS)
    async with cluster(first, Scripted(TWO, answers, history=history)) as raft:
        await raft.read(b"", DEADLINE, ONE)
        with pytest.raises(error, match="history"):
            await raft.read(b"", DEADLINE, TWO)


async def test_new_client_does_not_choose_between_two_histories() -> None:
    follower = Scripted(ONE, says(NotLeader(None)), history=OURS)
    async with cluster(follower, Scripted(TWO, answers, history=THEIRS)) as raft:
        with pytest.raises(HistoryMismatchError, match="2 different histories"):
            await raft.propose(b"1", DEADLINE)


def founded_alone(server: Scripted) -> Scripted:
    """Make a server say in its status that it is the only voter."""
    answer = server.script

    def script(request: ClientRequest, connection: Connection):
        if isinstance(request.body, StatusQuery):
            return replace(status(server.server), voters=(server.server,))
        return answer(request, connection)

    server.script = script
    return server


async def test_new_client_asks_the_others_before_it_trusts_a_cluster_of_one() -> None:
    stray = founded_alone(Scripted(ONE, answers, history=THEIRS))
    async with cluster(stray, Scripted(TWO, answers, history=OURS)) as raft:
        with pytest.raises(HistoryMismatchError, match="2 different histories"):
            await raft.propose(b"1", DEADLINE)
    assert stray.bodies == [StatusQuery()]


async def test_new_client_passes_over_a_server_that_is_founding_a_cluster_of_one() -> None:
    stray = founded_alone(Scripted(ONE, says(Result(b"stray")), history=0))
    async with cluster(stray, Scripted(TWO, answers, history=OURS)) as raft:
        assert await raft.propose(b"1", DEADLINE) == b"answer"


@pytest.mark.parametrize("is_running", [True, False], ids=["joiner", "removed"])
async def test_new_client_uses_a_cluster_of_one_beside_no_other(is_running: bool) -> None:
    only = founded_alone(Scripted(ONE, answers, history=OURS))
    other = Scripted(TWO, silent, history=0)
    async with cluster(only, other) as raft:
        if not is_running:
            other.stop()
        assert await raft.propose(b"1", DEADLINE) == b"answer"


async def test_new_client_dials_no_other_server_if_most_are_members() -> None:
    member = Scripted(ONE, answers, history=OURS)
    removed = Scripted(THREE, silent, history=THEIRS)
    async with cluster(member, Scripted(TWO, silent, history=OURS), removed) as raft:
        assert await raft.propose(b"1", DEADLINE) == b"answer"


@pytest.mark.usefixtures("impatient")
async def test_new_client_waits_longer_for_the_status_in_each_round() -> None:
    def answers_late(request: ClientRequest, connection: Connection) -> None:
        reply = ClientReply(request.id, answers(request, connection))
        asyncio.get_running_loop().call_later(3 * routing.SERVER_TIMEOUT, connection.send, reply)

    slow = [Scripted(server, answers_late, history=OURS) for server in (ONE, TWO)]
    async with cluster(*slow) as raft:
        assert await raft.read(b"", DEADLINE) == b"answer"


async def test_session_ends_with_its_history() -> None:
    first = Scripted(ONE, applies(Register()), history=OURS)
    refounded = Scripted(ONE, applies(Register()), history=THEIRS)
    async with cluster(first, sessions=True) as raft, cluster(refounded) as other:
        await raft.propose(b"1", DEADLINE)

        def vanishes(request: ClientRequest, connection: Connection) -> None:
            raft.moved(ONE, other.servers[ONE])
            hangs_up(request, connection)

        first.script = vanishes
        with pytest.raises(OutcomeUnknownError, match="another history"):
            await raft.propose(b"2", DEADLINE)
        with pytest.raises(HistoryMismatchError):
            await raft.propose(b"3", DEADLINE)
        with pytest.raises(HistoryMismatchError):
            await raft.wait(lambda status: True, DEADLINE)
    assert not refounded.requests


async def test_session_of_an_earlier_release_is_not_taken_for_another_clients() -> None:
    register = Register()
    old = Scripted(ONE, applies(Register()))
    refounded = Scripted(ONE, applies(register), history=THEIRS)
    async with cluster(old, sessions=True) as ann, cluster(refounded, sessions=True) as bob:
        await ann.propose(encode_command(Write(b"1")), DEADLINE)
        await bob.propose(encode_command(Write(b"2")), DEADLINE)
        await bob.propose(encode_command(Write(b"3")), DEADLINE)
        ann.moved(ONE, bob.servers[ONE])
        await ann.propose(encode_command(Write(b"4")), DEADLINE)
        assert register.snapshot() == b"4"


async def test_command_of_an_earlier_release_is_not_resent_to_a_new_founding() -> None:
    old = Scripted(ONE, applies(Register()))
    refounded = Scripted(ONE, applies(Register()), history=OURS)
    async with cluster(old, sessions=True) as ann, cluster(refounded, sessions=True) as bob:
        for client in (ann, bob, bob):
            await client.propose(encode_command(Write(b"1")), DEADLINE)
        limit = asyncio.timeout(None)

        def loses_the_reply(request: ClientRequest, connection: Connection) -> None:
            ann.moved(ONE, bob.servers[ONE])
            hangs_up(request, connection)
            limit.reschedule(asyncio.get_running_loop().time() + 0.2)

        old.script = loses_the_reply
        received = len(refounded.requests)
        with pytest.raises(OutcomeUnknownError):
            await ann.propose(encode_command(Write(b"2")), limit)
        assert len(refounded.requests) == received


async def test_member_uses_only_its_own_servers_history() -> None:
    stranger = Scripted(TWO, applies(Register()), history=THEIRS)
    async with cluster(stranger) as other, founder(peer=other.servers[TWO]) as member:
        await member.propose(encode_command(Write(b"1")), DEADLINE)
    assert not stranger.requests


@pytest.mark.thorough
async def test_add_notices_a_stranger_that_starts_late(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(handle, "LOOK_TIMEOUT", 0.2)
    own, address = free_addresses(2)
    stranger = Scripted(TWO, silent, history=THEIRS)
    async with founder(address=own) as member:
        adding = asyncio.create_task(member.add(TWO, address, DEADLINE))
        await member.wait(lambda status: TWO in status.learners, DEADLINE)
        await stranger.start(address)
        with pytest.raises(LaggingError, match="another history"):
            await adding
        stranger.stop()


async def test_wait_ends_when_the_client_closes() -> None:
    server = Scripted(ONE, says(status(ONE)))
    async with cluster(server) as raft:
        waiting = asyncio.create_task(raft.wait(lambda status: False, None, ONE))
        await server.asked.wait()
    with pytest.raises(RaftError):
        await asyncio.wait_for(waiting, DEADLINE)


async def test_events_of_a_stopped_member_end() -> None:
    async with founder() as member:
        pass
    async with asyncio.timeout(DEADLINE):
        assert [event async for event in member.events()] == []


async def test_waits_end_if_a_member_cannot_listen(mute: str) -> None:
    member = founder(address=mute)
    events = member.events()
    with pytest.raises(OSError):
        await member.__aenter__()
    async with asyncio.timeout(DEADLINE):
        assert [event async for event in events] == []
        with pytest.raises(RaftError, match="closed"):
            await member.propose(encode_command(Write(b"1")), None)
