"""The rules of a challenge, on events that no lab has to produce."""

import pytest

from raftviz.commands.language import parse
from raftviz.exam.homework import MAX_COMMANDS, MAX_SECONDS, Solution
from raftviz.lesson import Step
from raftviz.lesson.challenge.rules import ChallengeRules, allowed_text, count
from raftviz.model.events import CommandBegun, CommandGiven, Event, Warned
from tests.raftviz.model.test_whole_protocol import folded
from tests.support.fake_lab import cluster, started

VIEW = folded(*cluster(3, leader=1, term=1))
CHALLENGE = Step("Step", "Text", par=2, revision=3)
OTHER_EVENT = Warned("an event without a command")


def attempt(step=CHALLENGE):
    rules = ChallengeRules()
    rules.begin_attempt(step)
    return rules


def observe(rules, what, at=1.0):
    return rules.observe(Event(1, at, at, 0, what), VIEW)


def refused(number, text):
    return CommandGiven(text, False, "refused", number)


@pytest.mark.parametrize(
    ("text", "answer", "answered_at", "is_logged", "used"),
    [
        ("kill 2", CommandGiven("kill 2", True, "done", 1), 1.0, True, 1),
        ("kill 2", refused(1, "kill 2"), 1.0, False, 0),
        ("kill 2", refused(2, "kill 2"), 1.0, True, 1),
        ("put x 1", refused(1, "put x 1"), 1.5, True, 1),
        ("step", refused(1, "step"), 1.0, True, 0),
        ("step server 2 timer", refused(1, "step server 2 timer"), 1.0, False, 0),
        ("step timer 3", refused(1, "step timer 3"), 1.0, False, 0),
        ("links", CommandGiven("links", True, "", 1), 1.0, False, 0),
    ],
)
def test_an_action_counts_unless_it_is_refused_at_once(text, answer, answered_at, is_logged, used):
    rules = attempt()
    assert observe(rules, CommandBegun(1, text)) is None
    assert observe(rules, answer, answered_at) is None
    rules.goal_reached(VIEW)
    logged = [(1.0, text)] if is_logged else []
    assert rules.solution == Solution(3, (*logged, (VIEW.monotonic, "freeze")))
    assert rules.used == count(rules.solution) == used


@pytest.mark.parametrize(
    ("text", "used"),
    [
        ("step server 2 timer", 1),
        ("step server 2", 1),
        ("step timer", 1),
        ("step message", 1),
        ("step server 2 timer 3", 3),
        ("fire 2", 1),
        ("step 5", 0),
        ("step event", 0),
        ("step server 2 event", 0),
        ("step until s2.term == 4", 0),
        ("advance 1s", 0),
    ],
)
def test_a_time_control_counts_if_it_can_change_the_order(text, used):
    rules = attempt()
    assert observe(rules, CommandBegun(1, text)) is None
    rules.goal_reached(VIEW)
    assert rules.used == count(rules.solution) == used


def test_a_new_attempt_starts_from_nothing(monkeypatch):
    monkeypatch.setattr("raftviz.lesson.challenge.rules.MAX_EVENTS", 1)
    rules = ChallengeRules()
    assert rules.used == 0
    for _ in range(2):
        rules.begin_attempt(CHALLENGE)
        assert (rules.used, rules.solution) == (0, None)
        assert observe(rules, CommandBegun(1, "kill 2")) is None
        rules.goal_reached(VIEW)
    assert observe(rules, OTHER_EVENT).startswith("it has reached the limit of 1000 commands, 1 ev")


def test_an_attempt_ends_before_its_solution_would_exceed_a_hand_in():
    rules = attempt()
    violations = [observe(rules, CommandBegun(number, "step")) for number in range(MAX_COMMANDS)]
    assert [violation is None for violation in violations] == [True] * (MAX_COMMANDS - 1) + [False]
    assert observe(attempt(), OTHER_EVENT, MAX_SECONDS) is None
    assert "limit" in observe(attempt(), OTHER_EVENT, MAX_SECONDS + 0.001)


def test_a_step_without_a_par_has_no_rules():
    rules = attempt(Step("Step", "Text", allow=("kill",)))
    assert rules.refusal(parse("begin"), VIEW) is None
    assert observe(rules, started()) is None
    rules.goal_reached(VIEW)
    assert (rules.solution, rules.flaw_of_solution()) == (None, None)
    assert rules.standing(Step("Step", "Text"), is_solved=True) == ""


@pytest.mark.parametrize(
    ("used", "solved", "flaw"),
    [
        (0, "2 under par", None),
        (2, "par", None),
        (3, "1 over par", "its solution has 3 commands, but par is 2"),
    ],
)
def test_the_count_of_commands_is_compared_with_par(used, solved, flaw):
    rules = attempt()
    for number in range(used):
        observe(rules, CommandBegun(number, "timeout 2"))
    assert rules.standing(CHALLENGE, is_solved=True) == f"Commands: {used}, which is {solved}."
    assert rules.standing(CHALLENGE, is_solved=False).startswith(f"Commands: {used}, par 2. Allow")
    assert rules.flaw_of_solution() == flaw


@pytest.mark.parametrize(
    ("allow", "text"),
    [
        ((), "any command but break, mend, transfer, members, snapshot, disk, chaos, load"),
        (
            ("*", "disk", "load"),
            "any command but break, mend, transfer, members, snapshot, chaos, disk, load",
        ),
        (("kill 1", "cut"), "kill 1, cut"),
    ],
)
def test_the_allowed_commands_are_described(allow, text):
    assert allowed_text(Step("Step", "Text", par=1, allow=allow)) == text


def test_a_refusal_quotes_the_start_of_a_long_command():
    rules = attempt(Step("Step", "Text", par=1, allow=("kill",)))
    quoted, _, reason = rules.refusal(parse(f"put x {'y' * 99}"), VIEW).partition(" is not ")
    assert (len(quoted), reason) == (40, "allowed; this challenge allows kill")


@pytest.mark.parametrize("text", ["members 1 2", "snapshot 2"])
def test_the_wildcard_allows_members_and_snapshot_only_by_name(text):
    verb, *_ = text.split()
    by_wildcard = attempt(Step("Step", "Text", par=1, allow=("*",)))
    by_name = attempt(Step("Step", "Text", par=1, allow=("*", verb)))
    assert "is not allowed" in by_wildcard.refusal(parse(text), VIEW)
    assert by_name.refusal(parse(text), VIEW) is None
