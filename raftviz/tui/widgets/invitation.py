"""The "Start here" box, which tells a first-time user what is shown and what to try."""

from __future__ import annotations

from functools import lru_cache
from textwrap import wrap
from typing import NamedTuple

from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.tui.widgets.panel import Panel


class _Offer(NamedTuple):
    """Something to try, and the key that does it."""

    name: str
    """The name of the key in ``raftviz.viewer.keys``."""
    key: str
    label: str
    remark: str
    """What follows the label if there is room."""


TITLE = "Start here"
HIDE = "Esc hides"
KILL = _Offer(name="kill", key="k", label="Kill the leader", remark=" and watch")
TOUR = _Offer(name="lessons", key="L", label="Take the tour", remark=" if Raft is new to you")
PARTITION = _Offer(name="partition", key="%", label="Partition", remark=" the network")
NEXT = _Offer(name="next", key="n", label="Next event", remark=", then stop")
OFFERS = (KILL, NEXT, TOUR)
LATER_OFFERS = (PARTITION, NEXT, TOUR)
"""The offers once the user has killed a server."""
WATCH = "Watch the election"
"""What stands in place of the first offer until there is a leader."""
WATCH_TIMERS = f"{WATCH} timers"
"""The same before the first election. It names the cards' bars, which may have no legend."""
PADDED_WIDTH = 36
"""The minimum width for a blank row at the top and at the bottom of the box."""
WITH_MARGINS = 26
"""The minimum width for two blank columns on each side of the box."""
GAPS = 1
"""The blank rows before the offers."""
PADDING = 2
"""The blank rows at the top and at the bottom, together."""
_NUMBERS = dict(enumerate(("Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"), 2))
_BOX = "rv-box"


def sentence(servers: int) -> str:
    """Return the sentence that says what the screen shows."""
    if servers == 1:
        return "One server keeps a log; more could share it."
    count = _NUMBERS.get(servers, str(servers)) if servers else "The"
    if servers == 2:
        return f"{count} servers keep one shared log, as long as both are up."
    return f"{count} servers keep one shared log, even when some of them fail."


class InvitationPanel(Panel):
    """One sentence about the cluster, and offers that can be clicked."""

    def rows_wanted(self, width: int) -> int:
        """Return the height of the "Start here" box at this width.

        It holds a title, a sentence about the cluster, and the keys to try, with blank rows.
        """
        rows = 1 + len(self._lines(width)) + len(OFFERS) + GAPS
        return rows + PADDING if width >= PADDED_WIDTH else rows

    def _lines(self, width: int) -> list[str]:
        """Return the sentence about the cluster, wrapped for a box of this width."""
        return _wrap(sentence(len(self.state.view.servers)), max(width - 2 * _margin(width), 1))

    def draw(self, canvas: Canvas) -> None:
        """Draw the "Start here" box: a title, a sentence about the cluster, and the keys to try.

        When rows are short, blank rows go first, and then the sentence.
        """
        text = self.state.palette.style("foreground", on=_BOX)
        for y in range(canvas.height):
            canvas.text(0, y, " " * canvas.width, text)
        margin = _margin(canvas.width)
        width = canvas.width - 2 * margin
        room = canvas.height - 1 - len(OFFERS)
        lines = self._lines(canvas.width)
        if len(lines) > room:
            lines = [" ".join(lines)] if room > 0 else []
        spare = room - len(lines)
        self._keys_at = {}
        y = 1 if spare >= GAPS + PADDING else 0
        self._draw_title(canvas, Region(margin, y, width, 1))
        y += 1
        for line in lines:
            canvas.text(margin, y, line, text, width)
            y += 1
        if spare >= GAPS:
            y += 1
        for offer in LATER_OFFERS if self.state.invitation.has_killed else OFFERS:
            self._draw_offer(canvas, Region(margin, y, width, 1), offer)
            y += 1

    def _draw_title(self, canvas: Canvas, row: Region) -> None:
        """Draw the title, and at the right end the button that hides the box."""
        palette = self.state.palette
        canvas.text(row.x, row.y, TITLE, palette.style("foreground", on=_BOX, bold=True))
        button = Region(row.right - len(HIDE), row.y, len(HIDE), 1)
        canvas.text(button.x, button.y, HIDE, palette.style("rv-dim", on=_BOX))
        self._keys_at[button] = "leave"

    def _draw_offer(self, canvas: Canvas, row: Region, offer: _Offer) -> None:
        """Draw a key for a newcomer to try, and make its whole row a button.

        Until there is a leader, a prompt to watch the election replaces the offer of a fault.
        """
        palette = self.state.palette
        dim = palette.style("rv-dim", on=_BOX)
        if offer in (KILL, PARTITION) and self.state.live.view.leader is None:
            names_timers = self.state.live.view.term == 0 and len(WATCH_TIMERS) <= row.width
            canvas.text(row.x, row.y, WATCH_TIMERS if names_timers else WATCH, dim, row.width)
            return
        key = (f" {offer.key} ", palette.style("background", on="foreground", bold=True))
        label = (f" {offer.label}", palette.style("foreground", on=_BOX, bold=True))
        end = canvas.spans(row.x, row.y, [key, label])
        if end + len(offer.remark) <= row.right:
            canvas.text(end, row.y, offer.remark, dim)
        self._keys_at[Region(0, row.y, canvas.width, 1)] = offer.name


def _margin(width: int) -> int:
    """Return the blank columns on each side of a box of this width."""
    return 2 if width >= WITH_MARGINS else 1


@lru_cache(maxsize=4)
def _wrap(text: str, width: int) -> list[str]:
    """Wrap a text. The layout asks for the same lines in every frame."""
    return wrap(text, width)
