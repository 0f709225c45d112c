"""Records the tour, and what the page shows while Python loads. ``page/opening.js`` plays it.

A film is a JSON object, compressed with zlib, that maps a lesson's name to its scenes, one for each
step. A scene has the step's ``id`` and ``sheet``, and the ``number`` by which links may name it. A
recorded one also has ``frames``: pairs of a time in milliseconds and a frame of ``Mirror``, of
which the first is whole. The tour has one more scene, without an id: its ending. The colours are
those of ``film_colours.RECORDED``.
"""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from raftviz import lesson
from raftviz.lesson.ids import former_steps
from raftviz.lesson.library import TOUR
from raftviz.presenter.guides.tour import HEAD_START
from raftviz.presenter.sheet import Kind, LessonSheet
from raftviz.presenter.sheet_json import encode_sheet
from raftviz.presenter.stages import Parts, Reading, Stage, block, for_reader
from raftviz.tui.appearance import textual_theme
from raftviz.tui.output.mirror import Mirror
from raftviz.tui.recorder.film_colours import RECORDED
from raftviz.tui.recorder.frames import FrameRecorder, frame_recorder
from raftviz.web.start import Page

Scene = dict[str, Any]
Frames = list[tuple[int, dict[str, Any]]]


class Size(NamedTuple):
    """The terminal on which a film is recorded."""

    columns: int
    rows: int


PHONE = Size(55, 28)
TOUR_SIZES = {"desktop": Size(120, 25), "phone": PHONE}
"""The sizes of the tour's picture, by the class of the visitor's screen."""
LESSON_SIZES = {"desktop": Size(82, 32), "phone": Size(55, 22)}
"""The sizes at which a lesson opens, by the class of the visitor's screen."""
FRAME = 1 / 15
"""The seconds between two frames."""
AFTERGLOW = 0.5
"""The seconds for which a scene continues after its last event."""


def tour(size: Size) -> dict[str, list[Scene]]:
    """Return a film of the whole tour."""
    scenes = _texts(TOUR)
    with _camera(f"?lesson={TOUR}", size) as camera:
        for number, scene in enumerate(scenes):
            # The first scene does not wait for its sentence to be read: it moves at once.
            scene["frames"] = camera.shoot(early=0 if number else HEAD_START)
            camera.press("next")
        frames = camera.still()
        ending = {"frames": frames, "sheet": camera.controls["sheet"]}
    return {TOUR: [*scenes, ending]}


def lessons(names: list[str], size: Size) -> dict[str, list[Scene]]:
    """Return a film with the text of these lessons, and the picture of each first step."""
    film = {name: _texts(name) for name in names}
    for name, scenes in film.items():
        if not lesson.load(name).steps[0].is_text_only:
            scenes[0]["frames"] = _still(f"?lesson={name}", size)
    return film


def cluster() -> dict[str, list[Scene]]:
    """Return a film with one picture of a healthy cluster, for the links that open no lesson."""
    return {"": [{"frames": _still(f"?lesson={TOUR}&step=heartbeats", PHONE)}]}


def _texts(name: str) -> list[Scene]:
    """Return a lesson's scenes without frames. Each has its step's text, and question or task."""
    loaded = lesson.load(name)
    steps = loaded.steps
    numbered = list(former_steps(name)) or [step.id for step in steps]
    scenes = []
    for position, step in enumerate(steps, 1):
        if step.question is None:
            title = step.title
            text = block(Kind.TEXT, step.narrative)
            parts = Parts(premise=text, prompt=block(Kind.TASK, step.task))
        else:
            title = "Question"  # the step's title could answer it
            parts = for_reader(step, Stage.CHOICES, Reading())
        sheet = LessonSheet(
            title,
            position,
            len(steps),
            premise=parts.premise,
            prompt=parts.prompt,
            language=loaded.language,
        )
        scene: Scene = {"id": step.id, "sheet": encode_sheet(sheet)}
        if step.id in numbered:
            scene["number"] = numbered.index(step.id) + 1
        scenes.append(scene)
    return scenes


def _still(address: str, size: Size) -> Frames:
    """Return the picture that a link opens."""
    with _camera(address, size) as camera:
        return camera.still()


@contextmanager
def _camera(address: str, size: Size) -> Iterator[_Camera]:
    with (
        tempfile.TemporaryDirectory(prefix="raftviz-film-") as home,
        frame_recorder(FRAME) as recorder,
    ):
        yield _Camera(recorder, address, size, Path(home))


class _Camera:
    """Operates a page that a recorder runs, and mirrors its screen."""

    def __init__(self, recorder: FrameRecorder, address: str, size: Size, home: Path) -> None:
        """Open the page as on a first visit, and wait for its scene. ``home`` gets the progress."""
        self._recorder = recorder
        self.controls: dict[str, Any] = {}
        """The state of the page's HTML controls."""
        self._page = page = Page(
            address,
            size.columns,
            size.rows,
            draw=len,
            say=len,
            wake=lambda: None,
            show=lambda changes: self.controls.update(json.loads(changes)),
            progress_file=home / "progress.json",
            loop=recorder.loop,
        )
        page.resized(*size, is_picture_only=True)
        recorder.follow(page.main, lambda: page.explorer)
        assert page.explorer is not None
        self._explorer = explorer = page.explorer
        explorer.register_theme(textual_theme(RECORDED))
        recorder.wait_until(lambda: explorer.is_running)
        recorder.call(lambda: setattr(explorer, "theme", RECORDED.name))
        recorder.wait_until(lambda: explorer.is_ready)
        self._mirror = mirror = Mirror(size.columns, size.rows, explorer.state.palette.text)
        vars(explorer)["observe_update"] = lambda update: mirror.apply(update, explorer.console)
        explorer.call_later(explorer.refresh, layout=True)  # a full repaint fills the mirror

    def press(self, key: str) -> None:
        """Press a key that leads to another scene, and wait until that is set."""
        self._page.act("press", key)
        self._recorder.advance()
        self._recorder.wait_until(lambda: self._explorer.is_ready)

    def still(self) -> Frames:
        """Return the next picture as the only frame of a scene."""
        for _ in range(3):  # one to act, one to draw, and one to update the screen
            self._recorder.advance()
        self._mirror.next(())
        return [(0, json.loads(self._mirror.whole()))]

    def shoot(self, early: float) -> Frames:
        """Return the frames until the step has been played, each that many seconds ``early``."""
        recorder = self._recorder
        frames = self.still()
        start = recorder.now + early
        end = recorder.now + AFTERGLOW

        def is_over() -> bool:
            return recorder.now >= end

        for changes in recorder.frames(lambda: self._mirror.next(()), is_over):
            if changes:
                frames.append((max(0, round(1000 * (recorder.now - start))), json.loads(changes)))
            if not self._explorer.has_played:
                end = recorder.now + AFTERGLOW
        return frames
