"""Makes a second click harmless, although the first has put something else under the pointer."""

from __future__ import annotations

from collections.abc import Callable

from textual import events
from textual.app import App
from textual.geometry import Offset, Region

from raftviz.tui.output.ordered_input import UserInput
from raftviz.tui.screens.dialog import Dialog
from raftviz.tui.widgets.cluster import ClusterPanel


class Clicks:
    """Follows the user's input, and knows where the last click on the panels was."""

    def __init__(
        self, app: App[None], cluster: ClusterPanel, close_proposals: Callable[[], bool]
    ) -> None:
        """``close_proposals`` closes the list of a client's requests, and says if it was open."""
        self._app = app
        self._cluster = cluster
        self._close_proposals = close_proposals
        self._point: Offset | None = None
        """Where the user has clicked on the panels; None after any other click or key."""
        self._is_closing = False
        """Whether the button is down for a click that has closed something."""

    @property
    def target(self) -> Region | None:
        """The card or else the cell that the user has just clicked; None if a key came last."""
        if self._point is None:
            return None
        return self._cluster.card_at(self._point) or Region(*self._point, 1, 1)

    def follow(self, event: UserInput) -> None:
        """Note an input before it acts. A repeated click closes what the first one has opened."""
        if isinstance(event, events.MouseDown):
            is_repeated = event.screen_offset == self._point
            self._is_closing = is_repeated and self._close(event.screen_offset)
            is_on_panels = not (self._is_closing or isinstance(self._app.screen, Dialog))
            self._point = event.screen_offset if is_on_panels else None
        elif not isinstance(event, events.MouseEvent):
            self._point = None

    def is_spent(self, event: UserInput) -> bool:
        """Return whether an input belongs to a click that has closed something."""
        return self._is_closing and isinstance(event, events.MouseDown | events.MouseUp)

    def _close(self, point: Offset) -> bool:
        """Close a dialog, or the requests that a client proposes. Return whether one was open."""
        if isinstance(self._app.screen, Dialog):
            self._app.screen.dismiss()
            return True
        return self._cluster.region.contains_point(point) and self._close_proposals()
