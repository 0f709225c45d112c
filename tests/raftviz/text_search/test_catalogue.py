"""Beginners' questions find their answers, and no result reveals the answer to a question."""

from dataclasses import replace

import pytest

from raftviz.commands.settings import SETTINGS
from raftviz.lesson import Question, Step, library
from raftviz.text_search.catalogue import find
from raftviz.text_search.glossary import definitions
from raftviz.text_search.ranking import SearchIndex
from raftviz.text_search.results import InGlossary, InLesson, InWalkthrough, OnCommandLine
from raftviz.text_search.sources import passages, step_passage
from raftviz.text_search.words import tokens_of

FIRST = 3
"""The number of results among which the answer must be."""
ANSWERS = {
    "leader dies before committing": InGlossary("leader crash"),
    "why randomized timeouts": InGlossary("election timeout"),
    "how many nodes can fail": InGlossary("cluster size"),
    "candidate receives AppendEntries": InGlossary("candidate"),
    "no one is elected": InGlossary("split vote"),
    "why can't a leader commit entries from previous terms?": InGlossary("commit rule"),
    "raft vs paxos": InGlossary("Paxos"),
    "what is raft": InGlossary("Raft"),
    "two leaders at once": InGlossary("split brain"),
    "vote more than once in a term": InGlossary("Election Safety"),
    "why is commitindex not persisted": InGlossary("volatile state"),
    "prev_log_index": InGlossary("prevLogIndex"),
    "log grows forever": InGlossary("log compaction"),
    "add a new node": InGlossary("learner"),
    "linearizeable": InGlossary("linearizability"),
    "the answer to an RPC comes late": InGlossary("delayed reply"),
    "entries delivered out of order": InGlossary("reordered request"),
    "network drops a packet": InGlossary("lost message"),
    "is a cluster of four any good": InGlossary("even cluster size"),
    "duration of a term": InGlossary("term length"),
    "what makes a leader resign": InGlossary("step down"),
    "do dead peers count toward the quorum": InGlossary("majority"),
    "killed most nodes and nobody gets elected": InGlossary("quorum loss"),
    "heartbeat with a smaller term": InGlossary("stale term"),
    "FSM gives an error": InGlossary("failed command"),
    "commands run again after reboot": InGlossary("log replay"),
    "pick a good value for the timeout": InGlossary("timing requirement"),
    "make my favourite node the preferred master": InGlossary("leadership transfer"),
    "drawbacks of raft": InGlossary("strong leader"),
    "quick fix to avoid outdated reads": InGlossary("stale read"),
    "link works in one direction only": InGlossary("partial partition"),
    "snaps": InGlossary("snapshot"),
    "when to reset the election timer": InLesson("timeouts", 5),
    "read from follower": InLesson("reads", 4),
    "figure 8": InLesson("figure-8"),
    "fig 7": InWalkthrough("figure-7"),
    "enable prevote": OnCommandLine("begin pre-vote", replaces_cluster=True),
    "dark mode": OnCommandLine("theme "),
}


def places(query):
    return [result.place for result in find(query)]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("query", ANSWERS)
def test_a_question_finds_its_answer(query):
    assert ANSWERS[query] in places(query)[:FIRST]


@pytest.mark.thorough
def test_every_way_of_asking_finds_its_entry():
    missed = [
        question
        for definition in definitions()
        for question in definition.asked
        if InGlossary(definition.term) not in places(question)[:FIRST]
    ]
    assert missed == []


@pytest.mark.thorough
def test_every_term_and_setting_is_found_by_its_name():
    for definition in definitions():
        assert InGlossary(definition.term) in places(definition.term)[:FIRST]
    for setting in SETTINGS:
        assert f"--{setting.flag}" in [result.source for result in find(setting.flag)]


@pytest.mark.parametrize("query", ["", "what is the", "([*\\", "選挙", "q" * 1000])
def test_a_query_without_a_known_word_finds_nothing(query):
    assert find(query) == []


@pytest.mark.parametrize(
    "forms", ["vote votes voted voting", "entry entries", "commit committed", "miss misses missing"]
)
def test_inflections_share_a_token(forms):
    assert len(set(tokens_of(forms))) == 1


@pytest.mark.thorough
def test_the_steps_of_the_quiz_and_the_challenges_are_not_searched():
    found = [passage.result.place for passage in passages()]
    with_steps = {place.name for place in found if isinstance(place, InLesson) and place.step}
    assert set(library.names()) - with_steps == {"quiz", "challenges"}


def step_whose_answer_is(answer):
    choices = ("It waits.", "It resigns.")
    right = choices[answer]
    question = Question("What does S1 do?", choices, answer, why=right)
    return Step(right, "S1 is cut off.", f"{right} That is fencing.", question=question, id=right)


@pytest.mark.thorough
def test_neither_the_result_nor_its_rank_depends_on_the_right_choice():
    outline = library.outlines()[0]
    first, second = (step_passage(outline, 1, step_whose_answer_is(answer)) for answer in (0, 1))
    assert first == second


@pytest.mark.parametrize("conceal", [False, True])
def test_an_explanation_is_searched_unless_it_names_a_hidden_fault(conceal):
    step = replace(step_whose_answer_is(0), conceal=conceal)
    index = SearchIndex()
    index.add([step_passage(library.outlines()[0], 1, step)])
    texts = [result.text for result in index.search("fencing")]
    assert texts == ([] if conceal else [step.narrative])
