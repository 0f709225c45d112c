"""A PDF does not depend on how an installer has laid out the package's files."""

import os
import shutil
import sys

import pytest

from raftviz.slides.deck import Deck, Slide

typesetter = pytest.importorskip("raftviz.slides.pdf.typesetter")


@pytest.mark.skipif(sys.platform == "win32", reason="makes symbolic links")
def test_the_files_of_the_package_may_be_symbolic_links(tmp_path, monkeypatch):
    deck = Deck("A deck", (Slide("§5.2: S1 → S2"),))
    usual = typesetter.pdf_of(deck, "light")
    shutil.copytree(typesetter._FOLDER, tmp_path / "linked", copy_function=os.symlink)
    monkeypatch.setattr(typesetter, "_FOLDER", tmp_path / "linked")
    assert typesetter.pdf_of(deck, "light") == usual
