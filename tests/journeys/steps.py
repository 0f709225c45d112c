"""Presses next through a lesson, checks each picture, and keeps each step's proofs."""

import re

import pytest

from raftviz.lesson.curriculum import core_path
from raftviz.presenter.pages.typeset import typeset
from raftviz.presenter.stages import Stage
from tests.journeys.audience import audience_of_lesson
from tests.journeys.proofs import proof_at_rest, proof_of

UNWRAPPED = 10_000
MAX_PRESSES = 40


def letters(text):
    return re.sub(r"[\W_]", "", text)


def letters_of(block):
    return letters("".join(run.text for row in typeset((block,), UNWRAPPED) for run in row.runs))


class StepWatcher:
    """Presses next through one step, and checks each picture against the earlier ones."""

    def __init__(self, audience):
        self.audience = audience
        self.panels = audience.recorder.explorer.panels
        self.step = audience.run.step
        self.problems = {}
        self.first_seen = {}
        self.name = f"{audience.run.lesson.name}/{self.step.id}"
        self.opening = proof_of(audience, f"{self.name}: opening")
        """The step's first picture, which has its question unless the lesson runs in class."""
        self.deciding = None
        """The first picture at the goal, or else the step's last one."""

    @property
    def stage(self):
        return self.audience.lesson.guide.flow.view(self.audience.run)

    def require(self, holds, problem):
        if not holds:
            self.problems.setdefault(f"{self.step.id}: {problem}", self.audience.picture.text)

    def require_steady(self, what, value):
        first = self.first_seen.setdefault(what, value)
        self.require(value == first, f"{what} changed from {first} to {value}")

    def play(self):
        for _ in range(MAX_PRESSES):
            self.check_text()
            self.check_picture()
            lesson = self.audience.lesson
            is_last_page = lesson.current_page(lesson.sheet).is_last
            if is_last_page:
                self.check_stage_was_whole()
            has_ended = is_last_page and self.stage.is_last and not self.is_playing()
            if self.deciding is None and (has_ended or self.is_at_goal()):
                self.deciding = proof_at_rest(self.audience, self.name)
            if has_ended:
                return
            self.move_on(is_last_page)
        pytest.fail(f"the step does not end:\n{self.audience.picture.text}")

    def is_at_goal(self):
        has_goal = self.step.goal is not None
        return has_goal and self.audience.run.goal_met and not self.is_playing()

    def is_playing(self):
        playback = self.audience.lesson.guide.playback
        return playback is not None and playback.is_playing

    def move_on(self, is_last_page):
        """Answer wrongly, which takes the most room, or press next. Hurry a demonstration."""
        audience = self.audience
        if not is_last_page:
            audience.press("n")
        elif self.stage.stage is Stage.CHOICES and self.stage.answer is None:
            audience.press("b" if self.step.question.answer == 0 else "a")
        elif self.is_playing():
            if not self.stage.is_last:
                audience.press("n")
            audience.wait_until(lambda: not self.is_playing())
        else:
            audience.press("n")

    def rows_of(self, region):
        rows = self.audience.picture.text.splitlines()[region.y : region.bottom]
        return [row[region.x : region.right] for row in rows]

    def check_text(self):
        """Check that the title, the open page and the caption are on the screen, uncut."""
        lesson = self.audience.lesson
        sheet = lesson.sheet
        rows = self.rows_of(self.panels.lesson_panel.region)
        self.require(letters(sheet.title) in letters("".join(rows)), "the title is cut")
        page = lesson.current_page(sheet).content
        for row in (*page.left, *page.right):
            text = "".join(run.text for run in row.runs).strip()
            self.require(any(text in shown for shown in rows), f"{text!r} is cut")
        self.require(not self.audience.picture.caption.endswith("…"), "the caption is cut")
        self.require(self.audience.picture.shows(r"\? help +q quit"), "help is not offered")
        if self.panels.lesson_panel.is_column and self.step.question is not None:
            self.check_question(rows)

    def check_stage_was_whole(self):
        """Check that the stage's pages have all words of its blocks, in their order."""
        lesson = self.audience.lesson
        sheet = lesson.sheet
        pages = lesson.current_page(sheet).pages
        rows = (row for page in pages.pages[pages.first :] for row in (*page.left, *page.right))
        shown = letters("".join(run.text for row in rows for run in row.runs))
        for block in (*sheet.premise, *sheet.prompt):
            rest = iter(shown)
            is_whole = all(letter in rest for letter in letters_of(block))
            self.require(is_whole, f"{block.text!r} is on no page")

    def check_question(self, rows):
        question = letters(self.step.question.text)
        tails = [letters("".join(rows[y:])) for y in range(len(rows))]
        starts = [y for y, tail in enumerate(tails) if tail.startswith(question)]
        if starts:
            self.require_steady("the question's row", starts[-1])
        elif self.stage.stage in (Stage.TASK, Stage.VERDICT) or self.audience.is_in_quiz:
            self.require(False, "the question is missing")

    def check_picture(self):
        state = self.audience.state
        subject = state.lesson.subject
        pictures = [panel for panel in (self.panels.cluster, self.panels.logs) if panel.display]
        shown = "\n".join(row for panel in pictures for row in self.rows_of(panel.region))
        if self.panels.cluster.display:
            in_view = set(self.panels.cluster._seating().cards)
        else:
            in_view = {id for id in state.view.servers if state.lesson.example.name(id) in shown}
        missing = (subject.servers & state.view.servers.keys()) - in_view
        self.require(not missing, f"servers {missing} are out of view")
        if self.panels.logs.display:
            self.check_logs(self.panels.logs.table)

    def check_logs(self, table):
        state = self.audience.state
        for column in table.columns:
            # Under load, the table shrinks to its terms once the entries no longer fit.
            if any(table.logs.entries_at(column.log_index)) and not state.view.load:
                size = column.width, table.entry_lines
                self.require_steady(f"the size of entry {column.log_index}", size)
        for _, index in state.lesson.subject.entries:
            is_stored = any(table.logs.entries_at(index))
            self.require(table.column(index) or not is_stored, f"index {index} is out of view")
        if self.audience.run.lesson.name in core_path.LESSONS and self.step.layout == "logs":
            self.require(table.form.is_boxed or not self.panels.lesson_panel.is_column, "no boxes")


def watch_steps(lesson, size, *, in_class):
    """Play a lesson, and return the watcher of each step."""
    watchers = []
    with audience_of_lesson(size, lesson, in_class=in_class) as audience:
        for index in range(len(lesson.steps)):
            audience.wait_until(lambda: not audience.state.lesson.is_setting_up)
            assert audience.run.index == index
            watcher = StepWatcher(audience)
            watcher.play()
            watchers.append(watcher)
            audience.press("n")
    return watchers
