"""The state and the actions of the page's HTML controls, which ``page/controls.js`` shows.

The list of lessons, the search and a row of buttons are HTML on every device. In a lesson, and
always on a phone or an upright tablet, the terminal shows the picture alone, and the lesson, the
invitation and the menus are HTML too.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from string import ascii_uppercase
from typing import TYPE_CHECKING, Any

from raftviz.commands.language import TABLE, parse, try_parse
from raftviz.commands.screen import ScreenCommand
from raftviz.commands.syntax.reader import CommandError
from raftviz.lesson.curriculum.listing import sections
from raftviz.lesson.instructions import SERVER_KEY, beginning_of
from raftviz.lesson.library import TOUR
from raftviz.lesson.referee.moves import ANY, Pattern
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.menus.acceptance import is_forbidden
from raftviz.model.active_faults import active_faults
from raftviz.model.active_faults.links import network_faults
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.text.logs import log_table
from raftviz.tui.explorer import Explorer
from raftviz.viewer.invitation import offer_of
from raftviz.viewer.keys import KEYS, KEYS_BY_NAME, LESSON_KEYS, PROMPTING, offered
from raftviz.web.menus import (
    MORE,
    MOVES,
    STEPS,
    Control,
    Menus,
    button_of,
    completion_control,
    disable_if_futile,
    key_control,
    label_of,
    steps_menu,
)
from raftviz.web.quizzes import UnfinishedQuiz, random_seed, unfinished_quizzes

if TYPE_CHECKING:
    from raftviz.lesson import Outline
    from raftviz.presenter.navigator import LessonNavigator
    from raftviz.presenter.sheet import Block, LessonSheet
    from raftviz.web.hand_in import StoredHandIn
    from raftviz.web.search_dialog import SearchDialog

MAIN_KEYS = ("kill", "partition", "put", "heal")
"""The names of the keys whose buttons are in sight. The last button opens a menu of all keys."""
TIME_KEYS = ("step", "freeze")
FREE_KEYS = ("back", "next", *MAIN_KEYS, "restart", "undo", *TIME_KEYS)
"""The same without a lesson, whose text would need the room."""
PAST_KEYS = ("back", "next", "leave", "before", "step", "replay", "fork", "why")
"""The same in the past, where the cluster cannot be changed. Next and back keep their places."""
SPLIT_CONTROLS = (
    Control("apply the partition", "press", "read", is_primary=True),
    Control("cancel", "press", "leave"),
)
"""The only buttons during the preview of a partition."""
WATCH = Control("Watch", "press", "", is_enabled=False)
"""What keeps the place of the invitation's action while none is due."""
ONWARD = Control("Tour and lessons", "press", "lessons")
"""The invitation's action at its end."""
SYNTAX = {spec.name: (spec.syntax, spec.examples) for spec in TABLE}
"""What the command field shows for the command that is being typed."""
CODE = re.compile("`([^`]+)`")
INSTRUCTIONS = "task", "hint", "remark", "bad"
"""The kinds of block in which a character in backticks is a key, and not a value."""
NEWEST = 12
"""The number of log indexes in the table for screen readers."""


class Controls:
    """Connects the HTML controls to an explorer. ``show`` sends them a JSON object of changes."""

    def __init__(
        self, explorer: Explorer, progress: ProgressStore, show: Callable[[str], object]
    ) -> None:
        self._explorer, self._progress, self._show = explorer, progress, show
        self._state = explorer.state
        self._shown: dict[str, object] = {}
        self.menus = Menus(explorer.state, explorer.actions.gestures)
        self.homework: StoredHandIn | None = None
        """The hand-in that the page offers as a download."""
        self._download_notice = ""
        self._named_download = ""
        """The name of the download that ``_download_notice`` is about."""
        self._lesson_name = ""
        """The name of the lesson whose scene was last set."""

    def act(self, action: str, argument: str) -> None:
        """Handle a button: press a key, run a command, answer a question or open a dialog."""
        actions, lesson = self._explorer.actions, self._explorer.panels.lesson
        if action in ("press", "run", "enter", "step", "close"):
            self.menus.topic = None
        match action:
            case "open":
                self.menus.open(argument)
            case "choose":
                self.menus.choose(argument)
            case "press" if argument == "lessons" and not self._state.invitation.is_shown:
                self.list_lessons()
            case "press" if argument == "glossary":
                self._search.open()
            case "press" if argument == STEPS and self.navigator is not None:
                self.menus.topic = STEPS
            case "step" if self.navigator is not None:
                self.navigator.open_step(int(argument))
            case "press":
                actions.press(argument)
            case "run":
                self._run(actions.run, argument)
            case "enter":  # unlike a lesson's button, the field may change the screen's settings
                self._run(actions.commands.run_from_palette, argument)
            case "answer":
                self._choose(argument)
            case "dismiss":
                self._explorer.appearance.dismiss_invitation()
            case "list":
                self.list_lessons()
            case "search":
                self._search.search(argument)
            case "result":
                self._search.choose(argument)
            case "class":
                self._state.display.in_class = argument == "on"
                if lesson is not None and (name := lesson.position[0]):
                    actions.run(f"lesson {name}")  # class mode has a guide of its own
            case "download" if self.homework is not None:
                self._download(self.homework)
            case "quit":
                self._explorer.exit()

    @property
    def navigator(self) -> LessonNavigator | None:
        """The navigator of the open lesson, quiz or homework. A walkthrough has none."""
        lesson = self._explorer.panels.lesson
        if lesson is None:
            return None
        from raftviz.presenter.navigator import LessonNavigator

        return lesson if isinstance(lesson, LessonNavigator) else None

    def _download(self, homework: StoredHandIn) -> None:
        from raftviz.presenter.guides.homework import deliver, whereabouts

        (outcome,) = deliver(homework.answers) or whereabouts(homework.answers)
        self._state.prompt.notice = self._download_notice = outcome.text.replace("`", "")
        self._named_download = homework.download_name

    def _run(self, run: Callable[[str], None], command: str) -> None:
        """Run a command, or return it to the command field with advice."""
        try:
            run(command)
        except CommandError as error:
            self._state.prompt.notice = str(error)
            advice = {"text": command, "reason": error.reason, "nearest": error.nearest}
            self._show(json.dumps({"advice": advice}))

    def _choose(self, letter: str) -> None:
        """Take the choice that the reader has tapped, perhaps while Python was loading."""
        if (navigator := self.navigator) is not None:
            navigator.turn_to_prompt()
            navigator.point_at(ascii_uppercase.index(letter))

    @cached_property
    def _search(self) -> SearchDialog:
        from raftviz.web.search_dialog import SearchDialog

        return SearchDialog(self._explorer, self._show)

    def list_lessons(self, problem: str = "", suggestion: str | None = None) -> None:
        """Open the list of lessons, below the ``problem`` of a link and a link that works."""
        state = self._state
        listing = {
            "groups": self._groups(),
            "inClass": state.display.in_class,
            "problem": problem,
            "suggestion": suggestion,
            "isOpen": self._explorer.panels.lesson is not None,
            "needsNewLab": bool(
                problem
                or self.homework
                or state.ending.reason
                or state.lab.watching
                or state.lab.recorded
            ),
        }
        self._show(json.dumps({"list": listing}))

    def _groups(self) -> dict[str, list[dict[str, object]]]:
        """Return the rows of the list by heading. A row's link is ``query``, or ``?kind=name``."""
        from raftviz import scenarios

        unfinished = [] if self._state.display.in_class else self._unfinished_quiz_rows()
        groups = {"Unfinished quizzes": unfinished} if unfinished else {}
        groups |= {
            heading: [self._lesson_row(outline) for outline in outlines]
            for heading, outlines in sections().items()
        }
        groups["Walkthroughs"] = [
            {"kind": "play", "name": name, "title": scenarios.title(name)}
            for name in scenarios.names()
        ]
        seed = str(random_seed()) if unfinished else ""  # a link without one would continue a quiz
        return groups | {"Quiz": [{"kind": "quiz", "name": seed, "title": "Ten random questions"}]}

    def _unfinished_quiz_rows(self) -> list[dict[str, object]]:
        return [_quiz_row(quiz) for quiz in unfinished_quizzes(self._progress)]

    def _lesson_row(self, outline: Outline) -> dict[str, object]:
        return {
            "kind": "lesson",
            "name": outline.name,
            "title": outline.title,
            "minutes": outline.minutes,
            "place": outline.place,
            "mark": self._progress.load(outline.name).mark(outline.ids),
        }

    def confirm_quit(self) -> None:
        """Ask whether to quit. The action "quit" is the answer yes."""
        self._show(json.dumps({"quit": True}))

    def update(self) -> None:
        """Send what has changed since the last call. Call this after each frame."""
        text = self._state.palette.text
        colours = [colour.get_truecolor().hex for colour in (text.color, text.bgcolor) if colour]
        now: dict[str, object] = {"colours": colours, "homework": self._homework()}
        self._withdraw_outdated_notice()
        notice = self._state.prompt.notice
        now["notice"] = {"text": notice, "namesFile": notice == self._download_notice}
        now["syntax"] = SYNTAX
        now["theme"] = self._explorer.appearance.theme
        now["inClass"] = self._state.display.in_class
        lesson = self._explorer.panels.lesson
        is_presented = self._state.display.in_class or self._explorer.panels.walkthrough is not None
        now["isReading"] = lesson is not None and not is_presented
        now["isTextOnly"] = self._is_text_only
        if self._state.live.view.servers and not self._state.lesson.is_setting_up:
            self._lesson_name = name = lesson.position[0] if lesson else ""
            now["isTouring"] = name == TOUR and bool(self._state.lesson.hidden)
            example = self._state.lesson.example
            table = log_table(
                self._state.view, NEWEST, self._state.lesson.hidden, example.first_index
            )
            now["logs"] = [[example.relabel(server), *cells] for server, *cells in table]
        if self._state.lesson.is_text_only:
            now["logs"] = []
        if self._explorer.panels.picture_only:
            now |= self._touch_controls()
        else:
            keys = self._row(FREE_KEYS) if lesson is None else []
            now |= {"sheet": None, "invitation": None, "keys": keys, "steps": []}
        if self._state.selection.pending_split is not None:
            now |= {"keys": SPLIT_CONTROLS, "invitation": None}
        now["serverState"] = self.menus.server_state()
        now["menuNotes"] = self.menus.notes()
        now["menu"] = self._menu()
        changes = {name: value for name, value in now.items() if self._shown.get(name, ()) != value}
        if changes:
            self._shown |= changes
            self._show(json.dumps(changes))

    @property
    def _is_text_only(self) -> bool:
        """Whether the terminal has nothing to show: no picture, no text and no dialog."""
        explorer = self._explorer
        has_dialog = len(explorer.screen_stack) > 1 or explorer.panels.line.display
        return self._state.lesson.is_text_only and explorer.panels.picture_only and not has_dialog

    def _menu(self) -> dict[str, object] | None:
        if self.menus.topic != STEPS:
            return self.menus.describe(in_lesson=self._explorer.panels.lesson is not None)
        navigator = self.navigator
        if navigator is None or navigator.run is None:
            return None
        return steps_menu(navigator.run, shown=navigator.step_index)

    def _homework(self) -> dict[str, object] | None:
        if self.homework is None:
            return None
        return {
            "file": self.homework.answers.path.name,
            "isDownloadOutdated": self.homework.is_download_outdated,
        }

    def _withdraw_outdated_notice(self) -> None:
        """Stop naming a download as the file to hand in, once it lacks some of the work."""
        if self.homework is None or self._state.prompt.notice != self._download_notice:
            return
        if self._named_download != self.homework.download_name:
            self._state.prompt.notice = ""

    @property
    def spoken_lines(self) -> list[str]:
        """The lesson's paragraphs for screen readers. In HTML, they name the buttons."""
        panels = self._explorer.panels
        if panels.lesson is None or not (lines := panels.lesson.spoken_lines):
            return []
        return self._named(panels.lesson.sheet)[0].spoken_lines if panels.picture_only else lines

    def _touch_controls(self) -> dict[str, Any]:
        lesson = self._explorer.panels.lesson
        if lesson is None or self._state.ending.reason is not None:
            keys = self._row(FREE_KEYS)
            return {"sheet": None, "invitation": self._invitation(), "keys": keys, "steps": []}
        if lesson.is_held and self._lesson_name == TOUR and self._shown.get("sheet"):
            return {}  # the last scene's sentence stays for as long as its picture
        from raftviz.presenter.sheet_json import encode_sheet

        sheet, named = self._named(lesson.sheet)
        named = [disable_if_futile(control, self._state) for control in named]
        steps = [
            Control(button.label, "press", button.name, button.is_primary)
            for button in sheet.buttons
            if button.name != "glossary"  # the page's header has that button
        ]
        offered_keys = [*named, *self._keys().values(), key_control("again", "reset")]
        selected = self._state.selected
        needs = sheet.needs if self._state.past is None else ()  # the past refuses every move
        keys = [
            control._replace(is_primary=True)
            for need in needs
            for control in buttons_for(need, offered_keys, selected)
        ]
        keys += [control for control in named if control != MORE]
        if ScreenPart.KEYS not in self._state.lesson.hidden:
            keys += self._tour_buttons() if lesson.position[0] == TOUR else self._lesson_buttons()
        elif MORE in named:
            keys.append(MORE)
        if self._state.lesson.is_text_only:
            keys = []
        first = {(key.action, key.argument): key for key in reversed((*steps, *keys))}
        return {
            "sheet": encode_sheet(sheet),
            "invitation": None,
            "keys": [key for key in keys if first[key.action, key.argument] is key],
            "steps": steps,
        }

    def _invitation(self) -> dict[str, object] | None:
        state = self._state
        if not state.invitation.is_shown:
            return None
        offer = offer_of(state)
        if offer.key is not None:
            action = key_control(offer.key, offer.label)
        else:
            action = ONWARD if offer.is_last else WATCH
        action = action._replace(is_primary=True)
        return {"sentence": offer.sentence, "action": action, "isLast": offer.is_last}

    def _named(self, sheet: LessonSheet) -> tuple[LessonSheet, list[Control]]:
        keys = [key for key in (*KEYS, *LESSON_KEYS) if key.name != "read"]
        labels = {key.name: label_of(key, self._state) for key in keys}
        labels |= {button.name: button.label for button in sheet.buttons if button.name != "freeze"}
        return name_buttons(sheet, labels, is_frozen=self._state.view.clock.rate == 0)

    def _keys(self) -> dict[str, Control]:
        """Return the button of each key that has an effect now, by the key's name."""
        state = self._state
        keys = offered(lesson=False, watching=state.lab.watching, lab=state.view.settings)
        if state.is_in_past:
            keys = tuple(key for key in keys if key.name in PAST_KEYS)
        return {key.name: button_of(key, state) for key in keys}

    def _remedies(self) -> list[str]:
        """Return the names of the keys that remove the present faults, unless those are hidden."""
        state = self._state
        view = state.view
        if state.shown.conceals or not active_faults(view):
            return []
        applies = {
            "restart": not all(server.process.alive for server in view.servers.values()),
            "heal": any(network_faults(view)),
            "undo": state.prompt.last_command is not None,
        }
        return [name for name in applies if applies[name] and not is_forbidden(name, state)]

    def _lesson_buttons(self) -> list[Control]:
        """Return a lesson's row of buttons, of which a phone shows those that fit.

        The keys of time come first, where one tap too many lands once a goal is reached. In a
        challenge, the menu of its moves follows them.
        """
        verbs = self._state.lesson.verbs
        allowed = [name for name in MAIN_KEYS if verbs is None or name in verbs]
        row = self._row((*TIME_KEYS, *self._remedies(), *allowed))
        if self._state.lesson.allowed_moves is not None and not self._state.is_read_only:
            row.insert(len(TIME_KEYS), MOVES)
        return row

    def _tour_buttons(self) -> list[Control]:
        """Return the buttons of the tour's ending. Those that come and go are last, and wrap."""
        row = self._row((*MAIN_KEYS, *self._remedies()))
        return sorted(row, key=lambda control: control.argument not in (*MAIN_KEYS, MORE.argument))

    def _row(self, names: Sequence[str]) -> list[Control]:
        """Return the buttons of these keys, or what replaces them now, and one for the rest."""
        state = self._state
        if state.ending.offers_new_lab:
            return [Control("new lab", "press", "again", is_primary=True)]
        if state.is_in_past:
            names = PAST_KEYS if state.is_rewound else ("leave", "why")
        elif state.lab.watching:
            names = ("back", "before", "replay", "why")
        keys = self._keys()
        if "next" in keys:
            keys["next"] = keys["next"]._replace(is_primary=True)
        if state.stall is not None:
            keys["why"] = Control("why stalled", "press", "why")
            names = [*(name for name in names if name != "why"), "why"]
        return [*(keys[name] for name in dict.fromkeys(names) if name in keys), MORE]


def buttons_for(need: str, controls: Sequence[Control], selected: int | None) -> list[Control]:
    """Return the buttons that make a move: one of a sheet's ``needs``, such as ``put * *``.

    That is a key, after the button that selects its server, or else the whole command. A move that
    leaves its arguments open gets a button of the instructions, proposals, or the move's menu.
    """
    verb, _, target = need.partition(" ")
    if key := _key_for(verb, target, controls):
        must_select = target.isdecimal() and int(target) != selected
        if not must_select:
            return [key]
        # The key's label names the server that is selected now, which the task does not mean.
        return [_select(target), key._replace(label=KEYS_BY_NAME[key.argument].label)]
    if target and ANY not in target:
        return [Control(f":{need}", "run", need)]
    pattern = Pattern(need, verb)
    for control in controls:
        if control.action == "run" and pattern.matches(parse(control.argument)):
            return [control]
    for control in controls:
        if control.action in ("edit", "open") and control.argument.partition(" ")[0] == verb:
            return [control]
    return [completion_control(f"{verb} …", f"{verb} ")]


def _command_button(text: str) -> Control:
    """Return the button that runs an instruction's command, or asks for the rest of it.

    Only the reader may change the screen's settings, so the field gets such a command whole.
    """
    if (beginning := beginning_of(text)) is not None:
        return completion_control(f":{beginning}…", beginning)
    action = "edit" if isinstance(try_parse(text), ScreenCommand) else "run"
    return Control(f":{text}", action, text)


def _key_for(verb: str, target: str, controls: Sequence[Control]) -> Control | None:
    """Return the key that gives a command, if there is one that can reach its target."""
    name = "pause" if verb == "resume" else verb
    acts_on_selection = target.isdecimal() and name not in PROMPTING
    acts_on_all = name == "heal" and target == "all"
    if target and not (acts_on_selection or acts_on_all):
        return None
    return next(
        (control for control in controls if (control.action, control.argument) == ("press", name)),
        None,
    )


def _select(server: str) -> Control:
    return Control(f"select S{server}", "run", f"select {server}")


def name_buttons(
    sheet: LessonSheet, labels: Mapping[str, str], *, is_frozen: bool = True
) -> tuple[LessonSheet, list[Control]]:
    """Replace the keys in a sheet's instructions with the labels of their buttons.

    Return the sheet, and the buttons of the keys and commands that it names. ``labels`` has the
    label of each key that can have a button, by the key's name.

    An instruction to resume time is still shown once time runs, so it then gets both labels.
    """
    keys = {key.shown: key.name for key in (*KEYS, *LESSON_KEYS) if key.name in labels}
    found = []

    def label(span: re.Match[str]) -> str:
        code = span[1]
        if code in sheet.variables:
            return span[0]
        if code in keys:
            found.append(key_control(keys[code], labels[keys[code]]))
            if keys[code] == "freeze" and not is_frozen:
                return f"`resume/{found[-1].label}`"
        elif code.startswith(":"):
            found.append(_command_button(code[1:]))
            return span[0]
        elif SERVER_KEY.fullmatch(code):
            found.append(_select(code))
        else:
            return span[0]
        return f"`{found[-1].label}`"

    def named(blocks: Iterable[Block]) -> tuple[Block, ...]:
        return tuple(
            replace(block, text=CODE.sub(label, block.text))
            if block.kind in INSTRUCTIONS
            else block
            for block in blocks
        )

    return replace(sheet, premise=named(sheet.premise), prompt=named(sheet.prompt)), found


def _quiz_row(quiz: UnfinishedQuiz) -> dict[str, object]:
    seed, lessons = quiz.choice
    about = "" if lessons is None else f", about {', '.join(lessons)}"
    return {
        "kind": "quiz",
        "query": quiz.choice.link,
        "title": f"Continue: Quiz, seed {seed}{about}",
        "mark": f"{quiz.answered}/{quiz.questions}",
    }
