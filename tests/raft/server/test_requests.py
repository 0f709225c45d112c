"""No client waits for ever: whatever becomes of a request, the server answers it, once."""

from __future__ import annotations

from typing import cast

import pytest

from raft.clock import VirtualClock
from raft.core.events import CoreEvent, Role
from raft.core.log import Snapshot
from raft.core.membership import Remove
from raft.core.messages import AppendEntries, Entry, EntryKind, Index, ServerId, Term
from raft.core.ready import Declined, Refusal
from raft.core.rules import Rules
from raft.machine.base import StateMachine
from raft.machine.batch import EntryMachine
from raft.server.requests import Requests
from raft.testing.network import Network
from raft.transport import Connection
from raft.wire.encoding import decode
from raft.wire.frames import (
    ClientReply,
    ClientRequest,
    NotLeader,
    OutcomeUnknown,
    Propose,
    Read,
    Rejected,
    Reply,
    Request,
    SnapshotTaken,
    TakeSnapshot,
    TransferLeadership,
)
from tests.raft.core.scenes import change, cluster, elect, heartbeat, lead
from tests.support.transcripts.counter import Tally


class Client:
    """A client of S1, from its connection to what it was answered."""

    def __init__(
        self,
        network: Network,
        machine: StateMachine | None = None,
        *,
        frame_by_frame: bool = False,
    ) -> None:
        self.replies: list[Reply] = []
        self.asked: list[str] = []
        """What the server was asked for."""
        self.network = network
        self.requests = Requests(
            network.core(1),
            EntryMachine(machine or Tally()),
            VirtualClock(),
            may_batch=lambda: True,
            frame_by_frame=frame_by_frame,
            take_snapshot=lambda: self.asked.append("snapshot"),
            go_on=lambda: None,
            address=network.core(1).configuration.address,
        )

    def send(self, frame: bytes) -> None:
        reply = decode(frame)
        assert isinstance(reply, ClientReply)
        self.replies.append(reply.body)

    def ask(self, body: Request) -> None:
        self.network.take_trace()
        self.begin(body)
        assert self.replies == []

    def begin(self, body: Request) -> None:
        self.requests.begin(cast(Connection, self), ClientRequest(1, body))
        self.requests.proposals.append()

    def settle(self) -> None:
        """Let the server answer what has been decided since."""
        happened = [h.what for h in self.network.take_trace() if h.server == 1]
        self.requests.settle([what for what in happened if isinstance(what, CoreEvent)])


def data(entry: Entry) -> bytes:
    return entry.data


def led_by_s1() -> tuple[Network, Client]:
    network = cluster(Rules(), [], [], [])
    lead(network, 1, 2, 3)
    return network, Client(network)


def overtaken() -> tuple[Network, Client]:
    """S1 has appended a command that it alone has; S2 leads and has committed others."""
    network, client = led_by_s1()
    network.isolate(1)
    client.ask(Propose(b"x"))
    network.fire(1)
    network.settle()
    lead(network, 2, 3)
    client.settle()
    assert client.replies == []
    return network, client


def test_a_truncated_proposal_is_answered() -> None:
    network, client = overtaken()
    network.heal()
    heartbeat(network, 2)
    heartbeat(network, 2)
    client.settle()
    (reply,) = client.replies
    assert isinstance(reply, OutcomeUnknown)
    assert "took its place" in reply.detail


def test_a_proposal_that_a_snapshot_skipped_is_answered() -> None:
    network, client = overtaken()
    network.compact(2)
    network.heal()
    for _ in range(3):
        heartbeat(network, 2)
    client.settle()
    (reply,) = client.replies
    assert isinstance(reply, OutcomeUnknown)
    assert "snapshot from the leader covers" in reply.detail


def test_a_proposal_that_was_replaced_at_its_index_is_answered() -> None:
    network, client = led_by_s1()
    client.ask(Propose(b"x"))
    core = network.core(1)
    other = Entry(Term(core.term + 1), EntryKind.COMMAND, b"y")
    client.requests.proposals.applied(Index(core.log.last_index), [other], [b"1"])
    (reply,) = client.replies
    assert isinstance(reply, NotLeader)


def test_a_transfer_that_another_election_ended_is_answered() -> None:
    network, client = led_by_s1()
    client.ask(TransferLeadership(ServerId(2)))
    network.isolate(2)
    elect(network, 3, 1)
    heartbeat(network, 3)
    client.settle()
    (reply,) = client.replies
    assert isinstance(reply, Declined)
    assert reply.reason is Refusal.GIVEN_UP
    assert reply.detail == "S2 did not take over but S3 was elected"


def test_a_proposal_after_the_leaders_removal_is_answered() -> None:
    """The others may commit it, but nobody tells a server that is no member any more."""
    network = cluster(Rules(), [], [], [], one_entry_a_message=True)
    lead(network, 1, 2, 3)
    client = Client(network)
    change(network, 1, Remove(ServerId(1)))
    client.ask(Propose(b"x"))
    network.settle(lambda m: not (isinstance(m, AppendEntries) and b"x" in [*map(data, m.entries)]))
    assert network.core(1).role is Role.FOLLOWER
    client.settle()
    (reply,) = client.replies
    assert isinstance(reply, OutcomeUnknown)
    assert not client.requests.busy


# --- Reads ---------------------------------------------------------------------------------------


def test_reads_with_long_queries_may_not_fill_the_memory() -> None:
    network, client = led_by_s1()
    network.isolate(1)
    query, held = bytes(512 * 1024), 0
    while not client.replies:
        client.begin(Read(query))
        held += len(query)
    (reply,) = client.replies
    assert isinstance(reply, Declined)
    assert reply.reason is Refusal.BUSY
    assert held < 64 * 1024 * 1024


# --- Commands ------------------------------------------------------------------------------------


@pytest.mark.parametrize("frame_by_frame", [False, True])
def test_commands_of_different_clients_share_an_entry_but_not_in_a_lab(
    frame_by_frame: bool,
) -> None:
    """There the log must not depend on what the machine has read by when."""
    network, _ = led_by_s1()
    client = Client(network, frame_by_frame=frame_by_frame)
    log = network.core(1).log
    before = log.last_index
    for command in (b"a", b"b", b"c"):
        client.requests.begin(cast(Connection, client), ClientRequest(1, Propose(command)))
    client.requests.proposals.append()
    kinds = [entry.kind for entry in log.entries(before + 1, log.last_index)]
    assert kinds == ([EntryKind.COMMAND] * 3 if frame_by_frame else [EntryKind.BATCH])


# --- Snapshots -----------------------------------------------------------------------------------


def test_a_snapshot_that_is_on_its_way_to_the_disk_is_waited_for_and_not_taken_again() -> None:
    network, client = led_by_s1()
    network.compact(1)
    snapshot = network.core(1).snapshot
    assert snapshot is not None
    client.ask(TakeSnapshot())
    assert client.asked == []
    client.requests.stored(snapshot)
    assert client.replies == [SnapshotTaken(snapshot.index)]


def test_a_snapshot_on_disk_that_is_newer_than_what_is_applied_is_answer_enough() -> None:
    """A leader's, whose state the machine has not taken over yet."""
    network, client = led_by_s1()
    newer = Snapshot(Index(99), Term(1), network.core(1).configuration, b"")
    client.requests.stored(newer)
    client.begin(TakeSnapshot())
    assert client.replies == [SnapshotTaken(newer.index)]


# --- Refusals ------------------------------------------------------------------------------------


class Wordless(Tally):
    def check(self, command: bytes) -> str | None:
        return ""


def test_a_state_machine_may_reject_a_command_with_an_empty_reason() -> None:
    network, _ = led_by_s1()
    client = Client(network, Wordless())
    last_index = network.core(1).log.last_index
    client.begin(Propose(b"x"))
    assert client.replies == [Rejected("")]
    assert network.core(1).log.last_index == last_index
