"""Words the servers' state machines. Equal states are said once, so a difference stands out."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import islice

from raft.machine.kv import Get
from raft.printable import printable
from raftviz.model.key_value import commands_of
from raftviz.model.screen_parts import LogMark, ScreenPart
from raftviz.model.server.log import LogChange
from raftviz.model.server_view import ServerView
from raftviz.model.text.prefixes import common_prefix
from raftviz.picture.cells.logs.labels import ranges
from raftviz.picture.cells.logs.numbers import are_marks_chosen
from raftviz.picture.cells.logs.rows import Group
from raftviz.style.graphemes import grapheme_starts
from raftviz.style.widths import Piece, clip, width_of
from raftviz.viewer.screen import ScreenState

_MAX_OWNERS_WIDTH = len("S1,3,5,7,9")
_RECENT = 8
"""The most applied entries that are searched for the keys that were written last."""
_SHORT_PAIR = 20
"""The widest reported pair that comes before the longer ones."""
_MIN_DIFFERENCE = 4
"""The cells that a shortened value needs after the part that the other servers' values share."""
_SHARED_LEAD = 2
"""How many shared characters precede the difference in such a value."""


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
    return are_marks_chosen(state) and state.shows_mark(LogMark.STATE)


def shows_machines(state: ScreenState) -> bool:
    """Return whether the table shows the state machines, once any holds a value or a session.

    In a tour, the cards hold their values. Under load, they change too fast to be read. A step
    that cites them also shows that they lack what is committed, as after a restart.
    """
    if ScreenPart.STATE in state.lesson.hidden or state.lesson.is_touring or state.view.load:
        return False
    if cites_machines(state) and state.shown.committed.last:
        return True
    machines = (server.machine for server in state.view.servers.values())
    return any(
        machine.kv or machine.unknown_through or machine.not_compared or machine.state.sessions
        for machine in machines
    )


def equal_states(state: ScreenState) -> list[Group]:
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


def state_pieces(
    state: ScreenState, group: Group, groups: Sequence[Group], room: int
) -> list[Piece]:
    """Return the state of one of ``groups``, such as ``x=1 y=2 on S1–3``, at most ``room`` wide.

    The result is empty if not even the beginning of one pair fits.
    """
    palette = state.palette
    owners = f" on {owners_of(state, group)}"
    room -= width_of(owners)
    server = group[0]
    if word := _word_for(server):
        return [(word + owners, palette.dim)] if len(word) <= room else []
    if room < len("x=1…"):
        return []
    keys = _keys_in_order(server, [other[0] for other in groups], room)
    return [*_pair_pieces(state, group, groups, keys, room), (owners, palette.dim)]


def _word_for(server: ServerView) -> str:
    """Return what stands in place of a state that has no pairs to show; else an empty text."""
    if _is_unknown(server):
        return "unknown"
    if server.machine.not_compared:
        return "not compared"
    return "" if server.machine.kv else "empty"


def _pair_pieces(
    state: ScreenState, group: Group, groups: Sequence[Group], keys: list[bytes], room: int
) -> list[Piece]:
    """Return as many key-value pairs as fit, and an ellipsis for the rest.

    The first pair is shortened if necessary. Those that a server has just written are highlighted.
    """
    palette = state.palette
    server = group[0]
    highlighted = {key for member in group for key in _just_written(member, state)}
    pieces: list[Piece] = []
    for number, key in enumerate(keys, start=1):
        text = _pair_text(server, key, room)
        ellipsis_width = len("…") if number < len(server.machine.kv) else 0
        if pieces:
            if len(" ") + width_of(text) + ellipsis_width > room:
                return [*pieces, ("…", palette.dim)]
            pieces.append((" ", palette.text))
            room -= len(" ")
        style = palette.fill_ask if key in highlighted else palette.text
        if width_of(text) + ellipsis_width > room:
            rivals = [other[0].machine.kv.get(key, b"") for other in groups]
            return [(clip(_from_difference(server, key, rivals, room) + " …", room), style)]
        pieces.append((text, style))
        room -= width_of(text)
    return pieces


def _from_difference(server: ServerView, key: bytes, rivals: list[bytes], room: int) -> str:
    """Return a pair that is too wide, without the beginning that all of its values share."""
    values = [value.decode(errors="replace") for value in set(rivals)]
    shared = len(common_prefix(values)) if len(values) > 1 else 0
    name = printable(key, room // 2)
    if len(f"{name}=") + shared + _MIN_DIFFERENCE <= room:
        return _pair_text(server, key, room)
    value = server.machine.kv[key].decode(errors="replace")
    lead = max(shared - _SHARED_LEAD, 0)
    rest = value[max(grapheme_starts(value[: lead + 1]), default=0) :]
    return f"{name}={'…' if shared > _SHARED_LEAD else ''}{printable(rest, room)}"


def _pair_text(server: ServerView, key: bytes, limit: int) -> str:
    """Return ``key=value`` from a server's state machine, each part cut to ``limit``."""
    return f"{printable(key, limit)}={printable(server.machine.kv[key], limit)}"


def _keys_in_order(server: ServerView, others: Sequence[ServerView], room: int) -> list[bytes]:
    """Return the keys sorted if all pairs fit in ``room``.

    Otherwise those in which the ``others`` differ come first, and then the latest written.
    """
    pairs = server.machine.kv
    if len(pairs) < room:
        keys = sorted(pairs)
        if width_of(" ".join(_pair_text(server, key, room) for key in keys)) <= room:
            return keys
    else:  # sorting a large store would be slow, and only a few of its keys can be shown
        keys = list(islice(pairs, max(room, 0)))
    recent = _latest_keys(server, room)
    ordered = [key for key in dict.fromkeys(recent + keys) if key in pairs]
    ordered.sort(key=lambda key: all(other.machine.kv.get(key) == pairs[key] for other in others))
    return ordered


def _latest_keys(server: ServerView, room: int) -> list[bytes]:
    """Return the keys that were written last, the newest first.

    A report lists its newest items last. A long value, such as a whole set, would hide the others.
    """
    if server.machine.report is None:
        newest_first = range(server.machine.last_applied, 0, -1)
        return _written_keys(server, newest_first[:_RECENT])
    keys = reversed(list(server.machine.kv))
    widest = min(room - len("…"), _SHORT_PAIR)
    return [key for key in keys if width_of(_pair_text(server, key, room)) <= widest]


def _just_written(server: ServerView, state: ScreenState) -> list[bytes]:
    """Return the keys that a server's latest applied entries wrote, while they are highlighted."""
    if server.machine.applied is None or not is_fresh(server.machine.applied, server, state):
        return []
    return _written_keys(server, server.machine.applied.indexes[-_RECENT:])


def _written_keys(server: ServerView, indexes: Iterable[int]) -> list[bytes]:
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
