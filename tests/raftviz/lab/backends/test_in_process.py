"""A lab within one process: what ships runs there, and one seed gives one trace."""

import asyncio
import re

import pytest
from click.testing import CliRunner

from raftviz import scenarios
from raftviz.api.options import MAX_SERVERS_IN_PROCESS, LabOptions
from raftviz.cli.main import main
from raftviz.lab.launch.batch import run_batch
from raftviz.model.checkers.protocol import ProtocolProperty
from tests.support.shipped import VIOLATIONS, assert_as_promised

SHOWS = {
    "clients": ("read-without-quorum", "Linearizability is violated"),
    "clock-skew-against-leases": ("read-without-quorum", "Linearizability is violated"),
    "disruptive-server": ("log-not-compared", "Leader Completeness is violated"),
    "disruptive-server-pre-vote": (
        "pre-vote-despite-leader",
        "expect servers.all(s, s.leader == 1",
    ),
    "figure-7": ("log-not-compared", "expect s4.voted_for == 0 && s5.voted_for == 0"),
    "figure-8": ("older-terms-committed", "expect s1.commit < 2"),
    "full-disk": ("answered-before-saved", "expect s1.commit == 2"),
    "joint-consensus": ("changed-in-one-step", "expect s3.commit == 3"),
    "log-compaction": ("applied-twice", "step until settled"),
    "one-way-link": ("higher-terms-ignored in 1", 'expect s1.role == "follower"'),
    "outage-cloudflare": ("log-not-compared", "Leader Completeness is violated"),
    "outage-constrained-election": ("log-not-compared", "Leader Completeness is violated"),
    "partitioned-leader": ("half-is-a-quorum", "Leader Completeness is violated"),
    "split-vote": ("vote-twice", "Election Safety is violated"),
    "three-times-three": ("half-is-a-quorum", "expect leaders == 0"),
}
"""The rule that a scenario shows, and where it fails if that rule is broken."""
SHOW_HOW = {"outage-etcd-slow-disks", "rolling-replacement"}
"""Scenarios that show no rule, but how a cluster is operated or tuned."""

CHAOTIC = """\
chaos on seed 3 every 100ms
load 50/s sessions 2
wait 3s
chaos off
load off
expect leader != 0 within 10s
"""


def play(name, *options, text=None):
    played = CliRunner().invoke(main, ["run", "--in-process", *options, name], input=text)
    return played.exit_code, played.stdout, played.stderr


@pytest.mark.thorough
def test_a_server_takes_in_all_members_at_once_however_many_they_are(monkeypatch):
    for limit in ("MAX_UNPROVEN", "MAX_CALLERS"):
        monkeypatch.setattr(f"raft.transport.listener.{limit}", 2)
    text = "expect servers.all(s, s.leader != 0) within 1s\n"
    status, out, _ = play("-", "--seed", "1", "--servers", "9", text=text)
    assert status == 0, out
    assert "not all servers are connected" not in out


@pytest.mark.slow
def test_the_largest_cluster_keeps_the_papers_timeouts():
    text = "expect leader != 0 within 1s\nput x 1\nexpect term <= 2\n"
    status, out, _ = play("-", "--seed", "1", "--servers", str(MAX_SERVERS_IN_PROCESS), text=text)
    assert status == 0, out


@pytest.mark.thorough
@pytest.mark.parametrize("name", scenarios.names())
def test_a_scenario_keeps_what_it_promises(name):
    status, out, _ = play(name, "--seed", "1")
    assert_as_promised(name, status, out)


def test_every_scenario_is_known_for_what_it_shows():
    assert SHOWS.keys() | SHOW_HOW == set(scenarios.names())


@pytest.mark.thorough
@pytest.mark.parametrize("name", SHOWS)
def test_a_scenario_fails_without_the_rule_that_it_shows(name):
    rule, failure = SHOWS[name]
    starts_cluster = re.compile(r"^(#!|begin\b).*", re.MULTILINE)
    text = scenarios.path(name).read_text()
    if name in VIOLATIONS:  # leave out the first cluster, which breaks the rule already
        text = re.sub(r"\n.*?\nbegin\n", "\n", text, count=1, flags=re.DOTALL)
    text = starts_cluster.sub(rf"\g<0>\nbreak {rule}", text)
    status, out, _ = play("-", "--seed", "1", text=text)
    assert status == 1, out
    failed = [line for line in out.splitlines() if re.search("FAILED|REFUSED|violated", line)]
    causes = "|".join(
        re.escape(protocol_property.value) for protocol_property in ProtocolProperty
    )  # they come before the harm
    assert failure in next(line for line in failed if not re.search(causes, line))


@pytest.mark.slow
def test_the_same_seed_gives_the_same_events_whatever_happens():
    first, same_seed, other_seed = (
        play("-", "--json", "--seed", seed, text=CHAOTIC) for seed in ("7", "7", "8")
    )
    assert first[0] == 0, first[2]
    assert first == same_seed
    assert first != other_seed
    assert len(first[1].splitlines()) > 3000, "a good deal happened"


def test_a_client_asks_no_other_server_because_time_is_frozen():
    """Else a read would go to every follower, and a command into the log once a second."""

    async def main(lab):
        await lab.command("timeout 1\nwait settled within 5s\nfreeze\nput x 1 once\nget x")
        await asyncio.sleep(30)  # of the machine, whose time passes at once
        return await lab.command(
            "expect s1.last_index == 2 && messages.all(m, m.src == 1 || m.kind == 'append_ok')"
        )

    answer = asyncio.run(run_batch(LabOptions(seed=1, servers=3, in_process=True), main))
    assert answer.ok, answer.text
