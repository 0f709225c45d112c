"""What each key does: one table, from which bindings, the bottom line and help are made.

A key that does something to the cluster gives a command of the one language, the same that
can be typed after ``:``; the screen shows it, so that pressing keys teaches the language.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from raft.core.value import value
from raftviz.commands.syntax.reader import format_rate
from raftviz.tui.state.screen import ScreenState

HELP_ONLY = 13
"""The rank of keys that only help tells of."""
RATES = (0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0)


@value
class Key:
    """A key: ``keys`` as Textual names them, ``shown`` as a person does.

    ``command`` returns the command that it stands for, which may depend on what is on the screen. A
    key without one does something to the screen itself, by its ``name``. Where the bottom line is
    short, keys with a high ``rank`` are left out first.
    """

    name: str
    keys: tuple[str, ...]
    shown: str
    label: str
    help: str
    rank: int
    command: Callable[[ScreenState], str | None] | None = None


GIVING = ("lessons", "cut", "cut_one_way", "messages", "put", "get", "command")
"""The keys that lead to a command, beside those that stand for one."""


def offered(*, lesson: bool, watching: bool) -> tuple[Key, ...]:
    """Return the keys that have an effect: a viewer that only watches cannot give commands."""
    keys = KEYS
    if lesson:  # there "m" gives a hint
        messages = next(key for key in KEYS if key.name == "messages")
        keys = tuple(replace(key, shown="M") if key is messages else key for key in keys)
        keys = (*LESSON_KEYS, *keys)
    if watching:
        keys = tuple(key for key in keys if key.command is None and key.name not in GIVING)
    return keys


def in_the_past(*, can_fork: bool) -> tuple[Key, ...]:
    """Return the keys that matter while the past is shown: nothing can be changed there."""
    labels = {"before": "earlier", "step": "later", "leave": "leave"}
    if can_fork:
        labels["fork"] = "begin here"
    by_name = {key.name: key for key in KEYS}
    return (
        *(replace(by_name[name], label=label, rank=0) for name, label in labels.items()),
        replace(by_name["mark_before"], label="mark before", rank=4),
        replace(by_name["event"], label="next mark", rank=4),
        *(by_name[name] for name in ("why", "diagram", "find", "tab", "help", "quit")),
    )


def _selected(verb: str) -> Callable[[ScreenState], str | None]:
    return lambda state: f"{verb} {state.selected}" if state.selected else None


def _pause(state: ScreenState) -> str | None:
    server = state.selected_server
    if server is None:
        return None
    return f"{'resume' if server.paused else 'pause'} {server.id}"


def _freeze(state: ScreenState) -> str:
    return "thaw" if state.view.clock.rate == 0 else "freeze"


def _faster(state: ScreenState) -> str:
    now = state.view.clock.rate
    return f"rate {format_rate(next((rate for rate in RATES if rate > now * 1.001), RATES[-1]))}"


def _slower(state: ScreenState) -> str:
    now = state.view.clock.rate
    slower = (rate for rate in reversed(RATES) if rate < now * 0.999)
    return f"rate {format_rate(next(slower, RATES[0]))}"


KEYS: tuple[Key, ...] = (
    Key("select", (), "1-9", "select", "select a server; a click does, too", 3),
    Key("leader", ("0",), "0", "leader", "select whoever leads, also after the next election", 12),
    Key("kill", ("k",), "k", "kill", "kill the selected server", 0, _selected("kill")),
    Key(
        "restart", ("r",), "r", "restart", "start it again on its own data", 0, _selected("restart")
    ),
    Key("pause", ("p",), "p", "pause", "stop it where it is, or let it go on", 2, _pause),
    Key("cut", ("x",), "x", "cut", "cut the link to the server named next, both ways", 1),
    Key("cut_one_way", ("X",), "X", "one way", "cut only what the selected server sends there", 11),
    Key("isolate", ("i",), "i", "isolate", "cut all its links", 5, _selected("isolate")),
    Key("heal", ("h",), "h", "heal", "heal every link", 1, lambda _: "heal all"),
    Key(
        "timeout", ("t",), "t", "time out", "let it start an election now", 5, _selected("timeout")
    ),
    Key("freeze", ("space",), "␣", "freeze", "freeze time, or let it go on", 0, _freeze),
    Key(
        "step",
        ("full_stop",),
        ".",
        "step",
        "while frozen: on to the next thing that is due",
        1,
        lambda _: "step",
    ),
    Key(
        "event",
        ("greater_than_sign",),
        ">",
        "event",
        "while frozen: on to the next event, such as a vote or a new entry; in the past: a mark on",
        9,
        lambda _: "step event",
    ),
    Key(
        "messages",
        ("m", "M"),
        "m",
        "messages",
        "while frozen: deliver, drop, copy or hold messages",
        5,
    ),
    Key("before", ("comma",), ",", "past", "see the last thing that mattered again", 3),
    Key(
        "mark_before",
        ("less_than_sign",),
        "<",
        "election before",
        "go back to the last mark, an election or a fault; > goes on to the next one",
        HELP_ONLY,
    ),
    Key("fork", ("f",), "f", "begin here", "begin again from the past that is shown", HELP_ONLY),
    Key(
        "without",
        ("F",),
        "F",
        "without it",
        "in the past: what if the last command up to there had not been given?",
        HELP_ONLY,
    ),
    Key("slower", ("minus",), "−", "slower", "slow time down", 2, _slower),
    Key("faster", ("plus", "equals_sign"), "+", "faster", "speed time up", 2, _faster),
    Key("put", ("w",), "w", "write", "write a key: type its name and its value", 1),
    Key("get", ("g",), "g", "read", "read a key: type its name", 7),
    Key("command", ("colon",), ":", "command", "type any command", 0),
    Key(
        "find",
        ("slash",),
        "/",
        "find",
        "find words in what happened: the rest disappears while you type",
        6,
    ),
    Key("lessons", ("L",), "L", "lessons", "open a lesson in this laboratory, or leave it", 9),
    Key("tab", ("tab",), "⇥", "panel", "switch panels where there is no room for all", 6),
    Key("older", ("left",), "←", "older", "look at older entries of the logs", HELP_ONLY),
    Key("newer", ("right",), "→", "newer", "look at newer entries of the logs", HELP_ONLY),
    Key("up", ("up",), "↑", "up", "scroll up: the lesson's text, or what happened", HELP_ONLY),
    Key("down", ("down",), "↓", "down", "scroll down", HELP_ONLY),
    Key(
        "earlier",
        ("left_square_bracket",),
        "[",
        "earlier",
        "look at what happened earlier",
        HELP_ONLY,
    ),
    Key("later", ("right_square_bracket",), "]", "later", "look at what happened later", HELP_ONLY),
    Key("why", ("y",), "y", "why", "why a server decided so: the rule, and what it ran on", 3),
    Key(
        "diagram",
        ("o",),
        "o",
        "when",
        "the messages over time: select one to see what led to it, and what came of it",
        3,
    ),
    Key("noise", ("v",), "v", "every message", "show every message in what happened, or not", 8),
    Key("light", ("l",), "l", "light", "light or dark", 10),
    Key(
        "picture",
        ("P",),
        "P",
        "picture",
        "save what is shown as a picture: SVG, and PNG with the extra png",
        HELP_ONLY,
    ),
    Key(
        "leave",
        ("escape",),
        "Esc",
        "leave",
        "leave the command line, give up a cut, or stop what f began",
        HELP_ONLY,
    ),
    Key("read", ("enter",), "⏎", "read", "read what is too long for the line above", HELP_ONLY),
    Key(
        "copy",
        ("ctrl+c", "super+c"),
        "Ctrl-C",
        "copy",
        "copy the text that was marked with the mouse; without any, leave",
        HELP_ONLY,
    ),
    Key("suspend", ("ctrl+z",), "Ctrl-Z", "suspend", "suspend to the shell; fg resumes", HELP_ONLY),
    Key("help", ("question_mark",), "?", "help", "this help", 0),
    Key("quit", ("q",), "q", "quit", "leave; the servers end with the one who started them", 0),
)

LESSON_KEYS: tuple[Key, ...] = (
    Key("back", ("N", "pageup"), "N", "back", "the step before; Page Up does, too", HELP_ONLY),
    Key(
        "next",
        ("n", "pagedown"),
        "n",
        "next",
        "the next page or step; Page Down does, too",
        HELP_ONLY,
    ),
    Key("hint", ("m",), "m", "hint", "a hint, and one more each time", HELP_ONLY),
    Key("steps", ("j",), "j", "jump", "the list of steps, to jump to any", 6),
    Key("again", ("s",), "s", "again", "set this step's scene up again", 0),
    Key("answer", (), "a b …", "answer", "answer a question; a click does, too", HELP_ONLY),
)
"""The bottom line leaves out those that stand below the lesson's text."""
