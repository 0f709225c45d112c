"""The cluster panel: servers on a ring, their links, and the messages in flight."""

from __future__ import annotations

from textual.geometry import Offset
from textual.message import Message

from raft.core.messages import ServerId
from raftviz.model.view import Flight, LinkView
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.geometry import RingLayout, ring
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.frame import Frame
from raftviz.tui.scene.groups import Groups, draw_groups, draw_sizes, groups_of, ring_order
from raftviz.tui.scene.legend import draw_legend
from raftviz.tui.scene.links import draw_links, link_at
from raftviz.tui.scene.messages import draw_faces, draw_trails, ended_sprites, message_at, sprites
from raftviz.tui.scene.servers import draw_servers
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

Layer = tuple[RingLayout, Palette, dict[tuple[ServerId, ServerId], LinkView], Canvas]


class ClusterPanel(Panel):
    """The animated cluster. Links, outlines and legend are cached in a static layer."""

    BORDER_TITLE = "cluster"
    ALLOW_SELECT = False
    FADES = True
    MOVES = True

    class LinkClicked(Message):
        """The middle of a link was clicked."""

        def __init__(self, one: ServerId, two: ServerId) -> None:
            super().__init__()
            self.one = one
            self.two = two

    class MessageClicked(Message):
        """A message in flight was clicked."""

        def __init__(self, flight: Flight) -> None:
            super().__init__()
            self.flight = flight

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._layer: Layer | None = None
        self._links: dict[tuple[ServerId, ServerId], LinkView] = {}
        self._groups: Groups = ()
        self._order: tuple[ServerId, ...] = ()

    def draw(self, canvas: Canvas) -> None:
        """Draw servers and messages over the static layer."""
        self._update_groups()
        frame = self._frame(canvas.width, canvas.height)
        canvas.rows = self._static_layer(canvas, frame.ring).copy().rows
        messages = sprites(frame), ended_sprites(frame)
        draw_trails(canvas, frame, *messages)
        if len(self._groups) > 1:
            draw_sizes(canvas, frame, self._groups)
        if frame.ring.is_round:
            draw_servers(canvas, frame)
        draw_faces(canvas, frame, *messages)
        if not frame.ring.is_round:  # a message would hide a card's text
            draw_servers(canvas, frame)

    def _update_groups(self) -> None:
        """Recompute the groups and the ring order if a link or the set of servers changed."""
        view = self.state.view
        if self._links != view.links or len(self._order) != len(view.servers):
            self._links, self._groups = dict(view.links), groups_of(view)
            self._order = ring_order(view, self._groups)

    def _frame(self, width: int, height: int) -> Frame:
        state = self.state
        return Frame(
            view=state.view,
            traffic=state.traffic,
            palette=state.palette,
            ring=ring(max(len(state.view.servers), 1), width, height),
            order=self._order,
            now=state.shown_time,
            virtual=state.virtual,
            selected=state.selected,
            animated=state.animated,
        )

    def _static_layer(self, canvas: Canvas, where: RingLayout) -> Canvas:
        state = self.state
        if self._layer is not None:
            ring_then, palette, links, layer = self._layer
            same = ring_then == where and palette is state.palette and links is self._links
            if same and (layer.width, layer.height) == (canvas.width, canvas.height):
                return layer
        layer = Canvas(canvas.width, canvas.height, canvas.ground)
        draw_links(layer, state.view, where, state.palette, self._groups)
        if len(self._groups) > 1:
            draw_groups(layer, where, self._order, self._groups, state.palette)
        draw_legend(layer, where, state.palette)
        self._layer = where, state.palette, self._links, layer
        return layer

    def clicked(self, point: Offset) -> None:
        """Report a click on a server, a message or a link's middle, in that order of priority."""
        frame = self._frame(self.content_size.width, self.content_size.height)
        at = frame.ring.at(point.x, point.y)
        if at is not None and at < len(frame.order):
            self.post_message(self.ServerClicked(frame.order[at]))
        elif (flight := message_at(frame, point.x, point.y)) is not None:
            self.post_message(self.MessageClicked(flight))
        elif (link := link_at(frame.order, frame.ring, point.x, point.y)) is not None:
            self.post_message(self.LinkClicked(*link))
