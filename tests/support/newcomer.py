"""A user who is not root, with an empty home directory and no compiler on the PATH."""

from __future__ import annotations

import os
import re
import shutil
import stat
import subprocess
import sys
from pathlib import Path

from tests.portable.installation import run
from tests.support.deadline import DEADLINE

NOBODY = 65534
"""The user and group that stand in for the newcomer when the tests run as root."""

SYSTEM_PROGRAMS = ("sh", "git", "sed", "uname", "basename", "dirname", "realpath")
"""All that the newcomer's PATH has of the host: git, and what the installers' scripts call."""

NETWORK_SETTINGS = re.compile(
    r"SSL_CERT_(FILE|DIR)|(HTTPS?|ALL|NO)_PROXY|PIP_(CERT|INDEX_URL)|UV_DEFAULT_INDEX"
    r"|NPM_CONFIG_REGISTRY|DENO_(CERT|TLS_CA_STORE)",
    re.IGNORECASE,
)
"""The environment variables by which this host reaches the package indexes."""

LOG_IN = f"""\
import os, sys
if os.getuid() == 0:
    os.setgroups([])
    os.setgid({NOBODY})
    os.setuid({NOBODY})
os.chdir(sys.argv[1])
os.execv("/usr/bin/env", ["env", "-i", *sys.argv[2:]])
"""
"""A program that gives up root, enters a folder, and runs ``env -i`` with its other arguments."""


class Newcomer:
    """Runs commands as such a user. All their files are in ``folder``, which must be empty."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.home = folder / "home"
        self._programs = folder / "bin"
        self._libraries = folder / "lib"
        folder.chmod(0o755)
        for subfolder in (self.home, self._programs, self._libraries):
            subfolder.mkdir()
        self.give(self.home)
        for program in filter(None, map(shutil.which, SYSTEM_PROGRAMS)):
            self.link_program(Path(program))

    def give(self, folder: Path) -> None:
        """Make the newcomer the owner of a folder and its contents."""
        if os.getuid() == 0:
            for path in (folder, *folder.rglob("*")):
                os.lchown(path, NOBODY, NOBODY)

    def link_program(self, program: Path) -> None:
        """Put a program that the newcomer can read on their PATH."""
        (self._programs / program.name).symlink_to(program)

    def copy_program(self, program: Path) -> None:
        """Put a copy of a self-contained program on the newcomer's PATH."""
        shutil.copy(program, self._programs)

    def readable_python(self, python: Path) -> Path:
        """Return an interpreter's base, or a copy of it if the newcomer cannot reach that."""
        question = "import sys; print(sys.base_prefix); print(sys._base_executable)"
        answer = run(python, "-c", question, cwd=self.folder)
        prefix, executable = (Path(line).resolve() for line in answer.splitlines())
        is_public = all(folder.stat().st_mode & stat.S_IXOTH for folder in executable.parents)
        if is_public or os.getuid() != 0:
            return executable
        copy = self.folder / "python"
        needless = shutil.ignore_patterns("site-packages", "test", "*.a", "*.opt-?.pyc")
        shutil.copytree(prefix, copy, symlinks=True, ignore=needless)
        # Conda's files are writable by their group, and pipx trusts no such interpreter.
        run("chmod", "-R", "go-w", copy, cwd=self.folder)
        # The executable may look for this library under its original prefix.
        for library in copy.glob("lib/libpython*"):
            (self._libraries / library.name).symlink_to(library)
        return copy / executable.relative_to(prefix)

    def command(self, *words: str | Path) -> list[str]:
        """Return a command that runs ``words`` as the newcomer, in their home directory."""
        variables = {
            name: os.environ[name] for name in filter(NETWORK_SETTINGS.fullmatch, os.environ)
        }
        variables.update(
            HOME=str(self.home),
            PATH=f"{self.home}/.local/bin:{self._programs}",
            LD_LIBRARY_PATH=str(self._libraries),
            TERM=os.environ["TERM"],
            LANG=os.environ["LANG"],
        )
        settings = [f"{name}={value}" for name, value in variables.items()]
        return [sys.executable, "-c", LOG_IN, str(self.home), *settings, *map(str, words)]

    def run(self, *words: str | Path) -> str:
        """Run a command, require success, and return its standard output."""
        return run(*self.command(*words), cwd=self.folder)

    def error_of(self, *words: str | Path) -> str:
        """Run a command, require failure, and return its standard error."""
        finished = subprocess.run(
            self.command(*words), capture_output=True, encoding="utf-8", timeout=DEADLINE
        )
        assert finished.returncode != 0, finished.stdout
        return finished.stderr
