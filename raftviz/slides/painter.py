"""Paints shots as 16:9 images. Lengths are in the pixels of an image of ``WIDTH`` by ``HEIGHT``."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from html import escape
from io import BytesIO

from PIL import Image
from rich.console import Console
from rich.segment import Segment
from rich.text import Text

from raft.printable import printable
from raftviz.export.fonts.families import FONTS, with_asian_fonts
from raftviz.export.fonts.missing import font_warning, undrawable_character
from raftviz.picture.cells import svg
from raftviz.picture.figure.colours import DiagramColours
from raftviz.picture.figure.drawer import DrawnFigure
from raftviz.presenter.pages.emphasis import as_styled_text, has_markup
from raftviz.slides.clips import SlidesError
from raftviz.slides.deck import Picture
from raftviz.slides.figures import FONT_FOLDER
from raftviz.slides.shots import Shot
from raftviz.style.graphemes import phrases
from raftviz.tui.output.screenshot import png_of

WIDTH, HEIGHT = 1280, 720
MARGIN = 40
TITLE_HEIGHT = 60
PICTURE_WIDTH, PICTURE_HEIGHT = 1248, 528
MAX_FIGURE_SCALE = 1.8
"""A small figure grows until its text is nearly as large as the title."""
CAPTION_TOP = TITLE_HEIGHT + PICTURE_HEIGHT
BOTTOM_MARGIN = 16
"""The space that even the longest caption leaves free, because projectors crop the edges."""
CAPTION_HEIGHT = HEIGHT - CAPTION_TOP - BOTTOM_MARGIN
TITLE_SIZE, CAPTION_SIZE, MIN_TEXT_SIZE = 34, 26, 13
TITLE_PADDING = 7
"""The space above a title. Texts hang from the top, so that they stay put when a page turns."""
LINE_HEIGHT = 1.25
DESCENDER_ROOM, WIDEST_CHARACTER = 0.25, 1.5
"""Generous bounds on the space that a text takes, relative to the font's size."""
CHARACTER_WIDTHS = {"normal": 0.55, "bold": 0.68}
"""The mean width of a character in the widest of ``FONTS``, relative to the font's size."""


class SlidePainter:
    """Paints the shots of one export, enlarged by ``zoom``."""

    def __init__(self, colours: DiagramColours, zoom: float) -> None:
        self._colours = colours
        self._zoom = zoom
        self._tiles: dict[Segment, Image.Image] = {}
        """The image of each character in each style. Rendering whole frames would be slow."""
        self._text = lru_cache(maxsize=64, typed=True)(self._render_text)
        self._row = lru_cache(maxsize=128)(self._render_row)
        """Most rows of a frame are those of the frame before it."""

    def paint(self, shot: Shot) -> Image.Image:
        """Return a shot's image. Raises SlidesError if a text does not fit."""
        size = self._pixels(WIDTH), self._pixels(HEIGHT)
        image = Image.new("RGB", size, self._colours.paper)
        title = self._text(shot.title, TITLE_HEIGHT - TITLE_PADDING, TITLE_SIZE, "bold")
        image.paste(title, (0, self._pixels(TITLE_PADDING)))
        caption = self._text(shot.caption, CAPTION_HEIGHT, CAPTION_SIZE, "normal")
        image.paste(caption, (0, self._pixels(CAPTION_TOP)))
        top = self._pixels(TITLE_HEIGHT)
        if isinstance(shot.picture, Picture):
            figure = self._figure(shot.picture.drawing)
            top += (self._pixels(PICTURE_HEIGHT) - figure.height) // 2
            image.paste(figure, ((image.width - figure.width) // 2, top), mask=figure)
        else:
            screen = self._screen(shot.picture)
            image.paste(screen, ((image.width - screen.width) // 2, top))
        return image

    def _figure(self, figure: DrawnFigure) -> Image.Image:
        """Return a figure without a background, as large as the picture's place allows."""
        scale = min(PICTURE_WIDTH / figure.width, PICTURE_HEIGHT / figure.height, MAX_FIGURE_SCALE)
        png = png_of(with_asian_fonts(figure.svg), scale * self._zoom, font_folder=FONT_FOLDER)
        return Image.open(BytesIO(png)).convert("RGBA")

    def _pixels(self, length: int) -> int:
        return round(length * self._zoom)

    def _render_text(self, text: str, height: int, largest: int, weight: str) -> Image.Image:
        """Return a text in the largest size that fits. Blank space is slow, and is left out."""
        styled = as_styled_text(text) if has_markup(text) else Text(printable(text))
        size, lines = _fitted(styled, height, largest, weight)
        columns = max(line.cell_len for line in lines)
        used_width = min(WIDTH, round(MARGIN + columns * size * WIDEST_CHARACTER))
        used_height = min(height, round(size * (len(lines) * LINE_HEIGHT + DESCENDER_ROOM)))
        elements = "".join(
            f'<text x="{MARGIN}" y="{size * (1 + row * LINE_HEIGHT)}">{_spans(line)}</text>'
            for row, line in enumerate(lines)
        )
        return _render(
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{used_width}" height="{used_height}" '
            f'font-family="{FONTS}" font-size="{size}" font-weight="{weight}">'
            f'<rect width="{WIDTH}" height="{height}" fill="{self._colours.paper}"/>'
            f'<g fill="{self._colours.ink}">{with_asian_fonts(elements)}</g></svg>',
            self._zoom,
        )

    def _screen(self, rows: svg.Rows) -> Image.Image:
        """Return the image of a terminal's cells, as wide as the picture."""
        columns = sum(segment.cell_length for segment in rows[0])
        width = self._pixels(PICTURE_WIDTH) // columns
        height = width * svg.HEIGHT // svg.WIDTH
        segments = dict.fromkeys(segment for row in rows for segment in row)
        cells = dict.fromkeys(cell for segment in segments for cell in _cells(segment))
        if new := [cell for cell in cells if cell not in self._tiles]:
            self._add_tiles(new, width, height)
        image = Image.new("RGB", (columns * width, len(rows) * height), self._colours.paper)
        for number, row in enumerate(rows):
            image.paste(self._row(tuple(row), width, height), (0, number * height))
        return image

    def _render_row(self, row: tuple[Segment, ...], width: int, height: int) -> Image.Image:
        columns = sum(segment.cell_length for segment in row)
        image = Image.new("RGB", (columns * width, height), self._colours.paper)
        left = 0
        for segment in row:
            for cell in _cells(segment):
                tile = self._tiles[cell]
                image.paste(tile, (left, 0))
                left += tile.width
        return image

    def _add_tiles(self, cells: list[Segment], width: int, height: int) -> None:
        """Render characters on one sheet, with a blank row above each, and cut them out."""
        widest = max(cell.cell_length for cell in cells)
        blank = [Segment(" " * max(widest, 2))]  # the first row sets the width of the sheet
        rows = [row for cell in cells for row in (blank, [cell])]
        zoom = width / svg.WIDTH
        sheet = _render(svg.encode(rows, self._colours.paper), zoom)
        margin = round(svg.MARGIN * zoom)
        for number, cell in enumerate(cells):
            top = margin + (2 * number + 1) * height
            right = margin + width * cell.cell_length
            self._tiles[cell] = sheet.crop((margin, top, right, top + height))


def check_fonts(shots: list[Shot]) -> None:
    """Raise SlidesError unless the installed fonts can draw the letters of the shots."""
    texts = set()
    has_cells = False
    for shot in shots:
        texts |= {shot.title, shot.caption}
        if isinstance(shot.picture, Picture):
            texts.add(shot.picture.description)
        else:
            has_cells = True
            texts |= {segment.text for row in shot.picture for segment in row}
    letters = "".join(sorted(filter(str.isalnum, set("".join(texts)))))
    if character := undrawable_character(letters, png_of):
        raise SlidesError(f"found no font for '{character}'; install one, such as DejaVu or Noto")
    digit, blank = (svg.encode([[Segment(text)]], "#ffffff") for text in "1 ")
    if has_cells and png_of(digit) == png_of(blank):
        raise SlidesError("found no monospace font; install DejaVu Sans Mono")


def missing_font_warning(shots: Sequence[Shot]) -> str | None:
    """Return a warning if the shots have characters, such as emoji, that no font can draw."""
    texts = set()
    cells = set[str]()
    for shot in shots:
        texts |= {shot.title, shot.caption}
        if isinstance(shot.picture, Picture):
            texts.add(shot.picture.drawing.svg)
        else:
            cells.update(*(segment.text for row in shot.picture for segment in row))
    texts.update(filter(svg.needs_font, cells))
    return font_warning("".join(texts), png_of)


def _fitted(text: Text, height: int, largest: int, weight: str) -> tuple[int, list[Text]]:
    """Return the largest font size at which a text fits, and its lines. Raises SlidesError."""
    for size in range(largest, MIN_TEXT_SIZE - 1, -1):
        columns = int((WIDTH - 2 * MARGIN) / (size * CHARACTER_WIDTHS[weight]))
        lines = text.wrap(Console(), columns)
        if len(lines) * size * LINE_HEIGHT <= height:
            return size, list(lines)
    raise SlidesError(f"the text '{printable(text.plain, 40)}' is too long for a slide; shorten it")


def _spans(line: Text) -> str:
    """Return a line as the content of an SVG's text."""
    content = ""
    for text, style, _ in line.render(Console()):
        weight = ' font-weight="bold"' if style and style.bold else ""
        slant = ' font-style="italic"' if style and style.italic else ""
        content += f"<tspan{weight}{slant}>{escape(text)}</tspan>"
    return content


@lru_cache(maxsize=4096)
def _cells(segment: Segment) -> tuple[Segment, ...]:
    """Split a segment into the parts that a font draws as one."""
    return tuple(Segment(part, segment.style) for part in phrases(segment.text))


def _render(document: str, zoom: float) -> Image.Image:
    return Image.open(BytesIO(png_of(document, zoom))).convert("RGB")
