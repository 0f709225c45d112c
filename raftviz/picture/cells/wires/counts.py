"""Writes the counts of everything that has no place on a wire.

Messages in flight are counted by kind. If they are too fast to follow, the counts are per simulated
second and change once a real second. If the kinds do not fit, their total is shown. A picture with
wires has such rates only under load.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from textual.geometry import Region

from raftviz.model.screen_parts import ScreenPart
from raftviz.model.text.nouns import plural
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.frame import Frame
from raftviz.picture.cells.wires.faults import ONE_WAY, fault_labels
from raftviz.picture.cells.wires.traffic import Traffic
from raftviz.picture.content.link_faults import LinkFault
from raftviz.style.palette import Palette
from raftviz.style.widths import Piece, width_of
from raftviz.viewer.messages import LOST

GAP = 2
"""The columns between two counts in a row."""
MAX_NAMED_FAULTS = 8
"""The most faulty links that are listed by name. More are only counted."""

Line = list[Piece]


class _MessageCounts(NamedTuple):
    """The numbers of messages to report, and how each number is written."""

    by_name: Counter[str]
    lost: int
    sign: str = ""
    """A plus if the numbers are in addition to the messages that are drawn on wires."""
    unit: str = ""
    """The suffix "/s" if the numbers are rates."""


def draw_counts(canvas: Canvas, frame: Frame, traffic: Traffic) -> None:
    """Write the most detailed counts that fit, aligned to the right.

    They report the messages and link faults that have no place on a wire.
    """
    region = frame.seating.counts
    if not region:
        return
    for y, line in enumerate(_fitting_lines(frame, traffic, region), start=region.y):
        x = max(region.right - _width(line), region.x)
        left = max(x - 1, region.x)
        canvas.text(left, y, " " * (region.right - left), frame.palette.dim)  # may be a boundary
        for text, style in line:
            x = canvas.text(x, y, text, style, region.right - x) + GAP


def _fitting_lines(frame: Frame, traffic: Traffic, region: Region) -> list[Line]:
    """Return the lines of the longest form of the counts that fits a region.

    If none fits, return the shortest form, with all that is left over joined in the last row.
    """
    lines: list[Line] = []
    for form in _forms(frame, traffic):
        lines = _wrap(form, region.width)
        if len(lines) <= region.height and all(_width(line) <= region.width for line in lines):
            return lines
    last_row = region.height - 1
    if len(lines) <= last_row:
        return lines
    rest = " ".join(text for line in lines[last_row:] for text, _ in line)
    return [*lines[:last_row], [(rest, frame.palette.dim)]]


def _forms(frame: Frame, traffic: Traffic) -> Iterator[list[Piece]]:
    """Yield the counts in ever shorter forms. The last starts with what must survive clipping.

    The counts report the messages and link faults that have no place on a wire. General faults are
    those that most links share.
    """
    palette = frame.palette
    messages = _count_messages(frame, traffic)
    notes = _notes(frame, traffic, messages)
    general = _general_faults(traffic, palette, prefix="all links: ")
    total = _total(messages, palette)
    # Beside the labels on the wires, the kind of the remaining messages would seem to matter.
    omits_names = ScreenPart.RPCS in frame.lesson.hidden or bool(messages.sign)
    by_name = total if omits_names else _by_name(messages, palette)
    if len(traffic.counted_faults) <= MAX_NAMED_FAULTS:
        named_faults = [
            (frame.lesson.example.relabel(_fault_text(fault)), palette.bad)
            for fault in traffic.counted_faults
        ]
        yield general + named_faults + notes + _title(messages, palette) + by_name
    fault_count = _fault_count(traffic.counted_faults, palette)
    yield general + fault_count + notes + by_name
    yield general + fault_count + notes + total
    brief_general = _general_faults(traffic, palette, prefix="")
    yield brief_general + fault_count + notes + total
    if brief_general and messages.sign:  # the wires show other messages, but not these faults
        yield brief_general + fault_count + notes + _brief_total(messages, palette)
        yield brief_general + fault_count + notes
    yield _brief_total(messages, palette) + notes + fault_count + brief_general


def _count_messages(frame: Frame, traffic: Traffic) -> _MessageCounts:
    """Count the messages that have no chip or, if they are too fast to follow, all per second.

    A chip is a message's label on its wire. If wires are drawn, a ``+`` says that the numbers are
    in addition to the chips.
    """
    without_chip = Counter(sighting.look.name for sighting in traffic.counted)
    if frame.followable:
        sign = "+" if frame.seating.has_wires else ""
        return _MessageCounts(without_chip, traffic.counted_losses, sign=sign)
    if frame.seating.has_wires and not frame.view.load:  # the lit wires say enough
        return _MessageCounts(Counter(), lost=0)
    rates = Counter(frame.traffic.rates)
    lost = rates.pop(LOST, 0)
    if not rates:  # the first second has not passed yet
        return _MessageCounts(without_chip, lost)
    return _MessageCounts(rates, lost, unit="/s")


# --- The parts of the counts. Each is an empty list if there is nothing to report. -------------


def _title(messages: _MessageCounts, palette: Palette) -> list[Piece]:
    """Return "in flight:" for numbers of messages that no sign or unit explains.

    A sign is the ``+`` for "besides those on the wires", and a unit is the ``/s`` of a rate.
    """
    if not messages.by_name.total() or messages.sign or messages.unit:
        return []
    return [("in flight:", palette.dim)]


def _by_name(messages: _MessageCounts, palette: Palette) -> list[Piece]:
    """Return a count for each kind of message, such as "2 RequestVote"."""
    return [
        (f"{number} {name}{messages.unit}", palette.dim)
        for name, number in sorted(messages.by_name.items())
    ]


def _total(messages: _MessageCounts, palette: Palette) -> list[Piece]:
    """Return the total of all kinds, such as "+3 messages"."""
    total = messages.by_name.total()
    if not total:
        return []
    noun = plural(total, "message")
    return [(f"{messages.sign}{total} {noun}{messages.unit}", palette.dim)]


def _brief_total(messages: _MessageCounts, palette: Palette) -> list[Piece]:
    """Return the total of all kinds in its shortest form, such as "+3 msg" or "80/s"."""
    total = messages.by_name.total()
    if not total:
        return []
    unit = messages.unit or " msg"
    return [(f"{messages.sign}{total}{unit}", palette.dim)]


def _notes(frame: Frame, traffic: Traffic, messages: _MessageCounts) -> list[Piece]:
    """Return the counts of servers without a card, of held messages and of lost ones."""
    notes: list[Piece] = []
    unseated = len(frame.view.servers) - len(frame.seating.cards)
    if unseated > 0:
        notes.append((f"+{unseated} servers", frame.palette.warn))
    held = sum(1 for sighting in traffic.counted if sighting.flight.held)
    if held:
        notes.append((f"■ {held} held", frame.palette.frozen))
    if messages.lost:
        notes.append((f"× {messages.lost} lost{messages.unit}", frame.palette.bad))
    return notes


def _general_faults(traffic: Traffic, palette: Palette, *, prefix: str) -> list[Piece]:
    """Return the faults that most links share, after ``prefix``."""
    if not traffic.general_faults:
        return []
    return [(prefix + ", ".join(traffic.general_faults), palette.warn)]


def _fault_count(faults: Sequence[LinkFault], palette: Palette) -> list[Piece]:
    """Return the number of faulty links, such as "2 bad links"."""
    if not faults:
        return []
    noun = plural(len(faults), "link")
    return [(f"{len(faults)} bad {noun}", palette.bad)]


# --- Text --------------------------------------------------------------------------------------


def _fault_text(fault: LinkFault) -> str:
    """Name a faulty link with its longest label, such as "S1►S2 × cut"."""
    return f"{fault.link_name(ONE_WAY)} {fault_labels(fault)[0]}"


def _width(line: Line) -> int:
    """Return the columns that a line's pieces take, with the gaps between them."""
    return sum(width_of(text) + GAP for text, _ in line) - GAP


def _wrap(pieces: list[Piece], width: int) -> list[Line]:
    """Fill lines of ``width`` columns with the pieces. A wider piece gets a line of its own."""
    lines: list[Line] = []
    for piece in pieces:
        if lines and _width([*lines[-1], piece]) <= width:
            lines[-1].append(piece)
        else:
            lines.append([piece])
    return lines
