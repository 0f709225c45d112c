"""Splits a text into rows: a label, cells, and a trailing remark."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from raftviz.exam.logs import MAX_SERVERS
from raftviz.exam.reading.cells import CellKind, LogCell, cells_in, has_tuples
from raftviz.exam.reading.labels import RowLabel, label_of, later_labels, number_in
from raftviz.exam.reading.lines import SourceLine, blanked, quoted

ONE_CASE = "give one case at a time, with one log on each line"

_MAX_ROWS_OF_LINE = MAX_SERVERS + 1
"""The logs and a row of indexes. Each row scans the rest of its line, so the time is quadratic."""
_BETWEEN_BRACKETS = re.compile(r"(?<=[\])])[\s,]*+(?=[\[(])")
_BOXES = re.compile(r"(?:\s*+\[\s*+[0-9]++\s*+])++\s*")
_ARROW = re.compile(
    r"(?<!\b[a-z])\s(?:←|<-++|<=++(?![\s0-9,\[\]]++$))(?P<remark>.*)", re.IGNORECASE
)
"""A remark after an arrow. After a single letter, the arrow belongs to a command: ``x ← 3``."""
_PARENTHESIS = re.compile(
    r"\s\((?!empty|term|idx|index)(?P<remark>[a-z]{3}[^()=←]*+)\)\s*$", re.IGNORECASE
)
_WORDS_APART = re.compile(
    r"(?<=[0-9\])])(?:\s++(?:->|→|-)\s|\s\s)\s*+(?!empty)(?P<remark>[a-z]{3}[^0-9]*+)$", re.I
)
"""A remark that only a dash or spaces set apart. It has no number, which might be a term."""
_CASES = re.compile(r"\b(?:case|scenario) ?\w\b", re.IGNORECASE)
_TITLE = re.compile(r"(?!.*empty)[^0-9,;|\t:]*\b(?:logs|raft|cluster)\b[^0-9]*", re.IGNORECASE)
_COLUMN_NAMES = re.compile(r"[\s|]*+\w++[\s,;|]++(?:log|terms|entries)[a-z ()]*+[\s|]*", re.I)
_COMMANDS = re.compile(r"[\s|]*+(?:[a-z]++ ?(?:←|<-) ?\w++'*+[\s,|]*+)++", re.IGNORECASE)
_ALL_BUT_LAST_DELIMITER = re.compile(r"(?![,;|\t]$).")
_ENCLOSED = re.compile(r"\([^()]*+\)|\[[^\[\]]*+]|(?:(?<![0-9] )<|<(?! ))[^<>]*+>")
_COMPARISON = re.compile(
    r"(?<=[\w'])(?:\s*+(?:[<>]=?|[≤≥])|\s++(?:vs\.?|versus))\s*+(?=t?[0-9])", re.IGNORECASE
)
_SEVERAL_TERMS = re.compile(r"[0-9][ ,]++[0-9]")


@dataclass(frozen=True)
class TextRow:
    """One log, or a row of indexes that no word marks as such."""

    line: SourceLine
    """The row's cells, in their columns, with spaces in place of the label."""
    names: tuple[str, ...] = ()
    aside: str = ""
    has_colon: bool = False
    """Whether a colon or an equals sign shows where the label ends."""
    remark: str = ""
    cells: tuple[LogCell, ...] = ()

    @property
    def is_plain(self) -> bool:
        """Whether every cell is a term alone."""
        return all(cell.kind is CellKind.TERM for cell in self.cells)


def split_line(line: SourceLine, notes: list[str]) -> list[SourceLine]:
    """Split a text of one line at the first kind of separator that it has."""
    text = line.text.strip()
    if text.startswith("|") or label_of(text):
        text = text.strip("|;")
    separator = next((mark for mark in "|;/" if mark in text), None)
    parts = text.split(separator) if separator else _split_lists(line, notes)
    return [SourceLine(f"log {number}", part) for number, part in enumerate(parts, 1)]


def _split_lists(line: SourceLine, notes: list[str]) -> list[str]:
    """Split ``[1, 1], [1]`` into its lists. The boxes of ``S1: [1][1]`` are one log."""
    label = label_of(line.text)
    start = label.end if label else 0
    lists = line.text[start:]
    if not label and _BOXES.fullmatch(lists) and "][" in lists:
        notes.append(
            "Read each box as a log. If they are one log, put a label such as 'S1:' first."
        )
    has_words = re.search("[a-z]", lists.lower().replace("empty", ""))
    if has_words or (label and _BOXES.fullmatch(lists)):
        return [line.text]
    first, *others = _BETWEEN_BRACKETS.split(lists)
    return [line.text[:start] + first, *others]


def rows_in(lines: list[SourceLine], notes: list[str]) -> list[TextRow]:
    """Return the rows with their cells, and note what is ignored. Raises LogsError."""
    rows: list[TextRow] = []
    for line in lines:
        if len(_CASES.findall(line.text)) > 1:
            raise line.error("several cases stand side by side", ONE_CASE)
        if not rows and (_TITLE.fullmatch(line.text) or _COLUMN_NAMES.fullmatch(line.text)):
            notes.append(f"Ignored the heading {quoted(line.text)}.")
        elif _COMMANDS.fullmatch(line.text):
            notes.append("Ignored a line of commands. To draw one, write it as in '2:x=3'.")
        else:
            rows += _rows_of_line(line)
    rows = _with_comparison_split(rows, notes)
    tuples = any(has_tuples(row.line.text) for row in rows)
    rows = [replace(row, cells=tuple(cells_in(row.line, tuples=tuples))) for row in rows]
    for row in rows:
        has_only_terms = all(cell.kind in (CellKind.TERM, CellKind.EMPTY) for cell in row.cells)
        if has_only_terms and holds_several_logs(row.line):
            raise row.line.error("the line holds more than one log", ONE_CASE)
    rows = _without_blanks(_joined_to_labels(rows))
    _check_first_cells(rows)
    return rows


def _with_comparison_split(rows: list[TextRow], notes: list[str]) -> list[TextRow]:
    """Read ``1 3 > 1 2 2`` as two logs. Raises LogsError if there are other rows."""
    for row in rows:
        first, *others = _compared_logs(row.line)
        if not others:
            continue
        if len(rows) > 1 or row.remark:
            raise row.line.error("the line compares logs", ONE_CASE)
        notes.append("Read each side of the comparison as a log, and ignored the sign.")
        return [replace(row, line=first), *map(TextRow, others)]
    return rows


def _compared_logs(line: SourceLine) -> list[SourceLine]:
    """Split a line at signs of comparison outside brackets. The chain ``1 > 1 > 2`` is one log."""
    masked = _ENCLOSED.sub(lambda enclosed: "0" * len(enclosed[0]), line.text)
    signs = list(_COMPARISON.finditer(masked))
    starts = [0, *(sign.end() for sign in signs)]
    ends = [*(sign.start() for sign in signs), len(masked)]
    sides = [line.text[start:end] for start, end in zip(starts, ends, strict=True)]
    is_chain = len(signs) > 1 and not any(re.search("[ ,]", side.strip()) for side in sides)
    return [line] if is_chain else [line._replace(text=side) for side in sides]


def _rows_of_line(line: SourceLine) -> Iterator[TextRow]:
    """Yield the rows of a line: one, or several as in ``S1: 1, S2: 1``."""
    text = line.text
    for _ in range(_MAX_ROWS_OF_LINE):
        label = label_of(text)
        start = label.end if label else 0
        following = _next_label(text, label)
        end = following.start() if following else len(text)
        # A delimiter that ends the label also opens the first cell, which may be empty.
        has_colon = text[:start].rstrip().endswith((":", "="))
        margin = _ALL_BUT_LAST_DELIMITER.sub(" ", text[:start])
        if has_colon:
            margin = " " * start
        cells, remark = _split_remark(margin + text[start:end])
        row = TextRow(line._replace(text=cells), remark=remark)
        if label:
            yield replace(row, names=label.names, aside=label.aside, has_colon=has_colon)
        elif not following or re.search(r"[\w∅-]", cells):
            yield row
        if not following:
            return
        text = text[end:]
        if not label_of(text):
            raise line.error(f"cannot read {quoted(text)}", "write a log as 'S1: 1 1 2'")
    raise line.error(f"the line holds more than {MAX_SERVERS} logs", ONE_CASE)


def _next_label(text: str, label: RowLabel | None) -> re.Match[str] | None:
    """Return the label of the line's next log. In a remark, only a colon makes a name a label."""
    arrow = _ARROW.search(text, label.end if label else 0)
    remark_start = arrow.start() if arrow else len(text)
    labels = later_labels(text, label)
    return next(
        (match for match in labels if match.start() < remark_start or ":" in match[0]), None
    )


def _split_remark(text: str) -> tuple[str, str]:
    """Return the cells and the remark of a row, without the full stop that ends a sentence."""
    if remark := _ARROW.search(text) or _PARENTHESIS.search(text) or _WORDS_APART.search(text):
        return text[: remark.start()], remark["remark"].strip()
    return re.sub(r"(?<=[0-9\])])\.\s*$", blanked, text), ""


def holds_several_logs(line: SourceLine) -> bool:
    """Return whether a line has a column with several terms beside another column of terms."""
    columns = [part for part in re.split(r"[|;]", line.text) if re.search(r"\b[0-9]", part)]
    return len(columns) > 1 and any(map(_SEVERAL_TERMS.search, columns))


def _joined_to_labels(rows: list[TextRow]) -> list[TextRow]:
    """Join a label on a line of its own to the log below. Raises LogsError if that is doubtful.

    A numbered label alone is an empty log, unless all labels stand above their logs.
    """
    all_above = len(rows) % 2 == 0 and all(map(_is_label_above, rows[::2], rows[1::2]))
    joined: list[TextRow] = []
    for row in rows:
        if not joined or not _is_label_above(joined[-1], row):
            joined.append(row)
            continue
        label = joined.pop()
        if number_in(label.names[0]) is not None and not all_above:
            raise label.line.error(
                f"{quoted(label.names[0])} has no terms",
                "put each log beside its label, and write - for an empty log",
            )
        joined.append(replace(label, line=row.line, remark=row.remark, cells=row.cells))
    return joined


def _is_label_above(upper: TextRow, lower: TextRow) -> bool:
    return bool(upper.names and not upper.cells and lower.cells and not lower.names)


def _without_blanks(rows: list[TextRow]) -> list[TextRow]:
    """Drop the blank rows between labelled ones. Raises LogsError if one may be an empty log."""
    filled = [row for row in rows if row.names or any(cell.text for cell in row.cells)]
    has_labels = bool(filled) and all(row.names for row in filled[1:] or filled)
    for row in rows:
        if row.names:
            is_doubtful = not row.cells and number_in(row.names[0]) is None
        else:
            is_doubtful = not has_labels and not any(cell.text for cell in row.cells)
        if is_doubtful:
            raise row.line.error("the log is blank", "write - for an empty log, or remove it")
    return filled


def _check_first_cells(rows: list[TextRow]) -> None:
    """Raise LogsError if a spreadsheet without labels has rows with and without a first cell."""
    if any(row.names for row in rows) or not all(re.search("[,\t]", row.line.text) for row in rows):
        return
    indented = [row for row in rows if re.match(r"[,\t][0-9]", row.line.text)]
    if 0 < len(indented) < len(rows):
        raise indented[0].line.error("entry 1 is missing", "give a term for each index")
