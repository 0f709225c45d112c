"""``raftviz export`` writes PDFs with real text, and with bitmaps only where Typst is missing."""

import shutil
import sys
from pathlib import Path

import pytest
from PIL import PdfParser

from raftviz.export.fonts.truetype import truetype_font
from raftviz.slides.colours import figure_colours
from tests.compatibility.test_stored_pictures import GOLDEN
from tests.raftviz.export.test_slides import export
from tests.raftviz.export.test_slides import script as script
from tests.support.pdf import (
    bookmarks,
    descriptions,
    needs_poppler,
    needs_typst,
    on_linux,
    page_pieces,
    page_texts,
    use_only_fonts_in,
)

PDF = Path("a.pdf")
IMPOSSIBLE_LOGS = "1 3 | 2 3 | 1"
"""The quickest export, because it needs no run."""


@needs_typst
@needs_poppler
def test_a_script_gets_text_bookmarks_and_described_vector_pictures():
    export("a.txt --output a.pdf")
    _, failover = page_texts(PDF)
    assert "The survivors have a new leader." in failover
    assert "leader" in failover.partition("The survivors")[0]
    assert bookmarks(PDF) == [("A leader", 1), ("Failover", 2)]
    before, after = descriptions(PDF)
    assert "S3: leader, term 1" in before
    assert "S3: crashed, term 1." in after.splitlines()
    assert b"/Subtype/Image" not in PDF.read_bytes().replace(b" ", b"")


@needs_typst
@needs_poppler
@pytest.mark.parametrize("theme", ["light", "dark"])
def test_logs_get_a_description_and_the_theme(script, theme):
    script.write_text(IMPOSSIBLE_LOGS)
    export(f"a.txt --output a.pdf --theme {theme}")
    (description,) = descriptions(PDF)
    assert description.split("\n")[-1] == "S3. index 1: term 1; index 2: none"
    ((title, *_),) = page_pieces(PDF)
    assert (title.text, title.colour) == ("Impossible logs", figure_colours(theme).ink.lower())


@needs_typst
def test_an_export_replaces_a_bitmap_deck_and_itself_until_it_is_changed(script):
    script.write_text(IMPOSSIBLE_LOGS)
    shutil.copy(GOLDEN / "cc7e194c" / "export.pdf", PDF)
    export("a.txt --output a.pdf")
    first = PDF.read_bytes()
    export("a.txt --output a.pdf")
    assert PDF.read_bytes() == first
    PDF.write_bytes(first.replace(b"Impossible", b"Improbable"))
    assert "--overwrite" in export("a.txt --output a.pdf", status=2)


@needs_typst
def test_a_pdf_does_not_need_the_extra_png(script, monkeypatch):
    script.write_text(IMPOSSIBLE_LOGS)
    for module in ("PIL", "resvg_py"):
        monkeypatch.setitem(sys.modules, module, None)
    export("a.txt --output a.pdf")


def test_without_typst_the_pages_are_bitmaps(script, monkeypatch):
    script.write_text(IMPOSSIBLE_LOGS)
    monkeypatch.setitem(sys.modules, "typst", None)
    export("a.txt --output a.pdf")
    assert len(PdfParser.PdfParser(buf=PDF.read_bytes()).pages) == 1
    assert b"/DCTDecode" in PDF.read_bytes()


@needs_typst
@on_linux
@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "lines",
    ["# @scene {}", "# @scene A\n# B\nput x {}", "# @scene A\n# @layout logs\n# B\nput x {}"],
    ids=["text", "cells", "figure"],
)
def test_a_letter_without_a_font_is_refused_and_a_symbol_is_named(
    script, tmp_path, monkeypatch, lines
):
    use_only_fonts_in(tmp_path / "fonts", monkeypatch)
    text = f"wait settled\n{lines}\nwait settled"
    script.write_text(text.format("日"), encoding="utf-8")
    assert "found no font for '日' (U+65E5)" in export("a.txt --output a.pdf", status=2)
    assert not PDF.exists()
    script.write_text(text.format("🎉"), encoding="utf-8")
    assert "warning: found no font for '🎉' (U+1F389)" in export("a.txt --output a.pdf")


@needs_typst
@needs_poppler
@on_linux
def test_a_font_of_the_host_supplies_what_ours_lack(script, tmp_path, monkeypatch):
    use_only_fonts_in(tmp_path / "fonts", monkeypatch)
    triangle = [[0j, 500 + 0j, 500j]]
    font = truetype_font("Triangles", {"日": triangle, "🎉": triangle})
    (tmp_path / "fonts/triangles.ttf").write_bytes(font)
    script.write_text("# @scene 日🎉\n# A caption.\nwait settled", encoding="utf-8")
    assert "font" not in export("a.txt --output a.pdf")
    assert "日🎉" in page_texts(PDF)[-1]
