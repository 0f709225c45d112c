"""A session notices each kind of fault, and stays in its directory."""

import pytest

from raftviz.model import events as ev
from raftviz.model.view import ClusterView
from tests.random_user import verdicts
from tests.random_user.drawing import pasted
from tests.random_user.plan import Action, Plan
from tests.random_user.session import play
from tests.random_user.tables import ENTER, shortcut
from tests.random_user.verdicts import Alarms, Fault
from tests.support.deadline import DEADLINE
from tests.support.systems import linux_only

needs_terminal = linux_only("elsewhere, a pseudo-terminal is revoked when its program exits")
F9 = "\x1b[20~"
ON_F9 = """
import asyncio, os, socket, subprocess
from raftviz.model.events import Event, Verdict
async def misbehave(app):
    {}
probe.Explorer.key_f9 = misbehave
"""
PLANTED = {
    Fault.TRACEBACK: "1 / 0",
    Fault.FREEZE: "await asyncio.Future()",
    Fault.LAB_ENDED: "await (await app._lab).close(); app.actions.lab = None",
    Fault.FALSE_ALARM: "app.state.fold([Event(1, 0, 0, 0, Verdict('', '', ''))], 0)",
    Fault.LEFTOVER: "subprocess.Popen(['sleep', '600'], start_new_session=True)",
    Fault.EXIT: "os._exit(0)",
    Fault.TERMINAL: "app._driver.write('\\x1b[?5h')",
    Fault.PORT: "socket.socket().bind(('127.0.0.1', 0))",
}
STARTED = ClusterView().settings


def plan_of(*inputs):
    return Plan(["--in-process", "--servers", "1"], [[Action("key", [text])] for text in inputs])


@pytest.mark.thorough
@needs_terminal
@pytest.mark.parametrize("fault", Fault, ids=lambda fault: fault.name)
def test_session_reports_a_planted_fault(fault, monkeypatch):
    monkeypatch.setattr(verdicts, "DEADLINE", 0)
    plan = plan_of(F9, shortcut("again"))
    timeout = 1 if fault is Fault.FREEZE else DEADLINE
    outcome = play(plan, prelude=ON_F9.format(PLANTED[fault]), timeout=timeout)
    assert outcome.failure is not None
    assert outcome.failure.fault is fault, str(outcome.failure)


@pytest.mark.thorough
@needs_terminal
def test_session_neither_shares_nor_writes_elsewhere_nor_quits_early(tmp_path):
    commands = ("share", "quit", f"save {tmp_path / 'run.txt'}")
    outcome = play(plan_of(*(pasted(command) + ENTER for command in commands)))
    assert outcome.failure is None
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    ("commands", "new_cluster_at", "is_false"),
    [
        (["kill 1", "get x", "disk 1 full"], None, True),
        (["break vote-twice", "mend"], None, False),
        (["disk 1 wipe"], None, False),
        (["get x stale @2"], None, False),
        pytest.param(["break vote-twice"], 0.0, True, id="begin"),
        pytest.param(["break vote-twice"], 1.5, False, id="fork"),
    ],
)
def test_alarm_needs_a_rule_broken_in_its_cluster(commands, new_cluster_at, is_false):
    alarms = Alarms()

    def follow(what, time=0.0):
        return alarms.is_false_alarm(ev.Event(1, time, time, 0, what))

    for text in commands:
        follow(ev.CommandBegun(1, text))
    if new_cluster_at is not None:
        follow(STARTED, new_cluster_at)
    assert follow(ev.Verdict("Election Safety", "§5.2", "two leaders")) is is_false
