"""The claims of the lessons on log repair and Figure 8, and of the challenges."""

from tests.raftviz.presenter.core_path_claims.patterns import (
    Claims,
    Midway,
    committed,
    log,
    pending,
    progress,
    row,
)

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
        after_on_terminal={row(3, "10:× rejected"): 1, row("[67]", r"10:prev t6\?"): 2},
    ),
    "prev-log-index": Claims(
        before={row(3, "× rejected"): 1, log(1, LEADERS_LOG): 1, log(3, "1114"): 1, "checks": 0},
        midway=Midway(["step"], {row(3, r"t6\? *(10:)?\+t?6"): 1}),
        after={row(3, "× rejected"): 1, progress(3, next_index=10): 1},
        after_on_terminal={row(3, "9:× rejected"): 1},
    ),
    "extra-entries": Claims(
        before={log(5, LEADERS_LOG + "77"): 1, row(5, r"t6\?"): 1, r"t3\?": 0},
        after={
            log("[2367]", LEADERS_LOG): 4,
            log(4, LEADERS_LOG + "6"): 1,
            log(5, LEADERS_LOG + "77"): 1,
            row(7, "overwritten"): 1,
            log(1, LEADERS_LOG): 1,
            progress(5, match=10, next_index=11): 1,
        },
    ),
    "conflict": Claims(
        before={log(1, LEADERS_LOG): 1, log(5, LEADERS_LOG + "77"): 1, "overwritten": 0},
        after={log(r"\d", LEADERS_LOG + "8"): 7, row("[45]", "overwritten"): 2},
    ),
    "delayed-message": Claims(
        before={"S3 ×": 1, row(2, r"\+t1 a=1"): 1, committed("t1 b=2"): 1},
        after={row(2, "t1 a=1.*t1 b=2"): 1, row(2, "✓ ok"): 1, row(2, "a=1.*a=1"): 0},
    ),
    "heartbeat-check": Claims(
        before={"S2 ×": 1, row(3, r"t1\? +heartbeat"): 1, progress(3, match=0): 1},
        midway=Midway(["step"], {row(3, "✓ ok"): 1}),
        after={
            progress(3, match=1): 1,
            row(1, pending("t3 x=new") + " *" + pending("t3 y=new")): 1,
            row(3, pending("t2 x=old") + " +·"): 1,
        },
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
        after={"S1   term 2": 1, "★": 0, "heartbeat": 0},
    ),
    "stale-reply": Claims(
        before={"S1 ★ term 3": 1, row("[13]", "t3 d=4"): 2, row(2, "✓ ok +in term 1"): 1},
        after={progress(2, match=0): 1, row(2, "t1 b=2"): 1, "2 of 5: not comm": 1},
    ),
}

ANT, BEAR, GOAT = "t2 x=ant", "t3 y=bear", "t4 z=goat"
VOTES_FOR_S5 = ["timeout 5", "advance 15ms"]
"""The commands that stop while the replies to S5's RequestVote are in flight."""

FIGURE_8 = {
    "on-two-servers": Claims(
        before={"S1 ×": 1, row("[12]", ANT): 2, ANT: 2},
        after={
            "S5 ★ term 3": 1,
            row(2, "denied"): 1,
            row("[34]", "✓ vote"): 2,
            "2 of 5: not comm": 1,
            row(5, ANT): 0,
        },
    ),
    "on-a-majority": Claims(
        before={f"S5 ×.*{BEAR}": 1, f"S1 ★ term 4.*{GOAT}": 1, row(3, rf"\+{ANT}"): 1},
        after={pending(ANT): 3, "on 3 of 5, yet not committed": 1},
    ),
    "overwritten": Claims(
        before={row("[123]", ANT): 3, "S1 ×": 1, f"S5 ◇ term 4.*{BEAR}": 1},
        midway=Midway(VOTES_FOR_S5, {row("[234]", "✓ vote"): 3}),
        after={"S5 ★ term 5": 1, pending(BEAR): 4, row("[23]", "overwritten"): 2, ANT: 1},
    ),
    "without-the-rule": Claims(
        before={"x=ant +✓ OK": 1, f"S1 ×.*{committed(ANT)}": 1, ANT: 3, f"S5 ◇.*{BEAR}": 1},
        after={"× (unsafe|Leader Completeness)": 1, "│ get x": 1, "│ not found!": 1},
        after_on_terminal={"x=ant overwritten": 1, "t3 committed": 1},
    ),
    "committed-indirectly": Claims(
        before={"S1 ★ term 4": 1, pending(ANT): 3, row("[23]", rf"\+{GOAT}"): 2},
        after={committed(ANT): 1, committed(GOAT): 1, GOAT: 3},
    ),
    "too-late": Claims(
        before={f"S1 ×.*{committed(GOAT)}": 1, row("[123]", f"{ANT}.*{GOAT}"): 3, row(5, BEAR): 1},
        after={
            "S5 ◇ term 5": 1,
            row("[23]", "denied: S[23]'s log newer"): 2,
            row(4, "✓ vote"): 1,
            row("[23]", f"{pending(ANT)} *{pending(GOAT)}"): 2,
        },
    ),
    "idle-leader": Claims(
        before={"S1 ×": 1, "S2 ★ term 2": 1, pending("t1 x=1"): 2},
        after={pending("t1 x=1"): 5, progress("[345]", match=1): 3},
    ),
    "no-op": Claims(
        before={"S1 ×": 1, "S2 ◇ term 2": 1, pending("t1 x=1"): 2},
        after={row(2, committed("t1 x=1 +t2 no-op")): 1, "on 3 of 5: committed": 1},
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
