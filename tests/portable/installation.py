"""Builds the wheel, installs it in a new environment, and runs it away from the checkout."""

from __future__ import annotations

import os
import subprocess
import sys
import sysconfig
from collections.abc import Iterable, Iterator
from importlib.metadata import Distribution, distribution
from pathlib import Path

from packaging.requirements import Requirement

from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT

WHEEL = "RAFTVIZ_WHEEL"
"""The environment variable that names a wheel to test instead of a new one."""


def outside_variables() -> dict[str, str]:
    """Return our environment variables, without those that could lead Python to the checkout."""
    return {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}


def run(*command: str | Path, cwd: Path, input: str = "") -> str:
    """Run a command outside the checkout, require success, and return its standard output."""
    finished = subprocess.run(
        command,
        cwd=cwd,
        env=outside_variables(),
        input=input,
        capture_output=True,
        encoding="utf-8",
        errors="backslashreplace",
        timeout=DEADLINE,
    )
    assert finished.returncode == 0, f"{command}:\n{finished.stdout}\n{finished.stderr}"
    return finished.stdout


def built_wheel(folder: Path) -> Path:
    """Build the source distribution, and from it the wheel; both need nothing from the network."""
    run(sys.executable, "-m", "build", "--no-isolation", "--outdir", folder, ROOT, cwd=folder)
    (wheel,) = folder.glob("*.whl")
    return wheel


def _dependencies(package: Distribution, extras: Iterable[str] = ()) -> Iterator[Distribution]:
    """Yield what pip would install for a package on this platform. Some appear more than once."""
    for requirement in map(Requirement, package.requires or ()):
        marker = requirement.marker
        if marker is None or any(marker.evaluate({"extra": extra}) for extra in ("", *extras)):
            dependency = distribution(requirement.name)
            yield dependency
            yield from _dependencies(dependency, requirement.extras)


class Installation:
    """A new virtual environment in ``folder``, with the wheel installed.

    It borrows the dependencies from the environment of the tests, so it needs no network.
    """

    def __init__(self, wheel: Path, folder: Path) -> None:
        self.folder = folder
        run(sys.executable, "-m", "venv", "--without-pip", folder, cwd=folder.parent)
        paths = sysconfig.get_paths("venv", vars={"base": str(folder), "platbase": str(folder)})
        self.python = Path(paths["scripts"], "python")
        self.raft = Path(paths["scripts"], "raft")
        self.raftviz = Path(paths["scripts"], "raftviz")
        self._site_packages = Path(paths["purelib"])

        # The folder goes last, so the wheel takes precedence over a raftviz in that folder.
        borrowed = ascii(sysconfig.get_path("purelib"))
        self._at_start_up("dependencies", f"import sys; sys.path.append({borrowed})")
        options = ("--quiet", "--no-index", "--no-deps", "--no-compile", "--ignore-installed")
        run(self.python, "-m", "pip", "install", *options, wheel, cwd=folder)

    def remove_extras(self) -> None:
        """Borrow only the packages that the wheel requires without extras, as symbolic links."""
        (self._site_packages / "dependencies.pth").unlink()
        (raftviz,) = Distribution.discover(name="raftviz", path=[str(self._site_packages)])
        for package in _dependencies(raftviz):
            top_level = {file.parts[0] for file in package.files} - {"..", "__pycache__"}
            for name in top_level:
                link = self._site_packages / name
                if not link.exists():
                    link.symlink_to(package.locate_file(name))

    def remove_fork(self) -> None:
        """Make every Python of this environment lack ``os.fork``, as on Windows."""
        self._at_start_up("no_fork", "import os; vars(os).pop('fork', None)")

    def _at_start_up(self, name: str, statement: str) -> None:
        """Have Python execute a line that begins with ``import`` whenever it starts."""
        (self._site_packages / f"{name}.pth").write_text(f"{statement}\n", "ascii")
