"""A sequence diagram draws only what was sent, with its fate, and counts all that it omits."""

import random
import re
from collections import Counter
from itertools import pairwise
from math import inf

import pytest

from raft.core import messages as msg
from raftviz.model import events as ev
from raftviz.model.link_rules import CLIENT
from raftviz.model.screen_parts import ScreenPart, marks_named
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.sequence.page import MAX_ROWS, Fallback, sequence_of
from raftviz.picture.figure.metrics import MAX_WIDTH, MIN_SCALE
from raftviz.picture.figure.pen import DrawnSign
from raftviz.picture.figure.sequence import SequenceMessage
from raftviz.slides.figures import HEIGHT_ABOVE_CAPTION, pictures_of
from raftviz.slides.sequences import sequence_description
from raftviz.viewer.copies import copy_of
from raftviz.viewer.screen import ScreenState
from tests.raftviz.lab.test_holds import run_of
from tests.raftviz.picture.figure.reading import flaws
from tests.raftviz.viewer.presenting import present

SETTLE = "step until settled && size(messages) == 0"
ELECT = "begin servers 3", "freeze", "timeout 1", SETTLE
PAGE_BREAK = "status"


def pages(commands, seed=1, marks="", hidden=()):
    """Yield the diagram of each page after the first, with the run's events up to its end."""
    events = run_of(seed, (*commands, PAGE_BREAK))
    ends = [
        at
        for at, event in enumerate(events)
        if isinstance(event.what, ev.CommandBegun) and event.what.text == PAGE_BREAK
    ]
    state = ScreenState()
    state.fold(events[: ends[0]], 0.0)
    present(state, hidden=frozenset(hidden))
    for start, end in pairwise(ends):
        before, news = copy_of(state.view), events[start:end]
        state.fold(news, 0.0)
        focus = Focus(state, marks_named(marks.split()), news)
        yield sequence_of(focus, before, news), events[:end], news[0].sequence


def diagram(*commands, scene=ELECT, **page):
    ((drawn, *_),) = pages((*scene, PAGE_BREAK, *commands), **page)
    return drawn


def said(*commands, **page):
    return sequence_description(diagram(*commands, **page)).splitlines()


def test_a_write_is_a_request_a_broadcast_the_replies_a_commit_and_an_answer():
    assert said("put x 1", "advance 20ms") == [
        "client.",
        "S1: leader, term 1.",
        "S2: follower, term 1.",
        "S3: follower, term 1.",
        "From client to S1: put x=1.",
        "From S1 to S2, S3: AppendEntries 2 x=1.",
        "From S2 to S1: ok up to 2.",
        "S1: commits 2.",
        "From S1 to client: OK.",
        "From S3 to S1: ok up to 2.",
    ]


def test_only_a_read_without_a_lease_has_heartbeats():
    scene = "begin servers 3 check-quorum", *ELECT[1:]
    assert said("get x", "advance 20ms", "get x lease", scene=scene)[4:] == [
        "From client to S1: get x.",
        "From S1 to S2, S3: heartbeat.",
        "From S2 to S1: ok.",
        "From S1 to client: not found.",
        "From S3 to S1: ok.",
        "From client to S1: get x lease.",
        "From S1 to client: not found, by lease.",
    ]


def test_a_message_that_its_sender_has_outlived_says_so():
    lines = said("delay 2 -> 3 35ms", "timeout 2", "advance 36ms")
    assert lines.index("S2: leader, term 2.") < lines.index(
        "From S2 to S3: RequestVote, sent earlier."
    )


def test_a_message_in_flight_stands_with_the_rest_of_its_broadcast():
    assert said("delay 2 -> 3 35ms", "timeout 2", "advance 21ms")[3:9] == [
        "S2: candidate, term 2.",
        "From S2 to S1: RequestVote.",
        "From S2 to S3: RequestVote, in flight.",
        "S1: follower, term 2.",
        "From S1 to S2: vote.",
        "S2: leader, term 2.",
    ]


def test_no_arrow_runs_through_the_cross_of_a_lost_message():
    assert said("cut 1 -> 2", "put x 1", "advance 15ms")[5:7] == [
        "From S1 to S2: AppendEntries 2 x=1, lost.",
        "From S1 to S3: AppendEntries 2 x=1.",
    ]


def test_a_lost_message_does_not_change_its_receivers_lifeline():
    scene = "begin servers 5", *ELECT[1:], "kill 1", "cut 2 5", "cut 3 4"
    rows = diagram("timeout 2 3", "thaw", "wait 15ms", scene=scene).rows
    (cause,) = (row.exchange for row in rows if 4 in row.states)
    assert SequenceMessage(2, 4) in cause.messages


def test_a_denial_has_no_cross():
    drawn = diagram("timeout 2 3", "advance 21ms")
    (picture,) = pictures_of([drawn], "light", HEIGHT_ABOVE_CAPTION)
    assert "denied" in picture.drawing.svg
    assert DrawnSign.CROSS.value not in picture.drawing.svg


def test_a_restart_is_called_a_restart_whatever_the_servers_standing():
    scene = *ELECT, "kill 3", "members 1 2", "advance 100ms"
    lines = said("restart 3", "timeout 3", "advance 5ms", scene=scene)
    assert lines[3:5] == ["S3: restarted, term 1.", "S3: candidate, term 2."]


def test_a_learner_and_a_removed_server_have_the_words_of_their_cards():
    scene = *ELECT, "add 4 as learner", SETTLE, "members 1 2", "advance 100ms"
    lines = said("timeout 3", "advance 20ms", scene=(*scene, "put x 1"))
    assert "S3: removed, term 1." in lines
    lines = said("put x 1", "advance 20ms", scene=(*ELECT, "add 4 as learner", SETTLE))
    assert "S4: learner, term 1." in lines


def test_a_new_server_has_no_role_until_it_is_a_learner():
    lines = said("add 4 as learner", "advance 40ms")
    assert [line for line in lines if line.startswith("S4")] == ["S4.", "S4: learner, term 0."]


def test_a_stale_answer_has_the_same_label_after_its_server_has_caught_up():
    scene = *ELECT, "put x 1", SETTLE, "cut 1 -> 3", "put x 2", "advance 20ms"
    lines = said("get x stale via 3", "heal all", "advance 100ms", scene=scene)
    assert "From S3 to client: x=1, not latest." in lines


def test_a_long_page_starts_at_a_later_command_and_counts_the_earlier_messages():
    writes = [line for value in "123" for line in (f"put x {value}", "advance 20ms")]
    lines = said(*writes)
    assert lines[4] == "From client to S1: put x=3."
    assert lines[-1].startswith("Not shown: 14 earlier messages")


def test_hidden_parts_leave_no_word():
    hidden = ScreenPart.ROLES, ScreenPart.TERMS, ScreenPart.LOGS, ScreenPart.RPCS
    lines = said("put x 1", "advance 20ms", "timeout 2", "advance 20ms", hidden=hidden)
    assert "From S1 to S2, S3: copy x=1." in lines
    assert not re.search("term|leader|candidate|commit|Append|Request", "\n".join(lines))


@pytest.mark.parametrize(
    ("commands", "page", "fallback"),
    [
        (["put x 1"], {"hidden": [ScreenPart.REASONS]}, Fallback.HIDDEN),
        (["put x 1"], {"hidden": [ScreenPart.FAULTS]}, Fallback.HIDDEN),
        (["kill 2", "advance 100ms"], {}, Fallback.NO_MESSAGES),
        (["cut all all", "advance 1s"], {}, Fallback.TOO_LONG),
        (["timeout 1"], {"scene": ["begin servers 9", "freeze"]}, Fallback.TOO_WIDE),
    ],
)
def test_a_page_without_a_diagram_has_a_reason(commands, page, fallback):
    assert diagram(*commands, **page) is fallback


ACTIONS = (
    "fire {a}",
    "fire {a}; fire {b}",
    "put x {a} via {a}",
    "put y {b} via {b}",
    "get x via {a}",
    "cut {a} -> {b}",
    "cut {a} -> client",
    "delay {a} -> {b} 25ms",
    "delay client {a} 7ms",
    "loss {a} all 50%",
    "duplicate {a} -> {b} 50%",
    "kill {a}; advance 5ms; restart {a}",
    "heal all",
)
KINDS = {
    msg.RequestVote: "RequestVote",
    msg.RequestVoteReply: "vote|denied",
    msg.AppendEntries: "AppendEntries|heartbeat",
    msg.AppendEntriesReply: "ok|rejected",
    msg.ReadIndex: "ReadIndex",
    msg.ReadIndexReply: "readIndex",
}
LEGS = {
    ev.AttemptStage.SENT: (True, "delivered"),
    ev.AttemptStage.REQUEST_LOST: (True, "lost"),
    ev.AttemptStage.UNREACHABLE: (True, "lost"),
    ev.AttemptStage.ANSWER_LOST: (False, "lost"),
    ev.AttemptStage.REFUSAL_LOST: (False, "lost"),
    ev.AttemptStage.ANSWERED: (False, "delivered"),
    ev.AttemptStage.REDIRECTED: (False, "delivered"),
    ev.AttemptStage.REFUSED: (False, "delivered"),
}
"""Whether a stage concerns a client's request or else the reply, and what it says of its fate."""


def story(seed):
    rng = random.Random(seed)
    servers = rng.choice((3, 4, 5))
    yield from (f"begin servers {servers}", *ELECT[1:])
    for _ in range(10):
        yield PAGE_BREAK
        for action in rng.choices(ACTIONS, k=2):
            a, b = rng.sample(range(1, servers + 1), 2)
            yield from action.format(a=a, b=b).split("; ")
            yield f"advance {rng.choice((4, 12, 30))}ms"


def kind_of_message(message):
    """Return an RPC, and for a reply whether it is a success."""
    outcome = getattr(message, "outcome", None)
    is_refusal = outcome is not None and not isinstance(outcome, msg.Granted | msg.Appended)
    return type(message), is_refusal


def kind_of_label(text):
    (kind,) = (kind for kind, words in KINDS.items() if re.match(words, text))
    return kind, text.startswith(("denied", "rejected"))


def messages_of_run(events, first):
    """Count the messages that had not ended before the event ``first``, from the events alone."""
    messages, keys = {}, {}  # what each message is, its fate, and the event of that fate
    for event in events:
        match what := event.what:
            case ev.LabStarted():
                messages.clear()
            case ev.MessageSent(number, sent):
                keys[number] = [number]
                kind = sent.src, sent.dst, sent.term, kind_of_message(sent)
                messages[number] = kind, "in flight", inf
            case ev.MessageDuplicated(number, copy):
                keys[copy] = [copy]
                messages[copy] = messages[number]
            case ev.RequestSent(number, src, dst):
                keys[number] = [(each.operation_id, each.number, src) for each in what.attempts]
                messages |= dict.fromkeys(keys[number], ((src, dst, None, None), "in flight", inf))
            case ev.MessageDelivered(number) | ev.MessageDropped(number):
                fate = "lost" if isinstance(what, ev.MessageDropped) else "delivered"
                for key in messages.keys() & keys.get(number, ()):
                    messages[key] = messages[key][0], fate, event.sequence
            case ev.AttemptChanged(operation, number, server, stage) if stage in LEGS:
                is_request, fate = LEGS[stage]
                src, dst = (CLIENT, server) if is_request else (server, CLIENT)
                messages[operation, number, src] = (src, dst, None, None), fate, event.sequence
    return Counter((*kind, fate) for kind, fate, end in messages.values() if end >= first)


def messages_of_figure(figure):
    drawn = Counter()
    for exchange in filter(None, (row.exchange for row in figure.rows)):
        kind = exchange.colour and kind_of_label(exchange.label.text)
        for src, dst, is_lost in exchange.messages:
            fate = "lost" if is_lost else "in flight" if exchange.is_in_flight else "delivered"
            drawn[max(src, CLIENT), max(dst, CLIENT), exchange.colour, kind, fate] += 1
    return drawn


@pytest.mark.parametrize("seed", range(6))
def test_a_figure_draws_only_messages_of_its_run_and_counts_the_others(seed):
    marks = "heartbeats checks" if seed % 3 == 0 else ""
    figures = [
        page for page in pages(story(seed), seed, marks) if not isinstance(page[0], Fallback)
    ]
    assert len(figures) >= 2
    for figure, events, first in figures:
        sent, drawn = messages_of_run(events, first), messages_of_figure(figure)
        assert drawn <= sent
        omitted = sum(map(int, re.findall(r"\d+", figure.footnote)))
        assert omitted == sent.total() - drawn.total()
        assert len(figure.rows) <= MAX_ROWS
        (picture,) = pictures_of([figure], "light", HEIGHT_ABOVE_CAPTION)
        assert picture.drawing.width * MIN_SCALE <= MAX_WIDTH
        assert flaws(picture.drawing.svg) == []
