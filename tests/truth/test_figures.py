"""Compares state figures with the events of seeded random stories."""

import asyncio
import random
from collections import Counter

from raft.core import messages as msg
from raft.core.events import VoteReceived
from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.model import events as ev
from raftviz.model.screen_parts import marks_named
from raftviz.picture.describer.cluster import diagram_of
from raftviz.picture.describer.focus import Focus
from raftviz.picture.figure.diagram import ArrowHeads
from raftviz.viewer.screen import ScreenState

SEEDS = range(4)
MOVES_PER_STORY = 14
MOVES = (
    "timeout {a}",
    "timeout {a} {b}",
    "cut {a} -> {b}",
    "cut {a} -> {b}; timeout {b}",
    "hold {a} -> {b}",
    "delay {a} -> {b} 40ms; timeout {b}",
    "duplicate all 30%",
    "loss all 20%",
    "heal",
    "heal",
)
MARKS = "votes", "messages heartbeats", "logs in-flight replies"


def story(rng):
    yield "freeze"
    for _ in range(MOVES_PER_STORY):
        a, b = rng.sample(range(1, 6), 2)
        yield from rng.choice(MOVES).format(a=a, b=b).split("; ")
        for _ in range(3):
            yield f"advance {rng.choice((4, 9, 12, 30))}ms"


async def play(lab, commands):
    """Return the events of commands, of which the lab may refuse some."""
    events = []
    for command in commands:
        answer = await lab.command(command)
        while not events or events[-1].sequence < answer.sequence:
            events += await lab.next_events()
    return events


class Network:
    """Every message of a run with its fate, taken from the events alone."""

    def __init__(self):
        self.in_flight, self.held = {}, set()
        self.delivered, self.dropped = [], []
        self.counted_votes = set()

    def apply(self, event):
        match event.what:
            case ev.MessageSent(number, message):
                self.in_flight[number] = message
            case ev.MessageDuplicated(number, copy):
                self.in_flight[copy] = self.in_flight[number]
            case ev.MessageHeld(number):
                self.held.add(number)
            case ev.MessageDelivered(number):
                self.delivered.append(self.in_flight.pop(number))
            case ev.MessageDropped(number):
                self.dropped.append(self.in_flight.pop(number))
            case VoteReceived(term, voter, msg.Granted()):
                self.counted_votes.add((term, voter))


def first_word_of(message):
    match message:
        case msg.RequestVote():
            return "RequestVote"
        case msg.AppendEntries():
            return "AppendEntries" if message.entries else "heartbeat"
        case msg.RequestVoteReply():
            return "vote" if isinstance(message.outcome, msg.Granted) else "denied"
        case msg.AppendEntriesReply():
            return "ok" if isinstance(message.outcome, msg.Appended) else "rejected"


def key_of(message):
    return message.src, message.dst, message.term, first_word_of(message)


def check_arrows(diagram, network):
    """Yield the kind of each arrow that is true."""
    undrawn = Counter(map(key_of, network.in_flight.values()))
    held = {key_of(network.in_flight[each]) for each in network.held & network.in_flight.keys()}
    messages = [arrow for arrow in diagram.arrows if not arrow.is_faulty_link]
    for arrow in messages:
        ends = arrow.hub, arrow.peer
        src, dst = ends if arrow.heads is ArrowHeads.TO_PEER else reversed(ends)
        word = arrow.label.text.split()[0].rstrip(":,")
        key = src, dst, arrow.colour, word
        assert key in held or "delayed" not in arrow.label.text
        if word == "heartbeat" and not undrawn[key]:  # it stands for its reply
            assert key in map(key_of, network.delivered)
            key = dst, src, arrow.colour, "ok"
        assert undrawn[key] > 0, arrow
        undrawn[key] -= 1
        yield word
    if messages or diagram.omitted_messages:
        assert diagram.omitted_messages == undrawn.total()
        yield "omitted" if diagram.omitted_messages else "complete"


def check_votes(diagram, network, term):
    """Yield each fate that a voter's note states."""
    for voter, server in diagram.servers.items():
        for note in server.notes:
            words, _, fate = note.text.removesuffix(")").partition(" (")
            if not (words.startswith("voted for S") and fate):
                continue
            vote = voter, int(words.removeprefix("voted for S")), term, "vote"
            is_delivered = vote in map(key_of, network.delivered)
            is_in_flight = vote in map(key_of, network.in_flight.values())
            is_dropped = vote in map(key_of, network.dropped)
            truth = {
                "late": is_delivered and (term, voter) not in network.counted_votes,
                "in flight": is_in_flight and not is_delivered,
                "reply lost": is_dropped and not (is_delivered or is_in_flight),
            }
            assert truth[fate], (voter, note)
            yield fate


def check_story(seed):
    options = LabOptions(seed=seed, in_process=True)
    events = asyncio.run(run_batch(options, lambda lab: play(lab, story(random.Random(seed)))))
    state, network, folded = ScreenState(), Network(), 0
    for count, event in enumerate(events, 1):
        network.apply(event)
        if isinstance(event.what, ev.CommandGiven):
            state.fold(events[folded:count], event.monotonic_time)
            folded = count
            for marks in MARKS:
                diagram = diagram_of(Focus(state, marks_named(marks.split()), events[:count]))
                yield from check_arrows(diagram, network)
                yield from check_votes(diagram, network, state.view.term)


def test_a_figure_draws_only_what_was_sent_with_its_fate_and_counts_the_rest():
    checked = {kind for seed in SEEDS for kind in check_story(seed)}
    assert checked >= {"RequestVote", "vote", "denied", "AppendEntries", "heartbeat", "ok"}
    assert checked >= {"late", "in flight", "reply lost", "omitted", "complete"}
