"""Finds the voters that cannot help to commit, by having them commit an entry.

A status shows only what a server believes, and an idle server never touches its disk. So the probe
appends an entry that changes no state, and waits until the leader has written it and holds every
other voter's acknowledgement. Whatever keeps a voter from that fails the probe.

Under load, a voter must also keep up: as for a promotion (thesis §4.2.1), one round of replication
must take less than an election timeout.
"""

# ruff: noqa: ASYNC109 - the end of the timeout decides the outcome

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from raft.client.handle import Raft
from raft.client.membership import LOOK_SECONDS, ROUND_SECONDS, Deadline
from raft.core.messages import Index, ServerId
from raft.errors import BusyError, RaftError
from raft.machine.sessions import KeepSession, encode_request
from raft.wire.frames import Status

_NO_EFFECT = encode_request(KeepSession(0))
"""A command that reaches no state machine, because no session has the id 0."""

_DIAGNOSIS_SECONDS = 1.0
"""The timeout, in real seconds, of the request that asks a failed voter how far it has come."""


@dataclass(frozen=True, slots=True)
class _Progress:
    """The end of the leader's log, and how far each member has stored it, as the leader knows."""

    last_index: Index
    stored: dict[ServerId, Index]


@dataclass(slots=True)
class _Round:
    """A round of replication, which ends when a voter has stored the log up to ``goal``."""

    goal: Index
    limit: Deadline
    is_first: bool


async def why_not_committing(raft: Raft, leader: Status, timeout: float) -> list[str]:
    """Return a clause for each voter that does not help ``leader`` to commit within ``timeout``."""
    deadline = Deadline(timeout)
    voters = sorted({*leader.voters, *leader.outgoing})
    try:
        await _commit_entry(raft, leader.server, deadline)
        behind = await _wait_for_voters(raft, leader, voters, deadline, timeout)
    except RaftError as error:
        disks = await asyncio.gather(*(_why_not_writing(raft, voter) for voter in voters))
        failed = f"server {leader.server} leads, but did not complete a write ({error})"
        return [*filter(None, disks), failed]
    return await asyncio.gather(*(_why_behind(raft, *each, timeout) for each in behind.items()))


async def _commit_entry(raft: Raft, leader: ServerId, deadline: Deadline) -> None:
    while True:
        try:
            await raft.propose(_NO_EFFECT, round(deadline.left, 1) or LOOK_SECONDS, leader)
        except BusyError:
            if deadline.left < LOOK_SECONDS:
                raise
            await asyncio.sleep(LOOK_SECONDS)
        else:
            return


async def _wait_for_voters(
    raft: Raft, leader: Status, voters: list[ServerId], deadline: Deadline, timeout: float
) -> dict[ServerId, _Round]:
    """Wait until each voter has completed a short round. Return the rounds of those that failed."""
    seconds = max(ROUND_SECONDS, leader.election_timeout)
    progress = await _read_progress(raft, leader.server, timeout)
    rounds = {
        voter: _Round(progress.last_index, Deadline(seconds), is_first=True) for voter in voters
    }
    while True:
        for voter, current in list(rounds.items()):
            stored = progress.stored.get(voter, 0)
            if stored < current.goal:
                continue
            if current.limit.left > 0 or stored >= progress.last_index:
                del rounds[voter]
            else:
                rounds[voter] = _Round(progress.last_index, Deadline(seconds), is_first=False)
        if not rounds or deadline.left <= 0:
            return rounds
        await asyncio.sleep(min(LOOK_SECONDS, deadline.left))
        progress = await _read_progress(raft, leader.server, timeout)


async def _read_progress(raft: Raft, leader: ServerId, timeout: float) -> _Progress:
    members = await raft.members(timeout)
    if members.leader != leader:
        raise RaftError(f"server {members.leader} has become the leader")
    stored = {each.follower: each.match_index for each in members.progress if not each.forgotten}
    stored[leader] = _saved_index(await raft.status(leader, timeout))
    return _Progress(members.last_index, stored)


def _saved_index(status: Status) -> Index:
    """Return how far a server's log is on its disk; all of it, if the server does not report it."""
    return Index(status.last_index - status.unsaved_entries)


async def _disk_problem(raft: Raft, status: Status) -> str:
    """Return a clause if a voter's next entry stays off its disk for a round, or else "".

    A single status proves nothing, because any write takes time. Raises RaftError.
    """
    if not status.unsaved_entries:
        return ""
    await asyncio.sleep(ROUND_SECONDS)
    later = await raft.status(status.server, _DIAGNOSIS_SECONDS)
    is_stuck = later.unsaved_entries and _saved_index(later) <= _saved_index(status)
    return _not_written(later) if is_stuck else ""


async def _why_not_writing(raft: Raft, voter: ServerId) -> str:
    """Return a clause if a voter is silent or does not write to its disk, or else ""."""
    try:
        return await _disk_problem(raft, await raft.status(voter, _DIAGNOSIS_SECONDS))
    except RaftError:
        return _silent(voter)


async def _why_behind(raft: Raft, voter: ServerId, unfinished: _Round, timeout: float) -> str:
    """Return a clause that says at which step a voter's round has stopped."""
    if not unfinished.is_first:
        return f"server {voter} does not keep up with the leader's log"
    goal = unfinished.goal
    try:
        status = await raft.status(voter, _DIAGNOSIS_SECONDS)
        if _saved_index(status) < goal and (problem := await _disk_problem(raft, status)):
            return problem
    except RaftError:
        return _silent(voter)
    if status.last_index < goal:
        return f"server {voter} has received the log only up to entry {status.last_index} of {goal}"
    return (
        f"server {voter} has entry {goal}, but the leader had no acknowledgement of it "
        f"within the timeout of {timeout:g} s"
    )


def _silent(voter: ServerId) -> str:
    return f"server {voter} does not answer"


def _not_written(status: Status) -> str:
    return f"server {status.server} has not written entry {_saved_index(status) + 1} to its disk"
