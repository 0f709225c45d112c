"""Computes the region of each panel from the terminal's size and from what the user is doing.

Every layout has a header at the top, and a caption, a status line and a footer at the bottom. Text
gets the rows that it asks for, and the picture gets the rest. Panels that come and go during a run
(votes, the invitation) only replace other text or blank rows, so that the picture stays in place.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from textual.geometry import Region

from raft.core.value import value

AUTO = "auto"
LAYOUTS = {
    AUTO: "chosen by the terminal's size and the activity",
    "cluster": "the servers and their messages",
    "logs": "the logs as the main picture",
    "lesson": "the picture and the lesson's text",
    "projector": "the biggest picture",
    "everything": "all panels that fit",
}
"""The name and the description of each layout."""
CLUSTER, LOGS, FEED, SERVER, LESSON = "cluster", "logs", "feed", "server", "lesson"
GRAPHS, TIMELINE, VOTES, INVITATION = "graphs", "timeline", "votes", "invitation"
WHY = "why"
"""The panel that explains a server's decisions. It replaces the text panels while it is open."""
DIAGRAM = "diagram"
"""The panel with the space-time diagram. It replaces the picture while it is open."""
BOX, RULE = "boxed", "ruled"
"""The frames that a panel can have: a border on all sides, or a titled rule above it."""

MIN_WIDTH, MIN_HEIGHT = 40, 12
SIDE_BY_SIDE_WIDTH = 76
"""The fewest columns in which the cluster and the logs stand side by side."""
BOXED_WIDTH = 116
"""The fewest columns in which the panels beside the cluster have borders."""
WIDE, TALL = 140, 40
"""The size from which "auto" shows everything. From that width, a lesson is beside the picture."""
CLUSTER_WIDTH, CLUSTER_ROWS = 54, 13
"""The smallest cluster panel in which five servers have full cards and wires."""
FEWEST_ROWS = 4
"""The fewest rows, with its frame, for which a panel is worth showing."""
WHY_ROWS = 12
"""The rows that the why panel needs to show a broken rule above the correct rule."""
LEGEND_ROWS = 2
"""The rows that the logs can do without when they are short of room."""
BIG_CLUSTER_ROWS = 23
"""The rows, with a border, in which the cluster has its biggest cards."""
SERVER_ROWS, FEED_ROWS, GRAPHS_ROWS = 19, 7, 15
TIMELINE_SERVERS = 9
"""The most servers for which the timeline has a row each."""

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
    has_lesson: bool = False
    """Whether a lesson, a walkthrough or the teacher's notes need a place."""
    is_class: bool = False
    is_walkthrough: bool = False
    """Whether the lesson is a walkthrough. Its text replaces the caption."""
    main_picture: str = CLUSTER
    """The picture that the lesson is about: CLUSTER or LOGS."""
    is_past: bool = False
    is_loaded: bool = False
    is_partitioned: bool = False
    is_inviting: bool = False
    has_prints: bool = False
    """Whether the servers are programs whose printed lines deserve the full width."""
    has_logs: bool = True
    picture_only: bool = False
    """Whether the lesson and the keys are shown outside the terminal, as on a phone."""

    @property
    def main(self) -> str:
        """The panel that holds the main picture."""
        by_layout = {"cluster": CLUSTER, "logs": LOGS}
        return self.enlarged or by_layout.get(self.layout, self.main_picture)


@dataclass(slots=True)
class Arrangement:
    """The region of each visible panel, and the frame of those that have one."""

    regions: dict[str, Region] = field(default_factory=dict)
    frames: dict[str, str] = field(default_factory=dict)
    tabs: tuple[str, ...] = ()
    """The panels that share one region, starting with the default."""
    shares_boundary: bool = False
    """Whether a partition's line runs through both the cluster and the logs."""


def arrange(width: int, height: int, situation: Situation, rows: RowsWanted) -> Arrangement | None:
    """Arrange the panels for a terminal of this size. Return None if it is too small."""
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    return _Arranger(width, height, situation, rows).arrange()


def resolve(width: int, height: int, situation: Situation) -> str:
    """Return the layout that applies: the user's choice, or else the best one for the situation."""
    chosen = situation.layout
    if chosen in LAYOUTS and chosen != AUTO and (chosen != "lesson" or situation.has_lesson):
        return chosen
    if situation.has_lesson:
        return "projector" if situation.is_class or situation.is_walkthrough else "lesson"
    return "everything" if width >= WIDE and height >= TALL else "cluster"


class _Arranger:
    """Cuts the regions of one arrangement out of the screen, from the edges inwards."""

    def __init__(self, width: int, height: int, situation: Situation, rows: RowsWanted) -> None:
        self._width, self._height = width, height
        self._situation, self._rows = situation, rows
        self._layout = resolve(width, height, situation)
        self._result = Arrangement()

    def arrange(self) -> Arrangement:
        situation = self._situation
        body = self._bars(Region(0, 0, self._width, self._height))
        if situation.enlarged is not None:
            is_bare = situation.enlarged in (CLUSTER, LOGS, LESSON, GRAPHS, TIMELINE)
            self._put(situation.enlarged, self._strips(body), None if is_bare else RULE)
        elif situation.picture_only:
            self._stacked(self._caption(body))
        elif situation.has_lesson:
            self._with_lesson(body)
        elif self._layout == "everything" and _fits_everything(body):
            self._everything(self._caption(body))
        else:
            self._picture(self._feed_below(self._strips(body)))
        return self._result

    # --- Cutting -----------------------------------------------------------------------------

    def _put(self, name: str, region: Region, frame: str | None = None) -> None:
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
        rows = self._rows(name, width - 2 * (frame == BOX))
        return rows and rows + {BOX: 2, RULE: 1, None: 0}[frame]

    def _tab(self, *tabs: str) -> str:
        """Offer these tabs, and return the one to show."""
        self._result.tabs = tabs = tuple(tab for tab in tabs if tab not in self._result.regions)
        tab = self._situation.tab
        return tab if tab is not None and tab in (*tabs, WHY) else tabs[0]

    # --- Rows of the full width --------------------------------------------------------------

    def _bars(self, screen: Region) -> Region:
        body = self._top("header", screen, 1)
        if not self._situation.picture_only:
            body = self._bottom("keys", body, 1)
        body = self._bottom("status", body, 1)
        if self._situation.is_walkthrough and self._height >= 20:
            body = self._top("scenes", body, 1 + (self._height >= 28))
        return body

    def _caption(self, area: Region) -> Region:
        """Place the caption. Its height depends on the size alone, because its text changes."""
        situation = self._situation
        is_tight = situation.has_lesson and not situation.picture_only
        if is_tight and situation.is_walkthrough and situation.enlarged in (None, LESSON):
            return area
        if area.width < SIDE_BY_SIDE_WIDTH:
            has_two = area.height >= 15
        else:
            has_two = area.width < WIDE and area.height >= (30 if is_tight else 27)
        return self._bottom("caption", area, 1 + has_two)

    def _strips(self, area: Region) -> Region:
        """Place the caption and, where they are needed, the one-row timeline and graphs."""
        situation, area = self._situation, self._caption(area)
        if (situation.is_past or self._layout == "everything") and situation.enlarged != TIMELINE:
            area = self._bottom(TIMELINE, area, 1)
        has_graphs = situation.enlarged == GRAPHS or self._has_graphs_beside(area)
        if situation.is_loaded and not has_graphs and area.height > 8:
            # A second row stays blank, and keeps the bars off the text below them.
            area = self._bottom(GRAPHS, area, 1 + (area.height > CLUSTER_ROWS + 2))
        return area

    def _feed_below(self, area: Region) -> Region:
        """Place the events under the picture, at full width, if programs print into them."""
        situation = self._situation
        rows = min(max(area.height - CLUSTER_ROWS, FEED_ROWS - 1), area.height * 2 // 5)
        is_wanted = (
            situation.has_prints and situation.tab != DIAGRAM and situation.layout != "projector"
        )
        return self._bottom(FEED, area, rows, RULE) if is_wanted and rows >= FEWEST_ROWS else area

    def _has_graphs_beside(self, area: Region) -> bool:
        """Return whether the graphs of a load fit under the logs, beside the cluster."""
        situation = self._situation
        is_taken = situation.has_lesson or situation.is_inviting or situation.is_partitioned
        return (
            situation.is_loaded
            and not (is_taken or situation.enlarged or self._layout in ("logs", "projector"))
            and not situation.has_prints
            and situation.tab in (None, LOGS)
            and area.width >= SIDE_BY_SIDE_WIDTH
            and area.height - self._logs_rows(area) >= FEWEST_ROWS
        )

    # --- Layouts -----------------------------------------------------------------------------

    def _with_lesson(self, body: Region) -> None:
        """Place the lesson beside the picture on a wide terminal, and otherwise under it."""
        if body.width >= WIDE and body.height >= 30 and self._layout != "projector":
            self._beside_lesson(self._strips(body))
            return
        picture = max(body.height // 2, FEWEST_ROWS + 2 * self._situation.is_walkthrough)
        if body.height >= 20:
            # The timeline takes its row from the text: one row less would move the cards.
            picture = max(picture, CLUSTER_ROWS + 1 + self._situation.is_past)
        rows = min(max(self._wanted(LESSON, body.width), 2), body.height - picture)
        self._picture(self._feed_below(self._strips(self._bottom(LESSON, body, rows))))

    def _beside_lesson(self, body: Region) -> None:
        left, right = body.split_vertical(body.width - min(body.width * 3 // 8, 76))
        rows = max(self._wanted(LESSON, right.width), right.height // 2)
        tab = self._tab(FEED, SERVER)
        if tab == WHY or self._situation.tab == tab:
            rows = min(rows, right.height - WHY_ROWS - 2)
        if right.height - rows <= FEWEST_ROWS:
            self._put(LESSON, right)
        else:
            self._put(tab, self._top(LESSON, right, rows), BOX)
        self._pictures(left)

    def _pictures(self, area: Region) -> None:
        """Place the cluster above the logs, in borders."""
        if self._situation.tab == DIAGRAM:
            self._put(DIAGRAM, area, BOX)
            return
        wanted, most = self._wanted(LOGS, area.width, BOX), area.height - CLUSTER_ROWS - 2
        if self._situation.main == CLUSTER:
            spare = max(area.height - BIG_CLUSTER_ROWS, wanted - LEGEND_ROWS)
            most = min(most, spare, area.height * 9 // 20)
        if (rows := min(wanted, most)) >= FEWEST_ROWS:
            area = self._bottom(LOGS, area, rows, BOX)
        self._put(CLUSTER, area, BOX)

    def _everything(self, body: Region) -> None:
        situation = self._situation
        has_lanes = situation.servers <= TIMELINE_SERVERS and body.height >= 31 + situation.servers
        body = self._bottom(TIMELINE, body, situation.servers + 2 if has_lanes else 1)
        width = min(max(body.width * 13 // 40, 42), 64)
        width = max(width, body.width * 9 // 20) if situation.has_prints else width
        left, right = body.split_vertical(body.width - width)
        self._pictures(left)
        logs = self._result.regions.get(LOGS)
        if situation.is_inviting:
            right = self._bottom(INVITATION, right, self._wanted(INVITATION, right.width))
        if situation.is_loaded:
            rows = logs.height if logs and logs.height >= 12 else right.height // 3
            right = self._bottom(GRAPHS, right, min(rows, GRAPHS_ROWS, right.height // 2))
        if situation.tab == WHY:
            rows = WHY_ROWS + 4 if right.height >= WHY_ROWS + 4 + FEWEST_ROWS else right.height
            right = self._top(WHY, right, rows, BOX)
        else:
            rows = min(SERVER_ROWS, max(right.height // 2, right.height - FEED_ROWS))
            rows = min(rows, right.height // 3) if situation.has_prints else rows
            right = self._top(SERVER, right, rows, BOX)
            if 0 < (votes := self._wanted(VOTES, right.width)) <= right.height - FEWEST_ROWS:
                right = self._bottom(VOTES, right, votes)
        if right.height:
            self._put(FEED, right, BOX)

    def _picture(self, area: Region) -> None:
        """Place the main picture, and beside or under it the panels that there is room for."""
        situation = self._situation
        if situation.tab == DIAGRAM:
            self._put(DIAGRAM, area, RULE)
        elif self._layout == "projector" and not situation.has_lesson:
            self._alone(self._invite_below(area))
        elif area.width < SIDE_BY_SIDE_WIDTH:
            self._stacked(self._invite_below(area))
        elif self._situation.main == LOGS:
            self._logs_first(self._invite_below(area))
        else:
            self._cluster_first(area)

    def _invite_below(self, area: Region) -> Region:
        if not self._situation.is_inviting or self._situation.has_lesson:
            return area
        rows = min(self._wanted(INVITATION, area.width), max(area.height // 3, 3))
        return self._bottom(INVITATION, area, rows)

    def _alone(self, area: Region) -> None:
        """Give the whole area to the main picture. The other panels are its tabs."""
        main = self._situation.main
        tab = self._tab(main, LOGS if main == CLUSTER else CLUSTER, FEED, SERVER)
        self._put(tab, area, None if tab in (CLUSTER, LOGS) else RULE)

    def _stacked(self, area: Region) -> None:
        """Place one panel under the main picture. If that does not fit, they are all tabs."""
        main = self._situation.main
        other = LOGS if main == CLUSTER else CLUSTER
        spare = area.height - (CLUSTER_ROWS if main == CLUSTER else self._wanted(LOGS, area.width))
        if self._situation.tab == DIAGRAM:
            self._put(DIAGRAM, area, RULE)
        elif spare < 6:
            self._alone(area)
        else:
            tab = self._tab(other, FEED, SERVER)
            rows = spare if main == LOGS else min(spare, max(area.height * 2 // 5, WHY_ROWS))
            self._put(main, self._bottom(tab, area, rows, RULE))

    def _logs_first(self, area: Region) -> None:
        spare = area.height - self._wanted(LOGS, area.width)
        if spare >= CLUSTER_ROWS and self._layout != "projector":
            self._stacked(area)
            return
        tab = self._tab(LOGS, CLUSTER, FEED, SERVER)
        if tab in (LOGS, CLUSTER):
            self._put(tab, area)
        else:
            logs, side = area.split_vertical(area.width - max(area.width * 2 // 5, 40))
            self._put(LOGS, logs)
            self._put(tab, side, RULE)

    def _cluster_first(self, area: Region) -> None:
        situation = self._situation
        tab = self._tab(*((LOGS, FEED, SERVER) if situation.has_logs else (FEED, SERVER, LOGS)))
        width = _side_width(area.width)
        if tab != LOGS and situation.tab:  # prose needs more columns than log entries do
            width = max(width, min(area.width // 2, 56 if tab == WHY else 44))
        cluster, side = area.split_vertical(area.width - width)
        self._put(CLUSTER, cluster)
        is_plain = situation.has_lesson or self._layout == "projector"
        frame = BOX if area.width >= BOXED_WIDTH and not is_plain else RULE
        if situation.is_inviting and not situation.has_lesson:
            rows = min(self._wanted(INVITATION, width), side.height - FEWEST_ROWS)
            self._put(tab, self._bottom(INVITATION, side, rows), frame)
        elif tab == LOGS and situation.is_partitioned:
            self._result.shares_boundary = True
            self._put(LOGS, side)
        elif tab != LOGS or is_plain:
            self._put(tab, side, frame)
        elif frame == RULE and not self._has_graphs_beside(area):
            self._logs_and_votes(side)
        else:
            self._logs_and_text(side, frame)

    def _logs_rows(self, side: Region) -> int:
        """Return the rows of the logs above another panel, with a border or a rule and a gap."""
        rows = self._wanted(LOGS, _side_width(self._width), BOX)
        return rows if side.height - rows > self._situation.servers + 2 else rows - LEGEND_ROWS

    def _logs_and_votes(self, side: Region) -> None:
        """Give a narrow column to the logs. An election's votes take the rows that they spare."""
        spare = side.height - self._wanted(LOGS, side.width)  # the rule replaces the legend
        if spare >= FEWEST_ROWS and self._wanted(VOTES, side.width):
            side = self._bottom(VOTES, side, spare)
        self._put(LOGS, side, RULE)

    def _logs_and_text(self, side: Region, frame: str) -> None:
        """Place the logs, and under them the graphs of a load, an election's votes, or events."""
        rows = self._logs_rows(side)
        if side.height - rows < FEWEST_ROWS:
            self._put(LOGS, side, frame)
            return
        rest = self._top(LOGS, side, rows, frame)
        if self._situation.is_loaded and GRAPHS not in self._result.regions:
            self._put(GRAPHS, rest)
        elif self._wanted(VOTES, side.width):
            self._put(VOTES, rest)
        else:
            self._put(SERVER if FEED in self._result.regions else FEED, rest, frame)


def _fits_everything(body: Region) -> bool:
    """Return whether all panels fit. Narrow logs need a second line for each state machine."""
    return body.width >= 100 and body.height >= (24 if body.width >= BOXED_WIDTH else 32)


def _side_width(width: int) -> int:
    """Return the columns beside the cluster: 26 of 80, 38 of 100 and 48 of 120."""
    if width <= 100:
        return max(width - CLUSTER_WIDTH - max(width - 80, 0) * 2 // 5, 22)
    return min(38 + (width - 100) // 2, 48 + (width - 120) // 4)
