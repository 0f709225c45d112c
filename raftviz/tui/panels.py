"""Owns all panels, positions them for the terminal's size, and schedules their drawing."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from textual.geometry import Region, Size
from textual.widget import Widget

from raftviz.tui.bars.command_line import CommandLine
from raftviz.tui.bars.footer import KeysLine
from raftviz.tui.bars.header import Header
from raftviz.tui.bars.hint import Hint
from raftviz.tui.bars.status import Status
from raftviz.tui.draw.layout import DIAGRAM, TABS, WHY, arrange, arrange_class, tabs
from raftviz.tui.output.cells import write
from raftviz.tui.output.mirror import Part
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.state.time_travel import TimeTravel
from raftviz.tui.teaching.notes import NotesPanel
from raftviz.tui.widgets.caption import CaptionLine
from raftviz.tui.widgets.cluster import ClusterPanel
from raftviz.tui.widgets.diagram import Diagram
from raftviz.tui.widgets.feed import Feed
from raftviz.tui.widgets.logs import LogsPanel
from raftviz.tui.widgets.panel import Panel
from raftviz.tui.widgets.server import ServerPanel
from raftviz.tui.widgets.timeline import Timeline
from raftviz.tui.widgets.too_small import TooSmall
from raftviz.tui.widgets.why import WhyPanel

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.lesson.progress import ProgressStore
    from raftviz.script.walkthrough import Walkthrough
    from raftviz.tui.teaching.lesson import LessonPanel
    from raftviz.tui.teaching.walkthrough import WalkthroughPanel

FROZEN_TITLE = "cluster · ❄ time is frozen"
PAST_TITLE = "cluster · ◀ THE PAST · , . move · f fork here · Esc"
WATCHED_PAST_TITLE = PAST_TITLE.replace(" · f fork here", "")
ENDED_TITLE = "cluster · last known"
TEXTS_PER_FRAME = 3
"""The most text panels redrawn per animation frame.

They take turns, so each is redrawn about ten times a second.
"""


class Panels:
    """The panels of the main screen. A panel's id is the name of its region in ``draw.layout``."""

    lesson: LessonPanel | WalkthroughPanel | None = None

    def __init__(
        self, state: ScreenState, travel: TimeTravel, progress: ProgressStore | None
    ) -> None:
        self.state = state
        self.progress = progress
        self.tab = TABS[0]
        self._title = ClusterPanel.BORDER_TITLE
        self.cluster = ClusterPanel(state, id="cluster")
        self.logs = LogsPanel(state, id="logs")
        self.feed = Feed(state, id="feed")
        self.hint = Hint(state, id="hint")
        self.line = CommandLine(state.completions, id="line")
        self.status = Status(state, id="status")
        self.server = ServerPanel(state, id="server")
        self.why = WhyPanel(state, id=WHY)
        self.diagram = Diagram(state, id=DIAGRAM)
        self._previous_tab = self.tab
        """The tab to return to when the why panel or the diagram closes."""
        self.too_small = TooSmall(state, id="too-small")
        self._header = Header(state, id="header")
        self._keys = KeysLine(state, id="keys")
        self._notes = NotesPanel(state, id="notes")
        self._panels: list[Panel | LessonPanel | WalkthroughPanel] = [
            self._header,
            CaptionLine(state, id="caption"),
            self.cluster,
            self.logs,
            self.feed,
            self.server,
            self.why,
            self.diagram,
            self.status,
            self._keys,
            Timeline(state, travel, id="timeline"),
            self._notes,
        ]
        self._stale: dict[Panel | LessonPanel | WalkthroughPanel, None] = {}
        """The queue of text panels that are waiting to be redrawn."""
        self.hint.display = self.line.display = False

    @property
    def widgets(self) -> list[Widget]:
        """All widgets, from back to front."""
        return [*self._panels, self.too_small, self.hint, self.line]

    def set_lesson(
        self, lesson: Lesson | Walkthrough | None
    ) -> LessonPanel | WalkthroughPanel | None:
        """Replace the lesson or walkthrough, and return its panel. The caller mounts the panel."""
        if self.lesson is not None:
            self._panels.remove(self.lesson)
        self.lesson = None if lesson is None else self._panel_for(lesson)
        if self.lesson is not None:
            self._panels.append(self.lesson)
        self._keys.lesson = self._header.lesson = self.lesson is not None
        self.tab = TABS[0]
        return self.lesson

    def _panel_for(self, lesson: Lesson | Walkthrough) -> LessonPanel | WalkthroughPanel:
        from raftviz.script.walkthrough import Walkthrough

        if isinstance(lesson, Walkthrough):
            from raftviz.tui.teaching.walkthrough import WalkthroughPanel

            return WalkthroughPanel(self.state, lesson, id="lesson")
        # The Markdown parser is slow to import, and only lessons need it.
        from raftviz.tui.teaching.lesson import LessonPanel

        if self.state.in_class:
            from raftviz.tui.teaching.class_panel import ClassPanel

            return ClassPanel(self.state, lesson, None, id="lesson")
        return LessonPanel(self.state, lesson, self.progress, id="lesson")

    def repaint(self) -> None:
        """Redraw every panel."""
        self._stale.clear()
        self._draw(self._panels)

    def animate(self, *, new_events: bool, moved: bool) -> None:
        """Draw the panels that are due in one animation frame.

        ``new_events`` is whether events arrived since the last frame, and ``moved`` whether time
        advanced. Text cannot be read at thirty frames a second, so the text panels are redrawn in
        rotation. The cluster, the diagram and the lesson are never deferred.
        """
        due = [panel for panel in self._panels if new_events or (moved and panel.MOVES)]
        followed = (self.cluster, self.diagram, self.lesson)
        self._stale |= {panel: None for panel in due if panel.display and panel not in followed}
        texts = list(self._stale)[:TEXTS_PER_FRAME]
        for panel in texts:
            del self._stale[panel]
        if due or texts:
            self._draw([*(panel for panel in due if panel in followed), *texts])

    def _draw(self, drawn: Iterable[Panel | LessonPanel | WalkthroughPanel]) -> None:
        ended = self.state.ended is not None and not self.state.starting
        past = self.state.past is not None
        frozen = (self.state.frozen or past) and not ended
        title = ENDED_TITLE if ended else FROZEN_TITLE if frozen else ClusterPanel.BORDER_TITLE
        if past:
            title = PAST_TITLE if self.state.can_fork else WATCHED_PAST_TITLE
        if title != self._title:
            self._title = self.cluster.border_title = title
            self.cluster.screen.set_class(frozen, "frozen")
        write(self.cluster, [run for panel in drawn for run in panel.changes()])

    @property
    def has_lesson(self) -> bool:
        """Whether a lesson, a walkthrough or the teacher's notes need a place on the screen."""
        state = self.state
        may_see_notes = (
            not state.watching and state.guests is None
        )  # guests must not see the answers
        return self.lesson is not None or (
            may_see_notes and state.live.view.lesson_step is not None
        )

    @property
    def _for_class(self) -> bool:
        return self.state.in_class and self.lesson is not None

    @property
    def places(self) -> tuple[Part, ...]:
        """The region of each visible panel."""
        seen = (panel for panel in self._panels if panel.display)
        return tuple(Part(panel.id or "", *panel.region) for panel in seen)

    @property
    def scroll_target(
        self,
    ) -> LessonPanel | WalkthroughPanel | ServerPanel | Feed | WhyPanel | Diagram:
        """The visible panel that the up and down keys scroll."""
        for panel in (self.why, self.diagram):
            if panel.display:
                return panel
        if self.lesson is not None and self.lesson.display:
            return self.lesson
        return self.feed if self.feed.display else self.server

    def next_tab(self, size: Size) -> None:
        """Show the next of the panels that share one region."""
        order = tabs(size.width, self.has_lesson, in_class=self._for_class)
        here = order.index(self.tab) if self.tab in order else 0
        self.tab = order[(here + 1) % len(order)]
        self.arrange(size)

    def show_feed(self, size: Size) -> None:
        """Show the event feed, unless it or the diagram is visible."""
        if not (self.feed.display or self.diagram.display):
            self.tab = self.feed.id or ""
            self.arrange(size)

    def toggle_why(self, size: Size) -> None:
        """Open or close the panel that explains a server's decisions."""
        self.why.follow()
        self._toggle(WHY, size)

    def toggle_diagram(self, size: Size) -> None:
        """Switch between the message diagram and the cluster.

        If the feed is scrolled back, the diagram selects the event of its bottom line.
        """
        bottom_event = self.feed.bottom_event
        self._toggle(DIAGRAM, size)
        self.diagram.select(bottom_event)

    def explain(self, event: int, size: Size) -> None:
        """Open the message diagram with an event selected."""
        if self.tab != DIAGRAM:
            self._toggle(DIAGRAM, size)
        self.diagram.select(event)

    def _toggle(self, tab: str, size: Size) -> None:
        if self.tab == tab:
            self.tab = self._previous_tab
        else:
            self._previous_tab = self._previous_tab if self.tab in (WHY, DIAGRAM) else self.tab
            self.tab = tab
        self.arrange(size)

    def arrange(self, size: Size) -> None:
        """Position every panel for a terminal of this size."""
        servers = max(len(self.state.view.servers), 1)
        past = self.state.past is not None
        if self._for_class:
            found = arrange_class(*size, self.tab, past=past)
        else:
            found = arrange(*size, self.tab, self.has_lesson, servers, past=past)
        regions = {} if found is None else found.regions
        if self.lesson is None and "lesson" in regions:
            regions["notes"] = regions.pop("lesson")
        self.too_small.display = found is None
        _place(self.too_small, Region(0, 0, *size))
        for panel in self._panels:
            region = regions.get(panel.id or "")
            panel.display = region is not None
            if region is not None:
                _place(panel, region)
        screen = self.cluster.screen
        screen.set_class(found is not None and found.framed, "framed")
        screen.set_class(found is not None and not found.framed, "ruled")
        self.arrange_line(size)

    def arrange_line(self, size: Size) -> None:
        """Place the command line over the status line, and the hint above it."""
        rows = min(self.hint.rows(size.width), max(size.height - 3, 0))
        _place(self.line, Region(2, size.height - 2, size.width - 2, 1))
        _place(self.hint, Region(0, size.height - 2 - rows, size.width, rows))
        self.hint.display = self.line.display and rows > 0


def _place(widget: Widget, region: Region) -> None:
    widget.styles.offset = (region.x, region.y)
    widget.styles.width = region.width
    widget.styles.height = region.height
