"""The shell commands of the lesson on production."""

import re

import pytest

from tests.docs.blocks import run_page
from tests.docs.pages import Page
from tests.support.paths import ROOT

LESSON = Page(ROOT / "lessons/production.md")
BLOCKS = [block for block in LESSON.blocks if block.language == "sh"]


def test_the_commands_fit_in_the_narrowest_lesson_panel():
    assert [line for block in BLOCKS for line in block.text.splitlines() if len(line) > 41] == []


@pytest.mark.thorough
def test_the_cluster_serves_and_a_new_one_continues_with_its_data(tmp_path):
    outputs = run_page(LESSON, tmp_path)
    printed = "".join(outputs[block] for block in BLOCKS)
    assert re.search(r"^\d +127\.0\.0\.1:\d+ +leader ", printed, flags=re.M)
    # The value has no line end, and the server in the background may log right after it.
    last = re.sub(r"\d{4}-\d\d-\d\d [\d:,]+ [A-Z]+ .*\n?", "", outputs[BLOCKS[-1]])
    assert "1" in last.splitlines(), outputs[BLOCKS[-1]]
