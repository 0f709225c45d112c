"""A paste ends, and the keys work again, even if its end marker is lost or late."""

import pytest
from textual import _time
from textual.events import Key, Paste

from raftviz.tui.output.paste import PASTE_PAUSE, PasteParser

START, END = "\x1b[200~", "\x1b[201~"
CTRL_C, KITTY_CTRL_C = "\x03", "\x1b[99;5u"
MOUSE_MOVE = "\x1b[<35;10;10M"
SHORT, LONG = PASTE_PAUSE / 2, PASTE_PAUSE * 2


@pytest.fixture
def parse(monkeypatch):
    """Return a function that parses input and pauses into keys, and pastes in quotes."""
    now = 0.0
    monkeypatch.setattr(_time, "get_time", lambda: now)

    def parse(*inputs):
        nonlocal now
        parser = PasteParser()
        events = []
        for given in inputs:
            if isinstance(given, str):
                events += parser.feed(given)
            else:
                now += given
            events += parser.tick()
        return [
            event.key if isinstance(event, Key) else f"'{event.text}'"
            for event in events
            if isinstance(event, Key | Paste)
        ]

    return parse


@pytest.mark.parametrize(
    ("inputs", "expected"),
    [
        ((f"a{START}put{END}b{START}get{END}",), ["a", "'put'", "b", "'get'"]),
        ((f"{START}put", LONG, "k"), ["'put'", "k"]),
        ((f"{START}p", SHORT, "u", SHORT, "t", SHORT, END), ["'put'"]),
        ((f"{START}put\x1b[", SHORT, "201~k"), ["'put'", "k"]),
        ((f"{START}put\x1b[", LONG, "201~k"), ["'put'", "k"]),
        ((f"{START}put", LONG, END, "k"), ["'put'", "k"]),
        ((f"{START}put\r", LONG, f"kill{END}k"), ["'put\r'", "'kill'", "k"]),
        ((f"{START}put", LONG, f"k{START}get{END}"), ["'put'", "k", "'get'"]),
        ((f"{START}put", LONG, "quick ", SHORT, f"x{END}"), ["'put'", "'quick x'"]),
        ((f"{START}put", CTRL_C), ["'put'", "ctrl+c"]),
        ((f"{START}put", KITTY_CTRL_C), ["'put'", "ctrl+c"]),
        ((f"{START}put", MOUSE_MOVE, "k"), ["'put'", "k"]),
        ((f"{START}a{CTRL_C}\x00b{END}",), [f"'a{CTRL_C}b'"]),
    ],
)
def test_a_paste_ends_and_later_keys_are_keys(parse, inputs, expected):
    assert parse(*inputs) == expected


def test_a_paste_may_be_split_anywhere(parse):
    text = f"a{START}put{END}b"
    for split in range(1, len(text)):
        assert parse(text[:split], text[split:]) == ["a", "'put'", "b"]
