"""Under kitty's keyboard protocol, text arrives as plain text, and Esc as a sequence."""

import re
import sys

import pytest

from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty

DISAMBIGUATE = b"1"
"""The flag that leaves text alone. With "report all keys", a word would be one long sequence."""
ESCAPE = "\x1b[27u"
WORD = "ありがとうございました"


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no pseudo-terminals")
def test_the_explorer_requests_only_unambiguous_keys_and_a_long_word_arrives():
    with explorer_on_pty() as terminal:
        terminal.read_until("leader")
        assert re.findall(rb"\x1b\[>(\d+)u", terminal.seen) == [DISAMBIGUATE]
        terminal.type(f":abandoned{ESCAPE}:put k {WORD}\r")
        terminal.read_until(f": put k {WORD}")
