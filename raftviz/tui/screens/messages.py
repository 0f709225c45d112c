"""The messages in flight, to pick them one by one and say what becomes of each."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import ModalScreen
from textual.widgets import OptionList

from raft.core.words import message_line
from raftviz.model.text.events import milliseconds
from raftviz.model.view import Flight
from raftviz.tui.state.messages import arrival
from raftviz.tui.state.screen import ScreenState

BUTTONS = (
    "[@click=screen.give('deliver')]Enter delivers[/] · [@click=screen.give('drop')]d drops[/] · "
    "[@click=screen.give('duplicate')]c copies[/] · [@click=screen.hold]h holds or releases[/] · "
    "[@click=screen.close]Esc[/]"
)
"""What can be done with the message that is marked: keys, which can be clicked, too."""

TITLE, NOTHING = "messages in flight", "no message is in flight"


class MessagesScreen(ModalScreen[None]):
    """Gives a command for each message that is picked, and shows what is in flight then."""

    AUTO_FOCUS = "OptionList"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,m,M", "dismiss", "close"),
        Binding("d", "give('drop')", "drop"),
        Binding("c", "give('duplicate')", "copy"),
        Binding("h", "hold", "hold, release"),
    ]

    def __init__(
        self, state: ScreenState, give: Callable[[str], object], marked: int | None = None
    ) -> None:
        super().__init__()
        self._state = state
        self._give = give
        self._ended: set[int] = set()
        """What was delivered or dropped here: the view learns of it a moment later."""
        self._flights, self._at = self._in_flight(), state.virtual
        place = next((i for i, f in enumerate(self._flights) if f.message_id == marked), 0)
        self._choices = OptionList(*map(self._line, self._flights), markup=False)
        self._choices.highlighted = place if self._flights else None

    def compose(self) -> ComposeResult:
        """List the messages, the next one first."""
        self._choices.border_subtitle = BUTTONS
        self._choices.border_title = TITLE
        yield self._choices

    def follow(self) -> None:
        """Show what is in flight now. The mark stays in its place, so the next one follows."""
        flights, at = self._in_flight(), self._state.virtual
        if (flights, at) == (self._flights, self._at):
            return
        place = self._choices.highlighted or 0
        self._flights, self._at = flights, at
        self._choices.set_options(map(self._line, flights))
        self._choices.highlighted = min(place, len(flights) - 1) if flights else None
        self._choices.border_title = TITLE if flights else NOTHING

    def _in_flight(self) -> list[Flight]:
        flights = self._state.view.flights.values()
        return in_order(flight for flight in flights if flight.message_id not in self._ended)

    def _line(self, flight: Flight) -> Text:
        left = milliseconds(flight.due - self._state.virtual)
        when = ("held", "bold") if flight.held else (f"in {left}", "")
        return Text.assemble(
            (f"#{flight.message_id:<5} ", "bold"), f"{message_line(flight.message)}  ", when
        )

    @property
    def _picked(self) -> Flight | None:
        place = self._choices.highlighted
        return None if place is None else self._flights[place]

    def action_close(self) -> None:
        """Leave everything as it is."""
        self.dismiss()

    def action_give(self, verb: str) -> None:
        """Do something with the message that is marked."""
        if (flight := self._picked) is not None:
            if verb in ("deliver", "drop"):
                self._ended.add(flight.message_id)
            self._give(f"{verb} #{flight.message_id}")
            self.follow()

    def action_hold(self) -> None:
        """Hold the message that is marked, or release it."""
        if (flight := self._picked) is not None:
            self.action_give("release" if flight.held else "hold")

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        """Deliver the message that was chosen."""
        event.stop()
        self.action_give("deliver")


def in_order(flights: Iterable[Flight]) -> list[Flight]:
    """Return messages as they will arrive; those that are held come last."""
    return sorted(flights, key=lambda flight: (flight.held, arrival(flight)))
