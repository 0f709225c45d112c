"""The table of logs in the situations that the lessons teach."""

import re

import pytest

from raft.core.events import ConfigurationChanged
from raft.wire.frames import FollowerProgress
from raftviz.model.screen_parts import ScreenPart
from raftviz.picture.content.labels import shortened
from raftviz.script.subject import Subject, parse_subject
from tests.raftviz.picture.cells.logs.pictures import (
    command_of,
    compact,
    crash,
    drawn,
    lines_of,
    members,
    state_of,
    text_at,
)
from tests.raftviz.tui.scenes import noop, put
from tests.raftviz.viewer.presenting import present

FIGURE_7 = (
    "1114455666",
    "111445566",
    "1114",
    "11144556666",
    "111445566677",
    "1114444",
    "11122233333",
)


def figure_7(common=0):
    def log(terms):
        pairs = zip("0" + terms, terms, strict=False)
        return [put(int(t), "x", t) if t == before else noop(int(t)) for before, t in pairs]

    return state_of([log("1" * common + terms) for terms in FIGURE_7], leader=1)


def writes(count, term=1):
    return [put(term, "x", str(number % 10)) for number in range(1, count + 1)]


def line(lines, name):
    return next(row for row in lines if name in row)


@pytest.mark.parametrize("width", [55, 80, 100, 120])
def test_a_figure_shows_every_index_and_sets_a_servers_term_apart(width):
    state = figure_7()
    present(state, subject=parse_subject("S7 as (f)"))
    table, canvas = drawn(state, width, 17, is_main=True)
    terms = [text_at(table, canvas, 7, index).strip("[t ]") for index in range(1, 13)]
    assert "".join(terms) == FIGURE_7[-1] + "·"
    assert canvas.read(table.rows.shown[-1].y, 0, table.head.right).endswith("term 3  ")


def test_first_conflict_stays_in_view_beside_the_newest_indexes():
    header = lines_of(figure_7(common=90), 30, 25, is_airy=True)[0]
    assert header.replace("…", " … ").split() == ["◄index", "94", "…", "96", "…", "101", "102"]


@pytest.mark.parametrize("servers", [7, 9])
def test_many_logs_are_stacked_only_with_gaps_between_them(servers):
    state = state_of([writes(3)] * servers, leader=1)
    low, _ = drawn(state, 40, 2 * servers + 4)
    tall, _ = drawn(state, 40, 3 * servers + 4, is_airy=True)
    assert (low.entry_lines, low.rows.pitch) == (1, 2)
    assert (tall.entry_lines, tall.rows.pitch) == (2, 3)


def test_the_line_of_a_partition_of_nine_servers_continues_that_of_the_cluster():
    state = state_of([writes(3)] * 9, leader=1, sides=[(1, 2), (3, 4, 5, 6, 7, 8, 9)])
    table, _ = drawn(state, 40, 21, boundaries=[8])
    assert table.rows.boundaries == (8,)


def test_the_index_at_which_three_logs_differ_stays_in_view():
    first = writes(9)
    second = [*first[:1], *writes(8, term=2)]
    third = [*second[:3], *writes(6, term=3)]
    table, _ = drawn(state_of([first, second, third]), 30, 14)
    assert [column.log_index for column in table.columns] == [2, 4, 7, 8, 9]


def test_logs_carry_the_labels_of_the_subject():
    state = figure_7()
    present(state, subject=parse_subject("S2 as (a), S7 as (f)"))
    lines = lines_of(state, 80, 17, is_main=True)
    assert [line(lines, name).split()[0] for name in ("S1", "S2", "S7")] == ["S1", "(a)", "(f)"]
    assert lines[0].split()[:13] == ["index", *map(str, range(1, 13))]


def test_a_figure_keeps_every_index_once_its_logs_are_repaired():
    state = state_of([writes(10), writes(12)], leader=1)
    present(state, subject=parse_subject("S2 index 11-12, S2 as (a)"))
    header = lines_of(state, 80, 6, is_main=True)[0]
    assert header.split()[:13] == ["index", *map(str, range(1, 13))]


@pytest.mark.parametrize("width", [55, 80])
@pytest.mark.parametrize(
    ("subject", "note"),
    [
        ("S3", "S1 keeps for S3: matchIndex 0, nextIndex 11"),
        ("index 2", "S2 0/11  S3 0/11  S4 0/11"),
    ],
)
def test_progress_of_the_subject_is_stated_if_it_has_no_columns(width, subject, note):
    state = figure_7()
    state.view.servers[1].progress = {
        follower: FollowerProgress(follower, next_index=11, match_index=0) for follower in (2, 3, 4)
    }
    present(state, subject=parse_subject(subject))
    assert note in "".join(lines_of(state, width, 14, is_main=True))


@pytest.mark.parametrize("width", [26, 46, 120])
def test_a_long_command_widens_only_its_own_column(width):
    log = [*writes(30), put(1, "x", "long" * 20), *writes(1)]
    table, canvas = drawn(state_of([log]), width, 14)
    assert command_of(table, canvas, 1, 31) == "x=longlonglo…"
    others = {column.width for column in table.columns if column.log_index != 31}
    assert others == {len("[t1]" if table.is_stacked else "[t1 x=1]")}


def test_spare_room_goes_to_a_long_command():
    table, canvas = drawn(state_of([[put(1, "x", "1"), put(1, "name", "a long value")]]), 100, 14)
    assert text_at(table, canvas, 1, 2) == "[t1 name=a long value]"


@pytest.mark.parametrize("height", [4, 14])
@pytest.mark.parametrize(
    ("entry", "command"),
    [
        (put(1, "colour", "yellow"), "colour=yellow"),
        (put(1, "x", "north"), "x=north"),
        (members(1, (1, 2, 3, 4, 5), (1, 2, 3)), "C_old,new"),
        (members(1, (1, 2, 3), learners=(4,)), "learner S4"),
    ],
)
def test_a_narrow_panel_has_a_whole_command(entry, command, height):
    table, canvas = drawn(state_of([[*writes(5), entry]] * 3), 26, height)
    assert command_of(table, canvas, 1, 6) == command


@pytest.mark.parametrize("height", [4, 8])
@pytest.mark.parametrize("width", [23, 25, 26])
def test_a_joint_configuration_is_not_cut_off(width, height):
    log = [
        put(1, "x", "1"),
        members(1, (1, 2, 3), learners=(4,)),
        members(1, (1, 2, 3), learners=(4, 5)),
        members(1, (1, 2, 3, 4, 5), outgoing=(1, 2, 3)),
    ]
    picture = "\n".join(lines_of(state_of([log]), width, height))
    assert "C_old,new" in picture
    assert "…" not in picture


def test_log_that_is_one_wide_entry_behind_shows_its_last_term():
    log = [members(1, (1, 2, 3), learners=(4, 5)), members(1, (1, 2, 3, 4, 5), (1, 2, 3))]
    assert "t1" in line(lines_of(state_of([log, log[:1]]), 26, 9), "S2")


def test_two_values_stay_in_view_after_two_no_ops():
    log = [noop(1), *writes(5), noop(2), noop(3)]
    state = state_of([log] * 3)
    present(state, is_guided=True)
    assert "x=4  x=5  no-op no-op" in "".join(lines_of(state, 30, 14))


def test_under_load_entries_shrink_to_their_terms():
    state = state_of([[put(1, "x", "north")] * 50] * 3)
    with_commands = len(drawn(state, 46, 14)[0].columns)
    state.view.load = "load 100/s"
    assert len(drawn(state, 46, 14)[0].columns) > with_commands
    assert "x=" not in "".join(lines_of(state, 46, 14))


@pytest.mark.parametrize("width", [26, 46, 120])
def test_the_legend_names_no_term(width):
    lines = lines_of(state_of([[noop(14)]] * 3), width, 16)
    (legend,) = (line for line in lines if "committed" in line)
    assert "14" not in legend


@pytest.mark.parametrize(
    ("rival", "below"), [(put(2, "y", "7"), ["x=5", "y=7"]), (put(1, "x", "5"), ["x=5", "x=5"])]
)
def test_each_entry_has_its_command_below_its_term(rival, below):
    table, canvas = drawn(state_of([writes(5), [*writes(4), rival]]), 26, 9)
    assert [text_at(table, canvas, server, 5, below=1) for server in (1, 2)] == below


@pytest.mark.parametrize("term", [1, 2])
def test_entry_that_no_rival_can_replace_is_never_called_uncommitted(term):
    state = state_of([writes(1)] * 5, leader=1)
    state.view.servers[2].term = term
    present(state, subject=parse_subject("index 1"))
    assert "on 5 of 5: not yet known to be committed" in "".join(lines_of(state, 100, 20))


def test_entry_is_bracketed_until_its_own_server_knows_it_committed():
    lines = lines_of(state_of([writes(2)] * 2, commits=[2, 1], leader=1), 41, 4)
    assert line(lines, "S1").split() == ["S1", "★", "t1", "x=1", "t1", "x=2", "2"]
    assert line(lines, "S2").split() == ["S2", "t1", "x=1", "[t1", "x=2]", "1"]


def test_crashed_server_has_no_commit_index_and_keeps_committed_entries():
    state = state_of([writes(2)] * 2, commits=[1, 1])
    crash(state.view.servers[2])
    shown = line(lines_of(state, 41, 4), "S2")
    assert shown.split() == ["S2", "×", "t1", "x=1", "[t1", "x=2]", "–"]


def test_lagging_log_says_where_it_ends():
    log = writes(759, term=2) + writes(403, term=3)
    lines = lines_of(state_of([log, log[:759], []]), 106, 11)
    assert "◄ ends at index 759 (t2), 403 entries behind" in line(lines, "S2")
    assert "empty" in line(lines, "S3")


def test_snapshot_stands_for_compacted_entries():
    state = state_of([writes(6)] * 2, commits=[6, 6])
    compact(state.view.servers[1], 4)
    assert "snapshot 1–4: x=4" in line(lines_of(state, 100, 7), "S1")


def test_snapshot_is_named_in_one_narrow_column():
    state = state_of([writes(8)] * 2, commits=[8, 8])
    compact(state.view.servers[1], 6)
    assert "snap" in line(lines_of(state, 26, 7), "S1")


def test_empty_logs_have_no_legend():
    assert "committed" not in "".join(lines_of(state_of([[], []]), 80, 20))


def test_rival_entries_committed_on_minorities_each_have_a_remark():
    logs = [[put(1, "x", "1")], [put(1, "x", "2")]]
    state = state_of(logs, commits=[1, 1], sides=[(1,), (2,)])
    assert "".join(lines_of(state, 60, 24)).count("committed, yet only on 1 of 2") == 2


def test_long_values_are_shortened_around_their_difference():
    texts = [f"x={'a' * 40}{middle}{'z' * 40}" for middle in ("old", "new")]
    assert [shortened(texts, 8)[text] for text in texts] == ["x=…oldz…", "x=…newz…"]
    assert shortened(["x=" + "a" * 40], 8) == {"x=" + "a" * 40: "x=aaaaa…"}


def test_partition_groups_rows_at_the_given_boundary():
    old, new = [noop(1), put(1, "x", "2")], [noop(1), put(2, "x", "3")]
    state = state_of([new, new, new, old, old], commits=[2, 2, 2, 1, 1], sides=[(1, 2, 3), (4, 5)])
    lines = lines_of(state, 46, 24, boundaries=[13])
    above, below = "\n".join(lines[:13]), "\n".join(lines[14:])
    assert set(lines[13]) == {"━", " "}
    assert "S3" in above
    assert "on 3 of 5: committed" in above
    assert "S4" in below
    assert "on 2 of 5: not committed" in below


def test_rows_keep_their_gaps_if_the_given_boundary_leaves_no_room():
    state = state_of([writes(1)] * 5, sides=[(1, 2), (3, 4, 5)])
    table, _ = drawn(state, 26, 13, boundaries=[4])
    assert [row.y for row in table.rows.shown] == [1, 3, 5, 9, 11]


def test_one_straight_line_comes_before_blank_rows():
    state = state_of([writes(1)] * 5, sides=[(1, 2, 3), (4, 5)])
    table, _ = drawn(state, 46, 24, boundaries=[8], is_airy=True)
    assert table.rows.boundaries == (8,)


def test_state_machines_keep_their_lines_if_the_given_boundary_leaves_no_room():
    state = state_of([writes(1)] * 5, sides=[(1, 2), (3, 4, 5)])
    state.view.servers[1].machine.state.apply(1, put(1, "x", "1"))
    assert "state x=1 on S1" in "".join(lines_of(state, 30, 16, boundaries=[3]))


def test_every_isolated_server_keeps_its_row():
    state = state_of([writes(1)] * 5, sides=[(server,) for server in range(1, 6)])
    assert "".join(lines_of(state, 30, 13)).count("x=1") == 5


def test_remark_of_figure_8():
    first, second = [noop(1)], [noop(1), noop(2)]
    logs = [[*second, noop(4)], second, second, first, [*first, noop(3)]]
    state = state_of(logs, commits=[0, 1, 1, 1, 1], leader=1)
    assert "on 3 of 5, yet not committed (from an older term)" in "".join(
        lines_of(state, 100, 20, is_main=True)
    )
    present(state, hidden=frozenset({ScreenPart.REMARKS}))
    assert "on 3 of 5" not in "".join(lines_of(state, 100, 20, is_main=True))
    present(state, hidden=frozenset())
    present(state, subject=Subject(entries=frozenset({(5, 2)})))
    lines = lines_of(state, 100, 20, is_main=True)
    assert "on 1 of 5: not committed" in "".join(lines)


@pytest.mark.parametrize(
    ("subject", "index", "remark"),
    [("index 2-3", 3, "▲ on 3 of 5: committed"), ("index 2", 2, "▲ t2 committed")],
)
def test_remark_does_not_credit_an_indirect_commit_to_a_majority(subject, index, remark):
    log = [noop(1), noop(2), noop(4)]
    logs = [log, log, log, [noop(1)], [noop(1), noop(3)]]
    state = state_of(logs, commits=[3, 1, 1, 1, 1], leader=1)
    present(state, subject=parse_subject(subject))
    table, _ = drawn(state, 100, 20, is_main=True)
    shown = line(lines_of(state, 100, 20, is_main=True), "▲")
    assert shown.index(remark) == table.column(index).middle


def test_remark_that_two_sides_share_stands_once():
    state = state_of([writes(1)] * 5, commits=[1] * 5, sides=[(1, 2), (3, 4, 5)])
    present(state, subject=parse_subject("index 1"))
    assert "".join(lines_of(state, 40, 24)).count("5 of 5") == 1


def test_remarks_pointer_stands_at_one_end():
    state = state_of([writes(2), *[writes(1)] * 4], leader=1)
    present(state, subject=parse_subject("index 2"))
    for width in range(24, 45):
        remark = line(lines_of(state, width, 24), "1 of 5").strip()
        assert "▲" not in remark[1:-1]
        assert "committed" in remark


def test_remark_stands_above_the_states():
    state = state_of([writes(1)] * 3 + [[]] * 2, commits=[1, 0, 0, 0, 0], leader=1)
    state.view.servers[1].machine.state.apply(1, put(1, "x", "1"))
    present(state, subject=parse_subject("index 1"))
    for height in range(17, 24):
        assert re.search("3 of 5.*state", "".join(lines_of(state, 30, height)))


def test_without_a_leader_the_remark_counts_both_halves_of_a_joint_configuration():
    log = [members(1, (3, 4, 5), (1, 2, 3))]
    state = state_of([log, log, log, [], []])
    state.view.servers[1].configuration = ConfigurationChanged(1, (3, 4, 5), (1, 2, 3), ())
    text = "".join(lines_of(state, 100, 20, is_main=True))
    assert "on 3 of 3 old, 1 of 3 new: not committed" in text


def test_identical_logs_share_a_row():
    state = state_of([writes(2)] * 101, leader=1)
    state.selection.chosen = 101
    names = [row.split()[0] for row in lines_of(state, 41, 8)[1:] if "S" in row]
    assert names == ["S1", "S2–100", "►S101"]


def test_hidden_servers_are_counted_and_the_leader_is_not_among_them():
    lines = lines_of(state_of([writes(count) for count in range(25)], leader=20), 41, 8)
    assert lines[-1].strip() == "… 19 more servers"
    assert "★" in line(lines, "S20")


def test_many_servers_share_rows_before_the_rows_lose_their_gaps():
    table, _ = drawn(state_of([writes(2)] * 15, leader=1), 26, 18)
    assert [(len(row.servers), row.y) for row in table.rows.shown] == [(1, 1), (14, 3)]


def test_under_load_followers_share_one_row_whose_last_entry_is_in_view():
    state = state_of([writes(130), *(writes(119 + n % 3) for n in range(14))], leader=1)
    state.view.load = "load 100/s"
    lines = lines_of(state, 26, 18)
    assert "119" in lines[0]
    assert line(lines, "S2–15").endswith("t1]")


def test_a_missing_entry_is_a_dot():
    table, canvas = drawn(state_of([writes(2), writes(1)]), 26, 9)
    assert text_at(table, canvas, 2, 2) == "·"


def test_remark_says_committed_if_any_server_has_committed_the_entry():
    old, new = [noop(1), noop(2)], [noop(1), put(1, "x", "1"), put(1, "x", "2")]
    state = state_of([old, old, new], commits=[1, 2, 3], sides=[(1, 2), (3,)])
    assert "on 2 of 3: committed" in "".join(lines_of(state, 37, 24))


def test_short_logs_beside_the_cluster_show_only_commit_index():
    assert lines_of(state_of([writes(1)] * 5), 41, 9)[0].split() == ["index", "1", "commitIndex"]


def test_nine_servers_keep_a_row_each():
    table, _ = drawn(state_of([writes(2)] * 9, leader=1), 100, 14, is_main=True)
    assert len(table.rows.shown) == 9


@pytest.mark.parametrize(
    ("width", "heads"),
    [
        (120, ["S1 ★ LEADER  term 1", "S2 follower  term 1", "S3 × crashed term 1"]),
        (80, ["S1 ★ term 1", "S2   term 1", "S3 × term 1"]),
    ],
)
def test_a_head_in_the_main_picture_spells_out_the_term(width, heads):
    state = state_of([writes(1)] * 3, leader=1)
    crash(state.view.servers[3])
    table, canvas = drawn(state, width, 14, is_main=True)
    assert [canvas.read(row.y, 0, table.head.right).strip() for row in table.rows.shown] == heads


def test_the_footer_names_a_snapshot_that_is_out_of_view():
    state = state_of([writes(20)] * 3, commits=[20] * 3)
    for server in 1, 2:
        compact(state.view.servers[server], 10)
    assert "snap 1–10 on S1–2: x=0" in "".join(lines_of(state, 26, 14))
    assert "on S1–2" not in "".join(lines_of(state, 26, 14, scrolled_to=11))


def test_cut_commands_differ_wherever_they_stand():
    old = [*writes(2), put(1, "background-colour", "red")]
    new = [*writes(2), noop(2), put(2, "background-colour", "blue")]
    table, canvas = drawn(state_of([old, new]), 36, 6)
    assert command_of(table, canvas, 1, 3).endswith("red")
    assert command_of(table, canvas, 2, 4).endswith("blue")


def test_a_remark_names_the_term_of_its_entry_if_the_logs_disagree():
    state = state_of([[noop(2)], [noop(2)], [noop(1)]], commits=[1, 1, 0])
    present(state, subject=parse_subject("S1 index 1"))
    assert "▲ t2 on 2 of 3: committed" in "".join(lines_of(state, 80, 14, is_main=True))


def test_states_that_are_cut_begin_with_their_difference():
    state = state_of([writes(1)] * 2)
    for server in state.view.servers.values():
        for key in "abcdefg":
            server.machine.state.apply(9, put(1, key, "1"))
        server.machine.state.apply(9, put(1, "z", str(server.id)))
    states = [row.replace("state", "").split() for row in lines_of(state, 26, 14) if " on " in row]
    assert [pairs[0] for pairs in states] == ["z=1", "z=2"]


def test_scrolled_columns_are_as_wide_as_their_own_commands():
    log = [put(1, "user", f"number{number}") for number in range(20)] + writes(20)
    table, canvas = drawn(state_of([log]), 60, 10, scrolled_to=8)
    assert command_of(table, canvas, 1, 8) == "user=number7"


@pytest.mark.parametrize("index", range(1, 6))
def test_a_narrow_remark_keeps_its_status_under_any_column(index):
    state = state_of([writes(5), [], [], [], []])
    present(state, subject=parse_subject(f"S1 index {index}"))
    table, canvas = drawn(state, 30, 14)
    assert any("▲" in text_at(table, canvas, 5, index, below=lines) for lines in (1, 2))
    assert "committed" in line(lines_of(state, 30, 14), "1 of 5")


def two_leaders():
    old, new = [put(1, "x", "2")], [put(2, "x", "3")]
    return state_of([new] * 3 + [old] * 2, commits=[1, 1, 1, 0, 0], sides=[(1, 2, 3), (4, 5)])


@pytest.mark.parametrize(("width", "height", "boundaries"), [(30, 13, [8]), (55, 7, [])])
def test_the_minority_keeps_its_count_without_a_line_below_it(width, height, boundaries):
    picture = "".join(lines_of(two_leaders(), width, height, boundaries=boundaries))
    assert "3 of 5: committed" in picture
    assert re.search("2 of 5: (not |un)committed", picture)


def test_the_legend_takes_the_spare_lines_above_a_boundary():
    assert "known committed" in "".join(lines_of(two_leaders(), 30, 17, boundaries=[11])[:11])


@pytest.mark.parametrize("boundary", range(9, 15))
def test_a_boundary_never_divides_the_legend(boundary):
    for height in range(boundary + 6, boundary + 14):
        lines = lines_of(two_leaders(), 30, height, boundaries=[boundary])
        above = "".join(lines[:boundary])
        assert ("known committed" in above) == ("= not yet" in above)


def test_nine_servers_share_rows_before_a_partition_loses_its_boundaries():
    state = state_of([writes(1)] * 9, sides=[(1, 2), (3, 4, 5, 6, 7), (8, 9)])
    assert len(drawn(state, 26, 20)[0].rows.boundaries) == 2


def test_bare_terms_share_one_pair_of_brackets():
    state = state_of([[put(1, "x", "1")] * 9] * 3, commits=[9, 8, 6])
    present(state, subject=parse_subject("S3 as (b)"))
    table, canvas = drawn(state, 70, 12, is_main=True)
    tails = [
        "".join(text_at(table, canvas, server, index) for index in (7, 8, 9)).replace(" ", "")
        for server in (1, 2, 3)
    ]
    assert tails == ["t1t1t1", "t1t1[t1]", "[t1t1t1]"]
