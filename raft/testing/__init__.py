"""How are Raft, and applications built on it, tested without sockets or real time?

**The algorithm alone.** ``Network`` is a cluster of cores in which the test controls time and
message delivery. It can start with learners, in joint consensus, or from a snapshot.

>>> from raft.testing import Network
>>> network = Network(3)
>>> network.run(2.0)                    # two seconds, with instant message delivery
>>> first = network.leader
>>> network.isolate(first)
>>> network.run(2.0)
>>> network.leader not in (None, first)
True

**Complete servers**, with your state machine and your store. ``simulate`` runs them unmodified on
a deterministic event loop that simulates time, network and threads.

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

The other modules:

- ``conformance``: test suites for your own log store or state machine
- ``linearizability``: checks a history of client operations
- ``disk``: an in-memory disk that simulates power cuts and IO errors
- ``safety``: Raft's safety properties, checked after each step of a ``Network``
- ``mutants``: Raft with one rule broken, to verify that a test detects it
- ``sim``: seeded simulation of whole clusters under faults (``raft sim``)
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
