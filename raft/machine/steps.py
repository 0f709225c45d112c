"""Takes and restores large snapshots in short steps, so that a server's event loop keeps running.

``snapshot`` runs in a thread, but Python runs one thread at a time, and a call into C, such as
``json.dumps``, keeps the interpreter lock until it returns. So ``snapshot`` may yield pieces.
``restore`` runs in the event loop, and may yield to let the loop run. The functions here accept
both forms of each method.
"""

from __future__ import annotations

import functools
import io
import time
from collections.abc import Callable, Generator, Iterable, Iterator
from typing import Any, TypeVar

from raft.machine.base import MAX_STATE_BYTES, StateMachine

T = TypeVar("T")

PAUSE_EVERY = 0.001
"""The real seconds after which a snapshot's thread offers the interpreter lock to the event loop.

The loop gives up that lock for each system call. Python would return it only after 5 ms, so an
iteration that serves a dozen connections would take longer than a heartbeat.
"""

COPY_BYTES = 1024 * 1024
"""The bytes that one step copies."""

_STEPS: dict[object, Callable[[Any, bytes], Iterator[None]]] = {}
"""The generator behind each method that ``in_steps`` has made."""


def paced(pieces: Iterable[T]) -> Iterator[T]:
    """Yield the pieces, and let other threads run between them."""
    pause_at = time.monotonic() + PAUSE_EVERY
    for piece in pieces:
        yield piece
        if time.monotonic() >= pause_at:
            time.sleep(0)
            pause_at = time.monotonic() + PAUSE_EVERY


def snapshot_of(machine: StateMachine) -> bytes:
    """Return a machine's whole snapshot. Raises TypeError, ValueError and what it raises."""
    state = machine.snapshot()
    if isinstance(state, Iterator):
        return _joined(state)
    if not isinstance(state, bytes):
        raise TypeError(f"snapshot must return bytes, not {type(state).__name__}")
    return state


def _joined(pieces: Iterator[bytes]) -> bytes:
    """Join the pieces in blocks: a growing buffer is copied with the interpreter lock held."""
    blocks = []
    block = bytearray()
    size = 0
    for piece in paced(pieces):
        if not isinstance(piece, bytes):
            raise TypeError(f"snapshot must yield bytes, not {type(piece).__name__}")
        size += len(piece)
        require_room(size)
        block += piece
        if len(block) >= COPY_BYTES:
            blocks.append(bytes(block))
            block.clear()
    blocks.append(bytes(block))
    return b"".join(blocks)  # releases the lock


def require_room(size: int) -> None:
    """Raise ValueError if an application's state of ``size`` bytes fits into no snapshot."""
    if size > MAX_STATE_BYTES:
        raise ValueError(f"it has {size} bytes; at most {MAX_STATE_BYTES} fit")


def in_steps(steps: Callable[[T, bytes], Iterator[None]]) -> Callable[[T, bytes], None]:
    """Decorate a ``restore`` that yields, so that a plain call runs it to its end.

    ``restore_steps`` still finds the steps, unless a subclass overrides the method.
    """

    @functools.wraps(steps)
    def restore(self: T, snapshot: bytes) -> None:
        for _ in steps(self, snapshot):
            pass

    _STEPS[restore] = steps
    return restore


def restore_steps(machine: StateMachine, snapshot: bytes) -> Iterator[None]:
    """Restore a machine lazily. A ``restore`` that does not yield is a single step."""
    method: Any = machine.restore
    steps = _STEPS.get(getattr(method, "__func__", None))
    if steps is not None:
        yield from steps(method.__self__, snapshot)
        return
    result = method(snapshot)
    if isinstance(result, Iterator):
        yield from result


def restore_now(machine: StateMachine, snapshot: bytes) -> None:
    """Restore a machine completely, whether or not its ``restore`` yields."""
    for _ in restore_steps(machine, snapshot):
        pass


def copy_in_steps(data: memoryview) -> Generator[None, None, bytes]:
    """Return a copy of ``data``, and yield after each COPY_BYTES of it."""
    # The system provides the zeros lazily, and ``getvalue`` copies nothing.
    copy = io.BytesIO(bytes(len(data)))
    for at in range(0, len(data), COPY_BYTES):
        copy.write(data[at : at + COPY_BYTES])
        yield
    return copy.getvalue()
