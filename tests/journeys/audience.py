"""Presses a user's keys on the recorder's clock, and keeps what an audience sees meanwhile."""

import re
from contextlib import contextmanager
from dataclasses import replace
from itertools import groupby
from typing import NamedTuple

from textual import events
from textual.keys import _character_to_key

from raftviz.api.flags import resolve_options
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from raftviz.tui.recorder.frames import frame_recorder

TICK = 0.05
"""The seconds by which the clock advances at a time."""
FRAME = 0.2
"""The seconds between two pictures."""
ATTENTION = 15
"""The seconds of a pause in which every picture is kept. Later, the story is at rest."""
GLANCE = 3.0
"""The seconds between two pictures in the rest of a pause."""
LONGEST_WAIT = 90
NAMED_KEYS = {
    "Space": ("space", " "),
    "Enter": ("enter", "\r"),
    "Esc": ("escape", "\x1b"),
    "Ctrl-U": ("ctrl+u", "\x15"),
}


class Picture(NamedTuple):
    """The text of the screen, and the seconds for which it stands."""

    time: float
    seconds: float
    text: str

    @property
    def caption(self):
        return " ".join(row.strip() for row in re.findall(r"^ ▌ (.*)", self.text, flags=re.M))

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

    @property
    def now(self):
        return self.recorder.now

    @property
    def picture(self):
        return self.pictures[-1]

    def press(self, *keys):
        """Press keys by their names in the manual. One that starts with ":" is a whole command."""
        for key in keys:
            for stroke in [*key, "Enter"] if key.startswith(":") else [key]:
                name, character = NAMED_KEYS.get(stroke) or (_character_to_key(stroke), stroke)
                post = self.recorder.explorer.post_message
                self.recorder.loop.call_soon(post, events.Key(name, character))
                self.recorder.advance(0.0)
            self._look(FRAME)

    def pause(self, seconds):
        start = self.now
        while self.now < start + seconds:
            self._look(FRAME if self.now < start + ATTENTION else GLANCE)

    def wait_for(self, *patterns):
        deadline = self.now + LONGEST_WAIT
        while not (self.pictures and all(map(self.picture.shows, patterns))):
            assert self.now < deadline, f"expected {patterns}:\n{self.picture.text}"
            self._look(FRAME)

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
        for _ in range(round(seconds / TICK)):
            self.recorder.advance()
        rows = ("".join(segment.text for segment in row) for row in self.recorder.screen())
        self.pictures.append(Picture(self.now, seconds, "\n".join(rows)))


@contextmanager
def audience_of(size, seed, record=None, *, is_first_start=False):
    options = resolve_options({"seed": seed, "in_process": True}, on_screen=True)
    with frame_recorder(TICK) as recorder:
        lab = EmbeddedLab()
        starting = lab.start(replace(options, record=record))
        recorder.open(Explorer(starting, pace=FrameRate(), invite=is_first_start), size)
        try:
            yield Audience(recorder)
        finally:
            recorder.wait_until(recorder.loop.create_task(lab.close()).done)
