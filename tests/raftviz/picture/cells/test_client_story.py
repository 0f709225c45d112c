"""The picture, Events, the diagram and the narration show what became of a client's attempts."""

import re
from functools import cache
from itertools import permutations

import pytest
from textual.geometry import Size

from raftviz.explain.narrator import Narrator
from raftviz.model.events import Outcome
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.text.logs import log_table
from raftviz.picture.cells.clients import Wire, wires_of
from raftviz.tui.widgets.cluster import ClusterPanel
from raftviz.tui.widgets.diagram import DiagramPanel
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from tests.raftviz.lab.test_holds import run_of
from tests.raftviz.picture.cells.test_client_arrows import Picture
from tests.raftviz.picture.cells.test_clients import wires
from tests.raftviz.tui.bars.drawing import drawn
from tests.raftviz.viewer.presenting import present

SEED = 7
LEADER, NEXT_LEADER = 4, 5
FIRST_ELECTION = "wait 250ms", "freeze"
"""After it, ``LEADER`` leads, and all servers know of its first commit."""
SMALL, MIDDLE, FLAT, LARGE = SIZES = (54, 13), (78, 17), (88, 6), (130, 34)
LOST_REPLY = "put x 1 once; advance 100ms; cut 4 -> client; put x 2 once; advance 50ms"
RETRY = f"{LOST_REPLY}; heal; advance 1100ms"
NEW_LEADER_WRITES = "advance 600ms; put x 2 @leader; advance 50ms"
ELECTION = "kill 4; put x 1; advance 400ms"


@cache
def events_of(commands, settings=""):
    new_cluster = [f"begin {settings}"] if settings else []
    return tuple(run_of(SEED, [*new_cluster, *FIRST_ELECTION, *commands.split("; ")]))


def state_after(commands, settings=""):
    return ScreenState(live=Moment.after(events_of(commands, settings)))


def picture(state, size, **attributes):
    return "\n".join(drawn(ClusterPanel, state, *size, **attributes))


def lines_on_client(state):
    return [line.text for line in state.shown.history.notable if line.attempts]


def test_a_redirect_stays_visible_beside_the_request_that_follows_it():
    state = state_after("put x 1 via 2")
    assert wires(state.view, state.virtual) == [Wire(LEADER, is_reply=False, is_lost=False)]
    for size in SMALL, MIDDLE, LARGE:
        assert "redirect to S4" in picture(state, size)
    assert re.search("redirected by S2|via S2", picture(state, FLAT))
    assert lines_on_client(state) == ["S2 redirects the client to S4: put x=1"]


def test_a_redirect_has_its_own_hollow_head_at_the_client():
    state = state_after("put x 1 via 2", "servers 3")
    assert state.view.leader == 1
    drawing = Picture(state, Size(72, 21))
    (client,) = drawing.clients
    request, redirect = (
        drawing.route(client, wire) for wire in wires_of(client, state.view, state.virtual)
    )
    assert drawing.sign(*redirect.cells[-1]) in "◁▷△▽"
    assert set(redirect.cells).isdisjoint(request.cells)


@pytest.mark.parametrize("commands", ["put x 1 @2", "kill 4; put x 1 via 2", "put x 1 via 1"])
def test_no_refusal_looks_like_an_answer(commands):
    state = state_after(commands)
    for size in SMALL, MIDDLE, LARGE:
        drawing = Picture(state, Size(*size))
        replies = [route for wire, route in drawing.traffic.client_wires if wire.is_reply]
        assert replies, str(drawing)
        assert all(drawing.sign(*route.cells[-1]) in "◁▷△▽" for route in replies), str(drawing)


@pytest.mark.parametrize("commands", ["cut 4 -> client", f"{LOST_REPLY}; kill 4; advance 10ms"])
def test_a_cut_link_of_the_client_has_no_head(commands):
    state = state_after(commands)
    for size in MIDDLE, LARGE:
        drawing = Picture(state, Size(*size))
        (link,) = drawing.broken
        assert drawing.sign(*link.route.cells[-1]) not in "◄►▲▼", str(drawing)


def test_the_box_names_the_server_in_its_request_or_else_in_its_title():
    assert "get x → S3" in picture(state_after("get x @3"), SMALL)
    text = picture(state_after("get x stale @3"), SMALL)
    assert "client→S3" in text
    assert "get x stale" in text


def test_a_lost_reply_and_a_lost_request_look_alike_in_the_box(monkeypatch):
    monkeypatch.setattr("raftviz.lab.cluster.operations.OPERATION_SECONDS", 0.2)
    boxes = []
    for cut in "cut 4 -> client", "cut client -> 4":
        events = events_of.__wrapped__(f"{cut}; put x 1 @4; advance 210ms")  # not for the cache
        drawing = Picture(ScreenState(live=Moment.after(events)), Size(*MIDDLE))
        (client,) = drawing.clients
        x, right = client.region.x, client.region.right
        boxes.append([drawing.canvas.read(y, x, right) for y in client.region.line_range])
    assert boxes[0] == boxes[1]
    assert "timed out" in boxes[0][-1]


def test_a_lost_reply_is_drawn_with_its_cut_link_and_its_serial_number():
    state = state_after(LOST_REPLY)
    assert wires(state.view, state.virtual) == [Wire(LEADER, is_reply=True, is_lost=True)]
    for size in SIZES:
        text = picture(state, size)
        assert "waiting" in text
        assert "lost" not in text, "the client cannot know that"
        assert re.search("serial 2|#2", text)
        assert "S4►client" in text


@pytest.mark.parametrize("follower", [1, 2, 3, 5])
@pytest.mark.parametrize("read", ["get x stale", "get x"], ids=["answered", "pending"])
def test_no_other_wire_hides_the_tip_of_a_lost_reply(read, follower):
    lost_reply = f"cut {LEADER} -> client; put x 1; advance 50ms"
    state = state_after(f"{lost_reply}; {read} @{follower}; advance 1ms")
    for size in SMALL, MIDDLE, LARGE:
        drawing = Picture(state, Size(*size))
        (client,) = drawing.clients
        other, loss = (
            drawing.route(client, wire) for wire in wires_of(client, state.view, state.virtual)
        )
        assert loss.cells[-1] not in other.cells, str(drawing)
        assert drawing.sign(*loss.cells[-1]) == "×", str(drawing)


@pytest.mark.parametrize(("first", "second"), permutations([1, 3, 5], 2))
def test_each_cut_link_has_its_own_tip_which_shows_whether_a_reply_is_lost(first, second):
    cuts = f"cut {first} -> client; cut {second} -> client"
    state = state_after(f"{cuts}; get x stale @{second}; advance 1ms")
    for size in SMALL, MIDDLE, LARGE:
        drawing = Picture(state, Size(*size))
        (client,) = drawing.clients
        labelled = {link.fault.src for link in drawing.broken}
        for server in first, second:
            route = drawing.route(client, Wire(server, is_reply=True, is_lost=False))
            assert (drawing.sign(*route.cells[-1]) == "×") == (server == second), str(drawing)
            assert server in labelled or f"S{server}►client" in str(drawing), str(drawing)


def test_the_label_of_a_cut_link_covers_no_other_link_of_the_client():
    state = state_after("cut 2 -> client; cut 5 -> client")
    for size in SMALL, MIDDLE, (62, 23), LARGE:
        drawing = Picture(state, Size(*size))
        assert len(drawing.broken) == 2
        for link, other in permutations(drawing.broken):
            assert not any(link.place.contains(*cell) for cell in other.route.cells), str(drawing)


def test_a_new_wire_does_not_move_that_of_a_waiting_request():
    waiting = f"pause {LEADER}; put x 1 @{LEADER}"
    request = Wire(LEADER, is_reply=False, is_lost=False)
    routes = []
    for commands in waiting, f"{waiting}; get x stale @3; advance 1ms":
        drawing = Picture(state_after(commands), Size(*SMALL))
        (client,) = drawing.clients
        routes.append(drawing.route(client, request).cells)
    before, after = routes
    assert after == before


def test_a_cut_link_of_an_idle_client_is_drawn():
    assert "× cut" in picture(state_after("cut client 2"), SMALL)


def test_a_request_that_arrived_before_the_cut_is_not_drawn_as_lost():
    state = state_after("put x 1; cut client -> 4")
    assert wires(state.view, state.virtual) == [Wire(LEADER, is_reply=False, is_lost=False)]


def test_a_lesson_that_conceals_faults_draws_neither_the_cut_nor_the_loss():
    state = ScreenState(live=Moment.after(events_of(LOST_REPLY), conceals=True))
    assert not re.search("×|lost", picture(state, MIDDLE))
    assert not re.search("×", "\n".join(drawn(DiagramPanel, state, 118, 30)))


@pytest.mark.parametrize(
    ("commands", "reason"),
    [
        ("put x 1 @2", "not leader|refused"),
        ("put x 3; cas x 1 2; advance 50ms", "differs"),
        ("cas x 1 2; advance 50ms", "no such key|no key"),
        ("kill 2; get x @2", "unreachable|no link"),
        pytest.param(
            "isolate 4; get x @4; advance 5100ms", "timed out|timeout", marks=pytest.mark.thorough
        ),
    ],
)
def test_a_failure_has_its_reason_at_every_size(commands, reason):
    state = state_after(commands)
    for size in SIZES:
        assert re.search(reason, picture(state, size))


def test_an_overwritten_write_has_its_reason_on_the_wire_and_fails_in_the_box():
    state = state_after(f"isolate 4; put x 1 @4; {NEW_LEADER_WRITES}; heal; advance 100ms")
    assert state.view.operations[0].overwritten
    assert not re.search("not leader|refused|redirect|try S", picture(state, LARGE))
    assert re.search("x=1.*\n?.* failed", picture(state, LARGE))
    assert "overwritten" in picture(state, LARGE)
    assert "overwritten" in "\n".join(drawn(DiagramPanel, state, 118, 30))


def test_a_write_that_reaches_a_deposed_leader_too_late_was_not_overwritten():
    late_write = "delay client 4 800ms; put y 1 @4"
    commands = f"isolate 4; put x 1 @4; advance 1ms; {late_write}; {NEW_LEADER_WRITES}"
    state = state_after(f"{commands}; heal {NEXT_LEADER} 4; advance 1s")
    early, late, _ = state.view.operations
    assert early.overwritten
    assert late.outcome is Outcome.FAILED
    assert not late.overwritten


def test_a_client_without_a_box_stands_apart_from_the_cards():
    state = state_after("partition 4 5; get x @4")
    assert "(get x waiting…)" in picture(state, SMALL)


def test_a_leader_shows_its_lease_until_it_ends():
    state = state_after("isolate 4", "check-quorum")
    left = round(state.view.servers[LEADER].lease_left(state.virtual) * 1000)
    for size in SMALL, MIDDLE, LARGE:
        assert re.search(f"lease {left} ?ms", picture(state, size))
    assert f"{left} ms left" in log_table(state.view, newest=1)[LEADER]
    expired = state_after(f"isolate 4; advance {left + 1}ms", "check-quorum")
    assert "lease" not in picture(expired, MIDDLE)


def test_an_open_question_hides_a_lease():
    state = state_after("isolate 4", "check-quorum")
    present(state, hidden=frozenset({ScreenPart.REMARKS}))
    assert "lease" not in picture(state, LARGE)
    assert "lease" not in str(log_table(state.view, 1, state.lesson.hidden))


def test_a_lease_is_counted_by_its_leaders_clock():
    usual = state_after("isolate 4", "check-quorum")
    left = round(usual.view.servers[LEADER].lease_left(usual.virtual) * 1000)
    slow = state_after("isolate 4; clock 4 x1/10", "check-quorum")
    assert re.search(f"lease {left} ?ms", picture(slow, LARGE))
    assert f"{left} ms left" in log_table(slow.view, newest=1)[LEADER]


def test_the_attempts_that_wait_out_an_election_are_one_line():
    events = events_of(ELECTION)
    state = ScreenState(live=Moment.after(events))
    in_vain = len(state.view.operations[0].attempts) - 1
    assert in_vain > 10
    assert lines_on_client(state) == [
        f"the client asks S{NEXT_LEADER}: put x=1, after {in_vain} attempts in vain"
    ]
    narrator = Narrator()
    spoken = []
    for event in events:
        narrator.on_event(event)
        spoken += iter(narrator.next_sentence, None)
    assert sum("the client" in sentence for sentence in spoken) == 1


def test_a_plain_write_adds_no_line_to_the_events():
    assert lines_on_client(state_after("put x 1; advance 50ms")) == []


def test_a_lost_reply_and_its_retry_are_listed_and_drawn_on_the_clients_lane():
    state = state_after(RETRY)
    loss, retry = lines_on_client(state)
    assert loss == "S4's answer to the client is lost: put x=2, serial number 2"
    assert retry.startswith("the client retries at S4: put x=2, serial number 2")
    diagram = "\n".join(drawn(DiagramPanel, state, 118, 30))
    in_order = "client", "#2 ─►┃", r"\+ x=2", "→client ?×", "#2 ─►┃", r"\+ x=2", "◄─+ answer"
    assert re.search(".*".join(in_order), diagram, re.DOTALL)


def test_the_diagram_shows_a_redirect_of_one_instant_in_order():
    diagram = "\n".join(drawn(DiagramPanel, state_after("put x 1 via 2"), 78, 14))
    assert re.search(r"put x=1─►│.*\n.*◄─+ try S4.*\n.*put x=1─►┃.*\n.*\+ x=1", diagram)
