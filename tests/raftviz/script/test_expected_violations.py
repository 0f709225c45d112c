"""An ``expect`` that names a violation in ``violations`` excuses it, and nothing else does."""

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main

TWO_LEADERS = """
break vote-twice
timeout 1 2
step until leaders == 2
"""
BOTH = 'violations == ["One Vote a Term", "Election Safety"]'


def run(script):
    options = ["--in-process", "--servers", "3", "--rate", "0", "--seed", "1"]
    result = CliRunner().invoke(main, ["run", "-", *options], input=script)
    return result.exit_code, result.output


def test_a_script_passes_if_it_expects_its_violations_and_the_verdict_lists_them():
    status, output = run(f"expect violations == []\n{TWO_LEADERS}expect {BOTH}")
    verdict = output.splitlines()[-1]
    assert status == 0, output
    assert "passed · safety ✗ election" in verdict
    assert "violated as expected: One Vote a Term, Election Safety" in verdict


def test_each_violation_may_have_its_own_expectation():
    lines = """expect 'Election Safety' in Violations\nexpect violations[0] == "One Vote a Term" """
    assert run(TWO_LEADERS + lines)[0] == 0


@pytest.mark.parametrize(
    "script",
    [
        TWO_LEADERS,
        TWO_LEADERS + "expect size(violations) == 2",
        TWO_LEADERS + 'expect "Election Safety" in violations',
        TWO_LEADERS + 'expect "Election Safety" != "One Vote a Term"',
        TWO_LEADERS + f"wait {BOTH}",
        f"expect !({BOTH})" + TWO_LEADERS,
        f"{TWO_LEADERS}begin{TWO_LEADERS}expect {BOTH}",
        f"{TWO_LEADERS}expect {BOTH}\nbegin{TWO_LEADERS}",
    ],
    ids=[
        "no expectation",
        "no name",
        "one name of two",
        "names without the variable",
        "a wait",
        "before the violation",
        "in a later cluster",
        "in an earlier cluster",
    ],
)
def test_a_violation_still_fails_a_script_whose_lines_all_succeed(script):
    status, output = run(script)
    *lines, verdict = output.splitlines()
    assert status == 1
    assert "FAILED" in verdict
    assert not [line for line in lines if "FAILED" in line or "REFUSED" in line]


def test_an_expected_violation_that_does_not_occur_fails():
    status, output = run('expect "Election Safety" in violations')
    assert status == 1
    assert "seen: violations = []" in output


def test_a_misspelt_property_is_refused_with_the_right_names():
    status, output = run('expect !("election safety" in violations)')
    assert status == 2
    assert 'a violation is never "election safety"; its values are "Election Safety"' in output
