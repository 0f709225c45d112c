"""The panel that plays a walkthrough line by line beside the live cluster."""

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
from raftviz.tui.teaching.scenes_bar import ScenesBar
from raftviz.tui.widgets.panel import Panel

BACK, NEXT = " ‹N back ", " next n› "


class WalkthroughPanel(Panel):
    """Shows a scene's caption, its lines with the next one marked, and the last line's answer.

    It has the same interface as ``LessonPanel``.
    """

    BORDER_TITLE = "walkthrough"
    MOVES = True
    """The panel is redrawn as time passes, because a script line can finish without an event."""

    poll = None
    """Always None, because a walkthrough has no question for the audience to vote on."""
    opens_at = 0
    """The number of script lines that are played at once when the walkthrough opens."""

    def __init__(self, state: ScreenState, walkthrough: Walkthrough, *, id: str) -> None:
        super().__init__(state, id=id)
        self.border_title = Content(f"walkthrough · {printable(walkthrough.title)}")
        self._walkthrough = walkthrough
        self._run: WalkthroughRun | None = None
        self.main_picture = "cluster"
        """The picture that the walkthrough is about: "cluster" or "logs"."""
        self.scenes_bar = ScenesBar(state, [""] * len(walkthrough.scenes), self._scene, self._go_to)

    def _scene(self) -> int:
        played = 0 if self._run is None else self._run.position
        return self._walkthrough.scenes.index(self._walkthrough.scene_of(played)[0])

    def _go_to(self, index: int) -> None:
        if self._run is not None:
            scenes = self._walkthrough.scenes[: index + 1]
            self._do(self._run.seek(sum(len(scene.lines) for scene in scenes)))

    def rows_wanted(self, width: int) -> int:
        """Return the number of rows that the longest caption needs at this width."""
        return 2 + max(len(_rows(scene.caption, width)) for scene in self._walkthrough.scenes)

    def start(self, lab: Lab) -> None:
        """Start the walkthrough in ``lab``. Later calls do nothing."""
        if self._run is None:
            self._run = WalkthroughRun(self._walkthrough, lab)
            if self.opens_at:
                self._do(self._run.seek(min(self.opens_at, len(self._walkthrough.lines))))

    @property
    def position(self) -> tuple[str, int]:
        """The counterpart of ``LessonPanel.position``: no lesson name, and the lines played."""
        return "", self.opens_at if self._run is None else self._run.position

    def view_changed(self) -> None:
        """Do nothing: a walkthrough has no goals to check."""

    @property
    def spoken_lines(self) -> list[str]:
        """The caption and the last line played, for screen readers."""
        if self._run is None or not self._run.position:
            return [printable(self._walkthrough.title)]
        scene, first = self._walkthrough.scene_of(self._run.position - 1)
        line = scene.lines[self._run.position - 1 - first]
        return [printable(scene.caption or self._walkthrough.title), printable(line.text)]

    # --- Navigation --------------------------------------------------------------------------

    def next(self) -> None:
        """Play the next line; if one is being played, end it at once."""
        if self._run is not None:
            self._do(self._run.next())

    def back(self) -> None:
        """Undo the last line."""
        if self._run is not None:
            self._do(self._run.back())

    def again(self) -> None:
        """Return to the start."""
        if self._run is not None:
            self._do(self._run.seek(0))

    def jump(self) -> None:
        """Play the rest of the scene at once."""
        if self._run is not None and not self._run.over:
            scene, first = self._walkthrough.scene_of(self._run.position)
            self._do(self._run.seek(first + len(scene.lines)))

    def _do(self, work: Coroutine[Any, Any, None]) -> None:
        self.state.last_command, self.state.notice = None, ""  # they belong to the old line
        self.run_worker(work, group="walkthrough")

    def hint(self) -> None:
        """Show a reminder of the keys, since a walkthrough has no hints."""
        self.state.notice = "no hints here: n plays the next line, j the rest of its scene"

    def answer(self, choice: int) -> None:
        """Do nothing: a walkthrough has no questions."""

    def scroll(self, lines: int) -> None:
        """Do nothing: the panel follows the current line."""

    # --- Drawing -----------------------------------------------------------------------------

    def clicked(self, at: Offset) -> None:
        """Press the button that was clicked."""
        width, height = self.content_size
        if at.y == height - 1 and (at.x < len(BACK) or at.x >= width - len(NEXT)):
            self.post_message(self.Pressed("back" if at.x < len(BACK) else "next"))

    def draw(self, canvas: Canvas) -> None:
        """Draw the caption, the scene's lines and the buttons."""
        palette = self.state.palette
        if self._run is None:
            canvas.text(0, 0, "starting the servers …", palette.faint)
            return
        index = self._run.position
        here = index - 1 if self._run.is_playing or self._run.over else index
        scene, first = self._walkthrough.scene_of(here)
        y = 0
        for row in _rows(scene.caption or self._walkthrough.title, canvas.width):
            canvas.text(0, y, row, palette.strong)
            y += 1
        self._draw_lines(canvas, y + 1, scene.lines, index - first)
        canvas.text(0, canvas.height - 1, BACK, palette.fill_key)
        canvas.text(canvas.width - len(NEXT), canvas.height - 1, NEXT, palette.fill_key)
        lines = len(self._walkthrough.lines)
        for text in (f"{index} of {lines} · j scene", f"{index}/{lines} j scene"):
            middle = (canvas.width - width_of(text)) // 2
            if middle > len(BACK):
                canvas.text(middle, canvas.height - 1, text, palette.dim)
                break

    def _draw_lines(self, canvas: Canvas, top: int, lines: tuple[Line, ...], played: int) -> None:
        """Draw the lines around the next one, and the last line's answer below them."""
        assert self._run is not None
        room = max(canvas.height - top - 3, 1)
        start = max(0, min(played - room // 2, len(lines) - room))
        for y, index in enumerate(range(start, min(start + room, len(lines))), top):
            sign, style = self._mark(index, played)
            canvas.text(0, y, sign, style)
            canvas.text(2, y, lines[index].text, style, width=canvas.width - 2)
        answer = self._run.answer
        if answer is not None and answer.text:
            style = self.state.palette.bad if self._run.failed else self.state.palette.dim
            last = canvas.height - 2
            canvas.text(0, last, answer.text.partition("\n")[0], style, width=canvas.width)

    def _mark(self, index: int, played: int) -> tuple[str, Style]:
        assert self._run is not None
        palette = self.state.palette
        if index == played - 1 and self._run.is_playing:
            return "▶", palette.key
        if index == played - 1 and self._run.failed:
            return "✗", palette.bad
        if index < played:
            return "✓", palette.dim
        return ("›", palette.strong) if index == played else ("·", palette.faint)


@lru_cache(maxsize=64)
def _rows(text: str, width: int) -> tuple[str, ...]:
    return tuple(wrap(printable(text), max(width, 10)))
