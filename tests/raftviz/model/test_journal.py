"""The journal pairs replies with requests, keeps to its limit, and says when it has forgotten."""

import json

import pytest

from raft.core.messages import Appended, AppendEntries, AppendEntriesReply, Mismatch
from raft.wire.frames import JsonMessage
from raftviz.diagnosis.deliveries import matched_steps
from raftviz.diagnosis.programs.inboxes import KEPT_ARRIVALS, Inboxes
from raftviz.diagnosis.rpcs.history import RpcHistory
from raftviz.model import events as ev
from raftviz.model.journal import Flight, Journal
from raftviz.model.view import ClusterView
from tests.support.fake_lab import Stream


def view_after(*emitted, kept=100):
    view = ClusterView(journal=Journal(built_in=kept))
    for event in Stream().events(*emitted):
        view.apply(event)
    return view


def delivered(number, message):
    return ev.MessageSent(number, message, 0.0), ev.MessageDelivered(number)


def json_message(src, dst, kind, term=1, **fields):
    return JsonMessage(src, dst, term, kind, json.dumps({"body": {"type": kind, **fields}}))


def heartbeat(prev_log_index):
    return AppendEntries(1, 2, 1, prev_log_index, 1, (), 0)


def pairs_in(view):
    return {
        reply.flight.message_id: request.flight.message_id
        for reply, request in view.journal.requests_by_reply().items()
    }


def append(number):
    return json_message(1, 2, "append_entries", msg_id=number)


def append_ok(**fields):
    return json_message(2, 1, "append_entries_ok", **fields)


@pytest.mark.parametrize(
    ("requests", "reply", "answered"),
    [
        ([heartbeat(4), heartbeat(5)], AppendEntriesReply(2, 1, 1, Appended(4)), 1),
        ([heartbeat(4), heartbeat(5)], AppendEntriesReply(2, 1, 1, Mismatch(5, 1, 1)), 2),
        ([append(7), append(8)], append_ok(in_reply_to=7), 1),
        ([append(7)], append_ok(), 1),
        ([append(7), append(8)], append_ok(), None),
        ([json_message(1, 2, "request_vote")], append_ok(), None),
    ],
    ids=["success", "mismatch", "named", "only request", "ambiguous", "other RPC"],
)
def test_a_reply_and_its_copy_have_the_request_that_they_answer(requests, reply, answered):
    arrivals = [what for number, sent in enumerate(requests, 1) for what in delivered(number, sent)]
    view = view_after(*arrivals, ev.MessageSent(10, reply, 0.0), ev.MessageDuplicated(10, 11, 0.0))
    assert pairs_in(view) == ({10: answered, 11: answered} if answered else {})


def test_a_lost_request_has_no_reply():
    lost = ev.MessageSent(1, append(7), 0.0), ev.MessageDropped(1, ev.DropReason.LOSS)
    assert pairs_in(view_after(*lost, *delivered(2, append_ok(in_reply_to=7)))) == {}


@pytest.mark.parametrize(("kept", "covered"), [(3, [1, 2, 3, 4, 5]), (2, [4, 5])])
def test_a_term_is_covered_only_if_the_journal_begins_before_it(kept, covered):
    terms = range(1, 6)
    emitted = [what for term in terms for what in delivered(term, json_message(1, 2, "ping", term))]
    view = view_after(*emitted, kept=kept)
    assert len(view.journal.ended) <= len(view.journal.messages) <= 2 * kept
    history = RpcHistory(Stream().event(ev.Warned("")), view, mishaps=())
    assert [term for term in terms if history.covers(term)] == covered


def test_an_arrival_is_known_although_its_sending_is_forgotten():
    held = json_message(1, 2, "ping", term=9)
    others = [what for number in range(2, 9) for what in delivered(number, append(number))]
    view = view_after(ev.MessageSent(1, held, 0.0), *others, ev.MessageDelivered(1), kept=2)
    assert matched_steps(view.journal)[-1].message == held


def test_an_inbox_outlasts_the_traffic_of_other_servers():
    inboxes = Inboxes()
    arrival = Stream().event(ev.MessageDelivered(1))
    for receiver in (3, *[2] * (KEPT_ARRIVALS + 1)):
        flight = Flight(1, json_message(1, receiver, "ping"), 0.0, 0.0)
        inboxes.add_arrival(arrival, flight, ClusterView())
    assert (len(inboxes.of(3)), inboxes.is_whole(3)) == (1, True)
    assert (len(inboxes.of(2)), inboxes.is_whole(2)) == (KEPT_ARRIVALS, False)
