"""The client's side of exactly-once commands: one session for each handle (thesis §6.3).

Each command has a number. If its answer is missing, it is sent again with the same number, to the
leader of that moment. The servers carry it out once, and answer it every time.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Iterator, Sequence

from raft.client.connection import Answer
from raft.client.queue import Batch, RequestQueue, Waiter
from raft.client.routing import PendingRequest, Router
from raft.errors import InvalidRequestError, OutcomeUnknownError
from raft.machine.sessions import (
    MAX_UNANSWERED,
    PERFORMED_MARK,
    CloseSession,
    Numbering,
    OpenSession,
    SessionAnswer,
    SessionOpened,
    UnknownSession,
    decode_answer,
    encode_performs,
    encode_request,
)
from raft.wire.codec import DecodeError
from raft.wire.frames import Proposals, Propose, Result


class Session(RequestQueue):
    """Commands of one handle, each carried out once.

    The first command opens the session. If it expires, the next command opens another one.
    """

    def __init__(self, router: Router) -> None:
        super().__init__(router, Proposals)
        self._numbering: Numbering | None = None
        self._opening: PendingRequest | None = None
        """The request that opens the session, while it is not answered."""
        self._task: asyncio.Task[Numbering] | None = None

    def close(self) -> None:
        """Ask the servers to close the session, and do not wait for the reply.

        If the request is lost, the session expires. A late command either arrives before it, or
        finds no session: it is never carried out twice.
        """
        numbering, self._numbering = self._numbering, None
        if numbering is not None:
            self._router.tell(Propose(encode_request(CloseSession(numbering.session))))

    def _room(self) -> int:
        numbering = self._numbering
        return MAX_UNANSWERED - (0 if numbering is None else numbering.unanswered)

    def _go(self) -> None:
        if self._numbering is not None:
            super()._go()
            return
        self._wait_again(())
        # If the reply is lost, the servers have a session that is not used, and expires.
        self._opening = PendingRequest(Propose(encode_request(OpenSession())), numbered=True)
        self._task = asyncio.create_task(self._open(self._opening))
        self._task.add_done_callback(self._opened)

    async def _open(self, request: PendingRequest) -> Numbering:
        reply = await self._router.search(request)
        assert isinstance(reply, Result)
        answer = _decode(reply.data)
        if not isinstance(answer, SessionOpened):
            raise _error(answer)
        return Numbering(answer.session)

    def _opened(self, task: asyncio.Task[Numbering]) -> None:
        self._opening, self._going = None, False
        if not task.cancelled():
            if (error := task.exception()) is None:
                self._numbering = task.result()
            else:
                while self._waiting:
                    self._waiting.popleft().fail(error)
        self._go_on()

    def _new_batch(self, waiters: Sequence[Waiter]) -> Batch:
        assert self._numbering is not None
        return _Commands(self._numbering, waiters)

    def _let_go(self, batch: Batch) -> None:
        super()._let_go(batch)
        assert isinstance(batch, _Commands)
        batch.numbering.give_back(batch.first)
        if batch.expired:
            # Nothing was done. The commands are sent again in a new session.
            if self._numbering is batch.numbering:
                self._numbering = None
            for waiter in batch.expired:
                waiter.batch = None
            self._wait_again(batch.expired)

    def _wait_again(self, more: Sequence[Waiter]) -> None:
        """Let all who wait for a new session stand in one line, in the order of asking."""
        everybody = (*more, *self._passed, *self._waiting)
        self._passed.clear()
        self._waiting = deque(sorted(everybody, key=lambda waiter: waiter.ticket))

    def _everybody(self) -> Iterator[Waiter]:
        yield from super()._everybody()
        for batch in self._under_way:
            assert isinstance(batch, _Commands)
            yield from batch.expired

    @property
    def _ahead(self) -> PendingRequest | None:
        return self._opening or super()._ahead

    def _sweep(self, *, late: bool = False) -> None:
        super()._sweep(late=late)
        if self._opening is not None and all(waiter.answer.done() for waiter in self._waiting):
            assert self._task is not None
            self._waiting.clear()  # or the session would be opened for them all the same
            self._task.cancel()


class _Commands(Batch):
    """Commands with consecutive numbers. A repetition has the same bytes."""

    def __init__(self, numbering: Numbering, waiters: Sequence[Waiter]) -> None:
        super().__init__(Proposals, waiters, numbered=True)
        self.numbering = numbering
        self.first = numbering.take(len(waiters))
        self.expired: list[Waiter] = []
        """Commands that found no session, and were not sent before."""
        commands = [waiter.data for waiter in waiters]
        performs = encode_performs(
            numbering.session, self.first, numbering.first_unanswered, commands
        )
        self._performs = dict(zip(waiters, performs, strict=True))

    def requests(self) -> Sequence[bytes]:
        """Return what to send for those who wait."""
        return [self._performs[waiter] for waiter in self.waiters]

    def take_early(self, place: int, answer: Answer) -> None:
        """Leave it to ``take`` what becomes of a command that found no session."""
        if not isinstance(answer, bytes) or answer.startswith(PERFORMED_MARK):
            super().take_early(place, answer)

    def release(self) -> None:
        """Drop the commands, too, which lead to their callers and back."""
        super().release()
        self._performs.clear()

    def _answer(self, waiter: Waiter, data: bytes) -> None:
        if waiter.answer.done():
            return
        if data.startswith(PERFORMED_MARK):
            waiter.answer.set_result(data[1:])
            return
        try:
            answer = _decode(data)
        except InvalidRequestError as error:
            waiter.fail(error)
            return
        if isinstance(answer, UnknownSession) and not self.unsure:
            self.expired.append(waiter)
        else:
            waiter.fail(_error(answer))


def _decode(data: bytes) -> SessionAnswer:
    try:
        return decode_answer(data)
    except DecodeError as error:
        raise InvalidRequestError(f"these servers have no sessions: {error}") from None


def _error(answer: SessionAnswer) -> InvalidRequestError | OutcomeUnknownError:
    if isinstance(answer, UnknownSession):
        return OutcomeUnknownError(
            "the session has expired, and with it what became of the command"
        )
    return InvalidRequestError(f"the servers answered {type(answer).__name__}")
