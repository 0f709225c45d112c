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
"""The id of the lab's clients as an end of a link."""
LinkId = tuple[ServerId, ServerId]
"""Source and destination: each direction is a link of its own."""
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
    """The rules of one direction. Durations are simulated seconds; probabilities are 0 to 1."""

    cut: bool = False
    """Every message is lost; the connection stays up."""
    delay: float = 0.0
    stalled: bool = False
    """Messages wait until the stall ends and then arrive late, as after a TCP retransmission."""
    reset: bool = False
    """The connection is closed, its messages are lost, and reconnecting is refused."""
    held: bool = False
    """Messages wait until the user releases them."""
    jitter: float = 0.0
    distribution: Distribution = Distribution.UNIFORM
    loss: float = 0.0
    """The probability that a message is lost."""
    duplication: float = 0.0
    """The probability that a message arrives twice."""
    reordering: float = 0.0
    """The probability that later messages may overtake a message."""
    bandwidth: float = 0.0
    """Bytes per simulated second; 0 means unlimited."""

    @property
    def blocked(self) -> bool:
        """Whether no message gets through."""
        return self.cut or self.stalled or self.reset or self.held or self.loss >= 1
