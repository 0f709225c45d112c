"""Reads the snapshots' bars from a drawing of the logs, and compares them with the cores' own."""

import re

from raftviz.picture.cells.logs.bars import bar_of
from tests.raftviz.picture.cells.logs.pictures import drawn
from tests.truth.of_snapshots import may_omit_contents, saved_state

BAR = "bar"
"""The name under which the bars are counted."""
SIZE = 200, 40
"""The width and the height of the drawing, in which each server has a row of its own."""
NAME = re.compile(r"snap(?:shot)? 1–(?P<last_index>\d+):?")
EDGES = " ▐▌~"


class BarReader:
    """Drawing is slow, so it reads only the first frame after a server's snapshot has changed."""

    def __init__(self, real):
        self._real = real
        self._ends = {}

    def readings(self, state):
        """Yield a description of each bar that is or should be drawn, and whether it is true."""
        snapshots = {machine.id: machine.core.snapshot for machine in self._real if machine.alive}
        ends = {server: (own.index, own.term) for server, own in snapshots.items() if own}
        has_changed = ends != self._ends
        self._ends = ends
        if not has_changed or may_omit_contents(state.view):
            return
        table, canvas = drawn(state, *SIZE, is_main=True, scrolled_to=1)
        for row in table.rows.shown:
            if row.server.id not in snapshots:
                continue
            own = snapshots[row.server.id]
            line = canvas.read(row.y, 0, canvas.width)
            description = f"S{row.server.id}'s row is {' '.join(line.split())!r}"
            if own is None:
                yield f"{description}, without a snapshot", "snap" not in line
            elif covered := self._discarded_columns(table, row.server.id):
                text = _bar_text(state, table, canvas, row, covered)
                yield f"{description}, with {text!r} for index {own.index}", _describes(text, own)

    def _discarded_columns(self, table, server):
        """A server can keep some of the entries that its snapshot covers, and these have cells."""
        first_index = self._real.machines[server].core.log.first_index
        return [column for column in table.columns if column.log_index < first_index]


def _bar_text(state, table, canvas, row, columns):
    """Return what is drawn in these columns of a row, with the bar's second line if it has one."""
    bar = bar_of(state, table, row.server)
    lines = (row.y, row.y + 1) if bar and bar.text.is_below else (row.y,)
    return " ".join(canvas.read(y, columns[0].x, columns[-1].right).strip(EDGES) for y in lines)


def _describes(text, snapshot):
    name = NAME.match(text)
    if name is None or int(name["last_index"]) != snapshot.index:
        return False
    return _is_true_of(text[name.end() :].strip(), saved_state(snapshot))


def _is_true_of(text, state):
    """Return whether a text lists the pairs, lists the first of them, counts them, or is empty."""
    if count := re.fullmatch(r"(no|\d+) keys?", text):
        return count[1] == str(len(state) or "no")
    pairs = " ".join(f"{key.decode()}={value.decode()}" for key, value in sorted(state.items()))
    if text.endswith(" …"):
        return pairs.startswith(text.removesuffix("…"))
    return text in (pairs, "")
