"""The past on the screen: step by step, by marks, by conditions, and back to the present."""

import asyncio
from itertools import groupby, pairwise

import pytest

from raft.core.events import Role, RoleChanged, RoleReason
from raft.deterministic.loop import simulate
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.commands.language import CommandText, parse
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.launch.playback import RecordedLab
from raftviz.model.conditions.condition import Condition
from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, ServerExited
from raftviz.model.presentation import MarkKind
from raftviz.picture.cells.clients import Wire
from raftviz.recording.chapters import CHAPTER_EVENTS
from raftviz.tui.explorer import Explorer
from raftviz.viewer.chapter import RUN_UP, STRIDE
from raftviz.viewer.messages import LINGER
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import RUN_UP_IN_SET_UP, RUN_UP_OF_REPLAY, TimeTravel
from tests.raftviz.picture.cells.test_clients import wires
from tests.raftviz.tui import scenes
from tests.raftviz.tui.harness import NARROW, WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.seeded_runs import played
from tests.support.fake_lab import FakeLab, Stream, cluster

FRAME_SECONDS = 1 / 60


async def press(pilot, *keys):
    for key in keys:
        await pilot.press(key)
        if ways := [worker for worker in pilot.app.workers if worker.group == "travel"]:
            await pilot.app.workers.wait_for_complete(ways)
        await show(pilot)


@pytest.mark.thorough
async def test_the_present_keeps_running_while_the_past_is_shown():
    # The scene backdates its messages. In a run, the cluster precedes them and time never falls.
    scene = [(at - 1 if at == scenes.AT else at, what) for at, what in scenes.replication()]
    lab = lab_of(sorted(scene, key=lambda moment: moment[0]))
    async with explorer(lab, WIDE) as pilot:
        state = pilot.app.state
        end = state.live.view.sequence
        before = text_of(pilot)
        await press(pilot, "comma")
        first = state.view.sequence
        assert first < end
        assert "THE PAST" in text_of(pilot)
        on_their_way = state.view.flights.keys()
        assert on_their_way
        assert state.shown.traffic.looks.keys() == on_their_way, "they are drawn, too"
        await press(pilot, "comma")
        assert state.view.sequence < first
        await press(pilot, "full_stop")
        assert state.view.sequence == first
        await press(pilot, "k")
        assert lab.commands == []
        assert "forks from here" in text_of(pilot)
        await press(pilot, "escape")
        assert text_of(pilot).replace(" ", "") != ""
        assert state.past is None
        assert text_of(pilot).splitlines()[5:20] == before.splitlines()[5:20]


@pytest.mark.thorough
@pytest.mark.parametrize("recorded", [True, False])
async def test_a_read_only_viewer_can_fork_only_a_recording(recorded):
    lab = lab_of(scenes.replication())
    lab.watching, lab.recorded = True, recorded
    async with explorer(lab, WIDE) as pilot:
        assert ("this is a recording" in text_of(pilot)) == recorded
        await press(pilot, "comma")
        assert "THE PAST" in text_of(pilot)
        assert ("fork here" in text_of(pilot)) == recorded


@pytest.mark.thorough_variants
@pytest.mark.parametrize("watching", [False, True])
async def test_the_bottom_line_offers_in_the_past_what_can_be_done_there(watching):
    lab = lab_of(scenes.replication())
    lab.watching = watching
    async with explorer(lab, NARROW) as pilot:
        present = text_of(pilot).splitlines()[-1]
        await press(pilot, "comma")
        line = text_of(pilot).splitlines()[-1]
        assert "k kill" not in line
        assert ("f fork here" in line) != watching
        await pilot.click(offset=(line.index("Esc leave"), NARROW[1] - 1))
        await show(pilot)
        assert text_of(pilot).splitlines()[-1] == present


@pytest.mark.thorough
async def test_marks_and_conditions_are_places_to_go_to():
    lab = lab_of(scenes.replication())
    lab.feed(
        ServerExited(5, 85, "killed", True, status=-9), CommandGiven("kill 5", True, "S5 killed", 7)
    )
    async with explorer(lab, NARROW) as pilot:
        state = pilot.app.state
        await press(pilot, "less_than_sign")
        assert state.past is not None
        pilot.app.actions.run("back until commit == 0")
        await press(pilot, "shift")
        assert state.view.commit_index == 0
        pilot.app.actions.run("back until term = = 2")
        await press(pilot, "shift")
        assert "write ==" in text_of(pilot.app)
        pilot.app.actions.run("live")
        assert state.past is None


async def test_a_search_ignores_the_states_in_which_servers_are_still_starting():
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, rate=0.0))
    try:
        state = ScreenState()
        state.live.fold(await lab.next_events())
        travel = TimeTravel(state)
        travel.lab = lab
        await travel.until(Condition("alive == 2"))
    finally:
        await lab.close()
    assert state.prompt.notice == "never true in the recording before this moment: alive == 2"


async def test_one_can_ask_what_if_a_command_had_not_been_given():
    lab = lab_of(scenes.replication())
    lab.feed(CommandBegun(7, "kill 2"), CommandGiven("kill 2", True, "S2 killed", 7))
    async with explorer(lab, NARROW) as pilot:
        await press(pilot, "F")
        assert lab.commands == []
        await pilot.app.travel.seek(lab.sequence)
        await press(pilot, "F")
        assert lab.commands == ["fork now without 7"]
        assert pilot.app.state.prompt.last_command.text == "compare"


@pytest.fixture
async def long_run(monkeypatch):
    """A real lab in which S2 was killed long ago, in its first chapter; and its screen."""
    monkeypatch.setattr("raftviz.recording.chapters.CHAPTER_EVENTS", 200)
    monkeypatch.setattr("raftviz.viewer.time_travel.RUN_UP", 100)
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, rate=0.0))
    await lab.command("thaw\ntimeout 1\nwait settled\nput x 1\nkill 2\nwait 6s\nadd 4\nfreeze")
    async with explorer(lab, WIDE) as pilot:
        await caught_up(pilot)
        yield pilot
    await lab.close()


async def caught_up(pilot):
    """Wait until all that was begun is done, and seen."""
    app = pilot.app
    while True:
        await show(pilot)
        busy = [
            worker
            for worker in app.workers
            if worker.name != "_receive_events" and not worker.is_finished
        ]
        if not busy and not app._unread:
            return
        await asyncio.gather(*(worker.wait() for worker in busy))


@pytest.mark.thorough
async def test_conditions_are_evaluated_on_complete_views_in_any_chapter(long_run):
    app, state = long_run.app, long_run.app.state

    async def back_until(condition):
        app.travel.leave()
        app.actions.run(f"back until {condition}")
        await caught_up(long_run)

    await back_until("leaders == 0")
    assert (state.view.leader, state.view.time < 1) == (None, True)
    await back_until("s4.term == 0")  # which was not there before
    assert state.view.time > 6
    await back_until("s9.term == 1")
    assert (state.past, "there is no s9" in state.prompt.notice) == (None, True)
    border = (await app.travel.lab.recall(600)).events[0].sequence
    await app.travel.seek(border + 1)
    assert state.shown.history.everything[0].event < border - 50, "what led to it is told, too"


@pytest.mark.thorough
async def test_a_what_if_finds_its_command_in_an_earlier_chapter_and_an_earlier_run(long_run):
    app, state = long_run.app, long_run.app.state
    for _ in range(2):  # the second time, that moment is of the run before
        await app.travel.seek(700)
        await press(long_run, "F")
        await caught_up(long_run)
        assert state.prompt.last_command.answer.text.startswith("without kill 2, ")
        assert state.live.view.servers[2].process.alive
        assert [mark.kind for mark in app.travel.marks][-1] is not MarkKind.BEGINNING
        assert "add 4" in "".join(line.text for line in state.live.history.notable)
        await press(long_run, "escape")
        for command in ("begin", "begin"):
            await app.actions.commands.perform(CommandText(command))  # a cluster without marks
        await caught_up(long_run)


async def test_an_undo_keeps_the_sender_of_a_reply():
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, rate=0.0))
    await lab.command("timeout 1\nadvance 100ms")
    async with explorer(lab, WIDE) as pilot:
        for command in ("put x 1", "advance 50ms", "kill 2", "undo"):
            pilot.app.actions.run(command)
            await caught_up(pilot)
        view = pilot.app.state.view
        assert view.servers[2].process.alive
        assert wires(view, view.time) == [Wire(1, is_reply=True, is_lost=False)]
    await lab.close()


@pytest.mark.thorough
async def test_a_fork_is_compared_with_the_run_that_it_came_from(long_run):
    app = long_run.app
    for command in ("begin seed 9", "fork event 300", "advance 10ms", "compare"):
        app.actions.run(command)
        await caught_up(long_run)
    assert app.state.prompt.last_command.answer.ok
    assert "seed:" not in app.state.prompt.last_command.answer.text, (
        "both have the seed of the first run"
    )


@pytest.mark.thorough
async def test_a_fork_shows_its_progress_and_can_be_cancelled():
    lab = lab_of(scenes.replication())
    async with explorer(lab, NARROW) as pilot:
        lab.forking = 0.38
        pilot.app.state.lab.forking = lab.forking
        pilot.app.frame()
        assert "38%" in text_of(pilot)
        await press(pilot, "escape")
        assert lab.commands == ["fork off"]


@pytest.mark.thorough
async def test_a_past_moment_can_be_forked():
    lab = lab_of(scenes.replication())
    async with explorer(lab, NARROW) as pilot:
        await press(pilot, "f")
        assert lab.commands == []
        await press(pilot, "comma")
        event = pilot.app.state.view.sequence
        await press(pilot, "f")
        assert lab.commands == [f"fork event {event}"]
        assert str(parse(lab.commands[0])) == lab.commands[0]


async def way_there_and_back(path):
    """Return the events that one sees on the way to the beginning, and on the way back."""
    state = ScreenState()
    travel = TimeTravel(state)
    travel.lab = lab = await RecordedLab.open(path)
    state.live.fold(await lab.next_events())
    there, back = [], []
    await travel.earlier()
    while not state.prompt.notice:
        there.append(travel.position)
        await travel.earlier()
    while travel.in_past:
        back.append(travel.position)
        await travel.later()
    return there, back


@pytest.mark.thorough
def test_the_way_back_leads_through_quiet_times_and_to_the_cluster_before(tmp_path):
    async def main(lab):
        await lab.command("wait settled\nput x 1\nwait 12s\nput y 2")
        await lab.command("begin\nwait settled")

    path = tmp_path / "two.raftviz"
    options = LabOptions(servers=3, seed=1, in_process=True, record=Trusted(path))
    asyncio.run(run_batch(options, main))
    there, back = asyncio.run(way_there_and_back(path))
    assert there == sorted(set(there), reverse=True)
    assert max(after - before for before, after in pairwise(there[::-1])) > CHAPTER_EVENTS
    assert there[-1] < 50, "it began there"
    assert back[: len(there)] == there[::-1]


@pytest.mark.thorough
def test_a_moment_deep_in_a_long_chapter_is_exact_without_words_for_all(tmp_path, monkeypatch):
    monkeypatch.setattr("raftviz.viewer.time_travel.RUN_UP", 50)
    monkeypatch.setattr("raftviz.viewer.chapter.STRIDE", 50)
    path = tmp_path / "load.raftviz"

    async def main():
        options = LabOptions(servers=3, seed=1, in_process=True, record=Trusted(path))
        await run_batch(options, lambda lab: lab.command("wait settled\nload 50/s\nwait 1s"))
        state = ScreenState()
        travel = TimeTravel(state)
        travel.lab = await RecordedLab.open(path)
        events = (await travel.lab.recall(1)).events
        for event in (900, 899, 901, 500, 101, 100, 7):
            await travel.seek(event)
            whole = Moment.after(events[:event])
            assert travel.position == event
            assert state.view == whole.view
            assert state.shown.traffic.looks.keys() == whole.traffic.looks.keys()
            assert state.past.history.everything[0].event >= event - 100

    asyncio.run(main())


@pytest.mark.thorough
async def test_a_seek_replays_little_of_a_set_up_unless_it_needs_the_causes():
    lab = await EmbeddedLab().start(LabOptions(servers=3, seed=1, rate=0.0))
    await lab.command("thaw\nwait 6s\nfreeze")
    async with explorer(lab, WIDE) as pilot:
        await caught_up(pilot)
        state, travel = pilot.app.state, pilot.app.travel
        event = state.view.sequence - 1

        def run_up():
            first = state.past.history.everything[0].event
            return travel.position - first

        await travel.seek(event)
        assert RUN_UP <= run_up() < RUN_UP + STRIDE
        state.forget_news_of_set_up()
        await travel.seek(event)
        assert RUN_UP_IN_SET_UP <= run_up() < RUN_UP_IN_SET_UP + STRIDE
        await travel.seek_origin(event)
        assert run_up() >= RUN_UP
    await lab.close()


@pytest.mark.thorough
@pytest.mark.parametrize("is_after_change", [True, False])
async def test_a_late_replay_lists_the_change_before_it_or_else_begins_at_once(is_after_change):
    story = ["put x 1", "advance 1s"] if is_after_change else ["load 5/s", "advance 3s"]
    async with played(1, ["advance 2500ms", *story]) as (lab, events):
        state = ScreenState()
        travel = TimeTravel(state)
        travel.lab = lab
        state.fold(events, events[-1].monotonic_time, is_past=True)
        travel.add_events(events)
        replay = asyncio.create_task(travel.replay())
        while state.past is None:
            assert not replay.done()
            await asyncio.sleep(0)
        replay.cancel()
        listed = travel.position - state.past.first_event
        assert listed > RUN_UP if is_after_change else listed < RUN_UP_OF_REPLAY + STRIDE


async def test_a_late_recall_does_not_send_a_returned_viewer_to_the_past():
    lab = lab_of(scenes.replication())
    recall, answered = lab.recall, asyncio.Event()

    async def late(event):
        await answered.wait()
        return await recall(event)

    lab.recall = late
    async with explorer(lab, NARROW) as pilot:
        await pilot.press("comma", "escape")
        answered.set()
        await press(pilot, "shift")
        assert pilot.app.state.past is None


@pytest.mark.thorough
async def test_all_that_was_done_can_be_saved_as_a_scenario(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    answers = []
    async with explorer(lab_of(scenes.replication()), WIDE) as pilot:
        for said in ("raftviz export demo.txt --stops", "demo.txt exists"):
            pilot.app.actions.commands.run_typed(Trusted(CommandText("save demo.txt")))
            await pilot.app.workers.wait_for_complete(
                [worker for worker in pilot.app.workers if worker.group == "save"]
            )
            await show(pilot)
            assert said in text_of(pilot)
            answers.append(pilot.app.state.prompt.last_command.answer.text)
    assert answers[0].endswith(f"raftviz run {tmp_path / 'demo.txt'}")
    first, *_ = (tmp_path / "demo.txt").read_text().splitlines()
    assert first.startswith("#!/usr/bin/env -S raftviz run --servers 5")


@pytest.mark.thorough
async def test_marks_that_the_past_knows_before_the_screen_does_are_shown_once():
    lab = lab_of(scenes.replication())
    async with explorer(lab, WIDE) as pilot:
        app = pilot.app
        lab.feed(CommandBegun(7, "heal"), CommandGiven("heal", True, "healed", 7))
        await app.travel.earlier()
        app.draw()
        await show(pilot)
        marked = [mark.event for mark in app.travel.marks]
        assert marked == sorted(set(marked))
        assert marked[-1] == lab.sequence


async def test_a_cluster_begins_once_on_the_timeline():
    lab = lab_of(scenes.replication())
    state = ScreenState()
    travel = TimeTravel(state)
    travel.lab = lab
    state.live.fold(lab.emitted)
    told = state.view.as_events()  # the snapshot that a late viewer receives
    travel.add_events([lab.emitted[0], *told])
    assert [mark.kind for mark in travel.marks].count(MarkKind.BEGINNING) == 1
    await travel.earlier()
    begun = [mark.event for mark in travel.marks if mark.kind is MarkKind.BEGINNING]
    assert begun == [lab.emitted[0].sequence] != [told[0].sequence]


@pytest.mark.thorough
def test_the_end_of_a_recording_shows_only_the_messages_of_its_last_moment(tmp_path):
    async def record(lab):
        await lab.command("wait settled\nwait 2s")

    async def watch():
        app = Explorer(RecordedLab.open(path))
        async with app.run_test(size=WIDE) as pilot:
            while not app.state.live.view.sequence or app._unread:
                await show(pilot)
            return app.state.live

    path = tmp_path / "run.raftviz"
    asyncio.run(
        run_batch(LabOptions(servers=3, seed=1, in_process=True, record=Trusted(path)), record)
    )
    end = asyncio.run(watch())
    assert all(end.view.time - ending.flight.due < LINGER for ending in end.traffic.ended)


@pytest.mark.thorough
async def test_the_end_of_a_recording_can_be_forked():
    lab = FakeLab(*cluster(3, leader=1, term=2))
    lab.watching = lab.recorded = True
    end = lab.emitted[-1].sequence
    async with explorer(lab) as pilot:
        await pilot.press("f")
        assert lab.commands == [f"fork event {end}"]


def test_the_caption_of_a_past_moment_describes_that_moment():
    stream = Stream()
    events = stream.events(*cluster(3), (1, RoleChanged(Role.LEADER, 1, RoleReason.WON_ELECTION)))
    events += stream.events(
        ClockChanged(0.0, 0.0, 1.0), ServerExited(1, 81, "killed", True, status=-9)
    )
    assert Moment.after(events).caption.line.text.startswith("S1 crashed")


async def test_a_fork_waits_for_the_recording_to_load():
    lab = FakeLab()
    async with explorer(lab) as pilot:
        pilot.app.state.lab.recorded = True
        await pilot.press("f")
        assert pilot.app.is_running
        assert lab.commands == []


async def after_two_crashes():
    """Return the state and the time travel of a viewer who saw S2 crash, and later S3."""
    start = [(0.0, what) for what in cluster(3, leader=1)]
    first = 0.01, ServerExited(2, 82, "killed", True, status=-9)
    second = 0.02, ServerExited(3, 83, "killed", True, status=-9)
    state = ScreenState()
    travel = TimeTravel(state)
    travel.lab = lab_of([*start, first, second])
    state.live.fold(await travel.lab.next_events())
    return state, travel


def crashed(view):
    return [server.id for server in view.servers.values() if not server.process.alive]


async def test_back_leads_to_the_previous_stop():
    state, travel = await after_two_crashes()
    await travel.previous_stop(was_running=False)
    assert crashed(state.view) == [2]


def test_recorded_events_are_played_one_instant_at_a_time():
    async def watch():
        state, travel = await after_two_crashes()
        last = state.view.sequence
        playing = asyncio.create_task(travel.play(last - 2, last, conceals=False))
        frames = []
        while not playing.done():
            await asyncio.sleep(FRAME_SECONDS)
            frames.append(crashed(state.view))
        await playing
        return frames

    assert [picture for picture, _ in groupby(simulate(watch()))] == [[], [2], [2, 3]]
