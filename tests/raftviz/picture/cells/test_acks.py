"""A leader's card of any size counts the acknowledgements of its newest write."""

import pytest
from textual.geometry import Region

from raft.wire.frames import FollowerProgress
from raftviz.picture.cells import sizes
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.deck import draw_card
from raftviz.picture.content.acks import with_acks
from raftviz.picture.content.faces import faces_of
from tests.raftviz.picture.cells.logs.pictures import state_of
from tests.raftviz.picture.clusters import members, text_in
from tests.raftviz.tui.scenes import noop, put


def leader_with_ack_of_s2(log):
    state = state_of([log] * 5, commits=[1] * 5, leader=1)
    leader = state.view.servers[1]
    leader.term = log[-1].term
    leader.progress = {2: FollowerProgress(2, next_index=len(log) + 1, match_index=len(log))}
    return state


def card_of(state, size):
    face = with_acks(faces_of(state.view, ())[0], state.view)
    canvas = Canvas(*size, state.palette.text)
    draw_card(canvas, Region(0, 0, *size), face, state.palette)
    return text_in(canvas)


@pytest.mark.parametrize(
    ("size", "simple", "joint"),
    [
        (sizes.WIDE_CARD, "2 acks ●●○", "new ○○"),
        (sizes.NARROW_CARD, "2 acks ●●○", "new ○○"),
        (sizes.SHORT_CARD, "2 acks ●●○", "new ○○"),
        (sizes.TWO_ROW_CARD, "2 acks ●●○", "new●0"),
        (sizes.ONE_ROW_CARD, "2/3", "●0"),
    ],
    ids=str,
)
def test_the_count_fits_and_in_a_joint_configuration_names_the_half_that_lacks(size, simple, joint):
    state = leader_with_ack_of_s2([noop(1), put(1, "x", "1")])
    assert simple in card_of(state, size)
    for server in state.view.servers.values():
        server.configuration = members([3, 4, 5], outgoing=[1, 2, 3], index=1)
    assert joint in card_of(state, size)


def test_a_write_of_an_older_term_has_no_count_because_none_would_commit_it():
    state = leader_with_ack_of_s2([noop(1), put(1, "x", "1"), noop(2)])
    assert "ack" not in card_of(state, sizes.WIDE_CARD)
