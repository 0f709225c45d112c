"""``Raft``: the handle with which an application uses a cluster, and changes its members."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from types import TracebackType
from typing import TypeVar

from raft.client.connection import observe
from raft.client.membership import (
    LOOK_SECONDS,
    Changes,
    Deadline,
    added_as_learner,
    reach,
    wait_until_caught_up,
)
from raft.client.queue import RequestQueue
from raft.client.routing import Limit, Router
from raft.client.session import Session
from raft.clock import VirtualClock
from raft.core.membership import AddLearner, AddVoter, Change, Demote, Remove
from raft.core.messages import Index, ServerId
from raft.core.ready import Refusal
from raft.errors import (
    AccessDeniedError,
    ImpossibleError,
    InvalidRequestError,
    NotInTimeError,
    RaftError,
    UnknownServerError,
)
from raft.events import Event, Events
from raft.machine.base import too_long
from raft.security.certificate import Certificate
from raft.transport import Connection, Identity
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
"""Real seconds for one look at a server that is waited for."""

Answer = TypeVar("Answer", bound=Reply)


class Raft:
    """A handle on one cluster; any number of requests may be under way at once.

    This one is for a program that *uses* a cluster whose servers run elsewhere. A program that
    *is* one of the servers takes a :class:`raft.Member`, which does all that this one does.

    ``servers`` maps ids to ``HOST:PORT``. The handle finds the leader among them, and learns from
    the cluster which members join later or move to another address. Use it as ``async with
    Raft(servers, cluster, secret) as raft``; if the servers have certificates, pass a Certificate
    instead of the secret. Raises ValueError for an invalid id, address, cluster name or secret.

    Every request ends: with its answer, or with a RaftError, which says whether anything was done.
    (``raft.errors`` lists them.) If ``server`` names a server that the handle does not know, all
    methods raise UnknownServerError. Timeouts are in real seconds. With None a request waits for
    ever. With an ``asyncio.Timeout`` that is not entered yet, it waits until that expires.

    Commands are sent in a session, with numbers. So they can be sent again until they are answered,
    and are still carried out only once. The first command opens the session, which adds an entry to
    the log. It is closed with the handle, or expires (``raft.machine.sessions``). With
    ``sessions=False`` a command has no number, and is never sent again once it may be in a log.

    ``clock`` is the servers' clock, if somebody can stop it: while it stands still, no server is
    given up because it does not answer.
    """

    id: ServerId | None = None
    """The id of the server in this process, None without one."""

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
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Close the session and all connections.

        Open requests end as if the connection to their servers was lost. Event iterators end.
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
        """The servers that are known, and where they listen."""
        return self._router.servers

    def moved(self, server: ServerId, address: str) -> None:
        """Reach a server at ``HOST:PORT`` from now on. Raises ValueError, UnknownServerError."""
        self._router.move(server, address)

    def prefer(self, server: ServerId) -> None:
        """Ask this server first, until another one is known to lead. Raises UnknownServerError.

        This is useful if the caller knows that the leader was cut off and replaced: the old leader
        would still accept a command without a session, whose outcome is then unknown.
        """
        self._router.prefer(server)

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

    async def _ask_server(
        self,
        answer: type[Answer],
        request: Request,
        timeout: Limit,  # noqa: ASYNC109
        server: ServerId | None,
    ) -> Answer:
        """Ask a server, or the leader, for something that every server can do."""
        if server is not None:
            return await self._ask(answer, request, timeout, server)
        reply = await self._router.ask_leader(request, timeout)
        assert isinstance(reply, answer)
        return reply

    # --- The state machine -----------------------------------------------------------------------

    async def propose(
        self,
        command: bytes,
        timeout: Limit = 5.0,  # noqa: ASYNC109
        server: ServerId | None = None,
    ) -> bytes:
        """Replicate and apply a command; return what the state machine answered.

        With ``server``, only that server is asked, once, and without a session. A leader that is
        too busy is asked again until the time is up. Commands that wait at the same time may be
        carried out in any order: small ones pass large ones, and some are sent again.

        Raises OutcomeUnknownError if the command may have been carried out. If nothing was done,
        raises InvalidRequestError, NoLeaderError, BusyError, TransferringError or
        AccessDeniedError; with ``server`` also NotLeaderError or UnreachableError. Raises TypeError
        if ``command`` is not bytes.
        """
        command = _as_bytes(command, "a command")
        if (refusal := too_long(command)) is not None:
            raise InvalidRequestError(refusal)
        if server is None:
            return await self._commands.ask(command, timeout)
        return (await self._ask(Result, Propose(command), timeout, server)).data

    async def read(
        self,
        query: bytes,
        timeout: Limit = 5.0,  # noqa: ASYNC109
        server: ServerId | None = None,
        consistency: Consistency = Consistency.LINEARIZABLE,
    ) -> bytes:
        """Return the state machine's answer to a query.

        The answer includes every command that was acknowledged before the call, unless
        ``consistency`` says otherwise. With ``server``, that server answers, even if it does not
        lead; only a read by lease needs the leader. Raises as :meth:`propose` does, but never
        OutcomeUnknownError.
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
        """Return the state of a server, or of the leader, in numbers.

        Raises UnreachableError or AccessDeniedError, and NoLeaderError if no ``server`` was given.
        """
        return await self._ask_server(Status, StatusQuery(), timeout, server)

    async def wait(
        self,
        condition: Callable[[Status], bool],
        timeout: float | None = 30.0,  # noqa: ASYNC109
        server: ServerId | None = None,
    ) -> Status:
        """Wait until ``condition`` is true for the status of a server, or the leader; return it.

        ``await raft.wait(lambda status: status.last_applied >= 100)``. Raises NotInTimeError, and
        AccessDeniedError if a server refuses this client.
        """
        deadline = Deadline(math.inf if timeout is None else timeout)
        status, why = None, ""
        while True:
            try:
                status = await self.status(server, min(LOOK_TIMEOUT, deadline.left))
            except (AccessDeniedError, UnknownServerError):
                raise
            except RaftError as error:
                # The last request may have had nearly no time: its error says nothing new.
                if deadline.left > 0 or not (why or status):
                    why = str(error)
            else:
                why = ""
                if condition(status):
                    return status
            if deadline.left <= LOOK_SECONDS:
                raise NotInTimeError(timeout, status, why)
            await asyncio.sleep(LOOK_SECONDS)

    def events(self, server: ServerId | None = None) -> AsyncIterator[Event]:
        """Return the events of a server, or of the leader, from the first ``anext`` on.

        ``async for event in raft.events()`` gives the events of :mod:`raft.core.events`:
        RoleChanged, LeaderChanged, CommitAdvanced, ConfigurationChanged and others. If the reader
        is too slow, events are dropped, and an ObservationsLost says how many. The iterator raises
        UnreachableError when the connection is lost, AccessDeniedError if the server refuses
        observers, and NoLeaderError. It ends when this handle is closed.
        """
        return self._observed(server)

    async def _observed(self, server: ServerId | None) -> AsyncIterator[Event]:
        if server is None:
            await self.members()
            server = self._router.leader
            assert server is not None
        connection, events = await observe(server, self._router.addresses(server), self._identity)
        self._observing[connection] = events
        try:
            if self._closed:
                raise RaftError("the client is closed")
            async for event in events:
                yield event
        finally:
            del self._observing[connection]
            connection.close("the observer has seen enough")

    async def transfer_leadership(
        self,
        to: ServerId | None = None,
        timeout: Limit = 5.0,  # noqa: ASYNC109
    ) -> ServerId:
        """Hand leadership to ``to``, or (None) to the best voter; return the new leader.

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
        """Let a server, or the leader, take a snapshot; return the index of its last entry.

        The snapshot replaces the log of that server up to there (§7).
        """
        return (await self._ask_server(SnapshotTaken, TakeSnapshot(), timeout, server)).index

    async def forget_leader(
        self,
        server: ServerId,
        timeout: Limit = 5.0,  # noqa: ASYNC109
    ) -> Status:
        """Let a server forget a leader that is known to be dead.

        With check-quorum, the server would otherwise vote for nobody else for an election timeout.
        The leader must not run any more: if it is only cut off, it could still answer lease reads,
        with old data (thesis §6.4.1).
        """
        return await self._ask(Status, ForgetLeader(), timeout, server)

    # --- Members ---------------------------------------------------------------------------------

    async def members(self, timeout: Limit = 5.0) -> Members:  # noqa: ASYNC109
        """Return the members of the cluster, and how much of the log each is known to have."""
        members = await self._ask(Members, MembersQuery(), timeout)
        self._router.learn(members)
        return members

    async def change_membership(
        self,
        changes: Iterable[Change],
        timeout: Limit = 10.0,  # noqa: ASYNC109
        expected_index: Index | None = None,
        *,
        force: bool = False,
    ) -> Members:
        """Change the members of the cluster; return the new ones when that is committed.

        All changes are made together, or none.

        With ``expected_index``: only if the members are still those with this
        :attr:`Members.index`. These must have been ``committed``; otherwise another leader may have
        replaced them.

        A change is refused if, after it, too few voters would answer the leader to commit anything,
        or if it gives a vote to a learner that does not answer. With ``force`` it is made anyway,
        which may stop the cluster until those servers are back. Then a leader that is removed does
        not hand over first, either: the next one is elected after an election timeout.

        Raises ConfigurationMovedError, SilentError, ImpossibleError, ChangeInProgressError,
        NoCommitYetError, and as :meth:`propose` does.
        """
        compare, index = expected_index is not None, expected_index or Index(0)
        request = ChangeMembers(tuple(changes), compare, index, force)
        _require_ids(change.server for change in request.changes)
        members = await self._ask(Members, request, timeout)
        self._router.learn(members)
        return members

    async def add_learner(
        self,
        server: ServerId,
        address: str,
        timeout: float = 10.0,  # noqa: ASYNC109
    ) -> Members:
        """Add a server as a learner: it gets the log, but no vote. Does nothing if it is one.

        This method and the next ones look at the members, ask for the missing change, and look
        again. So they may be repeated after any error.
        """
        change = AddLearner(server, address)
        return await reach(self, lambda now: () if server in now.learners else (change,), timeout)

    async def add(
        self,
        server: ServerId,
        address: str,
        timeout: float = 60.0,  # noqa: ASYNC109
    ) -> Members:
        """Add a server: as a learner, until it has caught up, and then as a voter.

        A voter with an empty log would delay the cluster (thesis §4.2.1). Raises LaggingError if
        the server did not catch up in time, or could not be promoted; then it stays a learner.
        """
        deadline = Deadline(timeout)
        if server in (await self.members(deadline.left)).voters:
            return await self.promote(server, deadline.left)
        await self.add_learner(server, address, deadline.left)
        with added_as_learner(server):
            await wait_until_caught_up(self, server, deadline)
            return await self.promote(server, deadline.left)

    async def promote(
        self,
        server: ServerId,
        timeout: float = 10.0,  # noqa: ASYNC109
        *,
        force: bool = False,
    ) -> Members:
        """Make a learner a voter. Does nothing if it is one already.

        Raises SilentError if it does not answer, unless the change is forced: see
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
        """Make a voter a learner. Does nothing if it is one already.

        Raises SilentError if the others would have no majority, unless the change is forced: see
        :meth:`change_membership`.
        """
        change = Demote(server)

        def plan(now: Members) -> Changes:
            return () if server in now.learners else (change,)

        return await reach(self, plan, timeout, force=force)

    async def remove(
        self,
        server: ServerId,
        timeout: float = 10.0,  # noqa: ASYNC109
        *,
        force: bool = False,
    ) -> Members:
        """Remove a server from the cluster. Does nothing if it is not a member.

        A leader that is removed hands over first. Raises SilentError if the others would have no
        majority, unless the change is forced: see :meth:`change_membership`.
        """

        def plan(now: Members) -> Changes:
            return (Remove(server),) if server in (*now.voters, *now.learners) else ()

        return await reach(self, plan, timeout, force=force)


def _require_ids(servers: Iterable[ServerId]) -> None:
    for server in servers:
        if not isinstance(server, int) or not 0 < server < 2**63:
            raise ValueError(f"{server!r} is not a server id; expected a whole number from 1")


def _as_bytes(data: bytes | bytearray | memoryview, what: str) -> bytes:
    """Return a copy of data that may change later. Raises TypeError for what is not bytes."""
    if isinstance(data, bytes):
        return data
    if isinstance(data, bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"{what} is bytes, not {type(data).__name__}")
