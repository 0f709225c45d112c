"""The one ordered stream: everything that a viewer of a lab can know (design §7).

What happened inside a server comes as that server told it (``raft.core.events``,
``raft.wire.frames``); the network, the processes, the clock and the commands add their own.
Folding a stream from its beginning gives the state of everything at any moment.
"""

from __future__ import annotations

import enum
from dataclasses import fields

from raft.core.events import CoreEvent
from raft.core.messages import Index, Message, ServerId, Term
from raft.core.value import Unbounded, value
from raft.wire.frames import Consistency, DiskBusy, ObservationsLost, ServerState
from raftviz.model.faults import ChaosChanged as ChaosChanged
from raftviz.model.faults import DiskChanged as DiskChanged
from raftviz.model.faults import DiskDamaged as DiskDamaged
from raftviz.model.faults import LoadChanged as LoadChanged
from raftviz.model.faults import LoadMeasured as LoadMeasured
from raftviz.model.faults import PowerCut as PowerCut
from raftviz.model.faults import RuleBroken as RuleBroken
from raftviz.model.faults import RuleMended as RuleMended
from raftviz.model.faults import ServerAdded as ServerAdded
from raftviz.model.faults import ServerClockChanged as ServerClockChanged
from raftviz.model.faults import ServerRemoved as ServerRemoved
from raftviz.model.link_rules import Distribution, LinkRules

# --- The lab and its clock -------------------------------------------------------------------


@value
class Program:
    """Somebody's own program runs as a server, with these words before the server's options."""

    server: ServerId
    """0: it runs as all servers that have none of their own."""
    command: str


@value
class LabStarted:
    """A lab with these servers began, with these settings. Times are in virtual seconds."""

    cluster: str
    servers: tuple[ServerId, ...]
    election_timeout_min: float
    election_timeout_max: float
    heartbeat_interval: float
    seed: int
    delay: float = 0.0
    """Of every message, at first."""
    rate: Unbounded = 1.0
    """How fast time ran at first."""
    pre_vote: bool = False
    check_quorum: bool = False
    one_entry: bool = False
    """An AppendEntries carries one entry at most."""
    in_process: bool = False
    """All servers run in one process, on a simulated machine."""
    snapshot_entries: int = 0
    """After this many entries a server takes a snapshot; 0: never."""
    programs: tuple[Program, ...] = ()
    """What runs as servers in place of ``raft serve``."""
    real_time: bool = False
    """Those cannot be held: time passes as it does outside, and no run can be repeated."""
    broken: str = ""
    """Rules of Raft that no server kept from the start on, with spaces between them."""
    version: str = ""
    """The release of raftviz that produced the run."""
    simulation: int = 0
    """The simulation version that produced the run; 0 in recordings of raftviz 0.1."""

    def in_lockstep(self, server: ServerId) -> bool:
        """Tell whether the laboratory controls a server's time, network and disk."""
        return not (self.real_time and any(one.server in (0, server) for one in self.programs))


@value
class ClockChanged:
    """The cluster's time runs with its machine's clock from here on, or stands still."""

    virtual: float
    """What it is now ..."""
    monotonic: float
    """... when the machine's clock shows this, in seconds."""
    rate: Unbounded
    """How much faster than real time people see it run; 0: not at all, infinite: as can be."""


@value
class CommandBegun:
    """Somebody gave a command, which is carried out from here on.

    Given again at the same moments, all of them lead to the same again.
    """

    number: int
    """Counts them, from 1 in each cluster."""
    text: str


@value
class CommandGiven:
    """A command is done, and this is how it went."""

    text: str
    ok: bool
    answer: str
    number: int = 0
    """That of its beginning; 0: chaos gave it, and nobody else."""


@value
class Warned:
    """Something is wrong with the lab itself, in words."""

    text: str


@value
class Verdict:
    """What the laboratory's judge says of the event before this one: once for each promise."""

    promise: str
    """Its name: "Election Safety"."""
    section: str
    """Where the paper or the thesis makes it: "§5.2"."""
    text: str
    """What is wrong, in plain words."""
    proof: str = ""
    """The few events that show it, one a line, each with its time."""
    violated: bool = True
    """False: it cannot be decided."""


@value
class StepTaught:
    """Somebody leads through a lesson, and is at this step of it. All is empty: nobody does."""

    lesson: str
    step: str
    notes: str
    """For whoever teaches."""


# --- Processes -------------------------------------------------------------------------------


@value
class ServerSpawned:
    """A server process started and listens at ``address``."""

    server: ServerId
    pid: int
    address: str


@value
class ServerExited:
    """A server process ended. ``how`` in words: "killed (SIGKILL)", "exit status 3: …"."""

    server: ServerId
    pid: int
    how: str
    expected: bool
    status: int = 0
    """The exit status, or the negated number of the signal. Recordings of raftviz 0.1 have 0."""


@value
class ServerPaused:
    """The process was stopped with SIGSTOP: it is alive, holds its connections, does nothing."""

    server: ServerId


@value
class ServerResumed:
    """The process goes on (SIGCONT). It does not notice that time has passed."""

    server: ServerId


@value
class MachineKnown:
    """What a server's state machine held after the entry at ``index``, which was of ``term``.

    Told to viewers that attach later, for the entries up to there are no longer remembered.
    ``data`` is that of a snapshot (``schemas/README.md``).
    """

    server: ServerId
    index: Index
    term: Term
    data: bytes
    current: bool = False
    """It has applied nothing since. Then the entries are remembered, but applying all of them
    again would take long."""


# --- The network -----------------------------------------------------------------------------


class DropReason(enum.IntEnum):
    """Why a message never arrived."""

    LINK_CUT = 0
    SERVER_DOWN = 1
    BY_HAND = 2
    LOSS = 3
    """The link loses a share of its messages, and this was one of them."""
    LINK_RESET = 4
    """The connection that it was on was broken."""


@value
class MessageSent:
    """A message left its sender; it is ``due`` (virtual seconds) at its receiver."""

    message_id: int
    message: Message
    due: float


@value
class MessageDelivered:
    """A message reached its receiver's process."""

    message_id: int


@value
class MessageDropped:
    """A message was lost."""

    message_id: int
    reason: DropReason


@value
class MessageDuplicated:
    """A message is under way once more, as ``copy_id``, due (virtual seconds) at its receiver."""

    message_id: int
    copy_id: int
    due: float


@value
class MessageHeld:
    """A message waits, however long, until it is released, delivered or dropped."""

    message_id: int


@value
class MessageRescheduled:
    """A message arrives at ``due`` (virtual seconds): it was released, or its link got faster."""

    message_id: int
    due: float


@value
class RequestSent:
    """A client's request left for a server, or a reply for the client (the end that is 0).

    Told only of links that have rules; on the other links between clients and servers it takes no
    time. The events of messages tell whether it arrives.
    """

    message_id: int
    src: ServerId
    dst: ServerId
    kind: str
    due: float


@value
class LinkChanged:
    """The rules of one direction of a link from here on (see ``LinkRules``).

    Without ``kind`` they hold for every message, and all rules for single kinds end; with it they
    hold for messages of this kind only (its name in the paper).
    """

    src: ServerId
    dst: ServerId
    cut: bool
    delay: float
    stalled: bool = False
    reset: bool = False
    held: bool = False
    jitter: float = 0.0
    distribution: Distribution = Distribution.UNIFORM
    loss: float = 0.0
    duplication: float = 0.0
    reordering: float = 0.0
    bandwidth: float = 0.0
    kind: str = ""

    @property
    def rules(self) -> LinkRules:
        """The rules themselves."""
        return LinkRules(*(getattr(self, field.name) for field in fields(LinkRules)))


def link_changed(src: ServerId, dst: ServerId, rules: LinkRules, kind: str = "") -> LinkChanged:
    """Return the event that tells of these rules."""
    told = {field.name: getattr(rules, field.name) for field in fields(LinkRules)}
    return LinkChanged(src, dst, kind=kind, **told)


# --- Clients of the lab ----------------------------------------------------------------------


class OperationKind(enum.IntEnum):
    """What a client asked of the key-value machine."""

    PUT = 0
    GET = 1
    DELETE = 2


class Outcome(enum.IntEnum):
    """How an operation ended."""

    OK = 0
    FAILED = 1
    """It certainly had no effect."""
    UNKNOWN = 2
    """It may have had an effect, or may have one later, or never."""


@value
class OperationInvoked:
    """A client sent an operation, to ``server`` (0: to whoever leads).

    ``consistency`` is what a get is content with; writes are always linearizable.
    """

    operation_id: int
    kind: OperationKind
    key: bytes
    value: bytes
    server: ServerId
    consistency: Consistency = Consistency.LINEARIZABLE


@value
class OperationReturned:
    """An operation ended; ``value`` is what a get found, ``found`` whether the key was there."""

    operation_id: int
    outcome: Outcome
    found: bool
    value: bytes
    detail: str


Payload = (
    LabStarted
    | ClockChanged
    | CommandBegun
    | CommandGiven
    | Warned
    | Verdict
    | StepTaught
    | ServerSpawned
    | ServerExited
    | ServerPaused
    | ServerResumed
    | MachineKnown
    | MessageSent
    | MessageDelivered
    | MessageDropped
    | MessageDuplicated
    | MessageHeld
    | MessageRescheduled
    | RequestSent
    | LinkChanged
    | OperationInvoked
    | OperationReturned
    | DiskChanged
    | DiskDamaged
    | PowerCut
    | ServerClockChanged
    | RuleBroken
    | RuleMended
    | ServerAdded
    | ServerRemoved
    | LoadChanged
    | LoadMeasured
    | ChaosChanged
    | CoreEvent
    | ServerState
    | DiskBusy
    | ObservationsLost
)


@value
class Event:
    """One happening in its place in the stream.

    ``sequence`` counts from 1 without gaps. ``source`` is the server that told it, 0 for the
    lab. Times are in seconds: ``virtual_time`` of the cluster's clock, ``monotonic_time`` of
    the machine's.
    """

    sequence: int
    virtual_time: float
    monotonic_time: float
    source: ServerId
    what: Payload
