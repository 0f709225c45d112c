"""The panel that shows a lesson beside the live cluster.

It presents the lesson to a single reader. The panels for a class, a tour and a quiz override its
public methods, and no others.
"""

from __future__ import annotations

import enum
from collections.abc import Awaitable, Sequence
from functools import lru_cache, partial

from raft.printable import printable
from raftviz.api.lab import Lab
from raftviz.commands.clients import ClientCommand
from raftviz.commands.language import Command, try_parse
from raftviz.lesson import Lesson, LessonRun, Outline, SceneError, Step
from raftviz.lesson.challenge.rules import ChallengeRules
from raftviz.lesson.curriculum.listing import following
from raftviz.lesson.notices import NoticeKind
from raftviz.lesson.referee.moves import ANY
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.lesson.variations import ReachScene, on_new_cluster
from raftviz.model.events import Event
from raftviz.script.subject import NO_SUBJECT, resolve_subject
from raftviz.share.poll import Poll
from raftviz.tui.draw.layout import AUTO
from raftviz.tui.screens.lessons import StepsScreen
from raftviz.tui.state.keys import Button, next_in_cycle
from raftviz.tui.state.screen import SETTING_UP, ScreenState
from raftviz.tui.teaching.buttons import (
    AGAIN,
    BACK,
    EARLIER,
    GLOSSARY,
    HINT,
    LESSONS,
    SKIP_ANYWAY,
    STEPS,
    answer_buttons,
    page_buttons,
    task_time_buttons,
)
from raftviz.tui.teaching.notes import poll_of, teach_command
from raftviz.tui.teaching.pages.box import Box, rows_needed
from raftviz.tui.teaching.sheet import Blocks, Kind, LessonSheet, next_button
from raftviz.tui.teaching.sheet_panel import SheetPanel
from raftviz.tui.teaching.stages import Parts, Reading, Stage, block, closing, for_reader

NOT_YET = block(Kind.REMARK, "goal: not yet")
SETTING_SCENE = block(Kind.REMARK, "setting the scene …")
UNANSWERED = "choose an answer, or press n again to skip the question"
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


class PollState(enum.Enum):
    """What guests see of a step's question."""

    HIDDEN = enum.auto()
    OPEN = enum.auto()
    REVEALED = enum.auto()


class LessonPanel(SheetPanel):
    """Shows a step's text, question, task and hints, and navigates between steps."""

    MOVES = True
    """The panel is redrawn as time passes, because a step's setup can finish without an event."""
    REVISITS = True
    """Whether a step that is done opens at its explanation."""
    NEXT_LABEL = "next step"
    """The label of the button that leaves a step."""
    LAST_LABEL = "finish"
    """The label of the button that leaves the last step."""
    opens_at = 0
    """The step to open at, counted from 1. With 0, the saved progress decides."""

    def __init__(
        self,
        state: ScreenState,
        lesson: Lesson,
        progress: ProgressStore | None,
        *,
        id: str,
        reach_scene: ReachScene = on_new_cluster,
    ) -> None:
        """Without ``progress``, nothing is saved. ``reach_scene`` is passed to the run."""
        super().__init__(state, id=id)
        self.lesson = lesson
        self.run: LessonRun | None = None
        """The player; None until the lab has started."""
        self.rules = ChallengeRules()
        self.error: str | None = None
        """Why the current step cannot be played, or None if it can."""
        self.is_finished = False
        """Whether the reader has advanced past the last step."""
        self._reach_scene = reach_scene
        self._progress = progress
        self._saved: LessonProgress | None = None
        self._earlier_layout = state.layout
        """The layout to return to when the lesson closes."""
        self._hint: str | None = None
        """The hint that is shown."""
        self.next_lesson: Outline | None = None
        """The lesson to offer next, which is set once the reader finishes the current lesson."""
        self._is_waiting = False
        """Whether the lab was last told that the reader waits for the goal."""
        self._is_skip_requested = False
        """Whether the reader has pressed next once at the open question."""
        self.measured_rows: dict[tuple[int | None, int], int] = {}
        """The results of ``rows_wanted``, by step index (None after the last step) and width."""

    @property
    def step_index(self) -> int:
        """The index of the current step."""
        return 0 if self.run is None else self.run.index

    @property
    def position(self) -> tuple[str, int]:
        """The name of the lesson, and the step that the reader is on, from 1."""
        return self.lesson.name, self.opens_at if self.run is None else self.run.index + 1

    @property
    def main_picture(self) -> str:
        """The picture that the current step is about: "cluster" or "logs"."""
        return self.lesson.steps[self.step_index].layout

    # --- Following the run -------------------------------------------------------------------

    def start(self, lab: Lab) -> None:
        """Start the lesson in ``lab``. Later calls do nothing."""
        if self.run is not None:
            return
        self._lab = lab
        self.run = LessonRun(
            self.lesson,
            lab,
            self.state.live.view,
            usual=self.state.initial_settings,
            reach_scene=self._reach_scene,
            rules=self.rules,
        )
        saved = self._progress.load(self.lesson.name) if self._progress else LessonProgress()
        first = self.run.resume(saved)
        if self.opens_at:
            first = min(self.opens_at, len(self.lesson.steps)) - 1
        self.run.index = first  # otherwise step 1 would be shown and read out meanwhile
        self.open_step(first)

    def stop(self) -> None:
        """Stop giving the lab commands, and judging its events."""
        self.workers.cancel_node(self)
        if self.run is not None:
            self.run.stop()

    def continue_in(self, lab: Lab) -> None:
        """Set the current step again in a new lab. The reader's answers are kept."""
        if self.run is None:
            return
        self._lab = lab
        self.run.move_to(lab)
        if not self.is_finished:
            self.open_step(self.run.index)

    def on_unmount(self) -> None:
        """Stop the run, and undo what the lesson has changed on the screen."""
        self.stop()
        self.state.subject = NO_SUBJECT
        self.state.asks_prediction = False
        self.state.hidden = frozenset()
        chosen = self.state.step_layout
        self.state.layout = self._earlier_layout if chosen == AUTO else chosen
        self.state.conceal_faults(on=False)
        self.state.set_up(on=False)

    def view_changed(self, events: Sequence[Event]) -> None:
        """Check the goal after these events, and hide a hint that no longer applies."""
        if self.run is None:
            return
        try:
            self.run.view_changed(events)
            if self._hint is not None and self._hint not in self.run.hints():
                self._hint = None
        except SceneError as error:
            self.show_error(error)
        self.after_change()

    def after_change(self) -> None:
        """Bring the screen, the saved progress and the lab up to date with the run.

        While time runs, the lab is told when the reader starts or stops merely waiting for the
        goal.
        """
        self.direct_screen()
        self.save_progress()
        run = self.run
        if run and run.ready and not self.state.frozen and run.is_waiting != self._is_waiting:
            self.run_worker(self._announce(run), group="announcement")

    def _announce(self, run: LessonRun) -> Awaitable[object]:
        """Tell the lab and its viewers of the step, and whether the reader waits for its goal."""
        self._is_waiting = run.is_waiting
        return self._lab.command(teach_command(run))

    def direct_screen(self) -> None:
        """Highlight the step's subject, and hide what would give its answer away."""
        run = self.run
        if run is None or not self.is_attached:
            return
        self.state.set_up(on=self.is_unwatched(run))
        subject = run.step.subject if run.ready and not self.is_finished else ""
        self.state.subject = resolve_subject(subject, self.state.live.view.leader)
        self.state.conceal_faults(on=not self.is_finished and self.conceals(run))
        self.state.asks_prediction = self.awaits_answer(run)
        self.state.hidden = frozenset() if self.is_finished else run.step.hidden
        if self.state.asks_prediction and not run.step.conceal:  # a diagnosis needs its symptoms
            self.state.hidden |= VERDICTS

    def awaits_answer(self, run: LessonRun) -> bool:
        """Return whether the step has a question whose answer is still to come."""
        has_question = run.step.question is not None and not self.is_finished
        return has_question and self.stage(run) in BEFORE_THE_ANSWER

    def is_unwatched(self, run: LessonRun) -> bool:
        """Return whether the lab is still preparing the step, which the screen does not animate."""
        return not (run.ready or self.error)

    def conceals(self, run: LessonRun) -> bool:
        """Return whether the screen hides the step's injected faults."""
        return run.conceals

    def refusal(self, command: Command) -> str:
        """Return why the reader must not give the lab a command now; empty if they may."""
        if self.state.is_setting_up:
            return SETTING_UP
        return "" if self.run is None or self.is_finished else self.run.refusal(command)

    def save_progress(self) -> None:
        """Save the progress if it has changed. A finished lesson keeps only its done steps."""
        if self._progress is None or self.run is None:
            return
        progress = self.progress_of(self.run)
        if self.is_finished:
            progress = LessonProgress(done=progress.done)
        if progress != self._saved:
            self._saved = progress
            self._progress.save(self.lesson.name, progress)

    def progress_of(self, run: LessonRun) -> LessonProgress:
        """Return the progress to save while the lesson is open."""
        return run.reading

    def show_error(self, error: SceneError) -> None:
        """Show the error in the panel too, since the next command overwrites the status line."""
        self.error = self.state.notice = str(error)

    # --- The reader's keys -------------------------------------------------------------------

    def next(self) -> None:
        """Do what the next button says.

        That is the first that applies: turn the page, skip the open question or task, go to the
        next step, finish the lesson, or open the following lesson. Skipping a question takes two
        presses, because the same key turns the pages before it.
        """
        run = self.run
        if run is None:
            return
        page = self.current_page(self.sheet)
        may_skip = self._withdraw_skip()
        if not page.is_last:
            self.turn_to(page.number + 1)
        elif self.is_finished:
            if self.next_lesson is not None:
                self.post_message(self.Commanded(f"lesson {self.next_lesson.name}"))
        elif self.would_skip_question(run) and not may_skip:
            self._request_skip()
        elif not self.error and self.advance(run):
            self.pager.reset()
        elif run.index + 1 < len(self.lesson.steps):
            self.open_step(run.index + 1)
        else:
            self.finish(run)
        self.after_change()

    def would_skip_question(self, run: LessonRun) -> bool:
        """Return whether advancing skips a question. In a class, it reveals the answer instead."""
        return self.stage(run) is Stage.CHOICES and not (self.error or self.state.in_class)

    def _request_skip(self) -> None:
        """Warn that the question is unanswered, and let the next press skip it."""
        self._is_skip_requested = True
        if self.paged and self.state.has_keyboard:  # otherwise the reader has buttons, and no keys
            self.state.notice = UNANSWERED

    def _withdraw_skip(self) -> bool:
        """Remove the warning about an unanswered question. Return whether it was shown."""
        was_requested = self._is_skip_requested
        self._is_skip_requested = False
        if was_requested:
            self.state.notice = ""
        return was_requested

    def back(self) -> None:
        """Go to the previous page, stage or step."""
        if self.run is None:
            return
        self._withdraw_skip()
        page = self.current_page(self.sheet)
        if page.number > page.pages.first:
            self.turn_to(page.number - 1)
        elif self.is_finished or self.retreat(self.run):
            self.is_finished = False
            self.pager.reset()
            self.after_change()
        elif self.run.index > 0:
            self.open_step(self.run.index - 1)

    def again(self) -> None:
        """Restart the step. Forget the answer too, unless a warning about the cluster is shown."""
        run = self.run
        if run is None:
            return
        if self.notice(run) and not self.is_finished:
            self.reset_step(run.index)
        else:
            run.ask_again()
            self.open_step(run.index)
        run.revisits = False

    def jump(self) -> None:
        """Let the user choose a step."""
        if self.run is not None:
            StepsScreen(self.run, self.open_step).open(self.app)

    def hint(self) -> None:
        """Cycle through the hints that currently apply."""
        if self.run is None:
            return
        if self.run.asks:
            self.state.notice = "the question comes first: answer it with a letter, or press n"
            return
        if not self.run.ready:
            self.state.notice = SETTING_UP
            return
        try:
            hints = self.run.hints()
        except SceneError as error:
            self.show_error(error)
            return
        if not hints:
            self.state.notice = "no hint helps now" if self.run.step.hints else "there is no hint"
            return
        self.state.notice = ""
        self._hint = next_in_cycle(self._hint, hints)
        self.turn_to_prompt()

    def answer(self, choice: int) -> None:
        """Answer the step's question, or turn to it if it is on a later page."""
        if self.run is None:
            return
        self._withdraw_skip()
        page = self.current_page(self.sheet)
        if self.stage(self.run) is Stage.CHOICES and page.precedes_prompt:
            self.turn_to_prompt()
        else:
            self.choose(self.run, choice)
            self.after_change()

    # --- Steps -------------------------------------------------------------------------------

    def open_step(self, index: int) -> None:
        """Open a step at its first stage or, if it is done, at its explanation."""
        run = self.run
        if self.REVISITS and run is not None:
            step = self.lesson.steps[index]
            is_done = index in run.done and (step.question is None or index in run.answers)
            run.revisits = is_done and bool(step.goal and step.explanation)
        self.reset_step(index)

    def reset_step(self, index: int) -> None:
        """Clear what the screen shows of the last attempt, and start preparing a step's cluster."""
        self.state.last_command = None
        self.state.notice = ""
        self.state.layout = self.state.step_layout
        self.state.set_up(on=True)
        self._hint = None
        self._is_skip_requested = False
        self.is_finished = False
        self.pager.reset()
        # A coroutine would never be awaited if the worker is cancelled before it starts.
        self.run_worker(partial(self.set_scene, index), group="scene")  # type: ignore[arg-type]

    async def set_scene(self, index: int) -> None:
        """Prepare the cluster for a step, and tell the other viewers. Show any error."""
        assert self.run is not None
        self.error = None
        try:
            await self.run.go(index)
        except SceneError as error:
            self.show_error(error)
        announcement = self._announce(self.run)
        self.after_change()
        await announcement

    def finish(self, run: LessonRun) -> None:
        """Leave the last step for the lesson's ending."""
        self.is_finished = True
        self.next_lesson = following(self.lesson.name)

    # --- The stages of a step ----------------------------------------------------------------

    def stages(self, step: Step) -> list[Stage]:
        """Return the stages in which a step may be shown, in order."""
        return [Stage.CHOICES, Stage.TASK, Stage.EXPLANATION]

    def stage(self, run: LessonRun) -> Stage:
        """Return the stage that is shown."""
        if run.asks:
            return Stage.CHOICES
        return Stage.EXPLANATION if run.explains else Stage.TASK

    def advance(self, run: LessonRun) -> bool:
        """Go to the next stage of the step. Return False if there is none."""
        return run.pass_by()

    def retreat(self, run: LessonRun) -> bool:
        """Go to the previous stage of the step. Return False if there is none to return to."""
        return False

    def is_at_start(self, run: LessonRun) -> bool:
        """Return whether there is no earlier step or stage to go back to."""
        return run.index == 0

    def choose(self, run: LessonRun, choice: int) -> None:
        """Take the choice with this index as the reader's answer."""
        run.answer(choice)

    # --- Guests ------------------------------------------------------------------------------

    @property
    def poll(self) -> Poll | None:
        """The question that guests currently see, if any."""
        run = self.run
        if run is None or run.step.question is None or self.error or self.is_finished:
            return None
        state = self.poll_state(run)
        if state is PollState.HIDDEN:
            return None
        return poll_of(run.step.question, is_revealed=state is PollState.REVEALED)

    def poll_state(self, run: LessonRun) -> PollState:
        """Return what guests see of the step's question."""
        if run.index in run.answers:
            return PollState.REVEALED
        return PollState.OPEN if run.asks else PollState.HIDDEN

    def _turnout(self) -> Blocks:
        """Return a remark on how many guests have voted, without revealing for what."""
        if not self.state.guests:
            return ()
        votes = sum(self.state.votes)
        return block(Kind.REMARK, f"{votes} of {max(self.state.guests, votes)} have voted.")

    # --- The sheet ---------------------------------------------------------------------------

    @property
    def sheet(self) -> LessonSheet:
        """What the panel shows now, before it is divided into pages."""
        run = self.run
        title = printable(self.lesson.title)
        if run is None:
            return LessonSheet(title, premise=block(Kind.REMARK, "starting the servers …"))
        if self.is_finished:
            heading, parts = self.ending(run)
        else:
            heading = self._heading(run)
            parts = self._current_parts(run)
        return LessonSheet(
            printable(heading),
            step=run.index + 1,
            steps=len(self.lesson.steps),
            done=frozenset(index + 1 for index in run.done),
            premise=parts.premise,
            prompt=parts.prompt,
            buttons=self._buttons(run),
            folded=parts.folded,
            lesson=title,
            needs=self._needs(run),
            variables=_keys_of_store((*run.step.scene, *run.step.solution)),
        )

    @property
    def spoken_lines(self) -> list[str]:
        """The panel's current paragraphs, for screen readers; none while a scene is set up."""
        return [] if self.run is None or self.state.is_setting_up else self.sheet.spoken_lines

    def _heading(self, run: LessonRun) -> str:
        """Return the step's title, unless its question is open: the title could answer that."""
        if self._is_skip_requested:
            return "Not answered yet"
        if self.awaits_answer(run) and not (run.ready or self.error):
            return "Setting the scene …"  # the picture does not yet show what the text says
        return "Question" if self.awaits_answer(run) else run.step.title

    def _current_parts(self, run: LessonRun) -> Parts:
        """Return the text of the step's stage (question, task or explanation), or its error."""
        if self.error:
            remedy = block(Kind.REMARK, "Press `s` to reset the step.")
            return Parts(prompt=(*block(Kind.BAD, self.error), *remedy))
        reading = Reading(
            answer=run.answers.get(run.index),
            votes=self.state.votes,
            turnout=self._turnout(),
            status=(*self.status(run), *self._standing()),
            notice=self.notice(run),
        )
        return self.parts(run.step, self.stage(run), reading)

    def parts(self, step: Step, stage: Stage, reading: Reading) -> Parts:
        """Return the blocks that show one stage of a step."""
        return for_reader(step, stage, reading)

    def ending(self, run: LessonRun) -> tuple[str, Parts]:
        """Return the title and the blocks that follow the last step."""
        title = "Summary" if self.lesson.summary else run.step.title
        return title, closing(self.lesson, run.done, self.next_lesson)

    def notice(self, run: LessonRun) -> Blocks:
        """Return how the cluster disagrees with the step's text, if it does."""
        notice = run.notice
        if notice is None:
            return ()
        return block(NOTICE_LOOKS.get(notice.kind, Kind.HINT), notice.text)

    def status(self, run: LessonRun) -> Blocks:
        """Return the state of the goal, or a hint while the reader works on it."""
        if run.goal_met:
            return block(Kind.GOOD, "goal reached")
        if self.stage(run) is Stage.EXPLANATION and run.step.goal is not None:
            return ()
        if self._hint is not None:
            return block(Kind.HINT, f"Hint: {self._hint}")
        if run.step.goal is None:
            return ()
        return NOT_YET if run.ready else SETTING_SCENE

    def _standing(self) -> Blocks:
        """Return a challenge's rules and its count of commands; nothing in any other step."""
        if self.run is None:
            return ()
        return block(Kind.REMARK, self.rules.standing(self.run.step, is_solved=self.run.goal_met))

    def _needs(self, run: LessonRun) -> tuple[str, ...]:
        """Return the task's next command and the key that advances frozen time, for web controls.

        The command is left out if finding it is the task.
        """
        if self.is_finished or not run.ready or self.stage(run) is not Stage.TASK or run.notice:
            return ()
        needs = []
        if not run.step.conceal:
            needs += [move for move in run.pending_moves[:1] if move != ANY]
        if self.state.frozen:
            needs += [button.name for button in self.time_buttons()[:1]]
        return tuple(needs)

    # --- Buttons -----------------------------------------------------------------------------

    def _buttons(self, run: LessonRun) -> tuple[Button, ...]:
        """Return the sheet's buttons, from left to right."""
        if self.is_finished:
            onward = next_button("next lesson") if self.next_lesson else LESSONS
            return onward, BACK, STEPS
        label = self.onward_label(run) if self.error else self.next_label(run)
        onward = SKIP_ANYWAY if self._is_skip_requested else next_button(label)
        back = [] if self.is_at_start(run) else [BACK]
        return onward, *self.help_buttons(run), *back, STEPS

    def next_label(self, run: LessonRun) -> str | None:
        """Return the label of the next button, or None if it would skip a question or a task."""
        return self.onward_label(run) if run.explains else None

    def onward_label(self, run: LessonRun) -> str:
        """Return the label of the button that leaves the current step."""
        return self.NEXT_LABEL if run.index + 1 < len(self.lesson.steps) else self.LAST_LABEL

    def help_buttons(self, run: LessonRun) -> list[Button]:
        """Return the buttons that reset the step or show a hint, where they are of use."""
        if self.error:
            return [AGAIN]
        buttons = [AGAIN] if self.notice(run) else []
        if self.stage(run) is Stage.TASK and run.step.hints and not run.goal_met:
            buttons.append(HINT)
        return buttons

    def time_buttons(self) -> list[Button]:
        """Return the buttons that step, freeze or resume time, if the open task needs them."""
        run = self.run
        if run is None or self.is_finished or self.stage(run) is not Stage.TASK:
            return []
        return task_time_buttons(run, frozen=self.state.frozen)

    def footer_keys(self) -> list[Button]:
        """Return the buttons of the footer, the most important first.

        If the panel has its own row of buttons, the footer repeats only those for hint and reset.
        """
        sheet = self.sheet
        page = self.current_page(sheet)
        buttons = page_buttons(sheet, page)
        answer = [] if page.precedes_prompt else answer_buttons(sheet)
        if self.display and Box(*self.content_size).has_buttons:
            repeated = [one for one in buttons if one.name in (HINT.name, AGAIN.name)]
            buttons = [*answer, *repeated]
        else:
            buttons = [*buttons[:1], *answer, *buttons[1:]]  # the next button stays first
        buttons += [*self.time_buttons(), GLOSSARY]
        backward_last = sorted(buttons, key=lambda one: one in (BACK, EARLIER))
        return [*backward_last, STEPS]

    # --- Height ------------------------------------------------------------------------------

    def rows_wanted(self, width: int) -> int:
        """Return the number of rows that show each stage of the step without paging."""
        key = (None if self.is_finished else self.step_index, width)
        if key not in self.measured_rows:
            sheets = (
                LessonSheet("", premise=parts.premise, prompt=parts.prompt)
                for parts in self._longest_parts()
            )
            self.measured_rows[key] = max(rows_needed(sheet, width) for sheet in sheets)
        return self.measured_rows[key]

    def _longest_parts(self) -> list[Parts]:
        """Return the texts that decide the panel's height.

        They are the lesson's ending, or each stage of the step as it is after a wrong answer.
        """
        if self.is_finished and self.run is not None:
            _, ending = self.ending(self.run)
            return [ending]
        step = self.lesson.steps[self.step_index]
        wrong_answer = None
        if step.question is not None:
            wrong_answer = 1 if step.question.answer == 0 else 0
        status = (*NOT_YET, *self._standing()) if step.goal else ()
        answered = Reading(answer=wrong_answer, status=status)
        return [
            self.parts(step, stage, Reading() if stage is Stage.CHOICES else answered)
            for stage in self.stages(step)
        ]


@lru_cache(maxsize=1)
def _keys_of_store(commands: tuple[str, ...]) -> frozenset[str]:
    """Return the keys of the key-value store that the commands read or write."""
    parsed = map(try_parse, commands)
    return frozenset(printable(one.key) for one in parsed if isinstance(one, ClientCommand))
