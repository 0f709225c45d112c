"""How far the servers' state machines are in the clients' sessions (§8; thesis §6.3)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from raft.core.messages import Entry
from raftviz.model.key_value import session_commands_of
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


def sessions_of(server: ServerView, view: ClusterView) -> Mapping[int, int]:
    """Return the latest serial number of each session in a server's state machine, if known.

    Under load, they change too fast to be read.
    """
    is_known = view.settings.supports.key_value and not server.machine.unknown_through
    return server.machine.state.sessions if is_known and not view.load else {}


def newest_session(entries: Iterable[Entry]) -> int:
    """Return the session of the last command that has one; 0 if there is none."""
    sessions = [command.session for entry in entries for command in session_commands_of(entry)]
    return sessions[-1] if sessions else 0


def servers_by_serial(session: int, view: ClusterView) -> dict[int, list[ServerView]]:
    """Group the servers that know a session by its latest serial number, the highest first."""
    groups: dict[int, list[ServerView]] = {}
    for server in view.servers.values():
        serial = sessions_of(server, view).get(session)
        if serial is not None:
            groups.setdefault(serial, []).append(server)
    return {serial: groups[serial] for serial in sorted(groups, reverse=True)}
