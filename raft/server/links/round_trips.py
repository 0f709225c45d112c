"""Measures round-trip times to peers, and warns if they are too long (§5.6).

Raft needs broadcastTime ≪ electionTimeout. If round trips take nearly an election timeout, leaders
are replaced constantly. If they take longer, votes arrive after their election has ended and no
leader is ever elected. Candidates therefore measure too, so that the log explains this case.

Pre-votes are not measured, because the same request may be sent several times and a reply does not
identify which one it answers. Late pre-vote replies still lead to elections, which are measured.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from statistics import median
from typing import Final

from raft.core.config import Config
from raft.core.membership import Configuration
from raft.core.messages import (
    AlreadyVoted,
    AppendEntries,
    AppendEntriesReply,
    Granted,
    LogBehind,
    Message,
    RequestVote,
    RequestVoteReply,
    ServerId,
    Term,
)
from raft.core.quorum import majority

SAMPLES = 20
"""The number of round trips to one peer that are measured before their median is evaluated.

The median is used because a few replies are always late.
"""
ELECTIONS = 64
"""The maximum number of unanswered vote requests that are tracked for one peer."""

REQUESTS: Final = (AppendEntries, RequestVote)
"""The requests whose round trips are measured."""
REPLIES: Final = (AppendEntriesReply, RequestVoteReply)
"""The types of reply that end a round-trip measurement."""


@dataclass(slots=True)
class _Peer:
    """The round-trip measurements for one peer, both finished and in progress."""

    append: tuple[Term, int, float] | None = None
    """The term, heartbeat round and send time of the AppendEntries being timed; None if none is."""
    votes: dict[Term, float] = field(default_factory=dict)
    """The send time of each unanswered RequestVote, by term; at most ``ELECTIONS``."""
    took: list[float] = field(default_factory=list)
    """The round-trip times measured so far, in seconds. Cleared when there are ``SAMPLES``."""
    typical: float = float("inf")
    """The median of the last ``SAMPLES`` round trips evaluated, in seconds; infinite at first."""


class RoundTrips:
    """A monitor of the round-trip times from one server to its peers.

    It times every RequestVote, and one AppendEntries at a time for each follower.
    """

    def __init__(self, config: Config) -> None:
        self._config = config
        self._peers: dict[ServerId, _Peer] = {}
        self._warned = False

    def sent(self, request: Message, now: float) -> None:
        """Record that one of the ``REQUESTS`` is sent at ``now``, in seconds."""
        peer = self._peers.get(request.dst)
        if peer is None:
            peer = self._peers[request.dst] = _Peer()
        if isinstance(request, AppendEntries):
            if peer.append is None or peer.append[0] != request.term:
                peer.append = request.term, request.round, now
        elif isinstance(request, RequestVote):
            peer.votes[request.term] = now
            if len(peer.votes) > ELECTIONS:
                del peer.votes[next(iter(peer.votes))]

    def answered(self, reply: Message, members: Configuration, now: float) -> str | None:
        """Record one of the ``REPLIES``. Return a warning the first time that one is warranted.

        Only the reply to the measured request counts. A vote counts even if it arrives after its
        election has ended.
        """
        peer = self._peers.get(reply.src)
        if peer is None:
            return None
        sent_at: float | None = None
        match reply:
            case AppendEntriesReply():
                sent_at = self._append_sent_at(peer, reply)
            case RequestVoteReply(outcome=Granted() | AlreadyVoted() | LogBehind()):
                # With other refusals, the voter may be in another term than the request.
                sent_at = peer.votes.pop(reply.term, None)
        if sent_at is None:
            return None
        self._add_sample(reply.src, now - sent_at)
        enough = not peer.took
        return self._check_majority(members) if enough else None

    def _append_sent_at(self, peer: _Peer, reply: AppendEntriesReply) -> float | None:
        asked, answered = peer.append, (reply.term, reply.round)
        if asked is None or answered < asked[:2]:
            return None
        peer.append = None
        return asked[2] if answered == asked[:2] else None

    def _add_sample(self, peer: ServerId, took: float) -> None:
        known = self._peers[peer]
        known.took.append(took)
        if len(known.took) == SAMPLES:
            known.typical = median(known.took)
            known.took.clear()

    def _check_majority(self, members: Configuration) -> str | None:
        """Return a warning if it takes too long to hear from a majority of the voters.

        A slow minority and slow learners do not make elections fail.
        """
        if self._warned:
            return None
        speed = {server: -peer.typical for server, peer in self._peers.items()}
        speed[self._config.server] = 0.0
        took = -members.quorum_value(speed, majority, float("-inf"))
        warning = self._config.timing_warning(round(took, 3)) if took < float("inf") else None
        self._warned = warning is not None
        return warning
