"""What stands below the servers: a tally, footnotes and legends."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from raftviz.picture.figure.abridging import names_of_rows
from raftviz.picture.figure.diagram import (
    Diagram,
    DiagramMajority,
    DiagramNote,
    DiagramTally,
    DiagramVoter,
    EntryLook,
    NoteTone,
)
from raftviz.picture.figure.graphic import (
    CENTRE,
    GAP,
    NOTHING,
    Graphic,
    beside,
    layered,
    stacked,
    widened,
    widest,
)
from raftviz.picture.figure.metrics import LINE_HEIGHT, MAX_WIDTH
from raftviz.picture.figure.order import ServerOrder, is_scattered, partition_in
from raftviz.picture.figure.pen import DrawnSign, FigurePoint, Pen

MAX_VOTERS = 9
"""The most voters that a tally names. Of more, it gives only the count."""
LINE_GAP = 4
FOOTER_GAP = 12
"""The space between the servers and the footer."""
_NOTE_GAP = 2 * GAP
_VOTER_HEIGHT, _VOTER_GAP = 22, 4
_SAMPLE_WIDTH, _SAMPLE_HEIGHT = 22, 16
_SAMPLE_TERM = 1


def footer_of(pen: Pen, diagram: Diagram, legend_of_sides: Iterable[Graphic] = ()) -> Graphic:
    """Return what stands below the servers."""
    lines = [
        _tally(pen, diagram.tally) if diagram.tally else NOTHING,
        *_flowed(map(pen.note, diagram.all_footnotes)),
        *_flowed(legend_of_sides),
        beside(_legend(pen, diagram), _NOTE_GAP),
    ]
    return stacked(lines, CENTRE, LINE_GAP)


def _flowed(parts: Iterable[Graphic]) -> list[Graphic]:
    """Fill lines with as many parts as fit."""
    lines: list[Graphic] = []
    for part in parts:
        if lines and lines[-1].width + _NOTE_GAP + part.width <= MAX_WIDTH:
            lines[-1] = beside([lines[-1], part], _NOTE_GAP)
        else:
            lines.append(part)
    return lines


def partition_legend(pen: Pen, diagram: Diagram, order: ServerOrder) -> Iterator[Graphic]:
    """Yield what the lines of a partition mean, if they cannot say it themselves."""
    dashes = pen.partition(FigurePoint(0, 0), FigurePoint(_SAMPLE_WIDTH, 0))
    sample = Graphic(_SAMPLE_WIDTH, LINE_HEIGHT, dashes)
    yield beside([sample, pen.text("partition", pen.colours.bad)])
    for side in diagram.sides:
        names = names_of_rows(side.servers, diagram)
        if side.label is not None:
            yield pen.note(DiagramNote(f"{names}: {side.label.text}", side.label.tone))
        elif is_scattered(partition_in(diagram), order):
            yield pen.note(DiagramNote(f"side: {names}", NoteTone.BAD))


def _legend(pen: Pen, diagram: Diagram) -> Iterator[Graphic]:
    has_commits = any(entry.look is EntryLook.COMMITTED for _, entry in diagram.shown_entries)
    if diagram.has_legend and has_commits:
        term = pen.colours.of_term(_SAMPLE_TERM)
        filled = pen.box(_SAMPLE_WIDTH, _SAMPLE_HEIGHT, term.committed)
        outlined = pen.box(_SAMPLE_WIDTH, _SAMPLE_HEIGHT, pen.colours.paper, term.full)
        yield beside([filled, pen.dim("known to be committed")])
        yield beside([outlined, pen.dim("not known to be committed")])
    if any(log.next_index is not None for log in diagram.logs):
        yield beside([pen.sign(DrawnSign.POINTER, pen.colours.ink), pen.dim("nextIndex")])


def _tally(pen: Pen, tally: DiagramTally) -> Graphic:
    names = [pen.text(majority.name, is_bold=True) for majority in tally.majorities]
    voters = [voter for majority in tally.majorities for voter in majority.voters if voter]
    voter_width = widest(pen.text(voter.name, is_bold=True) for voter in voters) + GAP
    lines = []
    for name, majority in zip(names, tally.majorities, strict=True):
        parts = widened(name, widest(names)), _voters(pen, majority, voter_width)
        lines.append(beside([*parts, pen.note(majority.verdict)], GAP))
    parts = pen.text(tally.title), stacked(lines, gap=LINE_GAP)
    on_one_line = beside(parts, GAP)
    return on_one_line if on_one_line.width <= MAX_WIDTH else stacked(parts, CENTRE, LINE_GAP)


def _voters(pen: Pen, majority: DiagramMajority, width: float) -> Graphic:
    if len(majority.voters) > MAX_VOTERS:
        return NOTHING
    return beside((_voter(pen, voter, width) for voter in majority.voters), _VOTER_GAP)


def _voter(pen: Pen, voter: DiagramVoter | None, width: float) -> Graphic:
    if voter is None:
        return Graphic(width)
    colours, radius = pen.colours, _VOTER_HEIGHT / 2
    if voter.is_counted:
        filled = pen.box(width, _VOTER_HEIGHT, colours.ink, radius=radius)
        return layered(filled, pen.text(voter.name, colours.paper, is_bold=True))
    outlined = pen.box(width, _VOTER_HEIGHT, colours.paper, colours.dim, radius=radius)
    return layered(outlined, pen.dim(voter.name))
