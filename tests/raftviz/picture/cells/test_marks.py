"""Unsynced state, highlights and faults each have a mark of their own, which is explained."""

import pytest
from textual.geometry import Region

from raft.core.events import EntriesTruncated, Role, TimerKind
from raft.core.messages import Granted
from raft.wire.frames import DiskSynced
from raftviz.model.faults import DiskChanged, DiskDamaged, PowerCut
from raftviz.model.text.logs import log_table
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.notes import note_forms
from raftviz.picture.cells.legend import draw_summary
from raftviz.picture.cells.logs.cells import Cell, CellSlot, draw_cell
from raftviz.picture.content.faces import face_of, faces_of
from raftviz.tui.widgets.server import ServerPanel
from raftviz.tui.widgets.votes import VotesPanel
from tests.raftviz.picture.cells.logs.pictures import crash, lines_of, state_of
from tests.raftviz.tui.bars.drawing import drawn, words
from tests.raftviz.tui.scenes import put

LOG = [put(1, "x", "1"), put(1, "x", "2")]


def replicated():
    return state_of([LOG] * 3, commits=(1, 1, 1), leader=1)


def slow_down(server, **waiting):
    """Let a server's disk hold only term 1 and entry 1."""
    server.host.disk_faults, server.disk.busy_until = DiskChanged(server.id, delay=1), 1.0
    server.disk.synced = DiskSynced(
        True, term=1, voted_for=None, index=1, snapshot_index=0, **waiting
    )


@pytest.fixture
def syncing():
    state = replicated()
    for follower in (2, 3):
        slow_down(state.view.servers[follower], replies_to=(1,))
    return state


@pytest.mark.parametrize(
    ("width", "height", "is_main"), [(26, 19, False), (54, 6, False), (80, 20, True)]
)
def test_unsynced_entries_are_marked_and_explained_only_while_shown(
    syncing, width, height, is_main
):
    lines = lines_of(syncing, width, height, is_main=is_main)
    assert [line.count("~") for line in lines if "t1" in line] == [0, 2, 2]
    assert "~ not synced" in words(lines)
    assert "~" not in words(lines_of(replicated(), width, height, is_main=is_main))


def test_an_unsynced_box_has_wavy_sides(syncing):
    lines = lines_of(syncing, 80, 18, is_main=True, allows_boxes=True)
    assert [line.count("~") for line in lines if "t1" in line] == [0, 2, 2]
    assert "~ not synced" in words(lines)


def test_a_remark_counts_only_synced_copies(syncing):
    assert "synced on 1 of 3: not committed" in words(lines_of(syncing, 80, 20, is_main=True))


def test_a_remark_counts_no_copy_on_a_damaged_disk():
    state = state_of([LOG, LOG, LOG[:1]], commits=(1, 1, 1), leader=1)
    crash(state.view.servers[2])
    state.view.servers[2].apply(DiskDamaged(2, "a bit of the log was flipped"))
    assert "on 1 of 3" in words(lines_of(state, 80, 20, is_main=True))


def test_card_panel_and_text_tell_memory_from_disk(syncing):
    panel = words(drawn(ServerPanel, syncing, 50, 20, pinned=2))
    assert "log 1 leader" in panel
    assert "not synced: entry 2 its reply to S1 waits for the disk" in panel
    assert "reply awaits disk" in note_forms(
        face_of(syncing.view.servers[2], syncing.view).faults[0]
    )
    assert "term 1, x=2, not synced" in log_table(syncing.view, newest=2)[2]


def test_card_panel_and_text_say_what_a_power_cut_took(syncing):
    server = syncing.view.servers[2]
    server.apply(PowerCut(2))
    crash(server)
    assert "lost in the power cut: entry 2" in words(drawn(ServerPanel, syncing, 50, 20, pinned=2))
    assert "lost entry 2" in note_forms(face_of(server, syncing.view).faults[0])
    assert "term 1, x=2, lost in the power cut" in log_table(syncing.view, newest=2)[2]


def test_an_entry_that_replaces_a_synced_one_is_unsynced(syncing):
    server = syncing.view.servers[2]
    server.timer.kind = TimerKind.ELECTION
    server.apply(EntriesTruncated(1))
    server.log.entries.append(put(2, "y", "1"))
    assert list(server.unsynced) == [1]


def test_the_votes_say_whose_disk_they_wait_for():
    state = state_of([LOG] * 3)
    candidate, voter, refuser = state.view.servers.values()
    candidate.role, candidate.election.votes = Role.CANDIDATE, {1: Granted()}
    candidate.term, candidate.voted_for = 2, 1
    slow_down(candidate, requests_to=(2, 3))
    assert drawn(VotesPanel, state, 24, 4)[1:3] == ["S1 ● own, not synced", "S2 ○ not asked yet"]
    candidate.disk.synced = None
    voter.term, voter.voted_for = 2, 1
    slow_down(voter, replies_to=(1,))
    slow_down(refuser, replies_to=(1,))
    assert drawn(VotesPanel, state, 24, 4)[1:] == [
        "S1 ● own vote",
        "S2 ○ vote awaits disk",
        "S3 ○ reply awaits disk",
    ]
    assert "votedFor none" in words(drawn(ServerPanel, state, 50, 20, pinned=2))


@pytest.mark.parametrize("is_filled", [True, False])
def test_a_highlight_underlines_the_text_and_leaves_the_ends_alone(is_filled):
    palette = replicated().palette
    width = len("[t1 x=1]")
    ends, underlines = [], []
    for is_subject in (False, True):
        canvas = Canvas(width, 3, palette.text)
        slot = CellSlot(0, 1, width)
        draw_cell(canvas, palette, slot, Cell(1, "t1", "x=1", is_filled, is_subject=is_subject))
        chars, styles = canvas.rows[1]
        ends.append((chars[0], styles[0], chars[-1], styles[-1]))
        underlines.append(bool(styles[1].underline))
    assert ends[0] == ends[1]
    assert underlines == [False, True]


def test_the_mark_of_a_fault_is_explained_below_small_cards_and_flat_heads():
    state = replicated()
    state.view.servers[1].host.clock = 2
    canvas = Canvas(54, 1, state.palette.text)
    draw_summary(canvas, Region(0, 0, 54, 1), faces_of(state.view, ()), state.palette)
    assert "S1! clock ×2" in canvas.read(0, 0, 54)
    assert "S1! clock ×2" in words(lines_of(state, 120, 6, is_main=True))
    assert "S1!" not in words(lines_of(state, 120, 30, is_main=True)), "the badge says it"


def test_an_underline_ends_with_its_text():
    palette = replicated().palette
    canvas = Canvas(12, 1, palette.text)
    draw_cell(canvas, palette, CellSlot(0, 0, 12), Cell(1, "t1", "", False, is_subject=True))
    assert [segment.text for segment in canvas.strip(0) if segment.style.underline] == ["t1"]
