"""Disks, clocks, broken rules, load and chaos in a view, as text and as JSON."""

from __future__ import annotations

import json

import pytest

from raft.core.events import ConfigurationChanged, TimerArmed, TimerKind
from raft.core.messages import Index, ServerId
from raftviz.model import events as ev
from raftviz.model.conditions.condition import Condition
from raftviz.model.faults import (
    ChaosChanged,
    DiskChanged,
    DiskDamaged,
    LoadChanged,
    LoadMeasured,
    PowerCut,
    RuleBroken,
    RuleMended,
    ServerAdded,
    ServerClockChanged,
    ServerRemoved,
)
from raftviz.model.text.events import describe, noteworthy
from raftviz.model.text.faults import broken_text, disk_mark
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView, LinkView
from tests.support.fake_lab import Emitted, Stream, cluster, spawned, started

S2, S3, S6 = map(ServerId, (2, 3, 6))
SLOW = DiskChanged(S3, delay=0.05)
WORST = DiskChanged(S3, delay=0.05, full=True, fails_sync=True, tears=True)
MEASURED = LoadMeasured(2.0, 400, 3, 1, 5, 0.010, 0.020, 0.0994)


def folded(*emitted: Emitted) -> ClusterView:
    view = ClusterView()
    for event in Stream().events(*emitted):
        view.apply(event)
    return view


def round_trip(view: ClusterView) -> ClusterView:
    again = ClusterView()
    for event in view.as_events():
        again.apply(event)
    return again


def test_host_faults_survive_a_restart() -> None:
    emitted: list[Emitted] = [*cluster(3), WORST, RuleBroken(S3, "vote-twice")]
    emitted += [
        ServerClockChanged(S3, 1.5),
        ev.ServerExited(S3, 83, "killed (SIGKILL)", True, status=-9),
    ]
    view = folded(*emitted)
    server = view.servers[S3]
    assert (server.host.disk_faults, server.host.clock, server.host.broken) == (
        WORST,
        1.5,
        ("vote-twice",),
    )
    assert view.broken == {S3: ("vote-twice",)}
    assert round_trip(view) == view
    assert folded(*emitted, spawned(3)).servers[S3].host.disk_faults == WORST


def test_host_faults_round_trip_before_the_first_start() -> None:
    view = folded(started(3), RuleBroken(S3, "vote-twice"), SLOW)
    assert round_trip(view) == view
    assert view.broken


def test_host_faults_can_be_cleared() -> None:
    view = folded(
        *cluster(3),
        SLOW,
        RuleBroken(S3, "vote-twice"),
        RuleBroken(S3, "vote-twice"),
        RuleBroken(S3, "gaps-accepted"),
        ServerClockChanged(S3, 1.5),
        DiskChanged(S3),
        RuleMended(S3, "vote-twice"),
        ServerClockChanged(S3, 1.0),
    )
    server = view.servers[S3]
    assert (server.host.disk_faults, server.host.clock, server.host.broken) == (
        None,
        1.0,
        ("gaps-accepted",),
    )


def test_a_timer_runs_by_the_clock_of_its_server() -> None:
    stream = Stream()
    view = ClusterView()
    for event in stream.events(*cluster(3), (3, TimerArmed(TimerKind.ELECTION, 1.0, 0.2))):
        view.apply(event)
    now = stream.event(ServerClockChanged(S3, 2.0))
    left = 1.0 - now.virtual_time
    view.apply(now)
    server = view.servers[S3]
    assert server.timer.deadline == pytest.approx(now.virtual_time + left / 2)
    assert server.timer.interval == pytest.approx(0.1)


def test_servers_come_and_go_with_their_links() -> None:
    before = folded(*cluster(3))
    view = folded(*cluster(3), ServerAdded(S6))
    assert list(view.servers) == [1, 2, 3, 6]
    assert {link for link in view.links if S6 in link} == {
        (S6, other) for other in before.servers
    } | {(other, S6) for other in before.servers}
    assert view.links[S6, S2] == LinkView()
    assert round_trip(view).servers.keys() == view.servers.keys()
    view = folded(*cluster(3), ServerAdded(S6), ServerRemoved(S6), ServerRemoved(S6))
    assert (view.servers, view.links.keys()) == (before.servers, before.links.keys())


def test_load_and_chaos_last_until_they_are_off() -> None:
    emitted = [
        *cluster(3),
        LoadChanged("load 200/s"),
        MEASURED,
        ChaosChanged("chaos on seed 7"),
    ]
    view = folded(*emitted)
    assert (view.load, view.measured, view.chaos) == ("load 200/s", MEASURED, "chaos on seed 7")
    assert round_trip(view) == view
    view = folded(*emitted, LoadChanged(""), ChaosChanged(""))
    assert (view.load, view.measured, view.chaos) == ("", None, "")


def test_a_lesson_is_taught_until_it_is_off_or_another_cluster_begins() -> None:
    taught = ev.StepTaught("Elections", "step 1 of 8", "Ask first.")
    view = folded(*cluster(3), taught)
    assert view.lesson_step == taught
    assert round_trip(view) == view
    assert folded(*cluster(3), taught, ev.StepTaught("", "", "")).lesson_step is None
    assert folded(*cluster(3), taught, *cluster(3)).lesson_step is None


def test_faults_of_an_unknown_server_are_ignored() -> None:
    before = folded(*cluster(3))
    for what in (DiskChanged(S6, full=True), ServerClockChanged(S6, 2.0)):
        assert folded(*cluster(3), what).servers == before.servers


WORDS: list[tuple[ev.Payload, str]] = [
    (SLOW, "the disk of S3 takes 50 ms longer for each fsync"),
    (DiskChanged(S3), "the disk of S3 is healthy"),
    (
        WORST,
        "the disk of S3 takes 50 ms longer for each fsync and is full and fails the next fsync "
        "and loses power in the middle of its next write",
    ),
    (DiskDamaged(S3, "all is wiped"), "on the disk of S3, all is wiped"),
    (PowerCut(S3), "S3 loses power: its unsynced writes are lost"),
    (
        ServerClockChanged(S3, 1.5),
        "the clock of S3 runs 1.5 times as fast as the others",
    ),
    (ServerClockChanged(S3, 1.0), "the clock of S3 runs at normal speed again"),
    (
        RuleBroken(S3, "vote-twice"),
        "S3 now breaks a rule of Raft on purpose: vote-twice",
    ),
    (RuleMended(S3, "vote-twice"), "S3 follows the rule again: vote-twice"),
    (ServerAdded(S6), "S6 is added to the lab"),
    (ServerRemoved(S6), "S6 is removed from the lab"),
    (LoadChanged("load 8 clients"), "the load starts: load 8 clients"),
    (LoadChanged(""), "the load is off"),
    (
        MEASURED,
        "load: 200/s  p50 10 ms  p90 20 ms  p99 99 ms  3 failed  1 unknown  5 waiting",
    ),
    (LoadMeasured(1.0, 0, 0, 0, 5, 0.0, 0.0, 0.0), "load: 0/s  5 waiting"),
    (ChaosChanged("chaos on seed 7"), "random faults start: chaos on seed 7"),
    (ChaosChanged(""), "chaos is off"),
    (ev.StepTaught("Elections", "step 1", "Ask."), "the lesson is at Elections, step 1"),
    (ev.StepTaught("", "", ""), "the lesson has ended"),
]


@pytest.mark.parametrize(("what", "line"), WORDS)
def test_faults_are_described(what: ev.Payload, line: str) -> None:
    event = Stream().event(what)
    assert describe(event) == line
    assert noteworthy(event) != isinstance(what, LoadMeasured | ev.StepTaught)


def test_faults_have_short_labels() -> None:
    assert disk_mark(SLOW) == "disk +50ms"
    assert disk_mark(WORST) == "disk +50ms full fsync× torn"
    broken = {S2: ("vote-twice",), S3: ("vote-twice", "gaps-accepted")}
    assert broken_text(broken) == "vote-twice in S2 and S3, gaps-accepted in S3"


def test_every_line_of_json_says_that_rules_are_broken() -> None:
    event = Stream().event(SLOW)
    assert "broken" not in json.loads(event_json(event))
    line = json.loads(event_json(event, {S2: ("vote-twice",), S3: ("gaps-accepted",)}))
    assert line["broken"] == {"S2": ["vote-twice"], "S3": ["gaps-accepted"]}


def test_conditions_see_members_clocks_and_what_is_broken() -> None:
    members = ConfigurationChanged(Index(9), (S2, S3), (), (S6,))
    view = folded(
        *cluster(3, leader=2, term=1),
        ServerAdded(S6),
        (2, members),
        RuleBroken(S3, "vote-twice"),
        ServerClockChanged(S3, 1.5),
    )
    for text in (
        "voters == [2, 3]",
        "learners == [6]",
        "s3.broken == ['vote-twice']",
        "s3.clock == 1.5 && s2.clock == 1.0",
    ):
        assert Condition(text).holds(view), text
