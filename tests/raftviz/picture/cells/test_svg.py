"""Screenshots: every cell is drawn in its place, and a panel can be saved alone."""

from xml.etree import ElementTree

import pytest
from rich.segment import Segment
from rich.style import Style

from raftviz.picture.cells.svg import HEIGHT, MARGIN, WIDTH, Shape, encode, shapes
from tests.raftviz.tui import scenes
from tests.raftviz.tui.harness import explorer, lab_of

BLACK, WHITE = "#000000", "#ffffff"
INK = Style(color=WHITE, bgcolor=BLACK)
TEXT = "{http://www.w3.org/2000/svg}text"


def drawn(text, style=INK):
    return list(shapes([[Segment(text, style)]], BLACK))


def test_text_keeps_its_column_after_wide_characters_and_is_escaped():
    picture = ElementTree.fromstring(encode([[Segment("漢★ <a&b>", INK)]], BLACK))
    columns = {
        element.text: (int(element.get("x")) - MARGIN) // WIDTH for element in picture.iter(TEXT)
    }
    assert columns == {"漢": 0, "★": 2, "<a&b>": 4}


def test_underlined_text_has_a_line_below_it():
    assert Shape("block", WHITE, "M8 22h16v1h-16z") in drawn("t1", INK + Style(underline=True))


def test_half_blocks_join_without_gaps():
    assert drawn("▄▄▄") == [Shape("block", WHITE, "M8 16h24v8h-24z")]
    assert drawn("  ", INK + Style(reverse=True)) == [Shape("paper", WHITE, "M8 8h16v16h-16z")]


@pytest.mark.parametrize("character", "═║╔╗╚╝─│╭╮╰╯┼├┬━┃┏┛╌╎┄┆╍╴▀▐▌▖▟▁█▏")
def test_lines_and_blocks_do_not_depend_on_a_font(character):
    (shape,) = drawn(character)
    assert shape.kind != "text"
    assert shape.data


@pytest.mark.thorough
@pytest.mark.parametrize("part", ["cluster", "logs"])
async def test_a_screenshot_of_one_panel_has_nothing_else(part, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftviz.tui.output.screenshot.png_of", str.encode)
    async with explorer(lab_of(scenes.replication())) as pilot:
        await pilot.press("colon", *"screenshot", "space", *part, "enter")
        size = pilot.app.query_one(f"#{part}").content_size
    picture = ElementTree.parse(next(tmp_path.glob("*.svg"))).getroot()
    assert int(picture.get("width")) == size.width * WIDTH + 2 * MARGIN
    assert int(picture.get("height")) == size.height * HEIGHT + 2 * MARGIN
    text = " ".join(element.text for element in picture.iter(TEXT))
    assert ("LEADER" in text, "x=9" in text) == (part == "cluster", part == "logs")
    assert "help" not in text
