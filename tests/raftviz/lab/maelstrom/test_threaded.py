"""What the protocol offers a threaded program: stalls, polling, guessed logs and own findings."""

import io
import json
from pathlib import Path

import pytest

from raft.core.events import RoleChanged, TimerArmed
from raftviz.api.lab import LabError
from raftviz.commands.availability import available, refusal
from raftviz.commands.groups import COMMAND_GROUPS
from raftviz.commands.language import parse
from raftviz.commands.servers import Preempt
from raftviz.commands.syntax.reader import CommandError
from raftviz.diagnosis.programs.reports import ADVICE
from raftviz.lab.maelstrom import findings
from raftviz.model.capabilities import BUILT_IN, MAELSTROM
from raftviz.model.checkers.properties import PROPERTIES
from raftviz.model.events import (
    LogGuessed,
    MessageSent,
    SourcePlace,
    Topic,
    Verdict,
    ViolationReported,
    Warned,
)
from raftviz.model.text.events import describe, verdict_text
from raftviz.model.text.json import message_json
from raftviz.model.view import ClusterView
from raftviz.script.parser import read_script
from raftviz.script.runner import Transcript
from raftviz.seeds import run as seeds
from tests.programs import python_program
from tests.raftviz.lab.maelstrom.driver import options_for, play, puppet, say, to

pytestmark = pytest.mark.usefixtures("forked_programs")


def threaded(*flags):
    return python_program(Path(__file__).with_name("threaded.py"), *flags)


def tell(type_, server=1, **fields):
    return say({"dest": "lab", "body": {"type": type_, **fields}}, server)


def verdicts(played):
    return {verdict.promise: verdict.text for verdict in played.of(Verdict)}


# --- Stalls ------------------------------------------------------------------------------------


def test_preempt_takes_servers_and_a_short_duration():
    assert parse("preempt 1 2 40 ms") == Preempt((1, 2), 0.04)
    with pytest.raises(CommandError, match="at most 5s"):
        parse("preempt 2 6s")


def test_built_in_servers_are_not_offered_preempt():
    assert "has no threads to stall" in refusal(parse("preempt 2 40ms"), BUILT_IN)
    for supports in (BUILT_IN, MAELSTROM):
        names = [spec.name for spec in available(COMMAND_GROUPS, supports)["servers"]]
        assert ("preempt" in names) == (supports is MAELSTROM)


async def test_a_stall_reaches_only_a_running_program_that_offered_it():
    lines = "wait 15ms", "preempt 2 40ms", "pause 1", "kill 2", "preempt 1 2 40ms"
    played = await play(threaded(), *lines)
    assert (played.printed(1), played.printed(2)) == ([], ["stalls 0.04 at 0.015"])
    assert played.texts[-1] == "S1 is paused; S2 is dead"
    assert 'init_ok lacks "stalls"' in (await play(puppet(), "preempt 1 1s")).texts[0]


async def test_a_fork_replays_a_stall():
    played = await play(
        threaded(), "wait 15ms", "preempt 2 40ms", "wait 15ms", "kill 2", "fork 20ms"
    )
    assert played.answers[-1].ok, played.texts
    assert played.view.servers[2].variables.current == {"stalled_at": "0.015"}


# --- Polling -----------------------------------------------------------------------------------


async def test_a_program_that_polls_has_no_timer():
    played = await play(threaded(), "wait leader != 0", "wait 100ms")
    assert played.view.leader
    assert not played.of(TimerArmed)
    assert not any(server.timer.is_armed for server in played.view.servers.values())


@pytest.mark.thorough_variants
@pytest.mark.parametrize("step", ["step", "step timer", "step event", "step until term > 0"])
async def test_a_step_passes_the_polls_that_do_nothing(step):
    running = await play(threaded(), "wait term > 0")
    stepped = await play(threaded(), "freeze", step)
    assert stepped.of(RoleChanged) == running.of(RoleChanged) != []
    assert stepped.view.time == pytest.approx(running.view.time)


async def test_polls_do_not_carry_an_advance_beyond_its_end():
    played = await play(threaded(), "freeze", "advance 95ms")
    assert (played.view.time, played.view.term) == (pytest.approx(0.095), 0)


async def test_a_step_gives_up_on_programs_that_only_poll(monkeypatch):
    monkeypatch.setattr("raftviz.lab.cluster.stepper.MAX_QUIET_SECONDS", 0.1)
    played = await play(threaded("quiet"), "freeze", "step")
    assert played.texts[-1] == "nothing but polling for 0.1 s"


# --- Guessed logs ------------------------------------------------------------------------------

_UNREST = b"wait leader != 0\nwait 100ms\nkill leader\nwait leader != 0\nrestart all\n" * 6
_NO_LOG = b"""expect commit == 0 && servers.all(s, s.log.size() + s.last_index + s.snapshot == 0)
expect servers.all(s, s.commit + s.applied + s.kv.size() == 0)"""


@pytest.mark.thorough
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_nothing_fails_on_a_guessed_log(seed):
    options = options_for(threaded(), servers=3, seed=seed)
    runner = seeds.play(options, read_script(_UNREST + _NO_LOG, 3))
    assert runner.failure is None
    assert runner.view.term > 6
    assert any(server.log.last_index for server in runner.view.servers.values())


async def test_the_same_log_is_a_violation_unless_it_is_a_guess():
    assert verdicts(await play(threaded("trusted"), "wait 1s"))


async def test_one_guess_stops_the_checks_of_all_logs_but_not_of_elections():
    logs = [tell("state", n, term=1, role="leader", log=[{"term": 1, "op": n}]) for n in (1, 2)]
    assert verdicts(await play(puppet(), *logs)).keys() == {"Election Safety", "Log Matching"}
    assert verdicts(await play(puppet(), tell("guessed"), *logs)).keys() == {"Election Safety"}


async def test_a_second_vote_is_seen_although_a_guessed_entry_changes_with_it():
    votes = [tell("state", term=1, voted_for=n, log=[{"term": 1, "op": n}]) for n in ("n1", "n2")]
    assert verdicts(await play(puppet(), tell("guessed"), *votes)).keys() == {"One Vote a Term"}


async def test_a_guess_is_announced_once_and_reaches_a_late_viewer():
    played = await play(threaded(), "kill 1", "restart 1", "kill 1")
    first, _ = (emitted for emitted in played.events if isinstance(emitted.what, LogGuessed))
    assert describe(first) == "S1 only guesses its log (?): logs are not checked"
    late = ClusterView()
    for event in played.view.as_events():
        late.apply(event)
    assert all(server.log.is_guessed for server in late.servers.values())


# --- Applied ops, violations and advice --------------------------------------------------------


async def test_different_ops_at_one_index_violate_state_machine_safety():
    same = (
        tell("applied", index=4, op={"a": 1, "b": 2}),
        tell("applied", 2, index=4, op={"b": 2, "a": 1}),
    )
    other = tell("applied", index=5, op="x"), tell("applied", 2, index=5, op="y")
    played = await play(puppet(), tell("guessed"), *same, *other)
    text = 'S2 applied "y" at index 5, but S1 applied "x"'
    assert verdicts(played) == {"State Machine Safety": text}


async def test_applied_ops_outlast_a_process_and_only_the_latest_are_kept(monkeypatch):
    monkeypatch.setattr(findings, "KEPT_INDEXES", 2)
    before = (tell("applied", index=index, op=0) for index in (1, 2, 3))
    after = (tell("applied", index=index, op=1) for index in (1, 3))
    played = await play(puppet(), *before, "kill 1", "restart 1", *after)
    assert [*verdicts(played).values()] == ["S1 applied 1 at index 3, but S1 had applied 0"]


async def test_a_reported_violation_is_a_verdict_that_leads_to_its_turn():
    lines = (tell("violation", 2, property="Order of Indexes", text=t) for t in ("\x1b" * 99, "b"))
    played = await play(puppet(), *lines)
    (verdict,) = played.of(Verdict)
    (cause,) = (event for event in played.events if isinstance(event.what, ViolationReported))
    assert verdict.text.startswith(r"S2 \x1b")
    assert len(verdict.text) <= 3 + findings.MAX_TEXT
    assert (verdict.violated, verdict.origins, cause.source) == (True, (cause.sequence,), 2)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("line", "problem"),
    [
        (tell("violation", property="Order", text=""), ", ".join(PROPERTIES)),
        (tell("violation", property=[], text=""), "the property must be one of"),
        (tell("violation", property="Log Matching"), "must be a string"),
        (tell("applied", index="1", op=1), "applied needs a whole number"),
        (tell("applied", index=1), "and an op"),
        (tell("warning", text=1), "the text of a warning must be a string"),
        (tell("source", act=[], index=1, line="a.py:1"), "one of deletion, commit, snapshot"),
        (tell("source", act="commit", line="a.py:1"), "source needs a whole number"),
        (tell("source", act="commit", index=1, line=1), "and a string as its line"),
    ],
)
async def test_an_invalid_finding_is_a_protocol_error(line, problem):
    played = await play(puppet(), line, lambda played: played.view.servers[1].process.exit)
    assert problem in played.view.servers[1].process.exit


async def test_warnings_are_distinct_printable_and_limited(monkeypatch):
    monkeypatch.setattr(findings, "MAX_WARNINGS", 2)
    lines = (tell("warning", 2, text=text) for text in ("waits", "waits", "\x1b", "too many"))
    played = await play(puppet(), *lines)
    assert [warning.text for warning in played.of(Warned)] == ["S2 waits", r"S2 \x1b"]


async def test_warnings_of_one_kind_and_first_line_are_one_mistake():
    stacks = ["a.go:1", "a.go:7"], ["a.go:1", "a.go:8"], ["my raft.go:2"]
    named = (
        tell("warning", kind="lost", text=str(stack), lines=stack, index=4) for stack in stacks
    )
    bare = (tell("warning", text=f"waits {n} s at b.py:3", lines=n, term="one") for n in (1, 2))
    first, other, *waits = (await play(puppet(), *named, *bare)).of(Warned)
    lines = SourcePlace("a.go", 1), SourcePlace("a.go", 7)
    assert first.about == Topic("lost", (1,), index=4, lines=lines)
    assert other.mistake == ("lost", "my raft.go:2")
    assert waits[0].mistake == waits[1].mistake
    assert waits[0].about.location == "b.py:3"


def clue(name, text="the clue", server=1, **about):
    return tell("advice", server, advice={name: text}, **about)


_VOTES = [tell("state", term=2, voted_for=candidate) for candidate in ("n1", "n2")]
_OPS = [tell("applied", server, index=5, op=server) for server in (1, 2)]
_DISORDER = [tell("violation", property="Order of Indexes", text="skips one", index=5)]
_ONE_VOTE = "One Vote a Term"


@pytest.mark.parametrize(
    ("lines", "ending"),
    [
        ([clue(_ONE_VOTE, term=2), *_VOTES], ": the clue"),
        ([clue(_ONE_VOTE), *_VOTES], ": the clue"),
        ([clue(_ONE_VOTE, term=1), *_VOTES], ": in general"),
        ([clue(_ONE_VOTE, index=2), *_VOTES], ": in general"),
        ([clue(_ONE_VOTE, server=2, term=2), *_VOTES], ": in general"),
        ([clue(_ONE_VOTE, server=2), *_VOTES], ": in general"),
        ([clue(_ONE_VOTE, term=2), clue(_ONE_VOTE, ""), *_VOTES], ": in general"),
        ([clue("State Machine Safety", index=5), *_OPS], ": the clue"),
        ([clue("State Machine Safety", index=4), *_OPS], "S1 applied 1"),
        ([clue("Order of Indexes", index=5), *_DISORDER], ": the clue"),
        ([clue("Order of Indexes", index=4), *_DISORDER], "skips one"),
    ],
)
async def test_a_clue_ends_only_a_verdict_on_its_server_and_its_term_or_index(lines, ending):
    program = puppet(json.dumps({"advice": {_ONE_VOTE: "in general"}}))
    (verdict,) = (await play(program, *lines)).of(Verdict)
    assert verdict.text.endswith(ending)


async def test_a_verdict_has_the_lines_and_fields_of_its_clue():
    offer = clue(_ONE_VOTE, term=2, lines=["raft.go:9"], fields=["votedFor"])
    (verdict,) = (await play(puppet(), offer, *_VOTES)).of(Verdict)
    assert verdict.about == Topic("", (1,), 2, 0, (SourcePlace("raft.go", 9),), ("votedFor",))


@pytest.mark.parametrize("advice", [[], {"Storage": "save"}, {"Stable Storage": 1}])
async def test_invalid_advice_is_a_protocol_error(advice):
    with pytest.raises(LabError, match="must"):
        await play(puppet(json.dumps({"advice": advice})))


async def test_a_verdict_ends_with_the_advice_of_the_program():
    advice = {"Stable Storage": "call persist()", "Order of Indexes": "x" * 195 + " end"}
    lines = (
        tell("state", term=1),
        say(to("n2", "again", term=1)),
        "kill 1",
        "restart 1",
        tell("violation", property="Order of Indexes", text="y" * 500),
    )
    forgetful = puppet("forgets", json.dumps({"advice": advice}))
    lost, reported = (await play(forgetful, *lines)).of(Verdict)
    assert lost.text.endswith("although it had reached term 1: call persist()")
    assert verdict_text(reported).endswith("x end (Figure 2)")
    assert ADVICE in (await play(puppet("forgets"), *lines)).of(Verdict)[0].text


# --- Other members of a line -------------------------------------------------------------------


@pytest.mark.thorough
async def test_other_members_of_a_line_are_delivered_but_not_shown():
    shown = {"src": "n1", **to("n2", "echo")}
    line = json.dumps({**shown, "gob": "AAEC"})
    played = await play(puppet(), say(line), lambda played: played.printed(2))
    assert played.printed(2) == [line]
    (sent,) = (event for event in played.events if isinstance(event.what, MessageSent))
    assert json.loads(message_json(sent.what.message)) == shown
    assert "AAEC" not in describe(sent)


# --- The summary of a run ----------------------------------------------------------------------


@pytest.mark.thorough
def test_a_run_claims_nothing_for_the_properties_of_guessed_logs():
    output = io.StringIO()
    seeds.play(options_for(threaded()), read_script(b"wait 1ms", 2), Transcript(output))
    assert output.getvalue().endswith(
        "? election ? append-only ? matching ? completeness ? machine"
        " · the program has reported no election · the logs are guesses, and not checked\n"
    )
