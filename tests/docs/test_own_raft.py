"""The program of docs/own-raft.md is the one that the tests of the Python kit run."""

from tests.docs.blocks import patched
from tests.docs.pages import Page
from tests.support.paths import ROOT


def test_the_fixed_program_is_the_tested_election():
    page = Page(ROOT / "docs/own-raft.md")
    (fix,) = (block for block in page.blocks if block.has("patch"))
    tested = (ROOT / "tests/programs/election.py").read_text(encoding="utf-8")
    assert patched(page.block("class Raft(").text, fix.text) == tested
