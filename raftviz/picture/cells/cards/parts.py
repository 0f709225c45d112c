"""The parts that cards of several sizes share: colours, body, tally, notes, timer and brackets."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import assert_never

from rich.style import Style
from textual.geometry import Region

from raft.core.value import value
from raftviz.model.tally import Half
from raftviz.model.text.nouns import plural
from raftviz.picture.cells.box import DASHED, FILLED, HEAVY, ROUNDED, draw_box
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.notes import configuration_forms, note_forms
from raftviz.picture.content.faces import Body, CardStatus, Face
from raftviz.style.palette import Palette, TermColours, mix
from raftviz.style.widths import (
    Piece,
    Pieces,
    clip,
    first_that_fits,
    fit_or_clip,
    fit_or_overflow,
    width_of,
)

INSET = 2
"""The cells between the side of a card with a body and its text: the edge and a blank."""
PAUSE_MARK = "■"

_EIGHTHS = " ▏▎▍▌▋▊▉"
"""A cell that is filled from the left, by the number of eighths."""

LOW_BAR = "▄"
"""The character of a timer inside a card. The timer has several cells, and drains by colour."""
HIGH_BAR = "▀"
"""The character of a timer that replaces a card's bottom edge."""
GAUGE = "▁▂▃▄▅▆"
"""The characters of a timer of one cell, which drains by height, from empty to full."""
FADE_STEPS = 3
"""The shades that a cell of a bar passes through, so that the bar drains smoothly."""

# The rows of the boxes, as for ``draw_box``.
_HALO = ("▛▀▜", "▌ ▐", "▙▄▟")
_EDGES = {
    Body.SOLID: FILLED,
    Body.TINTED: FILLED,
    Body.FRAMED: HEAVY,
    Body.OUTLINED: ROUNDED,
    Body.DASHED: DASHED,
}


@value
class CardStyles:
    """The styles of one card. ``fill`` is the colour that they are drawn on."""

    fill: str
    name: Style
    role: Style
    term: Style
    accent: Style
    """The style of the block digits and of the tally's dots."""
    edge: Style


# --- Colours and the body ------------------------------------------------------------------------


def card_styles(face: Face, palette: Palette) -> CardStyles:
    """Return the styles of a card. Every live server's card has the colour of its term."""
    colours = palette.colours(face.term)
    body = face.status.body
    match body:
        case Body.SOLID:
            text = palette.style("rv-ink", on=colours.full, bold=True)
            return _uniform_styles(colours.full, text, edge=palette.style(colours.full))
        case Body.TINTED:
            return _quiet_styles(palette, colours.full, fill=colours.tint, edge=colours.tint)
        case Body.OUTLINED:
            return _quiet_styles(palette, colours.full, fill="background", edge=colours.full)
        case Body.FRAMED:
            return CardStyles(
                fill="background",
                name=palette.strong,
                role=palette.style(colours.full, bold=True),
                term=palette.style(colours.full, bold=True),
                accent=palette.style(colours.full),
                edge=palette.style(colours.full),
            )
        case Body.DASHED:
            return CardStyles(
                fill="background",
                name=palette.dim,
                role=palette.bad if face.status is CardStatus.CRASHED else palette.dim,
                term=palette.dim,
                accent=palette.faint,
                edge=palette.faint,
            )
        case _:
            assert_never(body)


def _uniform_styles(fill: str, text: Style, edge: Style) -> CardStyles:
    """Return the styles of a card whose text all has one style."""
    return CardStyles(fill=fill, name=text, role=text, term=text, accent=text, edge=edge)


def _quiet_styles(palette: Palette, term_colour: str, *, fill: str, edge: str) -> CardStyles:
    """Return the styles of a card whose name and role have the ordinary colour of text."""
    coloured = palette.style(term_colour, on=fill)
    return CardStyles(
        fill=fill,
        name=palette.style("foreground", on=fill, bold=True),
        role=palette.style("foreground", on=fill),
        term=coloured,
        accent=coloured,
        edge=palette.style(edge),
    )


def flat_styles(face: Face, palette: Palette) -> CardStyles:
    """Return the styles of a card that is too short for edges.

    A stronger tint stands in for a candidate's heavy frame, and a highlighted name for the thick
    border of a lesson's subject.
    """
    styles = card_styles(face, palette)
    if face.status.body is Body.FRAMED:
        fill = palette.colours(face.term).committed
        text = palette.style("foreground", on=fill, bold=True)
        styles = _uniform_styles(fill, text, styles.edge)
    return replace(styles, name=palette.fill_ask) if face.is_subject else styles


def draw_body(
    canvas: Canvas, region: Region, face: Face, styles: CardStyles, palette: Palette
) -> None:
    """Draw an empty card. The subject of a lesson step gets a thick border."""
    if face.is_subject:
        draw_box(canvas, region, _HALO, palette.style("foreground", on=styles.fill), styles.name)
    else:
        draw_box(canvas, region, _EDGES[face.status.body], styles.edge, styles.name)


# --- Text ----------------------------------------------------------------------------------------


def role_text(face: Face, width: int) -> str:
    """Return the longest form of a server's role that fits.

    The shortest is the role's one-character sign, with a ``?`` if the role is a guess.
    """
    return fit_or_clip((face.label, face.word, face.status.sign + face.doubt), width)


def value_and_term(face: Face, styles: CardStyles, palette: Palette, width: int) -> Pieces:
    """Return a card's value in inverse video, and after it ``term 3`` if that fits.

    A crashed server's value is dim, because it is only on the server's disk.
    """
    is_live = face.status.body is not Body.DASHED
    style = palette.style("background", on="foreground", bold=True) if is_live else palette.dim
    forms: list[Pieces] = []
    for term in (face.terms.long, ""):
        after = [(f" {term}", styles.term)] if term else []
        forms += [[(f" {face.value} ", style), *after], [(face.value, style), *after]]
    return fit_or_overflow([*forms, [(clip(face.value, width), style)]], width)


def term_after_role(face: Face, value_width: int) -> str:
    """Return `` t3`` if a card's value leaves no room for ``term 3``; otherwise nothing.

    The short form never stands beside the value, where it would read as the term of that entry.
    """
    if not face.value or not face.shows_term:
        return ""
    fits_beside_value = width_of(f"{face.value} {face.terms.long}") <= value_width
    return "" if fits_beside_value else f" {face.terms.short}"


def role_and_term(face: Face, styles: CardStyles, term: str, width: int) -> Pieces:
    """Return the role or, for a candidate, the tally, followed by ``term``, which may be empty."""
    room = width - len(term)
    if face.tally:
        return [*tally_spans(face, styles, room), (term, styles.term)]
    return [(role_text(face, room), styles.role), (term, styles.term)]


def fraction_of(tally: Sequence[Half]) -> str:
    """Return the votes received over the votes needed, such as "2/3", or "1/2 old" if joint."""
    votes = deciding_half(tally)
    return f"{votes.have}/{votes.needed} {votes.name}".rstrip()


def deciding_half(tally: Sequence[Half]) -> Half:
    """Return the first half that lacks a majority, or else the last."""
    return next((half for half in tally if not half.is_majority), tally[-1])


def tally_spans(face: Face, styles: CardStyles, width: int) -> Pieces:
    """Return the longest form of a server's count that fits, such as ``2 votes ●●○``.

    The shortest form is never clipped, so it may exceed ``width``.
    """

    def words(text: str) -> Piece:
        return text, styles.name

    def dots(votes: Half) -> Piece:
        """Return one dot for each vote needed, filled once it is received."""
        return ("●" * votes.have).ljust(votes.needed, "○"), styles.accent

    fraction = fraction_of(face.count)
    forms: list[Pieces]
    if len(face.count) == 1:
        (votes,) = face.count
        noun = plural(votes.have, face.count_noun)
        forms = [
            [words(f"{votes.have} {noun} "), dots(votes)],
            [words(f"{fraction} "), dots(votes)],
            [words(f"{fraction} {face.count_noun}s")],
        ]
    else:
        old, new = face.count
        deciding = deciding_half(face.count)
        forms = [
            [words("old "), dots(old), words(" new "), dots(new)],
            [words(f"{deciding.name} "), dots(deciding)],
        ]
    return fit_or_overflow([*forms, [words(fraction)]], width)


def note_spans(face: Face, palette: Palette, width: int) -> Pieces:
    """Return a server's main note, and after it any name of its configuration.

    The name takes the place of an activity if both do not fit, but never that of a fault.
    """
    if not face.configuration:
        return _main_note(face, palette, width)
    style = card_styles(face, palette).name
    names = configuration_forms(face)
    if face.faults:
        name = first_that_fits(names, width - len("! "))
        badge = _main_note(face, palette, width - len(f" {name}") if name else width)
        return [*badge, (f" {name}", style)] if name else badge
    activity = note_forms(face.activities[0]) if face.activities else ()
    forms = [*(f"{form} · {names[0]}" for form in activity), *names]
    return [(fit_or_clip(_padded_and_bare(forms), width), style)]


def _main_note(face: Face, palette: Palette, width: int) -> Pieces:
    """Return a server's first fault or else its first activity, if any, in a form that fits.

    A fault, such as a bad disk, is a red badge with the number of further faults. An activity is
    what the server is in the middle of, such as receiving a snapshot.
    """
    if face.faults:
        first, *others = face.faults
        more = f" +{len(others)}" if others else ""
        forms = _padded_and_bare(form + more for form in note_forms(first))
        return [(fit_or_clip([*forms, f"!{more}", "!"], width), palette.fill_bad)]
    if face.activities:
        forms = _padded_and_bare(note_forms(face.activities[0]))
        return [(fit_or_clip(forms, width), card_styles(face, palette).term)]
    return ()


def _padded_and_bare(forms: Iterable[str]) -> list[str]:
    """Return each form twice: first with a blank on each side, and then without."""
    return [variant for form in forms for variant in (f" {form} ", form)]


def fault_mark(face: Face, palette: Palette) -> Pieces:
    """Return a red ``!`` if the server has a fault, for a card without room for a note."""
    return [("!", palette.fill_bad)] if face.faults else []


# --- Bars and timers -----------------------------------------------------------------------------


def bar(share: float, width: int) -> str:
    """Return a bar ``width`` cells wide, filled to ``share``, in steps of an eighth of a cell."""
    share = min(max(share, 0.0), 1.0)
    full_cells, eighths = divmod(round(share * width * len(_EIGHTHS)), len(_EIGHTHS))
    partial_cell = _EIGHTHS[eighths] if eighths else ""
    return ("█" * full_cells + partial_cell).ljust(width)


@value
class Timer:
    """The place and look of a card's election timer."""

    region: Region
    """The timer's cells, relative to the card."""
    characters: str
    """``LOW_BAR``, ``HIGH_BAR`` or ``GAUGE``."""
    on: str
    """The colour behind the timer."""

    def spans(self, share: float, term: int, palette: Palette) -> Pieces:
        """Return the timer with ``share`` of its time left, in the colour of ``term``."""
        remaining = palette.style(_timer_colour(term, palette), on=self.on)
        if self.characters == GAUGE:
            level = round(share * (len(GAUGE) - 1))
            return [(GAUGE[level], remaining)]
        if palette.ascii:
            filled = "=" * round(share * self.region.width)
            return [(filled.ljust(self.region.width, "."), remaining)]
        return self._fading_bar(share, term, palette, remaining)

    def _fading_bar(self, share: float, term: int, palette: Palette, remaining: Style) -> Pieces:
        """Return the cells of the time that remains, one cell that fades, and the elapsed ones."""
        colours = palette.colours(term)
        width = self.region.width
        full_cells, steps = divmod(round(share * width * FADE_STEPS), FADE_STEPS)
        elapsed_cells = width - full_cells - 1
        pieces = []
        if full_cells > 0:
            pieces.append((self.characters * full_cells, remaining))
        if full_cells < width:
            shade = fading_colour(colours, steps)
            pieces.append((self.characters, palette.style(shade, on=self.on)))
        if elapsed_cells > 0:
            elapsed = palette.style(colours.track, on=self.on)
            pieces.append((self.characters * elapsed_cells, elapsed))
        return pieces


def timer_sample(term: int, palette: Palette, width: int) -> Piece:
    """Return a full timer, ``width`` cells wide, for a legend."""
    character = "=" if palette.ascii else LOW_BAR
    return character * width, palette.style(_timer_colour(term, palette))


def _timer_colour(term: int, palette: Palette) -> str:
    """Return the colour of the time left. Thin ASCII characters need the contrast of text."""
    colours = palette.colours(term)
    return colours.full if palette.ascii else colours.bar


# --- The selection -------------------------------------------------------------------------------


def draw_brackets(canvas: Canvas, region: Region, palette: Palette) -> None:
    """Mark the selected card: beside its corners or, where those cells are taken, on them."""
    has_edges = region.height > 2  # the corners of a shorter card hold text

    def mark(bracket: str, *, y: int, corner_x: int, beside_x: int) -> None:
        if canvas.is_free(beside_x, y, 1):
            canvas.text(beside_x, y, bracket, palette.strong)
        elif has_edges:
            canvas.text(corner_x, y, bracket, palette.strong)

    def mark_row(y: int, left: str, right: str) -> None:
        mark(left, y=y, corner_x=region.x, beside_x=region.x - 1)
        mark(right, y=y, corner_x=region.right - 1, beside_x=region.right)

    if region.height == 1:
        mark_row(region.y, "[", "]")
    else:
        mark_row(region.y, "┏", "┓")
        mark_row(region.bottom - 1, "┗", "┛")


def fading_colour(colours: TermColours, steps: int) -> str:
    """Return the colour of a timer's cell that has that many of ``FADE_STEPS`` left."""
    return mix(colours.track, colours.bar, steps / FADE_STEPS)


def name_within(face: Face, width: int) -> str:
    """Return a server's name. A label that is too wide keeps its last word, as ``follower a``."""
    if not face.alias:
        return face.name
    return fit_or_clip((face.alias, face.alias.split()[-1]), width)
