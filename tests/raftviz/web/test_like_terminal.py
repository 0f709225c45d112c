"""The page shows what a terminal shows, in a real browser."""

import json
import re

import pytest
from rich.cells import cell_len

from raft.core.rules import Rules
from raft.testing.mutants.catalogue import catalogue
from raftviz.tui.widgets.rule_source import text_of_rule
from tests.raftviz.web import test_hands_on
from tests.raftviz.web.browser import ROWS, browser, drawn
from tests.raftviz.web.host import served
from tests.support.texts import TEXTS

pytestmark = test_hands_on.pytestmark

SEQUENCES = ("x=😀", "漢字", "🫠", "e\u0301", "👍🏽", "❤\ufe0f", "👩\u200d💻", "🇸🇪", "क्षि", "★✓×")
LAST_CODE = 0x20000
"""The end of the planes whose characters are compared, which include all emoji."""
MEASURE = """async (texts) => {
    const widths = [];
    for (const text of texts) {
        terminal.write(`\\x1b[H${text}`, () => widths.push(terminal.buffer.active.cursorX));
    }
    await new Promise((done) => terminal.write("", done));
    return widths;
}"""

RECORD_PAINTED_TEXTS = """{
    globalThis.painted = [];
    const { fillText } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.fillText = function (text, ...rest) {
        painted.push(text);
        fillText.call(this, text, ...rest);
    };
}"""


@pytest.fixture
def page(page_folder, tmp_path):
    with served(page_folder) as address, browser(tmp_path) as opened:
        opened.resize(1366, 768)
        opened.open(f"{address}?seed=7&rate=0")
        opened.until(drawn("5 of 5 up"))
        yield opened
        assert opened.errors == []


def enter(page, command):
    page.evaluate(f"terminal.input({json.dumps(':')})")
    page.evaluate(f"terminal.paste({json.dumps(command)})")
    page.press("Enter")


def test_a_text_is_as_wide_as_rich_measures_it(page):
    characters = [chr(code) for code in range(0xA0, LAST_CODE, 7) if chr(code).isprintable()]
    texts = [*SEQUENCES, *TEXTS.values(), *(f"a{character}" for character in characters)]
    widths = page.evaluate(f"({MEASURE})({json.dumps(texts)})")
    pairs = zip(texts, widths, strict=True)
    assert [(text, width) for text, width in pairs if width != cell_len(text)] == []


def test_typed_and_pasted_text_is_stored_and_shown_as_it_is(page):
    enter(page, "rate 1")
    page.until(drawn("leader S"))
    for number, text in enumerate(TEXTS.values()):
        enter(page, f"put p{number} '{text}'")
        page.until(drawn(f"p{number}={text}"))
        keys = f":put t{number} '{text}'"
        page.evaluate(f"terminal.input({json.dumps(keys)})")
        page.press("Enter")
        page.until(drawn(f"t{number}={text}"))


def test_a_phrase_in_persian_or_hindi_is_painted_as_one_text(page):
    page.evaluate(RECORD_PAINTED_TEXTS)
    for text in (TEXTS["Persian"], TEXTS["Hindi"]):
        page.evaluate(f"terminal.paste({json.dumps(f'put w {text} @1 ')})")
        page.until(f"painted.includes({json.dumps(text)})")


def test_why_shows_the_lines_of_a_rule_and_break_describes_it(page):
    enter(page, "break vote-twice")
    page.until(drawn(catalogue()["vote-twice"].what[:30]))
    enter(page, "mend")
    page.until(drawn("Raft's rules again"))
    enter(page, "timeout 1")
    page.until(drawn("S1 timed out"))
    enter(page, "advance 20ms")
    page.until(drawn("leader S1"))
    page.press("y")
    page.until(drawn("raft/core/rules.py:"))
    rules = filter(None, map(text_of_rule, vars(Rules)))
    screen = "\n".join(page.evaluate(ROWS))
    (shown,) = (rule for rule in rules if re.search(rf"{rule.place}\b", screen))
    page.until(drawn(shown.lines[0][:20]))
