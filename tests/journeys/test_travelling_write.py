"""In free play, the picture alone tells a write: the entry travels, and the leader counts acks."""

import re
from itertools import groupby

import pytest

from raftviz.picture.cells.wires.traffic import traffic_of
from raftviz.tui.widgets.cluster import ClusterPanel
from tests.journeys.audience import LONGEST_WAIT, audience_of
from tests.support.cases import only

SMALL, SHORT, LARGE = (80, 24), (90, 13), (120, 30)
SPREAD = 0.003
GLIMPSE = 0.1
"""The seconds between two pictures. The shortest gap between two acks lasts longer."""
ACKS = r"\d acks? [●○]+"
ROUTINE = r"beat|✓ ok|AppendEntries"


def chips_of(audience):
    """Return the ids of the messages that the cluster's picture draws or counts."""
    panel = audience.recorder.explorer.screen.query_one(ClusterPanel)
    traffic = traffic_of(panel._frame(panel.seats))
    return {shown.flight.message_id for shown in (*traffic.chips, *traffic.counted)}


def cluster_of(audience):
    """Return the text of the cluster's picture, without the logs and the caption."""
    region = audience.recorder.explorer.panels.arrangement.regions["cluster"]
    rows = audience.picture.text.splitlines()[region.y : region.bottom]
    return "\n".join(row[region.x : region.right] for row in rows)


def elect(audience, *then):
    """Make S1 the leader in frozen time, and run further commands."""
    audience.wait_until(lambda: audience.state.view.servers)
    audience.skip(":timeout 1", ":advance 100ms", *then)
    audience.press("Esc")  # a key ends the animation of the last step


def watch_write(audience):
    """Return the pictures of a write up to its commit. No chip may appear in mid-wire."""
    audience.press(":put x 1", ":rate auto")
    view = audience.state.view
    pictures = []
    omitted = set()
    deadline = audience.now + LONGEST_WAIT
    while not any(server.commit_index > 1 for server in view.servers.values() if server.id != 1):
        assert audience.now < deadline
        if not pictures or "●●●" not in pictures[-1]:
            audience.look_after(0)
            pictures.append(cluster_of(audience))
        shown = chips_of(audience)
        assert not shown & omitted
        omitted |= view.flights.keys() - shown
        audience.pass_time(GLIMPSE)
    return pictures, omitted


# Between them, the waits put a heartbeat before, beside and behind the write.
CASES = [(size, wait) for size in (SMALL, SHORT, LARGE) for wait in range(0, 50, 5)]


@pytest.mark.parametrize("case", only(CASES, (SMALL, 20), (SHORT, 5), (LARGE, 30)), ids=str)
def test_a_write_travels_alone_and_its_third_ack_commits_it(case):
    size, wait = case
    with audience_of(size, seed=7, rate=0.0, delay_spread=SPREAD) as audience:
        elect(audience, f":advance {wait + 1}ms")
        pictures, omitted = watch_write(audience)
        audience.look_after(GLIMPSE)
        assert not re.search(ACKS, cluster_of(audience))
    assert pictures[0].count("[t1 x=1]") == 4
    assert any("✓ ack" in picture for picture in pictures)
    counts = [count for count, _ in groupby(re.search(ACKS, text)[0] for text in pictures)]
    assert counts == ["1 ack ●○○", "2 acks ●●○", "3 acks ●●●"]
    *pending, committed = pictures
    assert not any(re.search(ROUTINE, picture) for picture in pending)
    assert omitted or case not in {(SMALL, 20), (SHORT, 5), (LARGE, 30)}
    if size != SHORT:
        assert all("x=1 pending" in picture for picture in pending)
        assert "x=1 committed" in committed


def test_each_of_two_leaders_counts_its_own_write_and_the_heal_says_why_one_is_lost():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        elect(audience, ":partition 1 2", ":put x 1 @1", ":timeout 3", ":advance 45ms")
        audience.press(":put y 2 @3")
        audience.wait_for("x=1 pending", "2 acks ●●○", "y=2 pending", "1 ack ●○○")
        audience.press(":rate auto")
        audience.wait_for("y=2 committed", "3 acks ●●●", "x=1 pending", "2 acks ●●○")
        audience.wait_until(lambda: audience.state.view.servers[4].commit_index == 3)
        audience.wait_until(lambda: (1, 2) in links_in_use(audience))
        assert "heartbeat" in cluster_of(audience)
        audience.press("h")
        audience.wait_for("uncommitted x=1 (lost|overwritten)")


def links_in_use(audience):
    return {(flight.src, flight.dst) for flight in audience.state.view.flights.values()}


def test_a_muted_heartbeat_is_shown_once_the_user_holds_it():
    with audience_of(SMALL, seed=7, rate=0.0) as audience:
        elect(audience, ":advance 21ms", ":put x 1")
        assert "beat" not in cluster_of(audience)
        audience.press(":hold sent 1 -> 2")
        audience.wait_for("■ .*beat")


def test_a_command_stays_text_on_the_wire_and_on_the_card():
    with audience_of(LARGE, seed=7, rate=0.0) as audience:
        elect(audience, ":put [b] ►", ":advance 4ms")
        assert "[t1 [b]=►]" in cluster_of(audience)
        assert "[b]=► pending" in cluster_of(audience)
