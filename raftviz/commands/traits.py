"""What the rest of raftviz needs to know about a command, without knowing the command.

Each class of command has ``traits``: an attribute, or a property if they depend on its arguments.
No trait has a default, and mypy rejects a class of command without them.
"""

from __future__ import annotations

import enum

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.commands.needs import Requirement


class Purpose(enum.Enum):
    """What a command is for. It decides what a lesson counts, and what ``undo`` takes back."""

    CHANGE = enum.auto()
    """It changes the cluster or its workload, as ``kill`` and ``put`` do."""
    READ = enum.auto()
    """It sends the servers a request that changes nothing, as ``get`` does."""
    INSPECT = enum.auto()
    """It lists what the lab knows, and no server notices, as with ``status``."""
    PACE = enum.auto()
    """It moves or stops time, or waits for a time or a condition, as ``step`` and ``expect`` do."""
    MANAGE = enum.auto()
    """It acts on the screen, or on the run as a whole, as ``theme`` and ``fork`` do."""


class Access(enum.Enum):
    """Who may give a command."""

    GUESTS = enum.auto()
    """Also the guests of a shared screen. Such a command must not touch the teacher's files, screen
    or lesson, reach the code of ``--machine``, or keep the computer busy."""
    USER = enum.auto()
    """The user, also through a lesson or a link."""
    TYPED = enum.auto()
    """Only the user, directly, because the command opens a port or writes a file."""


@value
class Growth:
    """What one command is known to add to the picture, before it runs."""

    entries: int = 0
    """The number of entries that it appends to the log."""
    server: ServerId | None = None
    """The server that it starts."""
    sides: int = 1
    """The number of sides into which it splits the network."""


NOTHING = Growth()


@value
class Traits:
    """The traits of a command. Those of a family's commands often differ in only one field."""

    purpose: Purpose
    access: Access
    is_public: bool
    """Whether the guests of a shared screen see its line and its answer, once it has succeeded.
    Neither may then name a file, or repeat words that the command does not check."""
    needs: tuple[Requirement, ...]
    """What the servers must support. A lab refuses the command for the first need that is unmet."""
    adds: Growth
    """A lesson's picture reserves room for this."""
    concerns_faults: bool
    """Whether the lab sets, removes or lists faults for it. ``faults off`` waits for its answer."""
    may_be_pending: bool
    """Whether frozen time can postpone its outcome to a second ``CommandGiven``. That never holds
    for a client's request, which has events of its own. All forms of a verb agree in this."""
