"""``raftviz kit``."""

import sys
from pathlib import Path

import pytest

from raftviz.cli.kit import NEXT_COMMANDS
from tests.programs import python_program
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.kits.driver import driven
from tests.support.paths import ROOT


@pytest.fixture(autouse=True)
def in_empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_the_python_skeleton_runs_without_raftviz(tmp_path):
    result = raftviz("kit", "python", "course/my raft")
    assert result.exit_code == 0
    assert result.output.endswith(f"  cd 'course/my raft'\n  {NEXT_COMMANDS['python'][0]}\n")
    names = {path.stem for path in Path("course/my raft").iterdir()}
    assert names == {"node", "server"}
    assert names.isdisjoint({"raft", *sys.stdlib_module_names})
    with driven(python_program("-S", "server.py"), cwd="course/my raft") as node:
        node.init_in_lockstep(tmp_path)
        sent = [body["type"] for body in node.tick(1)]
    assert sent == ["state", "request_vote", "request_vote", "idle"]


def test_the_current_directory_needs_no_cd():
    assert "cd " not in raftviz("kit", "python", ".").output
    assert Path("node.py").read_bytes() == (ROOT / "raftviz/kits/python/node.py").read_bytes()


@pytest.mark.parametrize("create", [Path.write_text, Path.symlink_to])
def test_nothing_is_written_if_a_name_is_taken(create):
    create(Path("server.py"), "mine")
    result = raftviz("kit", "python", ".")
    assert result.exit_code == 2
    assert result.output == "server.py already exists; move it, or name another directory\n"
    assert list(Path().iterdir()) == [Path("server.py")]


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (("rust", "new"), "'rust' is not one of 'python', 'go'"),
        (("python", "file"), "'file' is a file"),
        (("python", "file/new"), "file/new: Not a directory"),
        (("python", "x" * 300), "File name too long"),
    ],
)
def test_unusable_arguments_are_explained(arguments, error):
    Path("file").touch()
    result = raftviz("kit", *arguments)
    assert result.exit_code == 2
    assert error in result.output
