"""How a lesson, a walkthrough or a deck of slides changes what the screen shows."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from raft.core.messages import ServerId
from raftviz.model.pace import Guidance
from raftviz.model.screen_parts import ALL_MARKS, LogMark, PictureOption, ScreenPart, Staging
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.style.widths import Piece, Pieces
from raftviz.viewer.panel_names import CLUSTER

if TYPE_CHECKING:
    from raftviz.lesson.challenge.allowed import AllowedMoves

_CAPTION_PARTS = ScreenPart.CAPTIONS, ScreenPart.CAPTION_TEXT


@dataclass(frozen=True, slots=True)
class LessonPresentation:
    """What the open lesson or walkthrough hides, labels and points at; by default, nothing."""

    hidden: frozenset[ScreenPart] = frozenset()
    options: frozenset[PictureOption] = frozenset()
    staging: Staging = Staging.USUAL
    guidance: Guidance = Guidance.NONE
    main_picture: str = CLUSTER
    """The panel that the current step is about: the cluster or the logs."""
    step: int | None = None
    """The index of the current step or scene. Log entries keep their size while it lasts."""
    commands: tuple[str, ...] = ()
    """The step's solution, or the scene's script. The logs keep room for what these will add."""
    subject: Subject = NO_SUBJECT
    """What the current step points at."""
    marks: frozenset[LogMark] | None = None
    """The marks on the logs that the current step lists; None if it has no list."""
    example: Example = NO_EXAMPLE
    """The labels and indexes of the typed logs that the step shows."""
    liveness_bug_origins: tuple[int, ...] = ()
    """The events at which the failure of progress began that the open walkthrough leads to."""
    is_guided: bool = False
    """Whether a lesson or a walkthrough is open. The bars then show only what its stage needs."""
    verbs: frozenset[str] | None = frozenset()
    """The commands that the open task names or allows. None stands for any."""
    targets: frozenset[ServerId] = frozenset()
    """The servers that the task's next move names by their ids."""
    takes_commands: bool = False
    """Whether a command works while this scene is revisited: the lab first returns to it."""
    is_explored: bool = False
    """Whether the walkthrough is a run to investigate, with all keys, and not a presentation."""
    is_on_script: bool = False
    """Whether a tour or a named scene is presented, and no command of the user's has changed it."""
    is_at_end: bool = False
    """Whether a walkthrough has played its last line."""
    experiment_start: int | None = None
    """The last event of a named scene that the user has left. Next and back then move by stops."""
    allowed_moves: AllowedMoves | None = None
    """The rules of a challenge, while they are in force. No menu offers what they forbid."""
    leaves_targets_open: bool = False
    """Whether no key or button may choose whom a move affects, as that could solve homework."""
    is_setting_up: bool = False
    """Whether a scene is being set, which is not meant to be watched."""
    holds_picture: bool = False
    """Whether the panels keep what they show meanwhile, and change together with the text."""
    keeps_news: bool = False
    """Whether the captions and the list of events tell afterwards what has set the scene."""
    is_voting: bool = False
    """Whether a class has yet to answer the step's question."""
    shows_task: bool = False
    """Whether the stage is the task, so that any verdict is still to come."""
    holds_goal: bool = False
    """Whether the picture is that of the step's goal, and the reader has not chosen to leave it."""
    has_goal_caption: bool = True
    """Whether that picture has a caption."""

    @property
    def is_text_only(self) -> bool:
        return self.staging is Staging.TEXT_ONLY

    @property
    def is_experiment(self) -> bool:
        return self.experiment_start is not None

    @property
    def withholds_events(self) -> bool:
        """Whether the guests' explorers get no events: these are secret, or only set a scene."""
        return ScreenPart.EVENTS in self.hidden or self.is_setting_up

    @property
    def hides_captions(self) -> bool:
        return not self.hidden.isdisjoint(_CAPTION_PARTS)

    @property
    def has_chosen_marks(self) -> bool:
        """Whether the step has chosen its marks, which its text may then refer to."""
        return self.marks not in (None, ALL_MARKS)

    @property
    def is_figure(self) -> bool:
        """Whether the logs reproduce a figure, which is about all their terms."""
        return bool(self.subject.labels or self.example)

    def precedes_experiment(self, event: int) -> bool:
        """Return whether an event belongs to a named scene that the user has left."""
        return self.experiment_start is not None and event <= self.experiment_start

    def relabelled(self, pieces: Pieces) -> list[Piece]:
        """Return pieces of text with the example's labels, to be measured and drawn verbatim."""
        return [(self.example.relabel(text), style) for text, style in pieces]


FREE_PLAY = LessonPresentation()
IN_SCENES = LessonPresentation(
    options=frozenset({PictureOption.ALL_ENTRIES, PictureOption.VIOLATION_NOTES}),
    staging=Staging.SCENES,
    guidance=Guidance.WALKTHROUGH,
    keeps_news=True,
)
"""What all scenes of a script share, on the screen or in a deck."""


class Presenter(Protocol):
    """A lesson, a walkthrough or a deck. The screen follows at most one at a time."""

    @property
    def presentation(self) -> LessonPresentation:
        """All that it does to the screen now. Reading this has no effect."""
