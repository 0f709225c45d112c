"""Each episode of the meddling operator passes, and fails on a release without its protection."""

from __future__ import annotations

import pytest

from tests.random_operator.checker import Violation
from tests.random_operator.cluster import Cluster
from tests.random_operator.episodes import copies, deletions, founding, old_disks, twins
from tests.random_operator.meddling import FOUNDINGS, WEIGHTS, Episode, MeddlingOperator
from tests.random_operator.releases import CURRENT, Release, previous
from tests.random_operator.run import run_scenario

SEED = 1
SEARCHED_SEEDS = range(1, 41)
"""Enough seeds to find the rarest violation several times."""

pytestmark = pytest.mark.thorough


def violations(episode: Episode, release: Release, seed: int) -> dict[Violation, str]:
    episodes = [episode] if episode in FOUNDINGS else [founding.found, episode]
    checker, _ = run_scenario(lambda site: MeddlingOperator(site, release).play(episodes), seed)
    return checker.violations


@pytest.mark.parametrize("episode", [*FOUNDINGS, *WEIGHTS])
def test_episode_causes_no_violation(episode: Episode) -> None:
    assert not violations(episode, CURRENT, SEED)


@pytest.mark.parametrize(
    ("episode", "violation"),
    [
        (copies.run_copy, Violation.LEAKED),
        (copies.run_copy, Violation.CROSSED),
        (old_disks.bring_back_replaced_disk, Violation.LOST),
        (old_disks.miss_mounts, Violation.STOPPED),
        (twins.start_id_twice, Violation.IDLE_GROWTH),
        (twins.start_id_twice, Violation.FALSE_LOSS),
        (founding.fumble_first_start, Violation.LEFT_BEHIND),
        (deletions.delete_log, Violation.UNKEPT),
        (deletions.delete_any_file, Violation.UNNOTICED),
    ],
)
def test_episode_finds_the_fault_of_the_previous_release(
    episode: Episode, violation: Violation
) -> None:
    if previous() is CURRENT:
        pytest.skip("this checkout lacks the previous release")
    assert any(violation in violations(episode, previous(), seed) for seed in SEARCHED_SEEDS)


async def break_a_disk(cluster: Cluster) -> None:
    cluster.processes[cluster.members[0]].directory.disk.fail("sync")
    await cluster.settle("after a disk failed")


def test_member_that_exits_is_noticed() -> None:
    assert Violation.EXITED in violations(break_a_disk, CURRENT, SEED)
