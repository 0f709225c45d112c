"""The dialog with the menus of the servers, the links, the network, the faults and a stall."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from rich.console import Group
from rich.table import Table
from rich.text import Text
from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Container, Vertical, VerticalScroll
from textual.geometry import Region, Size
from textual.widgets import OptionList, Static

from raft.core.messages import ServerId
from raftviz.menus.table import (
    Item,
    OfServer,
    OfStall,
    OfVoters,
    Topic,
    menu_of,
    notes_of,
    obstacle_of,
)
from raftviz.tui.screens.dialog import Dialog
from raftviz.tui.screens.menu_tabs import MenuTabs
from raftviz.tui.widgets.server import ServerPanel
from raftviz.viewer.keys import KEYS_BY_NAME
from raftviz.viewer.screen import ScreenState

USAGE = "↑ ↓ Enter choose · ← → other menus · [@click=screen.dismiss]Esc closes[/]"
MAX_SIZE = Size(90, 20)
SIDE_BY_SIDE = 72
"""The least width at which a server's state stands beside its items, and not below them."""
MAX_LABEL = 44
"""The most cells to which labels are padded, so that the commands stay in view."""


class _Choices(OptionList):
    """The rows of a menu. One may replace another in the middle of a double click."""

    def on_click(self, event: events.Click) -> None:
        if event.chain > 1:
            event.prevent_default()


class MenuScreen(Dialog):
    """Shows one menu at a time. Choosing an item closes it, and then calls ``choose``.

    A menu of faults to inject highlights no item at first, so that one Enter too many harms
    nothing. One that only offers ways out, of a stall or around an obstacle, highlights the first.
    """

    AUTO_FOCUS = "OptionList"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,ampersand", "dismiss", "close"),
        Binding("left", "turn(-1)", show=False, priority=True),
        Binding("right", "turn(1)", show=False, priority=True),
        Binding("pageup", "scroll_state(1)", show=False, priority=True),
        Binding("pagedown", "scroll_state(-1)", show=False, priority=True),
        *(Binding(str(digit), f"server({digit})", show=False) for digit in range(1, 10)),
    ]

    def __init__(
        self,
        state: ScreenState,
        topic: Topic,
        choose: Callable[[Item], None],
        beside: Region | None = None,
    ) -> None:
        """``beside`` is what the user has clicked, which the menu leaves visible."""
        super().__init__()
        self._beside = beside
        self.set_class(beside is not None, "beside")
        self._state = state
        self._choose = choose
        self._items: list[Item] = []
        self._tabs = MenuTabs(state, topic, self._show)
        self._choices = _Choices(markup=False)
        self._server = ServerPanel(state, id="server")
        self._server.lists_entries = True
        self._notes: list[str] = []
        self._notes_text = Static()
        self._notes_box = VerticalScroll(self._notes_text, id="notes", can_focus=False)
        self._box = Vertical(self._tabs, self._notes_box, Container(self._choices, self._server))

    def compose(self) -> ComposeResult:
        self._box.border_subtitle = USAGE
        self._place(self.app.size.region)  # the first frame precedes the first resize
        yield self._box

    def on_mount(self) -> None:
        self._show(self._tabs.topic)

    def on_resize(self, event: events.Resize) -> None:
        self._place(event.size.region)

    def _place(self, screen: Region) -> None:
        area = screen if self._beside is None else _largest_area_beside(self._beside, screen)
        self._box.styles.offset = _centred(area).offset
        self._box.styles.width, self._box.styles.height = _centred(area).size
        self.set_class(area.width < SIDE_BY_SIDE, "narrow")

    def _show(self, topic: Topic) -> None:
        """Turn to the menu of a topic."""
        self._tabs.topic = topic
        self._server.display = isinstance(topic, OfServer)
        self.set_class(isinstance(topic, OfServer), "of-server")
        self.set_class(isinstance(topic, OfStall), "of-stall")
        if isinstance(topic, OfServer):
            self._server.pinned = topic.server
        self._choices.highlighted = None
        with self.app.batch_update():  # or the tabs and the state would be drawn before the items
            self._list_items()
            self._show_notes(notes_of(topic, self._state))
            self.follow(has_new_events=False)
            if isinstance(topic, OfStall) or obstacle_of(topic, self._state):
                self._choices.highlighted = 0

    def follow(self, *, has_new_events: bool) -> None:
        """Draw the server's present state, and offer what applies now."""
        if not self.is_mounted:
            return
        notes = notes_of(self._tabs.topic, self._state)
        if has_new_events or notes != self._notes:
            self._list_items()
        self._show_notes(notes)
        self._tabs.repaint()
        self._server.repaint()

    def _show_notes(self, notes: list[str]) -> None:
        if notes != self._notes:
            self._notes = notes
            self.set_class(bool(notes), "with-notes")
            self._notes_text.update(_typeset(*notes))

    def _list_items(self) -> None:
        """Update the rows. The highlight stays with its item; a stall's menu always has one."""
        title, items = menu_of(self._tabs.topic, self._state)
        title = self._state.lesson.example.relabel(title)
        if title != self._box.border_title:
            self._box.border_title = Text(title)
        if items == self._items:
            return
        row = self._choices.highlighted
        highlighted = None if row is None else self._items[row]
        self._items = items
        self._choices.set_options(map(self._row, items))
        if highlighted in items:
            self._choices.highlighted = items.index(highlighted)
        else:
            self._choices.highlighted = 0 if isinstance(self._tabs.topic, OfStall) else None

    def _row(self, item: Item) -> Text:
        """Return an item's key, label and commands, in columns."""
        colours = self._state.palette.variables
        key_width = max(len(other.keycap) for other in self._items)
        relabel = self._state.lesson.example.relabel
        label_width = min(max(len(relabel(other.label)) for other in self._items), MAX_LABEL)
        return Text.assemble(
            (f"{item.keycap:<{key_width}} ", f"bold {colours['primary']}"),
            f"{relabel(item.label):<{label_width}}  ",
            (", ".join(item.commands), colours["rv-dim"]),
        )

    def action_turn(self, by: int) -> None:
        self._show(self._tabs.neighbour(by))

    def action_server(self, number: int) -> None:
        if number in self._state.view.servers:
            self._show(OfServer(ServerId(number)))

    def action_scroll_state(self, pages: int) -> None:
        """Scroll the server's state or the notes, toward their start if ``pages`` is positive."""
        if isinstance(self._tabs.topic, OfStall):
            self._notes_box.scroll_relative(y=-pages * self._notes_box.size.height, animate=False)
        else:
            self._server.scroll(pages * (self._server.content_size.height - 1))

    def on_key(self, event: events.Key) -> None:
        """Choose the item that has this key."""
        for item in self._items:
            if item.key is not None and event.key in KEYS_BY_NAME[item.key].keys:
                event.stop()
                self._take(item)
                return

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        event.stop()
        if event.option in self._choices.options:  # an event may have replaced the rows
            self._take(self._items[event.option_index])

    def on_click(self, event: events.Click) -> None:
        """Close the dialog after a click beside it."""
        if not self._box.region.contains_point(event.screen_offset):
            self.dismiss()

    def _take(self, item: Item) -> None:
        if item.opens is not None:
            row = self._choices.highlighted
            is_tick_box = isinstance(self._tabs.topic, OfVoters)
            self._show(item.opens)
            if is_tick_box:
                self._choices.highlighted = row
        elif self.is_active:
            self.dismiss()
            self._choose(item)


def _centred(area: Region) -> Region:
    """Return the menu's place in the middle of an area."""
    width = min(area.width, MAX_SIZE.width)
    height = min(area.height, MAX_SIZE.height)
    x = area.x + (area.width - width) // 2
    y = area.y + (area.height - height) // 2
    return Region(x, y, width, height)


def _largest_area_beside(clicked: Region, screen: Region) -> Region:
    """Return the part of the screen, on one side of ``clicked``, in which the menu is largest."""
    if not screen.contains_region(clicked):  # the terminal has shrunk
        return screen
    above, _ = screen.split_horizontal(clicked.y)
    _, below = screen.split_horizontal(clicked.bottom)
    left, _ = screen.split_vertical(clicked.x)
    _, right = screen.split_vertical(clicked.right)
    return max(below, above, right, left, key=lambda area: _centred(area).area)


def _typeset(lead: str = "", *details: str) -> Group:
    """Return a menu's notes: the first in bold, and the others as a list."""
    table = Table.grid()
    table.add_column(width=2)
    for detail in details:
        table.add_row("·", Text(detail))
    return Group(Text(lead, "bold"), table)
