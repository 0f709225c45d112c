"""Serves a lab's viewers over its socket, with a bounded send queue for each.

Only the user can enter the socket's directory. A viewer that stops reading is disconnected, so the
cluster never waits for a screen.
"""

from __future__ import annotations

import asyncio
import time
from collections import deque
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any, Protocol

from raft.printable import printable
from raft.system import sockets
from raft.wire.encoding import DecodeError, FrameSplitter
from raftviz.api.frames import (
    Attach,
    CommandAnswer,
    CommandRequest,
    Forking,
    MachineClock,
    OtherViewers,
    Recall,
    Recalled,
    ViewerFrame,
    decode_frame,
    encode_event,
    encode_frame,
)
from raftviz.api.holds import GoalAbandoned, RestAtGoal, parse_hold
from raftviz.lab.laboratory import LabHandle
from raftviz.model.events import Event, Warned

MAX_UNSENT = 32 * 1024 * 1024
"""The most bytes that may be queued for a client of the lab before that client is disconnected."""
LATE_SECONDS = 2.0
"""The real seconds by which a client of the lab may lag behind the event stream. Beyond that, the
lab warns and limits the cluster to real-time speed."""
WATCHING = "you only watch this lab; to give commands, attach to it"
MAX_COMMANDS = 64
"""The most unanswered commands that one client of the lab may have."""


class Tasks(Protocol):
    """Runs tasks on the lab's event loop: a ``TaskGroup`` or a ``SimulatedTaskGroup``."""

    def create_task(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]: ...


class Viewers:
    """The socket server for a lab's clients (its viewers), such as the explorer.

    It calls ``abandoned`` when the last viewer that attached as the lab's owner disconnects.
    """

    lab: LabHandle
    tasks: Tasks
    clock: Callable[[], MachineClock]
    """A function that returns the lab's current mapping from real time to simulated time."""

    def __init__(self, abandoned: Callable[[], object]) -> None:
        self._abandoned = abandoned
        self._attached: set[_Viewer] = set()
        self._listener: asyncio.Server | None = None
        self.judge: _Viewer | None = None
        """The viewer for whose lesson the lab has last been asked to rest at a goal."""

    def switch_to(self, handle: LabHandle, tasks: Tasks, clock: Callable[[], MachineClock]) -> None:
        """Show this lab to all viewers from now on, starting with its current state."""
        self.lab, self.tasks, self.clock = handle, tasks, clock
        self.publish_clock()
        for event in handle.stream.view.as_events():
            self.publish(event)
        handle.stream.listener = self.publish

    async def open(self, path: Path, *, over_tcp: bool = False) -> None:
        """Listen for viewers. Raises OSError."""
        self._listener = await sockets.listen(path, lambda: _Viewer(self), over_tcp=over_tcp)

    def publish(self, event: Event) -> None:
        """Send an event to every viewer. It is encoded once, and only if there is a viewer."""
        if self._attached:
            raw = encode_event(event)
            for viewer in self._attached:
                viewer.queue(raw)

    def skip_set_up(self) -> None:
        """Send the state that an owner's script has set up, so that no other viewer animates it."""
        for viewer in self._attached:
            if not viewer.owner:
                viewer.queue_state()

    def publish_clock(self) -> None:
        self._broadcast(self.clock())

    def publish_fork_progress(self, fraction: float) -> None:
        self._broadcast(Forking(fraction))

    def _broadcast(self, frame: ViewerFrame) -> None:
        for viewer in self._attached:
            viewer.queue(encode_frame(frame))

    async def warn(self, text: str) -> None:
        """Emit a warning. Run this in ``tasks``, because events belong on the lab's loop."""
        self.lab.stream.emit(Warned(text))

    async def slow_down(self) -> None:
        """Slow the lab down for a lagging viewer. Run this in ``tasks``."""
        self.lab.slow_down()

    def close(self) -> None:
        """Stop listening and disconnect every viewer."""
        if self._listener is not None:
            self._listener.close()
        self.judge = None
        for viewer in list(self._attached):
            viewer.owner = False  # its disconnection must not trigger ``abandoned``
            viewer.close()

    def add(self, viewer: _Viewer) -> None:
        self._attached.add(viewer)
        self._tell_owners_about(viewer)

    def _tell_owners_about(self, viewer: _Viewer) -> None:
        """Tell the other owners that a viewer has come or gone."""
        for other in self._attached - {viewer}:
            if other.owner:
                other.queue(encode_frame(OtherViewers(len(self._attached) - 1)))

    def remove(self, viewer: _Viewer) -> None:
        """Remove a viewer, and call ``abandoned`` if no remaining viewer owns the lab."""
        self._attached.discard(viewer)
        self._tell_owners_about(viewer)
        if viewer.owner and not any(other.owner for other in self._attached):
            self._abandoned()
        elif viewer is self.judge:
            self.tasks.create_task(self._abandon_goal())

    async def _abandon_goal(self) -> None:
        await self.lab.execute(str(GoalAbandoned()))


class Lag:
    """Measures how far a connection's reader lags behind its writer."""

    def __init__(self) -> None:
        self._written = 0
        self._waiting: deque[tuple[int, float]] = deque()
        """For each write that is not completely sent yet: the byte offset in the stream at which it
        ends, and the time at which it was made."""

    def record_write(self, size: int, unsent: int, now: float) -> float:
        """Record a write of ``size`` bytes, after which ``unsent`` bytes are buffered.

        Return the age in seconds of the oldest buffered byte, or 0 if there is none.
        """
        self._written += size
        self._waiting.append((self._written, now))
        while self._waiting and self._waiting[0][0] <= self._written - unsent:
            self._waiting.popleft()
        return now - self._waiting[0][1] if self._waiting else 0.0


class _Viewer(asyncio.Protocol):
    """One viewer's connection. Frames queued in one loop iteration are sent in one write."""

    def __init__(self, viewers: Viewers) -> None:
        self.owner = False
        self._viewers = viewers
        self._splitter = FrameSplitter()
        self._transport: asyncio.Transport | None = None
        self._is_attached = self._watches = False
        self._outbox: list[bytes] = []
        self._lag = Lag()
        self._is_late = False
        self._commands: set[asyncio.Task[None]] = set()

    # --- Receiving ---------------------------------------------------------------------------

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport

    def data_received(self, data: bytes) -> None:
        try:
            for raw in self._splitter.feed(data):
                self._on_frame(decode_frame(raw))
        except DecodeError as error:
            text = f"a viewer sent a bad frame and was disconnected: {printable(str(error), 200)}"
            self._viewers.tasks.create_task(self._viewers.warn(text))
            self.close()

    def connection_lost(self, exc: Exception | None) -> None:
        self._transport = None
        self._viewers.remove(self)

    def _on_frame(self, frame: ViewerFrame) -> None:
        match frame:
            case Attach() if not self._is_attached:
                self._attach(frame)
            case CommandRequest() if self._is_attached:
                self._on_command(frame)
            case Recall(number, event) if self._is_attached:
                recorder = self._viewers.lab.stream.recorder
                nothing = Recalled(number, 0, b"")
                self.queue(encode_frame(recorder.recall(event, number) if recorder else nothing))
            case _:
                raise DecodeError(f"unexpected {type(frame).__name__}")

    def _attach(self, attach: Attach) -> None:
        self._is_attached = True
        self.owner, self._watches = attach.owner, attach.watching
        self.queue(encode_frame(self._viewers.clock()))
        self.queue_state()
        self._viewers.add(self)

    def _on_command(self, request: CommandRequest) -> None:
        if self._watches:
            self.queue(encode_frame(CommandAnswer(request.id, False, WATCHING)))
            return
        if len(self._commands) >= MAX_COMMANDS:
            text = f"{MAX_COMMANDS} commands are in flight; wait for one of them to finish"
            self.queue(encode_frame(CommandAnswer(request.id, False, text)))
            return
        if isinstance(parse_hold(request.text), RestAtGoal):
            self._viewers.judge = self
        task = self._viewers.tasks.create_task(self._answer(request, self._viewers.lab))
        self._commands.add(task)
        task.add_done_callback(self._commands.discard)

    async def _answer(self, request: CommandRequest, lab: LabHandle) -> None:
        """Execute a command in the lab on whose loop this runs. A fork may have replaced it."""
        cluster = lab.stream.view.settings
        answer = await lab.execute(request.text)
        has_new_cluster = self._viewers.lab.stream.view.settings is not cluster
        if self.owner and has_new_cluster and "\n" in request.text:
            self._viewers.skip_set_up()
        self.queue(encode_frame(CommandAnswer(request.id, answer.ok, answer.text)))

    # --- Sending -----------------------------------------------------------------------------

    def queue(self, raw: bytes) -> None:
        """Send a frame at the end of this iteration of the event loop."""
        if not self._outbox:
            asyncio.get_running_loop().call_soon(self._flush)
        self._outbox.append(raw)

    def queue_state(self) -> None:
        """Send the events that describe the cluster's present state."""
        for event in self._viewers.lab.stream.view.as_events(with_prints=True):
            self.queue(encode_frame(event))

    def _flush(self) -> None:
        raw, self._outbox = b"".join(self._outbox), []
        if self._transport is None or self._transport.is_closing():
            return
        self._transport.write(raw)
        unsent = self._transport.get_write_buffer_size()
        if unsent > MAX_UNSENT:
            self._transport.abort()
        lag = self._lag.record_write(len(raw), unsent, time.monotonic())
        if lag > LATE_SECONDS and not self._is_late:
            self._is_late = True
            self._viewers.tasks.create_task(self._viewers.slow_down())
        elif not unsent:
            self._is_late = False

    def close(self) -> None:
        """Send the queued frames, then disconnect."""
        self._is_late = True  # suppresses the warning about lag
        self._flush()
        if self._transport is not None:
            self._transport.close()
