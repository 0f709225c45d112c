"""Every dependency has a wheel for each supported platform. The slow tests need uv and an index."""

import shutil
import subprocess
import tomllib
from collections.abc import Iterable

import pytest
from packaging.requirements import Requirement

from tests.support.paths import ROOT

SYSTEMS = ("pc-windows-msvc", "apple-darwin", "unknown-linux-gnu", "unknown-linux-musl")
WINDOWS_ON_ARM = ("pc-windows-msvc", "aarch64")


def project() -> dict:
    return tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]


def extras_for(system: str, machine: str) -> set[str]:
    """Return every extra, except those that docs/install.md says the platform lacks."""
    extras = set(project()["optional-dependencies"])
    if "musl" in system:
        return extras - {"page", "cel"}
    if (system, machine) == WINDOWS_ON_ARM:
        return extras - {"page", "pdf"}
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
    has_typst_wheel = (system, machine) != WINDOWS_ON_ARM
    assert ("typst==" in by_default) == (has_typst_wheel and python != "3.15")
    with_extras = resolved(platform, python, extras_for(system, machine))
    assert ("typst==" in with_extras) == has_typst_wheel
    assert ("pycapnp==" in by_default) == (python != "3.15")


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("uv") is None, reason="uv is not installed")
def test_32_bit_windows_has_wheels_of_all_that_it_installs():
    assert "typst==" not in resolved("i686-pc-windows-msvc", "3.13")


@pytest.mark.parametrize(
    ("system", "machine", "python", "is_required"),
    [
        ("linux", "x86_64", "3.11", True),
        ("darwin", "arm64", "3.14", True),
        ("win32", "AMD64", "3.13", True),
        ("win32", "ARM64", "3.13", False),
        ("win32", "x86", "3.13", False),
        ("linux", "ppc64", "3.13", False),
        ("linux", "x86_64", "3.15", False),  # it may be free-threaded
    ],
)
def test_typst_is_required_only_where_it_has_a_wheel(system, machine, python, is_required):
    requirements = map(Requirement, project()["dependencies"])
    (typst,) = (requirement for requirement in requirements if requirement.name == "typst")
    host = {"sys_platform": system, "platform_machine": machine, "python_version": python}
    assert typst.marker.evaluate(host) == is_required
