"""What the panels tell of a server's state, of entries and of operations, also when it is old."""

from __future__ import annotations

import pickle
from collections.abc import Iterator
from contextlib import ExitStack
from unittest import mock

import pytest

from raft.core.events import (
    Applied,
    CommitAdvanced,
    ConfigurationChanged,
    EntriesAppended,
    LogCompacted,
    Role,
    RoleChanged,
    RoleReason,
    TermChanged,
    VoteCast,
)
from raft.core.messages import AlreadyVoted, AppendEntries, Entry, EntryKind, Index, ServerId, Term
from raft.machine.kv import Put, encode_command
from raftviz.commands.language import CommandText
from raftviz.model import view
from raftviz.model.checkers import safety
from raftviz.model.events import (
    DropReason,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
    ServerExited,
    ServerPaused,
)
from raftviz.model.journal import Journal
from raftviz.model.storage import prefix
from raftviz.viewer.feed import History
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.user import CommandStatus
from tests.raftviz.tui.harness import explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import (
    AT,
    COMMITTED,
    LOG,
    append,
    ask,
    frozen,
    noop,
    partition,
    replication,
    split_vote,
)
from tests.support.fake_lab import Emitted, Stream, cluster, server_state


def test_how_things_stood_when_one_comes_is_no_news() -> None:
    lab = lab_of(replication())
    lab.feed((2, VoteCast(Term(2), ServerId(4), AlreadyVoted(ServerId(3)))))
    lab.feed(ServerExited(ServerId(1), 81, "killed (SIGKILL)", True, status=-9))
    before, later = Moment.after(lab.emitted), Moment()
    later.fold(before.view.as_events())
    assert [line.text for line in later.history.notable] == ["5 servers, restored to that moment"]
    assert later.caption.event == 0


@pytest.mark.thorough
async def test_dead_and_paused_servers_count_for_no_majority() -> None:
    async with explorer(lab := lab_of(partition())) as pilot:
        assert "majority 3 of 5" in text_of(pilot)
        lab.feed(ServerExited(ServerId(3), 83, "killed (SIGKILL)", True, status=-9))
        await show(pilot)
        assert "majority 3" not in text_of(pilot)
        assert "minority 2 of 5" in text_of(pilot)
        lab.feed(ServerPaused(ServerId(4)))
        await show(pilot)
        assert "minority 1 of 5" in text_of(pilot)


async def test_a_pending_command_shows_why_it_waits() -> None:
    async with explorer(lab := lab_of(split_vote())) as pilot:
        lab.feed(OperationInvoked(1, OperationKind.PUT, b"x", b"1", ServerId(0)))
        pilot.app.state.prompt.last_command = CommandStatus(CommandText("put x 1"), None)
        await show(pilot)
        assert "put x 1  … no leader: the client" in text_of(pilot)


@pytest.mark.thorough
@pytest.mark.parametrize("text", ["advance 2s", "put y 2"])
async def test_a_command_during_an_advance_does_not_blame_frozen_time(text) -> None:
    async with explorer(lab := lab_of(frozen())) as pilot:
        lab.feed(OperationInvoked(1, OperationKind.PUT, b"x", b"1", ServerId(0)))
        pilot.app.state.prompt.last_command = CommandStatus(CommandText(text), None)
        await show(pilot)
        assert f"{text}  …  " in text_of(pilot)


@pytest.mark.thorough
async def test_a_pending_write_shows_that_there_is_no_majority() -> None:
    async with explorer(lab := lab_of(replication())) as pilot:
        lab.feed(OperationInvoked(1, OperationKind.PUT, b"x", b"1", ServerId(0)))
        pilot.app.state.prompt.last_command = CommandStatus(CommandText("put x 1"), None)
        await show(pilot)
        assert "majority" not in text_of(pilot)
        lab.feed(
            *(
                ServerExited(ServerId(n), 80 + n, "killed (SIGKILL)", True, status=-9)
                for n in (1, 3, 4)
            )
        )
        await show(pilot)
        assert "put x 1  … too few servers are running for a majority" in text_of(pilot)


async def test_dead_learners_do_not_count_against_a_pending_write() -> None:
    async with explorer(lab := lab_of(replication())) as pilot:
        voters, learners = (2, 3, 5), (1, 4)
        lab.feed((ServerId(2), ConfigurationChanged(Index(1), voters, (), learners)))
        lab.feed(OperationInvoked(1, OperationKind.PUT, b"x", b"1", ServerId(0)))
        pilot.app.state.prompt.last_command = CommandStatus(CommandText("put x 1"), None)
        for server in (3, *learners):
            lab.feed(ServerExited(server, 80 + server, "killed (SIGKILL)", True, status=-9))
        await show(pilot)
        assert "put x 1  …" in text_of(pilot)
        assert "too few servers" not in text_of(pilot)


def load(entries: int) -> Iterator[list[Event]]:
    """Writes to three servers, of which each compacts its log after ten entries."""
    stream, term, message = Stream(), Term(1), 0
    yield stream.events(*cluster(3, leader=1, term=term))
    for last in map(Index, range(1, entries + 1)):
        key, value = b"%d" % (last % 10), b"%d" % last
        entry = Entry(term, EntryKind.COMMAND, encode_command(Put(key, value)))
        told: list[Emitted] = [OperationInvoked(last, OperationKind.PUT, key, value, ServerId(0))]
        for server in (1, 2, 3):
            if server > 1:
                message += 1
                ends, before = (ServerId(1), ServerId(server)), Index(last - 1)
                sent = AppendEntries(*ends, term, before, term, (entry,), before)
                told += [MessageSent(message, sent, 0.1)]
                told += [MessageDelivered(message)]
            told += [(server, what(last)) for what in (CommitAdvanced, Applied)]
            told.insert(-2, (server, EntriesAppended(last, (entry,))))
            if last % 10 == 0:
                told.append((server, LogCompacted(last, term, Index(last + 1))))
        yield stream.events(
            *told, OperationReturned(last, Outcome.OK, False, b"", ""), at=last / 10
        )


@pytest.mark.thorough
def test_the_screens_state_does_not_grow_with_the_load() -> None:
    limits = (prefix, "KEPT_ENTRIES"), (safety, "KEPT_PREFIXES"), (view, "OPERATIONS_KEPT")
    with ExitStack() as patched:
        for module, name in limits:
            patched.enter_context(mock.patch.object(module, name, 20))
        state, judge, sizes = ScreenState(), safety.SafetyChecker(), []
        state.view.journal = Journal(built_in=20)
        for number, events in enumerate(load(400)):
            state.fold(events, events[-1].virtual_time)
            for event in events:
                judge.apply(event, state.view)
            state.live.history = History()  # it has an end, which takes long to reach
            if number % 40 == 39:
                remembered = (state.view, judge, state.shown.traffic, state.shown.committed)
                sizes.append(len(pickle.dumps(remembered)))
    assert state.shown.committed.has(400, Term(1))
    assert state.view.servers[ServerId(3)].machine.kv[b"9"] == b"399"
    assert max(sizes[5:]) < 1.1 * max(sizes[:5])


@pytest.mark.parametrize(
    "told",
    [
        Applied(Index(10**15)),
        CommitAdvanced(Index(10**15)),
        server_state(1, term=1, log=LOG, commit=10**9 + 1, behind=(10**9, 1)),
    ],
    ids=["applied", "committed", "behind a snapshot"],
)
def test_the_screen_takes_no_longer_for_a_large_index(told: object) -> None:
    state = ScreenState()
    state.fold(Stream().events(*cluster(3, leader=1, term=1, log=LOG), (1, told)), 0.0)
    last = state.view.servers[ServerId(1)].log.last_index
    assert state.shown.committed.last <= last


@pytest.mark.thorough
async def test_a_refusal_is_shown_until_the_term_changes() -> None:
    lab = lab_of(replication())
    refusal = VoteCast(Term(3), ServerId(4), AlreadyVoted(ServerId(2)))
    lab.feed((1, refusal))
    async with explorer(lab) as pilot:
        await pilot.press("1")
        await show(pilot)
        assert "denied       S4: it voted for S2" in text_of(pilot)
        lab.feed((1, TermChanged(Term(4))))
        await show(pilot)
        assert "denied  " not in text_of(pilot)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("outcome", "mark"), [(Outcome.OK, "✓"), (Outcome.FAILED, "×"), (Outcome.UNKNOWN, "?")]
)
async def test_an_operation_has_the_mark_of_its_outcome(outcome: Outcome, mark: str) -> None:
    lab = lab_of(replication())
    invoked = OperationInvoked(9, OperationKind.PUT, b"k", b"v", ServerId(0))
    returned = OperationReturned(9, outcome, False, b"", "so it is")
    lab.react("put k v", invoked, returned, answer="that is how")
    async with explorer(lab) as pilot:
        await pilot.press("colon", *"put", "space", "k", "space", "v", "enter")
        await show(pilot)
        await show(pilot)
        assert f": put k v  {mark} that is how" in text_of(pilot)


@pytest.mark.thorough
async def test_the_feed_is_in_order_and_merges_a_round_of_messages() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        rounds = [MessageSent(70 + n, ask(1, n, 4), AT + 0.011) for n in (3, 4, 5)]
        for what in rounds:
            lab.feed(what, at=AT + 0.001)
        for number in (3, 5):
            lab.feed(MessageDropped(70 + number, DropReason.LINK_CUT), at=AT + 0.002)
        start = RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ASKED)
        lab.feed((1, start), at=AT + 0.0005)
        lab.feed(MessageSent(80, ask(2, 4, 4), AT + 0.011), at=AT + 0.003)
        await pilot.press("v")
        await show(pilot)
        state = pilot.app.state  # type: ignore[attr-defined]
        lines = [line.text for line in state.shown.history.everything][-4:]
        words = "RequestVote  term 4, its log ends at 6 (t3)"
        assert lines == [
            "S1 starts an election in term 4: the user requested it",
            f"S1 → S3 S4 S5  {words}",
            f"lost, the link is cut: S1 → S3 S5  {words}",
            f"S2 → S4  {words}",
        ]
        lab.feed(MessageSent(90, ask(1, 2, 4), AT + 0.1), at=AT + 0.09)
        await show(pilot)
        assert state.shown.history.everything[-1].text == f"S1 → S2  {words}", (
            "that is another round"
        )


@pytest.mark.thorough
async def test_a_resent_message_is_listed_once_unless_verbose() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        for number, count in enumerate((1, 1, 1, 2)):
            what, at = append(3, 5, 3, COMMITTED, [noop(3)] * count), AT + 0.05 * number
            lab.feed(MessageSent(70 + number, what, at), at=at)
            lab.feed(MessageDropped(70 + number, DropReason.LINK_CUT), at=at)
        await show(pilot)
        state = pilot.app.state  # type: ignore[attr-defined]
        told = "S3 → S5  AppendEntries  term 3, after 6 (t3), "
        once = [f"{told}+1 entry", f"{told}+2 entries"]
        notable = state.shown.history.notable
        noted = [line.text.removeprefix("lost, the link is cut: ") for line in notable]
        assert [noted.count(text) for text in once] == [2, 2], "sent, and lost"
        assert [line.text for line in state.shown.history.everything].count(once[0]) == 3
