"""The automatic rate leaves time to read each stop: two seconds at first, and later less."""

from itertools import pairwise

import pytest

from raft.core.events import EntriesAppended, EntriesTruncated, Role, RoleChanged, VoteCast
from raftviz.explain.reading import FULL_READING
from raftviz.model.events import MessageDelivered, MessageSent, ServerExited
from raftviz.model.pace import BEAT, HOP, Guidance
from raftviz.model.text.messages import MessageKind, kind_of
from tests.raftviz.model.test_pace import ELECTED, timed, won

FAILOVER = "kill leader; wait leader; wait 100ms; restart all; wait settled; wait 100ms"
FOUR_ELECTIONS = "; ".join(f"wait 50ms; timeout {server}; wait 50ms" for server in (1, 2, 3, 1))
FIFTH_FAILOVER_SECONDS = {1: 7.16, 2: 6.12, 3: 6.64, 5: 6.0}
"""By seed, the real seconds from the fifth crash to the win, measured on the release 6cd2897f."""


def times_of(run, is_wanted):
    return [real for real, event in run if is_wanted(event.what)]


def is_candidacy(what):
    return isinstance(what, RoleChanged) and what.role is Role.CANDIDATE


def seconds_per_candidacy(run):
    """Return the real seconds from each candidacy to the arrival of its requests."""
    votes = times_of(run, lambda what: isinstance(what, VoteCast))
    candidacies = times_of(run, is_candidacy)
    return [min(vote for vote in votes if vote > start) - start for start in candidacies]


@pytest.mark.parametrize(
    ("guidance", "seconds"),
    [
        (Guidance.NONE, [FULL_READING, FULL_READING, HOP, HOP]),
        (Guidance.INVITATION, [FULL_READING] * 4),
        (Guidance.WALKTHROUGH, [HOP] * 4),
    ],
)
def test_a_stop_gets_its_full_time_twice_or_while_the_invitation_is_shown(guidance, seconds):
    run = timed(FOUR_ELECTIONS, guidance=guidance, is_watched=True, servers=3)
    assert seconds_per_candidacy(run) == pytest.approx(seconds)


def test_a_lesson_keeps_the_pace_of_its_messages():
    run = timed(f"teach A B; {FOUR_ELECTIONS}", is_watched=True, servers=3)
    assert seconds_per_candidacy(run) == pytest.approx([HOP] * 4)


@pytest.mark.parametrize(
    ("guidance", "seconds"), [(Guidance.NONE, FULL_READING), (Guidance.WALKTHROUGH, HOP / 10)]
)
def test_only_a_full_reading_all_but_halts_time_if_news_is_a_millisecond_away(guidance, seconds):
    script = "wait 1ms; timeout 1; wait 9ms; kill 3; wait 50ms"
    run = timed(script, guidance=guidance, is_watched=True, servers=3)
    (crashed,) = times_of(run, lambda what: isinstance(what, ServerExited))
    *_, voted = times_of(run, lambda what: isinstance(what, VoteCast))
    assert voted - crashed == pytest.approx(seconds)


def test_a_stop_at_which_time_was_frozen_is_not_read_again():
    run = timed("wait 1ms; timeout 1; freeze; thaw; wait 50ms", is_watched=True, servers=3)
    (candidacy,), (win,) = times_of(run, is_candidacy), times_of(run, won)
    assert win - candidacy == pytest.approx(HOP + FULL_READING)


def test_a_heartbeat_in_flight_does_not_delay_a_failover():
    def seconds_to_candidacy(crash):
        run = timed(f"{ELECTED}; wait until {crash}ms; kill 1; wait leader", is_watched=True)
        *_, crashed = times_of(run, lambda what: isinstance(what, ServerExited))
        return next(real for real in times_of(run, is_candidacy) if real > crashed) - crashed

    just_sent, nearly_arrived = map(seconds_to_candidacy, (201, 209))
    assert nearly_arrived < just_sent


def test_a_step_down_and_a_deletion_of_one_instant_are_read_in_turn():
    stranded = "isolate 1; freeze; put x 1 @1; thaw; wait 20ms; timeout 2; wait 15ms"
    script = f"{ELECTED}; {stranded}; heal 2 -> 1; wait 100ms"
    run = timed(script, is_watched=True, servers=3)
    (deleted,) = times_of(run, lambda what: isinstance(what, EntriesTruncated))
    assert deleted in times_of(run, lambda what: isinstance(what, RoleChanged))
    following = next(real for real, event in run if real > deleted and event.source == 2)
    assert following - deleted >= 2 * FULL_READING - 1e-6


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", FIFTH_FAILOVER_SECONDS)
def test_the_fifth_failover_takes_at_most_a_tenth_longer_than_without_reading_time(seed):
    run = timed("; ".join([ELECTED, *[FAILOVER] * 5]), is_watched=True, seed=seed)
    *_, crashed = times_of(run, lambda what: isinstance(what, ServerExited))
    *_, elected = times_of(run, won)
    assert 0 < elected - crashed <= 1.1 * FIFTH_FAILOVER_SECONDS[seed]


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_on_unequal_links_a_first_round_arrives_one_message_at_a_time(seed):
    script = "wait 1ms; timeout 1; wait 100ms; put x 1; wait 50ms"
    run = timed(
        script, guidance=Guidance.INVITATION, is_watched=True, seed=seed, delay_spread=0.003
    )
    sent = {
        event.what.message_id: event.what for _, event in run if isinstance(event.what, MessageSent)
    }
    votes = {
        number
        for number, sending in sent.items()
        if kind_of(sending.message) in (MessageKind.REQUEST_VOTE, MessageKind.VOTE_GRANTED)
    }
    arrivals = times_of(
        run, lambda what: isinstance(what, MessageDelivered) and what.message_id in votes
    )
    copies = times_of(run, lambda what: isinstance(what, EntriesAppended) and what.first_index == 2)
    assert (len(arrivals), len(copies)) == (8, 5)
    for times in arrivals, copies:
        assert min(later - earlier for earlier, later in pairwise(times)) >= BEAT - 1e-6
