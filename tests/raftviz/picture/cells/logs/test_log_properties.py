"""Whatever the logs and the size, the picture is legible and agrees with the model."""

import re
from dataclasses import replace
from functools import cache
from itertools import pairwise, product
from random import Random
from unittest.mock import patch

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from raft.core.events import Role
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Granted,
    Mismatch,
)
from raft.machine.batch import encode_batch
from raft.wire.frames import FollowerProgress
from raftviz.model.journal import Flight
from raftviz.model.server.log import LogChange
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.drawing import draw_grid
from raftviz.picture.cells.logs.table import has_commit_below_name, name_of
from raftviz.picture.content.labels import shortened
from raftviz.script.subject import Subject
from raftviz.style.palette import Palette
from raftviz.style.theme import THEMES
from raftviz.style.widths import cells_of, width_of
from raftviz.tui.layout.cutter import MIN_WIDTH_BESIDE_LOGS, SIDE_BY_SIDE_WIDTH
from raftviz.viewer.screen import ScreenState
from tests.raftviz.picture.cells.logs.pictures import (
    command_of,
    compact,
    crash,
    drawn,
    members,
    read_box,
    state_of,
    text_at,
)
from tests.raftviz.tui.colour import contrast
from tests.raftviz.tui.scenes import noop, put
from tests.raftviz.viewer.presenting import present
from tests.support import sample

PALETTES = [Palette.of(theme) for theme in THEMES]
STEMS = ("", "a" * 9, "a" * 60, "日本語" * 8, "e\u0301" * 20, "\x1b[31m")
VALUES = st.builds(
    "{}{}{}".format, st.sampled_from(STEMS), st.text("12 語…", max_size=2), st.sampled_from(STEMS)
)
REMARK = re.compile(r"on (\d+) of (\d+)(: committed|, yet not committed|: not committed)?")
cached_contrast = cache(contrast)


def batch(term, values):
    commands = [put(term, "k", value).data for value in values]
    return Entry(term, EntryKind.BATCH, encode_batch(commands))


def entry_of(random, term, values):
    def some():
        return tuple(sorted(random.sample(range(1, 10), random.randint(1, 5))))

    makers = (
        lambda: noop(term),
        lambda: members(term, some(), random.choice([(), some()])),
        lambda: batch(term, ["1"] * 6 + [random.choice(values)]),
        lambda: Entry(term, EntryKind.COMMAND, b"\xff" * 9 + bytes([random.randrange(3)])),
        *[lambda: put(term, random.choice("xy"), random.choice(values))] * 5,
    )
    return random.choice(makers)()


def state_from(random, values):
    """Return logs that obey Log Matching: each term's leader extends a prefix of an older log."""
    common = [entry_of(random, 1, values) for _ in range(random.choice([0, 1, 3, 110]))]
    branches = [common]
    for term in range(2, random.randint(2, 7)):
        base = random.choice(branches)
        base = base[: random.randint(len(common), len(base))]
        branches.append(
            base + [entry_of(random, term, values) for _ in range(random.randint(1, 9))]
        )
    logs = [random.choice(branches) for _ in range(random.choice([1, 3, 5, 5, 5, 7, 9, 25]))]
    logs = [random.choice([log, log[: random.randint(0, len(log))]]) for log in logs]
    commits = [random.randint(0, min(len(common), len(log))) for log in logs]
    ids = list(range(1, len(logs) + 1))
    cut = random.choice([0, random.randrange(len(ids))])
    state = state_of(logs, commits=commits, leader=1, sides=[ids[:cut], ids[cut:]])
    for server in state.view.servers.values():
        if server.commit_index and random.random() < 0.2:
            compact(server, random.randint(1, server.commit_index))
        if server.id > 1:
            known = FollowerProgress(server.id, server.log.last_index + 1, server.commit_index)
            state.view.servers[1].progress[server.id] = known
            if random.random() < 0.15:
                crash(server)
    if random.random() < 0.3:
        present(
            state, subject=Subject(entries=frozenset({(None, random.randint(1, len(common) + 5))}))
        )
    add_marks(random, state)
    state.palette = random.choice(PALETTES)
    return state


def add_marks(random, state):
    """Add messages in flight, an election, states, and deleted and skipped entries."""
    view = state.view
    view.settings = replace(view.settings, heartbeat_interval=0.05)
    leader, *followers = view.servers.values()
    for server in followers:
        previous = random.randint(max(leader.log.last_index - 4, 0), leader.log.last_index)
        offered = tuple(leader.log.entries[-3:])
        outcome = random.choice([Appended(previous), Mismatch(previous, 0, 1)])
        messages = [
            AppendEntries(1, server.id, leader.term, previous, 1, offered, leader_commit=0),
            AppendEntriesReply(server.id, 1, leader.term, outcome),
        ]
        for message in random.sample(messages, random.randint(0, 2)):
            number = len(view.flights) + 1
            view.flights[number] = Flight(number, message, sent=0, due=1)
        last = server.log.last_index
        if last and random.random() < 0.3:
            server.log.truncated = LogChange(state.virtual, server.term, range(last, last + 2))
        if last and random.random() < 0.3:
            server.machine.state.skipped.append(last)
        server.machine.state.apply(1, put(1, random.choice("xy"), random.choice(STEMS)))
    if followers and random.random() < 0.3:
        candidate = followers[0]
        candidate.role = Role.CANDIDATE
        candidate.election.votes = dict.fromkeys(view.servers, Granted())
    if random.random() < 0.5:
        present(state, subject=state.lesson.subject | Subject(messages=frozenset({(None, None)})))


def check_nothing_covers_the_grid(state, table, canvas):
    """The entries and all else in the grid look as they do without any marks or footer."""
    grid = Canvas(canvas.width, canvas.height, state.palette.text)
    draw_grid(grid, state, table)
    right = table.columns[-1].right if table.columns else 0
    for row in table.rows.shown:
        for whole, alone in zip(canvas.rows[row.y], grid.rows[row.y], strict=True):
            assert whole[table.head.x : right] == alone[table.head.x : right]
    for (characters, _), (alone, _) in zip(canvas.rows, grid.rows, strict=True):
        assert all(one in (" ", other) for one, other in zip(alone, characters, strict=True))
    return grid


def whole_text(table, index, entry):
    """Return what an entry says in free play, given room."""
    text = "" if entry.kind is EntryKind.NOOP else table.logs.labels.of(index, entry)
    return "".join(cells_of(text))


def is_label_of(label, table, column, entry):
    """Return whether a label is an entry's text, or parts of it between ellipses."""
    if entry.kind is EntryKind.BATCH:
        return True  # it may list commands that the batch's summary omits
    parts = re.sub(r"#\d+$", "", label).replace(" ", "").split("…")
    pattern = ".*".join(map(re.escape, parts))
    text = whole_text(table, column.log_index, entry)
    return re.fullmatch(pattern, text.replace(" ", "")) is not None


def is_narrower_than_an_entry(state, table, entry):
    """Return whether the panel has cut its only column below the width of `[t1 x=1]`."""
    first, *others = table.columns
    return not others and first.width < table.form.width_for(state, entry.term, command=0)


def check_cells(state, table, grid):
    """Each cell shows its term, has its command in its column, and is filled if it is committed."""
    for row in table.rows.shown:
        assert name_of(row.servers) in grid.read(row.y, 0, table.head.right)
        server = row.server
        for column in table.columns:
            entry = server.log.entry(column.log_index)
            if entry is None:
                continue
            text = text_at(table, grid, server.id, column.log_index)
            assert text.strip("[] ").split()[0] == f"t{entry.term}"
            command = command_of(table, grid, server.id, column.log_index)
            if command or not is_narrower_than_an_entry(state, table, entry):
                assert is_label_of(command, table, column, entry)
            committed = server.last_commit_index
            colours = state.palette.colours(entry.term)
            ground = grid.rows[row.y][1][column.middle].bgcolor.get_truecolor().hex
            is_filled = ground in (colours.committed, colours.faded)
            assert is_filled == (column.log_index <= committed)
            if table.shows_commands:
                assert is_filled or text[0] + text[-1] == "[]"
            else:
                before = grid.read(row.y, table.head.right, column.middle)
                after = grid.read(row.y, column.middle, table.right)
                assert is_filled != (before.count("[") == after.count("]") == 1)
        if table.is_stacked and not table.is_main:
            shown = grid.read(row.y + 1, 0, table.head.right).strip()
            has_number = server.process.alive and has_commit_below_name(state, table, server)
            assert shown == (f"✓{server.commit_index}" if has_number else "")
        if table.numbers:
            shown = grid.read(row.y, table.right, grid.width).split()[0]
            assert {str(s.commit_index) if s.process.alive else "–" for s in row.servers} == {shown}


def check_short_commands_are_whole(table, grid):
    """Only a panel that is narrower than one entry cuts a short command, or a configuration."""
    for row, column in product(table.rows.shown, table.columns):
        entry = row.server.log.entry(column.log_index)
        fills_the_panel = len(table.columns) == 1 and grid.width < 50
        if entry is None or entry.kind is EntryKind.BATCH:
            continue
        text = whole_text(table, column.log_index, entry)
        is_short = width_of(text) <= 13
        if fills_the_panel and not (table.is_stacked and is_short):
            continue
        if is_short or entry.kind is EntryKind.CONFIGURATION:
            assert command_of(table, grid, row.server.id, column.log_index) == text


def check_the_panel_decides_the_form(state, table, canvas, is_airy):
    """Empty logs in a whole network have the same form."""
    empty = state_of([[]] * len(state.view.servers))
    plain, _ = drawn(empty, canvas.width, canvas.height, is_main=table.is_main, is_airy=is_airy)
    assert table.is_stacked == plain.is_stacked
    assert table.shows_commands


def check_rivals_differ(table, grid):
    """Different commands at one index never read alike."""
    for column in table.columns:
        commands = {}
        for row in table.rows.shown:
            entry = row.server.log.entry(column.log_index)
            if entry is not None and entry.kind is not EntryKind.CONFIGURATION:
                label = command_of(table, grid, row.server.id, column.log_index)
                assert commands.setdefault(label, entry.data) == entry.data


def check_columns(state, table, canvas):
    """Columns are apart. The end is in view and so, given room, is the first conflict."""
    servers = [row.server for row in table.rows.shown]
    newest = max(server.log.last_index for server in servers)
    shown = [column.log_index for column in table.columns]
    for column in table.columns:
        assert column.right <= table.right
        assert str(column.log_index) in canvas.read(0, column.x, column.right)
    held = {i: {server.log.entry(i) for server in servers} - {None} for i in range(1, newest + 1)}
    conflicts = [index for index, entries in held.items() if len(entries) > 1]
    assert table.logs.conflict == min(conflicts, default=None)
    assert all(before.right < after.x for before, after in pairwise(table.columns))
    if len(shown) >= 2:
        assert newest in shown
    if len(shown) >= 3:
        assert set(conflicts[:1]) <= set(shown)
    if shown:
        header = canvas.read(0, 0, canvas.width)
        assert ("…" in header) == (shown[-1] - shown[0] >= len(shown))
        assert "◄" in header or not any(held[index] for index in range(1, shown[0]))
        assert ("►" in header) == (shown[-1] < newest)


def check_counts(state, table, canvas):
    servers = state.view.servers.values()
    assert sum(len(row.servers) for row in table.rows.shown) + table.rows.hidden == len(servers)
    if table.rows.hidden:
        assert f"{table.rows.hidden} more" in canvas.read(canvas.height - 1, 0, canvas.width)
    possible = set()
    for index in (column.log_index for column in table.columns):
        held = [entry for server in servers if (entry := server.log.known_entry(index))]
        for copies in map(held.count, held):
            pending = ", yet not committed" if 2 * copies > len(servers) else ": not committed"
            possible.add(
                (copies, ": committed" if index <= state.shown.committed.last else pending)
            )
            possible |= {(copies, ""), (copies, pending.replace(", yet", ":"))}
    for y in range(canvas.height):
        for copies, voters, verdict in REMARK.findall(canvas.read(y, 0, canvas.width)):
            assert int(voters) == len(servers)
            assert (int(copies), verdict) in possible


NARROWEST_MAIN_PICTURE = SIDE_BY_SIDE_WIDTH - MIN_WIDTH_BESIDE_LOGS
"""No layout gives the logs fewer columns if they are the main picture."""


def check(random, values, width, height, is_main):
    is_main = is_main and width >= NARROWEST_MAIN_PICTURE
    state = state_from(random, values)
    is_airy = random.random() < 0.5
    with patch.object(ScreenState, "rate", 0):  # slow enough for the marks of messages
        table, canvas = drawn(state, width, height, is_main=is_main, is_airy=is_airy)
        drawn(state, random.randint(1, 24), random.randint(1, 9), is_main=is_main)
    grid = check_nothing_covers_the_grid(state, table, canvas)
    check_cells(state, table, grid)
    check_short_commands_are_whole(table, grid)
    check_the_panel_decides_the_form(state, table, canvas, is_airy)
    check_rivals_differ(table, grid)
    check_columns(state, table, canvas)
    check_counts(state, table, canvas)
    assert all(0 < row.y < height for row in table.rows.shown)
    for characters, styles in canvas.rows:
        for character, style in zip(characters, styles, strict=True):
            assert not character.isalnum() or cached_contrast(style) >= 4.5


pictures = given(
    st.randoms(use_true_random=True),
    st.lists(VALUES, min_size=2, max_size=6),
    st.integers(25, 170),
    st.integers(9, 40),
    st.booleans(),
)


@settings(max_examples=60, suppress_health_check=[HealthCheck.too_slow])
@pictures
def test_picture_agrees_with_model(random, values, width, height, is_main):
    check(random, values, width, height, is_main)


def test_a_panel_that_is_narrower_than_an_entry_keeps_its_term():
    check(Random(0), ["", ""], width=36, height=9, is_main=True)


@settings(max_examples=40, suppress_health_check=[HealthCheck.too_slow])
@given(
    st.randoms(use_true_random=True),
    st.lists(VALUES, min_size=2, max_size=6),
    st.integers(70, 170),
    st.integers(20, 45),
)
def test_boxes_agree_with_model_whatever_is_marked_on_them(random, values, width, height):
    state = state_from(random, values)
    with patch.object(ScreenState, "rate", 0):
        table, canvas = drawn(state, width, height, is_main=True, allows_boxes=True)
    assume(table.form.is_boxed)
    assert len(table.rows.shown) == len(state.view.servers)
    assert all(table.column(index) for index in table.logs.subject)
    for row, column in product(table.rows.shown, table.columns):
        assert column.right <= table.right
        lines = range(row.y, row.y + table.entry_lines)
        box = [canvas.read(y, column.x, column.right) for y in lines]
        if entry := row.server.log.entry(column.log_index):
            text = read_box(box)
            is_committed = column.log_index <= row.server.last_commit_index
            assert text.startswith("t" if is_committed else "[")
            term, _, command = (text if is_committed else text[1:-1]).partition(" ")
            assert term == f"t{entry.term}"
            assert is_label_of(command, table, column, entry)
        elif column.log_index > row.server.log.last_index:
            assert box[0].isspace() or read_box(box).startswith("+")
    check_counts(state, table, canvas)


@pytest.mark.slow
@settings(max_examples=sample.size(2000, one_in=10), suppress_health_check=[HealthCheck.too_slow])
@pictures
def test_many_pictures_agree_with_model(random, values, width, height, is_main):
    check(random, values, width, height, is_main)


@pytest.mark.thorough
@settings(max_examples=50)
@given(st.sets(VALUES.map("x={}".format), max_size=12), st.integers(3, 32))
def test_shortened_values_fit_and_differ(texts, limit):
    labels = shortened(texts, limit)
    assert len(set(labels.values())) == len(texts)
    for text, label in labels.items():
        assert width_of(label) <= limit
        assert label == text if width_of(text) <= limit else {"…", "#"} & set(label)


def test_a_remark_and_a_label_on_a_narrow_boundary_do_not_merge():
    log = [put(1, "x", "1")]
    state = state_of([log, log, log, [], []], leader=1, sides=[(1, 2, 3), (4, 5)])
    for width in range(37, 80):
        table, canvas = drawn(state, width, 7, is_main=True)
        (boundary,) = table.rows.boundaries
        assert " 3 of 5" in canvas.read(boundary, 0, width)
        check_counts(state, table, canvas)
