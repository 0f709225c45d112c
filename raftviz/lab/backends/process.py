"""A server that runs in lockstep as an operating-system process."""

from __future__ import annotations

import asyncio
import math
import os
import re
from collections.abc import Callable, Sequence
from pathlib import Path

from raft.core.messages import ServerId
from raft.deterministic.lockstep import STOP, ItemDecoder, WireItem, encode_all
from raft.printable import printable
from raft.system.children import SignalName
from raft.wire.encoding import DecodeError
from raft.wire.frames import Closed, Opened, Resting, Turn
from raftviz.api.subprocess import StderrTail
from raftviz.lab.backends.base import KILLED, ProcessExit, Warn
from raftviz.lab.backends.launcher import LaunchedProcess, Launcher
from raftviz.lab.backends.lockstep import LockstepServer
from raftviz.lab.backends.stops import StopMonitor
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.model.events import HARNESS_STATUSES

START_SECONDS = 60.0
"""Real seconds that a server may take to start."""
PROGRAM_SECONDS = 10.0
"""The real seconds that a server program given with ``--program`` may take to start. The limit is
short because such a program might not implement the lockstep protocol, and never answer."""
HANG_SECONDS = 10.0
"""The real seconds that the lab waits for a server to finish one turn of work. After that,
simulated time advances without the server."""
LATE_SECONDS = 0.5
"""If the lab notices a timeout this many real seconds late, the lab itself was suspended, as by
Ctrl-Z. The server's answer may then be unread, so the timeout starts again."""
MAX_TURNS = 2000
"""The most turns of work that a server given with ``--program`` may take in a row without letting
simulated time advance. The lab kills a server that takes more."""
MAX_QUOTED = 40
"""The most bytes of malformed output that an error message quotes."""
_CANNOT_RUN = (126, 127)
"""The exit statuses that mean that a command was not executable, or was not found."""
CLOSE_SECONDS = 1.0
"""The real seconds that the lab waits after a server process has exited before it aborts the
connection to that process."""


class MisbehavedError(Exception):
    """The error raised when a server violates the lockstep protocol in ``schemas/README.md``."""


class ServerProcess(LockstepServer, asyncio.Protocol):
    """A server process, and the lab's end of its lockstep connection."""

    def __init__(
        self,
        server: ServerId,
        port: int,
        scheduler: Scheduler,
        warn: Warn,
        home: Path,
    ) -> None:
        super().__init__(server, port, scheduler)
        self._home = home
        """The path of the run's directory. It differs between runs, so it is removed from the
        messages that describe a server's exit."""
        self._warn = warn
        self._decoder = ItemDecoder()
        self._violation: ProcessExit | None = None
        """The exit to report if the lab has killed the process for a protocol violation."""
        self._now = 0.0
        """The simulated time, in seconds, at which the server was last given a turn to run."""
        self._round = self._turns = 0
        """``_turns`` counts the server's turns since the scheduler last finished all due work, to
        detect a livelock. ``_round`` is the value of ``Scheduler.rounds`` for that count."""
        self._signals = 0
        """The number of signals requested for this process but not yet delivered. The server
        does not get another turn to run until this is 0."""
        self._in_turn = self._hangs = self._lost = self._ending = False
        self._transport: asyncio.WriteTransport | None = None
        self._process: LaunchedProcess | None = None
        self._is_foreign = False
        """Whether the process runs a program given with ``--program`` instead of ``raft serve``."""
        self._spawning = asyncio.Lock()
        self._reaping: asyncio.Task[None] | None = None
        self._alarm: asyncio.TimerHandle | None = None
        self._turn_deadline = 0.0
        """The time on the outer loop's clock at which the latest turn times out."""
        self._stop_monitor: StopMonitor | None = None
        self._on_outside_change: Callable[[], None] = lambda: None
        self._is_stopped_outside = False
        """Whether the server is ``paused`` because another program has stopped its process."""

    async def spawn(
        self, arguments: Sequence[str], launcher: Launcher, program: Sequence[str] = ()
    ) -> None:
        """Start the process and connect to it. Raises OSError."""
        self._is_foreign = bool(program)
        async with self._spawning:
            process = await self._launch(launcher, arguments, program)
            self.pid = process.pid
            self._process = process
            self._transport = await process.connect(self)
            self.host_port = _peer_port(self._transport)
            stderr_tail = StderrTail(process, self._on_stderr)
            self._reaping = asyncio.create_task(self._reap(process, stderr_tail))
        if self._ending:
            self.kill()  # the start was cancelled meanwhile

    async def reaped(self) -> None:
        """Wait on the outer loop until ``spawn`` has ended and its process, if any, has exited."""
        async with self._spawning:
            if self._reaping is not None:
                await self._reaping

    async def _launch(
        self, launcher: Launcher, arguments: Sequence[str], program: Sequence[str]
    ) -> LaunchedProcess:
        return await launcher.spawn(arguments, program)

    @property
    def _ended_early(self) -> str:
        return "it ended in its first turn"

    @property
    def _protocol_hint(self) -> str:
        """The question to add if a program fails at its start: it may speak the other protocol."""
        is_starting = self._is_foreign and not self.up.done()
        return "; is --maelstrom missing?" if is_starting else ""

    def _on_stderr(self, data: bytes) -> None:
        """Do nothing: only the last line is shown, as the reason for an exit."""

    def _usual_exit(self, status: int, text: str) -> ProcessExit:
        """Return the exit of a process that had started, and that has not misbehaved."""
        return ProcessExit(status, text)

    async def _reap(self, process: LaunchedProcess, stderr_tail: StderrTail) -> None:
        text = _relative(await stderr_tail.ended(), self._home)
        status = await process.wait()
        if self._violation is not None:
            # The process may have exited before the signal arrived; that race must not show.
            self._exit = self._violation
        elif self._is_foreign and not self.up.done():
            hint = "" if status in _CANNOT_RUN else self._protocol_hint
            self._exit = ProcessExit(status, f"{self._ended_early}: {text}{hint}")
        elif status in HARNESS_STATUSES:
            finding = await stderr_tail.reason() or f"exited unexpectedly: {text}"
            self._exit = ProcessExit(status, finding)
        else:
            self._exit = self._usual_exit(status, text)
        if self._alarm is not None:
            self._alarm.cancel()
        if self._stop_monitor is not None:
            self._stop_monitor.close()
        self._scheduler.wake()
        if self._transport is not None:  # the process's children may keep the other end open
            asyncio.get_running_loop().call_later(CLOSE_SECONDS, self._transport.abort)

    def data_received(self, data: bytes) -> None:
        """Decode the server's output. A ``Resting`` frame ends its turn."""
        try:
            for item in self._decoder.feed(data):
                self._on_item(item)
        except DecodeError as error:
            quoted = printable(data[:MAX_QUOTED].decode(errors="replace"))
            self._kill_for(
                f"it sent {quoted!r}, which is not a frame: {error}{self._protocol_hint}"
            )
        except MisbehavedError as error:
            self._kill_for(str(error))

    def _on_item(self, item: WireItem) -> None:
        """Validate and store one item of output. Raises MisbehavedError."""
        if not self._in_turn:
            raise MisbehavedError(f"it sent {_name(item)} outside its turn")
        if not isinstance(item, tuple | Resting | Opened | Closed):
            raise MisbehavedError(f"it sent {_name(item)}, which a server in lockstep may not")
        if isinstance(item, Resting) and item.next and item.next <= self._now:
            moments = f"at {item.next:g} s, and it is {self._now:g} s already"
            raise MisbehavedError(f"it wants its next turn {moments}")
        if self._is_foreign and self._turns > MAX_TURNS:
            raise MisbehavedError(f"it lets no time pass: {MAX_TURNS} turns at {self._now:g} s")
        self._outbox.append(item)
        if isinstance(item, Resting):
            self._end_turn()

    def _kill_for(self, violation: str, *, hung: bool = False) -> None:
        """Kill the process, and report ``violation`` as the reason for its exit."""
        if self._violation is None:
            self._violation = ProcessExit(KILLED.status, violation, misbehaved=True, hung=hung)
            self._ending = True
            self._signal("SIGKILL")
            if self._exit is not None and not self._lost:  # the exit has overtaken the output
                self._exit = self._violation

    def connection_lost(self, exc: Exception | None) -> None:
        """Expect the process to exit, and kill it if it does not."""
        self._lost = True
        if self._transport is not None:
            self._transport.abort()  # the other direction may be a separate pipe
        self._end_turn()
        if self._exit is None:
            late = "it closed its connection to the lab, but kept running"
            self._set_alarm(self._scheduler.outer_loop.time() + HANG_SECONDS, self._kill_for, late)

    def _set_alarm(self, when: float, callback: Callable[..., None], *args: object) -> None:
        if self._alarm is not None:
            self._alarm.cancel()
        self._alarm = self._scheduler.outer_loop.call_at(when, callback, *args)

    def _note_running(self) -> None:
        """Discard any suspicion that another program has stopped the process."""
        if self._stop_monitor is not None:
            self._stop_monitor.reset()

    def _end_turn(self) -> None:
        self._in_turn = self._hangs = False
        self._note_running()
        if self._is_stopped_outside:  # it must have resumed before its output takes effect
            self._follow_process(is_stopped=False)
        self._scheduler.wake()

    def _on_turn_timeout(self) -> None:
        if not self.up.done():
            # The lab is blocked until the server has started, so it cannot continue without it.
            self._kill_for(f"no response in {self._turn_timeout:g} s{self._protocol_hint}")
            return
        self._hangs = True
        # This runs on the outer loop, but the warning needs the inner loop's time.
        self._scheduler.inner_loop.call_soon(
            self._warn,
            f"S{self.server} has not finished its turn in {HANG_SECONDS:g} s; "
            "time advances without it",
        )
        self._scheduler.wake()

    @property
    def is_busy(self) -> bool:
        if self._ending or self._lost or self._exit is not None:
            return self._exit is None or not self._lost
        return self._signals > 0 or (self._in_turn and not self._hangs and not self.paused)

    @property
    def due(self) -> float:
        return math.inf if self._in_turn or self._signals or self._lost else super().due

    def _send(self, items: Sequence[WireItem]) -> None:
        assert self._transport is not None
        assert isinstance(items[-1], Turn)
        self._now = items[-1].now
        self._turns = 1 + (self._turns if self._round == self._scheduler.rounds else 0)
        self._round = self._scheduler.rounds
        self._transport.write(encode_all(items))
        self._begin_turn()

    def _begin_turn(self) -> None:
        self._in_turn = True
        self._turn_deadline = self._scheduler.outer_loop.time() + self._turn_timeout
        # An earlier alarm is left running: there are thousands of turns a second.
        if self._alarm is None or self._alarm.when() > self._turn_deadline:
            self._set_alarm(self._turn_deadline, self._check_turn)

    def _check_turn(self) -> None:
        """Time out the current turn, or wait for its deadline if the alarm was an earlier one's."""
        self._alarm = None
        if not self._in_turn or self.paused:
            return
        late = self._scheduler.outer_loop.time() - self._turn_deadline
        if late < 0:
            self._set_alarm(self._turn_deadline, self._check_turn)
        elif late > LATE_SECONDS:
            self._begin_turn()
        else:
            self._on_turn_timeout()

    @property
    def _turn_timeout(self) -> float:
        if self.up.done():
            return HANG_SECONDS
        return PROGRAM_SECONDS if self._is_foreign else START_SECONDS

    def kill(self) -> None:
        self.killed = self._ending = True
        self._signal("SIGKILL")

    def stop(self) -> None:
        """Ask the server to shut down, and schedule a turn now so that it does."""
        self.killed = True
        self._ask_to_stop()
        self._next = 0.0

    def _ask_to_stop(self) -> None:
        if self._process is None or self._process.takes_sigterm:
            self._signal("SIGTERM")
        else:
            self._multiplexer.outbox.insert(0, STOP)  # a signal would overtake the input too

    def pause(self) -> None:
        self.paused = True
        self._signal("SIGSTOP")

    def resume(self) -> None:
        self._signal("SIGCONT")
        self._end_pause()

    def _end_pause(self) -> None:
        super().resume()
        self._is_stopped_outside = False
        if self._in_turn and not self._hangs:
            self._begin_turn()  # the pause does not count towards the turn's timeout

    def watch_stops(self, on_change: Callable[[], None]) -> None:
        """Call ``on_change`` whenever another program, such as a debugger, changes ``paused``."""
        if self._exit is None:
            self._on_outside_change = on_change
            loop = self._scheduler.outer_loop
            self._stop_monitor = StopMonitor(self.pid, loop, self._follow_process)

    def _follow_process(self, is_stopped: bool) -> None:
        """Make ``paused`` agree with the process, unless the lab is changing its state."""
        if is_stopped == self.paused or self._signals or self._ending or self._lost:
            return
        self._scheduler.catch_up()
        if is_stopped:
            self.paused = self._is_stopped_outside = True
        else:
            self._end_pause()
        self._scheduler.inner_loop.call_soon(self._on_outside_change)
        self._scheduler.wake()

    def _signal(self, name: SignalName) -> None:
        if self._process is not None:
            self._signals += 1
            self._process.send_signal(name, self._signal_sent)

    def _signal_sent(self) -> None:
        self._signals -= 1
        if self._stop_monitor is not None:
            self._stop_monitor.reset()
        self._scheduler.wake()


def _peer_port(transport: asyncio.BaseTransport) -> int:
    """Return the TCP port at the other end of a transport, or 0 if it consists of pipes."""
    peer: tuple[str, int] | None = transport.get_extra_info("peername")
    return peer[1] if peer else 0


def _name(items: WireItem) -> str:
    """Return the name that the Cap'n Proto schema gives to this kind of frame."""
    name = "carried" if isinstance(items, tuple) else type(items).__name__
    return name[0].lower() + name[1:]


def _relative(text: str, home: Path) -> str:
    """Remove ``home`` from the paths in ``text``, and write them with slashes on every platform."""
    path = re.escape(str(home)) + r"(\S*)"
    return re.sub(path, lambda found: found[1].replace(os.sep, "/"), text)
