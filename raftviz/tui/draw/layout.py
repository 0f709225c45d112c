"""Computes the region of each panel from the terminal's size and from what the user is doing.

Every layout has a header at the top, and a caption, a status line and a footer at the bottom. Text
gets the rows that it asks for, and the picture gets the rest. Panels that come and go during a run
(votes, the invitation) only replace other text or blank rows, so that the picture stays in place.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace

from textual.geometry import Region

from raft.core.value import value
from raftviz.model.screen_parts import ScreenPart

AUTO = "auto"
LAYOUTS = {
    AUTO: "chosen by the terminal's size and the activity",
    "cluster": "the servers and their messages",
    "logs": "the logs as the main picture",
    "lesson": "the picture and the lesson's text",
    "projector": "the biggest cards, with the logs if they fit",
    "everything": "all panels that fit",
}
"""The name and the description of each layout."""

# The names of the panels, which are also the ids of their widgets.
CLUSTER = "cluster"
LOGS = "logs"
FEED = "feed"
SERVER = "server"
LESSON = "lesson"
GRAPHS = "graphs"
TIMELINE = "timeline"
VOTES = "votes"
INVITATION = "invitation"
WHY = "why"
"""The panel that explains a server's decisions. It replaces the text panels while it is open."""
DIAGRAM = "diagram"
"""The panel with the space-time diagram. It replaces the picture while it is open."""

BOX = "boxed"
"""The frame that is a border on all sides of a panel."""
RULE = "ruled"
"""The frame that is a titled line above a panel."""
BORDERS = 2
"""The rows, and also the columns, that a ``BOX`` takes."""
FRAME_ROWS = {BOX: BORDERS, RULE: 1, None: 0}

# --- The sizes at which an arrangement changes ---------------------------------------------------

MIN_WIDTH = 40
MIN_HEIGHT = 12
SIDE_BY_SIDE_WIDTH = 76
"""The fewest columns in which the cluster and the logs stand side by side."""
MEDIUM_WIDTH = 100
"""The fewest columns in which a projector shows cards with big digits beside the logs."""
LARGE_WIDTH = 120
"""The fewest columns in which those cards leave room for ten entries of each log."""
EVERYTHING_WIDTH = 100
"""The fewest columns in which all panels are shown together."""
EVERYTHING_ROWS = 24
"""The fewest rows between the bars in which all panels are shown together."""
NARROW_EVERYTHING_ROWS = 32
"""What replaces ``EVERYTHING_ROWS`` below ``BOXED_WIDTH``."""
BOXED_WIDTH = 116
"""The fewest columns in which the events fit under the logs, and text beside the cluster has a
border."""
WIDE_PICTURE = 110
"""What replaces ``SIDE_BY_SIDE_WIDTH`` if only the picture is shown. Upright tablets have fewer."""
WIDE_SCREEN = 140
"""The minimum width for "auto" to show everything, and for a lesson beside the picture."""
TALL_SCREEN = 40
"""The minimum height for "auto" to show everything."""
SCENES_HEIGHT = 20
"""The minimum height for a walkthrough's list of scenes."""
SPACED_SCENES_HEIGHT = 28
"""The minimum height for a blank row after the list of scenes."""
NARROW_CAPTION_ROWS = 15
"""The minimum height for a caption of two rows, below ``SIDE_BY_SIDE_WIDTH``."""
CAPTION_ROWS = 27
"""The minimum height for a caption of two rows, at a medium width."""
ROOMY_LESSON_ROWS = 30
"""The minimum height for a lesson with a caption of two rows, or beside the picture."""
LESSON_AND_CLUSTER_ROWS = 20
"""The minimum height for a cluster with full cards in addition to a lesson's text."""
SPARKLINES_ROWS = 9
"""The fewest rows that can spare one for the graphs."""
ROWS_ABOVE_LANES = 29
"""The rows that the timeline must leave to the other panels in order to have a row per server."""
TIMELINE_SERVERS = 9
"""The most servers for which the timeline has a row each."""

# --- The sizes of the panels ---------------------------------------------------------------------

USUAL_SERVERS = 5
NARROW_CLUSTER_WIDTH = 50
"""The fewest columns in which ``USUAL_SERVERS`` have full cards and wires."""
CLUSTER_WIDTH = 54
"""The fewest columns in which up to nine servers have wires."""
BIG_CLUSTER_WIDTH = 62
"""The fewest columns in which the cards have big digits."""
CLUSTER_ROWS = 13
"""The fewest rows in which five servers have full cards and wires."""
ROOMY_CLUSTER_ROWS = 20
"""The fewest rows of which the cluster can spare one."""
BIG_CLUSTER_ROWS = 23
"""The rows, with a border, in which the cluster has its biggest cards."""
MIN_ROWS = 4
"""The fewest rows, with its frame, for which a panel is worth showing."""
MIN_STACKED_ROWS = 6
"""The fewest rows for which a panel under the main picture is worth showing."""
MIN_LESSON_ROWS = 2
MIN_INVITATION_ROWS = 4
"""The rows of the invitation's title and its three offers."""
INVITATION_BLANK_ROWS = 1
"""The rows that the invitation can do without, and still show all its text."""
WALKTHROUGH_PICTURE_ROWS = 6
"""The fewest rows that a walkthrough's text leaves to the picture."""
WHY_ROWS = 12
"""The rows that the why panel needs to show a broken rule above the correct rule."""
ROOMY_WHY_ROWS = 16
"""The rows of the why panel with its border and the blank rows between its paragraphs."""
DENSE_LOGS_EXTRA_ROWS = 2
"""The rows that the densest logs need besides one per server: for their rule and the indexes."""
LEGEND_ROWS = 2
"""The rows that the logs can do without when they are short of room."""
SERVER_ROWS = 19
"""The most rows, with a border, that the selected server gets above the feed."""
FEED_ROWS = 7
"""The rows, with a border, that the feed keeps if possible."""
GRAPHS_ROWS = 15
"""The most rows of the graphs."""
BOXED_GRAPHS_ROWS = 12
"""The fewest rows in which each of the three graphs has a box."""

MAX_LESSON_WIDTH = 76
"""The width beyond which a lesson's lines would be too long to read with ease."""
MIN_COLUMN_WIDTH = 42
MAX_COLUMN_WIDTH = 64
"""The limits on the column of text panels when all panels are shown."""
WHY_WIDTH = 56
"""The width that the why panel asks for beside the cluster."""
PROSE_WIDTH = 44
"""The width that the feed and the selected server ask for beside the cluster."""
MIN_WIDTH_BESIDE_LOGS = 40
MIN_WIDTH_BESIDE_CLUSTER = 22

LESSON_SHARE = 0.375
"""The share of the width that a lesson gets beside the picture."""
COLUMN_SHARE = 0.325
"""The share of the width that the text panels get when all panels are shown."""
PRINTS_COLUMN_SHARE = 0.45
"""What replaces ``COLUMN_SHARE`` if the feed holds the lines that programs print."""
LOGS_SHARE = 0.45
"""The largest share of the rows that the logs get under the cluster as the main picture."""
TEXT_SHARE = 0.4
"""The share of an area that a text panel gets when it shares the area with the main picture."""

RowsWanted = Callable[[str, int], int]
"""Given a panel's name and the width of its content, returns the rows that the content needs."""


@value
class Situation:
    """Everything that an arrangement depends on, except the size and the length of the texts."""

    layout: str = AUTO
    servers: int = 5
    tab: str | None = None
    """The panel that the user brought forward: one of the arrangement's tabs, WHY or DIAGRAM."""
    enlarged: str | None = None
    """The panel that fills the screen, if any."""
    has_lesson: bool = False
    """Whether a lesson, a walkthrough or the teacher's notes need a place."""
    is_class: bool = False
    """Whether lessons are presented as slides to a class."""
    is_walkthrough: bool = False
    """Whether the lesson is a walkthrough. Its text replaces the caption."""
    is_tour: bool = False
    """Whether the lesson is a tour. Its picture takes the room of the parts that are hidden."""
    hidden: frozenset[ScreenPart] = frozenset()
    """The parts of the screen that the lesson has not yet introduced."""
    main_picture: str = CLUSTER
    """The picture that the lesson is about: CLUSTER or LOGS."""
    is_past: bool = False
    """Whether the user has rewound, which calls for the timeline."""
    is_loaded: bool = False
    """Whether clients generate a load, which calls for the graphs."""
    is_partitioned: bool = False
    has_long_caption: bool = False
    """Whether a lasting caption, such as the cause of a stall, needs two rows."""
    is_inviting: bool = False
    """Whether the invitation for first-time users is shown."""
    has_prints: bool = False
    """Whether the servers are programs whose printed lines deserve the full width."""
    has_logs: bool = True
    picture_only: bool = False
    """Whether the lesson and the keys are shown outside the terminal, as on a phone."""
    slide: tuple[str, ...] = ()
    """The pictures of an exported slide, which has no other panel: CLUSTER, LOGS or both."""

    @property
    def main(self) -> str:
        """The panel that holds the main picture."""
        by_layout = {"cluster": CLUSTER, "logs": LOGS}
        return self.enlarged or by_layout.get(self.layout, self.main_picture)

    @property
    def needs_both_pictures(self) -> bool:
        """Whether a lesson about the cluster has introduced the logs, and may refer to them."""
        shows_logs = self.has_lesson and self.has_logs and ScreenPart.LOGS not in self.hidden
        return shows_logs and self.main == CLUSTER and not self.is_tour

    def omits(self, part: ScreenPart) -> bool:
        """Return whether a hidden part of the screen, the logs or the captions, gets no room."""
        return (self.is_tour or self.picture_only) and part in self.hidden


@dataclass(slots=True)
class Arrangement:
    """The region of each visible panel, and the frame of those that have one."""

    regions: dict[str, Region] = field(default_factory=dict)
    frames: dict[str, str] = field(default_factory=dict)
    tabs: tuple[str, ...] = ()
    """The panels that share one region, starting with the default."""
    shares_boundary: bool = False
    """Whether a partition's line runs through both the cluster and the logs."""
    spare_cluster_rows: int = 0
    """The cluster's bottom rows that stay blank, so that no card moves if a strip takes them."""
    has_airy_logs: bool = False
    """Whether each log beside the cluster has a blank row after it, even above the votes."""


def arrange(width: int, height: int, situation: Situation, rows: RowsWanted) -> Arrangement | None:
    """Arrange the panels for a terminal of this size. Return None if it is too small."""
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    result = _Arranger(width, height, situation, rows).arrange()
    cluster = result.regions.get(CLUSTER)
    if cluster is not None and cluster.height >= ROOMY_CLUSTER_ROWS and not situation.has_lesson:
        rewound = replace(situation, is_past=True, has_long_caption=False)
        captioned = replace(situation, is_past=False, has_long_caption=True)
        for other in (rewound, captioned):
            regions = _Arranger(width, height, other, rows).arrange().regions
            taken = cluster.height - regions.get(CLUSTER, cluster).height
            result.spare_cluster_rows = max(result.spare_cluster_rows, taken)
    return result


def resolve(width: int, height: int, situation: Situation) -> str:
    """Return the layout that applies: the user's choice, or else the best one for the situation."""
    chosen = situation.layout
    if chosen in LAYOUTS and chosen != AUTO and (chosen != "lesson" or situation.has_lesson):
        return chosen
    if situation.has_lesson:
        return "projector" if situation.is_class or situation.is_walkthrough else "lesson"
    return "everything" if width >= WIDE_SCREEN and height >= TALL_SCREEN else "cluster"


class _Arranger:
    """Cuts the regions of one arrangement out of the screen, from the edges inwards."""

    def __init__(self, width: int, height: int, situation: Situation, rows: RowsWanted) -> None:
        self._width = width
        self._height = height
        self._situation = situation
        self._rows_wanted = rows
        self._layout = resolve(width, height, situation)
        self._result = Arrangement()

    def arrange(self) -> Arrangement:
        """Place the bars, and fill the area between them as the situation requires."""
        situation = self._situation
        screen = Region(0, 0, self._width, self._height)
        if situation.slide:
            self._slide(screen)
            return self._result
        body = self._bars(screen)
        if situation.enlarged is not None:
            is_bare = situation.enlarged in (CLUSTER, LOGS, LESSON, GRAPHS, TIMELINE)
            self._put(situation.enlarged, self._strips(body), None if is_bare else RULE)
        elif situation.picture_only:
            self._picture_only(body)
        elif situation.has_lesson:
            self._with_lesson(body)
        elif self._layout == "everything" and _fits_everything(body):
            self._everything(self._caption(body))
        else:
            self._picture(self._feed_below(self._strips(body)))
        return self._result

    # --- Cutting -----------------------------------------------------------------------------

    def _put(self, name: str, region: Region, frame: str | None = None) -> None:
        """Give a region to a panel. ``frame`` is ``BOX``, ``RULE``, or None for no frame."""
        self._result.regions[name] = region
        if frame is not None:
            self._result.frames[name] = frame

    def _top(self, name: str, area: Region, rows: int, frame: str | None = None) -> Region:
        """Give the top rows of an area to a panel, and return the rest."""
        taken, rest = area.split_horizontal(rows)
        self._put(name, taken, frame)
        return rest

    def _bottom(self, name: str, area: Region, rows: int, frame: str | None = None) -> Region:
        """Give the bottom rows of an area to a panel, and return the rest."""
        rest, taken = area.split_horizontal(area.height - rows)
        self._put(name, taken, frame)
        return rest

    def _wanted(self, name: str, width: int, frame: str | None = None) -> int:
        """Return the rows that a panel needs with its frame; 0 if it has nothing to show."""
        content_width = width - BORDERS if frame == BOX else width
        rows = self._rows_wanted(name, content_width)
        return rows + FRAME_ROWS[frame] if rows else 0

    def _offer_tabs(self, *panels: str) -> str:
        """Make tabs of those panels that have no region yet, and return the panel to show.

        Tabs are panels that share one region, of which the user sees one at a time. That is the
        user's choice if it is among the tabs or is ``WHY``, and else the first tab.
        """
        tabs = tuple(panel for panel in panels if panel not in self._result.regions)
        self._result.tabs = tabs
        chosen = self._situation.tab
        return chosen if chosen is not None and chosen in (*tabs, WHY) else tabs[0]

    # --- Rows of the full width --------------------------------------------------------------

    def _bars(self, screen: Region) -> Region:
        """Place the header, footer, status line and list of scenes. Return the rest."""
        body = self._top("header", screen, 1)
        if not self._situation.picture_only:
            body = self._bottom("keys", body, 1)
        body = self._bottom("status", body, 1)
        if self._situation.is_walkthrough and self._height >= SCENES_HEIGHT:
            body = self._top("scenes", body, 2 if self._height >= SPACED_SCENES_HEIGHT else 1)
        return body

    def _caption(self, area: Region) -> Region:
        """Place the caption at the bottom of an area, and return the rest.

        Its height does not follow its text, which changes too often.
        """
        situation = self._situation
        shows_lesson = situation.has_lesson and not situation.picture_only
        if shows_lesson and situation.is_walkthrough and situation.enlarged in (None, LESSON):
            return area  # the walkthrough's text replaces the caption
        if situation.omits(ScreenPart.CAPTIONS):
            return area
        if area.width < SIDE_BY_SIDE_WIDTH or (situation.has_long_caption and not shows_lesson):
            has_two_rows = area.height >= NARROW_CAPTION_ROWS
        elif area.width < WIDE_SCREEN:
            has_two_rows = area.height >= (ROOMY_LESSON_ROWS if shows_lesson else CAPTION_ROWS)
        else:
            has_two_rows = False
        return self._bottom("caption", area, 2 if has_two_rows else 1)

    def _strips(self, area: Region) -> Region:
        """Place the caption and, if needed, the one-row timeline and graphs. Return the rest."""
        situation = self._situation
        area = self._caption(area)
        if (situation.is_past or self._layout == "everything") and situation.enlarged != TIMELINE:
            area = self._bottom(TIMELINE, area, 1)
        has_graphs = situation.enlarged == GRAPHS or self._has_graphs_beside(area)
        if situation.is_loaded and not has_graphs and area.height >= SPARKLINES_ROWS:
            # A second row stays blank, and keeps the bars off the text below them.
            rows = 2 if area.height - 2 > CLUSTER_ROWS else 1
            area = self._bottom(GRAPHS, area, rows)
        return area

    def _feed_below(self, area: Region) -> Region:
        """Place the feed at the bottom, at full width, if programs print. Return the rest.

        The feed lists events, and the lines that the servers' programs print.
        """
        situation = self._situation
        if not situation.has_prints or situation.tab == DIAGRAM or situation.layout == "projector":
            return area
        least = FEED_ROWS - BORDERS + FRAME_ROWS[RULE]
        rows = min(max(area.height - CLUSTER_ROWS, least), int(area.height * TEXT_SHARE))
        if rows < MIN_ROWS:
            return area
        return self._bottom(FEED, area, rows, RULE)

    def _has_graphs_beside(self, area: Region) -> bool:
        """Return whether the graphs of a load fit under the logs, beside the cluster."""
        situation = self._situation
        is_place_taken = (
            situation.has_lesson
            or situation.is_inviting
            or situation.is_partitioned
            or situation.has_prints
        )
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

    def _slide(self, area: Region) -> None:
        """Give the whole area to a slide's one picture, or place both side by side."""
        if len(self._situation.slide) == 1:
            self._put(self._situation.slide[0], area)
            return
        cluster, logs = area.split_vertical(area.width - self._side_width(area.width))
        self._put(CLUSTER, cluster)
        self._put(LOGS, logs)
        self._result.shares_boundary = self._situation.is_partitioned
        self._result.has_airy_logs = logs.height >= self._airy_logs_rows()

    def _picture_only(self, area: Region) -> None:
        """Place the pictures one above the other, or side by side for a lesson on a wide screen."""
        situation = self._situation
        if situation.has_lesson and area.width >= WIDE_PICTURE:
            self._picture(self._strips(area))
        elif situation.needs_both_pictures:
            dense_logs = situation.servers + DENSE_LOGS_EXTRA_ROWS
            self._stacked(self._caption(area), least=max(dense_logs, MIN_STACKED_ROWS))
        else:
            self._stacked(self._caption(area))

    def _with_lesson(self, body: Region) -> None:
        """Place the lesson beside the picture on a wide terminal, and otherwise under it."""
        is_roomy = body.width >= WIDE_SCREEN and body.height >= ROOMY_LESSON_ROWS
        if is_roomy and self._layout != "projector" and not self._situation.is_tour:
            self._beside_lesson(self._strips(body))
            return
        wanted = max(self._wanted(LESSON, body.width), MIN_LESSON_ROWS)
        rows = min(wanted, body.height - self._rows_above_lesson(body))
        rest = self._bottom(LESSON, body, rows)
        self._picture(self._feed_below(self._strips(rest)))

    def _rows_above_lesson(self, body: Region) -> int:
        """Return the rows that a lesson's text must leave to the picture and its caption."""
        least = WALKTHROUGH_PICTURE_ROWS if self._situation.is_walkthrough else MIN_ROWS
        rows = max(body.height // 2, least)
        if body.height < LESSON_AND_CLUSTER_ROWS:
            return rows
        caption = 1
        # The timeline takes its row from the text: one row less would move the cards.
        timeline = 1 if self._situation.is_past else 0
        return max(rows, CLUSTER_ROWS + caption + timeline)

    def _beside_lesson(self, body: Region) -> None:
        """Place the pictures on the left, and on the right the lesson above a tab, if one fits."""
        width = min(int(body.width * LESSON_SHARE), MAX_LESSON_WIDTH)
        left, right = body.split_vertical(body.width - width)
        lesson_rows = max(self._wanted(LESSON, right.width), right.height // 2)
        tab = self._offer_tabs(FEED, SERVER)
        if tab == self._situation.tab:  # the user asked for this panel, so the lesson makes room
            lesson_rows = min(lesson_rows, right.height - WHY_ROWS - BORDERS)
        if right.height - lesson_rows <= MIN_ROWS:
            self._put(LESSON, right)
        else:
            rest = self._top(LESSON, right, lesson_rows)
            self._put(tab, rest, BOX)
        self._pictures(left)

    def _pictures(self, area: Region) -> None:
        """Place the cluster above the logs, in borders, or the diagram if it is open."""
        if self._situation.tab == DIAGRAM:
            self._put(DIAGRAM, area, BOX)
            return
        wanted = self._wanted(LOGS, area.width, BOX)
        rows = min(wanted, area.height - CLUSTER_ROWS - BORDERS)
        if self._situation.main == CLUSTER:
            # The logs give up their legend, if that lets the cluster have bigger cards.
            spare = max(area.height - BIG_CLUSTER_ROWS, wanted - LEGEND_ROWS)
            rows = min(rows, spare, int(area.height * LOGS_SHARE))
        if rows >= MIN_ROWS:
            area = self._bottom(LOGS, area, rows, BOX)
        self._put(CLUSTER, area, BOX)

    def _everything(self, body: Region) -> None:
        """Place the timeline at the bottom, the pictures on the left and the text on the right."""
        servers = self._situation.servers
        lanes = servers + BORDERS
        has_lanes = servers <= TIMELINE_SERVERS and body.height - lanes >= ROWS_ABOVE_LANES
        body = self._bottom(TIMELINE, body, lanes if has_lanes else 1)
        width = min(max(int(body.width * COLUMN_SHARE), MIN_COLUMN_WIDTH), MAX_COLUMN_WIDTH)
        if self._situation.has_prints:
            width = max(width, int(body.width * PRINTS_COLUMN_SHARE))
        left, right = body.split_vertical(body.width - width)
        self._pictures(left)
        self._text_column(right)

    def _text_column(self, column: Region) -> None:
        """Fill the column beside the pictures. The feed gets the rows that the others leave.

        The others are the first-time invitation, the graphs, and the why panel or else the selected
        server and the votes. The feed is the list of events.
        """
        situation = self._situation
        if situation.is_inviting:
            column = self._bottom(INVITATION, column, self._wanted(INVITATION, column.width))
        if situation.is_loaded:
            column = self._bottom(GRAPHS, column, self._graphs_rows(column))
        if situation.tab == WHY:
            has_room_for_feed = column.height - ROOMY_WHY_ROWS >= MIN_ROWS
            rows = ROOMY_WHY_ROWS if has_room_for_feed else column.height
            column = self._top(WHY, column, rows, BOX)
        else:
            column = self._server_and_votes(column)
        if column.height:
            self._put(FEED, column, BOX)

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
        column = self._top(SERVER, column, rows, BOX)
        votes_rows = self._wanted(VOTES, column.width)
        if 0 < votes_rows <= column.height - MIN_ROWS:
            column = self._bottom(VOTES, column, votes_rows)
        return column

    def _picture(self, area: Region) -> None:
        """Place the main picture, and beside or under it the panels that there is room for."""
        situation = self._situation
        if situation.tab == DIAGRAM:
            self._put(DIAGRAM, area, RULE)
        elif self._layout == "projector" and not situation.has_lesson and area.width < MEDIUM_WIDTH:
            self._alone(self._invite_below(area))
        elif situation.omits(ScreenPart.LOGS):
            self._alone(area)
        elif area.width < SIDE_BY_SIDE_WIDTH:
            self._stacked(self._invite_below(area))
        elif self._situation.main == LOGS:
            self._logs_first(self._invite_below(area))
        else:
            self._cluster_first(area)

    def _invite_below(self, area: Region) -> Region:
        """Place the invitation for new users, if shown, at an area's bottom. Return the rest."""
        if not self._situation.is_inviting or self._situation.has_lesson:
            return area
        most = max(area.height // 3, MIN_INVITATION_ROWS)
        rows = min(self._wanted(INVITATION, area.width), most)
        return self._bottom(INVITATION, area, rows)

    def _alone(self, area: Region) -> None:
        """Give the whole area to one panel: the main picture, unless the user chose another tab."""
        main = self._situation.main
        tab = self._offer_tabs(main, LOGS if main == CLUSTER else CLUSTER, FEED, SERVER)
        self._put(tab, area, None if tab in (CLUSTER, LOGS) else RULE)

    def _stacked(self, area: Region, least: int = 0) -> None:
        """Place one panel under the main picture or, without room, show one panel at a time.

        The panel under it gets ``least`` rows, up to half the area, even if the picture shrinks.
        """
        main = self._situation.main
        other = LOGS if main == CLUSTER else CLUSTER
        main_rows = CLUSTER_ROWS if main == CLUSTER else self._wanted(LOGS, area.width)
        spare = max(area.height - main_rows, min(least, area.height // 2))
        if self._situation.tab == DIAGRAM:
            self._put(DIAGRAM, area, RULE)
        elif spare < MIN_STACKED_ROWS or self._situation.omits(ScreenPart.LOGS):
            self._alone(area)
        else:
            tab = self._offer_tabs(other, FEED, SERVER)
            rows = spare
            # Unlike the logs, the cluster can use more rows. A tour's logs need theirs for remarks.
            if main != LOGS and not self._situation.is_tour:
                rows = min(spare, max(int(area.height * TEXT_SHARE), WHY_ROWS))
            rest = self._bottom(tab, area, rows, RULE)
            self._put(main, rest)

    def _logs_first(self, area: Region) -> None:
        """Place the logs as the main picture, with another panel under or beside them."""
        spare = area.height - self._wanted(LOGS, area.width)
        if spare >= CLUSTER_ROWS and self._layout != "projector":
            self._stacked(area)
            return
        tab = self._offer_tabs(LOGS, CLUSTER, FEED, SERVER)
        if tab in (LOGS, CLUSTER):
            self._put(tab, area)
        else:
            width = max(int(area.width * TEXT_SHARE), MIN_WIDTH_BESIDE_LOGS)
            logs, side = area.split_vertical(area.width - width)
            self._put(LOGS, logs)
            self._put(tab, side, RULE)

    def _cluster_first(self, area: Region) -> None:
        """Place the cluster on the left, and the tab that is shown in a column on the right."""
        situation = self._situation
        tabs = (LOGS, FEED, SERVER) if situation.has_logs else (FEED, SERVER, LOGS)
        tab = self._offer_tabs(*tabs)
        width = self._side_width(area.width)
        if tab != LOGS and situation.tab:  # prose needs more columns than log entries do
            width = max(width, min(area.width // 2, WHY_WIDTH if tab == WHY else PROSE_WIDTH))
        cluster, side = area.split_vertical(area.width - width)
        self._put(CLUSTER, cluster)
        self._side_column(area, side, tab)

    def _side_width(self, width: int) -> int:
        """Return the columns beside the cluster: usually 30 of 80, 46 of 100 and 58 of 120."""
        is_for_a_room = self._layout == "projector" or bool(self._situation.slide)
        with_big_cards = MEDIUM_WIDTH if is_for_a_room else LARGE_WIDTH
        if width >= with_big_cards:
            cluster = BIG_CLUSTER_WIDTH + (width - with_big_cards) // 2
        elif width >= MEDIUM_WIDTH or self._situation.servers > USUAL_SERVERS:
            cluster = CLUSTER_WIDTH
        else:
            cluster = NARROW_CLUSTER_WIDTH
        return max(width - cluster, MIN_WIDTH_BESIDE_CLUSTER)

    def _side_column(self, area: Region, side: Region, tab: str) -> None:
        """Fill ``side``, the right part of ``area``, with ``tab`` and any panel under it."""
        situation = self._situation
        is_minimal = situation.has_lesson or self._layout == "projector"
        is_inviting = situation.is_inviting and not situation.has_lesson
        if is_inviting:
            side = self._bottom(INVITATION, side, self._invitation_rows(side))
        if tab != LOGS:
            self._put(tab, side, BOX if area.width >= BOXED_WIDTH and not is_minimal else RULE)
            return
        # The logs' rows are placed as if the panel under them were always there.
        lent = 0 if is_minimal or is_inviting else self._rows_under_logs(side)
        spared = LEGEND_ROWS if lent else 0
        self._result.has_airy_logs = side.height - lent + spared >= self._airy_logs_rows()
        self._result.shares_boundary = situation.is_partitioned and not is_inviting
        frame = RULE if self._has_room_for_title(side) else None
        if lent and not situation.is_partitioned:
            side = self._under_logs(area, side, lent)
        self._put(LOGS, side, frame)

    def _logs_rows(self) -> int:
        """Return the rows of the logs beside the cluster, whose title replaces a footer line."""
        return self._wanted(LOGS, self._side_width(self._width))

    def _airy_logs_rows(self) -> int:
        return self._logs_rows() + self._situation.servers

    def _has_room_for_title(self, side: Region) -> bool:
        """Return whether the logs keep their title. It gives way to entries and remarks."""
        lacking = self._logs_rows() - side.height
        is_dense_anyway = lacking > LEGEND_ROWS + 1
        situation = self._situation
        if situation.is_partitioned or (situation.has_lesson and not situation.has_prints):
            return lacking <= 0 or is_dense_anyway
        return lacking < LEGEND_ROWS or is_dense_anyway

    def _invitation_rows(self, side: Region) -> int:
        """Return the invitation's rows under the logs.

        It gives up its blank rows if that lets the logs keep their commands and their states.
        """
        wanted = self._wanted(INVITATION, side.width)
        logs_with_one_footer_line = self._logs_rows() - 1
        spare = side.height - logs_with_one_footer_line
        if spare >= MIN_INVITATION_ROWS:
            wanted = min(wanted, max(spare, wanted - INVITATION_BLANK_ROWS))
        return min(wanted, side.height - MIN_ROWS)

    def _rows_under_logs(self, side: Region) -> int:
        """Return the rows for the graphs, the votes or the events; 0 if the logs need them."""
        spare = side.height - self._logs_rows()
        if spare < MIN_ROWS:
            return 0
        for_votes = self._situation.servers + 1
        if self._situation.is_loaded:
            return spare
        beside_airy_logs = side.height - self._airy_logs_rows()
        return min(spare, max(beside_airy_logs, for_votes, MIN_ROWS))

    def _under_logs(self, area: Region, side: Region, rows: int) -> Region:
        """Place the graphs of a load, an election's votes, or the events. Return the rest."""
        if self._situation.is_loaded and GRAPHS not in self._result.regions:
            return self._bottom(GRAPHS, side, rows)
        if self._wanted(VOTES, side.width):
            return self._bottom(VOTES, side, rows)
        if area.width >= BOXED_WIDTH:
            return self._bottom(SERVER if FEED in self._result.regions else FEED, side, rows, RULE)
        return side


def _fits_everything(body: Region) -> bool:
    """Return whether all panels fit. Narrow logs need more lines for their footer."""
    rows = EVERYTHING_ROWS if body.width >= BOXED_WIDTH else NARROW_EVERYTHING_ROWS
    return body.width >= EVERYTHING_WIDTH and body.height >= rows
