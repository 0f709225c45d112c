"""The dialog in which the user reads the messages in flight, and delivers, drops or holds them."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from rich.table import Table
from rich.text import Text
from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.widgets import OptionList, Static

from raft.wire.frames import JsonMessage
from raftviz.menus.message_fields import fields_of, heading_of
from raftviz.menus.table import OfMessage, obstacle_of
from raftviz.model.journal import Flight
from raftviz.model.text.durations import duration_text
from raftviz.model.text.messages import message_text
from raftviz.tui.screens.dialog import Dialog
from raftviz.tui.screens.text import JsonScreen
from raftviz.viewer.messages import arrival
from raftviz.viewer.screen import ScreenState

BUTTONS = (
    "[@click=screen.send('deliver')]Enter delivers[/] · [@click=screen.send('drop')]d drops[/] · "
    "[@click=screen.send('duplicate')]c copies[/] · [@click=screen.hold]h holds or releases[/] · "
    "[@click=screen.dismiss]Esc[/]"
)
"""The buttons below the list of messages, each of which acts on the highlighted message."""
FREEZE = "[@click=screen.freeze]Space freezes[/]"
CLOSE = "[@click=screen.dismiss]Esc closes[/]"
INSPECT = " · [@click=screen.inspect]i shows the JSON[/]"

TITLE = "messages in flight"
RECENT = "recent messages"
NOTHING = "no message is in flight"
MAX_RECENT = 8
"""The most past messages that are listed: one round of requests and replies among five servers."""


class _Rows(OptionList):
    """The list of messages. A click highlights a row, and only a click on that row chooses it."""

    def on_click(self, event: events.Click) -> None:
        row = event.style.meta.get("option")
        if row is not None and row != self.highlighted:
            self.highlighted = row
            event.prevent_default()


class MessagesScreen(Dialog):
    """Lists messages above the fields of the highlighted one. ``run`` gets each action's command.

    While time runs, messages arrive faster than anyone reads, so the list keeps those with which it
    opened.
    """

    AUTO_FOCUS = "OptionList"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,m,M", "dismiss", "close"),
        Binding("d", "send('drop')", "drop"),
        Binding("c", "send('duplicate')", "copy"),
        Binding("h", "hold", "hold, release"),
        Binding("i", "inspect", "show the JSON"),
        Binding("space", "freeze", "freeze time"),
    ]

    def __init__(
        self, state: ScreenState, run: Callable[[str], object], highlighted: int | None = None
    ) -> None:
        super().__init__()
        self._state = state
        self._run_command = run
        self._ended: set[int] = set()
        """Messages delivered or dropped in this dialog, which the view still lists for a moment."""
        self._kept = _to_keep(state, highlighted)
        """The messages that stay in the list after their arrival."""
        self._flights = self._listed()
        message_ids = [flight.message_id for flight in self._flights]
        first_pickable = len(self._kept) if state.pickable else 0
        row = message_ids.index(highlighted) if highlighted in message_ids else first_pickable
        self._choices = _Rows(*map(self._line, self._flights), markup=False)
        self._choices.highlighted = row if self._flights else None
        self._fields = Static()
        self._fields_box = VerticalScroll(self._fields, id="fields")
        self._box = Vertical(self._choices, self._fields_box)

    def compose(self) -> ComposeResult:
        yield self._box

    def on_mount(self) -> None:
        self._describe()

    def follow(self, *, has_new_events: bool) -> None:
        if has_new_events and self.is_mounted:
            self._list_messages()

    def _list_messages(self) -> None:
        """Refresh the list. The highlight keeps its row, and so moves on to the next message."""
        if not self._listed() and self._state.view.flights:
            self._kept = _to_keep(self._state, None)  # the title would say that none is in flight
        flights = self._listed()
        lines = [self._line(flight) for flight in flights]
        if lines == [option.prompt for option in self._choices.options]:
            self._box.border_subtitle = self._buttons
            return
        row = self._choices.highlighted or 0
        self._flights = flights
        self._choices.set_options(lines)
        self._choices.highlighted = min(row, len(flights) - 1) if flights else None
        self._describe()

    def _describe(self) -> None:
        """Show the highlighted message's fields, and what can be done to it."""
        self._box.border_title = self._title
        self._box.border_subtitle = self._buttons
        flight = self._picked
        self._fields_box.display = flight is not None
        if flight is None:
            return
        relabel = self._state.lesson.example.relabel
        dim = self._state.palette.variables["rv-dim"]
        table = Table.grid(padding=(0, 2))
        table.add_column(no_wrap=True)
        table.add_column(overflow="fold")
        for field in fields_of(flight.message):
            text = Text.assemble((relabel(field.value), "bold"))
            if field.remark:
                text.append(f"  ({relabel(field.remark)})", dim)
            table.add_row(Text(field.name), text)
        self._fields.update(table)
        self._fields_box.border_title = Text(relabel(heading_of(flight.message)))

    @property
    def _buttons(self) -> str:
        """The actions on the highlighted message, or else why there are none, and the way on."""
        if self._picked is None:
            return CLOSE
        obstacle = obstacle_of(OfMessage(self._picked), self._state)
        if not obstacle:
            return BUTTONS
        return f"{obstacle} {FREEZE} · {CLOSE}" if self._can_freeze else f"{obstacle} {CLOSE}"

    @property
    def _can_freeze(self) -> bool:
        state = self._state
        return not (state.frozen or state.is_read_only or state.view.settings.real_time)

    @property
    def _title(self) -> str:
        """The dialog's title. For an external program's messages, it offers to show the JSON."""
        if not self._flights:
            return NOTHING
        view = self._state.view
        are_in_flight = all(flight.message_id in view.flights for flight in self._flights)
        title = TITLE if are_in_flight else RECENT
        return title if view.settings.supports.raft_messages else title + INSPECT

    def _listed(self) -> list[Flight]:
        """Return the kept messages, then those that can be picked, by arrival and held ones last.

        Those already delivered or dropped in this dialog are left out: the view lags a moment.
        """
        pickable = sorted(self._state.pickable, key=lambda flight: (flight.held, arrival(flight)))
        by_id = {flight.message_id: flight for flight in (*self._kept, *pickable)}
        return [flight for flight in by_id.values() if flight.message_id not in self._ended]

    def _status(self, flight: Flight) -> str:
        """Return when a message arrives, or that it is held or has ended."""
        state = self._state
        if flight.message_id not in state.view.flights:
            return "ended"
        if flight.held:
            return "held"
        return f"in {duration_text(flight.due - state.virtual)}" if state.frozen else "in flight"

    def _line(self, flight: Flight) -> Text:
        """Return a message's row: its id, its text, and when it arrives."""
        when = (self._status(flight), "bold" if flight.held else "")
        number = (f"#{flight.message_id:<5} ", "bold")
        text = self._state.lesson.example.relabel(message_text(flight.message))
        if isinstance(flight.message, JsonMessage):  # its fields may not fit
            return Text.assemble(number, when, f"  {text}")
        return Text.assemble(number, f"{text}  ", when)

    @property
    def _picked(self) -> Flight | None:
        row = self._choices.highlighted
        return None if row is None else self._flights[row]

    def action_send(self, verb: str) -> None:
        """Send the command ``verb`` for the highlighted message.

        A delivered or dropped message leaves the list at once, before the lab confirms it.
        """
        flight = self._picked
        if flight is not None and not obstacle_of(OfMessage(flight), self._state):
            if verb in ("deliver", "drop"):
                self._ended.add(flight.message_id)
            self._run_command(f"{verb} #{flight.message_id}")
            self._list_messages()

    def action_inspect(self) -> None:
        """Show all of the highlighted message, if a Maelstrom program sent it."""
        if (flight := self._picked) is not None and isinstance(flight.message, JsonMessage):
            JsonScreen(flight.message).open(self.app)

    def action_hold(self) -> None:
        """Hold the highlighted message, or release it."""
        if (flight := self._picked) is not None:
            self.action_send("release" if flight.held else "hold")

    def action_freeze(self) -> None:
        if self._can_freeze:
            self._run_command("freeze")

    def on_option_list_option_highlighted(self, event: OptionList.OptionHighlighted) -> None:
        event.stop()
        self._describe()

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        event.stop()
        self.action_send("deliver")


def _to_keep(state: ScreenState, clicked_id: int | None) -> list[Flight]:
    """Return the messages to list although they cannot be picked.

    They are the moving ones or, if none is in flight, the latest ones; and the clicked one.
    """
    view = state.view
    flights = sorted(view.flights.values(), key=arrival)
    if not flights:
        flights = [ended.flight for ended in view.journal.ended[-MAX_RECENT:]]
    clicked = None if clicked_id is None else view.flight(clicked_id)
    if clicked is not None and clicked not in flights:
        flights.insert(0, clicked)
    pickable_ids = {flight.message_id for flight in state.pickable}
    return [flight for flight in flights if flight.message_id not in pickable_ids]
