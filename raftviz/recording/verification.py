"""Checks a replay against the trace of the recording that it replays."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from raft.core.value import value
from raft.printable import printable
from raftviz import __version__
from raftviz.model.events import Event
from raftviz.model.text.values import clock_text
from raftviz.model.trace import RESOLUTION, Divergence, TraceCheck, TraceEntry, change_of


@value
class RecordedTrace:
    """The changes of roles, terms and logs in a recording, which a replay must reproduce."""

    changes: tuple[TraceEntry, ...]
    end: float
    """The cluster time, in seconds, up to which ``changes`` lists every change (exclusive)."""
    release: str
    """The version of raftviz that made the recording; empty in the earliest recordings."""

    def before(self, time: float) -> RecordedTrace:
        """Return the trace strictly before ``time``: a fork may omit commands of that instant."""
        end = time - RESOLUTION
        return replace(
            self, changes=tuple(change for change in self.changes if change.time < end), end=end
        )

    def explain(self, divergence: Divergence) -> str:
        """Return the error message for a replay that diverged from this trace."""
        release = f"raftviz {printable(self.release, 20)}" if self.release else "an early raftviz"
        return (
            f"the replay diverges from the recording {divergence} "
            f"(recorded by {release}, replayed by {__version__})"
        )

    def explain_for_machine(self, divergence: Divergence) -> str:
        """Like ``explain``, if the servers run the user's own state machine."""
        if self.release != __version__:
            return f"{self.explain(divergence)}; or the state machine does not repeat its run"
        return (
            f"the state machine did not repeat its run at {clock_text(divergence.time)}: does it "
            "read the clock, or was it edited? Only a fork before that moment is possible, "
            "or a new cluster with begin"
        )


class Verifier:
    """A checker that compares a cluster's changes of roles, terms and logs with recorded ones.

    A cluster can start replaying in the background before a fork says which recording to expect.
    The verifier therefore keeps a digest of the changes so far, which takes constant memory.
    """

    def __init__(self) -> None:
        self._count = self._digest = 0
        self._checking: tuple[TraceCheck, asyncio.Future[None]] | None = None

    def on_event(self, event: Event) -> None:
        if (change := change_of(event)) is None:
            return
        self._count += 1
        self._digest = _extend(self._digest, change)
        if self._checking is not None:
            check, diverged = self._checking
            check.add(change)
            if check.divergence is not None and not diverged.done():
                diverged.set_result(None)

    def is_prefix_of(self, recorded: RecordedTrace) -> bool:
        """Return whether the recorded trace starts with the cluster's trace so far."""
        digest = 0
        for change in recorded.changes[: self._count]:
            digest = _extend(digest, change)
        return digest == self._digest

    @contextmanager
    def checking(
        self, recorded: RecordedTrace, diverged: asyncio.Future[None]
    ) -> Iterator[TraceCheck]:
        """Check the rest of a trace, and resolve ``diverged`` at the first difference."""
        check = TraceCheck(recorded.changes[self._count :], recorded.end)
        self._checking = check, diverged
        try:
            yield check
        finally:
            self._checking = None


def _extend(digest: int, change: TraceEntry) -> int:
    return hash((digest, round(change.time / RESOLUTION), change.server, change.what))
