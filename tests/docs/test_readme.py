"""The shape of the README's first commands, on which CI relies."""

from tests.docs.pages import Page
from tests.paths import ROOT


def test_the_commands_to_explore_and_to_test_are_one_line_each():
    blocks = [block for block in Page(ROOT / "README.md").blocks if block.language == "sh"]
    explore, tests, uv = (block.text.splitlines() for block in blocks[:3])
    assert len(explore) == len(tests) == 1
    assert explore[0].endswith("/raftviz")
    assert "pytest" in tests[0]
    assert len(uv) == 2
