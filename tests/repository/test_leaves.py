"""The side packages are leaves: free play and lessons run without them."""

import re
import shutil
import subprocess
import sys
from contextlib import closing

import pytest

from tests.raftviz.tui.harness import WIDE
from tests.raftviz.tui.output.test_terminal import Terminal
from tests.repository.test_layers import SIDE_PACKAGES

pytestmark = pytest.mark.skipif(shutil.which("tmux") is None, reason="there is no tmux")


@pytest.fixture
def without_side_packages(tmp_path):
    """Return the environment variables with which no interpreter can import a side package."""
    blocked = dict.fromkeys(SIDE_PACKAGES)
    (tmp_path / "sitecustomize.py").write_text(f"import sys\nsys.modules.update({blocked!r})\n")
    variables = {"PYTHONPATH": str(tmp_path)}
    command = [sys.executable, "-c", "import raftviz.share"]
    attempt = subprocess.run(command, env=variables, capture_output=True, text=True)
    assert "ModuleNotFoundError" in attempt.stderr
    return variables


def test_a_killed_leader_is_replaced_without_the_side_packages(without_side_packages):
    with closing(Terminal(WIDE, "--rate", "1", "--seed", "7", **without_side_packages)) as terminal:
        term, leader = terminal.until_leader()
        for process in terminal.processes():
            assert process.environ()["PYTHONPATH"] == without_side_packages["PYTHONPATH"]
        terminal.press("k")
        _, successor = terminal.until_leader(above=term)
        assert successor != leader
        terminal.press("q")
        terminal.until(lambda screen: "status 0" in screen)


def test_a_class_finishes_a_step_of_figure_8_without_the_side_packages(without_side_packages):
    arguments = "lesson", "figure-8", "--class"
    with closing(Terminal(WIDE, *arguments, **without_side_packages)) as terminal:
        # Next does not pass a question before its scene is drawn.
        terminal.until(lambda screen: "4 of 5 up" in screen and "known committed" in screen)
        for offer in "question", "choices", "task", "run", "reveal":
            terminal.until(re.compile(f" n +{offer} ").search)
            terminal.press("PageDown")
        terminal.until(lambda screen: "S5 leads term 3, and its index 2" in screen)
