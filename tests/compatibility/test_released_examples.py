"""The examples of the latest release's user docs run unchanged on today's code.

``tests/docs/test_manual.py`` runs today's pages, so a page runs here only if its examples differ.
Of an example that a named test covers, ``test_surface`` guards only the names and signatures.
"""

import shutil
from functools import cached_property

import pytest

from tests.compatibility import user_docs
from tests.docs.blocks import run_page
from tests.docs.test_manual import FILES_OF_THE_READER
from tests.support.paths import ROOT

NOT_RUN = ("output", "tested")
"""The wording of an output may change, and so may the name of a test."""


class Examples(user_docs.UserPage):
    """A page with only the blocks that ``run_page`` executes or writes to a file."""

    @cached_property
    def blocks(self):
        return [
            block
            for block in user_docs.UserPage(self.path).blocks
            if (block.directives or block.language in ("sh", "bash", "python"))
            and not any(map(block.has, NOT_RUN))
        ]


def examples_of(path):
    blocks = Examples(path).blocks if path.exists() else []
    return [(block.text, block.directives) for block in blocks]


@pytest.mark.parametrize(
    "slow",
    [pytest.param(False, marks=pytest.mark.thorough), pytest.param(True, marks=pytest.mark.slow)],
)
def test_the_examples_of_the_latest_release_work(released_docs, slow, tmp_path_factory):
    for name, page in released_docs.items():
        if examples_of(page.path) == examples_of(ROOT / name):
            continue
        folder = tmp_path_factory.mktemp("examples")
        for file, source in FILES_OF_THE_READER.get(name, {}).items():
            shutil.copy(ROOT / source, folder / file)
        run_page(Examples(page.path), folder, slow=slow)
