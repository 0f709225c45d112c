"""Comparisons whose result never depends on the cluster: who refuses them, and who plays them."""

import pytest
from click.testing import CliRunner

from raftviz import scenarios
from raftviz.api.lab import Answer
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.commands.language import CommandText
from raftviz.lesson import load
from raftviz.lesson.library import names
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.variables import variables
from raftviz.script.loader import load_script
from tests.raftviz.model.conditions.test_condition import VIEW
from tests.raftviz.tui.harness import explorer, lab_of, show
from tests.raftviz.tui.scenes import replication

LESSON = '+++\ntitle = "T"\nservers = 3\n+++\n## First\n```toml\n{}\n```\nSome text.\n'
TASK = 'task = "Kill S2."\nsolution = ["kill 2"]\n'


def run(condition):
    return CliRunner().invoke(main, ["run", "--in-process", "-"], input=f"expect {condition}")


@pytest.mark.parametrize(
    ("condition", "reason"),
    [
        ('term != "2"', '1:13: term (a number) is never equal to "2" (a string)'),
        ("leader != s1", "is never equal to a server"),
        ("settled != 1", "true or false"),
        ("true || s1.kv.x != 5", "a value of kv (a string)"),
        ('true || s1["kv"]["x"] != 5', "a value of kv (a string)"),
        ("last.answer != 5", "in quotes"),
        ('!("1" in voters)', "an id (a number)"),
        ("!(1 in s1.kv)", "a key of kv"),
        ('!(term in [1, "2"])', '"2" (a string)'),
        ('voters != ["1", "2"]', "an id (a number)"),
        ("s1 != last", "a server is never an operation"),
        ('size(voters) + 1 != "4"', "a number is never equal"),
        ('messages.all(m, m.src != "S1")', "src (a number)"),
        ('!messages.exists(m, m.term > "1")', "cannot be compared"),
        ('!("1" in servers.filter(s, s.alive).map(s, s.id))', "id (a number)"),
        ("servers.all(s, s.log.all(e, e.command != 1))", "command (a string)"),
        ('S2.Role != "LEADER"', '"leader"'),
        ("s2.role != leader", '"leader"'),
        ("servers.all(s, 'crashed' != s.role)", '"dead"'),
        ('["dead", "folower"].all(r, r != s1.role)', 'role is never "folower"'),
        ('!("Leader" in servers.map(s, s.role))', 'role is never "Leader"'),
        ('!s1.role.startsWith("Lead")', 'role never starts with "Lead"'),
        ('!(last.outcome in ["ok", "timeout"])', '"unknown"'),
        ('!("okay" in [s1.role, last.outcome])', 'role is never "okay"'),
        ('!(s1.role in [s2.role, "folower"])', 'role is never "folower"'),
        ('["ok", "lead"].all(w, w in [s1.role, last.outcome])', 'role is never "lead"'),
        ("last.outcome != s1.role", "outcome is never equal to role"),
        ('last.kind != "append"', '"put"'),
        ('operations.all(o, o.kind != "append")', '"put"'),
        ('messages.all(m, m.kind != "RequestVote")', '"request_vote"'),
        ('messages.all(m, m.kind != "put")', '"request_vote"'),
        ('!("vote_twice" in s1.broken)', '"vote-twice"'),
        ("s1.voted_for != -1", "voted_for is never -1"),
        ("term != 1.5", "term is never 1.5"),
        ('!servers.exists(s, s.log[0].role == "leader")', "an entry has no role"),
    ],
)
def test_run_refuses_an_impossible_comparison(condition, reason):
    result = run(condition)
    assert (result.exit_code, result.stdout) == (2, "")
    assert reason in result.stderr


@pytest.mark.parametrize(
    "condition",
    [
        "leader != null && !(null in voters) && term in [3, null]",
        "term == 3.0 && time != 7 && term != 2u && s1.term - 9 != -1",
        's1.role != "pre-candidate" && s1.role != s2.role',
        's2.role == "lead" + "er" && s2.role.endsWith("er")',
        'true || s1.kv.role == "admin"',
        """last.value != "(s1.role == 'x')" """,
        '["leader"].all(r, s2.role == r)',
        "term in servers.map(s, s.alive ? s.term : -1)",
        "term == (leader > 0 ? 3 : -1) && -term == -3",
        's1.role == (s1.paused ? "paused" : s1.role)',
        's2.role.startsWith(s2.paused ? "paused" : "lead")',
        "(servers.map(s, s.term) + [-1]).exists(t, t == term)",
        '["leader", "other"][0] == s2.role',
        '["a"].all(term, term == "a") && term == 3',
        '[1, "a"] == [1, "a"] && [1, "a"].exists(v, v == 1)',
        '"ok" in [s1.role, last.outcome] || "leader" in [s2.role, last.outcome]',
        "s1.role in [last.outcome, s1.role] && 3 in [s1.role, term]",
        '["ok", "leader"].exists(w, w in [s2.role, last.outcome])',
        'dyn(term) != "2" && string(term) == "3" && "role" in s1',
        '!("vote-twice" in s1.broken) && start.s1.term <= s1.term',
    ],
)
def test_a_possible_comparison_is_valid(condition):
    assert Condition(condition).impossible == []
    assert Condition(condition).holds(VIEW, {"start": variables(VIEW)})


@pytest.mark.parametrize(
    "condition",
    [
        "[[1]]" + ".map(a,a+a+a+a)" * 60,
        "[1]" + ".map(a,[[a],[a]])" * 32 + "==[1]" + ".map(a,[[a]])" * 32,
    ],
    ids=["sums", "nested"],
)
def test_the_types_of_huge_values_are_checked_without_building_them(condition):
    assert Condition(condition).impossible == []


def test_the_declarations_describe_the_values_of_the_variables():
    from raftviz.cel.types import ValueKind, literal
    from raftviz.model.conditions.declarations import declarations

    def check(declared, value):
        if declared.fields:
            assert declared.fields.keys() == value.keys()
            for name, part in value.items():
                check(declared.fields[name], part)
        elif isinstance(value, list | dict):
            assert declared.kind is (ValueKind.LIST if isinstance(value, list) else ValueKind.MAP)
            for part in value if isinstance(value, list) else value.values():
                check(declared.elements[0], part)
        else:
            assert declared.kind is literal(value).kind, declared
            assert not declared.words or value in declared.words
            assert declared.is_natural == (type(value) is int), declared

    values = variables(VIEW)
    check(declarations(values)["start"], values)


async def test_the_explorer_refuses_a_typed_one():
    verbs = "step until", "run until", "back until", "fork now plus 0s run until"
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        for number, verb in enumerate(verbs, 1):
            typed = Trusted(CommandText(f'{verb} leader != "S{number}"'))
            pilot.app.actions.commands.run_typed(typed, Trusted(CommandText("kill 1")))
            await show(pilot)
            answer = pilot.app.state.prompt.last_command.answer
            assert not answer.ok, verb
            assert f'leader (a number) is never equal to "S{number}"' in answer.text, verb
            assert lab.commands == []


def test_do_sends_one_with_a_warning(monkeypatch):
    async def send(*_):
        return Answer(True, "it holds already")

    monkeypatch.setattr("raftviz.cli.attach._find_socket", lambda _: None)
    monkeypatch.setattr("raftviz.cli.attach._send", send)
    result = CliRunner().invoke(main, ["do", 'step until leader != "S1"'])
    assert (result.exit_code, result.stdout) == (0, "it holds already\n")
    assert result.stderr.startswith("warning: leader (a number) is never equal")


@pytest.mark.parametrize(("added", "status"), [("", 0), ('expect term != "2"', 2)])
def test_a_saved_session_runs_unless_an_added_expectation_has_one(added, status):
    saved = '# a recorded session\n\nfreeze\nstep until leader != "S1"\n'
    result = CliRunner().invoke(main, ["run", "--in-process", "-"], input=saved + added)
    assert result.exit_code == status
    assert "is never equal" in result.stderr


def test_a_walkthrough_opens_with_a_warning(tmp_path):
    (tmp_path / "mine.txt").write_text('expect term != "2"')
    script = load_script(str(tmp_path / "mine.txt"), {}, on_screen=True)
    (warning,) = script.walkthrough().problems
    assert warning.startswith("line 1: term (a number) is never equal")
    assert script.lines[0].condition.holds(VIEW)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "block",
    [
        TASK + """goal = '!s2.alive && term != "2"'""",
        TASK + """goal = '!s2.alive && start.term != "2"'""",
        TASK + """goal = '!s2.alive'\nhints = [{ when = 'term != "2"', text = "Kill." }]""",
        """scene = ['expect term != "2"']""",
    ],
)
def test_lesson_check_fails_although_the_lesson_plays(tmp_path, block):
    (tmp_path / "mine.md").write_text(LESSON.format(block))
    result = CliRunner().invoke(main, ["lesson", "check", str(tmp_path / "mine.md"), "--seeds=0"])
    (only_problem,) = result.output.splitlines()
    assert result.exit_code == 1
    assert only_problem.startswith("✗ line 5: First: `")
    assert 'term (a number) is never equal to "2"' in only_problem


@pytest.mark.thorough
def test_no_shipped_lesson_or_scenario_has_one():
    from raftviz.lesson.comparisons import impossible_comparisons

    steps = [step for name in names() for step in load(name).steps]
    assert [reason for step in steps for reason in impossible_comparisons(step)] == []
    lines = [line for name in scenarios.all_names() for line in load_script(name, {}).lines]
    assert [problem for line in lines for problem in line.impossible] == []
