"""The parts that cards of several sizes share: colours, body, tally, notes, timer and brackets."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.style import Style
from textual.geometry import Region

from raft.core.value import value
from raftviz.tui.draw.box import HEAVY, ROUNDED, draw_box
from raftviz.tui.draw.canvas import Canvas, Pieces, clip, width_of, width_of_pieces
from raftviz.tui.draw.theme import Palette, mix
from raftviz.tui.scene.cards.face import Body, CardStatus, Face
from raftviz.tui.scene.sides import Count

_EIGHTHS = " ▏▎▍▌▋▊▉"

# The looks of one cell of a timer, from elapsed to remaining.
LOW_BAR, HIGH_BAR, GAUGE = "▄", "▀", "▁▂▃▄▅▆"
"""The characters of a timer: a bar of several cells drains by colour, a single cell by height."""
_FADE_STEPS = 3
"""The shades that a cell of a bar passes through, so that the bar drains smoothly."""

# The rows of the boxes, as for ``draw_box``.
_FILLED = ("▗▄▖", "▐ ▌", "▝▀▘")
_HALO = ("▛▀▜", "▌ ▐", "▙▄▟")
_EDGES = {
    Body.SOLID: _FILLED,
    Body.TINTED: _FILLED,
    Body.FRAMED: HEAVY,
    Body.OUTLINED: ROUNDED,
    Body.DASHED: ("╭╌╮", "╎ ╎", "╰╌╯"),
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


def card_styles(face: Face, palette: Palette) -> CardStyles:
    """Return the styles for a card's text."""
    colours, body, style = palette.colours(face.term), face.status.body, palette.style
    if body is Body.SOLID:
        ink = style("rv-ink", on=colours.full, bold=True)
        return CardStyles(colours.full, ink, ink, ink, ink, style(colours.full))
    if body is Body.DASHED:
        role = palette.bad if face.status is CardStatus.CRASHED else palette.dim
        return CardStyles(
            "background", palette.dim, role, palette.dim, palette.faint, palette.faint
        )
    fill = colours.tint if body is Body.TINTED else "background"
    is_loud = body is Body.FRAMED
    return CardStyles(
        fill=fill,
        name=style("foreground", on=fill, bold=True),
        role=style(colours.full, bold=True) if is_loud else style("foreground", on=fill),
        term=style(colours.full, on=fill, bold=is_loud),
        accent=style(colours.full, on=fill),
        edge=style(colours.tint if body is Body.TINTED else colours.full),
    )


def draw_body(
    canvas: Canvas, region: Region, face: Face, styles: CardStyles, palette: Palette
) -> None:
    """Draw an empty card. The subject of a lesson step gets a thick border."""
    if face.is_subject:
        draw_box(canvas, region, _HALO, palette.style("foreground", on=styles.fill), styles.name)
    else:
        draw_box(canvas, region, _EDGES[face.status.body], styles.edge, styles.name)


def fitting(forms: Iterable[str], width: int) -> str:
    """Return the first form that fits, or else the last one, shortened."""
    form = ""
    for form in forms:
        if width_of(form) <= width:
            return form
    return clip(form, width)


def role_text(face: Face, width: int) -> str:
    """Return the longest form of a server's role that fits."""
    return fitting((face.label, face.word, face.status.sign + face.doubt), width)


def fitting_spans(forms: Sequence[Pieces], width: int) -> Pieces:
    """Return the first form that fits, or else the last one."""
    return next((form for form in forms if width_of_pieces(form) <= width), forms[-1])


def fractions(tally: Sequence[Count]) -> str:
    """Return the votes received over the votes needed, such as "2/3", or "2/2+1/3" if joint."""
    return "+".join(f"{half.have}/{half.needed}" for half in tally)


def tally_spans(face: Face, styles: CardStyles, width: int) -> Pieces:
    """Return a candidate's tally. It has one dot for each vote needed, filled once received.

    The shortest form is never clipped, so it may exceed ``width``.
    """
    dots = [("●" * half.have).ljust(half.needed, "○") for half in face.tally]
    brief = fractions(face.tally)
    forms: list[Pieces]
    if len(dots) == 1:
        have = face.tally[0].have
        votes = f"{have} vote{'' if have == 1 else 's'}"
        forms = [[(f"{text} ", styles.name), (dots[0], styles.accent)] for text in (votes, brief)]
        forms += [[(f"{brief} votes", styles.name)]]
    else:
        old, new = ((half, styles.accent) for half in dots)
        forms = [
            [("old ", styles.name), old, (" new ", styles.name), new],
            [old, (" + ", styles.name), new],
        ]
    return fitting_spans([*forms, [(brief, styles.name)]], width)


def note_spans(face: Face, palette: Palette, width: int) -> Pieces:
    """Return the first note. A fault is a red badge, with the number of further faults."""
    if not (notes := face.faults or face.activities):
        return ()
    more = f" +{len(face.faults) - 1}" if face.faults[1:] else ""
    forms = [f"{pad}{form}{more}{pad}" for form in notes[0] for pad in (" ", "")]
    if face.faults:
        return [(fitting([*forms, f"!{more}", "!"], width), palette.fill_bad)]
    return [(fitting(forms, width), card_styles(face, palette).term)]


def bar(share: float, width: int) -> str:
    """Return a bar ``width`` cells wide, filled to ``share``, in steps of an eighth of a cell."""
    full, part = divmod(round(min(max(share, 0.0), 1.0) * width * 8), 8)
    return ("█" * full + (_EIGHTHS[part] if part else "")).ljust(width)


@value
class Timer:
    """The place and look of a card's election timer."""

    region: Region
    levels: str
    on: str
    """The colour behind the timer."""

    def spans(self, share: float, term: int, palette: Palette) -> Pieces:
        """Return the timer with ``share`` of its time left. It drains from right to left."""
        colours, width = palette.colours(term), self.region.width
        left = palette.style(_timer_colour(term, palette), on=self.on)
        if self.levels == GAUGE:
            return [(GAUGE[round(share * (len(GAUGE) - 1))], left)]
        if palette.ascii:
            return [(("=" * round(share * width)).ljust(width, "."), left)]
        full, part = divmod(round(share * width * _FADE_STEPS), _FADE_STEPS)
        fading = palette.style(mix(colours.track, colours.bar, part / _FADE_STEPS), on=self.on)
        elapsed = palette.style(colours.track, on=self.on)
        cells = (full, left), (min(width - full, 1), fading), (width - full - 1, elapsed)
        return [(self.levels * count, style) for count, style in cells if count > 0]


def timer_sample(term: int, palette: Palette, width: int) -> tuple[str, Style]:
    """Return a timer for a legend."""
    return ("=" if palette.ascii else LOW_BAR) * width, palette.style(_timer_colour(term, palette))


def _timer_colour(term: int, palette: Palette) -> str:
    """Return the colour of the time left. Thin ASCII characters need the contrast of text."""
    colours = palette.colours(term)
    return colours.full if palette.ascii else colours.bar


def draw_brackets(canvas: Canvas, region: Region, palette: Palette) -> None:
    """Mark the selected card: beside its corners or, where those cells are taken, on them."""
    left, top, right, bottom = region.x, region.y, region.right - 1, region.bottom - 1
    for y, pair in ((top, "[]"),) if top == bottom else ((top, "┏┓"), (bottom, "┗┛")):
        for x, step, bracket in ((left, -1, pair[0]), (right, 1, pair[1])):
            if canvas.is_free(x + step, y, 1):
                canvas.text(x + step, y, bracket, palette.strong)
            elif region.height > 2:  # the corners of a lower card hold text
                canvas.text(x, y, bracket, palette.strong)
