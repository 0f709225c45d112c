"""The seeds take turns at the episodes, and an episode finds its bug without the others."""

from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from raftviz.model.maelstrom import type_name
from raftviz.seeds.episodes import CYCLE, EPISODES, Episode, episodes_of
from raftviz.seeds.late_messages import BATCH_WRITES
from raftviz.seeds.run import run
from tests.programs import FOLDER, kv_raft, python_program
from tests.raftviz.seeds.test_divergence import GO_LAB
from tests.raftviz.seeds.test_program_seeds import job

pytestmark = pytest.mark.usefixtures("forked_programs")

SEEDS = range(1, 9)
WRITES = Episode("writes", "timeout 1; 6" + "; {put}; 3" * 4, turns=0)


def snapshots(*bug):
    return python_program(FOLDER / "snapshots.py", *bug)


@pytest.fixture
def failures(monkeypatch):
    """Return a function that yields the failures of runs with some writes and some episodes."""
    monkeypatch.setattr("raftviz.seeds.driver.EPISODES", (WRITES, *EPISODES))

    def failures(program, *episodes, servers=3):
        search = job(program, servers=servers, snapshot_entries=3)
        for seed in SEEDS:
            plan = replace(search.plan(seed), only=(WRITES.name, *episodes), recovers=False)
            if failure := run(plan).failure:
                yield failure.text

    return failures


def turns_in(seeds):
    return Counter(episode.name for seed in seeds for episode in episodes_of(seed, Random(seed)))


@pytest.mark.parametrize("first", [0, 1, 1000])
def test_any_cycle_of_seeds_gives_each_episode_its_turns(first):
    declared = {episode.name: episode.turns for episode in EPISODES}
    assert turns_in(range(first, first + CYCLE)) == declared


@pytest.mark.parametrize("period", [2, 3, 4, 5])
def test_each_episode_meets_each_periodic_setting(period):
    assert len(turns_in(range(0, period * CYCLE, period))) == len(EPISODES)


@pytest.mark.parametrize("seed", range(CYCLE))
def test_no_episode_follows_one_that_must_come_last(seed):
    *earlier, _ = episodes_of(seed, Random(seed))
    assert not any(episode.keeps_leader for episode in earlier)


@pytest.mark.processes
@pytest.mark.thorough
@pytest.mark.parametrize(
    ("seed", "servers", "entries"), [(1, 3, 2), (2, 3, 5), (3, 4, 2), (4, 5, 5)]
)
@pytest.mark.parametrize("bug", [[], ["keeps-conflicting-entry"]], ids=["correct", "bug"])
def test_a_conflicting_snapshot_exposes_a_kept_entry_every_time(
    bug, seed, servers, entries, monkeypatch
):
    monkeypatch.setattr("raftviz.seeds.driver.EPISODES", (WRITES, *EPISODES))
    plan = job(snapshots(*bug), servers=servers, snapshot_entries=entries).plan(seed)
    only = (WRITES.name, WRITES.name, "conflicting-snapshot")
    result = run(replace(plan, only=only, recovery_timeouts=10))
    assert result.plan.last_episode == "conflicting-snapshot"
    assert (result.failure is not None) == bool(bug)


@pytest.mark.processes
@pytest.mark.thorough
@pytest.mark.parametrize(
    ("episode", "servers", "program", "act"),
    [
        ("overtaken-snapshot", 3, snapshots("accepts-older-snapshot"), "by the older one of index"),
        ("overtaken-snapshot", 3, snapshots("drops-matching-suffix"), "at an InstallSnapshot"),
        ("overtaken-entries", 3, kv_raft("always-truncates"), "which it acknowledged"),
        ("late-vote", 3, kv_raft("counts-stale-votes"), "the votes of"),
        ("late-acknowledgement", 5, kv_raft("match-from-stale-reply"), "Majority of Copies"),
        ("stale-read", 3, kv_raft("old-reply-confirms-read"), "Linearizability"),
    ],
    ids=["older snapshot", "repeated snapshot", "entries", "vote", "acknowledgement", "read"],
)
def test_a_late_message_is_provoked_and_its_act_is_named(episode, servers, program, act, failures):
    assert any(act in text for text in failures(program, episode, servers=servers))


@pytest.mark.processes
@pytest.mark.slow
def test_a_correct_program_survives_the_late_messages(failures):
    episodes = ("late-vote", "late-refusal", "overtaken-entries", "overtaken-snapshot")
    assert list(failures(snapshots(), *episodes)) == []


@pytest.mark.processes
@pytest.mark.thorough
def test_a_follower_is_stalled_with_a_batch_to_apply_and_a_later_snapshot(monkeypatch):
    """A Python program has no threads, so the test looks at the cluster instead of stalling it."""
    backlogs = []

    def until_stall(context):
        view = context.view
        for step in context.late.snapshot_during_apply():
            if not str(step).startswith("preempt"):
                yield step
                continue
            follower = view.servers[int(step.split()[1])]
            held = {type_name(flight.message) for flight in view.flights.values() if flight.held}
            is_compacted = view.servers[view.leader].log.first_index > follower.log.last_index + 1
            backlogs.append((follower.log.last_index - follower.commit_index, held, is_compacted))
            return

    episodes = [WRITES, Episode("until-stall", until_stall, turns=0)]
    monkeypatch.setattr("raftviz.seeds.driver.episodes_of", lambda *_: episodes)
    plan = job(snapshots(), servers=3, snapshot_entries=3, **GO_LAB).plan(1)
    assert run(replace(plan, recovers=False, crashes=False)).failure is None
    assert backlogs == [(BATCH_WRITES, {"AppendEntries", "InstallSnapshot"}, True)]


def test_some_seeds_of_a_go_lab_crash_no_server():
    def crash_free(search):
        return [seed for seed in range(10, 21) if not search.plan(seed).crashes]

    assert crash_free(job("./raft", **GO_LAB)) == [10, 15, 20]
    assert crash_free(job("./raft")) == []
