"""A story beside the live cluster: what is told now, and the lines that are being played."""

from __future__ import annotations

from collections.abc import Coroutine
from functools import lru_cache
from textwrap import wrap
from typing import Any

from rich.style import Style
from textual.content import Content
from textual.geometry import Offset

from raft.printable import printable
from raftviz.api.lab import Lab
from raftviz.script.parser import Line
from raftviz.script.walkthrough import Walkthrough, WalkthroughRun
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

BACK, NEXT = " ‹N back ", " next n› "


class WalkthroughPanel(Panel):
    """The caption of a scene, its lines with a mark at the next one, and how the last one went."""

    BORDER_TITLE = "story"
    MOVES = True
    """A line may end without an event."""

    poll = None
    """A story asks nobody."""
    opens_at = 0
    """How many lines are played at once when it begins."""

    def __init__(self, state: ScreenState, story: Walkthrough, *, id: str) -> None:
        super().__init__(state, id=id)
        self.border_title = Content(f"story · {printable(story.title)}")
        self._story = story
        self._run: WalkthroughRun | None = None

    def start(self, lab: Lab) -> None:
        """Begin, once; later calls change nothing."""
        if self._run is None:
            self._run = WalkthroughRun(self._story, lab)
            if self.opens_at:
                self._do(self._run.seek(min(self.opens_at, len(self._story.lines))))

    @property
    def position(self) -> tuple[str, int]:
        """No name of a lesson, and how many lines have been played."""
        return "", self.opens_at if self._run is None else self._run.position

    def view_changed(self) -> None:
        """Judge nothing: the laboratory does."""

    @property
    def spoken_lines(self) -> list[str]:
        """The caption, and the line that was played last, for those who cannot see them."""
        if self._run is None or not self._run.position:
            return [printable(self._story.title)]
        scene, first = self._story.scene_of(self._run.position - 1)
        line = scene.lines[self._run.position - 1 - first]
        return [printable(scene.caption or self._story.title), printable(line.text)]

    # --- From line to line -------------------------------------------------------------------

    def next(self) -> None:
        """Play the next line; if one is being played, end it at once."""
        if self._run is not None:
            self._do(self._run.next())

    def back(self) -> None:
        """Take the last line back."""
        if self._run is not None:
            self._do(self._run.back())

    def again(self) -> None:
        """Begin again."""
        if self._run is not None:
            self._do(self._run.seek(0))

    def jump(self) -> None:
        """Play the rest of the scene at once."""
        if self._run is not None and not self._run.over:
            scene, first = self._story.scene_of(self._run.position)
            self._do(self._run.seek(first + len(scene.lines)))

    def _do(self, work: Coroutine[Any, Any, None]) -> None:
        self.state.last_command, self.state.notice = None, ""  # they speak of the line before
        self.run_worker(work, group="story")

    def hint(self) -> None:
        """Say that there are none."""
        self.state.notice = "a story has no hints: n plays the next line, j the rest of its scene"

    def answer(self, choice: int) -> None:
        """Nothing is asked."""

    def scroll(self, lines: int) -> None:
        """Everything is in sight."""

    # --- The picture -------------------------------------------------------------------------

    def clicked(self, at: Offset) -> None:
        """Press the button that was clicked."""
        width, height = self.content_size
        if at.y == height - 1 and (at.x < len(BACK) or at.x >= width - len(NEXT)):
            self.post_message(self.Pressed("back" if at.x < len(BACK) else "next"))

    def draw(self, canvas: Canvas) -> None:
        """Draw the caption, the lines of its scene, and Back and Next where they always are."""
        palette = self.state.palette
        if self._run is None:
            canvas.text(0, 0, "the servers start …", palette.faint)
            return
        place = self._run.position
        here = place - 1 if self._run.is_playing or self._run.over else place
        scene, first = self._story.scene_of(here)
        y = 0
        for row in _rows(scene.caption or self._story.title, canvas.width):
            canvas.text(0, y, row, palette.strong)
            y += 1
        self._draw_lines(canvas, y + 1, scene.lines, place - first)
        canvas.text(0, canvas.height - 1, BACK, palette.fill_key)
        canvas.text(canvas.width - len(NEXT), canvas.height - 1, NEXT, palette.fill_key)
        lines = len(self._story.lines)
        for text in (f"{place} of {lines} · j scene", f"{place}/{lines} j scene"):
            middle = (canvas.width - width_of(text)) // 2
            if middle > len(BACK):
                canvas.text(middle, canvas.height - 1, text, palette.dim)
                break

    def _draw_lines(self, canvas: Canvas, top: int, lines: tuple[Line, ...], played: int) -> None:
        """Draw as many lines as there is room for, the next one among them; and how it went."""
        assert self._run is not None
        room = max(canvas.height - top - 3, 1)
        start = max(0, min(played - room // 2, len(lines) - room))
        for y, place in enumerate(range(start, min(start + room, len(lines))), top):
            sign, style = self._mark(place, played)
            canvas.text(0, y, sign, style)
            canvas.text(2, y, lines[place].text, style, width=canvas.width - 2)
        answer = self._run.answer
        if answer is not None and answer.text:
            style = self.state.palette.bad if self._run.failed else self.state.palette.dim
            last = canvas.height - 2
            canvas.text(0, last, answer.text.partition("\n")[0], style, width=canvas.width)

    def _mark(self, place: int, played: int) -> tuple[str, Style]:
        assert self._run is not None
        palette = self.state.palette
        if place == played - 1 and self._run.is_playing:
            return "▶", palette.key
        if place == played - 1 and self._run.failed:
            return "✗", palette.bad
        if place < played:
            return "✓", palette.dim
        return ("›", palette.strong) if place == played else ("·", palette.faint)


@lru_cache(maxsize=64)
def _rows(text: str, width: int) -> tuple[str, ...]:
    return tuple(wrap(printable(text), max(width, 10)))
