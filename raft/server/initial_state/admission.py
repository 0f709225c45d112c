"""The leader's part in the comparison: it admits no command until the founders' states are equal.

It waits for every voter that responds, because the founder with the most data is the slowest to
report. Once founders have differed, it waits for all: the silent one may have the only copy. No
server stops or stores a snapshot for a difference, so a copied file and a restart correct it.
"""

from __future__ import annotations

import logging

from raft.core.events import Role
from raft.core.messages import EntryKind, ServerId
from raft.core.quorum import majority
from raft.core.ready import Declined
from raft.server.initial_state.comparison import FAILED, FINAL_STEPS, NOT_COMPARED, Comparison, Step
from raft.server.requests import Requests
from raft.storage.formats.founding import founding_of, is_confirmed

_REMEDIES = (
    "Stop each founder that lacks the right data, copy that data to it, and start it again. If "
    "equal states give different bytes, as with a timestamp or a set, stop all servers, found the "
    "cluster again on empty data directories with only one that has the right data, and add the "
    "others. Only if the machine always starts in the same state, and keeps nothing on disk, you "
    "may instead give its class `starts_fresh = True`"
)
_LABELS = {b"": "no answer, so start or remove it", FAILED: "`snapshot` fails, so see its log"}
_SHOWN_DIGITS = 8

_log = logging.getLogger(__name__)


class Admission:
    """Decides when a leader handles the requests that wait."""

    def __init__(self, comparison: Comparison, requests: Requests) -> None:
        self._core = comparison.core
        self._requests = requests
        self._comparison = comparison
        self._asked_at = 0.0
        self._is_asked_for_command = False
        self._must_refuse = False
        """Whether the requests that have waited for the latest DIFFER are not yet refused."""

    def advance(self, now: float) -> bool:
        """Write the next step if it is due. Return whether the requests may be handled now."""
        core = self._core
        index, step = self._comparison.last_step()
        founding = founding_of(core.configuration)
        has_sole_founder = founding is not None and founding.founders == 1
        if step in FINAL_STEPS or core.role is not Role.LEADER or has_sole_founder:
            self._must_refuse = False
            return True
        if step is Step.ASK and core.log.entry(index).term == core.term:
            return self._conclude(index, now)
        if self._must_refuse and not self._comparison.has_news:
            # A refused program may exit and take its server along, so the result must be committed.
            if index > core.commit_index:
                return False
            self._must_refuse = False
            self._requests.proposals.reject(self._comparison.dispute())
            return True
        if step is None and not is_confirmed(core.configuration):
            self._compare_at_founding()
        dispute, has_commands = self._comparison.dispute(), bool(self._requests.proposals)
        has_cause = self._comparison.has_news or self._requests.reads.has_queries()
        if has_commands or (dispute and has_cause):
            self._asked_at, self._is_asked_for_command = now, has_commands
            self._write(Step.ASK, dispute.encode())
            return False
        return True

    def _compare_at_founding(self) -> None:
        """Open a dispute if the first reports differ, or if a founder that runs still owes one."""
        reports = self._comparison.reports
        answers = {voter: answer for voter, answer in self._answers(0).items() if voter in reports}
        if len(set(answers.values())) > 1 or (len(answers) > 1 and not all(answers.values())):
            self._differ(answers)

    def _conclude(self, asked_at: int, now: float) -> bool:
        """Write the result of an ASK once it is known. Return whether it admits commands."""
        core, answers = self._core, self._answers(asked_at)
        mine = self._comparison.answer_of(core.config.server, asked_at)
        silent = {voter for voter, answer in answers.items() if not answer}
        if not mine or any(self._may_answer(voter, now) for voter in silent):
            return False
        differ = mine == FAILED or not set(answers.values()) <= {mine, b""}
        if differ or (silent and self._comparison.dispute()):
            self._differ(answers)
        elif not self._is_asked_for_command:
            self._write(Step.EQUAL)
        elif core.configuration.is_quorum(set(core.configuration.members) - silent, majority):
            return self._write(Step.AGREED, self._comparison.reports[core.config.server])
        return False

    def _may_answer(self, voter: ServerId, now: float) -> bool:
        waits_since = max(self._asked_at, self._core.progress[voter].replied_at)
        return now - waits_since < self._core.config.election_timeout_max

    def _answers(self, asked_at: int) -> dict[ServerId, bytes]:
        """Return each voter's digest. One that has lost its disk gets the leader's state anyway."""
        core, comparison = self._core, self._comparison
        rejoining = {server for server, progress in core.progress.items() if progress.rejoin_id}
        return {
            voter: comparison.answer_of(voter, asked_at)
            for voter in filter(core.configuration.is_voter, core.configuration.members)
            if voter not in rejoining and comparison.reports.get(voter) != NOT_COMPARED
        }

    def _differ(self, answers: dict[ServerId, bytes]) -> None:
        found = "; ".join(
            f"server {voter}: {_LABELS.get(answer, 'SHA-256 ' + answer.hex()[:_SHOWN_DIGITS])}"
            for voter, answer in answers.items()
        )
        dispute = f"the founders' initial states may differ ({found})"
        if len(set(answers.values()) - {b""}) > 1:
            dispute = f"the founders' initial states differ ({found}). {_REMEDIES}"
            if not self._comparison.dispute():
                _log.warning("%s", dispute)
        self._write(Step.DIFFER, dispute.encode())

    def _write(self, step: Step, detail: bytes = b"") -> bool:
        """Append a step. Return False if the core declines it; a later turn then tries again."""
        if isinstance(self._core.propose_all([step.value + detail], EntryKind.NOOP), Declined):
            return False
        self._comparison.has_news, self._must_refuse = False, step is Step.DIFFER
        return True
