"""What the logs show of a real cluster: indexes, commands, state machines and AppendEntries."""

import re
from dataclasses import replace

import pytest

from raft.core.messages import AppendEntries
from raftviz.model.events import Verdict
from raftviz.model.journal import Flight
from raftviz.model.screen_parts import ALL_MARKS
from raftviz.model.server.log import LogChange
from raftviz.script.subject import parse_subject
from raftviz.tui.layout.arrangement import BOX, RULE, Situation
from raftviz.tui.layout.regions import arrange
from raftviz.tui.output.screenshot import rows_of
from raftviz.tui.widgets.logs import LogsPanel
from raftviz.viewer.messages import SLOW
from raftviz.viewer.panel_names import LOGS
from raftviz.viewer.screen import ScreenState
from tests.gallery.scenes import SCENES, Run
from tests.gallery.stage import prepare, record
from tests.raftviz.picture.cells.logs.pictures import command_of, drawn, lines_of, state_of, text_at
from tests.raftviz.tui.scenes import noop, put
from tests.raftviz.viewer.presenting import present


def on_screen(state, size, *, votes=0, **situation):
    """Return the table and the canvas of the logs panel on a terminal of this size."""
    situation, panel = Situation(**situation), LogsPanel(state, id=LOGS)
    panel.is_main = situation.main == LOGS
    needs = {LOGS: panel.rows_wanted(size[0]), "lesson": 20, "votes": votes}
    found = arrange(*size, situation, lambda name, _width: needs[name])
    width, height = found.regions[LOGS].size
    frame = found.frames.get(LOGS)
    size = width - 2 * (frame == BOX), height - {BOX: 2, RULE: 1, None: 0}[frame]
    return drawn(state, *size, is_main=panel.is_main, is_airy=found.has_airy_logs)


def text_of(canvas):
    return "\n".join(canvas.read(y, 0, canvas.width) for y in range(canvas.height))


def written(count, term=1):
    log = [noop(term), *(put(term, "y", str(number)) for number in range(count - 3))]
    log += [put(term, "x", "north"), put(term, "x", "south")]
    state = state_of([log[:count]] * 5, commits=[count] * 5, leader=1)
    state.view.servers[1].machine.state.apply(1, put(term, "z", "1"))
    return state


@pytest.mark.parametrize("size", [(80, 24), (100, 28), (120, 30), (160, 48)])
@pytest.mark.parametrize("situation", [{}, {"votes": 6}, {"layout": "logs"}, {"has_lesson": True}])
def test_three_newest_indexes_are_in_view_with_the_states(size, situation):
    for count, term in (3, 1), (5, 1), (11, 12), (400, 1):
        table, canvas = on_screen(written(count, term), size, **situation)
        shown = [int(number) for number in re.findall(r"\d+", canvas.read(0, 0, canvas.width))]
        assert shown[-3:] == [count - 2, count - 1, count]
        assert text_at(table, canvas, 1, count).startswith(f"t{term}")
        assert re.search(r"z=1 on S1\s.*empty on S2–5|some states lag", text_of(canvas), re.S)


async def test_commands_are_whole_after_six_writes_and_a_failover():
    before, after = ["x 1", "y 2"], ["x 3", "colour blue", "y 5", "x 6"]
    puts = ["; ".join(f"put {pair}" for pair in pairs) for pairs in (before, after)]
    script = f"timeout 1; wait settled; {puts[0]}; kill 1; wait leader > 1; {puts[1]}; wait 100ms"
    events, now = await record(Run(script), frames=0)
    state = ScreenState()
    state.fold(events, now)
    writes = [pair.replace(" ", "=") for pair in before + after]
    for size, count in ((180, 50), 6), ((120, 30), 3), ((80, 24), 3):
        table, canvas = on_screen(state, size)
        commands = [command_of(table, canvas, 2, column.log_index) for column in table.columns]
        assert [command for command in commands if command][-count:] == writes[-count:], size


def test_state_machine_is_drawn_in_a_panel_without_room_for_it():
    state = state_of([[noop(1)]] * 3, commits=[1] * 3, leader=1)
    state.view.servers[1].machine.state.apply(2, put(1, "x", "1"))
    for width in range(1, 19):
        assert all(len(line) <= width for line in lines_of(state, width, 20))


def test_a_server_that_has_yet_to_apply_the_first_write_is_not_called_empty():
    state = state_of([[noop(1), put(1, "x", "1")]] * 5, commits=[2, 1, 1, 1, 1], leader=1)
    machine = state.view.servers[1].machine
    machine.state.apply(2, put(1, "x", "1"))
    machine.last_applied = 2
    lines = [line.strip() for line in lines_of(state, 29, 20) if " on " in line]
    assert lines == ["state x=1 on S1", "not applied on S2–5"]


def test_each_different_state_is_said_once():
    state = state_of([[noop(1)]] * 5, commits=[1] * 5, leader=1)

    def states():
        return [line.strip() for line in lines_of(state, 26, 20) if " on " in line]

    assert states() == []
    first, *others = state.view.servers.values()
    first.machine.state.apply(2, put(1, "x", "1"))
    assert states() == ["state x=1 on S1", "empty on S2–5"]
    for server in others:
        server.machine.state.apply(2, put(1, "x", "1"))
    assert states() == ["state x=1 on all"]
    others[-1].process.alive = False
    assert states() == ["state x=1 on S1–4"]


@pytest.mark.parametrize("count", [3, 5, 40])
def test_commands_are_in_their_entries_if_there_is_no_line_above_the_rows(count):
    assert "".join(lines_of(written(count), 80, 13, is_main=True)).count("t1 x=south") == 5


@pytest.mark.parametrize("size", [(80, 24), (100, 30), (120, 30)])
@pytest.mark.parametrize("count", [3, 4, 40])
def test_a_listed_commit_index_stays_in_view_as_the_logs_grow(size, count):
    state = written(count)
    present(state, marks=ALL_MARKS)
    table, canvas = on_screen(state, size)
    numbers = [canvas.read(row.y + 1, 0, table.head.right).strip() for row in table.rows.shown]
    assert numbers == [f"✓{count}"] * 5
    assert "✓n = commitIndex" in text_of(canvas)


@pytest.mark.parametrize(("size", "count"), [((80, 24), 5), ((100, 28), 8), ((120, 30), 10)])
@pytest.mark.parametrize("situation", [{}, {"votes": 6}, {"is_inviting": True}])
def test_free_play_shows_many_short_entries(size, count, situation):
    log = [noop(1), *(put(1, "x", str(value)) for value in range(1, 10))]
    table, canvas = on_screen(state_of([log] * 5, commits=[10] * 5), size, **situation)
    commands = [command_of(table, canvas, 5, column.log_index) for column in table.columns]
    assert commands == ["", *(f"x={value}" for value in range(1, 10))][-count:]


@pytest.mark.parametrize("size", [(80, 24), (100, 28), (120, 30), (160, 48)])
@pytest.mark.parametrize("situation", [{}, {"votes": 6}, {"layout": "logs"}, {"is_inviting": True}])
def test_two_newest_commands_are_readable(size, situation):
    for count in (3, 4, 5, 10, 40):
        _, canvas = on_screen(written(count), size, **situation)
        assert text_of(canvas).count("x=north") == 5
        assert text_of(canvas).count("x=south") == 5


@pytest.mark.parametrize("size", [(100, 28), (120, 30), (200, 50)])
def test_the_projector_shows_the_logs(size):
    table, _ = on_screen(written(5), size, layout="projector")
    assert len(table.columns) >= 4


@pytest.mark.parametrize("count", [3, 5, 40])
def test_newest_command_is_in_its_cell_if_no_line_can_list_it(count):
    assert "".join(lines_of(written(count), 26, 9)).count("t1 x=south") == 5


def test_dense_rows_on_a_phone_show_state_machines():
    assert "z=1 on S1" in "".join(lines_of(written(3), 55, 10))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [(80, 24), (100, 28), (120, 30)])
@pytest.mark.parametrize("layout", ["auto", "logs"])
def test_neither_writes_nor_votes_move_the_rows(size, layout):
    tables = [
        on_screen(written(count), size, votes=votes, layout=layout)[0]
        for count in (0, 1, 3, 4, 12)
        for votes in (0, 6)
    ]
    assert len({(table.head, *(row.y for row in table.rows.shown)) for table in tables}) == 1


@pytest.mark.thorough
async def test_both_candidates_of_a_split_vote_fit_under_the_logs():
    async with (await prepare(SCENES["split-vote"], 0))((80, 24)) as (pilot, _):
        text = "".join(segment.text for row in rows_of(pilot.app) for segment in row)
        assert text.count("own vote") == 2
        assert "x=1 on S2–5" in text


async def scene(name):
    """Return the state at the moment of a scene of the gallery."""
    events, moment = await record(SCENES[name], 0)
    state = ScreenState()
    state.fold([event for event in events if event.monotonic_time <= moment], moment)
    return state


def below(state, server, index, height=20):
    """Return the text below a server's cell in the logs layout."""
    table, canvas = drawn(state, 120, height, is_main=True)
    column = table.column(index)
    y = next(row.y for row in table.rows.shown if row.server.id == server)
    overhang = len("x=2 overwritten") // 2
    return canvas.read(y + 1, column.middle - overhang, column.right + overhang)


@pytest.mark.thorough
@pytest.mark.parametrize("height", [13, 20])
async def test_request_shows_its_check_and_its_entries_throughout_its_hop(height):
    state = await scene("logs-offer")
    sent, lines = state.now - 0.004, []
    for milliseconds in range(10):
        state.now = sent + milliseconds / 1000
        assert "t1?" in below(state, 5, 12, height)
        assert "+t1" in below(state, 5, 13, height)
        margin = [line[:1] for line in lines_of(state, 120, height, is_main=True)]
        lines.append(max(y for y, mark in enumerate(margin) if mark == "▼"))
    assert lines == sorted(lines)
    assert lines[-1] - lines[0] >= 7


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", [(40, 12), (80, 12), (80, 16), (120, 20)])
async def test_logs_layout_shows_who_voted_for_whom(size):
    table, canvas = drawn(await scene("split-result"), *size, is_main=True)
    edges = {row.server.id: canvas.read(row.y + 1, 0, table.head.right) for row in table.rows.shown}
    assert re.search("(voted|for) S2", edges[3])
    assert re.search("(voted|for) S5", edges[4])
    assert re.search("2/3|2 votes", edges[2])


@pytest.mark.thorough
async def test_a_request_is_marked_in_the_columns_of_its_indexes():
    table, canvas = drawn(await scene("logs-offer"), 120, 20, is_main=True)
    marks = [text_at(table, canvas, 5, index, below=1) for index in (11, 12, 13)]
    assert marks == ["", "prev t1?", "+t1 x=south"]


@pytest.mark.thorough
@pytest.mark.parametrize(("rate", "is_shown"), [(SLOW, True), (2 * SLOW, False)])
async def test_requests_are_shown_only_at_a_speed_that_can_be_followed(monkeypatch, rate, is_shown):
    state = await scene("logs-offer")
    monkeypatch.setattr(ScreenState, "rate", rate)
    assert ("t1?" in below(state, 5, 12)) == is_shown


@pytest.mark.thorough
async def test_rejection_is_shown_at_the_index_that_failed_the_check():
    state = await scene("logs-rejection")
    assert "× rejected" in below(state, 1, 4)
    assert "✓ ok" in below(state, 4, 5)


@pytest.mark.thorough
async def test_rows_without_gaps_show_the_rejection_beside_the_entries():
    lines = lines_of(await scene("logs-rejection"), 120, 8, is_main=True)
    assert "4:× rejected" in next(line for line in lines if "S1" in line)


@pytest.mark.thorough
async def test_overwrite_stays_only_if_it_names_a_value():
    state = await scene("logs-overwrite")
    deleted_at = state.now
    later = deleted_at + state.view.settings.heartbeat_interval
    assert "uncommitted x=2 o" in below(state, 1, 3)
    state.view.flights.clear()
    state.now = later
    assert "uncommitted x=2 o" in below(state, 1, 3)
    state.shown.overwrites.deleted.clear()
    assert not re.search("overwr|uncommitted", below(state, 1, 3))
    state.now = deleted_at
    assert "overwritte" in below(state, 1, 3)


def highlighted(state, width, **options):
    _, canvas = drawn(state, width, 20, **options)
    rows = (zip(*row, strict=True) for row in canvas.rows)
    texts = ("".join(c for c, style in row if style is state.palette.fill_ask) for row in rows)
    return [text for text in texts if "=" in text]


@pytest.mark.thorough
@pytest.mark.parametrize(("width", "is_main"), [(26, False), (80, True)])
async def test_state_machine_highlights_the_pair_that_it_has_just_applied(width, is_main):
    state = await scene("many-writes")
    assert highlighted(state, width, is_main=is_main) == ["x=south", "x=north"]
    state.now += state.view.settings.heartbeat_interval
    assert highlighted(state, width, is_main=is_main) == []


@pytest.mark.thorough
async def test_duplicate_is_marked_and_leaves_the_state_machine_unchanged():
    state = await scene("duplicate")
    assert list(state.view.servers[3].machine.state.skipped) == [7]
    assert "skipped" in below(state, 3, 7)
    assert "skip" not in below(state, 3, 4)
    narrow = "".join(lines_of(state, 26, 20))
    assert "x=bear on S2–5" in narrow
    assert "S2–5: skipped at 7" in narrow
    airy = lines_of(state, 26, 20, is_airy=True)
    assert [line.strip() for line in airy].count("skipped") == 4
    assert " skipped: a duplicate" in airy


@pytest.mark.thorough
async def test_time_alone_redraws_the_logs_only_when_their_picture_changes(monkeypatch):
    opened = await prepare(SCENES["many-writes"], 0)
    async with opened((80, 24)) as (pilot, _):
        panels, redrawn = pilot.app.panels, []
        monkeypatch.setattr(panels, "_draw", redrawn.append)
        for seconds in 0.001, 1:
            panels.state.now += seconds
            panels.animate(new_events=False, moved=True)
        assert [panels.logs in frame for frame in redrawn] == [False, True]


def test_a_deleted_entry_is_marked_beside_the_command_of_a_conflict():
    rivals = [[*[put(2, "x", "1")] * 2, put(term, "y", str(term))] for term in (2, 3)]
    state = state_of(rivals)
    state.view.servers[1].log.truncated = LogChange(state.virtual, 2, range(1, 2))
    state.view.settings = replace(state.view.settings, heartbeat_interval=0.05)
    _, commands, marks = lines_of(state, 26, 9, is_airy=True)[1:4]
    assert commands.split() == ["x=1", "x=1", "y=2"]
    assert marks.split() == ["overwritten"]


def test_the_note_on_a_deleted_entry_does_not_run_into_the_next_mark():
    state = state_of([[put(1, "x", "1"), put(1, "x", "2")]] * 3)
    server = state.view.servers[1]
    server.log.truncated = LogChange(state.virtual, 1, range(1, 2))
    server.machine.state.apply(1, put(1, "x", "1"))
    server.machine.state.skipped.append(2)
    state.view.settings = replace(state.view.settings, heartbeat_interval=0.05)
    assert lines_of(state, 80, 9, is_main=True)[2].split()[:2] == ["overwritten", "skipped"]


@pytest.mark.parametrize("length", [0, 1])
@pytest.mark.parametrize("height", [5, 9, 20])
@pytest.mark.parametrize(("subject", "count"), [("S2", 0), ("S1 -> S3", 0), ("S1 -> S2", 1)])
def test_a_routine_heartbeat_is_drawn_only_as_the_subject(
    monkeypatch, subject, count, height, length
):
    monkeypatch.setattr(ScreenState, "rate", 0)
    state = state_of([[put(1, "x", "1")] * length] * 3, leader=1)
    present(state, subject=parse_subject(subject))
    heartbeat = AppendEntries(
        src=1,
        dst=2,
        term=1,
        prev_log_index=length,
        prev_log_term=length,
        entries=(),
        leader_commit=0,
    )
    state.view.flights[1] = Flight(1, heartbeat, sent=0, due=1)
    assert "".join(lines_of(state, 80, height, is_main=True)).count("heartbeat") == count


def test_a_deleted_entry_of_a_dense_row_is_named_in_the_footer():
    state = state_of([[put(2, "x", "1")] * 9] * 5)
    state.view.servers[5].log.truncated = LogChange(state.virtual, 2, range(9, 10))
    state.view.settings = replace(state.view.settings, heartbeat_interval=0.05)
    assert "S5: overwritten" in "".join(lines_of(state, 44, 9))


@pytest.mark.parametrize(
    ("is_violated", "summary"), [(False, "some states lag"), (True, "states differ")]
)
def test_states_without_room_are_said_to_lag_only_while_the_cluster_is_safe(is_violated, summary):
    state = written(3)
    verdict = Verdict("State Machine Safety", "§5.4.3", "", violated=is_violated)
    state.view.verdicts[verdict.promise] = 0.0, verdict
    assert summary in "".join(lines_of(state, 30, 12))
