"""The invariants that only the simulator can check, because it sees all saves, clocks and clients.

The others are in ``raft.testing.invariants``. The numbers refer to ``docs/simulator.md``.
"""

from __future__ import annotations

from collections.abc import Sequence

from raft.core import log_damage
from raft.core.core import Core
from raft.core.disk_loss import FORGOTTEN
from raft.core.events import ConfigurationChanged, PreVoteCast, Role, TransferChanged, VoteCast
from raft.core.log import HardState
from raft.core.membership import Configuration
from raft.core.messages import (
    AlreadyVoted,
    Appended,
    AppendEntriesReply,
    EntryKind,
    Granted,
    Index,
    InstallSnapshotReply,
    LeaderAlive,
    RequestVote,
    ServerId,
    Term,
    TimeoutNow,
)
from raft.core.ready import Ready
from raft.storage.base import Recovered
from raft.testing.invariants.chains import EMPTY, Prefix
from raft.testing.invariants.checker import Checker
from raft.testing.invariants.facts import Configurations, Violation
from raft.testing.sim.checks.facts import Harm, NodeFacts


class Invariants(Checker[NodeFacts]):
    """A checker of all invariants over one simulated run. Its methods raise ``Violation``."""

    def __init__(self, first: Configuration) -> None:
        super().__init__(first, strict=True)
        self._digest: dict[Index, int] = {}
        self.effects: dict[bytes, Index] = {}
        """The log index at which each client command changed the state machine, by command."""
        self._on_event[ConfigurationChanged] = self._configuration_changed
        self._on_event[PreVoteCast] = self._pre_vote_cast
        self._on_event[TransferChanged] = self._transfer_changed
        self._on_message[TimeoutNow] = self._timeout_now_sent

    # --- Clients ----------------------------------------------------------------------------------

    def digest(self, server: ServerId, index: Index, digest: int) -> None:
        """Check that the state machine's digest after ``index`` is the same on all servers."""
        known = self._digest.setdefault(index, digest)
        if known != digest:
            raise Violation(
                "24 determinism",
                f"after entry {index} the state of S{server} is {digest:#x}, of others {known:#x}",
            )

    def took_effect(self, server: ServerId, index: Index, command: bytes) -> None:
        """Check that a command takes effect at only one index (invariant 20)."""
        known = self.effects.setdefault(command, index)
        if known != index:
            raise Violation(
                "20 exactly once",
                f"{command!r} takes effect at {index} on S{server}; it did before, at {known}",
            )

    def lease_used(self, server: ServerId, index: Index) -> None:
        """Check that a lease read at ``index`` sees every committed entry (thesis §6.4.1)."""
        self.coverage["lease read"] += 1
        self._check_read(server, index, self.commit, "lease read")

    # --- Votes ------------------------------------------------------------------------------------

    def _vote_cast(self, facts: NodeFacts, core: Core, event: VoteCast) -> None:
        match event.outcome:
            case Granted():
                self._check_no_live_leader(facts, event.candidate, event.term)
            case AlreadyVoted():
                self.coverage["split vote"] += 1
                if core.voted_for == event.candidate and core.term == event.term:
                    raise Violation(
                        "7 one vote a term",
                        f"S{facts.server} refuses S{event.candidate}, which has its vote",
                    )
            case outcome:
                self.coverage[f"vote refused: {type(outcome).__name__}"] += 1

    def _pre_vote_cast(self, facts: NodeFacts, core: Core, event: PreVoteCast) -> None:
        granted = isinstance(event.outcome, Granted)
        if granted:
            self._check_no_live_leader(facts, event.candidate, event.election_term)
        if isinstance(event.outcome, LeaderAlive):
            self.coverage["pre-vote refused: LeaderAlive"] += 1
        elif not granted:
            self.coverage["pre-vote refused"] += 1

    def _check_no_live_leader(self, facts: NodeFacts, candidate: ServerId, term: Term) -> None:
        """Check that a server with a live leader grants no vote or pre-vote (invariant 27)."""
        if facts.has_live_leader:
            raise Violation(
                "27 a leader is not disturbed",
                f"S{facts.server} would vote for S{candidate} in term {term}, though it has heard "
                "from a leader just before",
            )

    def vote_asked(self, request: RequestVote, core: Core, voted_before: ServerId | None) -> None:
        """Check that a new vote went to a candidate with an up-to-date log (invariant 8)."""
        if core.voted_for == request.src and core.term == request.term and voted_before is None:
            self._check_freshness(self.facts[core.config.server], request)

    # --- Replication ------------------------------------------------------------------------------

    def _acknowledged(self, facts: NodeFacts, message: AppendEntriesReply) -> None:
        super()._acknowledged(facts, message)
        outcome = message.outcome
        leader = self.facts[message.dst]
        if type(outcome) is Appended and leader.term == message.term and leader.role is Role.LEADER:
            self._check_match(facts, leader, outcome.match_index)

    def _install_acknowledged(self, facts: NodeFacts, message: InstallSnapshotReply) -> None:
        super()._install_acknowledged(facts, message)
        index = message.last_index
        is_current = message.installed and facts.hard_state.term <= message.term
        if is_current and facts.durable[index] != self.committed[index]:
            raise Violation(
                "16 durable before reply",
                f"S{facts.server} says that it has the snapshot up to {index}; "
                "the entries that it covers are not on its disk",
            )

    def backed_up(self, refusal: AppendEntriesReply) -> None:
        """Check that a leader lowers nextIndex once per term, not once per entry (invariant 29).

        Each rejection rules out a whole term of one of the two logs (end of §5.3). One more
        rejection reports the length of the follower's log.
        """
        leader, follower = self.facts[refusal.dst], self.facts[refusal.src]
        key = (refusal.src, refusal.term)
        leader.backed_up[key] += 1
        leader_terms = len({self.chains.terms[prefix] for prefix in leader.chain})
        follower_terms = len({self.chains.terms[prefix] for prefix in follower.chain})
        if leader.backed_up[key] > leader_terms + follower_terms + 1:
            raise Violation(
                "29 conflicts",
                f"S{leader.server} leads term {leader.term} and is rejected by "
                f"S{follower.server} {leader.backed_up[key]} times, in logs of "
                f"{leader_terms} and {follower_terms} terms",
            )

    def _timeout_now_sent(self, facts: NodeFacts, message: TimeoutNow) -> None:
        """Check that the target of a TimeoutNow has the leader's whole log (invariant 30).

        See thesis §3.10. A server sends its messages only after it has handled a batch of inputs.
        If the leader aborted the transfer within that batch, the check uses its log as of the
        abort, because a leader appends nothing during a transfer.
        """
        target = self.facts[message.dst]
        ended_at = facts.transfer_ended_at
        index = len(facts.chain) - 1 if ended_at is None else ended_at
        newer = target.hard_state.term > facts.term
        has_all = index < len(target.durable) and target.durable[index] == facts.chain[index]
        if facts.role is Role.LEADER and not newer and not has_all:
            raise Violation(
                "30 transfer",
                f"S{facts.server} lets S{message.dst} take over, which lacks entry {index}",
            )

    def _transfer_changed(self, facts: NodeFacts, core: Core, event: TransferChanged) -> None:
        if event.target is None:
            facts.transfer_ended_at = Index(len(facts.chain) - 1)
        else:
            facts.transfer_ended_at = None
            self.coverage["transfer begun"] += 1

    def _configuration_changed(
        self, facts: NodeFacts, core: Core, event: ConfigurationChanged
    ) -> None:
        # Compare the event, not the core, which may have moved on within the same turn.
        index, known = next(p for p in reversed(facts.configurations) if p[0] <= event.index)
        follows = (event.index, event.voters, event.outgoing, event.learners)
        if follows != (index, known.voters, known.outgoing, known.learners):
            raise Violation(
                "22 configuration",
                f"S{facts.server} follows {event}, but its log says {known} at {index}",
            )

    # --- Disks ------------------------------------------------------------------------------------

    def _last_stored(self, facts: NodeFacts) -> int:
        return len(facts.durable) - 1

    def _is_replica(self, facts: NodeFacts, index: Index, prefix: Prefix) -> bool:
        return any(index < len(log) and log[index] == prefix for log in facts.copies)

    def _may_match(self, follower: NodeFacts, leader: NodeFacts, index: Index) -> bool:
        durable, chain = follower.durable, leader.chain
        return (
            (index < len(durable) and index < len(chain) and durable[index] == chain[index])
            # A newer leader has replaced the entry since.
            or follower.hard_state.term > leader.term
            # The leader may not know of the loss yet; until then the lost log counts.
            or follower.forgotten
        )

    def started(self, server: ServerId, found: Recovered, first: Configuration, harm: Harm) -> bool:
        """Record that a server starts, and check that it loaded everything that it had synced.

        Return False if it loaded an older state because of damage that no store can detect.
        """
        facts = self.facts.setdefault(server, NodeFacts(server))
        if harm is Harm.LOST:
            facts.forget()
            facts.durable = [EMPTY]
            facts.hard_state = HardState()
            facts.damaged = False
            facts.interrupted = None
            self.coverage["disk lost"] += 1
        if harm is not Harm.NONE:  # its log may need another repair within the leader's term
            for leader in self.facts.values():
                del leader.backed_up[server, leader.term]
        chain, configurations = self._read(server, found, first)
        # The pairs of a log and a hard state that the disk may hold.
        allowed = [(facts.durable, facts.hard_state)]
        if facts.interrupted is not None:
            durable, hard_state = facts.interrupted
            facts.interrupted = None
            # An interrupted save may have stored everything, or only the hard state.
            allowed += [(durable, hard_state), (facts.durable, hard_state)]
        states = [hard_state for _, hard_state in allowed]
        if (
            not self._recovers(facts, found.hard_state, states)
            and (chain, found.hard_state) not in allowed
        ):
            if harm is Harm.UNNOTICED:
                self._check_older(server, chain, found.hard_state, states)
                return False
            raise Violation(
                "16 durability",
                f"S{server} finds {found.hard_state} and a log up to {len(chain) - 1} on its disk; "
                f"{facts.hard_state} and a log up to {len(facts.durable) - 1} were synced there",
            )
        facts.durable = chain
        at = found.snapshot.index if found.snapshot else 0
        facts.restart(found.hard_state, list(chain), configurations, at)
        return True

    def _check_older(
        self, server: ServerId, chain: list[Prefix], found: HardState, newest: list[HardState]
    ) -> None:
        """Check that the outdated log and term loaded from a damaged disk once existed."""
        index = len(chain) - 1
        term = self.chains.terms[chain[index]]
        known = (
            self._prefix.get((index, term)) == chain[index] or chain == self.committed[: index + 1]
        )
        if not known or found.term > max(state.term for state in newest):
            raise Violation(
                "16 durability", f"S{server} finds {found} and {index}/{term}, which never existed"
            )
        self.coverage["older state found on a harmed disk"] += 1

    def stored(self, server: ServerId, save: Ready) -> bool:
        """Record a completed save. Return whether it ends a recovery from disk damage."""
        facts = self.facts[server]
        before = facts.hard_state
        facts.hard_state = self._after_save(facts.durable, save) or before
        over = before.recovering > 0 and not facts.hard_state.recovering
        if over:
            self._has_recovered(facts)
        return over

    def interrupted(self, server: ServerId, save: Ready) -> None:
        """Record an interrupted save, which the next start may or may not find on disk."""
        facts = self.facts[server]
        durable = list(facts.durable)
        hard_state = self._after_save(durable, save) or facts.hard_state
        facts.interrupted = durable, hard_state

    def _read(
        self, server: ServerId, found: Recovered, first: Configuration
    ) -> tuple[list[Prefix], Configurations]:
        chain, configurations = self._log_up_to(server, found.snapshot, first)
        if found.snapshot is not None:
            placed = (found.snapshot.configuration_index, found.snapshot.configuration)
            if configurations[-1] != placed:
                raise Violation(
                    "22 configuration",
                    f"a snapshot of {found.snapshot.index} on a disk has {placed}, "
                    f"committed is {configurations[-1]}",
                )
        for entry in found.entries:
            chain.append(self.chains.extend(chain[-1], entry))
            if entry.kind is EntryKind.CONFIGURATION:
                configuration = Configuration.decode(entry.data)
                configurations.append((Index(len(chain) - 1), configuration))
        return chain, configurations

    def _recovers(self, facts: NodeFacts, found: HardState, allowed: Sequence[HardState]) -> bool:
        """Return whether a server starts to recover from new disk damage; check invariant 31."""
        damaged, facts.damaged = facts.damaged, False
        is_continued = any(state.recovering == found.recovering for state in allowed)
        if not found.recovering or is_continued:
            return False
        begins = f"S{facts.server} begins to recover as {found}"
        if not damaged:
            raise Violation("26 an undamaged disk opens", begins)
        if found.recovering == FORGOTTEN and found.voted_for is None:
            facts.forget()
            self.coverage["vote lost"] += 1
            return True
        if found not in [log_damage.begin_recovery(state) for state in allowed]:
            raise Violation("31 recovery", f"{begins}, but it was {facts.hard_state}")
        facts.lost.append(facts.durable)
        self.coverage["recovery begun"] += 1
        return True

    def _has_recovered(self, facts: NodeFacts) -> None:
        """Check that a recovered server has every entry that it helped to commit (invariant 31)."""
        durable, committed = facts.durable, self.committed
        for lost in facts.lost:
            for index, (had, prefix) in enumerate(zip(lost, committed, strict=False)):
                if had == prefix and (index >= len(durable) or durable[index] != prefix):
                    raise Violation(
                        "31 recovery",
                        f"S{facts.server} votes again without {self.chains.shown(index, had)}, "
                        "which it acknowledged",
                    )
        self.coverage["recovery over"] += 1
        self.coverage["counts again after its disk was lost"] += facts.forgotten
        facts.lost = []
        facts.forgotten = False

    def _after_save(self, durable: list[Prefix], save: Ready) -> HardState | None:
        if save.snapshot is not None:
            durable[: save.snapshot.index + 1] = self.committed[: save.snapshot.index + 1]
        if save.first_index:
            del durable[save.first_index :]
            for entry in save.entries:
                durable.append(self.chains.extend(durable[-1], entry))
        return save.hard_state
