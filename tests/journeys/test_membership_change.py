"""The key for next walks through Figure 11, and the panel Why explains each stop by §6."""

import pytest

from tests.journeys.audience import audience_of

SMALL = 80, 24
ELECTED = ":timeout 1", ":advance 100ms"
LEARNERS = ":add 4 as learner", ":advance 100ms", ":add 5 as learner", ":advance 100ms"


def three_servers(size=SMALL):
    return audience_of(size, seed=7, servers=3, rate=0.0, simulation=2)


def why_cites_section_6(audience):
    audience.press("y")
    is_cited = audience.picture.shows("§6")
    audience.press("Esc")
    return is_cited


def test_next_walks_through_figure_11_and_back():
    with three_servers() as audience:
        audience.skip(*ELECTED, *LEARNERS, ":members 3 4 5 by force")
        stops = [audience.picture.caption]
        for _ in range(4):
            assert why_cites_section_6(audience), stops[-1]
            stops.append(audience.skip_to_stop())
        assert why_cites_section_6(audience)
        assert stops == [
            "S1 appends C_old,new: old voters S1 S2 S3, new voters S3 S4 S5.",
            "5 servers store C_old,new: they use it at once, before it is committed.",
            "S1 commits C_old,new: 3 of 3 old and 2 of 3 new store it; it appends C_new.",
            "S3, S4 and S5 store C_new: they use it at once, before it is committed.",
            "S1 commits C_new and steps down: 2 of 3 store it, not counting S1.",
        ]
        assert [audience.skip_to_stop("N") for _ in range(4)] == stops[3::-1]


@pytest.mark.thorough
def test_a_leader_that_removes_itself_is_explained_although_its_card_is_gone():
    with three_servers() as audience:
        audience.skip(*ELECTED, ":remove 1 by force")
        assert audience.skip_to_stop().startswith("S1 appends C_new")
        audience.skip_to_stop()
        removal = "S1 is removed: it committed C_new without counting itself, and stepped down."
        assert audience.skip_to_stop() == removal
        assert why_cites_section_6(audience)
        assert not any("crashed" in line.text for line in audience.state.shown.history.everything)


@pytest.mark.thorough
def test_the_events_panel_has_room_to_say_that_a_leader_did_not_count_itself():
    with three_servers((120, 30)) as audience:
        audience.skip(*ELECTED, ":remove 1 by force")
        for _ in range(3):
            audience.skip_to_stop()
        assert "S1 commits C_new without itself" in audience.picture.text


@pytest.mark.thorough
def test_why_explains_a_candidate_with_one_of_its_two_majorities():
    with three_servers() as audience:
        audience.skip(*ELECTED, *LEARNERS, ":promote 4 5", ":advance 10ms")
        audience.press(":kill 1 2", ":timeout 3")
        assert audience.skip_to_stop() == "S3 has not won: it has 1 of 3 old and 3 of 5 new votes."
        assert why_cites_section_6(audience)
