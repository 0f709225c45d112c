"""A script as a story: one line after the other on a live cluster, its comments as captions."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from raftviz.api.lab import Answer, Lab
from raftviz.commands.language import Expect, is_blank
from raftviz.model.text.typography import visible
from raftviz.script.parser import Line

COMMENT = "#"
SHEBANG = "#!"


@dataclass(frozen=True, slots=True)
class Scene:
    """Lines that belong together, and what is said about them."""

    caption: str
    lines: tuple[Line, ...]


@dataclass(frozen=True, slots=True)
class Walkthrough:
    """What a script tells. ``title`` is its first comment."""

    title: str
    scenes: tuple[Scene, ...]

    @property
    def lines(self) -> tuple[Line, ...]:
        """All lines, in order."""
        return tuple(line for scene in self.scenes for line in scene.lines)

    def scene_of(self, place: int) -> tuple[Scene, int]:
        """Return the scene in which the line at ``place`` (from 0) stands, and the first one's."""
        first = 0
        for scene in self.scenes:
            if place < first + len(scene.lines):
                return scene, first
            first += len(scene.lines)
        return self.scenes[-1], first - len(self.scenes[-1].lines)


def parse_walkthrough(text: str, lines: Sequence[Line]) -> Walkthrough:
    """Return the story of a script, of which ``lines`` are those with commands.

    A caption is a paragraph of comments. It holds up to the next one.
    """
    rows = [visible(row).replace("\u00a0", " ").strip() for row in text.split("\n")]
    of_row = {line.number: line for line in lines}
    said: list[str] = []
    scenes: list[tuple[str, list[Line]]] = [("", [])]
    captions: list[str] = []
    for number, row in enumerate(rows, 1):
        if (line := of_row.get(number)) is not None:
            scenes[-1][1].append(line)
        elif row.startswith(COMMENT) and not row.startswith(SHEBANG):
            said.append(row.lstrip(COMMENT).strip())
            if number == len(rows) or not _goes_on(rows[number]):
                captions.append(" ".join(said))
                scenes.append((captions[-1], []))
                said = []
    title = captions[0] if captions else ""
    return Walkthrough(
        title, tuple(Scene(caption, tuple(told)) for caption, told in scenes if told)
    )


def _goes_on(row: str) -> bool:
    """Tell whether a paragraph of comments goes on with this row."""
    return is_blank(row) and bool(row)


class WalkthroughRun:
    """A story on a laboratory. ``place`` is how many of its lines have been played."""

    def __init__(self, story: Walkthrough, lab: Lab) -> None:
        self.walkthrough = story
        self.position = 0
        self.answer: Answer | None = None
        """How the last line went."""
        self.failed = False
        """The last line was refused, or what it expects does not hold."""
        self._lab = lab
        self._playing: asyncio.Task[Answer] | None = None

    @property
    def is_playing(self) -> bool:
        """Whether a line is being played."""
        return self._playing is not None

    @property
    def over(self) -> bool:
        """Whether all lines have been played."""
        return self.position == len(self.walkthrough.lines) and not self.is_playing

    async def next(self) -> None:
        """Play the next line. If one is being played, end it at once instead."""
        if self.is_playing:
            await self.seek(self.position)
        elif self.position < len(self.walkthrough.lines):
            line = self.walkthrough.lines[self.position]
            self.position += 1
            await self._play(line.text)

    async def back(self) -> None:
        """Be where the line before the last one had been played."""
        await self.seek(max(self.position - 1, 0))

    async def seek(self, place: int) -> None:
        """Begin again, and play this many lines as fast as the laboratory can."""
        self.position = place
        await self._play(
            "\n".join(["begin", *(line.text for line in self.walkthrough.lines[:place])])
        )

    async def _play(self, script: str) -> None:
        self.answer = None
        self._playing = playing = asyncio.create_task(self._lab.command(script))
        answer = await playing
        if self._playing is playing:  # else something else is played already
            self._playing, self.answer, self.failed = None, answer, not answer.ok

    def expects(self, line: Line) -> bool:
        """Tell whether a line only looks at the cluster, and changes nothing."""
        return isinstance(line.command, Expect)
