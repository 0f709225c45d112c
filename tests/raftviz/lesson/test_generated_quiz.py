"""Generated questions on real servers, which are compared with each question's text."""

import asyncio
import re
from functools import cache

import pytest

from raftviz.api.options import LabOptions
from raftviz.exam.questions import KINDS, generate
from raftviz.lab.launch.batch import run_batch
from raftviz.lesson import load, outlines
from raftviz.lesson.proof import UNHURRIED_LINES, Proof
from raftviz.lesson.quiz.generated import PRESENTATION, generated_quiz, mixed_quiz
from raftviz.lesson.quiz.questions import draw, eligible
from raftviz.lesson.quiz.score import Score
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.conditions.variables import variables
from raftviz.model.view import ClusterView
from tests.support import sample

generate_once = cache(generate)


def numbers(text):
    return [int(number) for number in re.findall(r"\d+", text)]


class Cluster:
    """What the servers store and send at one moment."""

    def __init__(self, view):
        values = variables(view)
        self.servers = {fields["id"]: dict(fields) for fields in values["servers"]}
        self.logs = tuple(
            tuple(e["term"] for e in fields["log"]) for fields in self.servers.values()
        )
        self.kinds = [
            (message["kind"], message["src"], message["dst"]) for message in values["messages"]
        ]
        self.match_indexes = {
            n: {peer: progress.match_index for peer, progress in server.progress.items()}
            for n, server in view.servers.items()
        }
        self.messages = [flight.message for flight in view.flights.values()]

    def request(self, src, dst):
        (message,) = (sent for sent in self.messages if (sent.src, sent.dst) == (src, dst))
        return message

    def reply(self, src, dst):
        (kind,) = (kind for kind, *link in self.kinds if link == [src, dst])
        return kind


def check_possible(question, right, before, after, _history):
    assert before.logs == ((), (), ())
    differing = [n for n in (1, 2, 3) if after.logs[n - 1] != question.logs[n - 1]]
    if right.startswith("Yes"):
        assert differing == []
        return
    (server,) = differing
    assert after.servers[server]["term"] == question.logs[server - 1][-1]
    if "violate" in right:
        assert any(kind == "append_refused" and src == server for kind, src, _ in after.kinds)
    else:
        assert after.servers[server]["role"] == "candidate"
        assert list(after.servers[server]["votes"]) == [server]


def check_winners(question, right, _before, after, history):
    leaders = {
        n
        for moment in history
        for n, server in moment.servers.items()
        if server["role"] == "leader"
    }
    assert sorted(leaders) == numbers(right)
    assert after.logs == question.logs


def check_safe(question, right, _before, after, _history):
    log, safe = question.logs[numbers(question.prompt)[0] - 1], sum(numbers(right))
    assert all(
        other_log[:safe] == log[:safe] and other_log[: safe + 1] != log[: safe + 1]
        for other_log in after.logs
    )


def check_append(question, right, before, after, _history):
    follower, term, commit, leader, *fields = numbers(question.situation)
    sent, was = before.request(leader, follower), before.servers[follower]
    assert (was["term"], was["commit"]) == (term, commit)
    entries = [entry.term for entry in sent.entries]
    assert fields == [
        sent.term,
        sent.prev_log_index,
        sent.prev_log_term,
        *entries,
        sent.leader_commit,
    ]
    state = (
        [after.servers[follower]["commit"]] if "commit" in right else [*after.logs[follower - 1]]
    )
    if "accepts" in right:
        assert (after.reply(follower, leader), state) == ("append_ok", numbers(right))
    else:
        assert (after.reply(follower, leader), after.logs) == ("append_refused", before.logs)


def check_vote(question, right, before, after, _history):
    voter, term, voted_for, candidate, new_term, last_index, last_term = numbers(question.situation)
    sent, was = before.request(candidate, voter), before.servers[voter]
    assert (was["term"], was["voted_for"]) == (term, voted_for)
    assert (sent.term, sent.last_log_index, sent.last_log_term) == (new_term, last_index, last_term)
    outcome = type(after.request(voter, candidate).outcome).__name__
    assert {"Granted": "grants", "AlreadyVoted": "voted", "LogBehind": "up-to-date"}[
        outcome
    ] in right


def check_commit(question, right, before, after, _history):
    leader, term, _, *matches = numbers(question.situation)
    assert (before.servers[leader]["role"], before.servers[leader]["term"]) == ("leader", term)
    assert after.match_indexes[leader] == dict(zip(matches[::2], matches[1::2], strict=True))
    assert [after.servers[leader]["commit"]] == numbers(right)


async def prove(question):
    """Play a question's proof as the quiz does, and check the servers before and after it."""

    async def main(lab):
        view, history = ClusterView(), []
        run = WatchedRun(generated_quiz([question], "Quiz"), lab, view)

        async def follow():
            while events := await lab.next_events():
                for event in events:
                    view.apply(event)
                run.view_changed(events)
                if run.ready:
                    history.append(Cluster(view))

        async with asyncio.TaskGroup() as tasks:
            following = tasks.create_task(follow())
            await run.go(0)
            before, start = Cluster(view), asyncio.get_running_loop().time()
            assert not run.goal_met
            assert question.kind == "possible" or before.logs == question.logs
            # An AppendEntries states leaderCommit, and ``check_append`` checks its receiver.
            stated = numbers(question.situation)[-1] if question.kind == "append" else 0
            assert max(server["commit"] for server in before.servers.values()) == stated
            run.pass_by()
            assert await Proof(run.attempt).play()
            assert asyncio.get_running_loop().time() - start < UNHURRIED_LINES + 1
            assert not view.verdicts
            right = question.choices[question.answer]
            globals()[f"check_{question.kind}"](question, right, before, Cluster(view), history)
            following.cancel()

    await run_batch(LabOptions(servers=len(question.logs), seed=1, in_process=True), main)


@pytest.mark.thorough
@pytest.mark.parametrize("count", [1, pytest.param(15, marks=pytest.mark.slow, id="many")])
@pytest.mark.parametrize("kind", KINDS)
async def test_real_servers_do_what_the_answer_says(kind, count):
    for question in generate_once(str(sample.seed(1)), len(KINDS) * sample.size(count)):
        if question.kind == kind:
            await prove(question)


def test_logs_that_are_printed_as_text_say_what_their_numbers_are():
    (step,) = generated_quiz(generate("1", 1, kinds=["possible"]), "Quiz").steps
    before_logs = step.narrative.partition("S1:")[0]
    assert "term" in before_logs


def test_a_missed_question_names_a_lesson_of_its_topic():
    topics = {outline.name: outline.topic for outline in outlines()}
    quiz = generated_quiz(generate("1", len(KINDS)), "Quiz")
    quiz.answers.update(dict.fromkeys(range(len(KINDS))))
    assert set(Score.of(quiz).revisit) == {name for _, name, _ in PRESENTATION.values()}
    assert all(item.lesson.topic == topics[item.lesson.name] for item in quiz.items)


@pytest.mark.thorough
def test_the_quiz_of_a_seed_is_half_generated():
    pool, quiz = eligible(), mixed_quiz(7, 10)
    assert quiz.steps[:5] == draw(pool, 7, 5).steps
    assert [step.question.why for step in quiz.steps[5:]] == [
        question.why for question in generate("7", 5)
    ]
    assert len(mixed_quiz(7, 1).steps) == 1
    assert len({step.id for step in draw(pool, 7, len(pool)).steps}) == len(pool)


@pytest.mark.thorough
def test_a_quiz_goes_on_when_the_lessons_have_no_more_questions(monkeypatch):
    pool = eligible([load("elections")])[:2]
    monkeypatch.setattr("raftviz.lesson.quiz.generated.pool_of", lambda _: pool)
    count = 2 * len(pool) + 2
    assert len({step.id for step in mixed_quiz(7, count).steps}) == count
