"""A recorded command keeps the meaning that it had in the release that recorded it.

``golden/recorded-commands/9a1ba67/quotes.raftviz`` was written by that release, with ``SCRIPT`` as
standard input::

    raftviz run --in-process --servers 1 --seed 1 --record quotes.raftviz -

``2fab1579/at.raftviz`` was written in the same way, from the one line ``put x=5 @1``.
"""

from pathlib import Path

from tests.raftviz.cli.test_main import raftviz

RECORDING = str(Path(__file__).parent / "golden/recorded-commands/9a1ba67/quotes.raftviz")
SCRIPT = """\
wait leader != 0
put x “ab” # “a comment”
put «a b» once
put y "“c” d"
get x
"""


def test_a_replay_stores_the_quotation_marks_that_the_recorded_run_stored():
    result = raftviz("compare", RECORDING, "--if", "with pre-vote")
    assert "writes acknowledged" in result.output


def test_an_exported_scenario_stores_them_too(tmp_path):
    scenario = str(tmp_path / "scenario.txt")
    assert raftviz("export", RECORDING, "--to", "scenario", "--output", scenario).output == ""
    output = raftviz("run", scenario).output
    for stored in ("x = “ab”", "«a = b»", "“c” d"):
        assert stored in output


def test_a_value_that_looks_like_a_server_stays_a_value():
    recording = Path(__file__).parent / "golden/recorded-commands/2fab1579/at.raftviz"
    assert "put x=5 '@1'" in raftviz("export", str(recording), "--to", "scenario").output
