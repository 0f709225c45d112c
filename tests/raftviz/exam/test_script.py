"""Real servers reach exactly the given logs, and then the future that the analysis foretells."""

import asyncio
from random import Random

import pytest

from raft.core.events import Role
from raft.core.quorum import majority
from raftviz.api.options import LabOptions
from raftviz.exam.analysis import analyse
from raftviz.exam.logs import MAX_ENTRIES, MAX_SERVERS, MAX_TERM, format_logs, voters_for
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.script.logs import logs_walkthrough
from tests.raftviz.exam.playing import play_lines
from tests.support.cases import few

FIGURE_7 = (
    "1 1 1 4 4 5 5 6 6 6 | 1 1 1 4 4 5 5 6 6 | 1 1 1 4 | 1 1 1 4 4 5 5 6 6 6 6"
    " | 1 1 1 4 4 5 5 6 6 6 7 7 | 1 1 1 4 4 4 4 | 1 1 1 2 2 2 3 3 3 3 3"
)


def random_logs(seed):
    """Return the logs after some random terms, in which leaders reach few followers."""
    rng = Random(seed)
    logs = [()] * rng.choice([2, 3, 3, 4, 5, 5])
    for term in range(1, rng.randint(2, 9)):
        able = [
            n for n, log in enumerate(logs) if len(voters_for(log, logs)) >= majority(len(logs))
        ]
        leader = rng.choice(able)
        logs[leader] = log = (logs[leader] + (term,) * rng.choice([0, 1, 1, 2, 3]))[:8]
        for follower, own in enumerate(logs):
            prefix = log[: rng.randint(0, len(log))]
            if rng.random() < 0.4 and own[: len(prefix)] != prefix:
                logs[follower] = prefix
    return tuple(logs)


def terms_of(view):
    return tuple(
        tuple(entry.term for entry in server.log.entries) for server in view.servers.values()
    )


def start_of_conclusions(walkthrough):
    """Return the number of lines before the scenes that follow the repairs or elections."""
    for scene, start in zip(walkthrough.scenes, walkthrough.stops, strict=False):
        if scene.title == "Where the logs match":
            return start
    return len(walkthrough.lines)


def check(text):
    walkthrough = logs_walkthrough(text)
    lines = [line.text for line in walkthrough.lines]
    view = ClusterView()

    async def send(lab, part):
        answer = await play_lines(lab, part)
        assert answer.ok, f"{text}: {answer.text}"
        while view.sequence < answer.sequence:
            for event in await lab.next_events():
                view.apply(event)

    async def play(lab):
        await send(lab, lines[: walkthrough.opens_at])
        analysis = analyse(terms_of(view))
        assert format_logs(analysis.logs) == text
        assert {(server.process.alive, server.role) for server in view.servers.values()} == {
            (True, Role.FOLLOWER)
        }
        assert not view.flights
        closing = start_of_conclusions(walkthrough)
        await send(lab, [*lines[walkthrough.opens_at : closing], "freeze"])
        lost = analysis.newest[: analysis.safe_index + 1]
        if len(lost) > analysis.safe_index:
            assert not any(log[: len(lost)] == lost for log in terms_of(view))
        assert not view.verdicts
        await send(lab, [*lines[closing:], "thaw"])
        await send(lab, ["wait leader != 0 within 5s", "put y 1", "wait settled"])
        safe = analysis.newest[: analysis.safe_index]
        assert all(log[: len(safe)] == safe for log in terms_of(view))
        assert not view.verdicts

    # The walkthrough begins its own cluster, so the lab starts with the smallest.
    asyncio.run(run_batch(LabOptions(servers=1, seed=1, in_process=True), play))


@pytest.mark.thorough
@pytest.mark.parametrize("text", ["- | -", "1 2 4 | 1 2 4 | 1 5 | 3 | -", "7 7 | 7 | 7 12"])
def test_servers_reach_typed_logs(text):
    check(text)


@pytest.mark.thorough
@pytest.mark.parametrize(
    "text", ["1 2 | 1 | 1; leader S1; down S1", "1 2 | 1 3; servers 5; term 7; down S2"]
)
def test_servers_that_are_down_restart_before_the_future(text):
    walkthrough = logs_walkthrough(text)
    titles = [scene.title for scene in walkthrough.scenes]
    titles = [
        title
        for title in titles[walkthrough.ends.index(walkthrough.opens_at) :]
        if not title.endswith(("win", "up-to-date"))
    ]
    assert titles[:2] == ["The logs", "Restart"]

    async def play(lab):
        answer = await play_lines(lab, [line.text for line in walkthrough.lines])
        assert answer.ok, answer.text

    asyncio.run(run_batch(LabOptions(servers=1, seed=1, in_process=True), play))


def test_walkthrough_holds_the_largest_logs():
    log = tuple(range(MAX_TERM - MAX_ENTRIES + 1, MAX_TERM + 1))
    text = format_logs((log,) * MAX_SERVERS)
    assert logs_walkthrough(text).logs == text


@pytest.mark.thorough
def test_servers_reach_the_logs_of_figure_7():
    check(FIGURE_7)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", few(range(20), 3))
def test_servers_reach_random_logs(seed):
    check(format_logs(random_logs(seed)))


@pytest.mark.slow
@pytest.mark.parametrize("first", range(0, 500, 50))
def test_servers_reach_500_random_logs(first):
    for seed in range(first, first + 50):
        check(format_logs(random_logs(seed)))
