"""Encodes a deck as the data that ``deck.typ`` lays out."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from typing import Any

from raft.printable import printable
from raftviz.export.figure.content import LogsFigure
from raftviz.export.figure.drawing import FigureColours, figure_svg
from raftviz.slides.colours import figure_colours, palette_of
from raftviz.slides.deck import Deck, Picture, Slide
from raftviz.slides.pdf.prose import line_of, nodes_of
from raftviz.slides.shots import SMALL_CELLS
from raftviz.tui.output import svg

FIGURE_ZOOM = 1.5
"""A figure's units for each unit of the cells whose place it takes. It has that size as PNG."""


def content_of(deck: Deck, theme: str) -> dict[str, Any]:
    colours = figure_colours(theme)
    variables = palette_of(theme).variables
    groups = groupby(deck.pages, key=lambda page: page.group)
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
        "groups": [_group(list(pages), colours) for _, pages in groups],
    }


def _group(pages: Sequence[Slide], colours: FigureColours) -> list[dict[str, Any]]:
    return [
        {
            "title": line_of(page.title),
            "bookmark": printable(page.bookmark),
            "strip": [line_of(text) for text in page.strip],
            "picture": page.picture and _picture(page.picture, colours),
            "body": [node for text in page.body for node in nodes_of(text)],
            "is-cover": page.is_cover,
        }
        for page in pages
    ]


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
