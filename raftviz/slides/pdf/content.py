"""Encodes a deck for ``deck.typ``, and figures alone for ``figures.typ``."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from typing import Any

from raft.printable import printable
from raftviz.picture.figure.metrics import FONT_SIZE
from raftviz.slides.colours import figure_colours, palette_of
from raftviz.slides.deck import Deck, Picture, Slide
from raftviz.slides.pdf.language import Language, language_of
from raftviz.slides.pdf.prose import Prose

QUOTED_LENGTH = 40
"""The most characters of a title in an error."""


def content_of(deck: Deck, theme: str) -> dict[str, Any]:
    colours = figure_colours(theme)
    variables = palette_of(theme).variables
    groups = groupby(deck.pages, key=lambda slide: slide.group)
    language = language_of(deck.language)
    prose = Prose(language.is_right_to_left)
    return {
        "title": printable(deck.title),
        "language": _language(language),
        "colours": {
            "paper": colours.paper,
            "ink": colours.ink,
            "dim": colours.dim,
            "line": variables["rv-line"],
            "accent": variables["primary"],
            "good": variables["success"],
            "bad": variables["error"],
        },
        "groups": [[_slide(slide, prose) for slide in slides] for _, slides in groups],
    }


def content_of_figures(pictures: Sequence[Picture], language: Language) -> dict[str, Any]:
    """Encode figures at their natural size, at which a unit is a point."""
    return {
        "language": _language(language),
        "scale": FONT_SIZE,
        "pictures": list(map(_picture, pictures)),
    }


def _language(language: Language) -> dict[str, Any]:
    return {"lang": language.code, "region": language.region}


def _slide(slide: Slide, prose: Prose) -> dict[str, Any]:
    title = slide.title
    return {
        "title": prose.line_of(title),
        "short-title": printable(title if isinstance(title, str) else title.text, QUOTED_LENGTH),
        "bookmark": printable(slide.bookmark),
        "strip": [prose.line_of(text) for text in slide.strip],
        "picture": slide.picture and _picture(slide.picture),
        "body": [node for text in slide.body for node in prose.nodes_of(text)],
        "is-cover": slide.is_cover,
    }


def _picture(picture: Picture) -> dict[str, Any]:
    """Encode a picture. Its lengths are multiples of the size of its text."""
    figure = picture.drawing
    return {
        "svg": figure.svg,
        "description": "\n".join(map(printable, picture.description.split("\n"))),
        "width": figure.width / FONT_SIZE,
        "height": figure.height / FONT_SIZE,
    }
