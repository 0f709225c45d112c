"""Whom a server calls: the members, from when they are named until that is certain, and callers."""

from __future__ import annotations

import asyncio
import socket
from dataclasses import replace
from typing import ClassVar

import pytest

from raft.core.membership import Configuration, Move
from raft.core.messages import (
    AppendEntries,
    Entry,
    EntryKind,
    Index,
    InstallSnapshot,
    Message,
    ServerId,
    Term,
    TimeoutNow,
)
from raft.machine.batch import EntryMachine, encode_batch
from raft.machine.register import Register
from raft.security.handshake import Identity
from raft.server.links import peers
from raft.server.links.peers import Links

ME = Identity("test", ServerId(1), b"s" * 32, "127.0.0.1:7001")


class Link:
    """A link that is only written down."""

    open: ClassVar[dict[int, Link]] = {}

    def __init__(self, identity: Identity, peer: int, *addresses: str) -> None:
        assert identity is ME
        self.peer, self.addresses = peer, addresses
        self.address = ""
        self.on_connected = lambda address: None
        self.revision = 0
        self.sent: list[Message] = []
        self.woken = 0

    @property
    def connected(self) -> bool:
        return bool(self.address)

    def start(self) -> None:
        assert self.peer not in Link.open, "there is one already"
        Link.open[self.peer] = self

    def close(self) -> None:
        del Link.open[self.peer]

    def send(self, message: Message, *, at_once: bool) -> None:
        self.sent.append(message)

    def wake(self) -> None:
        self.woken += 1


@pytest.fixture(autouse=True)
def written_down(monkeypatch: pytest.MonkeyPatch) -> None:
    Link.open = {}
    monkeypatch.setattr(peers, "PeerLink", Link)


def members(*servers: int) -> Configuration:
    ids = tuple(map(ServerId, servers))
    return Configuration(ids, addresses=tuple((s, f"127.0.0.1:700{s}") for s in ids))


def begun(*given: int) -> Links:
    made = Links(ServerId(1), {ServerId(peer): f"127.0.0.1:900{peer}" for peer in given})
    made.follow(members(1, 2, 3), committed=True)
    made.start(ME)
    return made


def message(dst: int) -> Message:
    return TimeoutNow(ServerId(1), ServerId(dst), 1)  # type: ignore[arg-type]


def called() -> dict[int, str]:
    """Return where each server is called first."""
    return {peer: link.addresses[0] for peer, link in sorted(Link.open.items())}


def test_no_peer_is_dialed_before_the_start() -> None:
    Links(ServerId(1), {}).follow(members(1, 2), committed=True)
    assert called() == {}


def test_a_new_member_is_called_from_when_it_is_named() -> None:
    made = begun()
    assert called() == {2: "127.0.0.1:7002", 3: "127.0.0.1:7003"}
    made.follow(members(1, 2, 3, 4), committed=False)
    assert sorted(called()) == [2, 3, 4]
    made.send(message(4))
    assert Link.open[4].sent == [message(4)]


def test_a_link_outlives_its_server_until_the_removal_is_certain() -> None:
    made = begun()
    without = members(1, 2)
    made.follow(without, committed=False)
    assert sorted(called()) == [2, 3]
    made.follow(without, committed=True)
    assert sorted(called()) == [2]


def test_a_change_that_is_taken_back_changes_nothing() -> None:
    made = begun()
    before = Link.open.copy()
    made.follow(members(1, 2), committed=False)
    made.follow(members(1, 2, 3), committed=True)
    assert Link.open == before


def test_a_given_address_takes_precedence_until_the_server_leaves() -> None:
    made = begun(2)
    assert called()[2] == "127.0.0.1:9002"
    made.follow(members(1, 3), committed=True)
    made.follow(members(1, 2, 3), committed=False)
    assert called()[2] == "127.0.0.1:7002", "it has come back somewhere else"


def test_a_given_address_is_dialed_before_the_announced_one_because_it_may_be_a_relay() -> None:
    made = begun(2)
    made.attached(ServerId(2), "127.0.0.1:8002")
    assert [*Link.open[2].addresses] == ["127.0.0.1:9002", "127.0.0.1:8002", "127.0.0.1:7002"]


def test_a_given_address_that_the_peer_has_left_is_dialed_after_the_announced_one() -> None:
    made = begun(2)
    made.attached(ServerId(2), "127.0.0.1:9002")
    made.attached(ServerId(2), "127.0.0.1:8002")
    assert [*Link.open[2].addresses] == ["127.0.0.1:8002", "127.0.0.1:9002", "127.0.0.1:7002"]
    made.lost(ServerId(2))
    made.follow(members(1, 2, 3, 4), committed=True)
    assert called()[2] == "127.0.0.1:8002", "it is remembered while it is away"
    assert made.address(ServerId(2)) == "127.0.0.1:8002"
    assert made.address(ServerId(3)) == "127.0.0.1:7003"


def test_where_a_member_has_moved_to_is_learned_from_the_log_too() -> None:
    made = begun(2, 3)
    now = members(1, 2, 3).after([Move(ServerId(2), "127.0.0.1:8002")])
    made.follow(now, committed=True)
    assert "127.0.0.1:8002" in Link.open[2].addresses


def test_a_link_that_works_is_kept_until_its_server_moves() -> None:
    """There may be a way to it that it does not know of, as through a tunnel."""
    made = begun(2)
    link = Link.open[2]
    link.address = "127.0.0.1:9002"
    made.attached(ServerId(2), "127.0.0.1:8002")
    made.attached(ServerId(2), "127.0.0.1:8002")
    assert Link.open[2] is link
    assert link.addresses == ["127.0.0.1:9002"]
    made.attached(ServerId(2), "127.0.0.1:8012")
    assert Link.open[2] is not link
    assert [*Link.open[2].addresses[:2]] == ["127.0.0.1:9002", "127.0.0.1:8012"]


def test_a_peer_that_announces_no_address_is_followed_through_the_configuration() -> None:
    made = begun()
    Link.open[2].on_connected("127.0.0.1:7002")
    made.follow(members(1, 2, 3).after([Move(ServerId(2), "127.0.0.1:8002")]), committed=True)
    assert called()[2] == "127.0.0.1:8002"


def test_a_member_has_moved_once_it_is_reached_at_its_announced_address() -> None:
    made = begun(2)
    for peer in (2, 3):
        made.attached(ServerId(peer), f"127.0.0.1:800{peer}")
        assert made.moves() == [], "nobody may be there"
    Link.open[2].address = "127.0.0.1:9002"
    Link.open[3].address = "127.0.0.1:8003"
    assert made.moves() == [Move(ServerId(3), "127.0.0.1:8003")]


def test_a_leader_that_has_moved_writes_itself_down_too() -> None:
    """A member that moves next finds it by the log alone."""
    made = Links(ServerId(1), {})
    made.follow(members(1), committed=True)
    made.start(replace(ME, address="127.0.0.1:8001"))
    assert made.moves() == [Move(ServerId(1), "127.0.0.1:8001")]


def test_a_dial_in_progress_continues_if_its_address_is_right() -> None:
    made = begun()
    before = Link.open.copy()
    made.attached(ServerId(2), "127.0.0.1:7002")
    made.attached(ServerId(3), "")
    assert Link.open == before
    assert made.address(ServerId(3)) == "127.0.0.1:7003"


def test_a_caller_is_answered_while_it_calls() -> None:
    """It may be the leader of a configuration that has not come here yet (thesis §4.1)."""
    made = begun()
    made.attached(ServerId(6), "127.0.0.1:8006")
    assert called()[6] == "127.0.0.1:8006"
    made.follow(members(1, 2, 3, 6), committed=False)
    made.lost(ServerId(6))
    assert 6 in called(), "it is a member by now"
    made.follow(members(1, 2, 3), committed=True)
    assert 6 not in called()


def test_a_non_member_that_has_disconnected_is_no_longer_dialed() -> None:
    made = begun()
    made.attached(ServerId(6), "127.0.0.1:8006")
    made.lost(ServerId(6))
    assert sorted(called()) == [2, 3]


@pytest.mark.parametrize("said", ["", "nowhere", "\x1b[2J"])
def test_a_peer_without_an_address_cannot_be_dialed(
    said: str, caplog: pytest.LogCaptureFixture
) -> None:
    made = begun()
    made.attached(ServerId(6), said)
    assert sorted(called()) == [2, 3]
    assert "cannot dial server 6" in caplog.text
    assert "\x1b" not in caplog.text
    made.send(message(6))
    made.follow(members(1, 2, 3, 6), committed=False)
    assert 6 in called(), "the members know where it is"


@pytest.mark.parametrize("odd", ["a..b:7004", "h" * 300 + ":7004", "no port"])
async def test_a_member_with_an_invalid_address_does_not_block_the_others(
    odd: str, caplog: pytest.LogCaptureFixture
) -> None:
    made = begun()
    known = members(1, 2, 3)
    addresses = (*known.addresses, (ServerId(4), odd))
    made.follow(
        Configuration(known.voters, learners=(ServerId(4),), addresses=addresses), committed=True
    )
    assert sorted(called()) == [2, 3]
    assert "cannot dial server 4" in caplog.text
    made.close()


def test_a_member_that_calls_is_called_back_at_once() -> None:
    made = begun()
    made.attached(ServerId(2), "127.0.0.1:7002")
    assert Link.open[2].woken == 1


# --- Servers of different ages ------------------------------------------------------------------


def test_a_revision_is_supported_when_every_other_member_announces_it() -> None:
    made = begun()
    assert not made.all_know(1)
    Link.open[2].revision = 2
    assert not made.all_know(1)
    Link.open[3].revision = 1
    assert made.all_know(1)
    assert not made.all_know(2)
    made.follow(members(1, 2, 3, 4), committed=False)
    assert not made.all_know(1)
    alone = Links(ServerId(1), {})
    alone.follow(members(1), committed=True)
    assert alone.all_know(1)


def test_an_older_server_is_not_sent_what_it_cannot_read(caplog: pytest.LogCaptureFixture) -> None:
    made = begun()
    batch = Entry(Term(1), EntryKind.BATCH, encode_batch([b"a", b"b"]))
    machine = EntryMachine(Register())
    list(machine.apply_batch(1, batch.data))
    for peer in (2, 3):
        link = Link.open[peer]
        link.address, link.revision = "127.0.0.1:1", peer - 2
        facts = (ServerId(1), ServerId(peer), Term(1), Index(1), Term(1))
        readable = (
            AppendEntries(*facts, (), Index(1)),
            AppendEntries(*facts, (Entry(Term(1)),), Index(1)),
            InstallSnapshot(*facts, b"", 1, 0, 0, Register().snapshot()),
        )
        for message in readable:
            made.send(message)
        made.send(AppendEntries(*facts, (Entry(Term(1)), batch), Index(1)))
        made.send(InstallSnapshot(*facts, b"", 1, 0, 0, machine.snapshot()))
        assert len(link.sent) == (3 if peer == 2 else 5)
    (said,) = caplog.messages
    assert said == "server 2 runs an older version that cannot read this log: upgrade it"


def test_no_batch_is_queued_for_a_server_of_unknown_revision() -> None:
    made = begun()
    link = Link.open[2]
    link.revision = 1  # of the program that ran there before
    batch = Entry(Term(1), EntryKind.BATCH, encode_batch([b"a", b"b"]))
    facts = (ServerId(1), ServerId(2), Term(1), Index(1), Term(1))
    made.send(AppendEntries(*facts, (batch,), Index(1)))
    assert link.sent == []


@pytest.mark.parametrize("dialed_first", [True, False], ids=["dialed first", "called first"])
@pytest.mark.parametrize(
    ("resolved", "dialed"),
    [
        ("127.0.0.2", ["two.test:7002", "127.0.0.2:7002", "127.0.0.1:7002"]),
        ("127.0.0.3", ["127.0.0.2:7002"]),
        (None, ["127.0.0.2:7002"]),
    ],
    ids=["the peer itself", "a relay", "unknown name"],
)
async def test_an_announced_name_is_followed_unless_the_given_address_is_a_relay(
    resolved: str | None, dialed: list[str], dialed_first: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A peer that moves and keeps its name announces nothing new."""

    async def getaddrinfo(host: str, port: int, **hints: int) -> list[tuple[object, ...]]:
        if (found := resolved if host == "two.test" else host) is None:
            raise socket.gaierror
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (found, port))]

    monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", getaddrinfo)
    made = Links(ServerId(1), {ServerId(2): "127.0.0.2:7002"})
    made.follow(members(1, 2, 3), committed=True)
    made.start(ME)
    if not dialed_first:
        made.attached(ServerId(2), "two.test:7002")
    Link.open[2].address = "127.0.0.2:7002"
    Link.open[2].on_connected("127.0.0.2:7002")
    if dialed_first:
        made.attached(ServerId(2), "two.test:7002")
    await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
    Link.open[2].address = ""
    made.lost(ServerId(2))
    made.attached(ServerId(2), "two.test:7002")
    assert Link.open[2].addresses == dialed
    made.close()
