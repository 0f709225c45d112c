"""Reads a figure's SVG back, and measures its texts with the font itself."""

import re
from dataclasses import dataclass
from functools import cache, lru_cache
from itertools import combinations
from pathlib import Path
from unicodedata import east_asian_width
from xml.etree import ElementTree

from PIL import ImageFont

import raftviz
from raftviz.picture.figure.metrics import FONT_SIZE

(REGULAR,) = Path(raftviz.__file__).parent.rglob("LiberationSans-Regular.ttf")
FONT_FOLDER = REGULAR.parent
UNITS_PER_EM = 2048
ASCENT, DESCENT = 0.73 * FONT_SIZE, 0.21 * FONT_SIZE
"""How far the font's letters reach from the baseline."""
ROUNDING = 0.5
TRANSLATION = re.compile(r"translate\((\S+) (\S+)\)")


@dataclass(frozen=True)
class Part:
    """A text, a rectangle or a line, with its bounds."""

    tag: str
    left: float
    top: float
    right: float
    bottom: float
    element: ElementTree.Element

    @property
    def text(self):
        return "".join(self.element.itertext())

    @property
    def middle(self):
        return round((self.left + self.right) / 2), round((self.top + self.bottom) / 2)

    def __getitem__(self, attribute):
        return self.element.get(attribute)

    def overlaps(self, other):
        across = min(self.right, other.right) - max(self.left, other.left)
        down = min(self.bottom, other.bottom) - max(self.top, other.top)
        return min(across, down) > ROUNDING

    def contains(self, other):
        margins = (
            other.left - self.left,
            other.top - self.top,
            self.right - other.right,
            self.bottom - other.bottom,
        )
        return min(margins) >= -ROUNDING


@cache
def font(is_bold):
    path = FONT_FOLDER / "LiberationSans-Bold.ttf" if is_bold else REGULAR
    return ImageFont.truetype(path, UNITS_PER_EM, layout_engine=ImageFont.Layout.BASIC)


@cache
def ems(text, is_bold):
    """Return a text's width. Another font draws each wide character as a square."""
    narrow = "".join(each for each in text if east_asian_width(each) not in "WF")
    return font(is_bold).getlength(narrow) / UNITS_PER_EM + len(text) - len(narrow)


def width_of(element):
    is_bold = element.get("font-weight") == "bold"
    width = FONT_SIZE * ems(element.text or "", is_bold)
    for span in element:
        width += float(span.get("font-size")) * ems(span.text, is_bold)
        width += FONT_SIZE * ems(span.tail or "", is_bold)
    return width


def bounds_of(tag, element):
    x, y = float(element.get("x", 0)), float(element.get("y", 0))
    if tag == "text":
        return x, y - ASCENT, x + width_of(element), y + DESCENT
    if tag == "polyline":
        corners = (map(float, corner.split(",")) for corner in element.get("points").split())
        xs, ys = zip(*corners, strict=True)
        return min(xs), min(ys), max(xs), max(ys)
    return x, y, x + float(element.get("width")), y + float(element.get("height"))


def walk(element, x=0.0, y=0.0):
    tag = element.tag.rpartition("}")[2]
    if tag in ("svg", "text", "rect", "polyline"):
        left, top, right, bottom = bounds_of(tag, element)
        yield Part(tag, left + x, top + y, right + x, bottom + y, element)
    if tag == "g":
        across, down = map(float, TRANSLATION.fullmatch(element.get("transform")).groups())
        x, y = x + across, y + down
    for child in element:
        yield from walk(child, x, y)


@lru_cache(maxsize=1)
def all_parts(svg):
    """Return the page, and then its parts from back to front."""
    return tuple(walk(ElementTree.fromstring(svg)))


def parts(svg, tag):
    """Return the parts with a tag, from back to front."""
    return [part for part in all_parts(svg) if part.tag == tag]


def text(svg, words):
    """Return the only text with these words."""
    (found,) = (part for part in parts(svg, "text") if part.text == words)
    return found


def words(svg):
    """Return the texts in reading order."""
    texts = sorted(parts(svg, "text"), key=lambda part: (part.middle[1], part.left))
    return " ".join(part.text for part in texts)


def flaws(svg):
    """Return each text that overlaps another or a box's edge, and all that leaves the figure."""
    page, *drawn = all_parts(svg)
    texts = [part for part in drawn if part.tag == "text"]
    found = [f"{part.tag} '{part.text}' is cut off" for part in drawn if not page.contains(part)]
    found += [f"'{a.text}' overlaps '{b.text}'" for a, b in combinations(texts, 2) if a.overlaps(b)]
    for position, box in enumerate(drawn):
        if box.tag != "rect":
            continue
        behind = (part for part in drawn[:position] if part.tag == "text")
        if box["fill"] != "none":
            found += [f"a box hides '{part.text}'" for part in behind if box.overlaps(part)]
        if box["stroke"]:
            crossed = (part for part in texts if box.overlaps(part) and not box.contains(part))
            found += [f"an outline crosses '{part.text}'" for part in crossed]
    return found
