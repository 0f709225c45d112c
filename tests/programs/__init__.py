"""Programs on the Python kit, and the command lines that run them with ``--maelstrom``."""

import sys
from pathlib import Path

from raft.system import shell

FOLDER = Path(__file__).parent

BUGS = (
    "votes-twice",
    "resets-vote",
    "no-up-to-date-check",
    "compares-log-length",
    "counts-stale-votes",
    "counts-duplicate-votes",
    "no-step-down",
    "no-timer-reset",
    "fixed-timeout",
    "term-not-persisted",
    "vote-not-persisted",
    "log-not-persisted",
    "leader-does-not-persist",
    "saves-only-longer-log",
    "accepts-stale-leader",
    "no-prev-log-term-check",
    "always-truncates",
    "match-from-log-length",
    "match-from-stale-reply",
    "figure-8",
    "commits-without-majority",
    "commits-beyond-new-entries",
    "changes-entries",
    "stale-reads",
    "answers-before-commit",
    "answers-by-index",
    "zero-is-missing",
    "cas-creates-key",
    "cas-compares-early",
    "old-reply-confirms-read",
    "keeps-old-votes",
    "rolls-back-on-mismatch",
    "stops-retrying",
)
"""The values of ``--bug``: the classes of ``bugs.py``."""


def python_program(path, *arguments):
    """Return the command line that runs a Python file, as the CMD of ``--program all=CMD``."""
    return shell.join((sys.executable, str(path), *arguments))


ELECTION = python_program(FOLDER / "election.py")
ONE_CANDIDATE = python_program(FOLDER / "one_candidate.py")


def liveness_bug(name):
    """Return the command line of a class of ``liveness_bugs.py`` or of ``bugs.py``."""
    return python_program(FOLDER / "liveness_bugs.py", name)


def kv_raft(bug=None, *, level=3, no_op=True):
    """Return the command line of the correct Raft, or of one with a bug."""
    arguments = [
        *(["--bug", bug] if bug else []),
        *(["--level", str(level)] if level != 3 else []),
        *([] if no_op else ["--without-no-op"]),
    ]
    return python_program(FOLDER / "server.py", *arguments)
