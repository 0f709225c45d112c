"""Sets a tally in lines, with a group of named servers for each majority that it needs.

S1 counts copies of C_old,new
C_old  S1✓ S2✓ S3✓          3 of 3: majority
C_new          S3✓ S4  S5   1 of 3: no majority
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Half, Tally
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.rows import Rows, Section
from raftviz.picture.content.entries import ranges
from raftviz.picture.content.majorities import (
    Majorities,
    majorities_in,
    name_of_half,
    shown_majorities,
)
from raftviz.picture.content.membership import voter_change
from raftviz.style.palette import Palette
from raftviz.style.widths import Piece, Pieces, first_that_fits, width_of_pieces
from raftviz.viewer.screen import ScreenState

COUNTED_MARK = "✓"
_GROUP_LINES = 2
"""The lines of two halves, or of one half and the server that it excludes."""
MOST_LINES = 1 + _GROUP_LINES
"""The lines of the groups below their heading."""
_WIDTH_FOR_SIDE_HEADING = 54
"""The least width in which the heading can stand beside the groups of five servers."""
_SIDE_GAP = 2

Block = Sequence[Pieces]


class _Form(NamedTuple):
    """How much a group spells out."""

    is_aligned: bool = False
    """Whether each server has a column of its own, so that the groups overlap as their sets do."""
    has_count: bool = False
    has_full_name: bool = True
    """Whether the label is ``C_old``, and not ``old``."""
    prefix: str = "S"
    lists_servers: bool = True
    aligns_verdicts: bool = True
    shortfall: str = "no majority"


_FORMS = (
    _Form(is_aligned=True, has_count=True),
    _Form(is_aligned=True),
    _Form(),
    _Form(has_full_name=False),
    _Form(prefix="", aligns_verdicts=False),
    _Form(prefix="", aligns_verdicts=False, shortfall="too few"),
    _Form(prefix="", aligns_verdicts=False, shortfall="too few", has_full_name=False),
)
"""The forms that name every server, widest first."""
_COUNT_ONLY = _Form(has_count=True, lists_servers=False)


def lines_for_majorities(state: ScreenState, width: int) -> int:
    """Return the lines to keep for a tally. One that a lesson withholds has its room, too."""
    return 0 if majorities_in(state) is None else _least_lines(width)


def _least_lines(width: int) -> int:
    return _GROUP_LINES if width >= _WIDTH_FOR_SIDE_HEADING else MOST_LINES


def section_for(majorities: Majorities, rows: Rows, width: int) -> Section:
    """Return the side of a partition below which a tally stands: its server's, or else the last."""
    for section in rows.sections:
        if section.has(majorities.server) and len(section.below) >= _least_lines(width):
            return section
    return rows.sections[-1]


def has_room_for_majorities(state: ScreenState, rows: Rows, width: int) -> bool:
    """Return whether there is a tally, and these rows leave it its lines and hide no server."""
    majorities = majorities_in(state)
    if majorities is None or rows.hidden or not rows.sections:
        return False
    return len(section_for(majorities, rows, width).below) >= _least_lines(width)


def majority_blocks(majorities: Majorities, palette: Palette, width: int) -> Iterator[Block]:
    """Yield the blocks of lines that fit ``width``, best first. The last has no heading."""
    heading: Pieces = [(majorities.heading, palette.strong)]
    phrases = majorities.action, majorities.object
    side_width = max(map(len, phrases)) + _SIDE_GAP
    for forms in (_FORMS, [_COUNT_ONLY]):
        for groups in _fitting_groups(majorities, forms, palette, width):
            yield [heading, *groups]
        for groups in _fitting_groups(majorities, forms, palette, width - side_width):
            beside = zip(phrases, groups, strict=True)
            yield [[(phrase.ljust(side_width), palette.strong), *line] for phrase, line in beside]
    yield from _fitting_groups(majorities, [*_FORMS, _COUNT_ONLY], palette, width)


def voter_change_forms(state: ScreenState) -> list[Pieces]:
    """Return ways to say who is in the configurations that the cards name."""
    change = voter_change(state.view)
    if change is None:
        return []
    named = change.voters_by_name.items()
    in_full = [(name, " ".join(f"S{voter}" for voter in voters)) for name, voters in named]
    in_brief = [(name, "{" + ranges(voters, shortest=3) + "}") for name, voters in named]
    forms: list[Pieces] = []
    for texts, sign in (in_full, " = "), (in_brief, " = "), (in_brief, " "):
        line = "  ".join(f"{name}{sign}{voters}" for name, voters in texts)
        forms.append([(line, state.palette.text)])
    return forms


def deposition_forms(server: ServerView, palette: Palette) -> list[Pieces]:
    """Return ways to say why a deposed server no longer leads."""
    name = f"S{server.id}"
    wordings = (
        f"{name} stepped down when it saw the higher term {server.term}",
        f"higher term {server.term} deposed {name}",
    )
    return [[(text, palette.text)] for text in wordings]


def draw_majorities(canvas: Canvas, state: ScreenState, top: int) -> None:
    """Centre the tally, or else the configurations' voters, on the lines from ``top`` down."""
    blocks: Iterable[Block] = ([form] for form in voter_change_forms(state))
    if (majorities := shown_majorities(state)) is not None:
        blocks = majority_blocks(majorities, state.palette, canvas.width)
    for block in blocks:
        spare = canvas.width - max(map(width_of_pieces, block))
        if spare >= 0:
            for y, line in enumerate(block, top):
                canvas.spans(spare // 2, y, line)
            return


def _fitting_groups(
    majorities: Majorities, forms: Sequence[_Form], palette: Palette, width: int
) -> Iterator[Block]:
    """Yield the lines of the groups in the first of ``forms`` that fits, if any does."""
    tally = majorities.tally
    for form in forms:
        lines = [_group(half, tally, form, palette) for half in tally.halves]
        if majorities.exclusions:
            exclusion = first_that_fits(majorities.exclusions, width) or majorities.exclusions[-1]
            lines.append([(exclusion, palette.text)])
        if all(width_of_pieces(line) <= width for line in lines):
            yield lines
            return


def _group(half: Half, tally: Tally, form: _Form, palette: Palette) -> Pieces:
    """Return a half's label, its servers and its verdict."""
    name = name_of_half(half)
    label = f"{name if form.has_full_name else name.removeprefix('C_')} "
    servers = _servers(half, tally, form, palette)
    widest = max(width_of_pieces(_servers(each, tally, form, palette)) for each in tally.halves)
    padding = " " * (widest - width_of_pieces(servers)) if form.aligns_verdicts else ""
    verdict = "majority" if half.is_majority else form.shortfall
    if form.has_count:
        verdict = f"{half.share}: {verdict}"
    style = palette.style("success" if half.is_majority else "error", bold=True)
    return [(label, palette.strong), *servers, (padding + verdict, style)]


def _servers(half: Half, tally: Tally, form: _Form, palette: Palette) -> Pieces:
    """Return each of a half's voters, followed by a blank."""
    if not form.lists_servers:
        return []
    pieces: list[Piece] = []
    for server in tally.voters if form.is_aligned else half.voters:
        pieces += [_server(server, half, form, palette), (" ", palette.text)]
    return pieces


def _server(server: ServerId, half: Half, form: _Form, palette: Palette) -> Piece:
    """Return a server's name, marked if it counts; blanks if it is only in the other half."""
    name = f"{form.prefix}{server}"
    if server in half.counted:
        return name + COUNTED_MARK, palette.style("rv-ink", on="success", bold=True)
    if server in half.voters:
        return f"{name} ", palette.fill_panel
    return " " * len(name + COUNTED_MARK), palette.text
