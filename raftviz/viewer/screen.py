"""The state that all panels draw from: the folded events and the user's choices."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from operator import attrgetter
from typing import assert_never

from raft.core.messages import ServerId, Term
from raftviz.api.lab import Answer
from raftviz.commands import language
from raftviz.commands.availability import is_useful, refused_verbs
from raftviz.commands.clients import TextCommand
from raftviz.commands.language import CommandText
from raftviz.commands.pending import begins_pending_change, ends_pending_change
from raftviz.commands.syntax.reader import CommandError
from raftviz.diagnosis.stalls.stall import ClusterStall
from raftviz.explain.decisions import Decisions
from raftviz.explain.statement import Statement
from raftviz.model.events import CommandGiven, Event, LabStarted
from raftviz.model.journal import Flight
from raftviz.model.pace import Guidance
from raftviz.model.screen_parts import ALL_MARKS, LogMark, PictureOption, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.text.values import program_warnings
from raftviz.model.view import ClusterView
from raftviz.style.palette import Palette
from raftviz.style.theme import DARK
from raftviz.viewer.animation import AnimationState
from raftviz.viewer.caption import Caption
from raftviz.viewer.feed import FeedFilter, Listing
from raftviz.viewer.lab import DisplayLag, LabEnding, LabStatus, SharingStatus
from raftviz.viewer.lesson import FREE_PLAY, LessonPresentation, Presenter
from raftviz.viewer.moment import Moment
from raftviz.viewer.motion import Move, Pull
from raftviz.viewer.panel_names import LOGS
from raftviz.viewer.partition import Division
from raftviz.viewer.redraw import watched_fields
from raftviz.viewer.saved import SavedMoments
from raftviz.viewer.user import (
    CommandStatus,
    DisplayOptions,
    InvitationState,
    PromptState,
    SelectionTime,
    ServerSelection,
)

SETTING_UP = "the scene is still being set"
REACTION_SECONDS = 1.0
"""The real seconds in which a user notices that a lesson's goal is reached."""


@dataclass(slots=True)
class ScreenState:
    """The state of the screen. ``now`` is the lab's monotonic time in the current frame.

    A change of any field, here or in a part, redraws the screen. Fields with ``compare=False``
    are exempt, chiefly the moments and clocks: events and ``time_key`` redraw what those change.
    """

    live: Moment = field(default_factory=Moment, compare=False)
    """The cluster's current state and history, kept up to date even while the past is shown."""
    masked: Moment | None = field(default=None, compare=False)
    """The present without its injected faults, which is shown while a lesson conceals them."""
    past: Moment | None = field(default=None, compare=False)
    """The earlier cluster state that the user went back to; None while the present is shown."""
    saved: SavedMoments = field(default_factory=SavedMoments, compare=False)
    """Earlier copies of ``live``, from which it continues after an undo or a fork."""
    palette: Palette = field(default_factory=lambda: Palette.of(DARK))
    now: float = field(default=0.0, compare=False)
    real_now: float | None = field(default=None, compare=False)
    """The real time of this frame, for animations. None if the caller controls the clock."""
    has_keyboard: bool = True
    set_up_end: int = 0
    """The sequence number of the last event that set up the lesson's scene or example."""
    revisited: LessonPresentation | None = None
    """What the lesson did to the screen at the earlier place that is shown, if one is."""
    _presenter: Presenter | None = field(default=None, compare=False)
    _lesson: LessonPresentation = FREE_PLAY
    _goal_shown_at: float | None = None
    """The real time at which a lesson last reached its goal."""
    _change_begun_in: dict[str, int] = field(default_factory=dict, compare=False)
    """The event in which each change last became pending, by its command."""

    lab: LabStatus = field(default_factory=LabStatus)
    ending: LabEnding = field(default_factory=LabEnding)
    sharing: SharingStatus = field(default_factory=SharingStatus)
    lag: DisplayLag = field(default_factory=DisplayLag)
    selection: ServerSelection = field(default_factory=ServerSelection)
    prompt: PromptState = field(default_factory=PromptState)
    display: DisplayOptions = field(default_factory=DisplayOptions)
    invitation: InvitationState = field(default_factory=InvitationState)
    animation: AnimationState = field(default_factory=AnimationState)

    def fold(self, events: Sequence[Event], now: float, *, is_past: bool = False) -> None:
        """Apply one frame's events. If ``is_past``, each is shown at its own time, not ``now``.

        They go to the present (``live``), and to its copy without injected faults (``masked``).
        """
        self.now = now
        self.lag.update(events, now, is_held_back=self.frozen and self.animation.animates_steps)
        if any(isinstance(event.what, LabStarted) for event in events):
            self.selection.clear()
        self.live.pacer.guidance = self.guidance
        shown_at = None if is_past else now
        may_save = not (self.lab.recorded or self._lesson.is_setting_up)
        for part in self.saved.parts(events, self.live, may_save=may_save):
            if warning := self.live.fold(part, shown_at, self.real_now):
                self.lab.warning = warning
        if self.masked is not None:
            self.masked.fold(events, shown_at, self.real_now)
        if not self.lab.recorded:
            self._report_ended_changes(events)
        if (
            self.selection.pending_split
            and self.selection.pending_split.servers != self.view.servers.keys()
        ):
            self.selection.pending_split = None  # a server was added or removed meanwhile
        if events and self.lab.initial_settings is None:
            self.lab.initial_settings = self.live.view.settings
            self.prompt.notice = self.prompt.notice or " · ".join(program_warnings(self.live.view))

    def restore(self, moment: Moment, saved: SavedMoments) -> None:
        """Replace the present by the same moment with its history, and its earlier copies."""
        has_set_scene = self.set_up_end >= self.live.first_event
        self.live.become(moment)
        self.saved = saved
        if has_set_scene:
            self._forget_set_up_in(self.live)
        self._focus_caption()

    def _report_ended_changes(self, events: Sequence[Event]) -> None:
        """Give the status line to the outcome of a pending change, even after other commands."""
        for event in events:
            what = event.what
            if isinstance(what, CommandGiven) and begins_pending_change(what):
                self._change_begun_in[what.text] = event.sequence
            elif ends_pending_change(what) and not self._is_scripted(what):
                answer = Answer(what.ok, what.answer, event.sequence)
                self.prompt.last_command = CommandStatus(CommandText(what.text), answer)
                self.prompt.notice = ""

    def _is_scripted(self, change: CommandGiven) -> bool:
        """Return whether a scene began a pending change, and not the user."""
        if self._lesson.is_setting_up or self._lesson.is_on_script:
            return True
        begun_in = self._change_begun_in.get(change.text, 0)
        return self._lesson.precedes_experiment(self.live.current_number(begun_in))

    # --- The lesson --------------------------------------------------------------------------

    @property
    def lesson(self) -> LessonPresentation:
        """What the open lesson does to the screen, as of the last ``update_lesson``."""
        return self.revisited or self._lesson

    @property
    def is_rewound(self) -> bool:
        """Whether the user explores the past, as opposed to revisiting a place of a lesson."""
        return self.past is not None and self.revisited is None

    @property
    def revisits_scene(self) -> bool:
        """Whether an earlier scene is shown, to which a command first returns the lab."""
        return self.revisited is not None and self.revisited.takes_commands

    @property
    def is_in_past(self) -> bool:
        """Whether an earlier moment is shown, on which no command can act."""
        return self.past is not None and not self.revisits_scene

    @property
    def awaits_scene(self) -> bool:
        """Whether the cluster is not yet the one that the text describes, and so is not drawn."""
        return self.lesson.is_setting_up and self.ending.reason is None

    @property
    def has_presenter(self) -> bool:
        """Whether a lesson, a walkthrough or a deck is open."""
        return self._presenter is not None

    def follow(self, presenter: Presenter | None) -> None:
        """Take ``lesson`` from this presenter from now on. None returns to free play."""
        self._presenter = presenter
        self.set_up_end = 0
        self.update_lesson()

    def update_lesson(self) -> None:
        """Ask the presenter what it does to the screen now.

        The explorer calls this for each frame. A presenter calls it if a change must apply to the
        events and keys that arrive before then.
        """
        before = self._lesson
        lesson = FREE_PLAY if self._presenter is None else self._presenter.presentation
        if lesson is before or lesson == before:
            return
        self._lesson = lesson
        has_set_scene = before.is_setting_up and not lesson.is_setting_up
        if has_set_scene and not before.keeps_news:
            self.forget_news_of_set_up()
        if lesson.holds_goal and not before.holds_goal:
            self._goal_shown_at = self.real_now
        self._focus_caption()
        if ScreenPart.FAULTS not in lesson.hidden:
            self.masked = None
        elif self.masked is None:
            self.masked = Moment.after(self.live.view.as_events(), conceals=True)

    def _focus_caption(self) -> None:
        lesson = self._lesson
        self.live.caption.focus_on(lesson.subject if lesson.holds_goal else None, self.live.view)

    @property
    def has_just_reached_goal(self) -> bool:
        """Whether a key that arrives now was probably pressed before the goal was seen."""
        if not self.lesson.holds_goal or self.real_now is None or self._goal_shown_at is None:
            return False
        return self.real_now - self._goal_shown_at < REACTION_SECONDS

    @property
    def division(self) -> Division:
        """The sides by which the picture is arranged."""
        return self.shown.last_partition.division(self.view, self.set_up_end)

    def forget_news_of_set_up(self) -> None:
        """Keep what has prepared a lesson's step out of the captions, the events and the links."""
        self.set_up_end = self.live.view.sequence
        for moment in filter(None, (self.live, self.masked)):
            self._forget_set_up_in(moment)

    def forget_set_up(self) -> None:
        """Leave out the events so far, if they are the invented run that led to an example."""
        if self._lesson.example:
            self.set_up_end = self.live.view.sequence
            self._forget_set_up_in(self.live)

    def _forget_set_up_in(self, moment: Moment) -> None:
        moment.caption.forget(moment.view)
        moment.traffic.ended.clear()
        if self._lesson.example:
            moment.decisions = Decisions()

    def shows_as_committed(self, server: ServerView, index: int, term: Term) -> bool:
        """Return whether a server's entry is drawn as committed.

        A server goes by its own commitIndex, and a crashed one by the last that it had. In plain
        logs, a restarted server also keeps its marks, because a beginner would otherwise see a
        commit undone. Until a lesson introduces commitment, every entry counts.
        """
        if ScreenPart.COMMIT in self.lesson.hidden or index <= server.last_commit_index:
            return True
        keeps_marks = PictureOption.PLAIN_LOGS in self.lesson.options
        knew_before_restart = keeps_marks and index <= server.commit_index_at_exit
        return knew_before_restart and self.shown.committed.has(index, term)

    @property
    def requested_marks(self) -> frozenset[LogMark] | None:
        """The marks that the step lists, or all if the logs are enlarged; otherwise None."""
        return ALL_MARKS if self.display.enlarged == LOGS else self.lesson.marks

    def shows_mark(self, mark: LogMark) -> bool:
        """Return whether the logs have a mark, where it applies and has room."""
        requested = self.requested_marks
        return requested is None or mark in requested

    @property
    def omits_caption(self) -> bool:
        """Whether the picture is that of a goal whose step wants no caption there."""
        lesson = self.lesson
        return lesson.holds_goal and not lesson.has_goal_caption and not self.is_rewound

    # --- What is shown -----------------------------------------------------------------------

    @property
    def shown(self) -> Moment:
        """The moment that all panels draw: the past one if there is one, else the present.

        While a lesson conceals injected faults, the present is ``masked``, which omits them.
        """
        return self.past or self.masked or self.live

    @property
    def view(self) -> ClusterView:
        return self.shown.view

    @property
    def caption(self) -> Caption:
        """The caption, which is empty while a lesson hides it."""
        return Caption() if self.lesson.hides_captions else self.shown.caption

    @property
    def statement(self) -> Statement | None:
        """The sentence below the picture, about a stall or else from ``caption``, with labels."""
        if self.lesson.hides_captions or self.omits_caption:
            return None
        shown = self.shown
        statement = shown.statement
        is_old_news = self.lesson.precedes_experiment(shown.current_number(shown.caption.event))
        if is_old_news and statement is shown.caption.line:
            statement = shown.caption.situation(shown.view)
        if statement is None or not self.lesson.example.labels:
            return statement
        return statement.reworded(self.lesson.example.relabel)

    @property
    def guidance(self) -> Guidance:
        """What leads the user besides the captions. A lesson's steps tell the lab themselves."""
        if self._lesson.guidance is not Guidance.NONE:
            return self._lesson.guidance
        return Guidance.INVITATION if self.invitation.is_shown else Guidance.NONE

    @property
    def has_passing_caption(self) -> bool:
        """Whether time runs, and the caption may be replaced before its reason could be read."""
        shown = self.shown
        is_running = self.past is None and not self.frozen and self.ending.reason is None
        has_usual_caption = shown.statement is shown.caption.line
        return is_running and has_usual_caption and shown.caption.is_headline_only

    @property
    def stall(self) -> ClusterStall | None:
        """The cluster's lack of progress, unless a lesson hides the captions that explain it."""
        return None if self.lesson.hides_captions else self.shown.stall

    @property
    def has_long_caption(self) -> bool:
        """Whether a lasting caption needs a second row: a stall's cause, or a request's outcome."""
        return self.stall is not None or self.caption.outcome(self.view) is not None

    @property
    def feed_filter(self) -> FeedFilter:
        """The filter for the event list that the user chose: by server, and for printed lines."""
        match self.display.listing:
            case Listing.ALL:
                return FeedFilter()
            case Listing.SELECTED:
                return FeedFilter(self.selected)
            case Listing.NO_PRINTS:
                return FeedFilter(has_prints=False)
            case Listing.PRINTS:
                return FeedFilter(self.selected, has_events=False)
            case _:
                assert_never(self.display.listing)

    @property
    def is_guessed(self) -> bool:
        """Whether no server reports its state, so that all roles and terms are guesses."""
        servers = self.view.servers.values()
        return bool(servers) and all(server.is_guessed for server in servers)

    @property
    def pickable(self) -> list[Flight]:
        """The messages that the user can pick. While time runs, only held ones wait for that."""
        return [flight for flight in self.view.flights.values() if self.frozen or flight.held]

    @property
    def refused_verbs(self) -> frozenset[str]:
        """The verbs that this lab refuses."""
        return refused_verbs(self.view.settings.supports)

    @property
    def can_fork(self) -> bool:
        """Whether the user may fork the run."""
        return (self.lab.recorded or not self.lab.watching) and "fork" not in self.refused_verbs

    @property
    def is_read_only(self) -> bool:
        """Whether no command can change the cluster that is shown."""
        return (
            self.lab.watching
            or self.lab.recorded
            or self.is_in_past
            or self.ending.reason is not None
        )

    @property
    def refusal(self) -> str:
        """Why commands are refused; empty if they are not."""
        if self.lab.recorded and not self.can_fork:
            return "this is a recording: go back with ,"
        if self.lab.recorded:
            return "this is a recording: go back with , and fork there with f"
        return "you can only watch this lab" if self.lab.watching else ""

    @property
    def redraw_key(self) -> object:
        """A value whose change redraws the whole screen at once."""
        return _watched_values(self), self._turning_points

    @property
    def _turning_points(self) -> object:
        """Which moment is shown, and those of its changes that no panel may show late.

        After other events the text panels take turns, which could contradict a new headline.
        """
        shown = self.shown
        line = self.caption.line
        return (
            id(shown),
            self.past and self.past.view.sequence,
            line and line.headline,
            self.caption.is_headline_only,
            self.stall is None,
            self.has_long_caption,
            shown.pace.phase,
            self.live.rate_changed_in,
        )

    @property
    def time_key(self) -> object:
        """The clocks that affect drawing. While this value is constant, nothing moves.

        The lab's clock counts while delivered or dropped messages linger, and real time while
        servers glide to new positions or a message is delivered early.
        """
        return (
            self.virtual,
            self.now if self.shown.traffic.ended else None,
            self.real_now if self.animation.gliding or self.move.arriving else None,
        )

    @property
    def virtual(self) -> float:
        """The simulated time of this frame. In the past, only a replay advances it."""
        moved = self.move.span * self.move.fraction(self.real_now)
        if self.ending.reason is not None or self.past is not None:
            return self.view.time + moved
        return self.view.clock.now(self.now) + moved

    @property
    def move(self) -> Move:
        """The movement of the step or the replay that is being animated."""
        return self.animation.steps.move if self.past is None else self.animation.replay_move

    @property
    def pull(self) -> Pull:
        """The messages that a command delivers early, and how far they have come."""
        return Pull(self.move.arriving, self.move.fraction(self.real_now))

    @property
    def rate(self) -> float:
        """The present speed of the picture, in simulated seconds per real second."""
        return self.shown.pace.rate

    @property
    def selected(self) -> ServerId | None:
        """The server that keys act on: the chosen one, else the last leader, else the first."""
        if self.selection.chosen is not None and self.selection.chosen in self.view.servers:
            return self.selection.chosen
        return self.shown.last_leader or next(iter(self.view.servers), None)

    def select(self, server: ServerId) -> None:
        """Make a server the user's choice, as of now."""
        self.selection.chosen = server
        self.selection.chosen_at = SelectionTime(self.view.sequence, self.real_now)
        self.selection.filters_decisions = True

    @property
    def has_just_selected(self) -> bool:
        """Whether the user's last action was to select a server, and is still recent."""
        chosen_at = self.selection.chosen_at
        now = SelectionTime(self.view.sequence, self.real_now)
        return chosen_at is not None and chosen_at.is_just_before(now)

    @property
    def origins(self) -> tuple[int, ...]:
        """The events in which a Maelstrom program's failure arose, even if that is yet to come.

        The failure is the first violation, or else the servers' crashes, in their order, or else
        a lack of progress.
        """
        if self.view.settings.supports.raft_messages:
            return ()
        verdicts = (*self.view.verdicts.values(), *self.live.view.verdicts.values())
        violations = (verdict.origins for _, verdict in verdicts if verdict.violated)
        if first_violation := next(violations, ()):
            return first_violation
        return tuple(sorted(self.live.causes.crashes.values())) or self.lesson.liveness_bug_origins

    @property
    def selected_server(self) -> ServerView | None:
        return self.view.servers.get(self.selected) if self.selected else None

    @property
    def to_restart(self) -> ServerId | None:
        """The selected server or, if that is alive and the user chose none, a crashed one."""
        selected = self.selected_server
        if selected is None or not selected.process.alive or selected.id == self.selection.chosen:
            return self.selected
        crashed = (server.id for server in self.view.servers.values() if not server.process.alive)
        return next(crashed, selected.id)

    def error_in(self, line: language.CommandText) -> CommandError | None:
        """Return what is wrong with a typed command, with advice that suits this lab."""
        supports = self.view.settings.supports
        lacks_machine = isinstance(line.parsed, TextCommand) and supports.key_value
        if not (lacks_machine or isinstance(line.parsed, CommandError)):
            return None
        from raftviz.commands.advice import machines  # only an error needs it

        if isinstance(line.parsed, CommandError):
            return machines.fitted_error(line.parsed, supports)
        return machines.lack_of_machine(line.text, supports)

    def completions(self, text: str) -> list[str]:
        """Return the completions of a partial command, given the current servers and messages."""
        servers = tuple(self.view.servers) or language.DEFAULT_SERVERS
        found = language.complete(text, servers, tuple(self.view.flights), _lesson_names)
        return [
            completion for completion in found if is_useful(completion, self.view.settings.supports)
        ]

    @property
    def starting(self) -> bool:
        """Whether no server has started yet."""
        servers = self.view.servers.values()
        return not any(server.process.was_started for server in servers)

    @property
    def frozen(self) -> bool:
        """Whether simulated time is frozen. False while the servers are starting."""
        return not self.starting and self.view.clock.rate == 0


_watched_values = attrgetter(*watched_fields(ScreenState))


def _lesson_names() -> list[str]:
    from raftviz.lesson.curriculum.listing import listed_names  # slow to import, and rarely needed

    return listed_names()
