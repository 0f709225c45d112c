"""A wrong file, a partial file and an unknown option are each named for what they are."""

from importlib import metadata

import pytest
from click.testing import CliRunner

from raft.cli.command_line import main as raft_main
from raftviz.cli.main import main
from raftviz.lab.launch.playback import RecordedLab
from raftviz.model.events import Warned

SCRIPT = "#!/usr/bin/env -S raftviz run --in-process --servers 3 --seed 1\nwait 1s\n"


def raftviz(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)))


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("kinds")
    (folder / "script").write_text(SCRIPT)
    (folder / "lesson").write_text('+++\ntitle = "Votes"\n+++\n')
    assert raftviz("run", folder / "script", "--record", folder / "recording").exit_code == 0
    whole = (folder / "recording").read_bytes()
    (folder / "half").write_bytes(whole[: len(whole) // 2])
    return folder


@pytest.mark.parametrize(
    ("command", "kind"),
    [
        ("run", "recording"),
        ("run", "lesson"),
        ("logs", "recording"),
        ("export --to json", "lesson"),
        ("export --to json", "script"),
    ],
)
def test_a_file_of_the_wrong_kind_is_named(folder, command, kind):
    result = raftviz(*command.split(), folder / kind)
    assert result.exit_code == 2
    assert f"it is a {kind}, not" in result.stderr


@pytest.mark.thorough_variants
@pytest.mark.parametrize("target", ["json", "scenario"])
@pytest.mark.parametrize(("name", "warnings"), [("recording", 0), ("half", 1)])
def test_export_warns_once_of_a_partial_recording(folder, target, name, warnings):
    result = raftviz("export", folder / name, "--to", target)
    assert result.exit_code == 0
    assert result.stderr.count("the recording is partial") == warnings


@pytest.mark.parametrize(("name", "warns"), [("recording", False), ("half", True)])
async def test_replay_warns_of_a_partial_recording(folder, name, warns):
    lab = await RecordedLab.open(folder / name)
    events = await lab.next_events()
    assert isinstance(events[-1].what, Warned) == warns


@pytest.mark.parametrize(
    ("option", "advice"), [("--nodes", "'--servers'?"), ("--sede", "'--seed'?"), ("--notes", "")]
)
def test_advice_on_an_option_keeps_its_meaning(option, advice):
    assert raftviz("run", option, "3").stderr.partition("Did you mean")[2].strip() == advice


def test_raft_prints_its_version(capsys):
    with pytest.raises(SystemExit, match="0"):
        raft_main(["--version"])
    assert capsys.readouterr().out == f"raft {metadata.version('raftviz')}\n"
