"""A Raft that has just what the tutorial teaches up to a stage passes it, but not the next."""

import json

import pytest

from raftviz.staged_check.course import STAGES
from tests.programs import ELECTION, FOLDER, python_program
from tests.raftviz.staged_check.test_check import judge

NAMES = list(STAGES)
END_RUNGS = {"election": ELECTION, "snapshots": python_program(FOLDER / "snapshots.py")}
BEFORE_IT_IS_TAUGHT = {
    "replication": "failed",
    "partitions": "failed",
    "persistence": "failed",
    "figure-8": "passed",  # it adds no rule
    "unreliable-network": "failed",
    "snapshots": "skipped",
}


def status(stage, *flags, taught):
    program = END_RUNGS.get(taught) or python_program(FOLDER / "ladder.py", taught, *flags)
    [result] = json.loads(judge(program, stage, "--json").stdout)["stages"]
    return result["status"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("stage", NAMES)
def test_a_rung_passes_its_stage(stage):
    assert status(stage, taught=stage) == "passed"


@pytest.mark.slow
@pytest.mark.parametrize("stage", [name for name in NAMES if name not in END_RUNGS])
def test_a_rung_whose_leader_appends_a_no_op_passes_its_stage(stage):
    assert status(stage, "--no-op", taught=stage) == "passed"


@pytest.mark.thorough
@pytest.mark.parametrize("stage", NAMES[1:])
def test_a_stage_needs_what_the_tutorial_adds_for_it(stage):
    previous = NAMES[NAMES.index(stage) - 1]
    assert status(stage, taught=previous) == BEFORE_IT_IS_TAUGHT[stage]
