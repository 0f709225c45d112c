"""Resolves the servers that a command selects, by id or by current role."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterator
from typing import assert_never

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.commands.language import Command
from raftviz.commands.syntax.reader import Selector, Servers
from raftviz.commands.syntax.spec import Links
from raftviz.model.link_rules import CLIENT
from raftviz.model.text.servers import listed
from raftviz.model.view import ClusterView


class CommandRefused(Exception):  # noqa: N818 (a normal result, not an error)
    """Raised if a command is refused, which changes nothing. The message says why."""


class ConditionUnmet(CommandRefused):
    """Raised if the condition of an ``expect`` is valid, but does not hold."""


def resolve(servers: Servers, view: ClusterView) -> tuple[ServerId, ...]:
    """Return the selected servers. Raises CommandRefused for an unknown id or a vacant role."""
    if isinstance(servers, Selector):
        found = _selected(servers, view)
        if not found and servers is not Selector.ALL:
            role = "live follower" if servers is Selector.FOLLOWERS else servers.value
            raise CommandRefused(f"there is no {role} at the moment")
        return found
    for server in servers:
        if server not in view.servers and server != CLIENT:
            raise CommandRefused(f"there is no S{server}; the servers are {listed(view.servers)}")
    return tuple(dict.fromkeys(servers))


def select(servers: Servers, view: ClusterView) -> ServerId | None:
    """Return the first selected server, or None if there is none."""
    return next(iter(_selected(servers, view)), None)


def eligible(
    servers: Servers, view: ClusterView, why_not: Callable[[ServerId], str | None]
) -> tuple[ServerId, ...]:
    """Return the selected servers to which a command can be applied.

    ``why_not`` returns the reason why a server is ineligible, or None. Servers selected by id must
    all be eligible; of those selected by role, at least one must be. Otherwise this raises
    CommandRefused with the reasons.
    """
    chosen = resolve(servers, view)
    objections = {server: why_not(server) for server in chosen}
    unfit = [text for text in objections.values() if text is not None]
    if unfit and (not isinstance(servers, Selector) or len(unfit) == len(chosen)):
        raise CommandRefused("; ".join(unfit))
    return tuple(server for server in chosen if objections[server] is None)


def servers_named(command: Command) -> Iterator[ServerId]:
    """Yield every server that a command names by id."""
    values = [getattr(command, field.name) for field in dataclasses.fields(command)]
    for value in values:
        if isinstance(value, Links):
            values += [value.a, value.b]
        elif isinstance(value, tuple):
            values += [part for part in value if isinstance(part, tuple)]
            numbers = (ServerId(part) for part in value if isinstance(part, int))
            yield from (number for number in numbers if number != CLIENT)


def names_vacant_role(command: Command, view: ClusterView) -> bool:
    """Return whether a command selects a role that no server has, as ``kill leader`` may."""
    values = (getattr(command, field.name) for field in dataclasses.fields(command))
    return any(isinstance(value, Selector) and not _selected(value, view) for value in values)


def _selected(servers: Servers, view: ClusterView) -> tuple[ServerId, ...]:
    match servers:
        case Selector.ALL:
            return tuple(view.servers)
        case Selector.LEADER:
            return () if view.leader is None else (view.leader,)
        case Selector.FOLLOWERS:
            return _live_in_roles(view, Role.FOLLOWER)
        case Selector.CANDIDATE:
            return _live_in_roles(view, Role.CANDIDATE, Role.PRE_CANDIDATE)
        case tuple():
            return tuple(server for server in servers if server in view.servers)
        case _:
            assert_never(servers)


def _live_in_roles(view: ClusterView, *roles: Role) -> tuple[ServerId, ...]:
    return tuple(
        server.id
        for server in view.servers.values()
        if server.process.alive and server.role in roles
    )
