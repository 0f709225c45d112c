"""In random stories of commands and stops, old news never returns, and back retraces next."""

from itertools import pairwise
from random import Random
from typing import NamedTuple

import pytest

from raft.deterministic.loop import simulate
from raftviz.api.holds import NextStop
from raftviz.api.options import LabOptions
from raftviz.explain.instants import instants
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.viewer.caption import INSTANT
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel
from tests.support.cases import only

NEXT = str(NextStop())
ELECTION = [NEXT] * 5
SEEDS = range(1, 101)
ROUNDS = 5
MOST_PRESSES = 4
COMMANDS = (
    "put x {value}",
    "put x {value} once",
    "put x {value} @{server}",
    "get x",
    "get x @{server}",
    "get x via {server}",
    "kill leader",
    "kill {server}",
    "restart all",
    "pause {server}",
    "resume all",
    "isolate leader",
    "isolate {server}",
    "cut leader -> client",
    "cut client -> {server}",
    "heal",
    "heal",
    "timeout {server}",
    "advance 7ms",
)


def random_story(seed):
    """Yield an election, and then rounds of commands and presses of next."""
    random = Random(seed)
    yield from ELECTION
    for value in range(ROUNDS):
        for command in random.sample(COMMANDS, 2):
            yield command.format(value=value, server=random.randint(1, 3))
        yield from [NEXT] * random.randint(1, MOST_PRESSES)


class Picture(NamedTuple):
    time: float
    caption: str


class Viewer:
    """Follows a lab as the screen does in slow motion: one instant at a time."""

    def __init__(self, lab):
        self.lab = lab
        self.state = ScreenState()
        self.travel = TimeTravel(self.state)
        self.travel.lab = lab
        self.reported = []
        """The events that have become the caption, in that order."""
        self.stops = []
        """The pictures at which next has held time."""

    @property
    def picture(self):
        return Picture(round(self.state.view.time, 6), self.state.statement.text)

    async def follow(self, story):
        for command in story:
            answer = await self.lab.command(command)
            await self._fold_until(answer.sequence)
            if command == NEXT:
                self.stops.append(self.picture)

    async def _fold_until(self, sequence):
        live = self.state.live
        while live.view.sequence < sequence:
            for instant in instants(await self.lab.next_events()):
                before = live.caption.event
                live.fold(instant)
                if live.caption.event not in (0, before):
                    self.reported.append(live.caption.news.event)

    async def way_back(self):
        """Return the pictures from the first stop to the present, as back shows them."""
        pictures = []
        while not self.state.prompt.notice:
            pictures.append(self.picture)
            await self.travel.previous_stop(was_running=False)
        return pictures[::-1]


def watch(seed, story, *, goes_back=False):
    """Return a viewer that has followed a story, and its way back if it ``goes_back``."""

    async def main():
        options = LabOptions(servers=3, seed=seed, rate=0.0, simulation=2, in_process=True)
        lab = await EmbeddedLab().start(options)
        try:
            viewer = Viewer(lab)
            await viewer.follow(story)
            return viewer, await viewer.way_back() if goes_back else []
        finally:
            await lab.close()

    return simulate(main())


def assert_no_old_news(viewer):
    sequences = [event.sequence for event in viewer.reported]
    assert len(set(sequences)) == len(sequences), "an event has become the caption twice"
    for earlier, later in pairwise(viewer.reported):
        assert later.virtual_time >= earlier.virtual_time - INSTANT, later.what


@pytest.mark.parametrize("seed", only(SEEDS, 1, 11))
def test_old_news_never_returns(seed):
    viewer, _ = watch(seed, random_story(seed))
    assert_no_old_news(viewer)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", only(SEEDS, 1, 15))
def test_back_shows_each_stop_of_next_with_its_caption(seed):
    viewer, way_back = watch(seed, random_story(seed), goes_back=True)
    distinct = dict.fromkeys(way_back)  # a fault at a stop is a stop too, and may keep its caption
    assert [picture for picture in distinct if picture in viewer.stops] == viewer.stops


def test_a_wait_does_not_uncover_the_election():
    scene = "timeout 1", "advance 50ms", "cut 1 -> client", "put x 1", "advance 30ms"
    viewer, _ = watch(7, [*scene, "advance 20ms"])
    assert viewer.picture.caption.startswith("put x=1 waits")


def test_a_heal_does_not_bring_back_the_last_commit():
    scene = "timeout 1", "advance 45ms", "cut client -> 1", "get x @1"
    viewer, _ = watch(7, [*scene, "heal"])
    assert_no_old_news(viewer)
    assert "commits" not in viewer.picture.caption


def test_back_visits_a_wait_that_next_has_counted_from_its_press():
    scene = "timeout 1", "advance 200ms", "cut client -> 1", "get x @1", "advance 7ms"
    viewer, way_back = watch(7, [*scene, NEXT, "heal", NEXT], goes_back=True)
    wait, _ = viewer.stops
    assert wait.caption.startswith("get x waits")
    assert [picture for picture in way_back if "waits" in picture.caption] == [wait]


def test_a_link_does_not_list_how_it_has_let_time_pass():
    viewer, _ = watch(7, ["thaw\nwait until 200ms\nwait 1ms\nfreeze\nget x stale @1"])
    listed = "\n".join(line.text for line in viewer.state.live.history.notable)
    assert "get x" in listed
    assert "wait" not in listed
