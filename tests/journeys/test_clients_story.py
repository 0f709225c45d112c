"""Next alone tells the story of a client (§8), and why shows the rule at each stop."""

import pytest

from tests.journeys.audience import audience_of

SMALL = 80, 24
ELECTED = ":timeout 1", ":advance 100ms"


def three_servers(**settings):
    return audience_of(SMALL, seed=7, servers=3, rate=0.0, **settings)


def stops_until_answered(audience):
    stops = [audience.picture.caption]
    while any(operation.outcome is None for operation in audience.state.view.operations):
        stops.append(audience.skip_to_stop())
    return stops


def headlines(captions):
    return [caption.partition(":")[0] for caption in captions]


def why(audience):
    audience.press("y")
    text = audience.picture.text
    audience.press("y")
    return text


def test_a_lost_reply_its_retry_and_the_duplicate_are_stops():
    with three_servers() as audience:
        audience.skip(*ELECTED, ":put x 1 once", ":advance 100ms", ":cut 1 -> client")
        audience.press(":put x 2 once")
        audience.skip_to_stop()
        assert audience.skip_to_stop().startswith(
            "S1's reply to the client is lost: put x=2 took effect"
        )
        audience.press(":heal")
        _, *stops = stops_until_answered(audience)
        assert headlines(stops)[-3:] == [
            "The client retries put x=2 at S1",
            "S2 and S3 store x=2",
            "S1 skips a duplicate of put x=2",
        ]
        assert len(stops) <= 4, "the search for the leader has no stops"
        assert "serial = 2" in why(audience)


def test_a_redirect_has_a_caption_and_a_rule_but_costs_no_press():
    with three_servers() as audience:
        audience.skip(*ELECTED, ":put x 1 via 2")
        assert "leader = S1  ►  ask S1" in why(audience)
        assert headlines(stops_until_answered(audience)) == [
            "S2 redirects the client to S1",
            "S2 and S3 store x=1",
            "S1 commits index 2",
        ]


@pytest.mark.thorough
def test_a_new_request_ends_the_caption_of_the_old_one():
    with three_servers() as audience:
        audience.skip(*ELECTED, ":delay client 30ms", ":put x 1 @2")
        assert stops_until_answered(audience)[-1].startswith("put x=1 failed")
        audience.press(":put x 1")
        assert "failed" not in audience.picture.caption


@pytest.mark.thorough
def test_a_write_that_waits_out_an_election_has_only_the_elections_stops():
    with three_servers() as audience:
        audience.skip(*ELECTED, ":kill 1", ":put x 1")
        stops = stops_until_answered(audience)
        assert len([stop for stop in stops if "the client" in stop.lower()]) <= 1


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("check_quorum", "reason", "rule"),
    [
        (True, "S1 relied on its lease", "answered at once"),
        (False, "check-quorum", "A lease needs"),
    ],
)
def test_a_lease_read_says_whether_there_was_a_lease(check_quorum, reason, rule):
    with three_servers(check_quorum=check_quorum) as audience:
        audience.skip(*ELECTED, ":get x lease")
        assert reason in stops_until_answered(audience)[-1]
        assert rule in why(audience)
