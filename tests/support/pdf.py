"""Reads a PDF as a viewer and a screen reader would, with Poppler's programs."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from importlib.util import find_spec
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.support.deadline import DEADLINE

needs_typst = pytest.mark.skipif(find_spec("typst") is None, reason="Typst has no wheel here")
needs_poppler = pytest.mark.skipif(shutil.which("pdftotext") is None, reason="needs Poppler")
on_linux = pytest.mark.skipif(sys.platform != "linux", reason="hides the host's fonts")

_DESCRIPTION = re.compile(rb"/Alt ?(?:<(?P<hex>[0-9A-F]*)>|\((?P<ascii>(?:\\.|[^\\])*?)\)/)")


@dataclass(frozen=True)
class Piece:
    """Some text in one font, and its box in points."""

    text: str
    size: int
    colour: str
    left: int
    top: int
    right: int
    bottom: int

    def overlaps(self, other: Piece) -> bool:
        """Return whether two boxes share more than the point that rounding may add."""
        width = min(self.right, other.right) - max(self.left, other.left)
        height = min(self.bottom, other.bottom) - max(self.top, other.top)
        return width > 1 and height > 1


def page_texts(pdf: Path) -> list[str]:
    """Return each page's text, with single spaces between its words."""
    pages = _output("pdftotext", "-raw", pdf, "-").split("\f")[:-1]
    return [" ".join(page.split()) for page in pages]


def page_pieces(pdf: Path) -> list[list[Piece]]:
    """Return the pieces of text on each page."""
    document = _as_xml(pdf)
    fonts = {font.get("id"): font for font in document.iter("fontspec")}

    def piece_of(element: ElementTree.Element) -> Piece:
        font = fonts[element.get("font")]
        left = int(element.get("left"))
        top = int(element.get("top"))
        return Piece(
            text="".join(element.itertext()),
            size=int(font.get("size")),
            colour=font.get("color"),
            left=left,
            top=top,
            right=left + int(element.get("width")),
            bottom=top + int(element.get("height")),
        )

    return [list(map(piece_of, page.iter("text"))) for page in document.iter("page")]


def bookmarks(pdf: Path) -> list[tuple[str, int]]:
    """Return the text and the page's number of each bookmark."""
    return [(item.text, int(item.get("page"))) for item in _as_xml(pdf).iter("item")]


def descriptions(pdf: Path) -> list[str]:
    """Return the alternative text of each picture."""
    return [
        bytes.fromhex(found["hex"].decode()).decode("utf-16")
        if found["hex"]
        else re.sub(r"\\(.)", r"\1", found["ascii"].decode())
        for found in _DESCRIPTION.finditer(pdf.read_bytes())
    ]


def declared_language(pdf: bytes) -> str:
    """Return the language of the whole document."""
    (catalogue,) = (part for part in pdf.split(b"endobj") if re.search(rb"/Type ?/Catalog", part))
    return re.search(rb"/Lang ?\((.*?)\)", catalogue)[1].decode()


def use_only_fonts_in(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace the host's fonts by those in a folder. It has an effect only on Linux."""
    folder.mkdir(exist_ok=True)
    configuration = folder / "fonts.conf"
    configuration.write_text(f"<fontconfig><dir>{folder}</dir></fontconfig>", encoding="utf-8")
    monkeypatch.setenv("FONTCONFIG_FILE", str(configuration))


def _as_xml(pdf: Path) -> ElementTree.Element:
    return ElementTree.fromstring(_output("pdftohtml", "-xml", "-i", "-stdout", "-zoom", "1", pdf))


def _output(*command: str | Path) -> str:
    done = subprocess.run(
        command, capture_output=True, encoding="utf-8", check=True, timeout=DEADLINE
    )
    return done.stdout
