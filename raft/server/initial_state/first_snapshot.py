"""Stores the state to which every restart resets a machine.

A machine that keeps its state in a file still has it after a restart, and only ``restore`` resets
it. So a server stores a first snapshot before it changes the machine at all, and stops if it
cannot. It does not do so at the founding, because the founders' states may still be corrected.

A founder starts from its own snapshot. A *newcomer*, which is a server that was added or has lost
its disk, starts from the leader's, and so does a founder that lags. A machine that has had no
command first has its state set aside, because that may be the only copy of some data.
"""

from __future__ import annotations

from collections.abc import Callable

from raft.core.messages import AppendEntries, Entry, Message, ServerId
from raft.core.quorum import majority
from raft.machine.base import StateMachineError
from raft.machine.sessions import Sessions, initial_state_in
from raft.server.initial_state.comparison import FINAL_STEPS, Comparison, step_of
from raft.server.snapshot_taker import Taken
from raft.storage.base import StorageError
from raft.storage.served import Chores, ServedStore

_SNAPSHOT_REQUIRED = (
    "A server applies no command before it has stored a snapshot, or a restart could apply it "
    "twice. Give the machine a `snapshot` that works on its initial state too"
)


def refuse_exposed_machine(record: str) -> None:
    """Raise StorageError if a store without a snapshot has an ``exposure_record``."""
    if record:
        raise StorageError(
            "the state machine may already have commands that this start would apply again, "
            "because the server stopped before any `snapshot` had worked. Put the machine's own "
            "files, if it has any, back as they were before its first command. Then delete "
            f"{record}. The log still has every command"
        )


class FirstSnapshot:
    """Holds back one server's first command. ``go_on`` must schedule a turn of the server.

    If the machine ``starts_fresh``, the server goes on without a first snapshot that fails.
    """

    def __init__(
        self,
        comparison: Comparison,
        sessions: Sessions,
        store: ServedStore,
        chores: Chores,
        go_on: Callable[[], None],
        *,
        starts_fresh: bool,
    ) -> None:
        self._core = comparison.core
        self.comparison = comparison
        self._store = store
        self._chores = chores
        self._schedule_turn = go_on
        self.is_initial = sessions.is_initial
        self._starts_fresh = starts_fresh
        self.is_owed = self._core.snapshot is None
        """Whether the machine must wait for a snapshot, so that every later start restores one."""
        self._is_wanted = False
        self._is_setting_aside = False

    @property
    def holds_machine(self) -> bool:
        """Whether the machine must not change, because its state is being stored."""
        return self._is_setting_aside or (self.is_owed and self._core.snapshot is not None)

    def is_due(self, next_entry: Entry | None) -> bool:
        """Return whether to take the snapshot now.

        The log of an early release may have commands where no snapshot is possible yet.
        """
        if not self.is_owed or self._core.snapshot is not None or not self._core.may_compact:
            return False
        if step_of(next_entry) in FINAL_STEPS:
            return True
        return self._is_wanted and not self.comparison.dispute()

    def take(self, next_entry: Entry | None, compact: Callable[[Taken], None]) -> None:
        """Pass the first snapshot to ``compact``, unless the next entry fixes another state."""

        def store(taken: Taken) -> None:
            if next_entry is not None:
                self.comparison.check(next_entry, taken.data)
            compact(taken)

        if (agreed := self.comparison.take_agreed(next_entry)) is not None:
            store(agreed)
        else:
            self.comparison.taker.begin(store, self._failed)

    def _failed(self, error: StateMachineError) -> None:
        if not self._starts_fresh:
            raise StateMachineError(f"{error.args[0]}. {_SNAPSHOT_REQUIRED}") from error.__cause__
        self.is_owed = False

    # --- Newcomers -------------------------------------------------------------------------------

    def set_aside(self, snapshot: bytes) -> None:
        """Keep the machine's own state as a file, before the leader's snapshot replaces it."""

        def write() -> None:
            if state := initial_state_in(snapshot):
                self._store.set_aside(state)

        def written() -> None:
            self._is_setting_aside = False
            self._schedule_turn()

        self._is_setting_aside = True
        self._chores.between_saves(write)
        self._chores.after_chores(written)

    def request_for(self, message: Message) -> bool:
        """Prepare the snapshot if it must replace this message. Return whether it must."""
        if not self.is_owed or not isinstance(message, AppendEntries) or message.prev_log_index > 0:
            return False
        if not self._is_newcomer(message.dst) or not self._can_be_taken():
            return False
        self._is_wanted = True
        self._schedule_turn()
        return True

    def _is_newcomer(self, server: ServerId) -> bool:
        progress = self._core.progress.get(server)
        has_lost_disk = progress is not None and progress.rejoin_id != 0
        return has_lost_disk or server not in self._core.first_configuration.members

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
