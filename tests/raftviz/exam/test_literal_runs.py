"""Each generated question's key follows from its scene as it is shown, and from its text.

No test here uses the question's own proof. It reads the text, and does literally what that says.
"""

import asyncio
import re

import pytest

from raft.core.events import Role
from raft.core.messages import Appended, Granted, LogBehind
from raftviz.api.options import LabOptions
from raftviz.exam.questions import KINDS, generate
from raftviz.exam.script import settings_of
from raftviz.lab.launch.batch import run_batch
from raftviz.model.view import ClusterView
from tests.raftviz.exam import brute_force
from tests.support import sample

MAX_DELIVERIES = 40
MAX_NEW_INDEXES = 3
"""How far beyond a safe entry future leaders append. Each index multiplies the search by 100."""


def numbers(text):
    return [int(number) for number in re.findall(r"\d+", text)]


class Scene:
    """A question's scene on a lab."""

    def __init__(self, lab, question):
        self.view = ClusterView()
        self._lab = lab
        self._question = question

    async def do(self, *commands):
        answer = await self._lab.command("\n".join(commands))
        assert answer.ok, answer.text
        while self.view.sequence < answer.sequence:
            for event in await self._lab.next_events():
                self.view.apply(event)

    async def reset(self):
        question = self._question
        await self.do(f"begin {settings_of(question.logs)}", *question.scene)

    @property
    def logs(self):
        servers = self.view.servers.values()
        return tuple(tuple(entry.term for entry in server.log.entries) for server in servers)

    def in_flight(self, src, dst):
        messages = (flight.message for flight in self.view.flights.values())
        return [message for message in messages if (message.src, message.dst) == (src, dst)]

    def choice(self, is_right):
        """Return the index of the only choice of which a predicate holds."""
        (index,) = (n for n, text in enumerate(self._question.choices) if is_right(text))
        return index


async def run_winners(question, scene):
    winners = []
    for server in numbers(question.prompt):
        await scene.reset()
        await scene.do(
            f"timeout {server}",
            f"deliver RequestVote {server} -> all",
            f"deliver RequestVoteReply all -> {server}",
        )
        if scene.view.servers[server].role is Role.LEADER:
            winners.append(server)
    return scene.choice(lambda text: numbers(text) == winners)


async def run_vote(question, scene):
    voter, term, voted_for, candidate, *fields = numbers(question.situation)
    shown = scene.view.servers[voter]
    (request,) = scene.in_flight(candidate, voter)
    assert (shown.term, shown.voted_for) == (term, voted_for)
    assert [request.term, request.last_log_index, request.last_log_term] == fields
    await scene.do(f"deliver RequestVote {candidate} -> {voter}")
    (reply,) = scene.in_flight(voter, candidate)
    word = {Granted: "grants", LogBehind: "up-to-date"}.get(type(reply.outcome), "already voted")
    return scene.choice(lambda text: word in text)


async def run_append(question, scene):
    follower, term, commit_index, leader, *fields = numbers(question.situation)
    shown = scene.view.servers[follower]
    (request,) = scene.in_flight(leader, follower)
    entries = [entry.term for entry in request.entries]
    arguments = request.term, request.prev_log_index, request.prev_log_term
    assert (shown.term, shown.commit_index) == (term, commit_index)
    assert [*arguments, *entries, request.leader_commit] == fields
    await scene.do(f"deliver AppendEntries {leader} -> {follower}")
    (reply,) = scene.in_flight(follower, leader)
    if not isinstance(reply.outcome, Appended):
        return scene.choice(lambda text: "rejects" in text)
    after = {
        "commitIndex": [scene.view.servers[follower].commit_index],
        "log": list(scene.logs[follower - 1]),
    }
    return scene.choice(
        lambda text: any(f"then {name}" in text and numbers(text) == after[name] for name in after)
    )


async def run_commit(question, scene):
    leader, term, commit_index, *matches = numbers(question.situation)
    shown = scene.view.servers[leader]
    assert (shown.role, shown.term, shown.commit_index) == (Role.LEADER, term, commit_index)
    for follower, match_index in zip(matches[::2], matches[1::2], strict=True):
        for _ in range(MAX_DELIVERIES):
            if scene.view.servers[leader].progress[follower].match_index == match_index:
                break
            await scene.do(
                f"fire {leader}",
                "drop all",
                f"fire {leader}",
                f"deliver AppendEntries {leader} -> {follower}",
                f"deliver AppendEntriesReply {follower} -> {leader}",
            )
        else:
            pytest.fail(f"matchIndex of S{follower} never was {match_index}")
    return scene.choice(lambda text: numbers(text) == [scene.view.servers[leader].commit_index])


def is_safe(logs, index):
    longest = max(map(len, logs))
    return brute_force.is_safe(logs, index, room=min(longest, index + MAX_NEW_INDEXES))


async def run_safe(question, scene):
    """Try every future. No server shows a commitIndex, a role or a message that would limit it."""
    assert not scene.view.flights
    assert {(s.role, s.commit_index) for s in scene.view.servers.values()} == {(Role.FOLLOWER, 0)}
    (owner,) = numbers(question.prompt)
    assert all(brute_force.grants(log, scene.logs[owner - 1]) for log in scene.logs)
    safe = len(scene.logs[owner - 1])
    while safe and not is_safe(scene.logs, safe):  # only a yes takes long
        safe -= 1
    return scene.choice(lambda text: sum(numbers(text)) == safe)


async def run_possible(question, scene):
    """Search the runs from the scene's empty logs."""
    assert scene.logs == ((), (), ())
    logs = question.logs
    if brute_force.can_produce(logs):
        return scene.choice(lambda text: text.startswith("Yes"))
    violates_log_matching = any(
        one[index] == other[index] and one[:index] != other[:index]
        for one in logs
        for other in logs
        for index in range(min(len(one), len(other)))
    )
    words = "violate" if violates_log_matching else "lacked votes"
    return scene.choice(lambda text: words in text)


RUNS = {
    "possible": run_possible,
    "winners": run_winners,
    "safe": run_safe,
    "append": run_append,
    "vote": run_vote,
    "commit": run_commit,
}


def literal_answer(question):
    async def main(lab):
        scene = Scene(lab, question)
        await scene.reset()
        assert question.kind == "possible" or scene.logs == question.logs
        return await RUNS[question.kind](question, scene)

    return asyncio.run(run_batch(LabOptions(seed=1, in_process=True), main))


@pytest.mark.thorough
@pytest.mark.parametrize("count", [2, pytest.param(200, marks=pytest.mark.slow, id="many")])
@pytest.mark.parametrize("kind", KINDS)
def test_the_key_is_what_a_literal_run_gives(kind, count):
    for question in generate("teacher", sample.size(count, one_in=10), kinds=[kind]):
        assert literal_answer(question) == question.answer, question.text
