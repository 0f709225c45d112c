"""Pictures of the explorer that stay: one moment, as SVG."""

from __future__ import annotations

import html
import itertools
import re
from pathlib import Path
from typing import Any

from textual.app import App

CELL = 12.2
"""A cell's width in the picture's units."""
FONTS = '"Fira Code", "DejaVu Sans Mono", Menlo, Consolas, monospace'
PIECE = re.compile(r"[!-~]+|[^!-~\s\xa0]")


def save(time: float, svg: str) -> Path:
    """Write a picture into a new file, which bears the cluster's time. Raises OSError."""
    stem = f"raftviz-{time:.3f}s"
    names = itertools.chain([stem], (f"{stem}-{number}" for number in itertools.count(2)))
    paths = (Path(f"{name}.svg") for name in names)
    path = next(path for path in paths if not (path.exists() or path.with_suffix(".png").exists()))
    with path.open("x", encoding="utf-8") as stream:
        stream.write(svg)
    return path


def svg_of(app: App[Any]) -> str:
    """Return what is on the screen. It looks the same everywhere.

    It names no font that has to be loaded, and text cannot drift: a viewer takes glyphs that its
    font lacks from another one, with another width, so whatever is not plain gets its own place.
    """
    svg = re.sub(r"@font-face\s*{[^}]*}", "", app.export_screenshot(title="raftviz"))
    svg = svg.replace("Fira Code, monospace", FONTS)
    return re.sub(r'<text([^>]*?) x="([0-9.]+)"([^>]*)>([^<]*)</text>', _placed, svg)


def _placed(found: re.Match[str]) -> str:
    before, x, after, escaped = found.groups()
    if "textLength" not in after:
        return found[0]
    after = re.sub(r' textLength="[^"]*"', "", after)
    return "".join(
        f'<text{before} x="{float(x) + CELL * piece.start():.1f}"{after} '
        f'textLength="{CELL * len(piece[0]):.1f}">{html.escape(piece[0])}</text>'
        for piece in PIECE.finditer(html.unescape(escaped))
    )


class ScreenshotError(Exception):
    """The picture cannot be drawn; the message says what to do."""


def png_of(svg: str) -> bytes:
    """Draw an SVG, which takes about a second. Raises PictureError."""
    try:
        from resvg_py import svg_to_bytes
    except ImportError:
        raise ScreenshotError("for PNG, install the extra: pip install 'raftviz[png]'") from None
    return bytes(svg_to_bytes(svg_string=svg))
