"""The caption of a walkthrough, which describes the picture on screen, and its navigation."""

from __future__ import annotations

import asyncio
import re
from bisect import bisect_left
from collections.abc import Coroutine, Sequence
from functools import lru_cache
from typing import Any, NamedTuple

from rich.text import Text

from raft.core.events import TimerArmed
from raft.printable import printable
from raftviz.api.lab import Answer, Lab
from raftviz.commands.language import Command
from raftviz.commands.scripts import Until
from raftviz.commands.time import RunUntil, StepUntil
from raftviz.diagnosis.origin import Origin
from raftviz.model.events import Event, LabStarted
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView
from raftviz.picture.cells.canvas import Canvas
from raftviz.presenter.bookmark import Bookmark, ScriptPosition
from raftviz.presenter.pages import column
from raftviz.presenter.pages.typeset import Row, Run, draw_runs, wrapped
from raftviz.presenter.sheet import Block, Kind, LessonSheet, next_button
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.script.walkthrough import Scene, Walkthrough, WalkthroughRun, is_assertion
from raftviz.tui.bars.scenes import ScenesBar
from raftviz.tui.widgets.caption import form_that_fits
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.keys import Button
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.motion import COMMAND_INTERVAL
from raftviz.viewer.screen import ScreenState

INDENT = 3
"""The column of the text. The accent bar and the sign for more text stand before it."""
NO_FAILURE = "The failure did not occur this time: the program has changed or is not deterministic."
LEFT_SCRIPT = "The cluster has left the script"
BEFORE_END = "This is an earlier moment of the failing run."
MIN_ROWS = 2
MAX_ROWS = 8
"""The most rows that the panel asks for. A longer caption scrolls."""
_END_OF_LEAD = re.compile(r"(?<=[:.?!])(?= )|$")
_MARKDOWN_SYNTAX = re.compile(r"[\\*_`<\[]")


class _Caption(NamedTuple):
    """A text whose first clause is shown in bold, and a note below it."""

    text: str
    note: str = ""
    is_error: bool = False
    subject: Subject = NO_SUBJECT


class WalkthroughPanel(Panel):
    """Shows the scene's caption. It has the interfaces of a lesson's panel and its navigator."""

    VERBATIM = True
    MOVES = True
    """The panel is redrawn as time passes, because a script line can finish without an event."""

    poll = None
    """Always None, because a walkthrough has no question for the audience to vote on."""
    is_column = False
    """Whether the panel stands beside the picture, and not below it."""

    def __init__(self, state: ScreenState, walkthrough: Walkthrough, *, id: str) -> None:
        super().__init__(state, id=id)
        self.opens_at = walkthrough.opens_at
        """The number of script lines that are played at once when the walkthrough opens."""
        self.logs = walkthrough.logs
        self.scenario = walkthrough.scenario
        self._walkthrough = walkthrough
        self._ends = walkthrough.ends
        """For each scene, the number of lines played at its end."""
        self._run: WalkthroughRun | None = None
        self._described: object = None
        """The ``_outline`` when the last playback ended; None until the view has caught up."""
        self._ended_frozen = False
        """Whether time was frozen when the last playback ended."""
        self._saw_failure = False
        """Whether the cluster has shown, since then, the failure that the script expects."""
        self._is_replaced = False
        """Whether a fork, an undo or a new cluster has replaced the run since then."""
        self._located: dict[Origin, int] = {}
        """The sequence number, in this run, of each of the walkthrough's origins."""
        self._subject = NO_SUBJECT
        """The subject of the present's caption. It stays while the user looks at the past."""
        self._changed = asyncio.Event()
        self._scrolled = 0
        """The rows of the caption, or in a column its pages, that are scrolled out at the top."""
        self._rows_by_width: dict[int, int] = {}
        titles = [scene.title for scene in walkthrough.scenes]
        self.scenes_bar = ScenesBar(state, titles, lambda: self._index, self._go_to)

    def start(self, lab: Lab) -> None:
        """Start the walkthrough in ``lab``. Later calls do nothing."""
        if self._run is None:
            self._run = WalkthroughRun(self._walkthrough, lab, self._until_shown)
            # If the cluster's time runs, it is past 0 already, so the script needs a new cluster.
            if self.opens_at or self._walkthrough.holds_time:
                self._do(self._run.seek(min(self.opens_at, len(self._walkthrough.lines))))

    def stop(self) -> None:
        """Stop giving the lab commands."""
        self.workers.cancel_node(self)

    def continue_in(self, lab: Lab) -> None:
        """Play the script in a new lab, up to the line that was played last."""
        _, self.opens_at = self.position
        self._run = None
        self.start(lab)

    async def _until_shown(self, answer: Answer) -> None:
        """Wait until the screen has animated the events of a command."""
        while (
            self.state.animation.animates_steps and self.state.live.view.sequence < answer.sequence
        ):
            self._changed.clear()
            await self._changed.wait()

    @property
    def position(self) -> tuple[str, int]:
        """Like ``LessonNavigator.position``: no lesson name, and the lines played."""
        return "", self.opens_at if self._run is None else self._run.position

    @property
    def bookmark(self) -> Bookmark | None:
        """Where the reader is or, during a playback, will be. None until the lab has started."""
        run, view = self._run, self.state.live.view
        if run is None or not view.servers:
            return None
        has_played = run.is_playing or run.answer is not None
        lines = run.destination if has_played else self.opens_at
        if self.scenario:  # its link lacks the ``begin`` that replaced the cluster
            lines = max(lines - 1, 0)
        return Bookmark(script=ScriptPosition(lines, view.settings.seed, view.settings.simulation))

    def return_to(self, bookmark: Bookmark) -> None:
        """Open at a bookmark's line. Call this before ``start``, which needs a lab with its run."""
        if bookmark.script is not None:
            self.opens_at = bookmark.script.lines

    @property
    def _index(self) -> int:
        """The index of the scene whose line was played last, or -1 before the first."""
        played = 0 if self._run is None else self._run.position
        return bisect_left(self._ends, played) if played else -1

    @property
    def _scene(self) -> Scene:
        scenes = self._walkthrough.scenes
        return scenes[max(self._index, 0)] if scenes else Scene()

    @property
    def presentation(self) -> LessonPresentation:
        """The current scene's picture and labels, and the subject of its caption."""
        scene = self._scene
        origins = self._walkthrough.origins
        located = (self._located[origin] for origin in origins if origin in self._located)
        is_presented = self._walkthrough.is_staged and not self._walkthrough.ends_in_failure
        return LessonPresentation(
            main_picture=scene.layout,
            step=self._index,
            commands=tuple(line.text for line in scene.lines),
            subject=self._subject,
            example=scene.example,
            liveness_bug_origins=tuple(dict.fromkeys(located)),
            is_guided=True,
            is_explored=not is_presented,
            in_walkthrough=True,
            is_setting_up=self._run is not None and self._run.is_seeking,
        )

    def footer_keys(self) -> list[Button]:
        """Return the buttons of the footer, the most important first.

        A script with named scenes (``is_staged``) plays a scene at a time, so it gets a key for one
        command.
        """
        keys = list(reversed(self._buttons))
        if self._walkthrough.is_staged and not (self._run and self._run.over):
            keys.append(Button("hint", "m", "one command"))
        return keys

    def rows_wanted(self, width: int) -> int:
        """Return the number of rows for the longest caption and its note.

        Only a script without named scenes (not ``is_staged``) gets a row for its latest command.
        """
        if width not in self._rows_by_width:
            texts = (
                self._walkthrough.title,
                *(scene.annotated_caption for scene in self._walkthrough.scenes),
            )
            longest = max(len(_rows(text, width)) for text in texts)
            note_rows = 0 if self._walkthrough.is_staged else 1
            self._rows_by_width[width] = min(max(longest + note_rows, MIN_ROWS), MAX_ROWS)
        return self._rows_by_width[width]

    def view_changed(self, events: Sequence[Event] = ()) -> None:
        """Note when the picture has caught up with the script, and highlight the caption's subject.

        The cluster's outline at that moment is kept in ``_described``, to notice later when the
        cluster no longer matches the caption.
        """
        self._changed.set()
        if self._walkthrough.origins:
            self._locate_origins(events)
        view = self.state.live.view
        if self._run is not None:
            self._run.hurry_stranded_request(view)
        self.state.update_lesson()  # what follows needs the scene's example
        if self._described is not None and self._walkthrough.ends_in_failure:
            self._is_replaced |= any(isinstance(event.what, LabStarted) for event in events)
        if self._described is None and self._shows_end_of_playback(view):
            if self._has_only_set_up:
                self.state.forget_set_up()
            self._described = _outline(view)
            self._ended_frozen = view.clock.rate == 0
        if self._described is not None and not self._saw_failure:
            self._saw_failure = self._walkthrough.shows_failure(view)
        self._subject = self._caption.subject

    @property
    def _has_only_set_up(self) -> bool:
        """Whether the last playback jumped to its scene, or led no further than the opening one."""
        run = self._run
        return run is not None and (run.has_sought or run.position <= self._walkthrough.opens_at)

    def _locate_origins(self, events: Sequence[Event]) -> None:
        """Find the events of this run at which the script's failure of progress begins.

        In each turn that is the server's last event or, if it did nothing, the delivery to it.
        """
        origins = self._walkthrough.origins
        for event in events:
            if isinstance(event.what, LabStarted):
                self._located.clear()
            node = self.state.live.causes.find(event.sequence)
            if node is None or isinstance(node.what, TimerArmed):
                continue
            for origin in origins:
                if origin.includes(node):
                    self._located[origin] = event.sequence

    def _shows_end_of_playback(self, view: ClusterView) -> bool:
        """Return whether a playback has ended, and the view has all its events."""
        run = self._run
        if run is None or run.is_playing or run.answer is None:
            return False
        return view.sequence >= run.answer.sequence

    # --- Navigation --------------------------------------------------------------------------

    def hint(self) -> None:
        """Play one command of a scene. A walkthrough has no hints, so their key is free."""
        self.next(one_command=True)

    def next(self, *, one_command: bool = False) -> None:
        """Play the next scene or command. If one is being played, end it at once.

        If the cluster no longer matches the scene's caption, restore the scene instead.
        """
        if self._run is None or self._run.over:
            return
        if self._has_left_script(self.state.live.view):
            self._do(self._run.seek(self._run.position))
            return
        pause = (
            COMMAND_INTERVAL if self.state.animation.animates_steps and self.state.frozen else 0.0
        )
        self._do(self._run.next(pause, one_command=one_command))

    def back(self) -> None:
        """Undo the last scene or command."""
        if self._run is not None:
            self._do(self._run.back())

    def again(self) -> None:
        """Return to the start."""
        if self._run is not None:
            self._do(self._run.seek(0))

    def jump(self) -> None:
        """Play the rest of the scene, or else the next scene, at once."""
        if self._run is not None and self._run.position < len(self._walkthrough.lines):
            self._go_to(bisect_left(self._ends, self._run.position + 1))

    def _go_to(self, index: int) -> None:
        """Play the script at once up to the end of the scene with this index."""
        if self._run is not None:
            self._do(self._run.seek(self._ends[index]))

    def _do(self, work: Coroutine[Any, Any, None]) -> None:
        """Start a playback, and clear what the screen shows of the previous one."""
        self.state.prompt.last_command = None
        self.state.prompt.notice = ""
        self.run_worker(self._play(work), group="walkthrough")

    async def _play(self, work: Coroutine[Any, Any, None]) -> None:
        """Forget the previous playback's outcome, run ``work``, and update the caption."""
        self._subject = NO_SUBJECT
        self._described = None
        self._scrolled = 0
        self._saw_failure = False
        self._is_replaced = False
        await work
        self.view_changed()

    def answer(self, choice: int) -> None:
        """Do nothing: a walkthrough has no questions."""

    def scroll(self, lines: int) -> None:
        """Scroll a caption that is longer than the panel up (positive) or down."""
        self._scrolled = max(self._scrolled - lines, 0)
        self.repaint()

    # --- The caption -------------------------------------------------------------------------

    def _has_left_script(self, view: ClusterView) -> bool:
        """Return whether roles, terms or logs changed since the scene that the caption describes.

        Only named scenes (``is_staged``) count, and one that ends with time running is expected to
        change.
        """
        is_fixed = self._walkthrough.is_staged and self._ended_frozen
        return is_fixed and self._described not in (None, _outline(view))

    @property
    def _caption(self) -> _Caption:
        """The scene's caption once its picture is complete, or else the state of the playback.

        ``_described`` is None until the picture has caught up with the script. A script without
        named scenes (not ``is_staged``) shows its caption at once, with the latest command.
        """
        run = self._run
        walkthrough = self._walkthrough
        scene = self._scene
        if run is None or not run.position:
            if walkthrough.problems:
                problem = self.state.sharing.paths.shown(walkthrough.problems[0])
                return _Caption(f"{problem}.", is_error=True)
            how = "Press n to start." if self.state.has_keyboard else ""
            return _Caption(walkthrough.title, how)
        if run.failed and run.answer is not None:
            reason = self.state.sharing.paths.shown(run.answer.text.partition("\n")[0])
            return _Caption(f"The cluster did not follow the script: {reason}", is_error=True)
        if run.over and self._described is not None and not self._saw_failure:
            return _Caption(NO_FAILURE, is_error=True)
        if walkthrough.ends_in_failure and run.over:
            if self._is_replaced:
                return self._caption_off_script(run)
            if self._is_before_end(run):
                return self._usual_caption(BEFORE_END)
        if not walkthrough.is_staged:
            text = scene.annotated_caption or walkthrough.title
            return _Caption(text, self._last_move(run), subject=scene.subject)
        if self._described is None or run.position not in self._ends:
            labels = Subject(labels=scene.subject.labels)
            if self.is_column:  # it has the title already
                return _Caption("…", "" if run.is_playing else self._last_move(run), subject=labels)
            return _Caption(f"{scene.title} …", self._last_move(run), subject=labels)
        if self._has_left_script(self.state.view):
            return self._caption_off_script(run)
        return _Caption(scene.annotated_caption, subject=scene.subject)

    def _is_before_end(self, run: WalkthroughRun) -> bool:
        """Return whether the screen shows a moment before the end of the finished script."""
        past = self.state.past
        if past is None or run.answer is None:
            return False
        return past.view.sequence < run.answer.sequence

    def _caption_off_script(self, run: WalkthroughRun) -> _Caption:
        """Return the explorer's usual caption, for a cluster that has left the script."""
        how = (
            "n returns to the scene" if self.state.has_keyboard else "return to the scene to go on"
        )
        note = f"{LEFT_SCRIPT}." if run.over else f"{LEFT_SCRIPT}: {how}."
        return self._usual_caption(note)

    def _usual_caption(self, note: str) -> _Caption:
        """Return what the explorer says about the moment on screen, above a note."""
        line = self.state.statement
        if line is None:
            return _Caption(note)
        width, height = self.size
        return _Caption(form_that_fits(line, width - INDENT - 1, max(height - 1, 1)).text, note)

    def _last_move(self, run: WalkthroughRun) -> str:
        """Return the scene's latest command, without any condition that it contains."""
        scene = self._scene
        start_of_scene = self._ends[self._index] - len(scene.lines)
        played = scene.lines[: run.position - start_of_scene]
        line = next((line for line in reversed(played) if not is_assertion(line)), None)
        if line is None or not line.number:  # the script's author did not write it
            return ""
        if self._walkthrough.logs:  # nor did the author of typed logs
            return ""
        if isinstance(line.command, Until) and self._walkthrough.holds_time and not run.is_playing:
            return f"played up to {clock_text(line.command.moment)}"
        is_waiting = isinstance(line.command, StepUntil | RunUntil | Until)
        return "time passes" if is_waiting else str(line.command)

    @property
    def _buttons(self) -> tuple[Button, ...]:
        """The buttons to start, go back, continue, return to the script's scene, or start over."""
        run = self._run
        back = Button("back", "N", "back")
        if run is None or not (run.position or run.over):
            return (next_button("start"),)
        if run.over:
            return back, Button("again", "s", "start over")
        label = "return" if self._has_left_script(self.state.live.view) else "next"
        return back, next_button(None if run.is_playing else label)

    @property
    def sheet(self) -> LessonSheet:
        """What the panel shows now."""
        caption = self._caption
        index = self._index
        if caption.is_error:
            text = Block(Kind.BAD, printable(caption.text))
        else:
            text = Block(Kind.TEXT, _as_markdown(caption.text))
        return LessonSheet(
            printable(self._scene.title) if index >= 0 else "",
            step=index + 1,
            steps=len(self._ends),
            done=frozenset(range(1, index + 1)),
            premise=(text,),
            prompt=(Block(Kind.REMARK, printable(caption.note)),) if caption.note else (),
            buttons=self._buttons,
            lesson=printable(self._walkthrough.title),
        )

    @property
    def spoken_lines(self) -> list[str]:
        """The caption and its note, for screen readers."""
        return [printable(text) for text in (self._caption.text, self._caption.note) if text]

    def withholds(self, waiting: Sequence[Event]) -> bool:
        """Return False: a walkthrough has no goal whose picture the screen must keep."""
        return False

    def withdraw_request(self) -> bool:
        """Return False: a walkthrough never asks for a second press."""
        return False

    def end_revisit(self) -> None:
        """Do nothing: a walkthrough goes back by playing its script again."""

    def hand_over(self) -> None:
        """Do nothing: a walkthrough notices the presenter's commands by their events."""

    def refusal(self, command: Command) -> str:
        """Return no reason to refuse a command: a walkthrough accepts all."""
        return ""

    # --- Drawing -----------------------------------------------------------------------------

    def draw(self, canvas: Canvas) -> None:
        """Draw the caption, and its note below it. The footer has the buttons."""
        if self.is_column:
            self._draw_column(canvas)
        else:
            self._draw_below_picture(canvas)

    def _draw_column(self, canvas: Canvas) -> None:
        sheet = self.sheet
        pages = column.paginate(sheet, self.content_size).pages
        last = len(pages) - 1
        self._scrolled = min(self._scrolled, last)
        column.draw_page(canvas, self.state.palette, sheet, pages[self._scrolled])
        if self._scrolled < last:
            canvas.text(0, canvas.height - 1, "▼", self.state.palette.key)

    def _draw_below_picture(self, canvas: Canvas) -> None:
        palette = self.state.palette
        caption = self._caption
        rows = _rows(caption.text, canvas.width, "error" if caption.is_error else "foreground")
        if caption.note:
            note = Row((Run(caption.note, "rv-dim"),))
            rows = (*rows, note)
        self._scrolled = min(self._scrolled, max(len(rows) - canvas.height, 0))
        for y, row in enumerate(rows[self._scrolled :]):
            draw_runs(canvas, INDENT, y, row.runs, palette, "background")
        if rows:
            accent = palette.bad if caption.is_error else palette.term(self.state.view.term)
            canvas.text(1, 0, "▌", accent)
        if self._scrolled + canvas.height < len(rows):
            canvas.text(1, canvas.height - 1, "▼", palette.key)


def _outline(view: ClusterView) -> object:
    """Return a value that changes when a server stops, starts, or gets a new role, term or log."""
    return [
        (
            server.process.alive,
            server.role,
            server.term,
            server.log.last_index,
            server.log.last_term,
        )
        for server in view.servers.values()
    ]


def _split(text: str) -> tuple[str, str]:
    """Split a caption into its first clause or sentence, and the rest."""
    lead, rest = _END_OF_LEAD.split(printable(text).strip(), maxsplit=1)
    return lead, rest


def _as_markdown(text: str) -> str:
    """Return a caption as Markdown, with its first clause in bold."""
    lead, rest = (_MARKDOWN_SYNTAX.sub(r"\\\g<0>", part) for part in _split(text))
    return f"**{lead}**{rest}" if lead else ""


@lru_cache(maxsize=64)
def _rows(text: str, width: int, ink: str = "foreground") -> tuple[Row, ...]:
    """Wrap a caption, with its first clause in bold, for a panel of this width."""
    lead, rest = _split(text)
    styled = Text.assemble((lead, "bold"), rest)
    return tuple(wrapped(styled, width - INDENT - 1, ink)) if text else ()
