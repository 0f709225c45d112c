"""The panel that shows a lesson beside the live cluster."""

from __future__ import annotations

from collections.abc import Awaitable, Sequence
from functools import lru_cache, partial
from string import ascii_uppercase

from textual.geometry import Offset

from raft.printable import abridged, printable
from raftviz.api.lab import Lab
from raftviz.commands.clients import ClientCommand
from raftviz.commands.language import Command, parse, try_parse
from raftviz.commands.teach import Teach
from raftviz.commands.time import Advance, Freeze, Rate, RunUntil, StepCommand, StepUntil, Thaw
from raftviz.lesson import Lesson, LessonRun, Outline, SceneError, Step, after
from raftviz.lesson.challenge.attempt import ChallengeRun
from raftviz.lesson.notices import NoticeKind
from raftviz.lesson.progress import LessonProgress, ProgressStore
from raftviz.model.events import Event
from raftviz.script.subject import NO_SUBJECT, resolve_subject
from raftviz.share.poll import Poll
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.layout import AUTO
from raftviz.tui.screens.lessons import StepsScreen
from raftviz.tui.state.keys import Button, next_in_cycle
from raftviz.tui.state.screen import SETTING_UP, ScreenState
from raftviz.tui.teaching.box import Box, BoxPage, Pages, draw_page, paginate, rows_needed
from raftviz.tui.teaching.sheet import Kind, LessonSheet, next_button
from raftviz.tui.teaching.stages import Blocks, Parts, Reading, Stage, block, closing, for_reader
from raftviz.tui.widgets.panel import Panel

MAX_TITLE, MAX_NOTES = 100, 1200
"""The most characters of a title, and of the teacher's notes, that are sent to other viewers."""
BACK, MORE = Button("back", "N", "back"), next_button("more ▼")
HINT, STEPS = Button("hint", "m", "hint"), Button("steps", "j", "steps")
AGAIN, EARLIER = Button("again", "s", "reset"), Button("up", "▲", "earlier")
GLOSSARY = Button("glossary", ";", "glossary")
NOT_YET = block(Kind.REMARK, "goal: not yet")
SETTING_SCENE = block(Kind.REMARK, "setting the scene …")
BEFORE_THE_ANSWER = Stage.TEXT, Stage.QUESTION, Stage.CHOICES, Stage.VOTES
VERDICTS = frozenset({"safety", "broken", "sides"})
"""The parts of the screen that judge the cluster, and so could answer an open question."""
NOTICE_LOOKS = {
    NoticeKind.OFF_PATH: Kind.BAD,
    NoticeKind.SPOILED: Kind.BAD,
    NoticeKind.LOST: Kind.BAD,
    NoticeKind.OUTDATED: Kind.REMARK,
    NoticeKind.SKIPPED: Kind.REMARK,
}
"""The look of the notices that are not drawn as warnings."""


class LessonPanel(Panel):
    """Shows a step's text, question, task and hints, and navigates between steps."""

    MOVES = True
    """The panel is redrawn as time passes, because a step's setup can finish without an event."""
    WHEEL_STEPS = 1
    REVISITS = True
    """Whether a step that is done opens at its explanation."""
    RUN = ChallengeRun
    """The class that plays the steps."""
    NEXT_LABEL, LAST_LABEL = "next step", "finish"
    """The label of the button that leaves a step, and that leaves the last one."""
    opens_at = 0
    """The step to open at, counted from 1. With 0, the saved progress decides."""
    paged = True
    """Whether the reader sees this panel's pages, and not the whole ``sheet`` elsewhere."""

    def __init__(
        self, state: ScreenState, lesson: Lesson, progress: ProgressStore | None, *, id: str
    ) -> None:
        super().__init__(state, id=id)
        self._progress = progress
        self._earlier_layout = state.layout
        """The layout to return to when the lesson closes."""
        self._saved: LessonProgress | None = None
        self._lesson = lesson
        self._run: ChallengeRun | None = None
        self._hint: str | None = None
        """The hint that is shown."""
        self._error = ""
        """Why the cluster could not be set up for the current step; empty if there was no error."""
        self._next: Outline | None = None
        """The lesson to offer next, which is set once the reader finishes the current lesson."""
        self._is_waiting = False
        """Whether the lab was last told that the reader waits for the goal."""
        self._finished = False
        """Whether the reader has advanced past the last step."""
        self._turned: tuple[Blocks, int] = (), 0
        """The first block of the premise, and the number of pages turned since it appeared."""
        self._rows: dict[tuple[int, int], int] = {}
        """The results of ``rows_wanted``, by step index (-1 after the last step) and width."""

    @property
    def _index(self) -> int:
        return 0 if self._run is None else self._run.index

    @property
    def main_picture(self) -> str:
        """The picture that the current step is about: "cluster" or "logs"."""
        return self._lesson.steps[self._index].layout

    def footer_keys(self) -> list[Button]:
        """Return the buttons of the footer, the most important first."""
        sheet = self.sheet
        pages, page = self._pages(sheet)
        buttons = self._page_buttons(sheet)
        box_has_buttons = self.display and Box(*self.content_size).has_buttons
        if box_has_buttons:
            buttons = [one for one in buttons if one.name in (HINT.name, AGAIN.name)]
        letters = [one.letter.lower() for one in sheet.prompt if one.letter]
        if letters and page >= pages.prompt:
            buttons.insert(not box_has_buttons, Button("answer", f"a-{letters[-1]}", "answer"))
        buttons += [*self._time_buttons(), GLOSSARY]
        return [*sorted(buttons, key=lambda one: one in (BACK, EARLIER)), STEPS]

    def _time_buttons(self) -> list[Button]:
        """Return the time controls that the open task needs."""
        run = self._run
        if run is None or self._finished or self._stage(run) is not Stage.TASK:
            return []
        used, frozen = _kinds_of(run.step.solution), self.state.frozen
        steps = used & {StepCommand, StepUntil, Advance}
        buttons = [Button("step", ".", "step")] if steps and frozen else []
        if steps or used & {Freeze, Thaw, Rate, RunUntil} or (frozen and run.is_waiting):
            buttons.append(Button("freeze", "Space", "run" if frozen else "freeze"))
        return buttons

    def _needs(self, run: LessonRun) -> tuple[str, ...]:
        """Return ``LessonSheet.needs``. It has no move if finding the move is the task."""
        if self._finished or not run.ready or self._stage(run) is not Stage.TASK or run.notice:
            return ()
        moves = () if run.step.conceal else run.pending_moves[:1]
        time = self._time_buttons()[:1] if self.state.frozen else []
        return *(move for move in moves if move != "*"), *(one.name for one in time)

    def rows_wanted(self, width: int) -> int:
        """Return the number of rows that show each stage of the step without paging."""
        if (key := (-1 if self._finished else self._index, width)) not in self._rows:
            step = self._lesson.steps[self._index]
            wrong = None if step.question is None else int(not step.question.answer)
            standing = block(Kind.REMARK, self._run.standing if self._run else "")
            reading = Reading(wrong, status=(*NOT_YET, *standing) if step.goal else ())
            readings = {Stage.CHOICES: Reading()}
            stages = [
                self._parts(step, stage, readings.get(stage, reading))
                for stage in self._stages(step)
            ]
            if self._finished and self._run is not None:
                stages = [self._ending(self._run)[1]]
            sheets = (LessonSheet("", premise=one.premise, prompt=one.prompt) for one in stages)
            self._rows[key] = max(rows_needed(sheet, width) for sheet in sheets)
        return self._rows[key]

    @property
    def spoken_lines(self) -> list[str]:
        """The panel's current paragraphs, for screen readers; none while a scene is set up."""
        return [] if self._run is None or self.state.is_setting_up else self.sheet.spoken_lines

    # --- Navigation --------------------------------------------------------------------------

    def start(self, lab: Lab) -> None:
        """Start the lesson in ``lab``. Later calls do nothing."""
        if self._run is None:
            view, usual = self.state.live.view, self.state.initial_settings
            self._run = self.RUN(self._lesson, lab, view, usual=usual)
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

    def view_changed(self, events: Sequence[Event]) -> None:
        """Check the goal after these events, and hide a hint that no longer applies."""
        if self._run is None:
            return
        try:
            self._run.view_changed(events)
            if self._hint is not None and self._hint not in self._run.hints():
                self._hint = None
        except SceneError as error:
            self._fail(error)
        self._after_change()

    def _after_change(self) -> None:
        self._direct_screen()
        self._save_progress()
        run = self._run
        if run and run.ready and not self.state.frozen and run.is_waiting != self._is_waiting:
            self.run_worker(self._announce(run), group="announcement")

    def _announce(self, run: LessonRun) -> Awaitable[object]:
        """Tell the lab and its viewers of the step, and whether the reader waits for its goal."""
        self._is_waiting = run.is_waiting
        return self._lab.command(_teach_command(run))

    def _direct_screen(self) -> None:
        """Highlight the step's subject, and hide what would give its answer away."""
        if (run := self._run) is None or not self.is_attached:
            return
        self.state.set_up(on=self._is_unwatched(run))
        subject = run.step.subject if run.ready and not self._finished else ""
        self.state.subject = resolve_subject(subject, self.state.live.view.leader)
        self.state.conceal_faults(on=not self._finished and self._conceals(run))
        self.state.asks_prediction = self._asks(run)
        self.state.hidden = frozenset() if self._finished else run.step.hidden
        if self.state.asks_prediction and not run.step.conceal:  # a diagnosis needs its symptoms
            self.state.hidden |= VERDICTS

    def _asks(self, run: LessonRun) -> bool:
        """Return whether the step has a question whose answer is still to come."""
        has_question = run.step.question is not None and not self._finished
        return has_question and self._stage(run) in BEFORE_THE_ANSWER

    def refusal(self, command: Command) -> str:
        """Return why the reader must not give the lab a command now; empty if they may."""
        if self.state.is_setting_up:
            return SETTING_UP
        return "" if self._run is None or self._finished else self._run.refusal(command)

    def _is_unwatched(self, run: LessonRun) -> bool:
        """Return whether the lab plays commands that the screen should not animate."""
        return not (run.ready or self._error)

    def _conceals(self, run: LessonRun) -> bool:
        return run.conceals

    def on_unmount(self) -> None:
        if self._run is not None:
            self._run.stop()
        self.state.subject, self.state.asks_prediction = NO_SUBJECT, False
        self.state.hidden = frozenset()
        chosen = self.state.step_layout
        self.state.layout = self._earlier_layout if chosen == AUTO else chosen
        self.state.conceal_faults(on=False)
        self.state.set_up(on=False)

    def next(self) -> None:
        """Do what the next button says.

        That is the first that applies: turn the page, skip the open question or task, go to the
        next step, finish the lesson, or open the following lesson.
        """
        run = self._run
        if run is None:
            return
        pages, page = self._pages(self.sheet)
        if page + 1 < len(pages.pages):
            self._turn_to(page + 1)
        elif self._finished:
            if self._next is not None:
                self.post_message(self.Commanded(f"lesson {self._next.name}"))
        elif not self._error and self._advance(run):
            self._turned = (), 0
        elif run.index + 1 < len(self._lesson.steps):
            self._go(run.index + 1)
        else:
            self._finished, self._next = True, after(self._lesson.name)
        self._after_change()

    def _advance(self, run: LessonRun) -> bool:
        """Go to the next stage of the step. Return False if there is none."""
        return run.pass_by()

    def back(self) -> None:
        """Go to the previous page, stage or step."""
        if self._run is None:
            return
        pages, page = self._pages(self.sheet)
        if page > pages.first:
            self._turn_to(page - 1)
        elif self._finished or self._retreat(self._run):
            self._finished, self._turned = False, ((), 0)
            self._after_change()
        elif self._run.index > 0:
            self._go(self._run.index - 1)

    def _is_at_start(self, run: LessonRun) -> bool:
        """Return whether there is no earlier step or stage to go back to."""
        return run.index == 0

    def _retreat(self, run: LessonRun) -> bool:
        """Go to the previous stage of the step. Return False if there is none to return to."""
        return False

    def _save_progress(self) -> None:
        """Save the progress if it has changed. A finished lesson keeps only its done steps."""
        if self._progress is None or self._run is None:
            return
        reading = self._run.reading
        reading = LessonProgress(done=reading.done) if self._finished else reading
        if reading != self._saved:
            self._saved = reading
            self._progress.save(self._lesson.name, reading)

    def again(self) -> None:
        """Reset the step's scene. Forget the answer too, unless a notice offered the reset."""
        if (run := self._run) is None:
            return
        if self._notice(run) and not self._finished:
            self._reset(run.index)
        else:
            run.ask_again()
            self._go(run.index)
        run.revisits = False

    def jump(self) -> None:
        """Let the user choose a step."""
        if self._run is not None:
            self.app.push_screen(StepsScreen(self._run, self._go))

    def _go(self, index: int) -> None:
        """Open a step at its first stage or, if it is done, at its explanation."""
        if self.REVISITS and (run := self._run) is not None:
            step = self._lesson.steps[index]
            is_done = index in run.done and (step.question is None or index in run.answers)
            run.revisits = is_done and bool(step.goal and step.explanation)
        self._reset(index)

    def _reset(self, index: int) -> None:
        self.state.last_command, self.state.notice = None, ""  # they belong to the old step
        self._hint, self._finished, self._turned = None, False, ((), 0)
        self.state.layout = self.state.step_layout
        self.state.set_up(on=True)
        # A coroutine would never be awaited if the worker is cancelled before it starts.
        self.run_worker(partial(self._set_scene, index), group="scene")  # type: ignore[arg-type]

    async def _set_scene(self, index: int) -> None:
        assert self._run is not None
        self._error = ""
        try:
            await self._run.go(index)
        except SceneError as error:
            self._fail(error)
        announcement = self._announce(self._run)
        self._after_change()
        await announcement

    def _fail(self, error: SceneError) -> None:
        """Show the error in the panel too, since the next command overwrites the status line."""
        self._error = self.state.notice = str(error)

    def hint(self) -> None:
        """Cycle through the hints that currently apply."""
        if self._run is None:
            return
        if self._run.asks:
            self.state.notice = "the question comes first: answer it with a letter, or press n"
            return
        if not self._run.ready:
            self.state.notice = SETTING_UP
            return
        try:
            helping = self._run.hints()
        except SceneError as error:
            self._fail(error)
            return
        if not helping:
            self.state.notice = "no hint helps now" if self._run.step.hints else "there is no hint"
            return
        self.state.notice = ""
        self._hint = next_in_cycle(self._hint, helping)
        self._turn_to(self._pages(self.sheet)[0].prompt)

    def answer(self, choice: int) -> None:
        """Answer the step's question, or turn to it if it is on a later page."""
        if self._run is None:
            return
        pages, page = self._pages(self.sheet)
        if self._stage(self._run) is Stage.CHOICES and page < pages.prompt:
            self._turn_to(pages.prompt)
        else:
            self._choose(self._run, choice)
            self._after_change()

    def _choose(self, run: LessonRun, choice: int) -> None:
        run.answer(choice)

    # --- Guests ------------------------------------------------------------------------------

    @property
    def poll(self) -> Poll | None:
        """The question that guests currently see, if any."""
        run = self._run
        question = None if run is None or self._error or self._finished else run.step.question
        if run is None or question is None or (revealed := self._is_revealed(run)) is None:
            return None
        text = printable(" ".join(question.text.replace("`", "").split()))
        choices = tuple(printable(choice.replace("`", "")) for choice in question.choices)
        return Poll(text, choices, question.answer if revealed else None)

    def _is_revealed(self, run: LessonRun) -> bool | None:
        """Return whether the answer is revealed, or None if the question is not shown."""
        if run.index in run.answers:
            return True
        return False if run.asks else None

    @property
    def _turnout(self) -> str:
        """How many guests have voted, without revealing for what."""
        votes, guests = sum(self.state.votes), self.state.guests
        return f"{votes} of {max(guests, votes)} have voted." if guests else ""

    # --- The sheet ---------------------------------------------------------------------------

    @property
    def sheet(self) -> LessonSheet:
        """What the panel shows now, before it is divided into pages."""
        run, title = self._run, printable(self._lesson.title)
        if run is None:
            return LessonSheet(title, premise=block(Kind.REMARK, "starting the servers …"))
        heading = "Question" if self._asks(run) else run.step.title  # a title could answer it
        if self._finished:
            heading, parts = self._ending(run)
        elif self._error:
            remedy = block(Kind.REMARK, "Press `s` to reset the step.")
            parts = Parts(prompt=(*block(Kind.BAD, self._error), *remedy))
        else:
            turnout = block(Kind.REMARK, self._turnout)
            answer = run.answers.get(run.index)
            status = *self._status(run), *block(Kind.REMARK, run.standing)
            reading = Reading(answer, self.state.votes, turnout, status, self._notice(run))
            parts = self._parts(run.step, self._stage(run), reading)
        return LessonSheet(
            printable(heading),
            step=run.index + 1,
            steps=len(self._lesson.steps),
            done=frozenset(index + 1 for index in run.done),
            premise=parts.premise,
            prompt=parts.prompt,
            buttons=self._buttons(run),
            folded=parts.folded,
            lesson=title,
            needs=self._needs(run),
            variables=_variables_of((*run.step.scene, *run.step.solution)),
        )

    def _ending(self, run: LessonRun) -> tuple[str, Parts]:
        """Return the title and the blocks that follow the last step."""
        title = "Summary" if self._lesson.summary else run.step.title
        return title, closing(self._lesson, run.done, self._next)

    def _notice(self, run: LessonRun) -> Blocks:
        if (notice := run.notice) is None:
            return ()
        return block(NOTICE_LOOKS.get(notice.kind, Kind.HINT), notice.text)

    def _stages(self, step: Step) -> list[Stage]:
        return [Stage.CHOICES, Stage.TASK, Stage.EXPLANATION]

    def _stage(self, run: LessonRun) -> Stage:
        return Stage.CHOICES if run.asks else Stage.EXPLANATION if run.explains else Stage.TASK

    def _parts(self, step: Step, stage: Stage, reading: Reading) -> Parts:
        return for_reader(step, stage, reading)

    def _status(self, run: LessonRun) -> Blocks:
        """Return the state of the goal, or a hint while the reader works on it."""
        if run.goal_met:
            return block(Kind.GOOD, "goal reached")
        if self._stage(run) is Stage.EXPLANATION and run.step.goal is not None:
            return ()
        if self._hint is not None:
            return block(Kind.HINT, f"Hint: {self._hint}")
        if run.step.goal is None:
            return ()
        return NOT_YET if run.ready else SETTING_SCENE

    def _buttons(self, run: LessonRun) -> tuple[Button, ...]:
        if self._finished:
            onward = next_button("next lesson") if self._next else None
            return onward or Button("lessons", "L", "lessons"), BACK, STEPS
        label = self._onward_label(run) if self._error else self._next_label(run)
        back = [] if self._is_at_start(run) else [BACK]
        return next_button(label), *self._helping(run), *back, STEPS

    def _helping(self, run: LessonRun) -> list[Button]:
        has_hint = self._stage(run) is Stage.TASK and run.step.hints and not run.goal_met
        reset = [AGAIN] if self._error or self._notice(run) else []
        return [*reset, HINT] if has_hint and not self._error else reset

    def _next_label(self, run: LessonRun) -> str | None:
        return self._onward_label(run) if run.explains else None

    def _onward_label(self, run: LessonRun) -> str:
        return self.NEXT_LABEL if run.index + 1 < len(self._lesson.steps) else self.LAST_LABEL

    # --- Pages -------------------------------------------------------------------------------

    def _pages(self, sheet: LessonSheet) -> tuple[Pages, int]:
        """Return the pages and the index of the open one. A hidden panel has one empty page."""
        width, height = self.content_size
        if not (self.paged and self.display and width and height):
            return Pages((BoxPage((), 0),)), 0
        pages = paginate(sheet, Box(width, height))
        premise, turned = self._turned
        page = pages.first + (turned if premise == sheet.premise[:1] else 0)
        return pages, min(max(page, 0), len(pages.pages) - 1)

    def _turn_to(self, page: int) -> None:
        sheet = self.sheet
        self._turned = sheet.premise[:1], page - self._pages(sheet)[0].first

    def scroll(self, lines: int) -> None:
        """Turn one page back (positive), as far as the folded parts, or one page forward."""
        self._turn_to(self._pages(self.sheet)[1] + (-1 if lines > 0 else 1))
        self.repaint()

    def _page_buttons(self, sheet: LessonSheet) -> list[Button]:
        """Return the buttons of the open page. Before the last page, next offers more text."""
        pages, page = self._pages(sheet)
        buttons = [one for one in sheet.buttons if one is not STEPS]
        if page + 1 < len(pages.pages):
            buttons = [MORE, *(one for one in buttons if one in (AGAIN, BACK))]
        return [*buttons, EARLIER] if page else buttons

    def draw(self, canvas: Canvas) -> None:
        """Draw the open page."""
        sheet = self.sheet
        pages, page = self._pages(sheet)
        buttons = self._page_buttons(sheet)
        self._keys_at = draw_page(canvas, self.state.palette, sheet, pages.pages[page], buttons)

    def clicked(self, at: Offset) -> None:
        """Choose the answer or press the button that was clicked."""
        name = next((name for region, name in self._keys_at.items() if region.contains(*at)), None)
        if name is not None and name.isupper():
            self.answer(ascii_uppercase.index(name))
        elif name == EARLIER.name:
            self.scroll(1)
        elif name is not None:
            self.post_message(self.Pressed(name))


@lru_cache(maxsize=1)
def _kinds_of(commands: tuple[str, ...]) -> frozenset[type]:
    return frozenset(type(parse(line)) for line in commands)


@lru_cache(maxsize=1)
def _variables_of(commands: tuple[str, ...]) -> frozenset[str]:
    parsed = map(try_parse, commands)
    return frozenset(printable(one.key) for one in parsed if isinstance(one, ClientCommand))


def _teach_command(run: LessonRun) -> str:
    """Return the ``teach`` command that publishes the current step, its notes and answers."""
    step = run.step
    heading, notes = f"{run.progress}: {step.title}", [step.notes] if step.notes else []
    if (question := step.question) is not None:
        letter, right = ascii_uppercase[question.answer], question.choices[question.answer]
        heading, notes = run.progress, [step.title, *notes, f"Answer: {letter}  {right}"]
    if step.solution:
        notes.append(f"Solution: {' · '.join(step.solution)}")
    title, text = abridged(run.lesson.title, MAX_TITLE), "\n".join(notes)[:MAX_NOTES]
    return str(Teach(title, abridged(heading, MAX_TITLE), text, run.is_waiting))
