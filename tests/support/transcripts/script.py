"""The commands of a transcript. Each acts on a :class:`Network` and returns what happened as text.

::

    servers N [one entry a message]    create a cluster with empty logs
    pre-vote on    check-quorum on     setup: switch a feature on all servers (they restart)
    pieces of N bytes                  setup: the size of snapshot chunks
    window of N messages (or bytes)    setup: the limit on unacknowledged AppendEntries
    tail of N bytes                    setup: the limit on uncommitted entries
    log N: TERM …                      setup: a server's log, as the terms of its entries
    term N: TERM     vote N: M         setup: currentTerm, votedFor
    timeout N        heartbeat N       fire the election timer; the heartbeat timer
    heartbeats N for 400ms             advance time while N sends heartbeats and gets replies
    heartbeat N->M after INDEX         send the paper's empty AppendEntries (Figure 2)
    elect N by M …                     timeout N, delivering its requests only to these servers
    campaign N                         make N start an election now
    propose N COMMAND                  propose a client command
    open-session N   request N SESSION/NUMBER COMMAND
                                       open a session; propose a command that is applied once
                                       however often it is retried (thesis §6.3)
    answers N                          show the responses of N's state machine, a counter
    read N           lease-read N      read with ReadIndex; read with the leader's lease
    stale-read N                       read N's local state, however old
    add N  add-learner N  promote N  demote N  remove N
                                       propose a membership change to the leader
    change add N remove M … [as of INDEX]
                                       … several changes at once; only if the configuration is
                                       still the one at INDEX
    … by force                         … even if servers that it needs are not responding
    transfer N       transfer          transfer leadership to N; to the best candidate
    forget-leader N                    make N forget its leader
    compact N [keep COUNT]             take a snapshot and compact N's log
    deliver [one] [N->M] [KIND]        deliver all matching messages in flight, or the oldest
    drop … hold … duplicate … release  drop them; hold them; hold a copy; release held ones.
                                       * matches any server
    damage N->M                        flip a bit in the snapshot chunks in flight from N to M
    settle [N M]                       deliver until nothing is in flight (between N and M)
    tick 50ms                          advance time, firing the timers that are due
    cut N [M …]      heal              partition these servers from the rest; remove all cuts
    crash N    restart N    disk N slow    disk N save [last]
    lose N from INDEX                  make the log of stopped server N unreadable from INDEX on
    wipe N                             give stopped server N an empty disk
    logs       state N      flight     show all logs; N's state; the messages in flight

In the output, each action is unindented and its effects are indented beneath it. Append
``quietly`` to a command to suppress its output.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import partial
from typing import get_args

from raft.core.events import Role
from raft.core.log import HardState
from raft.core.membership import AddLearner, AddVoter, Change, Demote, Remove
from raft.core.messages import Entry, Index, InstallSnapshot, Message, ServerId, Term
from raft.core.ready import Declined
from raft.core.rules import Rules
from raft.core.words import role_name
from raft.machine.sessions import OpenSession, Perform, encode_request
from raft.printable import printable
from raft.testing.network import ImpossibleRequest, Network, Packet, entries_of
from raft.testing.safety import Disk, Safety, Strict
from raft.testing.sim.words import cell, full_message_line, happening_lines, state_lines
from tests.support.transcripts.counter import answers

KINDS = {kind.__name__: kind for kind in get_args(Message)}

CHANGES: dict[str, Callable[[ServerId], Change]] = {
    "add": AddVoter,
    "add-learner": AddLearner,
    "promote": AddVoter,
    "demote": Demote,
    "remove": Remove,
}


LIMITS = {
    ("pieces", "bytes"): "snapshot_chunk_bytes",
    ("window", "messages"): "max_inflight_messages",
    ("window", "bytes"): "max_inflight_bytes",
    ("tail", "bytes"): "max_uncommitted_bytes",
}


class ScriptError(Exception):
    """Raised if a transcript's command is malformed or cannot be executed."""


@dataclass(frozen=True, slots=True)
class _Command:
    syntax: str
    pattern: str
    run: Callable[..., list[str]]


class Script:
    """Executes transcript commands one at a time. The first must be ``servers N``."""

    def __init__(self, rules: Rules | None = None, judge: type[Safety] = Strict) -> None:
        self._rules = rules
        self._judge = judge
        self._network: Network | None = None

    @property
    def network(self) -> Network:
        """The cluster. Raises ScriptError before ``servers N`` has made one."""
        if self._network is None:
            raise ScriptError("there is no cluster yet: begin with `servers 3`")
        return self._network

    def do(self, text: str) -> list[str]:
        """Execute one command and return its output lines.

        Raises ScriptError for an invalid command. Violations propagate from the network.
        """
        quietly = text.strip().endswith(" quietly")
        command = text.strip().removesuffix(" quietly")
        for known in _COMMANDS:
            match = re.fullmatch(known.pattern, command)
            if match is not None:
                try:
                    lines = known.run(self, *match.groups())
                except ImpossibleRequest as error:
                    raise ScriptError(f"`{command}`: {error}") from error
                return [] if quietly else lines
        raise ScriptError(_usage_error(command))

    # --- Setup -----------------------------------------------------------------------------------

    def _servers(self, count: str, one_entry: str | None) -> list[str]:
        size = int(count)
        if not 1 <= size <= 9:
            raise ScriptError(f"a cluster has 1 to 9 servers, not {size}")
        limit = {"max_append_bytes": 1} if one_entry else {}
        self._network = Network(size, self._rules, judge=self._judge, **limit)
        return self._finish_setup()

    def _switch(self, option: str, state: str) -> list[str]:
        self.network.configure(**{option.replace("-", "_"): state == "on"})
        return self._finish_setup()

    def _limit(self, what: str, size: str, unit: str) -> list[str]:
        self.network.configure(**{LIMITS[what, unit]: int(size)})
        return self._finish_setup()

    def _log(self, server: str, terms: str) -> list[str]:
        entries = entries_of(map(int, terms.split()))
        last_term = entries[-1].term if entries else Term(0)
        stored = self._stored(server).hard_state
        hard_state = HardState(max(stored.term, last_term), stored.voted_for)
        return self._install(server, hard_state, entries)

    def _term(self, server: str, term: str) -> list[str]:
        return self._install(server, HardState(Term(int(term))), self._stored(server).entries)

    def _vote(self, server: str, candidate: str) -> list[str]:
        stored = self._stored(server)
        hard_state = HardState(stored.hard_state.term, ServerId(int(candidate)))
        return self._install(server, hard_state, stored.entries)

    def _stored(self, server: str) -> Disk:
        return self.network.disks[self.network.core(int(server)).config.server]

    def _install(self, server: str, hard_state: HardState, entries: tuple[Entry, ...]) -> list[str]:
        self.network.install(int(server), hard_state, entries)
        return self._finish_setup()

    def _finish_setup(self) -> list[str]:
        self.network.take_trace()
        return []

    # --- Timers ----------------------------------------------------------------------------------

    def _timeout(self, server: str) -> list[str]:
        if self.network.core(int(server)).role is Role.LEADER:
            raise ScriptError(f"S{server} leads: its timer is for heartbeats, `heartbeat {server}`")
        self.network.fire(int(server))
        return self._happened(f"S{server}'s election timer fires")

    def _heartbeat(self, server: str) -> list[str]:
        if self.network.core(int(server)).role is not Role.LEADER:
            raise ScriptError(f"S{server} does not lead: its timer is for elections")
        self.network.fire(int(server))
        return self._happened(f"S{server}'s heartbeat timer fires")

    def _heartbeats(self, server: str, milliseconds: str) -> list[str]:
        end = self.network.now + int(milliseconds) / 1000
        lines = []
        while self.network.core(int(server)).deadline <= end:
            lines += self._heartbeat(server) + self._settle(None, None)
        return lines

    def _greet(self, src: str, dst: str, index: str) -> list[str]:
        return [full_message_line(self.network.greet(int(src), int(dst), int(index)).message)]

    def _elect(self, server: str, voters: str) -> list[str]:
        lines = self._timeout(server)
        for kind in ("RequestPreVote", "RequestVote"):
            if not self._chosen(f" {server}->* {kind}"):
                continue
            for voter in voters.split():
                lines += self._deliver(f" {server}->{voter} {kind}")
            self._drop(f" {server}->* {kind}")
            for voter in voters.split():
                lines += self._deliver(f" {voter}->{server} {kind}Reply")
        return lines

    def _campaign(self, server: str) -> list[str]:
        if not self.network.campaign(int(server)):
            return [f"S{server} starts no election"]
        return self._happened(f"S{server} is told to start an election")

    def _tick(self, milliseconds: str) -> list[str]:
        self.network.advance(int(milliseconds) / 1000)
        return self._happened(f"{milliseconds} ms pass")

    # --- Clients and operators -------------------------------------------------------------------

    def _propose(self, server: str, command: str) -> list[str]:
        return self._submit(server, command.encode(), printable(command))

    def _open_session(self, server: str) -> list[str]:
        return self._submit(server, encode_request(OpenSession()), "the opening of a session")

    def _request(self, server: str, session: str, number: str, command: str) -> list[str]:
        words = f"command {number} of session {session}, {printable(command)},"
        perform = Perform(int(session), int(number), 1, command.encode())
        return self._submit(server, encode_request(perform), words)

    def _submit(self, server: str, data: bytes, description: str) -> list[str]:
        index = self.network.propose(int(server), data)
        if isinstance(index, Declined):
            return _refused(server, index)
        return self._happened(f"S{server} takes {description} as entry {index}")

    def _answers(self, server: str) -> list[str]:
        lines = [f"  {line}" for line in answers(self.network.core(int(server)))]
        return [f"S{server}'s state machine answers", *lines]

    def _read(self, server: str) -> list[str]:
        context = self.network.read(int(server))
        if context is None:
            return [f"S{server} knows no leader and takes no read"]
        return self._happened(f"S{server} takes read {context}")

    def _lease_read(self, server: str) -> list[str]:
        context = self.network.lease_read(int(server))
        if context is None:
            return [f"S{server} has no lease"]
        return self._happened(f"S{server} takes read {context} on its lease")

    def _stale_read(self, server: str) -> list[str]:
        applied = self.network.core(int(server)).last_applied
        return [f"S{server} answers a stale read from what it has applied, up to entry {applied}"]

    def _change(self, text: str, force: str | None, expected: str | None = None) -> list[str]:
        leader = self._leader()
        words = text.split()
        changes = []
        for word, number in zip(words[::2], words[1::2], strict=True):
            changes.append(CHANGES[word](ServerId(int(number))))
            if word.startswith("add"):
                self.network.join(int(number))
        index = self.network.change(
            leader, changes, int(expected) if expected else None, force=force is not None
        )
        if isinstance(index, Declined):
            return _refused(leader, index)
        return self._happened(f"S{leader} is asked: {text}{force or ''}")

    def _transfer(self, target: str | None) -> list[str]:
        leader = self._leader()
        refused = self.network.transfer(leader, int(target) if target else None)
        if refused is not None:
            return _refused(leader, refused)
        return self._happened(f"S{leader} is asked to hand over")

    def _leader(self) -> ServerId:
        if self.network.leader is None:
            raise ImpossibleRequest("nobody leads")
        return self.network.leader

    def _forget_leader(self, server: str) -> list[str]:
        self.network.forget_leader(int(server))
        return self._happened(f"S{server} is told that its leader is gone")

    def _compact(self, server: str, keep: str | None) -> list[str]:
        self.network.compact(int(server), int(keep or 0))
        return self._happened(f"S{server} is asked to compact its log")

    # --- Messages --------------------------------------------------------------------------------

    def _deliver(self, choice: str) -> list[str]:
        lines = []
        for flight in self._chosen(choice):
            self.network.deliver(flight)
            lines += self._arrived(flight.message)
        return lines or ["no such message is in flight"]

    def _settle(self, server: str | None, other: str | None) -> list[str]:
        def wanted(message: Message) -> bool:
            return server is None or {str(message.src), str(message.dst)} == {server, other}

        return [line for message in self.network.each(wanted) for line in self._arrived(message)]

    def _drop(self, choice: str) -> list[str]:
        return self._all(self._chosen(choice), self.network.drop)

    def _duplicate(self, choice: str) -> list[str]:
        def keep_a_copy(flight: Packet) -> None:
            self.network.duplicate(flight).held = True

        return self._all(self._chosen(choice), keep_a_copy)

    def _hold(self, choice: str) -> list[str]:
        return self._all(self._chosen(choice), partial(_set_held, held=True))

    def _release(self, choice: str) -> list[str]:
        return self._all(self._chosen(choice, held=True), partial(_set_held, held=False))

    def _damage(self, src: str, dst: str) -> list[str]:
        return self._all(self._chosen(f" {src}->{dst} InstallSnapshot"), _flip_a_bit)

    def _flight(self) -> list[str]:
        return [
            full_message_line(flight.message) + ("  (held)" if flight.held else "")
            for flight in self.network.in_flight
        ] or ["nothing is in flight"]

    def _all(self, flights: Iterable[Packet], fate: Callable[[Packet], object]) -> list[str]:
        lines = []
        for flight in flights:
            fate(flight)
            lines.append(full_message_line(flight.message))
        return lines or ["no such message is in flight"]

    def _chosen(self, choice: str, held: bool = False) -> list[Packet]:
        match = _CHOICE.fullmatch(choice)
        if match is None:
            raise ImpossibleRequest(
                f"messages are [one] [N->M] [KIND], KIND is one of {', '.join(KINDS)}"
            )
        only_first, src, dst, kind = match.groups()

        def fits(message: Message) -> bool:
            return (
                src in (None, "*", str(message.src))
                and dst in (None, "*", str(message.dst))
                and (kind is None or isinstance(message, KINDS[kind]))
            )

        chosen = [f for f in self.network.in_flight if f.held is held and fits(f.message)]
        return chosen[:1] if only_first else chosen

    # --- Faults and inspection -------------------------------------------------------------------

    def _crash(self, server: str) -> list[str]:
        self.network.crash(int(server))
        return self._happened(f"S{server} crashes")

    def _lose(self, server: str, index: str) -> list[str]:
        disk = self.network.disks.get(ServerId(int(server)))
        if disk is None or int(server) in self.network.cores:
            raise ScriptError(
                f"only the disk of a server that is down is damaged: `crash {server}`"
            )
        if not disk.log.prev_index < int(index) <= disk.log.last_index:
            raise ScriptError(f"there is no entry {index} on the disk of S{server}")
        disk.lose(Index(int(index)))
        return [f"S{server} cannot read its log any more from entry {index} on"]

    def _wipe(self, server: str) -> list[str]:
        self.network.wipe(int(server))
        return [f"S{server} gets an empty disk"]

    def _restart(self, server: str) -> list[str]:
        self.network.restart(int(server))
        return self._happened(f"S{server} restarts")

    def _slow(self, server: str) -> list[str]:
        self.network.slow.add(self.network.core(int(server)).config.server)
        return []

    def _save(self, server: str) -> list[str]:
        self.network.save(int(server))
        self.network.slow.discard(ServerId(int(server)))
        return self._happened(f"S{server}'s disk has stored all it was given")

    def _report_last(self, server: str) -> list[str]:
        self.network.report_last(int(server))
        return self._happened(f"S{server}'s disk reports of the last that it was given")

    def _cut(self, group: str) -> list[str]:
        self.network.isolate(*map(int, group.split()))
        return []

    def _heal(self) -> list[str]:
        self.network.heal()
        return []

    def _logs(self) -> list[str]:
        return draw_logs(self.network)

    def _state(self, server: str) -> list[str]:
        return state_lines(self.network.core(int(server)))

    def _arrived(self, message: Message) -> list[str]:
        lines = self._happened(full_message_line(message))
        if message.dst not in self.network.cores:
            lines.append(f"  lost: S{message.dst} is down")
        elif (message.src, message.dst) in self.network.cuts:
            lines.append("  lost: nothing gets through between these two")
        return lines

    def _happened(self, done: str) -> list[str]:
        return [done, *(f"  {line}" for line in happening_lines(self.network.take_trace()))]


def draw_logs(network: Network) -> list[str]:
    """Return all logs as a table, with one row per server and one column per index.

    [ ] encloses a committed entry, and · marks a compacted one. The row of a stopped server shows
    the log on its disk.
    """
    rows = []
    for server in network.servers:
        core = network.cores.get(server)
        log = core.log if core else network.disks[server].log
        commit_index = core.commit_index if core else 0
        role = role_name(core.role) if core else "down"
        cells = [
            f"[{cell(entry)}]" if index <= commit_index else f" {cell(entry)} "
            for index, entry in enumerate(log.entries(1, log.last_index), log.first_index)
        ]
        rows.append([f"S{server} {role}", *[" ·"] * log.prev_index, *cells])
    length = max(len(row) for row in rows)
    if length > 1:
        rows.insert(0, ["", *(f" {index}" for index in range(1, length))])
    widths = [max(len(row[i]) for row in rows if i < len(row)) for i in range(length)]
    return ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]


def _refused(server: str | ServerId, refused: Declined) -> list[str]:
    return [f"S{server} refuses: {refused.detail}"]


def _set_held(flight: Packet, *, held: bool) -> None:
    flight.held = held


def _flip_a_bit(flight: Packet) -> None:
    message = flight.message
    assert isinstance(message, InstallSnapshot)
    damaged = bytes([message.data[0] ^ 1]) + message.data[1:]
    flight.message = replace(message, data=damaged)


_CHOICE = re.compile(r"( one)?(?: ([\d*])->([\d*]))?(?: (" + "|".join(KINDS) + "))?")

_A_CHANGE = rf"(?:{'|'.join(CHANGES)}) \d"

_COMMANDS = (
    _Command(
        "servers N [one entry a message]", r"servers (\d+)( one entry a message)?", Script._servers
    ),
    _Command("pre-vote on", r"(pre-vote) (on|off)", Script._switch),
    _Command("check-quorum on", r"(check-quorum) (on|off)", Script._switch),
    *(
        _Command(f"{what} of N {unit}", rf"({what}) of ([1-9]\d*) ({unit})", Script._limit)
        for what, unit in LIMITS
    ),
    _Command("log N: TERM …", r"log (\d):((?: [1-9]\d*)*)", Script._log),
    _Command("term N: TERM", r"term (\d): (\d+)", Script._term),
    _Command("vote N: M", r"vote (\d): (\d)", Script._vote),
    _Command("timeout N", r"timeout (\d)", Script._timeout),
    _Command("heartbeat N", r"heartbeat (\d)", Script._heartbeat),
    _Command("heartbeats N for 400ms", r"heartbeats (\d) for (\d+)ms", Script._heartbeats),
    _Command("heartbeat N->M after INDEX", r"heartbeat (\d)->(\d) after (\d+)", Script._greet),
    _Command("elect N by M …", r"elect (\d) by((?: \d)+)", Script._elect),
    _Command("campaign N", r"campaign (\d)", Script._campaign),
    _Command("propose N COMMAND", r"propose (\d) (.+)", Script._propose),
    _Command("open-session N", r"open-session (\d)", Script._open_session),
    _Command("request N SESSION/NUMBER COMMAND", r"request (\d) (\d+)/(\d+) (.+)", Script._request),
    _Command("answers N", r"answers (\d)", Script._answers),
    _Command("read N", r"read (\d)", Script._read),
    _Command("lease-read N", r"lease-read (\d)", Script._lease_read),
    _Command("stale-read N", r"stale-read (\d)", Script._stale_read),
    *(
        _Command(f"{word} N [by force]", rf"({word} \d)( by force)?", Script._change)
        for word in CHANGES
    ),
    _Command(
        "change add N remove M … [by force] [as of INDEX]",
        rf"change ({_A_CHANGE}(?: {_A_CHANGE})*)( by force)?(?: as of (\d+))?",
        Script._change,
    ),
    _Command("transfer [N]", r"transfer(?: (\d))?", Script._transfer),
    _Command("forget-leader N", r"forget-leader (\d)", Script._forget_leader),
    _Command("compact N [keep COUNT]", r"compact (\d)(?: keep (\d+))?", Script._compact),
    _Command("tick 50ms", r"tick (\d+)ms", Script._tick),
    _Command("deliver [one] [N->M] [KIND]", r"deliver(.*)", Script._deliver),
    _Command("drop [one] [N->M] [KIND]", r"drop(.*)", Script._drop),
    _Command("duplicate [one] [N->M] [KIND]", r"duplicate(.*)", Script._duplicate),
    _Command("hold [one] [N->M] [KIND]", r"hold(.*)", Script._hold),
    _Command("release [one] [N->M] [KIND]", r"release(.*)", Script._release),
    _Command("damage N->M", r"damage (\d)->(\d)", Script._damage),
    _Command("settle [N M]", r"settle(?: (\d) (\d))?", Script._settle),
    _Command("cut N [M …]", r"cut((?: \d)+)", Script._cut),
    _Command("heal", r"heal", Script._heal),
    _Command("crash N", r"crash (\d)", Script._crash),
    _Command("restart N", r"restart (\d)", Script._restart),
    _Command("lose N from INDEX", r"lose (\d) from (\d+)", Script._lose),
    _Command("wipe N", r"wipe (\d)", Script._wipe),
    _Command("disk N slow", r"disk (\d) slow", Script._slow),
    _Command("disk N save", r"disk (\d) save", Script._save),
    _Command("disk N save last", r"disk (\d) save last", Script._report_last),
    _Command("logs", "logs", Script._logs),
    _Command("state N", r"state (\d)", Script._state),
    _Command("flight", "flight", Script._flight),
)


def _usage_error(command: str) -> str:
    word = command.partition(" ")[0]
    forms = [known.syntax for known in _COMMANDS if known.syntax.split()[0] == word]
    if forms:
        return f"`{command}` is not of the form " + " or ".join(f"`{form}`" for form in forms)
    words = dict.fromkeys(known.syntax.split()[0] for known in _COMMANDS)
    return f"`{command}`: there is no command `{word}`; there are {', '.join(words)}"
