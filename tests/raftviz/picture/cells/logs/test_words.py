"""The word beside an entry's term: a configuration's label, and a no-op's."""

import pytest

from raft.core.events import EntriesAppended, EntriesTruncated, TimerKind
from raftviz.model.screen_parts import Staging
from raftviz.picture.cells.logs.plan import StepMemory
from raftviz.picture.content.configurations import EntryLabels
from raftviz.script.subject import parse_subject
from raftviz.viewer.screen import ScreenState
from tests.journeys.audience import audience_of
from tests.raftviz.picture.cells.logs.pictures import command_of, drawn, lines_of, members, state_of
from tests.raftviz.tui.scenes import noop, put
from tests.raftviz.tui.seeded_runs import played
from tests.raftviz.viewer.presenting import present
from tests.support.fake_lab import Stream

OLD, NEW = (1, 2, 3), (3, 4, 5)
LEARNERS = [members(1, OLD, learners=(4,)), members(1, OLD, learners=(4, 5))]
JOINT = members(1, NEW, outgoing=OLD)


def words(state):
    table, canvas = drawn(state, 120, 14)
    return [command_of(table, canvas, 1, column.log_index) for column in table.columns]


def test_a_change_of_one_server_says_what_it_did_each_time():
    learning, voting = members(1, OLD, learners=(4,)), members(1, (1, 2, 3, 4))
    log = [learning, voting, learning, members(1, OLD), voting]
    expected = ["learner S4", "promote S4", "demote S4", "remove S4", "add S4"]
    assert words(state_of([log] * 3)) == expected


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ([], ["learner S4", "learner S5"]),
        ([JOINT, members(1, NEW)], ["", "", "C_old,new", "C_new"]),
        ([members(1, NEW)], ["", "", "C_new"]),
    ],
)
def test_the_learners_entries_give_way_to_a_change_of_several_voters(change, expected):
    assert words(state_of([[*LEARNERS, *change]] * 3)) == expected


def test_a_learners_entry_keeps_its_label_as_the_subject():
    state = state_of([[*LEARNERS, JOINT]] * 3)
    present(state, subject=parse_subject("index 2"))
    assert words(state) == ["", "learner S5", "C_old,new"]


def test_the_learners_entries_give_way_to_a_later_subject():
    state = state_of([[*LEARNERS, put(1, "x", "1")]] * 3)
    assert words(state) == ["learner S4", "learner S5", "x=1"]
    present(state, subject=parse_subject("index 3"))
    assert words(state) == ["", "", "x=1"]


def test_the_learners_columns_shrink_even_within_a_step():
    state = state_of([LEARNERS] * 3)
    present(state, step=0)
    memory = StepMemory()
    before, _ = drawn(state, 60, 14, memory=memory)
    state.view.servers[1].log.entries.append(JOINT)
    after, _ = drawn(state, 60, 14, memory=memory)
    assert before.column(1).width == len("learner S4")
    assert after.column(1).width <= len("no-op")


def test_no_effect_is_claimed_if_the_previous_configuration_is_unknown():
    view = state_of([[]] * 3).view
    log = view.servers[1].log
    log.start_after(7, 1, prefix=None)
    log.entries = LEARNERS[1:]
    assert EntryLabels(view).of(8, LEARNERS[1]) == "config"


@pytest.mark.parametrize(
    "commands",
    [
        ["fork now with check-quorum"],
        ["members 6", "advance 200ms", *(f"remove {founder}" for founder in range(1, 6))],
    ],
    ids=["a fork", "the removal of all founders"],
)
async def test_the_first_configuration_keeps_its_label_after(commands):
    state = ScreenState()
    added = "timeout 1", "advance 100ms", "add 6", "advance 300ms"
    async with played(1, [*added, *commands, "advance 100ms"], pre_vote=True) as (_, events):
        state.fold(events, 0.0)
    entry = state.view.servers[6].log.entry(2)
    assert EntryLabels(state.view, subject={2}).of(2, entry) == "learner S6"


@pytest.mark.parametrize(
    "successor", [noop(2), members(2, OLD)], ids=["by a no-op", "by another configuration"]
)
def test_an_overwritten_configuration_keeps_its_label(successor):
    state = state_of([[LEARNERS[0], members(1, (1, 2, 3, 4))], [], []])
    state.view.servers[1].timer.kind = TimerKind.ELECTION  # or the view would ignore its events
    appended = EntriesAppended(2, (successor,))
    state.fold(Stream().events((1, EntriesTruncated(2)), (1, appended)), 0.0)
    assert "promote S4 overwritten" in "".join(lines_of(state, 100, 14))


@pytest.mark.parametrize(
    ("presentation", "word"),
    [({}, ""), ({"is_guided": True}, "no-op"), ({"staging": Staging.SCENES}, "no-op")],
)
def test_a_no_op_has_no_word_in_free_play(presentation, word):
    state = state_of([[noop(1), put(1, "x", "1")]] * 3)
    present(state, **presentation)
    assert words(state) == [word, "x=1"]


def test_a_no_op_has_its_word_while_the_caption_is_about_it():
    with audience_of((80, 24), seed=1, servers=3, rate=0.0) as audience:
        *_, win = (audience.next() for _ in ("election", "votes", "win"))
        assert "wins term" in win
        assert "no-op" not in "".join(lines_of(audience.state, 120, 14))
        assert "store no-op" in audience.next()
        assert "".join(lines_of(audience.state, 120, 14)).count("t1 no-op") == 3
