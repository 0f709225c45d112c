"""The links' labels, the event list and a dead server's log are true in frozen time."""

import asyncio
from itertools import pairwise

import pytest

from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.picture.content.link_faults import faults_of
from raftviz.viewer.screen import ScreenState

SETTLED = "timeout 1; advance 100ms"


def screen_after(script, servers=3):
    """Return the state of a screen that has received a run's events one at a time."""
    state = ScreenState()

    async def play(lab):
        for command in f"{SETTLED}; {script}".split("; "):
            answer = await lab.command(command)
            assert answer.ok, answer.text
        while state.view.sequence < answer.sequence:
            events = await lab.next_events()
            for event in events:
                state.fold([event], event.monotonic_time)

    asyncio.run(run_batch(LabOptions(servers=servers, seed=7, in_process=True, rate=0.0), play))
    return state


@pytest.mark.parametrize("script", ["delay 3 400ms", "delay 100ms; delay 3 400ms"])
@pytest.mark.parametrize("servers", [3, 4, 5])
def test_only_the_links_of_a_slow_server_are_labelled(script, servers):
    faults = faults_of(screen_after(script, servers).view)
    assert [fault.descriptions[0] for fault in faults.links] == ["slow 400 ms"] * (servers - 1)
    assert all(3 in (fault.src, fault.dst) for fault in faults.links)


def test_the_answer_to_a_delay_names_the_messages_that_it_slows():
    state = screen_after("delay 100ms")
    assert not any(link.delay for link in state.view.client_links.values())
    assert "every message between servers takes 100 ms" in state.shown.history.notable[-1].text


@pytest.mark.parametrize(
    ("command", "effect"),
    [("put x 1 @1", "S1 appends 2"), ("timeout 2", "S2")],
)
def test_events_lists_a_command_above_its_effect_and_below_the_previous_one(command, effect):
    lines = screen_after(f"timeout 3; {command}").shown.history.notable
    beginnings = ("» timeout 3", "S3", f"» {command}", effect)
    texts = [line.text for line in lines if line.at == lines[-1].at]
    places = [[text.startswith(words) for text in texts].index(True) for words in beginnings]
    assert places == sorted(places), texts
    assert all(above.sequence <= below.sequence for above, below in pairwise(lines))


def test_events_lists_a_command_that_takes_time_when_it_has_ended():
    *_, effect, command = screen_after("put x 1; advance 30ms").shown.history.notable
    assert effect.at == command.at
    assert command.text.startswith("» advance 30ms")


@pytest.mark.parametrize("server", [1, 3], ids=["leader", "follower"])
def test_a_server_that_a_full_disk_ended_shows_the_log_with_which_it_restarts(server):
    crash = f"disk {server} full; put x 1; advance 30ms; disk {server} ok"
    view = screen_after(crash).view
    late = ClusterView()
    for event in view.as_events():
        late.apply(event)
    restarted = screen_after(f"{crash}; restart {server}").view.servers[server]
    assert not view.servers[server].process.alive
    assert view.servers[server].log.entries == restarted.log.entries
    assert late.servers[server].log.entries == restarted.log.entries
