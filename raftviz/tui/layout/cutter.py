"""Cuts the regions of panels out of the screen, in the ways that free play and lessons share."""

from __future__ import annotations

from textual.geometry import Region

from raftviz.model.screen_parts import Staging
from raftviz.tui.layout.arrangement import (
    BORDERS,
    BOX,
    FRAME_ROWS,
    RULE,
    Arrangement,
    RowsWanted,
    Situation,
)
from raftviz.viewer.panel_names import CLUSTER, DIAGRAM, FEED, GRAPHS, INVITATION, LOGS, SERVER, WHY

SIDE_BY_SIDE_WIDTH = 76
"""The fewest columns in which the cluster and the logs stand side by side."""
MEDIUM_WIDTH = 100
"""The fewest columns in which a projector shows cards with big digits beside the logs."""
LARGE_WIDTH = 120
"""The fewest columns in which those cards leave room for ten entries of each log."""
WIDE_SCREEN = 140
"""The minimum width for "auto" to show everything, and for a caption of one row."""
SCENES_HEIGHT = 20
"""The minimum height for a walkthrough's list of scenes."""
SPACED_SCENES_HEIGHT = 28
"""The minimum height for a blank row after the list of scenes."""
NARROW_CAPTION_ROWS = 15
"""The minimum height for a caption of two rows, below ``SIDE_BY_SIDE_WIDTH``."""
SPARKLINES_ROWS = 9
"""The fewest rows that can spare one for the graphs."""

USUAL_SERVERS = 5
NARROW_CLUSTER_WIDTH = 50
"""The fewest columns in which ``USUAL_SERVERS`` have full cards and wires."""
CLUSTER_WIDTH = 54
"""The fewest columns in which up to nine servers have wires."""
BIG_CLUSTER_WIDTH = 62
"""The fewest columns in which the cards have big digits."""
CLUSTER_ROWS = 13
"""The fewest rows in which five servers have full cards and wires."""
MIN_ROWS = 4
"""The fewest rows, with its frame, for which a panel is worth showing."""
MIN_STACKED_ROWS = 6
"""The fewest rows for which a panel under the main picture is worth showing."""
WHY_ROWS = 12
"""The rows that the why panel needs to show a broken rule above the correct rule."""
LEGEND_ROWS = 2
"""The rows that the logs can do without when they are short of room."""
FEED_ROWS = 7
"""The rows, with a border, that the feed keeps if possible."""
WHY_WIDTH = 56
"""The width that the why panel asks for beside the cluster."""
PROSE_WIDTH = 44
"""The width that the feed and the selected server ask for beside the cluster."""
MIN_WIDTH_BESIDE_LOGS = 40
MIN_WIDTH_BESIDE_CLUSTER = 22
TEXT_SHARE = 0.4
"""The share of an area that a text panel gets when it shares the area with the main picture."""


class Cutter:
    """Builds one arrangement, from the screen's edges inwards."""

    def __init__(self, situation: Situation, layout: str, rows: RowsWanted) -> None:
        """``layout`` is the layout that applies, which is never "auto"."""
        self.situation = situation
        self.layout = layout
        self.result = Arrangement()
        self._rows_wanted = rows

    def put(self, name: str, region: Region, frame: str | None = None) -> None:
        """Give a region to a panel. ``frame`` is ``BOX``, ``RULE``, or None for no frame."""
        self.result.regions[name] = region
        if frame is not None:
            self.result.frames[name] = frame

    def top(self, name: str, area: Region, rows: int, frame: str | None = None) -> Region:
        """Give the top rows of an area to a panel, and return the rest."""
        taken, rest = area.split_horizontal(rows)
        self.put(name, taken, frame)
        return rest

    def bottom(self, name: str, area: Region, rows: int, frame: str | None = None) -> Region:
        """Give the bottom rows of an area to a panel, and return the rest."""
        rest, taken = area.split_horizontal(area.height - rows)
        self.put(name, taken, frame)
        return rest

    def wanted(self, name: str, width: int, frame: str | None = None) -> int:
        """Return the rows that a panel needs with its frame; 0 if it has nothing to show."""
        content_width = width - BORDERS if frame == BOX else width
        rows = self._rows_wanted(name, content_width)
        return rows + FRAME_ROWS[frame] if rows else 0

    def offer_tabs(self, *panels: str) -> str:
        """Make tabs of those panels that are neither hidden nor placed. Return the one to show.

        Tabs are panels that share one region, of which the user sees one at a time. That is the
        user's choice if it is among the tabs or is ``WHY``, and else the first tab.
        """
        unplaced = (panel for panel in panels if panel not in self.result.regions)
        tabs = tuple(panel for panel in unplaced if not self.situation.hides(panel))
        self.result.tabs = tabs
        chosen = self.situation.tab
        return chosen if chosen is not None and chosen in (*tabs, WHY) else tabs[0]

    # --- Rows of the full width --------------------------------------------------------------

    def bars(self, screen: Region) -> Region:
        """Place the header, footer, invitation, status line and list of scenes. Return the rest."""
        body = self.top("header", screen, 1)
        if not self.situation.picture_only:
            body = self.bottom("keys", body, 1)
            if self.situation.is_inviting and not self.situation.has_lesson:
                body = self.bottom(INVITATION, body, 1)
        body = self.bottom("status", body, 1)
        if self.situation.staging is Staging.SCENES and screen.height >= SCENES_HEIGHT:
            body = self.top("scenes", body, 2 if screen.height >= SPACED_SCENES_HEIGHT else 1)
        return body

    def sparklines(self, area: Region) -> Region:
        """Place the one-row graphs of a load, if any, at an area's bottom. Return the rest."""
        if not self.situation.is_loaded or area.height < SPARKLINES_ROWS:
            return area
        # A second row stays blank, and keeps the bars off the text below them.
        rows = 2 if area.height - 2 > CLUSTER_ROWS else 1
        return self.bottom(GRAPHS, area, rows)

    def feed_below(self, area: Region) -> Region:
        """Place the feed at the bottom, at full width, if programs print. Return the rest.

        The feed lists events, and the lines that the servers' programs print.
        """
        situation = self.situation
        if not situation.has_prints or situation.tab == DIAGRAM or situation.layout == "projector":
            return area
        least = FEED_ROWS - BORDERS + FRAME_ROWS[RULE]
        rows = min(max(area.height - CLUSTER_ROWS, least), int(area.height * TEXT_SHARE))
        if rows < MIN_ROWS:
            return area
        return self.bottom(FEED, area, rows, RULE)

    # --- The main picture and one other panel ------------------------------------------------

    def alone(self, area: Region) -> None:
        """Give the whole area to one panel: the main picture, unless the user chose another tab."""
        tab = self.offer_tabs(self.situation.main, self.situation.other, FEED, SERVER)
        self.put(tab, area, None if tab in (CLUSTER, LOGS) else RULE)

    def stacked(self, area: Region, least: int = 0) -> None:
        """Place one panel under the main picture or, without room, show one panel at a time.

        The panel under it gets ``least`` rows, up to half the area, even if the picture shrinks.
        """
        main = self.situation.main
        main_rows = CLUSTER_ROWS if main == CLUSTER else self.wanted(LOGS, area.width)
        spare = max(area.height - main_rows, min(least, area.height // 2))
        if self.situation.tab == DIAGRAM:
            self.put(DIAGRAM, area, RULE)
        elif spare < MIN_STACKED_ROWS:
            self.alone(area)
        else:
            tab = self.offer_tabs(self.situation.other, FEED, SERVER)
            rows = spare
            # Unlike the logs, the cluster can use more rows. A tour's logs need theirs for remarks.
            if main != LOGS and self.situation.staging is not Staging.TEXT_BELOW:
                rows = min(spare, max(int(area.height * TEXT_SHARE), WHY_ROWS))
            rest = self.bottom(tab, area, rows, RULE)
            self.put(main, rest)

    def beside_logs(self, area: Region, tab: str) -> None:
        """Place the logs on the left, and a text panel on the right."""
        width = max(int(area.width * TEXT_SHARE), MIN_WIDTH_BESIDE_LOGS)
        logs, side = area.split_vertical(area.width - width)
        self.put(LOGS, logs)
        self.put(tab, side, RULE)

    def cluster_on_left(self, area: Region, tab: str) -> Region:
        """Place the cluster on the left of an area, and return the column for ``tab``."""
        width = self._side_width(area.width)
        if tab != LOGS and self.situation.tab:  # prose needs more columns than log entries do
            width = max(width, min(area.width // 2, WHY_WIDTH if tab == WHY else PROSE_WIDTH))
        cluster, side = area.split_vertical(area.width - width)
        self.put(CLUSTER, cluster)
        return side

    def _side_width(self, width: int) -> int:
        """Return the columns beside the cluster: usually 30 of 80, 46 of 100 and 58 of 120."""
        is_for_a_room = self.layout == "projector" or bool(self.situation.slide)
        with_big_cards = MEDIUM_WIDTH if is_for_a_room else LARGE_WIDTH
        if width >= with_big_cards:
            cluster = BIG_CLUSTER_WIDTH + (width - with_big_cards) // 2
        elif width >= MEDIUM_WIDTH or self.situation.servers > USUAL_SERVERS:
            cluster = CLUSTER_WIDTH
        else:
            cluster = NARROW_CLUSTER_WIDTH
        return max(width - cluster, MIN_WIDTH_BESIDE_CLUSTER)

    def airy_logs_rows(self, side: Region) -> int:
        """Return the rows in which each log beside the cluster has a blank row after it."""
        return self.wanted(LOGS, side.width) + self.situation.servers

    def has_room_for_title(self, side: Region) -> bool:
        """Return whether the logs keep their title. It gives way to entries and remarks."""
        lacking = self.wanted(LOGS, side.width) - side.height
        is_dense_anyway = lacking > LEGEND_ROWS + 1
        situation = self.situation
        if situation.is_partitioned or (situation.has_lesson and not situation.has_prints):
            return lacking <= 0 or is_dense_anyway
        return lacking < LEGEND_ROWS or is_dense_anyway
