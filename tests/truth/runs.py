"""The runs that are audited: seeds that go through every kind of fault, and staged rarities."""

import random

from raftviz.api.holds import NextStop
from tests.truth import of_clients, of_membership, of_replication, of_stops
from tests.truth.audit import audit

FAULTS = (
    "kill {target}",
    "stop {target} &",
    "pause {target}",
    "timeout {a}",
    "power {target}",
    "disk {several} slow {time}",
    "disk {several} slow 300ms; wait 150ms; power {target}",
    "disk {target} full",
    "disk {target} failsync",
    "disk {target} tear",
    "kill {spare}; disk {spare} wipe",
    "kill {spare}; disk {spare} flip log",
    "clock {target} x{factor}",
    "transfer {a} &",
    "demote {a} &; wait 100ms; promote {a} &",
    "cut {a} {b}",
    "cut {a} -> {b}",
    "cut {kind} {target} all",
    "cut client {target}",
    "stall {a} {b}",
    "reset {target} all",
    "partition {a} | {b}",
    "isolate {target}",
    "ring",
    "bridge {c} between {a} | {b}",
    "delay {target} {time}",
    "loss all 30%",
    "reorder all 30%",
    "duplicate {a} -> {b} 50%",
    "bandwidth {target} 2kB/s",
    "hold {a} -> {b}",
    "drop {a} -> {b}",
)
"""Only one server, the spare, ever loses stored data: Raft does not survive more."""
REPAIR = "heal all; resume all; disk all ok; clock all ok; restart all; wait 200ms"
AT_ONCE = 3
"""The number of faults that are active together."""
KINDS = "AppendEntries", "AppendEntriesReply", "RequestVote", "RequestVoteReply"


def commands_of(seed, servers):
    """Yield every fault in a random order. One group of them lasts long enough for a stall."""
    rng = random.Random(seed)
    spare = rng.randint(1, servers)
    lasting = rng.randint(1, len(FAULTS) // AT_ONCE) * AT_ONCE
    for number, fault in enumerate(rng.sample(FAULTS, len(FAULTS)), 1):
        a, b, c = rng.sample(range(1, servers + 1), 3)
        yield from fault.format(
            a=a,
            b=b,
            c=c,
            spare=spare,
            target=rng.choice((a, "leader")),
            several=rng.choice(("leader", "followers", "all")),
            time=rng.choice(("30ms", "120ms", "400ms", "2s")),
            factor=rng.choice((0.2, 4)),
            kind=rng.choice(KINDS),
        ).split("; ")
        yield "wait 2500ms" if number == lasting else f"wait {rng.randint(10, 200)}ms"
        if number % AT_ONCE == 0:
            yield from REPAIR.split("; ")


def seeded(seed, delay_spread=0.0):
    """Audit every kind of fault under load, with the settings that the seed chooses."""
    rng = random.Random(f"settings {seed}")
    servers = rng.choice((3, 3, 4, 5))
    faults = "; ".join(f"{command}?" for command in commands_of(seed, servers))
    return audit(
        f"wait settled; load 8/s; {faults}",
        seed=seed,
        servers=servers,
        rate=rng.choice((1.0, 0.1)),
        pre_vote=rng.random() < 0.4,
        check_quorum=rng.random() < 0.4,
        textbook=rng.random() < 0.25,
        snapshot_entries=rng.choice((8, 1000)),
        delay_spread=delay_spread,
    )


NEXT = str(NextStop())
ELECTED = "timeout 1; wait settled; put x 1"
REPEATED_WIPES = (
    "delay 1 3 100ms; kill 3; disk 3 wipe; restart 3; wait 400ms; "
    "kill 2; disk 2 wipe; restart 2; wait 130ms; kill 2; disk 2 wipe; restart 2; wait 2s"
)
RIVAL_OF_LAGGARD = "isolate 3; put y 2; kill 1; restart 1; heal all; hold 2 -> all; timeout 2 3"
STAGED = {
    **of_clients.RUNS,
    **of_membership.RUNS,
    **of_replication.RUNS,
    **of_stops.RUNS,
    "load on stuck disks": "load 5/s; wait 500ms; disk followers slow 600s; wait 3s",
    "power cut": (
        "disk followers slow 1s; put y 2 &; wait 30ms; power 2; disk 2 ok; restart 2; wait 100ms"
    ),
    "power cut after a commit": "disk 2 slow 1s; put y 2; power 2; power 3; power 1",
    "slow votes": "disk all slow 50ms; kill 1; timeout 2; wait 120ms; power 3",
    "failed vote": "disk 3 failsync; timeout 2; wait 50ms",
    "vote on a full disk": "disk 3 full; timeout 2; wait 50ms; disk all ok",
    "unsynced vote": "disk 3 slow 400ms; timeout 2; wait 115ms; kill 3; restart 3; wait 10ms",
    "torn vote": "disk 3 tear; timeout 2; wait 50ms",
    "damaged log": "kill 3; disk 3 flip log; restart 3; wait 50ms",
    "slow leader": "disk 1 slow 1s; put y 2 &; wait 140ms",
    "losing write": (
        "get x; put z 1 @2?; isolate 1; put y 2 @1 &; wait 600ms; get x @1 &; wait 20ms; "
        "heal all; wait 200ms"
    ),
    "classic demo": (
        "isolate 1; put y 1 @1 &; wait 600ms; put y 2; put z 3; get y stale @1; "
        "heal all; wait 500ms"
    ),
    "client cut off": "cut client 2; get x @2 &; wait 400ms",
    "read in a minority": "isolate 1; wait 600ms; get x @1; wait 400ms",
    "late heal": "isolate 1; put y 1 @1 &; put y 2 @1; wait 100ms; heal all; wait 500ms",
    "partition after the write": (
        "hold 1 all; put y 1 @1 &; wait 1ms; isolate 1; wait 600ms; heal all; wait 500ms"
    ),
    "repeated write": "isolate 1; put y 2 @1 &; wait 600ms; put y 2; heal all; wait 500ms",
    "ran twice": "cut 1 -> client; put y 2 &; wait 50ms; kill 1; heal all; wait 600ms; put y 2",
    "links": (
        "cut 1 -> 2; cut 1 2; heal all; loss 1 3 10%; cut 1 2; heal 1 2; heal all; "
        "cut AppendEntries 1 3; cut 1 2; heal 1 2"
    ),
    "silent leader": "clock 2 3 x0.1; reset 1 all; wait 800ms; heal all; wait 100ms",
    "members": (
        "add 4 as learner; add 5 as learner; wait 100ms; promote 4 5; wait 50ms; remove 1; "
        "wait 100ms"
    ),
    "old term": (
        "hold AppendEntriesReply all -> 1; put y 2 &; wait 30ms; timeout 2; wait 100ms; "
        "timeout 1; wait 25ms; release all; wait 100ms"
    ),
    "stale reply": (
        "hold AppendEntriesReply 3 -> 1; wait 70ms; timeout 2; wait 100ms; timeout 1; wait 100ms; "
        "release all; wait 20ms"
    ),
    "idle successor": "isolate 1; put y 2 @1 &; timeout 2; wait 100ms; heal; wait 200ms",
    "five copies": "add 4; add 5; wait 100ms; put y 2",
    "crash under a new configuration": (
        "add 4 as learner; add 5 as learner; wait settled; promote 4 5 &; "
        "wait s1.last_index == 6; kill 2; kill 3"
    ),
    "placeholder entry": "delete _placeholder",
    "split vote": "kill 1; timeout 2 3; wait 30ms",
    "two winners": "break vote-twice; cut 1 2; timeout 1 2; wait 25ms; mend",
    "one broken server": "break vote-twice in 1; wait 10ms; mend",
    "stale request": (
        "kill 1; hold 2 -> 3; hold 3 -> 2; timeout 2; timeout 3; timeout 3; wait 20ms; "
        "release 2 -> 3; wait 15ms"
    ),
    "unknown outcome": "stall 1 -> client; put y 2 @1?",
    "losing no-op": (
        "cut AppendEntries 2 all; timeout 2; wait 25ms; isolate 2; timeout 1; wait 100ms; "
        "heal all; wait 150ms"
    ),
    "one-way side": "isolate 3; cut 1 -> 2",
    "alone": "remove 3; remove 2; wait 400ms",
    "two leaders": "isolate 1; timeout 2; wait 50ms; kill 3",
    "leader demoted": "cut TimeoutNow 1 all; demote 1 by force &; wait 800ms",
    "wiped candidate": (
        "kill 3; disk 3 wipe; reset 3 all; restart 3; timeout 3; heal all; wait 500ms"
    ),
    "two wiped disks": (
        "kill 2 3; disk 2 3 wipe; restart 2 3; wait 400ms; get x @1 &; wait 20ms; kill 1; "
        "restart 1; wait 400ms"
    ),
    "two wipes during a readmission": REPEATED_WIPES,
    "wipes in an empty term": f"timeout 2; wait 100ms; timeout 1; wait 100ms; {REPEATED_WIPES}",
    "crash beside a wiped disk": (
        "kill 3; disk 3 wipe; hold 2 -> 1; restart 3; wait 100ms; kill 2; wait 20ms"
    ),
    "deposed leader commits": (
        "cut 1 3; delay 2 -> 1 60ms; put y 2 @1 &; wait 15ms; timeout 2; wait 100ms"
    ),
    "stranded write": (
        "cut 1 3; delay 2 -> 1 60ms; put y 2 @1 &; wait 15ms; cut 1 -> 2; timeout 2; wait 100ms"
    ),
    "skipped fsync": (
        "break fsync-skipped in 2; wait settled; isolate 3; put x 2; power 2; heal all; kill 1; "
        "restart 2; wait leader != 0; get x"
    ),
    "every disk wiped": "kill all; disk 1 2 3 wipe; restart all; wait 10ms",
    "two logs in one term": (
        "break vote-twice; cut 1 2; timeout 1 2; wait 25ms; put y 1 @1 &; put y 2 @2 &; wait 5ms"
    ),
    "counted replicas": (
        "break older-terms-committed; wait settled; hold AppendEntriesReply all -> 1; "
        "put y 2 &; wait 30ms; timeout 2; wait 100ms"
    ),
    "half is a quorum": (
        "remove 3; break half-is-a-quorum; partition 1 | 2; wait leaders == 2; put y 2 @1; "
        "heal all; wait 200ms"
    ),
    "delayed request": (
        "wait settled; reorder AppendEntries 1 -> 2 50%; duplicate AppendEntries 1 -> 2 50%; "
        "load 50/s; wait 500ms"
    ),
    "one stop at a time": "; ".join(
        (
            *("freeze", NEXT, NEXT, "put y 2", NEXT, NEXT, "kill 1", *[NEXT] * 6),
            *("restart 1", NEXT, "isolate leader", "put y 3", *[NEXT] * 6, "heal all", NEXT, NEXT),
        )
    ),
    "first learner": "remove 3; remove 2; wait 400ms; add 4 as learner",
    "last acknowledgement": "cut 1 3; put y 2 @1 &; wait 15ms; cut 1 -> 2; wait 400ms",
    "replies cut": "cut 2 -> 1; wait 100ms; cut 3 -> 1; get x @1 &; wait 20ms",
    "votes cut": "cut RequestVoteReply all; kill 1; wait 20ms",
    "half a repair": "cut RequestVote all; loss all 100%; wait 1200ms; loss all 0%; wait 1500ms",
    "lossy way back": "loss 2 -> 1 50%; cut 1 -> 2",
    "crashes at once": "add 4; add 5; wait 100ms; kill 2 3; wait 10ms; kill 4",
    "crash beside a pause": "pause 2; wait 10ms; kill 3",
    "deaf follower": "cut 1,2 -> 3; wait 100ms",
    "no heartbeats": "cut AppendEntries all; wait 1500ms",
    "two configurations": (
        "add 4; add 5; wait 100ms; kill 4 5; remove 3 &; wait 50ms; timeout 2 3; wait 2s"
    ),
    "follower ahead": "delay 1 -> 3 15ms; put y 2 &; wait 3ms; put z 3 &; wait 50ms",
    "last vote": "kill 1; timeout 2; wait 15ms; cut 2 -> 3; wait 400ms",
    "two deniers": "isolate 3; put y 2; kill 1; restart 1; heal all; timeout 3; wait 15ms",
    "two rivals": "kill 1; restart 1; timeout 1 2; wait 15ms",
    "three rivals": "add 4; add 5; wait 100ms; kill 1; restart 1; timeout 2 3 4; wait 15ms",
    "needless pre-vote": "cut AppendEntries 1 -> 3; wait 400ms",
    "two slow voters": "kill 1; restart 1; disk 1 3 slow 50ms; timeout 2; wait 20ms",
    "two timeouts": "kill 1; restart 1; clock 1 x0.1; wait 200ms",
    "two restarts": "kill 2 3; disk 3 flip log; restart 2 3; wait 5ms; pause 2 3; resume 2 3",
    "two laggards": (
        "add 4; add 5; wait 100ms; kill 4 5; put y 2; restart 4 5; timeout 2; wait 100ms"
    ),
    "retried write": (
        "add 4; add 5; wait 100ms; partition 1 2; put y 2 &; wait 800ms; heal all; wait 300ms"
    ),
    "failed transfer": "cut TimeoutNow 1 all; transfer 2 &; wait 400ms",
    "unheard takeover": "transfer 2 &; wait 15ms; isolate 1; wait 400ms",
    "end of a load": "load 2 clients get 100%; wait 105ms; load off",
    "power cut of two": "add 4; add 5; wait 100ms; power 1 4",
    "outvoted denial": "add 4; add 5; wait 100ms; kill 1; hold 5 -> all; timeout 2 5; wait 15ms",
    "outvoted logs": (
        "add 4; add 5; wait 100ms; cut AppendEntries 1 -> 3; cut AppendEntries 1 -> 4; "
        "cut AppendEntries 1 -> 5; put y 2 &; wait 30ms; timeout 3; wait 30ms"
    ),
    "mixed denials": f"{RIVAL_OF_LAGGARD}; wait 15ms",
    "stale and behind": f"{RIVAL_OF_LAGGARD}; timeout 2; wait 15ms",
    "pre-vote after a restart": (
        "cut AppendEntries 1 -> 3; wait 100ms; cut AppendEntries 1 all; kill 2; restart 2; "
        "wait 80ms"
    ),
    "pre-vote after a crash": "kill 1; wait 400ms",
    "pre-vote of the last leader": "kill 1; restart 1; timeout 1; wait 15ms",
    "loss beside the leader's power cut": (
        "add 4; add 5; wait 100ms; disk 4 slow 60s; put y 2; wait 20ms; power 1 4"
    ),
    "recovered learner": (
        "add 4 as learner; wait 100ms; kill 4; disk 4 wipe; restart 4; wait 500ms"
    ),
    "one reply": "add 4; wait 100ms; cut 3,4 -> 1",
    "acknowledged entry": "put y 2; kill 1; timeout 2; wait 100ms",
}
STALLS = {
    "slow network": "delay 400ms; wait 2s",
    "lossy network": "loss all 90%; put y 2 &; wait 3s",
    "narrow network": "bandwidth all 1kB/s; load 20/s; wait 3s",
    "slow clocks": "clock all x0.1; kill 1; wait 2s",
    "one link": "cut 1 2; wait 3s",
    "paused followers": "pause 2 3; put y 2 &; wait 1s",
    "no client link": "cut client all; put y 2 &; wait 1500ms",
    "stale log": "isolate 3; put y 2; kill 1; heal all; cut RequestVote 2 -> 3; wait 1500ms",
    "leader without a majority": "add 4; kill 4; cut 1 3; wait 2s",
    "slower clocks": "delay 150ms; kill 1; restart 1; wait 1500ms; clock all x0.2; wait 1s",
    "two causes": "kill 1 2; loss all 100%; clock 3 x1.1; wait 900ms",
    "slow and reordered": "delay 200ms; reorder all 90%; kill 1; wait 1500ms",
    "no heartbeats either": "cut AppendEntries all; kill 1 2; wait 900ms",
    "loss behind a cut": "cut RequestVote all; loss all 100%; put y 2 &; wait 1200ms",
    "slow replies": "delay followers -> 1 2s; put y 2 &; wait 1s",
    "slow client": "delay client all 2s; put y 2 &; wait 1500ms",
    "fast clock": "cut RequestVoteReply all -> 3; clock 3 x10; wait 1500ms",
    "stale log, votes cut": (
        "isolate 3; put y 2; kill 1; heal all; cut RequestVoteReply 3 -> 2; wait 1500ms"
    ),
    "removed server": "members 1 2; wait 1500ms",
    "equal timeouts": "kill 1; wait 1500ms",
    "chaos": "load 5/s; chaos on every 200ms; wait 1500ms",
}
SETTINGS = {
    **of_clients.SETTINGS,
    **of_membership.SETTINGS,
    "two timeouts": {"election_timeout": (0.15, 0.15)},
    "needless pre-vote": {"pre_vote": True},
    "pre-vote after a restart": {
        "pre_vote": True,
        "check_quorum": True,
        "election_timeout": (0.15, 0.16),
    },
    "pre-vote after a crash": {"pre_vote": True},
    "pre-vote of the last leader": {"pre_vote": True},
    "acknowledged entry": {"textbook": True},
    "leader's snapshot": {"snapshot_entries": 2},
    "delayed request": {"delay": 0.001},
    "slow leader": {"textbook": True},
    "idle successor": {"textbook": True},
    "wipes in an empty term": {"textbook": True},
    "old term": {"textbook": True},
    "counted replicas": {"textbook": True},
    "equal timeouts": {"election_timeout": (0.15, 0.15)},
    "leader without a majority": {"pre_vote": True},
}


def staged(name, then="wait 1ms", session=None):
    """Audit one of the ``STAGED`` runs or ``STALLS``, on three servers, and ``then`` more."""
    script = (STAGED | STALLS)[name]
    return audit(f"{ELECTED}; {script}; {then}", session, servers=3, **SETTINGS.get(name, {}))
