"""Decides when a server takes the snapshot with which every restart resets its state machine.

A machine that keeps its state in a file still has it after a restart, and only ``restore`` resets
it. So a server stores a first snapshot before it changes the machine at all. It does not do so at
the founding, because an application may still load its data then.

That snapshot also replaces the start of the log. A *newcomer*, which is a server that was added or
has lost its disk, must start from it and not from its own file. So a leader takes it before it
sends a newcomer the log.

Many a ``snapshot`` fails while the state is empty. The machine is then *exposed*: it changes, and a
restart would apply the same commands to it again. The store records that, and the server repeats
the snapshot after the next entries and before it stops. After a crash, a snapshot that still fails
shows the empty state. If it works, the server cannot tell what the machine has, and stops.
"""

from __future__ import annotations

import logging
from collections import Counter
from collections.abc import Callable

from raft.core.core import Core
from raft.core.messages import AppendEntries, Index, Message, ServerId
from raft.core.quorum import majority
from raft.machine.base import StateMachine, StateMachineError
from raft.storage.base import StorageError
from raft.storage.served import Chores, ServedStore

PROMPT_RETRIES = 8
"""How often a failed snapshot is repeated after a single entry. Then the distance doubles."""

ATTEMPTS_PER_NEWCOMER = 10
"""How often a leader tries the snapshot for a newcomer, once a heartbeat, before it gives up."""

_log = logging.getLogger(__name__)


class FirstSnapshot:
    """Follows a server that starts without a snapshot, until it has stored one.

    ``go_on`` must schedule another turn of the server.
    """

    def __init__(
        self,
        core: Core,
        machine: StateMachine,
        store: ServedStore,
        chores: Chores,
        go_on: Callable[[], None],
    ) -> None:
        self._core = core
        self._machine = machine
        self._store = store
        self._chores = chores
        self._schedule_turn = go_on
        self._earlier_exposure = store.exposure_record()
        self._waiting: set[ServerId] = set()
        """The newcomers that have asked for the log since the latest attempt."""
        self._failures_for: Counter[ServerId] = Counter()
        self._exposed_failures = 0
        self._failed_at = Index(0)
        """The value of lastApplied at the latest failure that left the machine exposed."""
        self._is_recording = False
        self._is_stopping = False

    @property
    def is_exposed(self) -> bool:
        """Whether commands are applied although no snapshot is stored."""
        return self._exposed_failures > 0

    @property
    def holds_machine(self) -> bool:
        """Whether no further entry may be applied for now."""
        is_being_stored = self._core.snapshot is not None
        return is_being_stored or self._is_recording or self.has_failed_for_good

    @property
    def has_failed_for_good(self) -> bool:
        """Whether the server stops, and the snapshot of its last state has failed."""
        is_unchanged = self._core.last_applied == self._failed_at
        return self._is_stopping and self.is_exposed and is_unchanged

    def is_due(self, *, before_command: bool) -> bool:
        """Return whether to take the snapshot now.

        The log of an early release may have commands where no snapshot is possible yet.
        """
        if not self._core.may_compact or self.holds_machine:
            return False
        if self.is_exposed:
            return self._core.last_applied >= self._failed_at + self._retry_distance()
        return before_command or bool(self._waiting)

    def _retry_distance(self) -> int:
        doublings = 0 if self._is_stopping else self._exposed_failures - PROMPT_RETRIES
        return 1 << max(0, doublings)

    def prepare_stop(self) -> None:
        """Make a last attempt due if the machine has changed since the latest one."""
        self._is_stopping = True

    # --- Results ---------------------------------------------------------------------------------

    def succeeded(self) -> None:
        """Raise StorageError if the snapshot may have commands that will be applied again."""
        if self._earlier_exposure and not self.is_exposed:
            raise StorageError(
                "the state machine may already have commands that this start would apply again, "
                "because the server stopped before any `snapshot` had worked. Put the machine's "
                "own files, if it has any, back as they were before its first command. Then delete "
                f"{self._earlier_exposure}. The log still has every command"
            )

    def failed(self, error: StateMachineError, *, before_command: bool) -> None:
        """Let the server go on without the snapshot."""
        self._count_for_newcomers(error)
        if not self.is_exposed and not before_command:
            return
        if not self.is_exposed:
            self._expose(error)
        self._exposed_failures += 1
        self._failed_at = self._core.last_applied

    def _expose(self, error: StateMachineError) -> None:
        _log.warning(
            "%s. The server tries again after the next commands. Until `snapshot` works, a restart "
            "applies all commands again, so the machine must start empty; and the server stops "
            "when a snapshot is due",
            error,
        )
        if _inherits_snapshot(self._machine):
            return  # it has always had to start empty, and may gain the method later
        self._is_recording = True
        self._chores.between_saves(self._store.record_exposure)
        self._chores.after_chores(self._recorded)

    def _recorded(self) -> None:
        self._is_recording = False
        self._schedule_turn()

    def stored(self) -> None:
        """Note that a snapshot is on disk, so that every later start begins with ``restore``."""
        if self._earlier_exposure or self.is_exposed:
            self._chores.between_saves(self._store.clear_exposure)

    # --- Newcomers -------------------------------------------------------------------------------

    def request_for(self, message: Message) -> bool:
        """Make the snapshot due if it must replace this message. Return whether it must."""
        if not isinstance(message, AppendEntries) or message.prev_log_index > 0:
            return False
        is_given_up = self.is_exposed or self._failures_for[message.dst] >= ATTEMPTS_PER_NEWCOMER
        if is_given_up or not self._is_newcomer(message.dst) or not self._can_be_taken():
            return False
        self._waiting.add(message.dst)
        self._schedule_turn()
        return True

    def _count_for_newcomers(self, error: StateMachineError) -> None:
        waiting, self._waiting = self._waiting, set()
        for server in sorted(waiting):
            self._failures_for[server] += 1
            if self._failures_for[server] == ATTEMPTS_PER_NEWCOMER:
                _log.warning(
                    "%s. Server %d gets only the log, so its machine must start as this one did",
                    error,
                    server,
                )

    def _is_newcomer(self, server: ServerId) -> bool:
        progress = self._core.progress.get(server)
        has_lost_disk = progress is not None and progress.rejoin_id != 0
        return has_lost_disk or server not in self._core.first_configuration.members

    def _can_be_taken(self) -> bool:
        """Return whether this leader can apply an entry while the newcomers wait."""
        core = self._core
        waiting = {
            server
            for server, progress in core.progress.items()
            if progress.next_index == 1 and self._is_newcomer(server)
        }
        others = set(core.configuration.members) - waiting
        return core.may_compact or core.configuration.is_quorum(others, majority)


def _inherits_snapshot(machine: StateMachine) -> bool:
    return getattr(type(machine), "snapshot", StateMachine.snapshot) is StateMachine.snapshot
