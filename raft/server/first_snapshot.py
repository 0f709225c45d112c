"""Makes all servers start from one state, to which every restart resets their machines.

A machine that keeps its state in a file still has it after a restart, and only ``restore`` resets
it. So a server stores a first snapshot before it changes the machine at all, and stops if it
cannot. It does not do so at the founding, because an application may still load its data then.

A *newcomer*, which is a server that was added or has lost its disk, starts from the leader's
snapshot. A founder starts from its own, which may be the only copy of some data. So the leader
*announces* its snapshot in a no-op before the first command, and a founder with another one stops
there. A founder that lags until the leader drops the start of its log gets the leader's snapshot.
"""

from __future__ import annotations

import struct
from collections.abc import Callable

from raft.core.core import Core
from raft.core.events import Role
from raft.core.messages import AppendEntries, Entry, EntryKind, Message, ServerId, Term
from raft.core.quorum import majority
from raft.core.ready import Declined
from raft.machine.base import StateMachineError
from raft.machine.sessions import is_initial_snapshot
from raft.storage.base import StorageError
from raft.storage.formats.founding import founding_of

_EXEMPTION = (
    "Only if the machine keeps nothing on disk, and always starts empty, you may instead give its "
    "class `starts_fresh = True`"
)
SNAPSHOT_REQUIRED = (
    "A server applies no command before it has stored a snapshot, or a restart could apply it "
    f"twice. Give the machine a `snapshot` that works on its initial state too. {_EXEMPTION}"
)
_STATES_DIFFER = (
    "to start from the leader's state: their first snapshots differ. This server has stopped "
    "before the first command, with its data intact. If a majority runs on with the right data, "
    "restart this server on an empty data directory with Config(members=()); it then gets their "
    "state. Otherwise stop all servers, found the cluster again on empty data directories with "
    "only the server that has the right data, and add the others. That also works if equal states "
    f"give different bytes, as with a timestamp or a set. {_EXEMPTION}"
)

_MARK = b"initial\n"
_ANNOUNCEMENT = struct.Struct("<8sQI")
"""The data of the no-op: _MARK, and the size and the CRC-32 of the leader's snapshot."""


def refuse_exposed_machine(record: str) -> None:
    """Raise StorageError if a store without a snapshot has an ``exposure_record``."""
    if record:
        raise StorageError(
            "the state machine may already have commands that this start would apply again, "
            "because the server stopped before any `snapshot` had worked. Put the machine's own "
            "files, if it has any, back as they were before its first command. Then delete "
            f"{record}. The log still has every command. {_EXEMPTION}"
        )


class FirstSnapshot:
    """Holds back one server's first command. ``go_on`` must schedule a turn of the server."""

    def __init__(self, core: Core, go_on: Callable[[], None]) -> None:
        self._core = core
        self._schedule_turn = go_on
        self.is_stored = core.snapshot is not None
        """Whether a snapshot is on disk, so that every later start begins with ``restore``."""
        self._is_wanted = False
        self._founders: tuple[ServerId, ...] = ()
        self._announced_in: Term | None = None
        self._admitted_in: Term | None = None

    @property
    def holds_machine(self) -> bool:
        """Whether no entry may be applied, because the snapshot is being stored."""
        return not self.is_stored and self._core.snapshot is not None

    def is_due(self, next_entry: Entry | None) -> bool:
        """Return whether to take the snapshot now.

        The log of an early release may have commands where no snapshot is possible yet.
        """
        if self._core.snapshot is not None or not self._core.may_compact:
            return False
        return self._is_wanted or (next_entry is not None and _needs_initial_state(next_entry))

    def compacting(self) -> int:
        """Record the founders, and return how many entries to keep: all, for a lagging founder."""
        self._founders = self._core.first_configuration.members
        return self._core.last_applied

    # --- Founders --------------------------------------------------------------------------------

    def prepare_for_commands(self) -> bool:
        """As the leader, announce the initial state if that is owed. Return False until then."""
        core = self._core
        if core.role is not Role.LEADER or self._admitted_in == core.term:
            return True
        if self._owes_announcement():
            self._announce()
            if self._announced_in != core.term:
                return False
        self._admitted_in = core.term
        return True

    def _owes_announcement(self) -> bool:
        """Return whether the cluster has several founders, and no command or announcement yet."""
        core = self._core
        founding = founding_of(core.configuration)
        if founding is not None and founding.founders == 1:
            return False
        indexes = range(core.log.first_index, core.log.last_index + 1)
        if any(_needs_initial_state(core.log.entry(index)) for index in indexes):
            return False
        return core.snapshot is None or is_initial_snapshot(core.snapshot.data)

    def _announce(self) -> None:
        core = self._core
        if not self.is_stored:
            self._is_wanted = True
            if core.log.last_term != core.term:  # a snapshot needs a committed entry
                core.propose_all([b""], EntryKind.NOOP)
        elif not isinstance(core.propose_all([self._announcement()], EntryKind.NOOP), Declined):
            self._announced_in = core.term

    def _announcement(self) -> bytes:
        core = self._core
        assert core.snapshot is not None
        return _ANNOUNCEMENT.pack(_MARK, len(core.snapshot.data), core.snapshot_checksum)

    def compare(self, entry: Entry) -> None:
        """Raise StateMachineError if an entry announces another initial state than this one."""
        snapshot = self._core.snapshot
        if not _is_announcement(entry) or snapshot is None:
            return
        if entry.data != self._announcement() and is_initial_snapshot(snapshot.data):
            raise StateMachineError(_STATES_DIFFER)

    # --- Newcomers -------------------------------------------------------------------------------

    def request_for(self, message: Message) -> bool:
        """Prepare the snapshot if it must replace this message. Return whether it must."""
        if not isinstance(message, AppendEntries) or message.prev_log_index > 0:
            return False
        if not self._is_newcomer(message.dst) or not self._can_be_taken():
            return False
        self._is_wanted = True
        self._core.drop_kept_entries()
        self._schedule_turn()
        return True

    def _is_newcomer(self, server: ServerId) -> bool:
        core = self._core
        progress = core.progress.get(server)
        if progress is not None and progress.rejoin_id != 0:
            return True
        if core.snapshot is None:
            return server not in core.first_configuration.members
        # A founder may have applied an earlier leader's commands, and then lost its log unnoticed.
        is_first_leader = self._announced_in == core.term or self._owes_announcement()
        return server not in self._founders or not is_first_leader

    def _can_be_taken(self) -> bool:
        """Return whether this leader has applied an entry, or can while the newcomers wait."""
        core = self._core
        waiting = {
            server
            for server, progress in core.progress.items()
            if progress.next_index == 1 and self._is_newcomer(server)
        }
        others = set(core.configuration.members) - waiting
        return core.last_applied > 0 or core.configuration.is_quorum(others, majority)


def _is_announcement(entry: Entry) -> bool:
    return entry.kind is EntryKind.NOOP and entry.data.startswith(_MARK)


def _needs_initial_state(entry: Entry) -> bool:
    return entry.kind in (EntryKind.COMMAND, EntryKind.BATCH) or _is_announcement(entry)
