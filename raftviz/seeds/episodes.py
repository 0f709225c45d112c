"""The episodes: short sequences of faults and client operations that expose the usual bugs of Raft.

``EPISODES`` declares them all, and the seeds take turns to play them. ``tests/bench/detection.py``
measures what each finds. Some react to the program (``terms.py``, ``late_messages.py``).

A prepared episode does not depend on what the program reports. It starts by making a server the
leader with ``timeout``, and the times of the next steps follow from the network's delay: the votes
are cast after one delay, and counted after two.

Steps are separated by semicolons. A number is a pause, in network delays, and ``2..5`` is a random
one. ``{a}`` to ``{c}`` are servers. ``{A}`` and ``{B}`` are two halves of the cluster without
``{c}``, around ``{a}`` and ``{b}``, so that either forms a majority with ``{c}``.
``{put}``, ``{get}`` and the other operations are methods of ``Workload``. ``{stall}`` is the length
of a ``preempt``.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Flag, auto
from random import Random

from raft.core.messages import ServerId
from raftviz.lab.commands.chaos import Chaos
from raftviz.model.rpc import Rpc
from raftviz.model.view import ClusterView
from raftviz.seeds.late_messages import LateMessages
from raftviz.seeds.terms import NEXT_PART, Steps, Terms, contested_election

CYCLE = 7
"""The number of consecutive seeds that play all episodes. It shares no factor with the periods of
the cluster's size, its snapshots, stalls and crashes, so an episode meets every combination."""
STRIDE = 3
"""The step through the cycle from one seed to the next, which spreads out an episode's turns."""
TERMS_PER_EPISODE = 3
UNRELIABLE_SHARE = 0.35
"""The fraction of improvised episodes in which the links reorder and duplicate messages."""
RANDOM_KINDS = ("kill", "pause", "timeout", "partition", "cut", "stall", "loss", "delay", "reorder")
"""The kinds of faults in a random episode."""
RANDOM_ROUNDS = 8
"""The number of operations in a random episode. Each follows a fault, or the healing of one."""

UNRELIABLE = (
    "reorder all 20%",
    *(
        f"duplicate {kind} all -> all 20%"
        for kind in (Rpc.APPEND_ENTRIES, Rpc.APPEND_ENTRIES_REPLY)
    ),
)
"""The steps that make all links unreliable. A forwarded write must not be duplicated."""

LOSSY_REPLICATION = tuple(
    f"{fault} {kind} all -> all 10%"
    for fault in ("loss", "reorder")
    for kind in (Rpc.APPEND_ENTRIES, Rpc.APPEND_ENTRIES_REPLY)
)
"""The steps that lose as many of these messages as MIT 6.5840's unreliable network does."""

AFTERMATH = ("heal", "6..12", "{get}", "3")
"""The steps between episodes, in which the servers repair their logs."""


class Needs(Flag):
    """What an episode requires of a run, besides three servers."""

    NOTHING = 0
    FOUR_SERVERS = auto()
    """At least four, so that one reply does not complete a majority."""
    FIVE_SERVERS = auto()
    """At least five, so that a leader and a follower are a minority."""
    SNAPSHOTS = auto()
    STALLS = auto()
    OWN_SERVICE = auto()
    """The program handles its clients itself, so a follower may forward their requests."""


@dataclass(frozen=True, slots=True)
class EpisodeContext:
    """What the episodes of one run draw their steps from."""

    seed: int
    rng: Random
    view: ClusterView
    timeout: float
    """The longest election timeout, in network delays."""
    late: LateMessages
    spared: set[ServerId] = field(default_factory=set)
    """The servers that a ``keeps_leader`` episode needs in the recovery, besides the leader."""

    def terms(self) -> Terms:
        return Terms(self.rng, self.view, self.timeout)


@dataclass(frozen=True, slots=True)
class Episode:
    """A row of ``EPISODES``."""

    name: str
    steps: str | Callable[[EpisodeContext], Steps]
    turns: int
    """How many of any ``CYCLE`` consecutive seeds play it, if their runs have what it needs."""
    needs: Needs = Needs.NOTHING
    attempts: int = 1
    """How often such a seed plays it. A stall hits the right lock only now and then."""
    is_exact: bool = False
    """Whether it aims at one moment, which the driver's random crashes and stalls would spoil."""
    keeps_leader: bool = False
    """Whether it must come last, because its leader is to recover from it."""

    def draw(self, context: EpisodeContext) -> Steps:
        """Return the steps of one attempt."""
        if isinstance(self.steps, str):
            return (step.strip() for step in self.steps.split(";"))
        return self.steps(context)


def _improvised_terms(context: EpisodeContext) -> Steps:
    """Yield the steps of several leaders' terms, with faults aimed at what the program does."""
    terms = context.terms()
    if context.rng.random() < UNRELIABLE_SHARE:
        yield from UNRELIABLE
    for _ in range(TERMS_PER_EPISODE):
        yield from terms.next_term()
        yield NEXT_PART
    yield "restart all"


def _random_faults(context: EpisodeContext) -> Steps:
    """Yield random faults under a steady load, for about two election timeouts."""
    rng = context.rng
    chaos = Chaos(rng.getrandbits(32), RANDOM_KINDS, list(context.view.servers))
    yield rng.choice(("kill leader", "isolate leader", "loss all 30%", "timeout all"))
    for _ in range(RANDOM_ROUNDS):
        yield from chaos.next()
        yield rng.choice(("{put}", "{any}", "{any}", "{get} @{a}"))
        yield f"0..{context.timeout / 2:f}"
    yield from chaos.heal_all()
    yield "restart all"


RANDOM_FAULTS = Episode("random-faults", _random_faults, turns=CYCLE)
"""The episode for fewer than three servers, which can play no other."""

EPISODES = (
    Episode("improvised-terms", _improvised_terms, turns=6),
    # A voter restarts just after its vote, and gets another request in the same term.
    Episode(
        "restarted-voter",
        """timeout {c}; 6; partition {B}; timeout {a}; 2.5; partition {A}; kill {c}; restart {c};
        0..2; timeout {b}; 3; {put} @{a}; {put} @{b}; 3""",
        turns=2,
    ),
    # A deposed leader has the longest log, but not the latest.
    Episode(
        "longest-log",
        """timeout {a}; 6; partition {A}; {put} @{a}; {put} @{a}; {put} @{a}; timeout {b}; 3;
        {put} @{b}; 11..14; kill {a}; restart {a}; timeout {a}; 1; partition {B}; timeout {a}; 5;
        {get} @{a}; 3""",
        turns=2,
    ),
    # An entry of an old term reaches a majority, and is then overwritten. The long pause is for
    # a leader that repairs a log only with its heartbeats.
    Episode(
        "figure-8",
        """timeout {a}; 6; partition {A}; {put} @{a}; 1; timeout {b}; 2.5; partition {B};
        {put} @{b}; kill {a}; restart {a}; timeout {a}; 1; timeout {a}; 16..20; partition {A};
        kill {b}; restart {b}; timeout {b}; 1; timeout {b}; 8; {get} @{b}; 3""",
        turns=2,
        is_exact=True,
    ),
    # A deposed leader's uncommitted entries match those of a later leader only in part.
    Episode(
        "divergent-suffix",
        """timeout {a}; 6; {put} @{a}; 1.5; partition {A}; {put} @{a}; {put} @{a}; {put} @{a};
        timeout {b}; 2.2; {get} @{b}; 3; timeout {c}; 5; heal; 8..12; kill {a}; restart {a}""",
        turns=2,
        is_exact=True,
    ),
    # A paused leader resumes after it was deposed, and finds a read and old acknowledgements.
    Episode(
        "stale-read",
        """timeout {a}; 6; {get} @{a}; 1.5; hold sent AppendEntriesReply all -> {a}; pause {a};
        partition {A}; timeout {b}; 5; {put} @{b}; 3..7; {get} @{a}; 1; resume {a}; 0.5;
        release all; 2; {put} @{a}; partition {B}; 6""",
        turns=2,
    ),
    # Operations compete without faults. Then every server must rebuild its state from its disk.
    Episode(
        "quiet-restart",
        """timeout {a}; 5; {missing}; {any}; 3; {put}; 3; {overwrite}; {outdated}; 3; {get}; 3;
        {any}; {any}; 3..12; kill all; restart all; timeout {b}; 3..5; {get}; {any}; 3""",
        turns=2,
    ),
    # A leader crashes just after a commit on a bare majority, and its successor is asked at once.
    Episode(
        "crashed-leader",
        """timeout {a}; 6; partition {B}; {put} @{a}; 6..9; kill {a}; restart {a}; 1; heal;
        timeout {c}; 2.2; {get} @{c}; 3""",
        turns=2,
        is_exact=True,
    ),
    # A vote arrives in a later term, in which the voter supports another candidate.
    Episode(
        "late-vote",
        """timeout {c}; 6; partition {B}; hold {c} -> {a}; timeout {a}; 1.5; cut {a} -> {c};
        timeout {a}; release {c} -> {a}; 1.5; partition {A}; timeout {b}; 0.5; timeout {b}; 3""",
        turns=2,
        is_exact=True,
    ),
    Episode("late-message", lambda run: run.late.any_round(), turns=3),
    Episode("late-refusal", lambda run: run.terms().refuse_late(), turns=2, is_exact=True),
    Episode("overtaken-entries", lambda run: run.late.overtaken_entries(), turns=2, is_exact=True),
    # A candidate that reaches only one voter gets that vote twice.
    Episode(
        "duplicate-vote",
        """timeout {a}; 6; partition {b} {c}; duplicate RequestVoteReply {c} -> {b} 100%;
        timeout {b}; 3; {put} @{b}; {put} @{a}; 3""",
        turns=5,
        needs=Needs.FOUR_SERVERS,
        is_exact=True,
    ),
    Episode(
        "contested-election",
        lambda run: contested_election(run.rng, run.view),
        turns=CYCLE,
        needs=Needs.FOUR_SERVERS,
        is_exact=True,
    ),
    Episode(
        "late-acknowledgement",
        lambda run: run.late.late_acknowledgement(),
        turns=CYCLE,
        needs=Needs.FIVE_SERVERS,
        is_exact=True,
    ),
    Episode(
        "forwarded-request",
        lambda run: run.late.forwarded_request(run.seed),
        turns=CYCLE,
        needs=Needs.OWN_SERVICE,
        is_exact=True,
    ),
    Episode(
        "retried-write",
        lambda run: run.late.retried_write(run.seed),
        turns=4,
        needs=Needs.OWN_SERVICE,
        is_exact=True,
    ),
    Episode("catch-up", lambda run: run.late.catch_up(), turns=3, needs=Needs.SNAPSHOTS),
    Episode(
        "overtaken-snapshot",
        lambda run: run.late.overtaken_snapshot(),
        turns=4,
        needs=Needs.SNAPSHOTS,
        is_exact=True,
    ),
    Episode(
        "stalled-vote",
        lambda run: run.terms().compete_for_vote(),
        turns=CYCLE,
        needs=Needs.STALLS,
        attempts=3,
        is_exact=True,
    ),
    Episode(
        "stalled-heartbeat",
        lambda run: run.terms().depose_at_heartbeat(),
        turns=5,
        needs=Needs.STALLS,
        attempts=3,
        is_exact=True,
    ),
    Episode(
        "stalled-tally",
        lambda run: run.terms().time_out_at_tally(),
        turns=CYCLE,
        needs=Needs.STALLS,
        attempts=4,
        is_exact=True,
    ),
    Episode(
        "stalled-apply",
        lambda run: run.late.snapshot_during_apply(),
        turns=CYCLE,
        needs=Needs.STALLS | Needs.SNAPSHOTS,
        is_exact=True,
    ),
    # A leader gets no replies for a long time, so that the recovery needs retries.
    Episode(
        "lost-replies",
        "timeout {a}; 6; cut {b},{c} -> {a}" + "; {burst} @{a}; 1..4" * 12,
        turns=2,
        keeps_leader=True,
    ),
    # Its turns follow those of the other episode that must come last, so no seed has both.
    Episode(
        "conflicting-snapshot",
        lambda run: run.late.conflicting_snapshot(run.spared),
        turns=3,
        needs=Needs.SNAPSHOTS,
        is_exact=True,
        keeps_leader=True,
    ),
)


def episodes_of(seed: int, rng: Random) -> list[Episode]:
    """Return the episodes whose turn it is, in the order in which the seed plays them.

    The episodes' turns follow one another around the cycle, so all seeds get about as many.
    Those that need nothing come first, in a random order, and show whether the program compacts.
    """
    opening: list[Episode] = []
    later: list[Episode] = []
    first_turn = 0
    for episode in EPISODES:
        if (seed * STRIDE - first_turn) % CYCLE < episode.turns:
            group = later if episode.needs or episode.keeps_leader else opening
            group.append(episode)
        first_turn += episode.turns
    rng.shuffle(opening)
    return opening + later
