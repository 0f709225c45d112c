"""Turns a program's ``state`` messages into the events that a built-in server reports."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from difflib import get_close_matches
from itertools import takewhile
from typing import Any, NamedTuple

from raft.core import events as core
from raft.core.events import CoreEvent, Role
from raft.core.messages import Entry, Granted, Index, ServerId, Term
from raft.printable import printable
from raftviz.lab.maelstrom.lines import OutputLine, is_count, is_time
from raftviz.model.maelstrom import changed_index, reported_entry

_ROLES = {"follower": Role.FOLLOWER, "candidate": Role.CANDIDATE, "leader": Role.LEADER}
_ENVELOPE = ("type", "msg_id", "in_reply_to")
_SNAPSHOT = ("snapshot_index", "snapshot_term")
_DEADLINE = 'seconds or "unknown"'
_FIELDS = frozenset(
    ("role", "term", "voted_for", "leader", "votes", "from", "log", "commit", "applied")
) | {"election_at", *_SNAPSHOT, *_ENVELOPE}
_OTHER_NAMES = {
    "state": "role",
    "current_term": "term",
    "leader_id": "leader",
    "commit_index": "commit",
    "last_applied": "applied",
    "last_included_index": "snapshot_index",
    "last_included_term": "snapshot_term",
}
"""The usual names that differ from those of the fields."""

MAX_VARIABLES, MAX_NAME, MAX_VALUE = 32, 40, 200
"""The limits on a program's own variables: their number, and the characters that are kept."""


@dataclass(frozen=True, slots=True)
class ReportedState:
    """The state that a program has reported. The defaults are the state of a new server."""

    role: Role = Role.FOLLOWER
    term: Term = Term(0)
    voted_for: ServerId | None = None
    leader: ServerId | None = None
    votes: tuple[ServerId, ...] = ()
    snapshot_index: Index = Index(0)
    snapshot_term: Term = Term(0)
    log: tuple[Entry, ...] = ()
    """The entries after ``snapshot_index``."""
    commit: Index = Index(0)
    applied: Index | None = None
    election_at: float | None = None
    """The deadline of the election timer, if the program has stated one."""
    polls: bool = False
    """Whether the program polls its election timer, and so cannot state a deadline."""
    variables: Mapping[str, str] = field(default_factory=dict)
    """The program's own variables, as text."""
    named: frozenset[str] = field(default=frozenset(), compare=False)
    """The standard fields that this process has reported."""

    @property
    def last_index(self) -> Index:
        return Index(self.snapshot_index + len(self.log))

    @property
    def last_applied(self) -> Index:
        """The reported lastApplied, or else the last committed index that the log has."""
        return Index(min(self.commit, self.last_index)) if self.applied is None else self.applied

    def persistent(self) -> ReportedState:
        """Return the part of the state that must survive a restart (Figure 2)."""
        kept = ("term", "voted_for", "log", *_SNAPSHOT)
        return ReportedState(**{name: getattr(self, name) for name in kept})

    def with_log_of(self, other: ReportedState) -> ReportedState:
        """Return this state with the log, snapshot, commitIndex and lastApplied of another."""
        taken = ("log", "commit", "applied", *_SNAPSHOT)
        return replace(self, **{name: getattr(other, name) for name in taken})

    def reaches(self, index: Index, term: Term) -> bool:
        """Return whether the snapshot or an entry of the log has this index and term."""
        if self.snapshot_index < index <= self.last_index:
            return self.log[index - self.snapshot_index - 1].term == term
        return (index, term) == (self.snapshot_index, self.snapshot_term)

    def log_after(self, index: Index, term: Term) -> tuple[Entry, ...]:
        """Return the entries that remain after a snapshot with this index and term (Figure 13)."""
        return self.log[index - self.snapshot_index :] if self.reaches(index, term) else ()

    def updated(self, line: OutputLine, servers: Mapping[str, ServerId]) -> ReportedState:
        """Apply a ``state`` message. ``servers`` maps node ids. Raises MisbehavedError."""
        state = self._with_snapshot(line)  # first, because it moves the start of the log
        named = self.named | (_FIELDS & line.body.keys())
        changes: dict[str, Any] = {"commit": self.commit, "named": named}
        if own := [name for name in line.body if name not in _FIELDS]:
            changes["variables"] = self._with_variables(line, own, named)
        for name, value in line.body.items():
            try:
                changes |= state._read(name, value, line.body, servers)
            except _ExpectedError as expected:
                found = printable(json.dumps(value), 40)
                problem = f'"{printable(name, 40)}" of state is {found}, expected {expected}'
                raise line.error(problem) from None
        changes["commit"] = max(changes["commit"], state.snapshot_index)  # it is committed (§7)
        return replace(state, **changes)

    def _with_snapshot(self, line: OutputLine) -> ReportedState:
        """Apply the snapshot that a message reports, if any. Raises MisbehavedError."""
        if line.body.keys().isdisjoint(_SNAPSHOT):
            return self
        index = line.body.get("snapshot_index", self.snapshot_index)
        term = line.body.get("snapshot_term", self.snapshot_term)
        if not (is_count(index) and is_count(term)) or (index and not term):
            raise line.error("snapshot_index and snapshot_term must name an entry, or be 0")
        log = self.log_after(index, term)
        return replace(self, snapshot_index=index, snapshot_term=term, log=log)

    def _with_variables(
        self, line: OutputLine, names: list[str], named: frozenset[str]
    ) -> dict[str, str]:
        """Return the program's own variables, with those in ``names`` read from ``line``.

        Raises MisbehavedError for a new name that resembles a standard field which the program
        has never reported, because it is probably misspelt. ``named`` lists the reported fields.
        """
        variables = dict(self.variables)
        for name in names:
            shown = printable(name, MAX_NAME)
            if shown not in variables and (meant := _field_like(shown)) and meant not in named:
                advice = "rename it, or also report that field"
                raise line.error(f'state has "{shown}" but has never had "{meant}"; {advice}')
            value = line.body[name]
            text = value if type(value) is str else json.dumps(value, ensure_ascii=False)
            variables[shown] = printable(text, MAX_VALUE)
            if len(variables) > MAX_VARIABLES:
                raise line.error(f"state has over {MAX_VARIABLES} variables of the program's own")
        return variables

    def _read(
        self, name: str, value: Any, body: Mapping[str, Any], servers: Mapping[str, ServerId]
    ) -> dict[str, Any]:
        """Return the changes that one field of a message makes. Raises _ExpectedError."""
        match name:
            case "role":
                return {name: _one_of(_ROLES, value.lower() if type(value) is str else value)}
            case "term" | "commit" | "applied":
                return {name: _checked(value, is_count, "a whole number from 0")}
            case "voted_for" | "leader":
                return {name: None if value in (None, "") else _one_of(servers, value)}
            case "votes":
                voters = _checked(value or [], _is_list, "a list of node ids")
                return {name: tuple(sorted({_one_of(servers, voter) for voter in voters}))}
            case "election_at" if value == "unknown":
                return {name: None, "polls": True}
            case "election_at":
                deadline = None if value is None else _checked(value, is_time, _DEADLINE)
                return {name: deadline, "polls": False}
            case "from":
                last = self.last_index + 1
                if not (is_count(value) and 1 <= value <= last):
                    raise _ExpectedError(f"an index from 1 to {last}")
            case "log":
                first = body.get("from", self.snapshot_index + 1)
                if is_count(first):  # otherwise the field "from" reports the error
                    kept = first - 1 - self.snapshot_index  # negative if it starts in the snapshot
                    return {name: self.log[: max(kept, 0)] + _entries(value)[max(-kept, 0) :]}
        return {}


def _field_like(name: str) -> str | None:
    """Return the standard field of which ``name`` may be a misspelling. A path is none."""
    if "." in name:
        return None
    fields = {known: known for known in sorted(_FIELDS.difference(_ENVELOPE))} | _OTHER_NAMES
    return next((fields[match] for match in get_close_matches(name.lower(), fields, 1, 0.75)), None)


class _ExpectedError(Exception):
    """A field has an invalid value. The message describes the valid ones."""


def _checked(value: Any, is_valid: Callable[[Any], bool], expected: str) -> Any:
    if not is_valid(value):
        raise _ExpectedError(expected)
    return value


def _one_of(choices: Mapping[str, Any], value: object) -> Any:
    if type(value) is not str or value not in choices:
        raise _ExpectedError(f"one of {', '.join(choices)}")
    return choices[value]


def _is_list(value: object) -> bool:
    return type(value) is list


def _entries(log: Any) -> tuple[Entry, ...]:
    expected = 'a list of entries such as {"term": 1, "op": …}'
    entries = _checked(log or [], _is_list, expected)
    if not all(type(entry) is dict and is_count(entry.get("term")) for entry in entries):
        raise _ExpectedError(expected)
    return tuple(reported_entry(entry["term"], entry.get("op")) for entry in entries)


def has_events(old: ReportedState, new: ReportedState) -> bool:
    """Return whether events can express a change.

    No event withdraws a vote, changes an entry, or returns to an earlier snapshot.
    """
    withdraws_vote = old.voted_for and not new.voted_for and new.term == old.term
    if withdraws_vote or new.snapshot_index < old.snapshot_index:
        return False
    kept = old.log_after(new.snapshot_index, new.snapshot_term)
    return kept is new.log or changed_index(kept, 1, new.log, 1) is None


class _LogChange(NamedTuple):
    """A server's log in two consecutive reports, aligned so that both follow the same index."""

    installed: tuple[CoreEvent, ...]
    """The installation of a snapshot that replaced the old log, if there was one."""
    start: Index
    """The index that ``before`` and ``after`` follow."""
    commit: Index
    """The commit index before the change, or that of the installed snapshot."""
    before: tuple[Entry, ...]
    after: tuple[Entry, ...]
    """The new log, including the entries that the server has compacted since the old report."""


def _log_change(old: ReportedState, new: ReportedState) -> _LogChange:
    """Align two logs. A snapshot of entries that the old log lacks replaces that log."""
    if old.reaches(new.snapshot_index, new.snapshot_term):
        compacted = old.log[: new.snapshot_index - old.snapshot_index]
        return _LogChange((), old.snapshot_index, old.commit, old.log, after=compacted + new.log)
    index = new.snapshot_index
    installed = core.SnapshotInstalled(index, new.snapshot_term, retained=False)
    return _LogChange((installed,), start=index, commit=index, before=(), after=new.log)


def changes(old: ReportedState, new: ReportedState) -> Iterator[CoreEvent]:
    """Yield the events that lead from one state to the next.

    One report may cover several steps. The events come in an order in which a correct server could
    have taken them, so that no checker sees a violation in a state that never existed.
    """
    is_new_term = new.term != old.term
    if is_new_term:
        yield core.TermChanged(new.term)
    has_new_role = new.role is not old.role or (is_new_term and new.role is not Role.FOLLOWER)
    log = _log_change(old, new)
    if has_new_role and new.role is Role.LEADER:
        # A leader has the entries of earlier terms before it wins, and appends its own afterwards.
        entries = _before_term(log.after, new.term)
        if old.role is Role.LEADER:
            yield _role_changed(Role.CANDIDATE, new.term)
        yield from log.installed
        yield from _log_changes(log.start, log.before, entries)
        yield from _votes(old, new)
        yield _role_changed(Role.LEADER, new.term)
    else:
        entries = log.before
        if has_new_role:
            yield _role_changed(new.role, new.term)
        yield from log.installed
        yield from _votes(old, new)
    if new.leader != old.leader:
        yield core.LeaderChanged(new.term, new.leader)
    yield from _log_changes(log.start, entries, log.after)
    if new.commit != log.commit:
        yield core.CommitAdvanced(new.commit)
    if new.last_applied != old.last_applied:
        yield core.Applied(new.last_applied)
    if new.snapshot_index > log.start:
        first_kept = Index(new.snapshot_index + 1)
        yield core.LogCompacted(new.snapshot_index, new.snapshot_term, first_kept)


def _role_changed(role: Role, term: Term) -> CoreEvent:
    return core.RoleChanged(role, term, core.RoleReason.REPORTED)


def _before_term(entries: tuple[Entry, ...], term: Term) -> tuple[Entry, ...]:
    """Return the entries that precede the first one of ``term``."""
    return tuple(takewhile(lambda entry: entry.term != term, entries))


def _votes(old: ReportedState, new: ReportedState) -> Iterator[CoreEvent]:
    is_same_term = new.term == old.term
    if new.voted_for is not None and not (is_same_term and new.voted_for == old.voted_for):
        yield core.VoteCast(new.term, new.voted_for, Granted())
    for voter in new.votes if new.role is not Role.FOLLOWER else ():
        if not (is_same_term and voter in old.votes):
            yield core.VoteReceived(new.term, voter, Granted())


def _log_changes(start: int, old: tuple[Entry, ...], new: tuple[Entry, ...]) -> Iterator[CoreEvent]:
    """Yield the events between two logs that both follow the index ``start``."""
    if old is new:
        return
    common = len(old)
    if new[:common] != old:
        pairs = enumerate(zip(old, new, strict=False))
        common = next((at for at, (entry, other) in pairs if entry != other), len(new))
        yield core.EntriesTruncated(Index(start + common + 1))
    if len(new) > common:
        yield core.EntriesAppended(Index(start + common + 1), new[common:])
