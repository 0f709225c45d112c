"""Makes a page of the end of each clip."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from raftviz.picture.describer.cluster import diagram_of
from raftviz.picture.describer.focus import Focus, usual_marks
from raftviz.picture.figure.diagram import Diagram
from raftviz.slides.clips import Clip
from raftviz.slides.deck import Deck, Slide
from raftviz.slides.figures import HEIGHT_ABOVE_CAPTION, pictures_of
from raftviz.slides.playback import ClipPlayback
from raftviz.slides.shots import Shot, narration
from raftviz.viewer.panel_names import CLUSTER, LOGS
from raftviz.viewer.screen import ScreenState


def page_shots(clips: Sequence[Clip], theme: str, parts: tuple[str, ...]) -> list[Shot]:
    """Return the end of each clip, with these parts of its figure; by default, with its scene's."""
    state = ScreenState()
    playback = ClipPlayback(state)
    diagrams, captions = [], []
    for clip in clips:
        playback.skip(clip)
        scene = clip.scene
        marks = usual_marks(state) if scene.marks is None else scene.marks
        diagrams.append(_with_parts(diagram_of(Focus(state, marks, clip.events)), parts))
        captions.append(scene.caption if clip.is_rehearsed else scene.caption or narration(state))
    pictures = pictures_of(diagrams, theme, HEIGHT_ABOVE_CAPTION)
    return [
        Shot(clip.scene.title, picture, caption)
        for clip, picture, caption in zip(clips, pictures, captions, strict=True)
    ]


def deck_of(title: str, shots: Sequence[Shot]) -> Deck:
    """Return a deck with a page and a bookmark for each shot of a figure."""
    pages = (
        Slide(title=shot.title, picture=shot.figure, body=(shot.caption,), bookmark=shot.title)
        for shot in shots
    )
    return Deck(title, tuple(pages))


def _with_parts(diagram: Diagram, parts: tuple[str, ...]) -> Diagram:
    """Return a figure with the cluster's messages and clients, with the logs, or with both."""
    if not parts:
        return diagram
    if CLUSTER not in parts:
        diagram = replace(diagram, arrows=(), requests=())
    if LOGS in parts:
        return replace(diagram, is_about_logs=True)
    servers = {number: replace(server, log=None) for number, server in diagram.servers.items()}
    return replace(diagram, servers=servers, indexes=range(0), is_about_logs=False)
