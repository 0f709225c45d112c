"""What a Maelstrom program may know, judging by the messages that it has received."""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import chain

from raft.core.messages import ServerId
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.model.events import Event
from raftviz.model.journal import Flight
from raftviz.model.maelstrom import (
    certain_entry_count,
    entry_count,
    is_accepted,
    leader_commit,
    previous_index,
    previous_term,
    rpc_of,
)
from raftviz.model.rpc import FROM_LEADERS, Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

KEPT_ARRIVALS = 500
"""The number of recent messages that are kept for each program that received them."""
_NOT_FROM_LEADERS = (
    Rpc.REQUEST_PRE_VOTE,
    Rpc.REQUEST_PRE_VOTE_REPLY,
    Rpc.REQUEST_VOTE,
    Rpc.REQUEST_VOTE_REPLY,
    Rpc.APPEND_ENTRIES_REPLY,
    Rpc.INSTALL_SNAPSHOT_REPLY,
)
"""The types of message that change no log."""


class Inboxes:
    """The latest arrivals at each server. The lab sees these, however late a program reports.

    Verdicts rest on them, so they are kept apart from the journal. Each inbox has its own limit, so
    that the traffic of others cannot empty an isolated server's.
    """

    def __init__(self) -> None:
        self._inboxes: defaultdict[ServerId, deque[MessageStep]] = defaultdict(
            lambda: deque(maxlen=KEPT_ARRIVALS)
        )
        self._first_indexes: set[int] = set()
        """The indexes, 0 or 1, that requests have implied for the first entry of a log."""

    def add_arrival(self, event: Event, flight: Flight, view: ClusterView) -> None:
        """Keep an arrival, and learn from it how the programs number their entries."""
        message = flight.message
        if isinstance(message, JsonMessage):
            step = MessageStep(event, message, flight.sent, view.reported_term(message.dst))
            self._inboxes[message.dst].append(step)
        sender = view.servers.get(message.src)
        if sender and (first_index := _implied_first_index(message, sender)) is not None:
            self._first_indexes.add(first_index)

    def of(self, server: ServerId) -> Sequence[MessageStep]:
        """Return the kept arrivals at a server, oldest first."""
        return self._inboxes.get(server, ())

    def is_whole(self, server: ServerId) -> bool:
        """Return whether all messages that a server has received are still kept."""
        return len(self.of(server)) < KEPT_ARRIVALS

    def arrival_texts(self, sequences: Container[int]) -> dict[int, str]:
        """Return the description of each kept arrival with one of these sequence numbers."""
        steps = chain.from_iterable(self._inboxes.values())
        return {
            step.event.sequence: step.arrival_text
            for step in steps
            if step.event.sequence in sequences
        }

    def last_acknowledgements(self, commit: Event, senders: Iterable[ServerId]) -> list[Event]:
        """Return the arrival of each sender's last successful reply before a leader's commit."""
        last = {
            step.message.src: step.event
            for step in self.of(commit.source)
            if step.event.sequence < commit.sequence
            and step.rpc is Rpc.APPEND_ENTRIES_REPLY
            and not is_rejection(step.message)
        }
        return [last[sender] for sender in senders if sender in last]

    def may_have_later_term(self, server: ServerId, term: int) -> bool:
        """Return whether a kept message may have moved a server to a term after ``term``."""
        messages = (step.message for step in self.of(server))
        return any(
            message.term > term or _may_be_from_later_leader(message, term) for message in messages
        )

    def may_have_brought(self, server: ServerId, index: int, term: int) -> bool:
        """Return whether a kept message may have brought a server the entry of this term."""
        stated_index = self._lowest_stated(index)
        messages = (step.message for step in reversed(self.of(server)))
        return any(_may_carry(message, stated_index, term) for message in messages)

    def possible_senders(
        self, receivers: Iterable[ServerId], index: int, term: int
    ) -> set[ServerId]:
        """Return the servers that may have sent the entry of this term to any of ``receivers``."""
        stated_index = self._lowest_stated(index)
        senders: set[ServerId] = set()
        for receiver in receivers:
            for step in self.of(receiver):
                if step.message.src not in senders and _may_carry(step.message, stated_index, term):
                    senders.add(step.message.src)
        return senders

    def _lowest_stated(self, index: int) -> int:
        """Return the lowest number by which a message may refer to the entry at ``index``."""
        counts_from_one = self._first_indexes == {1}
        return index if counts_from_one else index - 1

    def ends_with_append(self, server: ServerId) -> bool:
        """Return whether the latest message to a server is an AppendEntries request."""
        inbox = self.of(server)
        return bool(inbox) and inbox[-1].rpc is Rpc.APPEND_ENTRIES

    def announcements(self, server: ServerId) -> Iterator[int]:
        """Yield each readable leaderCommit that a server has received, the latest first."""
        offset = 1 if 0 in self._first_indexes else 0
        for step in reversed(self.of(server)):
            stated = leader_commit(step.message) if step.rpc is Rpc.APPEND_ENTRIES else None
            if stated is not None:
                yield stated + offset

    def may_have_later_leader(self, server: ServerId, term: int) -> bool:
        """Return whether a leader of a term after ``term`` may have reached a server."""
        messages = (step.message for step in self.of(server))
        has_heard = any(_may_be_from_later_leader(message, term) for message in messages)
        return has_heard or not self.is_whole(server)


def is_rejection(message: PeerMessage) -> bool:
    """Return whether a program's message says that it refuses a request."""
    return isinstance(message, JsonMessage) and is_accepted(message) is False


def _may_be_from_later_leader(message: PeerMessage, term: int) -> bool:
    """Return whether a leader of a term after ``term`` may have sent a message."""
    may_be_later = message.term > term or not message.term
    return may_be_later and rpc_of(message) not in _NOT_FROM_LEADERS


def _may_carry(message: PeerMessage, index: int, term: int) -> bool:
    """Return whether a message may carry the entry of ``term`` at ``index``, or a later one.

    An unknown type may. So may an InstallSnapshot, to which some programs add the rest of the log.
    """
    rpc = rpc_of(message)
    if rpc in _NOT_FROM_LEADERS:
        return False
    if rpc not in FROM_LEADERS or not message.term:
        return True
    if message.term < term:
        return False
    if rpc is Rpc.INSTALL_SNAPSHOT or not isinstance(message, JsonMessage):
        return True
    previous = previous_index(message)
    count = certain_entry_count(message)
    if previous is None or count is None:
        return True
    return count > 0 and index <= previous + count


def _implied_first_index(message: PeerMessage, sender: ServerView) -> int | None:
    """Return the index of a log's first entry, 0 or 1, if an AppendEntries request implies it."""
    if not isinstance(message, JsonMessage) or rpc_of(message) is not Rpc.APPEND_ENTRIES:
        return None
    index = previous_index(message)
    if index is None or index > 0:
        return None
    if index < 0:
        return 0
    term = previous_term(message)
    if term is None:
        return None
    if term > 0:
        return 0  # there is an entry at index 0
    # A reported entry without a term may be the program's placeholder at index 0.
    first = sender.log.entry(1)
    return 1 if entry_count(message) and first and first.term else None
