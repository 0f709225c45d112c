"""Lets the tests that need Linux or Go skip with a reason on other systems."""

import re
import shutil
import subprocess
import sys

import pytest


def linux_only(reason):
    """Return a mark that skips a test elsewhere. ``reason`` names what it needs of Linux."""
    return pytest.mark.skipif(sys.platform != "linux", reason=f"needs Linux: {reason}")


needs_zygote = linux_only("only there is it safe to fork servers from a zygote")

START_METHODS = (pytest.param("fork", marks=needs_zygote), "spawn")
"""The cases of a test that tries each launcher."""


def require_go(oldest):
    """Skip the test unless the host has at least this release of Go, such as ``(1, 22)``."""
    if shutil.which("go") is None:
        pytest.skip("Go is not installed")
    version = subprocess.check_output(["go", "version"], text=True)
    release = tuple(map(int, re.findall(r"\d+", version)[:2]))
    if release < oldest:
        pytest.skip("needs Go {}.{} or newer".format(*oldest))
