"""The screen is also true while the messages of one broadcast arrive one at a time."""

import pytest

from raftviz.api.options import LabOptions
from tests.support.cases import slow, thorough
from tests.truth.audit import audit
from tests.truth.runs import ELECTED, NEXT, SETTINGS, STAGED, seeded

SPREAD = 0.003
AT_REST = f"{ELECTED}; wait settled && size(messages) == 0; freeze"


def presses(count):
    return "; ".join([NEXT] * count)


def last_stops(script, count, seed=1):
    findings = audit(f"{AT_REST}; {script}; {presses(count)}", seed=seed, delay_spread=SPREAD)
    assert findings.examples == {}
    return [caption.text for caption, _ in findings.stops[-count:]]


def test_the_stops_of_an_election():
    assert last_stops("kill 1; timeout 2", 3) == [
        "S3, S4 and S5 grant S2 their votes: "
        "they had no other vote in term 2, and S2's log is up-to-date.",
        "S2 has 2 of 5 votes: it needs a majority to win.",
        "S2 wins term 2: it needed only 3 of 5 votes, a majority.",
    ]


def test_the_stops_of_a_write():
    assert last_stops("put y 2", 3) == [
        "5 servers store y=2: their logs match the leader's up to index 3.",
        "S1 learns that S3 stores index 3: it knows of 2 of 5 copies.",
        "S1 commits index 3: a majority stores it, and it is from the current term.",
    ]


def test_a_step_down_is_the_caption_of_its_broadcast():
    """The former leader's link is not the slowest, so routine news follows it."""
    for seed in range(5):
        script = "isolate 1; timeout 2; advance 150ms; run until size(messages) == 0; heal"
        (caption,) = last_stops(script, 1, seed=seed)
        assert caption.startswith("S1 steps down")


def test_a_split_vote_is_one_stop():
    split, next_election = last_stops("kill 1; timeout 2 3", 2, seed=2)
    assert split.startswith("Split vote in term 2")
    assert "starts an election" in next_election


@pytest.mark.parametrize("seed", [1, *map(thorough, (2, 3)), *map(slow, range(4, 51))])
def test_no_claim_is_false_at_the_stops_of_a_story(seed):
    story = (
        f"put y 2; {presses(4)}; kill 1; {presses(8)}; restart all; {presses(2)}; "
        f"isolate leader?; put y 3 &; {presses(10)}; put y 4 &; {presses(4)}; heal; {presses(5)}"
    )
    assert audit(f"{AT_REST}; {story}", seed=seed, delay_spread=SPREAD).examples == {}


@pytest.mark.parametrize("seed", [thorough(3), *map(slow, range(4, 51))])
def test_no_claim_is_false_under_every_fault(seed):
    assert seeded(seed, delay_spread=SPREAD).examples == {}


@pytest.mark.parametrize("name", map(slow, STAGED))
def test_no_claim_is_false_in_a_staged_run(name):
    """A run may miss its point on these links, so its commands may be refused."""
    script = "; ".join(f"{command.rstrip('?')}?" for command in STAGED[name].split("; "))
    settings = SETTINGS.get(name, {})
    spread = 0.3 * settings.get("delay", LabOptions().delay)
    assert audit(f"{ELECTED}; {script}", servers=3, delay_spread=spread, **settings).examples == {}
