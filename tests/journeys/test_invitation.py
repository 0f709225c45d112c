"""A newcomer follows only the invitation's line, with time running."""

import re
from itertools import groupby
from statistics import median

import pytest

from raftviz.explain.reading import FULL_READING
from raftviz.model.events import Outcome
from raftviz.viewer.invitation import ABOUT_TERMS, ABOUT_VOTES, WATCH_CATCH_UP, offer_of
from tests.journeys.audience import FRAME, audience_of
from tests.journeys.guided_story import (
    ACTION,
    LARGE,
    MEDIAN_SECONDS,
    SMALL,
    GuidedStory,
    first_start,
    line_of,
)
from tests.support.cases import only

BRISK = 0.5
"""A rate at which the whole story takes seconds."""
STORY = ["Write", "Send", "Kill", "Restart", "Partition", "Apply"]
STORY += ["Write", "Send", "Write", "Send", "Heal"]


def wait_for_offer(audience):
    """Wait until the line offers an action or has ended, and return its match of ``ACTION``."""
    state = audience.state
    audience.wait_until(lambda: offer_of(state).key or state.invitation.has_ended)
    return None if state.invitation.has_ended else ACTION.search(line_of(audience))


def follow(audience, *, until=None):
    """Press what the line says, up to its end or to the verb ``until``. Return the verbs."""
    verbs = []
    while (action := wait_for_offer(audience)) and action[2] != until:
        key, verb = action.groups()
        verbs.append(verb)
        assert len(verbs) <= 2 * len(STORY), verbs
        audience.press(key)
    return verbs


def newcomer(size=SMALL, seed=3, **settings):
    return audience_of(size, seed, is_first_start=True, **{"rate": BRISK, **settings})


def check_end(audience):
    _, lost, survivor = audience.state.view.operations
    assert (lost.value, lost.overwritten) == (b"2", True)
    assert (survivor.value, survivor.outcome) == (b"3", Outcome.OK)
    assert "The end. x=3 had a majority; x=2 is lost." in line_of(audience)
    assert re.search("L +Tour and lessons +Esc free play", line_of(audience))
    assert any(each.shows(r"safe: only S\d can commit. +w ") for each in audience.pictures)
    assert "invitation = false" in audience.recorder.explorer.appearance._store.text()
    audience.press("k")
    assert "tour" not in audience.picture.text


SWEEP = [(size, seed) for seed in range(1, 21) for size in (SMALL, LARGE)]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("case", only(SWEEP, (SMALL, 3), (LARGE, 7)), ids=str)
def test_the_line_leads_to_one_write_that_survives_and_one_that_is_overwritten(case):
    with first_start(*case) as audience:
        story = GuidedStory(audience).follow()
        assert story.verbs == STORY
        faults = {check: found for check, found in story.faults.items() if found}
        assert not faults, f"{faults}\n{audience.transcript}"
        check_end(audience)


@pytest.mark.thorough
def test_the_story_has_the_same_end_in_a_short_terminal():
    with newcomer((90, 13), seed=4) as audience:
        assert follow(audience) == STORY
        check_end(audience)


@pytest.mark.slow
def test_the_story_takes_about_two_minutes():
    def seconds_with(seed):
        with first_start(SMALL, seed) as audience:
            return GuidedStory(audience).follow().seconds

    assert median(map(seconds_with, range(1, 10))) <= MEDIAN_SECONDS


@pytest.mark.thorough
def test_the_story_has_the_same_end_if_the_minoritys_client_has_given_up():
    with newcomer(rate=2) as audience:
        follow(audience, until="Apply")
        audience.press("Enter")
        wait_for_offer(audience)
        audience.press("w", "Enter")
        operations = audience.state.view.operations
        audience.wait_until(lambda: operations[-1].outcome is Outcome.UNKNOWN)
        assert follow(audience) == ["Write", "Send", "Heal"]
        assert "The end. x=3 had a majority; x=2 is lost." in line_of(audience)


@pytest.mark.thorough
def test_the_line_offers_nothing_during_an_election_and_follows_an_undo():
    with newcomer(rate=0.05) as audience:
        follow(audience, until="Kill")
        audience.press("k")
        while audience.state.view.leader is None:
            assert re.search("timer|compete|one vote each", line_of(audience))
            assert not ACTION.search(line_of(audience))
            audience.look_after(0.5)
        audience.press("Ctrl-U")
        audience.wait_for("5 of 5 up", "Time is frozen|Kill the leader")
        assert follow(audience, until="Restart")[-1] == "Kill"


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("keys", "verbs"),
    [
        (["k"], ["Restart", "Write", "Send", *STORY[4:]]),
        (["%", "Enter"], [*STORY[6:], "Kill", "Restart"]),
        ([":cut 1 2"], ["Heal", *STORY]),
        (["Space"], ["Write", "Send", "Let", *STORY[2:]]),
    ],
)
def test_the_line_follows_a_user_who_begins_elsewhere(keys, verbs):
    with newcomer() as audience:
        wait_for_offer(audience)
        audience.press(*keys)
        assert follow(audience) == verbs


@pytest.mark.thorough
def test_the_line_never_lets_its_key_hit_another_selected_server():
    with newcomer() as audience:
        follow(audience, until="Kill")
        leader = audience.state.view.leader
        audience.press(str(leader % 5 + 1))
        assert follow(audience, until="Restart") == ["Deselect", "Kill"]
        assert f"Restart S{leader}" in line_of(audience)


@pytest.mark.thorough
@pytest.mark.parametrize("settings", [{"servers": 1}, {"servers": 2}, {"check_quorum": True}])
def test_the_story_ends_early_if_there_cannot_be_two_leaders(settings):
    with newcomer(**settings) as audience:
        assert follow(audience) == STORY[:4]


def test_the_first_election_has_an_introduction_a_cause_and_one_count():
    opening = "Five servers share one log, in slow motion."
    with audience_of(SMALL, seed=3, is_first_start=True) as audience:
        audience.wait_for(f"{opening} Bars are election timers.", "There is no leader")
        audience.wait_for(ABOUT_VOTES, "S4 starts an election")
        audience.wait_for("grant S4 their votes", "1 vote", r"\+4 (on the way|coming)", "for S4")
        assert "A term is a round of voting: one vote each. S4 needs 3 of 5 votes." in line_of(
            audience
        )
        audience.wait_for("S4 wins term 1: it needed only 3 of 5 votes, a majority.")
        assert ABOUT_TERMS in line_of(audience)
        assert not audience.picture.shows("voted")
        for step in "S4 starts an election", "grant S4 their votes":
            seconds = sum(each.seconds for each in audience.pictures if each.shows(step))
            assert seconds == pytest.approx(FULL_READING, abs=2 * FRAME)
        audience.wait_for("S4 logged an empty entry. t1 means term 1. +w +Write a value")
        audience.press("w", "Enter")
        audience.wait_for("S4 commits index 2")
        assert WATCH_CATCH_UP in line_of(audience)


@pytest.mark.thorough
def test_the_line_says_why_two_candidates_are_rivals():
    with newcomer(rate=0.0) as audience:
        audience.wait_until(lambda: audience.state.view.servers)
        audience.press(":timeout 1 2", ":rate auto")
        audience.wait_for("S1 and S2 compete, but a server votes once per term.")


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("servers", "rate", "sentence"),
    [(1, 0.01, "One server keeps a log, in slow motion."), (3, 1, "Three servers share one log.")],
)
def test_the_introduction_counts_the_servers_and_knows_the_rate(servers, rate, sentence):
    with newcomer(servers=servers, rate=rate) as audience:
        audience.wait_for(sentence)


@pytest.mark.thorough
def test_the_line_explains_two_leaders_as_soon_as_the_second_has_won():
    with newcomer() as audience:
        follow(audience, until="Partition")
        old = audience.state.view.leader
        audience.press(":rate auto", "%", "Enter")
        audience.wait_until(lambda: audience.state.view.leader not in (old, None))
        assert f"S{old} still leads an older term" in line_of(audience)


@pytest.mark.thorough
def test_the_line_credits_a_leader_with_no_entry_of_an_earlier_term():
    with newcomer(textbook=True) as audience:
        wait_for_offer(audience)
        audience.press(":get x")
        audience.wait_for("logged an empty entry")
        audience.press("k")
        follow(audience, until="Write")
        assert "leads, so writes go to it" in line_of(audience)


@pytest.mark.thorough
def test_the_line_leaves_once_its_promises_may_be_false():
    with newcomer() as audience:
        follow(audience, until="Kill")
        assert "it cannot be lost" in line_of(audience)
        audience.press(":break vote-twice in 1")
        assert not audience.picture.shows("cannot be lost|L tour")


@pytest.mark.thorough
def test_between_two_leaders_the_key_kills_the_selected_server_as_without_the_line():
    with newcomer() as audience:
        follow(audience, until="Kill")
        leader = audience.state.view.servers[audience.state.view.leader]
        audience.press("Space", "k", "r", "k")
        assert audience.state.invitation.is_shown
        assert not leader.process.alive


def test_the_line_never_repeats_an_offer_that_was_just_taken(monkeypatch):
    drawn = []

    def record(state):
        offer = offer_of(state)
        if offer.key:
            drawn.append(offer.label)
        return offer

    monkeypatch.setattr("raftviz.tui.widgets.invitation.offer_of", record)
    # On a busy host, a frame may be drawn after any event.
    monkeypatch.setattr("raftviz.tui.appearance.offer_of", record)
    monkeypatch.setattr("raftviz.tui.explorer.BATCH_SIZE", 1)
    monkeypatch.setattr("raftviz.tui.explorer.BATCHES_PER_TICK", 1000)
    with newcomer() as audience:
        audience.use_full_frame_rate()
        follow(audience)
    assert [label.split()[0] for label, _ in groupby(drawn)] == STORY
