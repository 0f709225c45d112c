"""What a lab's servers support: which commands they take, and what they report.

``LabStarted.supports`` is the one value that the lab, the checkers and the screen consult. A new
kind of server is a new ``Capabilities`` here, not a new test in each of them.
"""

from __future__ import annotations

from dataclasses import replace
from functools import cache

from raft.core.value import value


@value
class Capabilities:
    """What one kind of server supports. The defaults describe the built-in server."""

    name: str = "a built-in server"
    """The subject of a sentence that refuses a command."""

    time_control: bool = True
    """The lab owns time, so it can change the rate, freeze, step and fork."""
    timer_control: bool = True
    """The lab can fire the timers of at least some servers, and skew their clocks."""
    disk_faults: bool = True
    """The lab simulates the disk. Otherwise it can only empty a data directory."""
    broken_rules: bool = True
    membership: bool = True
    """The servers take requests to change the configuration or to transfer leadership."""
    snapshots: bool = True
    """The servers take a snapshot on request."""
    key_value: bool = True
    """The state machine is a key-value store, which a viewer rebuilds from the log. Otherwise it is
    the user's own, which takes text, and each server reports its state."""
    deletes: bool = True
    sessions: bool = True
    weak_reads: bool = True
    """The servers serve lease reads and stale reads, besides linearizable ones."""
    text_keys: bool = True
    """Any key is valid. Otherwise the lab proposes integers, as Maelstrom's clients do."""
    duplicates: bool = True
    """A correct server tolerates a network that duplicates messages."""
    stalls: bool = False
    """A server may offer to stall its threads."""

    raft_messages: bool = True
    """The servers exchange the messages of ``schemas/raft.capnp``, which the lab interprets."""
    known_rules: bool = True
    """The servers follow the library's rules and report their decisions, so a text may say why a
    server acted and what it will do next."""
    full_state: bool = True
    """The servers report all their variables. Otherwise logs, votes, the followers' progress and
    the kind of the next timer may be unknown."""
    prints: bool = False
    """The lines that the servers print are events."""
    strict_exits: bool = False
    """Every exit that no command caused is a crash of the program, and fails a script."""


BUILT_IN = Capabilities()
OWN_MACHINE = Capabilities("a server of --machine", key_value=False, prints=True)
MAELSTROM = Capabilities(
    "a Maelstrom program",
    disk_faults=False,
    broken_rules=False,
    membership=False,
    snapshots=False,
    deletes=False,
    sessions=False,
    weak_reads=False,
    text_keys=False,
    duplicates=False,  # Maelstrom never duplicates, so a forwarded write may be executed twice
    stalls=True,
    raft_messages=False,
    known_rules=False,
    full_state=False,
    prints=True,
    strict_exits=True,
)


@cache
def capabilities(*, maelstrom: bool, real_time: bool, own_machine: bool = False) -> Capabilities:
    """Return what the servers of a lab with these settings support."""
    if own_machine:
        return OWN_MACHINE
    if maelstrom:  # every server is a program, so none is in lockstep if the lab is not
        return replace(MAELSTROM, time_control=not real_time, timer_control=not real_time)
    return replace(BUILT_IN, time_control=not real_time)
