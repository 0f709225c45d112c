"""Server processes that the laboratory holds.

No process is left behind. When the laboratory goes, however it goes, a server reads the end of its
standard input and exits. A stopped process reads nothing. Each server is a process group of its own
in the laboratory's session: when the laboratory dies the group is orphaned, and the kernel sends a
stopped member of it SIGHUP and SIGCONT. On Linux the server has asked for SIGKILL besides.
"""

from __future__ import annotations

import asyncio
import math
import signal
import socket
from collections.abc import Callable, Sequence
from pathlib import Path

from raft.core.messages import ServerId
from raft.deterministic.lockstep import ItemDecoder, WireItem, encode_all
from raft.printable import printable
from raft.wire.encoding import DecodeError
from raft.wire.frames import Closed, Opened, Resting, Turn
from raftviz.api.subprocess import StderrTail
from raftviz.lab.backends.lockstep import LockstepServer
from raftviz.lab.backends.zygote import ForkedProcess, Zygote
from raftviz.lab.clock.scheduler import Scheduler

START_SECONDS = 60.0
"""Real seconds that a server may take to start."""
PROGRAM_SECONDS = 10.0
"""Those of somebody's own program: it may know nothing of laboratories."""
HANG_SECONDS = 10.0
"""Real seconds that a turn may take; then time goes on without the server."""
MAX_TURNS = 2000
"""Turns of somebody's own program, one leading to the next, during which no time can pass."""
MAX_QUOTED = 40
"""Bytes that are repeated of what is no frame."""
LAST_WORDS_SECONDS = 1.0
"""Real seconds between the end of a process and that of its connection, at most."""


class MisbehavedError(Exception):
    """A held server did what ``schemas/README.md`` does not allow; the message says what."""


class ServerProcess(LockstepServer, asyncio.Protocol):
    """A server with a process of its own."""

    def __init__(
        self,
        server: ServerId,
        port: int,
        scheduler: Scheduler,
        warn: Callable[[str], None],
        home: Path,
    ) -> None:
        super().__init__(server, port, scheduler)
        self._home = home
        """The run's directory, which is called otherwise in every run."""
        self._warn = warn
        self._hearing = ItemDecoder()
        self._misdeed: str | None = None
        """Why it had to be ended."""
        self._now = 0.0
        """When its last turn was."""
        self._round = self._turns = 0
        """The pacer's round of its last turn, and how many turns it has had in that."""
        self._signals = 0
        """That are on their way to it: it must have them before its next turn."""
        self._works = self._hangs = self._lost = self._ending = False
        self._transport: asyncio.Transport | None = None
        self._process: ForkedProcess | None = None
        self._is_foreign = False
        """It runs somebody's own program."""
        self._reaping: asyncio.Task[None] | None = None
        self._alarm: asyncio.TimerHandle | None = None

    async def spawn(
        self, arguments: Sequence[str], forks: Zygote, program: Sequence[str] = ()
    ) -> None:
        """Start the process, with a TCP connection for its standard input. Raises OSError."""
        self._is_foreign = bool(program)
        ours, theirs = _connected()
        with theirs:
            self._process = await forks.spawn(arguments, theirs.fileno(), program)
        self.pid = self._process.pid
        await asyncio.get_running_loop().create_connection(lambda: self, sock=ours)
        self._reaping = asyncio.create_task(self._reap(StderrTail(self._process)))
        if self._ending:
            self.kill()  # it was given up meanwhile

    async def _reap(self, last_words: StderrTail) -> None:
        how = (await last_words.ended()).replace(str(self._home), "")
        if self._is_foreign and not self.up.done():
            how = f"it ended in its first turn: {how}"
        self._how = self._misdeed or how
        if self._alarm is not None:
            self._alarm.cancel()
        self._scheduler.wake()
        if self._transport is not None:  # processes that it started may hold the other end
            asyncio.get_running_loop().call_later(LAST_WORDS_SECONDS, self._transport.abort)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Begin."""
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport

    def data_received(self, data: bytes) -> None:
        """Take in what the server says; its turn ends when it says that it rests."""
        try:
            for what in self._hearing.feed(data):
                self._hear(what)
        except DecodeError as error:
            said = printable(data[:MAX_QUOTED].decode(errors="replace"))
            self._give_up(f"it said {said!r}, which is no frame: {error}")
        except MisbehavedError as error:
            self._give_up(str(error))

    def _hear(self, what: WireItem) -> None:
        """Take in what it says in its turn. Raises MisbehavedError."""
        if not self._works:
            raise MisbehavedError(f"it sent {_name(what)}, and had no turn")
        if not isinstance(what, tuple | Resting | Opened | Closed):
            raise MisbehavedError(f"it sent {_name(what)}, which a held server may not")
        if isinstance(what, Resting) and what.next and what.next <= self._now:
            moments = f"at {what.next:g} s, and it is {self._now:g} s already"
            raise MisbehavedError(f"it wants its next turn {moments}")
        if self._is_foreign and self._turns > MAX_TURNS:
            raise MisbehavedError(f"it lets no time pass: {MAX_TURNS} turns at {self._now:g} s")
        self._heard.append(what)
        if isinstance(what, Resting):
            self._rests()

    def _give_up(self, misdeed: str) -> None:
        """End it, and let that be why it ended."""
        if self._misdeed is None:
            self._misdeed = misdeed
            self._ending = True
            self._signal(signal.SIGKILL)

    def connection_lost(self, exc: Exception | None) -> None:
        """Take note that its end is near, and see to it that it comes."""
        self._lost = True
        self._rests()
        if self._how is None:
            late = "it let go of its connection to the laboratory, and went on"
            self._alarm = asyncio.get_running_loop().call_later(HANG_SECONDS, self._give_up, late)

    def _rests(self) -> None:
        if self._alarm is not None:
            self._alarm.cancel()
        self._works = self._hangs = False
        self._scheduler.wake()

    def _hang(self) -> None:
        if not self.up.done():
            # Whoever starts it waits, and nothing else is done meanwhile.
            self._give_up(f"no word from it in {self._patience:g} s")
            return
        self._hangs = True
        self._complain(
            f"S{self.server} has not worked off what reached it in {HANG_SECONDS:g} s; "
            "time goes on without it"
        )
        self._scheduler.wake()

    def _complain(self, text: str) -> None:
        """Warn people by an event with the machine's time: this code runs outside of it."""
        self._scheduler.inner_loop.call_soon(self._warn, text)

    @property
    def works(self) -> bool:
        """It has a turn, or is about to end: time stands until that is over."""
        if self._ending or self._lost or self._how is not None:
            return self._how is None or not self._lost
        return self._signals > 0 or (self._works and not self._hangs)

    @property
    def due(self) -> float:
        """When it wants its next turn."""
        return math.inf if self._works or self._signals or self._lost else super().due

    def _give(self, said: Sequence[WireItem]) -> None:
        assert self._transport is not None
        assert isinstance(said[-1], Turn)
        self._now = said[-1].now
        self._turns = 1 + (self._turns if self._round == self._scheduler.rounds else 0)
        self._round = self._scheduler.rounds
        self._transport.write(encode_all(said))
        self._begin_turn()

    def _begin_turn(self) -> None:
        """Wait until it rests, but not for ever."""
        self._works = True
        self._alarm = asyncio.get_running_loop().call_later(self._patience, self._hang)

    @property
    def _patience(self) -> float:
        if self.up.done():
            return HANG_SECONDS
        return PROGRAM_SECONDS if self._is_foreign else START_SECONDS

    def kill(self) -> None:
        """End it at once, stopped or not."""
        self.killed = self._ending = True
        self._signal(signal.SIGKILL)

    def stop(self) -> None:
        """Ask it to end; it hears of it in its next turn, which is now."""
        self.killed = True
        self._signal(signal.SIGTERM)
        self._next = 0.0

    def pause(self) -> None:
        """Stop it."""
        self.paused = True
        self._signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Let it go on."""
        self.paused = False
        self._signal(signal.SIGCONT)
        self._next = 0.0

    def _signal(self, number: signal.Signals) -> None:
        if self._process is not None:
            self._signals += 1
            self._process.send_signal(number, self._signal_sent)

    def _signal_sent(self) -> None:
        self._signals -= 1
        self._scheduler.wake()


def _name(said: WireItem) -> str:
    """Return how the schema calls a frame."""
    name = "carried" if isinstance(said, tuple) else type(said).__name__
    return name[0].lower() + name[1:]


def _connected() -> tuple[socket.socket, socket.socket]:
    """Return the two ends of a TCP connection on this machine."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        ours = socket.create_connection(listener.getsockname())
        while True:
            theirs, address = listener.accept()
            if address == ours.getsockname():
                break
            theirs.close()  # somebody else was faster
    for end in (ours, theirs):
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    ours.setblocking(False)
    return ours, theirs
