"""The explorer before a room: who is let in, what they see, what they are asked."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Iterable
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from rich.console import RenderableType
from textual.timer import Timer

from raftviz.api.frames import encode_event
from raftviz.api.lab import Answer
from raftviz.model.events import Event, StepTaught
from raftviz.tui.output.mirror import Mirror

if TYPE_CHECKING:
    from ssl import SSLContext

    from raftviz.share.files import PageFiles
    from raftviz.share.server import ShareServer
    from raftviz.tui.explorer import Explorer

PICTURE = 1 / 10
"""Seconds from one picture to the next: two hundred telephones share a network."""
CHAPTER = 1000
"""Of so many events, and up to twice as many, guests can see the past."""


class _Chapter(NamedTuple):
    before: list[Event]
    """How all stood when it began."""
    since: list[Event]


class Sharing:
    """Shows an explorer's screen to a room, as long as there is one."""

    def __init__(self, app: Explorer) -> None:
        self._app = app
        self._pictures: Timer | None = None
        self._mirror: Mirror | None = None
        self._files: PageFiles | None = None
        self._events: list[Event] = []
        """What those who look around alone have not been told yet."""
        self._past: deque[_Chapter] = deque(maxlen=2)
        """What they are told first: to load the explorer takes a while, and they may go back."""
        self.room: ShareServer | None = None

    async def start(self, address: str, page: str = "", tls: str | None = None) -> ShareServer:
        """Open a room at an address, in place of the one before. Raises ShareError.

        ``page`` is the folder with the explorer's page, in which guests can look around alone;
        without one it is the last one that was given. ``tls`` is as in the command ``share``.
        """
        # What talks to browsers takes long to load, and few need it.
        from raftviz.share.endpoint import listen
        from raftviz.share.files import PageFiles
        from raftviz.share.server import ShareServer

        context = None if tls is None else _tls(address, tls)
        if page:
            self._files = PageFiles(Path(page))
        if self.room is not None and self.room.endpoint.address == address:
            await self.end()  # two cannot listen at one port
        place = listen(address, context)
        await self.end()
        self.room = await ShareServer.open(place, self._files)
        self._app.state.guests = 0
        self._past.clear()
        self._begin_chapter()
        self._pictures = self._app.set_interval(PICTURE, self._show)
        return self.room

    def hand_over(self, *, on: bool) -> Answer:
        """Let guests give commands, or no longer."""
        state = self._app.state
        if self.room is None or (on and self.room.endpoint.tls is None):
            return Answer(False, "guests' commands need an encrypted room: share ADDRESS tls")
        if on and state.watching:
            return Answer(False, state.refusal)
        self.room.commands.handler = self._obey if on else None
        state.guests_command = on
        return Answer(
            True,
            "guests can give commands, until: share commands off" if on else "guests only watch",
        )

    async def _obey(self, text: str) -> Answer:
        lab = self._app.actions.lab
        return (
            Answer(False, "the laboratory is not there") if lab is None else await lab.command(text)
        )

    async def end(self) -> None:
        """Close the room."""
        room, self.room, self._mirror = self.room, None, None
        self._app.state.guests, self._app.state.votes = None, ()
        self._app.state.guests_command = False
        if self._pictures is not None:
            self._pictures.stop()
        if room is not None:
            await room.close()

    def _show(self) -> None:
        """Send a picture to everybody; while nobody watches, none is made."""
        room, mirror, app = self.room, self._mirror, self._app
        if room is None:
            return
        lesson = app.panels.lesson
        room.ballot.ask(None if lesson is None else lesson.poll)
        app.state.guests, app.state.votes = room.guests, room.ballot.votes
        if room.event_audience:
            events, self._events = self._events, []
            room.send_events(lambda: _frames(self._all_that_is_known()), _frames(events))
        if not room.screen_audience:
            self._mirror = None
        elif mirror is None or not mirror.fits(*app.size, app.state.palette.text):
            self._mirror = Mirror(*app.size, app.state.palette.text)
            app.refresh(layout=True)  # from which it learns all that is there
        else:
            covered = len(app.screen_stack) > 1
            room.send_screen(mirror.whole, mirror.next(() if covered else app.panels.places))

    def tell(self, events: Iterable[Event]) -> None:
        """Take note of what the laboratory has told, and the state has seen."""
        if self.room is None or self._files is None:
            return
        if self.room.event_audience:
            self._events += events
        self._past[-1].since.extend(events)
        if len(self._past[-1].since) > CHAPTER:
            self._begin_chapter()

    def _begin_chapter(self) -> None:
        self._past.append(_Chapter(self._app.state.live.view.as_events(), []))

    def _all_that_is_known(self) -> Iterable[Event]:
        return chain(self._past[0].before, *(chapter.since for chapter in self._past))

    def take(self, update: RenderableType | None) -> None:
        """Take note of what is written to the terminal."""
        if self._mirror is not None and update is not None:
            self._mirror.take(update, self._app.console)


def _tls(address: str, file: str) -> SSLContext:
    """Return TLS with the certificate in a file, or else with a new one. Raises ShareError."""
    from raftviz.share import endpoint, tls

    if file:
        return tls.from_file(Path(os.path.expanduser(file)))
    return tls.self_signed(endpoint.host_and_port(address)[0])


def _frames(events: Iterable[Event]) -> bytes:
    """Return events as viewers of a laboratory get them, without the teacher's notes."""
    return b"".join(encode_event(one) for one in events if not isinstance(one.what, StepTaught))
