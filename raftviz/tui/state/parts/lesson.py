"""How a lesson or a walkthrough changes what the screen shows."""

from __future__ import annotations

from dataclasses import dataclass

from raft.core.messages import ServerId
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.tui.draw.canvas import Piece, Pieces


@dataclass(slots=True)
class LessonPresentation:
    """What the open lesson or walkthrough hides, labels and points at; by default, nothing."""

    hidden: frozenset[str] = frozenset()
    """The parts of the screen that a lesson has not yet introduced."""
    is_touring: bool = False
    """Whether a tour is being shown. Its cards then hold their servers' values."""
    asks_prediction: bool = False
    """Whether a lesson's question is open, which a caption, an event or a preview could answer."""
    is_setting_up: bool = False
    """Whether a lesson or a walkthrough is setting a scene, which is not meant to be watched."""
    repeats_scene: bool = False
    """Whether a set-up only restores the scene on the screen, as it does before a quiz's proof."""
    liveness_bug_origins: tuple[int, ...] = ()
    """The events at which the failure of progress began that the open walkthrough leads to."""
    step_layout: str = "auto"
    """The layout in which each step of a lesson begins. A saved one could hide its subject."""
    subject: Subject = NO_SUBJECT
    """What the current step of a lesson or walkthrough points at."""
    example: Example = NO_EXAMPLE
    """The labels and indexes of the typed logs that a lesson or walkthrough shows."""
    bands: tuple[tuple[ServerId, ...], ...] = ()
    """The servers that a deck seats together, whether or not a partition divides them now."""
    set_up_end: int = 0
    """The sequence number of the last event that set up the ``example``."""
    in_class: bool = False
    """Whether lessons are presented as slides to a class."""
    in_walkthrough: bool = False
    """Whether a walkthrough is open."""

    @property
    def holds_picture(self) -> bool:
        """Whether the panels keep what they show, until a tour or a quiz has set its scene.

        The scene's sentence and its first picture then appear in the same frame.
        """
        return self.is_setting_up and (self.is_touring or self.repeats_scene)

    @property
    def hides_captions(self) -> bool:
        return self.asks_prediction or "captions" in self.hidden

    def relabelled(self, pieces: Pieces) -> list[Piece]:
        """Return pieces of text with the example's labels, to be measured and drawn verbatim."""
        return [(self.example.relabel(text), style) for text, style in pieces]
