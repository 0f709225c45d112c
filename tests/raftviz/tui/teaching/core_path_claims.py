"""What the text of each step of the core path claims about its picture.

A claim is a pattern, with the number of times that it occurs in the picture.
"""

from dataclasses import dataclass, field


@dataclass
class Midway:
    """A moment that the task tells the student to watch, and the commands that stop there."""

    commands: list
    claims: dict


@dataclass
class Claims:
    before: dict
    """The claims of the introduction and of the question."""
    after: dict
    """The claims of the explanation."""
    midway: Midway | None = None
    after_on_terminal: dict = field(default_factory=dict)
    """The claims on the footer of the logs, for which a phone may have no line."""


HEAD = r"[ ★◇×] term \d"
"""What follows a server's name in the logs layout."""


def row(server, pattern):
    """Match on a server's row of the logs layout, or on the line below that row."""
    return rf"S{server} {HEAD}(?:.*\n(?!.*S\d {HEAD}))?.*{pattern}"


def log(server, terms):
    """Match a whole log whose cells show only their terms. ``terms`` has a digit for each."""
    between = r"[][ ▐▌t]+"
    cells = "".join(between + term for term in terms)
    return rf"S{server} {HEAD}{cells}(?!{between}\d[] ▌])"


def pending(entry):
    return rf"\[ *{entry} *\]"


def committed(entry):
    return rf"(?<!\+){entry}(?! *\])"


def card(server, term):
    return f"S{server} +term {term}"


def voted(candidate):
    return f"voted (for )?S{candidate}"


def progress(server, *, match, next_index):
    """Match a follower's matchIndex and nextIndex, in their columns or in a note."""
    return (
        rf"S{server} {HEAD}.* {match} +{next_index}$"
        f"|for S{server}: matchIndex {match}, nextIndex {next_index}"
        f"|S{server} {match}/{next_index}"
    )


ELECTIONS = {
    "heartbeats": Claims(
        before={"leader S1": 1, "follower": 4, "idle": 1},
        midway=Midway(["step"], {"[▼▲◄►] ?(heart)?beat|beat ?[◄►]": 4}),
        after={"✓ ok": 4, "LEADER": 1},
    ),
    "leader-crashes": Claims(
        before={"leader S1": 1, "crashed": 0},
        after={"× crashed": 1, "LEADER": 1, "leader S1": 0},
    ),
    "old-leader-restarts": Claims(
        before={"× crashed": 1, card(1, 1): 1, "LEADER": 1, card(r"\d", 2): 4},
        after={card(r"\d", 2): 5, "follower": 4, "leader S1": 0},
    ),
    "request-vote": Claims(
        before={"× crashed": 1, "frozen": 1, "slow S2►S5": 1},
        after={"leader S2": 1, voted(2): 2, card(5, 1): 1},
    ),
    "vote-cleared": Claims(
        before={"× crashed": 1, "CANDIDATE": 1, "1 vote": 1, voted(2): 3, card(4, 2): 1},
        after={card(4, 3): 1, voted(3): 1},
    ),
    "minority": Claims(
        before={"leader S3": 1, "━ partition": 0},
        after={"━ partition": 1, "minority 2 of 5": 1, r"term 4 +★ leader S3 \(term 1\)": 1},
    ),
    "term-adopted": Claims(
        before={card(5, 4): 1, card(r"\d", 1): 4, "× crashed": 1, "━ partition": 0},
        after={card(2, 5): 1, card(5, 5): 1},
    ),
    "higher-term": Claims(
        before={"━ partition": 1, card("[12]", 3): 2, r"leader S3 \(term 1\)": 1, "✓ OK": 1},
        after={"━ partition": 0, "★ leader S[345]": 1, card(r"\d", 1): 0},
    ),
    "split-vote": Claims(
        before={"× crashed": 1, "× cut": 2},
        midway=Midway(["timeout 2 3", "advance 25ms"], {"CANDIDATE": 2, "2 votes ●●○": 2}),
        after={"term 3 +★ leader": 1},
    ),
    "election-restriction": Claims(
        before={committed("t1 x=1"): 4, "S5 +empty": 1, "━ partition": 0},
        after={"× no": 1, "S5 ◇ empty": 1, "index +1": 1, "t1 x=1": 4},
    ),
    "paused-leader": Claims(
        before={"PAUSED": 1, "LEADER": 2, "put x=1": 1, "waiting…": 1},
        after={"S1 +" + pending("t1 x=1"): 1, "empty": 4, "LEADER": 1, card(1, 2): 1},
    ),
}

REPLICATION = {
    "one-write": Claims(
        before={"leader S1": 1, r"S\d [ ★] empty": 5},
        after={committed("t1 x=1"): 5, "✓ OK": 1},
        after_on_terminal={"state x=1 on all": 1},
    ),
    "commit-index": Claims(
        before={pending("t1 x=1"): 5, "✓ (ok|success)": 4},
        after={
            committed("t1 x=1"): 1,
            pending("t1 x=1"): 4,
            progress(r"\d", match=1, next_index=2): 2,
        },
    ),
    "applied": Claims(
        before={"state x=old on all": 1, "AppendEntries": 2, "S1 ★.*" + pending(r"t1( x=new)?"): 1},
        after={"x=new on S1": 1, "S2 .*" + pending("t1( x=new)?"): 1, "x=old on S2": 1},
    ),
    "match-index": Claims(
        before={row(2, r"\+t1 a=1"): 1, row(3, "a=1"): 0, pending("t1 b=2"): 1},
        after={committed("t1 a=1"): 1, pending("t1 b=2"): 1, progress(2, match=2, next_index=3): 1},
    ),
    "follower-down": Claims(
        before={"× crashed": 1, "leader S1": 1},
        after={"✓ OK": 1, "S5 × empty": 1, "t1 x=1": 4},
    ),
    "catch-up": Claims(
        before={"leader S2": 1, "S5 × term 1 +t1 a=1": 1, committed("t1 b=2"): 4},
        midway=Midway(
            ["freeze", "restart 5", 'step until messages.exists(m, m.kind == "append_refused")'],
            {row(5, "× rejected"): 1},
        ),
        after={committed("t1 b=2"): 5},
    ),
    "two-leaders": Claims(
        before={"━ partition": 1, "LEADER": 2, card(2, 1): 1},
        after={"y=red waiting…": 1, "y=blue ✓ OK": 1, pending("t1 y=red"): 2},
    ),
    "overwritten": Claims(
        before={"━ partition": 1, pending("t1 y=red"): 2, "S3 ★ +t2 y=blue": 1},
        after={"t1 y=red": 0, committed("t2 y=blue"): 5, "LEADER": 1},
    ),
    "backtracking": Claims(
        before={"S1 ×": 1, pending(r"t1 \w=\d"): 3, progress(1, match=0, next_index=5): 1},
        midway=Midway(
            ["freeze", "restart 1", "step until messages.exists(m, m.dst == 1)"],
            {row(1, r"t2\?"): 1},
        ),
        after={committed("t2 x=4"): 5, row(1, "overwritten"): 1},
    ),
    "fast-backtracking": Claims(
        before={r"S1 ×(.*\[ *t1){3}": 1, "leader S3": 1},
        after={"t2( z=2)? +t3( no-op)? +5": 5, row(1, "a=1, b=2, c=3 overwritten"): 1},
    ),
    "restart-all": Claims(
        before={"✓ OK": 1, "t1 x=precious": 5},
        after={"✓ precious": 1, "t1 (x=precious)? +t2": 5},
        after_on_terminal={"x=precious on all": 1},
    ),
}

LEADERS_LOG = "1114455666"
"""The terms of the leader's entries in Figure 7."""

LOG_REPAIR = {
    "figure-7": Claims(
        before={
            log(1, LEADERS_LOG): 1,
            log(3, "1114"): 1,
            log(5, LEADERS_LOG + "77"): 1,
            log(7, "11122233333"): 1,
            r"\([a-f]\)": 6,
        },
        after={"S1 ★ term 8": 1, row("[45]", "denied"): 2, row("[2367]", "✓.* vote"): 4, r"\?": 0},
    ),
    "consistency-check": Claims(
        before={row("[23]", "✓ vote"): 2, row(6, "✓ (vote in flight|sent)"): 1, log(3, "1114"): 1},
        midway=Midway(["step"], {row(3, r"t6\?"): 1}),
        after={row(3, "× rejected"): 1, progress(3, match=0, next_index=11): 1, r"t3\?": 0},
    ),
    "prev-log-index": Claims(
        before={row(3, "× rejected"): 1, log(1, LEADERS_LOG): 1, log(3, "1114"): 1, "checks": 0},
        after={row(3, r"t6\? *(10:)?\+t?6"): 1, progress(3, match=0, next_index=10): 1},
        after_on_terminal={r"t6\? the term that the leader checks for  \+ entry in flight": 1},
    ),
    "extra-entries": Claims(
        before={log(5, LEADERS_LOG + "77"): 1, row(5, r"t6\?"): 1, r"t3\?": 0},
        after={
            log("[2367]", LEADERS_LOG): 4,
            log(4, LEADERS_LOG + "6"): 1,
            log(5, LEADERS_LOG + "77"): 1,
            row(7, "overwritten"): 1,
        },
    ),
    "conflict": Claims(
        before={log(1, LEADERS_LOG): 1, log(5, LEADERS_LOG + "77"): 1, "overwritten": 0},
        after={log(r"\d", LEADERS_LOG + "8"): 7, row("[45]", "overwritten"): 2},
    ),
    "delayed-message": Claims(
        before={"S3 ×": 1, row(2, r"\+t1 a=1"): 1, committed("t1 b=2"): 1},
        after={row(2, "t1 a=1.*t1 b=2"): 1, row(2, "✓ ok"): 1},
    ),
    "heartbeat-check": Claims(
        before={"S2 ×": 1, row(3, r"t1\? +heartbeat"): 1, "t3 x=new": 1},
        midway=Midway(["step"], {row(3, "✓ ok"): 1}),
        after={progress(3, match=1, next_index=2): 1, pending("t3 x=new"): 1},
    ),
    "leader-commit": Claims(
        before={
            row(3, r"t1\? +heartbeat, leaderCommit 3"): 1,
            row(1, committed("t3 x=new")): 1,
            row(3, "t2 x=old"): 1,
        },
        after={row(3, "✓ ok"): 1, pending("t2 x=old") + r"[ ·]+1\b": 1},
    ),
    "stale-term-rejection": Claims(
        before={
            "S1 ★ term 1": 1,
            "S3 ◇ term 2": 1,
            " t1 x=1": 3,
            row(3, "heartbeat from term 1"): 1,
        },
        midway=Midway(["step"], {row(3, "× rejected +in term 2"): 1}),
        after={"S1   term 2": 1, "★": 0},
    ),
    "stale-reply": Claims(
        before={"S1 ★ term 3": 1, row("[13]", "t3 d=4"): 2, row(2, "✓ ok +in term 1"): 1},
        after={progress(2, match=0, next_index=2): 1, row(2, "t1 b=2"): 1, "2 of 5: not comm": 1},
    ),
}

RED, BLUE, GOLD = "t2 x=red", "t3 y=blue", "t4 z=gold"
VOTES_FOR_S5 = ["timeout 5", "advance 15ms"]
"""The commands that stop while the replies to S5's RequestVote are in flight."""

FIGURE_8 = {
    "on-two-servers": Claims(
        before={"S1 ×": 1, row("[12]", RED): 2, RED: 2},
        after={
            "S5 ★ term 3": 1,
            row(2, "denied"): 1,
            row("[34]", "✓ vote"): 2,
            "2 of 5: not comm": 1,
        },
    ),
    "on-a-majority": Claims(
        before={f"S5 ×.*{BLUE}": 1, f"S1 ★ term 4.*{GOLD}": 1, row(3, rf"\+{RED}"): 1},
        after={pending(RED): 3, "on 3 of 5, yet not committed": 1},
    ),
    "overwritten": Claims(
        before={row("[123]", RED): 3, "S1 ×": 1, f"S5 ◇ term 4.*{BLUE}": 1},
        midway=Midway(VOTES_FOR_S5, {row("[234]", "✓ vote"): 3}),
        after={pending(BLUE): 4, row("[23]", "overwritten"): 2},
    ),
    "without-the-rule": Claims(
        before={f"S1 ×.*{committed(RED)}": 1, RED: 3, row(5, BLUE): 1},
        after={"× (unsafe|Leader Completeness)": 1, committed(RED): 1, row(5, committed(BLUE)): 1},
    ),
    "committed-indirectly": Claims(
        before={"S1 ★ term 4": 1, pending(RED): 3, row("[23]", rf"\+{GOLD}"): 2},
        after={committed(RED): 1, committed(GOLD): 1, GOLD: 3},
    ),
    "too-late": Claims(
        before={f"S1 ×.*{committed(GOLD)}": 1, row("[123]", f"{RED}.*{GOLD}"): 3, row(5, BLUE): 1},
        midway=Midway(VOTES_FOR_S5, {row("[23]", "denied: newer log"): 2, row(4, "✓ vote"): 1}),
        after={"S[23] ★": 1, BLUE: 0, row(5, "overwritten"): 1},
    ),
    "idle-leader": Claims(
        before={"S1 ×": 1, "S2 ★ term 2": 1, pending("t1 x=1"): 2},
        after={row(2, committed("t1 x=1 +t2 y=2")): 1},
    ),
    "no-op": Claims(
        before={"S1 ×": 1, "S2 ◇ term 2": 1, pending("t1 x=1"): 2},
        after={row(2, committed("t1 x=1 +t2 no-op")): 1},
    ),
}

CHALLENGES = {
    "three-leaders": Claims(
        before={"LEADER": 1, "5 of 5 up": 1, "BROKEN": 0},
        after={"LEADER": 3, "minority 1 of 5": 2, "✓ safe": 1},
    ),
    "on-three-servers": Claims(
        before={"S1 ★": 1, pending("t2 x=2"): 3, "BROKEN": 0},
        after={"S5 ★": 1, "t2 x=2": 0, row("[123]", "overwritten"): 3},
    ),
}

CLAIMS = {
    "elections": ELECTIONS,
    "replication": REPLICATION,
    "log-repair": LOG_REPAIR,
    "figure-8": FIGURE_8,
    "core-challenges": CHALLENGES,
}
