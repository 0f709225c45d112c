"""An operator who keeps one cluster, and meddles with its directories, ids and addresses.

The mistakes come one at a time, and only in forms that a server can detect. So the cluster must
survive each of them with all its writes and members.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress

from tests.random_operator.checker import Violation
from tests.random_operator.cluster import BrokenError, Cluster
from tests.random_operator.episodes import (
    copies,
    deletions,
    empty_majority,
    founding,
    initial_states,
    moves,
    old_disks,
    twins,
    typos,
    upkeep,
)
from tests.random_operator.releases import CURRENT, Release, earlier
from tests.random_operator.site import SERVERS, Site, log

Episode = Callable[[Cluster], Awaitable[None]]

SIZES = (3, 3, 3, 3, 4, 5)
EPISODES = 3
FOUNDINGS: dict[Episode, int] = {
    founding.found: 4,
    founding.fumble_first_start: 2,
    founding.found_with_typo: 1,
    founding.found_on_existing_data: 2,
    initial_states.found_on_equal_data: 1,
    initial_states.load_all_running_founders: 1,
    initial_states.found_on_different_data: 2,
    initial_states.load_one_running_founder: 1,
    initial_states.load_one_stopped_founder: 1,
    initial_states.declare_files_fresh: 1,
    initial_states.found_with_failing_snapshot: 1,
    initial_states.found_with_unequal_bytes: 1,
    initial_states.found_with_exempt_machines: 1,
}
WEIGHTS: dict[Episode, int] = {
    copies.run_copy: 4,
    copies.run_partial_copy: 3,
    copies.start_copy_of_stopped_cluster: 3,
    old_disks.restore_backup: 3,
    old_disks.restore_backup_from_before_upgrade: 2,
    old_disks.roll_back: 4,
    moves.move_to_another_host: 2,
    moves.move_all_to_other_hosts: 2,
    moves.bring_back_majority_left_behind: 1,
    twins.start_id_twice: 3,
    twins.overlap_restart: 3,
    moves.move_with_outdated_peers: 2,
    moves.move_leader_past_lost_disk: 1,
    moves.move_majority: 2,
    moves.bring_back_directory_left_behind: 2,
    moves.replace_vanished_host: 3,
    typos.share_an_address: 1,
    upkeep.add_learner: 1,
    old_disks.bring_back_replaced_disk: 3,
    old_disks.miss_mounts: 2,
    empty_majority.forget_join: 2,
    empty_majority.found_alone: 3,
    empty_majority.write_to_stray_founder: 3,
    deletions.delete_log: 2,
    deletions.delete_any_file: 1,
    typos.mistype_peer: 2,
    upkeep.change_releases: 3,
    upkeep.change_members: 3,
    upkeep.move: 1,
    upkeep.replace_disk: 1,
}
SILENT: set[Episode] = {
    founding.found,
    founding.found_on_existing_data,
    initial_states.found_on_equal_data,
    initial_states.load_all_running_founders,
    initial_states.found_with_exempt_machines,
    upkeep.change_releases,
    upkeep.change_members,
    upkeep.add_learner,
}
"""A run that has had only these episodes gives no server a reason to warn."""


async def check_properties(cluster: Cluster) -> None:
    await cluster.require_recovery("after the last episode")


class MeddlingOperator:
    def __init__(self, site: Site, newest: Release = CURRENT) -> None:
        self._site = site
        self._rng = site.rng
        self._cluster = Cluster(site, SERVERS[: self._rng.choice(SIZES)], newest)

    async def run(self, pinned: Sequence[Episode] = ()) -> None:
        """Play a founding and EPISODES more. ``pinned`` keeps a seed's run when weights change."""
        drawn = self._draw(FOUNDINGS, 1)
        [first] = pinned[:1] or drawn
        if first is founding.found and self._rng.random() < 0.5:
            self._mix_releases()
        drawn = self._draw(WEIGHTS, EPISODES)
        await self.play([first, *(pinned[1:] or drawn), check_properties])

    async def play(self, episodes: list[Episode]) -> None:
        """Play episodes until the first violation."""
        checker = self._site.checker
        must_be_silent = True
        for episode in episodes:
            log.info("episode %s", episode.__name__)
            with suppress(BrokenError):
                await episode(self._cluster)
            must_be_silent = must_be_silent and episode in SILENT
            if must_be_silent and self._site.warnings:
                checker.report(Violation.REFUSED, self._site.warnings[0])
            if checker.violations:
                return

    def _draw(self, weights: dict[Episode, int], count: int) -> list[Episode]:
        return self._rng.choices(list(weights), list(weights.values()), k=count)

    def _mix_releases(self) -> None:
        cluster = self._cluster
        for server in cluster.founders:
            cluster.releases[server] = self._rng.choice((cluster.newest, earlier()))
