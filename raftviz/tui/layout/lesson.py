"""Arranges a lesson: its text beside or below the picture, and the picture in all the rest.

No region depends on the stage of a step, and a rewind takes no row from the logs. So the picture
keeps its size until the step ends, or the reader opens another panel.
"""

from __future__ import annotations

from textual.geometry import Region

from raftviz.model.screen_parts import ScreenPart, Staging
from raftviz.tui.layout.arrangement import FRAME_ROWS, RULE
from raftviz.tui.layout.cutter import (
    CLUSTER_ROWS,
    MIN_ROWS,
    MIN_STACKED_ROWS,
    NARROW_CAPTION_ROWS,
    SIDE_BY_SIDE_WIDTH,
    WHY_ROWS,
    WIDE_SCREEN,
    Cutter,
)
from raftviz.viewer.panel_names import CLUSTER, DIAGRAM, FEED, LESSON, LOGS, SERVER, TIMELINE

COLUMN_SCREEN_WIDTH = 120
COLUMN_BODY_ROWS = 24
"""The fewest columns, and rows between the bars, in which the text stands beside the picture."""
COLUMN_SHARE = 1 / 3
MAX_COLUMN_WIDTH = 60
"""The share of the width that the text then gets, and its limit."""
MAX_TEXT_WIDTH = 84
"""The limit on a text without a picture. Longer lines are hard to read."""
MAX_CLUSTER_WIDTH = 104
"""Unlike entries, cards do not grow. More columns beside the text would only scatter them."""
MIN_TEXT_ROWS = 2
TEXT_AND_CLUSTER_ROWS = 20
"""The fewest rows between the bars for a cluster with full cards above the text."""
WALKTHROUGH_PICTURE_ROWS = 6
"""The fewest rows that a walkthrough's text leaves to the picture."""
ROOMY_PICTURE_ROWS = 30
"""The fewest rows of which a picture above the text spares a second one for the caption."""
STACKED_CLUSTER_ROWS = 17
"""The fewest rows that the cluster keeps above the logs. Its cards have big digits in them."""
MIN_OPENED_ROWS = 10
"""The fewest rows in which an opened panel stands under the picture, and not beside it."""
WIDE_PAGE = 110
"""What replaces ``SIDE_BY_SIDE_WIDTH`` if only the picture is shown. Upright tablets have fewer."""
DENSE_LOGS_EXTRA_ROWS = 2
"""The rows that the densest logs need besides one per server: for their rule and the indexes."""
MAJORITIES_ROWS = 2
"""The further rows that they need for the two groups of a tally."""


class LessonLayout:
    """Arranges a lesson of any kind, a walkthrough, or the teacher's notes."""

    def __init__(self, cutter: Cutter) -> None:
        self._cutter = cutter
        self._situation = cutter.situation
        self._staging = cutter.situation.staging

    def fill(self, body: Region) -> None:
        """Fill the area between the bars."""
        if self._staging is Staging.TEXT_ONLY:
            self._text_alone(body)
            return
        if self._situation.picture_only:
            area = self._without_text(body)
        elif self._fits_text_column(body):
            area = self._text_beside(body)
        else:
            area = self._text_below(body)
        self._pictures(area)

    @property
    def _needs_both_pictures(self) -> bool:
        """Whether a step about the cluster has introduced the logs, and may refer to them."""
        return self._situation.main == CLUSTER and not self._situation.hides(LOGS)

    # --- The text ----------------------------------------------------------------------------

    def _fits_text_column(self, body: Region) -> bool:
        if self._staging is Staging.TEXT_BELOW or self._situation.has_prints:
            return False  # printed lines need the full width
        if body.height < COLUMN_BODY_ROWS:
            return False
        if self._cutter.layout == "projector" and self._needs_both_pictures:
            return body.width >= WIDE_SCREEN  # in less, the cards would lose their big digits
        return body.width >= COLUMN_SCREEN_WIDTH

    def _text_alone(self, body: Region) -> None:
        """Place the text of a step without a picture, unless a page shows it as HTML."""
        if self._situation.picture_only:
            self._cutter.result.margins.append(body)
            return
        self._cutter.put(LESSON, self._centred(body, MAX_TEXT_WIDTH))
        self._cutter.result.has_text_column = True

    def _text_beside(self, body: Region) -> Region:
        """Place the text on the left, and the strips on the right. Return the rest."""
        width = min(int(body.width * COLUMN_SHARE), MAX_COLUMN_WIDTH)
        column, area = body.split_vertical(width)
        self._cutter.put(LESSON, column)
        self._cutter.result.has_text_column = True
        if self._situation.main == CLUSTER and self._situation.tab != DIAGRAM:
            area = self._centred(area, MAX_CLUSTER_WIDTH)
        return self._cutter.sparklines(self._strips_of_fixed_height(area))

    def _centred(self, area: Region, width: int) -> Region:
        """Return the middle columns of an area that is wider than ``width``, or else all."""
        if area.width <= width:
            return area
        left, rest = area.split_vertical((area.width - width) // 2)
        middle, right = rest.split_vertical(width)
        self._cutter.result.margins += [left, right]
        return middle

    def _text_below(self, body: Region) -> Region:
        """Place the text at the bottom, and the strips above it. Return the rest."""
        situation = self._situation
        wanted = max(self._cutter.wanted(LESSON, body.width), MIN_TEXT_ROWS)
        lends_row = self._staging not in (Staging.TEXT_BELOW, Staging.SCENES)
        if self._staging is Staging.SCENES and situation.main == LOGS:
            wanted += 1  # it has no pages, so it lends a blank row
            lends_row = True
        rows = min(wanted, body.height - self._rows_above_text(body))
        caption_rows = self._caption_rows(body.width, body.height - rows)
        if self._has_timeline and lends_row:
            rows -= 1
        area = self._cutter.bottom(LESSON, body, rows)
        area = self._timeline(self._caption(area, caption_rows))
        return self._cutter.feed_below(self._cutter.sparklines(area))

    def _rows_above_text(self, body: Region) -> int:
        """Return the rows that the text must leave to the picture and its caption."""
        least = WALKTHROUGH_PICTURE_ROWS if self._staging is Staging.SCENES else MIN_ROWS
        rows = max(body.height // 2, least)
        if body.height < TEXT_AND_CLUSTER_ROWS:
            return rows
        caption_rows = 1
        return max(rows, CLUSTER_ROWS + caption_rows)

    def _without_text(self, body: Region) -> Region:
        """Place the strips of a page that shows the text as HTML. Return the rest."""
        if body.width >= SIDE_BY_SIDE_WIDTH:
            return self._cutter.sparklines(self._strips_of_fixed_height(body))
        return self._caption(body, self._caption_rows(body.width, body.height))

    # --- The caption and the timeline --------------------------------------------------------

    @property
    def _has_timeline(self) -> bool:
        return self._situation.is_past or self._cutter.layout == "everything"

    @property
    def _has_caption(self) -> bool:
        """Whether there is a caption. In a terminal, a walkthrough's text replaces it."""
        situation = self._situation
        is_replaced = self._staging is Staging.SCENES and not situation.picture_only
        return not is_replaced and ScreenPart.CAPTIONS not in situation.hidden

    def _strips_of_fixed_height(self, area: Region) -> Region:
        """Place a caption of two rows, which lends one to the timeline. Return the rest."""
        if self._has_timeline:
            return self._timeline(self._caption(area, 1))
        if self._has_caption:
            return self._caption(area, 2)
        rest, reserved = area.split_horizontal(area.height - 1)
        self._cutter.result.margins.append(reserved)
        return rest

    def _caption_rows(self, width: int, height: int) -> int:
        """Return the caption's share of an area of this size."""
        if width < SIDE_BY_SIDE_WIDTH:
            return 2 if height >= NARROW_CAPTION_ROWS else 1
        return 2 if width < WIDE_SCREEN and height >= ROOMY_PICTURE_ROWS else 1

    def _caption(self, area: Region, rows: int) -> Region:
        return self._cutter.bottom("caption", area, rows) if self._has_caption else area

    def _timeline(self, area: Region) -> Region:
        return self._cutter.bottom(TIMELINE, area, 1) if self._has_timeline else area

    # --- The pictures ------------------------------------------------------------------------

    def _pictures(self, area: Region) -> None:
        """Place the step's pictures, and the panel that the reader has opened, if any."""
        if self._situation.tab == DIAGRAM:
            self._cutter.put(DIAGRAM, area, RULE)
            return
        area = self._events_below(area)
        if self._needs_both_pictures:
            self._both_pictures(area)
        elif self._fits_cluster_under_challenge(area):
            tab = self._cutter.offer_tabs(CLUSTER, FEED, SERVER)
            rows = STACKED_CLUSTER_ROWS + FRAME_ROWS[RULE]
            self._cutter.put(LOGS, self._cutter.bottom(tab, area, rows, RULE))
        else:
            self._one_picture(area)

    def _fits_cluster_under_challenge(self, area: Region) -> bool:
        if self._staging is not Staging.WITH_CLUSTER or self._situation.main != LOGS:
            return False
        return area.height - self._cutter.wanted(LOGS, area.width) > STACKED_CLUSTER_ROWS

    def _events_below(self, area: Region) -> Region:
        """Place the events at the bottom, if the reader wants all panels. Return the rest."""
        cutter = self._cutter
        is_wanted = cutter.layout == "everything" and not self._situation.hides(FEED)
        rows = min(area.height - STACKED_CLUSTER_ROWS, WHY_ROWS)
        if not is_wanted or rows < MIN_STACKED_ROWS or FEED in cutter.result.regions:
            return area
        return cutter.bottom(FEED, area, rows, RULE)

    def _one_picture(self, area: Region) -> None:
        """Give the area to one picture. It shares it with a text panel that the reader opens."""
        cutter = self._cutter
        main = self._situation.main
        tab = cutter.offer_tabs(main, self._situation.other, FEED, SERVER)
        spare_rows = area.height - CLUSTER_ROWS
        if tab in (CLUSTER, LOGS):
            cutter.put(tab, area)
        elif spare_rows >= (MIN_STACKED_ROWS if self._is_narrow(area) else MIN_OPENED_ROWS):
            rows = min(spare_rows, max(area.height // 3, WHY_ROWS))
            cutter.put(main, cutter.bottom(tab, area, rows, RULE))
        elif self._is_narrow(area):
            cutter.put(tab, area, RULE)
        elif main == LOGS:
            cutter.beside_logs(area, tab)
        else:
            cutter.put(tab, cutter.cluster_on_left(area, tab), RULE)

    def _both_pictures(self, area: Region) -> None:
        """Place the cluster, and under or beside it the logs or the tab that replaces them."""
        cutter = self._cutter
        situation = self._situation
        if self._is_narrow(area):
            dense_logs = max(situation.servers + DENSE_LOGS_EXTRA_ROWS, MIN_STACKED_ROWS)
            if situation.is_changing_voters:
                dense_logs += MAJORITIES_ROWS
            may_be_dense = self._staging is not Staging.TEXT_BELOW
            cutter.stacked(area, least=dense_logs if may_be_dense else 0)
            logs = cutter.result.regions.get(LOGS)
            if logs is not None and logs.height <= dense_logs and may_be_dense:
                cutter.result.frames.pop(LOGS, None)  # a partition's line needs the rule's row
            return
        tab = cutter.offer_tabs(*situation.tabs_beside_cluster)
        rows = max(cutter.wanted(LOGS, area.width, RULE), WHY_ROWS)
        if area.height - rows >= STACKED_CLUSTER_ROWS and self._staging is not Staging.TEXT_BELOW:
            cutter.put(CLUSTER, cutter.bottom(tab, area, rows, RULE))
        elif tab == LOGS:
            self._logs_beside_cluster(cutter.cluster_on_left(area, LOGS))
        else:
            cutter.put(tab, cutter.cluster_on_left(area, tab), RULE)

    def _logs_beside_cluster(self, side: Region) -> None:
        cutter = self._cutter
        cutter.result.has_airy_logs = side.height >= cutter.airy_logs_rows(side)
        cutter.result.shares_boundary = self._situation.is_partitioned
        cutter.put(LOGS, side, RULE if cutter.has_room_for_title(side) else None)

    def _is_narrow(self, area: Region) -> bool:
        """Return whether an area has no room for two panels side by side."""
        return area.width < (WIDE_PAGE if self._situation.picture_only else SIDE_BY_SIDE_WIDTH)
