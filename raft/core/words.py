"""Formats messages and events as text for errors, transcripts, the simulator and the explorer."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Protocol

from raft.core.events import (
    Applied,
    CommitAdvanced,
    ConfigurationChanged,
    EntriesTruncated,
    LeaderChanged,
    LogCompacted,
    MessageIgnored,
    PreVoteCast,
    PreVoteReceived,
    ProgressChanged,
    PromisesForgotten,
    Role,
    RoleChanged,
    RoleReason,
    RuleApplied,
    SnapshotInstalled,
    SnapshotSent,
    TermChanged,
    TransferChanged,
    VoteCast,
    VoteReceived,
)
from raft.core.messages import (
    AlreadyVoted,
    Appended,
    AppendEntries,
    AppendEntriesReply,
    AppendOutcome,
    Granted,
    InstallSnapshot,
    InstallSnapshotReply,
    LeaderAlive,
    LogBehind,
    Message,
    Mismatch,
    ReadIndex,
    ReadIndexReply,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
    StaleTerm,
    TimeoutNow,
    VoteOutcome,
)

_STALE_REQUEST = "the request has a stale term"
_FORGOTTEN = ", does not count"
"""The suffix for text about a follower that lost its disk and does not count toward a majority.

See ``raft.core.disk_loss``.
"""


def role_name(role: Role) -> str:
    """Return ``follower``, ``pre-candidate`` and so on."""
    return role.name.lower().replace("_", "-")


def entries_text(count: int) -> str:
    """Return ``1 entry`` or ``3 entries``."""
    return "1 entry" if count == 1 else f"{count} entries"


class _Members(Protocol):
    """Any object that lists a cluster's members: a configuration, an event or a reply."""

    @property
    def voters(self) -> tuple[ServerId, ...]: ...
    @property
    def outgoing(self) -> tuple[ServerId, ...]: ...
    @property
    def learners(self) -> tuple[ServerId, ...]: ...


def members_text(members: _Members) -> str:
    """Return ``1 2 3``, a learner as ``4?``, and a joint configuration as ``1 2 3 → 1 2 4``."""
    before = f"{' '.join(map(str, members.outgoing))} → " if members.outgoing else ""
    after = [*map(str, members.voters), *(f"{learner}?" for learner in members.learners)]
    return before + (" ".join(after) or "nobody")


def configuration_text(members: _Members) -> str:
    """Return ``voters S1 S2, learners S3``; a joint one has ``old voters S1 S2, new voters …``."""
    text = f"voters {_named(members.voters)}"
    if members.outgoing:
        text = f"old voters {_named(members.outgoing)}, new {text}"
    return f"{text}, learners {_named(members.learners)}" if members.learners else text


def _named(servers: Iterable[ServerId]) -> str:
    return " ".join(f"S{server}" for server in servers)


def message_line(message: Message) -> str:
    """Return a message as ``S1 → S2  AppendEntries  term 8, after 10/6, +1 entry``.

    ``10/6`` is the entry at index 10, of term 6.
    """
    kind = type(message).__name__
    return f"S{message.src} → S{message.dst}  {kind}  term {message.term}, {_content(message)}"


def vote_refusal(outcome: VoteOutcome, voter: ServerId) -> str:
    """Return why ``voter`` denied its vote, such as ``it voted for S2``; empty if granted."""
    match outcome:
        case Granted():
            return ""
        case AlreadyVoted(candidate):
            return f"it voted for {'itself' if candidate == voter else f'S{candidate}'}"
        case LogBehind(index, term):
            return f"its own log is more up-to-date (ends at {index}/{term})"
        case StaleTerm():
            return _STALE_REQUEST
        case LeaderAlive(None):
            return "it may have heard from a leader before it restarted"
        case LeaderAlive(leader):
            return (
                "it is the leader" if leader == voter else f"it still hears from leader S{leader}"
            )


def _content(message: Message) -> str:
    match message:
        case RequestVote(last_log_index=index, last_log_term=term):
            return _log_end(index, term)
        case RequestPreVote(last_log_index=index, last_log_term=term):
            return f"could it win? {_log_end(index, term)}"
        case RequestVoteReply(outcome=Granted()):
            return "granted"
        case RequestVoteReply(src=voter, outcome=outcome):
            return f"denied: {vote_refusal(outcome, voter)}"
        case RequestPreVoteReply(election_term=term, outcome=Granted()):
            return f"it would vote in term {term}"
        case RequestPreVoteReply(src=voter, election_term=term, outcome=outcome):
            return f"it would not vote in term {term}: {vote_refusal(outcome, voter)}"
        case TimeoutNow():
            return "start an election now"
        case AppendEntries(prev_log_index=index, prev_log_term=term, entries=entries):
            position = f"after {index}/{term}" if index else "from the start"
            content = f"+{entries_text(len(entries))}" if entries else "heartbeat"
            return f"{position}, {content}{', recovered' if message.recovered else ''}"
        case AppendEntriesReply(outcome=outcome):
            return _append_outcome(outcome) + (_FORGOTTEN if message.recovery else "")
        case InstallSnapshot(last_index=index, last_term=term, offset=offset, size=size):
            end = offset + len(message.data)
            chunk = "asks for the offset" if message.asks else f"bytes {offset} to {end} of {size}"
            return f"snapshot up to {index}/{term}, {chunk}"
        case InstallSnapshotReply(last_index=index, next_offset=offset, installed=installed):
            wants = f"needs the snapshot up to {index} from byte {offset}"
            has = f"has the snapshot up to {index}" if installed else wants
            return has + (_FORGOTTEN if message.recovery else "")
        case ReadIndex(context=context):
            return f"asks for the index of read {context}"
        case ReadIndexReply(context=context, index=index):
            return f"read {context} must wait until entry {index} is applied"


def _log_end(index: int, term: int) -> str:
    return f"its log ends at {index}/{term}" if index else "its log is empty"


def _append_outcome(outcome: AppendOutcome) -> str:
    match outcome:
        case Appended(index):
            return f"matches up to {index}"
        case StaleTerm():
            return f"rejected: {_STALE_REQUEST}"
        case Mismatch(prev, 0, first):
            return f"rejected after {prev}: its log ends at {first - 1}"
        case Mismatch(prev, term, first):
            return f"rejected after {prev}: it has term {term} there, from {first} on"


# --- Events ------------------------------------------------------------------------------------

Election = (
    RoleChanged
    | TermChanged
    | VoteCast
    | VoteReceived
    | PreVoteCast
    | PreVoteReceived
    | LeaderChanged
    | TransferChanged
    | PromisesForgotten
)
Replication = (
    EntriesTruncated
    | CommitAdvanced
    | Applied
    | ProgressChanged
    | MessageIgnored
    | ConfigurationChanged
    | LogCompacted
    | SnapshotSent
    | SnapshotInstalled
    | RuleApplied
)


def event_text(event: Election | Replication, server: ServerId) -> str:
    """Describe an event of ``server`` as a phrase that follows its name: ``enters term 4``."""
    return _election(event, server) if isinstance(event, Election) else _replication(event)


def role_text(
    event: RoleChanged, before: Role | None = None, waited: str = "", *, is_joint: bool = False
) -> str:
    """Describe a role change and its reason as a phrase that follows the server's name.

    ``before`` is the previous role and ``waited`` the elapsed election timeout as text, if known.
    If the server's configuration ``is_joint``, it needs two majorities.
    """
    term, reason = event.term, event.reason
    if reason is RoleReason.REPORTED:
        return _reported_role(event, before)
    why = (_JOINT_ROLE_REASONS if is_joint else _ROLE_REASONS).get(reason, "")
    if reason is RoleReason.ELECTION_TIMEOUT:
        again = before in (Role.CANDIDATE, Role.PRE_CANDIDATE)
        lost = "it did not get both majorities" if is_joint else "it got no majority"
        why = lost if again else "it heard from no leader"
        why += f" for {waited}" if waited else ""
    elif reason is RoleReason.HIGHER_TERM:
        why = f"another server is in term {term}"
    elif reason is RoleReason.LEADER_EXISTS:
        why = f"term {term} has a leader"
    match event.role:
        case Role.LEADER:
            return f"wins term {term}"
        case Role.PRE_CANDIDATE:
            return f"asks whether it could win an election in term {term + 1}: {why}"
        case Role.CANDIDATE:
            which = "another" if before is Role.CANDIDATE else "an"
            return f"starts {which} election in term {term}: {why}"
    if reason is RoleReason.STARTED:
        return f"starts as a follower in term {term}"
    return f"{_STEPS_DOWN.get(before, 'becomes a follower')}: {why}"


def _reported_role(event: RoleChanged, before: Role | None) -> str:
    """Describe a role change of which neither the reason nor the legitimacy is known."""
    if event.role is Role.LEADER:
        return f"becomes the leader of term {event.term}"
    if event.role is Role.FOLLOWER and before is Role.LEADER:
        return f"steps down and is a follower in term {event.term}"
    return f"becomes a {role_name(event.role)} in term {event.term}"


_ROLE_REASONS = {
    RoleReason.ASKED: "the user requested it",
    RoleReason.PRE_VOTES_WON: "a majority would vote for it",
    RoleReason.TRANSFER: "leadership is transferred to it",
    RoleReason.QUORUM_LOST: "it lost contact with the majority",
    RoleReason.REMOVED: "it is no longer a voter",
    RoleReason.FORGOTTEN: "it lost its persistent state",
}
_JOINT_ROLE_REASONS = _ROLE_REASONS | {
    RoleReason.PRE_VOTES_WON: "both majorities would vote for it",
    RoleReason.QUORUM_LOST: "it no longer hears from both majorities",
}
_STEPS_DOWN: dict[Role | None, str] = {
    Role.LEADER: "steps down",
    Role.CANDIDATE: "abandons its election",
    Role.PRE_CANDIDATE: "abandons its election",
}


def _election(event: Election, server: ServerId) -> str:
    match event:
        case RoleChanged():
            return role_text(event)
        case TermChanged(term):
            return f"enters term {term}"
        case VoteCast(term, candidate, Granted()):
            return f"votes for S{candidate} in term {term}"
        case VoteCast(term, candidate, outcome):
            why = vote_refusal(outcome, server)
            return f"denies its vote to S{candidate} in term {term}: {why}"
        case VoteReceived(term, voter, Granted()):
            return f"votes for itself in term {term}" if voter == server else _vote("has", voter)
        case VoteReceived(_, voter, outcome):
            return f"{_vote('does not get', voter)}: {vote_refusal(outcome, voter)}"
        case PreVoteCast(term, candidate, Granted()):
            return f"would vote for S{candidate} in term {term}"
        case PreVoteCast(term, candidate, outcome):
            why = vote_refusal(outcome, server)
            return f"would not vote for S{candidate} in term {term}: {why}"
        case PreVoteReceived(term, voter, Granted()):
            own = f"would vote for itself in term {term}"
            return own if voter == server else _vote("would get", voter)
        case PreVoteReceived(_, voter, outcome):
            return f"{_vote('would not get', voter)}: {vote_refusal(outcome, voter)}"
        case LeaderChanged(term, None):
            return f"knows no leader of term {term}"
        case LeaderChanged(term, leader):
            return f"{'leads' if leader == server else f'follows S{leader} in'} term {term}"
        case TransferChanged(None):
            return "stops transferring leadership"
        case TransferChanged(target):
            return f"starts transferring leadership to S{target}"
        case PromisesForgotten(True):
            return "lost its persistent state: it does not vote or count toward a majority"
        case PromisesForgotten():
            return "has recovered: it votes and counts again"


def _vote(verb: str, voter: ServerId) -> str:
    return f"{verb} the vote of S{voter}"


def _replication(event: Replication) -> str:
    match event:
        case EntriesTruncated(index):
            return f"deletes its entries from index {index}: they conflict with the leader's"
        case CommitAdvanced(index):
            return f"commits up to {index}"
        case Applied(index):
            return f"applies up to {index}"
        case ProgressChanged(follower, next_index, match_index, forgotten):
            progress = f"records for S{follower}: nextIndex {next_index}, matchIndex {match_index}"
            return progress + (_FORGOTTEN if forgotten else "")
        case MessageIgnored(src, kind, reason):
            return f"ignores {kind} from S{src}: {reason}"
        case ConfigurationChanged(index):
            which = f"configuration of entry {index}" if index else "initial configuration"
            return f"uses the {which}: {configuration_text(event)}"
        case LogCompacted(index, term, first_index):
            return f"has a snapshot up to {index}/{term}; its log begins at {first_index}"
        case SnapshotSent(follower, index, offset, size):
            return f"sends S{follower} its snapshot up to {index}, from byte {offset} of {size}"
        case SnapshotInstalled(index, term, retained):
            rest = "keeps the entries after it" if retained else "discards its log"
            return f"installs the leader's snapshot up to {index}/{term} and {rest}"
        case RuleApplied(rule, values, result):
            inputs = ", ".join(f"{value.name} = {value.value}" for value in values)
            return f"applies the rule {rule}: {inputs} → {result}"
