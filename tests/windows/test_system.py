"""The portable tests of the platform layer also pass under Windows' Python."""

import pytest

from tests.paths import ROOT
from tests.windows.wine import windows_path

pytestmark = pytest.mark.slow

PORTABLE = ("test_files.py", "test_console.py", "test_loop.py")


def test_the_platform_layer_passes_its_tests(windows):
    modules = [windows_path(ROOT / "tests" / "raft" / "system" / name) for name in PORTABLE]
    # The suite's conftest and options need POSIX, and plugins that are not installed there.
    options = ["--noconftest", "-o", "addopts=", "-p", "no:cacheprovider"]
    assert " passed" in windows.run("-m", "pytest", "-q", *options, *modules)
