"""Makes a page of the end of each clip."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from raftviz.model.screen_parts import FigureMark, Marks, ScreenPart
from raftviz.picture.describer.cluster import diagram_of
from raftviz.picture.describer.focus import Focus, usual_marks
from raftviz.picture.describer.sequence.page import Fallback, sequence_of
from raftviz.picture.figure.diagram import Diagram
from raftviz.picture.figure.sequence import SequenceDiagram
from raftviz.presenter.pages.emphasis import as_markdown, as_styled_text, has_markup
from raftviz.presenter.sheet import Block, Kind
from raftviz.presenter.walkthrough.captions import split_lead
from raftviz.slides.clips import Clip
from raftviz.slides.deck import Deck, Slide, Text
from raftviz.slides.figures import HEIGHT_ABOVE_CAPTION, pictures_of
from raftviz.slides.playback import ClipPlayback
from raftviz.slides.shots import Shot, narration
from raftviz.viewer.copies import copy_of
from raftviz.viewer.panel_names import CLUSTER, LOGS
from raftviz.viewer.screen import ScreenState

MAX_TITLE = 120
"""The most characters of a title page's title."""
_ORDINARY_WORD = re.compile(r"[a-z]+ ")
_MARKS_OF_STOPS = frozenset({FigureMark.HEARTBEATS, FigureMark.LOGS})
"""The key for next also stops at a round of heartbeats, and at a no-op."""


def page_shots(clips: Sequence[Clip], theme: str, parts: tuple[str, ...]) -> list[Shot]:
    """Return the end of each clip, with these parts of its figure; by default, with its scene's."""
    state = ScreenState()
    playback = ClipPlayback(state)
    diagrams: list[Diagram | SequenceDiagram] = []
    captions, warnings = [], []
    for clip in clips:
        wants_sequence = FigureMark.SEQUENCE in (parts or clip.scene.marks or ())
        before = copy_of(state.view) if wants_sequence else None
        playback.skip(clip)
        if parts == (CLUSTER,):
            playback.hide(ScreenPart.LOGS)
        focus = Focus(state, _marks_of(clip, state, parts), clip.news, is_sequel=True)
        events = [*clip.before, *clip.events]
        sequence = None if before is None else sequence_of(focus, before, events)
        if isinstance(sequence, SequenceDiagram):
            diagrams.append(sequence)
        else:
            diagram = diagram_of(focus)
            diagrams.append(_without_traffic(diagram) if parts == (LOGS,) else diagram)
        warnings.append(sequence.warning if isinstance(sequence, Fallback) else "")
        narrated = "" if clip.is_rehearsed else narration(state)
        captions.append(clip.scene.caption or narrated)
    pictures = pictures_of(diagrams, theme, HEIGHT_ABOVE_CAPTION)
    return [
        Shot(clip.scene.title, picture, caption, preface=clip.preface, warning=warning)
        for clip, picture, caption, warning in zip(clips, pictures, captions, warnings, strict=True)
    ]


def _without_traffic(diagram: Diagram) -> Diagram:
    """Leave out the messages and the clients."""
    links = tuple(arrow for arrow in diagram.arrows if arrow.is_faulty_link)
    return replace(diagram, arrows=links, omitted_messages=0, requests=())


def deck_of(title: str, shots: Sequence[Shot]) -> Deck:
    """Return a deck with a page and a bookmark for each shot of a figure."""
    pages = []
    for shot in shots:
        if shot.preface:
            pages.append(_title_page(shot.preface, title))
        body = (_text_of(shot.caption),)
        pages.append(Slide(shot.title, shot.figure, body, shot.title, group=_size_of(shot)))
    return Deck(title, tuple(pages))


def _text_of(caption: str) -> Text:
    return Block(Kind.TEXT, as_markdown(caption)) if has_markup(caption) else caption


def _title_page(preface: str, deck_title: str) -> Slide:
    """Return a page whose title is a preface's first clause or, if that is too long, the deck's."""
    lead, rest = split_lead(as_styled_text(preface).plain)
    if len(lead) > MAX_TITLE:
        return Slide(deck_title, body=(_text_of(preface),), is_cover=True)
    subtitle = rest.strip()
    if _ORDINARY_WORD.match(subtitle):  # unlike "x=1" or "nextIndex"
        subtitle = subtitle[0].upper() + subtitle[1:]
    return Slide(lead.rstrip(":."), body=(subtitle,) if subtitle else (), is_cover=True)


def _size_of(shot: Shot) -> tuple[int, int] | None:
    """Return the size of a figure, which those of one layout share."""
    return (shot.figure.drawing.width, shot.figure.drawing.height) if shot.figure else None


def _marks_of(clip: Clip, state: ScreenState, parts: tuple[str, ...]) -> Marks:
    marks = usual_marks(state) if clip.scene.marks is None else clip.scene.marks
    if clip.is_rehearsed:
        marks |= _MARKS_OF_STOPS
    return marks | {FigureMark.LOGS} if LOGS in parts else marks
