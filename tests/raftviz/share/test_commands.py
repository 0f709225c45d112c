"""Guests give commands over TLS alone, only while the teacher wants it, and only to the cluster."""

import asyncio
import json
from contextlib import ExitStack, asynccontextmanager, suppress
from dataclasses import replace
from functools import partial

import pytest
from websockets.exceptions import ConnectionClosed

from raftviz.api.trust import Trusted
from raftviz.commands.language import CommandText
from raftviz.model.active_faults import active_faults
from raftviz.share import commands, tls
from raftviz.share.endpoint import ShareError, listen
from raftviz.share.files import REQUIRED
from raftviz.share.server import EXPLORER_PATH, ShareServer
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, STEP
from tests.raftviz.share.guest import line_to
from tests.raftviz.share.test_page import RED
from tests.raftviz.tui.harness import explorer, show, text_of
from tests.raftviz.web.browser import CHROMIUM, browser
from tests.support.fake_lab import FakeLab, cluster

WITHOUT_TASK = replace(STEP, question=None, goal=None, task="", solution=())
SHORT_TIMEOUT = 0.5
"""The simulated seconds after which a client gives up, in a test that waits for that."""


@pytest.fixture
async def encrypted():
    room = await ShareServer.open(listen("127.0.0.1", tls.self_signed("127.0.0.1")))
    yield room
    await room.close()


async def next_message(line, holds):
    async for told in line:
        if isinstance(told, str) and holds(json.loads(told)):
            return json.loads(told)
    return {}


async def reply_to(line, text):
    await line.send(f":{text}")
    return await next_message(line, lambda told: "answer" in told and not told.get("isOutcome"))


async def give(line, text):
    return (await reply_to(line, text)).get("answer")


@pytest.mark.thorough
async def test_the_teacher_hands_the_cluster_over_and_takes_it_back(monkeypatch):
    monkeypatch.setattr(commands, "MIN_INTERVAL", 0)
    lab = FakeLab(*cluster(3, leader=1, term=1))
    async with explorer(lab) as pilot:
        app = pilot.app
        await app.sharing.start("127.0.0.1")
        app.actions.commands.run_typed(Trusted(CommandText("share commands")))
        assert "need TLS" in app.state.prompt.last_command.answer.text
        room = await app.sharing.start("127.0.0.1", tls="")
        assert room.endpoint.link.startswith("https://")
        async with line_to(room.endpoint) as line:
            assert await give(line, "kill 1") == commands.NOT_HANDED_OVER
            app.actions.commands.run_typed(Trusted(CommandText("share commands")))
            await show(pilot)
            assert "commands on" in text_of(pilot)
            assert await give(line, "kill 2") == "done"
            for text in ("quit", "save x", "begin", "fork now", "share off", "rate max", "add 9"):
                assert "for the teacher" in await give(line, text)
            assert await give(line, "kill 3\nbegin") == "expected one line of text"
            app.actions.commands.run_typed(Trusted(CommandText("share commands off")))
            assert await give(line, "kill 3") == commands.NOT_HANDED_OVER
    assert lab.commands == ["kill 2"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "keys", [[*"nnnn", "comma"], [*"nnnn", "pageup"]], ids=["rewind", "earlier slide"]
)
async def test_a_command_is_refused_while_the_teacher_shows_the_past(keys, monkeypatch):
    monkeypatch.setattr(commands, "MIN_INTERVAL", 0)
    async with student_of(LESSON, (120, 30), in_class=True) as teacher:
        state = teacher.app.state
        room = await teacher.app.sharing.start("127.0.0.1", tls="")
        teacher.app.sharing.allow_commands(on=True)
        async with line_to(room.endpoint) as line:
            await teacher.press(*keys)
            await teacher.until(lambda: state.past or state.revisited)
            assert "the teacher is showing the past" in await give(line, "kill 3")
            await teacher.type("live")
            assert state.live.view.servers[3].process.alive
            giving = asyncio.create_task(give(line, "kill 3"))
            await teacher.until(giving.done)  # the lab waits for the lesson
            await teacher.until(lambda: not state.view.servers[3].process.alive)


async def answer_to(teacher, line, text):
    giving = asyncio.create_task(give(line, text))
    await teacher.until(giving.done)  # the lab waits for the lesson
    return giving.result()


@pytest.mark.thorough_variants
@pytest.mark.parametrize("path", ["", EXPLORER_PATH], ids=["screen", "own explorer"])
async def test_a_command_is_refused_until_a_concealed_fault_is_shown(path, monkeypatch, tmp_path):
    monkeypatch.setattr(commands, "MIN_INTERVAL", 0)
    for name in REQUIRED:
        (tmp_path / name).touch()
    step = replace(STEP, question=None, conceal=True, scene=("freeze", "cut 1 3"))
    lesson = replace(LESSON, servers=3, steps=(step,))
    async with student_of(lesson, (120, 30), in_class=True) as teacher:
        state = teacher.app.state
        room = await teacher.app.sharing.start("127.0.0.1", str(tmp_path), tls="")
        teacher.app.sharing.allow_commands(on=True)
        async with line_to(room.endpoint, path, max_size=None) as line:
            faults = active_faults(state.live.view)
            assert faults
            while not state.lesson.shows_task:
                assert "not reached its task" in await answer_to(teacher, line, "heal")
                await teacher.press("n")
            for text in ("heal", "links", "kill 1", "get x"):
                assert "until the task is done" in await answer_to(teacher, line, text)
            assert active_faults(state.live.view) == faults
            await teacher.have_shown()
            assert state.live.view.servers[1].process.alive
            await answer_to(teacher, line, "kill 1")
            assert not state.live.view.servers[1].process.alive


@asynccontextmanager
async def handed_over(step, **how):
    """Yield a teacher at a step, and the line of a guest who may give commands."""
    lesson = replace(LESSON, servers=3, steps=(step,))
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setattr(commands, "MIN_INTERVAL", 0)
        async with student_of(lesson, (120, 30), **how) as teacher:
            room = await teacher.app.sharing.start("127.0.0.1", tls="")
            teacher.app.sharing.allow_commands(on=True)
            async with line_to(room.endpoint, max_queue=None) as line:
                yield teacher, line


async def told_later(teacher, line, holds):
    waiting = asyncio.create_task(next_message(line, holds))
    await teacher.until(waiting.done)
    return waiting.result()


async def test_a_command_is_refused_until_the_vote_of_a_step_without_a_task_has_closed():
    step = replace(WITHOUT_TASK, question=STEP.question)
    async with handed_over(step, in_class=True) as (teacher, line):
        servers = teacher.app.state.live.view.servers
        while teacher.navigator.poll is None or teacher.navigator.poll.takes_votes:
            assert "yet to answer" in await answer_to(teacher, line, "kill 3")
            await teacher.press("n")
        assert servers[3].process.alive
        await answer_to(teacher, line, "kill 3")
        await teacher.until(lambda: not servers[3].process.alive)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("in_class", [True, False])
async def test_a_command_before_the_task_is_refused_and_never_runs(in_class):
    async with handed_over(STEP, in_class=in_class) as (teacher, line):
        state = teacher.app.state
        while not state.lesson.shows_task:
            assert "not reached its task" in await answer_to(teacher, line, "kill 1")
            await teacher.press("n" if in_class else "a")
        await answer_to(teacher, line, "kill 3")
        await teacher.until(lambda: not state.live.view.servers[3].process.alive)
        assert state.live.view.servers[1].process.alive


async def test_a_move_that_a_challenge_forbids_is_refused_and_leaves_the_attempt_open():
    challenge = replace(STEP, question=None, par=1, allow=("kill",))
    async with handed_over(challenge) as (teacher, line):
        answer = await answer_to(teacher, line, "pause 3")
        assert answer.endswith("pause 3 is not allowed; this challenge allows kill")
        assert not teacher.app.state.live.view.servers[3].process.paused
        await answer_to(teacher, line, "kill 2")
        await teacher.until(lambda: teacher.navigator.run.goal_met)


async def test_a_read_that_would_spoil_the_task_is_refused():
    step = replace(STEP, question=None, scene=("freeze", "put y 1 @1"))
    async with handed_over(step) as (teacher, line):
        assert "would change the logs" in await answer_to(teacher, line, "get x")
        assert len(teacher.app.state.live.view.operations) == 1


async def test_a_command_is_refused_while_a_scene_is_set():
    async with handed_over(WITHOUT_TASK) as (teacher, _line):
        teacher.navigator.again()
        reply = await teacher.app.sharing.server.commands.execute("kill 1")
        assert (reply.ok, reply.text) == (False, "this step is being set up")
        await teacher.until(lambda: not teacher.navigator.presentation.is_setting_up)
        assert teacher.app.state.live.view.servers[1].process.alive


async def test_a_refusal_is_corrected_when_its_cause_changes_or_ends():
    async with handed_over(replace(STEP, question=None), in_class=True) as (teacher, line):

        async def correction():
            return (await told_later(teacher, line, lambda told: "refusal" in told))["refusal"]

        assert "not reached its task" in await answer_to(teacher, line, "kill 1")
        await teacher.press("n")
        assert await correction() == "not run; you can try again now"
        await teacher.press("pageup")
        assert await correction() == "the teacher is showing the past"


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("text", "mark", "outcome"),
    [
        ("put x 1", "✓", "x = 1 is stored"),
        ("get x", "✓", "there is no x"),
        ("cas x 7 8", "×", "nothing was done: there is no x"),
        ("snapshot 2", "→", "S2 took a snapshot up to index 1"),
    ],
)
async def test_a_guest_gets_the_outcome_of_a_pending_command(text, mark, outcome):
    async with handed_over(WITHOUT_TASK) as (teacher, line):
        await teacher.type("disk 2 slow 50ms")  # so that a snapshot takes time
        assert await answer_to(teacher, line, text) == "pending"
        await teacher.type("rate 5")
        told = await told_later(teacher, line, lambda told: "answer" in told)
        assert (told["mark"], told["answer"]) == (mark, outcome)


async def test_each_guest_gets_the_outcome_of_its_own_write_to_one_key():
    async with handed_over(WITHOUT_TASK) as (teacher, line):
        async with line_to(teacher.app.sharing.server.endpoint, max_queue=None) as other:
            await answer_to(teacher, line, "put x 1")
            await answer_to(teacher, other, "put x 2")
            await teacher.type("rate 5")
            first = await told_later(teacher, line, lambda told: "answer" in told)
            second = await told_later(teacher, other, lambda told: "answer" in told)
        assert (first["answer"], second["answer"]) == ("x = 1 is stored", "x = 2 is stored")


async def test_a_pending_command_ends_with_its_cluster():
    async with handed_over(WITHOUT_TASK) as (teacher, line):
        await answer_to(teacher, line, "put x 1")
        teacher.navigator.again()
        told = await told_later(teacher, line, lambda told: "answer" in told)
        assert told["mark"] == "?"


async def test_a_tab_that_reconnects_gets_the_outcome_that_it_has_missed():
    async with handed_over(WITHOUT_TASK) as (teacher, _line):
        endpoint = teacher.app.sharing.server.endpoint
        tab = f"?tab&{'0' * 16}"
        async with line_to(endpoint, tab) as line:
            assert await answer_to(teacher, line, "put x 1") == "pending"
        await teacher.type("rate 5")
        await teacher.until(lambda: teacher.app.state.live.view.operations[-1].returned)
        async with line_to(endpoint, tab) as line:
            told = await told_later(teacher, line, lambda told: "answer" in told)
        assert told["answer"] == "x = 1 is stored"


async def test_a_refusal_is_reported_as_past_and_only_a_success_gets_a_tick(monkeypatch):
    monkeypatch.setattr("raftviz.lab.cluster.operations.OPERATION_SECONDS", SHORT_TIMEOUT)
    monkeypatch.setattr(commands, "MIN_INTERVAL", 0)
    async with student_of(replace(LESSON, servers=3, steps=(WITHOUT_TASK,)), (80, 24)) as teacher:
        room = await teacher.app.sharing.start("127.0.0.1", tls="")
        teacher.app.sharing.allow_commands(on=True)
        async with line_to(room.endpoint) as line:

            async def mark_of(text):
                giving = asyncio.create_task(reply_to(line, text))
                await teacher.until(giving.done)
                return giving.result()["mark"]

            refusal = await answer_to(teacher, line, "restart 2")
            assert refusal.startswith("restart 2 was refused: ")
            assert await mark_of("put x 0") == "…"
            await teacher.type("rate 5")
            assert await mark_of("put x 1") == "✓"
            assert await mark_of("cas x 7 8") == "×"
            assert await mark_of("kill followers") == "✓"
            assert await mark_of("put x 2 @leader") == "?"
            assert await mark_of("kill 9") == "×"


@pytest.mark.parametrize("text", ["hello", "sav x", "rate mox", "put x 'a", "kil 1", "help", "?"])
async def test_no_advice_leads_a_guest_to_a_refusal(text, monkeypatch):
    monkeypatch.setattr(commands, "MIN_INTERVAL", 0)
    guests = commands.GuestCommands()
    guests.handler = FakeLab().command
    reply = await guests.execute(text)
    assert "for the teacher" not in reply.text
    _, _, advice = reply.text.partition("try: ")
    for command in advice.split(", "):
        assert (await guests.execute(command)).ok, reply.text


async def test_without_tls_a_command_ends_the_connection(room):
    lab = FakeLab()
    room.commands.handler = lab.command
    async with line_to(room.endpoint) as line:
        with suppress(ConnectionClosed):
            assert await give(line, "kill 1") is None
    assert lab.commands == []


async def test_a_room_gives_one_command_at_a_time(encrypted, monkeypatch):
    monkeypatch.setattr(commands, "MIN_INTERVAL", 3600)
    encrypted.commands.handler = FakeLab().command
    async with line_to(encrypted.endpoint) as student, line_to(encrypted.endpoint) as other:
        assert await give(student, "kill 1") == "done"
        assert await give(other, "kill 2") == commands.TOO_SOON


async def test_a_guest_who_is_too_fast_is_told_of_no_other_guest(encrypted, monkeypatch):
    monkeypatch.setattr(commands, "MIN_INTERVAL", 3600)
    encrypted.commands.handler = FakeLab().command
    async with line_to(encrypted.endpoint) as line:
        await give(line, "kill 1")
        refusal = await give(line, "kill 2")
    assert "too soon" in refusal
    assert "guest" not in refusal


async def test_handshakes_that_never_end_make_room_for_guests(encrypted, monkeypatch):
    monkeypatch.setattr("raftviz.share.guests.MAX_CONNECTIONS", 2)
    where = encrypted.endpoint.sockets[0].getsockname()
    strangers = [await asyncio.open_connection(*where) for _ in range(3)]
    strangers[2][1].write(b"GET / HTTP/1.1\r\n\r\n")
    for reader, _ in strangers[::2]:
        with suppress(ConnectionError):
            assert b"raftviz" not in await reader.read()
    async with line_to(encrypted.endpoint) as line:
        assert await give(line, "kill 1") == commands.NOT_HANDED_OVER
    for _, writer in strangers:
        writer.close()


def test_a_file_without_a_certificate_gets_an_error_message(tmp_path):
    with pytest.raises(ShareError, match="No such file"):
        tls.from_file(tmp_path / "room.pem")
    (tmp_path / "room.pem").write_text("hello")
    with pytest.raises(ShareError, match="expected a certificate and its key"):
        tls.from_file(tmp_path / "room.pem")


@pytest.mark.slow
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_browser_gives_a_command(encrypted, tmp_path):
    def visit():
        with browser(tmp_path) as page:
            page.ask("Security.setIgnoreCertificateErrors", ignore=True)
            page.open(encrypted.endpoint.link)
            page.until("document.querySelector('#command:not([hidden])')")
            page.evaluate("typed.value = 'kill leader'; typed.form.requestSubmit()")
            page.until("answered.textContent === '✓ done'")

    lab = FakeLab()
    encrypted.commands.handler = lab.command
    visiting = asyncio.create_task(asyncio.to_thread(visit))
    while not visiting.done():
        encrypted.send_screen(lambda: RED, "")
        await asyncio.wait({visiting}, timeout=0.1)
    visiting.result()
    assert lab.commands == ["kill leader"]


@pytest.mark.thorough
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_phone_keeps_its_answers_true(tmp_path):
    async with handed_over(replace(STEP, question=None), in_class=True) as (teacher, _line):

        async def on_phone(action, *arguments):
            acting = asyncio.create_task(asyncio.to_thread(action, *arguments))
            await teacher.until(acting.done)
            return acting.result()

        async def submit(text):
            await on_phone(page.evaluate, f"typed.value = '{text}'; typed.form.requestSubmit()")

        async def until_answered(*lines):
            expected = json.dumps("\n".join(lines))
            await on_phone(page.until, f"answered.textContent === {expected}")

        with ExitStack() as stack:
            page = await on_phone(stack.enter_context, browser(tmp_path))
            await on_phone(partial(page.ask, "Security.setIgnoreCertificateErrors", ignore=True))
            await on_phone(page.open, teacher.app.sharing.server.endpoint.link)
            await on_phone(page.until, "document.querySelector('#command:not([hidden])')")
            await submit("kill 1")
            await until_answered("× this step has not reached its task yet")
            await teacher.press("n")
            await until_answered("× not run; you can try again now")
            await submit("put a 1")
            await until_answered("… pending")
            await submit("put b 2")
            await until_answered("… pending", "… put a 1: pending")
            await on_phone(page.evaluate, "typed.value = 'unfinished'")
            await teacher.type("rate 5")
            await until_answered("✓ b = 2 is stored", "✓ put a 1: a = 1 is stored")
            assert await on_phone(page.evaluate, "typed.value") == "unfinished"
