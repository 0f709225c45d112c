"""Cards keep their seats when the network splits, and the picture keeps all of its parts."""

from itertools import combinations, permutations

import pytest
from hypothesis import assume, example, given, settings
from hypothesis import strategies as st

from raft.core.events import Role
from raftviz.model.groups import in_seating_order
from raftviz.picture.cells.blank import blank_canvas
from raftviz.picture.cells.clients import Wire
from raftviz.picture.cells.frame import ClientWires
from raftviz.picture.cells.seats import seating
from raftviz.picture.cells.sizes import WIDE_CARD
from raftviz.picture.cells.wires.paint import draw_client_wires
from raftviz.picture.cells.wires.routes import Wiring, wiring
from raftviz.tui.widgets.cluster import ClusterPanel
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.split import PendingSplit
from raftviz.viewer.user import ServerSelection
from tests.raftviz.picture.clusters import cluster, kill, picture, split

FIVE = (1, 2, 3, 4, 5)
BOTTOM_SEATS = {3, 4}
LOG_ROWS_ABOVE = 7
LOG_ROWS_BELOW = 4
"""The rows that the logs need on each side of the line, to continue it."""
FILLED_BY_BIG_CARDS = 3 * WIDE_CARD.height
"""The height of a panel in which cards with big digits leave no row for the line."""

WIDTHS = st.integers(50, 64) | st.integers(50, 200)
HEIGHTS = st.integers(13, 25) | st.integers(13, 60)
PAIRS = st.sampled_from(list(combinations(FIVE, 2)))


def sides(minority, servers=FIVE):
    majority = tuple(server for server in servers if server not in minority)
    return in_seating_order([minority, majority])


def moved(groups, size):
    everyone = tuple(sorted(server for group in groups for server in group))
    before = seating((everyone,), *size).cards
    after = seating(groups, *size).cards
    return {server for server in everyone if before[server] != after[server]}


def is_walled_off(seats, server):
    """Whether big cards touch each other between the top left corner and a card on the right."""
    top = min(seats.cards.values(), key=lambda card: card.y)
    card = seats.cards[server]
    return card.y == top.bottom and top.x < card.x <= top.right


@given(WIDTHS, HEIGHTS, PAIRS)
@example(50, 13, (1, 2))
@example(55, 15, (1, 3))
@example(54, 21, (3, 4))
def test_a_card_on_its_own_side_of_three_against_two_stays_where_it_is(width, height, minority):
    ring = seating((FIVE,), width, height).cards
    assume(height > FILLED_BY_BIG_CARDS or ring[1].size != WIDE_CARD)
    seats = seating(sides(minority), width, height)
    (line,) = seats.boundaries
    assert set(seats.cards.values()) == set(ring.values())
    assert moved(seats.groups, seats.size) == BOTTOM_SEATS ^ set(minority)
    assert {server for server in FIVE if seats.cards[server].y > line} == set(minority)
    assert LOG_ROWS_ABOVE <= line < height - LOG_ROWS_BELOW


def test_big_cards_that_leave_no_row_for_the_line_shrink_in_their_seats():
    ring = seating((FIVE,), 62, FILLED_BY_BIG_CARDS).cards
    divided = seating(sides((3, 4)), 62, FILLED_BY_BIG_CARDS).cards
    assert all(ring[server].contains_region(divided[server]) for server in FIVE)


@pytest.mark.parametrize(
    ("count", "minority", "trading"),
    [(5, (1,), set()), (5, (3,), {1, 3}), (3, (2,), {1, 2}), (7, (1, 2, 3), {3, 7})],
)
def test_other_partitions_move_only_the_cards_on_the_wrong_side(count, minority, trading):
    assert moved(sides(minority, range(1, count + 1)), (62, 25)) == trading


@given(st.integers(50, 61), HEIGHTS, st.sampled_from(FIVE))
def test_an_isolated_server_trades_seats_with_the_top_card(width, height, isolated):
    assert moved(sides((isolated,)), (width, height)) <= {1, isolated}


@pytest.mark.thorough
@settings(max_examples=40)
@given(WIDTHS, HEIGHTS, PAIRS | st.tuples(st.sampled_from(FIVE)))
@example(50, 20, (1,))
@example(50, 13, (1, 2))
@example(106, 21, (1,))
@example(106, 17, (1,))
@example(106, 16, (3, 4))
def test_each_side_has_its_label_its_client_and_all_wires(width, height, minority):
    seats = seating(sides(minority), width, height)
    wires = Wiring(seats)
    assert all(seats.labels)
    assert all(seats.size.region.contains_region(region) for region in seats.regions)
    assert not any(region.overlaps(other) for region, other in combinations(seats.regions, 2))
    assert all(wires.route(*link) for link in permutations(FIVE, 2))
    for group, client in zip(seats.groups, seats.clients, strict=True):
        for server in group:
            if not is_walled_off(seats, server):
                assert wires.client_routes(client, [server]).requests


def test_nine_servers_in_narrow_bands_have_wires_to_the_line():
    nine = range(1, 10)
    for groups in permutations(sides((1, 2, 3, 4), nine)):
        wires = Wiring(seating(groups, 54, 24))
        assert all(wires.route(*link) for link in permutations(nine, 2))


@pytest.mark.parametrize("leader", FIVE)
def test_the_proposed_partition_leaves_the_leaders_partner_in_its_seat(leader):
    view = cluster()
    view.servers[1].role = Role.FOLLOWER
    view.servers[leader].role = Role.LEADER
    _, minority = in_seating_order(PendingSplit.around_leader(view).groups)
    (partner,) = set(minority) - {leader}
    assert partner in BOTTOM_SEATS


def test_a_crashed_server_is_a_better_partner_than_one_at_the_bottom():
    view = cluster()
    kill(view.servers[2])
    assert PendingSplit.around_leader(view).command == "partition 1 2 | 3 4 5"


def test_the_preview_has_the_seats_of_the_partition():
    view = cluster()
    groups = (1, 2), (3, 4, 5)
    preview = picture(view, 50, 20, selection=ServerSelection(pending_split=PendingSplit(groups)))
    split(view, *groups)
    applied = picture(view, 50, 20)
    assert all(preview.index(f"S{server}") == applied.index(f"S{server}") for server in FIVE)


def test_a_narrow_legend_keeps_both_explanations():
    view = cluster()
    assert "heartbeat" not in picture(view, 50, 24)
    view.servers[2].role = Role.CANDIDATE
    text = picture(view, 50, 24)
    assert "election timer" in text
    assert "still needed" in text


@pytest.mark.parametrize("leader", [3, 4])
def test_a_request_is_whole_above_other_wires(leader):
    seats = seating(((1, 2, 5), (3, 4)), 50, 13)
    client = seats.clients[1]
    route = wiring(seats).client_routes(client, [leader]).requests[leader]
    state = ScreenState()
    canvas = blank_canvas(state, *seats.size)
    for x, y in route.cells:
        canvas.text(x, y, "┼", state.palette.dim)
    frame = ClusterPanel(state, id="cluster")._frame(seats)
    frame.clients = [ClientWires(client, [Wire(leader, is_reply=False, is_lost=False)])]
    draw_client_wires(canvas, frame)
    *line, head = (canvas.read(y, x, x + 1) for x, y in route.cells)
    assert set(line) <= set("═║╔╗╚╝")
    assert head == route.head
