"""Runs a script, and notes each stall that a viewer at the automatic rate would see."""

import io
from dataclasses import replace
from typing import NamedTuple

from raft.system.loop import run_loop
from raftviz.api.options import LabOptions
from raftviz.diagnosis.stalls.detector import StallDetector
from raftviz.diagnosis.stalls.stall import ClusterStall
from raftviz.explain.reading import ReadingPacer
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import CommandBegun, LabStarted
from raftviz.model.pace import AUTO, INSTANT, rate_fields
from raftviz.model.view import ClusterView
from raftviz.script.parser import read_script
from raftviz.script.runner import ScriptRunner, Transcript

FRAME = 0.02
"""The most simulated seconds between two looks at the detector."""


class Sighting(NamedTuple):
    time: float
    real_seconds: float
    """Since the last command that does not merely let time pass."""
    stall: ClusterStall | None


class Viewer:
    def __init__(self):
        self.view = ClusterView()
        self.detector = StallDetector()
        self.pacer = ReadingPacer()
        self.now = self.real_seconds = 0.0
        self.stall = None
        self.sightings = []
        self.events = []
        self.output = io.StringIO()

    @property
    def explained(self):
        return [seen for seen in self.sightings if seen.stall and seen.stall.cause]

    def apply(self, event):
        if isinstance(event.what, LabStarted):
            self.now, self.pacer = event.virtual_time, ReadingPacer(event.virtual_time)
        self.advance(event.virtual_time)
        is_command = isinstance(event.what, CommandBegun)
        if not (is_command and event.what.text.split()[0] in ("wait", "advance", "expect")):
            self.pacer.apply(event, self.view)
            if is_command:
                self.real_seconds = 0.0
        self.detector.apply(event, self.view)
        self.view.apply(event)
        self.events.append(event)

    def advance(self, time):
        while time - self.now > INSTANT:
            pace = self.pacer.pace(self.view, self.now)
            step = max(min(time - self.now, pace.until - self.now, FRAME), INSTANT)
            self.now += step
            self.real_seconds += step / pace.rate
            stall = self.detector.stall(self.view, self.now)
            if stall != self.stall:
                self.stall = stall
                self.sightings.append(Sighting(self.now, self.real_seconds, stall))


def watch_lines(options, lines):
    viewer = Viewer()

    class Watching(Transcript):
        def write_event(self, event, view):
            viewer.apply(event)

    async def play(lab):
        runner = ScriptRunner(lab, lines, Watching(viewer.output))
        await runner.play()
        viewer.refused = runner.refused
        viewer.advance(runner.view.clock.now(lab.now()))

    run_loop(run_batch(replace(options, in_process=not options.programs), play))
    return viewer


def watch(script, **settings):
    """Run commands that are separated by semicolons."""
    options = LabOptions(**{"seed": 1, **rate_fields(AUTO), **settings})
    return watch_lines(options, read_script(script.replace("; ", "\n").encode(), options.servers))
