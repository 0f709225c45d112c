"""The themes: the colours of the screen and of slides.

Each theme has its own term colours, because colours that are bright on black vanish on white. Every
text colour has a contrast ratio of at least 4.5 against its background, which a test checks. Colour
is never the only cue: roles have shapes and names, terms have numbers, and messages have labels.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

TERM_COLOURS = 8
"""The number of colours for terms. Later terms reuse them in order."""


@dataclass(frozen=True)
class ColourTheme:
    """A theme's colours. The fields are those of Textual's ``Theme``, which loads its widgets."""

    name: str
    dark: bool
    primary: str
    secondary: str
    accent: str
    foreground: str
    background: str
    surface: str
    panel: str
    success: str
    warning: str
    error: str
    variables: dict[str, str]


def _terms(colours: str) -> dict[str, str]:
    """Return the theme variables ``rv-term-1``, ``rv-term-2``, … for space-separated colours."""
    return {f"rv-term-{number}": colour for number, colour in enumerate(colours.split(), 1)}


DARK = ColourTheme(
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

LIGHT = ColourTheme(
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
        # Orange and yellow are both brown when they are dark enough for small text.
        "rv-outline-2": "#E06400",
        "rv-outline-4": "#948C00",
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
