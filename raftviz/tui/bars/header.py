"""The header: the cluster, its safety and its progress on the left; time on the right."""

from __future__ import annotations

from collections.abc import Sequence

from rich.style import Style
from textual.geometry import Offset

from raftviz.model.screen_parts import PictureOption
from raftviz.model.text.titles import short_title
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.header import Form, HeaderFacts, HeaderLabel
from raftviz.style.widths import Piece, Pieces, clip, width_of, width_of_pieces
from raftviz.tui.widgets.panel import Panel

Item = list[Pieces]
"""The forms of one item of the header, shortest first. It has none if there is nothing to say."""
Rounds = Sequence[tuple[Sequence[str], int | None]]

LEFT = (
    "name",
    "title",
    "term",
    "leader",
    "up",
    "safety",
    "anomalies",
    "stall",
    "broken",
    "faults",
    "chaos",
    "load",
    "options",
)
RIGHT = ("guests", "recorded", "lag", "time", "rate")
"""The items at the two ends of the header, each from left to right."""
CLOSE_TO_NEXT = ("name", "title", "term")
"""The items that are followed by ``GAP`` even if there is room for ``WIDE_GAP``."""
URGENT = ("rate", "broken", "safety", "anomalies", "stall", "leader", "term")
ESSENTIAL = (*URGENT, "lag", "up", "guests", "chaos")
SECONDARY = ("faults", "time", "title", "load", "name", "recorded")
BY_PRIORITY = (*ESSENTIAL, *SECONDARY, "options")
ROUNDS = (
    (ESSENTIAL, 1),
    (("safety", "leader"), 2),
    ((*ESSENTIAL, *SECONDARY), 1),
    (BY_PRIORITY, None),
)
"""The order in which room is given out: the items, and how many of their forms are considered.

Warnings grow before the items of low priority are placed, and all others after them.
"""
ROUNDS_WITH_CLOCK = (((*URGENT, "time"), 1), *ROUNDS)
"""The same in a lesson's step that cites the time."""
GAP = 2
WIDE_GAP = 3
MAX_TITLE = 40
TITLE_WIDTHS = (14, 24, MAX_TITLE)
"""The widths to which a title is shortened."""


class Header(Panel):
    """The row at the top of the screen."""

    VERBATIM = True
    guide_title: str | None = None
    """The title of the open lesson or walkthrough."""
    _fault_columns = range(0)
    """Where the number of faults was last drawn."""
    _stall_columns = range(0)
    """Where the warning of a stall was last drawn."""
    _drawn_time = ""

    def has_moved(self) -> bool:
        """Return whether the clock's digits have changed. In slow motion, few frames do that."""
        return self._facts.clock_text != self._drawn_time

    def draw(self, canvas: Canvas) -> None:
        """Draw the items that fit, each in the longest form that the others leave room for."""
        self._drawn_time = self._facts.clock_text
        canvas.text(0, 0, " " * canvas.width, self._style())
        keeps_clock = PictureOption.CLOCK in self.state.lesson.options
        rounds = ROUNDS_WITH_CLOCK if keeps_clock else ROUNDS
        forms, spare = _fitting(self._items(), canvas.width - 2, rounds)
        gap = WIDE_GAP if spare >= len(forms) * (WIDE_GAP - GAP) else GAP
        x = 1
        columns = {}
        for name in LEFT:
            if name in forms:
                end = canvas.spans(x, 0, forms[name])
                columns[name] = range(x, end)
                x = end + (GAP if name in CLOSE_TO_NEXT else gap)
        self._fault_columns = columns.get("faults", range(0))
        self._stall_columns = columns.get("stall", range(0))
        right = canvas.width - 1
        for name in reversed(RIGHT):
            if name in forms:
                start = right - width_of_pieces(forms[name])
                canvas.spans(start, 0, forms[name])
                right = start - gap

    def clicked(self, at: Offset) -> None:
        """List the active faults if their number was clicked, or explain the stall."""
        if at.x in self._fault_columns:
            self.post_message(self.Commanded("faults"))
        elif at.x in self._stall_columns:
            self.post_message(self.Pressed("why"))

    def _items(self) -> dict[str, Item]:
        """Return the items by name. Each is one fact, as its wordings from the shortest on."""
        title = short_title(self.guide_title or "")
        name = "raftviz", self._style(Emphasis.STRONG)
        plain = self._style(Emphasis.PLAIN)
        titles: Item = [[(text, plain)] for text in _title_forms(title) if text]
        items: dict[str, Item] = {"name": [[name]], "title": titles}
        for key, fact in self._facts.by_name().items():
            items[key] = [self._pieces(form) for form in fact]
        return items

    @property
    def _facts(self) -> HeaderFacts:
        return HeaderFacts(self.state)

    def _pieces(self, form: Form) -> Pieces:
        """Return the labels of a form with their styles, and blanks between them."""
        pieces: list[Piece] = []
        for label in form:
            if pieces:
                pieces.append((" ", self._style()))
            pieces.append(self._piece(label))
        return pieces

    def _piece(self, label: HeaderLabel) -> Piece:
        """Return a label's text and style. A term's colour is grey once the lab has ended."""
        palette = self.state.palette
        if label.term is not None:
            fill = palette.colours(label.term if self.state.ending.reason is None else 0).full
        elif label.is_badge:
            fill = label.emphasis.colour
        else:
            return label.text, self._style(label.emphasis)
        return f" {label.text} ", palette.style("rv-ink", on=fill, bold=True)

    def _style(self, emphasis: Emphasis = Emphasis.QUIET) -> Style:
        """Return the style of text on the header's background."""
        is_bold = emphasis is Emphasis.STRONG
        return self.state.palette.style(emphasis.colour, on="panel", bold=is_bold)


def _title_forms(title: str) -> list[str]:
    """Return a title at several lengths, shortest first, for the header to choose from.

    A final number, such as a seed, is kept if the whole title fits in ``MAX_TITLE``.
    """
    if title[-1:].isdigit() and width_of(title) <= MAX_TITLE:
        after_last_comma = title.split(", ")[-1]
        return [after_last_comma, title]
    return [clip(title, width) for width in TITLE_WIDTHS]


def _fitting(items: dict[str, Item], room: int, rounds: Rounds) -> tuple[dict[str, Pieces], int]:
    """Choose a wording for each header item that fits in ``room``; also return the cells left.

    An item lists its wordings (forms), shortest first. ``rounds`` gives out the room by priority:
    in each round, an item takes a longer form if the room that remains allows it.
    """
    chosen: dict[str, Pieces] = {}
    taken: dict[str, int] = {}  # the cells of each chosen form, with the gap after it
    spare = room + GAP  # the last item needs no gap
    for names, most_forms in rounds:
        for name in names:
            for form in items.get(name, [])[:most_forms]:
                cells = width_of_pieces(form) + GAP
                growth = cells - taken.get(name, 0)
                if 0 < growth <= spare:
                    chosen[name] = form
                    taken[name] = cells
                    spare -= growth
    return chosen, spare
