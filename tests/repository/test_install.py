"""uv and pipx install the whole product for a newcomer. Needs PyPI and npm, or mirrors."""

import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from raftviz import lesson
from tests.portable.installation import built_wheel, run
from tests.raftviz.tui.harness import WIDE
from tests.raftviz.tui.output.test_terminal import Terminal
from tests.support.deadline import DEADLINE
from tests.support.newcomer import Newcomer
from tests.support.paths import ROOT

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the newcomer is a user of Linux")

MACOS_PYTHON = "3.9"
MACOS_PIP = "21.2.4"


@pytest.fixture
def newcomer() -> Iterator[Newcomer]:
    # Not in tmp_path, which only its owner may enter.
    with tempfile.TemporaryDirectory(prefix="newcomer-") as folder:
        yield Newcomer(Path(folder))


def required(program: str) -> Path:
    """Return where a program is, or skip the test."""
    found = shutil.which(program)
    if found is None:
        pytest.skip(f"{program} is not on the PATH")
    return Path(found)


def python_of(version: str) -> Path:
    """Return an interpreter of a version such as 3.11, or skip the test."""
    if sys.version.startswith(f"{version}."):
        return Path(sys.executable)
    for folder in os.get_exec_path():
        python = shutil.which(f"python{version}", path=folder)
        # pyenv puts a program on the PATH even for a version that it refuses to run.
        if python and subprocess.run([python, "-V"], capture_output=True).returncode == 0:
            return Path(python)
    pytest.skip(f"python{version} is not on the PATH")


def provide_uv(newcomer: Newcomer, _python: Path) -> list[str]:
    """Give the newcomer uv, and return its command that installs."""
    newcomer.copy_program(required("uv"))
    return ["uv", "tool", "install"]


def provide_pipx(newcomer: Newcomer, python: Path) -> list[str]:
    """Give the newcomer a pipx of their own, and return its command that installs."""
    environment = newcomer.folder / "pipx"
    environment.mkdir()
    newcomer.give(environment)
    newcomer.run(python, "-m", "venv", environment)
    newcomer.run(environment / "bin/pip", "install", "--quiet", "pipx")
    newcomer.link_program(environment / "bin/pipx")
    return ["pipx", "install"]


def wheel(folder: Path) -> str:
    """Build the wheel in ``folder``, and return its path."""
    return str(built_wheel(folder))


def git_url(folder: Path) -> str:
    """Commit the working tree to a bare repository in ``folder``, and return its URL."""
    repository = folder / "raftviz.git"
    run("git", "init", "--bare", repository, cwd=folder)
    git = ("git", "--git-dir", repository, "--work-tree", ROOT)
    author = ("-c", "user.name=Test", "-c", "user.email=test@example.org")
    run(*git, "add", "--all", cwd=ROOT)
    run(*git, *author, "commit", "--no-gpg-sign", "--message", "Test", cwd=ROOT)
    return f"git+{repository.as_uri()}"


def terminal_of(newcomer: Newcomer, *words: str) -> closing[Terminal]:
    """Run a command of the newcomer on a terminal, which then shows its exit status."""
    command = shlex.join(newcomer.command(*words))
    return closing(Terminal(WIDE, command=f"{command}; echo status $?; sleep 600"))


def replace_the_leader(newcomer: Newcomer) -> None:
    with terminal_of(newcomer, "raftviz", "--rate", "1") as terminal:
        term, leader = terminal.until_leader()
        terminal.press("k")
        assert terminal.until_leader(above=term)[1] != leader
        terminal.press("q")
        terminal.until(lambda screen: "status 0" in screen)


def begin_the_tour(newcomer: Newcomer) -> None:
    first, second, *_ = lesson.load("tour").steps
    with terminal_of(newcomer, "raftviz", "lesson", "tour") as terminal:
        terminal.until(lambda screen: first.title in screen)
        terminal.press("n")
        terminal.until(lambda screen: second.title in screen)
        terminal.press("q")
        terminal.until(lambda screen: "status 0" in screen)


def build_the_site_as_advised(
    newcomer: Newcomer, install: list[str], python: Path, source: str
) -> None:
    assert "raftviz manual install" in newcomer.error_of("raftviz", "page", "site")
    is_repository = source.startswith("git+")
    documented = '"raftviz[page] @ git+URL"' if is_repository else '"FILE.whl[page]"'
    assert f"{shlex.join(install)} --force {documented}" in newcomer.run(
        "raftviz", "manual", "install"
    )
    requirement = f"raftviz[page] @ {source}" if is_repository else f"{source}[page]"
    newcomer.run(*install, "--force", "--python", python, requirement)
    newcomer.run("raftviz", "page", "site")
    assert (newcomer.home / "site/index.html").is_file()


@pytest.mark.slow
def test_the_python_of_macos_is_told_that_it_is_too_old(tmp_path):
    environment = tmp_path / "environment"
    run(python_of(MACOS_PYTHON), "-m", "venv", environment, cwd=tmp_path)
    install = [environment / "bin/python", "-m", "pip", "install", "--quiet"]
    run(*install, f"pip=={MACOS_PIP}", cwd=tmp_path)
    command = [*install, wheel(tmp_path)]
    refused = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE)
    assert "'raftviz' requires a different Python" in refused.stderr


@pytest.mark.slow
@pytest.mark.parametrize("version", ["3.11", "3.15"])
@pytest.mark.parametrize("publish", [wheel, git_url])
@pytest.mark.parametrize("provide_installer", [provide_uv, provide_pipx], ids=["uv", "pipx"])
def test_a_newcomer_installs_and_uses_the_product(newcomer, provide_installer, publish, version):
    required("git")
    required("tmux")
    python = newcomer.readable_python(python_of(version))
    install = provide_installer(newcomer, python)
    downloads = newcomer.folder / "downloads"
    downloads.mkdir()
    source = publish(downloads)
    newcomer.give(downloads)

    newcomer.run(*install, "--python", python, source)

    replace_the_leader(newcomer)
    begin_the_tour(newcomer)
    assert "Can Raft produce these logs?" in newcomer.run("raftviz", "logs", "1 1 2 | 1 1 | 1 1 3")
    page = (ROOT / "docs/own-raft.md").read_text(encoding="utf-8")
    assert page.strip() in newcomer.run("raftviz", "manual", "own-raft")
    build_the_site_as_advised(newcomer, install, python, source)
