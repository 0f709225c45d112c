"""An undo or a fork shows the screen of that moment, in every panel."""

import gc
from enum import Enum
from random import Random

import pytest

from raftviz.model.events import Event, MessageDelivered
from raftviz.model.journal import Flight, Journal, Transmission
from raftviz.model.presentation import MarkKind
from raftviz.viewer.chapter import RUN_UP
from raftviz.viewer.copies import copy_of, is_immutable
from raftviz.viewer.moment import Moment
from raftviz.viewer.saved import INTERVAL
from tests.raftviz.tui.undoing import assert_same, random_reconfiguration, screen_of
from tests.support import sample

OF_THE_STATE = "cluster", "logs", "server", "votes", "caption", "header", "status", "keys"
OF_THE_HISTORY = "feed end", "diagram", "why"
"""The panels that a rewind fills only from its run-up."""
PAUSES_MS = 5, 15, 50, 300, 700


@pytest.fixture
def screen():
    """The screen of three servers, which have just elected a leader."""
    with screen_of(1, servers=3) as opened:
        opened.give("timeout 1")
        opened.give("advance 100ms")
        assert opened.state.view.leader
        yield opened


def random_request(random):
    server, number = random.randint(1, 5), random.randint(1, 9)
    return random.choice(
        [
            f"put x {number}",
            f"put y {number} once",
            f"put z {number} @{server}",
            "get x",
            f"get x stale @{server}",
        ]
    )


def random_fault(random):
    server = random.randint(1, 5)
    return random.choice(
        [
            "isolate leader",
            "kill leader",
            f"kill {server}",
            "restart all",
            "heal",
            f"pause {server}",
            f"cut client {server}",
            f"isolate {server}",
            "partition 1 2",
            f"delay client {server} 30ms",
            "load 30/s",
        ]
    )


def random_story(random, rounds, *, reconfigures=False):
    for _ in range(rounds):
        if reconfigures:
            yield random_reconfiguration(random)
        yield random.choice([random_request, random_fault])(random)
        yield f"advance {random.choice(PAUSES_MS)}ms"


def make_change(screen, random):
    """Give a command that an undo takes back, and perhaps let time pass."""
    server = random.choice(sorted(screen.state.view.servers))
    change = random.choice(["put w 1", f"delay {server} {random.randint(60, 90)}ms"])
    assert screen.give(change).ok
    if random.random() < 0.5:
        screen.give(f"advance {random.choice(PAUSES_MS)}ms")
    return change


def check_random_run(seed, *, reconfigures=False):
    random = Random(seed)
    with screen_of(seed) as screen:
        for command in ("advance 600ms", *random_story(random, random.randint(1, 3))):
            screen.give(command)
        early, early_event = screen.panels(), screen.state.view.sequence
        is_within_run_up = early_event <= RUN_UP
        for command in random_story(random, random.randint(2, 4), reconfigures=reconfigures):
            screen.give(command)

        undone = []
        for _ in range(2):
            before = screen.panels()
            undone.append((before, make_change(screen, random)))
        for before, change in reversed(undone):
            assert screen.give("undo").text.startswith(f"undid {change.split()[0]}")
            assert_same(before, screen.panels())

        early_event = screen.state.live.current_number(early_event)
        rewound = screen.panels_of_rewind(early_event)
        assert screen.give(f"fork event {early_event}").ok
        forked = screen.panels()
        assert_same(early, forked)
        assert_same(rewound, forked, OF_THE_STATE)
        if is_within_run_up:
            assert_same(rewound, forked, OF_THE_HISTORY)


@pytest.mark.parametrize("seed", [1, pytest.param(5, marks=pytest.mark.thorough), 7])
def test_undo_and_fork_show_the_screen_of_that_moment(seed):
    check_random_run(seed)


@pytest.mark.slow
def test_many_undos_and_forks_show_the_screen_of_that_moment():
    for seed in sample.seeds(range(1, 201)):
        print("seed", seed)
        check_random_run(seed)


@pytest.mark.slow
def test_undos_and_forks_show_the_screen_of_that_moment_while_the_configuration_changes():
    for seed in sample.seeds(range(2001, 2051)):
        print("seed", seed)
        check_random_run(seed, reconfigures=True)


@pytest.mark.thorough
def test_undo_and_fork_of_a_long_run_show_its_whole_history():
    with screen_of(2) as screen:
        for command in "advance 600ms", "put x 1", "kill leader", "advance 1s", "restart all":
            screen.give(command)
        while screen.state.view.sequence < 3 * INTERVAL:
            screen.give("advance 5s")
        middle, middle_event = screen.panels(), screen.state.view.sequence
        screen.give("advance 1s")
        before = screen.panels()
        screen.give("isolate leader")
        screen.give("advance 500ms")
        checkpoints = screen.explorer.travel.lab._switchover.checkpoints
        screen.wait_for(checkpoints.caught_up.wait())
        assert checkpoints._all  # the undo borrows its history

        assert screen.give("undo").ok
        assert_same(before, screen.panels())
        assert screen.give(f"fork event {screen.state.live.current_number(middle_event)}").ok
        assert_same(middle, screen.panels())


def test_undo_takes_an_event_out_of_the_caption_of_its_instant():
    with screen_of(1) as screen:
        screen.give("timeout 1")
        before = screen.panels()
        screen.give("timeout 2")
        screen.give("undo")
        assert_same(before, screen.panels())


def test_undo_folds_only_the_events_since_the_change(screen, monkeypatch):
    screen.give("kill leader")
    folded = []
    apply = Moment._apply

    def note(moment, event, shown_at):
        folded.append(event)
        apply(moment, event, shown_at)

    monkeypatch.setattr(Moment, "_apply", note)
    view = screen.state.live.view
    answer = screen.give("undo")
    assert {event.sequence for event in folded} == {answer.sequence}
    assert screen.state.live.view is view  # a lesson holds it
    assert view.journal.wins


def test_undo_names_the_processes_of_the_new_servers():
    with screen_of(1) as screen:
        process = screen.state.view.servers[1].process
        pid, port = process.pid, process.port
        process.pid, process.port = pid + 1, port + 1  # in one process, all runs have the same
        screen.give("kill 2")
        screen.give("undo")
        process = screen.state.view.servers[1].process
        assert (process.pid, process.port) == (pid, port)


@pytest.mark.processes
@pytest.mark.thorough
async def test_lab_process_says_how_far_a_fork_repeats_the_run(start_lab):
    lab = await start_lab(seed=1, servers=1, rate=0)
    for command in "advance 400ms", "put x 1", "advance 100ms":
        last = (await lab.ask(command)).sequence
    forked = await lab.ask("fork now without put x 1")
    repetition = (await lab.client.recall(forked.sequence)).repetition
    assert (repetition.first, repetition.commands) == (1, 1)
    assert repetition.time == pytest.approx(0.4)
    assert last <= repetition.last < forked.sequence


def test_what_if_shows_the_history_of_the_changed_run(screen):
    for command in "put x 1", "advance 50ms", "put y 2", "advance 50ms":
        screen.give(command)
    screen.wait_for(screen.explorer.travel.lab.command("fork now without put x 1"))
    screen.give("status")
    assert [operation.key for operation in screen.state.view.operations] == [b"y"]
    texts = [line.text for line in screen.state.live.history.notable]
    assert any("wins term" in text for text in texts)
    assert not any("x=1" in text for text in texts)


def test_history_after_two_undos_leads_to_the_events_of_the_current_run(screen):
    for command in "put x 1", "advance 50ms", "put y 2":
        screen.give(command)
    screen.give("undo")
    screen.give("undo")
    live = screen.state.live
    (win,) = live.view.journal.wins
    *_, mark = (mark for mark in screen.explorer.travel.marks if mark.kind is MarkKind.LEADER)
    assert live.current_number(win.event.sequence) == mark.event > win.event.sequence


def test_undo_in_running_time_adds_no_line_to_the_events(screen):
    screen.give("rate 0.1")
    before = [line.text for line in screen.state.live.history.notable]
    for change in "delay 1 60ms", "delay 2 60ms":
        screen.give(change)
    screen.give("undo")
    screen.give("undo")
    assert screen.state.view.clock.rate == 0.1
    assert [line.text for line in screen.state.live.history.notable] == before


@pytest.mark.thorough
def test_a_rewind_after_an_undo_shows_the_whole_history_before_a_change(screen):
    screen.give("advance 5s")
    before, event = screen.panels(), screen.state.view.sequence
    assert event > RUN_UP
    for command in ("put x 1", "advance 50ms", "put y 1", "undo"):
        screen.give(command)
    rewound = screen.panels_of_rewind(screen.state.live.current_number(event))
    assert_same(before, rewound, ("cluster", "logs", "caption", *OF_THE_HISTORY))


def test_saved_moment_is_not_changed_by_later_events():
    with screen_of(3) as screen:
        for command in ("advance 600ms", "load 30/s", *random_story(Random(3), 2), "timeout 1"):
            screen.give(command)
        screen.give("step")
        screen.give("put w 1")
        saved = screen.state.saved.all[-1].moment
        of_present = mutable_objects_in(screen.state.live)
        shared = [found for key, found in mutable_objects_in(saved).items() if key in of_present]
        assert all(isinstance(found, Transmission) and found.ending for found in shared)
        assert saved.view.journal.in_flight


def test_a_copy_of_a_journal_keeps_a_delivered_duplicate_with_its_own_original():
    journal = Journal()
    event = Event(1, 0.0, 0.0, 0, MessageDelivered(2))
    original = Transmission(Flight(1, None, 0.0, 2.0), event, 1)
    duplicate = Transmission(Flight(2, None, 0.0, 1.0), event, 1, original)
    journal.add_sending(original)
    journal.add_sending(duplicate)
    journal.add_ending(duplicate.flight, event, 1)
    copy = copy_of(journal)
    journal.add_ending(original.flight, event, 1)
    assert copy.messages == [copy.in_flight[1], *copy.ended]
    assert copy.ended[0].original is copy.in_flight[1]
    assert copy.in_flight[1].ending is None


def mutable_objects_in(root):
    """Return the mutable objects that are reachable from one, by their ids."""
    reached, waiting = {}, [root]
    while waiting:
        found = waiting.pop()
        if id(found) not in reached and not (callable(found) or isinstance(found, Enum)):
            reached[id(found)] = found
            waiting += gc.get_referents(found)
    return {key: found for key, found in reached.items() if not is_immutable(type(found))}
