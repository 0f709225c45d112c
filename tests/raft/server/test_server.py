"""One process, whole servers: core, store, transport and clock together on one loop."""

from __future__ import annotations

import asyncio
import random
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress

import pytest

from raft.core.bounds import highest
from raft.core.core import Config, Core
from raft.core.events import CommitAdvanced, EntriesAppended, Role, RoleChanged, TimerArmed
from raft.core.log import HardState, InvariantViolation
from raft.core.membership import MAX_CONFIGURATION_BYTES, AddLearner
from raft.core.messages import (
    Appended,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Index,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    Mismatch,
    ServerId,
    Term,
    TimeoutNow,
)
from raft.core.ready import Declined, Refusal
from raft.core.rules import Rules
from raft.machine.base import MAX_COMMAND_BYTES, StateMachine, StateMachineError
from raft.server import observers, restart
from raft.server.server import MAX_PAYLOAD, Server, ServerConfig
from raft.storage.base import LogStore, StorageError
from raft.storage.memory import MemoryStore
from raft.transport import Connection, Identity, connect
from raft.wire.encoding import MAX_FRAME, encode
from raft.wire.frames import (
    Caller,
    Campaign,
    ChangeMembers,
    ClientReply,
    ClientRequest,
    Control,
    FireTimer,
    Frame,
    FromClient,
    FromServer,
    NotLeader,
    Observation,
    ObservationsLost,
    ObservedEvent,
    Proposals,
    Propose,
    Queries,
    Read,
    Rejected,
    Reply,
    Request,
    Result,
    Results,
    ServerState,
    SetClock,
    SetDisk,
    Status,
    StatusQuery,
)
from tests.support.deadline import DEADLINE
from tests.support.ports import free_addresses

SECRET = b"s" * 32
CLUSTER = "test"
ONE, TWO = ServerId(1), ServerId(2)


class Journal:
    """A state machine that remembers its commands."""

    def __init__(self) -> None:
        self.commands: list[bytes] = []

    def check(self, data: bytes) -> str | None:
        return None

    def apply(self, index: int, data: bytes) -> bytes:
        if data == b"poison":
            raise RuntimeError("the state machine cannot go on")
        self.commands.append(data)
        return b"%d" % index

    def query(self, data: bytes) -> bytes:
        return b",".join(self.commands)

    def snapshot(self) -> bytes:
        return b""

    def restore(self, data: bytes) -> None:
        self.commands = []


class Seat:
    """One server of the test's cluster, and what its observer saw."""

    def __init__(self, server: Server, address: str) -> None:
        self.server = server
        self.address = address
        self.running = asyncio.ensure_future(server.run())
        self.seen: list[ObservedEvent] = []
        self._changed = asyncio.Event()
        self.observer: Connection | None = None
        self.gone = asyncio.Event()

    async def observe(self) -> None:
        me = self.server.core.config.server
        self.observer = await connect(
            self.address,
            Identity(CLUSTER, None, SECRET),
            Caller.OBSERVER,
            me,
            self._see,
            lambda reason: self.gone.set(),
        )

    def _see(self, frame: Frame) -> None:
        assert isinstance(frame, Observation)
        self.seen.append(frame.event)
        self._changed.set()

    async def until(self, wanted: Callable[[ObservedEvent], bool]) -> ObservedEvent:
        async with asyncio.timeout(DEADLINE):
            while not any(map(wanted, self.seen)):
                self._changed.clear()
                await self._changed.wait()
        return next(filter(wanted, self.seen))

    async def ask(self, body: Request) -> Reply:
        (reply,) = await self.send(ClientRequest(7, body))
        assert isinstance(reply, ClientReply)
        assert reply.id == 7
        return reply.body

    async def ask_many(self, frame: Proposals | Queries) -> dict[int, Reply]:
        """Return what each id is answered, in whatever frames."""
        answers: dict[int, Reply] = {}
        for reply in await self.send(frame):
            if isinstance(reply, Results):
                answers |= dict(zip(reply.ids, map(Result, reply.datas), strict=True))
            else:
                answers[reply.id] = reply.body
        return answers

    async def send(self, frame: FromClient) -> list[FromServer]:
        """Send a frame and return the frames that answer all of its requests."""
        replies: asyncio.Queue[Frame] = asyncio.Queue()
        me = self.server.core.config.server
        connection = await connect(
            self.address,
            Identity(CLUSTER, None, SECRET),
            Caller.CLIENT,
            me,
            replies.put_nowait,
            lambda reason: None,
        )
        connection.send(frame)
        unanswered = 1 if isinstance(frame, ClientRequest) else len(frame.ids)
        frames: list[FromServer] = []
        async with asyncio.timeout(DEADLINE):
            while unanswered:
                reply = await replies.get()
                assert isinstance(reply, FromServer)
                frames.append(reply)
                unanswered -= len(reply.ids) if isinstance(reply, Results) else 1
        connection.close("done")
        return frames


@asynccontextmanager
async def seat(
    *,
    held: bool = False,
    members: tuple[int, ...] = (1,),
    rules: Rules | None = None,
    entries: tuple[Entry, ...] = (),
    heartbeat_interval: float = 0.050,
    store: LogStore | None = None,
    machine: StateMachine | None = None,
) -> AsyncIterator[Seat]:
    ids = tuple(map(ServerId, members))
    config = ServerConfig(
        core=Config(ServerId(1), ids, heartbeat_interval=heartbeat_interval),
        cluster=CLUSTER,
        secret=SECRET,
        listen="127.0.0.1:0",
        peers={ServerId(m): free_addresses(1)[0] for m in members if m != 1},
        seed=1,
        held=held,
    )
    store = store or MemoryStore(HardState(Term(1)) if entries else None, entries)
    server = Server(config, store, machine or Journal(), rules)
    place = Seat(server, await server.start())
    await place.observe()
    try:
        yield place
    finally:
        server.stop()
        with suppress(StateMachineError, InvariantViolation):
            await place.running


def is_leader(event: ObservedEvent) -> bool:
    state_says = isinstance(event, ServerState) and event.role is Role.LEADER
    return state_says or (isinstance(event, RoleChanged) and event.role is Role.LEADER)


@pytest.mark.parametrize(("interval", "told"), [(0.050, False), (0.140, True)])
async def test_heartbeats_that_are_too_rare_are_logged(
    interval: float, told: bool, caplog: pytest.LogCaptureFixture
) -> None:
    async with seat(heartbeat_interval=interval):
        assert ("heartbeats every 140 ms are too rare" in caplog.text) is told


async def test_a_server_alone_elects_itself_and_serves() -> None:
    async with seat() as node:
        await node.until(is_leader)
        assert await node.ask(Propose(b"a")) == Result(b"4")
        assert await node.ask(Read(b"")) == Result(b"a")
        status = await node.ask(StatusQuery())
        assert isinstance(status, Status)
        assert (status.role, status.leader, status.last_index) == (Role.LEADER, 1, 4)


async def test_an_empty_command_is_accepted() -> None:
    async with seat() as node:
        await node.until(is_leader)
        assert await node.ask(Propose(b"")) == Result(b"4")
        assert await node.ask(Propose(b"b")) == Result(b"5")


async def test_an_error_of_the_state_machine_ends_the_server_visibly() -> None:
    async with seat() as node:
        await node.until(is_leader)
        asking = asyncio.ensure_future(node.ask(Propose(b"poison")))
        with pytest.raises(StateMachineError) as failure:
            await node.running
        assert (failure.value.index, failure.value.size) == (4, 6)
        assert str(failure.value).startswith(
            "the state machine failed on entry 4, a command of 6 bytes: "
            "RuntimeError: the state machine cannot go on; the entry is committed"
        )
        assert node.server.core.last_applied == 3
        asking.cancel()


async def test_a_command_over_the_limit_is_refused_before_it_enters_the_log() -> None:
    async with seat() as node:
        await node.until(is_leader)
        reply = await node.ask(Propose(bytes(MAX_COMMAND_BYTES + 1)))
        assert isinstance(reply, Rejected)
        assert str(MAX_COMMAND_BYTES) in reply.detail
        assert node.server.core.log.last_index == 3


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ([AddLearner(TWO, "h" * 600_000 + ":7001")], "a host has at most 255"),
        ([AddLearner(TWO, "\x01" * 300_000)], "a host has at most 255"),
        (
            [AddLearner(ServerId(n), f"{'x.' * 120}:7001") for n in range(2, 700)],
            f"at most {MAX_CONFIGURATION_BYTES} are allowed",
        ),
    ],
    ids=["host", "no port", "many"],
)
async def test_an_oversized_entry_never_enters_the_log(changes: list[AddLearner], why: str) -> None:
    async with seat() as node:
        await node.until(is_leader)
        await node.until(lambda e: isinstance(e, CommitAdvanced))
        reply = await node.ask(ChangeMembers(tuple(changes), False, Index(0)))
        assert isinstance(reply, Declined)
        assert reply.reason is Refusal.IMPOSSIBLE
        assert why in reply.detail
        assert len(reply.detail) < 1000
        assert node.server.core.log.last_index == 3


def test_the_longest_configuration_fits_into_a_message_with_a_piece_of_a_snapshot() -> None:
    ids = (ONE, TWO, Term(1), Index(1), Term(1))
    configuration, piece = bytes(MAX_CONFIGURATION_BYTES), bytes(MAX_PAYLOAD)
    message = InstallSnapshot(*ids, configuration, 2**32, 0, 0, piece, 1, Index(1))
    assert len(encode(message)) < MAX_FRAME


def test_a_server_refuses_settings_that_allow_oversized_messages() -> None:
    core = Config(ONE, (ONE,), addresses=((ONE, "h" * MAX_CONFIGURATION_BYTES),))
    with pytest.raises(ValueError, match=f"at most {MAX_CONFIGURATION_BYTES} are allowed"):
        ServerConfig(core, CLUSTER, SECRET)


async def test_many_commands_are_appended_together_and_answered_together() -> None:
    async with seat() as node:
        await node.until(is_leader)
        ids = tuple(range(100, 200))
        commands = tuple(b"%d" % number for number in ids)
        (reply,) = await node.send(Proposals(ids, commands))
        assert reply == Results(
            ids, tuple(b"%d" % index for index in range(4, 104)), configuration=3
        )
        appended = [e for e in node.seen if isinstance(e, EntriesAppended)]
        assert [len(each.entries) for each in appended] == [1, 1, 1, 1], "three found the cluster"
        (reply,) = await node.send(Queries((7, 8), (b"", b"")))
        assert reply == Results((7, 8), (b",".join(commands),) * 2, configuration=3)


async def test_of_many_commands_those_that_make_no_sense_are_refused_alone() -> None:
    async with seat() as node:
        await node.until(is_leader)
        answers = await node.ask_many(
            Proposals((5, 6, 7), (b"a", bytes(MAX_COMMAND_BYTES + 1), b"c"))
        )
        assert (answers[5], answers[7]) == (Result(b"4"), Result(b"5"))
        assert isinstance(answers[6], Rejected)


async def test_many_results_that_do_not_fit_in_a_frame_come_in_several() -> None:
    async with seat() as node:
        await node.until(is_leader)
        await node.ask(Propose(bytes(100_000)))
        frames = await node.send(Queries(tuple(range(20)), (b"",) * 20))
        results = [frame for frame in frames if isinstance(frame, Results)]
        assert [id_ for frame in results for id_ in frame.ids] == list(range(20))
        assert {data for frame in results for data in frame.datas} == {bytes(100_000)}


async def test_many_requests_to_a_server_that_does_not_lead() -> None:
    async with seat(held=True, members=(1, 2, 3)) as node:
        nobody = {3: NotLeader(None), 4: NotLeader(None)}
        assert await node.ask_many(Proposals((3, 4), (b"a", b"b"))) == nobody
        assert await node.ask_many(Queries((3, 4), (b"", b""))) == nobody


async def test_no_requests_are_no_error() -> None:
    async with seat() as node:
        await node.until(is_leader)
        assert await node.send(Proposals((), ())) == await node.send(Queries((), ())) == []
        assert await node.ask(Propose(b"a")) == Result(b"4")


@pytest.mark.parametrize(("room", "first"), [(9999, 1), (284, 9), (283, 10), (9, 11)])
def test_of_a_log_that_does_not_fit_in_a_frame_an_observer_is_shown_the_end(
    room: int, first: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(observers, "STATE_BYTES", room)
    terms = (1, 1, 1, 1, 1, 1, 1, 1, 2, 3)
    entries = tuple(Entry(Term(term), EntryKind.COMMAND, bytes(110)) for term in terms)
    core = Core(Config(ONE, (ONE,)), HardState(Term(3)), entries, random.Random(1), 0.0)
    state = observers.server_state(core, "here")
    assert state.first_index == first
    assert state.entries == entries[first - 1 :]
    assert state.snapshot_term == (0, *terms)[first - 1]


@pytest.mark.parametrize(("held", "shown"), [(True, 100), (False, 32)])
async def test_only_a_labs_observer_is_sent_a_long_log(held: bool, shown: int) -> None:
    entry = Entry(Term(1), EntryKind.COMMAND, bytes(1024 - observers.ENTRY_BYTES))
    async with seat(held=held, members=(1, 2, 3), entries=(entry,) * 100) as node:
        state = await node.until(lambda e: isinstance(e, ServerState))
        assert isinstance(state, ServerState)
        assert (len(state.entries), state.first_index) == (shown, 101 - shown)


async def test_a_follower_sends_clients_to_the_leader_it_knows() -> None:
    async with seat(held=True, members=(1, 2, 3)) as node:
        assert await node.ask(Propose(b"a")) == NotLeader(None)
        assert await node.ask(Read(b"")) == NotLeader(None)


async def test_a_held_server_is_frozen_until_its_clock_is_set() -> None:
    async with seat(held=True) as node:
        state = await node.until(lambda e: isinstance(e, ServerState))
        assert isinstance(state, ServerState)
        assert (state.role, state.term) == (Role.FOLLOWER, 0)
        assert node.server.clock.now() == 0
        assert node.server._timer is None, "no timer is armed while time is frozen"
        loop = asyncio.get_running_loop()
        assert node.observer is not None
        node.observer.send(SetClock(0.0, loop.time(), 10.0))
        await node.until(is_leader)


async def test_a_server_that_is_not_held_takes_no_controls() -> None:
    async with seat(members=(1, 2, 3)) as node:
        assert node.observer is not None
        node.observer.send(SetClock(0.0, 0.0, 0.0))
        async with asyncio.timeout(DEADLINE):
            await node.gone.wait()
        assert node.server.clock.rate == 1.0


async def test_a_fired_timer_and_an_asked_election_need_no_time() -> None:
    async with seat(held=True, members=(1, 2, 3)) as node:
        assert node.observer is not None
        node.observer.send(FireTimer())
        await node.until(lambda e: isinstance(e, RoleChanged) and e.term == 1)
        node.observer.send(Campaign())
        await node.until(lambda e: isinstance(e, RoleChanged) and e.term == 2)


async def test_an_observer_that_reads_too_slowly_gets_the_whole_state_again(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async with seat(held=True, members=(1, 2, 3)) as node:
        await node.until(lambda e: isinstance(e, ServerState))
        (serving,) = node.server._observers._lost
        with monkeypatch.context() as full:
            full.setattr(type(serving), "send", lambda self, frame, **_: False)
            node.server._guarded(lambda: node.server.core.campaign(node.server.clock.now()))
            node.server._turn()
        node.seen.clear()
        node.server._guarded(lambda: node.server.core.campaign(node.server.clock.now()))
        node.server._turn()
        lost = await node.until(lambda e: isinstance(e, ObservationsLost))
        assert isinstance(lost, ObservationsLost)
        assert lost.count > 0
        state = await node.until(lambda e: isinstance(e, ServerState))
        assert isinstance(state, ServerState)
        assert state.term == 2
        node.server._guarded(lambda: node.server.core.campaign(node.server.clock.now()))
        node.server._turn()
        await node.until(lambda e: isinstance(e, RoleChanged) and e.term == 3)


async def test_recovered_entries_are_applied_once_the_no_op_of_a_new_term_commits() -> None:
    entries = (Entry(Term(1), data=b"x"),)
    async with seat(entries=entries) as node:
        await node.until(is_leader)
        assert await node.ask(Read(b"")) == Result(b"x")


async def test_an_impossible_state_ends_the_server_with_a_dump() -> None:
    class CommitNothing(Rules):
        def next_term(self, current_term: Term) -> Term:
            return current_term

    async with seat(rules=CommitNothing()) as node:
        with pytest.raises(InvariantViolation, match="terms only grow"):
            await node.running


async def said_by_a_peer(node: Seat, message: Message) -> str:
    """Send a message as server 2, and return why the connection is lost."""
    lost: asyncio.Future[str] = asyncio.get_running_loop().create_future()
    me = Identity(CLUSTER, TWO, SECRET)
    peer = await connect(node.address, me, Caller.PEER, ONE, lambda frame: None, lost.set_result)
    peer.send(message)
    async with asyncio.timeout(DEADLINE):
        return await lost


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("message", "reason"),
    [
        (TimeoutNow(TWO, ONE, Term(2**64 - 1)), "Term 18446744073709551615 is over the limit"),
        (AppendEntriesReply(TWO, ONE, Term(1), Appended(Index(9))), "index 9 of a log that ends"),
        (
            AppendEntriesReply(TWO, ONE, Term(1), Mismatch(Index(9), Term(0), Index(9))),
            "index 9 of a log that ends",
        ),
        (
            InstallSnapshotReply(TWO, ONE, Term(1), Index(9), 0, installed=True),
            "index 9 of a log that ends",
        ),
        (
            AppendEntriesReply(TWO, ONE, Term(1), Appended(Index(1)), round=2**40),
            "answers broadcast 1099511627776",
        ),
    ],
)
async def test_an_impossible_message_closes_the_connection_and_changes_nothing(
    message: Message, reason: str, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("INFO")
    async with seat() as node:
        await node.until(is_leader)
        await said_by_a_peer(node, message)
        assert reason in caplog.text
        assert await node.ask(Propose(b"a")) == Result(b"4")
        assert node.server.core.term == 1


@pytest.mark.parametrize(
    "control",
    [
        SetClock(virtual=1e300, monotonic=0.0, rate=1.0),
        SetClock(virtual=0.0, monotonic=-1e300, rate=1.0),
        SetClock(virtual=0.0, monotonic=0.0, rate=-1.0),
        SetClock(virtual=0.0, monotonic=0.0, rate=1e300),
        SetDisk(delay=-1.0, full=False, fail_sync=False, tear=False),
        SetDisk(delay=1e300, full=False, fail_sync=False, tear=False),
    ],
)
async def test_times_that_cannot_be_meant_cost_an_observer_its_connection(control: Control) -> None:
    async with seat(held=True) as node:
        assert node.observer is not None
        node.observer.send(control)
        async with asyncio.timeout(DEADLINE):
            await node.gone.wait()
        assert isinstance(await node.ask(StatusQuery()), Status)
        assert node.server.clock.rate == 0


async def test_a_server_that_stored_an_impossible_term_continues_in_a_valid_one(
    caplog: pytest.LogCaptureFixture,
) -> None:
    store = MemoryStore(HardState(Term(2**64 - 1), TWO), (Entry(Term(3), data=b"x"),))
    async with seat(store=store) as node:
        await node.until(is_leader)
        assert await node.ask(Read(b"")) == Result(b"x")
        assert 3 < node.server.core.term < highest(0) + 1_000
        assert store.load().hard_state.term == node.server.core.term
    assert "the stored term 18446744073709551615" in caplog.text


async def test_a_log_that_no_cluster_can_have_is_refused_with_what_to_do() -> None:
    store = MemoryStore(HardState(Term(2**64 - 1)), (Entry(Term(2**64 - 9), data=b"x"),))
    with pytest.raises(
        StorageError, match=r"entry 1 of term 18446744073709551607.*raft new-cluster"
    ):
        async with seat(store=store):
            pass


def test_a_log_may_end_in_the_highest_accepted_term(monkeypatch: pytest.MonkeyPatch) -> None:
    term = Term(highest(0))
    monkeypatch.setattr(restart, "highest", lambda now: term)
    store = MemoryStore(HardState(term), (Entry(term, data=b"x"),))
    assert restart.load(store).hard_state.term == term


async def test_every_append_is_observed_with_its_contents() -> None:
    async with seat() as node:
        await node.until(is_leader)
        await node.ask(Propose(b"seen"))
        await node.until(lambda e: isinstance(e, EntriesAppended) and e.entries[0].data == b"seen")
        armed = await node.until(lambda e: isinstance(e, TimerArmed))
        assert isinstance(armed, TimerArmed)
        assert armed.deadline > 0
        assert node.server.core.log.entry(Index(4)).data == b"seen"
