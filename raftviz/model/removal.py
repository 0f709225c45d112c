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
    if not view.committed_configurations:
        return []
    latest = max(view.committed_configurations, key=lambda configuration: configuration.index)
    outsiders = (server for server in view.servers.values() if not is_member(server.id, latest))
    return [server.id for server in outsiders if _was_member(server, view)]


def _was_member(server: ServerView, view: ClusterView) -> bool:
    committed = view.committed_configurations
    initial = server.initial_configuration or NO_MEMBERS
    if any(is_member(server.id, configuration) for configuration in (initial, *committed)):
        return True
    # A viewer that attached late knows only the configurations that are in use. Only a member
    # is sent one, so a server that has it, and that no leader is adding, was a member.
    return server.configuration in committed and not is_member(server.id, view.configuration)
