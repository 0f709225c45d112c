"""Fixtures for the tests under Windows' Python, which skip unless ``.ci/wine`` has succeeded."""

import shutil

import pytest

from tests.support.workers import in_turn
from tests.windows.wine import HOME, Windows


@pytest.fixture(scope="module")
def _wine():
    """Keep one program running, so that Wine boots only once for a module's tests.

    Wine's background processes inherit the pipes of the first program and hold them open, so that
    program must not be one whose output a test reads to the end.

    Wine must not outlive the module: the server of Wine 8 can poll the sockets of a killed program
    for as long as it runs, which takes a whole core. The workers share that server. The last one
    to leave waits for its exit, and the lock keeps the others from connecting to it meanwhile.
    """
    if not (shutil.which("wine") and (HOME / "ready").exists()):
        pytest.skip("needs Wine and Windows' Python: run .ci/wine")
    shared = Windows(HOME)
    try:
        with in_turn(HOME):
            idle = shared.start("-uc", "import sys; print(sys.platform); sys.stdin.read()")
            assert idle.read_line() == "win32\n"
        yield
    finally:
        with in_turn(HOME):
            for program in shared.programs:  # `close` would also kill those of other workers
                program.kill()
            if not shared.processes():
                shared.wait_for_shutdown()


@pytest.fixture
def windows(_wine, tmp_path):
    """A place to run programs in, with a space and a non-ASCII letter in its path."""
    directory = tmp_path / "Zoë K"
    directory.mkdir()
    windows = Windows(directory)
    yield windows
    windows.close()
