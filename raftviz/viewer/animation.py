"""The movements that the screen plays in real time."""

from __future__ import annotations

from dataclasses import dataclass, field

from raftviz.viewer.motion import STILL, Move, StepAnimator


@dataclass(slots=True)
class AnimationState:
    """Which animations are turned on, and which are in progress.

    A movement redraws only the panels that move, so its fields are not compared.
    """

    enabled: bool = True
    """False if the user has turned animation off."""
    steps: StepAnimator = field(default_factory=StepAnimator, compare=False)
    animates_steps: bool = False
    """Whether the events of frozen time wait for their movement. That needs frames in real time."""
    replay_move: Move = field(default=STILL, compare=False)
    """The present movement of a replay."""
    gliding: bool = field(default=False, compare=False)
    """Whether servers are moving to new seats, which takes real time even while time is frozen."""
