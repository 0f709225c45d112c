"""A guest's phone turns wide graphemes back into their text, in a real browser."""

import asyncio
import json

import pytest

from raftviz.style.widths import cells_of
from tests.raftviz.web.browser import CHROMIUM, browser
from tests.support.texts import TEXTS

CAPTION = f"w=日本語 {TEXTS['heart']} {TEXTS['Hindi']} {TEXTS['Persian']}"


def read_caption(link, profile):
    cells = cells_of(CAPTION)
    frame = {
        "size": [len(cells), 1],
        "ground": ["#ffffff", "#000000"],
        "parts": [["caption", 0, 0, len(cells), 1]],
        "known": 0,
        "looks": [["#ff0000", "#000000", 0]],
        "runs": [0, 0, 0, cells],
    }
    with browser(profile) as page:
        page.open(link)
        page.until("typeof wordsOf === 'function'")
        words = page.evaluate(f"applyFrame({json.dumps(frame)}), wordsOf('caption')")
        return [word["text"] for word in words], page.errors


@pytest.mark.thorough
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_caption_has_no_blank_after_a_wide_grapheme(room, tmp_path):
    read = await asyncio.to_thread(read_caption, room.endpoint.link, tmp_path)
    assert read == ([CAPTION], [])
