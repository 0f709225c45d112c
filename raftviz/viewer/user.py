"""What the user has selected, typed and chosen to see."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.api.lab import Answer
from raftviz.commands.language import CommandText
from raftviz.commands.privacy import is_public
from raftviz.viewer.feed import Listing
from raftviz.viewer.split import PendingSplit

JUST_SELECTED_SECONDS = 3.0
"""The real seconds that a user may take from selecting a server to the key that is meant for it."""


@value
class CommandStatus:
    """A command and its answer, which is None while the command runs."""

    line: CommandText
    answer: Answer | None

    @property
    def text(self) -> str:
        return self.line.text

    @property
    def is_public(self) -> bool:
        """Whether the guests of a shared screen may see the command and its answer."""
        has_succeeded = self.answer is not None and self.answer.ok
        return is_public(self.line.parsed, has_succeeded=has_succeeded)


@value
class PendingCut:
    """A ``cut`` command that waits for the user to pick the other end of the link.

    Unless ``both_ways`` is set, only the messages that ``server`` sends are cut.
    """

    server: ServerId
    both_ways: bool

    def command(self, other: ServerId) -> str:
        """Return the command that cuts the link to another server."""
        if self.both_ways:
            return f"cut {self.server} {other}"
        return f"cut {self.server} -> {other}"


@value
class SelectionTime:
    """When the user selected a server: after which event, and at which real time, if known."""

    sequence: int
    real: float | None

    def is_just_before(self, now: SelectionTime) -> bool:
        """Return whether the cluster has stood still since, or only a moment has passed."""
        if now.sequence == self.sequence:
            return True
        if now.real is None or self.real is None:
            return False
        return now.real - self.real <= JUST_SELECTED_SECONDS


@dataclass(slots=True)
class ServerSelection:
    """The servers that the user has picked, for the keys or for an unfinished command."""

    chosen: ServerId | None = None
    """The server that the user picked. If None, the selection follows the leader."""
    chosen_at: SelectionTime | None = field(default=None, compare=False)
    """When the user picked it; None once they have done something else."""
    filters_decisions: bool = True
    """Whether the why panel lists only the decisions of the chosen server."""
    pending_cut: PendingCut | None = None
    pending_split: PendingSplit | None = None
    applied_split: PendingSplit | None = None
    """The last split that the user has confirmed."""

    def clear(self) -> None:
        self.chosen = self.pending_cut = self.pending_split = self.applied_split = None


@dataclass(slots=True)
class PromptState:
    """The command line, and the status messages that share its place."""

    last_command: CommandStatus | None = None
    under_way: tuple[CommandText, ...] = ()
    """The user's commands whose effects the screen does not show yet."""
    typing: bool = False
    """Whether the command line is open."""
    is_writing: bool = False
    """Whether the open command line holds a ``put``."""
    notice: str = ""
    """A status message from the screen itself. The next command clears it."""
    private_notice: str = ""
    """The latest notice that is not for the guests of a shared screen."""
    selection_hint: str = ""
    """The status message while text is selected with the mouse; otherwise empty."""
    task_needs: Callable[[], tuple[str, ...]] = field(default=tuple, compare=False)
    """A function that returns the next moves of a lesson's task, such as ``put * * @1``."""
    lesson_holds_time: Callable[[], bool] = field(default=bool, compare=False)
    """A function that returns whether a lesson refuses to freeze or resume time now."""

    def notify_privately(self, notice: str) -> None:
        """Show a notice that quotes a private command or its answer."""
        self.notice = self.private_notice = notice

    @property
    def has_private_notice(self) -> bool:
        return bool(self.notice) and self.notice == self.private_notice


@dataclass(slots=True)
class DisplayOptions:
    """How the user has arranged the panels, and which events they list."""

    layout: str = "auto"
    """The name of the layout that the user chose. With "auto", size and activity decide."""
    step_layout: str = "auto"
    """The layout in which each step of a lesson begins. A saved one could hide its subject."""
    in_class: bool = False
    """Whether lessons are presented to a class."""
    in_terminal: bool = False
    """Whether the screen is drawn for a terminal, and not for the web page or an export."""
    has_lesson_advanced: bool = False
    """Whether next was pressed in any lesson. That ends the advice to enlarge the font."""
    enlarged: str | None = None
    """The id of the panel that fills the screen, if any."""
    verbose: bool = False
    """Whether the panels also show routine messages, such as heartbeats."""
    listing: Listing = Listing.ALL
    search: str = ""
    """The user's search text. Only events whose description contains all its words are shown."""


@dataclass(slots=True)
class InvitationState:
    """The line that leads a newcomer through free play."""

    is_shown: bool = False
    has_ended: bool = False
    """Whether the user has taken all its actions. It then stays until the next one."""
