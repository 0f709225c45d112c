"""``raftviz compare`` finds no difference between a stored run and the same run today.

``test_recordings`` states the command that wrote the recording. It contains a kill, and release
9a1ba67 did not record ``ServerExited.status``, so the reader supplies it.
"""

from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.export.comparison import ComparedRun, compare
from raftviz.model.events import ServerExited
from raftviz.recording.chapters import open_recording, recorded_events

RECORDINGS = Path(__file__).parent / "golden" / "recordings"
STORED = RECORDINGS / "9a1ba67" / "failover.raftviz"


def events_of(path):
    return list(recorded_events(open_recording(path)))


def exit_statuses(path):
    return [event.what.status for event in events_of(path) if isinstance(event.what, ServerExited)]


def with_another_status(event):
    if not isinstance(event.what, ServerExited):
        return event
    return replace(event, what=replace(event.what, status=1))


@pytest.fixture(scope="module")
def today(tmp_path_factory):
    path = tmp_path_factory.mktemp("compare") / "today.raftviz"
    options = ["--servers", "3", "--seed", "7", "--in-process", "--record", str(path)]
    result = CliRunner().invoke(main, ["run", str(RECORDINGS / "failover.txt"), *options])
    assert result.exit_code == 0, result.output
    assert (exit_statuses(STORED), exit_statuses(path)) == ([-9], [-9])
    return path


def test_a_stored_run_with_a_kill_matches_the_same_run_today(today):
    result = CliRunner().invoke(main, ["compare", str(STORED), str(today)])
    assert result.exit_code == 0, result.output
    assert "both runs match: " in result.output


def test_the_exit_status_is_ignored_when_all_events_are_compared(today):
    # Runs of different releases are compared by their traces only, which contain no exits.
    stored = map(with_another_status, events_of(STORED))
    runs = ComparedRun("stored", stored), ComparedRun("today", events_of(today))
    runs[0].release = runs[1].release
    is_same, lines = compare(*runs)
    assert is_same, "\n".join(lines)
