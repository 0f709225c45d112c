"""Staged stalls, many beside a harmless fault, each with the factors that are to blame."""

from raftviz.diagnosis.stalls.stall import StallFactor

LED_BY_S1 = "timeout 1; wait settled; put x 0; wait 100ms"
LOAD = "load 20/s"
HUB = "cut 2 4,5; cut 4 5"


class Case:
    def __init__(self, faults, factors, start=LED_BY_S1, **settings):
        self.script = f"{start}; {faults}"
        self.factors = {StallFactor[name] for name in factors.split()}
        self.settings = settings


CASES = {
    "majority down": Case("kill 1 2 3; disk 4 slow 20ms", "DOWN"),
    "all down": Case("kill all", "DOWN"),
    "followers down": Case(f"{LOAD}; kill 3 4 5; clock 2 x1.2", "DOWN"),
    "majority paused": Case("pause 1 2 3 4; loss 5 6 10%", "PAUSED", servers=7),
    "down and paused": Case("kill 1; pause 2", "DOWN PAUSED", servers=3),
    "full disks": Case("disk 2 3 4 full; put x 1", "DOWN"),
    "failing disks": Case("disk 2 3 4 failsync; put x 1", "DOWN"),
    "wiped disks": Case("kill 2 3; disk 2 3 wipe; restart all; put x 1", "LOST_STATE", servers=3),
    "damaged logs": Case("kill all; disk 2 3 flip log; restart all", "LOST_STATE", servers=3),
    "followers down, check-quorum": Case("kill 3 4 5", "DOWN", check_quorum=True),
    "ring": Case("ring", "BLOCKED_LINKS"),
    "starved winner": Case(
        "cut 1 3; put x 1; kill 1; heal; clock 3 x2.5",
        "BROKEN_RULE",
        servers=3,
        broken=("timer-reset-by-any-request",),
    ),
    "three sides": Case("partition 1 2 | 3 4 | 5; disk 5 slow 30ms", "BLOCKED_LINKS"),
    "three sides, pre-vote": Case(
        "partition 1 2 | 3 4 | 5", "BLOCKED_LINKS", pre_vote=True, check_quorum=True
    ),
    "all cut": Case("cut all", "BLOCKED_LINKS"),
    "split and down": Case("partition 1 2 | 3 4 5; kill 5; put x 1", "BLOCKED_LINKS DOWN"),
    "votes cut": Case("cut RequestVoteReply all -> all; kill 1", "BLOCKED_LINKS"),
    "votes held": Case("hold RequestVote all -> all; kill 1", "BLOCKED_LINKS"),
    "pre-votes cut": Case("cut RequestPreVote all -> all; kill 1", "BLOCKED_LINKS", pre_vote=True),
    "all reset": Case("reset all -> all", "BLOCKED_LINKS", servers=3),
    "deaf leader": Case("cut followers -> 1; put x 1", "BLOCKED_LINKS"),
    "stalled replies": Case(f"{LOAD}; stall followers -> 1; kill 5", "BLOCKED_LINKS"),
    "deaf follower": Case("cut 1,2,3,4 -> 5", "BLOCKED_LINKS"),
    "deaf follower, load": Case(f"{LOAD}; cut 1,2,3,4 -> 5; kill 4", "BLOCKED_LINKS"),
    "heartbeats cut": Case("cut AppendEntries all -> all", "BLOCKED_LINKS"),
    "replies cut, check-quorum": Case(
        "cut AppendEntriesReply all -> all", "BLOCKED_LINKS", check_quorum=True
    ),
    "stale hub": Case(f"cut 1 3; put x 1; isolate 1; {HUB}", "BLOCKED_LINKS STALE_LOG"),
    "loyal hub": Case(f"cut 1 2,4,5; {HUB}", "BLOCKED_LINKS", pre_vote=True),
    "heavy loss": Case("loss all 85%; clock 2 x1.1", "LOSS"),
    "loss": Case("loss all 65%; kill 1", "LOSS"),
    "slow links": Case("delay 400ms; kill 5", "DELAY"),
    "rather slow links": Case("delay 140ms; kill 1", "DELAY"),
    "slow replies": Case("delay followers -> 1 2s; put x 1", "DELAY"),
    "slow heartbeats": Case("delay AppendEntries all -> all 500ms", "DELAY"),
    "jitter": Case("delay 300ms ±280ms; kill 1", "DELAY"),
    "narrow links": Case("bandwidth all 100B/s", "BANDWIDTH"),
    "large entries": Case("bandwidth all 2kB/s; load 20/s size 2000", "BANDWIDTH"),
    "slow disks": Case("disk all slow 400ms; kill 1", "SLOW_DISK", servers=3),
    "rather slow disks": Case("disk all slow 130ms; kill 1; cut 2 3", "SLOW_DISK"),
    "slow followers": Case("disk 2 3 4 slow 3s; delay 1 5 30ms; put x 1", "SLOW_DISK"),
    "fast clocks": Case("clock all x10; kill 1", "CLOCK"),
    "slow clocks": Case("clock all x0.1; kill 1", "CLOCK"),
    "short timeouts": Case(
        "wait 1ms", "DELAY", start="wait 1ms", delay=0.05, election_timeout=(0.06, 0.09)
    ),
    "equal timeouts": Case("kill 1", "SPLIT_VOTES", election_timeout=(0.15, 0.151)),
    "fixed timeouts": Case("kill 1", "BROKEN_RULE", broken=("fixed-timeouts",)),
    "term not raised": Case("break term-not-raised", "DOWN"),
    "terms ignored": Case("break higher-terms-ignored", "BROKEN_RULE"),
    "voter removed": Case("kill 3; remove 2 by force", "DOWN STALE_LOG", servers=3),
    "removed servers": Case("members 3 4 5; disk 4 slow 5ms", "REMOVED"),
    "removed and down": Case("members 1 2 3; kill 2 3 4", "DOWN"),
    "clients cut": Case(f"{LOAD}; cut client all; kill 5", "BLOCKED_LINKS"),
    "answers cut": Case("cut 1 -> client; put x 1", "BLOCKED_LINKS"),
    "slow clients": Case("delay client all 2s; put x 1", "DELAY"),
    "clients in minority": Case(f"{LOAD}; partition client 1 2 | 3 4 5", "BLOCKED_LINKS"),
    "read without majority": Case("pause 2 3 4; get x", "PAUSED"),
}
