"""The manual on a terminal."""

import re
from collections import Counter

import pytest
from rich.markdown import Markdown
from textual.events import Key

from raftviz.manual.pages import Manual
from raftviz.tui.manual.pager import ManualPager
from raftviz.tui.manual.typeset import is_website, typeset
from raftviz.tui.output.screenshot import rows_of

MANUAL = Manual()
WIDTH = 77
"""The width of the text on a terminal of 80 columns."""


def letters(text):
    return Counter(re.findall(r"\w", text))


@pytest.mark.thorough
@pytest.mark.parametrize("name", MANUAL.pages)
def test_a_page_loses_nothing_at_80_columns_and_its_links_lead_somewhere(name):
    page = MANUAL.pages[name]
    result = typeset(MANUAL, page, WIDTH)
    shown = "\n".join(line.text for line in result.lines)
    tokens = [token for block in Markdown(page.text).parsed for token in block.children or [block]]
    written = "".join(token.content for token in tokens if not token.type.startswith("html"))
    assert not letters(written) - letters(shown)
    assert max(line.cell_length for line in result.lines) <= WIDTH
    assert shown.count("<!--") == written.count("<!--")
    assert result.section_rows.keys() == page.sections.keys()
    for link in result.links:
        assert is_website(link.target) or MANUAL.find(link.target)


@pytest.fixture
def pager(tmp_path):
    filler = "filler\n\n" * 40
    (tmp_path / "docs").mkdir()
    (tmp_path / "docs/one.md").write_text(f"# One\n\n[go](two.md#far)\n\n{filler}needle\n")
    long_line = "word " * 14 + "split phrase"
    (tmp_path / "docs/three.md").write_text(f"# Three\n\n[It](../src/a.go)\n\n{filler}{long_line}")
    (tmp_path / "docs/two.md").write_text(f"# Two\n\n{filler}## Far\n\n{filler}")
    manual = Manual(tmp_path)
    return lambda address: ManualPager(manual, manual.find(address))


def screen(app):
    return ["".join(segment.text for segment in row)[:-1].strip() for row in rows_of(app)]


@pytest.mark.thorough
async def test_the_pager_opens_at_a_section(pager):
    async with pager("two#far").run_test() as pilot:
        await pilot.pause()
        assert screen(pilot.app)[0] == "Far"


async def test_a_link_is_followed_by_key_and_by_mouse_and_left_goes_back(pager):
    async with pager("one").run_test() as pilot:
        await pilot.press("tab")
        assert "→ raftviz manual two#far" in screen(pilot.app)
        await pilot.press("enter")
        assert screen(pilot.app)[0] == "Far"
        await pilot.press("left")
        assert screen(pilot.app)[0] == "One"
        await pilot.click(offset=(1, 2))
        assert screen(pilot.app)[0] == "Far"


async def test_a_search_scrolls_to_its_match(pager):
    async with pager("one").run_test() as pilot:
        await pilot.press("slash", *"NEED", "enter")
        assert "needle" in screen(pilot.app)
        await pilot.press("slash", "q", "enter")
        assert "not on this page: q" in screen(pilot.app)


@pytest.mark.thorough
async def test_a_search_finds_a_phrase_that_is_wrapped(pager):
    async with pager("three").run_test() as pilot:
        await pilot.press("slash", *"split", "space", *"phrase", "enter")
        assert "phrase" in screen(pilot.app)
        assert "split phrase: 1 of 1" in screen(pilot.app)


@pytest.mark.thorough
@pytest.mark.parametrize("key", ["escape", "ctrl+c"])
async def test_a_query_can_be_abandoned(pager, key):
    async with pager("one").run_test() as pilot:
        await pilot.press("slash", "x", key)
        assert "raftviz manual one" in screen(pilot.app)


@pytest.mark.thorough
async def test_a_link_to_a_source_file_shows_its_path(pager):
    async with pager("three").run_test() as pilot:
        await pilot.pause()
        assert "It (src/a.go in the repository)" in screen(pilot.app)


@pytest.mark.thorough
async def test_a_query_that_arrives_at_once_is_not_taken_for_commands(pager):
    async with pager("one").run_test() as pilot:
        for key, character in [("slash", "/"), ("n", "n"), ("e", "e"), ("enter", None)]:
            pilot.app.post_message(Key(key, character))
        await pilot.press("N", "n")
        assert "ne: 1 of 2" in screen(pilot.app)


async def test_ctrl_c_that_cancels_a_search_answers_the_watchdog(pager):
    app = pager("one")
    responses = []
    app.keep_running = lambda: responses.append("running")
    async with app.run_test() as pilot:
        await pilot.press("slash", "ctrl+c")
        assert responses
        assert app.return_code is None
