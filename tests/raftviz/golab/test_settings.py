"""How the findings about a lab change the options and the plans of seeds. These need no Go."""

import pytest

from raftviz.api.flags import with_measured
from raftviz.api.trust import Trusted
from raftviz.model.events import Program
from raftviz.seeds.run import SeedJob

MEASURED = {"election_timeout": (1.0, 2.0), "heartbeat": 0.4}


@pytest.mark.parametrize(
    ("stated", "election_timeout", "heartbeat"),
    [
        ({}, (1.0, 2.0), 0.4),
        ({"heartbeat": 0.1}, (1.0, 2.0), 0.1),
        ({"election_timeout": (3.0, 4.0)}, (3.0, 4.0), 0.4),
        ({"election_timeout": (0.2, 0.3)}, (0.2, 0.3), 0.18),
        ({"election_timeout": (0.2, 0.3), "heartbeat": 0.19}, (0.2, 0.3), 0.19),
    ],
    ids=["neither", "heartbeat", "long-timeout", "short-timeout", "both"],
)
def test_a_measured_timeout_applies_unless_it_is_stated(stated, election_timeout, heartbeat):
    settings = with_measured({"servers": 3, "measured": MEASURED, **stated})
    assert settings == {"servers": 3, "election_timeout": election_timeout, "heartbeat": heartbeat}


@pytest.mark.parametrize("seed", [1, 2], ids=["with-preempt", "without-preempt"])
def test_only_a_program_without_threads_must_keep_its_last_leader(seed):
    settings = {"programs": Trusted((Program(0, "./raft"),)), "maelstrom": True}
    plain, threaded = (
        SeedJob(settings=settings, stalls=stalls).plan(seed) for stalls in (False, True)
    )
    put_succeeds, get_succeeds, leader_lasts, *_of_go_labs = plain.expectations

    def demands(plan):
        return [command for command in plan.commands() if command.startswith("expect")]

    assert demands(plain) == [put_succeeds, get_succeeds, leader_lasts]
    assert demands(threaded) == [put_succeeds, get_succeeds]
