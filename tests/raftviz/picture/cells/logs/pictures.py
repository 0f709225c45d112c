"""Builds cluster states from their logs, and draws them as the logs panel does."""

from raft.core.events import ConfigurationChanged, Role
from raft.core.membership import Configuration
from raft.core.messages import Entry, EntryKind
from raftviz.model.server.log import LogView
from raftviz.model.server.process import ProcessView
from raftviz.model.server_view import ServerView
from raftviz.model.view import LinkView
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.full import block_digits
from raftviz.picture.cells.logs.drawing import draw_table
from raftviz.picture.cells.logs.table import arrange
from raftviz.viewer.screen import ScreenState

BIG_TERMS = {tuple(block_digits(term)): f"t{term}" for term in range(19, 0, -1)}
"""The terms by their three rows of big digits. Those of two digits come first."""
NOTATIONS = {"▐": "{}", "┃": "[{}]", "│": "[{}]", "╎": "+{}", "~": "~{}~"}
"""How the table writes an entry, by the side of its box."""


def members(term, voters, outgoing=(), learners=()):
    configuration = Configuration(voters, learners, outgoing)
    return Entry(term, EntryKind.CONFIGURATION, configuration.encode())


def state_of(logs, *, commits=(), leader=None, sides=None):
    """Return a state in which S1, S2, … have ``logs``, and all of them vote."""
    state = ScreenState()
    view, ids = state.view, tuple(range(1, len(logs) + 1))
    for server, log in zip(ids, logs, strict=True):
        view.servers[server] = ServerView(
            server,
            term=log[-1].term if log else 0,
            role=Role.LEADER if server == leader else Role.FOLLOWER,
            commit_index=commits[server - 1] if commits else 0,
            configuration=ConfigurationChanged(0, ids, (), ()),
            initial_configuration=ConfigurationChanged(0, ids, (), ()),
            process=ProcessView(alive=True),
            log=LogView(entries=list(log)),
        )
    for side in sides or [ids]:
        view.links |= {(src, dst): LinkView() for src in side for dst in side[:2]}
    if commits and (last := max(commits)):
        for entry in logs[commits.index(last)][:last]:
            state.shown.committed.add(entry.term)
    return state


def crash(server):
    server.commit_index_at_exit = server.commit_index
    server.process.alive, server.process.exit, server.commit_index, server.role = (
        False,
        "killed",
        0,
        Role.FOLLOWER,
    )


def compact(server, index):
    server.log.snapshot = index, server.log.entry(index).term
    server.log.compacted.add(1, server.log.entries[:index])
    server.log.first_index, server.log.entries = index + 1, server.log.entries[index:]


def drawn(state, width, height, *, is_main=False, **options):
    """Return the table and the canvas that shows it."""
    table = arrange(state, width, height, is_main=is_main, **options)
    canvas = Canvas(width, height, state.palette.text)
    draw_table(canvas, state, table)
    return table, canvas


def text_at(table, canvas, server, index, below=0):
    """Return the text in a server's cell, or on a line below it."""
    column = table.column(index)
    y = next(row.y for row in table.rows.shown if row.server.id == server)
    return canvas.read(y + below, column.x, column.right).strip()


def command_of(table, canvas, server, index):
    """Return the command that a reader finds for an entry: below its term, or beside it."""
    inside = text_at(table, canvas, server, index)
    if inside.startswith("["):
        inside = inside[1:-1].strip()
    _, _, beside = inside.partition(" ")
    if not table.is_stacked:
        return beside
    assert not beside, "a command stands in exactly one place"
    return text_at(table, canvas, server, index, below=1)


def read_box(lines):
    """Return the entry in the lines of a box as the table writes it, such as ``[t2 x=1]``."""
    inside = [line[1:-1] for line in lines[1:-1]]
    words = " ".join(_with_small_term(inside)).split()
    return NOTATIONS[lines[1][0]].format(" ".join(words))


def _with_small_term(lines):
    """Return the lines inside a box, with any big digits replaced by a text such as ``t2``."""
    for digits, term in BIG_TERMS.items():
        start = lines[0].find(digits[0])
        end = start + len(digits[0])
        if tuple(line[start:end] for line in lines[:3]) == digits:
            return [term, lines[1][end:], *lines[3:]]
    return lines


def lines_of(state, width, height, **options):
    canvas = drawn(state, width, height, **options)[1]
    return [canvas.read(y, 0, width).rstrip() for y in range(height)]
