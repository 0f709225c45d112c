"""With time running at the automatic rate, each win shows its count, and no caption flashes."""

import re
from itertools import groupby, pairwise
from typing import NamedTuple

import pytest

from raftviz.explain.reading import FULL_READING
from raftviz.explain.stops import is_at_rest
from raftviz.viewer.caption import OUTCOME_SECONDS
from tests.journeys.audience import FRAME, LONGEST_WAIT, TICK, audience_of
from tests.support.cases import only

SMALL, LARGE = (80, 24), (120, 30)
SECOND = 0.999
"""A second, less the rounding errors of the clock."""
STORY = [
    (["k"], True),
    (["r"], False),
    (["%", "Enter"], True),
    (["h"], False),
]
"""The keys of each action, and whether an election follows."""
AFTERMATH = 7
"""The seconds that the viewer watches after a win or a repair."""


class Sight(NamedTuple):
    """What the screen shows from a time on."""

    time: float
    caption: str
    has_count: bool
    follows_key: bool


class Viewer:
    """Watches every frame, and notes from the cluster's state who has won each term."""

    def __init__(self, audience):
        self.audience = audience
        self.sights = []
        self.winners = {}
        self._drawn = None

    def _note(self, time, *, follows_key=False):
        picture = self.audience.picture
        self.sights.append(Sight(time, picture.caption, has_count_on_card(picture), follows_key))

    def _pass_frame(self):
        """Read the screen only if the caption may differ, or a winner's card, to save time."""
        self.audience.recorder.advance(TICK)
        state = self.audience.state
        view = state.view
        if view.leader:
            self.winners[view.servers[view.leader].term] = view.leader
        content = (
            state.statement,
            state.has_passing_caption,
            state.caption.winners and view.sequence,
        )
        if content != self._drawn:
            self._drawn = content
            self.audience.look_after(0)
            self._note(self.audience.now)

    def watch(self, *, awaits_win):
        wins = len(self.winners)
        deadline = self.audience.now + LONGEST_WAIT
        while awaits_win and len(self.winners) == wins:
            assert self.audience.now < deadline, self.audience.transcript
            self._pass_frame()
        for _ in range(round(AFTERMATH / TICK)):
            self._pass_frame()

    def follow_story(self):
        self.watch(awaits_win=True)
        for keys, causes_election in STORY:
            self.audience.press(*keys)
            self._note(self.audience.now - FRAME, follows_key=True)
            self.watch(awaits_win=causes_election)

    def flashes(self):
        """Return the captions that were replaced within a second, other than by a key."""
        firsts = [next(run) for _, run in groupby(self.sights, lambda sight: sight.caption)]
        return [
            sight
            for sight, following in pairwise(firsts)
            if sight.caption and not following.follows_key and following.time - sight.time < SECOND
        ]

    def seconds_with_count(self, term, winner):
        """Return for how long a card and the caption together gave the count of a win."""
        reason = rf"S{winner} wins term {term}: it (got|needed only) 3 of 5 votes, a majority"
        return sum(
            following.time - sight.time
            for sight, following in pairwise(self.sights)
            if sight.has_count and re.match(reason, sight.caption)
        )


def has_count_on_card(picture):
    rows = (row for row in picture.text.splitlines() if "wins term" not in row)
    return any(re.search("3 of 5 votes ?▌", row) for row in rows)


def check_story(size, seed):
    with audience_of(size, seed) as audience:
        viewer = Viewer(audience)
        viewer.follow_story()
    assert len(viewer.winners) >= 3
    for term, winner in viewer.winners.items():
        assert viewer.seconds_with_count(term, winner) >= 2 * SECOND, audience.transcript
    assert viewer.flashes() == [], audience.transcript
    assert "no-op" not in audience.transcript
    assert not any(seen.shows("Enter shows all") for seen in audience.pictures)


CASES = [(size, seed) for seed in range(1, 21) for size in (SMALL, LARGE)]


@pytest.mark.parametrize("case", only(CASES, (SMALL, 3), (LARGE, 7)), ids=str)
def test_each_win_shows_its_count_and_no_caption_flashes(case):
    check_story(*case)


def test_a_denied_vote_is_seen_on_the_voter_and_in_the_caption():
    with audience_of(SMALL, seed=3, rate=0.0, servers=3) as audience:
        audience.wait_until(lambda: audience.state.view.servers)
        audience.skip(":timeout 1", ":advance 45ms", ":isolate 3", ":put x 1", ":advance 25ms")
        audience.skip(":kill 1", ":heal", ":timeout 3", ":rate auto")
        audience.wait_for("denied S3", "S2 denies S3 its vote")


def seconds_of_candidacy(audience, server):
    """Force an election, and return the real seconds until the first vote for its candidate."""
    view = audience.state.view
    audience.press(f":timeout {server}")
    started = audience.now - FRAME
    term = view.servers[server].term
    audience.recorder.wait_until(lambda: view.servers[server % 3 + 1].term == term)
    seconds = audience.now - started
    audience.wait_until(lambda: view.leader == server and is_at_rest(view))
    return seconds


@pytest.mark.thorough
def test_a_familiar_stop_keeps_its_time_until_the_invitation_leaves_even_after_an_undo():
    with audience_of(SMALL, seed=3, servers=3, is_first_start=True) as audience:
        audience.wait_for("Write a value")
        first = audience.state.view.leader
        guided = [seconds_of_candidacy(audience, server) for server in (first % 3 + 1, first)]
        audience.press("k", "Ctrl-U")
        audience.wait_for("Time is frozen|Write a value")
        audience.press(":rate auto")
        guided.append(seconds_of_candidacy(audience, first % 3 + 1))
        audience.recorder.explorer.appearance.dismiss_invitation()
        audience.look_after(FRAME)
        assert min(guided) >= FULL_READING - TICK
        assert seconds_of_candidacy(audience, first) < FULL_READING - FRAME


@pytest.mark.thorough
def test_an_overwritten_write_is_told_and_then_leaves():
    with audience_of(SMALL, seed=3) as audience:
        audience.wait_for("wins term 1")
        audience.press("%", "Enter", "w", "Enter")
        audience.wait_for(r"wins term [2-9]")
        audience.press("h")
        audience.wait_for("x=1 was overwritten")
        assert audience.picture.shows(r"x=1 (overwritten|lost)")
        audience.pause(OUTCOME_SECONDS - 1)
        assert audience.picture.shows("x=1 was overwritten")
        audience.pause(2)
        assert not audience.picture.shows("overwritten|lost")
