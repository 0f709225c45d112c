"""After random changes of members, each stall has a true cause, and each remedy ends it.

What is true is read from the servers' own events, without the view or the diagnosis.
"""

from random import Random

import pytest

from raft.core.events import ConfigurationChanged, Role, RoleChanged, RoleReason
from raft.core.messages import RequestVote
from raft.wire.frames import ServerState
from raftviz.diagnosis.stalls.stall import StallFactor
from raftviz.model.events import LabStarted, MessageSent, Outcome, ServerExited
from tests.raftviz.diagnosis.stall_runs import watch

MAX_CHANGES = 4
PAUSES = "10ms", "200ms", "1s"
WATCHED_SECONDS = 3
"""The time after the last change, and after a remedy, in which a stall would show."""
STALLING_DEPOSITIONS = 4
"""The number of leaders that only a stalled cluster loses in that time."""
EXTENSIONS = (
    {"pre_vote": True},
    {"check_quorum": True},
    {"pre_vote": True, "check_quorum": True},
)


class Story:
    """A script with random changes of members, and the settings of its lab."""

    def __init__(self, seed):
        self._rng = rng = Random(seed)
        servers = rng.randint(3, 7)
        extensions = rng.choice(EXTENSIONS) if rng.random() < 0.4 else {}
        self._settings = {"seed": seed, "servers": servers, **extensions}
        self._voters = set(range(1, servers + 1))
        self._learners = set()
        self._newest = servers
        lines = ["wait settled", "put x 0"]
        for _ in range(rng.randint(1, MAX_CHANGES)):
            lines += [f"wait {rng.choice(PAUSES)}", "wait leader != 0", self._change()]
        self.script = "; ".join([*lines, f"wait {WATCHED_SECONDS}s"])

    def watch(self, *afterwards):
        return watch("; ".join([self.script, *afterwards]), **self._settings)

    def _change(self):
        changes = [self._add, self._add_learner]
        if len(self._voters | self._learners) > 1:
            changes += [self._choose_voters] * 4
        if len(self._voters) > 1:
            changes += [self._remove, self._demote]
        if self._learners:
            changes.append(self._promote)
        return self._rng.choice(changes)()

    def _add(self):
        self._newest += 1
        self._voters.add(self._newest)
        return f"add {self._newest}"

    def _add_learner(self):
        self._newest += 1
        self._learners.add(self._newest)
        return f"add {self._newest} as learner"

    def _choose_voters(self):
        members = sorted(self._voters | self._learners)
        before = self._voters
        while self._voters == before:
            self._voters = set(self._rng.sample(members, self._rng.randint(1, len(members) - 1)))
        self._learners -= self._voters
        return self._perhaps_forced(f"members {' '.join(map(str, sorted(self._voters)))}")

    def _remove(self):
        server = self._rng.choice(sorted(self._voters | self._learners))
        self._voters.discard(server)
        self._learners.discard(server)
        return self._perhaps_forced(f"remove {server}")

    def _demote(self):
        server = self._rng.choice(sorted(self._voters))
        self._voters.remove(server)
        self._learners.add(server)
        return self._perhaps_forced(f"demote {server}")

    def _promote(self):
        server = self._rng.choice(sorted(self._learners))
        self._learners.remove(server)
        self._voters.add(server)
        return f"promote {server}"

    def _perhaps_forced(self, command):
        """A forced change lets a leader remove itself, instead of handing over first."""
        return f"{command} by force" if self._rng.random() < 0.4 else command


class Facts:
    """What the servers of a run's last cluster have reported."""

    def __init__(self, events):
        starts = [n for n, event in enumerate(events) if isinstance(event.what, LabStarted)]
        self._events = events[starts[-1] :]
        changes = [(each.virtual_time, each.what) for each in self._of(ConfigurationChanged)]
        states = [(each.virtual_time, each.what.configuration) for each in self._of(ServerState)]
        self._configurations = states + changes

    def _of(self, kind):
        return [event for event in self._events if isinstance(event.what, kind)]

    def members_at(self, time):
        known = (configuration for at, configuration in self._configurations if at <= time)
        latest = max(known, key=lambda configuration: configuration.index)
        return {*latest.voters, *latest.outgoing, *latest.learners}

    def ended_before(self, time):
        return {each.what.server for each in self._of(ServerExited) if each.virtual_time < time}

    def asks_a_member(self, server, time):
        """Return whether a server ever asks a member of that time for a vote as an outsider."""
        requests = (
            event
            for event in self._of(MessageSent)
            if isinstance(event.what.message, RequestVote) and event.what.message.src == server
        )
        return any(
            request.what.message.dst in self.members_at(time)
            and server not in self.members_at(request.virtual_time)
            for request in requests
            if request.virtual_time > time - WATCHED_SECONDS
        )

    def deposers(self, since):
        """Return, for each leader that a higher term has deposed, the candidates of that term."""
        roles, candidates, found = {}, {}, []
        for event in self._of(RoleChanged):
            change = event.what
            if change.role is Role.CANDIDATE:
                candidates.setdefault(change.term, set()).add(event.source)
            was_leader = roles.get(event.source) is Role.LEADER
            if was_leader and change.reason is RoleReason.HIGHER_TERM:
                found += [candidates[change.term]] if event.virtual_time > since else []
            roles[event.source] = change.role
        return found


def check_causes(viewer):
    facts = Facts(viewer.events)
    for time, _, stall in viewer.sightings:
        if stall is None:
            continue
        assert stall.cause, f"at {time:.3f} s: {stall.sentence}"
        assert StallFactor.REMOVED in stall.cause.factors, stall.sentence
        blamed = stall.cause.servers
        assert blamed.isdisjoint(facts.members_at(time) | facts.ended_before(time))
        assert all(facts.asks_a_member(server, time) for server in blamed), stall.sentence
    deposers = facts.deposers(since=viewer.now - WATCHED_SECONDS / 2)
    if viewer.stall:
        assert deposers
        assert all(candidates & viewer.stall.cause.servers for candidates in deposers)
    else:
        assert len(facts.deposers(since=viewer.now - WATCHED_SECONDS)) < STALLING_DEPOSITIONS


def check_remedy(story, remedy, members):
    recovery = "rate max", "wait settled within 2s"
    viewer = story.watch(*remedy.commands, *recovery, f"wait {WATCHED_SECONDS}s", "put y 1")
    assert viewer.view.operations[-1].key == b"y", viewer.output.getvalue()
    assert viewer.view.operations[-1].outcome is Outcome.OK
    facts = Facts(viewer.events)
    assert facts.members_at(viewer.now) == members, "the remedy has lost a change"
    assert not facts.deposers(since=viewer.now - WATCHED_SECONDS)
    assert viewer.stall is None


def check_story(seed):
    """Check a story's stalls and the remedies of its last one. Return that stall, if it lasts."""
    story = Story(seed)
    viewer = story.watch()
    assert not viewer.refused, viewer.output.getvalue()
    check_causes(viewer)
    if viewer.stall:
        assert len(viewer.stall.remedies) == 2
        members = Facts(viewer.events).members_at(viewer.now)
        for remedy in viewer.stall.remedies:
            check_remedy(story, remedy, members)
    return viewer.stall


@pytest.mark.parametrize(
    ("seed", "blamed"),
    [(19, {1}), (32, {1, 2}), (15, set())],
    ids=["one change", "two forced changes", "with both extensions"],
)
def test_a_stall_blames_the_removed_servers_that_depose_the_leaders(seed, blamed):
    stall = check_story(seed)
    assert (stall.cause.servers if stall else set()) == blamed


def test_the_remedy_for_dead_members_restarts_no_removed_server_and_ends_those_that_run():
    stall = watch("timeout 1; wait settled; members 1 2 3; kill 2 3 4; wait 1500ms").stall
    assert stall.cause.servers == {2, 3}
    assert stall.evidence[0].startswith("No running leader has had a majority")
    assert stall.remedies[0].commands == ("restart 2 3", "remove 5")


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(9001, 9101))
def test_after_any_change_of_members_each_stall_has_a_true_cause_and_remedies(seed):
    check_story(seed)
