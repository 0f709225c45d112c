"""Builds cluster states by hand, and draws the cluster panel without an app."""

from itertools import permutations

from raft.core.events import ConfigurationChanged, Role, TimerKind
from raft.core.messages import Granted
from raftviz.model import events as ev
from raftviz.model.server.process import ProcessView
from raftviz.model.server.timer import TimerView
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView, LinkView
from raftviz.picture.cells.canvas import Canvas
from raftviz.tui.widgets.cluster import ClusterPanel
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState

OPEN, CUT = LinkView(), LinkView(cut=True)


def members(voters, outgoing=(), learners=(), index=0):
    return ConfigurationChanged(index, tuple(voters), tuple(outgoing), tuple(learners))


def follower(server, configuration):
    """A running follower in term 1, with half of its election timeout left at time 0."""
    return ServerView(
        server,
        term=1,
        leader=1,
        configuration=configuration,
        process=ProcessView(alive=True),
        timer=TimerView(kind=TimerKind.ELECTION, deadline=0.1, interval=0.2),
    )


def cluster(count=5):
    """A connected cluster that S1 leads."""
    ids = range(1, count + 1)
    view = ClusterView(servers={server: follower(server, members(ids)) for server in ids})
    view.links = dict.fromkeys(permutations(ids, 2), OPEN)
    view.servers[1].role = Role.LEADER
    return view


def emit(view, what):
    view.apply(ev.Event(view.sequence + 1, view.time, 0.0, 0, what))


def split(view, *groups):
    home = {server: group for group in groups for server in group}
    for src, dst in list(view.links):
        if home[src] != home[dst]:
            emit(view, ev.link_changed(src, dst, CUT, ""))


def kill(server, how="killed (SIGKILL)"):
    server.apply(ev.ServerExited(server.id, 1, how, True, status=-9))


def campaign(server, voters, role=Role.CANDIDATE):
    server.role, server.election.votes = role, {voter: Granted() for voter in voters}


def panel_of(view, **state):
    return ClusterPanel(ScreenState(live=Moment(view), **state), id="cluster")


def drawn(panel, width=77, height=25):
    canvas = Canvas(width, height, panel.state.palette.text)
    panel.draw(canvas)
    return canvas


def text_in(canvas, region=None):
    x, y, width, height = region or (0, 0, canvas.width, canvas.height)
    return "\n".join(canvas.read(row, x, x + width) for row in range(y, y + height))


def picture(view, width=77, height=25, **state):
    return text_in(drawn(panel_of(view, **state), width, height))
