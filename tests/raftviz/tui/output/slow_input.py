"""Parses a terminal's input as if it arrived over a slow connection."""

from unittest.mock import patch

from textual import _parser, _time
from textual.events import Key

from raftviz.tui.output.paste import PasteParser

AT_ONCE, TYPING, SLOW, LOST = 0.001, 0.15, 0.9, 3.0
"""Seconds between two pieces of input."""


def keys_of(*pieces, pause=SLOW, parser_class=PasteParser):
    """Return the names of the keys in these pieces of input, each of which a pause follows."""
    now = 0.0
    events = []
    with (
        patch.object(_time, "get_time", lambda: now),
        patch.object(_parser, "get_time", lambda: now),
    ):
        parser = parser_class()
        for piece in pieces:
            events += parser.feed(piece)
            now += pause
            events += parser.tick()
    return [event.key for event in events if isinstance(event, Key)]
