"""Formats events, messages and server state as the lines of a trace."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from raft.core.core import Core
from raft.core.events import (
    CommitAdvanced,
    ConfigurationChanged,
    EntriesAppended,
    EntriesTruncated,
    LogCompacted,
    MessageIgnored,
    PreVoteReceived,
    ProgressChanged,
    PromisesForgotten,
    Role,
    RoleChanged,
    SnapshotInstalled,
    TermChanged,
    TransferChanged,
    VoteCast,
    VoteReceived,
)
from raft.core.membership import Configuration
from raft.core.messages import (
    AppendEntries,
    Entry,
    EntryKind,
    Granted,
    Message,
    RequestVoteReply,
    ServerId,
)
from raft.core.readonly import ReadState
from raft.core.words import configuration_text, event_text, message_line, role_name
from raft.printable import printable
from raft.testing.network import Happening


def full_message_line(message: Message) -> str:
    """Format a message on one line, including the commitIndex that ``message_line`` omits."""
    line = message_line(message)
    return f"{line}, commit {message.leader_commit}" if isinstance(message, AppendEntries) else line


_VOTE = VoteCast | VoteReceived | PreVoteReceived
_SHOWN = (
    RoleChanged
    | TermChanged
    | EntriesTruncated
    | CommitAdvanced
    | ProgressChanged
    | MessageIgnored
    | ConfigurationChanged
    | LogCompacted
    | SnapshotInstalled
    | PromisesForgotten
    | TransferChanged
)


def happening_line(happening: Happening) -> str | None:
    """Format one item of a trace. Return None for an item that has no line."""
    me = f"S{happening.server}"
    match happening.what:
        case message if isinstance(message, Message):
            return full_message_line(message)
        case EntriesAppended(first_index, entries):
            positions = " ".join(
                f"{i}/{entry.term}" for i, entry in enumerate(entries, first_index)
            )
            return f"{me} appends {positions}"
        case ReadState(context, index):
            return f"{me} may answer read {context} from entry {index} on"
        case event if isinstance(event, _SHOWN) or (
            isinstance(event, _VOTE) and isinstance(event.outcome, Granted)
        ):
            return f"{me} {event_text(event, happening.server)}"
    return None


def happening_lines(happenings: Sequence[Happening]) -> list[str]:
    """Format the trace of one step, omitting redundant items.

    Omitted are a term change that a role change implies, a candidate's vote for itself, a vote that
    its reply already shows, a new leader's initial progress, and all but the last progress update
    for each follower.
    """
    roles = {(h.server, h.what.term) for h in happenings if isinstance(h.what, RoleChanged)}
    new_leaders = {
        h.server
        for h in happenings
        if isinstance(h.what, RoleChanged) and h.what.role is Role.LEADER
    }
    voters = {h.server for h in happenings if isinstance(h.what, RequestVoteReply)}
    last_note = {h.what.follower: h.what for h in happenings if isinstance(h.what, ProgressChanged)}
    lines = []
    for happening in happenings:
        match happening.what:
            case ProgressChanged(follower=follower) if happening.what is not last_note[follower]:
                continue
            case TermChanged(term) if (happening.server, term) in roles:
                continue
            case VoteReceived(voter=voter) | PreVoteReceived(voter=voter) if (
                voter == happening.server
            ):
                continue
            case VoteCast() if happening.server in voters:
                continue
            case ProgressChanged(match_index=0) if happening.server in new_leaders:
                continue
        line = happening_line(happening)
        if line is not None:
            lines.append(line)
    return lines


def state_lines(core: Core) -> list[str]:
    """Format a server's state, as listed in Figure 2."""
    log = core.log
    behind = f" behind {log.prev_index}/{log.prev_term}" if log.prev_index else ""
    lines = [
        f"S{core.config.server} {role_name(core.role)}: currentTerm {core.term}, "
        f"votedFor {_server(core.voted_for)}, leader {_server(core.leader)}",
        f"log{behind} {_terms(log.entries(log.first_index, log.last_index))}, "
        f"commitIndex {core.commit_index}, lastApplied {core.last_applied}",
    ]
    if core.has_forgotten:
        lines.append("it has forgotten what it promised: it gives no votes, and does not count")
    elif core.recovering:
        lines.append("it lost entries of its log and does not vote until it has them again")
    if core.configuration_index:
        members = configuration_text(core.configuration)
        lines.append(f"{members}, by entry {core.configuration_index}")
    for peer, progress in core.progress.items():
        lines.append(
            f"S{peer}: nextIndex {progress.next_index}, matchIndex {progress.match_index}, "
            f"{progress.state.value}"
        )
    return lines


def cell(entry: Entry) -> str:
    """Format an entry for a table of logs: its term and its command."""
    if entry.kind is EntryKind.NOOP:
        return f"{entry.term} –"
    if entry.kind is EntryKind.CONFIGURATION:
        return f"{entry.term} {_set(Configuration.decode(entry.data))}"
    return f"{entry.term} {printable(entry.data)}".rstrip()


def _set(configuration: Configuration) -> str:
    """Format a configuration: ``{123}``, ``{123+4}`` with a learner, ``{123→145}`` if joint."""
    parts = (configuration.outgoing, configuration.voters, configuration.learners)
    old, new, learners = ("".join(str(server) for server in part) for part in parts)
    joint, plus = (f"{old}→" if old else ""), (f"+{learners}" if learners else "")
    return f"{{{joint}{new}{plus}}}"


def _server(server: ServerId | None) -> str:
    return "none" if server is None else f"S{server}"


def _terms(entries: Iterable[Entry]) -> str:
    return " ".join(str(entry.term) for entry in entries) or "empty"
