"""The row of tabs above a menu: the servers, the network, the cluster and the faults."""

from __future__ import annotations

from collections.abc import Callable

from textual.geometry import Offset, Region

from raftviz.menus.table import OfCluster, OfLink, OfServer, Tab, Topic, tab_of
from raftviz.picture.cells.canvas import Canvas
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.screen import ScreenState


class MenuTabs(Panel):
    """Highlights the tab of ``topic``, and calls ``show`` with a tab that is clicked."""

    ALLOW_SELECT = False

    def __init__(self, state: ScreenState, topic: Topic, show: Callable[[Topic], None]) -> None:
        super().__init__(state, id="tabs")
        self.topic = topic
        self._show = show
        self._tabs_at: dict[Region, Tab] = {}

    @property
    def _tabs(self) -> list[Tab]:
        return [*map(OfServer, self.state.view.servers), *OfCluster]

    @property
    def _current(self) -> Tab:
        return tab_of(self.topic)

    def neighbour(self, by: int) -> Tab:
        """Return a tab to the right (positive) or left. From a link, left leads to its server."""
        tabs = self._tabs
        if self._current not in tabs:  # its server was removed
            return tabs[0]
        if isinstance(self.topic, OfLink) and by < 0:
            return self._current
        return tabs[(tabs.index(self._current) + by) % len(tabs)]

    def draw(self, canvas: Canvas) -> None:
        """Draw all tabs or, if they do not fit, leave out the other servers."""
        palette = self.state.palette
        tabs = self._tabs
        if sum(len(_label(tab)) + 1 for tab in tabs) > canvas.width:
            tabs = [tab for tab in tabs if isinstance(tab, OfCluster) or tab == self._current]
        self._tabs_at = {}
        x = 0
        for tab in tabs:
            is_current = tab == self._current
            style = palette.fill_accent if is_current else palette.fill_panel
            end = canvas.text(x, 0, _label(tab, is_current=is_current), style)
            self._tabs_at[Region(x, 0, end - x, 1)] = tab
            x = end + 1

    def clicked(self, at: Offset) -> None:
        for region, tab in self._tabs_at.items():
            if region.contains_point(at):
                self._show(tab)


def _label(tab: Tab, *, is_current: bool = False) -> str:
    name = f"S{tab.server}" if isinstance(tab, OfServer) else tab.value
    return f"►{name} " if is_current else f" {name} "
