"""A terminal that draws ambiguous-width symbols in two cells gets ASCII mode."""

import sys

import pytest
from textual.events import CursorPosition

from raftviz.tui.explorer import Explorer
from raftviz.viewer.preferences.document import Preferences
from raftviz.viewer.preferences.store import MemoryStore
from tests.raftviz.tui.harness import NARROW, lab_of, promise, show, text_of
from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty
from tests.raftviz.tui.scenes import replication

WIDE_REPLY, NARROW_REPLY, ALT_F3 = (8, 1), (4, 1), (8, 0)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("reply", "saved", "flag", "is_ascii"),
    [
        (WIDE_REPLY, None, None, True),
        (NARROW_REPLY, None, None, False),
        (ALT_F3, None, None, False),
        (WIDE_REPLY, False, None, False),
        (WIDE_REPLY, None, False, False),
    ],
)
async def test_wide_symbols_select_ascii_unless_the_user_chose(reply, saved, flag, is_ascii):
    store = MemoryStore("" if saved is None else "ascii = false")
    lab = promise(lab_of(replication()))
    app = Explorer(lab, preferences=store, overrides=Preferences(ascii=flag), now=lambda: 0.0)
    async with app.run_test(size=NARROW) as pilot:
        app.post_message(CursorPosition(*reply))
        await show(pilot)
        assert text_of(pilot).isascii() == is_ascii
    assert store.load()[0].ascii is saved


@pytest.mark.thorough
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no pseudo-terminals")
@pytest.mark.parametrize(("reply", "leader"), [("\x1b[2;9R", "* leader"), ("", "★ leader")])
def test_keys_around_the_reply_arrive_and_a_silent_terminal_works(reply, leader):
    with explorer_on_pty() as terminal:
        terminal.read_until("\x1b[6n")
        terminal.type(f":find be{reply}fore")
        terminal.read_until("find before")
        terminal.read_until(leader)
