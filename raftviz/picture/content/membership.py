"""Finds the change of voters that is under way, and names its configurations as §6 does."""

from __future__ import annotations

from raft.core.events import ConfigurationChanged, Role
from raftviz.model.removal import is_member
from raftviz.model.server_view import ServerView
from raftviz.model.tally import C_NEW, C_OLD, C_OLD_NEW
from raftviz.model.text.servers import listed
from raftviz.model.view import ClusterView
from raftviz.model.voter_change import VoterChange


def describe_change(change: VoterChange, view: ClusterView) -> str:
    """Say who is in each configuration, and which servers use it."""
    sentences = [f"{name} is {listed(voters)}." for name, voters in change.voters_by_name.items()]
    names = {server.id: change.name_of(server.configuration) for server in view.servers.values()}
    for name in (C_OLD, C_OLD_NEW, C_NEW):
        users = [server for server, used in names.items() if used == name]
        verb = "uses" if len(users) == 1 else "use"
        if users:
            sentences.append(f"{listed(users)} {verb} {name}.")
    return " ".join(sentences)


def voter_change(view: ClusterView) -> VoterChange | None:
    """Return the latest change of voters, for as long as it shows on any live server.

    It shows while their voters differ, a leader has yet to commit it, or a removed server runs on.
    """
    live = [
        server
        for server in view.servers.values()
        if server.process.alive and server.configuration.voters
    ]
    if not any(server.configuration.index for server in live):
        return None
    in_use = [server.configuration for server in live] + _last_committed_by_leaders(live)
    in_use.sort(key=lambda configuration: -configuration.index)
    newest = in_use[0]
    for configuration in in_use:
        halves = configuration.outgoing, configuration.voters
        if configuration.outgoing and newest.voters in halves:
            return VoterChange.of_joint(configuration)
        if configuration.voters != newest.voters:
            return VoterChange(old=configuration.voters, new=newest.voters)
    if any(server.configuration == newest and not is_member(server.id, newest) for server in live):
        return VoterChange(old=(), new=newest.voters)
    return None


def _last_committed_by_leaders(servers: list[ServerView]) -> list[ConfigurationChanged]:
    """Return the configuration by which each leader last committed, which may precede its own."""
    commits = (server.last_commit for server in servers if server.role is Role.LEADER)
    return [commit.configuration for commit in commits if commit is not None]


def is_deposed(server: ServerView) -> bool:
    """Return whether a server's current term ended its leadership, and has no known leader yet."""
    return server.deposed_by == server.term and server.leader is None


def has_stepped_down(server: ServerView) -> bool:
    """Return whether a follower's last act as leader was to commit without having a vote (§6)."""
    return server.role is Role.FOLLOWER and server.has_committed_own_removal
