"""How a lesson or a walkthrough changes what the screen shows."""

from __future__ import annotations

import enum
from dataclasses import dataclass

from raft.core.messages import ServerId
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.tui.draw.canvas import Piece, Pieces


class Withheld(enum.StrEnum):
    """The parts of the screen that a lesson hides only for some stages of a step.

    A field of the header is hidden if its name is one of the values.
    """

    CAPTIONS = "withheld captions"
    """Unlike captions that a lesson has not yet introduced, these keep their room on a phone."""
    REASONS = "reasons"
    """The events, the decisions and the message diagram."""
    REMARKS = "remarks"
    """The remarks on the logs, and the names of overwritten values."""
    NEXT_STEP = "next step"
    """The preview of the message or timer that is due."""
    SAFETY = "safety"
    BROKEN = "broken"
    """The marks of a broken rule."""
    SIDES = "sides"
    """The labels "majority" and "minority"."""
    FAULTS = "faults"
    """The injected faults, which the reader is to diagnose."""
    ANSWERS = "answers"
    """The search's results from steps and scenes."""
    RATE = "rate"


@dataclass(slots=True)
class LessonPresentation:
    """What the open lesson or walkthrough hides, labels and points at; by default, nothing."""

    hidden: frozenset[str] = frozenset()
    """The parts of the screen that a lesson has not yet introduced, or that are ``Withheld``."""
    is_touring: bool = False
    """Whether a tour is being shown. Its cards then hold their servers' values."""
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
        return not self.hidden.isdisjoint((Withheld.CAPTIONS, "captions"))

    def relabelled(self, pieces: Pieces) -> list[Piece]:
        """Return pieces of text with the example's labels, to be measured and drawn verbatim."""
        return [(self.example.relabel(text), style) for text, style in pieces]
