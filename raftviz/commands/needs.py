"""What a command may need of a lab's servers, and the refusal if they lack it."""

from __future__ import annotations

from collections.abc import Callable

from raft.core.value import value
from raftviz.model.capabilities import Capabilities


@value
class Requirement:
    """A condition on the ``Capabilities`` of a lab's servers."""

    is_met: Callable[[Capabilities], bool]
    refusal: str
    """``{server}`` stands for the kind of server, such as "a Maelstrom program"."""


# --- Time --------------------------------------------------------------------------------------

SIMULATED_TIME = Requirement(
    lambda supports: supports.time_control,
    "a server is not in lockstep, so the whole lab runs in real time",
)
TIMERS = Requirement(
    lambda supports: supports.timer_control,
    "{server} is not in lockstep: it uses its own clock",
)

# --- Faults ------------------------------------------------------------------------------------

POWER_CUTS = Requirement(
    lambda supports: supports.disk_faults,
    "{server} writes its own files, so the lab cannot undo unsynced writes; use kill",
)
DISK_FAULTS = Requirement(
    lambda supports: supports.disk_faults,
    "{server} writes its own files, so the only disk fault is wipe",
)
DISK_CHAOS = Requirement(
    lambda supports: supports.disk_faults,
    "{server} writes its own files, so chaos has neither power nor disk faults",
)
BREAKABLE_RULES = Requirement(
    lambda supports: supports.broken_rules,
    "{server} has no rules that the lab can break; edit the program instead",
)
THREADS = Requirement(
    lambda supports: supports.stalls,
    "{server} has no threads to stall",
)

# --- Raft --------------------------------------------------------------------------------------

MEMBERSHIP = Requirement(
    lambda supports: supports.membership,
    "{server} takes no requests to change the members or the leader",
)
SNAPSHOTS = Requirement(
    lambda supports: supports.snapshots,
    "{server} takes no requests for a snapshot",
)
NEXT_INDEX = Requirement(
    lambda supports: supports.known_rules,
    "{server} does not let the lab set nextIndex",
)

# --- Clients -----------------------------------------------------------------------------------

KEYS = Requirement(
    lambda supports: supports.key_value,
    "{server} has your state machine instead of keys; use propose TEXT or query TEXT",
)
OWN_MACHINE = Requirement(
    lambda supports: not supports.key_value,
    "{server} has a key-value store; use put or get, or start raftviz with --machine",
)
DELETES = Requirement(
    lambda supports: supports.deletes,
    "{server} serves only reads and writes, no deletes",
)
SESSIONS = Requirement(
    lambda supports: supports.sessions,
    "{server} has no client sessions",
)
WEAK_READS = Requirement(
    lambda supports: supports.weak_reads,
    "{server} serves only linearizable reads",
)

# --- Lessons -----------------------------------------------------------------------------------

LESSON_STORE = Requirement(
    lambda supports: supports.key_value,
    "{server} lacks the key-value store that lessons and walkthroughs write to",
)
LESSON_MESSAGES = Requirement(
    lambda supports: supports.raft_messages,
    "{server} sends messages that no lesson or walkthrough knows",
)
