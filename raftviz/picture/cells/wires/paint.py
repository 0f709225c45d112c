"""Draws wires and chips, and finds the one under the mouse.

Requests take their term's colour, and replies are neutral. A wire is bright behind its chip and
faint ahead of it. A faulty link is dashed. If some messages are the subject (what the user is asked
to watch), their chips get brackets and heavy wires, and the other chips are muted.

A client's wire is double, and lies above the others. Only an answer has a filled head at the
client: a refusal has a hollow one, and a faulty link has none.
"""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from rich.style import Style

from raftviz.model.journal import Flight
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.clients import Wire
from raftviz.picture.cells.frame import Frame
from raftviz.picture.cells.wires.chips import Place
from raftviz.picture.cells.wires.counts import draw_counts
from raftviz.picture.cells.wires.geometry import Cell
from raftviz.picture.cells.wires.paths import Pair
from raftviz.picture.cells.wires.routes import Route, wiring
from raftviz.picture.cells.wires.traffic import LOSS_MARK, Chip, Traffic, traffic_of
from raftviz.picture.content.link_faults import LinkFault
from raftviz.style.palette import Palette
from raftviz.viewer.messages import Look, LookKind

THIN = "─│╭╮╰╯"
HEAVY = "━┃┏┓┗┛"
DASHED = "╌╎╭╮╰╯"
DOUBLE = "═║╔╗╚╝"
"""The strokes of a wire. Each lists its two straight characters and its four bends."""
HOLLOW_HEADS = {"◄": "◁", "►": "▷", "▲": "△", "▼": "▽"}
NEUTRAL_TERM = 0
"""The term whose colours are grey."""


class _Run(NamedTuple):
    """Adjacent characters of a wire in one row, starting at (x, y)."""

    x: int
    y: int
    text: str


class _DrawnLink(NamedTuple):
    """What a frame shows of a link: a label, if there is room for it, and some cells of wire."""

    link: Pair
    label: Place | None
    cells: tuple[Cell, ...]


def draw_wires(canvas: Canvas, frame: Frame) -> None:
    """Draw the faulty links, and the wires that are in use.

    Where wires overlap, later layers cover earlier ones: faults, lost messages, the faint wires
    ahead of chips, the bright wires behind them, and last the arrowheads.
    """
    traffic = traffic_of(frame)
    palette = frame.palette
    for fault, route, _ in traffic.broken:
        _draw_route(canvas, route, len(route.cells), _fault_style(fault, palette), DASHED)
    for loss in traffic.losses:
        _draw_route(canvas, loss.route, loss.step, _faint_style(loss.look, palette), THIN)
    for chip in traffic.chips:
        length = len(chip.route.cells)
        if chip.lit < length:
            faint = _faint_style(chip.look, palette)
            _draw_route(canvas, chip.route, length, faint, _stroke(frame, chip))
    for chip in reversed(traffic.chips):  # the first chip is the most important
        bright = _bright_style(chip.look, palette)
        _draw_route(canvas, chip.route, chip.lit, bright, _stroke(frame, chip))
    for fault, route, _ in traffic.broken:
        if not (fault.is_mutual or fault.is_of_client):
            _draw_head(canvas, frame, route, _fault_style(fault, palette))
    for chip in traffic.chips:
        _draw_head(canvas, frame, chip.route, _bright_style(chip.look, palette))


def draw_chips(canvas: Canvas, frame: Frame) -> None:
    """Draw the labels of faults, the marks of lost messages, the chips and the counts."""
    traffic = traffic_of(frame)
    for fault, _, place in traffic.broken:
        canvas.text(place.x, place.y, place.text, _fault_style(fault, frame.palette))
    for loss in traffic.losses:
        if loss.mark:
            canvas.text(loss.mark.x, loss.mark.y, loss.mark.text, frame.palette.bad_bold)
    for place in traffic.refusals:
        canvas.text(place.x, place.y, place.text, frame.palette.fill_ask)
    _draw_message_chips(canvas, frame, traffic.chips)
    draw_counts(canvas, frame, traffic)


def _draw_message_chips(canvas: Canvas, frame: Frame, chips: list[Chip]) -> None:
    """Draw the messages' labels. If any message is highlighted (the subject), mute the others."""
    are_subjects = [frame.lesson.subject.has_message(chip.flight.message) for chip in chips]
    has_subject = any(are_subjects)
    for chip, is_subject in zip(chips, are_subjects, strict=True):
        if chip.place is None:
            continue
        text = _bracketed(chip.place.text) if is_subject else chip.place.text
        is_muted = has_subject and not is_subject
        style = _chip_style(chip, frame.palette, is_muted=is_muted, is_subject=is_subject)
        canvas.text(chip.place.x, chip.place.y, text, style)


def _bracketed(text: str) -> str:
    """Replace a chip's padding with brackets, if it has padding at both ends."""
    if text.startswith(" ") and text.endswith(" "):
        return f"[{text[1:-1]}]"
    return text


def draw_client_wires(canvas: Canvas, frame: Frame) -> None:
    """Draw the wires of all clients. If two have no room for separate tips, the first one shows."""
    for wire, route in reversed(traffic_of(frame).client_wires):
        _draw_client_wire(canvas, wire, route, frame.palette)


def _draw_client_wire(canvas: Canvas, wire: Wire, route: Route, palette: Palette) -> None:
    """Draw the whole wire between a client and a server on its side, and its tip."""
    _draw_route(canvas, route, route.last_step, palette.text, DOUBLE)
    x, y = route.cells[-1]
    if wire.is_lost:
        canvas.text(x, y, LOSS_MARK, palette.bad_bold)
    elif wire.refusal:
        canvas.text(x, y, HOLLOW_HEADS[route.head], palette.warn_bold)
    else:
        canvas.text(x, y, route.head, palette.strong)


# --- The mouse ---------------------------------------------------------------------------------


def message_at(frame: Frame, x: int, y: int) -> Flight | None:
    """Return the message in flight whose chip is at a cell, or None."""
    for chip in traffic_of(frame).chips:
        if chip.stands_for and chip.place and chip.place.contains(x, y):
            return chip.flight
    return None


def link_at(frame: Frame, x: int, y: int) -> Pair | None:
    """Return the link, lower id first, whose label or else whose wire is at a cell, or None.

    A wire to a boundary stands for several links, and so for none in particular.
    """
    drawn = _drawn_links(traffic_of(frame))
    by_label = [link for link, label, _ in drawn if label and label.contains(x, y)]
    by_wire = [link for link, _, cells in drawn if (x, y) in cells]
    for link in by_label + by_wire:
        if not wiring(frame.seating).is_across(*link):
            return min(link), max(link)
    return None


def _drawn_links(traffic: Traffic) -> list[_DrawnLink]:
    """Return what is drawn for each fault, each chip and each lost message, in that order."""
    faults = [
        _DrawnLink((fault.src, fault.dst), place, route.cells)
        for fault, route, place in traffic.broken
        if not fault.is_of_client
    ]
    chips = [
        _DrawnLink((chip.flight.src, chip.flight.dst), chip.place, chip.route.cells)
        for chip in traffic.chips
    ]
    losses = [
        _DrawnLink((loss.flight.src, loss.flight.dst), loss.mark, loss.route.cells[: loss.step])
        for loss in traffic.losses
    ]
    return faults + chips + losses


# --- Styles ------------------------------------------------------------------------------------


def _stroke(frame: Frame, chip: Chip) -> str:
    """Return the characters of a message's wire: heavy ones if the message is highlighted."""
    return HEAVY if frame.lesson.subject.has_message(chip.flight.message) else THIN


def _fault_style(fault: LinkFault, palette: Palette) -> Style:
    return palette.bad if fault.is_blocked else palette.warn


def _bright_style(look: Look, palette: Palette) -> Style:
    """Return the style of the part of a wire that a message has passed."""
    if look.is_request:
        return palette.style(palette.colours(look.term).full)
    return palette.dim if look.is_routine else palette.text


def _faint_style(look: Look, palette: Palette) -> Style:
    """Return the style of the part of a wire that is ahead of a message, or of a lost message."""
    term = look.term if look.is_request else NEUTRAL_TERM
    return palette.style(palette.colours(term).ahead)


def _chip_style(chip: Chip, palette: Palette, *, is_muted: bool, is_subject: bool) -> Style:
    """Return the colours of a message's label: its term's for a request, else neutral or red.

    A held message has a colour of its own. A label that is muted, because another is highlighted
    (the subject), has a weak background. So has a reply that reports nothing new (a routine one),
    unless it is the subject.
    """
    look = chip.look
    if chip.flight.held:
        return palette.fill_frozen
    if look.is_request:
        colours = palette.colours(look.term)
        if is_muted:
            return palette.style(colours.full, on=colours.tint)
        return palette.style("rv-ink", on=colours.full, bold=True)
    if is_muted or (look.is_routine and not is_subject):
        return palette.style("foreground", on="rv-box")
    return palette.fill_bad if look.kind is LookKind.REFUSAL else palette.fill_ask


# --- Lines -------------------------------------------------------------------------------------


def _draw_head(canvas: Canvas, frame: Frame, route: Route, style: Style) -> None:
    """Draw a route's arrowhead, unless it would seem to belong to a chip.

    That is a chip which it touches, or one which travels the same wire the other way. If a client's
    wire hides the route's end, the head stands before that wire.
    """
    traffic = traffic_of(frame)
    step = traffic.last_visible_step(route)
    if step < 0:
        return
    end = route.cells[-1]
    labelled = (chip for chip in traffic.chips if chip.place)
    is_opposed = any(chip.route is not route and chip.route.cells[0] == end for chip in labelled)
    if not (is_opposed or _touches_chip(frame, route.cells[step])):
        canvas.text(*route.cells[step], route.arrow(step + 1), style)


def _touches_chip(frame: Frame, cell: Cell) -> bool:
    return any(chip.place.touches(*cell) for chip in traffic_of(frame).chips if chip.place)


def _draw_route(canvas: Canvas, route: Route, length: int, style: Style, stroke: str) -> None:
    """Draw the first ``length`` cells of a route with the characters of ``stroke``."""
    for x, y, text in _runs(route, length, stroke):
        canvas.text(x, y, text, style)


@lru_cache(maxsize=2048)
def _runs(route: Route, length: int, stroke: str) -> list[_Run]:
    """Return the first ``length`` cells of a route as horizontal runs, which are fast to draw."""
    line = route.line.translate(str.maketrans(THIN, stroke))
    cells = zip(route.cells[:length], line, strict=False)
    in_reading_order = sorted((y, x, char) for (x, y), char in cells)
    runs: list[_Run] = []
    for y, x, char in in_reading_order:
        last = runs[-1] if runs else None
        if last is not None and last.y == y and last.x + len(last.text) == x:
            runs[-1] = _Run(last.x, y, last.text + char)
        else:
            runs.append(_Run(x, y, char))
    return runs
