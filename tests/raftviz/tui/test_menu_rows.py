"""Each row of each menu does what its label says, at a stop and in running time.

A scene starts from three servers. S1 has just been elected, and its heartbeats are in flight.
"""

import ast
import inspect
from collections.abc import Callable
from contextlib import contextmanager
from dataclasses import replace
from itertools import permutations
from typing import NamedTuple

import pytest
from textual.events import Key

from raft.core.events import Role
from raftviz.api.holds import NextStop
from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.menus import table as menus
from raftviz.menus.table import (
    OfCluster,
    OfLink,
    OfMessage,
    OfServer,
    OfStall,
    OfVoters,
    menu_of,
)
from raftviz.model.active_faults import active_faults
from raftviz.model.faults import PowerCut
from raftviz.model.link_rules import LINK_FAULTS
from raftviz.model.simulation import SIMULATIONS
from raftviz.tui.explorer import Explorer
from raftviz.tui.recorder.frames import frame_recorder
from raftviz.tui.screens.palette import PaletteScreen
from tests.support.cases import each_once

SIZE = 80, 24
FRAME = 0.05
"""The seconds between two frames."""
MAX_FRAMES = 40
"""The frames within which a row must have its effect."""
SLOW_MOTION = "rate 1/1000"
"""Time runs, but no message arrives by itself within ``MAX_FRAMES``."""
ALL_LINKS = set(permutations((1, 2, 3), 2))
BOTH_WAYS = {(2, 3), (3, 2)}
STALL = "kill 1 2\nadvance 3s"


class User:
    """Chooses rows in an explorer of an in-process lab, and observes their effects."""

    def __init__(self, recorder, version, *, at_stop):
        self.recorder = recorder
        self.version = version
        self.at_stop = at_stop
        self.labs = []
        self.app = Explorer(self._start_lab(), new_lab=self._start_lab)
        self.state = self.app.state
        self.heartbeat = None
        """The message to S2 that was in flight at the stop."""
        self.opened = None
        """The menu to which the chosen row leads."""
        self.chosen_at = 0
        """The number of the event that was on screen when the menu opened."""

    async def _start_lab(self):
        options = LabOptions(servers=3, seed=1, in_process=True, rate=0, simulation=self.version)
        self.labs.append(EmbeddedLab())
        self.lab = await self.labs[-1].start(options)
        return self.lab

    def finish(self, coroutine):
        task = self.recorder.loop.create_task(coroutine)
        self.recorder.advance(0.0)
        self.recorder.wait_until(task.done)
        return task.result()

    def sees(self, holds):
        """Return whether a condition comes to hold. Events are applied without drawing them."""
        for _ in range(MAX_FRAMES):
            self.recorder.call(self.app._fold_batch)
            if holds():
                return True
            self.recorder.advance()
        return False

    def give(self, script):
        answer = self.finish(self.lab.command(script))
        assert answer.ok, answer.text
        assert self.sees(lambda: self.state.live.view.sequence >= answer.sequence)

    def start_over(self, scene):
        """Bring a new cluster to a stop, and give the commands of a scene there."""
        self.give("freeze")
        self.give("begin\nrate 1\nfreeze\ntimeout 1\nadvance 15ms")
        self.give(str(NextStop()))
        assert self.sees(lambda: self.state.frozen and self.view.leader == 1)
        self.heartbeat = next(flight for flight in self.view.flights.values() if flight.dst == 2)
        if scene:
            self.give(scene.format(heartbeat=self.heartbeat.message_id))
        if not self.at_stop:
            self.give(SLOW_MOTION)

    def rows(self, topic):
        if topic is OfMessage:
            topic = OfMessage(self.heartbeat)
        return {item.label: item for item in menu_of(topic, self.state).items}

    def choose(self, item):
        self.opened = item.opens
        if item.opens is None:
            self.recorder.call(lambda: self.app.actions.gestures.choose(item))

    def go_to_past(self):
        sequence = self.view.sequence
        self.recorder.call(lambda: self.app.action_press("before"))
        assert self.sees(lambda: self.state.past is not None and self.view.sequence < sequence)

    def go_before_crash(self):
        while self.dead:
            self.go_to_past()

    def pretend_own_machine(self):
        """Change only the view, because a user's state machine needs processes."""
        self.view.settings = replace(self.view.settings, machine="seats.py:Seats")

    def end_lab(self):
        self.finish(self.labs[-1].close())
        assert self.sees(lambda: self.state.ending.reason is not None)

    def escape(self):
        """Leave a dialog, the command line, a preview or the past."""
        self.recorder.call(lambda: self.app.post_message(Key("escape", None)))

    @property
    def view(self):
        return self.state.view

    @property
    def s2(self):
        return self.view.servers[2]

    @property
    def dead(self):
        return {server.id for server in self.view.servers.values() if not server.process.alive}

    @property
    def cut(self):
        return {ends for ends, link in self.view.links.items() if link.blocked}

    @property
    def lossy(self):
        return {ends for ends, link in self.view.links.items() if link.loss}

    @property
    def slow(self):
        usual = self.view.settings.delay
        return {ends for ends, link in self.view.links.items() if link.delay > usual}

    @property
    def heartbeats(self):
        """The heartbeat and its copies, as far as they are in flight."""
        flights = self.view.flights.values()
        return [flight for flight in flights if flight.message == self.heartbeat.message]

    @property
    def without_power(self):
        past = self.finish(self.lab.recall(self.view.sequence))
        cuts = [event.what for event in past.events if isinstance(event.what, PowerCut)]
        return {cut.server for cut in cuts} & self.dead

    def is_typing(self, text):
        return self.state.prompt.typing and self.app.panels.line.value.startswith(text)


@contextmanager
def user_of(version, *, at_stop):
    with frame_recorder(FRAME) as recorder:
        user = User(recorder, version, at_stop=at_stop)
        recorder.open(user.app, SIZE)
        try:
            assert user.sees(lambda: not user.state.starting)
            yield user
        finally:
            for lab in user.labs:
                user.finish(lab.close())


class Case(NamedTuple):
    """A row, and an ``effect`` that is false before the row is chosen, and true afterwards."""

    label: str
    effect: Callable[[User], object]
    scene: str | None = None
    """The commands for a new cluster. None continues from the previous case, which is faster."""
    prepare: Callable[[User], None] = lambda user: None
    is_offered: Callable[[User], bool] = lambda user: True
    takes: str = ""
    """The simulated time that the effect needs."""


def only_at_stop(user):
    return user.at_stop


def only_in_running_time(user):
    return not user.at_stop


def can_change_members(user):
    return user.version > 1 or not user.at_stop


HEALTHY = ""
HELD = "hold #{heartbeat}"
FREEZE = Case(
    "freeze time", lambda user: user.state.frozen, HEALTHY, is_offered=only_in_running_time
)
UNDO = Case("undo the last change", lambda user: user.dead == {3}, "kill 3\nkill 2")
SERVER = (
    Case("kill", lambda user: user.dead == {2, 3}, "kill 3"),
    Case("restart", lambda user: user.dead == {3}),
    Case("pause", lambda user: user.s2.process.paused),
    Case("resume", lambda user: user.s2.process.is_running),
    Case("time out", lambda user: user.s2.role is Role.CANDIDATE),
    Case("isolate", lambda user: user.cut == {(1, 2), (2, 1), *BOTH_WAYS}),
    Case("slow disk", lambda user: user.s2.host.disk_faults and user.s2.host.disk_faults.delay),
    Case("repair disk", lambda user: user.s2.host.disk_faults is None),
    Case("full disk", lambda user: user.s2.host.disk_faults and user.s2.host.disk_faults.full),
    Case("fast clock", lambda user: user.s2.host.clock > 1),
    Case("normal clock", lambda user: user.s2.host.clock == 1),
    Case("power cut", lambda user: user.without_power == {2}),
    Case("take a snapshot", lambda user: user.s2.log.snapshot, "advance 100ms", takes="10ms"),
    Case("link to S1 …", lambda user: user.opened == OfLink(2, 1)),
    Case("link to S3 …", lambda user: user.opened == OfLink(2, 3)),
    Case(
        "remove",
        lambda user: 2 not in user.view.servers,
        "rate 1\nmembers 1 3\nfreeze",
        is_offered=can_change_members,
        takes="100ms",
    ),
)
LINK = (
    Case("heal", lambda user: user.cut == ALL_LINKS - BOTH_WAYS, "cut all"),
    Case("slow link", lambda user: user.slow == BOTH_WAYS),
    Case("lossy link", lambda user: user.lossy == BOTH_WAYS),
    Case("cut", lambda user: user.cut == BOTH_WAYS, HEALTHY),
    Case("cut one way, S2 → S3", lambda user: user.cut == {(2, 3)}, HEALTHY),
    Case("cut one way, S3 → S2", lambda user: user.cut == {(3, 2)}, HEALTHY),
)
MESSAGE = (
    Case("deliver", lambda user: user.s2.leader == 1, HEALTHY, is_offered=only_at_stop),
    Case("deliver", lambda user: user.s2.leader == 1, HELD),
    Case("drop", lambda user: not user.heartbeats and not user.s2.leader, HELD),
    Case("copy", lambda user: len(user.heartbeats) == 2, HELD),
    Case("hold", lambda user: user.heartbeats[0].held, HEALTHY, is_offered=only_at_stop),
    Case("release", lambda user: user.s2.leader == 1, HELD, takes="15ms"),
    FREEZE,
    Case(
        "the whole cluster …",
        lambda user: user.opened is OfCluster.ALL,
        "drop #{heartbeat}",
        is_offered=only_at_stop,
    ),
)
NETWORK = (
    Case("heal every link", lambda user: not (user.cut or user.lossy), "cut 1 2\nloss 2 3 50%"),
    Case("partition …", lambda user: user.state.selection.pending_split),
    Case("slow network", lambda user: user.slow == ALL_LINKS),
    Case("normal latency", lambda user: not user.slow),
    Case("lossy network", lambda user: user.lossy == ALL_LINKS),
    Case("cut every link", lambda user: user.cut == ALL_LINKS),
    Case("cut one way, to the leader", lambda user: user.cut == {(2, 1), (3, 1)}, HEALTHY),
)
CLUSTER = (
    Case("write …", lambda user: user.is_typing("put"), HEALTHY),
    Case("read …", lambda user: user.is_typing("get")),
    Case("propose …", lambda user: user.is_typing("propose"), prepare=User.pretend_own_machine),
    Case("query …", lambda user: user.is_typing("query"), prepare=User.pretend_own_machine),
    Case(
        "add a server",
        lambda user: 4 in user.view.configuration.voters,
        HEALTHY,
        is_offered=can_change_members,
        takes="200ms",
    ),
    Case(
        "change the voters …",
        lambda user: user.opened == OfVoters(frozenset({1, 2, 3})),
        HEALTHY,
        is_offered=can_change_members,
    ),
    Case("power cut on all running servers", lambda user: user.without_power == {1, 2}, "pause 3"),
    Case("restart all dead servers", lambda user: not user.dead),
    Case("start a client load", lambda user: user.view.load),
    Case("stop the client load", lambda user: not user.view.load),
    Case("start random faults", lambda user: user.view.chaos),
    Case("stop random faults", lambda user: not user.view.chaos),
    FREEZE,
    Case("resume time", lambda user: not user.state.frozen),
    UNDO,
    Case("start afresh, with a new cluster", lambda user: user.view.term == 0),
    Case("all keys and commands …", lambda user: isinstance(user.app.screen, PaletteScreen)),
)
VOTERS = (
    Case(
        "[✓] S1",
        lambda user: user.opened == OfVoters(frozenset({2})),
        HEALTHY,
        is_offered=can_change_members,
    ),
    Case(
        "[✓] S2",
        lambda user: user.opened == OfVoters(frozenset({1})),
        is_offered=can_change_members,
    ),
    Case(
        "[ ] S3",
        lambda user: user.opened == OfVoters(frozenset({1, 2, 3})),
        is_offered=can_change_members,
    ),
    Case(
        "make these the voters",
        lambda user: user.view.configuration.voters == (1, 2),
        "advance 100ms",
        is_offered=can_change_members,
        takes="200ms",
    ),
)
FAULTS = (
    Case("S2 is down", lambda user: user.dead == {3}, "kill 2 3"),
    Case("S3 is down", lambda user: not user.dead),
    Case("remove all faults", lambda user: not active_faults(user.view), "kill 2 3"),
    UNDO,
)
STALLED = (
    Case("restart S1 and S2", lambda user: not user.dead, STALL),
    Case("explain a server's last decision", lambda user: user.app.panels.why.display, STALL),
)
READ_ONLY = (
    Case("return to the present", lambda user: user.state.past is None, HEALTHY, User.go_to_past),
    Case(
        "go back one event",
        lambda user: user.view.sequence < user.chosen_at,
        prepare=User.go_to_past,
    ),
    Case(
        "fork the run from here",
        lambda user: not (user.state.past or user.dead),
        "advance 1ms\nkill 2",
        User.go_before_crash,
    ),
    Case("start a new lab", lambda user: not user.state.is_read_only, prepare=User.end_lab),
    Case("quit", lambda user: user.app.return_code is not None, prepare=User.end_lab),
)
MENUS = {
    "cluster": (OfCluster.ALL, CLUSTER),
    "server": (OfServer(2), SERVER),
    "link": (OfLink(2, 3), LINK),
    "message": (OfMessage, MESSAGE),
    "network": (OfCluster.NETWORK, NETWORK),
    "voters": (OfVoters(frozenset({1, 2})), VOTERS),
    "faults": (OfCluster.FAULTS, FAULTS),
    "stall": (OfStall(), STALLED),
    "read-only": (OfCluster.ALL, READ_ONLY),
}
LABELS = {case.label for _, cases in MENUS.values() for case in cases}


def check(user, topic, case):
    if case.scene is not None:
        user.start_over(case.scene)
    case.prepare(user)
    rows = user.rows(topic)
    assert rows.keys() <= LABELS, "a row has no case"
    assert (case.label in rows) == case.is_offered(user), case.label
    if case.label not in rows:
        return
    item = rows[case.label]
    user.chosen_at = user.view.sequence
    assert not case.effect(user), case.label
    user.choose(item)
    if case.takes:
        user.give(f"advance {case.takes}" if user.at_stop else f"rate 1\nwait {case.takes}")
    assert user.sees(lambda: case.effect(user)), (case.label, user.state.prompt.last_command)
    if item.key and not item.commands:
        user.escape()


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("version", "at_stop"), each_once(sorted(SIMULATIONS, reverse=True), [True, False])
)
@pytest.mark.parametrize("names", [["cluster"], list(MENUS)[1:]], ids=["cluster", "other-menus"])
def test_each_row_does_what_its_label_says(names, version, at_stop):
    with user_of(version, at_stop=at_stop) as user:
        for name in names:
            topic, cases = MENUS[name]
            for case in cases:
                check(user, topic, case)


def test_each_row_has_a_case():
    """Labels are read from the source, to include rows that none of the scenes offers."""
    labels = {fault.menu for fault in LINK_FAULTS if fault.menu}
    for node in ast.walk(ast.parse(inspect.getsource(menus))):
        match node:
            case ast.Call(ast.Name("_Row" | "Item"), [ast.Constant(label), *_]):
                labels.add(label.format(a=2, b=3))
    assert {"kill", "quit"} <= labels <= LABELS


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("version", "scene", "command"),
    [(2, "kill 1", "add 4"), (1, "", "add 4"), (2, "pause all", "power all")],
)
def test_a_command_that_the_lab_refuses_is_not_offered(version, scene, command):
    with user_of(version, at_stop=True) as user:
        user.start_over(scene)
        assert (command,) not in [item.commands for item in user.rows(OfCluster.ALL).values()]
        assert not user.finish(user.lab.command(command)).ok
