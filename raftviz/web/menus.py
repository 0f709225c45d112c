"""The page's buttons and menus, built from the table of keys and the table of menus.

``page/menu.js`` shows the open menu.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from raft.core.events import Role
from raftviz.commands.language import parse
from raftviz.menus.acceptance import is_forbidden
from raftviz.menus.drafts import Draft, continuations, draft_of, open_verbs
from raftviz.menus.message_fields import fields_of
from raftviz.menus.proposals import proposals
from raftviz.menus.table import (
    Item,
    OfCluster,
    OfMessage,
    OfServer,
    Topic,
    menu_of,
    notes_of,
    obstacle_of,
    tab_of,
)
from raftviz.model.active_faults.links import network_faults
from raftviz.model.screen_parts import Staging
from raftviz.model.server_view import ServerView
from raftviz.picture.cells.canvas import Canvas
from raftviz.tui.actions.gestures import Gestures
from raftviz.tui.widgets.server import ServerPanel
from raftviz.viewer.keys import (
    KEYS_BY_NAME,
    Key,
    asks_for_target,
    by_topic,
    label_with_target,
    offered,
    target_of,
)
from raftviz.viewer.screen import ScreenState

if TYPE_CHECKING:
    from raftviz.lesson import LessonRun

ALL_KEYS = "actions"
"""The name of the menu that has a button for each key."""
ALL_MOVES = "moves"
"""The name of the menu that leads to each move that the lab and a challenge allow."""
STEPS = "steps"
"""The name of the menu that lists a lesson's steps, and of the key that it stands for."""
REQUESTS = ("put", "get")
"""The keys whose buttons open a menu of proposed requests, which has the key's name."""
WITHOUT_BUTTON = (
    *("select", "menu", "answer", "read", "palette", "find", "copy", "suspend", "quit"),
    *("up", "down", "earlier", "later", "next", "back", "steps", "lessons"),
)
"""The keys that need a keyboard, or for which the page has another control."""
STATE_SIZE = 44, 40
"""The columns and the most rows of a server's state. The columns fit a phone."""


class Control(NamedTuple):
    """A button. ``action`` is "edit" for the command field, or one of ``Controls.act``."""

    label: str
    action: str
    argument: str
    is_primary: bool = False
    is_enabled: bool = True


MORE = Control("more …", "open", ALL_KEYS)
MOVES = Control("moves …", "open", ALL_MOVES)


class _Row(NamedTuple):
    """A button of a menu, and the command and the key that do the same."""

    control: Control
    command: str = ""
    keycap: str = ""


def key_control(name: str, label: str) -> Control:
    """Return the button that stands for the key with this name."""
    if name == "menu":
        return MORE
    if name == "command":
        return Control(f"{label} …", "edit", "")
    if name in REQUESTS:
        return Control(f"{label} …", "open", name)
    return Control(label, "press", name)


def completion_control(label: str, beginning: str) -> Control:
    """Return a button that asks for the rest of a command: by menus, or else in the field.

    A request gets the field, because its key and value may be any text.
    """
    if draft_of(beginning) is None or beginning.strip() in REQUESTS:
        return Control(label, "edit", beginning)
    return Control(label, "open", beginning.strip())


def label_of(key: Key, state: ScreenState) -> str:
    """Return what a key would do now."""
    return "resume" if key.name == "freeze" and state.view.clock.rate == 0 else key.label


def button_of(key: Key, state: ScreenState) -> Control:
    """Return a key's button, which names the server that it would act on."""
    label = label_with_target(key.name, state) or label_of(key, state)
    return disable_if_futile(key_control(key.name, label), state)


def disable_if_futile(control: Control, state: ScreenState) -> Control:
    """Disable a key's button while it cannot act. Removing it would move the others."""
    if control.action not in ("press", "open"):
        return control
    if _can_act(control.argument, state) and not is_forbidden(control.argument, state):
        return control
    return control._replace(label=KEYS_BY_NAME[control.argument].label, is_enabled=False)


def _can_act(name: str, state: ScreenState) -> bool:
    """Return whether the key with this name has anything to act on."""
    if asks_for_target(name, state):
        return True
    match name:
        case "heal":  # a disabled button would give away that a lesson hides no fault
            return state.shown.conceals or any(network_faults(state.view))
        case "undo":
            return state.live.may_have_changes
        case "fork":
            return state.is_in_past or bool(state.lab.recorded)
        case "kill" | "pause" | "timeout" | "restart" | "isolate":
            target = target_of(name, state)
            server = None if target is None else state.view.servers.get(target)
            return server is not None and _can_act_on(server, name)
    return True


def _can_act_on(server: ServerView, name: str) -> bool:
    match name:
        case "kill" | "pause":
            return server.process.alive
        case "timeout":
            return server.process.is_running and server.role is not Role.LEADER
        case "restart":
            return not server.process.alive
    return True


class Menus:
    """Keeps track of the open menu, and describes what it offers now."""

    def __init__(self, state: ScreenState, gestures: Gestures) -> None:
        self._state = state
        self._gestures = gestures
        self.topic: Topic | Draft | str | None = None
        """The open menu, if any. A string is the name of a menu, or one of ``REQUESTS``."""
        self._server = ServerPanel(state, id="server")
        self._server.lists_entries = True

    @property
    def _tabs(self) -> dict[str, Topic | str]:
        clusters = {topic.value: topic for topic in OfCluster}
        servers = {f"S{server}": OfServer(server) for server in self._state.view.servers}
        return {ALL_KEYS: ALL_KEYS, ALL_MOVES: ALL_MOVES, **clusters, **servers}

    def open(self, name: str) -> None:
        """Open a tab, the proposals of a request or the first question of a move, by name."""
        self.topic = name if name in REQUESTS else self._tabs.get(name) or draft_of(name)

    def choose(self, label: str) -> None:
        """Take the open menu's item with this label, unless it has ceased to apply."""
        if self.topic == ALL_MOVES:
            self.topic = draft_of(label) or self.topic
        elif isinstance(self.topic, Draft):
            self.topic = continuations(self.topic, self._state).get(label, self.topic)
        elif self.topic is not None and not isinstance(self.topic, str):
            self._choose_item(self.topic, label)

    def _choose_item(self, topic: Topic, label: str) -> None:
        items = {item.label: item for item in menu_of(topic, self._state).items}
        if (item := items.get(label)) is not None:
            self.topic = item.opens
            if item.opens is None:
                self._gestures.choose(item)

    def describe(self, *, in_lesson: bool) -> dict[str, object] | None:
        """Return the open menu's title, its tabs, its rows by heading, and a message's fields."""
        topic = self.topic
        if topic is None:
            return None
        if isinstance(topic, Draft):
            title = f"{topic} … {topic.question.text}"
            return {
                "title": title,
                "tabs": self._tab_row(ALL_MOVES),
                "groups": self._answers(topic),
            }
        tabs = self._tab_row(topic if isinstance(topic, str) else tab_of(topic))
        if topic == ALL_MOVES:
            return {"title": "choose a move", "tabs": tabs, "groups": {"": self._moves()}}
        if topic == ALL_KEYS:
            return {"title": "all actions", "tabs": tabs, "groups": self._keys(in_lesson=in_lesson)}
        if isinstance(topic, str):
            title = KEYS_BY_NAME[topic].label
            return {"title": title, "tabs": [], "groups": {"": self._requests(topic)}}
        title, items = menu_of(topic, self._state)
        groups = {"": list(map(_item_row, items))}
        if isinstance(topic, OfMessage):
            relabel = self._state.lesson.example.relabel
            fields = [list(map(relabel, field)) for field in fields_of(topic.flight.message)]
            return {"title": relabel(title), "tabs": [], "groups": groups, "fields": fields}
        return {"title": title, "tabs": tabs, "groups": groups}

    def _tab_row(self, current: Topic | str) -> list[Control]:
        return [Control(name, "open", name, tab == current) for name, tab in self._tabs.items()]

    def notes(self) -> list[str]:
        """Return the text that goes with the open menu. It changes more often than the buttons."""
        if self.topic == ALL_MOVES or isinstance(self.topic, Draft):
            return notes_of(OfCluster.ALL, self._state)
        if self.topic is None or isinstance(self.topic, str):
            return []
        if isinstance(self.topic, OfMessage):  # its fields are a table
            obstacle = obstacle_of(self.topic, self._state)
            return [obstacle] if obstacle else []
        return notes_of(self.topic, self._state)

    def server_state(self) -> str:
        """Return the state of the server whose menu is open; empty for any other menu."""
        if not isinstance(self.topic, OfServer):
            return ""
        canvas = Canvas(*STATE_SIZE, self._state.palette.text)
        self._server.pinned = self.topic.server
        self._server.draw(canvas)
        lines = (canvas.read(y, 1, canvas.width).rstrip() for y in range(canvas.height))
        return "\n".join(filter(None, lines))

    def _keys(self, *, in_lesson: bool) -> dict[str, list[_Row]]:
        state = self._state
        keys = offered(lesson=in_lesson, watching=state.lab.watching, lab=state.view.settings)
        has_scenes = state.lesson.staging is Staging.SCENES
        left_out = WITHOUT_BUTTON if has_scenes else (*WITHOUT_BUTTON, "scenes")
        groups = by_topic(key for key in keys if key.name not in left_out)
        return {
            heading: [_Row(button_of(key, state), keycap=key.shown) for key in group]
            for heading, group in groups.items()
        }

    def _requests(self, verb: str) -> list[_Row]:
        rows = [
            _Row(Control(remark, "run", command, is_default), command)
            for command, remark, is_default in proposals(verb, self._state)
        ]
        return [*rows, _typing_row(verb)]

    def _moves(self) -> list[_Row]:
        """Return a row for each command that a challenge spells out, and for each other move."""
        state = self._state
        allowed = state.lesson.allowed_moves
        whole = [] if allowed is None or state.is_read_only else map(str, allowed.whole_commands)
        rows = [_Row(Control(command, "run", command)) for command in whole]
        return [*map(_verb_row, open_verbs(state)), *rows]

    def _answers(self, draft: Draft) -> dict[str, list[_Row]]:
        rows = []
        for label, longer in continuations(draft, self._state).items():
            if longer.is_whole:
                command = str(parse(str(longer)))
                rows.append(_Row(Control(label, "run", command), command))
            else:
                rows.append(_Row(Control(f"{label} …", "choose", label)))
        return {"": [*rows, _typing_row(str(draft))]}


def _typing_row(beginning: str) -> _Row:
    return _Row(Control("type another …", "edit", f"{beginning} "))


def _verb_row(verb: str) -> _Row:
    """Return the row that leads to a partition's preview, to a move's questions or to the field."""
    label = f"{verb} …"
    if verb == "partition":
        return _Row(Control(label, "press", verb))
    if draft_of(verb) is None:
        return _Row(Control(label, "edit", f"{verb} "))
    return _Row(Control(label, "choose", verb))


def steps_menu(run: LessonRun, shown: int) -> dict[str, object]:
    """Describe the menu ``STEPS``, in which the step with the index ``shown`` stands out."""
    from raftviz.tui.screens.lessons import step_label, step_mark

    rows = []
    for index in range(len(run.lesson.steps)):
        label = f"{index + 1}. {step_label(run, index)} {step_mark(run, index)}".rstrip()
        rows.append(_Row(Control(label, "step", str(index), is_primary=index == shown)))
    return {"title": STEPS, "tabs": [], "groups": {"": rows}}


def _item_row(item: Item) -> _Row:
    """Return an item's button. The page's own menus replace the command line and the palette."""
    if item.key is not None and item.key in REQUESTS:
        return _Row(Control(item.label, "open", item.key), keycap=item.keycap)
    if item.key == "palette":
        return _Row(Control(item.label, "open", ALL_KEYS))
    return _Row(Control(item.label, "choose", item.label), ", ".join(item.commands), item.keycap)
