"""A session with thousands of commands in flight, beside servers of the latest release."""

import asyncio
import importlib
import random
from contextlib import asynccontextmanager

import pytest

import raft
from raft.client import session
from raft.client.delivery import Delivery
from raft.client.queue import MAX_BATCH
from raft.machine import batch, sessions
from raft.machine.sessions import MAX_DEEP_UNANSWERED, MAX_UNANSWERED
from raft.testing import simulate
from raft.wire.frames import REVISION
from tests.raft.server.identity.hosts import GIVE_UP, SECRET, THREE, address, until
from tests.raft.server.journal import Journal
from tests.random_operator.releases import earlier

ADDRESSES = {server: address(server) for server in THREE}
WRITES = 2 * MAX_DEEP_UNANSWERED
WARM_UP = MAX_DEEP_UNANSWERED
"""So many small answers let a session go as deep as it can."""


@pytest.fixture
def old():
    if earlier() is raft:
        pytest.skip("this checkout lacks that release")
    return earlier()


@pytest.fixture
def depths(monkeypatch):
    """The number of unanswered commands after each new batch."""
    seen = []
    new_batch = session.Session._new_batch

    def spy(self, waiters):
        made = new_batch(self, waiters)
        seen.append(made.numbering.unanswered)
        return made

    monkeypatch.setattr(session.Session, "_new_batch", spy)
    return seen


class Wordy(Journal):
    def apply(self, index, command):
        size = 0 if command == b"first" else 2 * session.MAX_DEEP_ANSWER
        return super().apply(index, command).ljust(size)


@asynccontextmanager
async def cluster(releases, machine=Journal):
    """Yield the servers, of which the first leads, and a client of this release."""
    servers = {}
    for server, release in zip(THREE, releases, strict=True):
        core = release.Config(server, THREE, addresses=tuple(ADDRESSES.items()))
        config = release.ServerConfig(core, "test", SECRET)
        servers[server] = release.Server(config, release.MemoryStore(), machine())
        await servers[server].start()
    running = [asyncio.create_task(server.run()) for server in servers.values()]
    async with raft.Raft(ADDRESSES, "test", SECRET) as client:
        await client.transfer_leadership(1, GIVE_UP)
        yield servers, client
    for server in servers.values():
        server.stop()
    await asyncio.gather(*running)


def write_all(client, size=0):
    commands = [(b"%d" % number).ljust(size) for number in range(WRITES)]
    return asyncio.gather(*(client.propose(command, GIVE_UP) for command in commands))


@pytest.mark.parametrize("is_lost", [True, False], ids=["crash", "transfer"])
def test_a_leader_of_the_latest_release_takes_over_and_applies_each_write_once(
    is_lost, old, depths
):
    async def main():
        async with cluster([raft, old, old]) as (servers, client):
            await asyncio.gather(*(client.propose(b"first") for _ in range(WARM_UP)))
            depths.clear()
            # From now on the leader commits nothing, so the session fills up.
            send = servers[1]._send
            servers[1]._send = lambda messages: send(messages if not depths[3:] else ())
            writes = write_all(client)
            await until(lambda: MAX_DEEP_UNANSWERED in depths)
            if is_lost:
                servers[1].stop()
            else:
                servers[1]._send = send
                await client.transfer_leadership(2, GIVE_UP)
            return await writes, await client.read(b"", GIVE_UP)

    answers, journal = simulate(main())
    applied = journal.split()
    assert len(applied) == WARM_UP + WRITES
    assert [int(applied[int(answer) - 1]) for answer in answers] == list(range(WRITES))


def test_a_deep_session_keeps_the_order_of_its_writes_and_of_their_answers(depths):
    woken = []

    async def write(client, number):
        woken.append(await client.propose(b"%d" % number, GIVE_UP))

    async def main():
        async with cluster(3 * [raft]) as (_, client):
            await asyncio.gather(*(write(client, number) for number in range(WRITES)))
            return await client.read(b"", GIVE_UP)

    assert simulate(main()).split() == [b"%d" % number for number in range(WRITES)]
    assert woken == [b"%d" % count for count in range(1, WRITES + 1)]
    assert max(depths) == MAX_DEEP_UNANSWERED


def test_a_timeout_between_an_answer_and_its_delivery_does_not_deny_the_write(monkeypatch):
    limits = [asyncio.Timeout(None) for _ in range(WRITES)]
    add = Delivery.add

    def expire_then_add(self, waiters, answers):
        if len(waiters) > MAX_BATCH:
            limits[int(waiters[-1].data)].reschedule(0)
        add(self, waiters, answers)

    async def main():
        async with cluster(3 * [raft]) as (_, client):
            writes = (client.propose(b"%d" % at, limit) for at, limit in enumerate(limits))
            return await asyncio.gather(*writes, return_exceptions=True)

    monkeypatch.setattr(Delivery, "add", expire_then_add)
    assert set(map(type, simulate(main()))) == {bytes, raft.OutcomeUnknownError}


@pytest.mark.parametrize("cause", ["lower revision", "large answers", "large commands"])
def test_a_session_does_not_go_deep_where_that_could_harm(cause, depths, monkeypatch):
    if cause == "lower revision":
        monkeypatch.setattr(session, "DEEP_SESSIONS", REVISION + 1)

    async def main():
        machine = Wordy if cause == "large answers" else Journal
        async with cluster(3 * [raft], machine) as (_, client):
            await client.propose(b"first", GIVE_UP)
            await write_all(client, 2000 if cause == "large commands" else 0)

    simulate(main())
    assert max(depths) == MAX_UNANSWERED + (cause == "large answers")  # one small answer


def random_request(rng):
    number = rng.choice((1, 1, 1, 2, 3, 99))
    sequence = rng.randint(1, 12)
    perform = sessions.Perform(number, sequence, rng.randint(1, sequence), b"%d" % sequence)
    others = sessions.OpenSession(), sessions.KeepSession(number), sessions.CloseSession(number)
    encoded = sessions.encode_request(rng.choices((perform, *others), (30, 2, 1, 0.3))[0])
    return rng.choices((encoded, encoded[:20], b"plain"), (30, 1, 1))[0]


@pytest.mark.parametrize("seed", range(30))
def test_both_releases_apply_a_batch_alike_while_sessions_expire(seed, old):
    rng = random.Random(seed)
    limits = {"max_sessions": 3, "max_kept_bytes": rng.choice((200, 500, 5000))}
    old_batch = importlib.import_module(f"{old.__name__}.machine.batch")
    old_sessions = importlib.import_module(f"{old.__name__}.machine.sessions")
    new = batch.EntryMachine(sessions.Sessions(Journal(), **limits))
    released = old_batch.EntryMachine(old_sessions.Sessions(Journal(), **limits))
    commands = 3 * [sessions.encode_request(sessions.OpenSession())]
    for index in range(1, 6):
        data = batch.encode_batch(commands)
        assert list(new.apply_batch(index, data)) == list(released.apply_batch(index, data))
        assert new.snapshot() == released.snapshot()
        commands = [random_request(rng) for _ in range(20)]
