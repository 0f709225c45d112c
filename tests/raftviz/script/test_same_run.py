"""A script gives the same events under ``run``, ``play`` and ``export``."""

import asyncio
import json
import random
from contextlib import contextmanager
from dataclasses import replace
from types import SimpleNamespace

import pytest

from raftviz import scenarios
from raftviz.api.options import LabOptions
from raftviz.commands.language import parse
from raftviz.commands.scripts import ScriptCommand
from raftviz.explain.reading import ReadingPacer
from raftviz.export.scenario import scenario
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model import events as ev
from raftviz.model.pace import Guidance
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView
from raftviz.script.loader import load_script
from raftviz.script.runner import ScriptRunner
from raftviz.script.walkthrough import WalkthroughRun
from raftviz.slides.clips import SlidesError
from raftviz.slides.scenes import scene_clips
from raftviz.tui.explorer import Explorer
from raftviz.tui.output.frame_rate import FrameRate
from raftviz.tui.recorder.frames import frame_recorder
from tests.journeys.audience import FRAME, LONGEST_WAIT, TICK, Audience

SESSIONS = 50
QUICK_SESSIONS = 2
BRISK_SECONDS = 30
STRANDED = "#!raftviz run --servers 3 --seed 7\nwait settled\nisolate leader\nput x 1 @leader\n"


def trace(events):
    """Return the last cluster's events, without answers and waits, which ``run`` does not send."""
    rows = []
    for event in events:
        time = round(event.virtual_time, 8)
        match event.what:
            case ev.LabStarted():
                rows.clear()
            case ev.CommandBegun(text=text):
                if not isinstance(parse(text), ScriptCommand):
                    rows.append((time, text))
            case ev.CommandGiven():
                pass
            case what if time or rows:  # a first cluster's start arrives as a summary
                line = event_json(ev.Event(0, time, 0.0, event.source, what), comparable=True)
                rows.append(json.loads(line, parse_float=lambda text: round(float(text), 8)))
    return rows


def recorded(options, drive, on_event=lambda event: None):
    events = []

    async def listen(lab):
        while batch := await lab.next_events():
            events.extend(batch)
            for event in batch:
                on_event(event)

    async def main(lab):
        listening = asyncio.create_task(listen(lab))
        await drive(lab)
        await asyncio.sleep(0)
        listening.cancel()

    asyncio.run(run_batch(options, main))
    return events


def run(script):
    events = []
    transcript = SimpleNamespace(
        write_event=lambda event, view: events.append(event), write_line=print
    )
    asyncio.run(
        run_batch(script.options, lambda lab: ScriptRunner(lab, script.lines, transcript).play())
    )
    return events


def play(script, start):
    async def drive(lab):
        playback = WalkthroughRun(script.walkthrough(), lab)
        if start:
            await playback.seek(start)
        while not (playback.over or playback.failed):
            await playback.next()
        assert not playback.failed, playback.answer.text

    return recorded(script.options, drive)


def export(script):
    walkthrough = script.walkthrough()
    clips = scene_clips(walkthrough, script.options, walkthrough.scenes, lambda done: None)
    return [event for clip in clips for event in (*clip.before, *clip.events)]


def assert_same_events(script, seek_to):
    expected = trace(run(script))
    assert expected
    assert trace(export(script)) == expected
    assert trace(play(script, 0)) == expected
    assert trace(play(script, seek_to)) == expected


@pytest.fixture
def load(tmp_path):
    def load(text, *, on_screen=False):
        path = tmp_path / "script.txt"
        path.write_text(text, encoding="utf-8")
        return load_script(str(path), {"in_process": True}, on_screen=on_screen)

    return load


def saved_session(seed):
    """Return the script of a session in which a fault follows each write before its answer."""
    rng = random.Random(seed)

    async def drive(lab):
        await lab.command("wait settled")
        writes = []
        for value in range(3):
            writes.append(asyncio.create_task(lab.command(f"put x {value}")))
            await asyncio.sleep(rng.randint(1, 15) / 1000)
            assert not writes[-1].done()
            await lab.command(rng.choice(["isolate leader", "heal all", "kill 2", "timeout 3"]))
            await asyncio.sleep(rng.randint(1, 90) / 1000)
        for write in writes:
            write.cancel()

    return "\n".join(scenario(recorded(LabOptions(servers=3, seed=seed, in_process=True), drive)))


@pytest.mark.thorough
@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(seed, marks=[] if seed < QUICK_SESSIONS else pytest.mark.slow)
        for seed in range(SESSIONS)
    ],
)
def test_a_session_saved_with_writes_in_flight(load, seed):
    # A command follows all that is due at its instant, so it gives the runs one exact end.
    script = load(saved_session(seed) + "\nfreeze")
    assert_same_events(script, seek_to=1 + seed % len(script.lines))


@pytest.mark.slow
@pytest.mark.parametrize("name", scenarios.names())
def test_a_built_in_scenario(name):
    script = load_script(name, {"in_process": True})
    if script.options.seed is None:
        script = replace(script, options=replace(script.options, seed=1))
    assert_same_events(script, seek_to=len(script.lines) * 3 // 4)


@pytest.mark.thorough
@pytest.mark.parametrize(
    "rest",
    [
        "# Another scene.\nwait until 310ms\nheal all\nwait until 501ms",
        "wait until 0s\nheal all\nwait 51ms",
        "wait until 0s\nbegin\nwait until 100ms\nkill 1",
    ],
)
def test_a_write_left_in_flight(load, rest):
    assert_same_events(load(STRANDED + rest), seek_to=3)


@pytest.mark.thorough
def test_play_hurries_a_request_that_it_awaits_at_a_minority(load):
    script = load(STRANDED)
    view, pacer = ClusterView(), ReadingPacer(guidance=Guidance.WALKTHROUGH)
    playback = None
    real_seconds = 0.0

    def on_event(event):
        nonlocal real_seconds
        if view.operations:
            real_seconds += (event.virtual_time - view.time) / pacer.pace(view, view.time).rate
        pacer.apply(event, view)
        view.apply(event)
        playback.hurry_stranded_request(view)

    async def drive(lab):
        nonlocal playback
        playback = WalkthroughRun(script.walkthrough(), lab)
        while not playback.over:
            await playback.next()

    assert trace(recorded(script.options, drive, on_event)) == trace(run(script))
    assert 0 < real_seconds < BRISK_SECONDS


class ObservedLab(EmbeddedLab):
    def __init__(self):
        super().__init__()
        self.events = []

    async def next_events(self):
        batch = await super().next_events()
        self.events += batch
        return batch


class Presenter(Audience):
    def play(self, key):
        """Press a key, wait for the end of what it plays, and talk for a while."""
        self.press(key)
        deadline = self.now + LONGEST_WAIT
        while self.playback.is_playing:
            assert self.now < deadline, self.picture.text
            self.pause(FRAME)
        assert not self.playback.failed, self.picture.text
        self.pause(0.5)

    @property
    def playback(self):
        return self.recorder.explorer.panels.lesson.playback.run


@contextmanager
def presenting(script):
    with frame_recorder(TICK) as recorder:
        lab = ObservedLab()
        explorer = Explorer(lab.start(script.options), script.walkthrough(), pace=FrameRate())
        recorder.open(explorer, (80, 24))
        try:
            presenter = Presenter(recorder)
            presenter.pause(1)
            yield presenter, lab
        finally:
            recorder.wait_until(recorder.loop.create_task(lab.close()).done)


def cluster_trace(events):
    """Return the trace without the clock's settings, because a screen has a rate of its own."""
    return trace(event for event in events if not isinstance(event.what, ev.ClockChanged))


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("rest", "first_keys", "auto_rate"),
    [
        (None, "", False),
        (None, "nnnN", True),
        ("wait until 0s\nbegin\nwait 100ms\nkill 1", "", False),
        pytest.param("heal all\nwait 51ms", "", True, marks=pytest.mark.slow),
    ],
)
def test_the_presenter_s_pauses_change_no_event(load, rest, first_keys, auto_rate):
    text = (saved_session(0) if rest is None else STRANDED + rest) + "\nfreeze"
    with presenting(load(text, on_screen=auto_rate)) as (presenter, lab):
        for key in first_keys:
            presenter.play(key)
        while not presenter.playback.over:
            presenter.play("n")
        played = cluster_trace(lab.events)
    assert played == cluster_trace(run(load(text)))


@pytest.mark.thorough
@pytest.mark.parametrize("keys", [["n"], ["j"], [":kill 2"], [":fork 100ms", "Space"], None])
def test_time_runs_on_after_the_script(load, keys):
    with presenting(load("#!raftviz run --seed 7\nwait until 200ms\nkill 1")) as (presenter, lab):
        presenter.play("n")
        assert lab.events[-1].virtual_time == pytest.approx(0.2)
        assert lab.now() == pytest.approx(lab.events[-1].monotonic_time)
        assert presenter.picture.shows("played up to 00:00.200")
        if keys is None:
            presenter.recorder.explorer.call_later(presenter.recorder.explorer.open_lesson, None)
        else:
            presenter.press(*keys)
        presenter.pause(1)
        assert lab.events[-1].virtual_time > 0.5


def test_a_key_while_the_cluster_starts_plays_the_first_command(load):
    with presenting(load(STRANDED)) as (presenter, _):
        navigator = presenter.lesson
        presenter.recorder.call(lambda: (navigator.again(), navigator.next()))
        presenter.wait_until(lambda: not presenter.playback.is_playing)
        assert (presenter.playback.position, presenter.playback.failed) == (1, False)


@pytest.mark.thorough
def test_a_refusal_after_its_line_fails_an_export(load):
    lines = "timeout 1", "wait settled", "isolate 2", "transfer 2", "wait until 100ms", "wait 6s"
    script = load("#!raftviz run --servers 3 --seed 7\n" + "\n".join(lines))
    with pytest.raises(SlidesError, match="`transfer 2` failed"):
        export(script)
