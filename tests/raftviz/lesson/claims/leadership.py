"""The claims of the lessons on PreVote, membership and leadership transfer."""

from tests.raftviz.lesson.claims.vocabulary import WAITING, WRITTEN, ExplainedInWhy

PENDING = "size(operations.filter(o, o.outcome == 'pending'))"

PRE_VOTE = {
    "disruptive-server": f"{PENDING} >= 4 && term > start.term && leader in [1, 2, 3, 4]",
    "leader-stickiness": "'request_vote 5>2' in sent && s2.term == start.term && leader == 1",
    "higher-term-reply": (
        "'append_refused 5>1' in sent && leader == 0 && s1.term == s5.term && s2.term == 1"
    ),
    "pre-vote": "s5.role == 'pre-candidate' && s5.term == start.term && elapsed > 600",
    "pre-vote-request": "'pre_vote_refused 2>5' in sent && leader == 1 && term == start.term",
    "real-crash": "leader > 1 && elapsed >= 150",
    "pre-vote-deadlock": "leader == 2 && s2.term > start.s4.term",
    "deaf-leader": f"{WAITING} && took > 600 && s2.log == s1.log && leader == 1",
    "check-quorum": f"s1.role == 'follower' && s1.term == start.term && {WRITTEN}",
}
MEMBERS = {
    "learner": ExplainedInWhy("Here S4 joins without a vote", "learners == [4]"),
    "two-at-once": "leaders == 2 && operations.map(o, o.outcome) == ['ok', 'ok']",
    "joint-consensus": f"leader in [1, 2] && {WRITTEN} && s3.commit == start.s3.commit",
    "both-phases": f"{WRITTEN} && s1.log[4].command == 'x=1' && s1.commit == 6",
    "second-phase": "!s2.alive && !s3.alive && s1.commit == 5 && size(voters) == 5",
    "one-at-a-time": (
        "size(voters) == 5 && s3.last_index == 1 && !s1.log.exists(e, e.command.contains('→'))"
    ),
    "removed-server": f"voters == [1, 2] && {WAITING} && s1.commit == start.s1.commit",
    "candidate-configuration": "leader == 2 && s3.voted_for == 2 && s4.voted_for == 2",
    "started-too-early": "s4.role == 'candidate' && s1.role == 'follower'",
    "crashed-members": f"voters == [1, 2, 3] && !s3.alive && {WRITTEN}",
    "leader-removed": "leader == 1 && s2.log == s1.log && commit == 1 && elapsed > 600",
    "unique-ids": "s3.alive && s3.log == s1.log && s1.log == start.s1.log",
}
HANDING_OVER = {
    "timeout-now": "'timeout_now 1>3' in sent && s3.role == 'candidate' && term == start.term + 1",
    "catch-up-first": f"'timeout_now 1>3' in sent && s3.log == s1.log && {PENDING} >= 1",
    "permission": "leader == 3 && elapsed < 150 && s1.role == 'leader'",
    "distant-leader": "leader == 2 && commit > start.commit && took <= 20",
    "graceful-stop": "!s1.alive && leader > 2 && !('timeout_now 1>2' in sent)",
    "rolling-restart": "servers.all(s, s.broken == []) && term == start.term + 1",
}

CLAIMS = {
    "pre-vote": PRE_VOTE,
    "members": MEMBERS,
    "handing-over": HANDING_OVER,
}
UNDECIDED = {
    ("members", "two-at-once"): "rate == 0.0 && leaders == 1 && s3.commit < s3.last_index",
    ("members", "joint-consensus"): "rate == 0.0 && leaders == 1 && s3.term == 1",
}
