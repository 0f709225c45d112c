"""Idempotent membership changes.

``reach`` reads the configuration, requests the missing change, and reads it again. A lost reply is
harmless, because the next read shows whether the change was made. Each change is conditional on the
index of the configuration that was read.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Protocol

from raft.core.membership import Change
from raft.core.messages import Index, ServerId
from raft.core.ready import Refusal
from raft.errors import (
    ChangeInProgressError,
    ConfigurationMovedError,
    LaggingError,
    OutcomeUnknownError,
    RaftError,
    SilentError,
)
from raft.wire.frames import Members

LOOK_SECONDS = 0.05
"""The pause between two polls of the cluster's membership, in real seconds."""
SILENT_SECONDS = 1.0
"""For how many real seconds a membership change is retried after a SilentError.

A server that does not respond may only be overloaded, and respond again soon.
"""
ROUND_SECONDS = 0.3
"""The time, in real seconds, within which a learner must catch up to be promoted to voter.

The time is measured for one round of replication, in which the learner receives all entries that
existed when the round began (thesis §4.2.1).
"""

Changes = tuple[Change, ...]
Plan = Callable[[Members], Changes]
"""A function from the current members to the changes still needed for a desired membership.

The function raises RaftError if that membership cannot be reached.
"""
Check = Callable[[], Awaitable[None]]
"""A function that runs before a change is requested, and raises RaftError to prevent it."""


_RETRIED = ChangeInProgressError, ConfigurationMovedError, OutcomeUnknownError, SilentError
"""Errors after which ``reach`` reads the configuration again and retries."""


class Cluster(Protocol):
    """The requests that a membership change needs. The client ``raft.Raft`` provides them."""

    async def members(self, timeout: float) -> Members:  # noqa: ASYNC109
        """Return the configuration, and the replication progress of each member."""

    async def change_membership(
        self,
        changes: Iterable[Change],
        timeout: float,  # noqa: ASYNC109
        expected_index: Index | None,
        *,
        force: bool,
    ) -> Members:
        """Make these changes, if the configuration is still the one at ``expected_index``."""


class Deadline:
    """The deadline of an operation that takes several requests."""

    def __init__(self, timeout: float) -> None:
        self._timeout = timeout
        self._end = asyncio.get_running_loop().time() + timeout

    @property
    def left(self) -> float:
        """The real seconds that are left, at least 0."""
        return max(0.0, self._end - asyncio.get_running_loop().time())

    def __str__(self) -> str:
        return f"{self._timeout:g} s"


async def reach(
    cluster: Cluster,
    plan: Plan,
    timeout: float,  # noqa: ASYNC109
    *,
    force: bool = False,
    check: Check | None = None,
) -> Members:
    """Request the membership changes that ``plan`` returns, until it returns none.

    Return the resulting configuration once it is committed. ``timeout`` is in real seconds.
    """
    deadline = Deadline(timeout)
    silence_deadline = Deadline(min(timeout, SILENT_SECONDS))
    may_have_changed = False
    while True:
        try:
            members = await _request_missing_changes(cluster, plan, deadline, check, force=force)
        except RaftError as error:
            unknown = isinstance(error, OutcomeUnknownError)
            limit = silence_deadline if isinstance(error, SilentError) else deadline
            if not isinstance(error, _RETRIED) or limit.left <= LOOK_SECONDS:
                if unknown or not may_have_changed:
                    raise
                message = f"the change may have been made; then: {error}"
                raise OutcomeUnknownError(message).quoting(error) from None
            may_have_changed = may_have_changed or unknown
        else:
            if members.committed and not plan(members):
                return members
            may_have_changed = True
            if deadline.left < LOOK_SECONDS:
                raise OutcomeUnknownError(f"the change is not committed after {deadline}")
        await asyncio.sleep(LOOK_SECONDS)


async def _request_missing_changes(
    cluster: Cluster, plan: Plan, deadline: Deadline, check: Check | None, *, force: bool
) -> Members:
    """Read the configuration, request what ``plan`` finds missing, and return the latest one."""
    members = await cluster.members(deadline.left)
    changes = plan(members)
    if not changes:
        return members
    if not members.committed:
        raise _in_progress(members)
    if check is not None:
        await check()
    return await cluster.change_membership(changes, deadline.left, members.index, force=force)


def _in_progress(members: Members) -> ChangeInProgressError:
    """Return the error for a configuration that is not committed yet.

    Another leader could replace it with a different one at the same index, and a conditional change
    would then apply to the wrong configuration.
    """
    detail = f"the change at index {members.index} is not over yet"
    who = members.leader or ServerId(0)
    return ChangeInProgressError(who, Refusal.CHANGE_IN_PROGRESS, detail)


async def wait_until_caught_up(cluster: Cluster, server: ServerId, deadline: Deadline) -> None:
    """Wait until a learner has caught up with the leader (thesis §4.2.1). Raises LaggingError.

    In each round the learner receives all entries that existed when the round began. A long round
    leaves many new entries; a short round shows that the learner keeps up. A round that is complete
    at the first poll counts as short, however slow the network is.
    """
    while True:
        left_at_start = deadline.left
        goal = (await cluster.members(deadline.left)).last_index
        polls = 1
        while (has := await _match_index(cluster, server, deadline)) < goal:
            await asyncio.sleep(LOOK_SECONDS)
            if deadline.left < LOOK_SECONDS:
                raise LaggingError(
                    f"server {server} has the log up to {has} of {goal} after {deadline}; "
                    "it stays a learner"
                )
            polls += 1
        if polls == 1 or left_at_start - deadline.left < ROUND_SECONDS:
            return


async def _match_index(cluster: Cluster, server: ServerId, deadline: Deadline) -> int:
    """Return the leader's matchIndex for ``server``, or 0 if it has none."""
    members = await cluster.members(deadline.left)
    return max((p.match_index for p in members.progress if p.follower == server), default=0)
