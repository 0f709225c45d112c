"""Each side of a partition is counted by its own configuration."""

from raft.core.events import Role
from raftviz.tui.scene.sides import groups_of, sides_of
from tests.raftviz.tui.scene.clusters import CUT, cluster, kill, members, split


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
    assert labels(view) == ["majority 2 of 3", "majority 3 of 5"]


def test_a_joint_configuration_needs_both_majorities():
    view = cluster()
    split(view, (1, 2), (3, 4, 5))
    for server in view.servers.values():
        server.configuration = members(range(1, 6), outgoing=(1, 2, 3))
    assert labels(view) == [
        "no majority 2 of 3 old, 2 of 5 new",
        "no majority 1 of 3 old, 3 of 5 new",
    ]


def test_servers_that_cannot_vote_are_not_counted():
    view = cluster(7)
    split(view, (1, 2, 3, 4, 5), (6, 7))
    for server in view.servers.values():
        server.configuration = members(range(1, 7), learners=(7,))
    kill(view.servers[2])
    view.servers[3].paused = view.servers[4].forgotten = True
    assert labels(view) == ["minority 2 of 6 (3 down)", "minority 1 of 6 (1 non-voting)"]


def test_half_is_no_majority():
    view = cluster(4)
    split(view, (1, 3), (2, 4))
    assert labels(view) == ["no majority 2 of 4"] * 2
