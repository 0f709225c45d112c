"""Moves through a lesson: takes the reader's presses, opens steps and follows the run.

A ``LessonGuide`` supplies all that differs between a lesson, a class, a tour, a quiz and homework.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Protocol

from raft.printable import printable
from raftviz.api.lab import Lab
from raftviz.commands.language import Command
from raftviz.commands.traits import Purpose
from raftviz.lesson import Lesson, Outline, SceneError
from raftviz.lesson.curriculum.listing import following
from raftviz.lesson.saved_progress import ReaderWork
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.events import Event
from raftviz.model.poll import Poll
from raftviz.presenter.audience import poll_of, revisited_poll, teach_command, without_paths
from raftviz.presenter.barriers import (
    Barrier,
    barrier_at,
    confirmation_request,
    second_press_request,
)
from raftviz.presenter.bookmark import Bookmark, StepState
from raftviz.presenter.buttons import (
    BACK,
)
from raftviz.presenter.composition import sheet_of
from raftviz.presenter.erasure import asking_to_erase
from raftviz.presenter.guides.demonstration import FINISH
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.protocols import GuideHost
from raftviz.presenter.guides.reader import SETTING_SCENE
from raftviz.presenter.pages.page import Pages
from raftviz.presenter.pages.pager import CurrentPage, Pager
from raftviz.presenter.presentation import presentation_of, step_presentation
from raftviz.presenter.revisits import Revisits
from raftviz.presenter.sheet import SETTING_THE_SCENE, Kind, LessonSheet, next_button
from raftviz.presenter.situation import ReaderSituation
from raftviz.presenter.stages import BEFORE_THE_ANSWER, Stage, block
from raftviz.presenter.trail import LessonVisit, TaskState, Trail, Waypoint
from raftviz.presenter.visits import approach, place_of, state_of, visit_of
from raftviz.script.example import NO_EXAMPLE
from raftviz.viewer.keys import next_in_cycle
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.panel_names import AUTO, LESSON
from raftviz.viewer.screen import SETTING_UP, ScreenState
from raftviz.viewer.time_travel import TimeTravel

FINAL_ANSWER = "in a quiz, the first answer is final"
CLOSED_QUESTION = "this question is closed, until you reset its step"
NO_CLUSTER = "this step is only text, and has no cluster"


class Runtime(Protocol):
    """What a navigator needs of the application around it."""

    def start(self, group: str, work: Callable[[], Awaitable[object]]) -> None:
        """Run work in the background, beside the group's earlier work."""

    def cancel(self, group: str) -> None:
        """Cancel a group's work."""

    def cancel_all(self) -> None:
        """Cancel the work of every group."""

    def open_lesson(self, name: str) -> None:
        """Replace this lesson with another."""

    def list_steps(self, run: WatchedRun, choose: Callable[[int], None]) -> None:
        """Let the reader choose a step, and call ``choose`` with its index."""

    def await_key_release(self) -> None:
        """Ignore the latest key for as long as it is held down."""


class LessonNavigator:
    """Keeps the reader's place in a lesson, and supplies the sheet for that place."""

    opens_at = 0
    """The step to open at, counted from 1. With 0, the saved progress decides."""

    def __init__(
        self,
        state: ScreenState,
        lesson: Lesson,
        make_guide: Callable[[GuideHost], LessonGuide],
        travel: TimeTravel,
        runtime: Runtime,
        paginate: Callable[[LessonSheet], Pages],
    ) -> None:
        self.state = state
        self._runtime = runtime
        self._paginate = paginate
        self._pager = Pager()
        self.lesson = lesson
        self.run: WatchedRun | None = None
        """The player; None until the lab has started."""
        self.error: str | None = None
        """Why the current step cannot be played, or None if it can."""
        self.is_finished = False
        """Whether the reader has advanced past the last step."""
        self.has_played_on = False
        """Whether the reader has given the lab a command since then."""
        self.has_left_script = False
        """Whether the reader has given a command that affects the cluster, in this step."""
        self._earlier_layout = state.display.layout
        """The layout to return to when the lesson closes."""
        self._hint: str | None = None
        """The hint that is shown."""
        self.next_lesson: Outline | None = None
        """The lesson to offer next, which is set once the reader finishes the current lesson."""
        self._is_waiting = False
        """Whether the lab was last told that the reader waits for the goal."""
        self._awaits_second_press = False
        """Whether the reader has pressed next once at a barrier that takes two presses."""
        self._asks_to_erase = False
        """Whether the reader has pressed reset once at a quiz's score."""
        self._confirmation_request = ""
        """The notice that asks to confirm the marked choice, for as long as it applies."""
        self._is_scene_due = False
        """Whether a step has been opened, and the worker that sets its scene has yet to start."""
        self._is_on_screen = False
        """Whether a frame has followed the latest opening of a lesson. If not, keys are dropped."""
        self._seen_barriers: set[Barrier] = set()
        """The step's barriers that have been drawn to their last page, beside their scene."""
        self._paged_stage: Stage | None = None
        """The stage whose pages the pager counts."""
        self._opening = object()
        """The identity of this opening of the lesson. Another one takes its own votes."""
        self._former_work = ReaderWork()
        """The work in the bookmark at which the lesson opens."""
        self._destination: StepState | None = None
        """The state in that bookmark, until the step has reached it."""
        self.travel = travel
        self.trail = Trail(state, travel)
        self.revisits = Revisits(self, self.trail, self._pager, self._visit)
        self.guide = make_guide(self)

    @property
    def step_index(self) -> int:
        """The index of the step on the screen."""
        if self.trail.shown is not None:
            return self.trail.shown.place.step
        return 0 if self.run is None else self.run.index

    @property
    def position(self) -> tuple[str, int]:
        """The name of the lesson, and the step that the reader is on, from 1."""
        return self.lesson.name, self.opens_at if self.run is None else self.step_index + 1

    @property
    def has_scene(self) -> bool:
        """Whether the cluster is set up for the step that was opened last."""
        return self.run is not None and self.run.ready and not self._is_scene_due

    @property
    def presentation(self) -> LessonPresentation:
        """The step's subject, and the parts of the screen that would give its answer away."""
        run = self.run
        if run is None:
            first = step_presentation(self.lesson.steps[0], 0, plays=self.guide.is_tour)
            return replace(first, step=None, commands=(), marks=None, example=NO_EXAMPLE)
        return presentation_of(self.situation(run))

    @property
    def is_held(self) -> bool:
        """A tour's sentence waits for its picture, but a quiz's verdict appears at once."""
        return self.state.lesson.holds_picture and self.guide.is_tour

    def note_drawn(self) -> None:
        """Take note that a frame shows the sheet, in the panel or as HTML."""
        if self.run is None or self._is_scene_due or self.is_returning or self.revisits.is_active:
            return
        self._is_on_screen = True
        situation = self.situation(self.run)
        barrier = self._unseen_barrier(situation)
        is_blank = situation.is_unwatched and self.state.revisited is None
        if barrier is None or is_blank or self._is_covered:
            return
        if self.current_page(self.sheet).is_last:
            self._seen_barriers.add(barrier)

    def _unseen_barrier(self, situation: ReaderSituation) -> Barrier | None:
        barrier = barrier_at(situation)
        return None if barrier in self._seen_barriers else barrier

    @property
    def _is_covered(self) -> bool:
        """Whether another panel fills the screen. The HTML of a touch screen stays visible."""
        state = self.state
        can_be_covered = state.has_keyboard and not state.lesson.is_text_only
        return can_be_covered and state.display.enlarged not in (None, LESSON)

    # --- Bookmarks ---------------------------------------------------------------------------

    @property
    def bookmark(self) -> Bookmark | None:
        """Where the reader is; None until the lab has started."""
        if self.run is None:
            return None
        if self._destination is not None:
            state = self._destination
        elif self.trail.shown is not None:
            state = self.trail.shown.state
        else:
            state = state_of(self.situation(self.run))
        return Bookmark(self.lesson.steps[self.step_index].id, state, self.run.work)

    def return_to(self, bookmark: Bookmark) -> None:
        """Open at a bookmark, if the lesson still has its step. Call this before ``start``."""
        self._former_work = bookmark.work
        ids = [step.id for step in self.lesson.steps]
        if bookmark.step not in ids:
            return
        self.opens_at = ids.index(bookmark.step) + 1
        self._destination = bookmark.state

    @property
    def is_returning(self) -> bool:
        """Whether the step is on its way to a bookmark. Its text and its keys wait for that."""
        return self._destination is not None

    def _approach_bookmark(self, run: WatchedRun) -> None:
        destination = self._destination
        if destination is None or not (self.has_scene or self.error):
            return
        if not approach(self.situation(run), destination):
            return
        self._destination = None
        if destination.is_finished:
            self._show_ending()

    # --- Following the run -------------------------------------------------------------------

    def start(self, lab: Lab) -> None:
        """Start the lesson in ``lab``. Later calls do nothing."""
        if self.run is not None:
            return
        self._lab = lab
        self.run = WatchedRun(
            self.lesson,
            lab,
            self.state.live.view,
            usual=self.state.lab.initial_settings,
            reach_scene=self.guide.reach_scene,
            rules=self.guide.rules,
            quiz_answers=self.guide.quiz_answers,
        )
        requested = min(self.opens_at, len(self.lesson.steps)) - 1 if self.opens_at else None
        first = self.guide.record.resume(self.run, requested)
        self.guide.record.recall(self.run, self._former_work)
        self.run.needs_answers = not self.state.display.in_class
        self.run.call_at_goal(self.after_change)
        self.run.start_at(first)  # otherwise step 1 would be shown and read out meanwhile
        destination = self._destination
        self.open_step(first)  # this drops the destination, as any later jump must
        self._destination = destination
        if destination is not None and not destination.is_revisit:
            self.run.end_revisit()

    def stop(self) -> None:
        """Stop giving the lab commands, and judging its events."""
        self.revisits.end()
        self._runtime.cancel_all()
        if self.run is not None:
            self.run.stop()
        if self.guide.playback is not None:
            self.guide.playback.close()

    def continue_in(self, lab: Lab) -> None:
        """Set the current step again in a new lab. The reader's answers are kept."""
        if self.run is None:
            return
        self._lab = lab
        self.run.move_to(lab)
        self.trail.by_place.clear()  # the new lab has none of its pictures
        if not self.is_finished:
            self.open_step(self.run.index)

    def close(self) -> None:
        """Stop the run, and return to the user's layout."""
        self.stop()
        chosen = self.state.display.step_layout
        self.state.display.layout = self._earlier_layout if chosen == AUTO else chosen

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

    def withholds(self, waiting: Sequence[Event]) -> bool:
        """Return whether the screen must keep the goal's picture, and not show these events yet."""
        if self.run is None:
            return False
        had_met_goal = self.run.goal_met
        try:
            withholds = self.run.withholds(waiting)
        except SceneError as error:
            self.show_error(error)
            return False
        if self.run.goal_met != had_met_goal:
            self.after_change()
        return withholds

    def hand_over(self, command: Command) -> None:
        """Take note that the reader gives the lab a command."""
        self.has_played_on = self.is_finished
        self.has_left_script |= command.traits.purpose is not Purpose.INSPECT
        self.revisits.end()
        self.withdraw_request()
        if self.guide.playback is not None:
            self.guide.playback.hand_over()

    def after_change(self) -> None:
        """Bring the screen, the saved progress and the lab up to date with the run.

        While time runs, the lab is told when the reader starts or stops merely waiting for the
        goal.
        """
        run = self.run
        if run is not None and self.guide.playback is not None:
            self.guide.playback.follow(run)
        if run is not None:
            self._approach_bookmark(run)
        self.state.update_lesson()
        if run is None:
            return
        if self._awaits_second_press and barrier_at(self.situation(run)) is None:
            self.withdraw_request()  # running time has solved the challenge
        self._update_confirmation_request(run)
        if self._stage(run) is not self._paged_stage:
            self._paged_stage = self._stage(run)
            self._pager.reset()
        if not self.trail.ends_at(self._place(run)) and not self.situation(run).is_unwatched:
            self._note_visit(run)
        is_present_seen = not (self.revisits.is_active or self.is_returning)
        if is_present_seen:
            self.guide.record.save(run, is_finished=self.is_finished)
        if run.ready and not self.state.frozen and run.is_waiting != self._is_waiting:
            self._runtime.start("announcement", self._announcement(run))

    def _update_confirmation_request(self, run: WatchedRun) -> None:
        """Ask to confirm a newly marked choice. Stop asking once any tab has answered."""
        former = self._confirmation_request
        request = self._confirmation_request = confirmation_request(self.situation(run))
        if request == former:
            return
        if request or self.state.prompt.notice == former:
            self.state.prompt.notice = request

    def _announcement(self, run: WatchedRun) -> Callable[[], Awaitable[object]]:
        """Return the work that tells the lab the step, and whether the reader awaits its goal."""
        self._is_waiting = run.is_waiting
        return partial(self._lab.command, teach_command(run))

    def situation(self, run: WatchedRun) -> ReaderSituation:
        """Return where the reader stands in the present, also during a revisit."""
        return ReaderSituation(
            run=run,
            guide=self.guide,
            state=self.state,
            error=self.error,
            hint=self._hint,
            next_lesson=self.next_lesson,
            is_finished=self.is_finished,
            is_scene_due=self._is_scene_due or self.is_returning,
            awaits_second_press=self._awaits_second_press,
            has_left_script=self.has_left_script,
        )

    def _stage(self, run: WatchedRun) -> Stage:
        return self.guide.flow.view(run).stage

    def refusal(self, command: Command) -> str:
        """Return why the reader must not give the lab a command now; empty if they may."""
        if self.run is not None and self.run.step.is_text_only:
            return NO_CLUSTER
        run = None if self.is_finished else self.run
        if run is not None and (refusal := self.guide.flow.view(run).refusal):
            return refusal
        if self.state.lesson.is_setting_up:
            return SETTING_UP
        return "" if run is None else run.refusal(command)

    def show_error(self, error: SceneError) -> None:
        """Show the error in the panel too, since the next command overwrites the status line."""
        self.error = self.state.prompt.notice = str(error)

    # --- The reader's keys -------------------------------------------------------------------

    def next(self) -> None:
        """Do what the next button says.

        That is the first that applies: turn the page, skip the open question, show or skip the
        task, go to the next step, finish the lesson, or open the following lesson. A ``Barrier``
        must have been drawn, and may take two presses, because the same key turns its pages.
        """
        run = self.run
        if run is None or not self._is_on_screen or self._is_scene_due:
            return
        if self._asks_to_erase:
            self.withdraw_request()
            return
        self.state.display.has_lesson_advanced = True
        page = self.current_page(self.sheet)
        is_second_press = self.withdraw_request()
        situation = self.situation(run)
        request = second_press_request(situation)
        if not self.revisits.is_active:
            self._note_visit(run)
        if not page.is_last and not self.trail.is_animating:
            self.turn_to(page.number + 1)
        elif self.revisits.is_active:
            self.state.prompt.notice = ""
            self.revisits.next()
        elif self._unseen_barrier(situation):
            if self._is_covered:
                self.state.display.enlarged = None
        elif request and not is_second_press:
            self._request_second_press(request)
        else:
            self._advance(run)
        self.after_change()

    def _advance(self, run: WatchedRun) -> None:
        """Go to the following stage, step or lesson."""
        if self.is_finished:
            if self.next_lesson is not None:
                self._is_on_screen = False  # until the next frame, as the lesson may fail to open
                self._runtime.open_lesson(self.next_lesson.name)
        elif self.error or not self.guide.flow.advance(run):
            self._leave_step(run)

    def _leave_step(self, run: WatchedRun) -> None:
        """Open the following step or, after the last, the lesson's ending."""
        is_unsolved = bool(run.step.par) and not run.goal_met
        if is_unsolved or self.situation(run).awaits_answer:
            self.trail.by_place.clear()  # back then opens the step for another try
        if run.index + 1 < len(self.lesson.steps):
            self._enter_step(run.index + 1)
        else:
            self._finish(run)

    def _request_second_press(self, request: str) -> None:
        """Warn of a barrier, and let the next press pass it."""
        self._awaits_second_press = True
        if self.state.has_keyboard:  # otherwise the reader has buttons, and no keys
            self.state.prompt.notice = request

    def withdraw_request(self) -> bool:
        """Remove the request for a second press. Return whether it was shown."""
        was_requested = self._awaits_second_press or self._asks_to_erase
        self._awaits_second_press = self._asks_to_erase = False
        if was_requested:
            self.state.prompt.notice = ""
        return was_requested

    def back(self) -> None:
        """Show the previous page or place. Without one, open the previous step, as a tour does."""
        run = self.run
        if run is None or not self._is_on_screen:
            return
        if self._asks_to_erase:
            self.withdraw_request()
            return
        self.withdraw_request()
        self.state.prompt.notice = ""
        page = self.current_page(self.sheet)
        if page.number > page.pages.first and not self.trail.is_animating:
            self.turn_to(page.number - 1)
        elif self.revisits.is_active:
            self.revisits.back()
        elif self._precedes_experiment(run) and self.guide.return_to_vote(run):
            self.after_change()
        elif earlier := self.trail.before(self._place(run)):
            self.revisits.begin(earlier)
        elif self.is_finished or (self.guide.is_tour and run.index == 0):
            self.open_step(run.index)
        elif run.index > 0:
            self.open_step(run.index - 1)

    def _precedes_experiment(self, run: WatchedRun) -> bool:
        """Return whether the present place is a question, or a task that has not begun."""
        is_task_ahead = self._place(run).experiment is TaskState.AHEAD
        return is_task_ahead or self.situation(run).awaits_answer

    def end_revisit(self) -> None:
        """Return from an earlier place to the present."""
        self.revisits.end()
        self.after_change()

    def again(self) -> None:
        """Restart the step on the screen. Only the present step's experiment keeps its guess."""
        run = self.run
        if run is None:
            return
        visit = self.trail.shown
        self.revisits.end()
        if visit is not None and not self._is_of_present_experiment(visit.place):
            self._enter_step(visit.place.step)
            if self.guide.quiz_answers is not None:  # an answer is final
                return
            run.start_at(visit.place.step)
            run.ask_again()
        if self.is_finished and self.guide.erase_answers is not None:
            self._erase_once_confirmed(run, self.guide.erase_answers)
        else:
            self.guide.restart(self, run)

    def _erase_once_confirmed(self, run: WatchedRun, erase: Callable[[WatchedRun], None]) -> None:
        """Ask whether to erase the answers. At the second press, do so, and start again."""
        if self._asks_to_erase:
            erase(run)
            self.open_step(0)
        else:
            self._asks_to_erase = True
            self._runtime.await_key_release()

    def _is_of_present_experiment(self, place: Waypoint) -> bool:
        is_present_step = place.step == self.step_index and not self.is_finished
        return is_present_step and place.stage not in BEFORE_THE_ANSWER

    def jump(self) -> None:
        """Let the user choose a step."""
        if self.run is not None:
            self._runtime.list_steps(self.run, self.open_step)

    def hint(self) -> None:
        """Cycle through the hints that currently apply."""
        if self.guide.hint_refusal:
            self.state.prompt.notice = self.guide.hint_refusal
            return
        if self.run is None:
            return
        self.revisits.end()
        if self.run.asks or self.situation(self.run).awaits_answer:
            how = "with a letter, or press n" if self.state.has_keyboard else "or skip it"
            self.state.prompt.notice = f"the question comes first: answer it {how}"
            return
        if not self.run.ready:
            self.state.prompt.notice = SETTING_UP
            return
        try:
            hints = self.run.hints()
        except SceneError as error:
            self.show_error(error)
            return
        if not hints:
            self.state.prompt.notice = (
                "no hint helps now" if self.run.step.hints else "there is no hint"
            )
            return
        self.withdraw_request()
        self.state.prompt.notice = ""
        self._hint = next_in_cycle(self._hint, hints)
        self.turn_to_prompt()

    def answer(self, choice: int) -> None:
        """Take a typed choice."""
        if self._is_on_screen:
            self._choose(choice)

    def _choose(self, choice: int) -> None:
        """Answer the step's question, or turn to it if it is on a later page."""
        if self.run is None:
            return
        if self.revisits.is_active:
            if not self._shows_step_of_open_question:
                self.state.prompt.notice = (
                    CLOSED_QUESTION if self.guide.quiz_answers is None else FINAL_ANSWER
                )
                return
            self.revisits.end()
        self.withdraw_request()
        self._note_visit(self.run)
        page = self.current_page(self.sheet)
        precedes_choices = self._stage(self.run) is Stage.CHOICES and page.precedes_prompt
        if precedes_choices and self.guide.turns_to_choices:
            self.turn_to_prompt()
        else:
            self.guide.flow.choose(self.run, choice)
            self.after_change()

    @property
    def _shows_step_of_open_question(self) -> bool:
        """Whether the step on the screen is the present one, and still awaits its answer."""
        run = self.run
        return (
            run is not None and self.step_index == run.index and self.situation(run).awaits_answer
        )

    def point_at(self, choice: int) -> None:
        """Take a clicked choice. A double click or a double tap does not confirm it."""
        if self.run is None:
            return
        view = self.guide.flow.view(self.run)
        if not (view.needs_confirmation and choice == view.answer):
            self._choose(choice)

    # --- Pages -------------------------------------------------------------------------------

    def current_page(self, sheet: LessonSheet) -> CurrentPage:
        """Return the sheet's open page."""
        return self._pager.current_page(sheet, self._paginate(sheet))

    def turn_to(self, number: int) -> None:
        """Open the page with this index."""
        sheet = self.sheet
        self._pager.turn_to(number, sheet, self._paginate(sheet))

    def turn_to_prompt(self) -> None:
        """Open the page on which the question or task starts."""
        self.turn_to(self._paginate(self.sheet).prompt)

    # --- Steps -------------------------------------------------------------------------------

    def open_step(self, index: int) -> None:
        """Jump to a step. The trail leads back from there only if it has reached that step."""
        if not any(visit.place.step == index for visit in self.trail.visits):
            self.trail.by_place.clear()
        self._enter_step(index)

    def _enter_step(self, index: int) -> None:
        """Open a step, at the stage with which the guide begins it."""
        self.revisits.end()
        self.trail.forget_from(lambda place: place.step == index)
        if index != self.step_index:
            self.state.sharing.votes = ()  # they belong to the previous step's question
        if self.run is not None:
            self.guide.flow.enter(self.run, index)
        self.reset_step(index)

    def reset_step(self, index: int) -> None:
        """Clear what the screen shows of the last attempt, and start preparing a step's cluster."""
        if self.guide.playback is not None:
            self.guide.playback.interrupt()
        if self.run is not None:
            self.run.end_demonstration()
        self.state.prompt.last_command = None
        self.state.prompt.notice = ""
        self.state.display.layout = self.state.display.step_layout
        self._is_scene_due = True
        self._seen_barriers.clear()
        self._hint = None
        self._awaits_second_press = self._asks_to_erase = False
        self._destination = None
        self.is_finished = self.has_played_on = self.has_left_script = False
        self._pager.reset()
        self.state.update_lesson()
        self._runtime.start("scene", partial(self.set_scene, index))

    async def set_scene(self, index: int) -> None:
        """Prepare the cluster for a step, and tell the other viewers. Show any error."""
        assert self.run is not None
        self._is_scene_due = False
        self.error = None
        try:
            await self.run.go(index)
        except SceneError as error:
            self.show_error(error)
        if self.run.index == index and self.run.ready:
            self.state.update_lesson()
            self.trail.supply_picture(self._visit())
        announce = self._announcement(self.run)
        self.after_change()
        await announce()
        if self.run.index == index:  # the reader may have moved on meanwhile
            self.guide.after_scene(self.run)

    def _finish(self, run: WatchedRun) -> None:
        """Leave the last step for the lesson's ending."""
        self._show_ending()
        self.guide.after_last_step(run)

    def _show_ending(self) -> None:
        self.is_finished = True
        self.next_lesson = following(self.lesson.name)

    def start_work(self, group: str, work: Callable[[], Awaitable[None]]) -> None:
        """Run a guide's work in the background, in place of the group's earlier work."""
        self._runtime.cancel(group)
        self._runtime.start(group, work)

    def cancel_work(self, group: str) -> None:
        """Cancel the work that ``start_work`` has started in a group."""
        self._runtime.cancel(group)

    # --- The trail ---------------------------------------------------------------------------

    def _place(self, run: WatchedRun) -> Waypoint:
        return place_of(self.situation(run))

    def _note_visit(self, run: WatchedRun) -> None:
        """Put what the screen shows on the trail. A tour has none: it plays a step again."""
        is_under_way = self._place(run).experiment is TaskState.UNDER_WAY
        if not (is_under_way or self.guide.is_tour or self._is_scene_due):
            self.trail.note(self._visit())

    def _visit(self) -> LessonVisit:
        """Return what the screen shows of the present."""
        assert self.run is not None
        return visit_of(self.situation(self.run))

    # --- Guests ------------------------------------------------------------------------------

    @property
    def poll(self) -> Poll | None:
        """The question that guests see, if any. A step's open vote goes on during its revisit."""
        present = self._present_poll
        visit = self.trail.shown
        if visit is None or (present is not None and present.takes_votes):
            return present
        step = visit.place.step
        return revisited_poll(visit, self.lesson.steps[step], identity=(self._opening, step))

    @property
    def precedes_task(self) -> bool:
        """Whether the step's task is still to come, so that a guest's command would spoil it."""
        return self.run is None or self.situation(self.run).precedes_task

    @property
    def _present_poll(self) -> Poll | None:
        run = self.run
        if run is None or run.step.question is None or self.error or self.is_finished:
            return None
        if self.step_index != run.index or self._is_scene_due:
            return None
        identity = self._opening, run.index
        return poll_of(run.step.question, self.guide.flow.view(run).poll, identity)

    # --- The sheet ---------------------------------------------------------------------------

    @property
    def sheet(self) -> LessonSheet:
        """What the panel shows now, before it is divided into pages."""
        paths = self.state.sharing.paths
        return without_paths(self._whole_sheet, paths) if paths.is_on else self._whole_sheet

    @property
    def _whole_sheet(self) -> LessonSheet:
        visit = self.trail.shown
        if visit is None:
            return self._present_sheet
        sheet = replace(visit.sheet, is_closed=not self._shows_step_of_open_question)
        if self.trail.is_animating:
            return replace(sheet, buttons=(next_button(FINISH), BACK), is_narrative_past=True)
        return sheet

    @property
    def _present_sheet(self) -> LessonSheet:
        run = self.run
        if run is None:
            title = printable(self.lesson.title)
            return LessonSheet(title, premise=block(Kind.REMARK, "starting the servers …"))
        if self.is_returning:
            return LessonSheet(SETTING_THE_SCENE, premise=SETTING_SCENE)
        can_go_back = run.index > 0 or bool(self.trail.before(self._place(run)))
        sheet = sheet_of(self.situation(run), can_go_back=can_go_back)
        return asking_to_erase(sheet) if self._asks_to_erase else sheet

    @property
    def spoken_lines(self) -> list[str]:
        """The panel's current paragraphs, for screen readers; none while a scene is set up."""
        return (
            [] if self.run is None or self.state.lesson.is_setting_up else self.sheet.spoken_lines
        )
