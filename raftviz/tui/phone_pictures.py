"""The cluster and the logs, drawn for the phones of a shared screen."""

from __future__ import annotations

from raftviz.tui.draw.arrangement import CLUSTER, LOGS
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.cutter import CLUSTER_ROWS
from raftviz.tui.panels import Panels
from raftviz.tui.scene.logs.drawing import draw_table
from raftviz.tui.scene.logs.plan import StepMemory
from raftviz.tui.scene.logs.rows import DENSE, SPACED
from raftviz.tui.scene.logs.table import arrange
from raftviz.tui.widgets.cluster import ClusterPanel

PHONE_WIDTH, PHONE_ROWS = 55, 21
"""The cells of the cluster as a phone shows it, and the most cells of the logs."""
LOGS_EXTRA_ROWS = 4
"""The rows of a phone's logs, besides those of the servers. More would shrink them in a vote."""
DENSE_LOGS_EXTRA_ROWS = 3
"""The same below a lesson's cluster: for the indexes, a partition's line and a remark."""


class PhonePictures:
    """Draws the cluster and the logs a second time, small enough for a guest's phone."""

    def __init__(self, panels: Panels) -> None:
        self._panels = panels
        self._state = panels.state
        self._cluster = ClusterPanel(self._state, id=CLUSTER)
        self._memory = StepMemory()
        self._latest: dict[str, Canvas] = {}
        """The latest pictures, by the panel's name."""

    def draw(self, name: str, width: int) -> Canvas:
        """Return the cluster or the logs. A lesson holds or blanks them as on the terminal."""
        latest = self._latest.get(name)
        if self._state.lesson.holds_picture and latest is not None and latest.width == width:
            return latest
        picture = self._cluster_picture(width) if name == CLUSTER else self._logs_picture(width)
        if self._state.awaits_scene:
            picture = self._state.new_canvas(width, picture.height)
        self._latest[name] = picture
        return picture

    @property
    def _is_crowded(self) -> bool:
        """Whether a phone has to show both pictures above a lesson's text."""
        shown = {part.name for part in self._panels.places}
        return self._panels.lesson is not None and shown >= {CLUSTER, LOGS}

    def _cluster_picture(self, width: int) -> Canvas:
        """Draw the cluster."""
        rows = CLUSTER_ROWS if self._is_crowded else PHONE_ROWS
        canvas = self._state.new_canvas(width, rows)
        gliding = self._state.animation.gliding
        self._cluster.draw(canvas)
        self._state.animation.gliding = (
            gliding  # drawing sets it, but it must describe the teacher's cards
        )
        return canvas

    def _logs_picture(self, width: int) -> Canvas:
        """Draw the logs."""
        state = self._state
        servers = len(state.view.servers)
        if self._is_crowded:
            wanted = DENSE * servers + DENSE_LOGS_EXTRA_ROWS
        else:
            wanted = SPACED * servers + LOGS_EXTRA_ROWS
        rows = min(wanted, PHONE_ROWS)
        canvas = state.new_canvas(width, rows)
        table = arrange(state, width, rows, is_main=self._panels.logs.is_main, memory=self._memory)
        draw_table(canvas, state, table)
        return canvas
