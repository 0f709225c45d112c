"""Every dependency has a wheel for each supported platform. Needs uv and a package index."""

import shutil
import subprocess

import pytest

from tests.paths import ROOT

SYSTEMS = ("pc-windows-msvc", "apple-darwin", "unknown-linux-gnu", "unknown-linux-musl")


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("uv") is None, reason="uv is not installed")
@pytest.mark.parametrize("python", ["3.11", "3.12", "3.13", "3.14"])
@pytest.mark.parametrize("machine", ["x86_64", "aarch64"])
@pytest.mark.parametrize("system", SYSTEMS)
def test_the_install_needs_no_compiler(system, machine, python):
    command = ["uv", "pip", "compile", "pyproject.toml", "--only-binary", ":all:"]
    command += ["--python-platform", f"{machine}-{system}", "--python-version", python]
    if "musl" not in system:  # The CEL library has no wheel for musl.
        command += ["--extra", "dev"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, encoding="utf-8", check=False)
    assert done.returncode == 0, done.stderr
    assert ("pycapnp==" in done.stdout) == ((system, machine) != ("pc-windows-msvc", "aarch64"))
