"""The keys and commands from which the random user draws, read from the product's own tables."""

import importlib
import inspect
import pkgutil
import string
from functools import cache

from textual._ansi_sequences import ANSI_SEQUENCES_KEYS
from textual.binding import Binding
from textual.dom import DOMNode

from raftviz.commands.language import TABLE
from raftviz.tui import screens
from raftviz.tui.explorer import Explorer
from raftviz.viewer.keys import KEYS, LESSON_KEYS, PROGRAM_KEYS, PROMPTING, by_topic, key_name

ESCAPE = "\x1b[27u"
"""Esc in kitty's keyboard protocol. A bare escape character would merge with the next key."""
ENTER = "\r"
KITTY_KEYS = {
    "alt+backspace": "\x1b[127;3u",
    "ctrl+backspace": "\x1b[127;5u",
    "super+backspace": "\x1b[127;9u",
    "ctrl+shift+a": "\x1b[97;6u",
}
"""The keys of a text field that only that protocol can send."""
LINE_KEYS = ("command", "put", "get", "find", "palette")
INTERRUPTS = {"ctrl+c", "super+c", "ctrl+q"}
"""The keys that are not drawn, because they end the session."""
COMMANDS = tuple(spec for spec in TABLE if spec.name not in ("share", "quit"))


@cache
def _sequences():
    """Return what a terminal sends for each of Textual's names of a key."""
    sequences = {}
    for sequence, keys in ANSI_SEQUENCES_KEYS.items():
        if isinstance(keys, tuple) and len(keys) == 1:
            sequences.setdefault(keys[0].value, sequence)
    for character in string.ascii_letters + string.digits + string.punctuation:
        sequences[key_name(character)] = character
    return sequences | KITTY_KEYS | {"escape": ESCAPE, "enter": ENTER}


def _sent_for(names):
    return [_sequences()[name] for name in sorted(set(names) - INTERRUPTS)]


def _of_shortcuts(shortcuts):
    return _sent_for(name for shortcut in shortcuts for name in shortcut.keys)


def _bound_in(node):
    return [binding.key for binding in Binding.make_bindings(node.BINDINGS)]


def _dialog_keys():
    """Return the keys that any class in the package of the dialogs binds."""
    names = []
    for found in pkgutil.walk_packages(screens.__path__, f"{screens.__name__}."):
        module = importlib.import_module(found.name)
        for _, node in inspect.getmembers(module, inspect.isclass):
            if issubclass(node, DOMNode) and node.__module__ == found.name:
                names += _bound_in(node)
    return _sent_for(names)


@cache
def key_groups():
    """Return what the terminal sends for the keys of each topic, of the dialogs, and for all."""
    groups = {topic: _of_shortcuts(keys) for topic, keys in by_topic(KEYS).items()}
    answers = [binding.key for binding in Explorer.BINDINGS if binding.action.startswith("choose")]
    groups["lesson"] = [*_of_shortcuts(LESSON_KEYS), *answers]
    groups["programs"] = _of_shortcuts(PROGRAM_KEYS)
    groups["servers"] += list("123456789")
    groups["dialogs"] = _dialog_keys()
    groups["all"] = _sent_for(_bound_in(Explorer))
    return groups


@cache
def line_keys():
    """Return the keys after which further keys are text."""
    return _of_shortcuts(key for key in KEYS if key.name in LINE_KEYS)


@cache
def prompting_keys():
    """Return the keys that ask for a choice. The menus have most of the choices."""
    menus = _of_shortcuts(key for key in KEYS if key.name == "menu")
    others = _of_shortcuts(key for key in KEYS if key.name in PROMPTING)
    return others + menus * len(others)


def moving_keys():
    """Return the keys that move among choices, the usual ones several times."""
    return [_sequences()[name] for name in ("down", "down", "down", "up", "left", "2", "enter")]


def shortcut(name):
    """Return what the terminal sends for the shortcut with this name."""
    found = next(key for key in (*KEYS, *LESSON_KEYS) if key.name == name)
    return _sequences()[found.keys[0]]
