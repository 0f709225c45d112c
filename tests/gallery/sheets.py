"""Contact sheets of the course: each step's question and deciding picture, and the demo's stops."""

from io import BytesIO
from math import ceil

from PIL import Image
from rich.segment import Segment
from rich.style import Style

from raftviz.lesson import load, names
from raftviz.lesson.curriculum import core_path
from raftviz.picture.cells.svg import encode
from raftviz.tui.output.screenshot import png_of
from tests.journeys.demo import audience_of_demo, give_demo
from tests.journeys.proofs import SETTLING
from tests.journeys.steps import watch_steps

DEMO = "demo"
COURSE = DEMO, *sorted({*core_path.PARTS, *names()})
COLUMNS = 2
"""A step's two pictures stand side by side."""
PROOFS_PER_SHEET = 8
TITLE = Style(color="black", bgcolor="white", bold=True)


def proofs_of(part, size):
    """Play a part of the course as its journey does."""
    if part == DEMO:
        with audience_of_demo(size) as audience:
            return give_demo(audience, pause=SETTLING)
    watchers = watch_steps(load(part), size, in_class=False)
    return [proof for watcher in watchers for proof in (watcher.opening, watcher.deciding)]


def sheets_of(proofs, zoom):
    """Yield the proofs' contact sheets, as PNG."""
    for first in range(0, len(proofs), PROOFS_PER_SHEET):
        pictures = [_picture(proof, zoom) for proof in proofs[first : first + PROOFS_PER_SHEET]]
        width, height = pictures[0].size
        sheet = Image.new("RGB", (COLUMNS * width, ceil(len(pictures) / COLUMNS) * height))
        for position, picture in enumerate(pictures):
            row, column = divmod(position, COLUMNS)
            sheet.paste(picture, (column * width, row * height))
        content = BytesIO()
        sheet.save(content, "PNG")
        yield content.getvalue()


def _picture(proof, zoom):
    width = Segment.get_line_length(proof.cells[0])
    title = [Segment(proof.title.ljust(width), TITLE)]
    return Image.open(BytesIO(png_of(encode([title, *proof.cells], proof.background), zoom)))
