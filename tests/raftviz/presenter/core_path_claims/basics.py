"""The claims of the lessons on elections and replication."""

from tests.raftviz.presenter.core_path_claims.patterns import (
    Claims,
    Midway,
    card,
    committed,
    pending,
    progress,
    row,
    voted,
)

ELECTIONS = {
    "heartbeats": Claims(
        before={"leader S1": 1, "follower": 4, "idle": 1},
        midway=Midway(["step"], {"[▼▲◄►] ?(heart)?beat|beat ?[◄►]": 4}),
        after={"✓ ok": 4, "LEADER": 1, "resets a follower's": 1},
    ),
    "leader-crashes": Claims(
        before={"leader S1": 1, "crashed": 0},
        after={"× crashed": 1, "CANDIDATE": 1, "LEADER": 0, "election timeout": 1},
    ),
    "old-leader-restarts": Claims(
        before={"× crashed": 1, card(1, 1): 1, "LEADER": 1, card(r"\d", 2): 4},
        after={card(1, 1): 1, "LEADER": 1, "leader S1": 0, "S1 restarted as a follower": 1},
    ),
    "request-vote": Claims(
        before={"× crashed": 1, "frozen": 1, "slow S2►S5": 1},
        after={"leader S2": 1, voted(2): 2, card(5, 1): 1},
    ),
    "vote-cleared": Claims(
        before={"× crashed": 1, "CANDIDATE": 1, "1 vote": 1, voted(2): 3, card(4, 2): 1},
        after={card(4, 3): 1, voted(3): 1, card(2, 2): 1, "CANDIDATE": 2},
    ),
    "minority": Claims(
        before={"leader S3": 1, "━ partition": 0},
        after={
            "minority 2 of 5": 1,
            r"term 4 +★ leader S3 \(term 1\)": 1,
            "CANDIDATE": 1,
            "2 votes ●●○": 1,
            "LEADER": 1,
        },
    ),
    "term-adopted": Claims(
        before={card(5, 4): 1, card(r"\d", 1): 4, "× crashed": 1, "━ partition": 0},
        after={card(2, 5): 1, card(5, 5): 1},
    ),
    "higher-term": Claims(
        before={"━ partition": 1, card("[12]", 3): 2, r"leader S3 \(term 1\)": 1, "✓ OK": 1},
        after={"━ partition": 0, "★ leader S[345]": 1, card(r"\d", 1): 0, "wins term": 1},
    ),
    "split-vote": Claims(
        before={"× crashed": 1, "× cut": 2},
        midway=Midway(["timeout 2 3", "advance 45ms"], {"CANDIDATE": 2, "2 votes ●●○": 2}),
        after={"term 3 +no leader": 1, "CANDIDATE": 2, voted(2): 1, voted(3): 1, "timeout": 1},
    ),
    "election-restriction": Claims(
        before={committed("t1 x=1"): 4, row(5, "empty"): 1, "index +1": 1},
        after={"× (vote )?denied": 4, "S5 ◇ term 2 +empty": 1, "t1 x=1": 4},
    ),
    "paused-leader": Claims(
        before={"PAUSED": 1, "LEADER": 2, "put x=1": 1, "waiting…": 1},
        after={"S1 ★ +" + pending("t1 x=1"): 1, "empty": 4, "LEADER": 2, "waiting…": 1},
        after_on_terminal={"[▲◄] × rejected": 4},
    ),
}

REPLICATION = {
    "one-write": Claims(
        before={"leader S1": 1, r"S\d [ ★] empty": 5},
        after={committed("t1 x=1"): 1, pending("t1 x=1"): 2, "S[45] +empty": 2, "✓ OK": 1},
        after_on_terminal={"3 of 5: committed": 1},
    ),
    "commit-index": Claims(
        before={pending("t1 x=1"): 5, "✓ (ok|success)": 4},
        after={
            committed("t1 x=1"): 1,
            pending("t1 x=1"): 4,
            progress("[2-5]", match=1): 2,
            "5 of 5: committed": 0,
        },
    ),
    "applied": Claims(
        before={"state x=old on all": 1, "AppendEntries": 2, "S1 ★.*" + pending(r"t1( x=new)?"): 1},
        after={"x=new on S1": 1, "S2 .*" + pending("t1( x=new)?"): 1, "x=old on S2": 1},
    ),
    "match-index": Claims(
        before={row(2, r"\+t1 a=1"): 1, row(3, "a=1"): 0, pending("t1 b=2"): 1},
        after={committed("t1 a=1"): 1, pending("t1 b=2"): 1, progress(2, match=2): 1},
    ),
    "follower-down": Claims(
        before={"× crashed": 1, "leader S1": 1},
        after={"✓ OK": 1, "S5 × empty": 1, "t1 x=1": 4},
        after_on_terminal={"▲ ?✓ ok up to 1": 3},
    ),
    "catch-up": Claims(
        before={"leader S2": 1, "S5 × term 1 +t1 a=1": 1, committed("t1 b=2"): 4},
        midway=Midway(
            ["freeze", "restart 5", 'step until messages.exists(m, m.kind == "append_refused")'],
            {row(5, "× rejected"): 1},
        ),
        after={row(5, r"\+t1 b=2"): 1, row(5, r"t1\?"): 1, "S5 rejected AppendEntries": 1},
    ),
    "two-leaders": Claims(
        before={"━ partition": 1, "LEADER": 2, card(2, 1): 1},
        after={
            "y=ant( ?→ ?S1)? waiting…": 1,
            r"y=bear ?→ ?S4( |.*\n.*)✓ OK": 1,
            pending("t1 y=ant"): 2,
        },
    ),
    "overwritten": Claims(
        before={"━ partition": 1, pending("t1 y=ant"): 2, "S3 ★ +t2 y=bear": 1},
        after={"t1 y=ant": 0, committed("t2 y=bear"): 5, "LEADER": 1},
    ),
    "backtracking": Claims(
        before={"S1 ×": 1, pending(r"t1 \w=\d"): 3, progress(1, next_index=5): 1},
        midway=Midway(
            ["freeze", "restart 1", "step until messages.exists(m, m.dst == 1)"],
            {row(1, r"t2\?"): 1},
        ),
        after={
            committed("t2 x=4"): 5,
            row(1, "overwritten"): 1,
            progress(1, next_index=2): 1,
        },
    ),
    "fast-backtracking": Claims(
        before={r"S1 ×(.*\[ *t1){3}": 1, progress(1, next_index=5): 1},
        after={progress(1, next_index=2): 1, "S1 rejected AppendEntries": 1},
        after_on_terminal={"entry at index 4": 1},
    ),
    "restart-all": Claims(
        before={"✓ OK": 1, "t1 x=precious": 3, "S[45] +empty": 2},
        after={"✓ precious": 1, r"t1 (x=precious)? +t\d": 3, "S[45] × empty": 2},
        after_on_terminal={"x=precious on S1–3": 1},
    ),
}
