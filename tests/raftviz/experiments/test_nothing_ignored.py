"""Trials are independent, and no part of an experiment is ignored or counted twice in silence."""

import math
import shutil

import pytest

from raftviz.experiments.experiment import parse
from raftviz.experiments.report import chart, table
from raftviz.experiments.trials import Results, Trial, TrialJob
from raftviz.lesson.lesson import LessonError
from tests.raftviz.experiments.test_experiments import FAILOVER, WRITES, run
from tests.support.paths import ROOT

REFERENCE = 'reference = "curve.csv"\n'
COUNTS = 'counts = "alive == 2"\n'
NEAR_WRITES, _, _ = WRITES.partition('[[lines]]\nname = "one far"')
"""``WRITES`` without the series that have far servers."""
SEEDED = ROOT / "tests" / "compatibility" / "golden" / "experiment" / "f3829ddd-seeded"


def with_reference(folder, rows, text=FAILOVER):
    (folder / "curve.csv").write_text(rows)
    return parse("mine", REFERENCE + text, folder)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("servers 3", "servers 3 seed 7"),
        ("delay 40ms", "seed 7"),
    ],
)
def test_trials_differ_although_a_seed_is_stated(tmp_path, before, after):
    result, rows = run(tmp_path, FAILOVER.replace(before, after), "--trials", "3")
    assert len({row["value"] for row in rows}) == 3
    assert "they use the seeds 700001, 700002, …" in result.stderr


def test_each_trial_has_its_own_chaos():
    (series,) = parse("mine", FAILOVER.replace("kill 1", "chaos on seed 7")).series
    assert "chaos on seed 700002 " in series.script(2)[0]


def test_stored_trials_that_shared_a_seed_stay_but_are_measured_again(tmp_path):
    shutil.copy(SEEDED / "trials.csv", tmp_path / "t.csv")
    for _ in range(2):
        result, rows = run(tmp_path, (SEEDED / "experiment.toml").read_text())
        assert result.exit_code == 0, result.output
        assert "3 of its trials ran with a fixed seed" in result.stderr
        assert [row["trial"] for row in rows] == ["1", "2", "3"] * 2
    assert (tmp_path / "t.csv").read_bytes().startswith((SEEDED / "trials.csv").read_bytes())
    times = sorted({round(float(row["value"])) for row in rows[3:]})
    assert result.stdout.splitlines()[2].split()[1:5] == ["3", *map(str, times)]


@pytest.mark.parametrize(
    ("rows", "median"),
    [
        ("slow,0.5,210\nslow,0.9,430\nslow,0.99,950", ["210"]),
        ("slow,0.9,430\nslow,0.1,100\nslow,0.5,210\nslow,0.05,90", ["210"]),
        ("slow,0.4,200\nslow,0.8,600", ["300"]),
        ("slow,0.9,430\nslow,0.99,950", []),
    ],
)
def test_the_median_of_a_reference_is_at_half(tmp_path, rows, median):
    _, row = table(with_reference(tmp_path, rows), Results())
    assert row.split()[6:] == median


def test_a_counted_result_is_compared_with_the_reference_at_its_x(tmp_path):
    experiment = with_reference(tmp_path, "one far,0.25,20", COUNTS + WRITES)
    assert experiment.measure == "%"
    assert list(table(experiment, Results()))[4].split() == ["one", "far,", "20", "0", "–", "25.0"]


@pytest.mark.parametrize("formula", ["x * 2e-3", "x * 2E-3", "x / 5e+2", "x * .2e-2", "x/5e2+3-3"])
def test_a_number_in_a_formula_may_have_an_exponent(formula):
    first, *_ = parse("mine", WRITES.replace("2 * x", formula)).series
    assert first.expected == pytest.approx(0.01)


def test_a_repeated_x_is_one_point_and_the_points_are_in_order():
    experiment = parse("mine", WRITES.replace("[5, 20]", "[20, 5, 20.0]"))
    results = Results([Trial(series.name, 1, 7.0) for series in experiment.series])
    assert chart(experiment, results).curves[0].points == [(5, 7), (20, 7)]


def test_a_comment_swallows_no_setting_and_no_limit():
    text = FAILOVER.replace("servers 3", "servers 3 # few").replace("> 1", "> 1 # another")
    before, until, _ = parse("mine", text).series[0].script(1)
    assert before.splitlines()[0].split() == ["begin", "seed", "1", "servers", "3", "delay", "40ms"]
    assert until == "wait leader > 1 within 60s"


def test_until_may_state_its_limit_but_must_be_a_condition():
    (series,) = parse("mine", FAILOVER.replace("> 1", "> 1 within 5s")).series
    assert series.script(1)[1] == "wait leader > 1 within 5s"
    with pytest.raises(LessonError, match="`5s` is no condition"):
        parse("mine", FAILOVER.replace("leader > 1", "5s"))


@pytest.mark.parametrize(
    ("condition", "status", "values"), [("term == 9", 0, ["inf"]), ("term > 0 ? '' : 0", 1, [])]
)
def test_a_condition_that_cannot_be_evaluated_is_no_timeout(tmp_path, condition, status, values):
    text = FAILOVER.replace("leader > 1", condition) + 'limit = "10ms"'
    result, rows = run(tmp_path, text, "--trials", "1")
    assert (result.exit_code, [row["value"] for row in rows]) == (status, values)


@pytest.mark.parametrize(
    ("text", "before", "after", "warning"),
    [
        (WRITES, "[5, 20]", "[5, 5]", "5 is repeated"),
        (WRITES, "[5, 20]", "[1e-10]", "is rounded to 0"),
        (WRITES, "{x}ms", "5ms", "no command depends on it"),
        (WRITES, 'formula = "2 * x"', 'limit = "1s"', "no effect without until"),
        (FAILOVER, "kill 1", "put k {x}", "{x} is not replaced"),
        (FAILOVER, '"slow"', '"slow"\nformula = "200"', "no effect without x"),
        (FAILOVER, "servers 3", "servers 5 servers 3", "only the last servers"),
        (FAILOVER, "leader > 1", "leader != 'S1'", "is never equal to"),
    ],
)
def test_a_part_without_effect_gets_one_warning(text, before, after, warning):
    assert parse("mine", text).warnings == ()
    (only,) = parse("mine", text.replace(before, after)).warnings
    assert warning in only


@pytest.mark.parametrize(
    ("text", "rows", "warning"),
    [
        (FAILOVER, "Slow,0.5,200", "did you mean slow?"),
        (FAILOVER, "slow,0.5,200\nslow,0.5,200", "line 2 repeats a point"),
        (FAILOVER, "slow,0.5,1,200", "column 4 is ignored (`200` in line 1)"),
        (FAILOVER, "line,fraction,ms,ms\nslow,0.5,200,300", "column 4 is ignored"),
        (FAILOVER, "slow,0.1,9\nline,fraction,ms\nslow,0.5,200", "above the header"),
        (FAILOVER, "line,share,seconds\nslow,0.5,2", "are read as line, fraction and ms"),
        (FAILOVER, "slow,0.9,200", "has no median"),
        (FAILOVER, "slow,0.9,200\nslow,0.5,300", "its fractions fall"),
        (FAILOVER, "line,fraction,ms", "it has no points"),
        (FAILOVER + '[[lines]]\nname = "#2"', "slow,0.5,9\n#2,0.5,9", "rows for #2 are comments"),
        (WRITES, "one far,0.5,200", "cannot show its fractions"),
        (COUNTS + WRITES, "both near,0.5,5", "its line has a formula"),
    ],
)
def test_an_unused_part_of_a_reference_gets_one_warning(tmp_path, text, rows, warning):
    (only,) = with_reference(tmp_path, rows, text).warnings
    assert warning in only


@pytest.mark.parametrize(
    ("condition", "warns"),
    [('s1.kv.X != "5"', True), ("s1.log[99].term within 1ms # why", True), ("term > 99", False)],
)
def test_a_count_whose_data_is_always_missing_gets_a_warning(tmp_path, condition, warns):
    result, rows = run(tmp_path, f"counts = '{condition}'\n{NEAR_WRITES}", "--trials", "1")
    assert {float(row["value"]) for row in rows} == {0}
    assert ("in every trial, `counts` names a key" in result.stderr) == warns


@pytest.mark.parametrize(
    ("scene", "action", "is_measured"),
    [
        ("heal", "put y 1 @2", False),
        ("kill followers", "put y 1", False),
        ("heal", "cas y 1 2", True),
        ("load 200/s", "put y 1", True),
    ],
)
def test_only_an_answered_request_has_a_measured_time(scene, action, is_measured):
    text = f"""
        title = "A request"
        settings = "servers 3"
        scene = ["timeout 1", "wait settled", "{scene}"]
        action = "{action}"
        lines = [{{ name = "only" }}]
    """
    trial = TrialJob(parse("mine", text)).run(0)
    assert math.isfinite(trial.value) == is_measured
