"""The rules of a challenge, its hand-in, and the replay that grades it."""

import asyncio
import csv
import gc
import json
from contextlib import asynccontextmanager, closing
from dataclasses import replace
from pathlib import Path

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands.language import parse
from raftviz.exam.homework import Assignment, HandIn, HomeworkError, Solution
from raftviz.lab.backends.launcher import start_launcher
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.lab.launch.processes import ProcessEnvironments
from raftviz.lesson import LessonRun, SceneError
from raftviz.lesson.challenge.replay import replay
from raftviz.lesson.challenge.rules import ChallengeRules
from raftviz.lesson.homework import SavedAnswers, challenges, read_hand_in
from raftviz.model.view import ClusterView
from tests.raftviz.cli.test_main import raftviz

OWN = str(Path(__file__).parents[2] / "compatibility/golden/hand-ins/2/own.md")
WEEK = Assignment.parse("week4.challenges")
DEPOSE, WRITE = 0, 1


def solution(*commands, revision=2):
    """Return a solution that gives these commands at 1 s, and then lets 1 s pass."""
    return Solution(revision, (*((1.0, line) for line in (*commands, "thaw")), (2.0, "freeze")))


@asynccontextmanager
async def attempting(lesson, index, lab):
    view = ClusterView()
    rules = ChallengeRules()
    run = LessonRun(lesson, lab, view, rules=rules)

    async def follow():
        while events := await lab.next_events():
            for event in events:
                view.apply(event)
            run.view_changed(events)

    following = asyncio.create_task(follow())
    try:
        await run.go(index)
        yield run, rules
    finally:
        following.cancel()
        run.stop()


def played(index, *lines, then=lambda run, rules: (run, rules), **changes):
    """Give commands as another viewer would, or else play the step's solution."""
    lesson = challenges(OWN)
    lesson = replace(lesson, steps=(replace(lesson.steps[index], **changes),))

    async def main(lab):
        async with attempting(lesson, 0, lab) as (run, rules):
            for line in lines:
                await run.send(line)
            if not lines:
                await run.solve()
            return then(run, rules)

    return asyncio.run(run_batch(LabOptions(3, seed=1, in_process=True), main))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("allow", "allowed", "refused"),
    [
        ((), "kill 2·put x 1", "break vote-twice·mend·transfer 2·disk 1 full·chaos on·load 5/s"),
        (("*", "transfer"), "transfer 2·get x", "mend·fork 1s·begin"),
        (("kill 1", "cut"), "kill leader·isolate 2·step·links", "kill 2·kill 1 2·fire 2·get x"),
    ],
)
def test_only_allowed_commands_and_time_controls_are_accepted(allow, allowed, refused):
    def refusals(run, _):
        return [line for line in f"{allowed}·{refused}".split("·") if run.refusal(parse(line))]

    assert played(DEPOSE, "links", then=refusals, allow=allow) == refused.split("·")


@pytest.mark.thorough
def test_only_actions_that_the_lab_accepts_count():
    run, rules = played(
        DEPOSE, "restart 2", "step 3", "links", "kill 1", "timeout 3", "advance 100ms"
    )
    assert rules.standing(run.step, is_solved=run.goal_met) == "Commands: 2, which is par."
    assert "restart 2" not in dict(map(reversed, rules.solution.commands))
    assert replay(challenges(OWN), DEPOSE, rules.solution) == 2


@pytest.mark.thorough
def test_a_replay_leaves_no_pending_task(caplog):
    lesson = challenges(None)
    [index] = [at for at, step in enumerate(lesson.steps) if step.id.endswith("change-of-leader")]
    commands = (0.03, "timeout 2"), (0.03, "step"), (0.04, "thaw"), (0.06, "freeze")
    gc.collect()
    caplog.clear()
    assert replay(lesson, index, Solution(1, commands)) == 1
    gc.collect()
    assert [record.message for record in caplog.records if record.name == "asyncio"] == []


@pytest.mark.thorough
def test_a_step_out_of_turn_counts_and_keeps_its_point():
    goal = 's3.role == "candidate"'
    lines = "kill 1", "step server 3 timer", "advance 1ms"
    run, rules = played(DEPOSE, *lines, goal=goal, allow=("kill",))
    assert rules.standing(run.step, is_solved=run.goal_met) == "Commands: 2, which is par."
    assert replay(run.lesson, 0, rules.solution) == 2


@pytest.mark.thorough
@pytest.mark.parametrize("cheat", ["transfer 3", "transfer 3\n", "fork now", "begin"])
def test_a_forbidden_command_of_another_viewer_voids_the_attempt(cheat):
    run, rules = played(DEPOSE, cheat, "freeze", "kill 1", "timeout 3", "advance 1s")
    assert (run.goal_met, rules.solution) == (False, None)
    assert "does not count" in run.notice.text


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("changes", "problem"),
    [({"par": 1}, "2 commands, but par is 1"), ({"allow": ("kill",)}, "timeout 3 is not allowed")],
)
def test_a_model_solution_must_keep_the_rules(changes, problem):
    with pytest.raises(SceneError, match=problem):
        played(DEPOSE, **changes)


@pytest.mark.thorough
def test_a_goal_that_holds_only_during_a_command_replays():
    goal = 's3.role == "candidate" && size(s3.votes) == 1 && s2.term == s3.term'
    run, rules = played(DEPOSE, "timeout 3", "advance 1s", goal=goal)
    assert replay(run.lesson, 0, rules.solution) == 1


@pytest.mark.thorough
async def test_a_solution_on_real_processes_at_the_pace_of_the_host_replays_exactly():
    lesson, directory = challenges(OWN), RunDirectory(None)
    lines = [
        "step 2",
        "thaw",
        "timeout 2",
        "run until leader == 2 && settled",
        "kill 1",
        "step",
        "thaw",
        "timeout 3",
    ]
    with closing(start_launcher()) as launcher:
        lab = EmbeddedLab(ProcessEnvironments(directory, launcher).create)
        await lab.start(LabOptions(3, seed=1))
        try:
            async with attempting(lesson, DEPOSE, lab) as (run, rules):
                for line in (*lines, "run until leader == 3"):
                    await run.send(line)
                await run.settle()
                elected = run._link.view.time
        finally:
            await lab.close()
            directory.remove()
    step = lesson.steps[DEPOSE]
    punctual = replace(
        step, goal=f"{step.goal} && time > {elected - 1e-6} && time < {elected + 1e-6}"
    )
    assert (
        await asyncio.to_thread(replay, replace(lesson, steps=(punctual,)), 0, rules.solution) == 3
    )


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("given", "problem"),
    [
        (solution("kill 1", "timeout 3", revision=1), "revision 1, but this is 2"),
        (solution("timeout 3"), "do not reach the goal"),
        (solution("transfer 3", "kill 1"), "transfer 3 is not allowed"),
        (solution("begin servers 9"), "begin is not allowed"),
    ],
)
def test_a_replay_rejects_a_false_solution(given, problem):
    with pytest.raises(HomeworkError, match=problem):
        replay(challenges(OWN), DEPOSE, given)


@pytest.mark.thorough
@pytest.mark.parametrize("command", ["load 5000/s put 0% get 100%", "rate max"])
def test_a_replay_ends_at_the_limits_of_work(command, monkeypatch):
    monkeypatch.setattr("raftviz.lesson.challenge.rules.MAX_EVENTS", 500)
    lesson = challenges(OWN)
    lesson = replace(lesson, steps=(replace(lesson.steps[WRITE], allow=("load",)),))
    endless = Solution(1, ((1.0, command), (1.0, "thaw"), (3600.0, "freeze")))
    with pytest.raises(HomeworkError, match="limit of 1000 commands, 500 events"):
        replay(lesson, 0, endless)
    monkeypatch.setattr("raftviz.lesson.challenge.replay.MAX_CPU_SECONDS", -1)
    with pytest.raises(HomeworkError, match="CPU time"):
        replay(lesson, 0, endless)


@pytest.mark.parametrize(
    "commands",
    [
        [],
        [[1, "step"]] * 1001,
        [[1e9, "step"]],
        [[float("nan"), "step"]],
        [[1, "step # \nmend"]],
        [[1, "save notes.txt"]],
        [[1, "wait 5s"]],
        ["step"],
    ],
)
def test_a_hand_in_has_only_timed_lab_commands(commands):
    document = json.loads(HandIn(WEEK, "a", solutions={"write": solution()}).serialize())
    document["items"][0]["commands"] = commands
    with pytest.raises(HomeworkError, match="item 1: expected"):
        HandIn.parse(json.dumps(document), WEEK)


def test_the_shortest_solution_of_the_newest_revision_is_kept(tmp_path):
    short, long = solution("kill 1", "step", "step"), solution("kill 1", "kill 2")
    revised = replace(long, revision=3)
    for new, kept in ((long, long), (short, short), (long, short), (revised, revised)):
        answers = SavedAnswers(HandIn(WEEK, "alice"), tmp_path)
        answers.save(solved=("depose", new))
        assert read_hand_in(answers.path, WEEK).solutions == {"depose": kept}


def test_an_unknown_challenge_is_reported_and_never_opened(tmp_path):
    SavedAnswers(HandIn(WEEK, "alice"), tmp_path).save(solved=(OWN, solution()))
    result = raftviz("grade", str(WEEK), str(tmp_path), "--lesson", OWN)
    (row,) = csv.DictReader(result.stdout.splitlines())
    assert (result.exit_code, row["score"], row["status"]) == (1, "0", "rejected")
    assert "no such challenge" in row["problem"]


def test_an_assignment_needs_a_lesson_with_challenges(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    printed = raftviz("quiz", "--assign", "week4", "--lesson", OWN).stdout
    assert "raftviz grade week4.challenges --lesson " in printed
    assert "?homework=week4.challenges&lesson=own\n" in printed
    assert "has no challenges" in raftviz("quiz", "--assign", "a", "--lesson", "elections").output


def test_a_lesson_is_refused_for_an_assignment_of_questions(tmp_path):
    answers = SavedAnswers(HandIn(Assignment.parse("week3.q2.v1"), "alice"), tmp_path)
    answers.save()
    result = raftviz("grade", "week3.q2.v1", str(tmp_path), "--lesson", OWN)
    assert (result.exit_code, "sets questions" in result.output) == (2, True)
    with pytest.raises(HomeworkError, match="sets questions"):
        answers.quiz(OWN)
