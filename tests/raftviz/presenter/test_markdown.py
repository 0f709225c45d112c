"""The terminal and the page show what a lesson's entities stand for, and all of its lists."""

import json

import pytest

from raft.printable import printable
from raftviz.presenter.pages.typeset import typeset
from raftviz.presenter.sheet import Block, Kind
from raftviz.presenter.sheet_json import _block


def on_screen(markdown):
    rows = typeset((Block(Kind.TEXT, markdown),), 80)
    return " ".join(printable(run.text) for row in rows for run in row.runs).strip()


def on_page(markdown):
    return _block(Block(Kind.TEXT, markdown))["nodes"]


@pytest.mark.parametrize(
    ("entity", "for_terminal", "for_browser"),
    [
        ("&shy;", "", "\xad"),
        ("&rlm;", "", "\u200f"),
        ("&lrm;", "", "\u200e"),
        ("&ZeroWidthSpace;", "", "\u200b"),
        ("&NoBreak;", "", "\u2060"),
        ("&zwj;", "", ""),
        ("&InvisibleTimes;", "", ""),
        ("&NewLine;", " ", " "),
        ("&#x202e;", r"\u202e", r"\u202e"),
    ],
)
def test_an_invisible_entity_is_obeyed_or_ignored(entity, for_terminal, for_browser):
    assert on_screen(f"a{entity}b").split() == f"a{for_terminal}b".split()
    assert on_page(f"a{entity}b") == [["p", f"a{for_browser}b"]]


def test_an_entity_may_spell_a_word_and_is_text_in_code():
    assert on_screen("می&zwnj;رود") == "می\u200cرود"
    assert on_screen("`&shy;`") == "&shy;"


def test_a_vowel_sign_may_follow_a_bold_letter():
    assert on_page("**सर्वर**ों")[0][-1] == "ों"


@pytest.mark.parametrize(
    "markdown", ["".join(f"{'  ' * level}- Z\n" for level in range(14)), ">" * 30 + " Z"]
)
def test_deeply_nested_text_is_shown(markdown):
    assert on_screen(markdown).count("Z") == markdown.count("Z")
    assert json.dumps(on_page(markdown)).count("Z") == markdown.count("Z")
