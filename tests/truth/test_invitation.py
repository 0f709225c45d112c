"""Each sentence of the invitation is true, in whichever order the user acts.

Its claims are kept apart from the captions' ones, because only this file's runs show them.
"""

import random
import re
from unittest.mock import patch

import pytest

from raft.core.events import Role
from raft.core.messages import EntryKind
from raftviz.explain.effects import command_of
from raftviz.model.key_value import writes_in
from raftviz.viewer.invitation import offer_of
from tests.support.cases import slow, thorough
from tests.truth.audit import Auditor, audit

SENTENCE_END = re.compile(r"(?<=[.?]) ")
WRITE = r"x=(\d+)"
NUMBERS = {"Two": 2, "Three": 3, "Four": 4, "Five": 5}
CHECKS = {}
GENERAL = {
    "Bars are election timers.",
    "Only one server can get a majority of a term's votes.",
    "A term is a round of voting: one vote each.",
    "The leader sends what a follower lacks, and says what is committed.",
    "The leader acks too.",
    "The cluster is stalled.",  # the audit checks the stall itself
    "The end.",
}
"""The sentences that say nothing about this run."""


def says(*patterns):
    def register(check):
        CHECKS.update(dict.fromkeys(patterns, check))
        return check

    return register


def _stores(entries, command):
    return any(command in writes_in(entry) for entry in entries)


def _is_committed(real, write):
    committed = (real.entries_held[position] for position in real.committed.items())
    return _stores(committed, write)


def _can_commit(real, leader):
    loyal = real.reach(leader) & real.ids(lambda other: other.term <= leader.term)
    return leader.leads and leader.runs and leader.is_majority(loyal)


@says(r"(\w+) servers share one log(?:, in slow motion)?\.")
def size(real, number):
    return len(real.machines) == NUMBERS[number]


@says(r"Watch the timers: without heartbeats, one will run out\.")
def lacks_heartbeats(real):
    def is_led(server):
        senders = (leader for leader in real.leaders if leader.runs and leader.term >= server.term)
        return any(real.request_arrives(leader, server.id) for leader in senders)

    return any(server.runs and not is_led(server) for server in real)


@says(r"S(\d) needs (\d) of (\d) votes\.")
def needs(real, server, needed, voters):
    is_asking = server.role in (Role.CANDIDATE, Role.PRE_CANDIDATE)
    return is_asking and (needed, voters) == (len(real.machines) // 2 + 1, len(real.machines))


@says(r"(S\d.* and S\d) compete, but a server votes once per term\.")
def compete(real, names):
    rivals = [real.machines[int(digit)] for digit in re.findall(r"\d", names)]
    return all(rival.is_candidate and rival.term == rivals[0].term for rival in rivals)


@says(r"S(\d) leads, so writes go to it\.")
def leads(real, server):
    return _can_commit(real, server)


@says(r"S(\d) logged an empty entry\.")
def logged_no_op(real, server):
    last = server.memory.entries[-1]
    return server.leads and (last.kind, last.term) == (EntryKind.NOOP, server.term)


@says(r"t(\d+) means term (\d+)\.")
def notation(real, label, term):
    return label == term == real.leaders[-1].term


@says(r"S(\d) still leads an older term: it has not heard of this election\.")
def is_outdated(real, server):
    return server.leads and server.term < real.leaders[-1].term


@says(r"A write needs a majority of acks\.")
def has_open_write(real):
    is_waiting = any(call.reply is None for call in real.calls.values())
    return is_waiting or any(each.core.commit_index < each.memory.last_index for each in real)


@says(r"Watch the logs: which write survives\?")
def has_contested_write(real):
    leader = real.leaders[-1]
    writes = (command_of(call.request) for call in real.calls.values())
    lacking = [write for write in writes if not _stores(leader.memory.entries, write)]
    return any(_stores(server.memory.entries, write) for server in real for write in lacking)


@says(rf"{WRITE} is committed(?:: it cannot be lost)?\.")
def committed(real, write):
    return _is_committed(real, write)


@says(rf"{WRITE} is committed, {WRITE} is not\.")
def only_one_is_committed(real, write, other):
    return _is_committed(real, write) and not _is_committed(real, other)


@says(rf"{WRITE} gets no majority\.")
def stranded(real, write):
    holders = real.ids(lambda server: _stores(server.memory.entries, write))
    return not real.leaders[-1].is_majority(holders)


@says(rf"{WRITE} had a majority; {WRITE} is lost\.")
def lost(real, write, other):
    is_gone = not any(_stores(server.memory.entries, other) for server in real if server.runs)
    return _is_committed(real, write) and is_gone


@says(r"(\w+) leaders, yet safe: only S(\d) can commit\.")
def several_leaders(real, number, server):
    able = [leader for leader in real.leaders if _can_commit(real, leader)]
    return len(real.leaders) == NUMBERS[number] and able == [server]


@says(r"S(\d) leads the majority, with no rival\.")
def only_leader(real, server):
    return real.leaders == [server] and _can_commit(real, server)


@says(r"The cluster works with a majority\.")
def works(real):
    return any(_can_commit(real, leader) for leader in real.leaders)


@says(r"The cluster has survived a crash\.")
def survived(real):
    return works(real) and any(server.starts > 1 for server in real)


@says(r"Without a majority, nothing commits\.")
def no_majority(real):
    return not any(real.has_majority(server) for server in real)


def _argument(real, match, group):
    """Return what a group names: a server, a write's command, a number or a text."""
    text, before = match[group], match.string[: match.start(group)]
    if before.endswith("x="):
        requests = (call.request for call in real.calls.values())
        return next(command_of(each) for each in requests if each.value == text.encode())
    if before.endswith("S"):
        return real.machines[int(text)]
    return int(text) if text.isdigit() else text


class InvitationAuditor(Auditor):
    """Also checks the invitation's sentences at each instant."""

    def look(self):
        super().look()
        if self.real.machines:
            for sentence in filter(None, SENTENCE_END.split(offer_of(self._state).sentence)):
                self._check_sentence(sentence)

    def _check_sentence(self, sentence):
        self.findings.clauses.add(sentence)
        for pattern, check in CHECKS.items():
            if match := re.fullmatch(pattern, sentence):
                groups = range(1, match.re.groups + 1)
                self.findings.checked[check] += 1
                if not check(self.real, *(_argument(self.real, match, each) for each in groups)):
                    self._note_false(check.__name__, sentence)
                return
        if sentence not in GENERAL:
            self._note_false("no claim", sentence)


def audited(script, **settings):
    with patch("tests.truth.audit.Auditor", InvitationAuditor):
        return audit(script, **settings)


def random_actions(seed, count=25):
    """Return what a newcomer might do with the keys, with pauses that are often too short."""
    rng = random.Random(seed)
    commands = []
    for number in range(count):
        server, other = rng.sample(range(1, 6), 2)
        rest = " ".join(str(each) for each in range(1, 6) if each not in (server, other))
        writes = [f"put x {number} &", f"put x {number} @{server} &"]
        faults = ["kill leader?", f"kill {server}?", f"pause {server}?", f"timeout {server}?"]
        cuts = ["isolate leader?", f"partition {server} {other} | {rest}"]
        cuts += [f"cut {server} {other}", f"cut {server} -> {other}"]
        repairs = ["heal", "restart all?", "resume all?"]
        commands.append(rng.choice(2 * writes + faults + cuts + 2 * repairs))
        commands.append(f"wait {rng.choice([5, 30, 400, 700])}ms")
    return "; ".join(commands)


REST = "wait 700ms"
"""Long enough for an election timeout and the election, or for a stall."""
ROUNDS = "wait 150ms"
"""Long enough for a leader's messages to reach everyone, and for the commit to follow."""
LED = f"timeout 1; {ROUNDS}"
STORY = (
    f"wait 1ms; timeout 2 3; {REST}; {LED}; put x 1; {ROUNDS}; kill 1; {REST}; "
    f"restart 1; {ROUNDS}; {LED}; partition 1 2 | 3 4 5; timeout 3; {REST}; "
    f"put x 2 @1 &; wait 100ms; put x 3 @3; {ROUNDS}; heal; {ROUNDS}; "
    f"cut 1 2; {REST}; kill 1 2 3; {REST}"
)


def test_the_story_exercises_every_claim():
    findings = audited(STORY)
    assert findings.examples == {}
    textbook = audited(LED, textbook=True)  # its leaders log no empty entry
    assert textbook.examples == {}
    assert set(CHECKS.values()) <= {*findings.checked, *textbook.checked}


@pytest.mark.parametrize(
    ("script", "sentence"),
    [
        (f"isolate 1; timeout 2; {REST}; isolate 2; timeout 3", "Three leaders, yet safe"),
        ("pause 1; isolate 1; timeout 2", "S1 still leads an older term"),
        ("cut 2 -> 1; cut 3 -> 1; cut 4 -> 1", "S1 leads, and|S1 cannot commit"),
        ("cut 1 4", "S4 is cut off from it"),
    ],
)
def test_no_sentence_is_false_beside_the_story(script, sentence):
    findings = audited(f"{LED}; {script}; {REST}")
    assert findings.examples == {}
    assert any(re.match(sentence, clause) for clause in findings.clauses)


@pytest.mark.parametrize("seed", [*map(thorough, (1, 2)), *map(slow, range(3, 61))])
def test_no_sentence_is_false_under_random_actions(seed):
    spread = 0.003 * (seed % 2)
    assert audited(random_actions(seed), seed=seed, delay_spread=spread).examples == {}
