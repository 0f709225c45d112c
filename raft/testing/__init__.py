"""Tests for what is built on Raft, and for Raft itself, without sockets and without waiting.

**The algorithm alone**: a cluster of cores, in which time passes and messages arrive when the test
says so. It may begin with learners, in the middle of a change of its members, or with a snapshot.

>>> from raft.testing import Network
>>> network = Network(3)
>>> network.run(2.0)                    # two seconds, in which every message arrives at once
>>> first = network.leader
>>> network.isolate(first)
>>> network.run(2.0)
>>> network.leader not in (None, first)
True

**Whole servers**, with your state machine and your store: they run as they are, on a machine whose
time, network and threads are simulated.

>>> from raft import Config, Member, MemoryStore, Register, ServerConfig
>>> from raft.machine.register import READ, Write, decode_answer, encode_command
>>> from raft.testing import simulate
>>> addresses = tuple((number, f"127.0.0.1:{7000 + number}") for number in (1, 2, 3))
>>> def member(number):
...     core = Config(number, (1, 2, 3), addresses=addresses)
...     return Member(ServerConfig(core, "test", b"s" * 32), MemoryStore(), Register())
>>> async def main():
...     async with member(1) as raft, member(2), member(3):
...         await raft.propose(encode_command(Write(b"remembered")))
...         return decode_answer(await raft.read(READ))
>>> simulate(main())
Holds(value=b'remembered')

Besides:

- ``conformance``: whether a log store or a state machine of yours keeps the rules
- ``linearizability``: whether what clients saw can be explained by one order of their requests
- ``disk``: a disk in memory that loses and fails what a real one may
- ``safety``: what Raft promises, checked after each step of a ``Network``
- ``mutants``: Raft with one rule broken, to see whether a test notices
- ``transcripts``: conversations as text files, played and compared
- ``sim``: whole clusters under every fault, decided by a seed (``raft sim``)
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from raft.core.exports import exports

if TYPE_CHECKING:
    from raft.deterministic.loop import simulate
    from raft.testing.conformance import LogStoreConformance, StateMachineConformance
    from raft.testing.network import ImpossibleRequest, Network, entries_of
    from raft.testing.safety import NoProgress, Safety, SafetyViolation, Strict

__all__ = [
    "ImpossibleRequest",
    "LogStoreConformance",
    "Network",
    "NoProgress",
    "Safety",
    "SafetyViolation",
    "StateMachineConformance",
    "Strict",
    "entries_of",
    "simulate",
]

__getattr__, __dir__ = exports(
    __name__, __all__, ("safety", "network", "conformance", "raft.deterministic.loop")
)
