"""During a change of voters, cards name their configuration, and the logs show who counts (§6)."""

import re

import pytest

from raft.core.events import ConfigurationChanged
from raftviz.model.server_view import ServerView
from raftviz.model.tally import C_NEW, C_OLD, C_OLD_NEW, count
from raftviz.model.view import ClusterView
from raftviz.picture.cells.cards.notes import configuration_forms
from raftviz.picture.cells.logs.majority_lines import majority_blocks
from raftviz.picture.content.faces import CardStatus, faces_of
from raftviz.picture.content.majorities import Majorities, membership_texts
from raftviz.style.palette import Palette
from raftviz.style.theme import THEMES
from tests.journeys.audience import audience_of

SMALL, PHONE = (80, 24), (55, 22)
LEARNERS = "timeout 1", "advance 60ms", "add 4 as learner", "advance 100ms"
LEARNERS += "add 5 as learner", "advance 100ms"


def cluster(size):
    return audience_of(size, seed=1, servers=3, rate=0.0)


def give(audience, *commands):
    """Send commands to the lab, which is quicker than typing, and then look at the screen."""
    recorder = audience.recorder
    answered = recorder.loop.create_task(recorder.explorer.actions.lab.command("\n".join(commands)))
    recorder.wait_until(answered.done)
    answer = answered.result()
    assert answer.ok, answer.text
    audience.wait_until(lambda: audience.state.view.sequence >= answer.sequence)
    audience.look_after(0.5)


def group(audience, name):
    """Return the servers in a group's line with their marks, and its verdict."""
    line = re.search(
        rf"{name} +((?:S?\d✓? +)+)(?:\d of \d: )?((?:no )?majority)", audience.picture.text
    )
    assert line is not None, audience.picture.text
    return " ".join(line[1].replace("S", "").split()), line[2]


def past_decisions(view):
    """Return what a view knows beyond the servers' present state. Equality ignores it."""
    return [
        (
            server.last_commit,
            server.election.winning_tally,
            server.configuration_name,
            server.configuration in view.committed_configurations,
        )
        for server in view.servers.values()
    ]


def assert_a_late_viewer_knows_as_much(view):
    late = ClusterView()
    for event in view.as_events():
        late.apply(event)
    assert past_decisions(late) == past_decisions(view)
    assert [face.status for face in faces_of(late, ())] == [
        face.status for face in faces_of(view, ())
    ]


def configurations(audience):
    faces = faces_of(audience.state.view, ())
    return [configuration_forms(face)[0] or None for face in faces]


@pytest.mark.parametrize(
    "size",
    [SMALL, *(pytest.param(each, marks=pytest.mark.thorough) for each in ((90, 13), (120, 30)))],
)
def test_each_phase_of_figure_11_shows_who_counts(size):
    with cluster(size) as audience:
        give(audience, *LEARNERS)
        assert configurations(audience) == [None] * 5, "a learner changes no voter"

        give(audience, "kill 4 5", "members 3 4 5 by force", "advance 20ms")
        assert configurations(audience) == [C_OLD_NEW, C_OLD_NEW, C_OLD_NEW, C_OLD, C_OLD]
        assert group(audience, C_OLD) == ("1✓ 2✓ 3✓", "majority")
        assert group(audience, C_NEW) == ("3✓ 4 5", "no majority")
        assert membership_texts(audience.state) == [
            "C_old is S1, S2 and S3. C_new is S3, S4 and S5. "
            "S4 and S5 use C_old. S1, S2 and S3 use C_old,new.",
            "S1 counts copies of C_old,new. In C_old, it counts S1, S2 and S3: a majority. "
            "In C_new, it counts S3: no majority.",
        ]

        give(audience, "restart 4", "step until s1.commit == 4")
        assert "S1 committed C_old,new" in audience.picture.text
        assert group(audience, C_NEW) == ("3✓ 4✓ 5", "majority")
        assert configurations(audience) == [
            "C_new excludes S1",
            C_OLD_NEW,
            C_OLD_NEW,
            C_OLD_NEW,
            C_OLD,
        ]

        give(audience, "deliver 1 -> 3", "deliver 3 -> 1")
        assert group(audience, C_NEW) == ("3✓ 4 5", "no majority")
        assert audience.picture.shows("S1 (is )?not in C_new: not counted")

        give(audience, "step until s1.commit == 5")
        assert "S1 committed C_new" in audience.picture.text
        assert group(audience, C_NEW) == ("3✓ 4✓ 5", "majority")
        assert faces_of(audience.state.view, ())[0].status is CardStatus.STEPPED_DOWN
        assert audience.picture.shows("stepped down: S1 not in C_new|C_new, so it stepped down")
        assert_a_late_viewer_knows_as_much(audience.state.view)

        give(audience, "timeout 3", "advance 50ms", "remove 1", "remove 2", "advance 100ms")
        assert configurations(audience) == [None] * 3, "the change is over"
        assert not audience.picture.shows("C_new =|counts copies|committed C_new")


@pytest.mark.thorough
@pytest.mark.parametrize("size", [SMALL, PHONE])
def test_an_election_shows_the_missing_majority_and_then_the_win(size):
    with cluster(size) as audience:
        give(audience, *LEARNERS, "partition 2 3 | 1 4 5", "members 1 2 3 4 5 by force")
        give(audience, "advance 20ms", "timeout 4", "advance 20ms")
        assert "S4 counts votes" in audience.picture.text
        if size == SMALL:
            assert "higher term 2 deposed S1" in audience.picture.text
        assert group(audience, "old") == ("1✓ 2 3", "no majority")
        assert group(audience, "new") == ("1✓ 2 3 4✓ 5✓", "majority")

        give(audience, "heal", "kill 3", "timeout 4", "step until leader == 4")
        assert "S4 won" in audience.picture.text
        assert_a_late_viewer_knows_as_much(audience.state.view)
        assert group(audience, "old") == ("1✓ 2✓ 3", "majority")


@pytest.mark.parametrize("voters", [3, 5, 9, 25])
def test_the_groups_fit_every_width_of_the_logs_and_keep_their_verdicts(voters):
    old, new = (1, 2, 3), tuple(range(3, voters + 3))
    tally = count({1, 3}, ConfigurationChanged(4, voters=new, outgoing=old, learners=()))
    majorities = Majorities(ServerView(1), "S1 counts copies", "of index 4", tally)
    for width in range(29, 80):
        best, *_ = majority_blocks(majorities, Palette.of(THEMES[0]), width)
        _, of_old, of_new = ("".join(text for text, _ in line) for line in best)
        assert max(len(of_old), len(of_new)) <= width
        assert of_old.endswith("majority")
        assert "no majority" not in of_old
        assert of_new.endswith(("no majority", "too few"))
