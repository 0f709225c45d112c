"""Every page of the manual is current, its links lead somewhere, and its examples work."""

import re
import shutil
from pathlib import Path

import pytest

from raftviz.manual.pages import Manual, ManualError
from tests.docs import development
from tests.docs.blocks import SHELLS, run_page
from tests.docs.generate import regenerated
from tests.docs.inline import wrong_commands
from tests.docs.links import broken_links
from tests.docs.pages import manual
from tests.support.paths import ROOT

each_page = pytest.mark.parametrize("page", manual(), ids=str)

RELEASED_ANCHORS = Path(__file__).with_name("released_anchors.txt")
"""Sections to which a reader may have kept a link, as ``PAGE#ANCHOR``."""

HERE_DOCUMENT = re.compile(r"<<'END'.*?^END$", re.DOTALL | re.MULTILINE)

FILES_OF_THE_READER = {
    "docs/graders.md": {
        "node.py": "raftviz/kits/python/node.py",
        "server.py": "tests/programs/election.py",
    },
}
"""For a page that continues another: the files that the reader has by then, and their sources."""


@each_page
def test_generated_regions_are_current(page):
    assert regenerated(page) == page.text, "run: python -m tests.docs.generate"


@pytest.mark.thorough_variants
@each_page
def test_links_and_anchors_exist(page):
    assert list(broken_links(page)) == []


def test_raftviz_manual_opens_every_released_section():
    """The command finds the headings and the pointers to which a link on GitHub leads."""
    book = Manual()
    lost = []
    for address in RELEASED_ANCHORS.read_text(encoding="utf-8").split():
        try:
            book.find(address)
        except ManualError:
            lost.append(address)
    assert lost == [], 'keep each at a pointer: <a id="ANCHOR"></a>[TITLE](NEW PLACE)'


@pytest.mark.thorough_variants
@each_page
def test_mentioned_subcommands_and_flags_exist(page):
    assert list(wrong_commands(page)) == []


@each_page
def test_no_command_to_paste_has_a_comment(page):
    """An interactive zsh takes ``#`` for an ordinary word."""
    pasted = [block for block in page.blocks if block.language in SHELLS and not block.has("file")]
    commands = [HERE_DOCUMENT.sub("", block.text) for block in pasted]
    assert [text for text in commands if re.search(r"(^|\s)#", text)] == []


@pytest.mark.thorough
@pytest.mark.parametrize("program", ["bash", pytest.param("zsh", marks=pytest.mark.slow)])
@each_page
def test_examples_work(page, program, tmp_path):
    if shutil.which(program) is None:
        pytest.skip(f"{program} is not installed")
    for name, source in FILES_OF_THE_READER.get(str(page), {}).items():
        shutil.copy(ROOT / source, tmp_path / name)
    run_page(page, tmp_path, program=program)


@pytest.mark.slow
@pytest.mark.parametrize(
    "page",
    [page for page in manual() if "<!-- slow -->" in page.text or str(page) in development.PAGES],
    ids=str,
)
def test_slow_examples_work(page, tmp_path):
    run_page(page, tmp_path, slow=True)


@pytest.mark.parametrize("slow", [False, pytest.param(True, marks=pytest.mark.slow)])
@pytest.mark.parametrize("page", [p for p in manual() if str(p) in development.PAGES], ids=str)
def test_mentioned_tests_and_benchmarks_exist(page, slow):
    development.check_inline(page, slow=slow)
