"""The themes, and the styles that the panels draw with.

Each theme has its own term colours, because colours that are bright on black vanish on white. Every
text colour has a contrast ratio of at least 4.5 against its background, which a test checks. Colour
is never the only cue: roles have shapes and names, terms have numbers, and messages have labels.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cache, cached_property

from rich.color import Color, blend_rgb
from rich.style import Style
from textual.theme import Theme

TERM_COLOURS = 8


def _terms(colours: str) -> dict[str, str]:
    return {f"rv-term-{number}": colour for number, colour in enumerate(colours.split(), 1)}


DARK = Theme(
    name="raftviz-dark",
    dark=True,
    primary="#7CC4F5",
    secondary="#B9A7FF",
    accent="#F0E442",
    foreground="#E6E9EF",
    background="#0D1016",
    surface="#0D1016",
    panel="#171C26",
    success="#35C99A",
    warning="#F2B033",
    error="#FF8066",
    variables={
        "rv-dim": "#98A2B3",
        "rv-faint": "#7D879A",
        "rv-line": "#3A4456",
        "rv-box": "#232936",
        "rv-ink": "#0D1016",
        "rv-frozen": "#A5ECFF",
        **_terms("#5DB8F0 #F0A52B #B3A0FF #E8DE52 #35C99A #EE95C4 #3FE6F5 #86B84A"),
        "block-cursor-background": "#7CC4F5",
        "block-cursor-foreground": "#0D1016",
        "footer-background": "#171C26",
    },
)

LIGHT = Theme(
    name="raftviz-light",
    dark=False,
    primary="#0A5F99",
    secondary="#5B3FB8",
    accent="#7A5A00",
    foreground="#1A1E27",
    background="#FCFCFA",
    surface="#FCFCFA",
    panel="#ECEEF1",
    success="#006B4A",
    warning="#7D5300",
    error="#B42318",
    variables={
        "rv-dim": "#4C5566",
        "rv-faint": "#626B7B",
        "rv-line": "#AEB6C2",
        "rv-box": "#ECEEF1",
        "rv-ink": "#FCFCFA",
        "rv-frozen": "#00596E",
        **_terms("#0064A4 #A35200 #5F45BD #686000 #006B4A #9A3571 #002C54 #1F7000"),
        "block-cursor-background": "#0A5F99",
        "block-cursor-foreground": "#FCFCFA",
        "footer-background": "#ECEEF1",
    },
)


HIGH_CONTRAST = replace(
    DARK,
    name="raftviz-high-contrast",
    primary="#9AD7FF",
    foreground="#FFFFFF",
    background="#000000",
    surface="#000000",
    panel="#1C1C1C",
    success="#5CF2BE",
    warning="#FFC857",
    error="#FFA08C",
    variables=DARK.variables
    | _terms("#7FD0FF #FFB83D #CDBFFF #F7EB55 #4DEBB8 #FFADD8 #80FFFF #94C95A")
    | {"rv-dim": "#DADFE8", "rv-faint": "#C3CAD6", "rv-line": "#98A2B3"}
    | {"rv-ink": "#000000", "rv-box": "#1C1C1C"},
)
"""For washed-out projectors and low vision: text has a contrast ratio of at least 7."""

COLOUR_BLIND = replace(
    DARK,
    name="raftviz-colour-blind",
    success="#7CC4F5",
    warning="#F4E184",
    error="#ED692D",
    variables=DARK.variables
    | _terms("#BDFFFF #FFB800 #E3AFFF #E6FE87 #48FFB5 #FA01FF #10A1A0 #819A6E"),
)
"""Terms differ from each other and from errors with protanopia, deuteranopia and tritanopia."""

THEMES = (DARK, LIGHT, HIGH_CONTRAST, COLOUR_BLIND)
_COMMITTED_IN_256 = {
    True: ("#005f87", "#875f00", "#5f5f87", "#5f5f00", "#005f5f", "#87005f", "#005fd7", "#005f00"),
    False: ("#87d7ff", "#ffd787", "#d7afff", "#ffff87", "#afffd7", "#ffafd7", "#5fffff", "#afd75f"),
}
"""The fills of committed entries with 256 colours, by whether the theme is dark.

Rounding a mixed colour to the nearest of them would turn a dark orange into red.
"""

# The 16 ANSI colours, in the shades that Rich maps to their numbers. A terminal has its own shades.
_BLACK, _DARK_GREY, _GREY, _WHITE = "#000000", "#555555", "#aaaaaa", "#ffffff"
_RED, _GREEN, _YELLOW = "#aa0000", "#00aa00", "#aa5500"
_BLUE, _MAGENTA, _CYAN = "#0000aa", "#aa00aa", "#00aaaa"
_BRIGHT = {_RED: "#ff5555", _GREEN: "#55ff55", _YELLOW: "#ffff55"}
_BRIGHT |= {_BLUE: "#5555ff", _MAGENTA: "#ff55ff", _CYAN: "#55ffff"}
_ROLES_IN_16 = {  # in a dark theme, and in a light one
    "background surface panel rv-box rv-ink": (_BLACK, _WHITE),
    "foreground": (_WHITE, _BLACK),
    "rv-dim rv-faint": (_GREY, _DARK_GREY),
    "rv-line": (_DARK_GREY, _DARK_GREY),  # the Linux console draws a white background in grey
    "primary rv-frozen": (_BRIGHT[_CYAN], _BLUE),
    "success": (_BRIGHT[_GREEN], _GREEN),
    "warning": (_BRIGHT[_YELLOW], _MAGENTA),
    "error": (_BRIGHT[_RED], _RED),
}
VARIABLES_IN_16 = {
    is_dark: {name: pair[side] for names, pair in _ROLES_IN_16.items() for name in names.split()}
    for side, is_dark in enumerate((True, False))
}
"""What replaces a theme's colours with 16 colours, by whether the theme is dark."""
_TERMS_IN_16 = {True: (_CYAN, _YELLOW, _MAGENTA, _GREEN, _BLUE), False: (_BLUE, _MAGENTA, _GREEN)}
"""The terms' hues. Red is reserved for errors, and yellow and cyan are illegible on white."""
_NAMED = ("primary", "foreground", "background", "panel", "success", "warning", "error")


def _named(theme: Theme) -> dict[str, str]:
    values = {name: getattr(theme, name) for name in _NAMED}
    return {name: value for name, value in values.items() if value is not None}


@cache
def mix(ground: str, colour: str, share: float) -> str:
    """Return ``ground`` with ``share`` (0 to 1) of ``colour`` mixed in."""
    start, end = (Color.parse(one).get_truecolor() for one in (ground, colour))
    return blend_rgb(start, end, share).hex


def _grey(colour: str) -> str:
    return "#" + f"{sum(Color.parse(colour).get_truecolor()) // 3:02x}" * 3


@dataclass(frozen=True)
class TermColours:
    """The colours of one term, for ``Palette.style``."""

    full: str
    """A leader's card, a request's chip, and text about the term. Text on it is ``rv-ink``."""
    tint: str
    """A follower's card. Text on it is ``foreground`` or ``full``."""
    committed: str
    """A committed log entry. Text on it is ``foreground``."""
    faded: str
    """A committed entry of a crashed server. Text on it is ``rv-dim``."""
    bar: str
    """The time that remains on an election timer."""
    track: str
    """The time that has elapsed on an election timer."""
    ahead: str
    """The part of a wire that a message has yet to travel."""


def _style(ink: str, *, on: str = "background", bold: bool = False) -> cached_property[Style]:
    """Declare an attribute of ``Palette`` that holds this style in the palette's theme."""
    return cached_property(lambda palette: palette.style(ink, on=on, bold=bold))


@dataclass(frozen=True, eq=False)
class Palette:
    """The styles of one theme.

    Each style is created once and cached, because a canvas compares styles by identity.
    For the same reason, a palette equals only itself.
    """

    variables: Mapping[str, str]
    is_dark: bool = True
    ascii: bool = False
    """Whether the terminal gets only ASCII characters, so that block digits cannot be drawn."""
    has_256_colours: bool = False
    """Whether the terminal lacks true colour, so that mixed colours would shift their hue."""
    _styles: dict[tuple[str, str, bool], Style] = field(default_factory=dict)

    text = _style("foreground")
    """The style of ordinary text."""
    strong = _style("foreground", bold=True)
    """The style of emphasized text."""
    marked = _style("background", on="foreground")
    """The style of text that is selected with the mouse."""
    dim = _style("rv-dim")
    """The style of labels."""
    faint = _style("rv-faint")
    """The style of secondary remarks."""
    line = _style("rv-line")
    """The style of borders and rulers. It is not meant for text."""
    key = _style("primary", bold=True)
    """The style of the name of a key that the user can press."""
    good = _style("success")
    """The style of text that reports success, such as a granted vote."""
    bad = _style("error")
    """The style of text that reports a failure, such as a lost message or a dead server."""
    bad_bold = _style("error", bold=True)
    """The style of text that reports a failure and must stand out."""
    warn = _style("warning")
    """The style of warnings, such as a paused server or an unknown outcome."""
    warn_bold = _style("warning", bold=True)
    """The style of a warning that must stand out, such as the one in place of a paused timer."""
    frozen = _style("rv-frozen")
    """The style of text that indicates that simulated time is frozen."""
    fill_bad = _style("rv-ink", on="error", bold=True)
    """The style of a badge (text on a coloured background) that reports a failure."""
    fill_ask = _style("rv-ink", on="foreground", bold=True)
    """The style of a badge (text on a coloured background) that stands for a request."""
    fill_frozen = _style("rv-ink", on="rv-frozen", bold=True)
    """The style of the badge (text on a coloured background) shown while time is frozen."""
    fill_accent = _style("rv-ink", on="primary", bold=True)
    """The style of the badge (text on a coloured background) shown while time runs."""
    fill_panel = _style("foreground", on="panel")
    """The style of ordinary text on the background colour of buttons."""
    fill_faint = _style("rv-dim", on="panel")
    """The style of dimmed text on the background colour of buttons."""
    fill_error = _style("error", on="panel")
    """The style of an error message on the background colour of buttons."""
    fill_key = _style("primary", on="panel", bold=True)
    """The style of a key's name on the background colour of buttons."""

    @classmethod
    def of(cls, theme: Theme, *, ascii: bool = False, system: str | None = None) -> Palette:
        """Return a theme's palette for a colour system of Rich. Gaps get raftviz's own colours."""
        if system == "standard":
            return _SixteenColours(VARIABLES_IN_16[theme.dark], theme.dark, ascii)
        ours = DARK if theme.dark else LIGHT
        variables = {**_named(ours), **ours.variables, **_named(theme), **theme.variables}
        return cls(variables, theme.dark, ascii, has_256_colours=system == "256")

    def style(self, ink: str, *, on: str = "background", bold: bool = False) -> Style:
        """Return the style of one colour on another: each a variable's name, or ``#RRGGBB``."""
        if (style := self._styles.get((ink, on, bold))) is None:
            colour, ground = (Color.parse(self.variables.get(name, name)) for name in (ink, on))
            style = self._styles[ink, on, bold] = Style(color=colour, bgcolor=ground, bold=bold)
        return style

    def colours(self, term: int) -> TermColours:
        """Return a term's colours. Term 0, before any election, is grey."""
        return self._colours[(term - 1) % TERM_COLOURS + 1 if term else 0]

    @cached_property
    def _colours(self) -> tuple[TermColours, ...]:
        return tuple(map(self._mixed, range(TERM_COLOURS + 1)))

    def _mixed(self, number: int) -> TermColours:
        name = f"rv-term-{number}" if number else "rv-dim"
        ground, full = self.variables["background"], self.variables[name]
        # Tints of a light theme's own term colours would be muddy.
        pigment = full if self.is_dark else DARK.variables[name]
        tint, committed = (0.18, 0.38) if self.is_dark else (0.22, 0.51)
        colours = TermColours(
            full=full,
            tint=mix(ground, pigment, tint),
            committed=mix(ground, pigment, committed),
            faded=mix(ground, pigment, tint * 0.75),
            bar=mix(ground, full, 0.7 if self.is_dark else 0.85),
            track=mix(ground, pigment, committed * 0.8),
            ahead=mix(ground, full, 0.5),
        )
        if not self.has_256_colours or not number:
            return colours
        greys = {part: _grey(getattr(colours, part)) for part in ("tint", "faded", "track")}
        return replace(colours, committed=_COMMITTED_IN_256[self.is_dark][number - 1], **greys)

    def term(self, term: int, *, bold: bool = False) -> Style:
        """Return the colour of a term; term 0, before any election, has none."""
        return self.style(self.colours(term).full, bold=bold) if term else self.dim

    def fill_term(self, term: int) -> Style:
        """Return the style of text on a surface in the term's colour."""
        if term == 0:
            return self.fill_panel
        return self.style("rv-ink", on=self.colours(term).full, bold=True)


class _SixteenColours(Palette):
    """A palette without mixed colours, which would be rounded to the background or to red."""

    def style(self, ink: str, *, on: str = "background", bold: bool = False) -> Style:
        if on == _DARK_GREY:  # a tinted surface keeps only its edge
            on = "background"
        elif ink in ("foreground", "rv-dim", "rv-ink") and on in (*_BRIGHT, *_BRIGHT.values()):
            ink = _WHITE if on in (_BLUE, _MAGENTA, _BRIGHT[_BLUE]) else _BLACK
        # Many terminals draw bold text in the bright variant of its colour.
        is_bright = self.variables.get(ink, ink) in (_WHITE, *_BRIGHT.values())
        return super().style(ink, on=on, bold=bold and is_bright)

    def colours(self, term: int) -> TermColours:
        hues, grey = _TERMS_IN_16[self.is_dark], _DARK_GREY
        hue = hues[(term - 1) % len(hues)]
        full, fill = (_BRIGHT[hue], hue) if self.is_dark else (hue, _BRIGHT[hue])
        if term == 0:
            full, fill = (_GREY if self.is_dark else _BLACK), grey
        return TermColours(full, grey, fill, faded=fill, bar=full, track=grey, ahead=fill)
