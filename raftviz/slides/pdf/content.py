"""Encodes a deck as the data that ``deck.typ`` lays out."""

from __future__ import annotations

from itertools import groupby
from typing import Any

from raft.printable import printable
from raftviz.export.figure.content import LogsFigure
from raftviz.export.figure.drawing import FigureColours, figure_svg
from raftviz.picture.cells import svg
from raftviz.slides.colours import figure_colours, palette_of
from raftviz.slides.deck import Deck, Picture, Slide
from raftviz.slides.pdf.prose import line_of, nodes_of
from raftviz.slides.shots import SMALL_CELLS

FIGURE_ZOOM = 1.5
"""A figure's units for each unit of the cells whose place it takes. It has that size as PNG."""
QUOTED_LENGTH = 40
"""The most characters of a title in an error."""


def content_of(deck: Deck, theme: str) -> dict[str, Any]:
    colours = figure_colours(theme)
    variables = palette_of(theme).variables
    groups = groupby(deck.pages, key=lambda slide: slide.group)
    return {
        "title": printable(deck.title),
        "colours": {
            "paper": colours.background,
            "ink": colours.ink,
            "dim": colours.dim,
            "line": variables["rv-line"],
            "accent": variables["primary"],
            "good": variables["success"],
            "bad": variables["error"],
        },
        "groups": [[_slide(slide, colours) for slide in slides] for _, slides in groups],
    }


def _slide(slide: Slide, colours: FigureColours) -> dict[str, Any]:
    title = slide.title
    return {
        "title": line_of(title),
        "short-title": printable(title if isinstance(title, str) else title.text, QUOTED_LENGTH),
        "bookmark": printable(slide.bookmark),
        "strip": [line_of(text) for text in slide.strip],
        "picture": slide.picture and _picture(slide.picture, colours),
        "body": [node for text in slide.body for node in nodes_of(text)],
        "is-cover": slide.is_cover,
    }


def _picture(picture: Picture, colours: FigureColours) -> dict[str, Any]:
    """Encode a picture. Its lengths are multiples of the font size of its cells."""
    drawing = picture.drawing
    if isinstance(drawing, LogsFigure):
        columns, rows = SMALL_CELLS
        size = round(FIGURE_ZOOM * columns * svg.WIDTH), round(FIGURE_ZOOM * rows * svg.HEIGHT)
        document = figure_svg(drawing, colours, size)
        margin = 0
    else:
        columns = sum(segment.cell_length for segment in drawing[0])
        rows = len(drawing)
        elements = svg.elements(svg.shapes(drawing, colours.background))
        document = svg.document(drawing, "none", "", "", elements)  # its margin hides no text
        margin = svg.MARGIN
    return {
        "svg": document,
        "description": "\n".join(map(printable, picture.description.split("\n"))),
        "width": columns * svg.WIDTH / svg.FONT_SIZE,
        "height": rows * svg.HEIGHT / svg.FONT_SIZE,
        "margin": margin / svg.FONT_SIZE,
    }
