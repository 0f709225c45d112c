"""Hand-built views of a small cluster, and the events that change them."""

from raft.core.events import Role
from raft.wire.frames import DiskSynced
from raftviz.model import events as ev
from tests.support.fake_lab import cluster, entries, server_state

LED = cluster(3, leader=1, term=1)
UNCOMMITTED = cluster(3, leader=1, term=1, log=entries(1), commit=0)


def state(server, **fields):
    return server, server_state(server, **fields)


def candidate(server, term=1, role=Role.CANDIDATE):
    return state(server, role=role, term=term, voted_for=server, votes=[server])


def leader(server, term):
    return state(server, role=Role.LEADER, term=term)


def killed(server):
    return ev.ServerExited(server, 80 + server, "killed", True, status=-9)


def cut(src, dst):
    return ev.LinkChanged(src, dst, cut=True, delay=0.01)


def lossy(src, dst, loss):
    return ev.LinkChanged(src, dst, cut=False, delay=0.01, loss=loss)


def unsynced(server, **waiting):
    """The server's disk has neither a vote nor an entry."""
    return server, DiskSynced(True, 0, None, 0, 0, **waiting)


def sent(message):
    return ev.MessageSent(1, message, 1.0)


def put(number, value=b"1", key=b"x", server=0):
    return ev.OperationInvoked(number, ev.OperationKind.PUT, key, value, server)


def get(number, server=0):
    return ev.OperationInvoked(number, ev.OperationKind.GET, b"x", b"", server)


def returned(number, outcome=ev.Outcome.OK, value=b""):
    return ev.OperationReturned(number, outcome, bool(value), value, "")
