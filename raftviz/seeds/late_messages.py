"""Makes messages of any type arrive late, or never, in a cluster that has moved on.

A round provokes an exchange with one follower, and holds one of its messages, whatever the program
calls it. Then the cluster changes: by writes, a restart, an election or the mere passing of time.
At last the message is released or dropped, and reads show whether any harm was done.

The rounds favour what the program has shown: forwarded requests and snapshots. The lab never
repeats a write, but a follower that gets no answer may. One round makes such a retry arrive late.
The steps are those of ``terms.py``.

The rounds use ``hold sent``, which names no message by its number and so survives shrinking.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Generator
from dataclasses import dataclass
from enum import Enum, auto
from random import Random
from typing import assert_never

from raft.core.messages import ServerId
from raftviz.commands.syntax.spec import Links
from raftviz.model.journal import Flight
from raftviz.model.maelstrom import rpc_of, type_name
from raftviz.model.rpc import Rpc
from raftviz.model.tally import is_majority
from raftviz.model.view import ClusterView
from raftviz.seeds.terms import ANSWER_DELAYS, Await, Steps, Terms, end_preemption, partition
from raftviz.seeds.workload import KEYS, Workload

_APPENDS = frozenset((Rpc.APPEND_ENTRIES, Rpc.APPEND_ENTRIES_REPLY))
_VOTES = frozenset(
    (Rpc.REQUEST_VOTE, Rpc.REQUEST_VOTE_REPLY, Rpc.REQUEST_PRE_VOTE, Rpc.REQUEST_PRE_VOTE_REPLY)
)
_FIGURE_2 = _APPENDS | _VOTES
RAFT_RPCS = _FIGURE_2 | {Rpc.INSTALL_SNAPSHOT, Rpc.INSTALL_SNAPSHOT_REPLY}
"""The only types that are duplicated. A program need not survive a copy of a forwarded request,
unless it gives that a type that stands for one of these, such as ``append``."""

HEARTBEAT_DELAYS = 14
"""The most network delays that a round waits for a follower to hear from its leader."""
COMPACTION_WRITES = 7
"""The most writes by which a round tries to make a leader compact its log."""
UNCOMMITTED_WRITES = 4
"""The number of writes that a leader gets in a minority. They outnumber its successor's entries."""
OUTREACHING_WRITES = COMPACTION_WRITES + 3
"""A number of such writes that reaches beyond the successor's snapshot, even after its no-ops."""
SILENCE_TIMEOUTS = (1, 3)
"""The range of a wait for the program's own retries and deadlines, in election timeouts."""
DEPOSED_SHARE = 0.8
"""The probability that the server that falls behind is a deposed leader, with a divergent log."""
SECOND_CHANGE_SHARE = 0.4
"""The probability that the cluster changes in two ways while a message is held."""
READ_SHARE = 0.35
"""The probability that the requests to a follower are reads, rather than writes."""
COMPACTION_SHARE = 0.6
"""The probability that the writes past a held message go on until the leader compacts its log."""
COPY_SHARE = 0.5
"""The probability that a copy of a held Raft RPC arrives on time."""
BLOCK_SHARE = 0.5
"""The probability that the follower's later messages of the held type are lost."""
DROP_SHARE = 0.15
"""The probability that a held message never arrives."""
AUDIT_SHARE = 0.7
"""The probability that a round ends by electing the follower, so that reads show its state."""
NEEDLESS_SNAPSHOT_SHARE = 0.5
"""The probability that the follower has the entries of an overtaken snapshot already."""
APPLIED_SHARE = 0.6
"""The probability that a follower applies the later entries before an overtaken request arrives."""
BATCH_WRITES = 8
"""The number of writes that commit together. A service takes a snapshot while it applies them."""


class _Exchange(Enum):
    """What a round provokes between a follower and its leader."""

    WRITE = auto()
    ELECTION = auto()
    CATCH_UP = auto()
    """The follower has fallen behind, and gets entries or a snapshot."""
    FORWARD = auto()
    """A client asks the follower."""


class _Change(Enum):
    """What happens while a message is held."""

    WRITES = auto()
    """A write, or enough of them for a compaction."""
    RESTART = auto()
    NEW_LEADER = auto()
    REELECTION = auto()
    """The leader loses its office, and regains it in a later term."""
    SILENCE = auto()


class _Retry(Enum):
    """When a follower's retry of a write arrives. Each defeats one way of recognising it."""

    BEFORE_COMMIT = auto()
    """The first copy is in the leader's log, but has not been applied."""
    AFTER_RESTART = auto()
    """The leader has rebuilt its state from its disk, and from a snapshot if it takes any."""
    AT_NEW_LEADER = auto()
    """The leader knows the first copy only from its predecessor."""


_COMMON_EXCHANGES = (_Exchange.WRITE, _Exchange.WRITE, _Exchange.CATCH_UP, _Exchange.ELECTION)
"""The exchanges of any Raft. Writes are twice as likely as each of the others."""
_USUAL_WEIGHT = 1
_FAVOURED_WEIGHT = 6
_FAVOURED_CHANGES = {
    _Exchange.WRITE: (_Change.REELECTION,),
    _Exchange.ELECTION: (_Change.REELECTION, _Change.RESTART),
    _Exchange.CATCH_UP: (_Change.WRITES,),
    _Exchange.FORWARD: (_Change.RESTART, _Change.SILENCE, _Change.NEW_LEADER),
}
"""The changes that are most likely to outdate the messages of each exchange."""
_FROM_FOLLOWER_SHARES = {
    _Exchange.WRITE: 0.75,
    _Exchange.ELECTION: 0.5,
    _Exchange.CATCH_UP: 0.3,
    _Exchange.FORWARD: 0.5,
}
"""The probability that the follower sends the held message. Its late acknowledgement of a write
can mislead a leader, whereas a late snapshot harms its receiver."""


@dataclass(slots=True)
class _Round:
    """The choices of one round."""

    exchange: _Exchange
    changes: list[_Change]
    leader: ServerId
    """The leader during the exchange."""
    follower: ServerId
    from_follower: bool
    """Whether the held message is one that the follower sends, rather than receives."""
    operation: Callable[[int], str]
    """Draws a client's request to the follower, for a key."""


class LateMessages:
    """Draws the rounds of one episode. ``timeout`` is the longest election timeout, in delays."""

    def __init__(self, rng: Random, view: ClusterView, workload: Workload, timeout: float) -> None:
        self._rng = rng
        self._view = view
        self._workload = workload
        self._timeout = timeout
        self._terms = Terms(rng, view, timeout)
        self._forwards = False
        """Whether a follower passes a client's request on."""
        self._relayed_types: set[str] = set()
        """The types beyond Figure 2 that the follower then receives, such as that of the answer."""

    def _try_forwarding(self) -> Steps:
        """Send a write to a follower, and note whether that causes messages beyond Figure 2."""
        yield from self._settle()
        if self._view.leader is None:  # the healing has deposed it
            yield from self._settle()
        follower = self._rng.choice(self._others(self._leader))
        yield self._await(lambda: self._view.servers[follower].leader)  # or it cannot forward

        def observe() -> bool:
            for flight in self._flights(besides=_FIGURE_2):
                self._forwards |= flight.src == follower
                if flight.dst == follower:
                    self._relayed_types.add(type_name(flight.message))
            return self._terms.is_answered()

        yield f"{{put}} @{follower}"
        yield Await(observe, ANSWER_DELAYS)

    def any_round(self) -> Steps:
        """Yield a round about an exchange that any Raft has."""
        yield from self._settle()
        yield from self._round(self._draw_round(self._rng.choice(_COMMON_EXCHANGES)))

    def catch_up(self) -> Steps:
        """Yield a round about a follower that needs a snapshot."""
        yield from self._settle()
        yield from self._round(self._draw_round(_Exchange.CATCH_UP))

    def forwarded_request(self, turn: int) -> Steps:
        """Yield a round about a forwarded request, if the program's followers forward any.

        Successive turns outdate the leader's answer by each favoured change, and one is random.
        """
        yield from self._try_forwarding()
        if not self._forwards:
            return
        this = self._draw_round(_Exchange.FORWARD)
        aims = (None, *_FAVOURED_CHANGES[_Exchange.FORWARD])
        if change := aims[turn % len(aims)]:
            this.changes = [change]
            this.from_follower = not self._relayed_types
            # An answer that reaches the wrong client shows in a read, and a repetition in a write.
            this.operation = self._workload.get if change is _Change.RESTART else self._workload.put
        yield from self._round(this)

    def late_acknowledgement(self) -> Steps:
        """Acknowledge entries to a leader that has since lost them, and leads a later term."""
        yield from self._settle()
        this = self._draw_round(_Exchange.WRITE)
        this.from_follower = True
        yield from self._replicate(this)
        if held := (yield from self._hold(this, copy_share=0)):
            yield from self._reelect(this)
            yield f"release {held}"
            yield self._terms.answer()
            yield from self._audit(this)

    def _round(self, this: _Round) -> Steps:
        """Yield the steps that hold a message, change the cluster, and let the message go."""
        yield from self._provoke(this)
        if held := (yield from self._hold(this)):
            for change in this.changes:
                yield from self._change(change, this)
            yield from self._let_go(held, this)
        yield from self._audit(this)

    def _draw_round(self, exchange: _Exchange) -> _Round:
        """Draw the follower, the direction of the held message, and the changes."""
        favoured = _FAVOURED_CHANGES[exchange]
        weights = [_FAVOURED_WEIGHT if change in favoured else _USUAL_WEIGHT for change in _Change]
        changes = self._rng.choices(list(_Change), weights)
        if self._chance(SECOND_CHANGE_SHARE):
            changes.append(
                self._rng.choice([change for change in _Change if change not in changes])
            )
        from_follower = self._chance(_FROM_FOLLOWER_SHARES[exchange])
        if exchange is _Exchange.FORWARD and not self._relayed_types:
            from_follower = True
        return _Round(
            exchange=exchange,
            changes=changes,
            leader=self._leader,
            follower=self._rng.choice(self._others(self._leader)),
            from_follower=from_follower,
            operation=self._workload.get if self._chance(READ_SHARE) else self._workload.put,
        )

    # --- Provoking and holding a message ---------------------------------------------------------

    def _provoke(self, this: _Round) -> Steps:
        """Yield the steps that start the round's exchange."""
        match this.exchange:
            case _Exchange.WRITE:
                yield from self._replicate(this)
            case _Exchange.ELECTION:
                yield f"timeout {this.follower}"
            case _Exchange.CATCH_UP:
                yield from self._leave_behind(this)
            case _Exchange.FORWARD:
                if _Change.RESTART in this.changes:  # so that both lives count from the same start
                    yield from self._restart(this.follower)
                yield f"{this.operation(self._workload.key)} @{this.follower}"
            case _:
                assert_never(this.exchange)

    def _replicate(self, this: _Round) -> Steps:
        """Give the leader writes. If it and the follower are a minority, no other gets them."""
        if self.has_large_minority:
            yield partition((this.leader, this.follower), self._view)
        yield from self._write_at_once(this.leader)
        if this.from_follower:
            yield self._await(lambda: self._has_log_of(this.leader, this.follower))

    def _leave_behind(
        self, this: _Round, deposed_share: float = DEPOSED_SHARE, writes: int = UNCOMMITTED_WRITES
    ) -> Steps:
        """Cut off a server while the others write and compact, and then reconnect it."""
        shared_index = self._view.servers[this.leader].log.last_index
        if self._chance(deposed_share):
            this.follower = this.leader
            yield f"isolate {this.follower}"
            yield from self._write_at_once(this.follower, writes)
            yield from self._elect_other_than(this.follower)
            this.leader = self._leader
        else:
            yield f"isolate {this.follower}"
        yield from self._compact_beyond(shared_index)
        yield "heal"

    def _hold(
        self, this: _Round, copy_share: float = COPY_SHARE
    ) -> Generator[str | Await, None, str | None]:
        """Wait for a message of the exchange, and hold it. Return its type and link, if one came.

        The result is an argument for a command, such as ``InstallSnapshot 1 -> 2``.
        """
        background = self._background_of(this.exchange)

        def candidates() -> list[Flight]:
            flights = self._flights(besides=background)
            if this.from_follower:
                return [flight for flight in flights if flight.src == this.follower]
            return [flight for flight in flights if flight.dst == this.follower]

        yield self._await(candidates)
        if not candidates():
            return None
        flight = self._rng.choice(candidates())
        kind = type_name(flight.message)
        held = _link(kind, [flight.src], [flight.dst])
        yield f"hold sent {held}"
        if this.from_follower and self._chance(BLOCK_SHARE):
            yield f"cut {held}"
        elif kind in RAFT_RPCS and self._chance(copy_share):
            yield f"duplicate {held}"
        return held

    def _background_of(self, exchange: _Exchange) -> Collection[str]:
        """Return the types that may be in flight during an exchange, but are not what it is for."""
        match exchange:
            case _Exchange.WRITE:
                return _VOTES
            case _Exchange.ELECTION:
                return _APPENDS
            case _Exchange.CATCH_UP:
                return _FIGURE_2 if self.compacts else _VOTES
            case _Exchange.FORWARD:
                return _FIGURE_2
            case _:
                assert_never(exchange)

    # --- Changing the cluster --------------------------------------------------------------------

    def _change(self, change: _Change, this: _Round) -> Steps:
        """Yield the steps of a change. Around a forwarded request, clients watch its key."""
        if this.exchange is _Exchange.FORWARD:
            yield from self._read_and_overwrite()
        match change:
            case _Change.WRITES:
                yield from self._write(this)
            case _Change.RESTART:
                # The server that answers a Raft RPC, so that its caller still waits for the reply.
                is_election = this.exchange is _Exchange.ELECTION
                yield from self._restart(this.leader if is_election else this.follower)
            case _Change.NEW_LEADER:
                if this.exchange is _Exchange.FORWARD and this.follower != self._leader:
                    yield from self._replace_leader_of(this.follower)
                else:
                    yield from self._elect_other_than(self._leader)
                yield "heal"
                yield "3"
            case _Change.REELECTION:
                yield from self._reelect(this)
            case _Change.SILENCE:
                yield Await.fixed(self._timeout * self._rng.uniform(*SILENCE_TIMEOUTS))
            case _:
                assert_never(change)

    def _read_and_overwrite(self) -> Steps:
        """Read the key and write it, so that a later read reveals a write that is applied again."""
        yield from self._ask_leader(self._workload.get())
        yield from self._ask_leader(self._workload.put())

    def _write(self, this: _Round) -> Steps:
        """Write once, and often go on until a snapshot includes that write.

        If the follower is to receive the held message, the writes reach a bare majority with it, so
        that it must not forget them.
        """
        if not this.from_follower and this.follower != self._leader:
            needed = len(self._view.servers) // 2 - 1
            others = self._others(self._leader, this.follower)[:needed]
            yield partition([self._leader, this.follower, *others], self._view)
        yield "2"  # for a copy of the held message, and its reply
        yield from self._ask_leader(self._workload.put())
        if self._chance(COMPACTION_SHARE):
            yield from self._compact_beyond(self._view.servers[self._leader].log.last_index - 1)
        yield "0..7"  # the followers may or may not learn of the commit

    def _compact_beyond(self, index: int) -> Steps:
        """Write to any keys until the leader has discarded the entry after ``index``.

        A program without snapshots gets one write.
        """
        for _ in range(COMPACTION_WRITES):
            yield from self._ask_leader(self._workload.put(self._rng.choice(KEYS)))
            if not self.compacts or self._view.servers[self._leader].log.first_index > index + 1:
                return

    def _restart(self, server: ServerId) -> Steps:
        """Crash and restart a server, and wait until it knows a leader."""
        yield f"kill {server}"
        yield f"restart {server}"
        yield self._await(lambda: self._view.servers[server].leader)

    def _reelect(self, this: _Round) -> Steps:
        """Replace the leader, and elect it again once it has its successor's log.

        If the cluster is large enough, the follower misses all of that, and the leader ends with a
        write that is one copy short of a majority.
        """
        absent = [this.follower] if self.has_large_minority else []
        yield from self._elect_other_than(this.leader, *absent)
        successor = self._leader
        yield partition(self._others(*absent), self._view)
        yield f"{{put}} @{successor}"  # without a wait for the answer: a held call soon times out
        yield self._await(lambda: self._has_log_of(successor, this.leader))
        voters = self._others(this.leader, *absent)
        voters.sort(key=lambda voter: voter == successor)  # a leader grants no pre-vote
        voters = voters[: len(self._view.servers) // 2]
        yield from self._terms.elect([this.leader, *voters])
        yield partition([this.leader, *voters[:-1]], self._view)
        yield f"{{put}} @{this.leader}"
        yield "2.5"

    # --- The end of a round ----------------------------------------------------------------------

    def _let_go(self, held: str, this: _Round) -> Steps:
        """Release or drop the held message. A follower that forwards has a new request by then."""
        if this.exchange is _Exchange.FORWARD:
            yield from self._read_and_overwrite()
            other_key = self._rng.choice([key for key in KEYS if key != self._workload.key])
            yield f"{this.operation(other_key)} @{this.follower}"
        yield f"drop {held}" if self._chance(DROP_SHARE) else f"release {held}"
        # A late request needs the time to commit. Other harm is audited before a leader repairs it.
        yield "4" if this.exchange is _Exchange.FORWARD else "1.5"

    def _audit(self, this: _Round) -> Steps:
        """Read the keys, often from the follower, after electing it without the current leader."""
        if self._chance(AUDIT_SHARE):
            voters = self._others(self._leader, this.follower)
            servers = self._view.servers
            voters.sort(
                key=lambda voter: (servers[voter].log.last_term, servers[voter].log.last_index)
            )
            yield from self._terms.elect([this.follower, *voters[: len(self._view.servers) // 2]])
        elif this.exchange is not _Exchange.FORWARD:
            return
        for key in KEYS:
            yield f"{self._workload.get(key)} @{self._leader}"
        yield self._terms.answer()

    # --- A request that later ones overtake ------------------------------------------------------

    def overtaken_entries(self) -> Steps:
        return self._overtaken_request(_Exchange.WRITE)

    def overtaken_snapshot(self) -> Steps:
        return self._overtaken_request(_Exchange.CATCH_UP)

    def _overtaken_request(self, exchange: _Exchange) -> Steps:
        """Deliver a leader's request once its follower has acknowledged later entries.

        The request is an InstallSnapshot or an AppendEntries. It must not undo those entries.
        """
        yield from self._settle()
        this = self._draw_round(exchange)
        this.from_follower = False
        held = yield from self._hold_request(this)
        if held is None:
            return

        def has_caught_up() -> bool:
            follower = self._view.servers[this.follower]
            return follower.machine.last_applied >= self._view.servers[this.leader].log.last_index

        yield self._await(has_caught_up)
        yield from self._write(this)
        if self._chance(APPLIED_SHARE):
            yield self._await(has_caught_up)
        yield f"release {held}"
        yield "1.5"
        yield from self._audit(this)

    def _hold_request(self, this: _Round) -> Generator[str | Await, None, str | None]:
        """Hold a request in such a way that the follower can go on without it."""
        if this.exchange is _Exchange.WRITE:
            yield f"{{put}} @{this.leader}"
        elif self._chance(NEEDLESS_SNAPSHOT_SHARE):
            return (yield from self._hold_needless_snapshot(this))
        else:
            yield from self._leave_behind(this, deposed_share=0)
        return (yield from self._hold(this, copy_share=1))

    def _hold_needless_snapshot(self, this: _Round) -> Generator[str | Await, None, str | None]:
        """Hold a snapshot of entries that the follower has, because only its replies are late."""
        # A Go lab's service takes its snapshots one index later after a restart. If it then leads,
        # its follower applies the entries after such a snapshot before it takes one of its own.
        yield from self._restart(this.follower)
        yield from self._terms.elect([this.follower, *self._others(this.follower)])
        this.leader = self._leader
        this.follower = self._rng.choice(self._others(this.leader))
        replies = _link(Rpc.APPEND_ENTRIES_REPLY, [this.follower], [this.leader])
        yield f"hold {replies}"
        yield from self._compact_beyond(self._view.servers[this.leader].log.last_index)
        held = yield from self._hold(this, copy_share=0)
        yield f"release {replies}"
        return held

    # --- A snapshot that ends within a conflicting log -------------------------------------------

    def conflicting_snapshot(self, spared: set[ServerId]) -> Steps:
        """Send a deposed leader a snapshot that ends at one of its uncommitted entries.

        It must discard that entry too. A later snapshot would hide the mistake, so no write
        follows, and the server joins ``spared``: the recovery then cannot commit without it.
        """
        yield from self._settle()
        this = self._draw_round(_Exchange.CATCH_UP)
        yield from self._leave_behind(this, deposed_share=1, writes=OUTREACHING_WRITES)
        spared.add(this.follower)
        yield self._await(lambda: self._has_log_of(self._leader, this.follower))

    # --- A snapshot that interrupts the applier --------------------------------------------------

    def snapshot_during_apply(self) -> Steps:
        """Deliver an InstallSnapshot while its receiver applies a batch of earlier entries.

        Code takes no time, so the batch is unfinished only if a thread stalls, such as the
        service's in its own snapshot. No entry of the batch may follow the leader's snapshot.
        """
        yield from self._settle()
        leader = self._leader
        follower = self._rng.choice(self._others(leader))
        replies = _link(Rpc.APPEND_ENTRIES_REPLY, self._others(leader), [leader])
        appends = _link(Rpc.APPEND_ENTRIES, [leader], [follower])
        snapshots = _link(Rpc.INSTALL_SNAPSHOT, [leader], [follower])

        def is_snapshot_sent() -> bool:
            flights = (flight for flight in self._view.flights.values() if flight.dst == follower)
            return any(rpc_of(flight.message) is Rpc.INSTALL_SNAPSHOT for flight in flights)

        # The follower stores the batch, but does not learn that it is committed.
        yield f"hold {replies}"
        yield from self._write_at_once(leader, BATCH_WRITES)
        yield "1.5"
        yield self._await(lambda: self._has_log_of(leader, follower))
        yield f"hold {appends}"
        yield f"hold {snapshots}"
        yield f"release {replies}"
        yield self._terms.answer()
        # It misses a second batch, which the leader compacts.
        yield from self._write_at_once(leader, BATCH_WRITES)
        yield self._terms.answer()
        yield self._await(is_snapshot_sent)
        applied = self._view.servers[follower].machine.last_applied
        yield f"preempt {follower} {{stall}}"
        yield f"release {appends}"
        yield "0.2"
        yield self._await(lambda: self._view.servers[follower].machine.last_applied > applied)
        yield from end_preemption(follower)  # or the handler of the snapshot might stall too
        yield f"release {snapshots}"
        yield str(HEARTBEAT_DELAYS)

    # --- A follower's retry of a write -----------------------------------------------------------

    def retried_write(self, turn: int) -> Steps:
        """Lose the answer to a forwarded write. If the follower retries, make that arrive late.

        The key has another value by then, so a read reveals a write that is applied twice.
        The caller plays this after ``forwarded_request``. The moments of arrival take turns.
        """
        answer_types = sorted(self._relayed_types - RAFT_RPCS)
        if not answer_types:
            return
        yield from self._settle()
        moment = list(_Retry)[turn % len(_Retry)]
        leader = self._leader
        follower = self._rng.choice(self._others(leader))
        yield self._await(lambda: self._view.servers[follower].leader)
        for kind in answer_types:
            yield f"cut {_link(kind, [leader], [follower])}"
        if moment is _Retry.BEFORE_COMMIT:
            yield f"cut {_link('AppendEntriesReply', self._others(leader), [leader])}"
        yield f"{{put}} @{follower}"
        if held := (yield from self._hold_retry(follower)):
            yield from self._ask_leader(self._workload.get())
            yield from self._ask_leader(self._workload.overwrite())
            yield from self._deliver_retry(held, moment, follower)
        yield "heal"
        yield str(HEARTBEAT_DELAYS)
        yield from self._ask_leader(self._workload.get())

    def _hold_retry(self, follower: ServerId) -> Generator[str | Await, None, str | None]:
        """Let a follower's request arrive, hold its second copy, and lose any further ones.

        Return the type and link of the held message, or None if the follower does not retry.
        """

        def requests() -> list[Flight]:
            return [flight for flight in self._flights(besides=RAFT_RPCS) if flight.src == follower]

        yield self._await(requests)
        if not requests():
            return None
        first, *_ = requests()
        held = _link(type_name(first.message), [follower], [first.dst])

        def is_retried() -> bool:
            return any(
                flight.held and flight.src == follower for flight in self._view.flights.values()
            )

        yield self._await(lambda: not requests())
        yield f"hold {held}"
        yield Await(is_retried, self._timeout * max(SILENCE_TIMEOUTS))
        if not is_retried():
            return None
        yield f"hold sent {held}"
        yield f"cut {held}"
        return held

    def _deliver_retry(self, held: str, moment: _Retry, follower: ServerId) -> Steps:
        """Bring about a moment, and release the held retry."""
        leader = self._leader
        match moment:
            case _Retry.BEFORE_COMMIT:
                pass  # the leader still gets no acknowledgements
            case _Retry.AFTER_RESTART:
                yield from self._compact_beyond(self._view.servers[leader].log.last_index - 1)
                yield f"kill {leader}"
                yield from self._terms.elect([leader, *self._others(leader)])
            case _Retry.AT_NEW_LEADER:
                yield from self._replace_leader_of(follower)
                yield Await.fixed(self._timeout)  # for a retry to the new leader
            case _:
                assert_never(moment)
        yield f"release {held}"
        yield "1.5"

    # --- Steps and observations that all parts use -----------------------------------------------

    def _settle(self) -> Steps:
        """Heal the network, and wait until there is a leader whose log all servers have."""

        def is_settled() -> bool:
            return all(self._has_log_of(self._leader, server) for server in self._view.servers)

        yield "heal"
        if self._view.leader is None:
            yield from self._elect_other_than()
            yield "heal"
        yield self._await(is_settled)

    def _elect_other_than(self, *absent: ServerId) -> Steps:
        """Cut off some servers, and elect one of the rest."""
        rest = self._others(*absent)
        self._rng.shuffle(rest)
        yield from self._terms.elect(rest)

    def _replace_leader_of(self, follower: ServerId) -> Steps:
        """Elect a third server if possible: as the leader, the follower would forward nothing."""
        yield from self._terms.elect([*self._others(self._leader, follower), follower])

    def _await(self, condition: Callable[[], object]) -> Await:
        """Return a wait that leaves a follower the time to hear from its leader."""
        return self._terms.replication(condition, HEARTBEAT_DELAYS)

    def _write_at_once(self, server: ServerId, writes: int = UNCOMMITTED_WRITES) -> Steps:
        for _ in range(writes):
            yield f"{{burst}} @{server}"

    def _ask_leader(self, operation: str) -> Steps:
        yield f"{operation} @{self._leader}"
        yield self._terms.answer()

    @property
    def _leader(self) -> ServerId:
        """The current leader or, if there is none, the server with the highest term."""
        servers = self._view.servers
        return self._view.leader or max(servers, key=lambda server: servers[server].term)

    @property
    def compacts(self) -> bool:
        """Whether a server has reported a snapshot."""
        return any(server.log.first_index > 1 for server in self._view.servers.values())

    @property
    def has_large_minority(self) -> bool:
        """Whether the other servers can elect a leader while two are cut off."""
        size = len(self._view.servers)
        return is_majority(size - 2, size)

    def _has_log_of(self, leader: ServerId, server: ServerId) -> bool:
        """Return whether a server is in a leader's term, and has its last entry."""
        ours = self._view.servers[server]
        theirs = self._view.servers[leader]
        same_end = (ours.log.last_index, ours.log.last_term) == (
            theirs.log.last_index,
            theirs.log.last_term,
        )
        return same_end and ours.term == theirs.term

    def _flights(self, besides: Collection[str]) -> list[Flight]:
        """Return the messages that are on their way, except those of some types."""
        moving = (flight for flight in self._view.flights.values() if not flight.held)
        return [flight for flight in moving if type_name(flight.message) not in besides]

    def _others(self, *servers: ServerId) -> list[ServerId]:
        return [server for server in self._view.servers if server not in servers]

    def _chance(self, probability: float) -> bool:
        return self._rng.random() < probability


def _link(kind: str, senders: list[ServerId], receivers: list[ServerId]) -> str:
    """Return the argument of a step for one type of message, such as ``InstallSnapshot 1 -> 2``."""
    links = Links(tuple(senders), tuple(receivers), both_ways=False, kind=kind)
    return str(links).replace("{", "{{").replace("}", "}}")  # a type is no placeholder
