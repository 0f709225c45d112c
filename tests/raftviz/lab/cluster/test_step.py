"""Frozen time: nothing happens by itself, and a step lets exactly one due thing happen."""

import pytest

from raft.core.events import Role, RoleChanged, TimerKind
from raft.core.messages import RequestVote
from raftviz.commands.pending import ends_pending_change
from raftviz.model.events import (
    CommandGiven,
    DropReason,
    LinkChanged,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    Warned,
)


def next_due(view):
    """The next due moment, by what a viewer can see."""
    timers = [
        server.timer.deadline
        for server in view.servers.values()
        if server.process.alive and not server.process.paused and server.timer.kind is not None
    ]
    return min([flight.due for flight in view.flights.values()] + timers)


async def step_until(lab, condition):
    """Step until something holds; return what the steps said."""
    said = []
    while not condition(lab.view):
        said.append(await lab.do("step"))
        assert len(said) < 500
    return said


@pytest.mark.thorough
async def test_a_lab_that_starts_frozen_is_at_time_0_with_every_timer_armed(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    assert lab.view.clock.rate == lab.view.time == 0
    links = {(what.src, what.dst) for what in lab.events_of(LinkChanged)}
    assert len(links) == len(lab.events_of(LinkChanged)) == 3 * 2, "every link is told of"
    for server in lab.view.servers.values():
        assert server.role is Role.FOLLOWER
        assert 0.150 <= server.timer.deadline <= 0.300
    assert len({server.timer.deadline for server in lab.view.servers.values()}) == 3


async def test_each_step_is_the_next_due_thing_and_its_consequences_come_with_the_answer(start_lab):
    lab = await start_lab(seed=1, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    first = min(lab.view.servers.values(), key=lambda server: server.timer.deadline)
    deadline = round(first.timer.deadline, 9)  # time moves in whole nanoseconds

    assert await lab.do("step") == f"S{first.id}'s election timer fired"
    assert lab.view.clock.virtual == deadline
    assert first.role is Role.CANDIDATE
    requests = [flight.message for flight in lab.view.flights.values()]
    assert {request.dst for request in requests} == set(lab.view.servers) - {first.id}
    assert all(isinstance(request, RequestVote) for request in requests)
    assert {flight.due for flight in lab.view.flights.values()} == {deadline + 0.010}

    for count, voter in enumerate(sorted(set(lab.view.servers) - {first.id}), 1):
        said = await lab.do("step")
        assert said == f"S{first.id}'s vote request reached S{voter}"
        assert lab.view.servers[voter].voted_for == first.id
        assert len(lab.events_of(MessageDelivered)) == count
    assert first.role is Role.CANDIDATE, "no vote has arrived yet"
    assert (await lab.do("step 2")).count("vote reached") == 2
    assert first.role is Role.LEADER


@pytest.mark.thorough
@pytest.mark.parametrize(
    "backend", ["in-process", pytest.param("processes", marks=pytest.mark.processes)]
)
async def test_a_slow_disks_sync_finishes_in_a_later_step(start_lab, backend):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    first = min(lab.view.servers.values(), key=lambda server: server.timer.deadline)
    slow = lab.view.servers[first.id % 3 + 1]
    await step_until(lab, lambda view: slow.voted_for == first.id)
    await lab.do(f"disk {slow.id} slow 45ms")  # at 50 ms, a heartbeat would share its step
    said = await step_until(lab, lambda view: slow.disk.busy_until)
    assert said[-1] == f"S{first.id}'s AppendEntries with 1 entry reached S{slow.id}"
    asked = lab.view.clock.virtual
    assert slow.disk.busy_until == pytest.approx(asked + 0.045)
    said = await step_until(lab, lambda view: not slow.disk.busy_until)
    assert said[-1] == f"S{slow.id}'s slow disk finished its sync"
    assert len(said) > 1, "the others went on"
    assert lab.view.clock.virtual == pytest.approx(asked + 0.045)
    replies = (flight for flight in lab.view.flights.values() if flight.message.src == slow.id)
    assert {reply.sent for reply in replies} == {lab.view.clock.virtual}

    await lab.do("disk all slow 50ms")
    await lab.do("thaw")
    begun = lab.view.time
    await lab.do("put x 1")
    assert lab.view.time >= begun + 0.050, "it is slow while time runs, too"


async def test_time_advancesly_forward_to_what_is_due_next(start_lab):
    lab = await start_lab(seed=2, servers=3, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    for _ in range(40):
        due = next_due(lab.view)
        before = lab.view.clock.virtual
        await lab.do("step")
        assert lab.view.clock.virtual == pytest.approx(max(due, before), abs=1e-9)
    assert lab.events_of(Warned) == []


async def test_while_frozen_nothing_happens_between_two_steps(running_lab):
    lab = running_lab  # before the first commit, a read would keep an instant's replies together
    await lab.do("freeze")
    quiet = lab.view.sequence
    await lab.do("get x")  # a client waits, the cluster does nothing for it
    happened = [
        event.what
        for event in lab.events
        if event.sequence > quiet and isinstance(event.what, MessageDelivered | RoleChanged)
    ]
    assert happened == []
    delivered = len(lab.events_of(MessageDelivered))
    await step_until(lab, lambda view: len(lab.events_of(MessageDelivered)) > delivered)
    assert len(lab.events_of(MessageDelivered)) == delivered + 1


async def test_a_frozen_write_is_pending_until_steps_have_carried_it_to_a_majority(start_lab):
    lab = await start_lab(seed=4, servers=3)
    leader = await lab.leader()
    await lab.do("freeze")
    assert await lab.do("put x 1") == "pending: time is frozen"
    await step_until(lab, lambda view: view.operations[-1].outcome is not None)
    assert lab.view.servers[leader].machine.kv == {b"x": b"1"}
    holding = [
        s
        for s in lab.view.servers.values()
        if s.log.entries == lab.view.servers[leader].log.entries
    ]
    assert len(holding) >= 2


async def test_a_pending_stop_names_only_the_server_that_was_killed_meanwhile(start_lab):
    lab = await start_lab(seed=4, servers=3)
    leader = await lab.leader()
    follower = min(lab.view.servers.keys() - {leader})
    await lab.do("freeze")
    await lab.do(f"stop {leader},{follower}")
    await lab.do(f"kill {leader}")
    await lab.until(lambda view: any(map(ends_pending_change, lab.events_of(CommandGiven))))
    (outcome,) = filter(ends_pending_change, lab.events_of(CommandGiven))
    assert outcome.answer == f"S{leader} killed during the shutdown"


async def test_thaw_resumes_at_the_rate_from_before(start_lab):
    lab = await start_lab(seed=5, servers=1, rate=0.5)
    await lab.do("freeze")
    assert await lab.do("freeze") == "time is frozen"
    assert await lab.do("thaw") == "time runs at ×1/2"
    assert lab.view.clock.rate == 0.5
    assert "is not frozen" in await lab.refused("thaw")
    assert "freeze it" in await lab.refused("step")
    await lab.do("rate 0")
    await lab.do("rate 2")
    assert lab.view.clock.rate == 2


async def test_a_step_to_a_cut_link_a_dead_and_a_paused_server(start_lab):
    lab = await start_lab(seed=7, servers=4, rate=0)
    await lab.do("step")
    candidate = next(s.id for s in lab.view.servers.values() if s.role is Role.CANDIDATE)
    cut, dead, paused = [s for s in lab.view.servers if s != candidate]
    await lab.do(f"cut {candidate} -> {cut}")
    await lab.do(f"kill {dead}")
    await lab.do(f"pause {paused}")
    ids = {sent.message.dst: sent.message_id for sent in lab.events_of(MessageSent)}
    assert lab.events_of(MessageDropped) == [
        MessageDropped(ids[cut], DropReason.LINK_CUT),
        MessageDropped(ids[dead], DropReason.SERVER_DOWN),
    ]
    assert "when it is resumed" in await lab.do("step")
    assert lab.view.servers[paused].voted_for is None
    await lab.do(f"resume {paused}")
    await lab.until(lambda view: view.servers[paused].voted_for == candidate)


async def test_a_paused_server_has_no_timer_to_fire(start_lab):
    lab = await start_lab(seed=8, rate=0, servers=3)
    await lab.do("pause all")
    assert "nothing is due" in await lab.refused("step")
    await lab.do("resume 2")
    assert await lab.do("step") == "S2's election timer fired"


async def test_timeout_starts_an_election_at_this_moment(start_lab):
    lab = await start_lab(seed=9, servers=3, rate=0)
    await lab.do("timeout 3")
    assert lab.view.servers[3].role is Role.CANDIDATE
    assert lab.view.clock.virtual == 0
    assert len(lab.view.flights) == 2
    await step_until(lab, lambda view: view.leader == 3)
    assert "leads" in await lab.refused("timeout 3")
    assert lab.view.servers[3].timer.kind is TimerKind.HEARTBEAT


async def test_a_server_restarted_while_frozen_is_connected_when_the_answer_comes(start_lab):
    lab = await start_lab(seed=11, servers=3, rate=0)
    await lab.do("kill 3")
    await lab.do("restart 3")
    await lab.do("timeout 2")
    assert {flight.message.dst for flight in lab.view.flights.values()} == {1, 3}
    await lab.do("timeout 3")
    assert len(lab.view.flights) == 4


async def test_frozen_at_any_moment_everything_that_was_in_flight_is_reported(start_lab):
    # Timeouts that a busy machine keeps up with when time runs ten times as fast.
    calm = {"delay": 0.1, "heartbeat": 0.5, "election_timeout": (1.5, 3.0)}
    lab = await start_lab(seed=10, servers=3, rate=10, **calm)
    await lab.leader()
    for _ in range(5):
        await lab.do("freeze")
        frozen = lab.view.sequence
        await lab.refused("no command")
        after = [event.what for event in lab.events if event.sequence > frozen]
        assert [type(what) for what in after] == [CommandGiven]
        await lab.do("step 10")
        await lab.do("thaw")
    assert lab.events_of(Warned) == []


@pytest.mark.thorough
@pytest.mark.parametrize(
    "backend",
    ["in-process", pytest.param("processes", marks=[pytest.mark.processes, pytest.mark.slow])],
)
async def test_a_step_to_the_next_event_passes_over_heartbeats(start_lab, backend):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    assert "starts an election in term 1" in await lab.do("step event")
    assert "votes for" in await lab.do("step event")
    await step_until(lab, lambda view: all(s.commit_index == 1 for s in view.servers.values()))
    assert (await lab.refused("step event")).startswith("nothing but heartbeats up to")
    await lab.do("put x 1")
    follower = next(server for server in lab.view.servers if server != lab.view.leader)
    assert await lab.do("step event") == f"S{follower} appends 2 (t1) x=1"
    assert await lab.do(f"step server {follower} event") == f"S{follower} commits up to 2"


@pytest.mark.thorough_variants
@pytest.mark.parametrize("paused", ["leader", "follower"])
@pytest.mark.parametrize(
    "backend",
    ["in-process", pytest.param("processes", marks=[pytest.mark.processes, pytest.mark.thorough])],
)
async def test_a_server_resumed_after_steps_arms_its_timer_from_the_present(
    start_lab, paused, backend
):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.do("advance 610ms")
    target = lab.view.leader if paused == "leader" else lab.view.leader % 3 + 1

    def receives_next(view):
        return any(
            flight.message.dst == target and flight.due == next_due(view)
            for flight in view.flights.values()
        )

    await step_until(lab, receives_next)
    for command in (f"pause {target}", "advance 1s", f"resume {target}", "advance 1ms"):
        await lab.do(command)
    server = lab.view.servers[target]
    assert server.role is Role.FOLLOWER
    assert server.timer.deadline - server.timer.interval == pytest.approx(lab.view.time, abs=0.002)
