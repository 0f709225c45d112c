"""The lab's checker: each broken rule that shows from outside is caught, and nothing else."""

import asyncio
import re
from functools import cache

import pytest
from click.testing import CliRunner

from raftviz import scenarios
from raftviz.api.options import LabOptions
from raftviz.cli.main import main
from raftviz.commands.rules import rule_names
from raftviz.export.from_lab import clusters_of
from raftviz.export.scenario import scenario
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import ServerExited, Verdict
from raftviz.model.presentation import MarkKind
from raftviz.model.view import ClusterView
from tests.support import sample

STOPS = "a server stops, for it finds itself in a state that cannot be"
LED = "timeout 1; wait settled"
BEHIND = f"{LED}; isolate 3; put x 1; put x 2"
"""S3 lacks two entries that are committed."""
PARTED = f"{LED}; isolate 1; put a 1 @1; put a 2 @1; put a 3 @1; timeout 2; wait s3.commit == 2"
"""S1 has a longer log than the others, of an older term."""
JOINING = f"{LED}; add 4 as learner; add 5 as learner; wait settled"
JOINT = f"{JOINING}; promote 4 5 by force; wait s1.last_index == 4; partition 1 4 5 | 2 3"
"""Only a majority of the new voters hears of the joint configuration."""
UP_TO_PART_D = scenarios.path("figure-8").read_text().partition("# @scene Back to (c)")[0]
FIGURE_8 = "freeze; " + "; ".join(line for line in UP_TO_PART_D.splitlines() if line[:1] not in "#")


SCENES = {
    "vote-twice": ("One Vote a Term", "", "timeout 1 2"),
    "vote-forgotten": ("Stable Storage", "", f"{LED}; kill 2; restart 2"),
    "term-forgotten": ("Stable Storage", "", f"{LED}; kill 2; restart 2"),
    "answered-before-saved": (
        "Stable Storage",
        "",
        f"{LED}; disk 2 slow 1s; put x 1; power 2; restart 2",
    ),
    "half-is-a-quorum": ("Majority of Votes", "", "isolate 1; timeout 1"),
    "even-half-is-a-quorum": ("Majority of Votes", "servers 4", "partition 1 2 | 3 4; timeout 1"),
    "log-not-compared": ("Election Restriction", "", f"{BEHIND}; heal all; timeout 3"),
    "log-compared-by-length": (
        "Election Restriction",
        "",
        f"{PARTED}; kill 1 2; restart 1; heal all; timeout 1; timeout 1",
    ),
    "log-compared-as-vector": (
        "Election Restriction",
        "",
        f"{PARTED}; kill 2; heal all; timeout 3",
    ),
    "stale-requests-accepted": (STOPS, "", f"{PARTED}; heal all; fire 1"),
    "stale-replies-honoured": (
        "Majority of Votes",
        "",
        "timeout 1; wait 15ms; cut 1 -> all; timeout 1",
    ),
    "term-not-raised": (STOPS, "", "timeout 1"),
    "gaps-accepted": (STOPS, "", f"{BEHIND}; heal all"),
    "conflict-kept": ("True Acknowledgement", "", f"{PARTED}; heal all"),
    "always-truncates": (
        STOPS,
        "",
        f"{LED}; hold AppendEntries 1 -> 2; put x 1; put x 2; "
        f"duplicate AppendEntries 1 -> 2; release all; heal all",
    ),
    "match-up-to-last-index": ("True Acknowledgement", "", f"{PARTED}; heal all"),
    "next-taken-for-match": ("Majority of Copies", "", f"{LED}; isolate 1; put x 1 @1"),
    "older-terms-committed": ("Commit in Own Term", "servers 5 one-entry textbook", FIGURE_8),
    "commit-beyond-match": (STOPS, "one-entry", f"{BEHIND}; heal all"),
    "commit-goes-back": (STOPS, "", f"{LED}; kill 1; restart 1; timeout 1"),
    "read-without-quorum": ("Linearizability", "", f"{PARTED}; put x 1 @2; wait 50ms; get x @1"),
    "read-before-noop": (
        "Linearizability",
        "",
        f"{LED}; put x 1; kill 1; timeout 2; disk 2 slow 40ms; wait leader == 2; get x @2",
    ),
    "joint-elected-by-new-alone": (
        "Majority of Votes",
        "",
        f"{JOINT}; wait s5.last_index == 4; kill 1; restart 1; timeout 1",
    ),
    "joint-committed-by-new-alone": (
        "Majority of Copies",
        "",
        JOINT,
    ),
    "changed-in-one-step": ("Safe Change of Members", "", f"{JOINING}; promote 4 5"),
    "joint-left-early": (
        "Safe Change of Members",
        "",
        f"{JOINING}; load 200/s; wait 10ms; promote 4 5",
    ),
    "pre-vote-raises-term": ("Undisturbed Leader", "pre-vote", "wait leader != 0 within 400ms"),
    "pre-vote-despite-leader": ("Undisturbed Leader", "pre-vote", f"{LED}; fire 3"),
    "disruption-obeyed": ("Undisturbed Leader", "check-quorum", f"{LED}; fire 3"),
    "lagging-takes-over": ("Prepared Transfer", "", f"{BEHIND}; heal all; transfer 3"),
    "term-lowered-by-snapshot": (
        "Rising Terms",
        "snapshots 5",
        f"{LED}; kill 3; {'put x 1; ' * 10}timeout 2; wait leader == 2; restart 3",
    ),
    "recovery-not-awaited": (
        "Leader Completeness",
        "one-entry",
        f"{BEHIND}; {'put x 1; ' * 5}kill 2; disk 2 flip log #200; restart 2; "
        "wait s2.commit > 0; kill 1; heal all; timeout 2",
    ),
    "forgetting-ignored": (
        "Leader Completeness",
        "",
        f"{BEHIND}; kill 1 2; disk 2 wipe; heal all; restart 2; timeout 3",
    ),
    "forgetful-counted": (
        "Majority of Copies",
        "",
        f"{LED}; kill 2 3; disk 2 wipe; restart 2; put x 1 @1",
    ),
    "stale-configuration-kept": (
        "Safe Change of Members",
        "snapshots 5",
        f"{LED}; kill 3; add 4; {'put x 1; ' * 10}restart 3",
    ),
    "repeated-vote-refused": ("One Vote a Term", "", "timeout 1; duplicate RequestVote 1 -> 2"),
    "fsync-skipped": ("Stable Storage", "", f"{LED}; power 2; restart 2"),
    "fsync-error-ignored": (
        "Stable Storage",
        "",
        f"{LED}; disk 2,3 failsync; put x 1 @1; wait 15ms; power all; restart all",
    ),
    "torn-tail-accepted": ("Log Matching", "", f"{LED}; disk 2 tear; put x {'1' * 200}; restart 2"),
    "names-not-synced": (
        "Stable Storage",
        "",
        f"{LED}; kill 2; restart 2; put x 1; power 2; restart 2",
    ),
    "vote-kept-once": ("Stable Storage", "", f"{LED}; disk 2 tear; put x 1; restart 2"),
}
"""For each rule: what is found without it, with which settings, after which commands."""

ONLY_SLOWER = {
    "timer-reset-by-any-request",
    "higher-terms-ignored",
    "fixed-timeouts",
    "conflict-one-by-one",
    "hint-not-used",
    "torn-tail-refused",
}
"""Without these a cluster is slow, or has no leader, or loses a server. No invariant fails."""
UNSEEN = {
    "changed-before-noop": "a client first reads who the members are, which waits for the no-op",
    "applied-twice": "no event tells what a state machine was given, and a put may be repeated",
    "lease-from-reply": "no event tells of leases, and reads by a lease are not judged",
    "forgiven-at-once": "it does harm only with a vote that is on its way while a disk is replaced",
    "named-before-synced": "no command cuts the power between two calls of a save",
    "old-snapshot-removed-first": "no command cuts the power between two calls of a save",
}
"""The rules that are left to ``raft sim``, and why."""


@cache  # some rules share a scene
def found(settings, scene):
    """Return which invariants are violated in a scene. Without a rule, commands may be refused.

    A forced change or a request to one server may never be answered, so the scene does not wait.
    """

    async def main(lab):
        assert (await lab.command(f"begin {settings}")).ok
        for line in (*scene.split("; "), "wait 120ms"):
            await asyncio.wait(
                {asyncio.ensure_future(lab.command(line))},
                timeout=0.001 if re.search("@|force", line) else 1,
            )
        told = [event.what for event in await lab.next_events()]
        stops = [
            STOPS for event in told if isinstance(event, ServerExited) and "status 1" in event.how
        ]
        return [event.promise for event in told if isinstance(event, Verdict)] + stops

    return asyncio.run(run_batch(LabOptions(servers=3, seed=1, in_process=True), main))


def test_every_rule_is_accounted_for():
    assert sorted([*SCENES, *ONLY_SLOWER, *UNSEEN]) == sorted(rule_names())


@pytest.mark.thorough
@pytest.mark.parametrize("rule", SCENES)
def test_a_broken_rule_is_caught_where_sound_servers_raise_nothing(rule):
    promise, settings, scene = SCENES[rule]
    assert found(settings, scene) == []
    assert promise in found(f"{settings} broken {rule}", scene)


@pytest.mark.slow
def test_an_hour_of_chaos_on_sound_servers_raises_nothing():
    command = ["run", "--seed", "1", "--in-process", "-"]
    script = f"chaos on seed {sample.seed(7)}\nload 10/s\nwait {sample.size(3600)}s"
    played = CliRunner().invoke(main, command, input=script)
    assert played.exit_code == 0, played.output[-2000:]


async def test_a_violation_is_proved_marked_sent_to_late_viewers_and_freezes_time(start_lab):
    lab = await start_lab(seed=1, servers=3, broken=("vote-twice",), rate=0.0)
    await lab.do("freeze at violation\ntimeout 1 2\nthaw")
    await lab.until(lambda view: view.verdicts and view.clock.rate == 0)
    assert (list(lab.view.verdicts), lab.view.time) == (["One Vote a Term"], pytest.approx(0.01))
    saved = list(scenario((await clusters_of(lab.client))[-1]))
    assert saved[-4:] == ["timeout 1 2", "thaw", "wait until 10ms", "freeze"]
    await lab.do("freeze at nothing\nthaw\nwait 50ms\nfreeze")
    _, verdict = lab.view.verdicts["Election Safety"]
    assert verdict.section == "§5.2"
    assert sorted(line[:13] for line in verdict.proof.splitlines()) == [
        "00:00.020  S1",
        "00:00.020  S2",
    ]
    past, late = await lab.client.recall(1), ClusterView()
    marked = [mark.event for mark in past.marks if mark.kind is MarkKind.VIOLATION]
    assert marked == [event.sequence for event in lab.events if isinstance(event.what, Verdict)]
    assert past.size > 0
    for event in lab.view.as_events():
        late.apply(event)
    assert late.verdicts == lab.view.verdicts


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("settings", "scene"),
    [
        ("seed 7 delay 1ms", "clock 3 x5; transfer 2; wait 400ms"),
        (
            "servers 5 seed 1284 snapshots 5 one-entry",
            "wait 400ms; replace 4 6; freeze; step 3; step server 3; thaw; wait 10ms; freeze; "
            "fire 3; step server 2",
        ),
    ],
    ids=["it has led itself", "a heartbeat comes just behind a newer term"],
)
def test_no_server_is_blamed_for_a_leader_that_it_has_not_heard(settings, scene):
    assert found(f"check-quorum {settings}", scene) == []


@pytest.mark.thorough
@pytest.mark.parametrize("in_process", [True, False])
def test_a_server_that_stops_says_why_in_one_line(in_process):
    async def main(lab):
        await lab.command("timeout 1\nwait alive == 0")
        return [
            event.what.how
            for event in await lab.next_events()
            if isinstance(event.what, ServerExited)
        ]

    options = LabOptions(servers=1, broken=("term-not-raised",), in_process=in_process)
    assert asyncio.run(run_batch(options, main)) == [
        "exit status 1: terms only grow, but 0 follows 0"
    ]
