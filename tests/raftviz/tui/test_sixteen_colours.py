"""With 16 colours, every symbol is visible, and red means an error."""

from itertools import pairwise

import pytest
from rich.color import Color, ColorSystem
from textual.drivers.headless_driver import HeadlessDriver

from raftviz.tui.explorer import Explorer
from tests.raftviz.tui.harness import NARROW, explorer, lab_of, promise, show
from tests.raftviz.tui.scenes import replication, split_vote

REDS = {1, 9}


def number(colour):
    colour = Color.parse(colour) if isinstance(colour, str) else colour
    return colour.downgrade(ColorSystem.STANDARD).number


@pytest.mark.thorough
@pytest.mark.parametrize("scene", [replication, split_vote])
async def test_every_theme_adapts_to_sixteen_colours(monkeypatch, scene):
    monkeypatch.setattr("textual.constants.COLOR_SYSTEM", "standard")
    app = Explorer(promise(lab_of(scene())), now=lambda: 0.0, driver=HeadlessDriver)
    async with app.run_test(size=NARROW) as pilot:
        assert app.screen.styles.background.hex == "#000000"
        for theme in ("raftviz-light", "raftviz-dark", "raftviz-colour-blind", "nord"):
            app.theme = theme
            await pilot.pause()
            await show(pilot)
            segments = [
                segment for row in app.screen._compositor.render_strips() for segment in row
            ]
            drawn = [(text, style) for text, style, _ in segments if text.strip()]
            assert len(drawn) > 100
            assert [text for text, s in drawn if number(s.color) == number(s.bgcolor)] == []

            palette = app.state.palette
            assert number(palette.bad.color) in REDS
            terms = [palette.colours(term) for term in range(1, 9)]
            for term_colours, following in pairwise(terms):
                assert number(term_colours.full) != number(following.full)
                assert number(term_colours.committed) != number(following.committed)
            for term_colours in terms:
                assert not REDS & {number(term_colours.full), number(term_colours.committed)}
                for fill in (term_colours.committed, term_colours.faded):
                    entry = palette.style("foreground", on=fill)
                    assert number(entry.bgcolor) != number(palette.text.bgcolor)


async def test_a_screenshot_without_a_terminal_keeps_all_colours(monkeypatch):
    monkeypatch.setattr("textual.constants.COLOR_SYSTEM", "standard")
    async with explorer(lab_of([]), NARROW) as pilot:
        assert pilot.app.screen.styles.background.hex == pilot.app.current_theme.background
