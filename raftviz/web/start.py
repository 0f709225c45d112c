"""Runs the explorer in a page. The page's worker calls this, and takes turns with it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import TYPE_CHECKING, cast

from textual.driver import Driver

from raft.printable import printable
from raftviz.api.lab import Lab, LabError, RecordingError
from raftviz.lesson.progress import ProgressStore
from raftviz.model.simulation import SIMULATION_VERSION
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from raftviz.tui.screens.text import TextScreen
from raftviz.web.address import AddressError, PageRequest, at_step, parse_link
from raftviz.web.driver import PageDriver, PageTerminal
from raftviz.web.loop import SLICE, PageLoop

if TYPE_CHECKING:
    from raftviz.web.lab import PageLab
    from raftviz.web.watched import WatchedLab

BUSY = 0.85
"""The share of its core that the worker may take: in a browser, Python is three times as slow."""
WATCH = "?watch"
"""The address at which a guest sees the cluster of whoever has sent the page."""
TO_THE_STEP = "the link leads to this step, without what you have done in it"
NO_LINK = "no link leads beyond a recording; `save FILE` keeps all that was done"


class Page:
    """What a page's worker knows of Python.

    ``say`` takes a sentence for those who cannot see, ``keep`` what the browser should keep of the
    lessons until next time, and ``kept`` is what it has kept. ``download`` takes the name and the
    text of a file for the visitor.
    """

    def __init__(
        self,
        address: str,
        columns: int,
        rows: int,
        draw: Callable[[str], object],
        say: Callable[[str], object],
        wake: Callable[[], object],
        keep: Callable[[str], object] = lambda text: None,
        kept: str = "",
        download: Callable[[str, str], object] = lambda name, text: None,
    ) -> None:
        self.loop = PageLoop(wake)
        self.screen = PageTerminal(draw, columns, rows)
        self._say, self._download, self._address = say, download, address
        self._progress = _Progress(keep, kept)
        self.explorer: Explorer | None = None
        self._lab: PageLab | None = None
        self._watched = _watched() if address == WATCH else None
        self._life = self.loop.create_task(self._live(address))

    def turn(self) -> float:
        """Go on for a while; return in how many milliseconds to call again, -1: never."""
        wait = self.loop.turn()
        if self._life.done():
            self._life.result()
            return -1
        return 1000 * wait

    def typed(self, text: str) -> None:
        """Take what was typed."""
        self.loop.call_soon_threadsafe(self.screen.type, text)

    def resized(self, columns: int, rows: int) -> None:
        """Have another size."""
        self.loop.call_soon_threadsafe(self.screen.resize, columns, rows)

    def heard(self, events: Iterable[int]) -> bool:
        """Take events of a cluster elsewhere; False: we need to hear anew how all stands."""
        assert self._watched is not None
        keeps_up = self._watched.receive(bytes(events))
        self.loop.call_soon_threadsafe(self._watched.arrived.set)
        return keeps_up

    def lost(self) -> None:
        """Note that nothing comes from that cluster any more."""
        assert self._watched is not None
        self._watched.disconnect()

    async def _live(self, address: str) -> None:
        """Show a laboratory until it is left, or why there is none."""
        asked, shown = None, asyncio.Event()
        try:
            if self._watched is None:
                asked = parse_link(address)
                lab = self._start(asked, shown)
            else:
                lab = _present(self._watched)
        except AddressError as error:
            lab = _refuse(str(error))
        self.explorer = explorer = _Explorer(
            lab,
            None if asked is None else asked.guide,
            progress=self._progress,
            simulation=SIMULATION_VERSION if asked is None else asked.options.simulation,
            pace=FrameRate(cost=lambda: self.loop.busy, busy=BUSY),
            driver=cast(type[Driver], partial(PageDriver, self.screen)),
        )
        explorer.say, explorer.download, explorer.shown = self._say, self._download, shown
        if asked is not None:
            explorer.open_at(asked)
        await explorer.run_async()

    async def _start(self, asked: PageRequest, shown: asyncio.Event) -> Lab:
        """Start a laboratory behind the first picture: it takes as long to load as the screen."""
        await shown.wait()
        await asyncio.sleep(SLICE)  # The browser has the picture when this turn is over.
        if asked.recording:
            return _recorded(asked.recording)
        from raftviz.web.lab import PageLab

        self._lab = PageLab()
        return await self._lab.open(asked.options, asked.commands)

    def address(self) -> str | None:
        """Return what leads to the moment that is shown, from the ? on; None: nothing does."""
        explorer = self.explorer
        if explorer is None or explorer.actions.lab is None or self._watched is not None:
            return self._address
        event = explorer.travel.position if explorer.travel.in_past else 0
        try:
            if (guide := explorer.panels.lesson) is not None:
                lesson, step = guide.position
                explorer.state.notice = TO_THE_STEP
                return at_step(self._address, step, lesson)
            if explorer.state.recorded:
                return at_step(self._address, event)
            if self._lab is None:
                raise LabError(NO_LINK)
            return self._lab.address(event or None)
        except LabError as error:
            explorer.state.notice = str(error)
            return None


class _Progress(ProgressStore):
    """How far one is in each lesson, kept by the browser."""

    def __init__(self, keep: Callable[[str], object], kept: str) -> None:
        super().__init__()
        self._keep = keep
        if kept:
            super()._write(kept)

    def _write(self, text: str) -> None:
        super()._write(text)
        self._keep(text)


def _watched() -> WatchedLab:
    from raftviz.web.watched import WatchedLab

    return WatchedLab()


async def _present(lab: Lab) -> Lab:
    return lab


def _recorded(name: str) -> Lab:
    """Return the laboratory of a recording that lies beside the page. Raises LabError."""
    from raftviz.lab.launch.playback import RecordedLab
    from raftviz.recording.chapters import read
    from raftviz.web.more import file_of_page

    try:
        if not (raw := file_of_page(name)):
            raise LabError(f"{name}: there is no such file beside this page")
        return RecordedLab.of(read(BytesIO(raw)))
    except RecordingError as error:
        raise LabError(f"{name}: {error}") from None


async def _refuse(why: str) -> Lab:
    raise LabError(why)


class _Explorer(Explorer):
    """Says what it shows, too, for those who cannot see it."""

    say: Callable[[str], object]
    download: Callable[[str, str], object]
    shown: asyncio.Event
    """The first picture is drawn."""
    _said: object = None
    _told: Sequence[str] = ()
    _first_event = 0
    """Where to go in a recording, once it is there."""

    def open_at(self, asked: PageRequest) -> None:
        """Be ready to show the step that an address names, and say what of it means nothing."""
        if self.panels.lesson is not None:
            self.panels.lesson.opens_at = asked.step
        elif asked.recording:
            self._first_event = asked.step
        if asked.unknown:
            names = printable(", ".join(asked.unknown), 40)
            self.state.notice = f"passed over, since it means nothing in this address: {names}"

    def deliver_file(self, path: Path) -> Path:
        """Let the browser save a file: it lies in the page's own memory, where nobody finds it."""
        self.download(path.name, path.read_text(encoding="utf-8"))
        path.unlink()
        return Path("Downloads", path.name)

    def on_ready(self) -> None:
        """Let the laboratory start."""
        self.call_after_refresh(self.shown.set)

    def draw(self) -> None:
        """Draw; say the sentence above the cluster, a lesson, and what is wrong, when it is new."""
        if self._first_event and self.state.live.view.sequence:
            self.run_worker(self.travel.seek(self._first_event), group="travel")
            self._first_event = 0
        super().draw()
        lesson, said = self.panels.lesson, self.state.last_command
        told = [] if lesson is None else lesson.spoken_lines
        if said is not None and said.answer is not None and not said.answer.ok:
            told.append(said.answer.text)
        told += filter(None, (self.state.notice, self.state.ended))
        if isinstance(self.screen, TextScreen):
            told.append(self.screen.spoken_text)
        for text in told:
            if text not in self._told:
                self.say(text)
        self._told = told
        line = self.state.caption.line
        if line is not None and line is not self._said:
            self._said = line
            self.say(line.text)
