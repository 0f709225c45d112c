"""A program that breaks the protocol is reported with the offending line, and the lab goes on."""

import asyncio
import json
import time

import click
import pytest

from raftviz.api.lab import LabError
from raftviz.cli.programs import with_protocol
from raftviz.lab.backends import prints
from raftviz.lab.backends import process as lockstep_process
from raftviz.lab.maelstrom import lines, process
from raftviz.model import events as ev
from tests.raftviz.lab.maelstrom.driver import options_for, play, puppet, say, to

pytestmark = pytest.mark.usefixtures("forked_programs")

VIOLATIONS = [
    ("hello \x1b[2J", r"not JSON (write debug output to standard error): hello \x1b[2J"),
    ('{"a": "' + "." * 200 + '"}{"b": 2}', "in one call): …" + "." * 58 + '"}{"b": 2}'),
    ('{"dest": n2}', "invalid JSON (Expecting value, column 10)"),
    ("[" * 1000, "not JSON"),
    ("[" * 99 + "]" * 99, "nested over 64 levels deep"),
    ('{"dest": "n2"}', 'found: {"dest": "n2"}'),
    (to("n7", "read"), 'dest must be a client, lab or one of n1, n2: {"dest": "n7"'),
    *(
        (to(service, "read"), f"does not provide Maelstrom's service {service}: {{")
        for service in ("lin-kv", "seq-kv", "lww-kv", "lin-tso")
    ),
    (to("n0", "read"), "there is no n0; add --exact to number the nodes as Maelstrom does"),
    ({"dest": "n2", "body": {}}, '"type", unless you add --exact'),
    ("{", "each message on one line, without indentation: {"),
    ('{ "src": "n1",', "each message on one line"),
    (to("lab", "hello"), "only the types state, idle, guessed"),
    (to("lab", "state", term="3"), '"term" of state is "3", expected a whole number from 0'),
    (to("lab", "idle", next=0), "next must be later than the tick's time"),
    # Both lines are one write: the first ends the turn, so the lab would not wait for the second.
    ("\n".join([json.dumps(to("lab", "idle"))] * 2), "it wrote a message after idle"),
]


@pytest.mark.thorough
async def test_each_violation_ends_only_that_process():
    commands = [command for line, _ in VIOLATIONS for command in (say(line), "restart 1")]
    run = await play(puppet(), *commands, "put x 1 @1", "put x 2 @2")
    exits = run.of(ev.ServerExited)
    for exited, (_, expected) in zip(exits, VIOLATIONS, strict=True):
        assert (exited.server, exited.expected, exited.hung) == (1, False, False)
        assert expected in exited.how
    assert run.texts[-2:] == ["x = 1 is stored", "x = 2 is stored"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("padding", "limit", "expected"),
    [
        (0, "MAX_LINES_PER_SECOND", "over 1,000 lines in a second, the last: {"),
        (100, "MAX_BYTES_PER_SECOND", "over 1,000 bytes in a second"),
        (2000, "MAX_LINE_BYTES", "a line of over 1,000 bytes: {"),
    ],
)
async def test_a_flood_is_ended(monkeypatch, padding, limit, expected):
    monkeypatch.setattr(lines, limit, 1000)
    run = await play(puppet(), f"put flood {padding} @1", "put x 1 @2")
    assert expected in run.view.servers[1].process.exit
    assert run.texts[-1] == "x = 1 is stored"


@pytest.mark.thorough
async def test_a_report_may_be_longer_than_a_message():
    run = await play(puppet(), "put log 2000 @1", "put send 999000 @1", "put send 1000000 @1")
    assert len(run.view.servers[1].log.entries) == 2000
    assert len(run.of(ev.MessageSent)) == 1
    assert run.view.servers[1].process.exit.startswith(
        "it sent a message of over 1,000,000 bytes: {"
    )


async def test_all_of_standard_error_belongs_to_its_turn_up_to_the_limit():
    most = prints.MAX_PRINTED_PER_SECOND
    run = await play(puppet(), "put chatter 20000 @1", "wait 1s", "put chatter 1 @1")
    assert run.printed() == [*(f"line {number}" for number in range(most)), "line 0"]
    times = [event.virtual_time for event in run.events if isinstance(event.what, ev.Printed)]
    assert times == [0] * most + [1]
    (warning,) = run.of(ev.Warned)
    assert warning.text.startswith("S1 printed over 2,000 lines a second")


async def test_a_reply_that_names_no_request_is_reported_once():
    reply = say(to("c1", "write_ok"))
    run = await play(puppet(), reply, reply)
    (warning,) = run.of(ev.Warned)
    assert warning.text.startswith('S1 sent a client a message without in_reply_to: {"dest": "c1"')
    assert run.view.servers[1].process.alive


async def test_a_traceback_precedes_the_exit():
    run = await play(puppet(), "put raise boom @2", "wait 1ms")
    kinds = [type(event.what) for event in run.events]
    assert ev.Printed not in kinds[kinds.index(ev.ServerExited) :]
    assert run.printed(2)[0] == "Traceback (most recent call last):"
    assert run.view.servers[2].process.exit == "exit status 1: RuntimeError: boom"


async def test_the_prints_after_a_violation_do_not_depend_on_when_the_lab_reads_it():
    run = await play(puppet(), "put blurt 1 @1")
    assert run.view.servers[1].process.exit.endswith("standard error): oops")
    assert run.printed() == ["after the garbage"]


async def test_a_hanging_program_is_killed(monkeypatch):
    def hurry(run):
        monkeypatch.setattr(lockstep_process, "HANG_SECONDS", 0.05)
        return True

    run = await play(puppet(), "wait 1ms", hurry, "put hang 1 @1")
    assert run.view.servers[1].process.exit.startswith(
        "it hangs (an endless loop, or a sleep?): no idle in 0.05 s after {"
    )
    assert '"key":"hang"' in run.view.servers[1].process.exit
    [exited] = run.of(ev.ServerExited)
    assert exited.hung
    assert exited in [event.what for event in run.view.as_events()]  # for a late viewer


async def test_a_program_is_not_blamed_for_the_time_that_the_lab_was_suspended(monkeypatch):
    begin_turn, suspensions = process.MaelstromProcess._send, []

    def begin_and_suspend(self, items):
        begin_turn(self, items)
        suspensions.append(60)  # as by Ctrl-Z

    loop = asyncio.get_running_loop()
    monkeypatch.setattr(process.MaelstromProcess, "_send", begin_and_suspend)
    monkeypatch.setattr(loop, "time", lambda: time.monotonic() + sum(suspensions))
    run = await play(puppet(), "put x 1 @1", servers=1)
    assert run.texts == ["x = 1 is stored"]


async def test_a_silent_program_in_real_time_is_reported(monkeypatch):
    monkeypatch.setattr(process, "SILENT_SECONDS", 0.0)
    ping = say(to("n2", "ping"))

    def printed(count):
        return lambda run: len(run.printed(2)) == count

    def is_reported(run):
        return any("S2 has written nothing" in warning.text for warning in run.of(ev.Warned))

    last_output = "put x 1 @2"  # S2 answers after it has reported its state
    lines = last_output, ping, printed(1), ping, is_reported
    run = await play(puppet("real-time"), *lines, real_time=True)
    assert run.view.servers[2].process.alive


async def test_a_program_that_ignores_sigterm_is_killed(monkeypatch):
    monkeypatch.setattr(process, "STOP_SECONDS", 0.01)
    run = await play(puppet("stubborn"), "stop 1", "restart 1", "put x 1 @1")
    assert run.texts == ["S1 stopped", "S1 restarted", "x = 1 is stored"]
    assert run.view.time == 0


async def test_the_lab_goes_on_without_a_program_that_does_not_start():
    others = (ev.Program(2, puppet("broken")), ev.Program(3, "no-such-program"))
    run = await play(puppet(), "put x 1 @1", "restart 2", others=others, servers=3)
    assert run.texts[0] == "x = 1 is stored"
    assert run.texts[1].endswith("before it answered init: exit status 1: RuntimeError: no start")
    assert "cannot run no-such-program" in run.view.servers[3].process.exit


@pytest.mark.thorough
async def test_a_program_that_does_not_answer_init_is_reported(monkeypatch):
    monkeypatch.setattr(lockstep_process, "PROGRAM_SECONDS", 0.05)
    with pytest.raises(LabError, match=r"S1 did not start: it did not answer init in 0\.05 s"):
        await play(puppet("mute"))


@pytest.mark.thorough
def test_the_command_line_learns_the_level_of_a_program():
    assert not with_protocol(options_for(puppet())).real_time
    mixed = with_protocol(options_for(puppet(), ev.Program(2, puppet("real-time")), rate=0.1))
    assert (mixed.real_time, mixed.rate) == (True, 1)
    with pytest.raises(click.ClickException, match=r"(?s)S1 did not start.*Traceback.*puppet\.py"):
        with_protocol(options_for(puppet("broken")))
