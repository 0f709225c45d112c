"""What the sentence of each scene of the tour claims about its last picture."""

import re

import pytest

from tests.gallery.stage import settle
from tests.raftviz.presenter.stacked import with_entries_on_one_line
from tests.raftviz.presenter.test_tour import IDS, touring
from tests.raftviz.tui.harness import NARROW, show, text_of

PHONE = (55, 28)
LAPTOP = (120, 25)
ON_CARD = r"(?<!t\d )(?<!put )(?<!copy )(?<!│ )"
"""Matches before a value, unless that is in a log, a client's request or a message."""
NOT_IN_TABLE = "(?! *$)"
"""Excludes a command above or below the last column of the logs."""
CARDS_X1, CARDS_X2, CARDS_X4 = (f"{ON_CARD}x={value}{NOT_IN_TABLE}" for value in (1, 2, 4))
CARD_TERM = r"(?:x=\d +term |(?:follower|LEADER|CANDIDATE|○) t)"
"""Precedes a card's term: in full beside its value, or else short after its role or tally."""
COMMITTED_X2, PENDING_X2 = r"t4 x=2(?! *\])", r"\[ *t4 x=2 *\]"
PENDING_X3 = r"\[ *t6( x=3)? *\]"
LOG_WITH_X4 = r"S\d [ ★] +t1 .* t7"
WAITING_X3 = r"x=3 ?→ ?S1( |.*\n.*)waiting…"
"""Matches a client on one row or on two."""

CLAIMS = {
    "servers": {CARDS_X1: 1, "server": 5, "put x=1": 1, "copy": 0},
    "copies": {CARDS_X1: 5, "✓ OK": 1},
    "failure": {"crashed": 1, "server": 4, CARDS_X1: 5},
    "leader": {"LEADER": 1, "follower": 4, "crashed": 0},
    "heartbeats": {"[▼▲◄►] (heart)?beat|beat [◄►]": 4, " ▄{10,11} ▌": 4},
    "silence": {"crashed": 1, "LEADER|CANDIDATE|beat": 0, " ▄{10,11} ▌": 4},
    "timeouts": {"CANDIDATE": 1, "follower": 3, "LEADER": 0},
    "election": {"LEADER": 1, "follower": 3, "crashed": 1, "3 (of 5 )?votes": 1},
    "terms": {CARD_TERM + "2": 5, CARDS_X1: 5, "LEADER": 1, "follower": 4, "votes": 0},
    "one-vote": {"CANDIDATE": 2, "voted for S2": 1, "voted for S5": 1},
    "split-vote": {"2 votes ●●○": 2, "no leader": 1},
    "new-term": {"LEADER": 1, CARD_TERM + "4": 4, CARDS_X1: 5},
    "log": {PENDING_X2: 1, COMMITTED_X2: 0, "waiting…": 1, "1 of 5: (not |un)committed": 1},
    "commit": {PENDING_X2: 2, COMMITTED_X2: 1, "✓ OK": 1, "3 of 5: committed": 1, CARDS_X2: 1},
    "apply": {PENDING_X2: 0, COMMITTED_X2: 4, CARDS_X2: 4},
    "crash": {
        "crashed": 1,
        "no leader": 1,
        r"S3 +t1 x=1[ ·]*$": 1,
        COMMITTED_X2: 4,
        r"\[ *t1 x": 0,
    },
    "behind": {
        "CANDIDATE": 1,
        "× (no: log )?behind": 3,
        CARD_TERM + "5": 4,
        r"S3 ◇ +t1 x=1[ ·]*$": 1,
    },
    "up-to-date": {"LEADER": 1, COMMITTED_X2: 5, CARDS_X2: 5},
    "restart": {"crashed": 0, "follower": 4, COMMITTED_X2: 5},
    "partition": {"━ partition ━": 1, "minority 1 of 5": 1, "majority 4 of 5": 1, "LEADER": 1},
    "minority": {PENDING_X3: 1, WAITING_X3: 1, "1 of 5: (not |un)committed": 1},
    "majority": {"LEADER": 2, CARD_TERM + "7": 4, r"S\d +x=2|x=2 +term": 5},
    "two-leaders": {
        WAITING_X3: 1,
        r"x=4 ?→ ?S\d ✓ OK": 1,
        LOG_WITH_X4: 4,
        CARDS_X4: 4,
        LOG_WITH_X4 + ".*\n(.*\n){0,2}.*4 of 5: committed": 1,
        # Directly above it, the count would seem to be about x=4.
        "1 of 5: .*\n.*" + LOG_WITH_X4: 0,
    },
    "heal": {"partition": 0, PENDING_X3: 1, LOG_WITH_X4: 4},
    "repair": {PENDING_X3: 0, LOG_WITH_X4: 5, CARDS_X4: 5, "LEADER": 1},
}
"""For each scene, how often each pattern occurs in the picture."""


def picture_of(pilot):
    """Return the screen above the lesson's text."""
    panel = pilot.app.panels.lesson_panel
    rows = with_entries_on_one_line(text_of(pilot).splitlines(), pilot.app.panels.logs)
    return "\n".join(rows[: panel.region.y] if panel.display else rows)


def test_every_scene_has_a_claim():
    assert list(CLAIMS) == IDS


@pytest.mark.thorough
@pytest.mark.parametrize("size", [NARROW, PHONE, LAPTOP], ids=["terminal", "phone", "laptop"])
async def test_each_picture_shows_what_its_sentence_says(size):
    async with touring(IDS[0], size=size, picture_only=size != NARROW) as (pilot, _):
        for scene, claims in CLAIMS.items():
            picture = picture_of(pilot)
            found = {pattern: len(re.findall(pattern, picture, re.M)) for pattern in claims}
            assert found == claims, f"{scene}:\n{picture}"
            pilot.app.actions.press("next")
            await settle(pilot)
            while pilot.app.state.animation.gliding:
                await show(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize(("size", "picture_only"), [((120, 30), False), (PHONE, True)])
async def test_the_cluster_is_centred_and_fills_the_picture_until_there_are_logs(
    size, picture_only
):
    async with touring("copies", size=size, picture_only=picture_only) as (pilot, _):
        rows = picture_of(pilot).splitlines()
        cards = [row for row in rows if "▐" in row]
        left = min(row.index("▐") for row in cards)
        right = min(len(row) - 1 - row.rindex("▌") for row in cards)
        assert left == right <= 2
        assert rows.index(cards[-1]) >= 0.75 * len(rows)
