"""Next and back lead through the stops of the present, of the past and of a recording."""

import pytest

from raftviz.api.trust import Trusted
from tests.journeys.audience import audience_of, audience_of_recording

SMALL = 80, 24
ELECTION = ["S4 starts an election", "4 servers grant S4 their votes", "S4 wins term 1"]
NO_OP = ["5 servers store no-op", "S4 commits index 1"]


def headlines(captions):
    return [caption.partition(":")[0] for caption in captions]


def presses(audience, key, count):
    return [audience.skip_to_stop(key) for _ in range(count)]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("forward", "back"), [("n", "N"), ("PgDn", "PgUp")])
def test_back_revisits_each_stop_and_next_leads_into_the_present(forward, back):
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        stops = presses(audience, forward, 5)
        assert headlines(stops) == ELECTION + NO_OP
        assert all(": " in caption for caption in stops), "a stop has the whole caption"
        assert presses(audience, back, 4) == stops[3::-1]
        assert audience.next(back).startswith("There is no leader")
        audience.next(back)
        assert audience.picture.shows("nothing earlier is recorded")
        left_at = audience.now
        assert [audience.next(forward) for _ in stops] == stops
        assert audience.state.past is None
        moving = {
            picture.text for picture in audience.since(left_at) if "◄ replay" in picture.header
        }
        assert len(moving) > 2 * len(stops), "the messages move between two stops"


@pytest.mark.thorough
def test_a_second_press_in_the_past_arrives_at_once():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        stops = presses(audience, "n", 3)
        presses(audience, "N", 2)
        audience.press("n", "n")
        assert audience.picture.caption == stops[1]


@pytest.mark.thorough
def test_back_holds_a_running_cluster():
    with audience_of(SMALL, seed=7) as audience:
        audience.wait_for("S4 wins term 1")
        audience.pause(0.4)
        assert audience.next("N").startswith("S4 wins term 1: ")
        assert audience.state.live.view.clock.rate == 0


@pytest.mark.thorough
def test_a_recording_plays_from_its_start_to_its_end(tmp_path):
    path = tmp_path / "run.raftviz"
    with audience_of(SMALL, seed=7, record=Trusted(path), rate=0.0) as audience:
        stops = presses(audience, "n", 5)
    with audience_of_recording(SMALL, path) as audience:
        audience.wait_for("n next", "N back")
        assert audience.next().startswith("There is no leader")
        assert presses(audience, "n", 5) == stops
        assert audience.picture.shows("the recording ends here")


@pytest.mark.thorough
def test_a_stalled_clusters_stops_name_the_cause():
    with audience_of(SMALL, seed=7, servers=3, rate=0.0) as audience:
        audience.press(":kill 1 2")
        stops = presses(audience, "n", 6)
        assert stops[0].startswith("S3 starts an election")
        assert all("S1 and S2 are down" in caption for caption in stops[3:])
        assert "stalled" in audience.picture.header
        assert audience.picture.shows("y why .*N back .*r restart")
        assert "S1 and S2 are down" in audience.next("N")


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("command", "outcome"),
    [
        ("transfer 1", "×"),
        ("transfer 2", "→ S2 leads"),
        ("remove 2", "→ S2 has left"),
        ("stop 4", "✓"),
    ],
)
def test_a_change_is_pending_until_a_stop_shows_its_outcome(command, outcome):
    most_presses = 8
    with audience_of(SMALL, seed=7, rate=0.0, simulation=2) as audience:
        presses(audience, "n", 6)
        audience.press(":isolate 1", f":{command}")
        assert audience.picture.shows(f"{command}  … pending")
        for _ in range(most_presses):
            audience.next()
            if audience.picture.shows(f"{command}  [✓×→]"):
                break
        assert audience.picture.shows(f"{command}  {outcome}")
        ended_at = audience.state.view.time
        audience.next()
        audience.next("N")
        assert audience.state.view.time == pytest.approx(ended_at)


@pytest.mark.thorough
def test_a_request_that_fails_at_a_later_stop_shows_its_reason():
    with audience_of(SMALL, seed=7, servers=3, rate=0.0) as audience:
        audience.press(":timeout 1", ":advance 100ms", ":kill 2 3", ":get x @1")
        assert audience.picture.shows("get x @1  … pending")
        [read] = audience.state.view.operations
        while read.outcome is None:
            audience.next()
            [read] = audience.state.view.operations
        assert f"get x @1  × {read.detail[:20]}" in audience.picture.text


@pytest.mark.thorough
def test_a_stop_says_why_a_candidate_with_enough_votes_loses():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        audience.next()
        audience.press(":advance 5ms", ":timeout 1", ":timeout 1")
        _, loss = presses(audience, "n", 2)
        assert loss == "S4 abandons its election: a higher term arrived before its winning votes."


@pytest.mark.thorough
def test_stops_tell_of_the_leaders_snapshot_and_why_a_read_is_safe():
    with audience_of(SMALL, seed=7, rate=0.0, snapshot_entries=2) as audience:
        presses(audience, "n", 6)
        audience.press(":put x 1")
        assert "S4 committed index 2 and took a snapshot" in headlines(presses(audience, "n", 3))
        audience.press(":get x")
        assert audience.next().startswith("get x returned 1: a majority first confirmed")


@pytest.mark.thorough
@pytest.mark.parametrize("width", [80, 100])
def test_the_footer_offers_back_and_why_at_a_stop(width):
    with audience_of((width, 24), seed=7, rate=0.0) as audience:
        for key in ("n", "n", ":kill 1"):
            audience.next(key)
            assert audience.picture.shows("N back .*y why")


@pytest.mark.thorough
@pytest.mark.parametrize("time_command", [":freeze", ":thaw"])
def test_an_undo_keeps_the_diagrams_past(time_command):
    with audience_of((120, 60), seed=7, rate=0.0) as audience:
        presses(audience, "n", 6)
        before = [sent.message for sent in audience.state.view.journal.messages]
        audience.press(time_command, "k", ":undo")
        audience.wait_for("undid")
        audience.press("o")
        audience.wait_for("──►")
        after = [sent.message for sent in audience.state.view.journal.messages]
        assert after[: len(before)] == before


def test_while_time_runs_only_a_familiar_stop_omits_its_reason():
    with audience_of(SMALL, seed=7) as audience:
        audience.wait_for("sends heartbeats")
        for index in 2, 3, 4:
            audience.press("w", "Enter")
            audience.wait_for(f"S4 commits index {index}")
        seen = {picture.caption for picture in audience.pictures}
        headlines = {caption for caption in seen if caption and ":" not in caption}
        assert headlines == {
            "S4 appends x=3 at index 4.",
            "5 servers store x=3.",
            "S4 commits index 4.",
        }
        assert not any(caption.startswith(tuple(NO_OP)) for caption in seen)
        assert audience.state.statement.reason, "a screen reader gets the whole sentence"
        audience.press("Space")
        assert audience.picture.shows("S4 commits index 4: a majority")
        audience.press("Space", "k")
        assert audience.picture.caption.startswith("S4 crashed: it was the leader")


@pytest.mark.thorough
def test_a_rival_does_not_interrupt_a_headline():
    with audience_of(SMALL, seed=3) as audience:
        audience.wait_for("sends heartbeats")
        audience.pause(7.4)
        audience.press("w", "Enter")
        audience.wait_for("commits index 2")
        audience.pause(8)
        killed = audience.now
        audience.press("k")
        audience.wait_for("leads, and reaches 4 of 5")
        assert any(picture.text.count("◇") > 1 for picture in audience.since(killed))
        for beat in ("starts an election", "grant", "wins term"):
            audience.reads(beat, after=killed, seconds=1.0)


def test_the_step_key_freezes_a_running_cluster_and_steps():
    with audience_of(SMALL, seed=7) as audience:
        audience.pause(0.4)
        audience.press(".")
        audience.wait_for("frozen", "S4's election timer fired")


@pytest.mark.thorough
def test_next_returns_to_a_present_that_runs_on():
    with audience_of(SMALL, seed=7) as audience:
        audience.wait_for("sends heartbeats")
        audience.pause(10)
        audience.press(",")
        presses(audience, "n", 2)
        assert audience.state.past is None


@pytest.mark.thorough
def test_back_revisits_the_stops_under_load():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        presses(audience, "n", 6)
        audience.press(":load 20/s")
        times = []
        for key in ("n", "n", "n", "N", "N"):
            audience.next(key)
            times.append(audience.state.shown.view.time)
        assert times[3:] == pytest.approx([times[1], times[0]])


@pytest.mark.thorough
def test_a_cluster_is_not_at_rest_while_a_client_waits():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        presses(audience, "n", 6)
        audience.press(":get x")
        audience.next()
        assert audience.state.view.operations[-1].outcome is not None
