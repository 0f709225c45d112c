"""A pytest plugin that runs a sample of the slow tests, chosen by a seed. ``.ci/slow`` uses it::

    pytest -p tests.support.sample -m slow --sample SEED [PATH ...]

The sample has one case of every slow test function, so a new test needs no registration. A test
that loops over many random inputs also passes them through ``size``, ``seed`` or ``seeds``, which
return their argument unchanged outside a sample. Every property test counts as slow here, so that
it draws other examples than in the usual suite.
"""

from collections import Counter, defaultdict
from random import Random

import pytest
from hypothesis import is_hypothesis_test

ONE_IN = 50
"""The factor by which a sample shortens a loop, unless the test states another."""

_seed: int | None = None


def size(full: int, one_in: int = ONE_IN) -> int:
    """Return how many of ``full`` inputs to try."""
    return full if _seed is None else max(1, full // one_in)


def seed(usual: int) -> int:
    """Return the seed for a test's random inputs: ``usual``, or one derived from the sample's."""
    return usual if _seed is None else _random(usual).randrange(1, 10**9)  # as in commands


def seeds(full: range, one_in: int = ONE_IN) -> range:
    """Return the part of ``full`` to try."""
    count = size(len(full), one_in)
    first = _random(full).randint(0, len(full) - count)
    return full[first : first + count]


def _random(purpose: object) -> Random:
    """Return a generator that depends only on the seed, so that a test repeats when run alone."""
    return Random(f"{_seed} {purpose}")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--sample", type=int, metavar="SEED", help="Run a sample of the slow tests.")


@pytest.hookimpl(tryfirst=True)  # before Hypothesis reads its option
def pytest_configure(config: pytest.Config) -> None:
    global _seed
    _seed = config.getoption("sample")
    if _seed is not None:
        config.option.hypothesis_seed = str(_seed)


@pytest.hookimpl(tryfirst=True)  # before -k, which must not change the choice
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep one slow case of each test function."""
    if _seed is None:
        return
    cases = defaultdict(list)
    for item in items:
        if is_hypothesis_test(item.obj):
            item.add_marker("slow")
        if item.get_closest_marker("slow"):
            cases[item.nodeid.partition("[")[0]].append(item)
    chosen = {_random(function).choice(found) for function, found in cases.items()}
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = [item for item in items if item in chosen]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Print the time of each group, which is a file, with that of its fixtures."""
    seconds = Counter()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                seconds[report.fspath] += report.duration
    if _seed is not None and seconds:
        terminalreporter.section(f"time of each group in sample {_seed}")
        for group, total in seconds.most_common():
            terminalreporter.line(f"{total:7.1f} s  {group}")
