"""A failure that follows from wiped disks names them, and no other failure does."""

import asyncio

import pytest
from click.testing import CliRunner

from raftviz.api.options import LabOptions
from raftviz.cli.main import main
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import Verdict
from raftviz.viewer.moment import Moment

LED = "timeout 1; wait settled"
WRITTEN = f"{LED}; put x 1; wait settled"
FOUNDED_AGAIN = f"{WRITTEN}; kill all; disk 2,3 wipe; restart 2 3; timeout 2; wait 100ms"
BEHIND = f"{LED}; isolate 3; put x 1"
BOTH = "after the disks of S2 S3 were wiped, "


def failures(scene, *flags):
    """Return the lines in which a script reports a violation or a server's exit."""
    command = ["run", "--servers", "3", "--seed", "1", "--in-process", *flags, "-"]
    output = CliRunner().invoke(main, command, input=scene.replace("; ", "\n")).output
    lines = [line for line in output.splitlines() if "is violated" in line or "exited" in line]
    assert lines, output
    return lines


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("scene", "preface"),
    [
        (f"{FOUNDED_AGAIN}; get x; put x 2", BOTH),
        (f"{WRITTEN}; kill all; disk all wipe", "after the disks of S1 S2 S3 were wiped, "),
    ],
)
def test_a_script_names_the_wipes(scene, preface):
    for line in failures(scene):
        assert preface in line


@pytest.mark.thorough
def test_an_exit_on_an_invariant_names_the_wipe():
    scene = (
        f"{BEHIND}; isolate 1; kill 2; disk 2 wipe; restart 2; heal all; isolate 1; "
        "timeout 3; wait 100ms; heal all; wait 200ms"
    )
    lines = failures(scene, "--break", "forgetting-ignored")
    assert any("S1 exited unexpectedly: after S2's disk was wiped, " in line for line in lines)


@pytest.mark.thorough
def test_a_wipe_from_which_the_server_recovered_is_not_named():
    scene = f"{WRITTEN}; kill 3; disk 3 wipe; restart 3; wait 1s; timeout 2 3; wait 100ms"
    lines = failures(scene, "--break", "vote-twice")
    assert any("Election Safety" in line for line in lines)
    assert not any("wiped" in line for line in lines)


@pytest.mark.thorough
@pytest.mark.parametrize("conceals", [False, True])
def test_the_caption_names_the_wipes_unless_a_lesson_conceals_faults(conceals):
    async def play(lab):
        for line in FOUNDED_AGAIN.split("; "):
            assert (await lab.command(line)).ok
        return await lab.next_events()

    events = asyncio.run(run_batch(LabOptions(servers=3, seed=1, in_process=True), play))
    first = next(at for at, event in enumerate(events) if isinstance(event.what, Verdict))
    caption = str(Moment.after(events[: first + 1], conceals=conceals).caption.line)
    assert "both lead term 1" in caption
    assert (BOTH in caption) is not conceals
