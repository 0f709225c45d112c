"""Rules for servers: candidates (§5.2), and pre-candidates (thesis §9.6).

An ``Election`` exists while its server is a candidate. ``core.py`` acts on its result.
"""

from __future__ import annotations

from raft.core.events import PreVoteReceived, Role, RoleChanged, RoleReason, VoteReceived
from raft.core.messages import (
    Granted,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
    Term,
)
from raft.core.state import State


class Election:
    """One attempt to become leader: the votes of one term."""

    def __init__(self, state: State, now: float, reason: RoleReason) -> None:
        """On conversion to candidate: increment the term, vote for self, reset the timer.

        The RequestVote RPCs are sent once the candidate's own vote is on disk. If it lost that vote
        in a crash, it could vote for another candidate in the same term.
        """
        self.granted = {state.me}
        self._state = state
        state.enter_term(state.rules.next_term(state.term))
        state.role = Role.CANDIDATE
        state.remember(state.term, state.me)
        state.emit(RoleChanged(state.role, state.term, reason))
        state.arm_election_timer(now)
        transfer = reason is RoleReason.TRANSFER
        for peer in _voters(state):
            state.promise(
                RequestVote(
                    state.me,
                    peer,
                    state.term,
                    state.log.last_index,
                    state.log.last_term,
                    transfer,
                )
            )
        state.emit(VoteReceived(state.term, state.me, Granted()))

    @property
    def won(self) -> bool:
        """Whether a majority voted for this server, and its own vote is on disk.

        The disk matters when the server is a majority by itself: it could otherwise lead, crash,
        and lead the same term again with different entries.
        """
        state = self._state
        stored = state.saves.stable_hard_state == state.hard_state
        return stored and state.is_quorum(self.granted)

    def on_reply(self, reply: RequestVoteReply) -> None:
        """Report a vote, and count it if it is granted."""
        if isinstance(reply.outcome, Granted):
            self.granted.add(reply.src)
        self._state.emit(VoteReceived(self._state.term, reply.src, reply.outcome))


class PreElection:
    """One round of pre-votes. It changes neither currentTerm nor votedFor."""

    def __init__(self, state: State, now: float, reason: RoleReason) -> None:
        self.granted = {state.me}
        self._state = state
        self._term: Term = state.rules.next_term(state.term)
        state.set_leader(None)
        state.role = Role.PRE_CANDIDATE
        state.emit(RoleChanged(state.role, state.term, reason))
        state.arm_election_timer(now)
        for peer in _voters(state):
            state.send(
                RequestPreVote(
                    state.me, peer, self._term, state.log.last_index, state.log.last_term
                )
            )
        state.emit(PreVoteReceived(self._term, state.me, Granted()))

    @property
    def won(self) -> bool:
        """Whether a majority would vote for this server."""
        return self._state.is_quorum(self.granted)

    def on_reply(self, reply: RequestPreVoteReply) -> None:
        """Count a pre-vote reply, unless it is for another term."""
        if reply.election_term != self._term:
            self._state.ignore(reply, f"it is about term {reply.election_term}")
            return
        if isinstance(reply.outcome, Granted):
            self.granted.add(reply.src)
        self._state.emit(PreVoteReceived(self._term, reply.src, reply.outcome))


def _voters(state: State) -> tuple[ServerId, ...]:
    return tuple(peer for peer in state.peers if state.configuration.is_voter(peer))
