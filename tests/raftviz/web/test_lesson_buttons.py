"""Every button of a built-in lesson works, and a phone needs nothing else to finish one."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from raftviz import lesson
from raftviz.commands.clients import Put
from raftviz.commands.language import parse, try_parse, verb
from raftviz.exam.homework import Assignment
from raftviz.lesson.library import TOUR
from raftviz.lesson.notices import NoticeKind
from raftviz.lesson.referee.effects import parse_action
from raftviz.lesson.referee.moves import ANY, Task
from raftviz.menus.drafts import draft_of
from raftviz.presenter.sheet import Block, Kind, LessonSheet
from raftviz.tui.bars.status import BLANKS
from raftviz.tui.recorder.frames import frame_recorder
from raftviz.viewer.keys import KEYS
from raftviz.viewer.screen import ScreenState
from raftviz.web.controls import buttons_for, name_buttons
from raftviz.web.menus import Control, button_of
from raftviz.web.start import Page
from tests.support.cases import slow, thorough

LESSONS = [name for name in lesson.names() if name != TOUR]
PHONE = 55, 22
FRAME = 0.5
"""The seconds between two looks at the page."""
SHORT_FRAME = 0.05
"""The same in real time. The lab does not catch up with a longer jump of the clock."""
REACTION = 0.6
"""The seconds after a press at which the reader looks again."""
PATIENT_SECONDS = 10
"""How long the reader watches slow motion."""
SHORT_TIMEOUT = 1.0
"""The simulated seconds after which a client gives up, where a scene waits for that."""
MAX_PRESSES = 20
"""The presses after which a task counts as one that the buttons cannot finish."""
CLOSE = Control("Close", "close", "")
WRITE = re.compile(r"`(\w+)=(\w+)`")
"""A key and its value, as a task writes them."""


class Reader:
    """Presses the buttons of a page that has a simulated clock, and no browser."""

    def __init__(self, recorder, link, home):
        self._recorder = recorder
        self.shown = {}
        self._page = Page(
            link,
            *PHONE,
            draw=len,
            say=len,
            wake=lambda: None,
            show=lambda changes: self.shown.update(json.loads(changes)),
            progress_file=home / "progress.json",
            loop=recorder.loop,
        )
        self._page.resized(*PHONE, is_picture_only=True)
        recorder.follow(self._page.main, lambda: self._page.explorer)
        self.until(lambda: self._page.explorer.is_running and self._page.explorer.is_ready)
        self.explorer = self._page.explorer
        self.navigator = self.explorer.panels.lesson
        self.state = self.explorer.state

    def start(self, coroutine):
        return self._recorder.loop.create_task(coroutine)

    def until(self, holds):
        self._recorder.wait_until(holds)

    def wait_or_hurry(self, holds):
        """Wait for a condition, in real time if that takes long, as a client's timeout does."""
        end = self._recorder.now + PATIENT_SECONDS
        self.until(lambda: holds() or self._recorder.now > end)
        if not (holds() or self.state.frozen):
            self.act("run", "rate 1")
        self._recorder.wait_until(holds, SHORT_FRAME)

    def buttons(self, row):
        return [Control(*button) for button in self.shown[row]]

    @property
    def highlighted(self):
        return [button for button in self.buttons("keys") if button.is_primary]

    def act(self, action, argument):
        self._page.act(action, argument)
        for _ in range(3):  # one to act, one for the lab, and one to draw
            self._recorder.advance(REACTION / 3)
        self.until(lambda: not self.state.lesson.is_setting_up)
        assert "advice" not in self.shown, (self.navigator.run.step.id, self.shown["advice"])

    def press(self, button):
        """Press a button. Take its default proposal, or complete it as the solution does."""
        assert button.is_enabled
        if button.action == "edit":
            lines = self.navigator.run.attempt.remainder()
            self.act("enter", next(line for line in lines if line.startswith(button.argument)))
            return
        self.act(button.action, button.argument)
        if button.action == "open" and button.argument in ("put", "get"):
            rows = (Control(*row[0]) for row in self.shown["menu"]["groups"][""])
            self.press(next((row for row in rows if row.is_primary), CLOSE))
        elif button.action == "open" and draft_of(button.argument):
            *_, (type_another, *_) = self.shown["menu"]["groups"][""]
            self.press(Control(*type_another))

    def press_named(self, name):
        self.press(next(button for button in self.buttons("steps") if button.argument == name))

    def open_task(self, index):
        """Go to a step, unless it is open, and answer its question."""
        if index != self.navigator.step_index:
            self._recorder.call(lambda: self.navigator.open_step(index))
        self.until(lambda: self.navigator.run.ready and not self.state.lesson.is_setting_up)
        self.act("answer", "A")

    def do_task(self):
        """Press the first highlighted button until the goal is reached. Return their labels."""
        run, labels = self.navigator.run, []
        while True:
            self.wait_or_hurry(lambda: run.goal_met or self.highlighted)
            if run.goal_met:
                return labels
            labels.append(self.highlighted[0].label)
            assert len(labels) <= MAX_PRESSES, (run.step.id, labels)
            self.press(self.highlighted[0])
            answer = self.state.prompt.last_command and self.state.prompt.last_command.answer
            assert answer is None or answer.ok, (run.step.id, labels, answer.text)

    def go_on(self):
        """Press next until another step or the ending opens."""
        index = self.navigator.step_index
        while self.navigator.step_index == index and not self.navigator.is_finished:
            self.press_named("next")


@contextmanager
def reader_of(link, home) -> Iterator[Reader]:
    with frame_recorder(FRAME) as recorder:
        yield Reader(recorder, link, home)


@pytest.mark.parametrize("name", LESSONS)
def test_each_button_has_a_whole_command_or_the_beginning_of_one_that_the_step_needs(name):
    keys = [button_of(key, ScreenState()) for key in KEYS]
    loaded = lesson.load(name)
    for step in loaded.steps:
        texts = [step.task or "", *(advice.text for advice in (*step.hints, *step.lost))]
        sheet = LessonSheet("", prompt=tuple(Block(Kind.TASK, text) for text in texts))
        _, buttons = name_buttons(sheet, {key.name: key.label for key in KEYS})
        for move in Task(step, strict=loaded.is_strict).moves:
            if move.text != ANY:
                buttons += buttons_for(move.text, keys, selected=None)
        for button in buttons:
            if button.action == "run":
                parse(button.argument)
            elif button.action == "edit":
                known = (*step.solution, "kill 1")  # one hint compares its command with `kill`
                assert any(f"{line} ".startswith(button.argument) for line in known), step.id


@pytest.mark.parametrize("name", [thorough(LESSONS[-1]), *map(slow, LESSONS[:-1])])
def test_each_button_of_each_task_and_hint_can_be_pressed(name, tmp_path):
    with reader_of(f"?lesson={name}", tmp_path) as reader:
        for index, step in enumerate(reader.navigator.lesson.steps):
            if step.goal is not None:
                reader.open_task(index)
                press_every_button(reader, hints=len(step.hints))


@pytest.mark.parametrize(
    "name", [thorough(name) if name == "timing" else slow(name) for name in LESSONS]
)
def test_the_highlighted_buttons_do_what_each_task_says(name, tmp_path):
    with reader_of(f"?lesson={name}", tmp_path) as reader:
        loaded = reader.navigator.lesson
        for index, step in enumerate(loaded.steps):
            if step.goal is not None and not is_puzzle(step, loaded):
                reader.open_task(index)
                follow_the_highlights(reader)


def is_puzzle(step, loaded):
    """Return whether the student must find a move, so that no button may be highlighted for it."""
    named = {move.verb for move in Task(step, strict=loaded.is_strict).moves}
    needed = {verb(action) for action in map(parse_action, step.solution) if action}
    return step.par or step.conceal or not needed <= named


def follow_the_highlights(reader):
    """Reach the goal by the highlighted buttons, and check the writes that the task spells out."""
    step = reader.navigator.run.step
    earlier = len(reader.state.live.view.operations)
    reader.do_task()
    made = reader.state.live.view.operations
    written = {(each.key.decode(), each.value.decode()) for each in list(made)[earlier:]}
    if any(isinstance(try_parse(line), Put) for line in step.solution):
        assert written >= set(WRITE.findall(step.task)), step.id


def press_every_button(reader, hints):
    """Press each button that appears for a task and its hints, until the step is over."""
    pressed = set()
    while True:
        usable = (key for key in reader.buttons("keys") if key.is_enabled and key.action != "edit")
        new = [key for key in usable if (key.action, key.argument) not in pressed]
        if new:
            pressed.add((new[0].action, new[0].argument))
            reader.press(new[0])
        elif hints:
            hints -= 1
            reader.act("press", "hint")
        else:
            return


def test_the_highlighted_buttons_finish_a_lesson_in_the_order_of_its_tasks(tmp_path, monkeypatch):
    monkeypatch.setattr("raftviz.lab.cluster.operations.OPERATION_SECONDS", SHORT_TIMEOUT)
    presses = {}
    with reader_of("?lesson=unknown-outcome", tmp_path) as reader:
        for step in reader.navigator.lesson.steps:
            reader.act("answer", "A")
            presses[step.id] = reader.do_task()
            reader.go_on()
        assert len(reader.navigator.run.done) == len(presses)
    assert presses["lost-reply"][-3:] == ["kill S1", "resume", ":get x"]
    assert presses["read-back"] == [":get x @2", "heal", ":get x @2"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("link", "labels"),
    [
        ("replication&step=two-leaders", [":put y ant @1", ":put y bear @leader"]),
        ("production&step=wide-area", [":clock all x0.2"]),
        ("wire&step=delivery", [":pause 2-4", ":put x 1"]),
        ("members&step=two-at-once", ["resume", ":put x new @3", ":put x old @1"]),
        (
            "members&step=crashed-members",
            [":remove 4", ":remove 5", "select S3", "kill S3", ":put x 1"],
        ),
    ],
)
def test_the_highlighted_buttons_make_the_moves_of_a_task_when_they_are_due(link, labels, tmp_path):
    with reader_of(f"?lesson={link}", tmp_path) as reader:
        reader.act("answer", "A")
        assert reader.do_task() == labels


def test_a_move_is_highlighted_only_while_it_can_be_made_and_a_refusal_keeps_the_task(tmp_path):
    with reader_of("?lesson=timing&step=choose", tmp_path) as reader:
        reader.act("answer", "A")
        reader.act("run", "begin timeouts 2s..4s")
        assert reader.state.view.leader is None
        assert reader.highlighted == []

        reader.act("run", "kill leader")
        assert reader.navigator.run.notice.kind is NoticeKind.REFUSED
        sheet = reader.shown["sheet"]
        kinds = [block["kind"] for block in (*sheet["premise"], *sheet["prompt"])]
        assert kinds == ["task", "remark"], "a phone scrolls to any new block but a remark"
        assert sheet["prompt"][0]["nodes"][-2:] == [["code", "reset"], " repeats the step."]

        reader.act("run", "rate 2")
        reader.until(lambda: reader.highlighted)
        assert [button.label for button in reader.highlighted] == [":kill leader"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    "link", ["?lesson=core-quiz", f"?homework={Assignment('week3', 3, 1)}&student=amy"]
)
def test_the_buttons_lead_to_a_score_and_no_notice_is_cut(link, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # for the hand-in
    with reader_of(link, tmp_path) as reader:
        steps = reader.navigator.lesson.steps
        for _ in steps:
            reader.act("answer", "A")
            assert len(reader.shown["notice"]["text"]) <= PHONE[0] - BLANKS
            reader.go_on()
        assert reader.shown["sheet"]["isEnding"]
        assert f"of {len(steps)} correct" in reader.navigator.sheet.text
