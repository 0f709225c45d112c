"""The claims of the lessons on the repair of logs and the commitment rule."""

from tests.raftviz.lesson.claims.vocabulary import NOT_FOUND

LOG_REPAIR = {
    "figure-7": "leader == 1 && servers.filter(s, s.voted_for != 1).map(s, s.id) == [4, 5]",
    "consistency-check": "'heartbeat 1>3' in sent && probed[3] == [10]",
    "prev-log-index": "probed[3] == [9] && 'append_refused 3>1' in sent",
    "extra-entries": "'append_ok 5>1' in sent && s5.log == start.s5.log && s1.last_index == 10",
    "conflict": "s5.last_index == 11 && s5.log[10].term == 8",
    "delayed-message": "'append_ok 2>1' in sent && s2.log == start.s2.log",
    "heartbeat-check": "match[3] == 1 && s3.last_index < s1.last_index && messages == []",
    "leader-commit": "'append_ok 3>1' in sent && s3.commit == start.s3.commit",
    "stale-term-rejection": "s1.role == 'follower' && s1.term == 2",
    "stale-reply": "messages == [] && match[2] == 0 && s1.commit == 0",
}
FIGURE_8 = {
    "on-two-servers": "leader == 5 && s3.voted_for == 5 && s4.voted_for == 5",
    "on-a-majority": "match[2] == 2 && match[3] == 2 && s1.commit < 2",
    "overwritten": "[s2, s3, s4].all(s, s.voted_for == 5 && s.term == 5 && s.log == s5.log)",
    "without-the-rule": f"leader == 5 && {NOT_FOUND}",
    "idle-leader": "[3, 4, 5].all(id, match[id] == 1) && s2.commit == 0 && elapsed >= 200",
    "no-op": "s2.commit == 3 && s2.kv.x == '1' && match[5] == 0 && last.id == start.last.id",
}

CLAIMS = {
    "log-repair": LOG_REPAIR,
    "figure-8": FIGURE_8,
}
UNDECIDED = {
    ("log-repair", "heartbeat-check"): "messages.map(m, m.kind) == ['heartbeat']",
}
