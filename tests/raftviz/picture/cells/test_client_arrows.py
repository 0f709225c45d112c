"""Each drawn arrow of a client agrees with the client's router, and none is missing."""

import asyncio
import math
from contextlib import contextmanager
from enum import Enum, auto
from random import Random
from typing import NamedTuple

import pytest
from textual.geometry import Size

from raft.client.connection import Channel, LostError
from raft.client.routing import Router
from raft.client.tracing import SharedTracer
from raft.errors import RaftError
from raft.wire.frames import NotLeader
from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import CommandBegun
from raftviz.model.link_rules import CLIENT
from raftviz.picture.cells.blank import blank_canvas
from raftviz.picture.cells.clients import REPLY_SECONDS
from raftviz.picture.cells.wires.clients import routes_of_client
from raftviz.picture.cells.wires.paint import HOLLOW_HEADS
from raftviz.picture.cells.wires.routes import wiring
from raftviz.picture.cells.wires.traffic import traffic_of
from raftviz.tui.widgets import cluster
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from tests.raftviz.tui.undoing import random_reconfiguration, screen_of
from tests.support import sample

SIZES = Size(54, 13), Size(78, 17), Size(110, 34)
PAUSES_MS = 1, 5, 15, 40, 120, 300, 1100
ROUNDS = 5


class Heard(Enum):
    NOTHING_YET = auto()
    ANSWER = auto()
    REFUSAL = auto()
    NO_REPLY = auto()
    NO_CONNECTION = auto()


class Call(NamedTuple):
    """What a router has last done for an operation."""

    server: int
    heard: Heard
    leader: int | None = None
    """Whom the reply names."""
    redirected_by: int | None = None


@pytest.fixture
def calls(monkeypatch):
    """The latest call for each operation, by its id. The tracers only supply that id."""
    calls = {}

    def ids(tracers):
        """Yield the operations that still wait, and the opening of a session as itself."""
        for _, tracer in tracers:
            if isinstance(tracer, SharedTracer):
                yield tracer
                yield from ids(enumerate(tracer._tracers))
            elif not tracer._is_closed:
                yield tracer._operation_id

    def on_join(opening, tracer):
        if opening in calls and calls[opening].heard is Heard.NOTHING_YET:
            calls[tracer._operation_id] = Call(calls[opening].server, Heard.NOTHING_YET)

    def begin(server, tracers):
        for number in ids(tracers):
            last = calls.get(number, Call(0, Heard.NO_REPLY))
            if (last.server, last.heard) != (server, Heard.NOTHING_YET):
                redirected_by = last.server if last.leader == server else None
                calls[number] = Call(server, Heard.NOTHING_YET, redirected_by=redirected_by)

    def on_ask(router, server, request, *timeouts):
        begin(server, request.tracers())

    def on_send(channel, frame, reply_timeout, then, early, tracers=()):
        begin(channel._server, tracers)

    def on_failure(router, server, request, outcome):
        if isinstance(outcome, RaftError):
            heard = Heard.NO_REPLY if isinstance(outcome, LostError) else Heard.NO_CONNECTION
            calls.update(dict.fromkeys(ids(request.tracers()), Call(server, heard)))

    def on_replies(channel, first, replies):
        exchange = channel._exchange_of(first)
        for place, tracer in exchange.tracers if exchange else ():
            if 0 <= (position := exchange.ids[place] - first) < len(replies):
                reply = replies[position]
                leader = reply.leader if isinstance(reply, NotLeader) else None
                heard = Heard.ANSWER if isinstance(reply, bytes) else Heard.REFUSAL
                call = Call(channel._server, heard, leader)
                calls.update(dict.fromkeys(ids([(place, tracer)]), call))

    def watch(kind, name, watcher):
        method = getattr(kind, name)

        def watched(*arguments):
            watcher(*arguments)
            return method(*arguments)

        monkeypatch.setattr(kind, name, watched)

    watch(Router, "_ask_one", on_ask)
    watch(Router, "judge", on_failure)
    watch(Channel, "begin_all", on_send)
    watch(Channel, "_take", on_replies)
    watch(SharedTracer, "join", on_join)
    return calls


class Arrow(NamedTuple):
    server: int
    is_reply: bool
    is_lost: bool
    is_refusal: bool = False


def fitting_arrows(call, faulty_links):
    """Return the arrows that agree with a call. A client cannot know what a faulty link did."""
    server = call.server
    if call.heard in (Heard.ANSWER, Heard.REFUSAL):
        return [Arrow(server, is_reply=True, is_lost=False, is_refusal=call.heard is Heard.REFUSAL)]
    arrows = []
    if call.heard is Heard.NOTHING_YET:
        arrows.append(Arrow(server, is_reply=False, is_lost=False))
    if call.heard is not Heard.NOTHING_YET or (CLIENT, server) in faulty_links:
        arrows.append(Arrow(server, is_reply=False, is_lost=True))
    if call.heard is not Heard.NO_CONNECTION and (server, CLIENT) in faulty_links:
        arrows.append(Arrow(server, is_reply=True, is_lost=True))
        if call.heard is Heard.NOTHING_YET:
            arrows.append(Arrow(server, is_reply=True, is_lost=False))
    return arrows


def needs_arrow(operation, call, view):
    if call.server not in view.servers:  # a removed server has no card
        return False
    if operation.returned is None:
        return call.heard is not Heard.NO_REPLY
    process = view.servers[call.server].process
    is_same_process = process.alive and process.spawned_in < operation.returned_in
    is_recent = view.time - operation.returned < REPLY_SECONDS
    return operation.is_answered and is_same_process and is_recent


class Picture:
    """The cluster panel, drawn with and without the clients' wires."""

    def __init__(self, state, size):
        panel = cluster.ClusterPanel(state, id="cluster")
        self.canvas = blank_canvas(state, *size)
        panel.draw(self.canvas)
        bare = blank_canvas(state, *size)
        frames = []
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(cluster, "draw_client_wires", lambda _, frame: frames.append(frame))
            panel.draw(bare)
        (frame,) = frames
        self.clients = panel._backdrop.clients
        self.wiring = wiring(frame.seating)
        self._routes = {client.region: routes_of_client(client, frame) for client in frame.clients}
        self.broken = traffic_of(frame).broken
        self.chips = [chip.place for chip in traffic_of(frame).chips if chip.place]
        self.traffic = traffic_of(frame)
        self.wire_cells = {
            (x, span.y)
            for span in self.canvas.changes(bare)
            for x in range(size.width)
            if self.sign(x, span.y) != bare.read(span.y, x, x + 1)
        }

    def __str__(self):
        return "\n".join(
            self.canvas.read(y, 0, self.canvas.width) for y in range(self.canvas.height)
        )

    def sign(self, x, y):
        return self.canvas.read(y, x, x + 1)

    def route(self, client, arrow):
        """Return the route of a client's arrow or wire. None means that the picture has none."""
        return self._routes[client.region].of(arrow.server, is_reply=arrow.is_reply)

    def shows(self, client, arrow):
        """Return whether an arrow's tip is drawn, and no message's chip touches it."""
        route = self.route(client, arrow)
        if route is None:
            return False
        tip = route.cells[-1]
        head = HOLLOW_HEADS[route.head] if arrow.is_refusal else route.head
        is_touched = any(chip.touches(*tip) for chip in self.chips)
        return self.sign(*tip) == ("×" if arrow.is_lost else head) and not is_touched


def check_picture(state, size, calls, faulty_links):
    """Compare a picture with the routers' calls, and return how many arrows it needs."""
    picture = Picture(state, size)
    if not picture.wiring.seating.has_wires:
        return 0
    explained = set()
    needed = 0
    for client in picture.clients:
        servers = set()
        for operation in reversed(client.operations):
            latest = client.operations[-1]
            is_latest = operation is latest
            has_ended_later = (operation.returned or 0) > (latest.returned or math.inf)
            call = calls.get(operation.id)
            if call is None or not (is_latest or has_ended_later or operation.outcome is None):
                continue
            arrows = fitting_arrows(call, faulty_links)
            if call.server not in servers and needs_arrow(operation, call, state.view):
                needed += 1
                is_shown = any(picture.shows(client, arrow) for arrow in arrows)
                assert is_shown, f"{call} of operation {operation.id} is missing\n{picture}"
            servers.add(call.server)
            if call.redirected_by and is_latest:
                arrows.append(Arrow(call.redirected_by, is_reply=True, is_lost=False))
            routes = filter(None, (picture.route(client, arrow) for arrow in arrows))
            explained.update(cell for route in routes for cell in route.cells)
    assert picture.wire_cells <= explained, f"a wire contradicts {calls}\n{picture}"
    return needed


def random_request(random):
    server = random.randint(1, 5)
    request = random.choice(["put x 1", "put y 2 once", "put y 3 once", "get x", "get x lease"])
    if "once" in request:
        return request + random.choice(["", f" via {server}"])
    return request + random.choice(["", "", f" via {server}", f" @{server}"])


def random_fault(random):
    server = random.choice(["leader", random.randint(1, 5)])
    return random.choice(
        [
            f"isolate {server}",
            f"kill {server}",
            f"pause {server}",
            f"cut client {server}",
            f"cut {server} -> client",
            f"delay client {server} 30ms",
            "partition 1 2",
            "restart all",
            "heal",
        ]
    )


def random_story(random, reconfigures):
    for _ in range(ROUNDS):
        if reconfigures:
            yield random_reconfiguration(random)
        yield from random.sample([random_request(random), random_fault(random)], 2)
        yield f"advance {random.choice(PAUSES_MS)}ms"


class ExplorerViewer:
    """The whole explorer, which restores its own copy of a moment after an undo or a fork."""

    def __init__(self, screen):
        self._screen = screen
        self.state = screen.state

    @classmethod
    @contextmanager
    def of(cls, seed):
        with screen_of(seed) as screen:
            yield cls(screen)

    def give(self, command):
        self._screen.recorder.call(self._screen.explorer.travel.leave)
        return self._screen.give(command)

    def undo(self):
        return self.give("undo")

    def rewind(self, event):
        """Show a past event, and return its present number."""
        event = self.state.live.current_number(event)
        self._screen.wait_for(self._screen.explorer.travel.seek(event))
        return event


class StreamViewer:
    """A viewer that only folds the lab's events, and so costs much less than the explorer."""

    def __init__(self, runner, lab):
        self._runner = runner
        self._lab = lab
        self._events = []
        self.state = ScreenState()

    @classmethod
    @contextmanager
    def of(cls, seed):
        with asyncio.Runner() as runner:
            lab = runner.run(EmbeddedLab().start(LabOptions(seed=seed, rate=0, in_process=True)))
            try:
                yield cls(runner, lab)
            finally:
                runner.run(lab.close())

    def give(self, command):
        self.state.past = None
        answer = self._runner.run(self._lab.command(command))
        while not self._events or self._events[-1].sequence < answer.sequence:
            events = self._runner.run(self._lab.next_events())
            self._events += events
            self.state.live.fold(events)
        return answer

    def undo(self):
        """Fork before the last command, as the explorer does."""
        *_, begun = (event for event in self._events if isinstance(event.what, CommandBegun))
        return self.give(f"fork event {begun.sequence - 1}")

    def rewind(self, event):
        self.state.past = Moment.after([each for each in self._events if each.sequence <= event])
        return event


def check_random_run(seed, calls, viewer, *, reconfigures=False):
    """Check each picture of a run, and those after an undo, a rewind and a fork.

    Return how many arrows they need.
    """
    random = Random(seed)
    size = random.choice(SIZES)
    calls.clear()
    faulty_links = set()
    moments = []
    counts = []
    with viewer.of(seed) as screen:
        state = screen.state

        def check(calls):
            counts.append(check_picture(state, size, calls, faulty_links))

        screen.give("advance 600ms")
        for command in random_story(random, reconfigures):
            print(command)
            screen.give(command)
            faulty_links.update(state.view.client_links)
            moments.append((state.view.sequence, dict(calls)))
            check(calls)

        _, last_calls = moments[-1]
        assert screen.give(f"put z 1 via {min(state.view.servers)}").ok
        assert screen.undo().ok
        check(last_calls)

        event, early_calls = random.choice(moments)
        event = screen.rewind(event)
        check(early_calls)
        assert screen.give(f"fork event {event}").ok
        check(early_calls)
    return sum(counts)


@pytest.mark.parametrize(
    ("seed", "viewer"),
    [(1, ExplorerViewer), (2, StreamViewer), (3, StreamViewer), (1080, StreamViewer)],
)
def test_the_drawn_arrows_agree_with_the_router(seed, viewer, calls):
    assert check_random_run(seed, calls, viewer)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", [2056, 9012])
def test_no_wire_of_a_client_hides_the_tip_of_another(seed, calls):
    assert check_random_run(seed, calls, StreamViewer, reconfigures=True)


@pytest.mark.thorough
def test_a_reply_that_outlasts_a_later_request_is_drawn_after_an_undo(calls):
    assert check_random_run(1020, calls, StreamViewer)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seeds", "viewer"), [(range(1, 31), ExplorerViewer), (range(1001, 1301), StreamViewer)]
)
def test_the_drawn_arrows_of_many_runs_agree_with_the_router(seeds, viewer, calls):
    for seed in sample.seeds(seeds):
        print("seed", seed)
        check_random_run(seed, calls, viewer)


@pytest.mark.slow
def test_the_drawn_arrows_agree_with_the_router_while_the_configuration_changes(calls):
    for seed in sample.seeds(range(2001, 2101)):
        print("seed", seed)
        check_random_run(seed, calls, StreamViewer, reconfigures=True)
