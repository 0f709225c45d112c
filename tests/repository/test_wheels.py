"""Every dependency has a wheel for each supported platform. Needs uv and a package index."""

import shutil
import subprocess
import tomllib
from collections.abc import Iterable

import pytest

from tests.support.paths import ROOT

SYSTEMS = ("pc-windows-msvc", "apple-darwin", "unknown-linux-gnu", "unknown-linux-musl")
WINDOWS_ON_ARM = ("pc-windows-msvc", "aarch64")


def extras_for(system: str, machine: str) -> set[str]:
    """Return every extra, except those that docs/install.md says the platform lacks."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    extras = set(project["optional-dependencies"])
    if "musl" in system:
        return extras - {"page", "cel"}
    if (system, machine) == WINDOWS_ON_ARM:
        return extras - {"page"}
    return extras


def resolved(platform: str, python: str, extras: Iterable[str] = ()) -> str:
    """Return the pinned packages of an installation from wheels. Fail if there is none."""
    command = ["uv", "pip", "compile", "pyproject.toml", "--only-binary", ":all:"]
    command += ["--python-platform", platform, "--python-version", python, "--no-python-downloads"]
    command += ["--no-binary", "pysyncobj"]  # pure Python, published as source only
    for extra in extras:
        command += ["--extra", extra]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, encoding="utf-8", check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("uv") is None, reason="uv is not installed")
@pytest.mark.parametrize("python", ["3.11", "3.12", "3.13", "3.14", "3.15"])
@pytest.mark.parametrize("machine", ["x86_64", "aarch64"])
@pytest.mark.parametrize("system", SYSTEMS)
def test_the_install_needs_no_compiler(system, machine, python):
    platform = f"{machine}-{system}"
    by_default = resolved(platform, python)
    assert "pillow==" in by_default
    assert "resvg-py==" in by_default
    assert ("typst==" in by_default) == ((system, machine) != WINDOWS_ON_ARM)
    with_extras = resolved(platform, python, extras_for(system, machine))
    has_pycapnp = python != "3.15" and (system, machine) != WINDOWS_ON_ARM
    assert ("pycapnp==" in with_extras) == has_pycapnp
