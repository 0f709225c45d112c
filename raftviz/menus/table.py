"""The table of what can be done to a server, a link, a message or the whole cluster.

The menus, the palette and the web page's buttons are built from it. Each item runs a command of the
one language, or presses a key that asks for the rest of one.
"""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Iterator
from typing import Generic, NamedTuple, TypeVar, assert_never

from raft.core.events import Role
from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.api.options import max_servers
from raftviz.commands.begin import Fork
from raftviz.commands.language import parse
from raftviz.commands.members import Members
from raftviz.commands.syntax.reader import format_duration
from raftviz.diagnosis.stalls.stall import Remedy
from raftviz.menus.acceptance import are_accepted, is_forbidden
from raftviz.menus.message_fields import fields_of, heading_of
from raftviz.model.active_faults import active_faults
from raftviz.model.active_faults.links import changed_latency, normal_latency
from raftviz.model.active_faults.servers import CLOCK, DISK, DOWN, PAUSED
from raftviz.model.journal import Flight
from raftviz.model.link_rules import DELAY, LINK_FAULTS
from raftviz.model.removal import removed_servers
from raftviz.model.server_view import ServerView
from raftviz.model.simulation import simulation_of
from raftviz.model.view import ClusterView, LinkView
from raftviz.viewer.keys import KEYS_BY_NAME
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.stall_watch import stall_statement

T = TypeVar("T")

MIN_SLOW = 0.1
"""The least latency of a slow link or disk, in seconds: ten times the default of a message."""
SLOW_FACTOR = 3
"""In a lab with a long ``--delay``, a slow link or disk takes this many times as long."""


@value
class OfServer:
    """The subject of a server's menu."""

    server: ServerId


@value
class OfMove:
    """The subject of the menu that asks on which server the key with this name should act."""

    key: str


@value
class OfLink:
    """The subject of a link's menu."""

    server: ServerId
    other: ServerId


@value
class OfMessage:
    """The subject of a message's menu, which keeps its fields after the message has arrived."""

    flight: Flight


@value
class OfStall:
    """The subject of the menu that explains a stall, and offers its remedies."""


@value
class OfVoters:
    """The subject of the menu that changes the voters: the servers that are ticked so far."""

    chosen: frozenset[ServerId]


class OfCluster(enum.Enum):
    """The menus that belong to no single server."""

    NETWORK = "network"
    ALL = "cluster"
    FAULTS = "faults"


Topic = OfServer | OfMove | OfLink | OfMessage | OfStall | OfVoters | OfCluster
Tab = OfServer | OfCluster


@value
class Item:
    """A row of a menu. It opens a topic, or else runs its commands, or else presses its key."""

    label: str
    commands: tuple[str, ...] = ()
    key: str | None = None
    """The name of the ``Key`` that does the same."""
    opens: Topic | None = None
    outcome: str = "done"
    """What the status line says before the label, once several commands have succeeded."""

    @property
    def keycap(self) -> str:
        """What is written on the item's key; empty if it has none."""
        return "" if self.key is None else KEYS_BY_NAME[self.key].shown


class Menu(NamedTuple):
    """The items that apply to a topic now."""

    title: str
    items: list[Item]


class _Row(NamedTuple, Generic[T]):
    """A row of the table. ``_items`` fills in the fields of its label and its command."""

    label: str
    command: str | None
    key: str | None = None
    applies: Callable[[T], bool] = lambda subject: True


class _Link(NamedTuple):
    """Both directions of a link, and the rules that a link has without faults."""

    forward: LinkView
    backward: LinkView
    healthy: LinkView

    @property
    def is_open(self) -> bool:
        return not (self.forward.blocked and self.backward.blocked)

    @property
    def is_healthy(self) -> bool:
        return self.forward == self.backward == self.healthy


def _can_campaign(server: ServerView) -> bool:
    is_voter = server.id in server.configuration.voters or not server.configuration.voters
    return server.process.is_running and is_voter and server.role is not Role.LEADER


def _has_sound_disk(server: ServerView) -> bool:
    return server.process.is_running and server.host.disk_faults is None


def _has_faulty_disk(server: ServerView) -> bool:
    return server.host.disk_faults is not None and not server.process.paused


def _has_running_server(view: ClusterView) -> bool:
    return any(server.process.is_running for server in view.servers.values())


def _has_dead_server(view: ClusterView) -> bool:
    return not all(server.process.alive for server in view.servers.values())


def _accepts_changes(view: ClusterView) -> bool:
    simulation = simulation_of(view.settings.simulation)
    if view.clock.rate == 0 and not simulation.changes_members_while_frozen:
        return False
    return view.settings.supports.membership


def _can_change_members(view: ClusterView) -> bool:
    return _accepts_changes(view) and view.leader is not None


def _can_add_server(view: ClusterView) -> bool:
    has_room = len(view.servers) < max_servers(in_process=view.settings.in_process)
    return has_room and _can_change_members(view)


def _can_take_snapshot(server: ServerView) -> bool:
    return server.process.is_running and server.has_applied_since_snapshot


def _has_faulty_link(view: ClusterView) -> bool:
    healthy = _healthy_link(view)
    return any(link != healthy for link in view.links.values())


def _is_slow(view: ClusterView) -> bool:
    return changed_latency(view) is not None


def _healthy_link(view: ClusterView) -> LinkView:
    """Return the rules that ``heal`` restores, which include the whole network's latency."""
    normal = normal_latency(view)
    return LinkView(delay=normal.delay, jitter=normal.jitter, distribution=normal.distribution)


_SERVER: tuple[_Row[ServerView], ...] = (
    _Row("kill", DOWN.preset, "kill", lambda server: server.process.alive),
    _Row("restart", DOWN.remover, "restart", lambda server: not server.process.alive),
    _Row("pause", PAUSED.preset, "pause", lambda server: server.process.is_running),
    _Row("resume", PAUSED.remover, "pause", PAUSED.affects),
    _Row("time out", "timeout {a}", "timeout", _can_campaign),
    _Row("isolate", "isolate {a}", "isolate"),
    _Row("power cut", "power {a}", applies=lambda server: server.process.is_running),
    _Row("slow disk", DISK.preset, applies=_has_sound_disk),
    _Row("full disk", "disk {a} full", applies=_has_sound_disk),
    _Row("repair disk", DISK.remover, applies=_has_faulty_disk),
    _Row("fast clock", CLOCK.preset, applies=lambda server: server.host.clock == 1),
    _Row("normal clock", CLOCK.remover, applies=CLOCK.affects),
    _Row("take a snapshot", "snapshot {a}", applies=_can_take_snapshot),
)
_REMOVE: _Row[ClusterView] = _Row("remove", "remove {a}", applies=_accepts_changes)
"""Ends the process of a server that the cluster has removed. The command waits for a leader."""
_CUTS = ("cut", "cut_one_way")
"""The names of the keys that begin at a server, and need the other end of a link."""
_LINK: tuple[_Row[_Link], ...] = (
    _Row("heal", "heal {a} {b}", applies=lambda link: not link.is_healthy),
    _Row("cut", "cut {a} {b}", applies=lambda link: link.is_open),
    _Row(
        "cut one way, S{a} → S{b}", "cut {a} -> {b}", applies=lambda link: not link.forward.blocked
    ),
    _Row(
        "cut one way, S{b} → S{a}", "cut {b} -> {a}", applies=lambda link: not link.backward.blocked
    ),
    *(
        _Row[_Link](fault.menu, fault.preset_on("{a} {b}"), applies=lambda link: link.is_open)
        for fault in LINK_FAULTS
        if fault.menu
    ),
)
_MESSAGE: tuple[_Row[Flight], ...] = (
    _Row("deliver", "deliver #{id}"),
    _Row("drop", "drop #{id}"),
    _Row("copy", "duplicate #{id}"),
    _Row("hold", "hold #{id}", applies=lambda flight: not flight.held),
    _Row("release", "release #{id}", applies=lambda flight: flight.held),
)
_NETWORK: tuple[_Row[ClusterView], ...] = (
    _Row("partition …", None, "partition"),
    _Row("heal every link", "heal all", "heal", _has_faulty_link),
    _Row("slow network", "delay {slow}", applies=lambda view: not _is_slow(view)),
    _Row("normal latency", "delay {usual}", applies=_is_slow),
    _Row("lossy network", "loss all 30%", applies=lambda view: not view.usual_link.loss),
    _Row("cut every link", "cut all"),
    _Row("cut one way, to the leader", "cut all -> leader", applies=lambda view: bool(view.leader)),
)
_UNDO: _Row[ClusterView] = _Row("undo the last change", "undo", "undo")
_FREEZE: _Row[ClusterView] = _Row(
    "freeze time", "freeze", "freeze", lambda view: view.clock.rate > 0
)
_REQUESTS: tuple[_Row[ClusterView], ...] = (
    _Row("write …", None, "put", lambda view: view.settings.supports.key_value),
    _Row("read …", None, "get", lambda view: view.settings.supports.key_value),
    _Row("propose …", None, "put", lambda view: not view.settings.supports.key_value),
    _Row("query …", None, "get", lambda view: not view.settings.supports.key_value),
    _Row("add a server", "add {new}", applies=_can_add_server),
)
_CLUSTER: tuple[_Row[ClusterView], ...] = (
    _Row("power cut on all running servers", "power all", applies=_has_running_server),
    _Row("restart all dead servers", "restart all", applies=_has_dead_server),
    _Row("start a client load", "load 20/s", applies=lambda view: not view.load),
    _Row("stop the client load", "load off", applies=lambda view: bool(view.load)),
    _Row("start random faults", "chaos on", applies=lambda view: not view.chaos),
    _Row("stop random faults", "chaos off", applies=lambda view: bool(view.chaos)),
    _FREEZE,
    _Row("resume time", "thaw", "freeze", lambda view: view.clock.rate == 0),
    _UNDO,
    _Row("start afresh, with a new cluster", "begin"),
    _Row("all keys and commands …", None, "palette"),
)


def tab_of(topic: Topic) -> Tab:
    """Return the tab under which a topic's menu stands."""
    if isinstance(topic, OfLink):
        return OfServer(topic.server)
    if isinstance(topic, OfMessage):
        return OfCluster.NETWORK
    if isinstance(topic, OfVoters | OfMove):
        return OfCluster.ALL
    return OfCluster.FAULTS if isinstance(topic, OfStall) else topic


def notes_of(topic: Topic, state: ScreenState) -> list[str]:
    """Return the text that goes with a menu.

    That is a stall's caption and evidence, or a message's fields, and then any obstacle.
    """
    notes = []
    if isinstance(topic, OfStall) and state.stall is not None:
        notes += [stall_statement(state.stall).text, *state.stall.evidence]
    if isinstance(topic, OfMessage):
        notes += map(str, fields_of(topic.flight.message))
    if obstacle := obstacle_of(topic, state):
        notes.append(obstacle)
    return notes


def obstacle_of(topic: Topic, state: ScreenState) -> str:
    """Return why the user cannot act on a topic now; empty if they can."""
    if state.is_read_only:
        return _why_read_only(state)
    view = state.view
    match topic:
        case OfServer(server) if server not in view.servers:
            return f"S{server} has left the cluster."
        case OfLink(server, other) if (server, other) not in view.links:
            return "One end of this link has left the cluster."
        case OfCluster.NETWORK if not view.links:
            return "A single server has no links."
        case OfCluster.FAULTS if state.shown.conceals:
            return "The task is to find the fault from its symptoms."
        case OfMessage(flight):
            return _why_not_pickable(flight.message_id, state)
    return ""


def _why_read_only(state: ScreenState) -> str:
    if state.ending.reason is not None:
        return "The lab has ended."
    if state.lab.recorded:
        return "This is a recording, which cannot be changed."
    if state.lab.watching:
        return "You can only watch this lab."
    return "This is the past, which cannot be changed."


def _why_not_pickable(message_id: int, state: ScreenState) -> str:
    flight = state.view.flights.get(message_id)
    if flight is None:
        return "This message is no longer in flight."
    if state.frozen or flight.held:
        return ""
    if state.view.settings.real_time:
        return f"Only held messages wait: try :hold {flight.src} -> {flight.dst}"
    return "Freeze time to deliver or drop it."


def menu_of(topic: Topic, state: ScreenState) -> Menu:
    """Return what the user can do to a topic on screen, or else a way to where they can act."""
    title, items = _own_menu(topic, state)
    if state.is_read_only:
        items = [*_ways_on(state), *items]
    elif not items:
        items = [Item("the whole cluster …", opens=OfCluster.ALL)]
    return Menu(title, items)


def _ways_on(state: ScreenState) -> Iterator[Item]:
    """Yield what the user can do while no command changes the cluster on screen."""
    if state.past is not None:
        yield Item("return to the present", ("live",))
    if state.ending.reason is not None:
        if state.ending.offers_new_lab:
            yield Item("start a new lab", key="again")
        yield Item("quit", ("quit",))
        return
    yield Item("go back one event", key="before")
    if state.can_fork:
        yield Item("fork the run from here", key="fork")


def _own_menu(topic: Topic, state: ScreenState) -> Menu:
    view = state.view
    match topic:
        case OfServer(server):
            return Menu(f"S{server}", list(_server_items(server, state)))
        case OfMove(key):
            return Menu(f"{KEYS_BY_NAME[key].label}: which server?", list(_move_items(key, state)))
        case OfLink(server, other):
            return Menu(f"link S{server} ↔ S{other}", list(_link_items(server, other, state)))
        case OfMessage(flight):
            return Menu(heading_of(flight.message), list(_message_items(flight.message_id, state)))
        case OfStall():
            return _stall_menu(state)
        case OfCluster.NETWORK:
            rows = _NETWORK if view.links else ()
            return Menu("the whole network", list(_items(rows, view, state)))
        case OfCluster.ALL:
            return Menu("the whole cluster", list(_cluster_items(state)))
        case OfVoters(chosen):
            return Menu("choose the voters", list(_voter_items(chosen, state)))
        case OfCluster.FAULTS:
            return _faults_menu(state)
        case _:
            assert_never(topic)


def _cluster_items(state: ScreenState) -> Iterator[Item]:
    view = state.view
    yield from _items(_REQUESTS, view, state, new=unused_id(state))
    if _can_choose_voters(state):
        yield Item("change the voters …", opens=OfVoters(frozenset(view.configuration.voters)))
    yield from _items(_CLUSTER, view, state)


def _can_choose_voters(state: ScreenState) -> bool:
    known = state.view.configuration
    has_choice = len((*known.voters, *known.learners)) > 1 and not known.outgoing
    allowed = state.lesson.allowed_moves
    is_allowed = not state.is_read_only and (allowed is None or allowed.names("members"))
    return has_choice and _can_change_members(state.view) and is_allowed


def _voter_items(chosen: frozenset[ServerId], state: ScreenState) -> Iterator[Item]:
    """Yield a tick box for each member, and then the change to the ticked ones, if it is one."""
    if not _can_choose_voters(state):
        return
    known = state.view.configuration
    members = sorted((*known.voters, *known.learners))
    for member in members:
        box = "[✓]" if member in chosen else "[ ]"
        yield Item(f"{box} S{member}", opens=OfVoters(chosen ^ {member}))
    voters = tuple(member for member in members if member in chosen)
    if voters and voters != known.voters:
        yield Item("make these the voters", (str(Members(voters)),))


def unused_id(state: ScreenState) -> int:
    """Return the id for a new server. The id of a removed server cannot be used again."""
    ever_seen = (*state.view.servers, *state.shown.roles.changes)
    return max(ever_seen, default=0) + 1


def _server_items(server: ServerId, state: ScreenState) -> Iterator[Item]:
    servers = state.view.servers
    if server not in servers or state.is_read_only:
        return
    if server in removed_servers(state.view):
        yield from _items([_REMOVE], state.view, state, a=server)
    yield from _items(_SERVER, servers[server], state, a=server)
    for other in servers:
        if other != server:
            yield Item(f"link to S{other} …", opens=OfLink(server, other))


def _move_items(key: str, state: ScreenState) -> Iterator[Item]:
    """Yield a key's move on each server that it applies to. A cut leads to the server's links."""
    for server in state.view.servers:
        if key in _CUTS:
            yield Item(f"a link of S{server} …", opens=OfServer(server))
        for item in _server_items(server, state):
            if item.key == key:
                yield Item(f"{item.label} S{server}", item.commands)


def _link_items(server: ServerId, other: ServerId, state: ScreenState) -> Iterator[Item]:
    links = state.view.links
    if (server, other) in links:
        link = _Link(links[server, other], links[other, server], _healthy_link(state.view))
        yield from _items(_LINK, link, state, a=server, b=other)


def _message_items(message_id: int, state: ScreenState) -> Iterator[Item]:
    if _why_not_pickable(message_id, state):
        yield from _items([_FREEZE], state.view, state)
    else:
        yield from _items(_MESSAGE, state.view.flights[message_id], state, id=message_id)


def _stall_menu(state: ScreenState) -> Menu:
    """Return an item for each remedy of the stall, and one that opens the why panel."""
    stall = state.stall
    items = []
    offers_remedies = not (state.is_read_only or state.lesson.leaves_targets_open)
    if stall is not None and offers_remedies:
        remedies = (remedy for remedy in stall.remedies if are_accepted(remedy.commands, state))
        items += [_remedy_item(remedy, state) for remedy in remedies]
    if state.view.settings.supports.known_rules:
        items.append(Item("explain a server's last decision", key="why"))
    return Menu("the stall has ended" if stall is None else "why the cluster is stalled", items)


def _remedy_item(remedy: Remedy, state: ScreenState) -> Item:
    """Return a remedy's item. A fork freezes time, which has to run on for the effect to show."""
    is_what_if = any(isinstance(parse(command), Fork) for command in remedy.commands)
    if is_what_if and not state.frozen:
        return Item(remedy.text, (*remedy.commands, "thaw"), outcome="replayed")
    return Item(remedy.text, remedy.commands)


def _faults_menu(state: ScreenState) -> Menu:
    """Return an item that removes each active fault, one that removes all, and ``undo``."""
    if state.shown.conceals:
        return Menu("this step hides the faults", [])
    faults = active_faults(state.view)
    if state.is_read_only:
        return Menu("active faults", [Item(fault.text) for fault in faults])
    undo = _items([_UNDO], state.view, state)
    if not faults:
        return Menu("no active faults", list(undo))
    removable = [fault for fault in faults if are_accepted(fault.remedies, state)]
    items = [Item(fault.text, fault.remedies, outcome="removed") for fault in removable]
    lasting = [Item(fault.text) for fault in faults if fault not in removable]
    if lasting:  # a challenge forbids their remedies
        return Menu("active faults", [*items, *lasting, *undo])
    remove_all = Item("remove all faults", ("faults off",))
    return Menu("active faults: choose one to remove it", [*items, remove_all, *undo])


def _items(rows: Iterable[_Row[T]], subject: T, state: ScreenState, **ids: int) -> Iterator[Item]:
    """Yield the rows that apply to a subject, and that the lab and a challenge accept."""
    if state.is_read_only:
        return
    settings = state.view.settings
    slow = format_duration(max(MIN_SLOW, SLOW_FACTOR * settings.delay))
    fields = {**ids, "slow": slow, "usual": DELAY.argument(settings.latency)}
    for row in rows:
        commands = () if row.command is None else (row.command.format_map(fields),)
        is_offered = are_accepted(commands, state) and not is_forbidden(row.key, state)
        if row.applies(subject) and is_offered:
            yield Item(row.label.format_map(fields), commands, row.key)
