"""Fuzzes an experiment's CSV files: each is refused unchanged, or can be shown and extended."""

import math

import pytest

from raftviz.experiments.chart import svg, text_chart
from raftviz.experiments.experiment import Experiment
from raftviz.experiments.reference import read_curves
from raftviz.experiments.report import chart, table
from raftviz.experiments.results_file import ResultsFile
from raftviz.experiments.series import Series
from raftviz.experiments.spreadsheet import CsvError
from raftviz.experiments.trials import Results, Trial, TrialJob
from raftviz.model.simulation import SIMULATION_VERSION
from tests.fuzz.mutations import fuzz
from tests.support import sample
from tests.support.cases import slow

SERIES = tuple(
    Series(line, None, f"servers {servers}", (), "kill 1", "leader > 1", "", 0, 60)
    for servers, line in enumerate(("150–300 ms", "=1+1", 'a "b", c'), 3)
)
EXPERIMENT = Experiment("fuzz", "Title", "ms", 2, SERIES)
ORDER = TrialJob(EXPERIMENT)
TRIALS = [
    Trial(series.name, number, value)
    for series in SERIES
    for number, value in enumerate((174.779665, math.inf), 1)
]
NEW = Trial(SERIES[0].name, 77, 1234.5)
REFERENCE = "# Source, 2014\nline,fraction,ms\n150–300 ms,0.25,150.5\n150–300 ms,1,1300\n"


def forms(text):
    """Return a file as it was written, and as spreadsheets save it."""
    european = text.replace(",", ";").replace(".", ",")
    return [text.encode(), european.encode("cp1252"), text.replace(",", "\t").encode("utf-16")]


def show(experiment, trials):
    results = Results(trials)
    drawn = chart(experiment, results)
    assert all((list(table(experiment, results)), list(text_chart(drawn)), svg(drawn)))


@pytest.mark.thorough
@pytest.mark.parametrize("count", [200, slow(sample.size(200_000, one_in=100))])
def test_mutated_results_are_refused_or_resumed(count, tmp_path):
    file = tmp_path / "trials.csv"
    ResultsFile(file, ORDER).add(Results(TRIALS))
    text = file.read_bytes().decode()
    unversioned = text.replace(f"sim{SIMULATION_VERSION}-", "")

    def resume(data):
        file.write_bytes(data)
        try:
            results = ResultsFile(file, ORDER)
        except CsvError:
            assert file.read_bytes() == data
            return "refused"
        show(EXPERIMENT, [Trial(*key, value) for key, value in results.known.items()])
        results.add(Results([NEW]))
        assert file.read_bytes().startswith(data)
        assert ResultsFile(file, ORDER).known == results.known | {(NEW.series, 77): NEW.value}
        return "resumed"

    outcomes = fuzz(resume, [*forms(text), unversioned.encode()], count)
    print(outcomes)
    assert min(outcomes["refused"], outcomes["resumed"]) > count / 10


@pytest.mark.parametrize("count", [50, slow(sample.size(50_000, one_in=100))])
def test_a_mutated_reference_is_refused_or_drawn(count, tmp_path):
    file = tmp_path / "reference.csv"

    def draw(data):
        file.write_bytes(data)
        try:
            curves = read_curves(file, warn=[].append)
        except CsvError:
            return "refused"
        show(Experiment("fuzz", "Title", "ms", 2, SERIES, reference=curves), TRIALS)
        return "drawn"

    outcomes = fuzz(draw, forms(REFERENCE), count)
    print(outcomes)
    assert min(outcomes["refused"], outcomes["drawn"]) > count / 10
