"""Plays a tour: a lesson whose steps play by themselves, one after another on the same cluster.

Time stays frozen, and the screen animates the steps. The run therefore does not depend on when the
reader continues, and a step's scene, which replays the earlier steps, leads to the same moment.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

from raftviz.lesson.lesson import Step
from raftviz.lesson.variations import Play, on_new_cluster


class TourCluster:
    """Tracks what a tour's cluster has played, so that a step sends only the missing commands."""

    def __init__(self, on_starting_over: Callable[[Step], None] = lambda step: None) -> None:
        self._on_starting_over = on_starting_over
        self._played: tuple[str, ...] | None = None
        """The commands that led to the cluster's state; None if they are unknown."""
        self._script: asyncio.Task[None] | None = None
        """The latest script. It outlives a cancelled caller, because the lab still executes it."""

    @property
    def is_starting_over(self) -> bool:
        """Whether the step needs a new cluster, which has not yet reached its scene."""
        return self._played is None

    async def reach_scene(self, step: Step, opening: Sequence[str], play: Play) -> None:
        """Continue to the step's scene or, if the cluster is past it, start a new cluster."""
        if not await self._continue_to(step.scene, play):
            self._played = None
            self._on_starting_over(step)
            await on_new_cluster(step, opening, play)
            self._played = step.scene

    async def play_step(self, step: Step, play: Play) -> None:
        """Play the step to its end, unless the cluster is there already. Raises SceneError."""
        await self._continue_to((*step.scene, *step.solution), play)

    def abandon(self) -> None:
        """Make the next step start a new cluster, because the reader may have changed this one."""
        self._played = None

    def close(self) -> None:
        """Stop waiting for the script that the lab executes, and forget the cluster."""
        if self._script is not None:
            self._script.cancel()
            self._script = None
        self.abandon()

    async def _continue_to(self, commands: tuple[str, ...], play: Play) -> bool:
        """Play the rest of ``commands``. Return False if the cluster has played other commands."""
        await self._finish_script()
        played = self._played
        if played is None or commands[: len(played)] != played:
            return False
        missing = commands[len(played) :]
        self._played = commands
        self._script = asyncio.ensure_future(play(["freeze", *missing]))
        await asyncio.shield(self._script)
        return True

    async def _finish_script(self) -> None:
        """Wait for the latest script, which a new one would interrupt."""
        while self._script is not None and not self._script.done():
            await asyncio.wait({self._script})
        if self._script is not None and self._script.exception():
            self._script = None
            self.abandon()
