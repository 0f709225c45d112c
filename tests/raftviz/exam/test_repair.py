"""Real servers send the AppendEntries that an answer lists, and reply as it says."""

import asyncio

import pytest

from raft.core.events import Role
from raft.core.messages import Appended
from raftviz.api.options import LabOptions
from raftviz.exam.answers.answer import solve
from raftviz.exam.answers.problem import read_problem
from raftviz.exam.logs import format_logs
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.script.logs import logs_walkthrough
from tests import sample
from tests.raftviz.exam.test_script import FIGURE_7, random_logs, terms_of


def check(text):
    """Play the walkthrough, and compare each message that a repair delivers with the answer."""
    answer = solve(read_problem(text))
    problem = answer.problem
    walkthrough = logs_walkthrough(text)
    lines = [line.text for line in walkthrough.lines]
    view = ClusterView()
    seen = []

    async def send(lab, part):
        reply = await lab.command("\n".join([*part, ""]))
        assert reply.ok, f"{text}: {reply.text}"
        while view.sequence < reply.sequence:
            for event in await lab.next_events():
                view.apply(event)

    def only_message():
        (flight,) = view.flights.values()
        return flight.message

    async def play(lab):
        await send(lab, lines[: walkthrough.opens_at])
        assert terms_of(view)[: len(problem.logs)] == problem.logs
        assert tuple(n for n, server in view.servers.items() if not server.alive) == problem.down
        leader = view.servers[problem.leader]
        assert (leader.role, leader.term) == (Role.LEADER, problem.term)
        for line in lines[walkthrough.opens_at :]:
            if line.startswith("deliver AppendEntriesReply"):
                success = isinstance(only_message().outcome, Appended)
                await send(lab, [line])
                follower = seen[-1][0]
                seen[-1] += (success, leader.progress[follower].next_index)
                continue
            if line.startswith("deliver AppendEntries"):
                sent = only_message()
                entries = tuple(entry.term for entry in sent.entries)
                seen.append((sent.dst, sent.prev_log_index, sent.prev_log_term, entries))
            await send(lab, [line])
        assert not view.verdicts

    asyncio.run(run_batch(LabOptions(servers=1, seed=1, in_process=True), play))
    listed = [
        (repair.follower, *request[:5]) for repair in answer.repairs for request in repair.requests
    ]
    assert seen == listed, text


@pytest.mark.parametrize(
    "text",
    [
        "3 | 3 3 4 | 3 3 5; leader S3; term 6",
        "3 | 3 3 4 | 3 3 5 6; leader S3; down S1",
        "1 2 2 | 1 2 | 1; leader S1",
        "1 1 3 3 3 5 | 1 1 1 1 1 1; servers 3; leader S1",
        "- | 1 | -; leader S1",
    ],
)
def test_servers_send_the_listed_requests(text):
    check(text)


@pytest.mark.thorough
def test_servers_repair_figure_7():
    check(f"{FIGURE_7}; leader S1")


def check_random_logs(seed):
    logs = random_logs(seed)
    texts = [f"{format_logs(logs)}; leader S{server}" for server in range(1, len(logs) + 1)]
    possible = [text for text in texts if solve(read_problem(text)).analysis.possible]
    assert possible
    for text in possible:
        check(text)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", range(5))
def test_servers_repair_random_logs(seed):
    check_random_logs(seed)


@pytest.mark.slow
def test_servers_repair_100_random_logs():
    for seed in sample.seeds(range(100, 200), one_in=10):
        check_random_logs(seed)
