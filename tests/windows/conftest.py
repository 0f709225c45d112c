"""Fixtures for the tests under Windows' Python, which skip unless ``.ci/wine`` has succeeded."""

import shutil

import pytest

from tests.windows.wine import HOME, Windows


@pytest.fixture(scope="session")
def _wine(tmp_path_factory):
    """Keep one program running, so that Wine boots only once.

    Wine's background processes inherit the pipes of the first program and hold them open, so that
    program must not be one whose output a test reads to the end.
    """
    if not (shutil.which("wine") and (HOME / "ready").exists()):
        pytest.skip("needs Wine and Windows' Python: run .ci/wine")
    windows = Windows(tmp_path_factory.mktemp("wine"))
    try:
        idle = windows.start("-uc", "import sys; print(sys.platform); sys.stdin.read()")
        assert idle.read_line() == "win32\n"
        yield
    finally:
        windows.close()


@pytest.fixture
def windows(_wine, tmp_path):
    """A place to run programs in, with a space and a non-ASCII letter in its path."""
    directory = tmp_path / "Zoë K"
    directory.mkdir()
    windows = Windows(directory)
    yield windows
    windows.close()
