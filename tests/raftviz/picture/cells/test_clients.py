"""The client boxes show each request on the side of the server that has it."""

import pytest

from raft.core.events import Role
from raftviz.commands.clients import OPERATION_SECONDS
from raftviz.model import events as ev
from raftviz.model.groups import groups_of
from raftviz.picture.cells.clients import Wire, clients_of, wires_of
from raftviz.picture.cells.seats import seating
from raftviz.viewer.lab import LabStatus
from raftviz.viewer.partition import LastPartition
from tests.raftviz.picture.clusters import cluster, emit, kill, picture, split

PUT, GET = ev.OperationKind.PUT, ev.OperationKind.GET


def ask(view, value=b"1", server=0, kind=PUT):
    number = len(view.operations) + 1
    emit(view, ev.OperationInvoked(number, kind, b"x", value, server))
    return number


def answer(view, number, outcome=ev.Outcome.OK, value=b""):
    asked = view.operation(number)
    server = (asked.asked or view.leader) if outcome is ev.Outcome.OK else asked.server
    emit(view, ev.OperationReturned(number, outcome, bool(value), value, "", server=server or 0))


def wires(view, virtual=0.0):
    clients = clients_of(view, seating(groups_of(view), 77, 25), LastPartition().division(view))
    return [next(iter(wires_of(client, view, virtual)), None) for client in clients]


@pytest.mark.parametrize(
    ("kind", "outcome", "value", "text"),
    [
        (PUT, ev.Outcome.OK, b"", "✓ OK"),
        (PUT, ev.Outcome.FAILED, b"", "× failed"),
        (PUT, ev.Outcome.UNKNOWN, b"", "unknown"),
        (GET, ev.Outcome.OK, b"old", "✓ x=old"),
        (GET, ev.Outcome.OK, b"", "✓ not found"),
    ],
)
def test_a_request_waits_and_then_shows_its_result(kind, outcome, value, text):
    view = cluster()
    assert "idle" in picture(view)
    number = ask(view, kind=kind)
    assert "waiting…" in picture(view)
    answer(view, number, outcome, value)
    assert text in picture(view)
    assert "waiting…" not in picture(view)


def test_an_idle_client_offers_the_write_key_only_where_commands_are_possible():
    assert "w writes" in picture(cluster())
    assert "w writes" not in picture(cluster(), lab=LabStatus(watching=True))
    assert "w writes" not in picture(cluster(), lab=LabStatus(recorded=True))


def test_many_sides_in_a_small_panel_still_name_the_majority():
    view = cluster(9)
    split(view, (1, 2, 3, 4, 5), (6,), (7,), (8,), (9,))
    assert "majority 5 of 9: S1 S2 S3 S4 S5" in picture(view, 54, 13)


def test_a_write_stays_with_the_deposed_leader_that_took_it():
    view = cluster()
    split(view, (1, 2), (3, 4, 5))
    ask(view, b"2")
    view.servers[4].role, view.servers[4].term = Role.LEADER, 2
    answer(view, ask(view, b"3"))
    above, below = picture(view).split("partition")
    assert all(text in below for text in ("client A", "x=2", "waiting…"))
    assert all(text in above for text in ("client B", "x=3", "✓ OK"))
    assert wires(view) == [Wire(1, False, False), Wire(4, True, False)]
    assert wires(view, virtual=1.0) == [Wire(1, False, False), None]


def test_an_answer_from_before_the_partition_is_not_credited_to_the_minority():
    view = cluster()
    answer(view, ask(view))
    split(view, (1, 2), (3, 4, 5))
    assert "OK" not in picture(view)


def test_a_request_to_a_dead_server_is_lost():
    view = cluster()
    kill(view.servers[2])
    ask(view, server=2)
    assert wires(view) == [Wire(2, False, True)]


@pytest.mark.parametrize("kind", [PUT, GET])
def test_a_request_without_attempts_is_not_presumed_to_go_to_a_dead_leaders_successor(kind):
    view = cluster()
    ask(view, kind=kind)
    kill(view.servers[1])
    view.servers[2].role, view.servers[2].term = Role.LEADER, 2
    assert wires(view) == [None]


@pytest.mark.parametrize("outcome", [ev.Outcome.UNKNOWN, ev.Outcome.FAILED])
def test_a_timeout_on_a_healthy_link_is_drawn_as_neither_a_loss_nor_a_reply(outcome):
    view = cluster()
    number = ask(view)
    view.time += OPERATION_SECONDS
    answer(view, number, outcome)
    assert wires(view, view.time) == [None]


def test_a_followers_refusal_is_drawn_as_a_reply():
    view = cluster()
    answer(view, ask(view, server=2), ev.Outcome.FAILED)
    assert wires(view) == [Wire(2, is_reply=True, is_lost=False)]


def test_an_answer_from_a_lessons_set_up_has_no_wire():
    view = cluster()
    answer(view, ask(view))
    assert "◄" in picture(view)
    assert "◄" not in picture(view, set_up_end=view.sequence)


@pytest.mark.parametrize("size", [(54, 20), (88, 6)])
def test_a_request_that_ends_after_a_later_one_is_shown_with_its_reply(size):
    view = cluster()
    slow = ask(view, b"1", server=2)
    answer(view, ask(view, b"2"))
    view.time += 0.1
    answer(view, slow)
    assert "x=1" in picture(view, *size)
    (client,) = clients_of(view, seating(groups_of(view), 77, 25), LastPartition().division(view))
    assert Wire(2, is_reply=True, is_lost=False) in wires_of(client, view, view.time)


def test_a_restarted_server_does_not_repeat_its_reply():
    view = cluster()
    answer(view, ask(view))
    kill(view.servers[1])
    emit(view, ev.ServerSpawned(1, 2, "", 0))
    assert wires(view) == [None]


@pytest.mark.parametrize("size", [(50, 24), (106, 21), (106, 17)])
@pytest.mark.parametrize("groups", [((1, 2, 5), (3, 4)), ((1,), (2, 3, 4, 5))])
def test_the_lower_sides_client_has_a_box_in_a_tall_or_a_wide_panel(groups, size):
    view = cluster()
    split(view, *groups)
    ask(view, server=4)
    assert "─ client " in picture(view, *size)


def test_under_load_the_last_requests_are_listed_and_the_rest_counted():
    view = cluster()
    view.load = "load 100/s"
    for value in range(8):
        ask(view, b"%d" % value)
    text = picture(view, 106, 21)
    assert all(part in text for part in ("clients", "x=5", "x=6", "x=7", "+5 waiting"))


def test_a_request_gives_up_its_verb_to_say_that_it_waits():
    view = cluster()
    split(view, (1,), (2, 3, 4, 5))
    ask(view, b"older", server=1)
    assert "x=older waiting…" in picture(view, 54, 13)


@pytest.mark.parametrize("outcomes", [("FAILED", "OK"), ("OK", "FAILED"), ("UNKNOWN", "OK")])
def test_the_writes_to_two_leaders_stay_until_the_next_request(outcomes):
    view = cluster()
    for server, outcome in enumerate(outcomes, start=1):
        answer(view, ask(view, b"%d" % server, server), ev.Outcome[outcome])
    assert all(outcome.lower() in picture(view, 54, 20).lower() for outcome in outcomes)
    ask(view, b"3")
    assert "x=2" not in picture(view, 54, 20)


@pytest.mark.parametrize(
    ("second_write", "read", "is_marked"),
    [
        (ev.Outcome.OK, b"1", True),
        (ev.Outcome.OK, b"", True),
        (ev.Outcome.OK, b"2", False),
        (ev.Outcome.FAILED, b"1", False),
        (ev.Outcome.UNKNOWN, b"1", False),
        (ev.Outcome.UNKNOWN, b"2", False),
    ],
)
def test_a_read_that_lacks_an_acknowledged_write_is_marked(second_write, read, is_marked):
    view = cluster()
    answer(view, ask(view, b"1"))
    answer(view, ask(view, b"2"), second_write)
    answer(view, ask(view, kind=GET), value=read)
    mark = f"x={read.decode()}!" if read else "not found!"
    assert (mark in picture(view, 54, 20)) == is_marked
