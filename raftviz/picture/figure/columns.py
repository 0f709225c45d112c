"""What follows the cards in a figure of rows: logs, values, notes and clients."""

from __future__ import annotations

from raft.core.messages import ServerId
from raftviz.picture.figure.cards import client_box, requests_by_server
from raftviz.picture.figure.density import Density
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
from raftviz.picture.figure.logs import LogColumns, numbered_indexes
from raftviz.picture.figure.metrics import MAX_WIDTH
from raftviz.picture.figure.pen import MAX_LABEL_WIDTH, FigurePoint, Pen

_CLIENT_ARROW = 34
"""The least room for the arrow between a client and its server's row."""


class RowColumns:
    """The columns of one page. They begin at the right edge of the cards."""

    def __init__(self, pen: Pen, diagram: Diagram, logs: LogColumns, density: Density) -> None:
        self._pen = pen
        self._density = density
        self.diagram = diagram
        self.logs = logs
        x = self._end_of_logs = max(map(self._end_of_log, diagram.servers.values()))
        self._values: dict[str, tuple[Graphic, float]] = {}
        """The heading and the middle of each column of values, by its title."""
        for title in _titles(diagram):
            heading = pen.dim(title.removesuffix("Index") if density.is_tight else title)
            values = (self._value(server, title) for server in diagram.servers.values())
            width = widest([heading, *values])
            self._values[title] = heading, x + GAP + width / 2
            x += GAP + width
        self._notes_left = x
        self._notes = {server: self._notes_of(shown) for server, shown in diagram.servers.items()}
        self._requests = requests_by_server(diagram.requests)
        self._clients = {
            server: client_box(pen, requests, is_stacked=density.stacks_notes)
            for server, requests in self._requests.items()
        }
        in_the_way = 0 if density.is_tight else widest(self._notes.values())
        self._clients_left = x + in_the_way + _CLIENT_ARROW
        self.width = x + widest(self._notes.values())
        if self._clients:
            self.width = max(self.width, self._clients_left + widest(self._clients.values()))

    def _end_of_log(self, server: DiagramServer) -> float:
        width = self.logs.width_of(server.log, self.diagram.indexes) if server.log else 0
        return GAP + width if width else 0

    def _value(self, server: DiagramServer, title: str) -> Graphic:
        return self._pen.text(server.values.get(title, ""), is_bold=True)

    def _notes_of(self, server: DiagramServer) -> Graphic:
        """Return a server's notes, after the gap that precedes them."""
        density = self._density
        may_wrap = density.stacks_notes and density.has_short_words and len(server.notes) == 1
        width = MAX_LABEL_WIDTH if may_wrap else MAX_WIDTH
        notes = [self._pen.note(note, width=width) for note in server.notes]
        if not notes:
            return NOTHING
        on_first_line = (len(notes) + 1) // 2 if self._density.stacks_notes else len(notes)
        lines = beside(notes[:on_first_line], GAP), beside(notes[on_first_line:], GAP)
        return beside([Graphic(GAP), stacked(lines)], gap=0)

    def height_of(self, server: ServerId) -> float:
        """Return the height that a server's notes and client need."""
        return max(self._notes[server].height, self._clients.get(server, NOTHING).height)

    @property
    def has_headings(self) -> bool:
        return bool(numbered_indexes(self.diagram) or self._values or self._clients)

    def headings(self, depth: float) -> Graphic:
        """Return the headings. The rows reach ``depth`` below them."""
        svg = Graphic(svg=self.logs.headings(self.diagram, depth)).at(GAP, 0)
        for heading, x in self._values.values():
            svg += heading.at(x, 0, CENTRE)
        if self._clients:
            names = {request.client for request in self.diagram.requests}
            heading = self._pen.dim("clients" if len(names) > 1 else "client")
            svg += heading.at(self._clients_left + widest(self._clients.values()) / 2, 0, CENTRE)
        return Graphic(svg=svg)

    def row(self, server: ServerId, box_height: float) -> Graphic:
        """Return all that follows a server's card."""
        shown, svg = self.diagram.servers[server], ""
        if shown.log is not None:
            svg += Graphic(svg=self.logs.row(shown.log, self.diagram, box_height)).at(GAP, 0)
        for title, (_, x) in self._values.items():
            svg += self._value(shown, title).at(x, 0, CENTRE)
        svg += self._notes[server].at(self._left_of_notes(server), 0)
        if server in self._clients:
            svg += self._client(server)
        return Graphic(svg=svg)

    def _left_of_notes(self, server: ServerId) -> float:
        """Return where a server's notes begin. In a row without values, they follow the logs."""
        has_values = any(self.diagram.servers[server].values.values())
        return self._notes_left if has_values else self._end_of_logs

    def _client(self, server: ServerId) -> str:
        """Return a client, and the arrow between it and the end of its server's row."""
        shown = self.diagram.servers[server]
        end = self._end_of_log(shown)
        for title, (_, middle) in self._values.items():
            if value := self._value(shown, title):
                end = middle + value.width / 2
        return self._clients[server].at(self._clients_left, 0) + self._pen.client_arrow(
            client=FigurePoint(self._clients_left - WORD_GAP / 2, 0),
            server=FigurePoint(end + WORD_GAP, 0),
            arrow=self._requests[server][-1].arrow,
        )


def _titles(diagram: Diagram) -> list[str]:
    """Return the title of each column in which some server has a value."""
    servers = diagram.servers.values()
    titles = dict.fromkeys(title for server in servers for title in server.values)
    return [title for title in titles if any(server.values.get(title) for server in servers)]
