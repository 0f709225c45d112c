"""``raft status --check``, and the problems that ``raft status`` names."""

from contextlib import AsyncExitStack
from dataclasses import replace

import pytest

from raft import Raft, UnreachableError
from raft.cli.client_commands import _print_problems
from raft.client.health import why_unhealthy
from raft.core.events import Role
from raft.transport.listener import MAX_CALLERS
from raft.wire.frames import Problem, Status
from tests.support.cluster import NAME, eventually
from tests.support.deadline import DEADLINE

LEADER = Status(1, Role.LEADER, 4, 1, 1, 9, 4, 9, 9, 0, 3, (1, 2), (), ())
FOLLOWER = replace(LEADER, server=2, role=Role.FOLLOWER)


@pytest.mark.parametrize(
    ("second", "reasons"),
    [
        (FOLLOWER, []),
        (replace(FOLLOWER, last_index=5, commit_index=5), []),
        (UnreachableError(2, "connection refused"), ["server 2 does not answer"]),
        (replace(FOLLOWER, forgotten=True, recovering=True), ["server 2 has lost its disk"]),
        (replace(FOLLOWER, recovering=True), ["server 2 is recovering its log"]),
        (replace(FOLLOWER, leader=None), ["server 2 does not follow the leader"]),
        (replace(FOLLOWER, last_index=0), ["server 2 has not received the log"]),
        (
            replace(FOLLOWER, role=Role.LEADER, term=5, leader=2),
            ["server 1 does not follow the leader"],
        ),
    ],
)
def test_why_a_member_does_not_count(second, reasons):
    assert why_unhealthy({1: LEADER, 2: second}) == reasons


def test_a_removed_server_does_not_fail_the_check():
    assert why_unhealthy({1: LEADER, 2: FOLLOWER, 3: UnreachableError(3, "gone")}) == []


def test_a_problem_is_printed_once_with_the_servers_that_report_it(capsys):
    shared, own = Problem(3, "it runs twice"), Problem(3, "\x1b[2J")
    _print_problems(
        [replace(LEADER, problems=(shared,)), replace(FOLLOWER, problems=(shared, own))]
    )
    first, second = capsys.readouterr().out.splitlines()
    assert first == "servers 1 2 report: it runs twice."
    assert second.startswith("server 2 reports: ")
    assert "\x1b" not in second


async def test_only_the_check_fails_without_a_member_or_a_leader(cluster):
    async def passes():
        return (await cluster.command("status", "--check")).status == 0

    await eventually(passes, "the check passes")
    await cluster.kill(3)
    checked = await cluster.command("status", "--check")
    assert checked.status == 1
    assert "server 3 does not answer" in checked.err or "is the leader" in checked.err
    await cluster.kill(2)
    assert (await cluster.command("status", "--check")).status == 1
    assert (await cluster.command("status")).status == 0


async def test_a_server_with_too_many_clients_is_busy_and_not_unreachable(alone):
    async with AsyncExitStack() as stack:
        for _ in range(MAX_CALLERS):
            client = await stack.enter_async_context(Raft(alone.addresses, NAME, alone.proof))
            try:
                await client.status(1, DEADLINE)
            except UnreachableError:
                break  # the fixture has a client too
        status = await alone.command("status")
    assert b"busy: refused: 64 clients are connected already" in status.out
