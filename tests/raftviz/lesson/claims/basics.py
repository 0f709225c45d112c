"""The claims of the lessons on elections and replication."""

from tests.raftviz.lesson.claims.vocabulary import ONE_ROUND_TRIP, READ, WRITTEN

ELECTIONS = {
    "heartbeats": "'heartbeat 1>2' in sent && [s2, s3, s4, s5].all(s, s.timer >= 0.15)",
    "leader-crashes": "servers.exists(s, s.role == 'candidate') && elapsed >= 100",
    "old-leader-restarts": "leader == start.leader && s1.role == 'follower' && s1.term == 1",
    "request-vote": "leader == 2 && servers.filter(s, s.voted_for == 2).map(s, s.id) == [2, 3, 4]",
    "vote-cleared": "start.s4.voted_for == 2 && s4.voted_for == 3 && s2.role == 'candidate'",
    "minority": "leaders == 1 && leader == 3 && term >= start.term + 3",
    "term-adopted": "s2.term == 5",
    "higher-term": "s3.role == 'follower' && leader > 3 && term > start.term",
    "split-vote": "leader == 0 && term == start.term + 2 && s5.voted_for == 3",
    "election-restriction": (
        "s5.votes == [5] && size(sent.filter(m, m.startsWith('vote_refused'))) == 4"
    ),
    "paused-leader": "s1.last_index == 1 && s2.log == [] && 'append_refused 2>1' in sent",
}
REPLICATION = {
    "one-write": f"{WRITTEN} && servers.map(s, s.last_index) == [1, 1, 1, 0, 0]",
    "commit-index": "servers.filter(s, s.commit == 1).map(s, s.id) == [1]",
    "applied": "s1.commit == 2 && s2.last_index == 2 && s2.kv.x == 'old'",
    "match-index": "match[2] == 2 && s1.last_index == 3",
    "follower-down": f"!s5.alive && {WRITTEN} && {ONE_ROUND_TRIP}",
    "catch-up": "'append_refused 5>2' in sent && 'append 2>5' in sent",
    "two-leaders": "operations.map(o, o.outcome) == ['pending', 'ok'] && last.server == leader",
    "overwritten": "[s1, s2].all(s, s.log.map(e, e.command) == ['y=bear'])",
    "backtracking": "probed[1] == [4, 3, 2, 1] && s1.log == s3.log",
    "fast-backtracking": (
        "size(sent.filter(m, m == 'append_refused 1>3')) == 1 && probed[1] == [4, 1]"
    ),
    "restart-all": f"{READ} && last.answer == 'precious' && s4.log == [] && s5.log == []",
}

CLAIMS = {
    "elections": ELECTIONS,
    "replication": REPLICATION,
}
UNDECIDED = {
    # The picture marks a reply under the last index that it acknowledges.
    ("replication", "match-index"): "messages.map(m, m.kind) == ['append']",
    ("replication", "restart-all"): "alive == 5",
}
