"""An image shows raftviz's symbols with any fonts, and other missing characters are reported."""

from functools import partial
from io import BytesIO
from pathlib import Path

import pytest
import resvg_py
from PIL import Image, ImageChops
from rich.segment import Segment

import raftviz
from raftviz.export.fonts.missing import font_warning
from raftviz.export.fonts.symbols import OUTLINES
from raftviz.picture.cells import svg
from raftviz.slides.colours import figure_colours
from raftviz.slides.painter import CAPTION_SIZE, SlidePainter, missing_font_warning
from raftviz.slides.shots import Shot
from raftviz.tui.output.screenshot import png_of
from tests.raftviz.export.test_slides import export

BLANK = [[Segment(" " * 78)]]
RARE = "\U00030000"
"""A character that common fonts lack, even those of Noto."""


@pytest.fixture
def no_fonts(monkeypatch):
    without_fonts = partial(resvg_py.svg_to_bytes, skip_system_fonts=True)
    monkeypatch.setattr(resvg_py, "svg_to_bytes", without_fonts)


def test_screenshots_tell_symbols_apart_without_any_font(no_fonts):
    symbols = " ★✓✗●○◇■▲▼◄►→"
    images = {png_of(svg.encode([[Segment(symbol)]], "#ffffff")) for symbol in symbols}
    assert len(images) == len(symbols)


def test_every_outline_is_visible(no_fonts):
    for symbol in OUTLINES:
        image = Image.open(BytesIO(png_of(svg.encode([[Segment(symbol)]], "#000000"))))
        assert image.convert("L").getbbox(), symbol


def test_every_symbol_of_pictures_and_captions_has_an_outline(no_fonts):
    root = Path(raftviz.__file__).parent
    folders = "picture", "style", "explain", "export/fonts", "slides", "scenarios"
    paths = [path for folder in folders for path in (root / folder).rglob("*.*")]
    sources = [path for path in paths if "__pycache__" not in path.parts and path.suffix != ".ttf"]
    sources.remove(root / "picture/figure/metrics.py")  # it only measures users' letters
    texts = [path.read_text("utf-8") for path in sources]
    characters = set("".join(texts))
    assert "★" in characters
    assert font_warning("".join(filter(svg.needs_font, characters)), png_of) is None


@pytest.mark.parametrize(
    "shot", [Shot("✅", BLANK, ""), Shot("", BLANK, "✅"), Shot("", [[Segment("╭★✅")]], "")]
)
def test_a_missing_emoji_is_named(no_fonts, shot):
    assert "no font for '✅' (U+2705);" in missing_font_warning([shot])


def test_a_warning_names_only_the_missing_characters():
    assert f"no font for '{RARE}' (U+30000);" in font_warning(f"Ж ★ {RARE}", png_of)


def test_short_and_long_captions_start_at_the_same_place():
    painter = SlidePainter(figure_colours("light"), zoom=1.0)
    empty, *pages = (painter.paint(Shot("", BLANK, "Term " * words)) for words in (0, 1, 40))
    corners = {ImageChops.difference(empty, page).getbbox()[:2] for page in pages}
    assert len(corners) == 1


def test_an_asian_character_leaves_a_caption_without_serifs():
    if font_warning("日", png_of):
        pytest.skip("no font has Han characters")
    painter = SlidePainter(figure_colours("light"), zoom=1.0)
    empty, page = (painter.paint(Shot("", BLANK, caption)) for caption in ("", "I   日"))
    ink = ImageChops.difference(empty, page).convert("L").point(lambda level: level > 64)
    left, top, _, bottom = ink.getbbox()
    letter = ink.crop((left, top, left + CAPTION_SIZE // 2, bottom))
    assert letter.getbbox()[2] <= CAPTION_SIZE // 6  # serifs would triple its width


@pytest.mark.thorough
def test_an_export_succeeds_with_a_warning_of_a_missing_symbol(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("a.txt").write_text("# @scene \N{ZNAMENNY NEUME KRYUK}\nkill 1", encoding="utf-8")
    assert "warning: found no font" in export("a.txt --to png --output a.png")
