"""Every scenario that ships is played on server processes, and its expectations hold."""

import pytest
from click.testing import CliRunner

from raftviz import scenarios
from raftviz.cli.main import main
from raftviz.commands.scripts import Expect
from raftviz.script.parser import options, read_script
from tests.support import sample
from tests.support.shipped import assert_as_promised

OFTEN = {"figure-8", "rolling-replacement"}
"""Played on processes in every run; the others in the longer one, and within one process always
(``test_in_process.py``)."""


def marked(name):
    return name if name in OFTEN else pytest.param(name, marks=pytest.mark.slow)


@pytest.mark.thorough
@pytest.mark.parametrize("name", map(marked, scenarios.names()))
def test_a_scenario_meets_its_expectations(name):
    played = CliRunner().invoke(main, ["run", name])
    assert_as_promised(name, played.exit_code, played.output)


@pytest.mark.slow
@pytest.mark.parametrize("name", scenarios.names())
def test_a_scenario_meets_its_expectations_with_any_seed(name):
    for seed in sample.seeds(range(1, 51), one_in=10):
        played = CliRunner().invoke(main, ["run", name, "--in-process", "--seed", str(seed)])
        assert_as_promised(name, played.exit_code, f"seed {seed}:\n{played.output}")


@pytest.mark.thorough_variants
@pytest.mark.parametrize("name", scenarios.names())
def test_a_scenario_says_what_it_shows_and_expects_something(name):
    raw = scenarios.path(name).read_bytes()
    assert options(raw), "its first line says how it is run"
    title = scenarios.title(name)
    assert title.endswith(".")
    assert not title.startswith("#")
    assert any(isinstance(line.command, Expect) for line in read_script(raw, 9))
    assert name in CliRunner().invoke(main, ["run"]).output


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "omitted"),
    [
        ("outage-cloudflare", "cut 1 3"),
        ("outage-cloudflare", "pre-vote check-quorum"),
        ("outage-constrained-election", "cut 2 4,5"),
        ("outage-etcd-slow-disks", "disk all slow 400ms"),
        ("outage-etcd-slow-disks", "timeouts 3s..6s heartbeat 300ms"),
    ],
)
def test_an_outage_fails_its_expectations_without_its_fault_or_remedy(name, omitted):
    script = scenarios.path(name).read_text(encoding="utf-8").replace(omitted, "")
    played = CliRunner().invoke(main, ["run", "-", "--in-process", "--seed", "1"], input=script)
    assert played.exit_code == 1, played.output
    assert "FAILED" in played.output.splitlines()[-1]


@pytest.mark.thorough
def test_part_e_of_figure_8_fails_without_the_election_restriction():
    arguments = ["run", "figure-8", "--in-process", "--break", "log-not-compared"]
    played = CliRunner().invoke(main, arguments)
    assert played.exit_code == 1
    assert "Leader Completeness is violated" in played.output
