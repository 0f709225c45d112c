"""A few fixed seeds of each operator."""

from __future__ import annotations

import pytest

from raft.server.history.keeper import HistoryKeeper
from tests.random_operator.checker import Violation
from tests.random_operator.episodes import copies, founding, twins, upkeep
from tests.random_operator.meddling import Episode, MeddlingOperator
from tests.random_operator.run import OPERATORS, run, run_scenario
from tests.support.cases import each_once

SEEDS = (2, 8, 10, 25, 30)
MEDDLING_SEED = 196
LEARNING_CLIENT_SEED = 5163
"""A copy's client learns the original's addresses in the middle of a request."""
LEARNING_CLIENT_EPISODES = (
    founding.found,
    twins.start_id_twice,
    copies.run_partial_copy,
    upkeep.replace_disk,
)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("operator", "seed"), each_once(OPERATORS, SEEDS))
def test_operator_causes_no_violation(operator: str, seed: int) -> None:
    checker, _ = run(operator, seed)
    assert not checker.violations
    assert checker.acknowledged


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("seed", "episodes"), [(MEDDLING_SEED, ()), (LEARNING_CLIENT_SEED, LEARNING_CLIENT_EPISODES)]
)
def test_cluster_survives_the_meddling_operator(seed: int, episodes: tuple[Episode, ...]) -> None:
    checker, _ = run_scenario(lambda site: MeddlingOperator(site).run(episodes), seed)
    assert not checker.violations
    assert checker.acknowledged


@pytest.mark.thorough
@pytest.mark.parametrize("operator", OPERATORS)
def test_seed_reproduces_its_run(operator: str) -> None:
    (first, _), (second, _) = run(operator, 2), run(operator, 2)
    assert first.histories == second.histories


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("operator", "violation"),
    [
        ("careless", Violation.MERGED),
        ("careless", Violation.FALSE_ANSWER),
        ("correct", Violation.NO_SINGLE_ID),
    ],
)
def test_checker_notices_servers_without_history_ids(
    operator: str, violation: Violation, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(HistoryKeeper, "is_busy", False)
    assert any(violation in run(operator, seed)[0].violations for seed in range(20, 200))
