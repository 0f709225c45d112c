"""A lesson beside the live cluster: where one is, what to read, what to do, what to answer."""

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
from raftviz.tui.teaching.question import Asked, Quiz, ReadAndAsked
from raftviz.tui.teaching.steps import StepsScreen

MAX_TITLE, MAX_NOTES = 100, 1200
"""Characters that others who watch are told at most."""
ROOMY = 16
"""From so many rows on, some can be blank."""


class LessonPanel(Vertical):
    """The text of a step, its question, its hints; the way from step to step."""

    BORDER_TITLE = "lesson"
    MOVES = True
    """A scene may be set without an event."""
    opens_at = 0
    """The step to begin with, from 1; 0: where the reader was."""

    class Failed(Message):
        """A step's scene could not be set, and why."""

        def __init__(self, text: str) -> None:
            super().__init__()
            self.text = text

    class Followed(Message):
        """The reader goes on to the next lesson."""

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
        """Why the scene could not be set."""
        self._next: Outline | None = None
        """The lesson that comes after this one, once this is finished."""
        self._finished = False
        """Whether the reader has gone on behind the last step."""
        self._shown: object = None
        """On what the texts depend that are shown."""
        self._read: Step | None = None
        """The step whose text it is."""
        self._explained = False
        """Whether the reader was led to its explanation."""
        self._judged = False
        """Whether the reader's answer was."""
        self._head = LessonHead(state, id="lesson-head")
        self._narrative, self._explanation = Markdown(open_links=False), Markdown(open_links=False)
        self._answered = Quiz()
        self._text = VerticalScroll(
            self._narrative, self._answered, self._explanation, id="lesson-text", can_focus=False
        )
        self._asked = Asked(id="lesson-asked")
        self._foot = LessonFoot(state, id="lesson-foot")

    def compose(self) -> ComposeResult:
        """Lay out the text between head and foot, and what is asked below it."""
        body = ReadAndAsked(self._text, self._asked, id="lesson-body")
        yield from (self._head, body, self._foot)

    def on_resize(self, event: Resize) -> None:
        """Leave a blank row above the text where there is room for one."""
        self._head.styles.height = 3 if event.size.height >= ROOMY else 2

    def changes(self) -> list[Span]:
        """Draw what may have changed; return the cells that are to be written."""
        self._show()
        self._foot.reads_on = self.reads_on
        return self._head.changes() + self._foot.changes()

    @property
    def spoken_lines(self) -> list[str]:
        """All that is shown now, paragraph by paragraph, for those who cannot see it."""
        run = self._run
        if run is None:
            return []
        step = run.step
        told = [f"{run.progress}: {step.title}", *step.narrative.split("\n\n")]
        if step.question is not None and run.index in run.answers:
            right = step.question.answer
            told.append(f"{ascii_uppercase[right]} is right: {step.question.choices[right]}")
        if run.explains:
            told += step.explanation.split("\n\n")
        plain = (
            re.sub(r"[*`]", "", " ".join(text.split())) for text in (*told, *self._asked.words)
        )
        return [text for text in plain if text]

    # --- From step to step -------------------------------------------------------------------

    def start(self, lab: Lab) -> None:
        """Begin, once; later calls change nothing."""
        if self._run is None:
            view, usual = self._state.live.view, self._state.usual
            self._run = self._head.run = LessonRun(self._lesson, lab, view, usual=usual)
            known = self._progress.load(self._lesson.name) if self._progress else LessonProgress()
            self._lab = lab
            last = self._run.resume(known)
            first = min(self.opens_at, len(self._lesson.steps)) - 1 if self.opens_at else last
            self._run.index = first  # at once: or the first step would be shown, and read out
            self._go(first)

    @property
    def position(self) -> tuple[str, int]:
        """The name of the lesson, and the step that the reader is on, from 1."""
        return self._lesson.name, self.opens_at if self._run is None else self._run.index + 1

    def view_changed(self) -> None:
        """Judge the goal, and whether the hint still helps."""
        if self._run is None:
            return
        try:
            self._run.view_changed()
            if self._hint is not None and self._hint not in self._run.hints():
                self._hint = None
        except SceneError as error:
            self._fail(error)

    def next(self) -> None:
        """Go on: in the text, from the question to the task, to the next step, behind the last."""
        run = self._run
        if self.reads_on:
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
    def reads_on(self) -> bool:
        """Whether the text goes on below what is seen of it."""
        below = self._text.max_scroll_y - self._text.scroll_y
        return not self._finished and below > 1  # the last row is blank

    def _turn_page(self, run: LessonRun) -> bool:
        """Go on within the step; False: nothing else comes in it."""
        return run.pass_by()

    def _finish(self, run: LessonRun) -> None:
        """Say that the lesson is over, and which one comes next. It will begin anew."""
        self._finished, self._next = True, after(self._lesson.name)
        self._keep(LessonProgress(done=run.reading.done))

    def _keep(self, reading: LessonProgress) -> None:
        if self._progress is not None:
            self._progress.save(self._lesson.name, reading)

    def again(self) -> None:
        """Set this step's scene once more, and let it be read and answered anew."""
        if self._run is not None:
            self._run.ask_again()
            self._go(self._run.index)
            self._shown = self._read = None
            self._show()

    def back(self) -> None:
        """Go to the step before; on the first one set its scene again."""
        if self._run is not None:
            self._go(max(self._run.index - 1, 0))

    def jump(self) -> None:
        """Let the user choose a step."""
        if self._run is not None:
            self.app.push_screen(StepsScreen(self._run), self._jump_to)

    def _jump_to(self, place: int | None) -> None:
        if place is not None:
            self._go(place)

    def _go(self, place: int) -> None:
        self._state.last_command, self._state.notice = None, ""  # they speak of the step before
        self._hint, self._finished = None, False
        self.run_worker(self._set_scene(place), group="scene")

    async def _set_scene(self, place: int) -> None:
        assert self._run is not None
        self._head.failed, self._error = False, ""
        try:
            await self._run.go(place)
        except SceneError as error:
            self._fail(error)
        await self._lab.command(_teaching(self._run))

    def _fail(self, error: SceneError) -> None:
        """Say in the panel what failed: the line below is the next command's."""
        self._head.failed, self._error = True, str(error)
        self.post_message(self.Failed(str(error)))

    def scroll(self, lines: int) -> None:
        """Scroll the text up (positive) or down."""
        self._text.scroll_relative(y=-lines, animate=False, immediate=True)

    def hint(self) -> None:
        """Show the next of the hints that help now; after the last one the first."""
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
        place = helping.index(self._hint) + 1 if self._hint in helping else 0
        self._hint = helping[place % len(helping)]

    def answer(self, choice: int) -> None:
        """Judge an answer to the step's question, once, and say why."""
        if self._run is not None:
            self._run.answer(choice)
            self._show()

    def on_quiz_chosen(self, event: Quiz.Chosen) -> None:
        """Take a click for an answer."""
        self.answer(event.place)

    # --- The room ----------------------------------------------------------------------------

    @property
    def poll(self) -> Poll | None:
        """What those who watch are asked now."""
        run = self._run
        question = None if run is None or self._error or self._finished else run.step.question
        if run is None or question is None or (told := self._tells(run)) is None:
            return None
        text = printable(" ".join(question.text.replace("`", "").split()))
        choices = tuple(map(printable, question.choices))
        return Poll(text, choices, question.answer if told else None)

    def _tells(self, run: LessonRun) -> bool | None:
        """Return whether the answer is told already; None: the question is not there."""
        if run.index in run.answers:
            return True
        return False if run.asks else None

    @property
    def _turnout(self) -> str:
        """How many have voted, which is no hint."""
        votes, guests = sum(self._state.votes), self._state.guests
        return f"{votes} of {max(guests, votes)} have voted." if guests else ""

    # --- A step's text -----------------------------------------------------------------------

    def _show(self) -> None:
        """Let the texts say how it stands, if that has changed."""
        run = self._run
        if run is None or self._shown == (state := self._standing(run)):
            return
        self._shown = state
        if not self._finished:
            self._keep(run.reading)
        self._say(run)
        step = run.step
        if self._read is not step:
            self._read, self._explained = step, run.explains
            self._narrative.update(safe_markdown(step.narrative))
            self._explanation.update(safe_markdown(step.explanation))
            self._text.scroll_home(animate=False)
        elif run.index in run.answers and not self._judged:
            self._explained = run.explains  # that stands right below, and is read next
            self._lead_to(self._answered)
        elif run.explains and not self._explained:
            self._explained = True
            self._lead_to(self._explanation if step.explanation else self._answered)
        self._judged = run.index in run.answers

    def _lead_to(self, new: Widget) -> None:
        """Scroll to what is new in the text."""
        self.call_after_refresh(self._text.scroll_to_widget, new, top=True, animate=False)

    def _standing(self, run: LessonRun) -> tuple[object, ...]:
        """Return all that the texts depend on."""
        answer = run.answers.get(run.index)
        judged = run.asks, answer, run.goal_met, run.lost, run.explains
        state = self._state
        shown = self._hint, self._error, self._finished, id(state.palette)
        return run.step, *judged, *shown, state.votes, state.guests

    def _say(self, run: LessonRun) -> None:
        """Show what has its time now."""
        step, palette = run.step, self._state.palette
        answered = None if run.asks else step.question
        answer, votes = run.answers.get(run.index), self._state.votes
        self._answered.show(answered, palette, answer=answer, votes=votes)
        self._explanation.display = run.explains and bool(step.explanation)
        if run.asks and step.question is not None and not (self._error or self._finished):
            self._asked.ask(step.question, palette, remark=self._turnout)
        else:
            self._say_what_to_do(run)

    def _say_what_to_do(self, run: LessonRun) -> None:
        step = run.step
        if self._error:
            self._asked.tell(None, [f"✗ {self._error}", "`s` sets this step up again."], "lost")
        elif self._finished:
            self._asked.tell(None, _finished(run, self._next), "reached")
        elif run.goal_met:
            self._asked.tell(step.task, ["✓ Done. `n` goes on."], "reached")
        elif run.lost is not None:
            self._asked.tell(step.task, [f"✗ {run.lost}", "`s` sets this step up again."], "lost")
        else:
            self._asked.tell(step.task, [] if self._hint is None else [f"Hint: {self._hint}"])


def _teaching(run: LessonRun) -> str:
    """Return the command that tells others who watch what is taught now, and the answers."""
    step = run.step
    notes = [step.notes] if step.notes else []
    if (question := step.question) is not None:
        letter, right = ascii_uppercase[question.answer], question.choices[question.answer]
        notes.append(f"Answer: {letter}  {right}")
    if step.solution:
        notes.append(f"Solution: {' · '.join(step.solution)}")
    title, place = abridged(run.lesson.title, MAX_TITLE), f"{run.progress}: {step.title}"
    return str(Teach(title, abridged(place, MAX_TITLE), "\n".join(notes)[:MAX_NOTES]))


def _finished(run: LessonRun, following: Outline | None) -> list[str]:
    """Say that a lesson is over, what was left out of it, and how to go on."""
    left = [str(n) for n in range(1, len(run.lesson.steps) + 1) if n - 1 not in run.done]
    onward = "`L` lists all lessons."
    if following is not None:
        onward = f"`n` opens the next one: {following.title}"
    missing = [f"Steps not done yet: {', '.join(left)}. `j` goes there."] if left else []
    return ["✓ The lesson is finished.", *missing, onward]


def safe_markdown(text: str) -> str:
    """Return Markdown from which every character that a terminal would obey is gone."""
    return "\n".join(map(printable, text.splitlines()))
