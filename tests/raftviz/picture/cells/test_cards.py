"""What the cards say, in each of their sizes."""

from dataclasses import replace

import pytest
from textual.geometry import Region

from raft.core.events import LeaderChanged, Role, RoleChanged, RoleReason
from raft.core.messages import InstallSnapshot, LogBehind
from raftviz.model import events as ev
from raftviz.model.faults import DiskChanged
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.deck import draw_card, draw_timer
from raftviz.picture.cells.cards.parts import bar, card_styles, tally_spans
from raftviz.picture.cells.seats import CARDS
from raftviz.picture.content.faces import face_of
from raftviz.style.palette import Palette
from raftviz.style.theme import DARK
from raftviz.tui.output.ascii import to_ascii
from tests.raftviz.nested import set_nested
from tests.raftviz.picture.clusters import (
    campaign,
    cluster,
    emit,
    members,
    text_in,
)

PALETTE = Palette.of(DARK)


def drawn(view, server, size=(21, 5), left=0.5, palette=PALETTE, is_subject=False):
    canvas = Canvas(*size, palette.text)
    face = face_of(view.servers[server], view, is_subject=is_subject)
    draw_card(canvas, Region(0, 0, *size), face, palette)
    draw_timer(canvas, Region(0, 0, *size), face, left, palette)
    return canvas


def card(*arguments, **options):
    return text_in(drawn(*arguments, **options))


def test_a_bar_grows_in_eighths_of_a_cell():
    assert [bar(share, 2) for share in (-1, 1 / 16, 0.75, 2)] == ["  ", "▏ ", "█▌", "██"]


def test_a_candidate_has_a_frame_a_tab_and_a_tally():
    view = cluster()
    campaign(view.servers[3], [3])
    assert card(view, 3).splitlines() == [
        "┏━━━━━━━━ CANDIDATE ┓",
        "┃   ▀▀▄  term 1     ┃",
        "┃    ▀▄  1 vote ●○○ ┃",
        "┃ S ▄▄▀  ▄▄▄▄▄▄▄▄▄▄ ┃",
        "┗━━━━━━━━━━━━━━━━━━━┛",
    ]


def test_a_candidates_role_and_term_are_bold():
    view = cluster()
    campaign(view.servers[3], [3])
    styles = card_styles(face_of(view.servers[3], view, is_subject=False), PALETTE)
    assert styles.role.bold
    assert styles.term.bold


def test_a_joint_tally_counts_both_halves_and_no_learner():
    view = cluster(6)
    view.servers[3].configuration = members(range(1, 6), outgoing=(1, 2, 3), learners=(6,))
    campaign(view.servers[3], [3, 4, 6])
    face = face_of(view.servers[3], view, is_subject=False)
    spans = tally_spans(face, card_styles(face, PALETTE), width=20)
    assert "".join(text for text, _ in spans) == "old ●○ new ●●○"


@pytest.mark.parametrize(("votes", "tally"), [([3, 4, 5], "old ●○"), ([1, 3], "new ●●○")])
def test_a_card_without_room_for_both_halves_names_one_that_lacks_a_majority(votes, tally):
    view = cluster()
    view.servers[3].configuration = members(range(1, 6), outgoing=(1, 2, 3))
    campaign(view.servers[3], votes)
    assert tally in card(view, 3)


def leader_with_pid():
    view = cluster()
    view.servers[2].role = Role.LEADER
    view.servers[2].process.pid = 4194303
    return view


@pytest.mark.parametrize("size", [size for size in CARDS if size.height > 4])
def test_a_card_shows_the_pid_only_of_a_real_live_process(size):
    view = leader_with_pid()
    assert "pid 4194303" in card(view, 2, size)
    view.servers[2].process.alive = False
    assert "pid" not in card(view, 2, size)
    view.servers[2].process.alive = True
    view.settings = replace(view.settings, in_process=True)
    assert "pid" not in card(view, 2, size)


@pytest.mark.parametrize("size", CARDS)
def test_a_pid_leaves_the_border_whole(size):
    top, *_ = card(leader_with_pid(), 2, size).splitlines()
    assert "pid" not in top


def test_a_lesson_hides_the_pids():
    view = leader_with_pid()
    emit(view, ev.StepTaught("tour", "first", ""))
    assert "pid" not in card(view, 2)


def test_ascii_mode_spells_the_id_out():
    assert "S2 " in card(cluster(), 2, palette=Palette.of(DARK, ascii=True))


@pytest.mark.parametrize("size", CARDS)
def test_timer_pause_fault_and_subject_show_at_every_size(size):
    view = cluster()
    assert drawn(view, 2, size).changes(drawn(view, 2, size, left=0.25))
    assert not drawn(view, 1, size).changes(drawn(view, 1, size, left=0.25))  # a leader has none
    view.servers[2].host.clock = 2
    faulty = card(view, 2, size)
    assert ("clock" if size.height > 1 else "!") in faulty
    view.servers[2].process.paused = True
    assert ("PAUSED" if size.height > 2 else "■") in card(view, 2, size)
    assert ("▛" in card(view, 3, size, is_subject=True)) == (size.height > 2)


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"host.broken": ("a",), "host.clock": 2}, "breaks a rule +1"),
        ({"host.broken": ("forgetting-ignored",)}, "Figure 2 only"),
        ({"forgotten": True}, "lost its state"),
        ({"host.disk_faults": DiskChanged(2, 0.05)}, "disk +50ms"),
        ({"role": Role.LEADER, "transferee": 3}, "transfer to S3"),
        ({"role": Role.PRE_CANDIDATE}, "PRE-VOTE"),
        (
            {"role": Role.CANDIDATE, "election.votes": dict.fromkeys((3, 4), LogBehind(1, 1))},
            "2 denied",
        ),
        ({"leader": None, "voted_for": 3}, "voted for S3"),
        ({"configuration": members([1], learners=[2])}, "learner"),
        ({"configuration": members([1])}, "non-member"),
        ({"process.alive": False}, "starting"),
        (
            {"process.alive": False, "process.exit": "exit status 0", "process.has_stopped": True},
            "■ stopped",
        ),
        ({"process.alive": False, "process.exit": "exit status 3"}, "× crashed"),
    ],
)
def test_a_card_names_the_state_of_its_server(fields, text):
    view = cluster()
    for name, content in fields.items():
        set_nested(view.servers[2], name, content)
    assert text in card(view, 2)


def test_a_server_that_has_not_heard_of_its_removal_is_marked():
    view = cluster()
    view.servers[1].configuration = members([1, 3, 4, 5], index=3)
    assert "removed" not in card(view, 2), "the change may still be overwritten"
    view.servers[1].commit_index = 3
    assert ["removed" in card(view, server) for server in (1, 2, 3)] == [False, True, False]
    view.servers[3].configuration, view.servers[3].commit_index = view.configuration, 3
    view.servers[1].configuration = members([1, 3, 4], index=4)
    assert "removed" in card(view, 2), "a later change is under way"
    assert "removed" not in card(view, 5)


@pytest.mark.parametrize("learners", [(), (2,)])
def test_a_server_without_a_vote_has_a_timer_only_until_that_is_committed(learners):
    view = cluster()
    server = view.servers[2]
    server.configuration = members([1, 3, 4, 5], learners=learners, index=3)
    assert face_of(server, view).has_timer
    server.commit_index = 3
    assert not face_of(server, view).has_timer


def test_a_deposed_leader_is_marked_only_during_a_change_and_until_it_has_a_successor():
    view = cluster()
    server = view.servers[1]
    server.apply(LeaderChanged(2, None))
    server.apply(RoleChanged(Role.FOLLOWER, 2, RoleReason.HIGHER_TERM))
    assert "follower" in card(view, 1)
    server.configuration = members([3, 4, 5], outgoing=range(1, 6), index=3)
    assert "deposed" in card(view, 1)
    server.apply(LeaderChanged(2, 3))
    assert "follower" in card(view, 1)


def test_a_joint_candidate_of_two_rows_shows_its_votes_and_its_configuration():
    view = cluster()
    view.servers[4].configuration = members(range(1, 6), outgoing=(1, 2, 3), index=3)
    campaign(view.servers[4], [3, 4, 5])
    upper, lower = card(view, 4, size=(13, 2)).splitlines()
    assert upper.split() == ["S4", "old●1", "t1"]
    assert "◇ C_old,new" in lower


def test_a_card_keeps_its_top_edge_beside_its_configuration_in_ascii():
    view = cluster()
    view.servers[1].configuration = members([3, 4, 5], outgoing=range(1, 6), index=3)
    top, *_ = card(view, 3, size=(15, 5), palette=replace(PALETTE, ascii=True)).splitlines()
    assert to_ascii(top) == "------- C_old -"


def test_a_snapshot_shows_its_progress_until_it_is_installed_or_lost():
    view = cluster()
    emit(view, ev.MessageSent(1, InstallSnapshot(1, 2, 1, 9, 1, b"", 10, 0, 2, b"ab"), 0.0))
    emit(view, ev.MessageDelivered(1))
    assert "snapshot 40%" in card(view, 2)
    view.servers[2].commit_index = 9
    assert "snapshot" not in card(view, 2)
    emit(view, ev.ServerExited(2, 1, "killed (SIGKILL)", True, status=-9))
    assert view.snapshot_received(2) is None


@pytest.mark.parametrize("size", [size for size in CARDS if size.height > 1])
@pytest.mark.parametrize("value", ["x=2", "x=north"])
@pytest.mark.parametrize("is_candidate", [False, True])
def test_a_servers_term_never_reads_as_that_of_its_value(size, value, is_candidate):
    view = cluster()
    if is_candidate:
        campaign(view.servers[3], [3])
    face = replace(face_of(view.servers[3], view), value=value, term=7)
    canvas = Canvas(*size, PALETTE.text)
    draw_card(canvas, Region(0, 0, *size), face, PALETTE)
    draw_timer(canvas, Region(0, 0, *size), face, 0.5, PALETTE)
    text = text_in(canvas)
    (row_of_value,) = (row for row in text.splitlines() if "x=" in row)
    assert "t7" not in row_of_value
    assert "t7" in text or "term 7" in text
    assert is_candidate or "follower" in text


def test_a_tally_is_shortened_to_leave_room_for_the_term():
    view = cluster()
    campaign(view.servers[3], [3])
    face = replace(face_of(view.servers[3], view), value="x=north", term=7)
    size = 13, 4
    canvas = Canvas(*size, PALETTE.text)
    draw_card(canvas, Region(0, 0, *size), face, PALETTE)
    assert "┃ 1/3 ●○○ t7┃" in text_in(canvas)


def test_a_rule_that_every_server_breaks_is_left_to_the_header():
    view = cluster()
    for server in view.servers.values():
        server.host.broken = ("vote-twice",)
    assert "breaks" not in card(view, 2)
    view.servers[2].host.broken += ("fsync-skipped",)
    assert "breaks rules" in card(view, 2)


def test_no_card_names_a_vote_while_all_servers_vote_twice():
    view = cluster()
    for server in view.servers.values():
        server.host.broken, server.leader, server.voted_for = ("vote-twice",), None, 3
    assert "S3" not in card(view, 4)
