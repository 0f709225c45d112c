"""The requests of one handle, in the order in which they are made.

Requests that are made in one turn of the event loop are sent together, in few frames, and so cost
much less than alone. But each has its own result and its own timeout::

    ask a ─┐                        ┌─▶ batch  a b c ─┐
    ask b ─┼─▶ queue, until there ──┤                 ├─▶ Router ─▶ the leader
    ask c ─┘   is room for more     └─▶ batch  D ─────┘
                                        (it is large, and delays no others)
"""

from __future__ import annotations

import asyncio
import copy
import math
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import count

from raft.client import routing
from raft.client.connection import Answer, Answers, Channel, Columns, LostError
from raft.client.routing import Limit, PendingRequest, Router
from raft.core.messages import ServerId
from raft.core.ready import Declined, Refusal
from raft.errors import BusyError, RaftError, UnreachableError
from raft.wire.frames import (
    AnswerTooLong,
    NotLeader,
    OutcomeUnknown,
    Proposals,
    Propose,
    Read,
    Rejected,
    Reply,
    Result,
)

MAX_UNDER_WAY = 1024
"""The most requests of one kind that a handle sends without an answer; others wait."""

MAX_BATCH = 512
"""The most requests that are sent together."""

MAX_BATCH_BYTES = 64 * 1024
"""The most bytes of requests that are sent together."""

LARGE = 8 * 1024
"""A request with more bytes is sent alone, after the small ones of the same turn."""

MAX_LARGE_BYTES = 1024 * 1024
"""With this many bytes of large requests under way, further ones wait, and small ones pass them."""

_ANSWERED = Result(b"")


def _nothing() -> None:
    pass


class Waiter:
    """One request, and the caller that waits for its answer."""

    __slots__ = ("answer", "batch", "data", "deadline", "since", "ticket")

    def __init__(
        self, data: bytes, answer: asyncio.Future[bytes], since: float, deadline: float, ticket: int
    ) -> None:
        self.ticket = ticket
        """Its place in the order of asking."""
        self.data = data
        self.answer = answer
        """Also done when the caller has given up."""
        self.since = since
        self.deadline = deadline
        """When the caller began to wait, and until when, by the loop's clock."""
        self.batch: Batch | None = None
        """The batch that it is sent with; None while it waits."""

    def fail(self, error: BaseException) -> None:
        """Raise an error in the caller, if it still waits."""
        if not self.answer.done():
            self.answer.set_exception(error)


class Batch(PendingRequest):
    """Requests that are sent together. The Router handles them as one."""

    def __init__(self, columns: Columns, waiters: Sequence[Waiter], *, numbered: bool) -> None:
        super().__init__(Propose(b"") if columns is Proposals else Read(b""), numbered)
        self.columns = columns
        self.waiters = waiters
        """The requests without an answer."""
        self.give_up: Callable[[], object] = _nothing
        """Stops the attempt to get the answers."""
        for waiter in waiters:
            waiter.batch = self

    @property
    def deserted(self) -> bool:
        """Whether all callers have an answer or have given up."""
        return all(waiter.answer.done() for waiter in self.waiters)

    def requests(self) -> Sequence[bytes]:
        """Return the data to send for the open requests."""
        return [waiter.data for waiter in self.waiters]

    async def ask(self, channel: Channel, patience: float | None) -> Reply:
        """Send the requests whose callers still wait, and return what ``take`` does.

        The requests whose callers gave up before this are never sent.
        """
        self.waiters = [waiter for waiter in self.waiters if not waiter.answer.done()]
        if not self.waiters:
            return _ANSWERED
        answers = await channel.ask_all(self.columns, self.requests(), patience, self.take_early)
        return self.take(answers)

    def take_early(self, place: int, answer: Answer) -> None:
        """Give a final reply to its caller, who need not wait for the replies to the others."""
        if isinstance(answer, bytes):
            self._answer(self.waiters[place], answer)
        elif self._is_final(answer):
            self._refuse(self.waiters[place], answer)

    def take(self, answers: Answers) -> Reply:
        """Give the final replies to the callers; return the least certain of the others, if any."""
        left: list[Waiter] = []
        reply: Reply = _ANSWERED
        for waiter, answer in zip(self.waiters, answers, strict=True):
            if isinstance(answer, bytes):
                self._answer(waiter, answer)
            elif self._is_final(answer):
                self._refuse(waiter, answer)
            else:
                # It stands for all that are left: "nothing was done" must be true of each.
                if not left or isinstance(reply, NotLeader | Declined):
                    reply = answer
                left.append(waiter)
        self.waiters = left
        return reply

    def release(self) -> None:
        """Drop what leads back to this batch, now that it is done.

        Python would else search for such cycles, and all callers would wait meanwhile.
        """
        self.give_up = _nothing

    def _answer(self, waiter: Waiter, data: bytes) -> None:
        if not waiter.answer.done():
            waiter.answer.set_result(data)

    def _refuse(self, waiter: Waiter, reply: Reply) -> None:
        assert self.sent_to is not None
        waiter.fail(self.refusal(self.sent_to, reply))

    def _is_final(self, reply: Reply) -> bool:
        """Tell whether a refusal is about this one request, and not about the server."""
        if isinstance(reply, OutcomeUnknown):
            return not self.numbered
        return isinstance(reply, Rejected | AnswerTooLong)

    def out_of_time_for_one(self, when: str) -> RaftError:
        """Return the error for one request whose time is up, while the others go on."""
        request = copy.copy(self)
        request.heard = dict(self.heard)
        return request.out_of_time(when, None)


class RequestQueue:
    """The commands, or the linearizable queries, of one handle: ``await ask`` one."""

    def __init__(self, router: Router, columns: Columns) -> None:
        self._router = router
        self._columns = columns
        self._waiting: deque[Waiter] = deque()
        self._passed: deque[Waiter] = deque()
        """Large requests whose turn it was when too many bytes were under way."""
        self._tickets = count()
        self._under_way: dict[Batch, None] = {}
        """The batches that were sent, the oldest first."""
        self._going = False
        """Whether ``_go`` is scheduled for the next turn of the loop."""
        self._tidying = False
        self._alarm: asyncio.TimerHandle | None = None
        self._served_at = -math.inf
        """When the last answers arrived, by the loop's clock."""

    async def ask(self, data: bytes, timeout: Limit) -> bytes:  # noqa: ASYNC109
        """Return the answer to one request. Raises RaftError of every kind."""
        loop = asyncio.get_running_loop()
        now, deadline, limit = loop.time(), math.inf, None
        if isinstance(timeout, asyncio.Timeout):
            limit = timeout
        elif timeout is not None:
            deadline = now + timeout
            if self._alarm is None or deadline < self._alarm.when():
                self._set_alarm(deadline)
        waiter = Waiter(data, loop.create_future(), now, deadline, next(self._tickets))
        self._waiting.append(waiter)
        if not self._going:
            self._go_on()
        try:
            if limit is None:
                return await waiter.answer
            async with limit:
                return await waiter.answer
        except TimeoutError:
            error = self._out_of_time(waiter, "in time")
            self._sweep(late=True)
            self._tidy_soon()
            raise error from None
        except (asyncio.CancelledError, RuntimeError):  # the second: the limit is in use
            waiter.answer.cancel()  # then it is not sent
            self._tidy_soon()
            raise

    # --- Sending ---------------------------------------------------------------------------------

    def _room(self) -> int:
        """Return how many more requests may be sent now."""
        return MAX_UNDER_WAY - sum(len(batch.waiters) for batch in self._under_way)

    def _large_room(self) -> int:
        """Return how many more bytes of large requests may be sent now."""
        sizes = (len(waiter.data) for batch in self._under_way for waiter in batch.waiters[:1])
        return MAX_LARGE_BYTES - sum(size for size in sizes if size > LARGE)

    def _go_on(self) -> None:
        """Send the waiting requests at the end of this turn of the loop, with all new ones."""
        if self._going:
            return
        if (self._waiting or (self._passed and self._large_room() > 0)) and self._room() > 0:
            self._going = True
            asyncio.get_running_loop().call_soon(self._go)

    def _go(self) -> None:
        self._going = False
        for batch in self._next_batches():
            self._under_way[batch] = None
            self._send(batch)

    def _next_batches(self) -> list[Batch]:
        """Take the requests that may be sent now; the large ones go last."""
        room, size = self._room(), 0
        small: list[list[Waiter]] = [[]]
        large: list[list[Waiter]] = []
        large_room = self._large_room()
        while room > 0:
            line = self._passed if self._passed and large_room > 0 else self._waiting
            if not line:
                break
            waiter = line.popleft()
            if waiter.answer.done():
                continue
            if len(waiter.data) > LARGE and large_room <= 0:
                self._passed.append(waiter)
                continue
            room -= 1
            if len(waiter.data) > LARGE:
                large_room -= len(waiter.data)
                large.append([waiter])
                continue
            size += len(waiter.data)
            if size > MAX_BATCH_BYTES or len(small[-1]) >= MAX_BATCH:
                size = len(waiter.data)
                small.append([])
            small[-1].append(waiter)
        return [self._new_batch(waiters) for waiters in (*small, *large) if waiters]

    def _new_batch(self, waiters: Sequence[Waiter]) -> Batch:
        return Batch(self._columns, waiters, numbered=False)

    def _send(self, batch: Batch) -> None:
        """Send a batch to the last leader. Nearly always, that is enough."""
        server, channel = self._router.leader, self._router.ready
        if server is None or channel is None:
            self._search(batch)
            return
        batch.sent_to = server
        patience = routing.PATIENCE if batch.may_go_elsewhere else None
        then = partial(self._replied, batch, server)
        try:
            exchange = channel.begin_all(
                batch.columns, batch.requests(), patience, then, batch.take_early
            )
        except UnreachableError as error:
            self._settle(batch, server, error)
        except RaftError as error:
            self._end(batch, error)
        else:
            batch.give_up = partial(channel.forget, exchange)

    def _replied(self, batch: Batch, server: ServerId, answers: Answers | LostError) -> None:
        self._settle(
            batch, server, answers if isinstance(answers, LostError) else batch.take(answers)
        )

    def _settle(self, batch: Batch, server: ServerId, outcome: Reply | RaftError) -> None:
        try:
            self._router.judge(server, batch, outcome)
        except RaftError as error:
            if self._router.may_go_on(batch, server, error):
                self._search(batch)
            else:
                self._end(batch, error)
        else:
            self._end(batch)

    def _search(self, batch: Batch) -> None:
        """Look for a server that can answer, as long as a caller waits."""

        async def search() -> None:
            async with self._router.limited(batch, None):
                await self._router.search(batch)

        def searched(task: asyncio.Task[None]) -> None:
            if not task.cancelled():
                error = task.exception()
                if batch in self._under_way:  # else it was given up just before
                    self._end(batch, error)

        task = asyncio.create_task(search())
        task.add_done_callback(searched)
        batch.give_up = task.cancel

    def _end(self, batch: Batch, error: BaseException | None = None) -> None:
        """Note that a batch is done, and send the next requests."""
        if error is None:
            self._served_at = asyncio.get_running_loop().time()
        else:
            for waiter in batch.waiters:
                waiter.fail(error)
        self._let_go(batch)
        self._go_on()

    def _let_go(self, batch: Batch) -> None:
        """Forget a batch that is done, or that was given up."""
        self._under_way.pop(batch, None)
        batch.release()

    # --- Timeouts and cancellation ---------------------------------------------------------------

    def _everybody(self) -> Iterator[Waiter]:
        yield from self._passed
        yield from self._waiting
        for batch in self._under_way:
            yield from batch.waiters

    def _set_alarm(self, deadline: float) -> None:
        if self._alarm is not None:
            self._alarm.cancel()
            self._alarm = None
        if deadline < math.inf:
            self._alarm = asyncio.get_running_loop().call_at(deadline, self._time_out)

    def _time_out(self) -> None:
        """End the requests whose time is up, and set the timer for the next one."""
        now, urgent = asyncio.get_running_loop().time(), math.inf
        for waiter in self._everybody():
            if waiter.answer.done():
                continue
            if waiter.deadline <= now:
                patience = waiter.deadline - waiter.since
                waiter.fail(self._out_of_time(waiter, f"within {patience:g} s"))
            else:
                urgent = min(urgent, waiter.deadline)
        self._set_alarm(urgent)
        self._sweep(late=True)
        self._tidy_soon()

    def _out_of_time(self, waiter: Waiter, when: str) -> RaftError:
        """Return the error for a request whose time is up."""
        if waiter.batch is not None:
            return waiter.batch.out_of_time_for_one(when)
        if self._served_at > waiter.since and (server := self._router.leader) is not None:
            return BusyError(
                server,
                Refusal.BUSY,
                f"it had no room for this request {when}: too many others of this client were "
                "under way",
            )
        request = PendingRequest(Propose(b""))
        if (ahead := self._ahead) is not None:
            request.heard, request.declined = dict(ahead.heard), ahead.declined
            if ahead.sent_to is not None:
                request.heard[ahead.sent_to] = f"server {ahead.sent_to}: no answer {when}"
        return request.out_of_time(when, None)

    @property
    def _ahead(self) -> PendingRequest | None:
        """The oldest open request, for which the waiting ones must wait."""
        return next(iter(self._under_way), None)

    def _tidy_soon(self) -> None:
        """Let go of the requests of all callers who give up in this turn of the loop."""
        if not self._tidying:
            self._tidying = True
            asyncio.get_running_loop().call_soon(self._tidy)

    def _tidy(self) -> None:
        self._tidying = False
        self._waiting, self._passed = (
            deque(waiter for waiter in line if not waiter.answer.done())
            for line in (self._waiting, self._passed)
        )
        self._sweep()

    def _sweep(self, *, late: bool = False) -> None:
        """Stop batches without callers. ``late``: their servers did not answer in time."""
        for batch in [batch for batch in self._under_way if batch.deserted]:
            if late and batch.sent_to is not None:
                self._router.distrust(batch.sent_to)
            batch.give_up()
            self._let_go(batch)
        self._go_on()
