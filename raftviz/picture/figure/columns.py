"""What follows the cards in a figure of rows: logs, values, notes and clients."""

from __future__ import annotations

from collections.abc import Sequence

from raft.core.messages import ServerId
from raftviz.picture.figure.cards import client_box, requests_by_server
from raftviz.picture.figure.diagram import Diagram, DiagramServer
from raftviz.picture.figure.graphic import (
    CENTRE,
    GAP,
    NOTHING,
    WORD_GAP,
    Graphic,
    beside,
    stacked,
    widest,
)
from raftviz.picture.figure.logs import Density, LogColumns
from raftviz.picture.figure.pen import FigurePoint, Pen

_CLIENT_ARROW = 34
"""The least room for the arrow between a client and its server's row."""


class RowColumns:
    """The columns that some diagrams share. They begin at the right edge of the cards."""

    def __init__(self, pen: Pen, diagrams: Sequence[Diagram], density: Density) -> None:
        self._pen = pen
        self._density = density
        self.logs = LogColumns(pen, diagrams, density)
        x = GAP + self.logs.width if self.logs.width else 0
        servers = [server for diagram in diagrams for server in diagram.servers.values()]
        self._value_middles: dict[str, float] = {}
        for title in _titles(servers):
            values = (self._value(server, title) for server in servers)
            width = widest([self._title(title), *values])
            self._value_middles[title] = x + GAP + width / 2
            x += GAP + width
        self._notes_left = x
        notes = widest(map(self._notes, servers))
        asked = [(each, request.server) for each in diagrams for request in each.requests]
        in_the_way = widest(self._notes(diagram.servers[server]) for diagram, server in asked)
        self._clients_left = x + (in_the_way if density.is_tight else notes) + _CLIENT_ARROW
        self._client_width = widest(self._client(server, diagram) for diagram, server in asked)
        self.width = max(x + notes, self._clients_left + self._client_width if asked else 0)

    def _title(self, title: str) -> Graphic:
        return self._pen.dim(title.removesuffix("Index") if self._density.is_tight else title)

    def _value(self, server: DiagramServer, title: str) -> Graphic:
        return self._pen.text(server.values.get(title, ""), is_bold=True)

    def _notes(self, server: DiagramServer) -> Graphic:
        """Return a server's notes, after the gap that precedes them."""
        notes = [self._pen.note(note) for note in server.notes]
        if not notes:
            return NOTHING
        if self._density.is_stacked:
            half = (len(notes) + 1) // 2
            block = stacked([beside(notes[:half], GAP), beside(notes[half:], GAP)])
        else:
            block = beside(notes, GAP)
        return beside([Graphic(GAP), block], gap=0)

    def _client(self, server: ServerId, diagram: Diagram) -> Graphic:
        requests = requests_by_server(diagram.requests).get(server)
        if requests is None:
            return NOTHING
        return client_box(self._pen, requests, is_stacked=self._density.is_stacked)

    def height(self, server: ServerId, diagram: Diagram) -> float:
        """Return the height that a server's notes and client need."""
        return max(
            self._notes(diagram.servers[server]).height, self._client(server, diagram).height
        )

    def has_headings(self, diagram: Diagram) -> bool:
        return bool(self.logs.numbered(diagram) or self._value_middles or diagram.requests)

    def headings(self, diagram: Diagram, depth: float) -> Graphic:
        """Return the headings of a diagram's columns. Its rows reach ``depth`` below them."""
        svg = Graphic(svg=self.logs.headings(diagram, depth)).at(GAP, 0)
        for title in _titles(list(diagram.servers.values())):
            svg += self._title(title).at(self._value_middles[title], 0, CENTRE)
        if diagram.requests:
            clients = {request.client for request in diagram.requests}
            heading = self._pen.dim("clients" if len(clients) > 1 else "client")
            width = widest(self._client(request.server, diagram) for request in diagram.requests)
            svg += heading.at(self._clients_left + width / 2, 0, CENTRE)
        return Graphic(svg=svg)

    def row(self, server: ServerId, diagram: Diagram, box_height: float) -> Graphic:
        """Return all that follows a server's card."""
        shown, svg = diagram.servers[server], ""
        if shown.log is not None:
            svg += Graphic(svg=self.logs.row(shown.log, diagram, box_height)).at(GAP, 0)
        for title, x in self._value_middles.items():
            svg += self._value(shown, title).at(x, 0, CENTRE)
        notes = self._notes(shown)
        svg += notes.at(self._notes_left, 0)
        if requests := requests_by_server(diagram.requests).get(server):
            svg += self._client(server, diagram).at(self._clients_left, 0)
            svg += self._pen.client_arrow(
                client=FigurePoint(self._clients_left - WORD_GAP / 2, 0),
                server=FigurePoint(self._notes_left + notes.width + WORD_GAP, 0),
                is_answered=requests[-1].is_answered,
            )
        return Graphic(svg=svg)


def _titles(servers: Sequence[DiagramServer]) -> list[str]:
    """Return the title of each column in which some server has a value."""
    titles = dict.fromkeys(title for server in servers for title in server.values)
    return [title for title in titles if any(server.values.get(title) for server in servers)]
