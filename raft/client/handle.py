"""``Raft``: the client through which an application uses a cluster and changes its membership."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from functools import partial
from typing import TypeVar

from raft.client.connection import observe
from raft.client.history import mismatch
from raft.client.membership import LOOK_SECONDS, Changes, Deadline, reach, wait_until_caught_up
from raft.client.queue import RequestQueue
from raft.client.routing import Limit, Router
from raft.client.session import Session
from raft.clock import VirtualClock
from raft.core.membership import AddLearner, AddVoter, Change, Demote, Remove
from raft.core.messages import Index, ServerId
from raft.core.ready import Refusal
from raft.errors import (
    AccessDeniedError,
    HistoryMismatchError,
    ImpossibleError,
    InvalidRequestError,
    LaggingError,
    NotInTimeError,
    OutcomeUnknownError,
    RaftError,
    UnknownServerError,
)
from raft.events import Event, Events
from raft.machine.base import MAX_COMMAND_BYTES, too_long
from raft.security.certificate import Certificate
from raft.transport import Connection, Identity, parse_address
from raft.wire.frames import (
    ChangeMembers,
    Consistency,
    ForgetLeader,
    Members,
    MembersQuery,
    Proposals,
    Propose,
    Queries,
    Read,
    Reply,
    Request,
    Result,
    SnapshotTaken,
    Status,
    StatusQuery,
    TakeSnapshot,
    TransferLeadership,
    Transferred,
)

LOOK_TIMEOUT = 1.0
"""The timeout, in real seconds, of each status request with which ``Raft.wait`` polls."""

Answer = TypeVar("Answer", bound=Reply)


class Raft:
    """A client of one cluster. Any number of requests may be in flight at once.

    Use this class when the servers run in other processes. A program that is itself one of the
    servers uses :class:`raft.Member`, which has all the methods of this class.

    ``servers`` maps ids to ``HOST:PORT``. The client finds the leader among them, and learns from
    the cluster about members that join later or change their address. Use it as ``async with
    Raft(servers, cluster, secret) as raft``; if the servers have certificates, pass a Certificate
    instead of the secret. Raises ValueError for an invalid id, address, cluster name or secret.

    Every request returns its answer or raises a RaftError, whose type shows whether the request
    may have taken effect (see ``raft.errors``). All methods raise UnknownServerError if ``server``
    is an id that the client does not know. A timeout is a number of real seconds, None to wait
    indefinitely, or an ``asyncio.Timeout`` that has not been entered yet.

    Commands carry a session id and a sequence number, so the client can retry them and they are
    still applied exactly once. The first command opens the session, which appends an entry to the
    log. The session ends when the client closes, or it expires (``raft.machine.sessions``). With
    ``sessions=False``, a command is never retried once it may have reached a log.

    A client belongs to the history of the cluster that first answers it. If it finds only servers
    of another founding, a request raises HistoryMismatchError; ``status(server)`` still works.

    Pass the servers' ``clock`` if it can be frozen. While it is frozen, the client does not give up
    on a server for failing to answer.
    """

    id: ServerId | None = None
    """The id of the server in this process, or None for a plain client."""

    def __init__(
        self,
        servers: Mapping[ServerId, str],
        cluster: str,
        secret: bytes | Certificate,
        *,
        sessions: bool = True,
        clock: VirtualClock | None = None,
    ) -> None:
        if not servers:
            raise ValueError("a cluster has at least one server")
        _require_ids(servers)
        self._identity = Identity(cluster, self.id, secret)
        self._router = Router(servers, self._identity, clock)
        self._session = Session(self._router) if sessions else None
        self._commands = self._session or RequestQueue(self._router, Proposals)
        self._queries = RequestQueue(self._router, Queries)
        self._observing: dict[Connection, Events] = {}
        self._closed = False

    async def __aenter__(self) -> Raft:
        self._router.require_loop(asyncio.get_running_loop())
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the session and all connections.

        Pending requests fail as if their connections were lost. Event iterators end.
        """
        self._closed = True
        for connection, events in self._observing.items():
            events.end()
            connection.close("the observer is closed")
        if self._session is not None:
            self._session.close()
        self._router.close()

    @property
    def servers(self) -> dict[ServerId, str]:
        """The known servers and their addresses."""
        return self._router.servers

    def moved(self, server: ServerId, address: str) -> None:
        """Dial a server at ``HOST:PORT`` from now on. Raises ValueError, UnknownServerError."""
        parse_address(address)
        self._router.connection(server).move(address)

    @property
    def preferred(self) -> ServerId | None:
        """The server that is asked first, if any: usually the one that answered last."""
        return self._router.leader

    def prefer(self, server: ServerId, address: str = "") -> None:
        """Ask this server first, until another one is known to lead. Raises UnknownServerError.

        This is useful if the caller knows that the leader was cut off and replaced: the old leader
        would still accept a command without a session, whose outcome is then unknown. With its
        ``address``, the server may be one that has joined without this client's knowledge.
        """
        self._router.prefer(server, address)

    async def _ask(
        self,
        answer: type[Answer],
        request: Request,
        timeout: Limit,  # noqa: ASYNC109 - its end decides the outcome
        server: ServerId | None = None,
    ) -> Answer:
        reply = await self._router.ask(request, timeout, server)
        assert isinstance(reply, answer)
        return reply

    # --- The state machine -----------------------------------------------------------------------

    async def propose(
        self,
        command: bytes,
        timeout: Limit = 5.0,  # noqa: ASYNC109
        server: ServerId | None = None,
    ) -> bytes:
        """Replicate and apply a command, and return the state machine's answer.

        A busy leader is retried until the timeout. With ``server``, the command goes only to that
        server, once, and without a session. Concurrent commands may be applied in any order: small
        ones overtake large ones, and some are retried.

        Raises OutcomeUnknownError if the command may have been applied. If it had no effect,
        raises InvalidRequestError, NoLeaderError, BusyError, TransferringError or
        AccessDeniedError; with ``server`` also NotLeaderError or UnreachableError. Raises TypeError
        if ``command`` is not bytes.
        """
        if type(command) is not bytes or len(command) > MAX_COMMAND_BYTES:
            command = _valid_command(command)
        if server is not None:
            return (await self._ask(Result, Propose(command), timeout, server)).data
        if isinstance(timeout, asyncio.Timeout):
            return await self._commands.ask(command, timeout)
        waiter = self._commands.enqueue(command, timeout)  # quicker than a further coroutine
        try:
            return await waiter.answer
        except asyncio.CancelledError:
            self._commands.abandon(waiter)
            raise

    async def read(
        self,
        query: bytes,
        timeout: Limit = 5.0,  # noqa: ASYNC109
        server: ServerId | None = None,
        consistency: Consistency = Consistency.LINEARIZABLE,
    ) -> bytes:
        """Return the state machine's answer to a query.

        By default the read is linearizable: it reflects every command that was acknowledged before
        the call. With ``server``, that server answers even if it is not the leader; only a lease
        read requires the leader. Raises as :meth:`propose` does, but never OutcomeUnknownError.
        If the state machine's ``query`` fails, raises InvalidRequestError without a retry.
        """
        query = _as_bytes(query, "a query")
        if server is None and consistency is Consistency.LINEARIZABLE:
            return await self._queries.ask(query, timeout)
        request = Read(query, consistency)
        return (await self._ask(Result, request, timeout, server)).data

    # --- Servers ---------------------------------------------------------------------------------

    async def status(
        self,
        server: ServerId | None = None,
        timeout: Limit = 5.0,  # noqa: ASYNC109
    ) -> Status:
        """Return the role, term, log indexes and configuration of ``server``, or of the leader.

        Raises UnreachableError or AccessDeniedError, and NoLeaderError if no ``server`` was given.
        """
        return await self._ask(Status, StatusQuery(), timeout, server)

    async def wait(
        self,
        condition: Callable[[Status], bool],
        timeout: float | None = 30.0,  # noqa: ASYNC109
        server: ServerId | None = None,
    ) -> Status:
        """Poll the status of ``server``, or of the leader, and return it once ``condition`` holds.

        For example: ``await raft.wait(lambda status: status.last_applied >= 100)``. Raises
        NotInTimeError on timeout, AccessDeniedError if a server refuses this client,
        HistoryMismatchError if all servers are of another history, and RaftError after ``close``.
        """
        self._router.require_loop(asyncio.get_running_loop())
        deadline = Deadline(math.inf if timeout is None else timeout)
        status, why = None, ""
        while True:
            try:
                status = await self.status(server, min(LOOK_TIMEOUT, deadline.left))
            except RaftError as error:
                if self._is_permanent(error):
                    raise
                # The last request may have had almost no time, so prefer an earlier result.
                if deadline.left > 0 or not (why or status):
                    why = str(error)
            else:
                why = ""
                if condition(status):
                    return status
            if deadline.left <= LOOK_SECONDS:
                raise NotInTimeError(timeout, status, why)
            await asyncio.sleep(LOOK_SECONDS)

    def _is_permanent(self, error: RaftError) -> bool:
        if isinstance(error, HistoryMismatchError):
            return error.servers.issuperset(self.servers)
        return self._closed or isinstance(error, AccessDeniedError | UnknownServerError)

    async def events(self, server: ServerId | None = None) -> AsyncIterator[Event]:
        """Return the events of a server, or of the leader, from the first ``anext`` on.

        ``async for event in raft.events()`` gives the events of :mod:`raft.core.events`:
        RoleChanged, LeaderChanged, CommitAdvanced, ConfigurationChanged and others. If the reader
        is too slow, events are dropped, and an ObservationsLost gives their number. The iterator
        raises UnreachableError when the connection is lost, AccessDeniedError if the server refuses
        observers, and NoLeaderError. It ends when this client is closed.
        """
        if server is None:
            await self.members()
            server = self._router.leader
            assert server is not None
        addresses = self._router.connection(server).addresses
        connection, events = await observe(server, addresses, self._identity)
        self._observing[connection] = events
        try:
            if self._closed:
                raise RaftError("the client is closed")
            async for event in events:
                yield event
        finally:
            del self._observing[connection]
            connection.close("the observer stopped reading")

    async def transfer_leadership(
        self,
        to: ServerId | None = None,
        timeout: Limit = 5.0,  # noqa: ASYNC109
    ) -> ServerId:
        """Transfer leadership to ``to``, and return the new leader.

        By default the leader chooses the most up-to-date responsive voter.

        Raises ImpossibleError if that server cannot lead, GivenUpError if the transfer failed, and
        as :meth:`propose` does.
        """
        _require_ids([] if to is None else [to])
        return (await self._ask(Transferred, TransferLeadership(to), timeout)).leader

    async def snapshot(
        self,
        server: ServerId | None = None,
        timeout: Limit = 30.0,  # noqa: ASYNC109
    ) -> Index:
        """Take a snapshot on ``server``, or on the leader. Return its last included index.

        The snapshot replaces that server's log up to this index (§7).
        """
        return (await self._ask(SnapshotTaken, TakeSnapshot(), timeout, server)).index

    async def forget_leader(
        self,
        server: ServerId,
        timeout: Limit = 5.0,  # noqa: ASYNC109
    ) -> Status:
        """Make a server forget a leader that is known to be dead.

        With check-quorum, the server would otherwise refuse to vote for one election timeout. The
        leader must have stopped: if it is only partitioned, it could still answer lease reads with
        stale data (thesis §6.4.1).
        """
        return await self._ask(Status, ForgetLeader(), timeout, server)

    # --- Members ---------------------------------------------------------------------------------

    async def members(self, timeout: Limit = 5.0) -> Members:  # noqa: ASYNC109
        """Return the configuration, and the replication progress of each member."""
        return await self._ask(Members, MembersQuery(), timeout)

    async def change_membership(
        self,
        changes: Iterable[Change],
        timeout: Limit = 10.0,  # noqa: ASYNC109
        expected_index: Index | None = None,
        *,
        force: bool = False,
    ) -> Members:
        """Apply ``changes`` atomically, and return the new configuration once it is committed.

        With ``expected_index``, the change is made only if the current configuration still has this
        :attr:`Members.index`. Take the index from a ``committed`` configuration: another leader can
        replace an uncommitted one.

        The leader declines a change that would leave too few responsive voters to commit, or that
        promotes an unresponsive learner. ``force`` overrides this, which may stall the cluster
        until those servers return. With ``force``, a leader that is removed also skips the
        leadership transfer, so the next leader is elected only after an election timeout.

        Raises ConfigurationMovedError, SilentError, ImpossibleError, ChangeInProgressError,
        NoCommitYetError, and as :meth:`propose` does.
        """
        compare, index = expected_index is not None, expected_index or Index(0)
        request = ChangeMembers(tuple(changes), compare, index, force)
        _require_ids(change.server for change in request.changes)
        return await self._ask(Members, request, timeout)

    async def add_learner(
        self,
        server: ServerId,
        address: str,
        timeout: float = 10.0,  # noqa: ASYNC109
    ) -> Members:
        """Add a server as a learner, which receives the log but does not vote.

        This method, :meth:`add`, :meth:`promote`, :meth:`demote` and :meth:`remove` are idempotent:
        they read the configuration and request only what is missing. Retry them after any error.

        Raises HistoryMismatchError if the server can be reached, and belongs to another history.
        """

        def plan(now: Members) -> Changes:
            return () if server in now.learners else (AddLearner(server, address),)

        check = partial(self._refuse_stranger, server, address, Deadline(timeout))
        return await reach(self, plan, timeout, check=check)

    async def _refuse_stranger(self, server: ServerId, address: str, deadline: Deadline) -> None:
        """Raise HistoryMismatchError if a server shows the id of another history."""
        pin = self._router.pin
        if not pin.history:
            return
        # Perhaps only the leader can reach the server, so leave time for the change.
        connect_timeout = min(LOOK_TIMEOUT, deadline.left / 2)
        history = await self._router.history_at(server, address, connect_timeout)
        if pin.is_foreign(history):
            raise mismatch(server, history, pin.history)

    async def _wait_for_learner(self, server: ServerId, address: str, deadline: Deadline) -> None:
        """Wait until a learner has caught up, or turns out to belong to another history."""

        async def watch() -> None:
            while True:
                await asyncio.sleep(LOOK_TIMEOUT)
                await self._refuse_stranger(server, address, deadline)

        if not self._router.pin.history:
            await wait_until_caught_up(self, server, deadline)
            return
        try:
            async with asyncio.TaskGroup() as tasks:
                watching = tasks.create_task(watch())
                await wait_until_caught_up(self, server, deadline)
                watching.cancel()
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None

    async def add(
        self,
        server: ServerId,
        address: str,
        timeout: float = 60.0,  # noqa: ASYNC109
    ) -> Members:
        """Add a server as a learner, wait until it has caught up, and promote it to voter.

        A voter with an empty log would delay commits (thesis §4.2.1). Raises LaggingError if the
        server does not catch up in time or cannot be promoted. It then remains a learner.

        A server of another history is refused with HistoryMismatchError, or with LaggingError if it
        could be reached only after it had become a learner.
        """
        deadline = Deadline(timeout)
        members = await self.members(deadline.left)
        if server in (*members.voters, *members.learners):
            await self._refuse_stranger(server, address, deadline)
        if server in members.voters:
            return await self.promote(server, deadline.left)
        await self.add_learner(server, address, deadline.left)
        try:
            await self._wait_for_learner(server, address, deadline)
            return await self.promote(server, deadline.left)
        except (LaggingError, OutcomeUnknownError):
            raise
        except RaftError as error:
            message = f"server {server} was added as a learner; then: {error}"
            raise LaggingError(message).quoting(error) from None

    async def promote(
        self,
        server: ServerId,
        timeout: float = 10.0,  # noqa: ASYNC109
        *,
        force: bool = False,
    ) -> Members:
        """Make a learner a voter. Does nothing if it is already a voter.

        Raises SilentError if the learner does not respond, unless the change is forced: see
        :meth:`change_membership`.
        """

        def plan(now: Members) -> Changes:
            if server not in (*now.learners, *now.voters):
                what = "it is not a member of the cluster"
                raise ImpossibleError(server, Refusal.IMPOSSIBLE, what)
            return () if server in now.voters else (AddVoter(server),)

        return await reach(self, plan, timeout, force=force)

    async def demote(
        self,
        server: ServerId,
        timeout: float = 10.0,  # noqa: ASYNC109
        *,
        force: bool = False,
    ) -> Members:
        """Make a voter a learner. Does nothing if it is already a learner.

        Raises SilentError if no majority of the remaining voters responds, unless the change is
        forced: see :meth:`change_membership`.
        """

        def plan(now: Members) -> Changes:
            return () if server in now.learners else (Demote(server),)

        return await reach(self, plan, timeout, force=force)

    async def remove(
        self,
        server: ServerId,
        timeout: float = 10.0,  # noqa: ASYNC109
        *,
        force: bool = False,
    ) -> Members:
        """Remove a server from the cluster. Does nothing if it is not a member.

        A leader transfers its leadership before it is removed. Raises SilentError if no majority of
        the remaining voters responds, unless the change is forced: see :meth:`change_membership`.
        """

        def plan(now: Members) -> Changes:
            return (Remove(server),) if server in (*now.voters, *now.learners) else ()

        return await reach(self, plan, timeout, force=force)


def _require_ids(servers: Iterable[ServerId]) -> None:
    for server in servers:
        if not isinstance(server, int) or not 0 < server < 2**63:
            raise ValueError(f"{server!r} is not a server id; expected a whole number from 1")


def _valid_command(command: bytes | bytearray | memoryview) -> bytes:
    """Return a command as bytes. Raises TypeError, and InvalidRequestError if it is too long."""
    command = _as_bytes(command, "a command")
    if (refusal := too_long(command)) is not None:
        raise InvalidRequestError(refusal)
    return command


def _as_bytes(data: bytes | bytearray | memoryview, what: str) -> bytes:
    """Return ``data`` as bytes, copied if it is mutable. Raises TypeError for other types."""
    if isinstance(data, bytes):
        return data
    if isinstance(data, bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"{what} is bytes, not {type(data).__name__}")
