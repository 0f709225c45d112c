"""Screenshots of the explorer, as SVG and PNG."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from textual._context import visible_screen_stack
from textual.app import App
from textual.geometry import Region

from raftviz.environment.outputs import create_all
from raftviz.picture.cells.svg import Rows, encode

ZOOM = 2.0
"""Pixels per SVG unit in a PNG, which makes 120 columns about as wide as a full-HD slide."""


def save(time: float, svg: str) -> Path:
    """Write a screenshot to a new file named after the simulated time. Raises OSError."""
    path = _unused_path(f"raftviz-{time:.3f}s")
    create_all({path: svg.encode()})
    return path


def _unused_path(stem: str) -> Path:
    """Return ``stem``.svg or, if that name is taken as SVG or PNG, ``stem``-2.svg and so on."""
    path = Path(f"{stem}.svg")
    number = 1
    while path.exists() or path.with_suffix(".png").exists():
        number += 1
        path = Path(f"{stem}-{number}.svg")
    return path


def rows_of(app: App[Any], region: Region | None = None) -> Rows:
    """Return the cells that are visible in a region of the screen; by default, all."""
    x, y, width, height = region or app.size.region
    with app._context():
        # A dialog is translucent, and Textual finds the screens behind it in this variable.
        token = visible_screen_stack.set(app._background_screens)
        try:
            strips = app.screen._compositor.render_strips()
        finally:
            visible_screen_stack.reset(token)
    return [list(strip.crop(x, x + width)) for strip in strips[y : y + height]]


def svg_of(app: App[Any], region: Region | None = None) -> str:
    """Return a region of the screen, by default all of it, as an SVG without a window frame.

    Raises ScreenshotError between a resize or a new dialog and the next layout.
    """
    rows = rows_of(app, region)
    if not rows:
        raise ScreenshotError("the screen is being redrawn; try again")
    return encode(rows, app.get_css_variables()["background"])


class ScreenshotError(Exception):
    """A screenshot cannot be taken now, or lacks the extra ``png`` to be rendered as PNG."""


def png_of(svg: str, zoom: float = ZOOM, font_folder: Path | None = None) -> bytes:
    """Render an SVG as PNG, which takes about a second. Raises ScreenshotError.

    ``font_folder`` holds fonts besides the installed ones.
    """
    from raftviz.export.fonts.symbols import symbol_font, with_symbol_font

    try:
        from resvg_py import svg_to_bytes
    except ImportError:
        raise ScreenshotError("the extra `png` is not installed") from None
    folders = [str(font_folder)] if font_folder else []
    render = partial(svg_to_bytes, zoom=zoom, font_dirs=folders)
    document = with_symbol_font(svg)
    if document == svg:
        return bytes(render(svg_string=svg))
    with TemporaryDirectory(prefix="raftviz-") as folder:  # resvg reads fonts only from files
        font = Path(folder, "symbols.ttf")
        font.write_bytes(symbol_font())
        return bytes(render(svg_string=document, font_files=[str(font)]))
