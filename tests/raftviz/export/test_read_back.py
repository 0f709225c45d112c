"""An exported scenario or lesson is read back with the commands that were recorded."""

import pytest
from click.testing import CliRunner
from hypothesis import example, given, settings

from raftviz.api.lab import RecordingError
from raftviz.api.options import LabOptions, started_event
from raftviz.cli.main import main
from raftviz.commands.clients import Put
from raftviz.commands.language import parse
from raftviz.commands.scripts import Until
from raftviz.export.lesson import lesson
from raftviz.export.scenario import scenario
from raftviz.lesson.library import read
from raftviz.model.events import CommandBegun, Event
from raftviz.script.parser import read_script
from tests.raftviz.commands.test_conventions import DATA


def run_of(*commands, at=0.0):
    began = Event(1, 0.0, 0.0, 0, started_event(LabOptions(servers=3, seed=1)))
    return [began, *(Event(n, at, at, 0, CommandBegun(n, c)) for n, c in enumerate(commands, 2))]


def saved(lines):
    return "".join(f"{line}\n" for line in lines).encode()


def read_back(events):
    """Return the commands of the scenario, after checking that the lesson has the same."""
    commands = [line.command for line in read_script(saved(scenario(events)), 3)]
    (step,) = read("x", saved(lesson(events)), "x.md").steps
    assert [parse(text) for text in step.scene] == [*commands, parse("freeze")]
    return commands


@pytest.mark.thorough
@settings(max_examples=40)
@given(DATA, DATA)
@example(b"e", "👩\u200d🔧".encode())
def test_any_key_and_value_survive_the_exports(key, value):
    typed = [str(Put(key, value))]
    text = value.decode(errors="replace")
    if not set(text) & set('"\\\n'):
        typed.append(f'put x "{text}"')
    assert read_back(run_of(*typed)) == [parse(text) for text in typed]


def test_a_run_of_more_than_an_hour_is_read_back():
    assert read_back(run_of("kill 1", at=4000.0)) == [Until(4000.0), parse("kill 1")]


def test_a_run_without_commands_is_read_back():
    assert read_back(run_of()) == [parse("wait 0s")]


def test_long_values_are_read_back():
    assert len(read_back(run_of(*[f"put x {'v' * 1900}"] * 10))) == 10


@pytest.mark.parametrize(("export", "count"), [(lesson, 50), (scenario, 600)])
def test_an_export_beyond_the_limits_of_its_reader_is_refused(export, count):
    with pytest.raises(RecordingError, match=r"64000 characters|1048576 bytes"):
        next(export(run_of(*[f"put x {'v' * 1900}"] * count)))


def test_a_scenario_repeats_a_transfer_that_failed_in_running_time(tmp_path):
    def raftviz(*arguments, script=None):
        return CliRunner().invoke(main, arguments, input=script, catch_exceptions=False)

    first, second = str(tmp_path / "first.raftviz"), str(tmp_path / "second.raftviz")
    script = "timeout 1\nwait settled\ncut 3 2,4,5\ntransfer 3\n"
    failed = raftviz("run", "-", "--seed=8200000", "--in-process", "--record", first, script=script)
    assert "did not take over" in failed.output
    saved = raftviz("export", first, "--to=scenario").stdout
    assert raftviz("run", "-", "--in-process", "--record", second, script=saved).exit_code == 0
    comparison = raftviz("compare", first, second).stdout
    assert "terms" in comparison
    assert "* terms" not in comparison
    assert "* leaders" not in comparison
    assert "* ends at" not in comparison
