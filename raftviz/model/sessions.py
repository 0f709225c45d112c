"""How far the servers' state machines are in the clients' sessions (§8; thesis §6.3)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from raft.core.messages import Entry
from raft.machine.sessions import SessionProgress
from raftviz.model.key_value import session_commands_of
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


def sessions_of(server: ServerView, view: ClusterView) -> Mapping[int, SessionProgress]:
    """Return the progress of each session in a server's state machine, if known.

    Under load, they change too fast to be read.
    """
    is_known = view.settings.supports.key_value and not server.machine.unknown_through
    return server.machine.state.sessions if is_known and not view.load else {}


def newest_session(entries: Iterable[Entry]) -> int:
    """Return the session of the last command that has one; 0 if there is none."""
    sessions = [command.session for entry in entries for command in session_commands_of(entry)]
    return sessions[-1] if sessions else 0


def servers_by_progress(session: int, view: ClusterView) -> dict[SessionProgress, list[ServerView]]:
    """Group the servers that know a session by what they have executed, the furthest first."""
    groups: dict[SessionProgress, list[ServerView]] = {}
    for server in view.servers.values():
        progress = sessions_of(server, view).get(session)
        if progress is not None:
            groups.setdefault(progress, []).append(server)
    furthest_first = sorted(groups, key=lambda progress: (-progress.latest, len(progress.gaps)))
    return {progress: groups[progress] for progress in furthest_first}
