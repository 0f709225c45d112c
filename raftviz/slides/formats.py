"""Has Pillow encode shots as PNG, GIF or, without Typst, PDF. Each function raises SlidesError."""

from __future__ import annotations

from collections.abc import Iterator
from io import BytesIO
from typing import Any

from PIL import Image

from raftviz.slides.clips import ShowProgress
from raftviz.slides.colours import figure_colours, screen_colours
from raftviz.slides.painter import HEIGHT, WIDTH, SlidePainter, check_fonts
from raftviz.slides.shots import Shot

PAGE_ZOOM = 1.5
"""The enlargement that gives a page 1920 by 1080 pixels."""
PAGE_DPI = 144
"""The resolution that makes a page 13.33 by 7.5 inches, like a presentation's slide."""
JPEG_QUALITY = 95
GIF_COLOURS = 255
"""One more colour marks the pixels that a frame leaves unchanged."""
PALETTE_SAMPLES = 12
"""The number of frames from which a GIF's colours are chosen."""


def bitmap_pdf_file(shots: list[Shot], theme: str, show: ShowProgress) -> bytes:
    first, *others = _pages(shots, theme, show)
    quality = {"resolution": PAGE_DPI, "quality": JPEG_QUALITY, "subsampling": 0}
    return _encoded(first, "PDF", save_all=True, append_images=others, **quality)


def png_files(shots: list[Shot], theme: str, show: ShowProgress) -> list[bytes]:
    return [_encoded(page, "PNG") for page in _pages(shots, theme, show)]


def gif_file(shots: list[Shot], theme: str, show: ShowProgress) -> bytes:
    """Return an endless loop. Its frames share a palette, so that each stores only its changes."""
    painter = SlidePainter(screen_colours(theme), zoom=1.0)
    palette = _palette(shots, painter)
    frames = (
        image.quantize(palette=palette, dither=Image.Dither.NONE)
        for image in _images(shots, painter, show)
    )
    durations = [10 * round(100 * shot.seconds) for shot in shots]
    return _encoded(
        next(frames),
        "GIF",
        save_all=True,
        append_images=frames,
        duration=durations,
        loop=0,
        palette=bytes(palette.getpalette() or ()),
        optimize=True,
    )


def _palette(shots: list[Shot], painter: SlidePainter) -> Image.Image:
    step = len(shots) // PALETTE_SAMPLES + 1
    samples = shots[::-step]  # from the last frame, which stays longest
    sheet = Image.new("RGB", (WIDTH, HEIGHT * len(samples)))
    for number, shot in enumerate(samples):
        sheet.paste(painter.paint(shot), (0, HEIGHT * number))
    channels = bytes(sheet.quantize(GIF_COLOURS, Image.Quantize.FASTOCTREE).getpalette() or ())
    # Pillow pads the palette with black, and then renumbers each repeated colour in every frame.
    colours = dict.fromkeys(channels[red : red + 3] for red in range(0, len(channels), 3))
    palette = Image.new("P", (1, 1))
    palette.putpalette(b"".join(colours))
    return palette


def _pages(shots: list[Shot], theme: str, show: ShowProgress) -> Iterator[Image.Image]:
    return _images(shots, SlidePainter(figure_colours(theme), PAGE_ZOOM), show)


def _images(shots: list[Shot], painter: SlidePainter, show: ShowProgress) -> Iterator[Image.Image]:
    check_fonts(shots)
    for done, shot in enumerate(shots, 1):
        yield painter.paint(shot)
        show(done / len(shots))


def _encoded(image: Image.Image, kind: str, **options: Any) -> bytes:
    stream = BytesIO()
    image.save(stream, kind, **options)
    return stream.getvalue()
