"""Computes the region of each panel from the terminal's size and from what the user is doing.

Every layout has a header at the top, and a caption, a status line and a footer at the bottom. Text
gets the rows that it asks for, and the picture gets the rest. Panels that come and go during a run
(such as votes) only replace other text or blank rows, so that the picture stays in place.
The module ``lesson`` arranges a lesson.
"""

from __future__ import annotations

from dataclasses import replace

from textual.geometry import Region

from raftviz.model.screen_parts import ScreenPart, Staging
from raftviz.tui.layout.arrangement import BORDERS, BOX, RULE, Arrangement, RowsWanted, Situation
from raftviz.tui.layout.cutter import (
    CLUSTER_ROWS,
    FEED_ROWS,
    LEGEND_ROWS,
    MEDIUM_WIDTH,
    MIN_ROWS,
    NARROW_CAPTION_ROWS,
    SIDE_BY_SIDE_WIDTH,
    WIDE_SCREEN,
    Cutter,
)
from raftviz.tui.layout.lesson import LessonLayout
from raftviz.viewer.panel_names import (
    AUTO,
    CLUSTER,
    DIAGRAM,
    FEED,
    GRAPHS,
    LAYOUTS,
    LESSON,
    LOGS,
    SERVER,
    TIMELINE,
    VOTES,
    WHY,
)

# --- The sizes at which an arrangement changes ---------------------------------------------------

MIN_WIDTH = 40
MIN_HEIGHT = 12
EVERYTHING_WIDTH = 100
"""The fewest columns in which all panels are shown together."""
EVERYTHING_ROWS = 24
"""The fewest rows between the bars in which all panels are shown together."""
NARROW_EVERYTHING_ROWS = 32
"""What replaces ``EVERYTHING_ROWS`` below ``BOXED_WIDTH``."""
BOXED_WIDTH = 116
"""The fewest columns in which the events fit under the logs, and text beside the cluster has a
border."""
TALL_SCREEN = 40
"""The minimum height for "auto" to show everything."""
CAPTION_ROWS = 27
"""The minimum height for a caption of two rows, at a medium width."""
ROWS_ABOVE_LANES = 29
"""The rows that the timeline must leave to the other panels in order to have a row per server."""
TIMELINE_SERVERS = 9
"""The most servers for which the timeline has a row each."""

# --- The sizes of the panels ---------------------------------------------------------------------

ROOMY_CLUSTER_ROWS = 20
"""The fewest rows of which the cluster can spare one."""
BIG_CLUSTER_ROWS = 23
"""The rows, with a border, in which the cluster has its biggest cards."""
ROOMY_WHY_ROWS = 16
"""The rows of the why panel with its border and the blank rows between its paragraphs."""
SERVER_ROWS = 19
"""The most rows, with a border, that the selected server gets above the feed."""
GRAPHS_ROWS = 15
"""The most rows of the graphs."""
BOXED_GRAPHS_ROWS = 12
"""The fewest rows in which each of the three graphs has a box."""

MIN_COLUMN_WIDTH = 42
MAX_COLUMN_WIDTH = 64
"""The limits on the column of text panels when all panels are shown."""

COLUMN_SHARE = 0.325
"""The share of the width that the text panels get when all panels are shown."""
PRINTS_COLUMN_SHARE = 0.45
"""What replaces ``COLUMN_SHARE`` if the feed holds the lines that programs print."""
LOGS_SHARE = 0.45
"""The largest share of the rows that the logs get under the cluster as the main picture."""


def arrange(width: int, height: int, situation: Situation, rows: RowsWanted) -> Arrangement | None:
    """Arrange the panels for a terminal of this size. Return None if it is too small."""
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    result = _arranged(width, height, situation, rows)
    cluster = result.regions.get(CLUSTER)
    if cluster is not None and cluster.height >= ROOMY_CLUSTER_ROWS and not situation.has_lesson:
        rewound = replace(situation, is_past=True, has_long_caption=False)
        captioned = replace(situation, is_past=False, has_long_caption=True)
        for other in (rewound, captioned):
            regions = _arranged(width, height, other, rows).regions
            taken = cluster.height - regions.get(CLUSTER, cluster).height
            result.spare_cluster_rows = max(result.spare_cluster_rows, taken)
    return result


def resolve(width: int, height: int, situation: Situation) -> str:
    """Return the layout that applies: the user's choice, or else the best one for the situation."""
    chosen = situation.layout
    if chosen in LAYOUTS and chosen != AUTO and (chosen != "lesson" or situation.has_lesson):
        return chosen
    if situation.has_lesson:
        is_projected = situation.is_class or situation.staging is Staging.SCENES
        return "projector" if is_projected else "lesson"
    return "everything" if width >= WIDE_SCREEN and height >= TALL_SCREEN else "cluster"


def _arranged(width: int, height: int, situation: Situation, rows: RowsWanted) -> Arrangement:
    """Place the bars, and fill the area between them as the situation requires."""
    cutter = Cutter(situation, resolve(width, height, situation), rows)
    screen = Region(0, 0, width, height)
    if situation.slide:
        _arrange_slide(cutter, screen)
    elif situation.has_lesson and situation.enlarged is None:
        LessonLayout(cutter).fill(cutter.bars(screen))
    else:
        _ExplorerLayout(cutter).fill(cutter.bars(screen))
    return cutter.result


def _arrange_slide(cutter: Cutter, screen: Region) -> None:
    """Give the whole screen to a slide's one picture, or place both side by side."""
    situation = cutter.situation
    if len(situation.slide) == 1:
        cutter.put(situation.slide[0], screen)
        return
    logs = cutter.cluster_on_left(screen, LOGS)
    cutter.put(LOGS, logs)
    cutter.result.shares_boundary = situation.is_partitioned
    cutter.result.has_airy_logs = logs.height >= cutter.airy_logs_rows(logs)


class _ExplorerLayout:
    """Arranges free play, or a panel that the user has enlarged."""

    def __init__(self, cutter: Cutter) -> None:
        self._cutter = cutter
        self._situation = cutter.situation
        self._layout = cutter.layout
        self._result = cutter.result

    def fill(self, body: Region) -> None:
        """Fill the area between the bars."""
        situation = self._situation
        if situation.enlarged is not None:
            is_bare = situation.enlarged in (CLUSTER, LOGS, LESSON, GRAPHS, TIMELINE)
            self._cutter.put(situation.enlarged, self._strips(body), None if is_bare else RULE)
        elif situation.picture_only:
            self._cutter.stacked(self._caption(body))
        elif self._layout == "everything" and _fits_everything(body):
            self._everything(self._caption(body))
        else:
            self._picture(self._cutter.feed_below(self._strips(body)))

    # --- Rows of the full width --------------------------------------------------------------

    def _caption(self, area: Region) -> Region:
        """Place the caption at the bottom of an area, and return the rest.

        Its height does not follow its text, which changes too often.
        """
        situation = self._situation
        if situation.staging is Staging.SCENES and situation.enlarged == LESSON:
            return area  # the walkthrough's text replaces the caption
        if ScreenPart.CAPTIONS in situation.hidden:
            return area
        # The outcome of a heal needs the second row, and must not move the picture.
        # At a medium width, the cluster has a spare row for it.
        is_medium = MEDIUM_WIDTH <= area.width < WIDE_SCREEN
        expects_outcome = situation.is_partitioned and not (situation.has_lesson or is_medium)
        if area.width < SIDE_BY_SIDE_WIDTH or situation.has_long_caption or expects_outcome:
            has_two_rows = area.height >= NARROW_CAPTION_ROWS
        elif area.width < WIDE_SCREEN:
            has_two_rows = area.height >= CAPTION_ROWS
        else:
            has_two_rows = False
        return self._cutter.bottom("caption", area, 2 if has_two_rows else 1)

    def _strips(self, area: Region) -> Region:
        """Place the caption and, if needed, the one-row timeline and graphs. Return the rest."""
        situation = self._situation
        area = self._caption(area)
        if (situation.is_past or self._layout == "everything") and situation.enlarged != TIMELINE:
            area = self._cutter.bottom(TIMELINE, area, 1)
        has_graphs = situation.enlarged == GRAPHS or self._has_graphs_beside(area)
        return area if has_graphs else self._cutter.sparklines(area)

    def _has_graphs_beside(self, area: Region) -> bool:
        """Return whether the graphs of a load fit under the logs, beside the cluster."""
        situation = self._situation
        is_place_taken = situation.is_partitioned or situation.has_prints
        has_side_column = not situation.enlarged and self._layout not in ("logs", "projector")
        return (
            situation.is_loaded
            and has_side_column
            and not is_place_taken
            and situation.tab in (None, LOGS)
            and area.width >= SIDE_BY_SIDE_WIDTH
            and self._rows_under_logs(area) > 0
        )

    # --- Layouts -----------------------------------------------------------------------------

    def _pictures(self, area: Region) -> None:
        """Place the cluster above the logs, in borders, or the diagram if it is open."""
        if self._situation.tab == DIAGRAM:
            self._cutter.put(DIAGRAM, area, BOX)
            return
        wanted = self._cutter.wanted(LOGS, area.width, BOX)
        rows = min(wanted, area.height - CLUSTER_ROWS - BORDERS)
        if self._situation.main == CLUSTER:
            # The logs give up their legend, if that lets the cluster have bigger cards.
            spare = max(area.height - BIG_CLUSTER_ROWS, wanted - LEGEND_ROWS)
            rows = min(rows, spare, int(area.height * LOGS_SHARE))
        if rows >= MIN_ROWS:
            area = self._cutter.bottom(LOGS, area, rows, BOX)
        self._cutter.put(CLUSTER, area, BOX)

    def _everything(self, body: Region) -> None:
        """Place the timeline at the bottom, the pictures on the left and the text on the right."""
        servers = self._situation.servers
        lanes = servers + BORDERS
        has_lanes = servers <= TIMELINE_SERVERS and body.height - lanes >= ROWS_ABOVE_LANES
        body = self._cutter.bottom(TIMELINE, body, lanes if has_lanes else 1)
        width = min(max(int(body.width * COLUMN_SHARE), MIN_COLUMN_WIDTH), MAX_COLUMN_WIDTH)
        if self._situation.has_prints:
            width = max(width, int(body.width * PRINTS_COLUMN_SHARE))
        left, right = body.split_vertical(body.width - width)
        self._pictures(left)
        self._text_column(right)

    def _text_column(self, column: Region) -> None:
        """Fill the column beside the pictures. The feed gets the rows that the others leave.

        The others are the graphs, and the why panel or else the selected server and the votes. The
        feed is the list of events.
        """
        situation = self._situation
        if situation.is_loaded:
            column = self._cutter.bottom(GRAPHS, column, self._graphs_rows(column))
        if situation.tab == WHY:
            has_room_for_feed = column.height - ROOMY_WHY_ROWS >= MIN_ROWS
            rows = ROOMY_WHY_ROWS if has_room_for_feed else column.height
            column = self._cutter.top(WHY, column, rows, BOX)
        else:
            column = self._server_and_votes(column)
        if column.height:
            self._cutter.put(FEED, column, BOX)

    def _graphs_rows(self, column: Region) -> int:
        """Return the graphs' rows in a column. They line up with the logs, if those are tall."""
        logs = self._result.regions.get(LOGS)
        rows = logs.height if logs and logs.height >= BOXED_GRAPHS_ROWS else column.height // 3
        return min(rows, GRAPHS_ROWS, column.height // 2)

    def _server_and_votes(self, column: Region) -> Region:
        """Place the selected server at the top and any votes at the bottom. Return the rest."""
        rows = min(SERVER_ROWS, max(column.height // 2, column.height - FEED_ROWS))
        if self._situation.has_prints:
            rows = min(rows, column.height // 3)
        column = self._cutter.top(SERVER, column, rows, BOX)
        votes_rows = self._cutter.wanted(VOTES, column.width)
        if 0 < votes_rows <= column.height - MIN_ROWS:
            column = self._cutter.bottom(VOTES, column, votes_rows)
        return column

    def _picture(self, area: Region) -> None:
        """Place the main picture, and beside or under it the panels that there is room for."""
        situation = self._situation
        if situation.tab == DIAGRAM:
            self._cutter.put(DIAGRAM, area, RULE)
        elif self._layout == "projector" and area.width < MEDIUM_WIDTH:
            self._cutter.alone(area)
        elif area.width < SIDE_BY_SIDE_WIDTH:
            self._cutter.stacked(area)
        elif self._situation.main == LOGS:
            self._logs_first(area)
        else:
            self._cluster_first(area)

    def _logs_first(self, area: Region) -> None:
        """Place the logs as the main picture, with another panel under or beside them."""
        spare = area.height - self._cutter.wanted(LOGS, area.width)
        if spare >= CLUSTER_ROWS and self._layout != "projector":
            self._cutter.stacked(area)
            return
        tab = self._cutter.offer_tabs(LOGS, CLUSTER, FEED, SERVER)
        if tab in (LOGS, CLUSTER):
            self._cutter.put(tab, area)
        else:
            self._cutter.beside_logs(area, tab)

    def _cluster_first(self, area: Region) -> None:
        """Place the cluster on the left, and the tab that is shown in a column on the right."""
        tab = self._cutter.offer_tabs(*self._situation.tabs_beside_cluster)
        side = self._cutter.cluster_on_left(area, tab)
        self._side_column(area, side, tab)

    def _side_column(self, area: Region, side: Region, tab: str) -> None:
        """Fill ``side``, the right part of ``area``, with ``tab`` and any panel under it."""
        situation = self._situation
        is_minimal = self._layout == "projector"
        if tab != LOGS:
            self._cutter.put(
                tab, side, BOX if area.width >= BOXED_WIDTH and not is_minimal else RULE
            )
            return
        # The logs' rows are placed as if the panel under them were always there.
        lent = 0 if is_minimal else self._rows_under_logs(side)
        spared = LEGEND_ROWS if lent else 0
        self._result.has_airy_logs = side.height - lent + spared >= self._cutter.airy_logs_rows(
            side
        )
        self._result.shares_boundary = situation.is_partitioned
        frame = RULE if self._cutter.has_room_for_title(side) else None
        if lent and not situation.is_partitioned:
            side = self._under_logs(area, side, lent)
        self._cutter.put(LOGS, side, frame)

    def _rows_under_logs(self, side: Region) -> int:
        """Return the rows for the graphs, the votes or the events; 0 if the logs need them."""
        spare = side.height - self._cutter.wanted(LOGS, side.width)
        if spare < MIN_ROWS:
            return 0
        for_votes = self._situation.servers + 1
        if self._situation.is_loaded:
            return spare
        beside_airy_logs = side.height - self._cutter.airy_logs_rows(side)
        return min(spare, max(beside_airy_logs, for_votes, MIN_ROWS))

    def _under_logs(self, area: Region, side: Region, rows: int) -> Region:
        """Place the graphs of a load, an election's votes, or the events. Return the rest."""
        if self._situation.is_loaded and GRAPHS not in self._result.regions:
            return self._cutter.bottom(GRAPHS, side, rows)
        if self._cutter.wanted(VOTES, side.width):
            return self._cutter.bottom(VOTES, side, rows)
        if area.width >= BOXED_WIDTH:
            return self._cutter.bottom(
                SERVER if FEED in self._result.regions else FEED, side, rows, RULE
            )
        return side


def _fits_everything(body: Region) -> bool:
    """Return whether all panels fit. Narrow logs need more lines for their footer."""
    rows = EVERYTHING_ROWS if body.width >= BOXED_WIDTH else NARROW_EVERYTHING_ROWS
    return body.width >= EVERYTHING_WIDTH and body.height >= rows
