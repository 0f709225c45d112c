"""Real servers send the AppendEntries that an answer lists, and reply as it says."""

import asyncio

import pytest

from raft.core.events import Role
from raft.core.messages import Appended
from raftviz.api.options import LabOptions
from raftviz.exam.answers.answer import as_json, solve
from raftviz.exam.answers.problem import format_problem, read_problem
from raftviz.exam.answers.report import report
from raftviz.exam.logs import LogsError, format_logs
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from raftviz.script.logs import logs_walkthrough
from tests.raftviz.exam.test_script import FIGURE_7, random_logs, start_of_conclusions, terms_of
from tests.support import sample
from tests.support.cases import few


def check(text):
    """Play the walkthrough, and compare each message that a repair delivers with the answer."""
    answer = solve(read_problem(text))
    answer = answer.larger or answer
    problem = answer.problem
    hidden = problem.table.first_index - 1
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
        assert tuple(log[hidden:] for log in terms_of(view))[: len(problem.logs)] == problem.logs
        assert (
            tuple(n for n, server in view.servers.items() if not server.process.alive)
            == problem.down
        )
        leader = view.servers[problem.leader]
        assert (leader.role, leader.term) == (Role.LEADER, problem.term)
        closing = start_of_conclusions(walkthrough)
        for line in lines[walkthrough.opens_at : closing]:
            if line.startswith("deliver AppendEntriesReply"):
                success = isinstance(only_message().outcome, Appended)
                await send(lab, [line])
                follower = seen[-1][0]
                seen[-1] += (success, leader.progress[follower].next_index - hidden)
                continue
            if line.startswith("deliver AppendEntries"):
                sent = only_message()
                entries = tuple(entry.term for entry in sent.entries)
                previous = sent.prev_log_index - hidden
                term = 0 if problem.names.hides(previous) else sent.prev_log_term
                seen.append((sent.dst, previous, term, entries))
            await send(lab, [line])
        assert not view.verdicts
        await send(lab, [*lines[closing:], "freeze"])
        assert not view.verdicts

    asyncio.run(run_batch(LabOptions(servers=1, seed=1, in_process=True), play))
    listed = [
        (repair.follower, *request[:5]) for repair in answer.repairs for request in repair.requests
    ]
    assert seen == listed, text


@pytest.mark.thorough
@pytest.mark.parametrize(
    "text",
    [
        "3 | 3 3 4 | 3 3 5; leader S3; term 6",
        "3 | 3 3 4 | 3 3 5 6; leader S3; down S1",
        "1 2 2 | 1 2 | 1; leader S1",
        "1 1 3 3 3 5 | 1 1 1 1 1 1; servers 3; leader S1",
        "- | 1 | -; leader S1",
        "index 10 | 3 | 3 3 4 | 3 3 5 6; leader S3; nextIndex 14",
        "index 3 | 1 1 1 | 1 | -; leader S1; nextIndex 6; fast backup",
        "1 1 1 | 1 1 | -; leader S1; nextIndex 1",
        "4 5 5 | 4 6 6 6; leader S2; nextIndex 4; fast backup",
        "4 4 4 | 4 6 6 6; leader S2; nextIndex 4; fast backup",
    ],
)
def test_servers_send_the_listed_requests(text):
    check(text)


def report_of(text):
    return " ".join(" ".join(report(solve(read_problem(text)))).split())


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("log", "term", "index", "reason"),
    [
        ("4 5 5", 5, 2, "a term that the leader lacks"),
        ("4 4 4", 4, 1, "which the leader has up to index 1"),
        ("4", None, 2, "too short"),
    ],
)
def test_fast_backup_needs_one_rejection(log, term, index, reason):
    text = f"{log} | 4 6 6 6; servers 3; leader S2; nextIndex 4; fast backup"
    problem = read_problem(text)
    assert format_problem(problem) == text
    first = as_json(solve(problem))["repairs"][0]["requests"][0]
    assert (first["conflict_term"], first["conflict_index"]) == (term, index)
    assert first["next_index"] == 2
    assert reason in report_of(text)


def test_report_says_how_to_change_its_assumptions():
    text = report_of("4 5 5 | 4 6 6 | 4 6 6; leader S3")
    assert "--next-index 4" in text
    assert "--fast-backup" in text


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("1 | 1; fast backup", "expected a leader"),
        ("index 10 | 1 | 1; leader S1; nextIndex 2", "from 10 to 11"),
        ("1 | nextIndex 2 | 1", "after all logs"),
    ],
)
def test_unusable_repair_clause_is_refused(text, error):
    with pytest.raises(LogsError, match=error):
        read_problem(text)


def test_each_follower_gets_a_verdict():
    text = (
        "leader for term 7: 1 1 3 3 3 5 | (a) 1 1 2 2 3 | (b) 1 1 2 2 4 5 | (c) 1 1 6 6 6 6 6"
        " | (d) 1 1 3 3 2 2 | (e) 1 1 1 1 1 1"
    )
    verdicts = as_json(solve(read_problem(text)))["verdicts"]
    assert [verdict["possible"] for verdict in verdicts] == [False, False, True, False, True]
    assert "(b) is impossible" in report_of(text)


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
        problem = read_problem(text)
        after_log = 3 + len(logs[problem.leader - 1])
        check(f"index 3 | {text}; nextIndex {after_log}; fast backup")


@pytest.mark.thorough
@pytest.mark.parametrize("seed", few(range(5), 1))
def test_servers_repair_random_logs(seed):
    check_random_logs(seed)


@pytest.mark.slow
def test_servers_repair_100_random_logs():
    for seed in sample.seeds(range(100, 200), one_in=10):
        check_random_logs(seed)
