"""The requests that the client offers to send, so that the user need not type one."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from raft.core.events import Role
from raftviz.commands.clients import Get, Put
from raftviz.commands.language import Command, try_parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.targets import select
from raftviz.menus.acceptance import is_accepted
from raftviz.model.events import OperationKind
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.picture.content.sides import Side, sides_of
from raftviz.viewer.screen import ScreenState

MAX_DIGITS = 9
"""A longer value is not taken for a counter."""
AS_THE_TASK_SAYS = "as the task says"
WILDCARD = "*"
"""What a task's move has in place of an argument that it leaves open."""


class Proposal(NamedTuple):
    """A complete ``put`` or ``get``, and a remark on where it goes."""

    command: str
    remark: str
    is_default: bool


def proposals(verb: str, state: ScreenState) -> list[Proposal]:
    """Return the proposals for "put" or "get"; none for any other text.

    During a partition, or with several leaders, each leader gets one. If a lesson's task needs
    such a request, the proposals have its key and value, and its server is the default. In
    homework, every server gets one, and the default names none. What a challenge forbids is left
    out, even if that leaves no default.
    """
    return [each for each in _candidates(verb, state) if is_accepted(each.command, state)]


def _candidates(verb: str, state: ScreenState) -> list[Proposal]:
    if verb not in ("put", "get") or state.is_read_only:
        return []
    view = state.view
    if not view.settings.supports.key_value:
        return []
    needed = _needed_by_task(verb, state)
    if needed is not None and _has_own_route(needed):
        return [Proposal(str(needed), AS_THE_TASK_SAYS, is_default=True)]
    request = _next_request(verb, state) if needed is None else replace(needed, server=None)
    plain = Proposal(str(request), "the client finds the leader", is_default=True)
    if state.lesson.leaves_targets_open:
        return [plain, *_to_each_server(request, state)]
    leaders = [server for server in view.servers.values() if server.role is Role.LEADER]
    leaders.sort(key=lambda leader: leader.term)
    sides = sides_of(view)
    named = _named_by_task(verb, state)
    if named is None and (not leaders or len(leaders) == len(sides) == 1):
        return [plain, *_via_follower(request, state)]
    default = named or _default_leader(leaders, state)
    destinations = leaders if default.role is Role.LEADER else [default, *leaders]
    shown_sides = () if ScreenPart.SIDES in state.lesson.hidden or len(sides) == 1 else sides
    return [
        Proposal(
            command=str(replace(request, server=(server.id,))),
            remark=_destination(server, shown_sides),
            is_default=server is default,
        )
        for server in destinations
    ]


def _needed_by_task(verb: str, state: ScreenState) -> Put | Get | None:
    """Return the task's next move, if it is a whole request of this kind."""
    for need in state.prompt.task_needs():
        request = try_parse(need)
        is_whole = WILDCARD not in need
        if isinstance(request, Put | Get) and is_whole and need.startswith(verb):
            return request
    return None


def _has_own_route(request: Put | Get) -> bool:
    """Return whether a request cannot be sent to one server: it follows redirects, or retries."""
    return request.via is not None or (isinstance(request, Put) and request.once)


def _next_request(verb: str, state: ScreenState) -> Put | Get:
    key = _latest_key(state)
    return Put(key, _next_value(key, state)) if verb == "put" else Get(key, None)


def _to_each_server(request: Put | Get, state: ScreenState) -> list[Proposal]:
    return [
        Proposal(str(replace(request, server=(server,))), f"to S{server}", is_default=False)
        for server in state.view.servers
    ]


def _via_follower(request: Put | Get, state: ScreenState) -> list[Proposal]:
    """Return a request that starts at a follower, if possible the selected one. A task has none."""
    view = state.view
    if view.leader is None or state.prompt.task_needs():
        return []
    running = (server.id for server in view.servers.values() if server.process.is_running)
    followers = [server for server in running if server != view.leader]
    if not followers:
        return []
    first = next((server for server in followers if server == state.selection.chosen), followers[0])
    command = str(replace(request, via=(first,)))
    return [Proposal(command, f"the client starts at S{first}, a follower", is_default=False)]


def _named_by_task(verb: str, state: ScreenState) -> ServerView | None:
    """Return the server to which the task's next move sends this kind of request, if any."""
    for need in state.prompt.task_needs():
        words = need.split()
        if words[0] != verb or not words[-1].startswith("@"):
            continue
        probe = try_parse(f"get x {words[-1]}")  # a pattern with wildcards is no command
        if isinstance(probe, Get) and probe.server is not None:
            server = select(probe.server, state.view)
            return None if server is None else state.view.servers.get(server)
    return None


def _default_leader(leaders: list[ServerView], state: ScreenState) -> ServerView:
    """Return the leader that the user selected, or else the one that has waited longest.

    No leader is the default right after a request to it, so that two writes go to different sides.
    """
    last = _last_command(state)
    just_asked = last.server if isinstance(last, Put | Get) else None
    for leader in leaders:
        if leader.id == state.selection.chosen and just_asked != (leader.id,):
            return leader
    last_request = {operation.server: operation.id for operation in state.view.operations}
    return min(leaders, key=lambda leader: last_request.get(leader.id, 0))


def _last_command(state: ScreenState) -> Command | CommandError | None:
    status = state.prompt.last_command
    return None if status is None else status.line.parsed


def _destination(server: ServerView, sides: tuple[Side, ...]) -> str:
    role = f"leader of term {server.term}" if server.role is Role.LEADER else AS_THE_TASK_SAYS
    labels = [side.label for side in sides if server.id in side.servers]
    return ", ".join([f"to S{server.id}", role, *labels])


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
    sent = _last_command(state)  # the view may not have its operation yet
    if isinstance(sent, Put) and sent.key == key:
        values.append(sent.value)
    numbers = [int(value) for value in values if value.isdigit() and len(value) <= MAX_DIGITS]
    return b"%d" % (max(numbers, default=0) + 1)
