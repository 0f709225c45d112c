"""A plan version keeps the runs that ``raftviz seeds --program`` draws for the correct Raft."""

from hashlib import sha256

import pytest

from raftviz.seeds.program_plan import PLAN_VERSION
from tests.programs import kv_raft
from tests.raftviz.seeds.test_program_seeds import job

DIGESTS = {
    8: {1: "af0dc5cc2c51", 2: "5dc1af627748", 3: "31875ec90cda", 4: "bc22422ef997"},
}
"""For each plan version and seed, the start of the SHA-256 of the run's commands."""


@pytest.mark.thorough_variants
@pytest.mark.usefixtures("forked_programs")
@pytest.mark.parametrize("seed", [1, 2, 3, 4])
def test_a_plan_version_keeps_its_runs(seed):
    commands = "\n".join(job(kv_raft()).run(seed).plan.commands())
    digest = sha256(commands.encode()).hexdigest()
    advice = "raise PLAN_VERSION, and add that version to DIGESTS"
    assert digest.startswith(DIGESTS[PLAN_VERSION][seed]), advice
