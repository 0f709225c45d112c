"""Finds the keys that do what a command does, in the tables of keys, menus and proposals."""

import re
from dataclasses import replace
from itertools import combinations
from typing import NamedTuple

from raftviz.commands.begin import Begin
from raftviz.commands.clients import Get, Put
from raftviz.commands.language import parse, verb
from raftviz.commands.network import Partition
from raftviz.lesson.referee.effects import effects
from raftviz.menus.proposals import proposals
from raftviz.menus.table import OfCluster, OfLink, OfServer, menu_of
from raftviz.model.groups import groups_of
from raftviz.viewer.keys import KEYS, KEYS_BY_NAME
from raftviz.viewer.messages import arrival
from raftviz.viewer.split import PendingSplit

MESSAGE_KEYS = {"deliver": "enter", "drop": "d", "duplicate": "c"}


class Gesture(NamedTuple):
    """Some keys, and the command that they run."""

    keys: list[str]
    command: str


def gestures_for(command, task, state):
    """Return gestures that together have a command's effects; none if it has to be typed."""
    if isinstance(command, Put | Get):
        return _requests(command, task, state)
    if isinstance(command, Begin) and command.settings:  # its effect leaves the settings out
        return []
    view = state.live.view  # with the faults that a step conceals
    missing = set(effects(command, view))
    offers = [*_shortcuts(state), *_menu_items(state), *_on_messages(state)]
    if isinstance(command, Partition):
        offers = [*_splits(state), *offers]

    def effects_of(gesture):
        return effects(parse(gesture.command), view)

    chosen = []
    for gesture in sorted(offers, key=lambda offer: -len(effects_of(offer))):
        if effects_of(gesture) <= missing:
            missing -= effects_of(gesture)
            chosen.append(gesture)
    return [] if missing else chosen


def _requests(request, task, state):
    """Return the proposal that makes the same request of the same server, if there is one."""
    offered = proposals(verb(request), state)
    defaults = [proposal.is_default for proposal in offered]
    if not any(defaults):  # the command line then shows the syntax instead
        return []
    default_row = defaults.index(True)
    for row, proposal in enumerate(offered):
        proposed = parse(proposal.command)
        wanted = _adapted(request, proposed, task) if isinstance(request, Put) else request
        if effects(proposed, state.view) == effects(wanted, state.view):
            downs = ["down"] * ((row - default_row) % len(offered))
            return [Gesture([KEYS_BY_NAME[verb(request)].shown, *downs, "enter"], proposal.command)]
    return []


def _adapted(write, proposed, task):
    """Give a write the proposed key and value, as far as the task's text leaves them open."""
    quoted = " ".join(re.findall(r"`(.+?)`", task))
    named = {word.encode() for word in re.findall(r"\w+", quoted)}
    if {proposed.key, proposed.value} <= named:  # that write has a part of its own in the task
        return write
    key = write.key if write.key in named else proposed.key
    value = write.value if write.value in named else proposed.value
    return replace(write, key=key, value=value)


def _shortcuts(state):
    for server in state.view.servers:
        selecting = replace(state, selection=replace(state.selection, chosen=server))
        for key in KEYS:
            if key.command is not None:
                yield Gesture([str(server), key.keys[0]], key.command(selecting))


def _menu_items(state):
    servers = list(state.view.servers)
    for server in servers:
        yield from _items_of(OfServer(server), ["&", str(server)], state)
    for turns, topic in enumerate(OfCluster, 1):
        yield from _items_of(topic, ["&", str(servers[-1]), *["right"] * turns], state)


def _items_of(topic, opening, state):
    for downs, item in enumerate(menu_of(topic, state).items, 1):
        keys = [*opening, *["down"] * downs, "enter"]
        if isinstance(item.opens, OfLink):
            yield from _items_of(item.opens, keys, state)
        elif len(item.commands) == 1:
            yield Gesture(keys, item.commands[0])


def _on_messages(state):
    flights = sorted(state.pickable, key=lambda flight: (flight.held, arrival(flight)))
    for ups, flight in enumerate(reversed(flights)):
        for name, key in MESSAGE_KEYS.items():
            keys = ["M", "end", *["up"] * ups, key, "escape"]
            yield Gesture(keys, f"{name} #{flight.message_id}")


def _splits(state):
    view = state.view
    groups = groups_of(view)
    preview = PendingSplit(groups) if len(groups) > 1 else PendingSplit.around_leader(view)
    for count in range(len(view.servers)):
        for moved in combinations(view.servers, count):
            split = preview
            for server in moved:
                split = split.moved(server)
            yield Gesture(["%", *map(str, moved), "enter"], split.command)
