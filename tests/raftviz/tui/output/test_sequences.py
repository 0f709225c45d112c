"""Only keys act as keys, whatever else a terminal sends, and however slowly."""

import os

import pytest
from textual._ansi_sequences import ANSI_SEQUENCES_KEYS
from textual._xterm_parser import XTermParser
from textual.app import App

from raftviz.tui.output.page import PageDriver, PageTerminal
from raftviz.tui.output.sequences import SequenceParser
from raftviz.tui.output.terminal import _PromptParser
from tests.raftviz.tui.output.pseudo_terminal import python_on_pty
from tests.raftviz.tui.output.slow_input import AT_ONCE, LOST, TYPING, keys_of
from tests.support.deadline import DEADLINE

BRACKET = "left_square_bracket"
STRAY = {
    "mouse at NaN": "\x1b[<32;NaN;NaNM",
    "mouse at a fraction": "\x1b[<0;1.5;-Infinitym",
    "X10 mouse": "\x1b[M kq",
    "device attributes": "\x1b[?62;4;22c",
    "long device attributes": "\x1b[?64;1;2;6;9;15;16;17;18;21;22;28;29c",
    "secondary attributes": "\x1b[>41;390;0c",
    "status": "\x1b[0n",
    "mode": "\x1b[4;2$y",
    "window size": "\x1b[8;24;80t",
    "colour": "\x1b]11;rgb:1e1e/abab/cdcd\x1b\\",
    "clipboard": f"\x1b]52;c;{'a2ls' * 20}\x07",
    "version": "\x1bP>|kitty(0.37.0)\x1b\\",
    "graphics": "\x1b_Gi=31;OK\x1b\\",
    "key release": "\x1b[107;1:3u",
    "no code point": "\x1b[99999999999u",
    "unknown function key": "\x1b[49~",
    "unknown key of rxvt": "\x1b[2$",
    "unknown SS3 key": "\x1bO5P",
}
each_stray_sequence = pytest.mark.parametrize("sequence", STRAY.values(), ids=STRAY.keys())


@each_stray_sequence
def test_a_stray_sequence_is_ignored_and_its_neighbours_act(sequence):
    text = f"a{sequence}b{sequence}\x1b[B"
    assert keys_of(text) == ["a", "b", "down"]
    assert keys_of(*text, pause=AT_ONCE) == ["a", "b", "down"]


@each_stray_sequence
def test_the_late_rest_of_a_stray_sequence_is_ignored(sequence):
    for split in range(1, len(sequence)):
        start, rest = sequence[:split], sequence[split:]
        esc_or_alt_key = keys_of(start) if split <= len("\x1b[") else []
        assert keys_of(start, rest, "k") == [*esc_or_alt_key, "k"]


@pytest.mark.parametrize(
    ("pieces", "keys"),
    [
        (["\x1b", "[B", "\x1b", "[B"], ["escape", "down", "escape", "down"]),
        (["\x1b[", "A", "\x1b[", "C"], [BRACKET, "up", BRACKET, "right"]),
        (["\x1b", "[", "B", "b"], ["escape", BRACKET, "down", "b"]),
        (["\x1bO", "B"], ["alt+shift+o", "down"]),
        (["\x1b", "OB"], ["escape", "down"]),
        (["\x1bO", ":"], ["alt+shift+o", "colon"]),
        (["\x1b", "[1;5B", "\x1b", "[6~"], ["escape", "ctrl+down", "escape", "pagedown"]),
        (["\x1b[<35;1", "0;5M", "1"], ["1"]),
        (["\x1b", "B", "[", "b", "[", "3"], ["escape", "B", BRACKET, "b", BRACKET, "3"]),
    ],
)
def test_the_rest_of_a_split_escape_sequence_is_no_shortcut(pieces, keys):
    assert keys_of(*pieces) == keys


@pytest.mark.parametrize(
    "text", ["[:", "[3", "[m", "[N", "[M", "[<", "O2", "OF", "]1k", "X2", "Pk"]
)
def test_keys_that_are_typed_after_esc_stay_shortcuts(text):
    assert keys_of("\x1b", *text, pause=TYPING) == ["escape", *keys_of(text)]


def test_a_capital_long_after_a_bracket_is_a_shortcut():
    assert keys_of("\x1b[", "B", pause=LOST) == [BRACKET, "B"]


@pytest.mark.parametrize("start", ["\x1b[<35;1", "\x1b]11;rgb:", "\x1bP>|xt"])
@pytest.mark.parametrize("key", ["k", "\x03", "\x1b[B", "\x1b"])
def test_a_key_acts_after_a_sequence_whose_end_is_lost(start, key):
    assert keys_of(start, key, "h") == keys_of(key, "h")


def test_esc_and_alt_keys_mean_what_they_mean_to_textual():
    alt_keys = [f"\x1b{chr(code)}" for code in range(256)]
    for text in ("\x1b", "\x1b\x1b[A", "\x1b:kill 1\r", "\x1bX2", *alt_keys):
        assert keys_of(text, "k") == keys_of(text, "k", parser_class=XTermParser)


def test_every_key_that_textual_reads_correctly_arrives():
    for sequence, meaning in ANSI_SEQUENCES_KEYS.items():
        keys = keys_of(sequence, parser_class=XTermParser)
        is_bare_ctrl = sequence == "\x00"
        if not is_bare_ctrl and (isinstance(meaning, str) or tuple(keys) == meaning):
            assert keys_of(sequence) == keys


@pytest.mark.parametrize(
    ("coded", "traditional"),
    [
        ("\x1b[32u", " "),
        ("\x1b[32;2u", " "),
        ("\x1b[32;129u", " "),
        ("\x1b[58u", ":"),
        ("\x1b[110;2u", "N"),
        ("\x1b[127;2u", "\x7f"),
        ("\x1b[127;3u", "\x1b\x7f"),
        ("\x1b[127;5u", "\x1b\x7f"),
        ("\x1b[27;3;127~", "\x1b\x7f"),
        ("\x00\x03", "\x03"),
    ],
)
def test_a_key_means_the_same_in_each_encoding(coded, traditional):
    def meaning(text):
        return [(key.key, key.character) for key in SequenceParser().feed(text)]

    assert meaning(coded) == meaning(traditional) != []


def test_a_held_alt_key_is_not_the_plain_key():
    assert keys_of("\x1bk\x1bk") == ["alt+k", "alt+k"]


async def test_the_web_page_ignores_a_stray_sequence():
    events = []
    driver = PageDriver(PageTerminal(print, 80, 24), App())
    driver.process_message = events.append
    driver.feed(STRAY["mouse at NaN"] + "\x1b[B")
    assert [event.key for event in events] == ["down"]


def test_the_pager_ignores_stray_sequences():
    with python_on_pty("-m", "raftviz", "manual") as terminal:
        terminal.read_until("quit")
        terminal.type(f"/before{''.join(STRAY.values())}after")
        terminal.read_until("beforeafter")
        terminal.type("\x03q")
        terminal.read_until("\x1b[?1049l")  # leaves the alternate screen
        assert terminal.process.wait(DEADLINE) == 0


def test_esc_acts_at_the_tick_that_follows_its_input():
    terminal, keyboard = os.pipe()
    parser = _PromptParser(terminal, debug=False)
    assert [event.key for event in (*parser.feed("\x1b"), *parser.tick())] == ["escape"]
    os.close(terminal)
    os.close(keyboard)
