"""The process of a Maelstrom program, driven in the scheduler's turns."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from raft.core.messages import ServerId
from raft.deterministic.lockstep import ServerLoop, WireItem
from raft.system.children.streams import PipePair
from raft.wire.frames import Turn
from raftviz.lab.backends.base import Warn
from raftviz.lab.backends.launcher import LaunchedProcess, Launcher
from raftviz.lab.backends.prints import MAX_PRINTED_PER_SECOND, ErrorLines
from raftviz.lab.backends.process import MisbehavedError, ServerProcess
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lab.maelstrom.adapter import Adapter
from raftviz.lab.maelstrom.conversation import Conversation
from raftviz.lab.maelstrom.lines import quote
from raftviz.model.events import Payload, Printed, Topic

ENVIRONMENT = {"PYTHONHASHSEED": "0"}
"""What a program gets in addition to the user's environment. Without it, each process of a Python
program would iterate over a set of strings in another order."""
MAX_UNREAD_BYTES = 16 * 1024 * 1024
"""The most input that may wait for a program that does not read it."""
SILENT_SECONDS = 10.0
"""The seconds without output, in spite of input, after which the lab warns that a program in real
time seems to hang. It cannot know: such a program never says when it has finished its work."""
STOP_SECONDS = 2.0
"""The real seconds that a program has to exit after SIGTERM, before the lab kills it."""
QUIET_ITERATIONS = 4
"""The iterations of the event loop without data on standard error, after which a turn ends.

A program prints before it answers ``idle``, but on another pipe. Its lines must be events of that
same turn, or two runs of a seed would differ. Data passes from a pipe to its reader in three."""
PROMPT_SECONDS = 0.005
"""The real seconds for which the lab blocks to read an answer, before its event loop takes over."""


class MaelstromProcess(ServerProcess):
    """A program's process and its adapter, which together act as one server in lockstep.

    A program that accepts lockstep keeps the server busy from its input to its last ``idle``. Any
    other program writes whenever it likes. Either way, the adapter gets the output in ``settle``,
    which the scheduler calls in the order of the servers, not in the order of arrival.
    """

    def __init__(
        self,
        server: ServerId,
        port: int,
        scheduler: Scheduler,
        warn: Warn,
        home: Path,
        emit: Callable[[Payload, ServerId], None],
        adapter: Adapter,
        init: Mapping[str, Any],
    ) -> None:
        """``emit`` takes the events that pass no adapter. ``init`` is the body of that message."""
        super().__init__(server, port, scheduler, warn, home)
        self._emit = emit
        self._adapter = adapter
        self._loop = ServerLoop(init["seed"], process_id=0)
        self._conversation = Conversation(
            adapter.node, init, adapter.program_clock, adapter.dialect
        )
        self._errors = ErrorLines()
        self._is_in_real_time = "lockstep" not in init
        self._quiet_iterations = 0
        self._is_ready = False
        """Whether the program has finished its first turn, so that its adapter runs."""
        self._warned: set[str] = set()

    @property
    def accepts_lockstep(self) -> bool:
        """Whether the program has asked for ticks."""
        return self._conversation.in_lockstep

    @property
    def _ended_early(self) -> str:
        if self._conversation.is_initialized:
            return "it ended while it was starting"
        return "it ended before it answered init"

    @property
    def _protocol_hint(self) -> str:
        return ""

    async def spawn(
        self, arguments: Sequence[str], launcher: Launcher, program: Sequence[str] = ()
    ) -> None:
        try:
            await super().spawn(arguments, launcher, program)
        except OSError:
            self._loop.close()  # no exit will follow that closes it
            raise

    async def _launch(
        self, launcher: Launcher, arguments: Sequence[str], program: Sequence[str]
    ) -> LaunchedProcess:
        return await launcher.spawn(arguments, program, {**os.environ, **ENVIRONMENT}, pipes=True)

    # --- Called by the scheduler -------------------------------------------------------------

    @property
    def is_busy(self) -> bool:
        if self._is_in_real_time and not (self._is_ready or self._ending or self._lost):
            return False  # the other programs do not wait for this one to start
        return super().is_busy

    @property
    def due(self) -> float:
        can_work = self._is_ready and not (self.paused or self._in_turn or self._lost)
        has_work = self._adapter.has_work or self._conversation.has_due_tick
        return 0.0 if can_work and has_work else super().due

    @property
    def has_output(self) -> bool:
        has_lines = self._is_ready and self._conversation.lines
        return bool(has_lines or self._errors.lines) or super().has_output

    def turn(self, now: float) -> None:
        """Start a turn. If it is only a poll, and nothing comes of it, the adapter does not run."""
        if not self._begin_poll(now):
            super().turn(now)
            return
        self._conversation.send((), now)
        if self._exchange() and (idle := self._conversation.take_lone_idle()):
            self._adapter.program_clock.end_poll(idle.body.get("next"))
        self._next = self._loop.next_timer() or math.inf

    def _begin_poll(self, now: float) -> bool:
        """Make a polling program's tick due, if it is time. Return whether that is all the work."""
        adapter = self._adapter
        if self._multiplexer.outbox or adapter.has_work or adapter.has_output:
            return False
        if not adapter.program_clock.begin_poll(now):
            return False
        self._loop.advance_to(now)
        return self._loop.is_idle

    def _send(self, items: Sequence[WireItem]) -> None:
        *arrived, turn = items
        assert isinstance(turn, Turn)
        if self._is_ready:
            self._loop.advance_to(turn.now)
            for item in arrived:
                self._loop.multiplexer.receive(item)
            self._run_adapter()
            self._conversation.send(self._adapter.take_inputs(), turn.now)
            self._check_for_silence(turn.now)
        self._exchange()

    def _exchange(self) -> bool:
        """Write the program's input. Return whether its turn has already ended."""
        self._write_input()
        if not self._conversation.awaits_answer:
            return True
        if self._read_prompt_answer():
            self._note_running()
            return True
        self._begin_turn()
        self._end_turn_if_answered()
        return False

    def settle(self) -> None:
        """Emit what the program printed, and deliver the results of its output or its exit."""
        soon, now = self._scheduler.inner_loop.call_soon, self._scheduler.inner_loop.time()
        if self._exit is not None:
            self._errors.feed(b"\n", now)  # the last line may be unfinished
        for text in self._errors.take():
            soon(self._emit, Printed(text), self.server)
        if self._errors.dropped is not None:
            limit = f"{MAX_PRINTED_PER_SECOND:,} lines a second"
            self._warn_once(f"printed over {limit}, and the rest is dropped", self._errors.dropped)
        if self._is_ready and self._conversation.lines:
            self._loop.advance_to(now)
            self._run_adapter()
        for event in self._adapter.take_declarations():
            soon(self._emit, event, self.server)
        super().settle()
        for event in self._adapter.take_events():  # after a ServerState, which would reset a guess
            soon(self._emit, event, self.server)
        for warning in self._adapter.take_lab_warnings():
            soon(self._warn, warning.text, warning.about)
        if self._exited.done():
            self._adapter.close()
            self._loop.shutdown()

    def _run_adapter(self) -> None:
        """Run the adapter's loop until it is idle, and collect its output for the lab."""
        loop = self._loop
        loop.run_ready()
        if self._conversation.lines or self._adapter.has_output:
            loop.call_soon(self._handle_lines)
            loop.run_ready()
        while (due := loop.next_timer()) is not None and due <= loop.time():
            loop.advance_to(due)
            loop.run_ready()
        self._outbox += (*loop.multiplexer.outbox, loop.idle_frame())
        loop.multiplexer.outbox.clear()

    def _handle_lines(self) -> None:
        try:
            self._adapter.handle(self._conversation.take_lines())
        except MisbehavedError as error:
            self._kill_for(str(error))
        if (line := self._adapter.unmatched_reply) is not None:
            self._warn_once("sent a client a message without in_reply_to", line)

    # --- The program's streams ---------------------------------------------------------------

    def _write_input(self) -> None:
        assert self._transport is not None
        if data := self._conversation.take_input():
            self._transport.write(data)
            if self._transport.get_write_buffer_size() > MAX_UNREAD_BYTES:
                self._kill_for(f"it has not read {MAX_UNREAD_BYTES:,} bytes of its input")

    def _read_prompt_answer(self) -> bool:
        """Return whether the program has finished its turn at once, and has printed nothing.

        Most turns of a program that polls are like that. They then bypass the event loop.
        """
        pipes = self._transport
        reader = pipes.direct_reader if isinstance(pipes, PipePair) else None
        if reader is None or self._ending or not self._is_ready:
            return False
        while not self._scheduler.is_slice_over:  # even an endless instant must not block viewers
            data = reader.read(PROMPT_SECONDS)
            if not data or not self._receive(data):
                break
            if not self._conversation.awaits_answer:
                return reader.is_drained()
        return False

    def _receive(self, data: bytes) -> bool:
        """Pass output to the conversation. Return False if the lab kills the process for it."""
        try:
            self._conversation.receive(data, self._scheduler.inner_loop.time())
        except MisbehavedError as error:
            self._kill_for(str(error))
            return False
        return True

    def data_received(self, data: bytes) -> None:
        """Take the program's standard output. Its last awaited answer ends the turn."""
        if self._ending:
            return
        self._scheduler.catch_up()
        was_awaited = self._conversation.awaits_answer
        if not self._receive(data):
            return
        if self._in_turn:
            self._write_input()  # the first tick follows ``init_ok``
        if not was_awaited:
            self._scheduler.wake()
        else:
            self._end_turn_if_answered()

    def _end_turn_if_answered(self) -> None:
        """After the program's last answer, end the turn once its standard error has been read."""
        if not self._conversation.awaits_answer:
            self._quiet_iterations = 0
            self._end_turn_when_quiet()

    def _on_stderr(self, data: bytes) -> None:
        self._scheduler.catch_up()
        self._errors.feed(data, self._scheduler.inner_loop.time())
        if self.accepts_lockstep:
            self._quiet_iterations = 0
        self._scheduler.wake()

    def _end_turn_when_quiet(self) -> None:
        if self._ending or self._lost:
            return
        if self._quiet_iterations < QUIET_ITERATIONS:
            self._quiet_iterations += 1
            self._scheduler.outer_loop.call_soon(self._end_turn_when_quiet)
            return
        if not self._is_ready:
            self._loop.create_task(self._adapter.start(self.address, self.pid))
            self._is_ready, self._next = True, 0.0
        self._end_turn()

    # --- Failures ----------------------------------------------------------------------------

    def _warn_once(self, problem: str, line: str | bytes) -> None:
        """Warn about a problem of this process, the first time that it occurs."""
        if problem not in self._warned:
            self._warned.add(problem)
            text = f"S{self.server} {problem}: {quote(line)}"
            about = Topic(kind=problem, servers=(self.server,))
            self._scheduler.inner_loop.call_soon(self._warn, text, about)

    def _check_for_silence(self, now: float) -> None:
        unanswered = self._conversation.unanswered
        if unanswered and now - unanswered.time > SILENT_SECONDS:
            silence = f"has written nothing for {SILENT_SECONDS:g} s, since it received"
            self._warn_once(silence, unanswered.text)

    def _kill_for(self, violation: str, *, hung: bool = False) -> None:
        self._conversation.take_lines()  # a flood must not reach the network
        super()._kill_for(violation, hung=hung)

    def _on_turn_timeout(self) -> None:
        problem = self._conversation.describe_timeout(self._turn_timeout)
        self._kill_for(problem, hung=self._conversation.timeout_is_hang)

    def _ask_to_stop(self) -> None:
        """Send SIGTERM, and wait for the exit: the protocol has no message for a shutdown."""
        self._ending = True
        self._signal("SIGTERM")
        self._scheduler.outer_loop.call_later(STOP_SECONDS, self._kill_if_alive)

    def _kill_if_alive(self) -> None:
        if self._exit is None:
            self.kill()
