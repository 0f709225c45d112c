"""A script played line by line on a live cluster, with its comments as captions."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from raftviz.api.lab import Answer, Lab
from raftviz.commands.language import Begin, BeginCommand, Expect, is_blank
from raftviz.model.text.typography import visible
from raftviz.script.parser import Line

COMMENT = "#"
SHEBANG = "#!"


@dataclass(frozen=True, slots=True)
class Scene:
    """A section of a script: one comment, shown as a caption, and the commands that follow it."""

    caption: str
    lines: tuple[Line, ...]


@dataclass(frozen=True, slots=True)
class Walkthrough:
    """A script to step through in the explorer, divided into sections at its comments.

    Each comment is shown as a caption, and ``title`` is the first one.
    """

    title: str
    scenes: tuple[Scene, ...]

    @property
    def lines(self) -> tuple[Line, ...]:
        """All lines, in order."""
        return tuple(line for scene in self.scenes for line in scene.lines)

    def scene_of(self, position: int) -> tuple[Scene, int]:
        """Return the scene of the line at ``position`` (from 0), and the scene's first position."""
        first = 0
        for scene in self.scenes:
            if position < first + len(scene.lines):
                return scene, first
            first += len(scene.lines)
        return self.scenes[-1], first - len(self.scenes[-1].lines)


def parse_walkthrough(text: str, lines: Sequence[Line]) -> Walkthrough:
    """Divide a script into scenes. ``lines`` are the parsed commands of ``text``.

    Each paragraph of comments is a caption, and applies up to the next one.
    """
    rows = [visible(row).replace("\u00a0", " ").strip() for row in text.split("\n")]
    of_row = {line.number: line for line in lines}
    paragraph: list[str] = []
    scenes: list[tuple[str, list[Line]]] = [("", [])]
    captions: list[str] = []
    for number, row in enumerate(rows, 1):
        if (line := of_row.get(number)) is not None:
            scenes[-1][1].append(line)
        elif row.startswith(COMMENT) and not row.startswith(SHEBANG):
            paragraph.append(row.lstrip(COMMENT).strip())
            if number == len(rows) or not _is_comment(rows[number]):
                captions.append(" ".join(paragraph))
                scenes.append((captions[-1], []))
                paragraph = []
    title = captions[0] if captions else ""
    return Walkthrough(
        title, tuple(Scene(caption, tuple(body)) for caption, body in scenes if body)
    )


def _is_comment(row: str) -> bool:
    return is_blank(row) and bool(row)


class WalkthroughRun:
    """The playback of a script on a lab, one line at a time.

    ``position`` is the number of lines played so far.
    """

    def __init__(self, walkthrough: Walkthrough, lab: Lab) -> None:
        self.walkthrough = walkthrough
        self.position = 0
        self.answer: Answer | None = None
        """The lab's answer to the script line that was played last, if there is one."""
        self.failed = False
        """Whether the line played last was refused, or was an ``expect`` that failed."""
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
        """Play the next line. If a line is still playing, skip to its end instead."""
        if self.is_playing:
            await self.seek(self.position)
        elif self.position < len(self.walkthrough.lines):
            line = self.walkthrough.lines[self.position]
            self.position += 1
            await self._play([line.text])

    async def back(self) -> None:
        """Undo the last line, by replaying those before it."""
        await self.seek(max(self.position - 1, 0))

    async def seek(self, position: int) -> None:
        """Start a new cluster, and play the first ``position`` lines at full speed."""
        self.position = position
        await self._play(_scripts(self.walkthrough.lines[:position]))

    async def _play(self, scripts: Sequence[str]) -> None:
        """Send the scripts in order, up to the first that fails."""
        self.answer = None
        for script in scripts:
            self._playing = playing = asyncio.create_task(self._lab.command(script))
            answer = await playing
            if self._playing is not playing:
                return  # a later call has taken over
            if not answer.ok:
                break
        self._playing, self.answer, self.failed = None, answer, not answer.ok

    def expects(self, line: Line) -> bool:
        """Return whether a line is an ``expect`` command."""
        return isinstance(line.command, Expect)


def _scripts(lines: Sequence[Line]) -> list[str]:
    """Return the scripts that lead from a new cluster to the state after ``lines``.

    The lab accepts ``begin`` and ``fork`` only as the first line of a script, so each starts a new
    one. ``begin`` discards the cluster, so the lines before it need not be played.
    """
    scripts = [["begin"]]
    for line in lines:
        if isinstance(line.command, Begin):
            scripts.clear()
        if isinstance(line.command, BeginCommand):
            scripts.append([])
        scripts[-1].append(line.text)
    # The final line break makes even one line after `begin` a script, which runs at full speed.
    return ["\n".join([*script, ""]) for script in scripts]
