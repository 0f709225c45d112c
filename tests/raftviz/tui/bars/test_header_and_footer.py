"""The header says how the cluster is, and the footer what can be done about it."""

import math

import pytest

from raftviz.model.events import LinkChanged, ServerExited, Verdict
from raftviz.model.faults import RuleBroken
from raftviz.picture.content.header import pace_text
from raftviz.script.example import Example
from raftviz.tui.bars.footer import KeysLine
from raftviz.tui.bars.header import Header
from raftviz.tui.bars.status import Status
from raftviz.viewer.keys import Button
from tests.raftviz.tui.bars.drawing import drawn, state_of, words
from tests.raftviz.tui.scenes import clock, frozen, partition, replication
from tests.raftviz.viewer import presenting

VIOLATION = Verdict("Election Safety", "§5.2", "two leaders")
CRASH = ServerExited(5, 85, "killed", True, status=-9)
CUT = LinkChanged(1, 2, True, 0.01)


def test_the_header_explains_itself():
    state = state_of(replication())
    state.lab.name = "a1b2c3"
    expected = "raftviz term 3 ★ leader S2 5 of 5 up ✓ safe 12.34 s ► 20× slower"
    assert words(drawn(Header, state, 80)) == expected
    assert words(drawn(Status, state, 80)) == ""


def test_the_header_names_both_leaders_with_their_terms():
    state = state_of(partition())
    assert "two leaders: ★ S1 term 3 ★ S4 term 4" in words(drawn(Header, state, 110))
    assert words(drawn(Header, state, 60)).count("★") == 2


@pytest.mark.parametrize("width", [40, 60, 80, 120, 200])
def test_warnings_and_the_rate_outlast_everything_else(width):
    state = state_of(frozen(), RuleBroken(2, "vote-twice"), VIOLATION)
    text = words(drawn(Header, state, width))
    assert "BROKEN" in text
    assert ("× Election Safety" if width >= 80 else "×") in text
    assert text.endswith("frozen")


def test_a_lesson_shows_its_title_and_hides_which_rule_is_broken():
    state = state_of(replication(), RuleBroken(2, "vote-twice"))
    assert "vote-twice in S2" in words(drawn(Header, state, 160))
    presenting.present(state)
    text = words(drawn(Header, state, 160, guide_title="Figure 8: a commit"))
    assert "Figure 8" in text
    assert "vote-twice" not in text + state.caption.line.text


def test_a_rate_is_put_into_words():
    texts = ["10× slower", "real time", "2× faster", "full speed"]
    assert list(map(pace_text, (0.1, 1, 2, math.inf))) == texts


@pytest.mark.parametrize(
    ("scene", "events", "first"),
    [
        (replication, (), "k kill"),
        (replication, (ServerExited(2, 82, "killed", True, status=-9),), "r restart"),
        (replication, (LinkChanged(1, 2, True, 0.01),), "h heal"),
        (replication, (clock(0),), "N back y why k kill S2 Space run"),
    ],
)
def test_the_footer_starts_with_the_keys_for_the_situation(scene, events, first):
    state = state_of(scene(), *events)
    state.selection.chosen = 2
    assert words(drawn(KeysLine, state, 80)).startswith(f"n next {first}")


@pytest.mark.parametrize("width", [40, 90, 160])
def test_the_footer_leads_to_lessons_and_help(width):
    present, past, watching = (state_of(replication()) for _ in range(3))
    past.past, watching.lab.watching = past.live, True
    texts = [words(drawn(KeysLine, state, width)) for state in (present, past, watching)]
    keys = [Button("next", "n", "next")]
    texts.append(words(drawn(KeysLine, present, width, guide_keys=lambda: keys)))
    assert all("L lessons ? help" in text for text in texts[:-1])
    assert "^P more ? help" in texts[-1], "in a lesson, the palette leads to the others"
    assert [text.split()[1] for text in texts] == ["next", "next", "back", "next"]


@pytest.mark.parametrize(
    ("events", "chosen", "keys"),
    [
        ((), None, "k kill S2 % partition Space freeze"),
        ((), 4, "k kill S4 % partition Space freeze"),
        ((CRASH,), None, "r restart S5 Space freeze"),
        ((CRASH,), 5, "r restart S5 Space freeze"),
        ((CRASH, CUT), None, "r restart S5 h heal Space freeze"),
        ((CRASH, CUT), 4, "h heal w write ^U undo Space freeze"),
    ],
)
def test_a_narrow_footer_names_targets_and_offers_to_freeze(events, chosen, keys):
    state = state_of(replication(), *events)
    state.selection.chosen = chosen
    assert words(drawn(KeysLine, state, 80)).startswith(f"n next {keys}")
    for width in range(60, 130):
        assert "Space freeze" in words(drawn(KeysLine, state, width))


def test_the_footer_leaves_the_faults_to_the_invitation():
    state = state_of(replication(), CRASH)
    state.invitation.is_shown = True
    expected = "n next Space freeze - slower + faster ^U undo & menu ? help q quit"
    assert words(drawn(KeysLine, state, 80)) == expected


@pytest.mark.parametrize("events", [(), (CRASH,), (CRASH, CUT)])
def test_the_footer_can_slow_down_running_time(events):
    state = state_of(replication(), *events)
    for width in range(80, 250):
        assert words(drawn(KeysLine, state, width)).count("- slower") == 1


def test_the_footer_calls_a_target_by_its_label():
    state = state_of(replication())
    presenting.present(state, example=Example(labels=((2, "(b)"),)))
    assert "k kill (b)" in words(drawn(KeysLine, state, 80))


@pytest.mark.parametrize("holds_time", [False, True])
def test_a_lessons_keys_make_way_for_space_only_if_it_works(holds_time):
    state = state_of(replication())
    state.prompt.lesson_holds_time = lambda: holds_time
    keys = [Button("next", "n", "next")] * 9
    footer = words(drawn(KeysLine, state, 80, guide_keys=lambda: keys))
    assert ("Space freeze" in footer) is not holds_time
