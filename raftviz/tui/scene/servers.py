"""Draws a server as a circle: the rim shows its role and timer, and the colour its term.

A follower's rim is its election timer. The thick part is the time left, and each heartbeat refills
it. The rim is dashed for a candidate or pre-candidate, double for a leader, and dotted for a dead
server.
"""

from __future__ import annotations

from bisect import bisect_right
from functools import lru_cache

from rich.style import Style

from raft.core.events import Role
from raft.core.messages import Granted
from raft.core.words import short_vote_refusal
from raftviz.model.text.events import milliseconds
from raftviz.model.text.faults import disk_mark
from raftviz.model.view import ServerView
from raftviz.tui.draw.canvas import Canvas, Dots, width_of
from raftviz.tui.draw.geometry import Box, circle, disc
from raftviz.tui.scene.frame import Frame
from raftviz.tui.state.messages import LookKind

ROLE_NAMES = {
    Role.FOLLOWER: "follower",
    Role.PRE_CANDIDATE: "PRE-VOTE",
    Role.CANDIDATE: "CANDIDATE",
    Role.LEADER: "LEADER",
}
ROLE_MARKS = {
    Role.FOLLOWER: "",
    Role.PRE_CANDIDATE: "◇ ",
    Role.CANDIDATE: "◇ ",
    Role.LEADER: "★ ",
}
CAMPAIGNING = (Role.PRE_CANDIDATE, Role.CANDIDATE)
YES, NO, OPEN = LookKind.GRANT.value, LookKind.REFUSE.value, "·"
"""The symbols for a granted, a refused and an outstanding vote."""
DASHES = 12
EIGHTHS = " ▏▎▍▌▋▊▉"

TextLine = list[tuple[str, Style]]


def draw_servers(canvas: Canvas, frame: Frame) -> None:
    """Draw every server over whatever is there."""
    for slot, server in enumerate(frame.view.servers[one] for one in frame.order):
        box = frame.ring.box(slot)
        if frame.ring.is_round:
            _draw_circle(canvas, frame, server, box)
        else:
            _draw_card(canvas, frame, server, box)


def time_left(server: ServerView, virtual: float) -> float:
    """Return how much of the server's timer is left, from 1 (just armed) to 0 (due)."""
    if not server.alive or not server.is_armed:
        return 0.0
    return min(max((server.timer_deadline - virtual) / server.timer_interval, 0.0), 1.0)


def bar(share: float, width: int) -> str:
    """Return a bar ``width`` cells wide, filled to ``share``, in steps of an eighth of a cell."""
    eighths = round(min(max(share, 0.0), 1.0) * width * 8)
    full, part = divmod(eighths, 8)
    return ("█" * full + (EIGHTHS[part] if part else "")).ljust(width, "·")


def role_name(server: ServerView) -> str:
    """Return the server's state in one word. States that must stand out are in capitals."""
    if not server.alive:
        return "starting" if server.exit is None else "DEAD"
    if server.paused:
        return "PAUSED"
    return "learner" if server.id in server.configuration.learners else ROLE_NAMES[server.role]


def role_mark(server: ServerView) -> str:
    """Return the symbol for the server's state with a trailing blank, or an empty string."""
    if not server.alive:
        return "" if server.exit is None else "✕ "
    return "‖ " if server.paused else ROLE_MARKS[server.role]


def server_style(frame: Frame, server: ServerView, *, bold: bool = False) -> Style:
    """Return the colour of a server: its term's, unless it is dead."""
    return frame.palette.term(server.term, bold=bold) if server.alive else frame.palette.faint


# --- The rim -----------------------------------------------------------------------------------


def _draw_circle(canvas: Canvas, frame: Frame, server: ServerView, box: Box) -> None:
    left, top, width, height = box
    _clear(canvas, box)
    bright, pale = server_style(frame, server), frame.palette.link
    if not server.alive:
        _rim(canvas, box, 0, 1, pale, dashes=height * 4)
    elif server.role is Role.LEADER:
        _rim(canvas, box, 0, 1.2, bright)
        _rim(canvas, box, 2.6, 1.2, bright)
    elif server.paused:
        _rim(canvas, box, 0, 1, frame.palette.warn, dashes=height * 2)
    else:
        left_share = time_left(server, frame.virtual)
        dashes = DASHES if server.role in CAMPAIGNING else 0
        _rim(canvas, box, 0.6, 1, pale, dashes=dashes)
        _rim(canvas, box, 0, 2.4 if height > 5 else 1.6, bright, until=left_share, dashes=dashes)
    lines = _lines(frame, server, height)
    first = top + (height - len(lines)) // 2
    for y, line in enumerate(lines, first):
        _centred(canvas, left, y, width, line)


def _clear(canvas: Canvas, box: Box) -> None:
    """Erase the links beneath a circle."""
    left, top, _, height = box
    for row, (first, last) in enumerate(disc(height)):
        canvas.text(left + first, top + row, " " * (last - first), canvas.ground)


def _rim(
    canvas: Canvas,
    box: Box,
    inset: float,
    thickness: float,
    style: Style,
    until: float = 1.0,
    dashes: int = 0,
) -> None:
    turns, dots = _rim_dots(box, inset, thickness, dashes)
    canvas.dots(dots[: bisect_right(turns, until)], style)


@lru_cache(maxsize=256)
def _rim_dots(box: Box, inset: float, thickness: float, dashes: int) -> tuple[list[float], Dots]:
    """Return the angles of a rim's cells and their dots, both in clockwise order."""
    left, top, _, height = box
    whole = sorted(circle(height, inset, thickness), key=lambda arc: arc.turn)
    arcs = [arc for arc in whole if int(arc.turn * dashes * 2) % 2 == 0]
    return [arc.turn for arc in arcs], [(left + a.column, top + a.row, a.mask) for a in arcs]


# --- The text ----------------------------------------------------------------------------------


def _lines(frame: Frame, server: ServerView, height: int) -> list[TextLine]:
    """Return the lines inside a circle. Smaller circles keep only the most important ones."""
    palette = frame.palette
    style = server_style(frame, server, bold=True)
    name: TextLine = [(f"{role_mark(server)}S{server.id}", style if server.alive else palette.dim)]
    if server.id == frame.selected:
        name = [("▶ ", palette.key), *name, (" ◀", palette.key)]
    role: TextLine = [(role_name(server), _role_style(frame, server))]
    term: TextLine = [(f"term {server.term}", style)]
    fault = _fault(frame, server)
    if height <= 5:
        return [name, role, fault or _tally(frame, server) or term]
    if height <= 7:
        return [name, role, term, fault or _tally(frame, server) or _vote(frame, server)]
    lines = [name, role, term, _tally(frame, server) or _vote(frame, server)]
    return [*lines, fault or _last_refusal(frame, server) or _remaining(frame, server)]


def marks(server: ServerView) -> list[str]:
    """Return short labels for a server's faults: broken rules, lost state, disk and clock."""
    found = ["BROKEN"] if server.broken else []
    found += ["forgot"] if server.forgotten else []
    if server.disk is not None:
        found.append(disk_mark(server.disk))
    if server.clock != 1:
        found.append(f"clock ×{server.clock:g}")
    return found


def _fault(frame: Frame, server: ServerView) -> TextLine:
    """Return the server's first fault, and the number of further ones."""
    found = marks(server)
    if not found:
        return []
    more = f" +{len(found) - 1}" if len(found) > 1 else ""
    return [(found[0] + more, frame.palette.bad)]


def _role_style(frame: Frame, server: ServerView) -> Style:
    if not server.alive:
        return frame.palette.dim if server.exit is None else frame.palette.bad
    if server.paused:
        return frame.palette.warn
    if server.role is Role.FOLLOWER:
        return frame.palette.dim
    return server_style(frame, server, bold=True)


def _vote(frame: Frame, server: ServerView) -> TextLine:
    vote = "–" if server.voted_for is None else f"S{server.voted_for}"
    return [("voted ", frame.palette.dim), (vote, frame.palette.text)]


def _tally(frame: Frame, server: ServerView) -> TextLine:
    """Return a candidate's votes, with the same symbols as the replies that carry them."""
    if not server.alive or server.role not in CAMPAIGNING:
        return []
    palette = frame.palette
    granted = sum(isinstance(vote, Granted) for vote in server.votes.values())
    refused = len(server.votes) - granted
    members = len(server.configuration.voters) or len(frame.view.servers)
    waiting = members - granted - refused
    return [
        (YES * granted, palette.good),
        (NO * refused, palette.bad),
        (OPEN * waiting, palette.dim),
        (f" {granted}/{members // 2 + 1}", palette.text),
    ]


def _remaining(frame: Frame, server: ServerView) -> TextLine:
    """Return the time left on the server's timer, if time runs slowly enough to read it."""
    runs = server.is_running and server.is_armed
    if not runs or not frame.followable:
        return []
    return [(milliseconds(server.timer_deadline - frame.virtual), frame.palette.dim)]


def _last_refusal(frame: Frame, server: ServerView) -> TextLine:
    """Return the last voter that refused a candidate, and its reason."""
    if not server.alive or server.role is not Role.CANDIDATE:
        return []
    for voter, outcome in reversed(server.votes.items()):
        if not isinstance(outcome, Granted):
            return [(f"{NO} S{voter} {short_vote_refusal(outcome)}", frame.palette.bad)]
    return []


def _centred(canvas: Canvas, left: int, y: int, width: int, line: TextLine) -> None:
    length = sum(width_of(text) for text, _ in line)
    canvas.spans(left + (width - length) // 2, y, line)


# --- Where there is no room for circles ----------------------------------------------------------


def _draw_card(canvas: Canvas, frame: Frame, server: ServerView, box: Box) -> None:
    """Draw a server as two lines: its name and term, then its timer, votes or state."""
    left, top, width, height = box
    for y in range(top, top + height):
        canvas.text(left, y, " " * width, canvas.ground)
    palette, style = frame.palette, server_style(frame, server, bold=True)
    chosen = ("▶", palette.key) if server.id == frame.selected else (" ", palette.text)
    fault = ("!", palette.bad) if marks(server) else ("", palette.text)
    who = (f"{role_mark(server)}S{server.id} t{server.term}", style)
    canvas.spans(left, top, [chosen, who, fault])
    if not server.alive or server.paused or server.role is Role.LEADER:
        second: TextLine = [(role_name(server), _role_style(frame, server))]
    else:
        timer: TextLine = [(bar(time_left(server, frame.virtual), width - 2), style)]
        second = _tally(frame, server) or timer
    if height > 1:
        canvas.spans(left + 1, top + 1, second)
