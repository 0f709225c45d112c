"""How a lesson, a walkthrough or a deck of slides changes what the screen shows."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from raft.core.messages import ServerId
from raftviz.model.screen_parts import ALL_MARKS, LogMark, ScreenPart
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
    has_secret_events: bool = False
    """Whether an explorer that hides nothing would give an answer away."""
    main_picture: str = CLUSTER
    """The panel that the current step is about: the cluster or the logs."""
    is_text_only: bool = False
    """Whether the step shows nothing of the cluster, and its text takes the picture's place."""
    step: int | None = None
    """The index of the current step or scene. Log entries keep their size while it lasts."""
    commands: tuple[str, ...] = ()
    """The step's solution, or the scene's script. The logs keep room for what these will add."""
    subject: Subject = NO_SUBJECT
    """What the current step points at."""
    marks: frozenset[LogMark] | None = None
    """The marks on the logs that the current step lists; None if it has no list."""
    cites_time: bool = False
    """Whether the step lists the timers in its marks. A narrow header then keeps the clock."""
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
    in_walkthrough: bool = False
    is_explored: bool = False
    """Whether the walkthrough is a run to investigate, with all keys, and not a presentation."""
    is_on_script: bool = False
    """Whether a tour or a named scene is presented, and no command of the user's has changed it."""
    is_at_end: bool = False
    """Whether a walkthrough has played its last line."""
    experiment_start: int | None = None
    """The last event of a named scene that the user has left. Next and back then move by stops."""
    is_challenge: bool = False
    allowed_moves: AllowedMoves | None = None
    """The rules of a challenge, while they are in force. No menu offers what they forbid."""
    leaves_targets_open: bool = False
    """Whether no key or button may choose whom a move affects, as that could solve homework."""
    is_quiz: bool = False
    is_touring: bool = False
    """Whether a tour is being shown. Its cards then hold their servers' values."""
    is_setting_up: bool = False
    """Whether a scene is being set, which is not meant to be watched."""
    repeats_scene: bool = False
    """Whether a set-up only restores or finishes the scene on screen, as for a proof or a skip."""
    is_hurried: bool = False
    """Whether the set-up is a solution that is played at once, so that its news is the reader's."""
    is_voting: bool = False
    """Whether a class has yet to answer the step's question."""
    shows_task: bool = False
    """Whether the stage is the task, so that any verdict is still to come."""
    holds_goal: bool = False
    """Whether the picture is that of the step's goal, and the reader has not chosen to leave it."""
    has_goal_caption: bool = True
    """Whether that picture has a caption."""

    @property
    def holds_picture(self) -> bool:
        """Whether the panels keep what they show, until a tour, a quiz or a skip has its scene.

        The scene's sentence and its first picture then appear in the same frame.
        """
        return self.is_setting_up and (self.is_touring or self.repeats_scene)

    @property
    def withholds_events(self) -> bool:
        """Whether the guests' explorers get no events: these are secret, or only set a scene."""
        return self.has_secret_events or self.is_setting_up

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

    def relabelled(self, pieces: Pieces) -> list[Piece]:
        """Return pieces of text with the example's labels, to be measured and drawn verbatim."""
        return [(self.example.relabel(text), style) for text, style in pieces]


FREE_PLAY = LessonPresentation()


class Presenter(Protocol):
    """A lesson, a walkthrough or a deck. The screen follows at most one at a time."""

    @property
    def presentation(self) -> LessonPresentation:
        """All that it does to the screen now. Reading this has no effect."""
