from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft.core.events import Role
from raft.core.messages import (
    AlreadyVoted,
    AppendEntries,
    Entry,
    EntryKind,
    Granted,
    Index,
    RequestVoteReply,
    ServerId,
    Term,
)
from raft.machine.kv import Put, encode_command
from raft.wire.frames import ServerState
from raftviz.cel import budget
from raftviz.cel.parser import MAX_LENGTH
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.error import ConditionError
from raftviz.model.conditions.variables import (
    ENTRY_FIELDS,
    MESSAGE_FIELDS,
    NAMES,
    OPERATION_FIELDS,
    SERVER_FIELDS,
    variables,
)
from raftviz.model.events import (
    ClockChanged,
    MessageSent,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
    ServerExited,
    ServerPaused,
)
from raftviz.model.view import ClusterView
from tests.support.fake_lab import Emitted, Stream, cluster, entries, server_state

S2, S3, S5 = ServerId(2), ServerId(3), ServerId(5)
PUT = Entry(Term(3), EntryKind.COMMAND, encode_command(Put(b"x", b"9")))
TOLD: list[Emitted] = [
    *cluster(5, leader=2, term=3, log=[*entries(1, 3), PUT]),
    ClockChanged(7.5, 0.0, 0.25),
    ServerPaused(S3),
    ServerExited(S5, 85, "killed", expected=True, status=-9),
    OperationInvoked(1, OperationKind.PUT, b"x", b"9", ServerId(0)),
    OperationReturned(1, Outcome.OK, False, b"", ""),
    OperationInvoked(2, OperationKind.GET, b"x", b"", S2),
    OperationReturned(2, Outcome.OK, True, b"9", ""),
    MessageSent(1, AppendEntries(S2, S3, Term(3), Index(2), Term(3), (PUT,), Index(3)), due=8.0),
    MessageSent(2, RequestVoteReply(S3, S2, Term(3), AlreadyVoted(S2)), due=8.0),
]


def folded(*emitted: Emitted) -> ClusterView:
    view = ClusterView()
    for event in Stream().events(*emitted, at=7.5):
        view.apply(event)
    return view


VIEW = folded(*TOLD)


@pytest.mark.parametrize(
    "text",
    [
        "leader",
        "leader == 2",
        "leaders == 1",
        "term == 3 && commit == 3",
        "alive == 4",
        "time == 7.5 && time > 7.0",
        "rate == 0.25",
        "size(servers) == 5",
        "servers.all(s, s.term == 3)",
        'servers.exists_one(s, s.role == "leader")',
        'servers.filter(s, s.role == "dead").map(s, s.id) == [5]',
        's2.role == "leader" && s1.role == "follower"',
        "s2.id == 2 && s2.voted_for == 2 && s1.leader == 2",
        "s3.paused && s3.alive && !s5.alive && !s2.paused",
        "s1.last_index == 3 && s1.commit == 3 && s1.applied == 3",
        "s1.log[2].term == 3 && s1.log[2].index == 3",
        's1.log[2].command == "x=9" && s1.log[0].command == "no-op"',
        "s1.log == s2.log",
        's1.log.exists(e, e.command == "x=9" && e.term == 3)',
        's1.kv.x == "9" && s1.kv["x"] == "9" && "x" in s1.kv && !("y" in s1.kv)',
        "size(s5.kv) == 0 && s5.last_index == 3",
        "s2.votes == [1, 2, 3] && 2 in s2.votes && s1.votes == []",
        "s1.timer == 0.0",
        'last.kind == "get" && last.key == "x" && last.server == 2',
        'last.outcome == "ok" && last.found && last.answer == "9"',
        'operations[0].kind == "put" && operations[0].value == "9" && operations[0].server == 0',
        'messages.exists(m, m.kind == "append" && m.src == 2 && m.dst == 3 && m.entries == 1)',
        'messages.exists(m, m.kind == "vote_refused" && m.term == 3)',
        "has(s1.kv.x)",
        'duration("1s") > duration("10ms") && string(1234567.0) == "1234567"',
        'duration(string(time) + "s") == duration("7s 500 ms")',
        "S1.term == 3 && s1.TERM == 3 && Leader == 2 && Start.S1.Term == 2",
        "SERVERS.Exists(S, s.Alive == True && S.id IN [2]) && Last.Kind.STARTSWITH('g')",
        "servers.all(S1, S1.id == 1 || S1.id != s1.id)",
        "S1.KV.x == '9' && !has(s1.kv.X) && S1.KV.Size() == 1 && 'Term' != 'term'",
        "term\u00a0≥\u202f3 && term ≤ 3 && leader ≠ 1 && term \u2212 1 == 2",
        "s2.role == \u201cleader\u201d && s1.kv[\u2018x\u2019] == \u201e9\u201c",
        "'≤\u00a0\u201cS1\u201d' == '\\u2264\\u00a0\\u201c\\x531\\u201d'",
        "start.term == 2",
        "start.s1.term < s1.term",
        "7",
        "true",
        "leader == 2 ? true : false",
        'int(last.answer) == 9 && last.answer.startsWith("9")',
    ],
)
def test_holds(text: str) -> None:
    start = {"start": {"term": 2, "s1": {"term": 2}}}
    assert Condition(text).holds(VIEW, extra=start)
    assert not Condition(f"!({text})" if text not in ("leader", "7") else "0").holds(VIEW, start)


@pytest.mark.parametrize(
    "text",
    [
        "0",
        "leader - 2",
        "false",
        's1.kv.y == "1"',
        's1.kv["y"] != "1"',
        "s1.log[9].term == 1",
        "servers[7].alive",
        "1 / (leader - 2) == 1",
        "int(s2.role) == 1",
    ],
)
def test_a_condition_on_a_missing_value_does_not_hold(text: str) -> None:
    assert not Condition(text).holds(VIEW)


@pytest.mark.parametrize(
    ("text", "holds"),
    [
        ('servers.exists(s, s.kv.x == "9")', True),
        ('servers.exists_one(s, s.kv.x == "9" && s.id == 3)', True),
        ('size(servers.filter(s, s.kv["x"] == "9")) == 2', True),
        ('!servers.exists(s, s.kv.x == "8)")', True),
        ('servers.exists(s, servers.exists(o, o.id > s.id && o.kv.x == "9"))', True),
        ('servers.all(s, s.kv.x == "9")', False),
        ('["9"].all(v, servers.exists(s, s.kv.x == v))', True),
        ('servers.exists(s, s.kv.x == "8") || leader == 1', False),
        ("operations.exists(o, servers.exists(s, s.kv.x == o.value))", False),
    ],
)
def test_a_server_that_lacks_something_hides_no_other_one(text: str, holds: bool) -> None:
    dead = ServerExited(ServerId(1), 81, "killed", expected=True, status=-9)
    view = folded(*cluster(3, leader=2, term=3, log=[*entries(1, 3), PUT]), dead)
    assert Condition(text).holds(view) == holds


def test_before_the_first_operation() -> None:
    view = folded(*cluster(3))
    assert Condition('last.outcome == "none" && last.id == 0 && !last.found').holds(view)
    assert Condition("leader == 0 && leaders == 0 && size(operations) == 0").holds(view)


def test_a_pending_operation() -> None:
    view = folded(*cluster(3), OperationInvoked(4, OperationKind.DELETE, b"\xff", b"", S2))
    assert Condition('last.outcome == "pending" && last.kind == "delete"').holds(view)
    assert variables(view)["last"]["key"] == r"\xff"


def test_two_leaders_at_once() -> None:
    view = folded(*TOLD, (1, server_state(1, role=Role.LEADER, term=4)))
    assert Condition("leaders == 2 && leader == 1").holds(view)


WRONG = [
    ("lead == 1", 1, "there is no lead: did you mean leader?"),
    ("term > 1 && xyzzy", 13, "there is no xyzzy: help conditions"),
    ("s1.trm == 1", 4, "there is no trm: did you mean term?"),
    ("s1.kv.x == 'a' && s2.rolle == 'b'", 22, "did you mean role?"),
    ("servers.all(s, s.alife)", 18, "did you mean alive?"),
    ("messages.exists(m, m.command == 'x')", 22, "there is no command"),
    ("s1.log.all(e, e.voted_for == 1)", 17, "there is no voted_for"),
    ("last.outcom == 'ok'", 6, "did you mean outcome?"),
    ("servers[0].aliv", 12, "did you mean alive?"),
    ("leader.term == 1", 8, "a number or list has no term"),
    ("s0.term == 1", 1, "there is no s0"),
    ("sise(servers) == 5", 1, "did you mean size?"),
    ("leader = 2", 8, "write ==, not ="),
    ("leader == 2 and true", 13, "write &&, not and"),
    ("term\u00a0≥ 1 && S1.Role ≠ \u201ca\u201d && S1.TRM", 33, "did you mean term?"),
    ("term ≤ 1 AND true", 10, "write &&, not AND"),
    ("servers.all(s, true, true)", 13, "all takes a name and an expression"),
    (r"'\UFFFFFFFF' == ''", 1, "wrong escape"),
    ("leader ==", 10, "the condition ends too early"),
    ("", 1, "the condition ends too early"),
    ("(leader == 1", 13, ") is missing here"),
    ("leader == 1)", 12, ") does not belong here"),
    ("leader @ 2", 8, "@ does not belong here"),
    ("s1.kv['x] == 2", 7, "this ' is never closed"),
    ('"é" == s1.role && x = 2', 21, "write ==, not ="),
    ("leader == 1 &&\n  lead == 2", 18, "did you mean leader?"),
    ("true &&\n  = 2", 11, "write ==, not ="),
    ("1" * (MAX_LENGTH + 1), MAX_LENGTH + 1, "at most 1000 characters"),
    ("(" * 200 + "1" + ")" * 200, 97, "too many brackets"),
    (
        "servers.all(a, servers.all(b, servers.all(c, servers.all(d, true))))",
        53,
        "at most 3 of all, exists, map",
    ),
]


@pytest.mark.parametrize(("text", "column", "reason"), WRONG)
def test_an_invalid_condition_is_rejected_at_compile_time(
    text: str, column: int, reason: str
) -> None:
    with pytest.raises(ConditionError) as caught:
        Condition(text)
    assert reason in caught.value.reason
    assert caught.value.column == column
    assert str(caught.value).startswith(f"column {column}: ")


@pytest.mark.parametrize(
    ("text", "column", "reason"),
    [
        ("leader == 1 || s9.term == 1", 16, "there is no s9; the servers are s1, s2, s3, s4, s5"),
        ("leader && true", 1, "&& and || need true or false (leader != 0)"),
        ("s1.term < 'x'", 1, "mismatched types"),
        ("s1.role", 1, 'the result is neither true nor false but "follower"'),
        ("time", 1, "the result is neither true nor false but 7.5"),
        ("s1", 1, "the result is neither true nor false but S1 follower term 3"),
        ("s1.role.matches('(')", 1, "not a valid regex"),
        ("contains(1)", 1, "contains"),
        ("true && start.term == 1", 9, "start is available in lessons only"),
    ],
)
def test_evaluation_errors_are_reported(text: str, column: int, reason: str) -> None:
    with pytest.raises(ConditionError) as caught:
        Condition(text).holds(VIEW)
    assert reason in caught.value.reason
    assert caught.value.column == column


@pytest.mark.parametrize("key", ["Term", "S1", "TRUE"])
def test_a_key_keeps_its_case(key: str) -> None:
    put = Entry(Term(3), EntryKind.COMMAND, encode_command(Put(key.encode(), b"9")))
    view = folded(*cluster(3, leader=2, term=3, log=[put]))
    assert Condition(f"S1.Kv.{key} == '9' && (s1.kv).size() == 1").holds(view)
    assert Condition(f"S1.Kv.{key} == '8'").explain(view) == f's1.kv.{key} = "9"'


HUNDRED = f"[{'0,' * 100}]"


@pytest.mark.parametrize(
    "text",
    [
        f"{HUNDRED}.all(a, {HUNDRED}.all(b, {HUNDRED}.all(c, true))) || true",
        f"servers.exists(s, {HUNDRED}.all(a, {HUNDRED}.all(b, a == b && b == a && s.alive)))",
        "['ab']" + ".map(a, a + a)" * 60 + " == []",
        "[1]" + ".map(a, [a, a])" * 60,
    ],
    ids=["loops", "per server", "long string", "shared lists"],
)
def test_an_expensive_condition_is_refused(text: str, monkeypatch) -> None:
    monkeypatch.setattr(budget, "MAX_STEPS", 20_000)
    with pytest.raises(ConditionError, match="more than 20,000 steps"):
        Condition(text).holds(VIEW)


@pytest.mark.parametrize(
    "text",
    [
        "!" * 996 + "true",
        "1" + "+1" * 499,
        "0<1?1:" * 166 + "1",
        "dyn(" * 95 + "1" + ")" * 95,
        "[" * 90 + "1" + "]" * 90 + "[0]" * 90,
        "'" + "a" * 60 + "!'.matches('^(a+)+$') == false",
    ],
    ids=["signs", "sum", "conditionals", "calls", "lists", "backtracking"],
)
def test_a_deep_condition_within_the_limits_is_evaluated(text: str) -> None:
    assert Condition(text).holds(VIEW)


@pytest.mark.thorough
@given(st.text(max_size=30) | st.text(alphabet="s1.lead()[]'\"=&|!+,<> ", max_size=30))
def test_no_text_does_harm(text: str) -> None:
    """Any text is either evaluated or rejected."""
    try:
        Condition(text).holds(VIEW)
    except ConditionError as error:
        assert error.column >= 1  # noqa: PT017


@pytest.mark.parametrize(
    ("text", "seen"),
    [
        ("leader == 1 && term > 9", "leader = 2, term = 3"),
        ("s1.kv.y == '1'", "s1.kv.y is missing"),
        ("s1.kv['x'] == '1'", "s1.kv['x'] = \"9\""),
        ("s1.log[2].term == 4", "s1.log[2].term = 3"),
        ("s1.log.exists(e, e.term == 7)", "s1.log = [1/1 no-op, 2/3 no-op, 3/3 x=9]"),
        ("leader == leader + 1", "leader = 2"),
        ("size(s1.log) == 7", "s1.log = [1/1 no-op, 2/3 no-op, 3/3 x=9]"),
        ("'leader' == s1.role || leader == 9", 's1.role = "follower", leader = 2'),
        ("servers.exists(s, s.id == 7)", "servers = [S1 follower term 3, S2 leader term 3, "),
        ("size(messages) == 0", "messages = [append S2 → S3, vote_refused S3 → S2]"),
        ("time > 8.0", "time = 7.5"),
        ("!s2.alive", "s2.alive = true"),
        ("size(last.kind) == 9", 'last.kind = "get"'),
        ("1 == 2", "it refers to no variable"),
    ],
)
def test_explains_what_it_saw(text: str, seen: str) -> None:
    condition = Condition(text)
    assert not condition.holds(VIEW)
    assert condition.explain(VIEW).startswith(seen)
    assert str(condition) == text


def test_an_explanation_is_short_and_escapes_control_characters() -> None:
    wild = Entry(Term(3), EntryKind.COMMAND, encode_command(Put(b"x", b"\x1b]0;\x07" * 500)))
    view = folded(*cluster(3, leader=2, term=3, log=[wild]))
    text = Condition("s1.kv.x == 'a'").explain(view)
    assert r"\x1b]0;\x07" in text
    assert "\x1b" not in text
    assert len(text) < 200


def test_every_name_and_field_is_documented_and_there() -> None:
    values = variables(VIEW)
    assert set(values) == {*NAMES, "s1", "s2", "s3", "s4", "s5"} - {"start"}
    assert all(set(server) == set(SERVER_FIELDS) for server in values["servers"])
    assert set(values["last"]) == set(OPERATION_FIELDS)
    assert set(variables(folded(*cluster(3)))["last"]) == set(OPERATION_FIELDS)
    assert set(values["messages"][0]) == set(MESSAGE_FIELDS)
    assert set(values["s1"]["log"][0]) == set(ENTRY_FIELDS)


def test_values_are_not_shared_with_the_view() -> None:
    view = folded(*TOLD)
    before = variables(view)
    view.servers[ServerId(1)].log.entries.clear()
    view.servers[ServerId(1)].machine.kv.clear()
    assert before["s1"]["log"]
    assert before["s1"]["kv"] == {"x": "9"}


@pytest.mark.parametrize(
    ("emitted", "settled"),
    [
        ((), True),
        ([server_state(1, term=2, leader=3, log=entries(1), commit=1)], False),
        ([server_state(1, term=2, leader=3, log=entries(1, 2), commit=1)], False),
        ([server_state(1, term=2, leader=2, log=entries(1, 2), commit=2)], False),
        ([server_state(1, term=3, leader=3, log=entries(1, 2), commit=2)], False),
        ([ServerExited(ServerId(1), 81, "killed", expected=True, status=-9)], False),
    ],
    ids=["all is done", "log behind", "not applied", "another leader", "new term", "one is dead"],
)
def test_a_cluster_is_settled_when_all_have_applied_its_leaders_log(emitted, settled) -> None:
    emitted = [(1, what) if isinstance(what, ServerState) else what for what in emitted]
    view = folded(*cluster(3, leader=3, term=2, log=entries(1, 2)), *emitted)
    assert Condition("settled").holds(view) == settled


def test_a_leader_whose_own_term_has_no_entry_yet_has_not_settled_its_cluster() -> None:
    assert not Condition("settled").holds(folded(*cluster(3, leader=1, term=2, log=entries(1))))
    assert not Condition("settled").holds(folded(*cluster(3)))


@pytest.mark.parametrize(
    ("emitted", "reason"),
    [
        (
            [
                *cluster(3, leader=3, term=1),
                ServerExited(S3, 83, "killed", expected=True, status=-9),
            ],
            "S3 is down",
        ),
        (cluster(3), "there is no leader"),
        (cluster(3, leader=1, term=2, log=entries(1)), "S1 has entries left to apply"),
    ],
)
def test_an_explanation_says_why_a_cluster_is_not_settled(emitted, reason) -> None:
    assert Condition("settled").explain(folded(*emitted)) == f"settled = false ({reason})"


def test_granted_votes_alone_are_votes() -> None:
    view = folded(*TOLD)
    view.servers[S3].election.votes = {S3: Granted(), S2: AlreadyVoted(S2)}
    assert Condition("s3.votes == [3]").holds(view)
