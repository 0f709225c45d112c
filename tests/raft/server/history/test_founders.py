"""A cluster is founded only by all its founders. Whole servers, in simulated time."""

import asyncio
import logging
from contextlib import AsyncExitStack, asynccontextmanager

import pytest

import raft
from raft import Consistency, NoLeaderError, Raft
from raft.core.events import Role
from raft.deterministic.loop import simulate
from raft.server.history.founders import Founders
from tests.raft.server.identity.hosts import SECRET, THREE, address, until
from tests.raft.server.journal import Journal

SEVERAL_ELECTIONS = 3.0
LONG_WAIT = 12.0
"""Simulated seconds."""

with_and_without_pre_vote = pytest.mark.parametrize("pre_vote", [True, False])


def member(server, store=None, *, pre_vote=True):
    addresses = tuple((founder, address(founder)) for founder in THREE)
    core = raft.Config(server, THREE, addresses=addresses, pre_vote=pre_vote)
    config = raft.ServerConfig(core, "test", SECRET)
    return raft.Member(config, store or raft.MemoryStore(), Journal())


def client():
    return Raft({server: address(server) for server in THREE}, "test", SECRET)


@asynccontextmanager
async def running(*members):
    async with AsyncExitStack() as stack:
        yield [await stack.enter_async_context(each) for each in members]


async def write_everywhere(members):
    await members[0].propose(b"first")
    committed = max([(await each.status()).commit_index for each in members])
    for each in members:
        await each.wait(lambda status: status.last_applied >= committed)


async def assert_no_founding(members):
    await asyncio.sleep(SEVERAL_ELECTIONS)
    for each in members:
        status = await each.status()
        assert (status.leader, status.last_index) == (None, 0)


@with_and_without_pre_vote
def test_a_majority_waits_for_the_last_founder(pre_vote):
    async def main():
        async with running(*(member(server, pre_vote=pre_vote) for server in (1, 2))) as early:
            await assert_no_founding(early)
            async with member(3, pre_vote=pre_vote) as last:
                await write_everywhere([*early, last])
                assert (await early[0].status()).problems == ()

    simulate(main())


@with_and_without_pre_vote
def test_a_founder_with_a_history_prevents_a_founding(pre_vote):
    """This store keeps no disk ids, so nothing tells the emptied servers of their loss."""
    kept = raft.MemoryStore()

    async def main():
        async with running(member(1), member(2), member(3, kept)) as members:
            await write_everywhere(members)
        addresses = tuple((founder, address(founder)) for founder in THREE)
        slow = raft.Config(3, THREE, LONG_WAIT, 2 * LONG_WAIT, addresses=addresses)
        async with (
            raft.Member(raft.ServerConfig(slow, "test", SECRET), kept, Journal()),
            running(*(member(server, pre_vote=pre_vote) for server in (1, 2))) as emptied,
        ):
            await assert_no_founding(emptied)
            (problem,) = (await emptied[0].status()).problems
            assert "server 3 has a history" in problem.detail

    simulate(main())


def test_the_log_and_the_status_name_the_missing_founder(caplog):
    caplog.set_level(logging.INFO)

    def levels():
        return [each.levelno for each in caplog.records if "start server 3" in each.getMessage()]

    async def main():
        async with running(member(1), member(2)) as (one, _):
            await asyncio.sleep(SEVERAL_ELECTIONS)
            (problem,) = (await one.status()).problems
            assert problem.server == 3
            assert problem.detail in caplog.messages
            assert levels() == [logging.INFO] * 2
            await asyncio.sleep(LONG_WAIT)
            assert levels() == [logging.INFO] * 2 + [logging.WARNING] * 2

    simulate(main())


@pytest.mark.parametrize("is_pinned", [False, True], ids=["new client", "client of the history"])
@pytest.mark.parametrize(
    "request_of",
    [
        lambda handle: handle.propose(b"second"),
        lambda handle: handle.read(b""),
        lambda handle: handle.read(b"", consistency=Consistency.STALE),
        lambda handle: handle.members(),
    ],
    ids=["write", "read", "stale read", "members"],
)
def test_a_clients_error_names_the_missing_founder(request_of, is_pinned):
    async def main():
        async with client() as handle:
            if is_pinned:
                async with running(*map(member, THREE)):
                    await handle.propose(b"first")
            async with running(member(1), member(2)):
                with pytest.raises(NoLeaderError) as raised:
                    await request_of(handle)
        return raised.value

    error = simulate(main())
    assert str(error).count("start server 3") == 1
    assert "majority" not in " ".join([str(error), error.advice, *error.__notes__])


def test_a_founding_survives_the_crash_of_a_founder_that_all_have_met():
    async def main():
        async with running(member(1), member(2)) as (one, two):
            async with member(3):
                await until(lambda: not any(each._status().problems for each in (one, two)))
                assert Role.LEADER not in {one._status().role, two._status().role}
            await write_everywhere([one, two])

    simulate(main())


@pytest.mark.thorough
@with_and_without_pre_vote
def test_a_founder_that_does_not_wait_neither_gives_nor_gets_the_deciding_vote(
    pre_vote, monkeypatch
):
    admits = Founders.admits
    monkeypatch.setattr(
        Founders, "admits", lambda self, message: message.dst == 1 or admits(self, message)
    )

    async def main():
        async with running(member(1, pre_vote=pre_vote), member(2, pre_vote=pre_vote)) as early:
            await assert_no_founding(early)
            async with member(3, pre_vote=pre_vote) as last:
                await write_everywhere([last, *early])

    simulate(main())
