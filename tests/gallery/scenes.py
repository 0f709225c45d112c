"""The scenes of the gallery. Each runs on a real lab with a fixed seed."""

from dataclasses import dataclass, field

from raftviz.api.trust import Trusted
from raftviz.model.events import Program
from tests.programs import FOLDER, python_program


@dataclass(frozen=True)
class Run:
    """The moment after a script. Semicolons separate ``commands``; a final "?" allows a refusal."""

    commands: str
    options: dict = field(default_factory=dict)
    rate: float = 0.1
    keys: str = ""
    layout: str = "auto"
    inviting: bool = False


@dataclass(frozen=True)
class Taught:
    """A lesson or a walkthrough after some keys."""

    name: str
    keys: str = ""
    is_lesson: bool = True
    in_class: bool = False


ELECTED = "timeout 1; wait settled; put x 1; wait settled; wait 300ms"
SPLIT = (
    f"{ELECTED}; kill 1; wait 110ms; freeze; timeout 2 5;"
    "deliver RequestVote 2 -> 3; deliver RequestVote 5 -> 4; thaw"
)
WRITES = "; ".join(f"put y {number}" for number in range(9))
DIVERGED = (
    f"{ELECTED}; isolate 1; put x 2 @1 &; timeout 2; wait 60ms; put x 3 @2; wait 60ms; kill 2;"
    "timeout 3; wait 15ms; heal all"
)
"""S3 is about to lead, and to repair the log of the stale leader S1."""
DUPLICATE = (
    "timeout 1; wait settled; put x goose once; wait settled; put x ant once &;"
    "wait servers.all(s, s.last_index == 4); kill 1; timeout 2; wait leader == 2; put x bear @2;"
    "wait s3.applied == 7"
)
"""A client retries x=ant in its session, after another client has written x=bear."""
RIVAL_WRITES = (
    "timeout 5; wait settled; kill 5; timeout 1; wait 100ms; restart 5; wait settled;"
    "partition 1 2 | 3 4 5; timeout 4; wait 100ms; put x 1 @1 &; put x 2 @4; wait 100ms"
)
"""After three elections, the old leader S1 holds x=1, and the new leader S4 has committed x=2."""
BEAT = "wait messages.size() == 0; wait messages.size() > 0; wait 5ms"
"""Ends half-way through a round of heartbeats."""


def own_program(level):
    """Return the options for three servers of a Maelstrom program that prints."""
    programs = Trusted((Program(0, python_program(FOLDER / "printing.py", str(level))),))
    options = {"servers": 3, "programs": programs, "maelstrom": True, "in_process": False}
    return {**options, "real_time": level < 3}


SCENES = {
    "first-screen": Run(f"timeout 1; wait settled; {BEAT}", inviting=True),
    "steady": Run(f"{ELECTED}; {BEAT}"),
    "write": Run(f"{ELECTED}; put y 2 &; wait 3ms"),
    "many-writes": Run(f"{ELECTED}; {WRITES}; put x north; put x south; wait 3ms"),
    "logs-offer": Run(f"{ELECTED}; {WRITES}; put x north; put x south &; wait 4ms", layout="logs"),
    "logs-rejection": Run(f"{DIVERGED}; wait s1.term == 3; wait 4ms", layout="logs"),
    "logs-overwrite": Run(f"{DIVERGED}; wait s1.log == s3.log; wait 4ms", layout="logs"),
    "election": Run(f"{ELECTED}; kill 1; wait 110ms; timeout 3; wait 14ms"),
    "election-start": Run(f"{ELECTED}; kill 1; wait 110ms; timeout 3; wait 2ms"),
    "split-vote": Run(f"{SPLIT}; wait 4ms"),
    "split-result": Run(f"{SPLIT}; wait 40ms"),
    "two-leaders": Run(
        f"{ELECTED}; partition 1 2 | 3 4 5; put x 2 @1 &; timeout 4; wait 100ms; put x 3 @4;"
        f"wait 100ms; {BEAT}"
    ),
    "rival-writes": Run(RIVAL_WRITES),
    "lost-write": Run(f"{RIVAL_WRITES}; heal all; wait 1s"),
    "isolated": Run(f"{ELECTED}; isolate 3; put y 2; wait 400ms"),
    "faults": Run(
        f"{ELECTED}; cut 1 -> 2; delay 1 3 80ms; loss 4 5 30%; cut 3 4; pause 5; disk 4 slow 50ms;"
        "clock 3 x1.5; wait 30ms"
    ),
    "held": Run(f"{ELECTED}; hold AppendEntries 1 -> 3; put y 2; wait 60ms; freeze", keys="m"),
    "joint": Run(
        f"{ELECTED}; add 4 as learner; add 5 as learner; wait settled; promote 4 5 &; wait 14ms",
        {"servers": 3},
    ),
    "snapshot": Run(
        f"{ELECTED}; kill 3; load 200/s; wait 300ms; load off; wait 100ms; restart 3;"
        "wait messages.exists(m, m.kind == 'snapshot'); wait 5ms",
        {"snapshot_entries": 20},
    ),
    "seven": Run(f"{ELECTED}; {BEAT}", {"servers": 7}),
    "nine-in-three": Run(
        f"{ELECTED}; partition 1 2 | 3 4 5 6 7 | 8 9; put x 2 @1 &; timeout 4; wait 90ms;"
        f"put x 3 @4; {BEAT}",
        {"servers": 9},
    ),
    "fifteen-loaded": Run(
        f"{ELECTED}; load 100/s; wait 1s; kill leader; wait 1500ms", {"servers": 15}, rate=1
    ),
    "five-loaded": Run(
        f"{ELECTED}; load 100/s; wait 2s; kill leader; wait 1s; restart all; wait 1s; kill leader;"
        "wait 2047ms",
    ),
    "twenty-five": Run(f"{ELECTED}; kill 1; wait 110ms; timeout 9; wait 14ms", {"servers": 25}),
    "hundred-and-one": Run("timeout 1; wait 45ms; kill 7 40; wait 30ms", {"servers": 101}),
    "why": Run(f"{ELECTED}; kill 1; wait 110ms; timeout 3; wait 14ms; freeze", keys="2 y"),
    "diagram": Run(f"{ELECTED}; kill 1; wait 110ms; timeout 3; wait 45ms; freeze", keys="o"),
    "diagram-rivals": Run(
        f"{ELECTED}; kill 1; wait 110ms; timeout 2 3; wait 25ms; freeze", keys="o"
    ),
    "help": Run(ELECTED, keys="question_mark"),
    "own-guessed": Run(f"wait leader != 0; put 1 7; {BEAT}", own_program(level=1), rate=1),
    "own-violation": Run(
        "timeout 1; wait 50ms; isolate 3; put 1 7; put 2 8; wait 60ms; kill 1; heal all; timeout 3;"
        "wait 25ms; freeze",
        own_program(level=3),
    ),
    "figure-7": Taught("figure-7", "j j j j j j j", is_lesson=False),
    "figure-7-repaired": Taught("figure-7", "j j j j j j j j j", is_lesson=False),
    "figure-8": Taught("figure-8", "j j j j", is_lesson=False),
    "lesson": Taught("replication", "n"),
    "lesson-logs": Taught("figure-8", "a"),
    "duplicate": Run(DUPLICATE, layout="logs"),
    "class": Taught("elections", "j 2 enter n n", in_class=True),
    "class-logs": Taught("figure-8", "j 3 enter n n", in_class=True),
}
