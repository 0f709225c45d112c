"""A figure shows what is abnormal, what is news and what is marked, and nothing that is hidden."""

from dataclasses import replace
from functools import cache

import pytest

from raft.core.events import Role
from raftviz.model.events import LogGuessed, RoleGuessed
from raftviz.model.screen_parts import ScreenPart, marks_named
from raftviz.picture.describer.cluster import diagram_of
from raftviz.picture.describer.focus import Focus, usual_marks
from raftviz.picture.figure.diagram import ArrowHeads, ClientArrow
from raftviz.script.subject import resolve_subject
from raftviz.slides.description import description_of
from raftviz.viewer.lesson import IN_SCENES
from raftviz.viewer.screen import ScreenState
from tests.raftviz.lab.test_holds import run_of
from tests.raftviz.viewer.presenting import present

SEED = 7
SETTLE = "step until settled && size(messages) == 0"
ELECT = "freeze", "timeout 1", SETTLE
WRITE = "put x 1", "step until servers.all(s, !s.alive || s.applied == 2)", SETTLE
LEASE = "begin check-quorum", *ELECT
JOIN = "begin servers 3", *ELECT, "add 4 as learner", "step until s4.applied == 2", "promote 4"


@cache
def events_of(*commands):
    return tuple(run_of(SEED, commands))


def figure(*commands, marks=None, hidden=(), subject="", is_news=False, **presentation):
    """Return the diagram after some commands, which set its scene unless they are news."""
    events = events_of(*commands)
    state = ScreenState()
    state.fold(events, events[-1].monotonic_time)
    present(state, hidden=frozenset(hidden), subject=resolve_subject(subject, None))
    present(state, **presentation)
    chosen = usual_marks(state) if marks is None else marks_named(marks.split())
    return diagram_of(Focus(state, chosen, events if is_news else ()))


def said(*commands, **page):
    return description_of(figure(*commands, **page))


def test_a_calm_cluster_without_marks_has_only_its_cards():
    assert said(*ELECT, *WRITE, marks="").splitlines() == [
        "S1: leader, term 1.",
        *(f"S{server}: follower, term 1." for server in range(2, 6)),
    ]


@pytest.mark.parametrize(
    ("mark", "commands", "words"),
    [
        ("logs", (*ELECT, *WRITE), "index 2: term 1, x=1, committed"),
        ("copies", (*ELECT, "put x 1"), "index 2 (t1) on 1 of 5: not committed"),
        ("messages", (*ELECT, "put x 1"), "from S1 to S2: AppendEntries"),
        ("in-flight", (*ELECT, "put x 1"), "index 2: term 1, x=1, in flight"),
        ("checks", (*ELECT, "put x 1"), "checked for term 1 at index 1"),
        ("replies", (*ELECT, "put x 1", "advance 15ms"), "from S2 to S1: ok up to 2"),
        ("heartbeats", (*ELECT, "step until size(messages) == 4"), "from S1 to S2: heartbeat"),
        ("timers", ELECT, "of its timer left"),
        ("votes", ("freeze", "timeout 1", "advance 15ms"), "voted for S1"),
        ("voted-for", ("freeze", "timeout 1", "advance 25ms"), "voted for S1"),
        ("clients", (*ELECT, *WRITE), "A client asks S1: put x=1, OK."),
        ("leases", LEASE, "lease "),
        ("configurations", (*JOIN, "step until s1.last_index == 3"), "C_old: S1 S2 S3 · C_new"),
        ("commit-index", ELECT, "commitIndex 1"),
        ("match-index", ELECT, "matchIndex 1"),
        ("next-index", ELECT, "nextIndex 2"),
        ("state", (*ELECT, *WRITE), "state x=1"),
        ("sessions", (*ELECT, "put x 1 once", "advance 45ms"), "executed #1 on S1"),
        ("covered", (*ELECT, *WRITE, "snapshot 2", "kill 2"), "S2 also has snapshot 1–2"),
    ],
    ids=lambda value: value if isinstance(value, str) and " " not in value else "",
)
def test_a_routine_fact_appears_only_with_its_mark(mark, commands, words):
    assert words in said(*commands, marks=mark)
    assert words not in said(*commands, marks="")


@pytest.mark.parametrize(
    ("commands", "words"),
    [
        (["kill 2"], "S2: crashed"),
        (["pause 2"], "S2: paused follower"),
        (["clock 2 x2"], "clock ×2"),
        (["isolate 2"], "One side of the partition: S2, minority 1 of 5."),
        (["cut 1 -> 2"], "link S1 → S2: cut"),
        (["cut 1 -> client"], "link S1 → client: cut"),
        (["disk 2 slow 1s", "put x 1", "advance 15ms"], "~ not yet on disk"),
        (["loss all 10%"], "all links: 10% loss"),
        (["timeout 2"], "from S2 to S3: RequestVote"),
        (["put x 1"], "index 2: term 1, x=1"),
        (["load 20/s", "advance 100ms"], "load 20/s"),
    ],
)
def test_what_is_abnormal_needs_no_mark(commands, words):
    assert words in said(*ELECT, *commands, marks="")


def test_a_log_that_ends_before_the_shown_indexes_does_not_look_empty():
    behind = figure(*ELECT, "kill 2", "load 200/s", "advance 100ms").servers[2]
    assert list(behind.log.entries) == [1]
    assert [note.text for note in behind.notes] == ["log ends at 1"]


def test_the_figure_of_a_joint_change_begins_with_the_last_entry_before_it():
    learners = "add 4 as learner", "step until s4.applied == 2", "add 5 as learner"
    change = "step until s5.applied == 3", "promote 4 5 by force", "step until s1.last_index == 4"
    assert figure("begin servers 3", *ELECT, *learners, *change).indexes == range(3, 5)


def test_a_slow_link_is_a_footnote_and_a_cut_link_is_a_line_without_a_head():
    diagram = figure(*ELECT, "delay 1 -> 2 40ms", "cut 3 -> 4", marks="")
    (line,) = diagram.arrows
    assert (line.heads, line.label.text) == (ArrowHeads.NONE, "link S3 → S4: cut")
    assert [note.text for note in diagram.footnotes] == ["link S1 → S2: slow 40 ms"]


def test_candidates_that_ask_each_other_have_all_their_requests():
    diagram = figure("begin servers 4", "freeze", "timeout 1 4", marks="votes")
    assert (len(diagram.arrows), diagram.omitted_messages) == (6, 0)


def test_messages_that_would_tangle_are_counted():
    lines = said("freeze", "timeout 1 2 3", marks="votes").splitlines()
    assert lines[-1] == "not drawn: 12 messages in flight"


def test_a_lost_reply_points_at_the_client():
    commands = *ELECT, "cut 1 -> client", "put x 1", "advance 40ms"
    (request,) = figure(*commands, marks="clients").requests
    assert (request.result.text, request.arrow) == ("reply lost", ClientArrow.LOST_REPLY)


def test_a_new_learner_is_no_follower_before_it_has_a_log():
    added = figure("begin servers 3", *ELECT, "add 4 as learner", "step until s1.last_index == 2")
    assert (added.servers[4].role, added.servers[4].term) == ("learner", "term 0")


def test_a_request_is_drawn_while_it_is_news():
    assert "put x=1, OK" in said(*ELECT, *WRITE, marks="", is_news=True)


def test_votes_replace_the_counts_of_the_sides_only_during_a_change_of_voters():
    def labels(*commands, marks):
        election = "partition 1 | 2 3 4", "timeout 2", "advance 25ms"
        diagram = figure(*commands, *election, marks=marks, is_news=True)
        return [side.label is not None for side in diagram.sides]

    change = *JOIN, "step until s1.last_index == 3"
    assert labels(*change, marks="votes") == [False, False]
    assert labels(*change, marks="") == [True, True]
    assert labels("begin servers 4", *ELECT, marks="votes") == [True, True]


def test_the_clients_of_two_sides_have_names():
    split = "partition 1 2 | 3 4 5", "timeout 3", "step until leaders == 2"
    requests = figure(*ELECT, *split, "put x 1 @3", "put x 2 @1", marks="clients").requests
    assert [(each.client, each.server) for each in requests] == [("A", 1), ("B", 3)]


def test_a_stale_answer_is_dated_once_its_server_has_caught_up():
    read = *ELECT, *WRITE, "put x 2", 'step until last.outcome == "ok"', "get x stale @3"
    assert "get x stale, x=1, not latest." in said(*read, marks="clients")
    assert "earlier: x=1, not latest" in said(*read, "advance 100ms", marks="clients")


def test_a_crashed_server_sends_nothing_unless_the_subject_names_its_message():
    crash = *ELECT, "put x 1", "advance 15ms", "kill 2"
    assert "from S2" not in said(*crash, marks="replies")
    assert "from S2" in said(*crash, marks="replies", subject="S2 -> S1")


@pytest.mark.parametrize(
    ("fault", "fate"),
    [
        ("delay {} -> 1 10ms", "late"),
        ("delay {} -> 1 50ms", "in flight"),
        ("cut {} -> 1", "reply lost"),
    ],
)
def test_a_vote_that_the_winner_has_not_counted_says_why(fault, fate):
    won = "freeze", fault.format(5), fault.format(4), "timeout 1", "advance 21ms"
    notes = [server.notes[0].text for server in figure(*won, is_news=True).servers.values()]
    assert notes == ["votes: 3 of 5", *["voted for S1"] * 2, *[f"voted for S1 ({fate})"] * 2]


def test_a_reply_displaces_the_requests_that_the_page_is_not_about():
    one_reply = *ELECT, "timeout 2", "deliver RequestVote 2 -> 3"
    assert [arrow.peer for arrow in figure(*one_reply).arrows] == [3]
    assert {arrow.peer for arrow in figure(*one_reply, subject="S4").arrows} == {3, 4}


def test_a_denial_says_whose_log_is_newer():
    behind = *ELECT, "isolate 2", "put x 1", "advance 25ms", "heal", "timeout 2", "advance 25ms"
    assert "denied S2: own log is newer" in said(*behind, marks="votes", is_news=True)


def test_an_unmarked_figure_has_timers_until_its_logs_hold_a_command():
    before, after = figure(*ELECT), figure(*ELECT, *WRITE)
    assert (before.is_about_logs, after.is_about_logs) == (False, True)
    assert (before.servers[2].timer is None, after.servers[2].timer is None) == (False, True)


@pytest.mark.parametrize(
    ("part", "commands", "word"),
    [
        (ScreenPart.ROLES, ELECT, "leader"),
        (ScreenPart.TERMS, ELECT, "term"),
        (ScreenPart.TIMERS, ELECT, "timer"),
        (ScreenPart.LOGS, ELECT, "index"),
        (ScreenPart.COMMIT, ELECT, "commitIndex"),
        (ScreenPart.STATE, (*ELECT, *WRITE), "state"),
        (ScreenPart.RPCS, (*ELECT, "timeout 2"), "RequestVote"),
        (ScreenPart.REMARKS, LEASE, "lease"),
        (ScreenPart.SIDES, (*ELECT, "isolate 2"), "majority"),
    ],
)
def test_no_mark_shows_a_hidden_part(part, commands, word):
    marks = "logs timers commit-index state leases"
    assert word in said(*commands, marks=marks)
    assert word not in said(*commands, marks=marks, hidden=[part])


def with_guess(guess):
    """Return the diagram of an idle cluster, after a guess about S1."""
    events = events_of("freeze")
    last = events[-1]
    guessed = replace(last, sequence=last.sequence + 1, source=1, what=guess)
    state = ScreenState()
    state.fold([*events, guessed], last.monotonic_time)
    return diagram_of(Focus(state, marks_named(["logs", "commit-index"])))


def test_a_program_that_reports_nothing_has_a_doubtful_term_and_no_log():
    diagram = with_guess(RoleGuessed(Role.LEADER, 3))
    assert "S1: leader?, term 3?, log not reported." in description_of(diagram)
    assert diagram.servers[1].log is None


def test_a_guessed_log_says_so():
    assert "commitIndex 0?, log is a guess." in description_of(with_guess(LogGuessed(1)))


def test_a_tally_of_one_configuration_names_it_once():
    leaving = "begin servers 3", *ELECT, "members 2 3 by force", "step until s1.last_index == 2"
    tally = figure(*leaving).tally
    assert tally.title == "S1 counts copies of C_new"
    assert [majority.name for majority in tally.majorities] == [""]
    assert "\nCounted: 0 of 2: no majority." in said(*leaving)


def test_an_arrow_does_not_repeat_the_entries_that_dashed_boxes_show():
    sending = *ELECT, "put x 1"
    labels = {arrow.label.text for arrow in figure(*sending, marks="in-flight").arrows}
    assert labels == {"AppendEntries"}


def test_a_long_label_of_several_links_stands_only_once():
    diagram = figure(*ELECT, "cut AppendEntriesReply all -> 1", marks="")
    assert diagram.arrows == ()
    assert [note.text.count("→ S1") for note in diagram.footnotes] == [4]


@pytest.mark.parametrize(
    ("breaks", "footnote"),
    [
        (["vote-twice in 3"], "S3 votes for more than one candidate per term (§5.2)"),
        (["changed-in-one-step in 2 3"], "each of S2–3 skips joint consensus (§6)"),
        (["changed-in-one-step"], "every server skips joint consensus (§6)"),
        (
            ["vote-twice in 2", "gaps-accepted in 3", "conflict-kept in 4", "fixed-timeouts in 5"],
            "4 rules of Raft are broken on purpose",
        ),
    ],
)
def test_a_footnote_says_how_a_server_departs_from_raft_unless_a_lesson_may_ask(breaks, footnote):
    commands = *ELECT, *(f"break {rule}" for rule in breaks)
    diagram = figure(*commands, marks="", options=IN_SCENES.options)
    assert [note.text for note in diagram.footnotes] == [footnote]
    assert diagram.servers[3].notes == ()
    assert figure(*commands, marks="").footnotes == ()
