"""No key, value or printed line of a user changes a decision of the explorer."""

import json
from dataclasses import replace

import pytest
from hypothesis import assume, example, given, settings
from hypothesis import strategies as st

from raft.core.events import CommitAdvanced, EntriesAppended
from raft.core.messages import Entry, EntryKind
from raft.machine.batch import encode_batch
from raft.machine.kv import Put, encode_command
from raft.machine.sessions import Perform, encode_request
from raft.wire.frames import JsonMessage
from raftviz.explain.timeline import mark_of
from raftviz.model import events as ev
from raftviz.picture.cells.lanes import labels_for
from raftviz.picture.content.entries import entry_text
from raftviz.picture.content.faces import CardStatus, status_of
from raftviz.recording.legacy_exits import with_exit_statuses
from raftviz.viewer.feed import FeedFilter
from raftviz.viewer.moment import Moment
from tests.support.fake_lab import Stream, cluster

FRAGMENTS = (
    *("S1", "S2", "S3", " ", ", ", ": ", "=", "?", "x=1", "del ", "S1 → S2  ", "» "),
    *(" its", "(not a", " with the votes of ", "exit status 0", "killed (SIGKILL)"),
)
"""Pieces of the product's own sentences, which a decision by wording would look for."""
texts = st.lists(st.sampled_from(FRAGMENTS) | st.text(max_size=3), max_size=4).map("".join)


def running():
    """Return the events of a cluster that S1 leads, as this release reports them."""
    first, *others = cluster(3, leader=1)
    return replace(first, simulation=1), *others


def write(number, key, value):
    """Return a client's put, and the command that it proposes."""
    put = Put(key.encode(), value.encode())
    invoked = ev.OperationInvoked(number, ev.OperationKind.PUT, put.key, put.value, 0)
    return invoked, encode_request(Perform(1, number, number, encode_command(put)))


def note(number, dst, text):
    body = {"type": "append_entries", "msg_id": number, "entries": [text], "last": text}
    line = json.dumps({"src": "n1", "dest": f"n{dst}", "body": body})
    return ev.MessageSent(
        number, JsonMessage(src=1, dst=dst, term=1, kind=body["type"], line=line), 9.0
    )


def decisions(key, value, printed):
    """Play one run with these texts, and return all that the explorer decides about it."""
    (other, _), (put, command) = write(1, "x", "1"), write(2, key, value)
    single = Entry(term=1, kind=EntryKind.COMMAND, data=command)
    batch = Entry(term=1, kind=EntryKind.BATCH, data=encode_batch([command, command]))
    stream = Stream()
    events = stream.events(*running())
    for at, emitted in enumerate(
        (
            [other, put, *((server, EntriesAppended(1, (single,))) for server in (1, 2, 3))],
            [(server, EntriesAppended(2, (batch,))) for server in (1, 2)],
            [(1, CommitAdvanced(2)), ev.OperationReturned(2, ev.Outcome.OK, False, b"", "")],
            [note(1, 2, value), note(2, 3, value), (2, ev.Printed(printed))],
            [note(3, 2, value), ev.MessageDropped(3, ev.DropReason.LOSS)],
            [note(4, 2, value + "!"), ev.CommandGiven(f"get {key}", True, value)],
            [ev.ServerExited(3, 83, f"exit status 0: {printed}", True, 0)],
            [ev.ServerExited(2, 82, f"exit status 1: {printed}", False, 1)],
        ),
        1,
    ):
        events += stream.events(*emitted, at=at)
    moment = Moment.after(events)
    lines = {
        (verbose, server): [
            (line.event, line.weight, line.tone, line.sentence.actors, line.sentence.detail is None)
            for line in moment.history.lines(verbose=verbose, only=FeedFilter(server))
        ]
        for verbose in (False, True)
        for server in (None, 1, 2, 3)
    }
    return {
        "lines": lines,
        "causes": [(node.event, node.cause) for node in moment.causes.events],
        "marks": [mark_of(event) for event in events],
        "lanes": [labels_for(step)[-1:] for step in moment.causes.steps],
        "is hex": command.hex() in entry_text(single),
        "cards": [status_of(server) for server in moment.view.servers.values()],
        "caption": (moment.caption.event, moment.caption.line.weight),
    }


@pytest.mark.thorough
@settings(max_examples=40, deadline=None)
@given(texts, texts, texts)
@example("k", "a, x=1", "S1")
@example("(not a typo)", "1", "")
@example("x", "on its way", "exit status 0")
@example("S2", "why?", "S3")
def test_no_text_of_a_user_changes_a_decision(key, value, printed):
    assume((key, value) != ("x", "1"))  # that is the other client's write
    assert decisions(key, value, printed) == decisions("k", "v", "p")


def test_the_run_of_that_property_has_merges_and_causes():
    made, start = decisions("k", "v", "p"), len(running())
    actors = [line[3] for line in made["lines"][False, None]]
    assert {(1, 2, 3), (1, 2)} <= set(actors)
    assert (start + 3, start + 2) in made["causes"], "the put causes the leader's append"
    assert len({tuple(lines) for lines in made["lines"].values()}) == len(made["lines"])


@pytest.mark.parametrize(
    ("how", "status", "expected", "line", "card"),
    [
        ("exit status 0", 0, True, "stopped", CardStatus.STOPPED),
        ("exit status 0: bye", 0, True, "stopped", CardStatus.STOPPED),
        ("killed (SIGTERM)", -15, True, "stopped", CardStatus.STOPPED),
        ("exit status 143", 143, True, "stopped", CardStatus.STOPPED),
        ("killed (SIGKILL)", -9, True, "crashed", CardStatus.CRASHED),
        ("killed (SIGTERM)", -15, False, "exited unexpectedly", CardStatus.CRASHED),
        ("exit status 3", 3, False, "exited unexpectedly", CardStatus.CRASHED),
    ],
)
def test_a_server_that_was_asked_to_stop_has_not_crashed(how, status, expected, line, card):
    exited = ev.ServerExited(3, 83, how, expected, status)
    moment = Moment.after(Stream().events(*running(), exited))
    assert moment.history.notable[-1].text == f"S3 {line}: {how}"
    assert status_of(moment.view.servers[3]) is card
    assert labels_for(moment.causes.steps[-1])[0] == card.label


@pytest.mark.parametrize(("how", "has_stopped"), [("exit status 0", True), ("killed", False)])
def test_a_recording_without_exit_statuses_tells_a_stop_from_a_crash(how, has_stopped):
    events = Stream().events(*cluster(3), ev.ServerExited(3, 83, how, True))
    moment = Moment.after(list(with_exit_statuses(events)))
    assert moment.view.servers[3].process.has_stopped == has_stopped
