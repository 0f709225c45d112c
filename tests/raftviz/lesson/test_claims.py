"""The proof of each quiz question ends with its answer, and its scene does not begin with it.

``test_generated_quiz.py`` checks the proofs of generated questions.
"""

import asyncio

import pytest

from raft.core.messages import AppendEntries
from raftviz.api.options import LabOptions
from raftviz.cel.expression import Expression
from raftviz.cel.operations import MISSING
from raftviz.exam.questions import generate
from raftviz.lab.launch.batch import run_batch
from raftviz.lesson import load
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.proof import Proof
from raftviz.lesson.quiz.questions import compose, eligible
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.conditions.variables import variables
from raftviz.model.events import MessageSent
from raftviz.model.text.messages import kind_of
from raftviz.model.view import ClusterView
from tests.raftviz.lesson.claims import CLAIMS, UNDECIDED
from tests.raftviz.lesson.claims.vocabulary import ExplainedInWhy
from tests.support.cases import only

USUAL_LESSONS = *core_path.LESSONS, "members", "lost-disk"
"""The lessons whose proofs are played without the slow tests."""


def milliseconds(seconds):
    return round(seconds * 1000)


def holds(condition, values):
    try:
        return Expression(condition, tolerant=("servers",)).execute(values)
    except MISSING:
        return False


class Spectator:
    """Watches the proofs of a quiz on one lab."""

    def __init__(self, quiz, lab):
        self.lab = lab
        self.view = ClusterView()
        self.run = WatchedRun(quiz, lab, self.view)
        self.sent = []

    async def follow(self):
        while events := await self.lab.next_events():
            for event in events:
                self.view.apply(event)
                if isinstance(event.what, MessageSent):
                    self.sent.append(event.what.message)
            self.run.view_changed(events)

    async def watch(self, index):
        """Play one proof as the quiz does. Return the values of claims before and after it."""
        await self.run.go(index)
        self.sent.clear()
        start = variables(self.view)
        before = self.values(start)
        self.run.pass_by()
        # Unlike the lab of a screen, a batch lets time pass during a pause.
        assert await Proof(self.run.attempt, pause=0).play(), self.run.step.id
        await self.run.settle()
        return before, self.values(start)

    def values(self, start):
        """Return the present values of the variables that a claim may use."""
        view = self.view
        progress = view.servers[view.leader].progress if view.leader else {}
        return variables(view) | {
            "start": start,
            "sent": [
                f"{kind_of(message).name.lower()} {message.src}>{message.dst}"
                for message in self.sent
            ],
            "probed": {server: self.probed(server) for server in view.servers},
            "match": {follower: peer.match_index for follower, peer in progress.items()},
            "took": milliseconds(self.latest_duration()),
            "elapsed": milliseconds(view.time - start["time"]),
            "violated": list(view.verdicts),
        }

    def probed(self, follower):
        """Return the distinct prevLogIndex values that a follower was sent, in order."""
        requests = (message for message in self.sent if isinstance(message, AppendEntries))
        return list(
            dict.fromkeys(request.prev_log_index for request in requests if request.dst == follower)
        )

    def latest_duration(self):
        """Return the seconds that the latest operation took, or has waited so far."""
        if not self.view.operations:
            return 0
        latest = self.view.operations[-1]
        end = self.view.time if latest.returned is None else latest.returned
        return end - latest.invoked


def faults_of(item, before, after):
    """Yield each way in which a question's scene, proof or ``why`` disagrees with its claim."""
    name, step = item.lesson.name, item.step
    claim = CLAIMS[name][step.id]
    if isinstance(claim, ExplainedInWhy):
        if claim.words not in step.question.why:
            yield f"{step.id}: why does not say what the proof shows"
        claim = claim.instead
    if not holds(claim, after):
        yield f"{step.id}: the proof does not end with {claim}"
    if holds(claim, before) or not holds(UNDECIDED.get((name, step.id), "true"), before):
        yield f"{step.id}: the scene shows the answer"


@pytest.mark.thorough
def test_every_quiz_question_has_a_claim():
    asked = {(item.lesson.name, item.step.id) for item in eligible()}
    assert {(name, step_id) for name in CLAIMS for step_id in CLAIMS[name]} == asked
    assert UNDECIDED.keys() <= asked


@pytest.mark.thorough
@pytest.mark.parametrize("name", only(CLAIMS, *USUAL_LESSONS))
async def test_each_proof_ends_with_its_answer(name):
    quiz = compose(eligible([load(name)]))

    async def main(lab):
        spectator = Spectator(quiz, lab)
        following = asyncio.create_task(spectator.follow())
        faults = []
        for index, item in enumerate(quiz.items):
            before, after = await spectator.watch(index)
            faults += faults_of(item, before, after)
        following.cancel()
        return faults

    faults = await run_batch(LabOptions(servers=quiz.servers, seed=1, in_process=True), main)
    assert not faults, "\n".join(faults)


def test_a_question_on_several_winners_says_why_its_proof_ends_with_at_most_one():
    cases = {
        (
            " and " in question.choices[question.answer],
            "each deposes the previous winner" in question.why,
        )
        for question in generate("1", 8, kinds=["winners"])
    }
    assert cases == {(True, True), (False, False)}
