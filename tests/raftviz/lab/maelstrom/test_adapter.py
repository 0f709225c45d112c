"""A Maelstrom program gets its input, and the lab carries its messages and replies."""

import json

import pytest

from raft.core.events import Role
from raft.machine import kv
from raft.wire.frames import JsonMessage, Read
from raftviz.api.options import started_event
from raftviz.commands.availability import available, chaos_kinds, refusal
from raftviz.commands.language import TABLE, parse
from raftviz.lab.backends.launcher import START_METHOD, start_launcher
from raftviz.lab.launch import batch
from raftviz.lab.maelstrom import clients
from raftviz.lab.maelstrom.clients import FIRST_ALIAS
from raftviz.lab.maelstrom.guess import next_guess
from raftviz.lab.maelstrom.lines import OutputLine
from raftviz.model import events as ev
from raftviz.model.capabilities import capabilities
from tests.programs import ONE_CANDIDATE, kv_raft
from tests.raftviz.lab.maelstrom.driver import options_for, play, puppet, say, to
from tests.support.deadline import DEADLINE
from tests.support.systems import START_METHODS, needs_zygote


@pytest.mark.thorough
async def test_init_gives_a_new_seed_and_a_directory_that_outlasts_a_kill(monkeypatch):
    monkeypatch.setenv("PUPPET", "inherited")
    restart = ("kill 1", "wait 1s", "restart 1")
    run = await play(
        puppet("verbose"), "put save kept @1", *restart, "kill 1", "disk 1 wipe", "restart 1"
    )
    first, second, wiped = (json.loads(text) for text in run.printed(1) if text.startswith("{"))
    assert (first["node_id"], first["node_ids"], first["env"]) == ("n1", ["n1", "n2"], "inherited")
    assert (first["election_timeout"], first["heartbeat"]) == ([0.15, 0.3], 0.05)
    assert (first["now"], second["now"]) == (0, 1)
    assert len({first["seed"], second["seed"], json.loads(run.printed(2)[0])["seed"]}) == 3
    assert (first["files"], sorted(second["files"]), wiped["files"]) == ([], ["folder", "kept"], [])


@pytest.mark.thorough
@pytest.mark.parametrize("method", START_METHODS)
async def test_the_streams_are_pipes_as_under_maelstrom(monkeypatch, method):
    """With a socket, /dev/stdin does not open, and asyncio closes its pipe to standard output."""
    monkeypatch.setattr(batch, "_new_launcher", lambda options: start_launcher(spares=False))
    monkeypatch.setenv(START_METHOD, method)
    run = await play(puppet("pipes"), "wait 1ms", servers=1)
    assert run.printed() == ["[True, True]"]


@pytest.mark.thorough
async def test_messages_pass_through_the_network_and_can_be_selected_by_their_type():
    vote = say(to("n2", "requestVote", Term=4))
    run = await play(
        puppet(),
        *(vote, "wait 20ms", vote, "drop RequestVote 1 -> 2", "wait 20ms"),
        *("cut 1 -> 2", vote, "wait 20ms", say(to("n1", "note"))),
    )
    assert run.printed() == ["requestVote from n1 at 0.010", "note from n1 at 0.060"]
    sent = run.of(ev.MessageSent)[0].message
    assert sent == JsonMessage(1, 2, 4, "requestVote", sent.line)
    reasons = [dropped.reason for dropped in run.of(ev.MessageDropped)]
    assert reasons == [ev.DropReason.BY_HAND, ev.DropReason.LINK_CUT]


@pytest.mark.thorough
async def test_another_server_can_answer_a_forwarded_request():
    run = await play(puppet("verbose"), "put forward n2 @1", "get forward @2")
    assert run.texts == ["forward = n2 is stored", "forward is n2"]
    assert run.printed(2)[1:] == ["c1 writes 'forward' 'n2'"]


@pytest.mark.thorough
async def test_error_codes_decide_the_outcome():
    run = await play(puppet(), *(f"put fail {code} @1" for code in (11, 14, 13, 1000)), "get x")
    outcomes = [returned.outcome.name for returned in run.of(ev.OperationReturned)]
    assert outcomes == ["FAILED", "FAILED", "UNKNOWN", "UNKNOWN", "OK"]
    assert '"code": 14' in run.texts[1]
    assert run.texts[-1] == "there is no x"


@pytest.mark.thorough
async def test_error_11_from_every_server_is_named():
    run = await play(puppet(), "put fail 11")
    assert "S1 answered with error 11" in run.texts[0]
    assert "S2 answered with error 11" in run.texts[0]
    assert "does not lead" not in run.texts[0]


@pytest.mark.thorough
async def test_the_first_read_ok_without_a_value_is_quoted():
    members = {"value": None}, {"result": 7}, {"result": 8}
    replies = (say(to("c9", "read_ok", in_reply_to=1, **member)) for member in members)
    run = await play(puppet(), *replies)
    [warning] = run.of(ev.Warned)
    assert '"result": 7' in warning.text
    assert not run.of(ev.Verdict)


@pytest.mark.thorough
async def test_a_client_without_a_reply_is_not_used_again():
    lost = ("cut 1 -> 2", "put forward n2 @1")
    run = await play(puppet("verbose"), "put a 1 @1", "put a 2 @1", *lost, "put a 3 @1")
    assert run.printed(1)[1:] == ["c1 writes 'a' 1", "c1 writes 'a' 2", "c2 writes 'a' 3"]


def test_only_the_latest_unanswered_requests_are_remembered(monkeypatch):
    monkeypatch.setattr(clients, "MAX_PENDING", 2)
    lin_kv, answered = clients.LinKvClients(), []
    read = Read(kv.encode_query(kv.Get(b"x")))
    requests = [json.loads(lin_kv.begin(read, "n1", None, answered.append)) for _ in range(5)]
    for request in requests:
        reply = to(request["src"], "read_ok", in_reply_to=request["body"]["msg_id"])
        lin_kv.answer(OutputLine.parse(json.dumps(reply).encode()))
    assert len(answered) == 2


async def test_a_program_that_reports_no_state_gets_only_integers():
    run = await play(puppet("plain", "verbose"), "put x hello @1", "put 7 x @1", "get x @1")
    first, second = FIRST_ALIAS, FIRST_ALIAS + 1
    assert run.printed(1)[1:] == [f"c1 writes {first} {second}", f"c1 writes 7 {first}"]
    assert run.texts[-1] == "x is hello"


async def test_an_integer_is_never_mistaken_for_an_alias():
    writes = (r'put a "\xff" @1', f"put b {FIRST_ALIAS} @1")
    run = await play(puppet(), *writes, "get a @1", "get b @1")
    assert run.texts[-2:] == [r"a is \xff", f"b is {FIRST_ALIAS}"]


async def test_a_deadline_within_a_rounding_error_of_now_is_met():
    run = await play(puppet(), "wait 100ms", "put timer 1e-12 @1", "wait 1s")
    assert run.printed() == ["timer at 0.100"]


async def test_a_timer_fires_on_time_and_waits_while_time_is_frozen():
    run = await play(
        puppet(),
        *("put timer 100 @2", "wait 200ms"),
        *("put timer 5 @2", say(to("n2", "ping")), "freeze", "step message", "step"),
        *("put timer 1000 @2", "fire 2", "timeout 2"),
    )
    assert all(answer.ok for answer in run.answers)
    assert run.printed() == [
        "timer at 0.100",
        "ping from n1 at 0.205",  # the program's clock waits before its timer
        "timer at 0.210",
        "timer at 1.210",
        "timeout from lab at 1.210",
    ]


@pytest.mark.thorough
async def test_a_paused_program_gets_its_input_when_it_resumes():
    run = await play(puppet(), "pause 2", say(to("n2", "ping")), "wait 1s", "resume 2")
    assert run.printed() == ["ping from n1 at 1.000"]


@pytest.mark.thorough
async def test_commands_that_need_more_than_the_protocol_are_refused():
    lines = (
        *("power 1", "disk 1 full", "break vote-twice", "add 3", "transfer 2", "delete x"),
        *("put x 1 once", "get x stale", "load 2 clients sessions 1", "load 9/s delete 100%"),
        *("chaos on kinds kill power", "chaos on kinds disk"),
    )
    run = await play(puppet(), *lines)
    assert [text[:19] for text in run.texts] == ["a Maelstrom program"] * len(lines)


async def test_chaos_duplicates_no_message_unless_it_is_asked_to():
    """A forwarded write would take effect twice, although the program is correct for Maelstrom."""
    assert "duplicate" not in chaos_kinds(started_event(options_for(puppet())).supports)
    run = await play(puppet(), "chaos on kinds duplicate")
    assert run.answers[0].ok


IN_NO_PROGRAM = (
    "power break mend delete lesson logs add promote demote remove replace transfer probe"
    " members snapshot"
)
NOT_IN_REAL_TIME = "rate freeze thaw step advance run fork undo lesson logs"


@pytest.mark.parametrize(
    ("maelstrom", "real_time", "refused"),
    [
        (False, False, "preempt"),
        (False, True, f"{NOT_IN_REAL_TIME} preempt"),
        (True, False, IN_NO_PROGRAM),
        (True, True, f"{IN_NO_PROGRAM} {NOT_IN_REAL_TIME} timeout fire clock"),
    ],
)
def test_the_screen_offers_the_commands_that_the_lab_supports(maelstrom, real_time, refused):
    supports = capabilities(maelstrom=maelstrom, real_time=real_time)
    offered = available({"": TABLE}, supports)[""]
    not_offered = {spec.name for spec in TABLE} - {spec.name for spec in offered}
    assert not_offered == {*refused.split(), "propose", "query"}
    assert [spec.name for spec in offered if refusal(parse(spec.example), supports)] == []


@pytest.mark.slow
@needs_zygote
async def test_chaos_repeats_by_its_seed_with_either_launcher(monkeypatch):
    lines = ("load 50/s", "chaos on seed 3 every 100ms", "wait 3s")
    runs = []
    monkeypatch.setattr(batch, "_new_launcher", lambda options: start_launcher(spares=False))
    for method in ("fork", "spawn"):
        monkeypatch.setenv(START_METHOD, method)
        run = await play(kv_raft(), *lines, servers=3)
        runs.append([(e.virtual_time, e.source, e.what) for e in run.events if _is_portable(e)])
        assert not run.view.verdicts
        assert not [command for command in run.of(ev.CommandGiven) if "Maelstrom" in command.answer]
    assert runs[0] == runs[1]


def _is_portable(event):
    return not hasattr(event.what, "pid")


@pytest.mark.thorough
async def test_the_role_of_a_program_that_reports_no_state_is_guessed():
    elected = f"wait leader != 0 within {DEADLINE:g}s"
    run = await play(ONE_CANDIDATE, elected, "put x 1", "get x", real_time=True)
    assert run.texts[-1] == "x is 1"
    assert all(server.is_guessed and not server.log.entries for server in run.view.servers.values())
    assert Role.LEADER in [guess.role for guess in run.of(ev.RoleGuessed)]


def test_a_reply_named_vote_does_not_make_its_sender_a_candidate():
    line = json.dumps(to("n2", "vote", term=3, vote_granted=True, in_reply_to=1))
    guess = next_guess(ev.RoleGuessed(Role.FOLLOWER, 2), JsonMessage(1, 2, 3, "vote", line))
    assert guess == ev.RoleGuessed(Role.FOLLOWER, 3)


@pytest.mark.thorough
async def test_a_guess_decides_no_verdict_and_a_report_does():
    claims = [say(to("lab", "state", role="leader", term=1), server) for server in (1, 2)]
    assert "Election Safety" in (await play(puppet(), *claims)).view.verdicts
    run = await play(puppet("plain", "leads"), "wait 1s")
    assert [server.role for server in run.view.servers.values()] == [Role.LEADER] * 2
    assert not run.view.verdicts
