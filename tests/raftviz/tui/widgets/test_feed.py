"""The events panel stays readable, and no panel of text breaks at any size."""

import re

import pytest

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    EntriesTruncated,
    Role,
    RoleChanged,
    RoleReason,
)
from raftviz.model.events import CommandBegun, CommandGiven, ServerExited
from raftviz.model.faults import LoadChanged
from raftviz.tui.bars.footer import KeysLine
from raftviz.tui.bars.header import Header
from raftviz.tui.bars.status import Status
from raftviz.tui.widgets.caption import CaptionLine
from raftviz.tui.widgets.feed import Feed
from raftviz.tui.widgets.server import ServerPanel
from raftviz.tui.widgets.votes import VotesPanel
from tests.raftviz.tui.bars.drawing import drawn, state_of, words
from tests.raftviz.tui.scenes import frozen, partition, put, replication, split_vote

FOREIGN = re.compile(r"[^ -~\u2500-\u259f★✓×●○◇■▲▼◄►…–·§]")
STEPS_DOWN = RoleChanged(Role.FOLLOWER, 3, RoleReason.HIGHER_TERM)
DELETES = EntriesTruncated(7)
APPENDS = EntriesAppended(7, (put(3, "x", "1"),))
COMMITS = CommitAdvanced(7)


def test_a_step_that_several_servers_take_at_once_is_one_line():
    state = state_of(replication(), *((server, CommitAdvanced(7)) for server in (1, 3)))
    assert drawn(Feed, state, 50)[0].endswith("✓ S1 S3 commit up to 7")


@pytest.mark.parametrize(
    ("steps_of_s3", "steps_of_s5", "lines"),
    [
        (
            [DELETES, APPENDS, COMMITS],
            [DELETES, APPENDS, COMMITS],
            ["S3 S5 delete their entries from index 7", "S3 S5 append", "S3 S5 commit"],
        ),
        ([APPENDS], [DELETES, APPENDS], ["S3 appends", "S5 deletes", "S5 appends"]),
        ([DELETES], [STEPS_DOWN, DELETES], ["S3 deletes", "S5 steps down", "S5 deletes"]),
        ([APPENDS], [STEPS_DOWN, APPENDS], ["S3 appends", "S5 steps down", "S5 appends"]),
        ([COMMITS], [APPENDS, COMMITS], ["S3 commits", "S5 appends", "S5 commits"]),
    ],
)
def test_merged_lines_keep_each_servers_steps_in_order(steps_of_s3, steps_of_s5, lines):
    steps = [(3, step) for step in steps_of_s3] + [(5, step) for step in steps_of_s5]
    leads = 5, RoleChanged(Role.LEADER, 2, RoleReason.WON_ELECTION)
    listed = list(state_of(replication(), leads, *steps).shown.history.notable)[-len(lines) :]
    assert [line.text[: len(start)] for line, start in zip(listed, lines, strict=True)] == lines


@pytest.mark.thorough_variants
@pytest.mark.parametrize("scene", [replication, split_vote, partition])
@pytest.mark.parametrize("width", [26, 46, 70])
def test_no_row_is_cut_off(scene, width):
    state = state_of(scene(), (1, CommitAdvanced(7)))
    assert "…" not in words(drawn(Feed, state, width, 30))


def test_under_load_the_leaders_commits_share_a_line():
    commits = [(server, CommitAdvanced(index)) for index in (7, 8) for server in (2, 1)]
    state = state_of(replication(), LoadChanged("load 9/s"), *commits)
    assert re.findall(r"S\d commits up to \d", words(drawn(Feed, state, 60, 5))) == [
        "S2 commits up to 8"
    ]
    state.display.verbose = True
    assert words(drawn(Feed, state, 60, 5)).count("commits up to") == 4


@pytest.mark.parametrize("scene", [replication, split_vote, partition, frozen])
def test_text_panels_use_only_common_characters_at_any_size(scene):
    state = state_of(scene())
    state.display.verbose = True
    for kind in (Header, KeysLine, Status, CaptionLine, Feed, ServerPanel, VotesPanel):
        for size in ((1, 1), (9, 2), (25, 5), (50, 30), (160, 3)):
            assert not FOREIGN.findall(words(drawn(kind, state, *size)))


@pytest.mark.parametrize("height", range(2, 9))
def test_the_feed_never_begins_in_the_middle_of_an_event(height):
    state = state_of(replication())
    state.display.verbose = True
    assert drawn(Feed, state, 26, height)[0][:3].strip()


def test_entries_are_named_as_in_the_logs():
    state = state_of(replication(), (1, EntriesAppended(7, (put(3, "x", "1/2"),))))
    assert "S1 appends 7 (t3) x=1/2" in words(drawn(Feed, state, 100, 30))


def test_a_search_finds_the_words_that_are_shown():
    appended = (1, EntriesAppended(7, (put(3, "x", "1"),)))
    state = state_of(replication(), appended, ServerExited(2, 82, "killed", True, status=-9))
    for search in ("S2 crashed", "appends 7 (t3)", "S2 ►"):
        assert state.shown.history.lines(verbose=False, search=search)


def test_a_kill_is_one_line_and_the_next_command_is_listed():
    state = state_of(
        replication(),
        CommandBegun(7, "kill 2"),
        ServerExited(2, 82, "killed", True, status=-9),
        CommandGiven("kill 2", True, "S2 killed", 7),
        CommandGiven("heal", True, "healed", 8),
    )
    texts = [line.text for line in state.shown.history.notable]
    assert texts[-2:] == ["S2 crashed: killed", "» heal: healed"]
