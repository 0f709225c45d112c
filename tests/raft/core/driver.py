"""Drives one core through its public methods. It is S1 of three, and its disk saves at once."""

from random import Random

from raft.core.core import Config, Core
from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Appended, AppendEntriesReply, Granted, RequestVoteReply
from raft.testing.network import entries_of

MEMBERS = (1, 2, 3)
TERM = 3
"""The term of the cores that this module returns."""
SNAPSHOT = Snapshot(4, 2, Configuration(MEMBERS), b"state")


def follower(log=(), *, term=TERM, snapshot=None, rules=None, members=MEMBERS, **options):
    """Return a follower whose log has entries of these terms. ``options`` go to its Config."""
    config = Config(1, members, **options)
    return Core(config, HardState(term), entries_of(log), Random(1), 0.0, rules, snapshot)


def leader(log=(), **options):
    """Return a leader that has sent its no-op in heartbeat round 1, and has no reply yet."""
    core = follower(log, term=TERM - 1, **options)
    elect(core)
    core.take_events()
    return core


def elect(core):
    core.campaign(0.0)
    step(core)
    step(core, RequestVoteReply(2, 1, core.term, Granted()))


def step(core, *messages, now=0.0):
    """Deliver the messages, if any, and save all changes. Return what the core sends to S2."""
    for message in messages:
        core.step(message, now)
    sent = []
    while ready := core.ready(now):
        core.persisted(ready.number, now)
        sent += [*ready.messages, *ready.messages_after_persist]
    return [message for message in sent if message.dst == 2]


def fire(core):
    """Let the timer expire. Return what the core sends to S2."""
    now = core.deadline
    core.tick(now)
    return step(core, now=now)


def acknowledgement(index, *, src=2, round=1, **fields):
    return AppendEntriesReply(src, 1, TERM, Appended(index), round, **fields)


def events(core, kind):
    """Return the events of this kind since the last call."""
    return [event for event in core.take_events() if isinstance(event, kind)]
