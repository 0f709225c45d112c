"""Only free play without a seed, a delay or the user's own code has a spread by default."""

from importlib import import_module
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.web.address import parse_link

SEATS = Path(__file__).parents[3] / "examples" / "seats.py"


@pytest.mark.parametrize(
    ("arguments", "spread"),
    [
        ([], 0.003),
        (["--servers", "7", "--pre-vote", "--rate", "0"], 0.003),
        (["share"], 0.003),
        (["--delay-spread", "0s"], 0),
        (["--delay-spread", "1ms", "--seed", "7"], 0.001),
        (["--seed", "7"], 0),
        (["--seed", "0", "share"], 0),
        (["--delay", "10ms"], 0),
        (["--machine", f"{SEATS}:Seats"], 0),
        (["--program", "all=./my-raft"], 0),
        (["lesson", "tour"], 0),
        (["play", "split-vote"], 0),
    ],
)
def test_the_spread_in_the_terminal(arguments, spread, monkeypatch):
    opened = []

    def explore(options, *guide, **how):
        opened.append(options.delay_spread)
        return 0

    for name in ("main", "explorer", "lessons", "scripts"):
        monkeypatch.setattr(import_module(f"raftviz.cli.{name}"), "explore", explore)
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    assert opened == [spread], result.output


@pytest.mark.parametrize(
    ("link", "spread"),
    [
        ("", 0.003),
        ("?class&utm_source=course", 0.003),
        ("?servers=7", 0.003),
        ("?delay-spread=0s", 0),
        ("?seed=7&delay-spread=1ms&do=kill%20leader", 0.001),
        ("?seed=7", 0),
        ("?delay=10ms", 0),
        ("?do=timeout%201", 0),
        ("?lesson=tour", 0),
        ("?lesson=tour&pre-vote", 0),
        ("?play=split-vote", 0),
        ("?logs=1 1|1|1", 0),
        ("?quiz=7", 0),
    ],
)
def test_the_spread_on_the_page(link, spread):
    assert parse_link(link).options.delay_spread == spread
