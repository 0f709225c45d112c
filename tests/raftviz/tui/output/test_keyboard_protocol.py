"""Under kitty's keyboard protocol, text arrives as plain text, and Esc as a sequence.

The same terminal then loses the end of a paste, which must not swallow Ctrl-C.
"""

import re
import sys

import pytest

from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty
from tests.raftviz.tui.output.test_paste import CTRL_C, START
from tests.support.deadline import DEADLINE

DISAMBIGUATE = b"1"
"""The flag that leaves text alone. With "report all keys", a word would be one long sequence."""
ESCAPE = "\x1b[27u"
WORD = "ありがとうございました"


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no pseudo-terminals")
def test_a_long_word_arrives_and_so_does_ctrl_c_after_a_paste_without_an_end():
    with explorer_on_pty() as terminal:
        terminal.read_until("leader")
        assert re.findall(rb"\x1b\[>(\d+)u", terminal.seen) == [DISAMBIGUATE]
        terminal.type(f":abandoned{ESCAPE}:put k {WORD}\r")
        terminal.read_until(f": put k {WORD}")

        terminal.type(f"{START}put lost marker")
        terminal.read_until("put lost marker")
        terminal.type(CTRL_C)
        terminal.read_until("\x1b[?1049l")  # leaves the alternate screen
        assert terminal.process.wait(DEADLINE) == 0
