"""The pager of ``raftviz manual``: it scrolls, searches and follows links.

Textual's own Markdown viewer creates a widget for each block and table cell, and cannot search.
"""

from __future__ import annotations

from typing import ClassVar

from rich.segment import Segment
from rich.style import Style
from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.geometry import Size
from textual.scroll_view import ScrollView
from textual.strip import Strip
from textual.widgets import Footer, Static

from raftviz.manual.pages import Manual, ManualError, ManualPage, ManualPlace
from raftviz.tui.manual.typeset import PageLink, TypesetPage, is_website, typeset
from raftviz.tui.output.drivers import terminal_driver
from raftviz.tui.output.reliable_timers import ReliableTimersApp
from raftviz.tui.output.watchdog import WatchdogApp

MIN_WIDTH = 20
"""The narrowest text. Rich cannot lay out nested lists in much less."""
_MARKED = Style(reverse=True)


class PageView(ScrollView, can_focus=True):
    """Shows one page, and remembers those from which a link was followed."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("space,f", "page_down", "page down", key_display="Space"),
        Binding("b", "page_up", show=False),
        Binding("j", "scroll_down", show=False),
        Binding("k", "scroll_up", show=False),
        Binding("g", "scroll_home", show=False),
        Binding("G", "scroll_end", show=False),
        Binding("tab", "select_link(1)", "link", key_display="Tab"),
        Binding("shift+tab", "select_link(-1)", show=False),
        Binding("enter", "follow", "open", key_display="Enter"),
        Binding("left,backspace", "back", "back"),
        Binding("slash", "ask", "search"),
        Binding("n", "find(1)", "next"),
        Binding("N", "find(-1)", show=False),
    ]

    def __init__(self, manual: Manual, place: ManualPlace, status: Static) -> None:
        super().__init__()
        self._manual = manual
        self._place = place
        self._status = status
        self._typeset = TypesetPage()
        self._history: list[tuple[ManualPage, int]] = []
        self._selected: PageLink | None = None
        self._query = ""
        self._is_typing = False
        self._found_row: int | None = None

    @property
    def _top(self) -> int:
        return self.scroll_offset.y

    def _is_visible(self, row: int) -> bool:
        return self._top <= row < self._top + self.size.height

    def on_resize(self) -> None:
        """Wrap the text anew, and stay at the same part of it."""
        if not self._typeset.lines:
            self._open(self._place)
        elif self._text_width() != self.virtual_size.width:
            fraction = self._top / len(self._typeset.lines)
            self._open(ManualPlace(self._place.page))
            self._scroll(round(fraction * len(self._typeset.lines)))

    def _text_width(self) -> int:
        return max(self.size.width - self.styles.scrollbar_size_vertical - 1, MIN_WIDTH)

    def _open(self, place: ManualPlace) -> None:
        self._place = place
        self._selected = None
        self._found_row = None
        self._typeset = typeset(self._manual, place.page, self._text_width())
        self.virtual_size = Size(self._text_width(), len(self._typeset.lines))
        self._scroll(self._typeset.section_rows[place.section.anchor] if place.section else 0)
        self._show_page_name()

    def _show_page_name(self) -> None:
        self._status.update(f"raftviz manual {self._place.page.name}")

    def _scroll(self, row: int) -> None:
        self.scroll_to(y=row, animate=False, force=True, immediate=True)
        self.refresh()

    def render_line(self, y: int) -> Strip:
        row = self._top + y
        lines = self._typeset.lines
        line = lines[row] if row < len(lines) else Strip([])
        for link_row, start, end in self._selected.spans if self._selected else ():
            if link_row == row:
                marked = line.crop(start, end).apply_style(_MARKED)
                line = Strip.join([line.crop(0, start), marked, line.crop(end)])
        if row == self._found_row:
            line = line.apply_style(_MARKED)
        line = Strip(map(_without_internal_link, line)).apply_style(self.rich_style)
        return line.adjust_cell_length(self.size.width, self.rich_style)

    def action_select_link(self, step: int) -> None:
        """Select the next or previous link, starting from the visible part of the page."""
        links = self._typeset.links[::step]
        if self._selected and self._is_visible(self._selected.row):
            ahead = links[links.index(self._selected) + 1 :]
        elif step > 0:
            ahead = [link for link in links if link.row >= self._top]
        else:
            ahead = [link for link in links if link.row < self._top + self.size.height]
        if ahead:
            self._select(ahead[0])

    def _select(self, link: PageLink) -> None:
        self._selected = link
        self._scroll(self._top if self._is_visible(link.row) else link.row)
        command = "" if is_website(link.target) else "raftviz manual "
        self._status.update(f"→ {command}{link.target}")

    def on_click(self, event: events.Click) -> None:
        """Follow the link under the pointer."""
        if (offset := event.get_content_offset(self)) is None:
            return
        for link in self._typeset.links:
            for row, start, end in link.spans:
                if row == self._top + offset.y and start <= offset.x < end:
                    self._select(link)
                    self.action_follow()
                    return

    def action_follow(self) -> None:
        """Open the selected link. For a website, the status line already has the address."""
        link = self._selected
        if link is None or is_website(link.target) or not self._is_visible(link.row):
            return
        try:
            place = self._manual.find(link.target)
        except ManualError as error:
            self._status.update(str(error))
            return
        self._history.append((self._place.page, self._top))
        self._open(place)

    def action_back(self) -> None:
        """Return to where the last link was followed."""
        if self._history:
            page, top = self._history.pop()
            self._open(ManualPlace(page))
            self._scroll(top)

    def action_ask(self) -> None:
        """Start to read a query in the status line."""
        self._is_typing = True
        self._found_row = None
        self._set_query("")

    def _set_query(self, query: str) -> None:
        self._query = query
        self._status.update(f"/{query}_")

    def on_key(self, event: events.Key) -> None:
        """Edit the query. Bindings run later, so keys that arrive together would overtake ``/``."""
        if not self._is_typing:
            if event.key != "slash":
                return
            self.action_ask()
        elif event.key in ("enter", "escape", "ctrl+c"):
            self._is_typing = False
            self._show_page_name()
            if event.key == "enter":
                self.action_find(1)
        elif event.key == "backspace":
            self._set_query(self._query[:-1])
        elif event.is_printable and event.character:
            self._set_query(self._query + event.character)
        event.stop()
        event.prevent_default()

    def on_paste(self, event: events.Paste) -> None:
        if self._is_typing:
            self._set_query(self._query + " ".join(event.text.split()))

    def action_find(self, step: int) -> None:
        """Go to the next or previous match, and continue at the other end of the page."""
        if not self._query:
            return
        rows = self._typeset.rows_with(self._query)
        if not rows:
            self._status.update(f"not on this page: {self._query}")
            return
        start = self._top if self._found_row is None else self._found_row + step
        row = min(rows, key=lambda row: (row - start) * step % len(self._typeset.lines))
        self._found_row = row
        # The match may continue on the next row.
        is_in_view = self._is_visible(row) and self._is_visible(row + 1)
        self._scroll(self._top if is_in_view else row)
        self._status.update(f"{self._query}: {rows.index(row) + 1} of {len(rows)}")


def _without_internal_link(segment: Segment) -> Segment:
    """Keep the terminal from offering to open a ``PAGE#section`` as if it were a URL."""
    style = segment.style
    if style and style.link and not is_website(style.link):
        return Segment(segment.text, style.update_link(None))
    return segment


class ManualPager(WatchdogApp, ReliableTimersApp):
    """A page of the manual above a status line and the keys, in the terminal's own colours."""

    ENABLE_COMMAND_PALETTE = False
    CSS = """
    PageView { padding-left: 1; overflow: hidden scroll; scrollbar-size-vertical: 1; }
    #status { height: 1; padding: 0 1; text-style: reverse; }
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("q,ctrl+c", "quit", "quit"),
    ]

    def __init__(self, manual: Manual, place: ManualPlace) -> None:
        super().__init__(terminal_driver())
        self.theme = "ansi-dark"
        self.animation_level = "none"
        self._status = Static(id="status", markup=False)
        self._view = PageView(manual, place, self._status)

    async def on_event(self, event: events.Event) -> None:
        """Respond to each Ctrl-C, which may only cancel a search."""
        if isinstance(event, events.Key) and event.key == "ctrl+c":
            self.keep_running()
        await super().on_event(event)

    def compose(self) -> ComposeResult:
        yield self._view
        yield self._status
        yield Footer()
