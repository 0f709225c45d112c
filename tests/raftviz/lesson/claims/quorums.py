"""The claims of the lessons on majorities, timeouts and partitions."""

from tests.raftviz.lesson.claims.vocabulary import (
    NOT_FOUND,
    READ,
    WAITING,
    ExplainedInWhy,
)

GAVE_UP = "last.kind == 'put' && last.outcome == 'unknown' && took >= 5000"

MAJORITIES = {
    "two-servers": f"{GAVE_UP} && !s2.alive && s1.commit < s1.last_index",
    "half": "s1.kv.x == 'ant' && s2.kv.x == 'bear' && operations.all(o, o.outcome == 'ok')",
    "three-servers": f"operations[0].outcome == 'ok' && s3.log == [] && alive == 1 && {GAVE_UP}",
    "four-servers": f"alive == 2 && {WAITING} && match[2] == 1 && commit == 0",
    "counted-among-all": f"alive == 2 && {GAVE_UP} && match[2] == 2 && commit == 1",
    "majorities-overlap": f"{READ} && last.answer == '1' && leader == 3 && !s1.alive",
}
TIMEOUTS = {
    "too-long": f"{WAITING} && took >= 1950 && servers.all(s, s.log == start.s1.log)",
    "too-short": "leaders == 0 && term >= start.term + 3",
    "lost-heartbeat": "s1.alive && s4.role == 'candidate' && s4.log == s1.log",
    "fast-clock": "s5.role == 'candidate' && s1.role == 'follower'",
    "timer-reset": "'vote_refused 3>2' in sent && s3.role == 'candidate' && elapsed < 20",
    "rejected-candidate": "s5.role == 'candidate' && s5.term == start.s5.term && messages == []",
    "no-reply": "s2.role == 'candidate' && s2.term == 3",
}
PARTITIONS = {
    "brief-outage": "last.outcome == 'ok' && leader == 1 && took > 20",
    "two-leaders": "leaders == 2 && s1.term < term && elapsed >= 1000",
    "committed-then-isolated": "leader in [2, 3] && [s4, s5].all(s, s.log == s1.log)",
    "minority-client": "last.outcome == 'ok' && s1.log[2].command == 'x=2' && s1.log[2].term == 2",
    "leftover-entry": "'append 3>1' in sent && s1.log == s3.log && last.id == start.last.id",
    "three-sides": f"{WAITING} && took > 300 && commit == 0 && leaders == 1",
    "one-way-link": "s1.role != 'leader' && (leader == 3 || term >= start.term + 3)",
    "client-link": f"{GAVE_UP} && leader == 1 && term == start.term && s3.log == []",
    "leader-job": "leaders == 2 && operations.map(o, o.outcome) == ['ok', 'pending']",
    "lock": "last.answer == 'A' && servers.exists(s, s.kv.lock == 'B')",
    "stale-answer": ExplainedInWhy(
        "The log will show that B's lock is newer",
        "s1.log.map(e, e.command) == ['lock=A', 'lock=B']",
    ),
}
QUIZ = {
    "on-a-majority": (
        "[s3, s5].all(s, s.log[1] == s1.log[1] && s.log[2] != s1.log[2] && s.commit > 2)"
    ),
    "possible-logs": "s1.log.map(e, e.term) == [1, 1, 1, 1, 1, 1] && leader > 1",
    "up-to-date": "leader == 1 && s2.voted_for != 1 && s2.log == s1.log && violated == []",
    "forgotten-vote": "leaders == 2 && s1.term == s3.term && s2.voted_for == 3",
    "shorter-log": f"operations[0].outcome == 'ok' && {NOT_FOUND}",
    "old-leader-commits": "s1.commit == 1 && leader == 2 && s2.log == s1.log",
}

CLAIMS = {
    "majorities": MAJORITIES,
    "timeouts": TIMEOUTS,
    "partitions": PARTITIONS,
    "quiz": QUIZ,
}
UNDECIDED = {}
