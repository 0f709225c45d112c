"""A client's reply is drawn from the server from which the client's router has received it."""

import pytest

from raft.client.routing import Router
from raft.wire.frames import Result
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import OperationInvoked, OperationReturned, Program
from raftviz.viewer.moment import Moment
from tests.programs import FOLDER, kv_raft, python_program
from tests.raftviz.picture.cells.test_clients import wires
from tests.support.paths import ROOT

LATE_MAJORITY = (
    "delay followers -> leader 700ms; put y 2; advance 12ms; delay leader -> followers 2s"
)
"""The leader commits with replies that arrive after the election of its successor."""
UNTIL_REPLY = 'step until last.outcome != "pending"'
SEATS = {"in_process": False, "machine": Trusted(f"{ROOT / 'examples' / 'seats.py'}:Seats")}


def program(command):
    return {"in_process": False, "maelstrom": True, "programs": Trusted((Program(0, command),))}


@pytest.fixture
def answerers(monkeypatch):
    """The servers whose results the routers have accepted, oldest first."""
    servers = []
    judge = Router.judge

    def watched_judge(router, server, request, outcome):
        answer = judge(router, server, request, outcome)
        if isinstance(answer, Result):
            servers.append(server)
        return answer

    monkeypatch.setattr(Router, "judge", watched_judge)
    return servers


async def events_until_reply(commands, **options):
    """Give commands with one request in frozen time, and return the run until the request ends."""
    events = []

    async def main(lab):
        for command in ("advance 600ms", *commands.split("; "), UNTIL_REPLY):
            answer = await lab.command(command)
            assert answer.ok, answer.text
        while not events or events[-1].sequence < answer.sequence:
            events.extend(await lab.next_events())

    await run_batch(LabOptions(**{"seed": 1, "rate": 0, "in_process": True, **options}), main)
    return events[: position_of(OperationReturned, events) + 1]


def position_of(kind, events):
    (position,) = [place for place, event in enumerate(events) if isinstance(event.what, kind)]
    return position


def drawn_sender(events):
    """Return the server from which the picture after these events draws a reply, if any."""
    view = Moment.after(events).view
    senders = [wire.server for wire in wires(view, view.time) if wire and wire.is_reply]
    assert len(senders) <= 1
    return senders[0] if senders else None


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("commands", "options"),
    [
        ("isolate leader; get x", {}),
        ("isolate leader; advance 500ms; get x @1", {}),
        ("isolate leader; get x stale", {}),
        ("isolate leader; put x 1 once", {}),
        ("pause leader; get x", {}),
        ("pause leader; get x lease", {}),
        ("kill leader; get x", {}),
        ("kill leader; put x 1", {}),
        ("kill leader; cas x 1 2", {}),
        ("get x; kill leader", {}),
        ("kill leader; get x; restart all", {}),
        ("cut client leader; get x", {}),
        ("delay client all 30ms; get x", {}),
        (LATE_MAJORITY, {}),
        ("isolate leader; get x", {"broken": ("read-without-quorum",)}),
        ("kill leader; get x", {"broken": ("read-before-noop",)}),
        ("isolate leader; put x 1", {"broken": ("next-taken-for-match",)}),
        ("kill leader; put 1 2", program(kv_raft())),
        ("isolate leader; get 1", program(kv_raft())),
        ("isolate leader; get 1", program(python_program(FOLDER / "forwarding.py"))),
        ("isolate leader; query A7", SEATS),
    ],
    ids=lambda value: value if isinstance(value, str) else next(reversed(value), ""),
)
async def test_a_reply_comes_from_the_server_that_answered(answerers, commands, options):
    events = await events_until_reply(commands, **options)
    assert drawn_sender(events) == answerers[-1]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "commands",
    [
        "pause leader; get x stale",
        "kill leader; get x stale",
        "delay client all 30ms; isolate leader; get x",
    ],
)
async def test_a_reply_that_no_message_between_servers_reveals_is_drawn(answerers, commands):
    assert drawn_sender(await events_until_reply(commands)) == answerers[-1]


async def test_a_rebuilt_view_draws_a_reply(answerers):
    events = await events_until_reply("isolate leader; get x")

    def rebuilt_after(count):
        return [*Moment.after(events[:count]).view.as_events(), *events[count:]]

    while_pending = position_of(OperationInvoked, events) + 1
    assert drawn_sender(rebuilt_after(while_pending)) == answerers[-1]
    assert drawn_sender(rebuilt_after(len(events))) == answerers[-1]
