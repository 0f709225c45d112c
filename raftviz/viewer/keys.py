"""The table of keys, from which the bindings, the footer, the help and the palette are built.

A key that acts on the cluster runs a command that could also be typed after ``:``. The status line
shows that command, so pressing keys teaches the command language.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import TypeVar

from textual.keys import KEY_NAME_REPLACEMENTS

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.commands.availability import refused_verbs
from raftviz.commands.syntax.reader import format_rate
from raftviz.model.events import LabStarted
from raftviz.model.pace import HOP, waiting_rate
from raftviz.viewer.screen import ScreenState

T = TypeVar("T")

RATES = (0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0)
"""The rates through which the keys ``+`` and ``-`` step."""
RATE_TOLERANCE = 0.001
"""The relative difference within which two rates count as equal, so that a key always steps."""


def key_name(key: str) -> str:
    """Return Textual's name for a key, given its character or a name such as "Ctrl-P"."""
    if len(key) > 1:
        return key.lower().replace("-", "+")
    name = key if key.isalnum() else unicodedata.name(key, key).lower()
    name = name.replace(" ", "_").replace("-", "_")
    return KEY_NAME_REPLACEMENTS.get(name, name)


@value
class Key:
    """A shortcut. ``shown`` is the name of its key for users.

    ``command`` returns the command to run, which may depend on the screen's state. A key without
    one acts on the screen itself and is dispatched by ``name``.
    """

    name: str
    shown: str
    label: str
    help: str
    command: Callable[[ScreenState], str | None] | None = None
    bound: tuple[str, ...] | None = None
    """Textual's names for its keys, unless it has just the one that ``shown`` names."""

    @property
    def keys(self) -> tuple[str, ...]:
        """Textual's names for its keys."""
        return (key_name(self.shown),) if self.bound is None else self.bound


@value
class Button:
    """An action that is available now. ``name`` is the name of its ``Key``."""

    name: str
    key: str
    label: str
    is_primary: bool = False
    """Whether the reader is expected to press this button now."""


STORY_KEYS = ("next", "back")
"""The names of the keys that move the story on and back, with or without a lesson."""
SLIDE_KEYS = {"freeze": "next", "read": "next", "newer": "next", "older": "back"}
"""The keys of any slide show, and what they do while a tour or a named scene is on its script."""
PROMPTING = ("lessons", "cut", "cut_one_way", "partition", "messages", "put", "get", "command")
"""The names of the shortcuts that run a lab command only after asking for further input."""
REPEATING = (
    *("next", "back", "step", "event", "before", "mark_before", "slower", "faster"),
    *("older", "newer", "up", "down", "earlier", "later"),
    *("select", "tab", "layout", "theme", "listing"),
)
"""The names of the keys that go one further each time. A double click presses others once."""

_ON_A_SERVER = ("kill", "restart", "pause", "timeout", "isolate", "cut", "cut_one_way")
"""The names of the keys that act on the selected server."""
_VERBS = {
    "slower": "rate",
    "faster": "rate",
    "auto": "rate",
    "without": "fork",
    "lessons": "lesson",
}
"""The verb that a key needs, where that is not the key's name."""
_IN_REAL_TIME = {
    "next": "in the past: play to the next stop; also Page Down",
    "step": "in the past: go to the next notable event",
    "event": "in the past: go to the next mark",
    "messages": "show the fields of messages; deliver, drop, copy or release held ones",
}
"""The help for the keys of frozen time that remain useful in a lab that cannot freeze."""
_WITH_OWN_MACHINE = {
    "put": ("propose", "propose a command to your state machine"),
    "get": ("query", "query your state machine"),
}
"""The verb and the help of the keys for requests, in a lab without the key-value store."""


def request_label(name: str | None, lab: LabStarted) -> str | None:
    """Return "propose" or "query" if that is what the key with this name does in a lab."""
    if lab.supports.key_value or name not in _WITH_OWN_MACHINE:
        return None
    verb, _ = _WITH_OWN_MACHINE[name]
    return verb


def asks_for_target(name: str, state: ScreenState) -> bool:
    """Return whether the key with this name needs a server that the user has yet to choose."""
    has_chosen = state.selection.chosen in state.view.servers
    return state.lesson.leaves_targets_open and name in _ON_A_SERVER and not has_chosen


def kills_leader(state: ScreenState) -> bool:
    """Return whether the key for kill means whichever server leads, as the invitation says.

    Between two leaders, the key acts on the selected server, as it does without the invitation.
    """
    is_between_leaders = state.live.view.leader is None and state.live.last_leader is not None
    return state.invitation.is_shown and state.selection.chosen is None and not is_between_leaders


def target_of(name: str, state: ScreenState) -> ServerId | None:
    """Return the server on which the key with this name would act at once, if there is one."""
    if asks_for_target(name, state):
        return None
    match name:
        case "kill" if kills_leader(state):
            return state.live.view.leader
        case "restart":
            return state.to_restart
        case "kill" | "pause" | "isolate" | "timeout":
            return state.selected
    return None


def label_with_target(name: str, state: ScreenState) -> str | None:
    """Return a label such as "kill S2" or "kill …", if the key would act on a server."""
    if asks_for_target(name, state):
        return f"{KEYS_BY_NAME[name].label} …"
    target = target_of(name, state)
    if target is None or target not in state.view.servers:
        return None
    resumes = name == "pause" and state.view.servers[target].process.paused
    verb = "resume" if resumes else KEYS_BY_NAME[name].label
    return f"{verb} {state.lesson.example.name(target)}"


def request_verb(name: str, lab: LabStarted) -> str:
    """Return the verb with which the key "put" or "get" opens the command line."""
    return request_label(name, lab) or name


def offered(*, lesson: bool, watching: bool, lab: LabStarted | None = None) -> tuple[Key, ...]:
    """Return the keys that have an effect. A viewer that only watches cannot run commands."""
    keys = KEYS if lab is None else tuple(_accepted_by(lab))
    if lesson:  # "m" shows a hint in a lesson
        keys = tuple(replace(key, shown="M") if key.name == "messages" else key for key in keys)
        keys = (*LESSON_KEYS, *(key for key in keys if key.name not in STORY_KEYS))
    if watching:
        keys = tuple(key for key in keys if key.command is None and key.name not in PROMPTING)
    return keys


def slide_keys(state: ScreenState) -> tuple[str, ...]:
    """Return the names of the ``SLIDE_KEYS`` that stand for next or back now."""
    if not state.lesson.is_on_script or state.is_rewound or state.ending.reason is not None:
        return ()
    return ("older",) if state.lesson.is_at_end else tuple(SLIDE_KEYS)


def with_slide_keys(keys: Iterable[Key], state: ScreenState) -> tuple[Key, ...]:
    """Return the keys as they act now: next and back name the slide keys, which are left out."""
    names = slide_keys(state)
    result = []
    for key in keys:
        aliases = [KEYS_BY_NAME[name].shown for name in names if SLIDE_KEYS[name] == key.name]
        if aliases:
            result.append(replace(key, help=", ".join([key.help, *aliases])))
        elif key.name not in names:
            result.append(key)
    return tuple(result)


def _accepted_by(lab: LabStarted) -> Iterator[Key]:
    """Yield the keys that work in a lab, with the help that applies there.

    A lab that supports ``prints`` runs the user's own code, and has extra keys.
    """
    refused = refused_verbs(lab.supports)
    keys = (*KEYS, *PROGRAM_KEYS) if lab.supports.prints else KEYS
    for key in keys:
        if not lab.supports.time_control and key.name in _IN_REAL_TIME:
            yield replace(key, help=_IN_REAL_TIME[key.name])
        elif key.name in _WITH_OWN_MACHINE and not lab.supports.key_value:
            verb, help_text = _WITH_OWN_MACHINE[key.name]
            yield replace(key, label=verb, help=help_text)
        elif key.name == "why" and not lab.supports.raft_messages:
            yield replace(key, help="go from a violation to the delivery at which its state arose")
        elif key.name == "why" and not lab.supports.key_value:
            yield replace(key, help="explain a stall, a problem of your machine, or a decision")
        elif _VERBS.get(key.name, key.name) not in refused:
            yield key


_TOPICS = {
    "general": "next back help glossary lessons command palette leave read copy suspend quit",
    "lesson": "answer hint steps scenes again",
    "servers": "select menu leader kill restart pause timeout",
    "network": "partition cut cut_one_way isolate heal",
    "clients": "put get",
    "time": "freeze step event messages slower faster auto",
    "runs": "undo replay before mark_before fork without",
    "panels": "stderr listing why diagram find noise tab older newer up down earlier later",
    "screen": "layout enlarge theme light picture",
}


def by_topic(keys: Iterable[Key]) -> dict[str, list[Key]]:
    """Group keys for the help screen and the command palette. Empty topics are omitted."""
    named = {key.name: key for key in keys}
    groups = {}
    for topic, names in _TOPICS.items():
        group = [named[name] for name in names.split() if name in named]
        if group:
            groups[topic] = group
    return groups


def next_in_cycle(current: T | None, choices: Sequence[T]) -> T:
    """Return the choice after ``current``, or the first if ``current`` is not among them."""
    if current is None or current not in choices:
        return choices[0]
    following = choices.index(current) + 1
    return choices[following % len(choices)]


def _selected(verb: str) -> Callable[[ScreenState], str | None]:
    """Return a key's ``command`` that applies ``verb`` to the selected server, if there is one."""
    return lambda state: f"{verb} {state.selected}" if state.selected else None


def _restart(state: ScreenState) -> str | None:
    return f"restart {state.to_restart}" if state.to_restart else None


def _pause(state: ScreenState) -> str | None:
    server = state.selected_server
    if server is None:
        return None
    return f"{'resume' if server.process.paused else 'pause'} {server.id}"


def _freeze(state: ScreenState) -> str:
    return "thaw" if state.view.clock.rate == 0 else "freeze"


def _faster(state: ScreenState) -> str:
    """Return the command for the next higher rate.

    The automatic rate counts as the rate at which it runs while no message is in flight.
    """
    clock = state.view.clock
    current = waiting_rate(state.view.settings) if clock.auto_rate else clock.rate
    higher = [rate for rate in RATES if rate > current * (1 + RATE_TOLERANCE)]
    return f"rate {format_rate(min(higher, default=RATES[-1]))}"


def _slower(state: ScreenState) -> str:
    """Return the command for the next lower rate.

    The automatic rate counts as the rate at which it shows a message, if messages take any time.
    """
    settings = state.view.settings
    if not state.view.clock.auto_rate:
        current = state.view.clock.rate
    elif settings.delay:
        current = settings.delay / HOP
    else:
        current = waiting_rate(settings)
    lower = [rate for rate in RATES if rate < current * (1 - RATE_TOLERANCE)]
    return f"rate {format_rate(max(lower, default=RATES[0]))}"


KEYS: tuple[Key, ...] = (
    Key("select", "1-9", "select", "select a server; or click on it", bound=()),
    Key("menu", "&", "menu", "open the menus of the servers, links, network and active faults"),
    Key("leader", "0", "leader", "select the leader, and follow it across elections"),
    Key("kill", "k", "kill", "kill the selected server", _selected("kill")),
    Key("restart", "r", "restart", "restart the selected server", _restart),
    Key("pause", "p", "pause", "pause or resume the selected server", _pause),
    Key(
        "partition",
        "%",
        "partition",
        "preview or edit a partition: digits move servers, Enter applies",
    ),
    Key("cut", "x", "cut", "cut the link from the selected server to the one you select next"),
    Key("cut_one_way", "X", "one way", "like x, but cut only the outgoing direction"),
    Key("isolate", "i", "isolate", "cut all links of the selected server", _selected("isolate")),
    Key("heal", "h", "heal", "heal every link", lambda _: "heal all"),
    Key(
        "timeout",
        "t",
        "time out",
        "make the selected server start an election",
        _selected("timeout"),
    ),
    Key(
        "next",
        "n",
        "next",
        "play to the next important event and stop; again: at once; also Page Down",
        bound=("n", "pagedown"),
    ),
    Key("back", "N", "back", "go back one stop; also Page Up", bound=("N", "pageup")),
    Key("freeze", "Space", "freeze", "freeze time, or resume it", _freeze),
    Key("step", ".", "step", "freeze, and advance to the next message or timer", lambda _: "step"),
    Key(
        "event",
        ">",
        "event",
        "freeze, and advance to the next event, such as a vote; in the past: to the next mark",
        lambda _: "step event",
    ),
    Key(
        "messages",
        "m",
        "messages",
        "show the fields of messages; while frozen: deliver, drop, copy or hold them",
        bound=("m", "M"),
    ),
    Key(
        "undo",
        "Ctrl-U",
        "undo",
        "return to just before the last fault, repair or write",
        lambda _: "undo",
    ),
    Key("replay", "Backspace", "replay", "show the last election or commit again, slowly"),
    Key("before", ",", "past", "go back to the previous notable event"),
    Key(
        "mark_before",
        "<",
        "previous mark",
        "go back to the previous mark, an election or a fault; > goes to the next",
    ),
    Key("fork", "f", "fork here", "in the past: fork the run from here"),
    Key(
        "without",
        "F",
        "without it",
        "in the past: replay the run without the last command before here",
    ),
    Key("slower", "-", "slower", "slow time down", _slower),
    Key("faster", "+", "faster", "speed time up", _faster, bound=("plus", "equals_sign")),
    Key("auto", "@", "auto rate", "let time follow the action again", lambda _: "rate auto"),
    Key("put", "w", "write", "write: Enter sends the next value; or type a key and a value"),
    Key("get", "g", "read", "read: Enter reads the latest key; or type a key"),
    Key("command", ":", "command", "type any command"),
    Key(
        "palette",
        "Ctrl-P",
        "palette",
        "search keys, commands and Raft topics; also #",
        bound=("ctrl+p", "number_sign"),
    ),
    Key("find", "/", "find", "filter the events by the words you type"),
    Key("lessons", "L", "lessons", "open a lesson or a walkthrough"),
    Key("tab", "Tab", "panel", "switch panels when they do not all fit"),
    Key("layout", "u", "layout", "switch to the next layout"),
    Key("enlarge", "z", "enlarge", "enlarge a panel, or restore the layout"),
    Key("older", "Left", "older", "scroll to older log entries"),
    Key("newer", "Right", "newer", "scroll to newer log entries"),
    Key("up", "Up", "up", "scroll up in the lesson or the events"),
    Key("down", "Down", "down", "scroll down"),
    Key("earlier", "[", "earlier", "scroll to earlier events"),
    Key("later", "]", "later", "scroll to later events"),
    Key("why", "y", "why", "explain a stall, or a decision by its rule and inputs"),
    Key(
        "diagram",
        "o",
        "when",
        "show the messages over time; select one to see its causes and effects",
    ),
    Key("noise", "v", "every message", "show or hide routine messages"),
    Key("light", "l", "light", "switch between the light and the dark theme"),
    Key("theme", "*", "theme", "switch to the next theme"),
    Key(
        "picture",
        "P",
        "screenshot",
        "save a screenshot as SVG and PNG",
    ),
    Key(
        "leave",
        "Esc",
        "leave",
        "close the command line, a panel or the invitation; cancel a cut, a preview or a fork; "
        "leave the past; deselect the server",
        bound=("escape",),
    ),
    Key(
        "read",
        "Enter",
        "read",
        "show a truncated status line in full, or else open the selected server's menu",
    ),
    Key(
        "copy",
        "Ctrl-C",
        "copy",
        "copy the text selected with the mouse; without a selection, quit",
        bound=("ctrl+c", "super+c"),
    ),
    Key("suspend", "Ctrl-Z", "suspend", "suspend to the shell; fg resumes"),
    Key("glossary", ";", "glossary", "look up a term of the Raft paper"),
    Key("help", "?", "help", "this help"),
    Key("quit", "q", "quit", "quit; stops the servers if this explorer started them"),
)

PROGRAM_KEYS: tuple[Key, ...] = (
    Key("stderr", "!", "stderr", "fill the screen with what the selected server printed"),
    Key(
        "listing",
        "|",
        "filter",
        "list the events of the selected server only, or no printed lines, or everything",
    ),
)
"""The keys that apply only in a lab of Maelstrom programs."""

LESSON_KEYS: tuple[Key, ...] = (
    Key("back", "N", "back", "previous page or step; also Page Up", bound=("N", "pageup")),
    Key(
        "next",
        "n",
        "next",
        "next page, or show the experiment; also Page Down",
        bound=("n", "pagedown"),
    ),
    Key("hint", "m", "hint", "show the next hint; in a walkthrough, play one command"),
    Key("steps", "j", "jump", "jump to any step; in a walkthrough, finish a scene at once"),
    Key("scenes", "J", "scenes", "list the scenes of a walkthrough, and go to one"),
    Key("again", "s", "reset", "reset this step; if the lab has ended, start a new one"),
    Key("answer", "a-e", "answer", "answer a question; or click on the answer", bound=()),
)
"""The keys of a lesson or a walkthrough. They replace those of the same name in ``KEYS``."""

KEYS_BY_NAME = {key.name: key for key in (*LESSON_KEYS, *KEYS, *PROGRAM_KEYS)}
