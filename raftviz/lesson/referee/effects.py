"""Reduces a command to its effects, so that different ways of doing one thing compare equal.

An effect is itself a command, on a single server, link or message, such as ``kill 1`` or
``cut 1 -> 2``. While S1 leads, ``kill leader`` and ``kill 1`` have the same effect, and so have
``isolate 1`` and ``cut 1 all``.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import astuple, replace
from itertools import permutations, product
from typing import Any

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.commands import language as cmd
from raftviz.commands.begin import Begin
from raftviz.commands.clients import Cas, Delete, Get, Put
from raftviz.commands.hosts import Power
from raftviz.commands.members import Members
from raftviz.commands.messages import Numbered, OnMessages, Release
from raftviz.commands.network import Bridge, Cut, Heal, Isolate, Partition, Ring
from raftviz.commands.servers import Kill, Pause, Restart, Resume, Stop, Timeout
from raftviz.commands.syntax.reader import CommandError, Selector
from raftviz.commands.syntax.spec import Links, OnServers
from raftviz.commands.targets import CommandRefused, resolve
from raftviz.commands.time import Fire
from raftviz.commands.traits import Purpose
from raftviz.model.link_rules import LinkId
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView, LinkView

Effect = cmd.Command

_APPLIES: dict[type, Callable[[ServerView], bool]] = {
    Restart: lambda server: not server.process.alive,
    Resume: lambda server: server.process.paused,
    Pause: lambda server: server.process.is_running,
    Timeout: lambda server: server.process.is_running and server.role is not Role.LEADER,
    Kill: lambda server: server.process.alive,
    Stop: lambda server: server.process.alive,
    Power: lambda server: server.process.alive,
}
"""For each command, the servers on which it acts when a role such as ``all`` selects them."""


def as_action(command: cmd.Command | CommandError) -> cmd.Command | None:
    """Return the result of ``try_parse`` if it changes the cluster or sends it a request."""
    if isinstance(command, CommandError):
        return None
    return command if command.traits.purpose in (Purpose.CHANGE, Purpose.READ) else None


def parse_action(text: str) -> cmd.Command | None:
    """Return the command if it changes the cluster; None if it is invalid or does not."""
    return as_action(cmd.try_parse(text))


def is_on_link(effect: Effect) -> bool:
    """Return whether an effect is on a link or its messages, rather than on a server."""
    return isinstance(effect, OnMessages) or hasattr(effect, "links")


def effects(command: cmd.Command, view: ClusterView) -> frozenset[Effect]:
    """Return the effects that a command would have on this cluster; there is at least one.

    An effect is the command narrowed to one server, link or message, so that different ways of
    doing one thing, such as ``kill leader`` and ``kill 1``, compare equal.
    """
    try:
        return frozenset(_effects(command, view)) or frozenset({command})
    except CommandRefused:
        return frozenset({command})


def _effects(command: cmd.Command, view: ClusterView) -> Iterable[Effect]:
    """Split a command into commands on one server, link or message each (its effects).

    Equivalent commands get the same form: ``isolate`` becomes cuts, and ``fire`` on a follower
    ``timeout``. Return nothing if the command is its own only effect.
    """
    match command:
        case Begin():
            return [Begin()]
        case Put(once=True) | Cas(once=True):
            return []
        case Members(voters):
            return [replace(command, voters=tuple(sorted(resolve(voters, view))))]
        case Put() | Get() | Delete() | Cas() if command.server is None and command.via is None:
            return _each(command, "server", resolve(Selector.LEADER, view))
        case Fire(servers):
            chosen = resolve(servers, view)
            return [
                Fire((server_id,)) if server_id == view.leader else Timeout((server_id,))
                for server_id in chosen
            ]
        case Isolate() | Partition() | Bridge():
            return _cuts(command, view)
        case OnMessages():
            return [replace(command, messages=selection) for selection in _messages(command, view)]
        case OnServers(servers=Selector() as role) if type(command) in _APPLIES:
            applies = _APPLIES[type(command)]
            fit = [
                server_id for server_id in resolve(role, view) if applies(view.servers[server_id])
            ]
            return _each(command, "servers", fit)
    if isinstance(links := getattr(command, "links", None), Links):
        return _on_links(command, links, view)
    for field in ("servers", "server", "old"):
        selected = getattr(command, field, None)
        if isinstance(selected, tuple | Selector) and not isinstance(command, Ring):
            return _each(command, field, resolve(selected, view))
    return []


def _each(command: Any, field: str, servers: Iterable[ServerId]) -> list[Effect]:
    """Return a copy of the command for each server, with that server in ``field``."""
    return [replace(command, **{field: (server,)}) for server in servers]


def _pairs(links: Links, view: ClusterView) -> set[LinkId]:
    """Return the source and the destination of each selected link."""
    pairs = {(a, b) for a, b in product(resolve(links.a, view), resolve(links.b, view)) if a != b}
    return pairs | {(b, a) for a, b in pairs if links.both_ways}


def _on_links(command: Any, links: Links, view: ClusterView) -> list[Effect]:
    """Return a copy of the command for each direction of each selected link."""
    pairs = _pairs(links, view)
    if isinstance(command, Heal):  # healing a link without a fault has no effect
        healthy = LinkView(*astuple(view.settings.latency))
        pairs = {pair for pair in pairs if view.links.get(pair, healthy) != healthy} or pairs
    return [replace(command, links=_one_way(a, b, links.kind)) for a, b in pairs]


def _one_way(src: ServerId, dst: ServerId, kind: str = "") -> Links:
    """Select one direction of one link, for all messages or those of one ``kind``."""
    return Links((src,), (dst,), both_ways=False, kind=kind)


def _cuts(command: Isolate | Partition | Bridge, view: ClusterView) -> list[Effect]:
    """Return a cut of each link that leads from one of the command's groups to another."""
    return [
        Cut(_one_way(src, dst))
        for sources, destinations in permutations(_groups(command, view), 2)
        for src, dst in product(sources, destinations)
    ]


def _groups(command: Isolate | Partition | Bridge, view: ClusterView) -> list[tuple[ServerId, ...]]:
    """Return the groups of servers that a command separates from each other."""
    if isinstance(command, Bridge):  # the other servers reach both groups
        return [resolve(command.side, view), resolve(command.other_side, view)]
    groups: list[tuple[ServerId, ...]]
    if isinstance(command, Isolate):
        groups = [(server_id,) for server_id in resolve(command.servers, view)]
    else:
        groups = [resolve(group, view) for group in command.groups]
    named = {server_id for group in groups for server_id in group}
    return [*groups, tuple(server_id for server_id in view.servers if server_id not in named)]


def _messages(command: OnMessages, view: ClusterView) -> Iterator[Links]:
    """Yield the type and the link of each message in flight on which a command acts."""
    selected = command.messages
    pairs = _pairs(selected, view) if isinstance(selected, Links) else set()
    for number, flight in view.flights.items():
        if isinstance(command, Release) and not flight.held:
            continue
        kind = type(flight.message).__name__
        if isinstance(selected, Numbered):
            is_selected = number in selected.numbers
        else:
            is_selected = (flight.src, flight.dst) in pairs and selected.kind in ("", kind)
        if is_selected:
            yield _one_way(flight.src, flight.dst, kind)
