"""Finds what a slide's panels leave out for lack of room."""

from __future__ import annotations

from typing import NamedTuple

from raftviz.picture.cells.logs.rows import SPACED
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.cells.seats import Seating
from raftviz.picture.cells.sizes import SHORT_CARD
from raftviz.tui.panels import Panels
from raftviz.viewer.panel_names import CLUSTER, LOGS

ROWS_AROUND_LOGS = 3
"""The rows of the indexes, of a remark and of the legend."""
NEWEST_INDEXES = 3


class Shortage(NamedTuple):
    """The numbers of things that more columns, and more rows, could bring into view."""

    of_columns: int = 0
    of_rows: int = 0


def shortage_of(panels: Panels) -> Shortage:
    """Return what the panels have left out when they were last drawn."""
    of_columns = of_rows = 0
    if CLUSTER in panels.slide and panels.cluster.seats is not None:
        of_rows += _lacking_in_cluster(panels.cluster.seats)
    table = panels.logs.table
    if LOGS in panels.slide and table is not None:
        of_rows += _lacking_in_rows(table, panels.logs.content_size.height)
        if not panels.state.view.load:  # no page has room for the entries of a load
            of_columns += sum(table.column(index) is None for index in _needed_indexes(table))
            of_columns += not (table.shows_commands or panels.state.lesson.is_figure)
    return Shortage(of_columns, of_rows)


def _needed_indexes(table: LogTable) -> set[int]:
    """Return all indexes for the main picture. Beside the cluster, old ones may be left out."""
    logs = table.logs
    if table.is_main:
        return set(logs.everything)
    return {*logs.anchors(), *logs.everything[-NEWEST_INDEXES:]}


def _lacking_in_cluster(seats: Seating) -> int:
    has_full_cards = all(card.height >= SHORT_CARD.height for card in seats.cards.values())
    return [seats.has_wires, has_full_cards, all(seats.clients)].count(False)


def _lacking_in_rows(table: LogTable, height: int) -> int:
    is_spaced = table.rows.pitch >= SPACED and not table.rows.hidden
    has_footer = height >= SPACED * len(table.rows.shown) + ROWS_AROUND_LOGS
    return [is_spaced, has_footer].count(False)
