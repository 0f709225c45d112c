"""What a gesture proposes and runs, without a screen."""

from unittest.mock import Mock

import pytest

from raftviz.commands.language import CommandText
from raftviz.menus.proposals import proposals
from raftviz.model.faults import LoadChanged
from raftviz.tui.actions.gestures import Gestures
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.split import PendingSplit
from raftviz.viewer.user import CommandStatus, PromptState
from tests.raftviz.explain.views import (
    LED,
    get,
    leader,
    put,
)
from tests.raftviz.model.test_whole_protocol import folded
from tests.support.fake_lab import cluster


def screen(*events, **fields):
    return ScreenState(live=Moment(folded(*events)), **fields)


@pytest.mark.parametrize(
    ("servers", "leading", "sides"),
    [(2, 1, "1 | 2"), (3, None, "1 | 2 3"), (4, 2, "1 3 4 | 2"), (5, 5, "1 2 4 | 3 5")],
)
def test_a_split_begins_with_the_largest_minority_around_the_leader(servers, leading, sides):
    shown = screen(*cluster(servers, leader=leading, term=1))
    run = Mock()
    gestures = Gestures(shown, Mock(), run=run, press=Mock(), open_menu=Mock())
    gestures.begin_split()
    assert gestures.settle("partition")
    assert gestures.settle("read")
    assert not gestures.settle("leave")
    assert [call.args[0] for call in run.call_args_list] == [f"partition {sides}"]


def test_a_server_moves_to_the_next_side():
    split = PendingSplit(((1,), (2,), (3,)))
    assert split.moved(1).command == "partition 1 2 | 3"
    assert split.moved(3).command == "partition 1 3 | 2"
    assert split.moved(2).moved(1).moved(1).command == "heal all"


@pytest.mark.parametrize(
    ("events", "command"),
    [
        ([], "put x 1"),
        ([put(1, b"7"), put(2, b"3")], "put x 8"),
        ([put(1, b"7"), put(2, b"3", key=b"y"), get(3)], "put y 4"),
        ([put(1, key=b"y"), LoadChanged("load 20/s")], "put x 1"),
        ([put(1, b"word")], "put x 1"),
        ([put(1, b"100000000")], "put x 100000001"),
        ([put(1, b"1000000000")], "put x 1"),
    ],
)
def test_the_proposed_write_counts_up_the_latest_key(events, command):
    [proposal, _] = proposals("put", screen(*LED, *events))
    assert proposal.command == command
    assert proposal.is_default


@pytest.mark.parametrize(("last", "command"), [("put x 5", "put x 6"), ("put y 5", "put x 1")])
def test_a_write_counts_before_the_view_has_it(last, command):
    [proposal, _] = proposals(
        "put", screen(*LED, prompt=PromptState(CommandStatus(CommandText(last), None)))
    )
    assert proposal.command == command


@pytest.mark.parametrize(("asked", "defaults"), [(1, [False, True]), (2, [True, False])])
def test_two_leaders_take_turns_as_the_default(asked, defaults):
    offered = proposals("put", screen(*LED, leader(2, 2), put(1, server=asked)))
    assert [proposal.is_default for proposal in offered] == defaults
    assert offered[0].remark == "to S1, leader of term 1"


@pytest.mark.parametrize(("verb", "command"), [("put", "put x 1 via 2"), ("get", "get x via 2")])
def test_a_request_via_a_follower_is_offered_but_is_not_the_default(verb, command):
    _, via = proposals(verb, screen(*LED))
    assert (via.command, via.is_default) == (command, False)


def default_of(verb, state):
    [command] = [proposal.command for proposal in proposals(verb, state) if proposal.is_default]
    return command


@pytest.mark.parametrize(
    ("verb", "need", "command"),
    [
        ("put", "put * * @1", "put x 2 @1"),
        ("put", "put y red @1", "put y red @1"),
        ("put", "put y red", "put y red @2"),
        ("put", "put y red once", "put y red once"),
        ("put", "put y red via 3", "put y red via 3"),
        ("put", "put * * @3", "put x 2 @3"),
        ("get", "get x stale @1", "get x stale @1"),
        ("get", "put * * @1", "get x @2"),
        ("put", "put * * @*", "put x 2 @2"),
        ("put", "put * * @9", "put x 2 @2"),
        ("put", "put", "put x 2 @2"),
    ],
)
def test_the_default_is_the_request_that_the_task_needs(verb, need, command):
    state = screen(*LED, leader(2, 2), put(1, server=1))
    state.selection.chosen = 2
    state.prompt.task_needs = lambda: (need, "step")
    assert default_of(verb, state) == command


@pytest.mark.parametrize(("last", "command"), [("freeze", "get x @1"), ("put x 1 @1", "get x @2")])
def test_the_selected_leader_is_the_default_unless_it_was_just_asked(last, command):
    state = screen(*LED, leader(2, 2), put(1, server=1))
    state.selection.chosen = 1
    state.prompt.last_command = CommandStatus(CommandText(last), None)
    assert default_of("get", state) == command
