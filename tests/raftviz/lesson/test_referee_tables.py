"""Each decision of the referee, on both sides of its conditions."""

import pytest

from raftviz.commands.language import parse
from raftviz.lesson import Step
from raftviz.lesson.notices import OUTDATED, PAST_GOAL
from raftviz.lesson.referee.effects import as_action, effects, is_on_link
from raftviz.lesson.referee.moves import Pattern, Task
from raftviz.lesson.referee.reads import may_change_logs
from raftviz.lesson.referee.referee import waits_of
from raftviz.lesson.referee.states import ServerState, change_of_roles, state_of
from raftviz.model.events import LinkChanged, ServerPaused
from tests.raftviz.lesson.test_referee import CRASH, VOTE, play
from tests.raftviz.model.test_whole_protocol import folded
from tests.support.fake_lab import cluster, entries, server_state

VIEW = folded(*cluster(3, leader=1, term=1, log=entries(1)))
LEFT_SCENE = "The fork has left this step's scene."
OVERDUE = "The expected result has not occurred, and may be out of reach."
NEVER = {"goal": "term == 99"}
KILL_LATE = VOTE | NEVER | {"solution": ("kill 3",)}
FROZEN = {"scene": ("freeze",)}


def problem(*lines, **keys):
    notice = play(*lines, **keys)[0].notice
    return notice and notice.problem


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("kill followers", "kill 2·kill 3"),
        ("restart all", "restart all"),
        ("resume all", "resume all"),
        ("pause all", "pause 1·pause 2·pause 3"),
        ("fire 1 2", "fire 1·timeout 2"),
        ("kill 9", "kill 9"),
        ("put x 1 once", "put x 1 once"),
        ("delete x", "delete x @1"),
        ("cut 1 -> all", "cut 1 -> 2·cut 1 -> 3"),
        ("cut 1 2", "cut 1 -> 2·cut 2 -> 1"),
        ("heal 1 -> all", "heal 1 -> 2"),
        ("heal 2 3", "heal 2 -> 3·heal 3 -> 2"),
        ("partition 1 3 | 2", "cut 1 -> 2·cut 2 -> 1·cut 2 -> 3·cut 3 -> 2"),
        ("bridge 2 between 1 | 3", "cut 1 -> 3·cut 3 -> 1"),
        ("ring", "ring"),
        ("clock all x2", "clock 1 x2·clock 2 x2·clock 3 x2"),
    ],
)
def test_a_command_is_split_by_server_and_link(command, expected):
    links = (
        LinkChanged(1, 2, True, VIEW.settings.delay),
        LinkChanged(1, 3, False, VIEW.settings.delay),
    )
    view = folded(*cluster(3, leader=1, term=1), *links)
    assert "·".join(sorted(map(str, effects(parse(command), view)))) == expected


@pytest.mark.parametrize(
    ("text", "is_action", "on_link"),
    [
        ("kill 1", True, False),
        ("fire 1", True, False),
        ("begin", True, False),
        ("cut 1 2", True, True),
        ("drop 1 -> 2", True, True),
        ("step", False, False),
        ("select 1", False, False),
    ],
)
def test_a_command_is_classified(text, is_action, on_link):
    assert (as_action(parse(text)) is not None, is_on_link(parse(text))) == (is_action, on_link)


@pytest.mark.parametrize(
    ("read", "leader", "rate", "last_log", "is_harmful"),
    [
        ("get x", 1, 0.0, (), True),
        ("get x stale", 1, 0.0, (), False),
        ("get x", 1, 1.0, (), False),
        ("get x", 1, 0.0, (1,), False),
        ("get x", None, 0.0, (), False),
    ],
)
def test_a_read_is_harmful_if_it_repairs_a_frozen_log(read, leader, rate, last_log, is_harmful):
    last = (3, server_state(3, term=1, log=entries(*last_log)))
    view = folded(*cluster(3, leader=leader, term=1, log=entries(1), rate=rate), last)
    assert may_change_logs(parse(read), view) == is_harmful


@pytest.mark.parametrize(
    ("pattern", "command", "matches"),
    [
        ("*", "kill 1", True),
        ("kill", "kill 1", True),
        ("kill", "stop 1", False),
        ("kill 1", "kill 2", False),
        ("put * 1", "put x 1 @2", True),
        ("put * 1", "put x 2", False),
        ("put ? *", "put x 1", False),
    ],
)
def test_a_pattern_matches_a_command_as_written(pattern, command, matches):
    assert Pattern.parse(pattern).matches(parse(command)) == matches


@pytest.mark.parametrize(
    ("keys", "has_unnamed_moves"),
    [
        ({}, False),
        ({"par": 1}, True),
        ({"moves": ("kill", "timeout")}, False),
        ({"moves": ("kill", "kill")}, True),
        ({"moves": ("kill", "*")}, False),
        ({"moves": ("*",)}, True),
    ],
)
def test_a_task_may_leave_actions_to_the_student(keys, has_unnamed_moves):
    step = Step("Step", "Text", solution=("kill 1", "step", "timeout 2"), **keys)
    assert Task(step, strict=True).has_unnamed_moves == has_unnamed_moves


@pytest.mark.parametrize(
    ("keys", "strict", "given", "pending", "strays", "repairs"),
    [
        ({}, True, "kill 2", 1, "kill 2", "restart 2"),
        ({}, True, "pause 2", 1, "pause 2", "resume 2"),
        ({}, True, "pause 1", 1, "pause 1", ""),
        ({}, True, "kill 3·kill 2", 0, "kill 2", ""),
        ({}, True, "pause 2·resume 2", 1, "", ""),
        ({}, False, "kill 2·kill 1·get x", 0, "", ""),
        ({}, False, "timeout 2", 1, "timeout 2", ""),
        ({"allow": ("timeout",)}, True, "timeout 2", 1, "", ""),
        ({"par": 1}, True, "timeout 2", 0, "", ""),
        ({"moves": ("kill *", "kill 3")}, True, "kill 2 3", 0, "", ""),
    ],
)
def test_a_stray_action_and_its_repair(keys, strict, given, pending, strays, repairs):
    task = Task(Step("Step", "Text", solution=("kill 3",), **keys), strict=strict)
    tally = task.tally([task.resolve(parse(line), VIEW) for line in given.split("·")])
    found = ("·".join(map(str, commands)) for commands in (tally.strays, tally.repairs))
    assert (len(tally.pending), *found) == (pending, strays, repairs)


@pytest.mark.parametrize(
    ("solution", "expected"),
    [
        ("kill 1", {}),
        ("thaw·kill 1", {0: (None, 0)}),
        ("kill 1·links·wait 1s·advance 2s·step", {1: (None, 3)}),
        ("wait 1s·wait term > 1 within 2s·wait 4s", {0: ("term > 1", 7)}),
        (
            "kill 1·kill 2·wait 1s·step until term > 1·kill 3·step",
            {2: ("term > 1", 1), 3: (None, 0)},
        ),
    ],
)
def test_the_waits_of_a_solution(solution, expected):
    waits = waits_of(map(parse, solution.split("·")))
    found = {n: (wait.condition and wait.condition.text, wait.seconds) for n, wait in waits.items()}
    assert found == expected


@pytest.mark.parametrize(
    ("roles", "term", "change"),
    [
        ("follower follower follower", 1, None),
        ("follower follower follower", 2, "S1 is now a follower in term 2"),
        ("follower candidate leader", 2, "S3 is now the leader in term 2"),
        ("follower candidate follower", 2, "S2 is now a candidate in term 2"),
        ("follower down paused", 1, "S2 is now down"),
        ("follower follower paused", 1, "S3 is now paused"),
    ],
)
def test_the_most_notable_change_of_a_role_is_described(roles, term, change):
    before = [ServerState(n, "follower", 1, (0, 0)) for n in (1, 2, 3)]
    now = [ServerState(n, role, term, (0, 0)) for n, role in enumerate(roles.split(), 1)]
    assert change_of_roles(before, now) == change


def test_a_paused_server_has_no_role_in_a_state():
    view = folded(*cluster(2, leader=1, term=1), ServerPaused(2))
    assert [server.role for server in state_of(view)] == ["leader", "paused"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lines", "keys", "expected"),
    [
        (["begin"], CRASH, "`begin` is not part of this task."),
        (["fork 1ms", "advance 2ms", "fork 2ms"], CRASH, LEFT_SCENE),
        (["fork 1ms", "fork event {start}"], CRASH, LEFT_SCENE),
        (["kill 1", "fork event {start}"], VOTE, None),
        (["timeout 2", "advance 1s", "fork 500ms"], VOTE | NEVER, None),
        (["thaw", "wait 1s", "cut 1 2", "kill 3"], KILL_LATE | {"allow": ("cut",)}, None),
        (["kill 2 3"], CRASH, "`kill 2 3` is not part of this task."),
        (
            ["thaw", "wait leader != 0", "kill 3"],
            KILL_LATE,
            "Time ran",
        ),
        (["thaw", "wait 1s"], VOTE | {"moves": ()} | NEVER, None),
        (["thaw", "wait 1s"], VOTE | NEVER | {"solution": ("thaw", "timeout 2")}, None),
        (["wait 1s"], CRASH | {"scene": ("kill 1",)}, None),
        (["wait 20ms"], {"holds": "time == start.time"}, OUTDATED.problem),
        (["wait 20ms"], {"holds": "time > start.time"}, None),
    ],
)
def test_a_notice_says_how_the_scene_was_left(lines, keys, expected):
    found = problem(*lines, **keys)
    assert (found and found[: len(expected or found)]) == expected


FEW_HEARTBEATS = {"settings": "heartbeat 100ms"}
WAITS = ("kill 1", "wait term == 99 within 1s", "kill 2")
ELECTION_THEN_MOVE = {"solution": ("kill 1", "wait leader > 1", "kill 2"), "allow": ("cut",)}


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lines", "keys", "expected"),
    [
        (["kill 1", "wait 2.9s"], {"solution": ("kill 1",)}, None),
        (["wait 1s", "kill 1", "wait 2.9s"], {"solution": ("kill 1",)}, None),
        (["wait 3.1s"], {"solution": ("wait 1s",)}, OVERDUE),
        (["wait 3.1s"], {"solution": ("wait term == 99", "kill 1")}, None),
        (["wait 3.1s"], {"solution": ("wait term == 99 within 1s", "kill 1")}, OVERDUE),
        (["wait 3s", "kill 1", "wait 1s"], {"solution": ("kill 1",)}, None),
        (["wait 0.1s", "kill 1", "wait 3.1s"], {"solution": ("wait alive == 3", *WAITS)}, OVERDUE),
        (["kill 1", "wait 1s", "cut 2 3", "wait 3.1s"], ELECTION_THEN_MOVE, None),
        (["wait 3.1s"], {"solution": ("wait 1s",), "scene": ("kill 2 3", "load 1/s")}, OVERDUE),
        (["wait 3.1s"], {"solution": ("kill 1",), "par": 1}, None),
        (["kill 1", "wait 3.1s"], {"solution": WAITS}, OVERDUE),
        (["kill 1", "wait 3.1s"], {"solution": ("kill 1", "wait leader > 1", "kill 2")}, None),
        (["wait 3.1s"], {"solution": ("kill 1",), "moves": ()}, None),
        (["kill 1", "wait 3.1s"], {"solution": ("kill 1",), "moves": (), "allow": ("*",)}, None),
        (
            ["kill 3", "wait 3.1s"],
            {"solution": ("kill 1",), "moves": (), "allow": ("*",)},
            "The goal is overdue, and S3 is still down.",
        ),
    ],
)
def test_a_goal_is_overdue_only_if_nothing_else_is_awaited(lines, keys, expected):
    assert problem(*lines, **NEVER, **FEW_HEARTBEATS, **keys) == expected


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lines", "keys", "is_waiting"),
    [
        ([], {"solution": ("kill 1",)}, False),
        (["kill 1"], {"solution": ("kill 1", "wait 1s")}, True),
        (["kill 1"], {"solution": ("kill 1", "step")}, False),
        (["kill 1"], {"solution": ("kill 1", "kill 2"), "moves": ("kill 1",)}, False),
    ],
)
def test_the_student_waits_once_only_time_is_needed(lines, keys, is_waiting):
    assert play(*lines, **NEVER, **keys)[0].is_waiting == is_waiting


KILLED = {"goal": "!s3.alive", "solution": ("kill 3",), **FROZEN}


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("lines", "keys", "expected"),
    [
        (["kill 3", "freeze", "step"], KILLED, None),
        (["kill 3", "timeout 2"], KILLED, PAST_GOAL.problem),
        (["kill 3", "advance 1ms"], KILLED | {"holds": "time == start.time"}, PAST_GOAL.problem),
        (["kill 3", "wait 1s", "thaw"], KILLED | {"scene": (), "holds": "rate > 0"}, None),
        (["kill 3", "begin"], KILLED, PAST_GOAL.problem),
        (["kill 3"], KILLED | {"version": 1}, None),
        (["kill 3"], KILLED | {"version": 1, "holds": "s3.alive"}, None),
        (["kill 3", "restart 3"], KILLED | {"version": 1}, "After `restart 3`, the cluster may"),
        (["kill 3", "kill 2"], KILLED | {"version": 1}, PAST_GOAL.problem),
    ],
)
def test_an_explanation_stands_while_its_claim_and_its_state_hold(lines, keys, expected):
    run, _ = play(*lines, **keys)
    found = run.notice and run.notice.problem
    assert (run.goal_met, found and found[: len(expected or found)]) == (True, expected)
