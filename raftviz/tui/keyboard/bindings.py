"""Turns the table of keys into Textual's bindings, whose actions are the explorer's methods."""

from __future__ import annotations

from textual.binding import Binding, BindingType

from raftviz.viewer.keys import KEYS, LESSON_KEYS, PROGRAM_KEYS

CHOICES = "abcde"
"""The keys that answer a lesson's question. No other shortcut may use them, in either case."""
TYPING_KEYS = ("enter", "tab", "escape")
"""The keys that submit, complete and close the command line."""
_PAGE_KEYS = {"pageup": 1, "pagedown": -1}


def bindings() -> list[BindingType]:
    """Return the bindings of all keys. Where a key has several, the first enabled one acts."""
    # Without priority, the command line would take these keys itself.
    typing = [Binding(key, f"type('{key}')", show=False, priority=True) for key in TYPING_KEYS]
    # Without priority, Textual would use Tab to move the focus.
    first = ("tab", "copy", "suspend")
    named = [
        Binding(",".join(key.keys), f"press('{key.name}')", show=False, priority=key.name in first)
        for key in (*LESSON_KEYS, *KEYS, *PROGRAM_KEYS)
        if key.keys
    ]
    servers = [Binding(str(n), f"point_at({n})", show=False) for n in range(1, 10)]
    choices = [Binding(key, f"choose({index})", show=False) for index, key in enumerate(CHOICES)]
    pages = [Binding(key, f"page({by})", show=False) for key, by in _PAGE_KEYS.items()]
    return [
        *typing,
        Binding("up", "pick(-1)", show=False, priority=True),
        Binding("down", "pick(1)", show=False, priority=True),
        *pages,  # before a lesson's use of the same keys
        *named,
        *servers,
        *choices,
        Binding("ctrl+c,ctrl+q", "press('quit')", show=False, priority=True),
    ]
