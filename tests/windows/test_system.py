"""The portable set, and the platform layer's portable tests, pass under Windows' Python."""

import pytest

from tests.portable.installation import WHEEL, built_wheel
from tests.support.paths import ROOT
from tests.windows.wine import windows_path

pytestmark = pytest.mark.slow

PORTABLE = (
    "system/test_files.py",
    "system/test_console.py",
    "system/test_loop.py",
    "transport/test_writing.py",
)


def run_pytest(windows, *paths):
    """Run tests with the suite's own options and conftest, and require that some have passed.

    With ``-v``, pytest prints a line for each test, so the time limit applies to each test.
    """
    arguments = ["-v", "-p", "no:cacheprovider", *map(windows_path, paths)]
    assert " passed" in windows.run("-m", "pytest", *arguments)


def test_the_platform_layer_passes_its_tests(windows):
    run_pytest(windows, *(ROOT / "tests" / "raft" / name for name in PORTABLE))


def test_the_portable_set_passes(windows):
    """The wheel is built on Linux, as that of a release is."""
    windows.environment[WHEEL] = windows_path(built_wheel(windows.directory))
    run_pytest(windows, ROOT / "tests" / "portable")
