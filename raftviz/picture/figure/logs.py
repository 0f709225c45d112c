"""Draws logs as rows of boxes, in one column for each index."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from raftviz.picture.figure.density import Density
from raftviz.picture.figure.diagram import (
    Diagram,
    DiagramCheck,
    DiagramEntry,
    DiagramLog,
    DiagramSnapshot,
    EntryLook,
)
from raftviz.picture.figure.graphic import (
    CENTRE,
    NOTHING,
    RIGHT,
    WORD_GAP,
    Graphic,
    beside,
    layered,
    stacked,
)
from raftviz.picture.figure.metrics import LINE_HEIGHT, text_width
from raftviz.picture.figure.pen import NO_COLOUR, THICK, DrawnSign, Pen

MIN_BOX_WIDTH, MIN_TIGHT_BOX_WIDTH = 38, 28
BOX_GAP = 4
_EMPTY, _ELLIPSIS = "empty", "…"
_ELLIPSIS_WIDTH = text_width(_ELLIPSIS) + BOX_GAP
_BADGE = 3 * BOX_GAP
"""A badge covers the gap between two boxes, and their narrowest padding."""
_MAX_STATE_WIDTH = 220
"""A snapshot's state takes the first wording that is no wider, or else the shortest."""


class LogColumns:
    """The columns that the logs of some diagrams share. The first begins at 0."""

    def __init__(self, pen: Pen, diagrams: Sequence[Diagram], density: Density) -> None:
        self._pen = pen
        self._density = density
        self._padding = 2 * (BOX_GAP if density.is_tight else WORD_GAP + 2)
        self.content_height: float = LINE_HEIGHT
        """The height of the tallest text in a box."""
        self._widths = self._widths_of_boxes(diagrams)
        self._make_room_for_snapshots(diagrams)
        is_cut = any(_has_earlier(log, each.indexes) for each in diagrams for log in each.logs)
        x = _ELLIPSIS_WIDTH if is_cut else 0
        self._lefts: dict[int, float] = {}
        for index in sorted(self._widths):
            self._lefts[index] = x
            x += self._widths[index] + BOX_GAP

    def _widths_of_boxes(self, diagrams: Sequence[Diagram]) -> dict[int, float]:
        """Return the width of each column in which some log has a box."""
        narrowest = MIN_TIGHT_BOX_WIDTH if self._density.is_tight else MIN_BOX_WIDTH
        widths: dict[int, float] = {}
        for diagram in diagrams:
            for log in diagram.logs:
                for index in _slots(log, diagram.indexes):
                    content = self._content(log, index, diagram)
                    heading = text_width(str(index), is_bold=True)
                    needed = max(narrowest, content.width + self._padding, heading)
                    widths[index] = max(widths.get(index, 0), needed)
                    self.content_height = max(self.content_height, content.height)
        return widths

    def _make_room_for_snapshots(self, diagrams: Sequence[Diagram]) -> None:
        """Widen the columns that a bar covers. Without any, it gets one of its own."""
        bars = [
            (_covered(log, diagram.indexes), self._snapshot_content(log.snapshot, log.check))
            for diagram in diagrams
            for log in diagram.logs
            if log.snapshot and _covered(log, diagram.indexes)
        ]
        for covered, content in sorted(bars, key=lambda bar: bar[0].stop):
            self._widths.setdefault(covered[-1], MIN_TIGHT_BOX_WIDTH)
            columns = [index for index in self._widths if index < covered.stop]
            room = sum(self._widths[index] + BOX_GAP for index in columns) - BOX_GAP
            lack = max(0, content.width + self._padding - room)
            for index in columns:
                self._widths[index] += lack / len(columns)
            self.content_height = max(self.content_height, content.height)

    def headings(self, diagram: Diagram, depth: float) -> str:
        """Return the indexes, and the shade that reaches ``depth`` below those of the subject."""
        pen, svg = self._pen, ""
        subjects = diagram.subject_indexes
        for index in numbered_indexes(diagram):
            middle = self._lefts[index] + self._widths[index] / 2
            if index in subjects:
                top = -LINE_HEIGHT / 2
                shade = pen.box(self._widths[index] + BOX_GAP, depth - top, pen.colours.shade)
                svg += shade.at(middle, (top + depth) / 2, CENTRE)
                svg += pen.text(str(index), is_bold=True).at(middle, 0, CENTRE)
            else:
                svg += pen.dim(str(index)).at(middle, 0, CENTRE)
        return svg

    def width_of(self, log: DiagramLog, indexes: range) -> float:
        """Return where a log's row ends."""
        if _is_empty(log, indexes):
            return WORD_GAP + text_width(_EMPTY)
        drawn = [*self._under_snapshot(log, indexes), *_slots(log, indexes)]
        if not drawn:
            return self._left_of(indexes) if _has_earlier(log, indexes) else 0
        if _has_later(log, indexes):
            return self._right(drawn[-1]) + _ELLIPSIS_WIDTH
        return self._right(drawn[-1]) + (_BADGE if log.check else 0)

    def row(self, log: DiagramLog, diagram: Diagram, height: float) -> str:
        """Return a log's boxes and marks."""
        pen, indexes = self._pen, diagram.indexes
        if _is_empty(log, indexes):
            return pen.dim(_EMPTY).at(WORD_GAP, 0)
        svg = "".join(self._ellipses(log, indexes)) + self._snapshot(log, indexes, height)
        for index in _slots(log, indexes):
            box = layered(
                self._box(log, index, diagram, height), self._content(log, index, diagram)
            )
            svg += box.at(self._lefts[index] + self._widths[index] / 2, 0, CENTRE)
        if log.next_index is not None and log.next_index in _slots(log, indexes):
            middle = self._lefts[log.next_index] + self._widths[log.next_index] / 2
            svg += pen.sign(DrawnSign.POINTER, pen.colours.ink).at(middle, height / 2, CENTRE)
        if log.check and log.check.index in _slots(log, indexes):
            between_boxes = self._right(log.check.index) + BOX_GAP / 2
            svg += self._badge(log.check).at(between_boxes, -height / 2, CENTRE)
        return svg

    def _ellipses(self, log: DiagramLog, indexes: range) -> Iterator[str]:
        ellipsis = self._pen.dim(_ELLIPSIS)
        if _has_earlier(log, indexes):
            yield ellipsis.at(self._left_of(indexes) - BOX_GAP, 0, RIGHT)
        if _has_later(log, indexes):
            yield ellipsis.at(self.width_of(log, indexes), 0, RIGHT)

    def _left_of(self, indexes: range) -> float:
        return next((x for index, x in self._lefts.items() if index in indexes), _ELLIPSIS_WIDTH)

    def _under_snapshot(self, log: DiagramLog, indexes: range) -> list[int]:
        covered = _covered(log, indexes)
        return [index for index in self._lefts if covered and index < covered.stop]

    def _right(self, index: int) -> float:
        return self._lefts[index] + self._widths[index]

    def _snapshot(self, log: DiagramLog, indexes: range, height: float) -> str:
        columns = self._under_snapshot(log, indexes)
        if log.snapshot is None or not columns:
            return ""
        left = self._lefts[columns[0]]
        bar = self._pen.box(self._right(columns[-1]) - left, height, self._pen.colours.snapshot)
        return layered(bar, self._snapshot_content(log.snapshot, log.check)).at(left, 0)

    def _snapshot_content(self, snapshot: DiagramSnapshot, check: DiagramCheck | None) -> Graphic:
        pen = self._pen
        fitting = (state for state in snapshot.states if text_width(state) <= _MAX_STATE_WIDTH)
        state = next(fitting, snapshot.states[-1] if snapshot.states else "")
        if state and not self._density.stacks_boxes:
            words = pen.text(f"{snapshot.name}: {state}")
        else:
            words = stacked([pen.text(snapshot.name), pen.text(state)], CENTRE)
        is_checked = check is not None and check.index <= snapshot.last_index
        return beside([words, self._verdict(check) if check and is_checked else NOTHING])

    def _box(self, log: DiagramLog, index: int, diagram: Diagram, height: float) -> Graphic:
        """Return a box without its text. A thick frame singles it out."""
        width, entry = self._widths[index], log.entries.get(index)
        box = self._entry_box(entry, width, height) if entry else NOTHING
        colour = ""
        if log.check and log.check.index == index and log.check.has_passed is not None:
            colour = self._pen.colours.good if log.check.has_passed else self._pen.colours.bad
        elif entry and entry.is_subject and _is_singled_out(index, diagram):
            colour = self._pen.colours.of_term(entry.colour).full
        if not colour:
            return box
        frame = self._pen.box(
            width, height, NO_COLOUR, colour, thickness=THICK, is_dashed=not entry
        )
        return layered(box, frame)

    def _entry_box(self, entry: DiagramEntry, width: float, height: float) -> Graphic:
        pen = self._pen
        term = pen.colours.of_term(entry.colour)
        if entry.look is EntryLook.COMMITTED:
            return pen.box(width, height, term.committed)
        is_dashed = entry.look is EntryLook.IN_FLIGHT
        return pen.box(width, height, pen.colours.paper, term.full, is_dashed=is_dashed)

    def _content(self, log: DiagramLog, index: int, diagram: Diagram) -> Graphic:
        """Return what stands in a box: the entry, and what a check of it expects or found."""
        entry, check = log.entries.get(index), log.check
        prefix = "" if diagram.has_bare_terms else "t"
        words = self._entry_words(entry, prefix) if entry else NOTHING
        if check is None or check.index != index:
            return words
        if check.has_passed is None:
            return beside([words, self._tag(f"{prefix}{check.term}?")])
        return words or self._pen.text(
            f"{prefix}{check.term}?", self._pen.colours.bad, is_bold=True
        )

    def _entry_words(self, entry: DiagramEntry, prefix: str) -> Graphic:
        pen = self._pen
        ink = pen.colours.dim if entry.look is EntryLook.IN_FLIGHT else pen.colours.ink
        term = pen.text("" if entry.term is None else f"{prefix}{entry.term}", ink, is_bold=True)
        command = pen.text(entry.command, ink)
        if entry.is_skipped:
            command = pen.ruled(command, 0, pen.colours.bad)
        parts = term, command
        return stacked(parts, CENTRE) if self._density.stacks_boxes else beside(parts)

    def _tag(self, text: str) -> Graphic:
        pen = self._pen
        words = pen.text(text, pen.colours.paper, is_bold=True)
        return layered(pen.box(words.width + WORD_GAP, LINE_HEIGHT, pen.colours.ink), words)

    def _badge(self, check: DiagramCheck) -> Graphic:
        """Return the sign on the corner of a checked box, which tells its frame from others."""
        sign = self._verdict(check)
        disc = self._pen.box(_BADGE, _BADGE, self._pen.colours.paper, radius=_BADGE / 2)
        return layered(disc, sign) if sign else NOTHING

    def _verdict(self, check: DiagramCheck) -> Graphic:
        if check.has_passed is None:
            return NOTHING
        if check.has_passed:
            return self._pen.sign(DrawnSign.TICK, self._pen.colours.good)
        return self._pen.sign(DrawnSign.CROSS, self._pen.colours.bad)


def numbered_indexes(diagram: Diagram) -> list[int]:
    """Return the indexes at which a diagram has a box."""
    return sorted({index for log in diagram.logs for index in _slots(log, diagram.indexes)})


def from_one_index(diagrams: Sequence[Diagram]) -> list[Diagram]:
    """Let pages begin at the first index that any of them shows, if they have those entries."""
    first = min((diagram.indexes.start for diagram in diagrams if diagram.indexes), default=0)
    return [
        replace(diagram, indexes=range(first, diagram.indexes.stop))
        if diagram.indexes and all(_is_known_from(first, log) for log in diagram.logs)
        else diagram
        for diagram in diagrams
    ]


def _is_known_from(index: int, log: DiagramLog) -> bool:
    after_snapshot = log.snapshot.last_index + 1 if log.snapshot else 1
    return min(log.entries, default=index) <= max(index, after_snapshot)


def _slots(log: DiagramLog, indexes: range) -> list[int]:
    """Return the indexes at which a log has an entry or a mark, beyond its snapshot."""
    marked = {log.check.index if log.check else None, log.next_index}
    first = log.snapshot.last_index + 1 if log.snapshot else 0
    return [
        index for index in indexes if index >= first and (index in log.entries or index in marked)
    ]


def _covered(log: DiagramLog, indexes: range) -> range:
    """Return the indexes of a snapshot's bar. One that ends just before ``indexes`` is shown."""
    if log.snapshot is None:
        return range(0)
    return range(indexes.start - 1, min(log.snapshot.last_index + 1, indexes.stop))


def _has_earlier(log: DiagramLog, indexes: range) -> bool:
    if log.snapshot:
        return not _covered(log, indexes)
    return any(index < indexes.start for index in log.entries)


def _has_later(log: DiagramLog, indexes: range) -> bool:
    return any(index >= indexes.stop for index in log.entries)


def _is_empty(log: DiagramLog, indexes: range) -> bool:
    """Return whether a log has nothing, even before the first index that is shown."""
    return indexes.start <= 1 and not (log.entries or log.snapshot or _slots(log, indexes))


def _is_singled_out(index: int, diagram: Diagram) -> bool:
    """Return whether the page is about only some of the entries at an index."""
    entries = (log.entries[index] for log in diagram.logs if index in log.entries)
    return not all(entry.is_subject or entry.look is EntryLook.IN_FLIGHT for entry in entries)
