"""The panel that shows a walkthrough's caption, which describes the picture on screen."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import lru_cache

from raftviz.explain.statement import Statement
from raftviz.picture.cells.canvas import Canvas
from raftviz.presenter.pages import column
from raftviz.presenter.pages.typeset import Row, Run, draw_runs, wrapped
from raftviz.presenter.walkthrough.captions import styled_caption
from raftviz.presenter.walkthrough.navigator import WalkthroughNavigator
from raftviz.script.walkthrough import Walkthrough
from raftviz.tui.bars.scenes import ScenesBar
from raftviz.tui.widgets.caption import form_that_fits
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.keys import Button
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

INDENT = 3
"""The column of the text. The accent bar and the sign for more text stand before it."""
MIN_ROWS = 2
MAX_ROWS = 8
"""The most rows that the panel asks for. A longer caption scrolls."""
STEP_BACK = Button("back", "N", "step back to scene")


class WalkthroughPanel(Panel):
    """Draws its navigator's caption, and runs its work."""

    VERBATIM = True
    MOVES = True
    """The panel is redrawn as time passes, because a script line can finish without an event."""
    is_column = False
    """Whether the panel stands beside the picture, and not below it."""

    def __init__(
        self, state: ScreenState, walkthrough: Walkthrough, travel: TimeTravel, *, id: str
    ) -> None:
        super().__init__(state, id=id)
        self._walkthrough = walkthrough
        self._scrolled = 0
        """The rows of the caption, or in a column its pages, that are scrolled out at the top."""
        self._scrolled_at = 0
        """The position whose caption that is."""
        self._rows_by_width: dict[int, int] = {}
        navigator = self.navigator = WalkthroughNavigator(state, walkthrough, travel, self)
        titles = [scene.title for scene in walkthrough.scenes]
        self.scenes_bar = ScenesBar(
            state, titles, lambda: navigator.scene_index, navigator.go_to_scene
        )

    def on_unmount(self) -> None:
        self.navigator.end_revisit()

    @property
    def is_held(self) -> bool:
        return self.navigator.is_held

    def start_work(self, group: str, work: Callable[[], Awaitable[None]]) -> None:
        self.run_worker(work, group=group)

    def cancel_work(self, group: str) -> None:
        self.workers.cancel_group(self, group)

    def cancel_travel(self) -> None:
        self.workers.cancel_group(self.app, "travel")
        self.workers.cancel_group(self.app, "story")

    def fitted(self, statement: Statement) -> str:
        width, height = self.size
        return form_that_fits(statement, width - INDENT - 1, max(height - 1, 1)).text

    def footer_keys(self) -> list[Button]:
        """Return the buttons of the footer, the most important first.

        A script with named scenes (``is_staged``) plays a scene at a time, so it gets keys for one
        command and for the list of scenes.
        """
        keys = list(reversed(self.navigator.buttons))
        if self.navigator.experiment_start is not None:
            return [STEP_BACK if key.name == STEP_BACK.name else key for key in keys]
        if self._walkthrough.is_staged and not self.navigator.is_over:
            keys += Button("hint", "m", "one command"), Button("scenes", "J", "scenes")
        return keys

    def rows_wanted(self, width: int) -> int:
        """Return the number of rows for the longest caption and its note.

        Only a script without named scenes (not ``is_staged``) gets a row for its latest command.
        """
        if width not in self._rows_by_width:
            texts = (
                self._walkthrough.title,
                *(scene.annotated_caption for scene in self._walkthrough.scenes),
            )
            longest = max(len(_rows(text, width)) for text in texts)
            note_rows = 0 if self._walkthrough.is_staged else 1
            self._rows_by_width[width] = min(max(longest + note_rows, MIN_ROWS), MAX_ROWS)
        return self._rows_by_width[width]

    def scroll(self, lines: int) -> None:
        """Scroll a caption that is longer than the panel up (positive) or down."""
        self._scrolled = max(self._scrolled - lines, 0)
        self.repaint()

    def draw(self, canvas: Canvas) -> None:
        """Draw the caption, and its note below it. The footer has the buttons."""
        _, position = self.navigator.position
        if position != self._scrolled_at:
            self._scrolled, self._scrolled_at = 0, position
        if self.is_column:
            self._draw_column(canvas)
        else:
            self._draw_below_picture(canvas)

    def _draw_column(self, canvas: Canvas) -> None:
        sheet = self.navigator.sheet
        pages = column.paginate(sheet, self.content_size).pages
        last = len(pages) - 1
        self._scrolled = min(self._scrolled, last)
        column.draw_page(canvas, self.state.palette, sheet, pages[self._scrolled])
        if self._scrolled < last:
            canvas.text(0, canvas.height - 1, "▼", self.state.palette.key)

    def _draw_below_picture(self, canvas: Canvas) -> None:
        palette = self.state.palette
        caption = self.navigator.caption
        rows = _rows(caption.text, canvas.width, "error" if caption.is_error else "foreground")
        if caption.note:
            note = Row((Run(caption.note, "rv-dim"),))
            rows = (*rows, note)
        self._scrolled = min(self._scrolled, max(len(rows) - canvas.height, 0))
        for y, row in enumerate(rows[self._scrolled :]):
            draw_runs(canvas, INDENT, y, row.runs, palette, "background")
        if rows:
            accent = palette.bad if caption.is_error else palette.term(self.state.view.term)
            canvas.text(1, 0, "▌", accent)
        if self._scrolled + canvas.height < len(rows):
            canvas.text(1, canvas.height - 1, "▼", palette.key)


@lru_cache(maxsize=64, typed=True)
def _rows(text: str, width: int, ink: str = "foreground") -> tuple[Row, ...]:
    """Wrap a caption for a panel of this width."""
    return tuple(wrapped(styled_caption(text), width - INDENT - 1, ink)) if text else ()
