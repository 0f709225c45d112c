"""The pictures for the phones of a shared screen.

They come from the state and the panels, never from the terminal's cells. So a hint or a dialog on
the teacher's screen neither covers nor stops them.
"""

from __future__ import annotations

from collections.abc import Iterator

from raftviz.picture.cells.blank import blank_canvas
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.drawing import draw_table
from raftviz.picture.cells.logs.majority_lines import lines_for_majorities
from raftviz.picture.cells.logs.plan import StepMemory
from raftviz.picture.cells.logs.rows import DENSE, SPACED
from raftviz.picture.cells.logs.table import LogTable, arrange
from raftviz.picture.content.machines import cites_machines
from raftviz.tui.layout.cutter import CLUSTER_ROWS
from raftviz.tui.output.mirror import Mirror, Part
from raftviz.tui.panels import Panels
from raftviz.tui.widgets.cluster import ClusterPanel
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.panel_names import CLUSTER, DIAGRAM, FEED, LOGS, SERVER, VOTES, WHY

PHONE_WIDTH, PHONE_ROWS = 55, 21
"""The cells of the cluster as a phone shows it, and the most rows of the logs."""
WIDE_LOGS = 65
"""The width of a lesson's logs, if that shows more of them. A cell then has about 6 CSS pixels."""
LOGS_EXTRA_ROWS = 4
"""The rows of a phone's logs, besides those of the servers. More would shrink them in a vote."""
DENSE_LOGS_EXTRA_ROWS = 3
"""The same below a lesson's cluster: for the indexes, a partition's line and a remark."""
COPIED = "header", "caption", VOTES, WHY, DIAGRAM, SERVER, FEED
"""The panels that a phone gets as the teacher's screen has drawn them."""
_FIRST_COPIED_ROW = 2 * PHONE_ROWS
"""The row of the annex after the cluster and the logs. The copies keep their places below it."""


def annex_rows(height: int) -> int:
    """Return the rows of the mirror's annex for a screen of this height."""
    return _FIRST_COPIED_ROW + height


class PhonePictures:
    """Draws the cluster and the logs a second time, small enough for a guest's phone."""

    def __init__(self, panels: Panels) -> None:
        self._panels = panels
        self._state = panels.state
        self._cluster = ClusterPanel(self._state, id=CLUSTER)
        self._memory = StepMemory()
        self._logs_width = PHONE_WIDTH
        self._logs_width_chosen_for: object = None
        self._latest: dict[str, Canvas] = {}
        """The latest pictures, by the panel's name."""

    def paste_into(self, mirror: Mirror, room: int) -> Iterator[Part]:
        """Put a phone's version of each visible panel into the annex, and yield its region.

        ``room`` is the mirror's width.
        """
        for name, panel in self._panels.visible.items():
            if name == CLUSTER:
                yield mirror.paste(name, self.draw(name, room), row=0)
            elif name == LOGS and not self._state.is_guessed:
                yield mirror.paste(name, self.draw(name, room), row=PHONE_ROWS)
            elif name in (*COPIED, LOGS) and panel.picture.size == panel.content_size:
                yield self._paste_copy(mirror, name, panel)

    def _paste_copy(self, mirror: Mirror, name: str, panel: Panel) -> Part:
        """Paste what a panel has drawn, below its title if its frame shows one."""
        x, y = panel.content_region.offset
        row = _FIRST_COPIED_ROW + y
        content = mirror.paste(name, panel.picture, row=row, column=x)
        if y == panel.region.y or not panel.plain_title:
            return content
        title = blank_canvas(self._state, content.width, 1)
        title.text(1, 0, panel.plain_title, self._state.palette.strong)
        above = mirror.paste(name, title, row=row - 1, column=x)
        return above._replace(height=above.height + content.height)

    def draw(self, name: str, room: int) -> Canvas:
        """Return the cluster or the logs, at most ``room`` wide.

        A lesson holds or blanks them as on the terminal.
        """
        latest = self._latest.get(name)
        if self._state.lesson.holds_picture and latest is not None and latest.width <= room:
            return latest
        picture = self._cluster_picture(room) if name == CLUSTER else self._logs_picture(room)
        if self._state.awaits_scene:
            picture = blank_canvas(self._state, picture.width, picture.height)
        self._latest[name] = picture
        return picture

    @property
    def _is_crowded(self) -> bool:
        """Whether a phone has to show both pictures above a lesson's text."""
        return self._panels.lesson is not None and self._panels.visible.keys() >= {CLUSTER, LOGS}

    def _cluster_picture(self, room: int) -> Canvas:
        """Draw the cluster."""
        rows = CLUSTER_ROWS if self._is_crowded else PHONE_ROWS
        canvas = blank_canvas(self._state, min(PHONE_WIDTH, room), rows)
        gliding = self._state.animation.gliding
        self._cluster.is_without_logs = self._panels.cluster.is_without_logs
        self._cluster.draw(canvas)
        self._state.animation.gliding = (
            gliding  # drawing sets it, but it must describe the teacher's cards
        )
        return canvas

    def _logs_picture(self, room: int) -> Canvas:
        """Draw the logs."""
        rows = self._logs_rows()
        self._choose_logs_width(rows)
        canvas = blank_canvas(self._state, min(self._logs_width, room), rows)
        draw_table(canvas, self._state, self._table(canvas.width, rows, self._memory))
        return canvas

    def _logs_rows(self) -> int:
        state = self._state
        servers = len(state.view.servers)
        if not self._is_crowded:
            return min(SPACED * servers + LOGS_EXTRA_ROWS, PHONE_ROWS)
        rows = DENSE * servers + DENSE_LOGS_EXTRA_ROWS + lines_for_majorities(state, PHONE_WIDTH)
        sides = len(state.division.groups)
        if sides > 1 and cites_machines(state):
            rows += sides  # the boundary has taken the rows of the states
        return min(rows, PHONE_ROWS)

    def _choose_logs_width(self, rows: int) -> None:
        """Choose the width for a lesson's step, once its scene is set."""
        lesson = self._state.lesson
        occasion = lesson.step, lesson.is_setting_up, self._panels.logs.is_main
        if occasion == self._logs_width_chosen_for:
            return
        self._logs_width_chosen_for = occasion
        wide_shows_more = self._extent(WIDE_LOGS, rows) > self._extent(PHONE_WIDTH, rows)
        self._logs_width = WIDE_LOGS if lesson.is_guided and wide_shows_more else PHONE_WIDTH

    def _extent(self, width: int, rows: int) -> tuple[int, bool, int]:
        """Return how much of the logs fits in this size, with what matters most first."""
        table = self._table(width, rows, StepMemory())
        return len(table.columns), table.shows_commands, len(table.numbers)

    def _table(self, width: int, rows: int, memory: StepMemory) -> LogTable:
        return arrange(self._state, width, rows, is_main=self._panels.logs.is_main, memory=memory)
