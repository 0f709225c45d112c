"""Every page of the manual is current, its links lead somewhere, and its examples work."""

import re
import zlib

import pytest

from tests.docs import development
from tests.docs.blocks import run_page
from tests.docs.generate import regenerated
from tests.docs.inline import wrong_commands
from tests.docs.links import broken_links
from tests.docs.pages import manual

# The checksums of the pages whose blocks have no directives yet. An edit takes a page in.
UNMARKED = {2095912225, 2939624897, 1667252694, 1864717382}
RUNNABLE = [page for page in manual() if zlib.crc32(page.text.encode()) not in UNMARKED]
PLANNED = re.compile(
    r"\b(explorer|teaching|library|operations|simulator|architecture|compatibility|scripts"
    r"|recordings|performance)\.md(#\S*)?: no such file"
)

each_page = pytest.mark.parametrize("page", manual(), ids=str)


@each_page
def test_generated_regions_are_current(page):
    assert regenerated(page) == page.text, "run: python -m tests.docs.generate"


@each_page
def test_links_and_anchors_exist(page):
    assert [link for link in broken_links(page) if not PLANNED.search(link)] == []


@pytest.mark.parametrize("page", RUNNABLE, ids=str)
def test_mentioned_subcommands_and_flags_exist(page):
    assert list(wrong_commands(page)) == []


@pytest.mark.parametrize("page", RUNNABLE, ids=str)
def test_examples_work(page, tmp_path):
    run_page(page, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize(
    "page",
    [page for page in RUNNABLE if "<!-- slow -->" in page.text or str(page) in development.PAGES],
    ids=str,
)
def test_slow_examples_work(page, tmp_path):
    run_page(page, tmp_path, slow=True)
