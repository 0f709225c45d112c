"""Presses a user's keys on the recorder's clock, and keeps what an audience sees meanwhile."""

import re
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby
from typing import NamedTuple

import pytest
from textual import events
from textual.keys import _character_to_key

from raftviz.api.flags import resolve_options
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.launch.playback import RecordedLab
from raftviz.lesson.library import with_lesson
from raftviz.recording.chapters import open_recording
from raftviz.script.loader import load_script
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from raftviz.tui.recorder.frames import frame_recorder
from tests.raftviz.tui.fast_textual import speed_up_drawing
from tests.raftviz.tui.harness import promise

TICK = 0.05
"""The seconds by which the clock advances at a time."""
TICK_AT_REST = 0.25
"""The same in a long pause, as in a slow terminal."""
FRAME = 0.2
"""The seconds between two pictures."""
TICKS_PER_FRAME = round(FRAME / TICK)
ATTENTION = 25
"""The seconds of a pause in which every picture is kept. Later, the story is at rest."""
GLANCE = 3.0
"""The seconds between two pictures in the rest of a pause."""
LONGEST_WAIT = 90
NAMED_KEYS = {
    "Space": ("space", " "),
    "Enter": ("enter", "\r"),
    "Tab": ("tab", "\t"),
    **{arrow: (arrow.lower(), None) for arrow in ("Left", "Right", "Up", "Down")},
    "Esc": ("escape", "\x1b"),
    "PgDn": ("pagedown", None),
    "PgUp": ("pageup", None),
    "Ctrl-U": ("ctrl+u", "\x15"),
}


class Picture(NamedTuple):
    """The text of the screen, and the seconds for which it stands."""

    time: float
    seconds: float
    text: str
    caption_x: int = 0

    @property
    def caption(self):
        rows = re.findall(rf"^.{{{self.caption_x}}} ▌ (.*)", self.text, flags=re.M)
        return " ".join(row.strip() for row in rows)

    @property
    def header(self):
        return self.text.partition("\n")[0]

    def shows(self, pattern):
        return bool(re.search(pattern, self.text) or re.search(pattern, self.caption))


class Audience:
    """Watches one explorer at the default settings."""

    def __init__(self, recorder):
        self.recorder = recorder
        self.pictures = []
        self.cells = []
        """The latest picture, with its styles."""

    @property
    def now(self):
        return self.recorder.now

    @property
    def picture(self):
        return self.pictures[-1]

    @property
    def state(self):
        return self.recorder.explorer.state

    @property
    def lesson(self):
        """The lesson's navigator."""
        return self.recorder.explorer.panels.lesson

    @property
    def run(self):
        return self.lesson.run

    @property
    def is_in_quiz(self):
        return self.lesson.guide.quiz_answers is not None

    def press(self, *keys):
        """Press keys by their names in the manual. One that starts with ":" is a whole command."""
        for key in keys:
            self._give(key)
            self._look(FRAME)

    def skip(self, *keys, until=None):
        """Press keys, and keep only the last picture. After each, wait ``until`` a condition."""
        for key in keys:
            self._give(key)
            self.pass_time(FRAME)
            if until is not None:
                self.recorder.wait_until(until)
                self.pass_time(FRAME)
        self._keep_picture(FRAME)

    def _give(self, key):
        if key.startswith(":"):
            self._enter_command(key.removeprefix(":"))
        else:
            self._strike(key)

    def _enter_command(self, text):
        """Paste a command, because the screen would be redrawn for each typed character."""
        self._strike(":")
        self._send(events.Paste(text))
        self._strike("Enter")

    def _strike(self, key):
        name, character = NAMED_KEYS.get(key) or (_character_to_key(key), key)
        self._send(events.Key(name, character))

    def _send(self, event):
        self.recorder.loop.call_soon(self.recorder.explorer.post_message, event)
        self.recorder.advance(0.0)

    def use_full_frame_rate(self):
        """Let the explorer draw at every tick, for a test of the frames between two pictures."""
        self.recorder.explorer._pace.every = 1

    def pause(self, seconds):
        """Watch for some time. A picture is drawn anew at the end, and after each change."""
        start = self.now
        drawn = None
        while self.now < start + seconds:
            is_at_rest = self.now >= start + ATTENTION
            interval, tick = (GLANCE, TICK_AT_REST) if is_at_rest else (FRAME, TICK)
            self.pass_time(interval, tick)
            has_ended = self.now >= start + seconds
            has_dialog = len(self.recorder.explorer.screen_stack) > 1
            if has_ended or has_dialog or self._content() != drawn:
                self._keep_picture(interval)
                drawn = self._content()
            else:
                self.pictures.append(self.picture._replace(time=self.now, seconds=interval))

    def _content(self):
        """Return all that the panels draw from."""
        state = self.state
        sheet = None if self.lesson is None else self.lesson.sheet
        return state.redraw_key, state.time_key, state.view.sequence, sheet

    def pass_time(self, seconds, tick=TICK):
        """Let time pass, and keep no picture."""
        for _ in range(round(seconds / tick)):
            self.recorder.advance(tick)

    def look_after(self, seconds):
        """Let time pass, and keep only the last picture."""
        self._look(seconds)

    def wait_for(self, *patterns):
        deadline = self.now + LONGEST_WAIT
        while not (self.pictures and all(map(self.picture.shows, patterns))):
            assert self.now < deadline, f"expected {patterns}:\n{self.picture.text}"
            self._look(FRAME)

    def wait_until(self, holds):
        """Let time pass until a condition holds, and only then look at the screen."""
        self.recorder.wait_until(holds)
        self._look(FRAME)

    def skip_to_caption(self, text):
        """Keep no picture until the caption has a text."""
        self.wait_until(lambda: self.state.statement and text in self.state.statement.text)

    def next(self, key="n"):
        """Press next in free play, and return the caption at which the picture holds."""
        self.press(key)
        deadline = self.now + LONGEST_WAIT
        while not self._is_at_stop():
            assert self.now < deadline, f"expected a stop:\n{self.picture.text}"
            self._look(FRAME)
        self._look(FRAME)
        return self.picture.caption

    def skip_to_stop(self, key="n"):
        """Do as ``next`` does, but keep no picture on the way."""
        self.skip(key, until=self._is_at_stop)
        return self.picture.caption

    def _is_at_stop(self):
        workers = self.recorder.explorer.workers
        return not any(worker.group in ("story", "travel") for worker in workers)

    def since(self, time):
        return [picture for picture in self.pictures if picture.time > time]

    def reads(self, pattern, *, after, seconds):
        """Return when a text first appears and stays for ``seconds``. Fail if it never does."""
        for is_shown, run in groupby(self.since(after), lambda picture: picture.shows(pattern)):
            pictures = list(run)
            if is_shown and round(sum(picture.seconds for picture in pictures), 3) >= seconds:
                return pictures[0].time
        raise AssertionError(f"{pattern} is not readable after {after:.1f} s:\n{self.transcript}")

    @property
    def transcript(self):
        """Each caption with its time."""
        runs = groupby(self.pictures, lambda picture: picture.caption)
        return "\n".join(f"{next(run).time:6.1f}  {caption}" for caption, run in runs)

    def _look(self, seconds):
        self.pass_time(seconds)
        self._keep_picture(seconds)

    def _keep_picture(self, seconds):
        self.cells = self.recorder.screen()
        rows = ("".join(segment.text for segment in row) for row in self.cells)
        caption = self.recorder.explorer.panels.arrangement.regions.get("caption")
        caption_x = 0 if caption is None else caption.x
        self.pictures.append(Picture(self.now, seconds, "\n".join(rows), caption_x))


@contextmanager
def audience_of(size, seed, record=None, *, is_first_start=False, **settings):
    """Yield the audience of free play. ``settings`` are further options of the lab."""
    options = resolve_options({"seed": seed, "in_process": True, **settings}, on_screen=True)
    lab = EmbeddedLab()
    starting = lab.start(replace(options, record=record))
    with _watching(lab, starting, size, invite=is_first_start) as audience:
        yield audience


@contextmanager
def audience_of_lesson(size, lesson, *, in_class=False, lab=None):
    """Yield the audience of a lesson, once its first scene is set."""
    options, lesson = with_lesson(resolve_options({"in_process": True}, on_screen=True), lesson)
    lab = lab or EmbeddedLab()
    with _watching(lab, lab.start(options), size, lesson=lesson, in_class=in_class) as audience:
        audience.wait_until(lambda: audience.run is not None and audience.run.ready)
        yield audience


@contextmanager
def audience_of_walkthrough(size, name):
    script = load_script(name, {"in_process": True}, on_screen=True)
    walkthrough = parse_walkthrough(script.text, script.lines)
    lab = EmbeddedLab()
    with _watching(lab, lab.start(script.options), size, lesson=walkthrough) as audience:
        audience.wait_until(lambda: not audience.state.starting)
        yield audience


@contextmanager
def audience_of_recording(size, path):
    lab = RecordedLab(open_recording(path))
    with _watching(lab, promise(lab), size) as audience:
        yield audience


@contextmanager
def _watching(lab, starting, size, **how):
    # This rate's clock stands still, so it does not adapt to the host's load.
    pace = FrameRate(clock=lambda: 0.0, every=TICKS_PER_FRAME)
    with pytest.MonkeyPatch.context() as monkeypatch, frame_recorder(TICK) as recorder:
        speed_up_drawing(monkeypatch)
        recorder.open(Explorer(starting, pace=pace, **how), size)
        try:
            yield Audience(recorder)
        finally:
            recorder.wait_until(recorder.loop.create_task(lab.close()).done)
