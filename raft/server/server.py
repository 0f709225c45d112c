"""One Raft server: the only place where core, store, transport and clock meet (design §3).

Everything runs on one event loop, without polling: messages, requests and one timer are the inputs
of the core, and the inputs of one turn of the loop are worked off together. Only storing, and
taking a snapshot, have threads of their own::

    peers ──▶ core.step ──┐                ┌──▶ Links     what may leave at once
    clients ▶ Requests ───┼──▶ core.ready ─┼──▶ Saver     the disk; then what promises it
    timer ──▶ core.tick ──┘                └──▶ Applier   the state machine; then the clients
"""

from __future__ import annotations

import asyncio
import dataclasses
import logging
import random
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from raft.clock import VirtualClock, host_rng, simulated_host
from raft.core.compat import old_arguments, old_attributes
from raft.core.config import Config
from raft.core.core import Core
from raft.core.events import CoreEvent, Role
from raft.core.log import ImpossibleMessage
from raft.core.membership import Configuration
from raft.core.messages import Message, ServerId, Term
from raft.core.ready import Ready
from raft.core.rules import Rules
from raft.machine.base import MAX_COMMAND_BYTES as MAX_COMMAND_BYTES
from raft.machine.base import StateMachine
from raft.machine.batch import EntryMachine
from raft.machine.checked import CheckedMachine
from raft.machine.sessions import Sessions
from raft.security.certificate import Certificate
from raft.server import restart
from raft.server.applier import Applier, SnapshotPolicy
from raft.server.observers import Observers, Watchers, server_state
from raft.server.peers import Links
from raft.server.reasons import reasoned
from raft.server.requests import Requests
from raft.server.round_trips import REPLIES, REQUESTS, RoundTrips
from raft.server.saver import Saver
from raft.storage.base import LogStore
from raft.storage.faulty import RiggedDisk
from raft.storage.known_disks import KnownDisks
from raft.storage.wal import Wal
from raft.transport import (
    Connection,
    Identity,
    Listener,
    format_address,
    is_unspecified,
    parse_address,
)
from raft.wire.encoding import MAX_FRAME
from raft.wire.frames import (
    BATCHES,
    Campaign,
    Control,
    CutPower,
    DiskBusy,
    EndSync,
    FireTimer,
    FromClient,
    Preamble,
    SetClock,
    SetDisk,
    Status,
)

MAX_PAYLOAD = MAX_FRAME // 2
"""The most bytes of entries, or of a snapshot, in one message.

The other half of a frame has room for the other fields, even for the longest configuration.
"""

_log = logging.getLogger(__name__)


@old_arguments()
@old_attributes
@dataclass(frozen=True, slots=True)
class ServerConfig:
    """The settings of one server.

    Raises ValueError without an address, for one that cannot be, and for messages that would be
    too large.
    """

    core: Config
    cluster: str
    """The name of the cluster."""
    secret: bytes | Certificate = field(repr=False)
    """The secret of servers, with which a server listens on loopback addresses only; or the
    server's certificate, and all connections are encrypted."""
    listen: str = ""
    """``host:port``; port 0 takes a free one. By default this server's address in ``core``."""
    peers: Mapping[ServerId, str] = field(default_factory=dict)
    """Where to call other members, until they call and say where they listen (``host:port``)."""
    seed: int | None = None
    """Makes the election timeouts the same in every run; None: they are random."""
    held: bool = False
    """An observer has the clock, the timers and the disk. Time stands still until it sets them."""
    advertise: str = ""
    """Where others reach this server, if not where it listens (``host:port``)."""
    snapshots: SnapshotPolicy = field(default_factory=SnapshotPolicy)

    def __post_init__(self) -> None:
        """Find the address to listen at, and check the settings."""
        for name in ("max_append_bytes", "snapshot_chunk_bytes"):
            if (size := getattr(self.core, name)) > MAX_PAYLOAD:
                raise ValueError(f"{name} must be at most {MAX_PAYLOAD}, not {size}")
        first = Configuration(self.core.members, addresses=self.core.addresses)
        if (reason := first.too_long()) is not None:
            raise ValueError(reason)
        listen = self.listen or dict(self.core.addresses).get(self.core.server, "")
        if not listen:
            raise ValueError(
                f"where does server {self.core.server} listen? Say it here, or in the "
                "addresses of its Config"
            )
        for address in filter(None, (listen, self.advertise)):
            parse_address(address)
        object.__setattr__(self, "listen", listen)


MAX_SECONDS = 2.0**32
"""The latest time and the longest delay that an observer may set: 136 years."""
MAX_RATE = 1000.0
"""How many times as fast as real time an observer may let time run."""


def _is_possible(control: Control) -> bool:
    """Tell whether the times in a control are within their limits."""
    match control:
        case SetClock(virtual, monotonic, rate):
            return 0 <= rate <= MAX_RATE and max(abs(virtual), abs(monotonic)) <= MAX_SECONDS
        case SetDisk(delay):
            return 0 <= delay <= MAX_SECONDS
        case _:
            return True


class Server:
    """A member of a cluster, from its start to its end.

    It adds client sessions to ``machine``, so that each command is carried out once. ``disk`` is
    the disk of ``store``, if an observer may make it fail.

    ``await start()`` opens the store and the port and returns the address; ``await run()``
    returns when :meth:`stop` or :meth:`leave` is called, and raises what made the server unable
    to go on: StorageError, InvariantViolation or StateMachineError.
    """

    def __init__(
        self,
        config: ServerConfig,
        store: LogStore,
        machine: StateMachine,
        rules: Rules | None = None,
        disk: RiggedDisk | None = None,
    ) -> None:
        self._config = config
        self._disk = disk
        self._store = store
        entries = EntryMachine(Sessions(CheckedMachine(machine)))
        self.clock = VirtualClock(rate=0.0 if config.held else 1.0)
        self._rules = rules or Rules()
        self.core = self._recover(entries)
        self.core.take_events()
        me = config.core.server
        self._disks = store.disks if isinstance(store, Wal) else KnownDisks()
        self._identity = Identity(config.cluster, me, config.secret, disks=self._disks)
        self._listener = Listener(self._identity, self, len(self.core.configuration.members))
        self._links = Links(me, {**dict(config.core.addresses), **config.peers})
        self._round_trips = RoundTrips(config.core)
        self._saver = Saver(
            store,
            saved=lambda readys: self._guarded(lambda: self._saved(readys)),
            failed=self._fail,
        )
        self._applier = Applier(
            self.core,
            entries,
            config.snapshots,
            applied=lambda *what: self._requests.proposals.applied(*what),
            go_on=self._schedule_turn,
        )
        self._requests = Requests(
            self.core,
            entries,
            self.clock,
            may_batch=lambda: entries.has_batches or self._links.all_know(BATCHES),
            frame_by_frame=config.held,  # so that the same run gives the same log
            take_snapshot=self._applier.want_snapshot,
            go_on=self._schedule_turn,
            address=self._links.address,
        )
        self.watchers = Watchers()
        """The readers of events in this process."""
        self._observers = Observers(
            lambda: server_state(self.core, self._address, self._saver.slow_until)
        )
        self._address = ""
        self._timer: asyncio.TimerHandle | None = None
        self._armed_for: float | None = None
        self._known_leader: tuple[Term, ServerId | None] = (Term(0), None)
        self._known_to_forget = False
        self._known_slow_until = 0.0
        self._clock_was_set = False
        self._turn_scheduled = False
        self._leaving = False

    def _recover(self, machine: EntryMachine) -> Core:
        config = self._config
        recovered = restart.load(self._store)
        if recovered.snapshot is not None:
            machine.restore(recovered.snapshot.data)
        if config.seed is None:
            seed = host_rng().getrandbits(64)
        else:
            seed = config.seed * 1_000_003 + config.core.server
        return Core(
            config.core,
            recovered.hard_state,
            recovered.entries,
            random.Random(seed),  # noqa: S311 - timeouts need no secrecy
            self.clock.now(),
            self._rules,
            recovered.snapshot,
        )

    def status(self) -> Status:
        """Return the server's state in numbers."""
        return self._requests.status()

    # --- Life ------------------------------------------------------------------------------

    async def start(self) -> str:
        """Listen, call the others, arm the timer; return ``host:port``. Raises OSError."""
        if (warning := self._config.core.heartbeat_warning) is not None:
            _log.warning("%s", warning)
        self._loop = asyncio.get_running_loop()
        self.clock.bind_to_host()
        self._ended: asyncio.Future[None] = self._loop.create_future()
        self._address = await self._listener.start(self._config.listen)
        # A name stays one: it finds this server also when its numeric address has changed.
        host, port = parse_address(self._config.listen)[0], parse_address(self._address)[1]
        advertised = self._config.advertise or format_address(host, port)
        if is_unspecified(parse_address(advertised)[0]):
            advertised = ""  # Nobody can call there, and what others were told may be right.
        self._follow_configuration()
        self._links.start(dataclasses.replace(self._identity, address=advertised))
        self._arm_timer()
        return self._address

    async def run(self) -> None:
        """Serve until stopped; see the class for what it raises."""
        try:
            await self._ended
        finally:
            self._close()

    def stop(self) -> None:
        """Let ``run`` return. Waiting clients are told that the outcome is unknown."""
        if not self._ended.done():
            self._ended.set_result(None)

    def leave(self) -> None:
        """Stop, but if this server leads, hand over first (thesis §3.10).

        That is tried for two election timeouts. A second call stops at once.
        """
        if self._leaving or not self._hands_over():
            self.stop()
            return
        self._leaving = True
        _log.info("leadership goes to server %d before this one stops", self.core.transferee)
        self._loop.call_later(2 * self._config.core.election_timeout_max, self.stop)
        self._schedule_turn()

    def _hands_over(self) -> bool:
        """Begin to hand over, if that has not begun; tell whether another server will take over."""
        core = self.core
        return core.transferee is not None or (
            core.transfer_leadership(None, self.clock.now()) is None
        )

    def _stop_if_left(self) -> None:
        """Stop once another server leads, and the results of all clients' commands are known."""
        core = self.core
        replaced = core.role is not Role.LEADER and core.leader is not None
        if self._leaving and replaced and not self._requests.busy:
            self.stop()

    def _fail(self, error: BaseException) -> None:
        if not self._ended.done():
            self._ended.set_exception(error)

    def _close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._requests.close()
        self.watchers.close()
        self._links.close()
        self._listener.close()
        self._saver.close()
        self._store.close()

    # --- The turn: everything that came in since the last one -----------------------------------

    def _schedule_turn(self) -> None:
        if not self._turn_scheduled:
            self._turn_scheduled = True
            self._loop.call_soon(self._guarded, self._turn)

    def _guarded(self, work: Callable[[], None]) -> None:
        """Do ``work``. An error in it ends the server, because Raft must not go on after a failure.

        Raises ImpossibleMessage, which is the fault of another server.
        """
        if self._ended.done():
            return
        try:
            work()
        except ImpossibleMessage:
            raise
        except Exception as error:
            self._fail(error)

    def _turn(self) -> None:
        self._turn_scheduled = True  # what comes up meanwhile is worked off in this very turn
        now = self.clock.now()
        self._requests.proposals.append()
        self._requests.reads.ask(now)
        events: list[CoreEvent] = []
        while (ready := self.core.ready(now)) is not None:
            # Observers hear of the events before the messages that follow from them.
            events += self._publish()
            self._work_off(ready)
        self._turn_scheduled = False
        self._applier.work()
        events += self._publish()
        self._tell_of_disk()
        self._requests.settle(events)
        self._requests.reads.answer()
        self._arm_timer()
        self._log_leader()
        self._note_forgetting()
        self._stop_if_left()

    def _log_leader(self) -> None:
        known = self.core.term, self.core.leader
        if known == self._known_leader:
            return
        self._known_leader = term, leader = known
        if leader is not None:
            me = self.core.config.server
            _log.info("term %d: %s", term, "we lead" if leader == me else f"server {leader} leads")

    def _note_forgetting(self) -> None:
        """Log that this server has lost its disk, and when it has recovered from that."""
        if self.core.has_forgotten == self._known_to_forget:
            return
        self._known_to_forget = self.core.has_forgotten
        if self._known_to_forget:
            _log.warning(
                "this server has lost its disk, and with it its votes and what it acknowledged. It "
                "gets the log from the others, but it neither votes nor counts until they have "
                "committed an entry without it. If too few of them are left for that, remove "
                "this server, and add a new one with a new number (raft remove, raft add)"
            )
        else:
            self._disks.complete_it()
            _log.info("this server has the log again: it votes and counts")

    def _publish(self) -> list[CoreEvent]:
        """Tell observers what happened in the core since the last time, and return it."""
        events = self.core.take_events()
        if events:
            if self._observers:
                self._observers.publish(events, self.clock.now())
            self.watchers.publish(events)
        return events

    def _tell_of_disk(self) -> None:
        """Tell observers when a slow disk will be done, or that it is."""
        if (until := self._saver.slow_until) != self._known_slow_until:
            self._known_slow_until = until
            self._observers.publish((DiskBusy(until),), self.clock.now())

    def _work_off(self, ready: Ready) -> None:
        self._follow_configuration()
        # A leader's appends need not wait for its own disk (thesis §10.2.1) ...
        self._send(ready.messages)
        # ... but votes and acknowledgements promise what is on it: see ``_saved``.
        if ready.to_store or ready.messages_after_persist:
            self._saver.save(ready)
        self._applier.take(ready)
        self._requests.reads.confirm(ready.read_states)

    def _saved(self, readys: list[Ready]) -> None:
        for ready in readys:
            self.core.persisted(ready.number, self.clock.now())
            self._send(ready.messages_after_persist)
            if ready.snapshot is not None:
                self._requests.stored(ready.snapshot)
        self._schedule_turn()

    def _send(self, messages: tuple[Message, ...]) -> None:
        if not messages:
            return
        now = self.clock.now()
        # So the others can work while this server applies. But observers must hear of events first.
        at_once = not self._observers
        for message in messages:
            if isinstance(message, REQUESTS):
                self._round_trips.sent(message, now)
            self._links.send(message, at_once=at_once)

    def _follow_configuration(self) -> None:
        core = self.core
        committed = core.configuration_index <= core.commit_index
        self._links.follow(core.configuration, committed=committed)

    def _arm_timer(self) -> None:
        if self._timer is not None:
            if self._armed_for == self.core.deadline:
                return
            self._timer.cancel()
            self._timer = None
        delay = self.clock.real_delay(self.core.deadline)
        if delay is not None:
            self._armed_for = self.core.deadline
            self._timer = self._loop.call_later(delay, self._guarded, self._fire_timer)

    def _fire_timer(self) -> None:
        self._timer = None
        # A heartbeat may just have been read, after a pause: then the deadline has moved.
        if self._armed_for == self.core.deadline:
            # The loop may wake a clock's tick too early; the timer is due all the same.
            self.core.tick(max(self.clock.now(), self.core.deadline))
        if self.core.role is Role.LEADER and (moves := self._links.moves()):
            # If this is refused (because the members change, say), the next heartbeat tries again.
            self.core.propose_change(moves, self.clock.now())
        self._schedule_turn()

    # --- Peers (called by the Listener) -----------------------------------------------------------

    @old_arguments()
    def peer_attached(self, preamble: Preamble) -> None:
        """Call back a peer that has just connected, because it is alive.

        Its Preamble says by which disk it knows this server, before its first message arrives.
        """
        self._disks.meet(preamble.src, preamble.disk)
        if self._disks.has_lost(preamble.known):
            self._guarded(lambda: self.core.forget_promises(self.clock.now()))
            self._schedule_turn()
        self._links.attached(preamble.src, preamble.address)

    def peer_lost(self, peer: ServerId) -> None:
        """Stop calling the peer if it is not a member."""
        self._links.lost(peer)

    def peer_message(self, message: Message) -> None:
        """Handle a message of another server. Raises ImpossibleMessage."""
        now = self.clock.now()
        self._guarded(lambda: self.core.step(message, now))
        self._schedule_turn()
        if isinstance(message, REPLIES):
            warning = self._round_trips.answered(message, self.core.configuration, now)
            if warning is not None:
                _log.warning("%s", warning)

    # --- Clients (called by the Listener) ---------------------------------------------------------

    def client_request(self, connection: Connection, request: FromClient) -> None:
        """Begin a request; the reply is sent when it is known."""
        self._guarded(lambda: self._requests.begin(connection, request))

    # --- Observers (called by the Listener) -----------------------------------------------------

    def observer_attached(self, connection: Connection) -> None:
        """Send a new observer the whole state, and from then on all events."""
        if not self._observers:
            self.core.decide_by(lambda tell: reasoned(self._rules, tell, self.clock.now))
        self._observers.add(connection, self.clock.now())

    def control(self, connection: Connection, control: Control) -> None:
        """Do what an observer asks. Only a held server does."""
        if not self._config.held:
            connection.close("no laboratory holds this server: nobody sets its clock")
            return
        if not _is_possible(control):
            connection.close(f"{control} is out of bounds")
            return
        match control:
            case SetClock(virtual, monotonic, rate):
                self.clock.set(virtual, monotonic, rate)
                if not self._clock_was_set:
                    # Otherwise the first timeout of a server that starts late would be over
                    # already.
                    self._clock_was_set = True
                    self.core.wait_anew(self.clock.now())
                    self._schedule_turn()
                self._armed_for = None
                self._arm_timer()
                if self._disk is not None:
                    self._disk.follow(self.clock)
            case FireTimer():
                self._guarded(lambda: self.core.tick(max(self.clock.now(), self.core.deadline)))
                self._schedule_turn()
            case EndSync():
                if (machine := simulated_host()) is not None:
                    machine.reschedule_background(over=True)
            case Campaign():
                self._guarded(self._campaign)
                self._schedule_turn()
            case SetDisk() | CutPower():
                self._befall(connection, control)

    def _befall(self, connection: Connection, control: SetDisk | CutPower) -> None:
        if self._disk is None:
            connection.close("this server's disk does not fail on command")
        elif isinstance(control, SetDisk):
            self._disk.rig(control.delay, control.full, control.fail_sync, control.tear)
        else:
            self._disk.cut_power()

    def _campaign(self) -> None:
        self.core.campaign(self.clock.now())

    def connection_lost(self, connection: Connection) -> None:
        """Forget the client or observer at the other end."""
        self._observers.remove(connection)
        if not self._observers:
            self.core.decide_by(lambda _: self._rules)
        self._requests.forget(connection)
