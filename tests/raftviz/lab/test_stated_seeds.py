"""A stated seed keeps its run in a lab with a spread, and a shown seed can be retyped."""

import asyncio
import re
from dataclasses import replace

import pytest

from raftviz.api.flags import read_settings, resolve_options
from raftviz.api.options import LabOptions, options_of
from raftviz.export.lesson import lesson as lesson_lines
from raftviz.export.scenario import scenario
from raftviz.lab.launch.batch import run_batch
from raftviz.lesson import load
from raftviz.lesson.library import read, with_lesson
from raftviz.lesson.rehearsal import LessonLab, headless
from raftviz.model.events import LabStarted, MessageDelivered
from raftviz.model.text.events import sentence_of
from raftviz.model.text.values import settings_text
from raftviz.model.view import ClusterView
from raftviz.script.loader import load_script
from raftviz.script.logs import logs_walkthrough
from raftviz.script.shipped import scenario_walkthrough
from raftviz.web.address import parse_link
from raftviz.web.lab import _link

EQUAL = LabOptions(seed=1, in_process=True)
UNEQUAL = LabOptions(seed=123, delay_spread=0.0025, in_process=True)
STORY = "wait 400ms\nkill leader\nwait 400ms"


def run(options, *commands):
    """Return the events of the last cluster, and the answers to the commands."""

    async def main(lab):
        events = []

        async def collect():
            while batch := await lab.next_events():
                events.extend(batch)

        collecting = asyncio.create_task(collect())
        answers = [await lab.command(command) for command in commands]
        assert all(answer.ok for answer in answers), answers
        await asyncio.sleep(0)
        collecting.cancel()
        return last_cluster(events), [answer.text for answer in answers]

    return asyncio.run(run_batch(options, main))


def last_cluster(events):
    starts = [at for at, event in enumerate(events) if isinstance(event.what, LabStarted)]
    return events[starts[-1] :]


def arrivals_in(events):
    """Return the times of all deliveries, which differ between any two of these runs."""
    times = [event.virtual_time for event in events if isinstance(event.what, MessageDelivered)]
    assert times
    return [round(time, 6) for time in times]


def arrivals(options, *commands):
    events, _ = run(options, *commands)
    return arrivals_in(events)


def first_scene(lesson, options):
    """Return the events of a lesson's first scene in a lab with these options."""

    async def main(lab):
        view, events = ClusterView(), []
        for event in await lab.next_events():
            view.apply(event)
        on = LessonLab(lesson, lab, view, view.settings)
        async with headless(on, observe=events.append) as (lesson_run, _):
            await lesson_run.go(0)
        return last_cluster(events)

    return asyncio.run(run_batch(options, main))


@pytest.fixture(scope="module")
def original():
    events, _ = run(UNEQUAL, f"begin\n{STORY}")
    return events


def test_the_seed_alone_gives_another_run(original):
    assert arrivals(EQUAL, f"begin seed 123\n{STORY}") != arrivals_in(original)


def test_every_shown_seed_can_be_retyped(original):
    _, (answer,) = run(UNEQUAL, "begin")
    first_event = sentence_of(original[0], ClusterView()).text
    help_and_crash_report = settings_text(original[0].what)
    (words,) = {
        re.search(r"seed [^,)]*", text)[0] for text in (answer, first_event, help_and_crash_report)
    }
    assert arrivals(EQUAL, f"begin {words}\n{STORY}") == arrivals_in(original)
    flags = re.sub(r"\b(seed|delay-spread)", r"--\1", words).split()
    typed = resolve_options(read_settings([*flags, "--in-process"]))
    assert arrivals(typed, f"begin\n{STORY}") == arrivals_in(original)


def test_a_saved_script_repeats_the_run(original, tmp_path):
    path = tmp_path / "saved.txt"
    path.write_text("\n".join(scenario(original)))
    script = load_script(str(path), {})
    commands = "\n".join(["begin", *(line.text for line in script.lines)])
    assert arrivals(script.options, commands) == arrivals_in(original)


def test_a_link_repeats_the_run(original):
    request = parse_link(_link(original[0], scenario(original)))
    assert arrivals(request.options, f"begin\n{request.commands}") == arrivals_in(original)


def test_a_recording_repeats_the_run(original):
    assert arrivals(options_of(original[0].what), f"begin\n{STORY}") == arrivals_in(original)


def test_an_exported_lesson_repeats_the_run(original):
    lesson = read("saved", "\n".join(lesson_lines(original)).encode(), "saved.md")
    assert arrivals_in(first_scene(lesson, EQUAL)) == arrivals_in(original)


def test_begin_with_a_seed_gives_the_same_run_in_any_lab():
    script = f"begin seed 7\n{STORY}"
    assert arrivals(UNEQUAL, script) == arrivals(EQUAL, script)


def test_a_lesson_keeps_its_run_in_a_lab_with_a_spread():
    lesson = load("replication")
    assert arrivals_in(first_scene(lesson, UNEQUAL)) == arrivals_in(first_scene(lesson, EQUAL))


def test_a_lesson_takes_a_spread_that_is_stated_for_it():
    options, lesson = with_lesson(UNEQUAL, load("replication"))
    assert first_scene(lesson, options)[0].what.delay_spread == UNEQUAL.delay_spread


@pytest.mark.parametrize(
    ("walkthrough_of", "argument"),
    [(scenario_walkthrough, "split-vote"), (logs_walkthrough, "1 1 2|1 1|1")],
)
def test_a_walkthrough_has_equal_links_in_a_lab_with_a_spread(walkthrough_of, argument):
    begins = [line.text for line in walkthrough_of(argument).lines if line.text.startswith("begin")]
    assert begins
    for begin in begins:
        events, _ = run(UNEQUAL, begin)
        assert events[0].what.delay_spread == 0


def test_the_spread_of_a_script_holds_for_its_own_seeds(original, tmp_path):
    path = tmp_path / "script.txt"
    path.write_text("#!raftviz run --delay-spread 2.5ms --in-process\nbegin seed 123\n")
    script = load_script(str(path), {})
    (begin,) = script.lines
    options = replace(script.options, seed=1)
    assert arrivals(options, f"{begin.text}\n{STORY}") == arrivals_in(original)
