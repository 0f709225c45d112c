"""A sample has one case of every slow test, and its seed alone decides the cases and inputs."""

import re
import subprocess
import sys

import pytest

from tests.support import sample

TESTS = """
import pytest
from hypothesis import given, settings, strategies
from tests.support import sample
from tests.support.cases import few

@pytest.mark.parametrize("case", few(range(100), 10))
def test_cases(case):
    print("ran case", case)

@pytest.mark.slow
def test_loop():
    print("ran loop", sample.seed(1))

@settings(max_examples=20)
@given(strategies.integers(0, 2**64))
def test_property(number):
    print("ran example", number)

def test_usual():
    print("ran usual")
"""


def run(folder, seed, *options):
    """Return the output of a sample of ``TESTS``, and what its tests printed, by kind."""
    (folder / "test_inner.py").write_text(TESTS)
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-p",
        "tests.support.sample",
        f"--sample={seed}",
        "-s",
    ]
    command += ["-o", "markers=slow", "-m", "slow", "-p", "tests.conftest", *options]
    command += ["--disable-plugin-autoload", "-p", "_hypothesis_pytestplugin"]  # others load slowly
    output = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True).stdout
    ran = {}
    for kind, value in re.findall(r"ran (\w+)(.*)", output):
        ran.setdefault(kind, []).append(value)
    return output, ran


@pytest.mark.slow
def test_the_seed_chooses_one_case_of_each_slow_test_and_its_inputs(tmp_path, monkeypatch):
    monkeypatch.setenv("CI", "true")  # changes the defaults of Hypothesis
    output, first = run(tmp_path, 1)
    assert (list(first), len(first["case"])) == (["case", "loop", "example"], 1)
    assert re.search(r"\d s  test_inner.py\n", output)
    _, without_loop = run(tmp_path, 1, "-k", "not loop")
    assert without_loop == {"case": first["case"], "example": first["example"]}
    _, other = run(tmp_path, 2)
    assert [kind for kind in first if other[kind] == first[kind]] == []


def test_loops_are_whole_outside_a_sample(monkeypatch):
    monkeypatch.setattr(sample, "_seed", None)
    assert (sample.size(500), sample.seed(7), sample.seeds(range(1, 501))) == (
        500,
        7,
        range(1, 501),
    )


def test_samples_take_short_parts_that_cover_the_range(monkeypatch):
    parts = []
    for seed in range(200):
        monkeypatch.setattr(sample, "_seed", seed)
        parts.append(sample.seeds(range(1, 11), one_in=5))
        assert sample.seeds(range(1, 11), one_in=5) == parts[-1]
    assert set(parts) == {range(first, first + 2) for first in range(1, 10)}
    assert sample.size(3) == 1
