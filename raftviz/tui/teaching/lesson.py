"""The panel that shows a lesson beside the live cluster."""

from __future__ import annotations

import re
from string import ascii_uppercase

from textual.app import ComposeResult
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.events import Resize
from textual.message import Message
from textual.widget import Widget
from textual.widgets import Markdown

from raft.printable import abridged, printable
from raftviz.api.lab import Lab
from raftviz.commands.language import Teach
from raftviz.lesson import Lesson, LessonRun, Outline, SceneError, Step, after
from raftviz.lesson.progress import LessonProgress, ProgressStore
from raftviz.share.poll import Poll
from raftviz.tui.draw.canvas import Span
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.teaching.lesson_frame import LessonFoot, LessonHead
from raftviz.tui.teaching.question import LessonBody, Prompt, Quiz
from raftviz.tui.teaching.steps import StepsScreen

MAX_TITLE, MAX_NOTES = 100, 1200
"""The most characters of a title, and of the teacher's notes, that are sent to other viewers."""
ROOMY = 16
"""The minimum height, in rows, at which the lesson panel leaves a blank row above its text."""


class LessonPanel(Vertical):
    """Shows a step's text, question, task and hints, and navigates between steps."""

    BORDER_TITLE = "lesson"
    MOVES = True
    """The panel is redrawn as time passes, because a step's setup can finish without an event."""
    opens_at = 0
    """The step to open at, counted from 1. With 0, the saved progress decides."""

    class Failed(Message):
        """A Textual message that reports why the cluster could not be set up for a lesson step."""

        def __init__(self, text: str) -> None:
            super().__init__()
            self.text = text

    class Followed(Message):
        """A Textual message that reports that the reader asked for the next lesson."""

        def __init__(self, name: str) -> None:
            super().__init__()
            self.name = name

    def __init__(
        self, state: ScreenState, lesson: Lesson, progress: ProgressStore | None, *, id: str
    ) -> None:
        super().__init__(id=id)
        self._progress = progress
        self.border_title = Content(f"lesson · {printable(lesson.title)}")
        self._state = state
        self._lesson = lesson
        self._run: LessonRun | None = None
        self._hint: str | None = None
        """The hint that is shown."""
        self._error = ""
        """Why the cluster could not be set up for the current step; empty if there was no error."""
        self._next: Outline | None = None
        """The lesson to offer next, which is set once the reader finishes the current lesson."""
        self._finished = False
        """Whether the reader has advanced past the last step."""
        self._shown: object = None
        """The value of ``_content_key`` at the last update, kept to detect changes."""
        self._loaded_step: Step | None = None
        """The lesson step whose text the panel currently holds; None before the first."""
        self._explained = False
        """Whether the panel has scrolled to this step's explanation."""
        self._verdict_shown = False
        """Whether the panel has already marked the reader's answer as right or wrong."""
        self._head = LessonHead(state, id="lesson-head")
        self._narrative, self._explanation = Markdown(open_links=False), Markdown(open_links=False)
        self._answered = Quiz()
        self._text = VerticalScroll(
            self._narrative, self._answered, self._explanation, id="lesson-text", can_focus=False
        )
        self._prompt = Prompt(id="lesson-asked")
        self._foot = LessonFoot(state, id="lesson-foot")

    def compose(self) -> ComposeResult:
        body = LessonBody(self._text, self._prompt, id="lesson-body")
        yield from (self._head, body, self._foot)

    def on_resize(self, event: Resize) -> None:
        """Leave a blank row above the text where there is room for one."""
        self._head.styles.height = 3 if event.size.height >= ROOMY else 2

    def changes(self) -> list[Span]:
        """Update the widgets, and return the changed spans of header and footer."""
        self._show()
        self._foot.has_more_text = self.has_more_text
        return self._head.changes() + self._foot.changes()

    @property
    def spoken_lines(self) -> list[str]:
        """The panel's current paragraphs, for screen readers."""
        run = self._run
        if run is None:
            return []
        step = run.step
        texts = [f"{run.progress}: {step.title}", *step.narrative.split("\n\n")]
        if step.question is not None and run.index in run.answers:
            right = step.question.answer
            texts.append(f"{ascii_uppercase[right]} is right: {step.question.choices[right]}")
        if run.explains:
            texts += step.explanation.split("\n\n")
        plain = (
            re.sub(r"[*`]", "", " ".join(text.split()))
            for text in (*texts, *self._prompt.plain_lines)
        )
        return [text for text in plain if text]

    @property
    def main_picture(self) -> str:
        """The picture that the current step is about: "cluster" or "logs"."""
        return self._lesson.steps[0 if self._run is None else self._run.index].layout

    def rows_wanted(self, width: int) -> int:
        """Return the number of rows that show the step at this width without paging."""
        step = self._lesson.steps[0 if self._run is None else self._run.index]
        return 8 + len(step.narrative) // max(width, 1)

    # --- Navigation --------------------------------------------------------------------------

    def start(self, lab: Lab) -> None:
        """Start the lesson in ``lab``. Later calls do nothing."""
        if self._run is None:
            view, usual = self._state.live.view, self._state.initial_settings
            self._run = self._head.run = LessonRun(self._lesson, lab, view, usual=usual)
            known = self._progress.load(self._lesson.name) if self._progress else LessonProgress()
            self._lab = lab
            last = self._run.resume(known)
            first = min(self.opens_at, len(self._lesson.steps)) - 1 if self.opens_at else last
            self._run.index = first  # otherwise step 1 would be shown and read out meanwhile
            self._go(first)

    @property
    def position(self) -> tuple[str, int]:
        """The name of the lesson, and the step that the reader is on, from 1."""
        return self._lesson.name, self.opens_at if self._run is None else self._run.index + 1

    def view_changed(self) -> None:
        """Check the goal, and hide a hint that no longer applies."""
        if self._run is None:
            return
        try:
            self._run.view_changed()
            if self._hint is not None and self._hint not in self._run.hints():
                self._hint = None
        except SceneError as error:
            self._fail(error)

    def next(self) -> None:
        """Handle the "next" key.

        Do the first that applies: scroll the text, skip the open question or task, go to the next
        step, finish the lesson, or open the following lesson.
        """
        run = self._run
        if self.has_more_text:
            self._text.scroll_relative(y=self._text.size.height - 1, animate=False, immediate=True)
        elif run is None or self._turn_page(run):
            self._show()
        elif run.index + 1 < len(self._lesson.steps):
            self._go(run.index + 1)
        elif not self._finished:
            self._finish(run)
        elif self._next is not None:
            self.post_message(self.Followed(self._next.name))

    @property
    def has_more_text(self) -> bool:
        """Whether more text follows below the visible part."""
        below = self._text.max_scroll_y - self._text.scroll_y
        return not self._finished and below > 1  # the last row is blank

    def _turn_page(self, run: LessonRun) -> bool:
        """Advance within the step. Return False if the step has nothing more to show."""
        return run.pass_by()

    def _finish(self, run: LessonRun) -> None:
        """Finish the lesson. Its saved progress keeps only which steps are done."""
        self._finished, self._next = True, after(self._lesson.name)
        self._save_progress(LessonProgress(done=run.reading.done))

    def _save_progress(self, reading: LessonProgress) -> None:
        if self._progress is not None:
            self._progress.save(self._lesson.name, reading)

    def again(self) -> None:
        """Restart the step: set up its scene again and forget its answer."""
        if self._run is not None:
            self._run.ask_again()
            self._go(self._run.index)
            self._shown = self._loaded_step = None
            self._show()

    def back(self) -> None:
        """Go to the previous step. On the first step, set up its scene again."""
        if self._run is not None:
            self._go(max(self._run.index - 1, 0))

    def jump(self) -> None:
        """Let the user choose a step."""
        if self._run is not None:
            self.app.push_screen(StepsScreen(self._run), self._jump_to)

    def _jump_to(self, index: int | None) -> None:
        if index is not None:
            self._go(index)

    def _go(self, index: int) -> None:
        self._state.last_command, self._state.notice = None, ""  # they belong to the old step
        self._hint, self._finished = None, False
        self.run_worker(self._set_scene(index), group="scene")

    async def _set_scene(self, index: int) -> None:
        assert self._run is not None
        self._head.failed, self._error = False, ""
        try:
            await self._run.go(index)
        except SceneError as error:
            self._fail(error)
        await self._lab.command(_teach_command(self._run))

    def _fail(self, error: SceneError) -> None:
        """Show the error in the panel too, since the next command overwrites the status line."""
        self._head.failed, self._error = True, str(error)
        self.post_message(self.Failed(str(error)))

    def scroll(self, lines: int) -> None:
        """Scroll the text up (positive) or down."""
        self._text.scroll_relative(y=-lines, animate=False, immediate=True)

    def hint(self) -> None:
        """Cycle through the hints that currently apply."""
        if self._run is None:
            return
        if self._run.asks:
            self._state.notice = "the question comes first: answer it with a letter, or press n"
            return
        if not self._run.ready:
            self._state.notice = "the scene is still being set"
            return
        try:
            helping = self._run.hints()
        except SceneError as error:
            self._fail(error)
            return
        if not helping:
            self._state.notice = "no hint helps now" if self._run.step.hints else "there is no hint"
            return
        self._state.notice = ""
        index = helping.index(self._hint) + 1 if self._hint in helping else 0
        self._hint = helping[index % len(helping)]

    def answer(self, choice: int) -> None:
        """Answer the step's question. Only the first answer counts."""
        if self._run is not None:
            self._run.answer(choice)
            self._show()

    def on_quiz_chosen(self, event: Quiz.Chosen) -> None:
        self.answer(event.index)

    # --- Guests ------------------------------------------------------------------------------

    @property
    def poll(self) -> Poll | None:
        """The question that guests currently see, if any."""
        run = self._run
        question = None if run is None or self._error or self._finished else run.step.question
        if run is None or question is None or (revealed := self._is_revealed(run)) is None:
            return None
        text = printable(" ".join(question.text.replace("`", "").split()))
        choices = tuple(map(printable, question.choices))
        return Poll(text, choices, question.answer if revealed else None)

    def _is_revealed(self, run: LessonRun) -> bool | None:
        """Return whether the answer is revealed, or None if the question is not shown."""
        if run.index in run.answers:
            return True
        return False if run.asks else None

    @property
    def _turnout(self) -> str:
        """How many guests have voted, without revealing for what."""
        votes, guests = sum(self._state.votes), self._state.guests
        return f"{votes} of {max(guests, votes)} have voted." if guests else ""

    # --- A step's text -----------------------------------------------------------------------

    def _show(self) -> None:
        """Update the widgets if their content has changed, and scroll to what is new."""
        run = self._run
        if run is None or self._shown == (state := self._content_key(run)):
            return
        self._shown = state
        if not self._finished:
            self._save_progress(run.reading)
        self._update_widgets(run)
        step = run.step
        if self._loaded_step is not step:
            self._loaded_step, self._explained = step, run.explains
            self._narrative.update(safe_markdown(step.narrative))
            self._explanation.update(safe_markdown(step.explanation))
            self._text.scroll_home(animate=False)
        elif run.index in run.answers and not self._verdict_shown:
            self._explained = run.explains  # the explanation directly follows the verdict
            self._reveal(self._answered)
        elif run.explains and not self._explained:
            self._explained = True
            self._reveal(self._explanation if step.explanation else self._answered)
        self._verdict_shown = run.index in run.answers

    def _reveal(self, new: Widget) -> None:
        self.call_after_refresh(self._text.scroll_to_widget, new, top=True, animate=False)

    def _content_key(self, run: LessonRun) -> tuple[object, ...]:
        """Return everything that the widgets' content depends on."""
        answer = run.answers.get(run.index)
        judged = run.asks, answer, run.goal_met, run.lost, run.explains
        state = self._state
        shown = self._hint, self._error, self._finished, id(state.palette)
        return run.step, *judged, *shown, state.votes, state.guests

    def _update_widgets(self, run: LessonRun) -> None:
        """Fill the widgets for the current phase of the step."""
        step, palette = run.step, self._state.palette
        answered = None if run.asks else step.question
        answer, votes = run.answers.get(run.index), self._state.votes
        self._answered.show(answered, palette, answer=answer, votes=votes)
        self._explanation.display = run.explains and bool(step.explanation)
        if run.asks and step.question is not None and not (self._error or self._finished):
            self._prompt.ask(step.question, palette, remark=self._turnout)
        else:
            self._show_task(run)

    def _show_task(self, run: LessonRun) -> None:
        step = run.step
        if self._error:
            self._prompt.show_task(None, [f"✗ {self._error}", "`s` restarts this step."], "lost")
        elif self._finished:
            self._prompt.show_task(None, _finished(run, self._next), "reached")
        elif run.goal_met:
            self._prompt.show_task(step.task, ["✓ Done. `n` continues."], "reached")
        elif run.lost is not None:
            self._prompt.show_task(step.task, [f"✗ {run.lost}", "`s` restarts this step."], "lost")
        else:
            self._prompt.show_task(step.task, [] if self._hint is None else [f"Hint: {self._hint}"])


def _teach_command(run: LessonRun) -> str:
    """Return the ``teach`` command that publishes the current step, its notes and answers."""
    step = run.step
    notes = [step.notes] if step.notes else []
    if (question := step.question) is not None:
        letter, right = ascii_uppercase[question.answer], question.choices[question.answer]
        notes.append(f"Answer: {letter}  {right}")
    if step.solution:
        notes.append(f"Solution: {' · '.join(step.solution)}")
    title, heading = abridged(run.lesson.title, MAX_TITLE), f"{run.progress}: {step.title}"
    return str(Teach(title, abridged(heading, MAX_TITLE), "\n".join(notes)[:MAX_NOTES]))


def _finished(run: LessonRun, following: Outline | None) -> list[str]:
    """Return the closing lines: the steps that were skipped, and how to continue."""
    left = [str(n) for n in range(1, len(run.lesson.steps) + 1) if n - 1 not in run.done]
    onward = "`L` lists all lessons."
    if following is not None:
        onward = f"`n` opens the next one: {following.title}"
    missing = [f"Steps not done yet: {', '.join(left)}. `j` goes there."] if left else []
    return ["✓ The lesson is finished.", *missing, onward]


def safe_markdown(text: str) -> str:
    """Return Markdown without terminal control characters."""
    return "\n".join(map(printable, text.splitlines()))
