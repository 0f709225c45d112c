"""Which differences between two replicas are a violation, and what its verdict says."""

from collections import deque

import pytest

from raftviz.model.events import Event
from raftviz.model.trace import change_of
from raftviz.own_machine.inspector import MAX_PAIRS
from raftviz.own_machine.rehearsal import Rehearsal
from tests.raftviz.own_machine import machines
from tests.raftviz.own_machine.replicas import Replicas

WORKLOAD = "propose a; query a; propose b; propose c; query b; restart; propose d; query d"
USUAL = "the order of a set, random numbers, "


CORRECT = (
    *("Words", "LocalAttributes", "PickledCache", "PickledName", "HashTable"),
    *("ShuffledSnapshot", "Objects", "NotesTheSnapshot", "Sentinel", "LargeHashTable"),
)


@pytest.mark.parametrize("second_server", [1, *(rehearsal.value for rehearsal in Rehearsal)])
@pytest.mark.parametrize("name", CORRECT)
def test_a_correct_machine_gets_no_verdict(name, second_server):
    replicas = Replicas(getattr(machines, name), rehearses_as=second_server).play(WORKLOAD)
    assert replicas.latest[2].index == 4
    assert replicas.verdicts == []


@pytest.mark.parametrize(
    ("name", "steps", "phrases"),
    [
        ("StampedAnswer", "propose a", ['the answer to entry 1 is "ticket ', '" on S1, but "']),
        ("StampedState", "propose a", ['after entry 1, self.words is "[a@']),
        ("StampedQuery", "propose a; query a", ['after entry 1, the answer to the query "a" is']),
        (
            "ForgottenCounter",
            "propose a; propose b; restart; propose c",
            [
                'the answer to entry 3 is "3" on S1, but "1" on S2.',
                "differed in self.tickets since S2 restored the snapshot of entry 2.",
                "state that restore loses",
            ],
        ),
        (
            "NumbersAsKeys",
            "propose 7; query 7; restart",
            ['the query "7" is "1" on S1, but "0" on S2.', "in self.counts since S2 restored"],
        ),
        ("LockedAndRaising", "propose 7; query 7; restart", ['"raises KeyError" on S2']),
        ("RandomIds", "propose a", ["after entry 1, self.rows is"]),
        ("OneNumber", "propose a", ["after entry 1, self.total is"]),
        (
            "ConsumingQuery",
            "propose a; propose b; query next",
            [
                'the query "next" is "a" on S1, but "b" on S2.',
                'differed in self.words since S1 answered the query "next".',
            ],
        ),
        ("ConsumingHandler", "propose a; propose b; query next", ['is "a" on S1, but "b" on S2.']),
        (
            "ShuffledQueue",
            "propose a; propose b; propose c; propose serve",
            ["the answer to entry 4 is", "differed in self.words since entry 2."],
        ),
    ],
)
def test_a_verdict_names_the_step_the_servers_and_what_differs(name, steps, phrases):
    verdicts = Replicas(getattr(machines, name)).play(steps).verdicts
    (verdict,) = (verdict for verdict in verdicts if verdict.violated)
    assert (verdict.promise, verdict.section) == ("Determinism", "§2")
    assert set(verdict.about.servers) == {1, 2}
    for phrase in (*phrases, "The logs are equal.", USUAL):
        assert phrase in verdict.text


@pytest.mark.parametrize(
    ("name", "rehearsal", "steps", "difference"),
    [
        ("ForgottenCounter", Rehearsal.RESTART, "propose a; propose b", "answer to entry 2"),
        ("NumbersAsKeys", Rehearsal.RESTART, "propose 7; query 7", 'the query "7"'),
        ("LosesTable", Rehearsal.RESTART, "propose a; query a", 'the query "a"'),
        ("KeepsOldIndex", Rehearsal.CATCH_UP, "propose a; propose b; query a", 'the query "a"'),
    ],
)
def test_a_rehearsal_shows_a_bug_in_restore_without_a_fault(name, rehearsal, steps, difference):
    verdicts = Replicas(getattr(machines, name), rehearsal.value).play(steps).verdicts
    (verdict,) = (verdict for verdict in verdicts if verdict.violated)
    assert difference in verdict.text
    assert "since S2 restored its snapshot of entry" in verdict.text


@pytest.mark.parametrize(
    ("name", "steps", "reason"),
    [
        ("LosesTable", "propose a", "a restore changes both it and the next snapshot"),
        ("CountsQueries", "propose a; query a", "a query changed it"),
        ("InsertsOnQuery", "propose a; query b", "a query changed it"),
    ],
)
def test_a_change_in_the_last_step_is_undecided(name, steps, reason):
    (verdict,) = Replicas(getattr(machines, name)).play(steps).verdicts
    assert not verdict.violated
    assert reason in verdict.text


def trace_of(kind):
    replicas = Replicas(kind).play(WORKLOAD)
    return [change_of(Event(0, 0.0, 0.0, *latest)) for latest in replicas.latest.items()]


@pytest.mark.parametrize("name", ["LocalAttributes", "PickledName", "NotesTheSnapshot"])
def test_a_correct_machine_repeats_its_trace(name):
    kind = getattr(machines, name)
    assert trace_of(kind) == trace_of(kind)


def test_an_attribute_outside_the_snapshot_does_not_change_the_trace(monkeypatch):
    fast = trace_of(machines.CountsSlowCalls)
    monkeypatch.setattr(machines.CountsSlowCalls, "is_slow", True)
    assert trace_of(machines.CountsSlowCalls) == fast


def test_a_public_attribute_that_a_restore_loses_is_undecided_until_an_answer_differs():
    (verdict,) = Replicas(machines.ForgottenCounter).play("propose a; restart").verdicts
    assert not verdict.violated
    assert "self.tickets is not compared, because restore does not set it" in verdict.text


def test_an_answer_of_the_wrong_type_counts_as_an_exception():
    replicas = Replicas(machines.AnswersNumber)
    with pytest.raises(TypeError, match="query must return bytes"):
        replicas.play("query a")
    assert replicas.latest[2].facts[0].text == "raises TypeError"
    assert replicas.verdicts == []


def test_a_difference_in_order_alone_is_not_a_violation():
    replicas = Replicas(machines.ShuffledQueue).play("propose a; propose b")
    assert replicas.latest[1].pairs != replicas.latest[2].pairs
    assert replicas.verdicts == []


@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("Database", "not compared, because self.db holds a Connection"),
        ("NewHandles", "self.handles differs after each restore"),
        ("CountsQueries", "self.words is not compared, because a query changed it"),
        ("NameBesideCount", "self.statistics is not compared, because it differed at the start"),
        ("Closure", "no attribute"),
        ("Large", "its snapshot is over 64 KiB"),
        ("LargeBesideDatabase", "self.db holds a Connection"),
        ("LargeDatabase", "it is in a database"),
        ("ManyValues", "it has over 20,000 values"),
    ],
)
def test_a_state_that_is_not_compared_is_undecided(name, reason):
    (verdict,) = Replicas(getattr(machines, name)).play("propose a; query a; propose b").verdicts
    assert not verdict.violated
    assert reason in verdict.text


def test_answers_are_compared_beyond_the_limit():
    class LargeAndStamped(machines.Large):
        def apply(self, index, command):
            super().apply(index, command)
            return b"%d" % next(machines.unique) if index > 1 else b""

    verdicts = Replicas(LargeAndStamped).play("propose a; propose b").verdicts
    assert [verdict.violated for verdict in verdicts] == [False, True]


class Counts(machines.Pickled):
    def __init__(self):
        self.counts, self.total, self._scratch = {}, 0, []

    def apply(self, index, command):
        self.counts[command.decode()] = index
        self.total += 1
        return b""


def shown(replicas):
    return [f"{pair.name}={pair.text}" for pair in replicas.latest[1].pairs]


def test_a_mapping_is_shown_item_by_item():
    assert shown(Replicas(Counts).play("propose a; propose b")) == ["a=1", "b=2", "total=2"]


def test_an_attribute_that_the_snapshot_forgets_is_shown():
    replicas = Replicas(machines.ForgottenCounter).play("propose a; propose b")
    assert shown(replicas) == ["tickets=2", "words=[]"]


def test_objects_are_shown_without_their_addresses():
    replicas = Replicas(machines.Objects).play("propose tea")
    assert shown(replicas) == ["prices={Price(tea, 0.25)}", "words=[tea]"]


def test_a_long_state_says_how_much_is_left_out():
    replicas = Replicas(Counts).play("; ".join(f"propose {key}" for key in range(MAX_PAIRS + 2)))
    assert shown(replicas)[-2:] == [f"total={MAX_PAIRS + 2}", "…=3 more"]


def test_a_verdict_names_a_restore_before_a_timer():
    """The run does not show which of them is the cause, so it leaves out neither."""

    class LosesLimit(machines.Words):
        def __init__(self):
            self.words, self._timer = deque(maxlen=1), 0

        def apply(self, index, command):
            self._timer = next(machines.unique)
            return super().apply(index, command)

        def snapshot(self):
            return " ".join(self.words).encode()

        def restore(self, snapshot):
            self.words = deque(snapshot.decode().split())

    (verdict,) = Replicas(LosesLimit, Rehearsal.RESTART.value).play("propose a; propose b").verdicts
    assert "S2 had restored a snapshot. They have differed in self._timer" in verdict.text
    assert "The usual causes are state that restore loses" in verdict.text
