"""Each side of a partition is counted by its own configuration."""

from itertools import combinations

import pytest

from raft.core.events import Role
from raft.core.messages import Entry, EntryKind
from raftviz.model.groups import groups_of
from raftviz.picture.cells.seats import seating
from raftviz.picture.content.sides import sides_of
from tests.raftviz.picture.clusters import CUT, cluster, kill, members, split


def labels(view):
    return [side.labels[0] for side in sides_of(view)]


def test_a_link_that_works_in_one_direction_connects():
    view = cluster(2)
    view.links[1, 2] = CUT
    assert groups_of(view) == ((1, 2),)
    view.links[2, 1] = CUT
    assert groups_of(view) == ((1,), (2,))


def test_both_sides_have_a_majority_after_an_unsafe_change_of_members():
    view = cluster()
    split(view, (1, 2), (3, 4, 5))
    for server in (1, 2, 4, 5):
        view.servers[server].configuration = members((1, 2, 3), learners=(4, 5))
    view.servers[3].role, view.servers[3].configuration = Role.LEADER, members(range(1, 6))
    assert labels(view) == ["majority 3 of 5", "majority 2 of 3"]


def test_a_joint_configuration_needs_both_majorities():
    view = cluster()
    split(view, (1, 2), (3, 4, 5))
    for server in view.servers.values():
        server.configuration = members(range(1, 6), outgoing=(1, 2, 3))
    assert labels(view) == [
        "no majority 1 of 3 old, 3 of 5 new",
        "no majority 2 of 3 old, 2 of 5 new",
    ]
    assert [side.labels[1] for side in sides_of(view)] == ["no C_old majority", "no C_new majority"]


def test_a_side_names_its_configuration_during_a_change_of_voters():
    view = cluster()
    split(view, (1, 2), (3, 4, 5))
    for server in 1, 2:
        view.servers[server].configuration = members((1, 2, 3))
    view.servers[3].configuration = members(range(1, 6), outgoing=(1, 2, 3), index=2)
    assert "C_old: majority 2 of 3" in labels(view)


def test_servers_that_cannot_vote_are_not_counted():
    view = cluster(7)
    split(view, (1, 2, 3, 4, 5), (6, 7))
    for server in view.servers.values():
        server.configuration = members(range(1, 7), learners=(7,))
    kill(view.servers[2])
    view.servers[3].process.paused = view.servers[4].forgotten = True
    assert labels(view) == [
        "minority 2 of 6 (1 down, 1 paused, 1 lost state)",
        "minority 1 of 6 (1 non-voting)",
    ]


def test_half_is_no_majority():
    view = cluster(4)
    split(view, (1, 3), (2, 4))
    assert labels(view) == ["no majority 2 of 4"] * 2


def star():
    """The leader is isolated, and the others have links only to S2."""
    view = cluster()
    split(view, (1,), (2, 3, 4, 5))
    for link in combinations((3, 4, 5), 2):
        view.links[link] = CUT  # one direction is enough to lose a vote
    return view


@pytest.mark.parametrize(
    ("ahead", "label", "is_majority"),
    [
        ((3,), "majority 4 of 5 (partly cut)", True),
        ((3, 4), "partly cut: none can lead", False),
    ],
)
def test_a_partly_cut_side_is_a_majority_only_if_a_server_can_win(ahead, label, is_majority):
    view = star()
    for server in ahead:
        view.servers[server].log.entries = [Entry(term=1, kind=EntryKind.NOOP, data=b"")]
    _, side = sides_of(view)
    assert (side.labels[0], side.is_majority) == (label, is_majority)


def test_servers_that_only_a_crashed_server_connects_are_no_majority():
    view = star()
    kill(view.servers[2])
    assert labels(view) == ["minority 1 of 5", "partly cut: none can lead"]


@pytest.mark.parametrize("size", [(55, 13), (54, 16), (77, 25)])
@pytest.mark.parametrize("groups", [((1,), (2, 3, 4, 5)), ((1, 2, 5), (3, 4))])
def test_a_partition_leaves_the_cards_on_their_half_of_the_ring(groups, size):
    cards = seating(groups, *size).cards
    assert cards[5].x < cards[2].x
    assert cards[4].x < cards[3].x
    assert cards[5].y == cards[2].y < cards[4].y == cards[3].y


def test_the_preview_of_a_partition_ignores_the_cuts_that_it_repairs():
    sides = sides_of(star(), ((1, 2), (3, 4, 5)))
    assert [side.labels[0] for side in sides] == ["majority 3 of 5", "minority 2 of 5"]
