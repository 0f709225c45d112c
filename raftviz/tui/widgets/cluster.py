"""The cluster panel: the servers' cards, the clients, and the messages in flight."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from textual.geometry import Offset, Size
from textual.message import Message

from raftviz.model.view import Flight
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.scene.boundary import draw_dashes, draw_label, draw_overview, draw_title
from raftviz.tui.scene.cards.deck import draw_card, draw_timer
from raftviz.tui.scene.cards.face import Face, faces_of, time_left, without
from raftviz.tui.scene.cards.glide import Glide
from raftviz.tui.scene.cards.parts import draw_brackets
from raftviz.tui.scene.clients import Client, clients_of, draw_client, wire_of
from raftviz.tui.scene.frame import Frame
from raftviz.tui.scene.legend import draw_legend, draw_summary
from raftviz.tui.scene.seats import Seating, seating
from raftviz.tui.scene.sides import Side, groups_of, sides_of
from raftviz.tui.scene.wires.faults import has_fault
from raftviz.tui.scene.wires.paint import (
    draw_chips,
    draw_client_wire,
    draw_wires,
    link_at,
    message_at,
)
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel


class ClusterPanel(Panel):
    """The animated cluster.

    What changes only with events is cached in a backdrop: the boundaries, labels, clients, legend
    and, unless they glide, the cards. Each frame adds the wires, the timers and the chips.
    """

    BORDER_TITLE = "Cluster"
    ALLOW_SELECT = False
    FADES = True
    MOVES = True

    @dataclass
    class MessageClicked(Message):
        """A message in flight was clicked."""

        flight: Flight

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._glide = Glide()
        self._backdrop = Canvas(0, 0, state.palette.text)
        self._backdrop_inputs: object = None

    def boundary_rows(self) -> tuple[int, ...]:
        """Return the rows of the screen that separate the sides of a partition."""
        top = self.content_region.y
        return tuple(top + row for row in self._seating(self.content_size).boundaries)

    def draw(self, canvas: Canvas) -> None:
        """Draw the backdrop, the wires, the timers and the chips, in that order."""
        state, view = self.state, self.state.view
        sides = sides_of(view)
        seats = seating(tuple(side.servers for side in sides), canvas.width, canvas.height)
        frame = self._frame(seats)
        self._glide.advance(seats, state.real_now if state.animated else None)
        state.gliding = self._glide.is_moving
        faces = [without(face, state.hidden) for face in faces_of(view, state.subject.servers)]
        can_write = not (state.watching or state.recorded or state.past or state.ended)
        can_write &= state.has_keyboard and "keys" not in state.hidden
        clients = [] if state.gliding else clients_of(view, seats, can_write=can_write)
        labelled = () if "sides" in state.hidden else sides
        canvas.rows = self._cached_backdrop(seats, labelled, faces, clients).copy().rows
        if state.gliding:
            self._draw_cards(canvas, frame, faces)
            return
        draw_wires(canvas, frame)
        for client in clients:
            if (wire := wire_of(client, view, frame.virtual)) is not None:
                draw_client_wire(canvas, frame, client.region, wire)
        self._draw_cards(canvas, frame, faces)
        draw_chips(canvas, frame)

    def on_hide(self) -> None:
        """End a glide: a hidden panel is not drawn, and would keep the screen awake."""
        self._glide, self.state.gliding = Glide(), False

    def _seating(self, size: Size) -> Seating:
        return seating(groups_of(self.state.view), *size)

    def _frame(self, seats: Seating) -> Frame:
        state = self.state
        return Frame(
            view=state.view,
            traffic=state.shown.traffic,
            palette=state.palette,
            virtual=state.virtual,
            animated=state.animated,
            seating=seats,
            subject=state.subject,
            rate=state.rate,
            pull=state.pull,
            hidden=state.hidden,
        )

    def _draw_cards(self, canvas: Canvas, frame: Frame, faces: Sequence[Face]) -> None:
        state, places = self.state, self._glide.places
        for face in faces:
            if (place := places.get(face.id)) is not None:
                if state.gliding:
                    draw_card(canvas, place, face, frame.palette)
                share = time_left(frame.view.servers[face.id], frame.virtual)
                draw_timer(canvas, place, face, share, frame.palette)
        marked = state.chosen if state.pending_cut is None else state.pending_cut.server
        if marked is not None and marked in places:
            draw_brackets(canvas, places[marked], frame.palette)

    def _cached_backdrop(
        self, seats: Seating, sides: Sequence[Side], faces: list[Face], clients: list[Client]
    ) -> Canvas:
        palette, left = self.state.palette, self.content_region.x if self.is_mounted else 0
        resting = {} if self.state.gliding else seats.cards
        inputs = seats, sides, faces, clients, palette, left, self.state.gliding, self.state.hidden
        if inputs == self._backdrop_inputs:
            return self._backdrop
        layer = Canvas(*seats.size, palette.text)
        for row in seats.boundaries:
            draw_dashes(layer, row, palette, left)
            draw_title(layer, row, palette)
        for side, label in zip(sides, seats.labels, strict=False):
            if label:
                cards = [seats.cards[server] for server in side.servers]
                draw_label(layer, label, side, cards, palette)
        for client in clients:
            draw_client(layer, client, palette)
        if seats.legend and len(sides) > 1 and not seats.boundaries:
            draw_overview(layer, seats.legend, sides, palette)
        elif seats.legend and all(card.height == 1 for card in seats.cards.values()):
            draw_summary(layer, seats.legend, faces, palette)
        elif seats.legend:
            draw_legend(layer, seats.legend, faces, palette, self.state.hidden)
        for face in faces:
            if face.id in resting:
                draw_card(layer, resting[face.id], face, palette)
        self._backdrop, self._backdrop_inputs = layer, inputs
        return layer

    def clicked(self, point: Offset) -> None:
        """Report a click on a server or else on a message. One on a link cuts or heals it."""
        frame = self._frame(self._seating(self.content_size))
        hits = (
            server for server, place in self._glide.places.items() if place.contains_point(point)
        )
        if (server := next(hits, None)) is not None:
            self.post_message(self.ServerClicked(server))
        elif (flight := message_at(frame, point.x, point.y)) is not None:
            self.post_message(self.MessageClicked(flight))
        elif (link := link_at(frame, point.x, point.y)) is not None:
            verb = "heal" if has_fault(frame.view, *link) else "cut"
            self.post_message(self.Commanded(f"{verb} {link[0]} {link[1]}"))
