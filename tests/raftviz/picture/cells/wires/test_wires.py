"""Seats, wires and chips: what is drawn, what is counted, and that nothing is covered."""

from __future__ import annotations

from dataclasses import replace
from itertools import combinations, pairwise, permutations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from textual.geometry import Region

from raft.core.messages import AlreadyVoted, Granted
from raftviz.model.events import (
    ClockChanged,
    DropReason,
    LabStarted,
    LinkChanged,
    MessageDelivered,
    MessageDropped,
    MessageDuplicated,
    MessageHeld,
    MessageSent,
)
from raftviz.model.groups import groups_of
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.clients import Wire
from raftviz.picture.cells.frame import ClientWires, Frame
from raftviz.picture.cells.seats import seating
from raftviz.picture.cells.wires.paint import (
    draw_chips,
    draw_client_wires,
    draw_wires,
    link_at,
    message_at,
)
from raftviz.picture.cells.wires.routes import Wiring, wiring
from raftviz.picture.cells.wires.traffic import traffic_of
from raftviz.script.subject import NO_SUBJECT, Subject, parse_subject
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.messages import LOST
from raftviz.viewer.screen import ScreenState
from tests.raftviz.picture.clusters import members
from tests.raftviz.tui.scenes import LOG, append, ask, beat, stored, vote
from tests.support import sample
from tests.support.fake_lab import Stream

SIZES = [(54, 13), (54, 20), (62, 24), (64, 14), (77, 25), (106, 21), (158, 42), (50, 20)]
LOW_SIZES = [(80, 11), (80, 13), (120, 18)]
ARROWS = {"◄": (-1, 0), "►": (1, 0), "▲": (0, -1), "▼": (0, 1)}
FIVE = ((1, 2, 3, 4, 5),)
DELAY = 0.01


def frame_of(*events, servers=5, size=(77, 25), rate=0.05, share=0.5, subject=NO_SUBJECT, **fields):
    """Return the frame ``share`` of a delay after the events."""
    state = ScreenState()
    started = LabStarted("", tuple(range(1, servers + 1)), 0.0, 0.0, 0.0, 0)
    state.fold(Stream().events(started, ClockChanged(0.0, 0.0, rate), *events), 0.0)
    frame = Frame(
        view=state.view,
        traffic=state.shown.traffic,
        palette=state.palette,
        virtual=share * DELAY,
        animated=True,
        lesson=LessonPresentation(subject=subject, is_guided=True),
        rate=rate,
        seating=seating(groups_of(state.view), *size),
    )
    return replace(frame, **fields)


def sent(*messages):
    return [MessageSent(number, message, DELAY) for number, message in enumerate(messages, 1)]


def cut(*links, **rules):
    return [LinkChanged(*link, **{"cut": not rules, "delay": 0.0, **rules}) for link in links]


def between(side, other_side):
    return [link for a in side for b in other_side for link in ((a, b), (b, a))]


def lines_of(frame):
    canvas = Canvas(*frame.seating.size, frame.palette.text)
    draw_wires(canvas, frame)
    draw_chips(canvas, frame)
    return [canvas.read(y, 0, canvas.width) for y in range(canvas.height)]


def text_of(frame):
    return "\n".join(lines_of(frame))


def find(frame, text):
    return next((line.index(text), y) for y, line in enumerate(lines_of(frame)) if text in line)


# --- Seats and routes ------------------------------------------------------------------------


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("size", "card"), [((50, 13), (13, 4)), ((50, 20), (15, 5)), ((62, 24), (21, 5))]
)
@pytest.mark.parametrize("groups", [FIVE, ((3, 4, 5), (1, 2)), ((3,), (1, 2, 4, 5))])
def test_a_partition_keeps_the_size_of_cards_the_wires_and_the_clients(groups, size, card):
    seats = seating(groups, *size)
    assert seats.cards[1].size == card
    assert len(seats.boundaries) == len(groups) - 1
    assert all(seats.clients)
    assert all(wiring(seats).route(*link) for link in permutations(range(1, 6), 2))


def test_a_row_below_a_boundary_keeps_the_order_of_the_ring():
    for groups in (FIVE, ((1, 2), (3, 4, 5))):
        cards = seating(groups, 54, 13).cards
        assert cards[5].x < cards[4].x < cards[3].x


def test_the_ring_runs_clockwise_from_the_top():
    s1, s2, s3, s4, s5 = seating(FIVE, 77, 25).cards.values()
    assert s1.y < s2.y == s5.y < s3.y == s4.y
    assert s5.x < s4.x < s1.x < s3.x < s2.x


@pytest.mark.parametrize("size", SIZES)
def test_the_four_wires_of_a_server_have_their_own_lanes_and_ports(size):
    for server in FIVE[0]:
        for route, other in combinations(wiring(seating(FIVE, *size)).routes_of(server), 2):
            assert route.cells[0] != other.cells[0]
            assert set(pairwise(route.cells)).isdisjoint(pairwise(other.cells))


@pytest.mark.parametrize("size", [(62, 15), (64, 16)])
def test_a_lesson_on_a_projector_has_block_digits_and_full_labels(size):
    frame = frame_of(*sent(*(append(1, dst, 3, 5, LOG[5:8]) for dst in FIVE[0][1:])), size=size)
    assert frame.seating.cards[1].size == (21, 5)
    for step in range(12):
        assert text_of(replace(frame, virtual=DELAY * step / 11)).count("AppendEntries") == 4


def test_a_panel_too_narrow_for_wires_keeps_the_ring():
    seats = seating(FIVE, 40, 19)
    s1, s2, s3, s4, s5 = seats.cards.values()
    assert s1.y < s2.y == s5.y < s3.y == s4.y
    assert not seats.has_wires


@pytest.mark.parametrize("size", SIZES)
def test_the_wires_from_the_top_card_to_its_neighbours_mirror_each_other(size):
    wires = wiring(seating(FIVE, *size))
    left, right = ({y for _, y in wires.route(1, dst).cells} for dst in (5, 2))
    assert left == right
    assert wires.route(1, 5).line[0] != "│"


# --- Chips -----------------------------------------------------------------------------------


@pytest.mark.parametrize("size", [(62, 25), (50, 13), (50, 20), (54, 24)])
def test_the_label_of_a_cut_names_its_link_or_lies_along_no_other_wire(size):
    links = list(combinations(FIVE[0], 2))
    for link in links:
        frame = frame_of(*cut(link, link[::-1]), size=size)
        ((fault, _, label),) = traffic_of(frame).broken
        assert "× cut" in label.text
        others = [wiring(frame.seating).route(*other) for other in links if other != link]
        level = {cell for route in others for cell in set(route.cells) - route.vertical_cells}
        if any(label.contains(*cell) for cell in level):
            assert f"S{fault.src}–S{fault.dst}" in label.text


def test_an_idle_healthy_network_is_not_drawn():
    assert not text_of(frame_of()).strip()


@pytest.mark.parametrize("size", SIZES[1:3] + SIZES[4:])
def test_two_candidates_ask_at_once_and_every_request_has_a_chip(size):
    asks = sent(*(ask(src, dst, 2) for src in (2, 4) for dst in FIVE[0] if dst != src))
    frame = frame_of(*asks, size=size)
    for step in range(12):
        traffic = traffic_of(replace(frame, virtual=DELAY * step / 11))
        assert [bool(chip.place) for chip in traffic.chips] == [True] * 8


@pytest.mark.parametrize(("other", "size"), [(5, (54, 20)), (3, (106, 21))])
def test_chips_that_meet_on_a_short_wire_pass_with_their_full_labels(other, size):
    frame = frame_of(*sent(ask(2, other, 2), ask(other, 2, 2)), size=size)
    for step in range(12):
        assert text_of(replace(frame, virtual=DELAY * step / 11)).count("RequestVote") == 2


def test_requests_name_their_sender_only_if_several_servers_ask():
    assert " RequestVote " in text_of(frame_of(*sent(ask(2, 3, 2))))
    text = text_of(frame_of(*sent(ask(2, 3, 2), ask(5, 4, 2))))
    assert "S2:RequestVote " in text
    assert "S5:RequestVote " in text


def test_rival_broadcasts_are_labelled_once_each_and_where_they_are_the_subject():
    asks = sent(*(ask(src, dst, 2) for src in (2, 4) for dst in FIVE[0] if dst != src))
    frame = frame_of(*asks)
    for step in range(12):
        text = text_of(replace(frame, virtual=DELAY * step / 11))
        assert text.count("S2:RequestVote") == text.count("S4:RequestVote") == 1
    subject = Subject(messages=frozenset({(None, 3)}))
    assert (
        text_of(replace(frame, lesson=replace(frame.lesson, subject=subject))).count("RequestVote")
        == 4
    )


def test_an_overfull_picture_keeps_one_chip_for_each_sender_and_counts_the_rest():
    asks = sent(*(ask(*link, term) for link in permutations(FIVE[0], 2) for term in (2, 3)))
    traffic = traffic_of(frame_of(*asks))
    assert tuple(sorted(chip.flight.src for chip in traffic.chips)) == FIVE[0]
    drawn = [chip for chip in traffic.chips if chip.place]
    assert len(drawn) + len(traffic.counted) == len(asks)


def test_in_an_overfull_picture_chips_stay_on_their_wires_and_arrows_have_a_label():
    links = list(permutations(FIVE[0], 2))
    refusals = (vote(*link, 2, AlreadyVoted(1)) for link in links)
    frame = frame_of(*sent(*(ask(*link, 2) for link in links), *refusals), size=(50, 24))
    chips = [chip for chip in traffic_of(frame).chips if chip.place]
    assert all(chip.place.contains(*chip.route.cells[chip.place.step]) for chip in chips)
    requests = [chip for chip in chips if chip.look.is_request]
    labelled = {chip.flight.src for chip in requests if chip.place.text.strip() not in ARROWS}
    assert labelled == {chip.flight.src for chip in requests}


def test_refusals_that_would_bury_a_request_are_counted():
    refusals = [vote(*link, 2, AlreadyVoted(1)) for link in permutations((2, 3, 4), 2)]
    traffic = traffic_of(frame_of(*sent(ask(5, 2, 3), *refusals)))
    assert [chip.look.name for chip in traffic.chips] == ["RequestVote"]
    assert len(traffic.counted) == len(refusals)


def test_a_broadcast_has_details_on_all_of_its_wires_or_on_none():
    requests = sent(*(append(2, peer, 3, 5, LOG[5:6]) for peer in (3, 4, 5)))
    assert text_of(frame_of(*requests, size=(50, 24))).count("AppendEntries 6") in (0, 3)


def test_a_refusal_in_a_crowd_keeps_a_word():
    links = [*permutations((2, 3, 4), 2)] * 2
    frame = frame_of(*sent(*(vote(*link, 2, AlreadyVoted(1)) for link in links)), size=(50, 24))
    assert all("denied" in chip.place.text for chip in traffic_of(frame).chips if chip.place)


@pytest.mark.parametrize("deaf", [1, 5])
def test_each_cut_to_a_deaf_server_is_named_on_its_own_wire_and_on_no_other(deaf):
    frame = frame_of(*cut(*((src, deaf) for src in FIVE[0] if src != deaf)), size=(50, 24))
    broken = traffic_of(frame).broken
    assert len(broken) == 4
    for fault, route, label in broken:
        assert fault.link_name("►") in label.text
        text = set(cells_of(Region(label.x + 1, label.y, len(label.text.strip()), 1)))
        assert [wire.route for wire in broken if text.intersection(wire.route.cells)] == [route]


def test_a_vote_names_the_voter():
    assert " S5:✓ vote " in text_of(frame_of(*sent(vote(5, 3, 2, Granted())), size=(54, 20)))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("size", SIZES[:2] + LOW_SIZES)
@pytest.mark.parametrize("leader", [1, 3])
def test_directions_are_plain_while_requests_and_replies_share_wires(leader, size):
    peers = [peer for peer in FIVE[0] if peer != leader]
    requests = (append(leader, peer, 3, 5, LOG[5:8]) for peer in peers)
    frame = frame_of(*sent(*requests, *(stored(peer, leader, 3, 5) for peer in peers)), size=size)
    for step in range(12):
        check_directions_are_plain(replace(frame, virtual=DELAY * step / 11))


def test_a_chip_hides_the_arrowhead_that_it_reaches():
    frame = frame_of(*sent(ask(4, 3, 2)), size=(54, 20))
    arrows = [text_of(replace(frame, virtual=DELAY * share)).count("►") for share in (0, 0.99)]
    assert arrows == [2, 1]


def test_the_heartbeats_of_the_first_screen_never_touch():
    frame = frame_of(*sent(*(beat(1, dst, 1) for dst in FIVE[0][1:])), size=(54, 20))
    for step in range(24):
        chips = traffic_of(replace(frame, virtual=DELAY * step / 23)).chips
        boxes = [Region(chip.place.x, chip.place.y, len(chip.place.text), 1) for chip in chips]
        assert not any(
            box.grow((1, 1, 1, 1)).overlaps(other) for box, other in combinations(boxes, 2)
        )


def test_under_load_chips_have_no_details():
    frame = frame_of(*sent(append(1, 4, 3, 5, LOG[5:8])), size=(106, 21))
    frame.view.load = "load 100/s"
    assert " AppendEntries " in text_of(frame)
    assert "6–8" not in text_of(frame)


def test_a_candidate_asks_a_dead_voter_in_vain():
    frame = frame_of(*sent(ask(2, 3, 2)))
    for server in frame.view.servers.values():
        server.process.alive, server.configuration = server.id != 1, members(FIVE[0])
    assert text_of(frame).count("×") == 1
    assert frame.seating.cards[1].grow((1, 1, 1, 1)).contains(*find(frame, "×"))


def test_the_rate_of_a_kind_of_message_that_has_stopped_is_removed():
    frame = frame_of(rate=1.0)
    looks = frame.traffic
    for now, message in ((0.7, ask(2, 3, 2)), (0.9, beat(2, 3, 2))):
        (event,) = Stream().events(*sent(message))
        looks.apply(event, frame.view, now)
    looks.prune(1.0, 1.0)
    assert looks.rates.keys() == {"RequestVote", "heartbeat"}
    looks.prune(1.3, 1.0)
    assert looks.rates.keys() == {"heartbeat"}


def test_a_chip_moves_forward_in_small_steps():
    frame = frame_of(*sent(beat(1, 4, 1)))
    frames = (replace(frame, virtual=DELAY * step / 60) for step in range(61))
    places = [traffic_of(frame_state).chips[0].place for frame_state in frames]
    assert places[-1].y - places[0].y > 8
    for earlier, later in pairwise(places):
        assert earlier.step <= later.step
        assert abs(earlier.y - later.y) <= 1


def test_without_animation_a_chip_stands_still():
    frame = frame_of(*sent(beat(1, 4, 1)), animated=False)
    assert text_of(replace(frame, virtual=0.0)) == text_of(replace(frame, virtual=DELAY))
    assert "heartbeat" in text_of(frame)


def test_details_need_room():
    events = sent(append(1, 4, 3, 5, LOG[5:8]), vote(2, 5, 3, AlreadyVoted(3)))
    wide, narrow = (text_of(frame_of(*events, size=size)) for size in ((106, 21), (54, 13)))
    assert " AppendEntries 6–8 " in wide
    assert " × denied: voted S3 " in wide
    assert "AppendEntries " in narrow
    assert "6–8" not in narrow
    assert " × denied " in narrow


def test_a_crowd_on_one_wire_shares_a_chip():
    text = text_of(frame_of(*sent(*(append(1, 4, 3, n, LOG[n : n + 1]) for n in range(5)))))
    assert text.count("AppendEntries") == text.count("AppendEntries +4") == 1


def test_messages_that_are_too_fast_stand_still_and_are_counted_only_under_load():
    events = sent(append(1, 4, 3, 5, LOG[5:8]), beat(1, 4, 3), stored(4, 1, 3, 8))
    frame = frame_of(*events, MessageDelivered(1), rate=1.0, size=(106, 21))
    assert text_of(replace(frame, virtual=0.0)) == text_of(replace(frame, virtual=DELAY))
    assert " AppendEntries " in text_of(frame)
    assert "heartbeat" not in text_of(frame)
    frame.view.load = "load 100/s"
    assert "1 heartbeat" in text_of(frame)
    assert "1 ✓ ok" in text_of(frame)


@pytest.mark.parametrize(
    ("servers", "load", "has_rates"), [(5, "", False), (5, "load 9/s", True), (25, "", True)]
)
def test_rates_need_a_load_or_a_picture_without_wires(servers, load, has_rates):
    frame = frame_of(*sent(beat(1, 4, 3)), rate=1.0, servers=servers)
    frame.view.load = load
    frame.traffic.rates = {"heartbeat": 207, LOST: 104}
    assert ("/s" in text_of(frame)) == has_rates


def test_held_and_duplicated_messages_are_marked():
    events = (*sent(beat(1, 4, 1), ask(2, 5, 2)), MessageHeld(1), MessageDuplicated(2, 3, 0.02))
    text = text_of(frame_of(*events, size=(106, 21)))
    assert "■ held heartbeat" in text
    assert "RequestVote copy" in text


def test_the_subject_has_brackets_and_a_heavy_wire():
    subject = Subject(messages=frozenset({(None, 4)}))
    text = text_of(frame_of(*sent(beat(1, 4, 1), beat(1, 3, 1)), subject=subject))
    assert text.count("[▼ heartbeat]") == text.count(" ▼ heartbeat ") == 1
    assert "┃" in text


def test_a_lost_message_ends_at_the_dead_server_the_boundary_or_on_its_wire():
    message = sent(beat(1, 4, 1))
    frame = frame_of(*message, MessageDropped(1, DropReason.SERVER_DOWN))
    assert frame.seating.cards[4].grow((1, 1, 1, 1)).contains(*find(frame, "×"))
    partition = cut(*between((1, 2), (3, 4, 5)))
    frame = frame_of(*partition, *message, MessageDropped(1, DropReason.LINK_CUT))
    assert frame.seating.boundaries == (find(frame, "×")[1],)
    assert "× heartbeat lost" in text_of(frame_of(*message, MessageDropped(1, DropReason.LOSS)))
    lost_vote = *sent(vote(1, 4, 1, Granted())), MessageDropped(1, DropReason.LOSS)
    assert "× vote lost" in text_of(frame_of(*lost_vote))


def test_a_large_cluster_has_counts_instead_of_wires():
    events = sent(*(ask(1, dst, 2) for dst in range(2, 26)), vote(3, 2, 2, Granted()))
    text = text_of(frame_of(*cut((7, 9)), *events, servers=25))
    assert " ".join(text.split()) == "S7►S9 × cut in flight: 24 RequestVote 1 ✓ vote"


# --- Faults and the mouse --------------------------------------------------------------------


@pytest.mark.parametrize(
    ("rules", "label"),
    [
        ({}, "× cut"),
        ({"reset": True}, "× reset"),
        ({"stalled": True}, "■ stalled"),
        ({"held": True}, "■ held"),
        ({"loss": 0.5}, "50% loss"),
        ({"delay": 0.08}, "slow 80 ms"),
        ({"bandwidth": 2000.0}, "2 kB/s"),
        ({"kind": "RequestVote", "cut": True}, "RequestVote cut"),
    ],
)
def test_a_faulty_link_is_labelled_with_its_direction_and_can_be_clicked(rules, label):
    frame = frame_of(*cut((5, 2), **rules), size=(106, 21))
    assert f" {label} S5►S2 " in text_of(frame)
    assert link_at(frame, *find(frame, label)) == link_at(frame, *find(frame, "╌")) == (2, 5)
    mutual = text_of(frame_of(*cut((5, 2), (2, 5), **rules), size=(106, 21)))
    assert mutual.replace("╌", "").strip() == label


def test_a_boundary_stands_for_cuts_but_not_for_other_faults():
    links = between((1, 2), (3, 4, 5))
    assert not text_of(frame_of(*cut(*links))).strip()
    assert "■ stalled" in text_of(frame_of(*cut(*links, stalled=True)))


def test_a_rule_of_all_links_is_stated_once():
    text = text_of(frame_of(*cut(*permutations(FIVE[0], 2), loss=0.1)))
    assert text.strip() == "all links: 10% loss"


def test_a_click_finds_a_chip_or_a_wire_in_use():
    frame = frame_of(*sent(beat(1, 4, 1)))
    assert message_at(frame, *find(frame, "heartbeat")).message_id == 1
    wire = find(frame, "│")
    assert (message_at(frame, *wire), link_at(frame, *wire)) == (None, (1, 4))
    assert link_at(frame_of(), *wire) is None


# --- Any cluster at any size -----------------------------------------------------------------


def with_request_to(server, frame):
    client = frame.seating.clients[0]
    request = Wire(server, is_reply=False, is_lost=False)
    return replace(frame, clients=[ClientWires(client, [request])])


def test_a_message_whose_tip_is_under_a_clients_wire_has_its_head_before_that_wire():
    frame = with_request_to(3, frame_of(*sent(beat(1, 4, 2)), size=(50, 24), share=0.1))
    traffic = traffic_of(frame)
    (chip,) = traffic.chips
    assert chip.route.cells[-1] in traffic.client_cells
    *_, (x, y) = (cell for cell in chip.route.cells if cell not in traffic.client_cells)
    assert lines_of(frame)[y][x] == "▼"


@pytest.mark.parametrize(
    ("events", "subject"),
    [([MessageHeld(1)], NO_SUBJECT), ([], parse_subject("S1 -> S3"))],
    ids=["held", "subject"],
)
def test_a_clients_wire_spares_the_tip_of_a_watched_message(events, subject):
    frame = frame_of(*sent(beat(1, 3, 2)), *events, size=(50, 24), subject=subject)
    traffic = traffic_of(with_request_to(3, frame))
    (chip,) = traffic.chips
    assert traffic.client_cells
    assert chip.route.cells[-1] not in traffic.client_cells


@st.composite
def frames(draw, most_servers):
    count = draw(st.integers(1, 7) | st.integers(1, most_servers))
    servers = range(1, count + 1)
    sides = draw(st.sampled_from([1, 1, 2, 2, 3, 9]))
    side = draw(st.lists(st.integers(1, sides), min_size=count, max_size=count))
    events = cut(*((a, b) for a, b in permutations(servers, 2) if side[a - 1] != side[b - 1]))
    links = st.permutations(servers).map(lambda order: order[:2]) if count > 1 else st.nothing()
    rules = st.sampled_from([{}, {"loss": 0.3}, {"stalled": True}, {"delay": 0.5}])
    for link, rule in draw(st.lists(st.tuples(links, rules), max_size=3 * (count > 1))):
        events += cut(link, **rule)
    kinds = [ask, beat, lambda *m: append(*m, 5, LOG[5:8]), lambda *m: vote(*m, AlreadyVoted(1))]
    flights = st.tuples(links, st.sampled_from(kinds), st.floats(0.001, 0.5), st.integers(0, 11))
    for n, (link, kind, due, fate) in enumerate(draw(st.lists(flights, max_size=30 * (count > 1)))):
        fates = [MessageHeld(n), MessageDelivered(n), MessageDuplicated(n, 100 + n, due)]
        fates += [MessageDropped(n, reason) for reason in (DropReason.LOSS, DropReason.SERVER_DOWN)]
        events += [MessageSent(n, kind(*link, 2), due), *fates[fate : fate + 1]]
    return frame_of(
        *events,
        servers=count,
        size=draw(
            st.sampled_from(SIZES + LOW_SIZES) | st.tuples(st.integers(0, 170), st.integers(0, 50))
        ),
        rate=draw(st.sampled_from([0.0, 0.05, 1.0, float("inf")])),
        share=draw(st.floats(0, 5)),
        animated=draw(st.booleans()),
    )


def cells_of(region):
    return [(x, y) for y in region.line_range for x in region.column_range]


def check_nothing_is_covered(frame):
    seats, traffic = frame.seating, traffic_of(frame)
    places = [chip.place for chip in (*traffic.chips, *traffic.broken)]
    places = [place for place in places + [loss.mark for loss in traffic.losses] if place]
    labels = [Region(place.x, place.y, len(place.text), 1) for place in places]
    cells = [cell for region in (*seats.regions, *labels) for cell in cells_of(region)]
    assert len(cells) == len(set(cells))
    assert all(seats.size.contains(*cell) for cell in cells)
    lines = lines_of(frame)
    assert all(lines[place.y][place.x :].startswith(place.text) for place in places)
    kept_free = (region for region in seats.regions if region != seats.counts)
    assert all(lines[y][x] == " " for region in kept_free for x, y in cells_of(region))


def check_nothing_is_dropped(frame):
    seats, traffic = frame.seating, traffic_of(frame)
    drawn = [flight.message_id for chip in traffic.chips for flight in chip.stands_for]
    counted = [chip.flight.message_id for chip in traffic.counted]
    assert sorted(drawn + counted) == sorted(frame.view.flights)
    if seats.size.width >= 54 and seats.size.height >= 13:
        assert seats.cards.keys() == frame.view.servers.keys()
        lines = lines_of(frame)
        if frame.followable or not seats.has_wires:  # at speed, lit wires stand for the messages
            assert not counted or any(lines[y][x].isdigit() for x, y in cells_of(seats.counts))


def check_routes_depend_on_the_seats_alone(frame):
    used, fresh = wiring(frame.seating), Wiring(frame.seating)
    links = [*permutations(frame.seating.cards, 2)] if frame.seating.has_wires else []
    for link in reversed(links):
        used_route, fresh_route = used.route(*link), fresh.route(*link)
        assert (used_route and used_route.cells) == (fresh_route and fresh_route.cells)
        assert used_route or used.is_across(*link)


def check_directions_are_plain(frame):
    """Each chip has one arrow, which follows its route, and no arrowhead touches the chip."""
    seats = frame.seating
    if seats.has_wires and seats.clients[0]:
        frame = with_request_to(seats.groups[0][0], frame)
    canvas = Canvas(*seats.size, frame.palette.text)
    draw_wires(canvas, frame)
    draw_client_wires(canvas, frame)
    heads = {(x, y) for x, y in cells_of(seats.size.region) if canvas.read(y, x, x + 1) in ARROWS}
    for chip in (chip for chip in traffic_of(frame).chips if chip.place):
        (x, y, text, step), cells = chip.place, chip.route.cells
        box = Region(x, y, len(text), 1)
        assert not heads.intersection(cells_of(box.grow((1, 1, 1, 1))))
        assert cells[0] not in heads or len(cells) == 1
        ((dx, dy),) = (ARROWS[char] for char in text if char in ARROWS)
        ahead = [cell for cell in cells[step + 1 :] if not box.contains(*cell)]
        if ahead:
            assert cells[cells.index(ahead[0]) - 1] == (ahead[0][0] - dx, ahead[0][1] - dy)
        else:
            assert ARROWS[chip.route.head] == (dx, dy)


def check(frame):
    check_directions_are_plain(frame)
    check_nothing_is_covered(frame)
    check_nothing_is_dropped(frame)
    check_routes_depend_on_the_seats_alone(frame)


@pytest.mark.thorough
@settings(max_examples=15)
@given(frames(most_servers=15))
def test_any_picture_is_complete_and_legible(frame):
    check(frame)


@pytest.mark.slow
@settings(max_examples=sample.size(300, one_in=10))
@given(frames(most_servers=101))
def test_many_pictures_are_complete_and_legible(frame):
    check(frame)
