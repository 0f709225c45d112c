"""What the harness's study has found out about a student's Raft."""

from __future__ import annotations

import json
import math
import statistics
from typing import Any

CORRECTION = """\
To correct the log or commitIndex, add a file such as raftviz.go beside raft.go, and adapt it:

    package raft

    // All entries, with or without a dummy entry, and the index of the first. Take no lock.
    func (rf *Raft) RaftvizLog() (firstIndex int, terms []int, commands []interface{}) {
        for _, entry := range rf.log {
            terms, commands = append(terms, entry.Term), append(commands, entry.Command)
        }
        return rf.lastIncludedIndex, terms, commands
    }

    func (rf *Raft) RaftvizCommitIndex() int { return rf.commitIndex }"""

_DOUBTED = "not checked: a server seemed to vote twice, or pre-votes look like votes"


class StudyFindings:
    """The last complete line that the study printed; see ``findings`` in ``harness/study.go``."""

    def __init__(self, output: str) -> None:
        self.line = "".join(output.split("\n")[-2:-1]) or "{}"
        found: dict[str, Any] = json.loads(self.line)
        self.elects, self.applies, self.persists, self.compacts, self.is_confirmed = (
            bool(found.get(name))
            for name in ("Elects", "Applies", "Persists", "Compacts", "IsConfirmed")
        )
        self.is_cut_short = not found.get("IsComplete")
        """Whether a crash or a hang ended the study."""
        self._found = found

    @property
    def settings(self) -> dict[str, Any]:
        """The lab options that describe the program's timeouts, if they were measured."""
        timeouts, heartbeats = self._found.get("Timeouts"), self._found.get("Heartbeats")
        if not timeouts:
            return {}
        # The shortest samples may be of elections that were due anyway. Round the others outwards.
        low = max(math.floor(sorted(timeouts)[len(timeouts) // 8] * 20) / 20, 0.01)
        high = max(math.ceil(max(timeouts) * 20) / 20, low)
        heartbeat = max(round(statistics.median(heartbeats or [low]), 3), 0.001)
        return {"election_timeout": (low, high), "heartbeat": min(heartbeat, round(low * 0.9, 3))}

    @property
    def needs_correction(self) -> bool:
        """Whether the program has a log that the study could not read throughout."""
        is_read = self.is_confirmed and not self._found.get("Refutation")
        return self.applies and not is_read and not self.is_cut_short

    def rows(self) -> list[tuple[str, str]]:
        """Return the findings as pairs of a subject and a description."""
        parts = {
            "A, elections": (self.elects, "a leader was elected", "no leader was elected"),
            "B, log": (self.applies, "commands arrived on applyCh", "nothing arrived on applyCh"),
            "C, persistence": (self.persists, "the Persister has a state", "nothing was saved"),
            "D, snapshots": (self.compacts, "the Persister has a snapshot", "none was saved"),
        }
        commit = self._found.get("Commit")
        ending = self._found.get("Ending") or "the program exited, or it hangs in a busy loop"
        return [
            *[("THE RUN ENDED EARLY", ending)] * self.is_cut_short,
            *((f"part {part}", yes if seen else no) for part, (seen, yes, no) in parts.items()),
            ("timeouts", self._timeouts()),
            ("term, role", "from GetState()"),
            (
                "votes",
                _DOUBTED if self._found.get("DoubtsVotes") else "from the replies to RequestVote",
            ),
            *self._log(),
            ("commitIndex", f"rf.{commit}, confirmed" if commit else "from applyCh"),
        ]

    def _timeouts(self) -> str:
        if not (settings := self.settings):
            return "not measured; state them with --election-timeout and --heartbeat"
        low, high, heartbeat = (
            1000 * s for s in (*settings["election_timeout"], settings["heartbeat"])
        )
        return f"elections after {low:g} to {high:g} ms, heartbeats every {heartbeat:g} ms"

    def _log(self) -> list[tuple[str, str]]:
        layout, refutation = self._found.get("Layout", {}), self._found.get("Refutation")
        if not layout.get("Log"):
            return [("log", "not found, so only applyCh and the clients' answers show it")]
        status = "confirmed by Start() and applyCh"
        if not self.is_confirmed:
            status = f"A GUESS, on which no verdict rests: {refutation or 'the study ended early'}"
        elif refutation:
            status += f", but A GUESS after a snapshot: {refutation}"
        rows = [("log", f"rf.{layout['Log']}, {status}")]
        if layout["Term"]:
            base, offset = layout["Base"].replace(".0.", "[0]."), layout["Offset"]
            first = f"rf.{base}" + f" {offset:+}" * bool(offset) if base else str(offset)
            rows += [("  an entry", f".{layout['Term']} and .{layout['Command']}")]
            rows += [("  first index", first)]
        return rows
