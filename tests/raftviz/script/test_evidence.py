"""A failure quotes the facts that lead to its cause."""

import pytest

from raft.cli.serve import FAILED
from raft.core.events import Role
from raft.core.messages import ServerId
from raft.deterministic.loop import simulate
from raftviz.model.events import (
    Printed,
    ProofStep,
    RoleGuessed,
    ServerExited,
    Topic,
    Verdict,
    Warned,
)
from raftviz.script.evidence import QUOTED_OF_TRACEBACK, last_output
from tests.raftviz.script.test_runner import Play, killed


def failed(*events):
    """Return the runner of a script whose expectation fails after these events."""

    async def main():
        play = Play("put x 1\nexpect false")
        play.lab.react("put x 1", *events)
        await play.run()
        return play.runner

    return simulate(main())


def test_an_unmet_expectation_shows_servers_warnings_and_distinct_prints():
    campaigns = [(1, Printed(f"campaign {term}")) for term in range(50)]
    warnings = [Warned(f"S{server} is wrong\x1b", Topic("wrong")) for server in (1, 2)]
    proof = failed((3, Printed("no handler")), *campaigns, *warnings, killed(5)).failure.proof
    assert proof[1].startswith("  S2: leader in term 3, log length 0, commit index 0, a timer is ")
    assert proof[4:6] == ("  S5: down", r"  warning: S2 is wrong\x1b")
    assert [line.partition(": ")[2] for line in proof[6:]] == ["no handler", "campaign 49"]


@pytest.mark.parametrize(
    "ending",
    [
        (),
        (Verdict("Election Safety", "§5.2", "S2 and S4 both lead term 3", "S4 wins"),),
        (ServerExited(ServerId(1), 81, "crashed", expected=False, status=FAILED),),
    ],
    ids=["expectation", "violation", "crash"],
)
def test_every_failure_quotes_a_warning_once_even_if_it_was_printed_too(ending):
    hold = "a goroutine holds a lock across a Call"
    prints = (1, Printed(hold)), (1, Printed("Call"))
    proof = failed(Warned(f"S1 is blocked: {hold}"), *prints, *ending).failure.proof
    assert [line for line in proof if hold in line] == [f"  warning: S1 is blocked: {hold}"]
    assert any(line.endswith("prints: Call") for line in proof)


def test_prints_do_not_reorder_a_proof_whose_lines_state_no_time():
    steps = (ProofStep(9.0, False), ProofStep(9.0, True), ProofStep(9.0, False))
    verdict = Verdict("Linearizability", "§8", "no order", "put\n  | [=]\n[ call", steps=steps)
    printed, *timeline = failed((1, Printed("hello")), verdict).failure.proof
    assert printed.endswith("hello")
    assert timeline == ["  │ put", "  │   | [=]", "  │ [ call"]


def test_a_guess_is_not_stated_as_a_fact():
    proof = failed((2, RoleGuessed(Role.LEADER, 3))).failure.proof
    assert proof[1].startswith("  S2: reports no state")


@pytest.mark.parametrize(("excess", "first"), [(0, "frame 0"), (1, "(earlier lines are left out)")])
def test_a_traceback_is_quoted_whole_or_its_cut_is_marked(excess, first):
    frames = [(1, Printed(f"frame {number}")) for number in range(QUOTED_OF_TRACEBACK + excess)]
    lines = last_output(failed(*frames).view.last_prints, 1)
    assert lines[0].text.endswith(first)
    assert len(lines) == len(frames)


def test_a_long_stack_trace_that_begins_with_its_error_keeps_its_top():
    texts = "earlier", "panic: nil map", *(f"frame {n}" for n in range(QUOTED_OF_TRACEBACK))
    lines = last_output(failed(*((1, Printed(text)) for text in texts)).view.last_prints, 1)
    assert [line.text.partition("prints: ")[2] for line in lines[1:3]] == [
        "panic: nil map",
        "frame 0",
    ]
    assert lines[-1].text.endswith("(later lines are left out)")
