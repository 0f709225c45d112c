"""Whatever procedure passes on a release passes now. The table says where each one fails."""

import pytest

from tests.compatibility.procedures import procedures
from tests.compatibility.procedures.site import Site
from tests.compatibility.test_rolling_upgrade import library_of
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT

RELEASES = OLDEST, OLDER, LATEST = "3e46f83e", "ba288a88", "9e85b536"
KNOWN_STALL_SECONDS = 20  # not a deadline: how long a procedure that must fail is watched

FAILS_ON = {
    procedures.kill_and_restart_all: (),
    procedures.replace_a_member: (),
    procedures.replace_a_disk: (),
    procedures.replace_a_disk_beside_a_mistyped_peer: (OLDEST,),
    procedures.restore_a_backup_as_a_new_cluster: (),
    procedures.swap_a_directory_under_its_server: RELEASES,
    procedures.move_a_server: (OLDEST,),
    procedures.move_each_server_with_its_first_peers: (LATEST,),
    procedures.move_the_leader_while_a_disk_is_lost: (LATEST,),
    procedures.move_all_voters_away_from_a_learner: (),
    procedures.start_a_replacement_before_the_old_process_stops: (LATEST,),
    procedures.start_a_copied_directory_before_the_old_process_stops: (LATEST,),
    procedures.replace_a_silent_host_under_its_name: RELEASES,
    procedures.run_a_copy: (),
    procedures.restart_a_copy_whose_peers_omit_a_learner: (LATEST,),
    procedures.restart_a_copy_that_has_its_own_secret: (),
}
RACING = {
    procedures.start_a_copied_directory_before_the_old_process_stops,
    procedures.run_a_copy,
    procedures.restart_a_copy_whose_peers_omit_a_learner,
}
"""Before the latest release, two processes with one id displaced each other, so chance decides."""
BY_CHANCE = {(procedures.move_the_leader_while_a_disk_is_lost, OLDEST)}
"""The other cells that pass in some runs and stall in others."""
CELLS = [
    (procedure, release)
    for procedure in FAILS_ON
    for release in RELEASES
    if release == LATEST or procedure not in RACING
    if (procedure, release) not in BY_CHANCE
]


async def play(procedure, folder, library, patience=DEADLINE):
    site = Site(folder, library, patience)
    try:
        await procedure(site)
    finally:
        await site.close()


@pytest.mark.thorough
@pytest.mark.parametrize("procedure", FAILS_ON)
async def test_a_procedure_passes(procedure, tmp_path):
    await play(procedure, tmp_path, ROOT)
    for log in tmp_path.glob("*.log"):
        assert "Traceback" not in log.read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(("procedure", "release"), CELLS)
async def test_the_table_is_true_of_a_release(procedure, release, tmp_path, tmp_path_factory):
    library = library_of(release, tmp_path_factory)
    if release in FAILS_ON[procedure]:
        with pytest.raises(AssertionError, match="never"):
            await play(procedure, tmp_path, library, KNOWN_STALL_SECONDS)
    else:
        await play(procedure, tmp_path, library)
