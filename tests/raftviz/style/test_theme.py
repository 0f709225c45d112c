"""Text is legible and terms are distinguishable in every theme."""

from functools import cached_property
from itertools import combinations

import pytest
from rich.color import Color, ColorSystem

from raftviz.style.palette import Palette
from raftviz.style.theme import COLOUR_BLIND, HIGH_CONTRAST, LIGHT, TERM_COLOURS, THEMES
from tests.raftviz.tui.colour import DEFICIENCIES, contrast, difference

TERMS = range(1, 9)
NOT_TEXT = {"line"}
DISTINCT = 25
"""A colour difference that is obvious from across a room."""
each_theme = pytest.mark.parametrize("theme", THEMES, ids=lambda theme: theme.name)


def text_styles(palette):
    for name, member in vars(Palette).items():
        if isinstance(member, cached_property) and name not in NOT_TEXT and name[0] != "_":
            yield name, getattr(palette, name)
    for ink in ("foreground", "rv-dim", "success", "warning", "error", "primary"):
        for ground in ("panel", "rv-box"):
            yield f"{ink} on {ground}", palette.style(ink, on=ground)
    for term in (0, *TERMS):
        colours = palette.colours(term)
        yield f"term {term}", palette.style(colours.full)
        yield f"leader {term}", palette.style("rv-ink", on=colours.full)
        yield f"follower {term}", palette.style(colours.full, on=colours.tint)
        yield f"committed {term}", palette.style("foreground", on=colours.committed)
        yield f"faded {term}", palette.style("rv-dim", on=colours.faded)


@each_theme
def test_text_has_enough_contrast(theme):
    least = 7 if theme is HIGH_CONTRAST else 4.5
    styles = dict(text_styles(Palette.of(theme)))
    assert len(styles) > 50
    assert {name: round(contrast(s), 1) for name, s in styles.items() if contrast(s) < least} == {}


@each_theme
def test_eight_consecutive_terms_differ_from_each_other_and_from_errors(theme):
    palette = Palette.of(theme)
    colours = [theme.error, *(palette.colours(term).full for term in TERMS)]
    for colour, other in combinations(colours, 2):
        assert difference(colour, other, "none") > DISTINCT
    assert (
        len({Color.parse(shade).downgrade(ColorSystem.EIGHT_BIT).number for shade in colours}) == 9
    )
    assert palette.colours(1) is palette.colours(1 + TERM_COLOURS)


def test_the_light_outlines_of_terms_2_and_4_are_visible_and_far_apart():
    palette = Palette.of(LIGHT)
    outlines = [palette.colours(term).outline for term in (2, 4)]
    assert all(contrast(palette.style(outline)) >= 3 for outline in outlines)
    assert difference(*outlines, "none") > 2 * DISTINCT


@pytest.mark.parametrize("deficiency", DEFICIENCIES)
def test_the_colour_blind_theme_keeps_terms_and_outcomes_apart(deficiency):
    palette = Palette.of(COLOUR_BLIND)
    pairs = combinations([COLOUR_BLIND.error, *(palette.colours(term).full for term in TERMS)], 2)
    for colour, other in [*pairs, (COLOUR_BLIND.success, COLOUR_BLIND.error)]:
        assert difference(colour, other, deficiency) > DISTINCT


@each_theme
def test_committed_entries_keep_their_term_with_256_colours(theme):
    palette = Palette.of(theme, system="256")
    fills = [palette.colours(term).committed for term in TERMS]
    shown = [
        Color.parse(fill).downgrade(ColorSystem.EIGHT_BIT).get_truecolor().hex for fill in fills
    ]
    assert shown == fills
    assert len(set(fills)) == TERM_COLOURS
    assert all(contrast(palette.style("foreground", on=fill)) >= 4.5 for fill in fills)
