"""Lays servers out in rows. From left to right: arrows, card, log, values, notes and client."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from itertools import takewhile

from raft.core.messages import ServerId
from raftviz.picture.figure import cards
from raftviz.picture.figure.abridging import abridged, untangled
from raftviz.picture.figure.columns import RowColumns
from raftviz.picture.figure.density import Density
from raftviz.picture.figure.diagram import Diagram, DiagramNote, DiagramServer, NoteTone
from raftviz.picture.figure.footer import FOOTER_GAP, footer_of, partition_legend
from raftviz.picture.figure.graphic import (
    CENTRE,
    GAP,
    RIGHT,
    WORD_GAP,
    Graphic,
    beside,
    tallest,
    widened,
    widest,
)
from raftviz.picture.figure.logs import LogColumns, numbered_indexes
from raftviz.picture.figure.metrics import LINE_HEIGHT, MAX_SCALE, MAX_WIDTH
from raftviz.picture.figure.order import (
    ServerOrder,
    borders_of,
    is_scattered,
    partition_in,
    side_number,
)
from raftviz.picture.figure.pen import FigurePoint, Pen

HEADING_HEIGHT = 24
MIN_CARD_HEIGHT, MAX_CARD_HEIGHT = 25, 36
ROW_GAP = 5
MAX_ROWS_OF_TWO_ARROWS = 6
"""With more rows, each has room for the end of only one arrow."""
MAX_LABELLED_BORDERS = 2
"""If partitions divide the rows in more places, the footer takes the labels of the sides."""
_LABELLED_GAP, _PLAIN_GAP = 24, 9
"""The gap between two rows that the line of a partition needs."""
_MAX_GAP_GROWTH = 12
_ROOMY_CARD_HEIGHT = 32
_BARE_BORDER = 30
"""How much of each end of that line its labels leave visible."""
_BOX_PADDING = 4
_TRUNK_GAP = 9
_ARROW_TIP = 20
"""The length of an arrow between its label and a card."""
_PARTITION = DiagramNote("partition", NoteTone.BAD)
_INDEX_HEADING = "log index"
_HEADING_RISE = HEADING_HEIGHT - LINE_HEIGHT / 2 + ROW_GAP / 2
"""How far the middle of the headings lies above a page's first row."""


class RowsLayout:
    """The rows of some pages. A server's card has the same place on all of them.

    With ``shares_columns``, so has each index. Each page, or else all of them together,
    takes the first of the ``densities`` with which it fits a slide's width.
    """

    def __init__(
        self,
        pen: Pen,
        diagrams: Sequence[Diagram],
        order: ServerOrder,
        densities: Sequence[Density],
        height: float,
        *,
        shares_columns: bool,
    ) -> None:
        self._pen = pen
        self._order = order
        per_row = 2 if len(order) <= MAX_ROWS_OF_TWO_ARROWS else 1
        diagrams = [untangled(diagram, per_row) for diagram in diagrams]
        self._partition_name = pen.on_paper(pen.note(_PARTITION))
        self._place_cards(diagrams)
        groups = [diagrams] if shares_columns else [[diagram] for diagram in diagrams]
        self._columns = [each for group in groups for each in self._fitted(group, densities)]
        self._diagrams = diagrams = [columns.diagram for columns in self._columns]
        borders = [self._borders_in(diagram) for diagram in diagrams]
        self._borders = set[ServerId]().union(*borders)
        self._is_always_divided = all(each == self._borders for each in borders)
        self._rows_width = self._columns_left + max(columns.width for columns in self._columns)
        # A slide cannot enlarge a wide figure, so that one may be taller.
        filled_height = height * min(1, max(self._rows_width / MAX_WIDTH, 1 / MAX_SCALE))
        self._has_room_for_labels = len(self._borders) <= MAX_LABELLED_BORDERS
        self._place_rows(height, filled_height)
        is_cramped = self.height > height or self._card_height < _ROOMY_CARD_HEIGHT
        if is_cramped and self._borders and not self._is_always_divided:
            self._has_room_for_labels = False
            self._place_rows(height, filled_height)
        rows_width = max(map(self._right_end, diagrams, self._columns))
        self.width = max(rows_width, *map(self._width_of_borders, diagrams), widest(self._footers))
        self._left = (self.width - rows_width) / 2

    def _borders_in(self, diagram: Diagram) -> set[ServerId]:
        """Return the servers below the lines of a page's partition."""
        return {lower for _, lower in borders_of(partition_in(diagram), self._order)}

    def _right_end(self, diagram: Diagram, columns: RowColumns) -> float:
        name = self._partition_name.width if self._names_line_at_end(diagram) else 0
        return self._columns_left + columns.width + name

    def _place_cards(self, diagrams: Sequence[Diagram]) -> None:
        """Find the left edge and the width of the cards."""
        pen = self._pen
        self._cards_left = max(map(self._room_for_arrows, diagrams))
        servers = [server for diagram in diagrams for server in diagram.servers.values()]
        self._name_width = widest(cards.name_of(pen, server) for server in servers)
        content = widest(beside(self._card_parts(server), GAP) for server in servers)
        self._card_width = max(content + 2 * cards.CARD_PADDING, pen.dim(_INDEX_HEADING).width)
        self._columns_left = self._cards_left + self._card_width

    def _room_for_arrows(self, diagram: Diagram) -> float:
        if not diagram.arrows:
            return 0
        labels = widest(map(self._pen.arrow_label, diagram.arrows))
        return len(_hubs(diagram)) * _TRUNK_GAP + WORD_GAP + labels + _ARROW_TIP

    def _fitted(self, group: Sequence[Diagram], densities: Sequence[Density]) -> list[RowColumns]:
        """Return the columns of pages whose logs line up."""
        for density in densities:
            diagrams = [abridged(diagram, density) for diagram in group]
            logs = LogColumns(self._pen, diagrams, density)
            pages = [RowColumns(self._pen, diagram, logs, density) for diagram in diagrams]
            if all(self._columns_left + page.width <= density.max_width for page in pages):
                break
        return pages

    def _card_parts(self, server: DiagramServer) -> tuple[Graphic, Graphic]:
        """Return what stands at the left and at the right end of a card."""
        pen = self._pen
        name = widened(cards.name_of(pen, server), self._name_width)
        title = beside([name, cards.role_of(pen, server)], cards.CARD_PADDING)
        return title, cards.facts_of(pen, server)

    def _place_rows(self, height: float, filled_height: float) -> None:
        """Find the middle of each row. The cards grow to fill ``height``, and then the gaps do.

        A wider gap means a partition. If some page lacks that, all gaps have room for its line.
        """
        self._footers = list(map(self._footer, self._diagrams))
        top = HEADING_HEIGHT if any(columns.has_headings for columns in self._columns) else 0
        footer = tallest(self._footers) + FOOTER_GAP if any(self._footers) else 0
        for_line = _LABELLED_GAP if self._has_room_for_labels else _PLAIN_GAP
        divided = self._borders if self._is_always_divided else self._order
        first, *others = self._order
        gaps = {server: for_line if server in divided else ROW_GAP for server in others}
        room = height - top - footer - sum(gaps.values())
        needs = self._needed_heights()
        self._card_height = self._largest_card(needs, room)
        heights = {server: max(self._card_height, need) for server, need in needs.items()}
        spare = room - sum(heights.values()) - (height - filled_height)
        growth = max(0, min(spare / len(heights), _MAX_GAP_GROWTH))
        self._gaps = {first: 0.0} | {server: gap + growth for server, gap in gaps.items()}
        self._middles: dict[ServerId, float] = {}
        self._tops: dict[ServerId, float] = {}
        y = top + ROW_GAP / 2
        for server in self._order:
            y += self._gaps[server]
            self._tops[server], self._middles[server] = y, y + heights[server] / 2
            y += heights[server]
        self.height = y + ROW_GAP / 2 + footer

    def _needed_heights(self) -> dict[ServerId, float]:
        """Return the height of the tallest notes, client or arrows in each row."""
        needs = dict.fromkeys(self._order, 0.0)
        for diagram, columns in zip(self._diagrams, self._columns, strict=True):
            for server in diagram.servers:
                arrows = sum(self._ports(server, diagram).values()) - ROW_GAP
                needs[server] = max(needs[server], arrows, columns.height_of(server))
        return needs

    def _largest_card(self, needs: dict[ServerId, float], room: float) -> float:
        servers = (server for each in self._diagrams for server in each.servers.values())
        has_timers = any(server.timer is not None for server in servers)
        in_boxes = max(columns.logs.content_height for columns in self._columns) + _BOX_PADDING
        least = max(MIN_CARD_HEIGHT + (cards.TIMER_ROOM if has_timers else 0), in_boxes)
        for height in range(MAX_CARD_HEIGHT, int(least), -1):
            if sum(max(height, need) for need in needs.values()) <= room - ROW_GAP:
                return height
        return least

    def pages(self) -> list[str]:
        """Return the elements of each page."""
        return list(map(self._page, self._diagrams, self._columns, self._footers))

    def _page(self, diagram: Diagram, columns: RowColumns, footer: Graphic) -> str:
        heading = min(self._tops[each] for each in diagram.servers) - _HEADING_RISE
        bottom = max(2 * self._middles[each] - self._tops[each] for each in diagram.servers)
        bottom += ROW_GAP / 2
        svg = columns.headings(bottom - heading).at(self._columns_left, heading)
        if numbered_indexes(diagram):
            svg += self._pen.dim(_INDEX_HEADING).at(self._columns_left, heading, RIGHT)
        left = self._cards_left - self._room_for_arrows(diagram)
        right = self._columns_left + columns.width
        svg += self._partition(diagram, left, right) + self._arrows(diagram)
        for server, shown in diagram.servers.items():
            y = self._middles[server]
            svg += self._card(shown).at(self._cards_left, y)
            svg += columns.row(server, self._card_height).at(self._columns_left, y)
        x = self._nearest_to((left + right) / 2, footer.width)
        svg += footer.at(x, bottom + FOOTER_GAP + footer.height / 2, CENTRE)
        return Graphic(svg=svg).at(self._left, 0)

    def _nearest_to(self, middle: float, width: float) -> float:
        """Return the nearest middle with which a part stays within the figure."""
        return min(max(middle, width / 2 - self._left), self.width - self._left - width / 2)

    def _card(self, server: DiagramServer) -> Graphic:
        title, facts = self._card_parts(server)
        right = self._card_width - 2 * cards.CARD_PADDING
        content = Graphic(svg=title.svg + facts.at(right, 0, RIGHT))
        return cards.card(self._pen, server, content, self._card_width, self._card_height)

    def _footer(self, diagram: Diagram) -> Graphic:
        if not diagram.sides or self._labels_borders(diagram) or self._names_line_at_end(diagram):
            return footer_of(self._pen, diagram)
        return footer_of(self._pen, diagram, partition_legend(self._pen, diagram, self._order))

    def _labels_borders(self, diagram: Diagram) -> bool:
        """Return whether the lines of a partition can say what is above and below them."""
        return self._has_room_for_labels and not is_scattered(partition_in(diagram), self._order)

    def _names_line_at_end(self, diagram: Diagram) -> bool:
        """Return whether a partition needs only its name, which has room beside the rows."""
        has_labels = any(side.label for side in diagram.sides)
        has_one_line = len(self._borders_in(diagram)) == 1
        has_room = self._rows_width + self._partition_name.width <= MAX_WIDTH
        return has_one_line and has_room and not (has_labels or self._has_room_for_labels)

    def _border_labels(self, diagram: Diagram) -> dict[ServerId, Graphic]:
        """Return the label of each line of a partition, by the server below it."""
        partition, labels = partition_in(diagram), {}
        for number, (upper, lower) in enumerate(borders_of(partition, self._order)):
            notes = [_PARTITION]
            # The line before this one has labelled the side above.
            neighbours = {"▼": lower} if number else {"▲": upper, "▼": lower}
            signs_by_label: dict[DiagramNote, str] = defaultdict(str)
            for sign, server in neighbours.items():
                if label := diagram.sides[side_number(server, partition)].label:
                    signs_by_label[label] += sign
            for label, signs in signs_by_label.items():
                notes.append(DiagramNote(f"{signs} {label.text}", label.tone))
            shown = notes if self._labels_borders(diagram) else []
            labels[lower] = beside(
                (self._pen.on_paper(self._pen.note(note)) for note in shown), GAP
            )
        return labels

    def _width_of_borders(self, diagram: Diagram) -> float:
        return widest(self._border_labels(diagram).values()) + 2 * _BARE_BORDER

    def _partition(self, diagram: Diagram, left: float, right: float) -> str:
        """Return the lines across rows that reach from ``left`` to ``right``."""
        labels, svg = self._border_labels(diagram), ""
        width = max(right - left, self._width_of_borders(diagram))
        x = self._nearest_to((left + right) / 2, width)
        for lower, label in labels.items():
            y = self._tops[lower] - self._gaps[lower] / 2
            svg += self._pen.partition(FigurePoint(x - width / 2, y), FigurePoint(x + width / 2, y))
            svg += label.at(x, y, CENTRE)
            if self._names_line_at_end(diagram):
                svg += self._partition_name.at(right, y)
        return svg

    def _arrows(self, diagram: Diagram) -> str:
        """Each hub has a trunk, from which a labelled branch leads to each of its peers."""
        hubs = _hubs(diagram)
        lines = labels = ""
        tip = self._cards_left - ROW_GAP
        first_trunk = self._cards_left - self._room_for_arrows(diagram)
        for arrow in diagram.arrows:
            trunk = first_trunk + _TRUNK_GAP * hubs.index(arrow.hub)
            start = self._port(arrow.hub, arrow.hub, diagram)
            end = self._port(arrow.peer, arrow.hub, diagram)
            corners = (tip, start), (trunk, start), (trunk, end), (tip, end)
            lines += self._pen.arrow(arrow, [FigurePoint(*corner) for corner in corners])
            labels += self._pen.arrow_label(arrow).at(self._cards_left - _ARROW_TIP, end, RIGHT)
        return lines + labels

    def _ports(self, server: ServerId, diagram: Diagram) -> dict[ServerId, float]:
        """Return the height that each hub's arrows take beside a server's card, from the top."""
        heights: dict[ServerId, float] = {server: LINE_HEIGHT} if server in _hubs(diagram) else {}
        for arrow in diagram.arrows:
            if arrow.peer == server:
                heights[arrow.hub] = max(LINE_HEIGHT, self._pen.arrow_label(arrow).height)
        return {hub: heights[hub] for hub in sorted(heights, key=self._order.index)}

    def _port(self, server: ServerId, hub: ServerId, diagram: Diagram) -> float:
        """Return the height at which a hub's arrows meet a server's card."""
        heights = self._ports(server, diagram)
        above = sum(heights[other] for other in takewhile(lambda other: other != hub, heights))
        return self._middles[server] - sum(heights.values()) / 2 + above + heights[hub] / 2


def _hubs(diagram: Diagram) -> list[ServerId]:
    return sorted({arrow.hub for arrow in diagram.arrows})
