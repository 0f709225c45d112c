"""What the picture says of state machines. Equal states are said once, so a difference shows."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from raft.core.messages import EntryKind
from raft.machine.kv import Get
from raftviz.model.key_value import command_text, commands_of
from raftviz.model.screen_parts import LogMark, PictureOption, ScreenPart
from raftviz.model.server.log import LogChange
from raftviz.model.server_view import ServerView
from raftviz.picture.content.entries import ranges
from raftviz.style.widths import width_of
from raftviz.viewer.screen import ScreenState

_MAX_OWNERS_WIDTH = len("S1,3,5,7,9")
EMPTY = "empty"
RECENT_ENTRIES = 8
"""The most applied entries that are searched for the keys that were written last."""


def is_fresh(change: LogChange | None, server: ServerView, state: ScreenState) -> bool:
    """Return whether a change to a server's log or state machine is still highlighted.

    It is for a heartbeat interval or for the network's delay, whichever is longer. A script may
    play many terms without advancing time, so a new term also ends the highlight.
    """
    if change is None or not server.process.alive or change.term != server.term:
        return False
    settings = state.view.settings
    return state.virtual - change.at < max(settings.heartbeat_interval, settings.delay)


def cites_machines(state: ScreenState) -> bool:
    """Return whether a step lists the state machines among its marks, so its text needs them."""
    return state.lesson.has_chosen_marks and state.shows_mark(LogMark.STATE)


def shows_machines(state: ScreenState) -> bool:
    """Return whether the logs show the state machines, once any holds a value or a session.

    Under load, they change too fast to be read. A step that cites them also shows that they lack
    what is committed, as after a restart.
    """
    are_on_cards = PictureOption.RESULTS_ON_CARDS in state.lesson.options
    if ScreenPart.STATE in state.lesson.hidden or are_on_cards or state.view.load:
        return False
    if cites_machines(state) and state.shown.committed.last:
        return True
    machines = (server.machine for server in state.view.servers.values())
    return any(
        machine.kv or machine.unknown_through or machine.not_compared or machine.state.sessions
        for machine in machines
    )


def equal_states(state: ScreenState) -> list[tuple[ServerView, ...]]:
    """Group the running servers by their state machines. The furthest applied state comes first."""
    groups: list[list[ServerView]] = []
    for server in state.view.servers.values():
        if not server.process.alive:
            continue
        equal = next((group for group in groups if _has_same_state(group[0], server)), None)
        if equal is None:
            groups.append([server])
        else:
            equal.append(server)
    groups.sort(key=lambda group: -group[0].machine.last_applied)
    return [tuple(group) for group in groups]


def _is_unknown(server: ServerView) -> bool:
    """Return whether a server's program reports no state, or the viewer missed applied entries."""
    return server.is_guessed or bool(server.machine.unknown_through)


def _has_same_state(server: ServerView, other: ServerView) -> bool:
    if _is_unknown(server) or _is_unknown(other):
        return _is_unknown(server) and _is_unknown(other)
    if server.machine.not_compared or other.machine.not_compared:
        return bool(server.machine.not_compared and other.machine.not_compared)
    return server.machine.kv == other.machine.kv


def owners_of(state: ScreenState, servers: Sequence[ServerView]) -> str:
    """Name some servers as ``all``, as ``S1–3,5`` or, if that is long, by their number."""
    example = state.lesson.example
    if len(servers) == len(state.view.servers):
        return "all"
    if example.labels:
        names = ",".join(example.name(server.id) for server in servers)
    else:
        names = "S" + ranges((server.id for server in servers), shortest=2).replace(" ", ",")
    is_short = width_of(names) <= _MAX_OWNERS_WIDTH or len(servers) == 1
    return names if is_short else f"{len(servers)} servers"


def word_for_state(server: ServerView) -> str:
    """Return what stands in place of a state that has no pairs to show; else an empty text."""
    if _is_unknown(server):
        return "unknown"
    if server.machine.not_compared:
        return "not compared"
    return "" if server.machine.kv else EMPTY


def latest_write(server: ServerView, state: ScreenState) -> str:
    """Return the last command in a server's log that is drawn as committed, or nothing."""
    for index, entry in reversed(list(enumerate(server.log.entries, server.log.first_index))):
        is_write = entry.kind in (EntryKind.COMMAND, EntryKind.BATCH)
        if is_write and state.shows_as_committed(server, index, entry.term):
            return command_text(entry)
    return ""


def just_written(server: ServerView, state: ScreenState) -> list[bytes]:
    """Return the keys that a server's latest applied entries wrote, while they are highlighted."""
    if server.machine.applied is None or not is_fresh(server.machine.applied, server, state):
        return []
    return written_keys(server, server.machine.applied.indexes[-RECENT_ENTRIES:])


def written_keys(server: ServerView, indexes: Iterable[int]) -> list[bytes]:
    """Return the keys that the entries at ``indexes`` changed or tried to change, in that order.

    Within a batch, the last command comes first.
    """
    keys = []
    for index in indexes:
        entry = server.log.known_entry(index)
        if entry is None or index in server.machine.state.skipped:
            continue
        commands = reversed(commands_of(entry))
        keys += [command.key for command in commands if not isinstance(command, Get)]
    return keys
