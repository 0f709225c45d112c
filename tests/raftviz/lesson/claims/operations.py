"""The claims of the lessons on disks, the wire, debugging and production."""

from tests.raftviz.lesson.claims.vocabulary import (
    NOT_FOUND,
    ONE_ROUND_TRIP,
    READ,
    WAITING,
    WRITTEN,
    ExplainedInWhy,
)

STABLE_STORAGE = {
    "fsync": f"servers.all(s, !s.log.exists(e, e.command == 'x=1')) && {NOT_FOUND}",
    "reply-after-fsync": f"term > start.term && {READ} && last.answer == '1'",
    "leader-disk": f"{WRITTEN} && {ONE_ROUND_TRIP}",
    "voted-for": "'vote_refused 3>4' in sent && s3.voted_for == 2",
    "current-term": "'append_refused 3>1' in sent && s3.log == [] && s3.term == 2",
    "step-down": "s1.term == 2 && s1.voted_for == 0 && s1.leader == 0",
    "volatile-state": "s1.alive && s1.log[0].command == 'x=1' && s1.commit == 0 && !has(s1.kv.x)",
    "torn-write": "s3.leader == 1 && 'append 1>3' in sent && s3.log == s1.log",
    "full-disk": "!s3.alive && !('append_refused 3>1' in sent) && match[3] == 0",
}
LOST_DISK = {
    "empty-disk": f"leader > 1 && {NOT_FOUND}",
    "lost-votes": "s3.voted_for == 1 && leaders == 2 && 'Election Safety' in violated",
    "waiting": "leader == 1 && s3.voted_for == 1 && s2.forgotten && s2.voted_for == 0",
    "not-counted": ExplainedInWhy(
        "the guard will make a write wait for S2", "last.outcome == 'unknown' && s2.alive"
    ),
    "two-of-three": ExplainedInWhy(
        "the guard will let nobody win", "leader == 0 && term >= start.term + 3"
    ),
    "replacement": "voters == [1, 2, 4]",
}
WIRE = {
    "delivery": f"'append 1>2' in sent && s2.paused && s2.log == start.s2.log && {WAITING}",
    "duplicates": ExplainedInWhy(
        "A duplicate will stand for the retry",
        "size(sent.filter(m, m == 'append_ok 2>1')) == 2 && s2.last_index == 2",
    ),
}
DEBUGGING = {
    "who-starts-it": "start.s4.log == [] && s4.leader == leader && s4.last_index == 1",
    "crash-loop": ExplainedInWhy(
        "S4 will reply only once its disk has free space", "s4.alive && s4.kv.x == '1'"
    ),
    "two-leaders": "'One Vote a Term' in violated && !s3.alive && alive == 4",
    "acknowledged-too-early": ExplainedInWhy(
        "S4 will reject S1's next request",
        "s4.last_index == 1 && match[4] == 2 && 'append_refused 4>1' in sent",
    ),
    "committed-too-early": (
        "'Log Matching' in violated && s4.kv.c == '3' && !has(s4.kv.b) && !s4.forgotten"
    ),
    "order-of-events": ExplainedInWhy("This cluster has one clock", "leader == 2"),
    "rare-failure": ExplainedInWhy("every replay elects the same server", "leader == 4"),
}
PRODUCTION = {
    "monitoring": f"match[3] < match[2] && {WRITTEN} && {ONE_ROUND_TRIP} && term == start.term",
    "backup": ExplainedInWhy(
        "S3 will start with an empty disk", "start.s3.log == [] && s3.alive && s3.forgotten"
    ),
    "wide-area": "leader != 0 && servers.all(s, s.clock < 1.0) && elapsed > 300",
}

CLAIMS = {
    "stable-storage": STABLE_STORAGE,
    "lost-disk": LOST_DISK,
    "wire": WIRE,
    "debugging": DEBUGGING,
    "production": PRODUCTION,
}
UNDECIDED = {
    ("stable-storage", "volatile-state"): "alive == 5 && s1.commit == 1",
    # The picture draws a crashed server's log without its partial entry.
    ("stable-storage", "torn-write"): "s3.alive && s1.last_index == 0",
    ("production", "monitoring"): "match[2] == match[3]",
}
