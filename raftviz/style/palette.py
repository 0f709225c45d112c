"""The styles that panels draw with, mixed from a theme for the colours that a terminal has."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cache, cached_property
from typing import NamedTuple, Protocol

from rich.color import Color, blend_rgb
from rich.style import Style

from raftviz.style.theme import DARK, LIGHT, TERM_COLOURS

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


def _variables_in_16(is_dark: bool) -> dict[str, str]:
    """Return the ANSI colour of each theme variable, in a dark or in a light theme."""
    variables = {}
    for names, (dark, light) in _ROLES_IN_16.items():
        for name in names.split():
            variables[name] = dark if is_dark else light
    return variables


VARIABLES_IN_16 = {is_dark: _variables_in_16(is_dark) for is_dark in (True, False)}
"""What replaces a theme's colours with 16 colours, by whether the theme is dark."""
_TERMS_IN_16 = {True: (_CYAN, _YELLOW, _MAGENTA, _GREEN, _BLUE), False: (_BLUE, _MAGENTA, _GREEN)}
"""The terms' hues. Red is reserved for errors, and yellow and cyan are illegible on white."""
_NAMED = ("primary", "foreground", "background", "panel", "success", "warning", "error")


class AnyTheme(Protocol):
    """One of raftviz's themes, or one of Textual's, which may lack some of the named colours."""

    @property
    def dark(self) -> bool: ...

    @property
    def variables(self) -> Mapping[str, str]: ...


def _named(theme: AnyTheme) -> dict[str, str]:
    """Return the colours that a theme sets as attributes instead of in its ``variables``."""
    values = {name: getattr(theme, name) for name in _NAMED}
    return {name: value for name, value in values.items() if value is not None}


@cache
def mix(ground: str, colour: str, share: float) -> str:
    """Return ``ground`` with ``share`` (0 to 1) of ``colour`` mixed in."""
    start, end = (Color.parse(shade).get_truecolor() for shade in (ground, colour))
    return blend_rgb(start, end, share).hex


def _grey(colour: str) -> str:
    """Return the grey, as ``#rrggbb``, whose level is the mean of a colour's three channels."""
    red, green, blue = Color.parse(colour).get_truecolor()
    level = (red + green + blue) // 3
    return f"#{level:02x}{level:02x}{level:02x}"


@dataclass(frozen=True)
class TermColours:
    """The colours of one term, for ``Palette.style``."""

    full: str
    """A leader's card, a request's chip, and text about the term. Text on it is ``rv-ink``."""
    outline: str
    """The box and the big digits of an uncommitted log entry. It is not meant for text."""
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


class _Shares(NamedTuple):
    """For each mixed colour of ``TermColours``, the share of the term's colour in the mix."""

    tint: float
    committed: float
    faded: float
    bar: float
    track: float
    ahead: float


_DARK_SHARES = _Shares(tint=0.18, committed=0.38, faded=0.135, bar=0.7, track=0.304, ahead=0.5)
_LIGHT_SHARES = _Shares(tint=0.22, committed=0.51, faded=0.165, bar=0.85, track=0.408, ahead=0.5)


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
    def of(cls, theme: AnyTheme, *, ascii: bool = False, system: str | None = None) -> Palette:
        """Return a theme's palette. Colours that the theme lacks come from raftviz's own themes.

        ``system`` is Rich's name for the terminal's colours: "standard" (16), "256" or "truecolor".
        """
        if system == "standard":
            return _SixteenColours(VARIABLES_IN_16[theme.dark], theme.dark, ascii)
        ours = DARK if theme.dark else LIGHT
        variables = {**_named(ours), **ours.variables, **_named(theme), **theme.variables}
        return cls(variables, theme.dark, ascii, has_256_colours=system == "256")

    def style(self, ink: str, *, on: str = "background", bold: bool = False) -> Style:
        """Return the style of one colour on another: each a variable's name, or ``#RRGGBB``."""
        style = self._styles.get((ink, on, bold))
        if style is None:
            colour = Color.parse(self.variables.get(ink, ink))
            ground = Color.parse(self.variables.get(on, on))
            style = Style(color=colour, bgcolor=ground, bold=bold)
            self._styles[ink, on, bold] = style
        return style

    def colours(self, term: int) -> TermColours:
        """Return a term's colours. Term 0, before any election, is grey."""
        number = (term - 1) % TERM_COLOURS + 1 if term else 0
        return self._colours[number]

    @cached_property
    def _colours(self) -> tuple[TermColours, ...]:
        """The grey of term 0, followed by the ``TERM_COLOURS`` sets of colours of later terms."""
        return tuple(map(self._mixed, range(TERM_COLOURS + 1)))

    def _mixed(self, number: int) -> TermColours:
        """Mix the theme's term colour ``number``, or grey for 0, with the background.

        The mixes are the weaker shades for the term's cards, log entries, timers and wires.
        """
        name = f"rv-term-{number}" if number else "rv-dim"
        ground = self.variables["background"]
        full = self.variables[name]
        # Tints of a light theme's own term colours would be muddy.
        pigment = full if self.is_dark else DARK.variables[name]
        shares = _DARK_SHARES if self.is_dark else _LIGHT_SHARES
        colours = TermColours(
            full=full,
            outline=self.variables.get(f"rv-outline-{number}", full),
            tint=mix(ground, pigment, shares.tint),
            committed=mix(ground, pigment, shares.committed),
            faded=mix(ground, pigment, shares.faded),
            bar=mix(ground, full, shares.bar),
            track=mix(ground, pigment, shares.track),
            ahead=mix(ground, full, shares.ahead),
        )
        if not self.has_256_colours or number == 0:
            return colours
        # Rounding to 256 colours would shift the hue of these mixes.
        return replace(
            colours,
            committed=_COMMITTED_IN_256[self.is_dark][number - 1],
            tint=_grey(colours.tint),
            faded=_grey(colours.faded),
            track=_grey(colours.track),
        )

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
        """Return the nearest legible style. Neutral text on a hue becomes white or black."""
        if on == _DARK_GREY:  # a tinted surface keeps only its edge
            on = "background"
        elif ink in ("foreground", "rv-dim", "rv-ink") and on in (*_BRIGHT, *_BRIGHT.values()):
            ink = _WHITE if on in (_BLUE, _MAGENTA, _BRIGHT[_BLUE]) else _BLACK
        # Many terminals draw bold text in the bright variant of its colour.
        is_bright = self.variables.get(ink, ink) in (_WHITE, *_BRIGHT.values())
        return super().style(ink, on=on, bold=bold and is_bright)

    def colours(self, term: int) -> TermColours:
        """Return a term's colours: the bright and the dark shade of one hue, and grey for tints."""
        hues = _TERMS_IN_16[self.is_dark]
        hue = hues[(term - 1) % len(hues)]
        if term == 0:
            full = _GREY if self.is_dark else _BLACK
            fill = _DARK_GREY
        elif self.is_dark:
            full = _BRIGHT[hue]
            fill = hue
        else:
            full = hue
            fill = _BRIGHT[hue]
        return TermColours(
            full=full,
            outline=full,
            tint=_DARK_GREY,
            committed=fill,
            faded=fill,
            bar=full,
            track=_DARK_GREY,
            ahead=fill,
        )
