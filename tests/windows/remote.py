"""Controls an explorer that runs under Windows' Python."""

import json
from types import SimpleNamespace

from tests.support.paths import ROOT
from tests.windows.wine import eventually, windows_path


class RemoteExplorer:
    """``raftviz ARGUMENTS``, run by ``headless.py``."""

    def __init__(self, windows, *arguments):
        driver = ROOT / "tests" / "portable" / "headless.py"
        self.program = windows.start(windows_path(driver), *arguments)

    def press(self, *keys):
        """Press keys, and return the ``screen``, ``leader``, ``alive`` and ``paused``."""
        self.program.write_line(" ".join(keys))
        return SimpleNamespace(**json.loads(self.program.read_line()))

    def until(self, condition, what):
        """Wait until the explorer's state meets a condition, and return that state."""
        state = None

        def holds():
            nonlocal state
            state = self.press()
            return condition(state)

        try:
            eventually(holds, what)
        except AssertionError:
            print(state.screen if state else "no screen")
            raise
        return state

    def quit(self):
        """Quit by key, and require a clean exit."""
        finished = self.program.finish()
        assert (finished.returncode, finished.stderr) == (0, "")
