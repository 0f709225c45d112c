"""Screenshots of the explorer, as SVG and PNG."""

from __future__ import annotations

import html
import itertools
import re
from pathlib import Path
from typing import Any

from textual.app import App

CELL = 12.2
"""A cell's width in SVG units."""
FONTS = '"Fira Code", "DejaVu Sans Mono", Menlo, Consolas, monospace'
PIECE = re.compile(r"[!-~]+|[^!-~\s\xa0]")


def save(time: float, svg: str) -> Path:
    """Write a screenshot to a new file named after the simulated time. Raises OSError."""
    stem = f"raftviz-{time:.3f}s"
    names = itertools.chain([stem], (f"{stem}-{number}" for number in itertools.count(2)))
    paths = (Path(f"{name}.svg") for name in names)
    path = next(path for path in paths if not (path.exists() or path.with_suffix(".png").exists()))
    with path.open("x", encoding="utf-8") as stream:
        stream.write(svg)
    return path


def svg_of(app: App[Any]) -> str:
    """Return the screen as an SVG that needs no web font and keeps its columns aligned.

    An SVG viewer takes missing glyphs from fallback fonts with other widths, so every non-ASCII
    character is positioned individually.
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
    """A screenshot cannot be rendered. The message says what to do."""


def png_of(svg: str) -> bytes:
    """Render an SVG as PNG, which takes about a second. Raises ScreenshotError."""
    try:
        from resvg_py import svg_to_bytes
    except ImportError:
        raise ScreenshotError("for PNG, install the extra: pip install 'raftviz[png]'") from None
    return bytes(svg_to_bytes(svg_string=svg))
