"""What a viewer watches: the stream folded into everything that the panels show."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.api.lab import NOT_FORKING, Answer
from raftviz.commands import language
from raftviz.model.events import Event, LabStarted
from raftviz.model.explain.causes import Causes
from raftviz.model.explain.decisions import Decisions
from raftviz.model.text.events import program_warnings
from raftviz.model.view import ClusterView, ServerView
from raftviz.tui.draw.theme import DARK, Palette
from raftviz.tui.state.feed import Caption, History
from raftviz.tui.state.messages import MessageLooks
from raftviz.tui.state.moment import Committed, Moment

LATE = 1.0
"""If the newest event is drawn this many real seconds after it happened, the picture is behind."""


@value
class Said:
    """A command and how it went; no answer yet while it is carried out."""

    text: str
    answer: Answer | None


@value
class Aim:
    """A link is about to be cut: from ``server``, both ways or only what it sends."""

    server: ServerId
    both_ways: bool

    def command(self, other: ServerId) -> str:
        """Return the command that cuts the link to another server."""
        return f"cut {self.server} {'' if self.both_ways else '-> '}{other}"


@dataclass(slots=True)
class ScreenState:
    """The state of the screen: what the laboratory told, and what the user looks at.

    ``now`` is the frame's moment on the machine's clock.
    """

    live: Moment = field(default_factory=Moment)
    """The present."""
    usual: LabStarted | None = None
    """How the laboratory began, before other clusters took the place of its first one."""
    remembered: int = 0
    """Bytes that the laboratory had kept of the past when it was last asked."""
    past: Moment | None = None
    """The moment of the past that is shown instead."""
    palette: Palette = field(default_factory=lambda: Palette.of(DARK))
    now: float = 0.0
    chosen: ServerId | None = None
    """The server that the user selected; without one the leader is."""
    aim: Aim | None = None
    last_command: Said | None = None
    typing: bool = False
    all_of_it: bool = False
    """Whether every message is shown, or only what is worth a look."""
    wanted: str = ""
    """Only what happened with all these words in it is shown."""
    notice: str = ""
    """A message of the screen itself; the next command replaces it."""
    marked: str = ""
    """What to say of text that is marked with the mouse; empty without any."""
    lab: str = ""
    """The laboratory's name, by which others find it; empty if nobody else can."""
    watching: bool = False
    """Whether the user only watches: commands are refused."""
    recorded: bool = False
    """Whether that is so because it is a recording: one can begin again from its moments."""
    in_class: bool = False
    """Whether a whole class looks at this screen."""
    guests: int | None = None
    """How many see this screen on their own; None: it is not shown to a room."""
    guests_command: bool = False
    """Whether they may give commands."""
    votes: tuple[int, ...] = ()
    """How many of them have chosen each answer to a lesson's question."""
    warning: str = ""
    """The laboratory's last words about itself."""
    ended: str | None = None
    """Why the laboratory is gone."""
    moving: bool = True
    """False where the user wants no animation."""
    forking: float = NOT_FORKING
    """How much is done of the cluster of a past moment that is being made."""
    reached: float | None = None
    """How much faster than real time the cluster's time runs; None: as it was asked to."""
    behind: float = 0.0
    """By how many real seconds the picture is behind; 0: it shows the present."""
    _late: float = 0.0

    def fold(self, events: Sequence[Event], now: float, *, is_past: bool = False) -> None:
        """Take in the events of one frame; if it ``is_past``, each is seen as when it happened."""
        self.now = now
        self._watch_delay(events)
        if any(isinstance(event.what, LabStarted) for event in events):
            self.chosen = self.aim = None
        self.warning = self.live.fold(events, None if is_past else now) or self.warning
        if events and self.usual is None:
            self.usual = self.live.view.settings
            self.notice = self.notice or " · ".join(program_warnings(self.live.view))

    # --- What is shown -----------------------------------------------------------------------

    @property
    def shown(self) -> Moment:
        """The picture that all panels draw: of the present, or of the past."""
        return self.past or self.live

    @property
    def view(self) -> ClusterView:
        """The cluster at the moment that is shown."""
        return self.shown.view

    @property
    def traffic(self) -> MessageLooks:
        """The messages that arrived or were lost just before."""
        return self.shown.traffic

    @property
    def history(self) -> History:
        """What happened up to there."""
        return self.shown.history

    @property
    def decisions(self) -> Decisions:
        """Why servers decided as they did."""
        return self.shown.decisions

    @property
    def causes(self) -> Causes:
        """What led to what."""
        return self.shown.causes

    @property
    def caption(self) -> Caption:
        """What of that a whole room must know."""
        return self.shown.caption

    @property
    def committed(self) -> Committed:
        """All that was ever committed."""
        return self.shown.committed

    @property
    def last_leader(self) -> ServerId | None:
        """Who leads, or led last."""
        return self.shown.last_leader

    def _watch_delay(self, events: Sequence[Event]) -> None:
        """Note how far the picture is behind: until no event is late any more."""
        delay = self.now - events[-1].monotonic_time if events else 0.0
        if delay > LATE:
            self.behind, self._late = delay, self.now
        elif events or abs(self.now - self._late) > LATE:  # a fork sets the clock back
            self.behind = 0.0

    @property
    def can_fork(self) -> bool:
        """Whether this user can begin again from the past."""
        return self.recorded or not self.watching

    @property
    def refusal(self) -> str:
        """Why commands are refused, if they are."""
        if self.recorded:
            return "this is a recording: go back with , and begin again there with f"
        return "you only watch this laboratory" if self.watching else ""

    @property
    def user_state(self) -> object:
        """All that the screen depends on beside events and time: above all what the user does."""
        user = (
            self.chosen,
            self.aim,
            self.last_command,
            self.notice,
            self.marked,
            self.typing,
            self.wanted,
        )
        return (
            user,
            self.all_of_it,
            self.guests,
            id(self.past),
            self.ended,
            self.reached,
            self.behind,
            id(self.palette),
            round(self.forking, 2),
        )

    @property
    def moment(self) -> object:
        """The time, as far as it is seen: at equal moments everything stands in the same place."""
        return self.virtual, self.now if self.traffic.ended else None

    @property
    def virtual(self) -> float:
        """The cluster's time at this frame; it never runs ahead of a laboratory that has gone."""
        if self.ended is not None or self.past is not None:
            return self.view.time
        return self.view.clock.now(self.now)

    @property
    def seen(self) -> float:
        """The machine's time at the moment that is shown."""
        return self.now if self.past is None else self.past.view.monotonic

    @property
    def selected(self) -> ServerId | None:
        """The server that keys speak of: the chosen one, else whoever leads or led last."""
        if self.chosen is not None and self.chosen in self.view.servers:
            return self.chosen
        return self.last_leader or next(iter(self.view.servers), None)

    @property
    def selected_server(self) -> ServerView | None:
        """What is known of the selected server."""
        return self.view.servers.get(self.selected) if self.selected else None

    def completions(self, text: str) -> list[str]:
        """Return what a begun command may become, with the servers and messages there are."""
        servers = tuple(self.view.servers) or language.DEFAULT_SERVERS
        return language.complete(text, servers, tuple(self.view.flights), _lesson_names)

    @property
    def starting(self) -> bool:
        """Whether no server has been there yet."""
        servers = self.view.servers.values()
        return not any(server.alive or server.exit is not None for server in servers)

    @property
    def frozen(self) -> bool:
        """Whether the cluster's time stands still (before the first word of it, it does not)."""
        return not self.starting and self.view.clock.rate == 0


def _lesson_names() -> list[str]:
    from raftviz.lesson import names  # slow to import, and rarely needed

    return names()
