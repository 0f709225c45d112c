"""What the core hands out: work to do, and why something was refused."""

from __future__ import annotations

import enum

from raft.core.compat import keep_old_names
from raft.core.log import HardState, Snapshot
from raft.core.messages import Entry, Index, Message
from raft.core.readonly import ReadState
from raft.core.value import value


@value
class Ready:
    """Work that the core hands out.

    1. Send ``messages``.
    2. Store ``hard_state``, ``snapshot`` and ``entries``, all or nothing (``LogStore.save``). Then
       call ``persisted(number)``; if there was nothing to store, that may be left out.
    3. Send ``messages_after_persist``, once this Ready *and every earlier one* is stored.
    4. If ``restore``, let the state machine take over ``snapshot``, and call ``applied`` with its
       index. Then apply ``committed_entries``, and call ``applied`` with the index of the last one.
    """

    number: int
    hard_state: HardState | None
    """None: unchanged."""
    snapshot: Snapshot | None
    """Replaces the stored snapshot, and all stored entries up to its index."""
    restore: bool
    """The snapshot comes from a leader, so the state machine does not have its state yet."""
    first_index: Index
    """Where ``entries`` begin; all stored entries from there on are replaced, even by none. 0: the
    stored log is unchanged."""
    entries: tuple[Entry, ...]
    messages: tuple[Message, ...]
    messages_after_persist: tuple[Message, ...]
    """Votes and acknowledgements: they promise that something is stored."""
    first_committed: Index
    """The index of the first of ``committed_entries``."""
    committed_entries: tuple[Entry, ...]
    read_states: tuple[ReadState, ...]
    """Reads that may be answered as soon as their index is applied."""

    @property
    def to_store(self) -> bool:
        """There is something for the disk."""
        return self.first_index > 0 or self.hard_state is not None or self.snapshot is not None


class Refusal(enum.IntEnum):
    """Why a server declines a request."""

    NOT_LEADER = 0
    TRANSFERRING = 1
    """Leadership is being handed over: ask the next leader."""
    BUSY = 2
    """Too many bytes wait to be committed."""
    NO_COMMIT_YET = 3
    """The leader cannot change the members yet: it has not committed an entry of its term (without
    this rule the single-server change, as first published, is unsafe; raft-dev, 2015), or not heard
    from all servers that the change needs. Or a stale read reached a server that does not know yet
    which entries are committed."""
    CHANGE_IN_PROGRESS = 4
    """A change of the members is not committed yet."""
    CONFIGURATION_MOVED = 5
    """The members have changed since the caller looked at them."""
    IMPOSSIBLE = 6
    """The change, or the target of the transfer, cannot be; the detail says why."""
    GIVEN_UP = 7
    """Leadership was not handed over in time, or another server was elected meanwhile."""
    SILENT = 8
    """Servers that the change needs do not answer. The change can be forced."""


@value
class Declined:
    """Nothing was done, for ``reason``; ``detail`` says it for a person."""

    reason: Refusal
    detail: str = ""


keep_old_names(__name__)
