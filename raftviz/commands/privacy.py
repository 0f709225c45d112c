"""Which commands the guests of a shared screen may see.

A typed line can hold anything, such as the name of a folder. So it stays private until it has
succeeded as a command whose traits make it public. Nothing here examines its words.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache

from raftviz.commands.language import Command, try_parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.model.events import CommandBegun, CommandGiven, Event, Payload

WITHHELD = "…"
"""What the guests' explorers get instead of the text of a private command."""
_CACHED_TEXTS = 4096


def is_public(command: Command | CommandError, *, has_succeeded: bool) -> bool:
    """Return whether guests may see a line and its answer."""
    return has_succeeded and not isinstance(command, CommandError) and command.traits.is_public


def quotes_private_line(what: Payload) -> bool:
    """Return whether an event has a line that is not public, or not yet known to be.

    An answer without a number is that of chaos, or ends a change that the lab has accepted.
    """
    if isinstance(what, CommandGiven):
        return bool(what.number) and not _is_public_text(what.text, has_succeeded=what.ok)
    return isinstance(what, CommandBegun)


def without_private_lines(events: Sequence[Event]) -> Iterator[Event]:
    """Yield events for guests. A command keeps its text only if its public answer is among them."""
    answers = (event.what for event in events if isinstance(event.what, CommandGiven))
    public = {
        CommandBegun(given.number, given.text)
        for given in answers
        if not quotes_private_line(given)
    }
    for event in events:
        match event.what:
            case CommandBegun() as begun if begun not in public:
                yield replace(event, what=replace(begun, text=WITHHELD))
            case CommandGiven() as given if quotes_private_line(given):
                yield replace(event, what=replace(given, text=WITHHELD, answer=WITHHELD))
            case _:
                yield event


@lru_cache(maxsize=_CACHED_TEXTS)  # each drawing of the event list asks again
def _is_public_text(text: str, *, has_succeeded: bool) -> bool:
    return is_public(try_parse(text), has_succeeded=has_succeeded)
