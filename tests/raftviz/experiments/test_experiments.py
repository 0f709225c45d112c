"""Experiments: what their files say, what trials measure, and how it is shown."""

import csv
import math
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.experiments.experiment import load, names, parse
from raftviz.experiments.report import table
from raftviz.experiments.trials import Results, Trial
from raftviz.lesson.lesson import LessonError
from raftviz.model.simulation import SIMULATION_VERSION
from tests.support import sample

FAILOVER = """
title = "How long nobody leads"
settings = "servers 3"
scene = ["timeout 1", "wait settled"]
action = "kill 1"
until = "leader > 1"

[[lines]]
name = "slow"
settings = "delay 40ms"
"""
WRITES = """
title = "How long a write takes"
against = "ms that a message takes"
x = [5, 20]
settings = "servers 3 delay {x}ms"
scene = ["timeout 1", "wait settled"]
action = "put x 1"

[[lines]]
name = "both near"
formula = "2 * x"

[[lines]]
name = "one far"
scene = ["delay 1 3 90ms"]

[[lines]]
name = "both far"
scene = ["delay 1 2 90ms", "delay 1 3 90ms"]
"""


def run(tmp_path, text, *options):
    """Run an experiment of one's own; return what it printed, and its table."""
    mine, table = tmp_path / "mine.toml", tmp_path / "t.csv"
    mine.write_text(text)
    result = CliRunner().invoke(
        main, ["experiment", str(mine), "--csv", str(table), "--jobs", "1", *options]
    )
    return result, list(csv.DictReader(table.read_text().splitlines()))


def test_the_experiments_that_ship_can_be_read():
    assert names() == ["commit-latency", "failover", "split-votes"]
    assert [warning for name in names() for warning in load(name).warnings] == []
    failover = load("failover")
    assert len(failover.series) == 10
    assert all(len(failover.reference[series.line]) == 100 for series in failover.series)


def test_split_votes_are_as_likely_as_the_dissertation_says():
    known = {("3 servers", 0.1): 19, ("5 servers", 0.1): 5.2, ("5 servers", 0.2): 18.1}
    known |= {("5 servers, 2 down", 0.2): 48.8, ("7 servers", 0.1): 1.6}
    expected = {(series.line, series.x): series.expected for series in load("split-votes").series}
    assert {place: expected[place] for place in known} == pytest.approx(known, abs=0.06)


@pytest.mark.thorough
def test_trials_are_measured_and_kept(tmp_path):
    picture = tmp_path / "t.svg"
    first, rows = run(tmp_path, FAILOVER, "--trials", "2", "--svg", str(picture))
    assert first.exit_code == 0, first.output
    assert [row["trial"] for row in rows] == ["1", "2"]
    assert all(150 < float(row["value"]) < 2000 for row in rows)
    assert ElementTree.parse(picture).getroot().tag.endswith("svg")
    table = tmp_path / "t.csv"
    table.write_text(table.read_text().replace(rows[0]["value"], "777.0"))
    again, more = run(tmp_path, FAILOVER, "--trials", "3")
    assert "777" in again.output, "what was measured is not measured again"
    assert [row["trial"] for row in more] == ["1", "2", "3"]


@pytest.mark.thorough
def test_trials_of_another_experiment_are_not_taken_for_its_own(tmp_path):
    run(tmp_path, FAILOVER, "--trials", "1")
    other, rows = run(tmp_path, FAILOVER.replace("40ms", "30ms"), "--trials", "1")
    assert other.exit_code == 2
    assert "line 2: the trial was measured in another way; name another file" in other.output
    assert len(rows) == 1


@pytest.mark.thorough
def test_a_write_takes_a_round_trip_to_a_majority(tmp_path):
    result, rows = run(tmp_path, WRITES, "--trials", "1")
    measured = {(row["line"], row["x"]): round(float(row["value"])) for row in rows}
    near, far = {"5": 10, "20": 40}, {"5": 180, "20": 180}
    lines = {"both near": near, "one far": near, "both far": far}
    assert measured == {(line, x): ms for line, xs in lines.items() for x, ms in xs.items()}
    assert "ms that a message takes" in result.output


@pytest.mark.thorough
def test_one_line_alone_adds_to_the_same_table(tmp_path):
    run(tmp_path, WRITES, "--trials", "1")
    result, rows = run(tmp_path, WRITES, "--trials", "2", "--line", "2")
    assert "both" not in result.output
    assert [row["line"] for row in rows if row["trial"] == "2"] == ["one far"] * 2
    assert run(tmp_path, WRITES, "--line", "4")[0].exit_code == 2


@pytest.mark.thorough
def test_a_figure_may_begin_and_end_at_zero(tmp_path):
    text = WRITES.replace("[5, 20]", "[0]").replace("2 * x", "x")
    result, _ = run(tmp_path, text, "--trials", "1")
    assert result.exit_code == 0, result.output
    assert "both near, 0" in result.output


def test_an_unwritable_chart_loses_no_result(tmp_path):
    result, _ = run(tmp_path, FAILOVER, "--trials", "1", "--svg", str(tmp_path / "none" / "t.svg"))
    assert result.exit_code == 1
    assert "No such file or directory" in result.output
    assert "slow      1" in result.output


@pytest.mark.parametrize("row", ["a,0.5,0", "a,0.5,nan", "a,-1,5", "a,2,5"])
def test_a_reference_that_cannot_be_drawn_is_refused(tmp_path, row):
    (tmp_path / "curve.csv").write_text(row)
    with pytest.raises(LessonError, match=r"reference: curve\.csv: "):
        parse("mine", f'reference = "curve.csv"\n{FAILOVER}', tmp_path)


@pytest.mark.slow
def test_figure_16_comes_out_as_in_the_paper():
    trials = sample.size(300, one_in=15)
    said = CliRunner().invoke(main, ["experiment", "failover", f"--trials={trials}"]).output
    off = {line: int(by) for line, by in re.findall(r"^(\d+–\d+) ms .* ([+-]\d+)%$", said, re.M)}
    off.pop("150–150", None)
    assert len(off) == 9, said
    assert max(map(abs, off.values())) <= 15 * (300 / trials) ** 0.5, said  # as the standard error
    assert "Assumed: " in said


def test_terminal_control_characters_are_escaped(tmp_path):
    picture = tmp_path / "t.svg"
    text = FAILOVER.replace("nobody", r"\u001b]0;nobody\u0007").replace("slow", r"\u202eslow")
    result, _ = run(tmp_path, text, "--trials", "1", "--svg", str(picture))
    assert r"How long \x1b]0;nobody\x07 leads" in result.output
    assert "\u202e" not in result.output
    ElementTree.parse(picture)


def test_a_file_that_is_no_table_is_refused(tmp_path):
    (tmp_path / "t.csv").write_text("a" * 200_000)
    mine = tmp_path / "mine.toml"
    mine.write_text(FAILOVER)
    options = ["experiment", str(mine), "--csv", str(tmp_path / "t.csv")]
    result = CliRunner().invoke(main, options)
    assert result.exit_code == 2, result.output
    assert "the columns are not" in result.output


@pytest.mark.parametrize("victim", ["mine.toml", "t.csv"])
def test_the_chart_does_not_overwrite_an_input(tmp_path, victim):
    (tmp_path / "t.csv").write_text("line,x,trial,value,commands\n")
    result, rows = run(tmp_path, FAILOVER, "--trials", "1", "--svg", str(tmp_path / victim))
    assert result.exit_code == 2
    assert "would overwrite an input" in result.output
    assert (rows, (tmp_path / "mine.toml").read_text()) == ([], FAILOVER)


@pytest.mark.thorough
def test_resuming_another_simulation_version_warns(tmp_path):
    first, _ = run(tmp_path, FAILOVER, "--trials", "1")
    assert "may differ" not in first.output
    table, other = tmp_path / "t.csv", SIMULATION_VERSION + 1
    table.write_text(table.read_text().replace(f"sim{SIMULATION_VERSION}-", f"sim{other}-"))
    again, rows = run(tmp_path, FAILOVER, "--trials", "2")
    assert again.exit_code == 0
    assert f"t.csv was made with simulation version {other}" in again.output
    versions = [row["commands"].partition("-")[0] for row in rows]
    assert versions == [f"sim{other}", f"sim{SIMULATION_VERSION}"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("large", "limit"), [("mine.toml", "64 KiB"), ("t.csv", "64 MiB"), ("curve.csv", "4 MiB")]
)
def test_a_file_beyond_its_limit_is_refused(tmp_path, monkeypatch, large, limit):
    monkeypatch.chdir(tmp_path)
    Path("mine.toml").write_text(f'reference = "curve.csv"\n{FAILOVER}')
    Path("curve.csv").write_text("slow,0.5,200")
    with open(large, "ab") as stream:
        stream.truncate(2**31)
    result = CliRunner().invoke(main, ["experiment", "mine.toml", "--csv", "t.csv"])
    assert result.exit_code == 2
    assert f"larger than {limit}" in result.output
    assert Path(large).stat().st_size == 2**31
    Path(large).unlink()


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_an_experiment_saved_on_windows_is_the_same(tmp_path, encoding):
    text = FAILOVER.replace("slow", "150–300 ms")
    (tmp_path / "mine.toml").write_text(text, encoding, newline="\r\n")
    assert load(str(tmp_path / "mine.toml")) == parse("mine", text)


def test_an_experiment_copied_with_its_code_fence_is_the_same():
    assert parse("mine", f"```toml{FAILOVER}```\n") == parse("mine", FAILOVER)


@pytest.mark.thorough
def test_an_experiment_pasted_from_a_slide_measures_the_same(tmp_path):
    clean = WRITES.replace('"2 * x"', '"2 * x - 1"\npause = "5ms"')
    pasted = re.sub(r'"(.*?)"', r"“\1”", clean).replace("x - 1", "x – 1").replace("5ms", "5 ms")
    pasted = re.sub(r"(?m)^(?!name|title|against).*", lambda m: m[0].replace(" ", "\xa0"), pasted)
    outputs = []
    for text in (clean, pasted):
        result, _ = run(tmp_path, text, "--trials", "1", "--line", "1")
        outputs.append((result.exit_code, result.output))
        (tmp_path / "t.csv").unlink()
    assert outputs[1] == outputs[0] == (0, outputs[0][1])


@pytest.mark.parametrize(
    "text",
    [
        "slow,0.5,200\n\n",
        "slow;0,5;200",
        '\ufeff# From "A paper, "of 2014\r\nms;Line;fraction\r\n200;slow;0,5\r\n;;\r\n',
        "line,share,time\nslow,0.5,200\n",
    ],
)
def test_a_reference_saved_by_a_spreadsheet_is_read(tmp_path, text):
    (tmp_path / "curve.csv").write_bytes(text.encode())
    experiment = parse("mine", f'reference = "curve.csv"\n{FAILOVER}', tmp_path)
    assert experiment.reference == {"slow": [(200, 50)]}


@pytest.mark.thorough
def test_how_often_something_holds_is_counted(tmp_path):
    text = WRITES.replace('"put x 1"', '"kill 3"').partition('\n[[lines]]\nname = "one far"')[0]
    text = 'counts = "alive == 2"\nmeasure = "%"\n' + text.replace("2 * x", "x / 100")
    result, rows = run(tmp_path, text, "--trials", "2")
    assert [row["value"] for row in rows] == ["1.000000"] * 4
    assert "both near, 20      2    100.0   34.2–100.0       20.0" in result.output


def test_a_series_without_results_has_dashes_in_their_place():
    made = parse("mine", FAILOVER)
    assert [row.split() for row in table(made, Results())][1] == ["slow", "0", *"––––"]
    counted = parse("mine", 'counts = "true"\n' + WRITES)
    given_up = Results([Trial(series.name, 1, math.inf) for series in counted.series])
    head, row, *_ = table(counted, given_up)
    assert row.split() == ["both", "near,", "5", "1", "–", "1000.0"]
    assert row.index("–") == head.index("percent") + len("percent") - 1
    assert row.index("1000.0") > head.index("certain")


@pytest.mark.parametrize(
    ("text", "before", "wrong", "line", "reason"),
    [
        (FAILOVER, "settled", "setled", 4, "there is no setled: did you mean settled"),
        (FAILOVER, '"leader > 1"', '"leader >"', 6, "ends too early"),
        (FAILOVER, "kill 1", "kill 4", 5, "there is no S4"),
        (FAILOVER, "kill 1", "kil 1", 5, "perhaps `kill"),
        (FAILOVER, "servers 3", "servers many", 3, "servers many"),
        (FAILOVER, "[[lines]]", "[lines]", 8, "lines"),
        (FAILOVER, 'action = "kill 1"', "", 1, "action is missing"),
        (FAILOVER, "delay 40ms", "delay 40", 10, "40"),
        (FAILOVER, 'name = "slow"', 'speed = "1"\nname = "slow"', 9, "no such key"),
        (FAILOVER, 'name = "slow"', 'name = "slow"\npause = "5"', 10, "'5' is not a duration"),
        (FAILOVER, "title", 'reference = "none.csv"\ntitle', 2, "none.csv: "),
        (FAILOVER, "title", 'counts = "true"\ntitle', 2, "nothing to show it against"),
        (WRITES, "[5, 20]", '[5, "20"]', 4, "'20' is not a number"),
        (WRITES, "[5, 20]", "[5, -20]", 4, "-20.0 is out of range"),
        (WRITES, "[5, 20]", "[1e308]", 4, "1e+308 is out of range"),
        (WRITES, "[5, 20]", "[nan]", 4, "nan is out of range"),
        pytest.param(WRITES, "5, 20", "1," * 1001, 4, "more than 1000 points", id="points"),
        (WRITES, "2 * x", "10 - x", 11, "`10 - x` is negative or infinite"),
        (WRITES, "x = [5, 20]", "", 3, "one of x and against is missing"),
        (WRITES, "2 * x", "2 * y", 11, "`2 * y` has no value"),
        (WRITES, "both far", "one far", 18, "two lines are called one far"),
        (WRITES, "1 2 90ms", "1 2 {y}ms", 19, "{y}ms"),
    ],
)
def test_an_error_is_reported_with_its_line(text, before, wrong, line, reason):
    with pytest.raises(LessonError) as error:
        parse("mine", text.replace(before, wrong))
    assert reason in str(error.value)
    assert error.value.line == line, error.value
