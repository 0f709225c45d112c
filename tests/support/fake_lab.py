"""A lab without servers: it records commands, gives scripted answers and emits the events fed in.

::

    lab = FakeLab(*cluster(servers=5, leader=2, term=3))
    lab.react("kill 2", ServerExited(...), answer="S2 is dead")
    lab.feed((3, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
"""

from __future__ import annotations

import asyncio
from collections import defaultdict, deque
from collections.abc import Sequence
from dataclasses import replace

from raft.clock import host_time
from raft.core.events import ConfigurationChanged, Role, TimerKind
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.wire.frames import FollowerProgress, ServerState
from raftviz.api.cue import parse_cue
from raftviz.api.holds import GoalReached, Hold, RestAtGoal, parse_hold
from raftviz.api.lab import NOT_FORKING, Answer, Ending, Past
from raftviz.commands.language import parse
from raftviz.commands.teach import Teach
from raftviz.explain.timeline import mark_of
from raftviz.model.events import (
    ClockChanged,
    CommandGiven,
    Event,
    LabStarted,
    LinkChanged,
    Payload,
    ServerSpawned,
    StepTaught,
)

Emitted = Payload | tuple[int, Payload]
"""An event to feed: the lab's own, or paired with the id of the server that reports it."""


def started(servers: int = 5, seed: int = 7) -> LabStarted:
    ids = tuple(map(ServerId, range(1, servers + 1)))
    return LabStarted("test", ids, 0.150, 0.300, 0.050, seed)


def spawned(server: int, pid: int | None = None) -> ServerSpawned:
    return ServerSpawned(ServerId(server), pid or 80 + server, f"127.0.0.1:{4000 + server}")


def entries(*terms: int, data: bytes = b"") -> tuple[Entry, ...]:
    """Entries of these terms; without ``data`` they are no-ops."""
    kind = EntryKind.COMMAND if data else EntryKind.NOOP
    return tuple(Entry(Term(term), kind, data) for term in terms)


def server_state(
    server: int,
    *,
    role: Role = Role.FOLLOWER,
    term: int = 0,
    voted_for: int | None = None,
    leader: int | None = None,
    log: Sequence[Entry] = (),
    commit: int = 0,
    applied: int | None = None,
    votes: Sequence[int] = (),
    peers: Sequence[int] = (),
    deadline: float = 0.2,
    behind: tuple[int, int] = (0, 0),
) -> ServerState:
    """A whole state; ``peers`` are the followers whose progress a leader knows.

    ``behind`` is the index and the term of the entry that the log follows on.
    """
    is_leader = role is Role.LEADER
    return ServerState(
        server=ServerId(server),
        pid=80 + server,
        address=f"127.0.0.1:{4000 + server}",
        role=role,
        term=Term(term),
        voted_for=None if voted_for is None else ServerId(voted_for),
        leader=None if leader is None else ServerId(leader),
        first_index=Index(behind[0] + 1),
        entries=tuple(log),
        commit_index=Index(commit),
        last_applied=Index(commit if applied is None else applied),
        votes=tuple(map(ServerId, votes)),
        progress=tuple(
            FollowerProgress(ServerId(peer), Index(len(log) + 1), Index(len(log))) for peer in peers
        ),
        timer_kind=TimerKind.HEARTBEAT if is_leader else TimerKind.ELECTION,
        timer_deadline=deadline,
        timer_interval=0.050 if is_leader else 0.200,
        snapshot_term=Term(behind[1]),
        configuration=ConfigurationChanged(Index(0), (), (), ()),
    )


def cluster(
    servers: int = 5,
    *,
    leader: int | None = None,
    term: int = 0,
    log: Sequence[Entry] = (),
    commit: int | None = None,
    rate: float = 1.0,
) -> list[Emitted]:
    """The beginning of a stream: all servers run and have ``log``, ``leader`` leads ``term``.

    Without a leader they are followers that wait for their first election.
    """
    ids = range(1, servers + 1)
    emitted: list[Emitted] = [started(servers), ClockChanged(0.0, host_time(), rate)]
    emitted += [
        LinkChanged(ServerId(a), ServerId(b), False, 0.010) for a in ids for b in ids if a != b
    ]
    for server in ids:
        leads = server == leader
        emitted.append(spawned(server))
        state = server_state(
            server,
            role=Role.LEADER if leads else Role.FOLLOWER,
            term=term,
            voted_for=leader,
            leader=leader,
            log=log,
            commit=len(log) if commit is None else commit,
            votes=list(ids)[: servers // 2 + 1] if leads else (),
            peers=[peer for peer in ids if peer != server] if leads else (),
        )
        emitted.append((server, state))
    return emitted


class Stream:
    """Numbers and timestamps events as a lab does."""

    def __init__(self) -> None:
        self.sequence = 0
        self.time = 0.0

    def event(self, emitted: Emitted, at: float | None = None) -> Event:
        """The next event; ``at`` is its virtual time, or that of the event before it."""
        source, what = emitted if isinstance(emitted, tuple) else (0, emitted)
        self.sequence += 1
        self.time = self.time if at is None else at
        return Event(self.sequence, self.time, host_time(), ServerId(source), what)

    def events(self, *emitted: Emitted, at: float | None = None) -> list[Event]:
        return [self.event(payload, at) for payload in emitted]


class FakeLab:
    """The ``Lab`` protocol of ``raftviz.api.client``, played by a test."""

    def __init__(self, *emitted: Emitted) -> None:
        self.commands: list[str] = []
        """Every command received, in order; of a script, only the lines that ran."""
        self.holds: list[Hold] = []
        """Every request to hold time, in order."""
        self.closed = False
        self.name = ""
        self.watching = self.recorded = self.has_other_viewers = False
        self.forking = NOT_FORKING
        self._stream = Stream()
        self._script: dict[str, deque[tuple[Answer, tuple[Emitted, ...]]]] = defaultdict(deque)
        self._unread: list[Event] = []
        self.emitted: list[Event] = []
        self._arrived = asyncio.Event()
        self._wanted = asyncio.Event()
        self._ended = False
        self.feed(*emitted)

    @property
    def sequence(self) -> int:
        """The number of the newest event that happened."""
        return self._stream.sequence

    def feed(self, *emitted: Emitted, at: float | None = None) -> None:
        """Emit these events now, at virtual time ``at``."""
        events = self._stream.events(*emitted, at=at)
        self._unread += events
        self.emitted += events
        if emitted:
            self._arrived.set()
            self._wanted.clear()

    async def all_read(self) -> None:
        """Wait until the viewer has read all events and waits for more."""
        await self._wanted.wait()

    def react(self, command: str, *emitted: Emitted, ok: bool = True, answer: str = "done") -> None:
        """Let the next ``command`` that is given cause ``emitted`` and be answered with ``answer``.

        A command without a reaction is answered "done" and causes nothing.
        """
        self._script[command].append((Answer(ok, answer), emitted))

    def end(self, ending: Ending | None = None) -> None:
        """End the lab as if it had been stopped, or for the given cause."""
        self._ending = ending or Ending()
        self._ended = True
        self._arrived.set()

    async def command(self, text: str) -> Answer:
        if (hold := parse_hold(text)) is not None:
            return self._hold(hold)
        answer = Answer(True, "")
        for line in text.splitlines():
            if not line or parse_cue(line):
                continue
            answer = self._execute(line)
            if not answer.ok and "\n" in text:
                return replace(answer, text=f"`{line}` failed: {answer.text}")
        return answer

    def _hold(self, hold: Hold) -> Answer:
        """Watch no goal. At one that is reached, freeze time if the events say that it runs."""
        self.holds.append(hold)
        clocks = [event.what for event in self.emitted if isinstance(event.what, ClockChanged)]
        if isinstance(hold, GoalReached) and clocks and clocks[-1].rate:
            return self._execute("freeze")
        return Answer(not isinstance(hold, RestAtGoal), "", self.sequence)

    def _execute(self, text: str) -> Answer:
        self.commands.append(text)
        if self._ended:
            return Answer(False, "the lab ended")
        script = self._script[text]
        answer, emitted = script.popleft() if script else (Answer(True, "done"), ())
        command = parse(text) if text.startswith("teach ") else None
        if isinstance(command, Teach):  # its event says all
            self.feed(StepTaught(command.lesson, command.step, command.notes, command.is_waiting))
        else:
            self.feed(*emitted, CommandGiven(text, answer.ok, answer.text))
        return Answer(answer.ok, answer.text, self._stream.sequence)

    async def next_events(self) -> list[Event]:
        while not self._unread and not self._ended:
            self._wanted.set()
            self._arrived.clear()
            await self._arrived.wait()
        events, self._unread = self._unread, []
        return events

    async def ending(self) -> Ending:
        return self._ending

    async def recall(self, event: int) -> Past:
        return Past(0, tuple(self.emitted), tuple(filter(None, map(mark_of, self.emitted))))

    def now(self) -> float:
        return host_time()

    async def close(self) -> None:
        self.closed = True
        self.end()
