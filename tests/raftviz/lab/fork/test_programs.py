"""A recording of a user's program forks with the program that the command line names."""

import asyncio

import pytest

from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import Program
from raftviz.tui import app
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.lab.backends.test_programs import OWN_SERVER
from tests.support.pycapnp import needs_pycapnp

SCRIPT = "wait leader != 0\nput x 1\nwait 100ms"


def everywhere(command):
    return Trusted((Program(0, command),))


@pytest.fixture(scope="module")
def recording(tmp_path_factory):
    """A run whose program creates the file ``started`` beside the recording."""
    path = tmp_path_factory.mktemp("programs") / "run.raftviz"
    started = path.with_name("started")
    programs = Trusted((Program(3, f"sh -c 'touch {started}; exec {OWN_SERVER} \"$@\"' sh"),))
    options = LabOptions(servers=3, seed=1, programs=programs, record=Trusted(path))
    assert asyncio.run(run_batch(options, lambda lab: lab.command(SCRIPT))).ok
    started.unlink()
    return path


@pytest.fixture
def fork(monkeypatch):
    """Return a function that runs raftviz as a user who forks at once, and returns the answer."""
    answers = []

    async def show(opening):
        lab = await opening
        answers.append(await lab.command("fork now"))
        await lab.close()
        return 0

    def run(*words):
        result = raftviz(*map(str, words))
        assert result.exit_code == 0, result.output
        return answers.pop()

    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    monkeypatch.setattr(app, "show", lambda lab, **_: asyncio.run(show(lab)))
    return run


@pytest.mark.thorough
@needs_pycapnp
def test_a_recording_starts_no_program_and_names_the_option_to_add(recording, fork):
    answer = fork("replay", recording)
    refusal, _, flag = answer.text.partition(" --program ")
    assert (answer.ok, refusal) == (False, "a recording never starts a program: run raftviz with")
    assert flag.startswith("3='sh -c ")
    compared = raftviz("compare", str(recording), "--if", "without put x 1")
    assert (compared.exit_code, compared.stderr.strip()) == (2, answer.text)
    assert not recording.with_name("started").exists()


@pytest.mark.thorough
@pytest.mark.parametrize("position", [0, 2], ids=["before", "after"])
@needs_pycapnp
def test_a_fork_runs_the_program_of_the_command_line(recording, fork, position):
    words = ["replay", recording]
    words.insert(position, f"--program=3={OWN_SERVER}")
    answer = fork(*words)
    assert answer.ok, answer.text
    assert not recording.with_name("started").exists()


@pytest.mark.thorough
@needs_pycapnp
def test_a_what_if_runs_the_program_of_the_command_line(recording):
    change = "--if", "without put x 1"
    result = raftviz("compare", str(recording), *change, f"--program=3={OWN_SERVER}")
    assert (result.exit_code, "writes acknowledged" in result.stdout) == (1, True), result.output
    assert not recording.with_name("started").exists()


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("words", "error"),
    [
        (["replay", "--maelstrom"], "--maelstrom requires --program"),
        (["replay", "--program=1=x", "--in-process"], "cannot be combined with --in-process"),
        (["compare", "--if=with pre-vote", "--maelstrom"], "--maelstrom requires --program"),
        (["compare", "--if=with pre-vote", "--maelstrom", "--program=1=x"], "S2 has no program"),
    ],
)
def test_options_that_conflict_are_refused(recording, words, error):
    result = raftviz(*words, str(recording))
    assert (result.exit_code, error in result.stderr) == (2, True), result.output
