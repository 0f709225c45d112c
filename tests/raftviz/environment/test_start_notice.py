"""A terminal shows that raftviz is starting, and keeps no trace of that."""

import pytest

from tests.raftviz.tui.output.pseudo_terminal import explorer_on_pty
from tests.support.grid import Grid

NOTICE = "Starting raftviz..."
ENTERS_ITS_SCREEN = "\x1b[?1049h"
REPORTS_AN_IMPORT = """
import sys
module = sys.argv.pop(1)

def report(event, arguments):
    if event == "import" and arguments[0] == module:
        print("importing", flush=True)

sys.addaudithook(report)
from raftviz.__main__ import main
main()
"""


def shown_before(terminal, text):
    """Return what the terminal showed just before it received a text."""
    terminal.read_until(text)
    before, _, _ = terminal.seen.partition(text.encode())
    grid = Grid()
    grid.write(before.decode())
    return grid.text.strip()


@pytest.mark.parametrize(
    ("module", "arguments"),
    [("raftviz.cli.main", "del sys.argv[1:]"), ("raftviz.tui.explorer", "")],
    ids=["bare", "with flags"],
)
def test_the_notice_is_shown_during_a_slow_import(module, arguments):
    program = REPORTS_AN_IMPORT.replace("sys.addaudithook", f"{arguments}\nsys.addaudithook")
    with explorer_on_pty(program=("-c", program, module)) as terminal:
        assert shown_before(terminal, "importing") == NOTICE


def test_the_notice_is_erased_before_the_screen_opens():
    with explorer_on_pty(flags=("--in-process",)) as terminal:
        assert shown_before(terminal, ENTERS_ITS_SCREEN) == ""


def test_output_that_a_program_may_read_has_no_notice():
    with explorer_on_pty(flags=("--help",)) as terminal:
        terminal.read_until("Usage")
        assert NOTICE.encode() not in terminal.seen
