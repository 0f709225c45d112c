"""Finds the safety properties that a run has left unchecked, because reports were missing.

The built-in servers report everything, so their properties count as checked even in a short run. A
program may omit any field, and an omitted log looks like an empty one. So a property counts as
checked for a program only once it has reported what that property is about.
"""

from __future__ import annotations

import enum
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.server_view import ServerView
from raftviz.model.text.servers import listed
from raftviz.model.view import ClusterView


class Missing(enum.Enum):
    """What the checkers have not seen. The value says so, with a place for the servers."""

    STATE = "{who} reports no state"
    ELECTIONS = "{who} has reported no election"
    TERMS = "{who} has reported no term"
    CERTAIN_LOGS = "the logs are guesses, and not checked"
    LOGS = "{who} has reported no log entry"
    COMMITS = "{who} has reported no commit"
    EVENTS = "the lab has lost events of {who}"


_ABOUT_LOGS = frozenset(SafetyProperty) - {SafetyProperty.ELECTION_SAFETY}
_UNCHECKED_WITHOUT: dict[Missing, frozenset[SafetyProperty]] = {
    Missing.STATE: frozenset(SafetyProperty),
    Missing.ELECTIONS: frozenset(
        (
            SafetyProperty.ELECTION_SAFETY,
            SafetyProperty.LEADER_APPEND_ONLY,
            SafetyProperty.LEADER_COMPLETENESS,
        )
    ),
    Missing.TERMS: frozenset((SafetyProperty.ELECTION_SAFETY, SafetyProperty.LEADER_COMPLETENESS)),
    Missing.CERTAIN_LOGS: _ABOUT_LOGS,
    Missing.LOGS: _ABOUT_LOGS,
    Missing.COMMITS: frozenset(
        (SafetyProperty.LEADER_COMPLETENESS, SafetyProperty.STATE_MACHINE_SAFETY)
    ),
    Missing.EVENTS: frozenset(SafetyProperty),
}


class Gap(NamedTuple):
    """A reason why some safety properties were not checked."""

    missing: Missing
    servers: tuple[ServerId, ...] = ()
    """The servers whose reports are missing; empty if those are all servers of a program."""

    @property
    def properties(self) -> frozenset[SafetyProperty]:
        return _UNCHECKED_WITHOUT[self.missing]

    @property
    def reason(self) -> str:
        who = "the program"
        if self.missing is Missing.EVENTS:
            who = listed(self.servers)
        elif self.servers:
            who += f" of {listed(self.servers)}"
        return self.missing.value.format(who=who)


def gaps_in(view: ClusterView) -> list[Gap]:
    """Return what a cluster's checks have lacked so far, the most basic first."""
    if guessed := [server for server in view.servers.values() if server.is_guessed]:
        return [_gap(Missing.STATE, guessed, view)]
    gaps = list(_unreported_fields(view))
    if view.lost_events:
        gaps.insert(0, Gap(Missing.EVENTS, tuple(sorted(view.lost_events))))
    return gaps


def _unreported_fields(view: ClusterView) -> Iterator[Gap]:
    programs = _servers_by_program(view)
    if programs and not _has_election(view):
        yield Gap(Missing.ELECTIONS)
    elif silent := _of_programs_without(_has_term, programs):
        yield _gap(Missing.TERMS, silent, view)
    if view.has_guessed_logs:
        yield Gap(Missing.CERTAIN_LOGS)
    elif silent := _of_programs_without(_has_entry, programs):
        yield _gap(Missing.LOGS, silent, view)
    elif silent := _of_programs_without(_has_commit, programs):
        yield _gap(Missing.COMMITS, silent, view)


def _gap(missing: Missing, servers: list[ServerView], view: ClusterView) -> Gap:
    if len(servers) == len(view.servers):
        return Gap(missing)
    return Gap(missing, tuple(sorted(server.id for server in servers)))


def _servers_by_program(view: ClusterView) -> list[list[ServerView]]:
    """Group the servers that are not built in by the command that runs them."""
    commands = {program.server: program.command for program in view.settings.programs}
    for_all = commands.get(ServerId(0), "")
    groups: dict[str, list[ServerView]] = defaultdict(list)
    for server in view.servers.values():
        command = commands.get(server.id, for_all)
        if command or not view.settings.supports.full_state:
            groups[command].append(server)
    return list(groups.values())


def _of_programs_without(
    has_reported: Callable[[ServerView], bool], programs: list[list[ServerView]]
) -> list[ServerView]:
    """Return the servers of each program of which no server has reported something."""
    silent = [servers for servers in programs if not any(map(has_reported, servers))]
    return [server for servers in silent for server in servers]


def _has_election(view: ClusterView) -> bool:
    roles = {server.role for server in view.servers.values()}
    return view.journal.win_count > 0 or bool(roles - {Role.FOLLOWER})


def _has_term(server: ServerView) -> bool:
    return server.term > 0


def _has_entry(server: ServerView) -> bool:
    return server.log.last_term > 0  # an entry of term 0 is a placeholder


def _has_commit(server: ServerView) -> bool:
    return server.commit_index > 0 or server.commit_index_at_exit > 0
