"""Only the lab decides that a program hangs."""

import pytest

from raftviz.staged_check.course import STAGES
from tests.raftviz.staged_check.test_check import changed, check

HANGS = "it hangs (an endless loop, or a sleep?)"


@pytest.mark.thorough
def test_a_program_that_prints_the_words_for_a_hang_runs_in_every_stage(tmp_path):
    stages = list(STAGES)[:2]
    result = check(changed(tmp_path, f"become_leader(self): raise OSError({HANGS!r})"), *stages)
    assert [line.split()[1] for line in result.stdout.splitlines()[:2]] == ["FAILED", "FAILED"]
