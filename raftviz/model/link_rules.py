"""The rules that delay, lose, duplicate or reorder messages on one direction of a link.

TCP retransmits lost packets, so a real connection only delays data or breaks. Messages are lost
when a connection breaks, a queue overflows or a sender gives up. A lab models both the behaviour of
TCP (``stalled``, ``reset``, delays, ``bandwidth``) and the network that Raft assumes, which loses,
duplicates and reorders messages (§5.1).
"""

from __future__ import annotations

import enum
from typing import get_args

from raft.core.messages import Message, ServerId
from raft.core.value import value

CLIENT = ServerId(0)
"""The pseudo server id that stands for the clients at one end of a client-server link."""
LinkId = tuple[ServerId, ServerId]
"""The key of one direction of a link: (source server, destination server)."""
MESSAGE_KINDS: tuple[str, ...] = tuple(kind.__name__ for kind in get_args(Message))
"""The types of message between servers, as the paper names them."""


class Distribution(enum.IntEnum):
    """The distribution of message latencies, given a link's delay and jitter."""

    UNIFORM = 0
    """Uniform from delay − jitter to delay + jitter."""
    NORMAL = 1
    """Normal around delay, with jitter as the standard deviation, and never negative."""
    EXPONENTIAL = 2
    """Delay plus an exponential tail whose mean is jitter."""


@value
class LinkRules:
    """The delay and faults of one direction of a network link.

    Durations are in simulated seconds, and probabilities range from 0 to 1.
    """

    cut: bool = False
    """Whether the link loses every message, while its connection stays up."""
    delay: float = 0.0
    stalled: bool = False
    """Whether messages are queued until the stall ends, as during a TCP retransmission."""
    reset: bool = False
    """Whether the connection is closed, which loses its messages, and reconnecting is refused."""
    held: bool = False
    """Whether messages stay in flight until the user releases them."""
    jitter: float = 0.0
    distribution: Distribution = Distribution.UNIFORM
    loss: float = 0.0
    """The probability that a message is lost."""
    duplication: float = 0.0
    """The probability that a message arrives twice."""
    reordering: float = 0.0
    """The probability that later messages may overtake a message."""
    bandwidth: float = 0.0
    """The link's capacity in bytes per simulated second; 0 means unlimited."""

    @property
    def blocked(self) -> bool:
        """Whether no message gets through."""
        return self.cut or self.stalled or self.reset or self.held or self.loss >= 1
