"""Changed cells on their way to the terminal, past the toolkit's compositor.

The compositor puts rows together from the pieces of all widgets, and sends what changed in a row
from the left edge of the widget on. A panel knows which of its cells changed, and hardly ever does
anything lie over them: then they are written as they are, and nothing else is.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import takewhile
from typing import Any

from rich.console import Console, ConsoleOptions, RenderResult
from rich.control import Control
from rich.segment import Segment
from rich.style import Style
from textual._compositor import CompositorUpdate
from textual.geometry import Region
from textual.strip import Strip
from textual.widget import Widget

from raftviz.tui.draw.canvas import Span, width_of


def write(widget: Widget, runs: Sequence[Span]) -> None:
    """Write cells to the terminal on which a widget is shown, each run at its place there."""
    if runs:
        # The toolkit's own way out: synchronized, and the cursor goes back to where it was.
        update: Any = _Update(widget, runs)
        widget.app._display(widget.screen, update)


def writable(widget: Widget, changes: Iterable[Span]) -> list[Span]:
    """Return which of a widget's changed cells to write, with their places on the screen.

    Those that lie beneath something else are drawn when that goes. Where the toolkit must put a
    row together, it is told so: beneath the edge of something, and while another screen is shown.
    """
    app, screen = widget.app, widget.screen
    if app.screen is not screen or app._batch_count:
        widget.refresh(*map(_region, changes))
        return []
    origin = widget.content_region.offset
    runs = [Span(x + origin.x, y + origin.y, text, style) for x, y, text, style in changes]
    if not (above := _above(widget)):
        return runs
    seen = []
    for run in runs:
        region = _region(run)
        over = [other for other in above if other.overlaps(region)]
        if not over:
            seen.append(run)
        elif not any(other.contains_region(region) for other in over):
            widget.refresh(region.translate(-origin))
    return seen


def _region(run: Span) -> Region:
    return Region(run.x, run.y, width_of(run.text), 1)


def _above(widget: Widget) -> list[Region]:
    """Return where something lies over a widget: what is seen of it, not what is scrolled away."""
    front_to_back = widget.screen._compositor.visible_widgets.items()
    in_front = takewhile(lambda item: item[0] is not widget, front_to_back)
    seen = (region.intersection(clip) for _, (region, clip) in in_front)
    return list(filter(widget.region.overlaps, seen))


class _Update(CompositorUpdate):
    """Runs of cells, as the toolkit wants an update."""

    def __init__(self, widget: Widget, runs: Sequence[Span]) -> None:
        self._widget = widget
        self._runs = runs

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Yield each run behind its place, as the toolkit's updates do."""
        for x, y, text, style in self._runs:
            yield Control.move_to(x, y).segment
            yield Segment(text, style)

    def render_segments(self, console: Console) -> str:
        """Return the bytes. A colour takes more of them than a place, so each is said once."""
        by_style: dict[Style, list[str]] = {}
        for x, y, text, style in self._runs:
            by_style.setdefault(style, []).append(f"\x1b[{y + 1};{x + 1}H{text}")
        strip = Strip([Segment("".join(texts), style) for style, texts in by_style.items()], 0)
        for line_filter in self._widget.get_line_filters():
            strip = strip.apply_filter(line_filter, self._widget.background_colors[1])
        return strip.render(console)
