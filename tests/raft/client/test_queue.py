"""Many ask one handle: they are served in the order of asking, and each has its own outcome."""

from __future__ import annotations

import asyncio
import gc
import weakref
from collections import Counter
from collections.abc import Awaitable, Callable

import pytest

from raft.client import queue, routing, session
from raft.client.handle import Raft
from raft.deterministic.loop import simulate
from raft.errors import (
    BusyError,
    InvalidRequestError,
    NoLeaderError,
    OutcomeUnknownError,
    RaftError,
)
from raft.transport import Connection
from raft.wire.encoding import MAX_FRAME
from raft.wire.frames import (
    AnswerTooLong,
    ClientReply,
    ClientRequest,
    NotLeader,
    OutcomeUnknown,
    Propose,
    Read,
    Rejected,
    Reply,
    Result,
)
from tests.raft.client.scripted import ONE, TWO, Scripted, cluster, says, until
from tests.raft.client.test_session import Machine

Ask = Callable[[Raft, bytes], Awaitable[bytes]]
ASKS: dict[str, Ask] = {
    "propose": lambda raft, data: raft.propose(data),
    "read": lambda raft, data: raft.read(data),
}
BOTH = pytest.mark.parametrize("ask", ASKS.values(), ids=ASKS)


def data_of(request: ClientRequest) -> bytes:
    assert isinstance(request.body, Propose | Read)
    return request.body.data if isinstance(request.body, Propose) else request.body.query


def echo(request: ClientRequest, connection: Connection) -> Reply:
    return Result(data_of(request))


async def in_vain(asked: Awaitable[bytes]) -> RaftError:
    try:
        return pytest.fail(f"it was answered: {await asked!r}")
    except RaftError as error:
        return error


# --- In the order of asking ----------------------------------------------------------------------


@pytest.mark.parametrize("sessions", [True, False])
@BOTH
async def test_no_request_starves_however_many_there_are(
    ask: Ask, sessions: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Twice as many as may be in flight: callers that were just answered queue last."""
    monkeypatch.setattr(queue, "MAX_UNDER_WAY", 50)
    monkeypatch.setattr(session, "MAX_UNANSWERED", 50)
    callers, rounds = 100, 5
    answered = Counter[int]()
    machine = Machine()

    async def call(raft: Raft, caller: int) -> None:
        while answered.total() < callers * rounds:
            await ask(raft, b"%d" % caller)
            answered[caller] += 1

    commands = ask is ASKS["propose"] and sessions
    server = Scripted(ONE, machine.answers if commands else echo)
    async with cluster(server, sessions=sessions) as raft:
        await asyncio.gather(*(call(raft, caller) for caller in range(callers)))
    assert min(answered.values()) >= rounds - 1
    assert max(answered.values()) <= rounds + 1


@BOTH
async def test_requests_are_sent_in_order(ask: Ask, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queue, "MAX_UNDER_WAY", 7)
    server = Scripted(ONE, echo)
    async with cluster(server) as raft:
        wanted = [b"%d" % number for number in range(100)]
        assert await asyncio.gather(*(ask(raft, data) for data in wanted)) == wanted
    assert list(map(data_of, server.requests)) == wanted


@pytest.mark.thorough
@BOTH
async def test_finished_requests_leave_no_reference_cycles(ask: Ask) -> None:
    """Else Python looks for cycles among thousands of requests, and all callers wait meanwhile."""
    machine = Machine()
    async with cluster(
        Scripted(ONE, machine.answers if ask is ASKS["propose"] else echo), sessions=True
    ) as raft:
        await ask(raft, b"the first one looks for the leader")
        gc.collect()
        gc.disable()
        try:
            await asyncio.gather(*(ask(raft, b"%d" % number) for number in range(10)))
            left = [
                tracked
                for tracked in gc.get_objects()
                if isinstance(tracked, queue.Waiter | queue.Batch)
            ]
        finally:
            gc.enable()
    assert left == []


@BOTH
async def test_a_redirected_request_is_freed_without_the_garbage_collector(
    ask: Ask, monkeypatch: pytest.MonkeyPatch
) -> None:
    redirects = []
    may_go_on = routing.Router.may_go_on

    def spy(router, request, server, error):
        redirects.append(weakref.ref(error))
        return may_go_on(router, request, server, error)

    monkeypatch.setattr(routing.Router, "may_go_on", spy)
    async with cluster(Scripted(ONE, says(NotLeader(TWO))), Scripted(TWO, echo)) as raft:
        raft.prefer(ONE)
        gc.disable()
        try:
            await ask(raft, b"redirected")
            await ask(raft, b"later")
            assert [error() for error in redirects] == [None]
        finally:
            gc.enable()


async def test_a_new_session_keeps_the_order_of_asking(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queue, "MAX_BATCH", 2)
    machine = Machine(1)
    async with cluster(Scripted(ONE, machine.answers), sessions=True) as raft:
        await raft.propose(b"first")
        machine.open_another()
        wanted = [b"%d" % number for number in range(6)]
        await asyncio.gather(*map(raft.propose, wanted))
    assert machine.journal == [b"first", *wanted]


async def test_a_large_command_lets_small_ones_go_first() -> None:
    server = Scripted(ONE, echo)
    async with cluster(server) as raft:
        large = bytes(queue.LARGE + 1)
        await asyncio.gather(*(raft.propose(data) for data in (b"a", large, b"b", large, b"c")))
    assert list(map(data_of, server.requests)) == [b"a", b"b", b"c", large, large]


@pytest.mark.parametrize("sessions", [True, False])
async def test_a_small_command_passes_large_ones_that_wait(
    sessions: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(queue, "MAX_LARGE_BYTES", 3 * queue.LARGE)
    done: list[int] = []

    async def propose(number: int, size: int) -> None:
        await raft.propose(bytes(size))
        done.append(number)

    async with cluster(
        Scripted(ONE, Machine().answers if sessions else echo), sessions=sessions
    ) as raft:
        large = asyncio.gather(*(propose(n, queue.LARGE + 1) for n in range(1, 41)))
        await until(lambda: done)
        await propose(0, 1)
        await large
    assert done.index(0) < 20
    assert [number for number in done if number] == [*range(1, 41)]


async def test_large_commands_that_wait_end_with_their_handle(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(queue, "MAX_LARGE_BYTES", queue.LARGE)
    machine = Machine()
    server = Scripted(ONE, lambda *asked: None if machine.journal else machine.answers(*asked))
    async with cluster(server, sessions=True) as raft:
        await raft.propose(b"first")
        large = bytes(queue.LARGE + 1)
        asked = asyncio.gather(*(in_vain(raft.propose(large, None)) for _ in range(3)))
        await until(lambda: len(server.requests) == 3)
    assert len(await asked) == 3


async def test_abandoned_requests_are_freed_while_no_server_answers() -> None:
    async with cluster(Scripted(ONE, lambda *_: None), sessions=True) as raft:
        patient = asyncio.create_task(raft.propose(b"patient", None))
        await asyncio.gather(*(in_vain(raft.propose(b"hasty", 0.001)) for _ in range(10)))
        assert [waiter.data for waiter in raft._commands._waiting] == [b"patient"]
        patient.cancel()


class UsedTimeout(asyncio.Timeout):
    """What a used timeout does, except in the first releases of Python 3.11."""

    async def __aenter__(self):
        raise RuntimeError("Timeout has already been entered")


async def test_a_command_whose_limit_is_in_use_is_not_sent() -> None:
    server = Scripted(ONE, echo)
    async with cluster(server) as raft:
        await raft.propose(b"first", asyncio.timeout(None))
        with pytest.raises(RuntimeError):
            await raft.propose(b"second", UsedTimeout(None))
        await raft.propose(b"third")
    assert list(map(data_of, server.requests)) == [b"first", b"third"]


# --- Each has its own outcome --------------------------------------------------------------------


async def test_a_rejected_command_does_not_affect_the_others() -> None:
    def script(request: ClientRequest, connection: Connection) -> Reply:
        data = data_of(request)
        if data == b"bad":
            return Rejected("it is bad")
        return AnswerTooLong(7) if data == b"long" else Result(data)

    async with cluster(Scripted(ONE, script)) as raft:
        asked = (raft.propose(data) for data in (b"a", b"bad", b"b", b"long", b"c"))
        a, bad, b, long, c = await asyncio.gather(*asked, return_exceptions=True)
    assert (a, b, c) == (b"a", b"b", b"c")
    assert isinstance(bad, InvalidRequestError)
    assert isinstance(long, OutcomeUnknownError)
    assert "was applied, but the answer has 7 bytes" in str(long)


@pytest.mark.parametrize("sessions", [True, False])
async def test_only_what_got_no_answer_is_sent_again(sessions: bool) -> None:
    """A leader falls in the middle: some of what came together was committed, and some was not."""
    machine = Machine()

    def script(request: ClientRequest, connection: Connection) -> Reply:
        if request.id % 2:
            return NotLeader(TWO)
        return machine.carry_out(request) if sessions else echo(request, connection)

    then = machine.answers if sessions else echo
    s1, s2 = Scripted(ONE, then), Scripted(TWO, then)
    async with cluster(s1, s2, sessions=sessions) as raft:
        await raft.propose(b"first")
        s1.script = script
        asked = [b"%d" % number for number in range(10)]
        answers = await asyncio.gather(*map(raft.propose, asked))
    assert answers == [b"answer to " + data if sessions else data for data in asked]
    assert len(s2.requests) == 5
    if sessions:
        assert sorted(machine.journal) == sorted([b"first", *asked])


async def test_without_a_session_an_unknown_outcome_is_that_of_one_command() -> None:
    def script(request: ClientRequest, connection: Connection) -> Reply:
        data = data_of(request)
        return OutcomeUnknown("deposed") if data == b"b" else Result(data)

    async with cluster(Scripted(ONE, script)) as raft:
        a, b, c = await asyncio.gather(
            *map(raft.propose, (b"a", b"b", b"c")), return_exceptions=True
        )
    assert (a, c) == (b"a", b"c")
    assert isinstance(b, OutcomeUnknownError)


@pytest.mark.parametrize("commands", [(b"done", b"other"), (b"other", b"done")])
@pytest.mark.parametrize("then", ["no leader", "no session", "refused"])
async def test_an_unknown_outcome_stays_unknown_after_later_refusals(
    commands: tuple[bytes, bytes], then: str
) -> None:
    machine = Machine(1)

    def falls(request: ClientRequest, connection: Connection) -> Reply:
        if not data_of(request).endswith(b"done") or b"done" in machine.journal:
            return NotLeader(TWO)
        machine.carry_out(request)
        machine.open_another()
        return OutcomeUnknown("deposed")

    scripts = {
        "no leader": says(NotLeader(None)),
        "no session": machine.answers,
        "refused": says(Rejected("it exists")),
    }
    s1, s2 = Scripted(ONE, machine.answers), Scripted(TWO, scripts[then])
    async with cluster(s1, s2, sessions=True) as raft:
        await raft.propose(b"first")
        s1.script = falls
        asked = (raft.propose(command, 0.2) for command in commands)
        outcomes = await asyncio.gather(*asked, return_exceptions=True)
    assert isinstance(outcomes[commands.index(b"done")], OutcomeUnknownError)
    assert machine.journal.count(b"done") == 1


@pytest.mark.parametrize("connected", [True, False])
@pytest.mark.parametrize("sessions", [True, False])
async def test_no_request_waits_for_the_reply_to_another(sessions: bool, connected: bool) -> None:
    answers = Machine().answers if sessions else echo

    def script(request: ClientRequest, connection: Connection) -> Reply | None:
        if data_of(request).endswith(b"slow"):
            return None
        return Rejected("no") if data_of(request).endswith(b"bad") else answers(request, connection)

    async with cluster(Scripted(ONE, script), sessions=sessions) as raft:
        if connected:
            await raft.propose(b"first")
        slow, bad, good = (asyncio.create_task(raft.propose(c)) for c in (b"slow", b"bad", b"good"))
        assert isinstance(await in_vain(bad), InvalidRequestError)
        assert (await good).endswith(b"good")
        assert slow.cancel(), "it still waits"


async def test_a_request_that_waits_for_a_new_session_keeps_its_timeout() -> None:
    machine = Machine(1)

    def script(request: ClientRequest, connection: Connection) -> Reply:
        return NotLeader(None) if data_of(request).endswith(b"slow") else machine.carry_out(request)

    async with cluster(Scripted(ONE, script), sessions=True) as raft:
        await raft.propose(b"first")
        machine.open_another()
        slow = asyncio.create_task(raft.propose(b"slow"))
        await in_vain(raft.propose(b"expired", 0.1))
        assert slow.cancel(), "it still waits"


async def test_more_bytes_than_a_frame_holds_are_sent_in_several() -> None:
    commands = [bytes([number]) * queue.LARGE for number in range(MAX_FRAME // queue.LARGE + 1)]
    async with cluster(Scripted(ONE, echo)) as raft:
        assert await asyncio.gather(*map(raft.propose, commands)) == commands


def test_answers_that_keep_coming_are_waited_for() -> None:
    """Over a slow line many large answers take long; nothing is asked for twice meanwhile."""

    async def main() -> None:
        loop = asyncio.get_running_loop()

        def one_after_the_other(request: ClientRequest, connection: Connection) -> None:
            reply = ClientReply(request.id, echo(request, connection))
            loop.call_later(0.8 * routing.SERVER_TIMEOUT * request.id, connection.send, reply)

        server = Scripted(ONE, one_after_the_other)
        async with cluster(server) as raft:
            queries = [b"%d" % number for number in range(5)]
            assert await asyncio.gather(*map(raft.read, queries)) == queries
        assert len(server.requests) == len(queries)

    simulate(main())


# --- Each request has its own timeout ------------------------------------------------------------


@BOTH
async def test_a_caller_that_gives_up_does_not_affect_the_others(ask: Ask) -> None:
    held: list[tuple[ClientRequest, Connection]] = []
    server = Scripted(ONE, lambda request, connection: held.append((request, connection)))
    async with cluster(server) as raft:
        waiting = [asyncio.create_task(ask(raft, b"%d" % number)) for number in range(3)]
        await until(lambda: len(held) == 3)
        waiting[1].cancel()
        with pytest.raises(asyncio.CancelledError):
            await waiting[1]
        for request, connection in held:
            connection.send(ClientReply(request.id, echo(request, connection)))
        assert (await waiting[0], await waiting[2]) == (b"0", b"2")


async def test_short_timeouts_get_an_accurate_error_and_longer_ones_keep_waiting() -> None:
    held: list[tuple[ClientRequest, Connection]] = []
    server = Scripted(ONE, lambda request, connection: held.append((request, connection)))
    async with cluster(server) as raft:
        patient = asyncio.create_task(raft.propose(b"a", timeout=None))
        error = await in_vain(raft.propose(b"b", timeout=0.1))
        assert isinstance(error, OutcomeUnknownError)
        assert "within 0.1 s" in str(error)
        for request, connection in held:
            connection.send(ClientReply(request.id, echo(request, connection)))
        assert await patient == b"a"
    assert len(server.connections) == 1, "the server is not given up for one"


@pytest.mark.parametrize("sessions", [True, False])
@pytest.mark.usefixtures("ends_in_a_pause")
async def test_a_request_abandoned_in_the_queue_is_never_sent(sessions: bool) -> None:
    """Its caller was told that nothing was done, and may have done it in another way."""
    machine = Machine()
    server = Scripted(ONE, machine.answers if sessions else echo)
    async with cluster(server, sessions=sessions) as raft:
        await raft.propose(b"first")
        server.script = says(NotLeader(None))
        patient = asyncio.create_task(raft.propose(b"a", timeout=None))
        error = await in_vain(raft.propose(b"b", timeout=0.1))
        assert isinstance(error, NoLeaderError)
        cancelled = asyncio.create_task(raft.propose(b"c", timeout=None))
        await asyncio.sleep(0)
        cancelled.cancel()
        asked = len(server.requests)
        server.script = machine.answers if sessions else echo
        assert await patient
    carried_out = [data_of(request)[-1:] for request in server.requests[asked:]]
    assert set(carried_out[:1]) == {b"a"}


async def test_a_request_that_times_out_in_the_queue_raises_busy(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """It leads, and it answers others: that nobody leads would be a lie."""
    monkeypatch.setattr(queue, "MAX_UNDER_WAY", 1)
    held: list[tuple[ClientRequest, Connection]] = []
    server = Scripted(ONE, lambda request, connection: held.append((request, connection)))
    async with cluster(server) as raft:
        served, ahead = (asyncio.create_task(raft.propose(data)) for data in (b"a", b"b"))
        await until(lambda: len(held) == 1)
        late = asyncio.create_task(in_vain(raft.propose(b"c", timeout=0.2)))
        await asyncio.sleep(0)
        for wanted in (served, ahead):
            request, connection = held[-1]
            if wanted is ahead:
                assert isinstance(error := await late, BusyError)
                assert "had no room for this request within 0.2 s" in str(error)
            connection.send(ClientReply(request.id, echo(request, connection)))
            await wanted
            await until(lambda: len(held) == 2)
    assert list(map(data_of, server.requests)) == [b"a", b"b"], "nothing was done for it"


@pytest.mark.parametrize("sessions", [True, False])
@BOTH
async def test_no_work_continues_for_callers_that_are_gone(ask: Ask, sessions: bool) -> None:
    server = Scripted(ONE, says(NotLeader(None)))
    async with cluster(server, sessions=sessions) as raft:
        for _ in range(2):
            asked = len(server.requests)
            gone = [asyncio.create_task(ask(raft, b"x")) for _ in range(3)]
            await until(lambda: len(server.requests) > asked)  # noqa: B023
            for task in gone:
                task.cancel()
            await asyncio.wait(gone)
            await until(lambda: len(asyncio.all_tasks()) == 1)


async def test_a_search_may_fail_in_the_moment_in_which_it_is_given_up(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    loop = asyncio.get_running_loop()
    mishaps: list[object] = []
    loop.set_exception_handler(lambda _, context: mishaps.append(context))
    async with cluster(Scripted(ONE, echo)) as raft:

        async def search(*_: object) -> None:
            asked.cancel()
            loop.call_soon(raft._queries._sweep)  # as an alarm of the same turn does
            raise NoLeaderError("nobody answers")

        monkeypatch.setattr(raft._router, "search", search)
        asked = asyncio.ensure_future(raft.read(b"x"))
        await asyncio.wait({asked})
        await until(lambda: len(asyncio.all_tasks()) == 1)
        await asyncio.sleep(0)
    assert mishaps == []
