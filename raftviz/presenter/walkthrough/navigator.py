"""Moves through a walkthrough: takes the presses, and chooses the quickest way to each scene.

Going back changes only the display. The lab follows, by a replay that is not drawn, once the
presenter gives a command there or goes on to a scene that is not recorded. While the screen is
shared or a viewer is attached, it follows at once, because others have only the lab's cluster.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Protocol

from raft.printable import printable
from raftviz.api.lab import Lab
from raftviz.commands.language import Command
from raftviz.model.events import Event
from raftviz.presenter.bookmark import Bookmark, ScriptPosition
from raftviz.presenter.sheet import Block, Kind, LessonSheet, next_button
from raftviz.presenter.visit_store import ANIMATION, Visit, VisitStore
from raftviz.presenter.walkthrough.captions import CaptionRoom, Narration, SceneCaption
from raftviz.presenter.walkthrough.playback import LivePlayback
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.script.walkthrough import Walkthrough
from raftviz.viewer.copies import copy_of
from raftviz.viewer.keys import Button
from raftviz.viewer.lesson import IN_SCENES, LessonPresentation
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

PLAYBACK = "walkthrough"
"""The group of the workers that give the lab commands."""


class WalkthroughHost(CaptionRoom, Protocol):
    """What the navigator needs of its panel."""

    def start_work(self, group: str, work: Callable[[], Awaitable[None]]) -> None:
        """Run work in the background, beside the group's earlier work."""

    def cancel_work(self, group: str) -> None:
        """Cancel a group's work."""

    def cancel_travel(self) -> None:
        """Cancel the user's seek in the past, or wait for the next stop, if there is one."""


class WalkthroughNavigator:
    """Keeps the presenter's place in a walkthrough. It has the interface of ``LessonNavigator``."""

    poll = None
    """Always None, because a walkthrough has no question for the audience to vote on."""
    precedes_task = False
    is_held = False

    def __init__(
        self,
        state: ScreenState,
        walkthrough: Walkthrough,
        travel: TimeTravel,
        host: WalkthroughHost,
    ) -> None:
        self.state = state
        self.opens_at = walkthrough.opens_at
        """The number of script lines that are played at once when the walkthrough opens."""
        self.scenes = walkthrough.scenes
        self.logs = walkthrough.logs
        self.scenario = walkthrough.scenario
        self.playback: LivePlayback | None = None
        """None until the lab has started."""
        self._walkthrough = walkthrough
        self._stops = walkthrough.stops
        self._ends = walkthrough.ends
        self._narration = Narration(state, walkthrough, host)
        self._host = host
        self._visits = VisitStore[Visit[int]](state, travel)
        self._finishes_scene = False
        """Whether the last seek only finishes the scene whose beginning is on the screen."""
        self._postponed: list[Callable[[], object]] = []
        """What the user has asked of a scene that the cluster has yet to reach."""
        self._subject = NO_SUBJECT
        """The subject of the present's caption. It stays while the user looks at the past."""

    def start(self, lab: Lab) -> None:
        """Start the walkthrough in ``lab``. Later calls do nothing."""
        if self.playback is not None:
            return
        self.playback = LivePlayback(self.state, self._walkthrough, lab, self._start_playing)
        # If the cluster's time runs, it is past 0 already, so the script needs a new cluster.
        if self.opens_at or self._walkthrough.holds_time:
            self._return_to(self.playback, min(self.opens_at, self._stops[-1]))
        else:
            self.view_changed()

    def stop(self) -> None:
        """Stop giving the lab commands, and show the present."""
        _, self.opens_at = self.position
        self._host.cancel_work(PLAYBACK)
        self.end_revisit()
        self.playback = None

    def continue_in(self, lab: Lab) -> None:
        """After ``stop``, play the script in a new lab up to the line that was shown last."""
        self._visits.by_place.clear()  # the new lab has not recorded them
        self.start(lab)

    # --- The place ---------------------------------------------------------------------------

    @property
    def position(self) -> tuple[str, int]:
        """Like ``LessonNavigator.position``: no lesson name, and the lines played."""
        return "", self.opens_at if self.playback is None else self._shown_position

    @property
    def _live_position(self) -> int:
        return 0 if self.playback is None else self.playback.run.position

    @property
    def _shown_position(self) -> int:
        visit = self._visits.shown
        return self._live_position if visit is None else visit.place

    @property
    def scene_index(self) -> int:
        """The index of the scene on the screen, or -1 before the first."""
        return self._narration.index_at(self._shown_position)

    @property
    def _is_playing(self) -> bool:
        """Whether the scene on the screen has yet to reach its end."""
        if self._visits.shown is not None:
            return self._visits.is_animating
        return self.playback is not None and self.playback.run.is_playing

    @property
    def is_over(self) -> bool:
        """Whether the screen shows the end of the script."""
        return self._shown_position == self._stops[-1] and not self._is_playing

    @property
    def experiment_start(self) -> int | None:
        """The event after which next and back lead through the stops of the user's experiment."""
        if self.playback is None or self._visits.shown is not None:
            return None
        return self.playback.experiment_start

    def _destination(self, playback: LivePlayback) -> int:
        """Return the position to which the presses have led."""
        visit = self._visits.shown
        return playback.run.destination if visit is None else visit.place

    @property
    def bookmark(self) -> Bookmark | None:
        """Where the reader is or, during a playback, will be. None until the lab has started."""
        view = self.state.live.view
        if self.playback is None or not view.servers:
            return None
        lines = self._destination(self.playback)
        if self.scenario:  # its link lacks the ``begin`` that replaced the cluster
            lines = max(lines - 1, 0)
        return Bookmark(script=ScriptPosition(lines, view.settings.seed, view.settings.simulation))

    def return_to(self, bookmark: Bookmark) -> None:
        """Open at a bookmark's line. Call this before ``start``, which needs a lab with its run."""
        if bookmark.script is not None:
            self.opens_at = bookmark.script.lines

    @property
    def presentation(self) -> LessonPresentation:
        """The picture and labels of the cluster's scene, and the subject of its caption."""
        playback, position = self.playback, self._live_position
        scene = self._narration.scene_at(position)
        is_presented = self._walkthrough.is_staged and not self._walkthrough.ends_in_failure
        is_seeking = playback is not None and playback.is_seeking
        is_at_rest = playback is not None and playback.is_at_rest
        return replace(
            IN_SCENES,
            main_picture=scene.layout,
            step=self._narration.index_at(position),
            commands=tuple(line.text for line in scene.lines),
            subject=self._subject if is_at_rest else NO_SUBJECT,
            example=scene.example,
            liveness_bug_origins=() if playback is None else playback.origins,
            is_guided=True,
            is_explored=not is_presented,
            takes_commands=True,
            is_setting_up=is_seeking,
            holds_picture=is_seeking and self._finishes_scene,
            is_on_script=is_presented and not (playback and playback.has_left_script),
            is_at_end=is_at_rest and position == self._stops[-1],
            experiment_start=self.experiment_start,
        )

    # --- Following the playback --------------------------------------------------------------

    def _start_playing(self, lines: Awaitable[None]) -> None:
        self._host.start_work(PLAYBACK, partial(self._play, lines))
        self.state.update_lesson()

    async def _play(self, lines: Awaitable[None]) -> None:
        await lines
        self.view_changed()

    def view_changed(self, events: Sequence[Event] = ()) -> None:
        """Follow the cluster's events, and highlight the caption's subject."""
        playback = self.playback
        if playback is None:
            return
        was_at_rest = playback.is_at_rest
        playback.follow(events)
        self._subject = self._narration.caption_of_present(playback).subject
        self.state.update_lesson()
        if playback.is_at_rest and not was_at_rest and playback.run.answer is not None:
            self._arrive(playback)

    def _arrive(self, playback: LivePlayback) -> None:
        """Keep the picture at the end of a playback, and do what has waited for it."""
        run = playback.run
        if run.has_sought or run.position <= self._walkthrough.opens_at:
            self.state.forget_set_up()
        if run.has_sought:  # the messages of the whole replay have ended just now
            self.state.live.traffic.ended.clear()
        if playback.is_intact:
            self._note_visit(run.position, playback.departure)
        if self._shown_position == run.position and not self._visits.is_animating:
            self.end_revisit()
        postponed, self._postponed = self._postponed, []
        for action in postponed:
            action()

    def _note_visit(self, position: int, departure: int | None) -> None:
        """Keep the present, unless an earlier visit to its position has the better recording."""
        if departure is not None or position not in self._visits.by_place:
            moment, set_up_end = copy_of(self.state.live), self.state.set_up_end
            moment.traffic.ended.clear()  # they would never fade
            self._visits.keep(Visit(position, moment, self.presentation, set_up_end, departure))

    # --- The presenter's keys ----------------------------------------------------------------

    def next(self, *, one_command: bool = False) -> None:
        """Play the next scene or command. If one is being played, end it at once.

        If the cluster has left the script, return to the scene instead. In an experiment, the
        screen does not pass the key for next on.
        """
        playback, visit = self.playback, self._visits.shown
        if playback is None or self.is_over:
            return
        if self._is_playing:
            least = 0 if self._walkthrough.is_staged else self._stops[1]  # it may be opening
            self._go_to(playback, self._destination(playback) or least)
        elif visit is not None:
            self._go_on_from(visit, playback, one_command=one_command)
        elif playback.must_return:
            self._return_to(playback, playback.run.position)
        elif not playback.is_seeking:  # its scene would be passed unseen
            self._play_next(playback, one_command=one_command)

    def _play_next(self, playback: LivePlayback, *, one_command: bool) -> None:
        self._forget_requests()
        if not (playback.run.position or self.state.starting) and playback.is_intact:
            self._note_visit(0, departure=None)
        playback.play_next(one_command=one_command)

    def _go_on_from(self, visit: Visit[int], playback: LivePlayback, *, one_command: bool) -> None:
        """Show the following scene as it was recorded, or else have the lab play it."""
        self._forget_requests()
        stop = next(stop for stop in self._stops if stop > visit.place)
        following = self._visits.by_place.get(stop)
        if one_command or following is None or following.departure is None:
            self.after_return(partial(self.next, one_command=one_command))
        elif self.state.animation.animates_steps and visit.place in self._stops:
            labels = Subject(labels=following.presentation.subject.labels)
            on_the_way = replace(following.presentation, subject=labels, is_at_end=False)
            self._visits.announce(following, on_the_way)
            work = partial(self._animate, playback, following.departure, following)
            self._host.start_work(ANIMATION, work)
        else:
            self._go_to(playback, stop)

    async def _animate(self, playback: LivePlayback, departure: int, visit: Visit[int]) -> None:
        await self._visits.animate(departure, visit)
        self._go_to(playback, visit.place)

    def hint(self) -> None:
        """Play one command of a scene. A walkthrough has no hints, so their key is free."""
        self.next(one_command=True)

    def back(self) -> None:
        """Return to the previous scene or command."""
        if self.playback is not None:
            here = self._destination(self.playback)
            previous = max((stop for stop in self._stops if stop < here), default=0)
            self._go_to(self.playback, previous)

    def again(self) -> None:
        """Rebuild the named scene on the screen. At the end, or without names, start over."""
        playback, visit = self.playback, self._visits.shown
        if playback is None:
            return
        has_ended = self.is_over and self.experiment_start is None
        if has_ended or not self._walkthrough.is_staged:
            self._return_to(playback, 0)
        elif visit is not None and not self._visits.is_animating:  # a revisited scene is intact
            self._forget_requests()
        elif visit is None and self._is_untouched(playback):
            self._go_to(playback, self._shown_position)
        else:
            self._return_to(playback, self._shown_position)

    def _is_untouched(self, playback: LivePlayback) -> bool:
        """Return whether time is frozen, and nothing has happened since the present was kept."""
        kept = self._visits.by_place.get(playback.run.position)
        present = self.state.live.view
        if kept is None or present.clock.rate or not (playback.is_intact and playback.is_at_rest):
            return False
        return kept.moment.view.sequence == present.sequence

    def jump(self) -> None:
        """Play the rest of the scene, or else the next scene, at once."""
        if self.playback is None or self.is_over or self.state.lesson.is_setting_up:
            return
        is_under_way = self._is_playing and self._shown_position == self._destination(self.playback)
        first_end = self._shown_position if is_under_way else self._shown_position + 1
        self.go_to_scene(bisect_left(self._ends, first_end))

    def go_to_scene(self, index: int) -> None:
        """Show the end of the scene with this index at once."""
        if self.playback is not None:
            self._go_to(self.playback, self._ends[index])

    def _go_to(self, playback: LivePlayback, position: int) -> None:
        """Show a position at once, by the quickest means."""
        self._forget_requests()
        self._stop_moving()
        run = playback.run
        visit = self._visits.by_place.get(position)
        is_approached = playback.is_intact and position == run.destination
        is_shared = self.state.sharing.is_on or self.state.lab.has_other_viewers
        if is_approached and playback.is_at_rest:
            self._visits.end()
        elif visit is not None and is_shared and not is_approached:
            self._return_to(playback, position)
        elif visit is not None and (playback.is_seeking or not is_approached):
            self._visits.show(visit)
        elif playback.is_intact and position >= run.position:
            self._skip_to(playback, position)
        else:
            self._return_to(playback, position)

    def _skip_to(self, playback: LivePlayback, position: int) -> None:
        """Hurry on. Within a scene, its picture stays meanwhile."""
        if self._visits.shown is not None:
            self._finishes_scene = False
        elif not playback.is_seeking:
            passed = (end for end in self._ends if playback.run.position < end < position)
            self._finishes_scene = not any(passed)
        self._visits.end()
        playback.skip_to(position)

    def _return_to(self, playback: LivePlayback, position: int) -> None:
        """Have the lab replay up to a position. Its picture is shown meanwhile, if there is one."""
        self._forget_requests()
        self._stop_moving()
        self._finishes_scene = False
        if (visit := self._visits.by_place.get(position)) is None:
            self._visits.end()
        else:
            self._visits.show(visit)
        playback.replay(position)

    def _stop_moving(self) -> None:
        """End all that would replace the picture later: an animation, or a seek in the past."""
        self._host.cancel_work(ANIMATION)
        self._host.cancel_travel()

    def _forget_requests(self) -> None:
        """Forget what the user has asked of the last scene, and the answers."""
        self._postponed.clear()
        self.state.prompt.last_command = None
        self.state.prompt.notice = ""

    # --- The presenter's commands ------------------------------------------------------------

    def after_return(self, action: Callable[[], object]) -> None:
        """Call ``action`` once the cluster has reached the scene on the screen."""
        playback, visit = self.playback, self._visits.shown
        if playback is None:
            return
        is_under_way = playback.is_seeking and playback.run.position == self._shown_position
        if visit is not None and not is_under_way:
            self._return_to(playback, visit.place)
        if (chosen := self.state.selection.chosen) is not None:  # a new cluster has no selection
            self._postponed.append(partial(self.state.select, chosen))
        self._postponed.append(action)

    def end_revisit(self) -> None:
        """Return from an earlier scene to the cluster's."""
        if self._visits.shown is not None:
            self._host.cancel_work(ANIMATION)
            self._visits.end()

    def hand_over(self, command: Command) -> None:
        """Take note that the presenter gives the lab a command."""
        if self.playback is not None:
            self.playback.hand_over(command)

    def refusal(self, command: Command) -> str:
        """Return no reason to refuse a command: a walkthrough accepts all."""
        return ""

    def answer(self, choice: int) -> None:
        """Do nothing: a walkthrough has no questions."""

    def withholds(self, waiting: Sequence[Event]) -> bool:
        """Return False: a walkthrough has no goal whose picture the screen must keep."""
        return False

    def withdraw_request(self) -> bool:
        """Return False: a walkthrough never asks for a second press."""
        return False

    # --- The sheet ---------------------------------------------------------------------------

    @property
    def caption(self) -> SceneCaption:
        """The caption of the picture on the screen."""
        narration, playback = self._narration, self.playback
        if playback is None or self._visits.shown is not None:
            return narration.caption_at(self._shown_position, is_playing=self._is_playing)
        return narration.caption_of_past(playback) or narration.caption_of_present(playback)

    @property
    def buttons(self) -> tuple[Button, ...]:
        """The buttons to start, go back, continue, return to the script's scene, or start over."""
        back = Button("back", "N", "back")
        playback = self.playback
        if playback is None:
            return (next_button("start"),)
        if self.experiment_start is not None:
            return back, Button("again", "s", "return to scene"), next_button("next stop")
        if self.is_over:
            return back, Button("again", "s", "start over")
        has_left_script = self._visits.shown is None and playback.has_left_script
        if not self._shown_position:
            return (next_button("return" if has_left_script else "start"),)
        label = "return" if has_left_script else "next"
        return back, next_button(None if self._is_playing else label)

    @property
    def sheet(self) -> LessonSheet:
        """What the panel shows now."""
        caption = self.caption
        index = self.scene_index
        return LessonSheet(
            printable(self._walkthrough.scenes[index].title) if index >= 0 else "",
            step=index + 1,
            steps=len(self._ends),
            done=frozenset(range(1, index + 1)),
            premise=(caption.block,),
            prompt=(Block(Kind.REMARK, printable(caption.note)),) if caption.note else (),
            buttons=self.buttons,
            lesson=printable(self._walkthrough.title),
        )

    @property
    def spoken_lines(self) -> list[str]:
        """The caption and its note, for screen readers."""
        caption = self.caption
        return [printable(text) for text in (caption.text, caption.note) if text]
