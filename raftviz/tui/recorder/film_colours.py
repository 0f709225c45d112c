"""Lets one recording of a film play in every theme, by translating its colours.

A film is recorded in a theme in which each colour has one meaning. The web page's ``themes.js``
then replaces each colour with the one that has the same meaning in the reader's theme.
"""

from __future__ import annotations

from dataclasses import astuple, replace

from raftviz.picture.cells.cards.parts import FADE_STEPS, fading_colour
from raftviz.style.palette import Palette
from raftviz.style.theme import DARK, TERM_COLOURS, THEMES
from raftviz.tui.appearance import THEME_PREFIX

OUTLINE_VARIABLES = "rv-outline-"
"""The prefix of variables that only some themes have. A term's colours include their values."""
_OUTLINES = {"rv-outline-2": "#F0A52C", "rv-outline-4": "#E8DE53"}
RECORDED = replace(DARK, name="film", success="#35C99B", variables=DARK.variables | _OUTLINES)
"""The dark theme, except that success and two outlines differ imperceptibly from terms' colours."""
WIDGET_VARIABLES = ("block-cursor-", "footer-")
"""The prefixes of the theme's variables for Textual's own widgets, which no film shows."""


def translations() -> dict[str, dict[str, object]]:
    """Return each theme's ink and ground, and its replacement for each recorded colour.

    The themes have the names that users know, and the order in which a key cycles through them.
    """
    recorded = colours_of(Palette.of(RECORDED))
    themes: dict[str, dict[str, object]] = {}
    for theme in THEMES:
        palette = Palette.of(theme)
        themes[theme.name.removeprefix(THEME_PREFIX)] = {
            "ink": palette.variables["foreground"].lower(),
            "ground": palette.variables["background"].lower(),
            "colours": dict(zip(recorded, colours_of(palette), strict=True)),
        }
    return themes


def colours_of(palette: Palette) -> list[str]:
    """Return all colours of a picture. An index has the same meaning for every palette."""
    omitted = *WIDGET_VARIABLES, OUTLINE_VARIABLES
    names = [name for name in sorted(palette.variables) if not name.startswith(omitted)]
    colours = [palette.variables[name] for name in names]
    for term in range(TERM_COLOURS + 1):
        of_term = palette.colours(term)
        colours += astuple(of_term)
        colours += [fading_colour(of_term, steps) for steps in range(FADE_STEPS)]
    return [colour.lower() for colour in colours]
