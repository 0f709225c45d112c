"""Fits the key-value pairs of a state machine into a line, those that differ first."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice

from raft.printable import printable
from raftviz.model.server_view import ServerView
from raftviz.model.text.prefixes import common_prefix
from raftviz.picture.cells.logs.rows import Group
from raftviz.picture.content.machines import (
    EMPTY,
    RECENT_ENTRIES,
    just_written,
    owners_of,
    word_for_state,
    written_keys,
)
from raftviz.style.graphemes import grapheme_starts
from raftviz.style.widths import Piece, clip, first_that_fits, width_of
from raftviz.viewer.screen import ScreenState

_SHORT_PAIR = 20
"""The widest reported pair that comes before the longer ones."""
_MIN_DIFFERENCE = 4
"""The cells that a shortened value needs after the part that the other servers' values share."""
_SHARED_LEAD = 2
"""How many shared characters precede the difference in such a value."""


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
    if word := word_for_state(server):
        if _awaits_first_write(group, groups[0][0]):  # "empty" would seem to deny that it stores it
            word = first_that_fits(("not applied", "behind"), room)
        return [(word + owners, palette.dim)] if 0 < len(word) <= room else []
    if room < len("x=1…"):
        return []
    keys = _keys_in_order(server, [other[0] for other in groups], room)
    return [*_pair_pieces(state, group, groups, keys, room), (owners, palette.dim)]


def _awaits_first_write(group: Group, foremost: ServerView) -> bool:
    """Return whether a group's state is empty, and it has applied less than another server."""
    applied = max(server.machine.last_applied for server in group)
    return word_for_state(group[0]) == EMPTY and applied < foremost.machine.last_applied


def _pair_pieces(
    state: ScreenState, group: Group, groups: Sequence[Group], keys: list[bytes], room: int
) -> list[Piece]:
    """Return as many key-value pairs as fit, and an ellipsis for the rest.

    The first pair is shortened if necessary. Those that a server has just written are highlighted.
    """
    palette = state.palette
    server = group[0]
    highlighted = {key for member in group for key in just_written(member, state)}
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
        return written_keys(server, newest_first[:RECENT_ENTRIES])
    keys = reversed(list(server.machine.kv))
    widest = min(room - len("…"), _SHORT_PAIR)
    return [key for key in keys if width_of(_pair_text(server, key, room)) <= widest]
