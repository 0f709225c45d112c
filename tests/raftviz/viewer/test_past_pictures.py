"""Each stop of the rewind shows what the live screen showed at the end of that instant."""

from itertools import pairwise

import pytest
from textual.geometry import Offset

from raft.core.events import Role
from raftviz.api.trust import Trusted
from raftviz.lab.launch.playback import RecordedLab
from raftviz.model.conditions.condition import Condition
from raftviz.model.events import CommandBegun, OperationInvoked
from raftviz.model.pace import INSTANT
from raftviz.picture.content.faces import faces_of
from raftviz.tui.widgets.timeline.panel import Timeline
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, show
from tests.raftviz.tui.seeded_runs import SEEDS, played, random_commands
from tests.support.cases import few

CLICKS = 12
SHORT_RUN_UP = 50


@pytest.fixture(autouse=True)
def short_chapters(monkeypatch):
    """Make instants span chapters, and seeks start from snapshots."""
    monkeypatch.setattr("raftviz.recording.chapters.CHAPTER_EVENTS", 150)
    monkeypatch.setattr("raftviz.recording.chapters.CHAPTER_SHARE", 0)
    monkeypatch.setattr("raftviz.viewer.time_travel.RUN_UP", SHORT_RUN_UP)
    monkeypatch.setattr("raftviz.viewer.chapter.STRIDE", 25)


def picture_of(moment):
    """Return the cards, the votes, the messages in flight, and those lost at this very time."""
    view = moment.view
    just_ended = [ended.flight for ended in view.journal.recent if ended.ended_at == view.time]
    return {
        "cards": faces_of(view, frozenset()),
        "votes": [(s.role, s.voted_for, set(s.election.granted)) for s in view.servers.values()],
        "messages": {flight: moment.traffic.look(flight, view) for flight in view.flights.values()},
        "losses": [
            ended.flight
            for ended in moment.traffic.ended
            if ended.dropped is not None and ended.flight in just_ended
        ],
    }


def live_pictures(events):
    """Return the picture before each command and each passage of time, by its last event."""
    live = Moment()
    pictures = {}
    for event, following in pairwise([*events, None]):
        live.fold([event])
        if (
            following is None
            or isinstance(following.what, CommandBegun)
            or following.virtual_time > live.view.time + INSTANT
        ):
            pictures[event.sequence] = picture_of(live)
    return pictures


def viewer_of(lab, events):
    state = ScreenState()
    travel = TimeTravel(state)
    travel.lab = lab
    state.live.fold(events)
    travel.add_events(events)
    return state, travel


async def check_every_stop(lab, events, live):
    state, travel = viewer_of(lab, events)
    for back, forward in (travel.earlier, travel.later), (travel.previous_mark, travel.next_mark):
        state.prompt.notice = ""
        stops = []
        await back()
        while not state.prompt.notice:
            assert picture_of(state.past) == live.get(travel.position)
            assert travel.position not in stops
            stops.append(travel.position)
            await back()
        assert len(stops) > 1
        for stop in reversed(stops):
            assert travel.position == stop
            assert picture_of(state.past) == live[stop]
            await forward()
        travel.leave()


async def check_clicks_on_timeline(lab, events, live, size):
    async with explorer(lab, size) as pilot:
        app = pilot.app
        app.state.fold(events, 0.0)
        app.travel.add_events(events)
        await app.travel.earlier()
        await show(pilot)
        timeline = app.query_one(Timeline)
        width, height = timeline.content_size
        stops = set()
        for click in range(CLICKS):
            timeline.clicked(Offset(click * width // CLICKS, click % height))
            await app.workers.wait_for_complete([w for w in app.workers if w.group == "travel"])
            assert picture_of(app.state.past) == live.get(app.travel.position)
            stops.add(app.travel.position)
        assert len(stops) > CLICKS // 2


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", few(SEEDS, 3))
async def test_each_stop_of_the_keys_and_each_click_shows_the_live_picture(seed):
    size = NARROW if seed % 2 else WIDE  # a timeline of one row, or of a row for each server
    commands = [*random_commands(seed), "thaw\nkill leader\nwait 700ms\nfreeze"]
    async with played(seed, commands) as (lab, events):
        live = live_pictures(events)
        await check_every_stop(lab, events, live)
        await check_clicks_on_timeline(lab, events, live, size)


@pytest.mark.thorough
async def test_each_stop_in_a_recording_shows_the_live_picture(tmp_path):
    path = tmp_path / "run.raftviz"
    async with played(1, random_commands(1), record=Trusted(path)) as (_, events):
        pass
    await check_every_stop(await RecordedLab.open(path), events, live_pictures(events))


AT_ONE_TIME = ["timeout 1", "kill 2", "kill 3", "freeze", "advance 1ms"]


async def test_each_change_in_frozen_time_is_a_stop_with_its_own_what_if():
    async with played(1, AT_ONE_TIME) as (lab, events):
        _, travel = viewer_of(lab, events)
        for command in ("kill 3", "kill 2", "timeout 1"):
            await travel.earlier()
            assert AT_ONE_TIME[await travel.command() - 1] == command


@pytest.mark.parametrize("stops_back", [1, 2, 3])
async def test_a_fork_continues_from_the_picture_of_its_stop(stops_back):
    async with played(1, AT_ONE_TIME) as (lab, events):
        state, travel = viewer_of(lab, events)
        for _ in range(stops_back):
            await travel.earlier()
        answer = await lab.command(f"fork event {travel.position}")
        assert answer.ok
        while state.live.view.sequence < answer.sequence:
            state.live.fold(await lab.next_events())
        for part in ("votes", "messages"):
            assert picture_of(state.live)[part] == picture_of(state.past)[part]


async def test_an_origin_is_shown_without_the_later_commands_of_its_time():
    async with played(1, AT_ONE_TIME) as (lab, events):
        state, travel = viewer_of(lab, events)
        timeout = next(event for event in events if isinstance(event.what, CommandBegun))
        await travel.seek_origin(timeout.sequence + 1)
        assert [flight.dst for flight in state.view.flights.values()] == [2, 3, 4, 5]


async def test_a_search_stops_within_an_instant_only_if_its_condition_held_no_longer():
    async with played(1, ["timeout 1", "advance 50ms"]) as (lab, events):
        state, travel = viewer_of(lab, events)
        await travel.until(Condition("leaders == 0"))
        assert state.view.servers[1].role is Role.CANDIDATE
        assert picture_of(state.past) == live_pictures(events).get(travel.position)
        await travel.until(Condition("s2.term > s3.term"))
        assert [state.view.servers[server].term for server in (2, 3)] == [1, 0]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", few(SEEDS, 3))
async def test_a_seek_from_a_saved_copy_shows_the_same_moment_with_a_longer_history(
    seed, monkeypatch
):
    # Only a copy within the run-up is used.
    monkeypatch.setattr("raftviz.viewer.time_travel.RUN_UP", 100)
    async with played(seed, random_commands(seed)) as (lab, events):
        state, travel = viewer_of(lab, [])
        state.fold(events, events[-1].monotonic_time, is_past=True)
        replayed, replay = viewer_of(lab, events)
        live = live_pictures(events)
        longer = 0
        for stop in list(live)[::7]:
            await travel.seek(stop)
            await replay.seek(stop)
            assert picture_of(state.past) == live[stop]
            assert state.past.caption.line == replayed.past.caption.line
            longer += state.past.first_event < replayed.past.first_event
        assert longer > len(live) // 20


async def test_a_saved_copy_has_no_losses_from_before_the_last_hop():
    commands = ["advance 600ms", "isolate leader", "advance 100ms", "put y 1"]
    async with played(1, commands) as (lab, events):
        state, travel = viewer_of(lab, [])
        state.fold(events, events[-1].monotonic_time)
        saved = state.saved.all[-1].moment
        await travel.seek(saved.view.sequence)
        assert state.past.first_event == saved.first_event
        assert saved.traffic.ended
        assert not state.past.traffic.ended


async def test_a_seek_repeats_no_command_that_the_first_snapshot_divides():
    commands = ["advance 600ms", "thaw\nput x 1\nwait 500ms\nfreeze"]
    async with played(1, commands) as (lab, events):
        put = next(event for event in events if isinstance(event.what, OperationInvoked))
        divided = events.index(put) + 1
        before = Moment()
        before.fold(events[:divided])
        state, travel = viewer_of(lab, [])
        state.fold([*before.view.as_events(), *events[divided:]], 0.0, is_past=True)
        for event in events[divided : divided + 2 * SHORT_RUN_UP]:
            await travel.seek(event.sequence)
            assert len(state.view.operations) == 1
