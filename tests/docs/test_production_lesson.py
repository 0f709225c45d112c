"""The shell commands of the lesson on production."""

import re

from tests.docs.blocks import run_page
from tests.docs.pages import Page
from tests.paths import ROOT

LESSON = Page(ROOT / "lessons/production.md")
BLOCKS = [block for block in LESSON.blocks if block.language == "sh"]


def test_the_commands_fit_in_the_narrowest_lesson_panel():
    assert [line for block in BLOCKS for line in block.text.splitlines() if len(line) > 41] == []


def test_the_cluster_serves_and_a_new_one_continues_with_its_data(tmp_path):
    outputs = run_page(LESSON, tmp_path)
    printed = "".join(outputs[block] for block in BLOCKS)
    assert re.search(r"^\d +127\.0\.0\.1:\d+ +leader ", printed, flags=re.M)
    # The server in the background may log after the value.
    assert "1" in outputs[BLOCKS[-1]].splitlines(), outputs[BLOCKS[-1]]
