"""The text of a walkthrough: the caption of a scene, or what the playback does meanwhile."""

from __future__ import annotations

import re
from bisect import bisect_left
from typing import NamedTuple, Protocol

from rich.text import Text

from raft.printable import printable
from raftviz.commands.scripts import Until
from raftviz.commands.time import RunUntil, StepUntil
from raftviz.explain.statement import Statement
from raftviz.model.text.values import clock_text
from raftviz.presenter.pages.emphasis import as_markdown, as_styled_text, has_markup
from raftviz.presenter.sheet import Block, Kind
from raftviz.presenter.walkthrough.playback import LivePlayback
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.script.walkthrough import Scene, Walkthrough, is_assertion
from raftviz.viewer.screen import ScreenState

NO_FAILURE = "The failure did not occur this time: the program has changed or is not deterministic."
LEFT_SCRIPT = "The cluster has left the script"
BEFORE_END = "This is an earlier moment of the failing run."
REWOUND = "This is an earlier moment."
_END_OF_LEAD = re.compile(r"(?<=[:.?!])(?= )|$")
_MARKDOWN_SYNTAX = re.compile(r"[\\*_`<\[]")


class SceneCaption(NamedTuple):
    """A text, and a note below it. The first clause is bold, unless the text has its own markup."""

    text: str
    note: str = ""
    is_error: bool = False
    subject: Subject = NO_SUBJECT

    @property
    def block(self) -> Block:
        """The text, for a sheet."""
        if self.is_error:
            return Block(Kind.BAD, printable(self.text))
        if has_markup(self.text):
            return Block(Kind.TEXT, as_markdown(self.text))
        lead, rest = (_MARKDOWN_SYNTAX.sub(r"\\\g<0>", part) for part in split_lead(self.text))
        return Block(Kind.TEXT, f"**{lead}**{rest}" if lead else "")


def styled_caption(text: str) -> Text:
    """Return a caption with its own emphasis, or else with its first clause in bold."""
    if has_markup(text):
        return as_styled_text(text)
    lead, rest = split_lead(text)
    return Text.assemble((lead, "bold"), rest)


def split_lead(text: str) -> tuple[str, str]:
    """Split a caption into its first clause or sentence, and the rest."""
    lead, rest = _END_OF_LEAD.split(printable(text).strip(), maxsplit=1)
    return lead, rest


class CaptionRoom(Protocol):
    """The panel in which a caption stands."""

    is_column: bool
    """Whether it stands beside the picture, where it shows the scene's title anyway."""

    def fitted(self, statement: Statement) -> str:
        """Return the form of a statement that fits above a note."""


class Narration:
    """The scenes and their captions by *position*: the number of lines that have been played."""

    def __init__(self, state: ScreenState, walkthrough: Walkthrough, room: CaptionRoom) -> None:
        self._state = state
        self._room = room
        self._walkthrough = walkthrough
        self._ends = walkthrough.ends

    def index_at(self, position: int) -> int:
        """Return the index of the scene whose line was played last, or -1 before the first."""
        return bisect_left(self._ends, position) if position else -1

    def scene_at(self, position: int) -> Scene:
        scenes = self._walkthrough.scenes
        return scenes[max(self.index_at(position), 0)] if scenes else Scene()

    def caption_at(self, position: int, *, is_playing: bool) -> SceneCaption:
        """Return the scene's caption once its picture is complete, and until then its title.

        A script without named scenes shows its caption at once, with the latest command.
        """
        if not position:
            return self._opening
        scene = self.scene_at(position)
        if not self._walkthrough.is_staged:
            text = scene.annotated_caption or self._walkthrough.title
            move = self._last_move(position, is_playing=is_playing)
            return SceneCaption(text, move, subject=scene.subject)
        if not is_playing and position in self._ends:
            return SceneCaption(scene.annotated_caption, subject=scene.subject)
        labels = Subject(labels=scene.subject.labels)
        move = self._last_move(position, is_playing=is_playing)
        if self._room.is_column:
            return SceneCaption("…", "" if is_playing else move, subject=labels)
        return SceneCaption(f"{scene.title} …", move, subject=labels)

    def caption_of_present(self, playback: LivePlayback) -> SceneCaption:
        """Return the caption of the cluster's scene, or else what has gone wrong."""
        run = playback.run
        has_lost_failure = self._walkthrough.ends_in_failure and run.over and playback.is_replaced
        if playback.has_left_script or has_lost_failure:
            return self._usual_caption(self._note_off_script(playback))
        if run.position and run.failed and run.answer is not None:
            reason = self._state.sharing.paths.shown(run.answer.text.partition("\n")[0])
            return SceneCaption(f"The cluster did not follow the script: {reason}", is_error=True)
        if run.position and run.over and playback.is_at_rest and not playback.saw_failure:
            return SceneCaption(NO_FAILURE, is_error=True)
        return self.caption_at(run.position, is_playing=not playback.is_at_rest)

    def caption_of_past(self, playback: LivePlayback) -> SceneCaption | None:
        """Return the explorer's usual caption, if the user has rewound from a described picture."""
        past, run = self._state.past, playback.run
        if past is None or run.answer is None or past.view.sequence >= run.answer.sequence:
            return None
        if self._walkthrough.ends_in_failure and run.over:
            return self._usual_caption(BEFORE_END)
        return self._usual_caption(REWOUND) if self._walkthrough.is_staged else None

    @property
    def _opening(self) -> SceneCaption:
        walkthrough = self._walkthrough
        if walkthrough.problems:
            problem = self._state.sharing.paths.shown(walkthrough.problems[0])
            return SceneCaption(f"{problem}.", is_error=True)
        how = "Press n to start." if self._state.has_keyboard else ""
        return SceneCaption(walkthrough.title, how)

    def _note_off_script(self, playback: LivePlayback) -> str:
        if playback.run.over or playback.experiment_start is not None:
            return f"{LEFT_SCRIPT}."
        if self._state.has_keyboard:
            space = "Space lets time run, " if self._state.frozen else ""
            return f"{LEFT_SCRIPT}: {space}n returns to the scene."
        return f"{LEFT_SCRIPT}: return to the scene to go on."

    def _usual_caption(self, note: str) -> SceneCaption:
        """Return what the explorer says about the moment on screen, above a note."""
        line = self._state.statement
        return SceneCaption(note) if line is None else SceneCaption(self._room.fitted(line), note)

    def _last_move(self, position: int, *, is_playing: bool) -> str:
        """Return the scene's latest command, without any condition that it contains."""
        scene = self.scene_at(position)
        start_of_scene = self._ends[self.index_at(position)] - len(scene.lines)
        played = scene.lines[: position - start_of_scene]
        line = next((line for line in reversed(played) if not is_assertion(line)), None)
        if line is None or not line.number:  # the script's author did not write it
            return ""
        if self._walkthrough.logs:  # nor did the author of typed logs
            return ""
        if isinstance(line.command, Until) and self._walkthrough.holds_time and not is_playing:
            return f"played up to {clock_text(line.command.moment)}"
        is_waiting = isinstance(line.command, StepUntil | RunUntil | Until)
        return "time passes" if is_waiting else str(line.command)
