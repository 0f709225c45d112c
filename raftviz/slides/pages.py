"""Makes a page of the end of each clip."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from raftviz.export.figure.content import MAX_COLUMNS_WITH_COMMANDS, LogsFigure, figure_of_cluster
from raftviz.export.figure.layout import layout_of
from raftviz.export.figure.marks import (
    Replies,
    answered_appends,
    repair_replies,
    vote_replies,
)
from raftviz.model.view import ClusterView
from raftviz.picture.cells.svg import Rows
from raftviz.slides.clips import Clip
from raftviz.slides.deck import Deck, Picture, Slide
from raftviz.slides.description import description_of, description_of_figure
from raftviz.slides.playback import ClipPlayback
from raftviz.slides.seats import bands_of_pages, sides_after
from raftviz.slides.shots import BOTH, Shot, narration, slide_recorder
from raftviz.viewer.panel_names import LOGS
from raftviz.viewer.screen import ScreenState


def page_shots(clips: Sequence[Clip], theme: str, pictures: tuple[str, ...]) -> list[Shot]:
    """Return the end of each clip. Without ``pictures``, each scene's layout chooses them."""
    shots = []
    with slide_recorder(clips, theme, pictures or BOTH) as recorder:
        state = recorder.explorer.state
        playback = ClipPlayback(state)
        for clip, bands in zip(clips, bands_of_pages(list(sides_after(clips))), strict=True):
            playback.skip(clip, bands)
            scene = clip.scene
            shows_only_logs = pictures == (LOGS,) if pictures else scene.layout == LOGS
            picture: Rows | LogsFigure
            if shows_only_logs and not state.is_guessed:
                picture = _figure(clip, state)
                description = description_of_figure(picture)
            else:
                picture = recorder.screen()
                description = description_of(state)
            caption = scene.caption if clip.is_rehearsed else scene.caption or narration(state)
            shots.append(Shot(scene.title, picture, caption, description=description))
    return _with_one_layout(shots)


def deck_of(title: str, shots: Sequence[Shot]) -> Deck:
    """Return a deck with a page and a bookmark for each shot."""
    pages = (
        Slide(
            title=shot.title,
            picture=Picture(shot.picture, shot.description),
            body=(shot.caption,),
            bookmark=shot.title,
        )
        for shot in shots
    )
    return Deck(title, tuple(pages))


def _figure(clip: Clip, state: ScreenState) -> LogsFigure:
    """Return the logs after a clip. Short logs show their commands; an example brings its own."""
    scene = clip.scene
    view = state.view
    longest = max((len(server.log.entries) for server in view.servers.values()), default=0)
    return figure_of_cluster(
        view,
        scene.subject,
        scene.example,
        commands=not scene.example and longest <= MAX_COLUMNS_WITH_COMMANDS,
        replies=_replies(clip, view),
        is_committed=state.shows_as_committed,
    )


def _replies(clip: Clip, view: ClusterView) -> Replies:
    """Return the replies of a clip's election or, if it has none, those of its repair."""
    example = clip.scene.example
    if votes := vote_replies(clip.events, view, example):
        return {} if example.invents_votes(view.term) else votes
    if view.leader is None or not clip.events:
        return {}
    leader = view.servers[view.leader]
    answered = answered_appends(view.journal, clip.events[0].sequence, leader)
    return repair_replies(answered, leader, clip.scene.subject)


def _with_one_layout(shots: Sequence[Shot]) -> list[Shot]:
    """Give all figures one scale and one position, so that turning pages is an animation."""
    layout = layout_of([shot.picture for shot in shots if isinstance(shot.picture, LogsFigure)])
    aligned = []
    for shot in shots:
        picture = shot.picture
        if isinstance(picture, LogsFigure):
            picture = replace(picture, layout=layout)
        aligned.append(replace(shot, picture=picture))
    return aligned
