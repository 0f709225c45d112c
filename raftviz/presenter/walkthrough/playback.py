"""Leads the lab's cluster through a walkthrough, and knows whether it is still on the script."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence

from raft.core.events import TimerArmed
from raftviz.api.lab import Answer, Lab
from raftviz.commands.language import Command
from raftviz.diagnosis.origin import Origin
from raftviz.model.events import Event, LabStarted
from raftviz.presenter.walkthrough.departure import DepartureWatch, affects_cluster
from raftviz.script.walkthrough import Walkthrough, WalkthroughRun
from raftviz.viewer.motion import COMMAND_INTERVAL
from raftviz.viewer.screen import ScreenState


class LivePlayback:
    """A ``WalkthroughRun`` as the screen sees it. ``start`` runs its work in the background."""

    def __init__(
        self,
        state: ScreenState,
        walkthrough: Walkthrough,
        lab: Lab,
        start: Callable[[Awaitable[None]], None],
    ) -> None:
        self.run = WalkthroughRun(walkthrough, lab, self._until_shown)
        self.departure: int | None = None
        """The sequence number at the previous stop, unless the cluster has jumped since."""
        self.saw_failure = False
        """Whether the cluster has shown the expected failure since the last playback."""
        self._state = state
        self._walkthrough = walkthrough
        self._is_staged = walkthrough.is_staged
        self._stops = walkthrough.stops
        self._start_work = start
        self._watch: DepartureWatch | None = None
        """None during a playback, and until the view has caught up with it."""
        self._was_disturbed = False
        """Whether this cluster has got a command of the user's that ``_watch`` may not know."""
        self._located: dict[Origin, int] = {}
        """The sequence number, in this run, of each of the walkthrough's origins."""
        self._changed = asyncio.Event()

    @property
    def is_at_rest(self) -> bool:
        """Whether the last playback has ended, and the view has all its events."""
        return self._watch is not None

    @property
    def is_seeking(self) -> bool:
        """Whether the lab hurries to a position, or the view has yet to catch up with that."""
        return self.run.has_sought and not self.is_at_rest

    @property
    def is_replaced(self) -> bool:
        """Whether a fork, an undo or a new cluster has replaced the run since the last playback."""
        return self._watch is not None and self._watch.is_replaced

    @property
    def has_left_script(self) -> bool:
        """Whether the user has taken the cluster elsewhere.

        A script without named scenes plays on regardless, until one of its lines fails.
        """
        if self.run.failed and self._is_disturbed:
            return True
        return self._is_staged and self._watch is not None and self._watch.has_left

    @property
    def must_return(self) -> bool:
        """Whether the cluster has left the script, or a command on its way may make it leave."""
        is_leaving = self._is_staged and self._watch is not None and self._watch.awaits_command
        return is_leaving or self.has_left_script

    @property
    def experiment_start(self) -> int | None:
        """The last event of the named scene that the user has left, or is leaving; else None."""
        is_leaving = self.must_return and bool(self._state.prompt.under_way)
        if self._watch is None or not self._is_staged or not (self.has_left_script or is_leaving):
            return None
        return self._state.live.current_number(self._watch.last_on_script)

    @property
    def is_intact(self) -> bool:
        """Whether a replay would lead to this cluster."""
        if self.run.failed or self.must_return:
            return False
        return self._is_staged or not self._is_disturbed

    @property
    def _is_disturbed(self) -> bool:
        return self._was_disturbed or (self._watch is not None and self._watch.is_disturbed)

    @property
    def origins(self) -> tuple[int, ...]:
        """The events of this run at which the script's failure of progress begins."""
        known = (origin for origin in self._walkthrough.origins if origin in self._located)
        return tuple(dict.fromkeys(self._located[origin] for origin in known))

    # --- Playing -----------------------------------------------------------------------------

    def play_next(self, *, one_command: bool) -> None:
        """Play to the next stop, at a speed that can be watched."""
        state = self._state
        pause = COMMAND_INTERVAL if state.animation.animates_steps and state.frozen else 0.0
        self._note_departure()
        self._forget_outcome()
        self._start_work(self.run.next(pause, one_command=one_command))

    def skip_to(self, position: int) -> None:
        """Hurry to a later position. While time runs, only a replay is sure to reach it."""
        run = self.run
        if run.is_seeking and run.position == position:  # it would only start over
            return
        if run.is_seeking or self._state.live.view.clock.rate or self._walkthrough.holds_time:
            self.replay(position)
            return
        self._note_departure()
        if any(run.position < stop < position for stop in self._stops):
            self.departure = None
        self._forget_outcome()
        self._start_work(run.skip_to(position))

    def replay(self, position: int) -> None:
        """Hurry to a position from a new cluster."""
        self._forget_outcome()
        self._was_disturbed = False
        self.departure = None
        self._start_work(self.run.seek(position))

    def hand_over(self, command: Command) -> None:
        """Expect the events of the user's command. If it affects a named scene, that ends."""
        if not affects_cluster(command, is_frozen=self._state.frozen):
            return
        self._was_disturbed = True
        if self._watch is None and self._is_staged:
            self.run.interrupt()
            self._watch = DepartureWatch(self._state.live.view)
        if self._watch is not None:
            self._watch.awaits_command = True

    def _note_departure(self) -> None:
        if self.run.position in self._stops and not self.run.is_playing:
            self.departure = self._state.live.view.sequence

    def _forget_outcome(self) -> None:
        self._was_disturbed = self._is_disturbed
        self._watch = None
        self.saw_failure = False

    # --- Following the cluster ---------------------------------------------------------------

    def follow(self, events: Sequence[Event]) -> None:
        """Take note of events that the view has applied, or of the end of a playback."""
        self._changed.set()
        view = self._state.live.view
        if self._walkthrough.origins:
            self._locate_origins(events)
        self.run.hurry_stranded_request(view)
        if self._watch is not None:
            for event in events:
                self._watch.apply(event)
            self._watch.settle(view)
        elif self._has_caught_up:
            self._watch = DepartureWatch(view if self.run.answer else None)
        if self.is_at_rest and not self.saw_failure:
            self.saw_failure = self._walkthrough.shows_failure(view)

    @property
    def _has_caught_up(self) -> bool:
        view, answer = self._state.live.view, self.run.answer
        if self.run.is_playing:
            return False
        return bool(view.servers) if answer is None else view.sequence >= answer.sequence

    async def _until_shown(self, answer: Answer) -> None:
        """Wait until the screen has animated the events of a command."""
        state = self._state
        while state.animation.animates_steps and state.live.view.sequence < answer.sequence:
            self._changed.clear()
            await self._changed.wait()

    def _locate_origins(self, events: Sequence[Event]) -> None:
        """In each origin's turn, find the server's last event or else the delivery to it."""
        for event in events:
            if isinstance(event.what, LabStarted):
                self._located.clear()
            node = self._state.live.causes.find(event.sequence)
            if node is None or isinstance(node.what, TimerArmed):
                continue
            for origin in self._walkthrough.origins:
                if origin.includes(node):
                    self._located[origin] = event.sequence
