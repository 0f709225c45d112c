"""Finds the servers that are still in the lab, although the cluster has removed them (§6)."""

from __future__ import annotations

from raft.core.events import ConfigurationChanged
from raft.core.messages import ServerId
from raftviz.model.server_view import NO_MEMBERS, ServerView
from raftviz.model.view import ClusterView


def is_member(server: ServerId, configuration: ConfigurationChanged) -> bool:
    """Return whether a server is a voter, old or new, or a learner."""
    return server in (*configuration.voters, *configuration.outgoing, *configuration.learners)


def removed_servers(view: ClusterView) -> list[ServerId]:
    """Return the servers that a committed configuration has removed, whether they know it or not.

    A server that is being added is not among them, although no such configuration has it either.
    """
    committed = _committed_configurations(view)
    latest = max(committed, key=lambda configuration: configuration.index, default=NO_MEMBERS)
    if not latest.index:
        return []
    outsiders = (server for server in view.servers.values() if not is_member(server.id, latest))
    return [server.id for server in outsiders if _was_member(server, committed, view)]


def _committed_configurations(view: ClusterView) -> set[ConfigurationChanged]:
    """Return those whose commit the viewer saw, and those that a server knows to be committed."""
    return view.committed_configurations | {
        server.configuration
        for server in view.servers.values()
        if server.configuration.voters and server.configuration.index <= server.last_commit_index
    }


def _was_member(
    server: ServerView, committed: set[ConfigurationChanged], view: ClusterView
) -> bool:
    initial = server.initial_configuration or NO_MEMBERS
    if any(is_member(server.id, configuration) for configuration in (initial, *committed)):
        return True
    # A viewer that attached late knows only the configurations that are in use. Only a member
    # is sent one, so a server that has it, and that no leader is adding, was a member.
    return server.configuration in committed and not is_member(server.id, view.configuration)
