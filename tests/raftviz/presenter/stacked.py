"""Reads stacked and boxed entries off the screen, so that one pattern matches any form."""

import re

from raftviz.picture.cells.logs.boxes import LOWER_EDGES
from tests.raftviz.picture.cells.logs.pictures import read_box

TERM = re.compile(r"[\[~]? *t\d+ *[\]~]?")
BOX_TOP = re.compile("▗▄+▖|┏━+┓|╭[─╌]+╮")
ONLY_AMONG_BOXES = re.compile(rf"[{LOWER_EDGES}]|●match|↑next|↑|\+ ?in flight|\+ sent|\+(?!t)")
"""Edges, pointers, and the labels of dashed boxes."""


def with_entries_on_one_line(lines, panel):
    """Return the screen's lines with each command of the logs panel moved up beside its term."""
    if not panel.display or panel.table is None:
        return lines
    table = panel.table
    if table.form.is_boxed:
        return _without_boxes(lines, table, panel.content_region)
    if not table.is_stacked:
        return lines
    lines = list(lines)
    left, top = panel.content_region.offset
    for row in table.rows.shown:
        y = top + row.y
        for column in reversed(table.columns):
            cell = slice(left + column.x, left + column.right)
            if TERM.fullmatch(lines[y][cell]):
                command = lines[y + 1][cell].strip()
                entry = re.sub(r"t\d+", rf"\g<0> {command}", lines[y][cell])
                lines[y] = _replaced(lines[y], cell, entry)
                lines[y + 1] = _replaced(lines[y + 1], cell, " " * column.width)
    return lines


def _without_boxes(lines, table, region):
    """Return the lines with each row of boxes as the table has it: entries, then marks below."""
    lines = list(lines)
    for row in table.rows.shown:
        span = slice(region.y + row.y, region.y + row.y + table.entry_lines)
        boxes = [line[region.x : region.right] for line in lines[span]]
        flat = [*_flattened(boxes, table), *[""] * (table.entry_lines - 2)]
        lines[span] = [old[: region.x] + new for old, new in zip(lines[span], flat, strict=True)]
    return lines


def _flattened(lines, table):
    """Return a row of boxes as two lines: its head, entries and numbers; and all other texts."""
    middle = table.form.middle
    entries = []
    marks = []
    for top in BOX_TOP.finditer(lines[0]):
        box = slice(*top.span())
        entry = read_box([line[box] for line in lines])
        if entry.startswith("+"):
            marks.append((box.start, entry))
        else:
            entries.append(entry)
        lines[:-1] = [_replaced(line, box, " " * len(top[0])) for line in lines[:-1]]
    head = lines[middle][: table.head.right]
    dots = re.findall("·", lines[middle])
    numbers = re.search(r"( +[\d–]+\??)* *$", lines[middle][table.right :])[0]
    lines[middle] = " " * len(head) + lines[middle][len(head) :].removesuffix(numbers)
    for line in lines[middle:]:
        bare = ONLY_AMONG_BOXES.sub(lambda found: " " * len(found[0]), line).replace("·", " ")
        marks += [(text.start(), text[0]) for text in re.finditer(r"\S+( \S+)*", bare)]
    first = " ".join([head, *entries, *dots, numbers]).rstrip()
    return first, " ".join(text for _, text in sorted(marks))


def _replaced(line, cell, text):
    return line[: cell.start] + text + line[cell.stop :]
