"""The requests that the client offers to send, so that the user need not type one."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from raft.core.events import Role
from raftviz.commands.clients import Get, Put
from raftviz.commands.language import try_parse
from raftviz.model.events import OperationKind
from raftviz.model.server_view import ServerView
from raftviz.tui.scene.sides import Side, sides_of
from raftviz.tui.state.parts.lesson import Withheld
from raftviz.tui.state.screen import ScreenState

MAX_DIGITS = 9
"""A longer value is not taken for a counter."""


class Proposal(NamedTuple):
    """A complete ``put`` or ``get``, and a remark on where it goes."""

    command: str
    remark: str
    is_default: bool


def proposals(verb: str, state: ScreenState) -> list[Proposal]:
    """Return the proposals for "put" or "get"; none for any other text.

    During a partition, or with several leaders, each leader gets one. The default is the leader
    that has waited longest for a request, so that two writes go to different sides.
    """
    if verb not in ("put", "get") or state.is_read_only:
        return []
    view = state.view
    key = _latest_key(state)
    request = Put(key, _next_value(key, state)) if verb == "put" else Get(key, None)
    leaders = [server for server in view.servers.values() if server.role is Role.LEADER]
    leaders.sort(key=lambda leader: leader.term)
    sides = sides_of(view)
    if not leaders or len(leaders) == len(sides) == 1:
        return [Proposal(str(request), "the client finds the leader", is_default=True)]
    last_request = {operation.server: operation.id for operation in view.operations}
    default = min(leaders, key=lambda leader: last_request.get(leader.id, 0))
    shown_sides = () if Withheld.SIDES in state.lesson.hidden or len(sides) == 1 else sides
    return [
        Proposal(
            command=str(replace(request, server=(leader.id,))),
            remark=_destination(leader, shown_sides),
            is_default=leader is default,
        )
        for leader in leaders
    ]


def _destination(leader: ServerView, sides: tuple[Side, ...]) -> str:
    labels = [side.label for side in sides if leader.id in side.servers]
    return ", ".join([f"to S{leader.id}", f"leader of term {leader.term}", *labels])


def _latest_key(state: ScreenState) -> bytes:
    """Return the key that was written last, unless a load writes its own keys."""
    view = state.view
    written = [
        operation.key for operation in view.operations if operation.kind is OperationKind.PUT
    ]
    if written and not view.load:
        return written[-1]
    return b"x" if view.settings.supports.text_keys else b"1"


def _next_value(key: bytes, state: ScreenState) -> bytes:
    """Return a number above those that were written to the key, or are about to be."""
    view = state.view
    values = [operation.value for operation in view.operations if operation.key == key]
    values += [server.machine.kv.get(key, b"") for server in view.servers.values()]
    if state.prompt.last_command is not None:  # the view may not have its operation yet
        sent = try_parse(state.prompt.last_command.text)
        if isinstance(sent, Put) and sent.key == key:
            values.append(sent.value)
    numbers = [int(value) for value in values if value.isdigit() and len(value) <= MAX_DIGITS]
    return b"%d" % (max(numbers, default=0) + 1)
