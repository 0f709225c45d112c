"""The colours of slides, which are those of the screen, but for the white of light paper."""

from __future__ import annotations

from dataclasses import replace

from raftviz.picture.figure.colours import DiagramColours
from raftviz.style.palette import Palette
from raftviz.style.theme import THEMES, ColourTheme

WHITE = "#FFFFFF"
"""The paper of a light slide, which has to match that of the lecturer's own."""


def palette_of(theme: str) -> Palette:
    on_screen = _theme_named(theme)
    return Palette.of(on_screen if on_screen.dark else replace(on_screen, background=WHITE))


def screen_colours(theme: str) -> DiagramColours:
    """Return the colours around a frame of the explorer, whose cells have their own background."""
    return DiagramColours.of(Palette.of(_theme_named(theme)))


def figure_colours(theme: str) -> DiagramColours:
    return DiagramColours.of(palette_of(theme))


def _theme_named(name: str) -> ColourTheme:
    return next(theme for theme in THEMES if theme.name == f"raftviz-{name}")
