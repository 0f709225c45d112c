"""Writes changed cells directly to the terminal, bypassing Textual's compositor.

The compositor assembles each changed row from all widgets and sends it from the widget's left edge
on. A panel knows exactly which of its cells changed, and is rarely covered by another widget, so
writing only those cells takes less time and fewer bytes.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from rich.console import Console, ConsoleOptions, RenderResult
from rich.control import Control
from rich.segment import Segment
from rich.style import Style
from textual._compositor import CompositorUpdate
from textual.geometry import Region
from textual.strip import Strip
from textual.widget import Widget

from raftviz.picture.cells.canvas import Span
from raftviz.style.widths import width_of
from raftviz.tui.output.alignment import may_overflow, move_to


def write(widget: Widget, runs: Sequence[Span]) -> None:
    """Write spans, in screen coordinates, to the terminal that shows ``widget``.

    This bypasses Textual's compositor, which would send much more than the changed cells.
    """
    if runs:
        # App._display synchronizes the output and restores the cursor's position.
        update: Any = _Update(widget, runs)
        widget.app._display(widget.screen, update)


def clear_line_cache(widget: Widget) -> None:
    """Discard the rows that Textual cached for a widget. A direct ``write`` leaves them stale."""
    widget._styles_cache.clear()


def writable(widget: Widget, changes: Iterable[Span]) -> list[Span]:
    """Return the changed spans that can be written directly, in screen coordinates.

    Covered spans are dropped: Textual draws them when they are uncovered. Partly covered spans are
    left to the compositor, as are all spans during a batch update or below another screen.
    The compositor also redraws each row in which a span may overflow, from left to right.
    """
    app = widget.app
    if app.screen is not widget.screen or app._batch_count:
        widget.refresh(*map(_region, changes))
        return []
    origin = widget.content_region.offset
    runs = [Span(x + origin.x, y + origin.y, text, style) for x, y, text, style in changes]
    for y in {run.y for run in runs if may_overflow(run.text)}:
        widget.refresh(Region(0, y - origin.y, widget.size.width, 1))
        widget.screen.refresh(Region(0, y, widget.screen.size.width, 1))
    in_front = _above(widget)
    if not in_front:
        return runs
    uncovered = []
    for run in runs:
        region = _region(run)
        covers = [other for other in in_front if other.overlaps(region)]
        if not covers:
            uncovered.append(run)
        elif not any(cover.contains_region(region) for cover in covers):
            widget.refresh(region.translate(-origin))
    return uncovered


def _region(run: Span) -> Region:
    return Region(run.x, run.y, width_of(run.text), 1)


def _above(widget: Widget) -> list[Region]:
    """Return the visible regions of the widgets in front of ``widget`` that overlap it."""
    front_to_back = widget.screen._compositor.visible_widgets.items()
    in_front = []
    for other, (region, clip) in front_to_back:
        if other is widget:
            break
        in_front.append(region.intersection(clip))
    return list(filter(widget.region.overlaps, in_front))


class _Update(CompositorUpdate):
    """Spans in the form of a compositor update."""

    def __init__(self, widget: Widget, runs: Sequence[Span]) -> None:
        self._widget = widget
        self._runs = runs

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Yield a cursor move and a segment for each span, as Textual's own updates do."""
        for x, y, text, style in self._runs:
            yield Control.move_to(x, y).segment
            yield Segment(text, style)

    def render_segments(self, console: Console) -> str:
        """Return the escape sequences, grouped by style: a colour is longer than a cursor move."""
        by_style: dict[Style | None, list[str]] = {}
        for run, segment in zip(self._runs, self._filtered(), strict=True):
            cursor_move = move_to(row=run.y + 1, column=run.x + 1)
            by_style.setdefault(segment.style, []).append(cursor_move + segment.text)
        segments = [Segment("".join(texts), style) for style, texts in by_style.items()]
        strip = Strip(segments, cell_length=0)  # unused, and given so that it is not measured
        return strip.render(console)

    def _filtered(self) -> list[Segment]:
        """Return a segment for each span. A filter takes only text, never an escape sequence."""
        segments = [Segment(run.text, run.style) for run in self._runs]
        _parent_background, background = self._widget.background_colors
        for line_filter in self._widget.get_line_filters():
            segments = line_filter.apply(segments, background)
        return segments
