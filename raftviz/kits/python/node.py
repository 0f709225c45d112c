"""The raftviz starter kit for Python 3.9 and later: all that a Raft server needs, except Raft.

Subclass ``Node``, override ``start``, add a method ``on_<type>`` for each type of message that you
receive, and call ``run``. The program then runs in raftviz and under Maelstrom.

Handlers and timers run one at a time, so you need no locks. ``print`` writes to standard error,
which raftviz shows among the events. An exception ends the process with its traceback.

A seed repeats a run exactly if you take the time from ``self.now``, wait only with ``set_timer``,
start no threads, and draw random numbers from the module ``random``, which the kit seeds.
"""

from __future__ import annotations

import _thread
import json
import os
import random
import sys
import time
from copy import deepcopy

TYPE_CHECKING = False  # importing typing would slow down every start
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

sys.stdout = sys.stderr  # standard output is for messages, even before run()

_HANG_SECONDS = 3
_HARNESS_FAULT_STATUS = 114  # raftviz counts the run as neither passed nor failed
_MAX_TIMERS_AT_ONCE = 1000
_OTHER_NAMES = {
    "role": ("state",),
    "term": ("current_term", "currentTerm"),
    "voted_for": ("votedFor",),
    "commit_index": ("commitIndex",),
    "last_applied": ("lastApplied",),
}


class Message(dict[str, "Any"]):
    """The body of a received message, as in ``msg["term"]``. Its sender is ``msg.src``."""

    src: str


class Node:
    """One server. After every handler and timer, the kit reports its Raft state to raftviz."""

    # These are set before start() is called. Times are in seconds.
    id: str  # this server, such as "n1"
    peers: list[str]  # the other servers
    now: float
    election_timeout: tuple[float, float]  # the shortest and the longest
    heartbeat_interval: float
    snapshot_entries: int  # take a snapshot after this many applied entries; 0 means never

    def __init__(self) -> None:
        # The Raft state. Keep yours in these attributes: raftviz shows and checks them.
        self.role = "follower"  # or "candidate" or "leader"
        self.term = 0
        self.voted_for: str | None = None
        self.leader: str | None = None
        self.votes: set[str] = set()  # the servers that voted for this candidate
        self.log: list[dict[str, Any]] = []  # {"term": 1, "op": any JSON}; index i is log[i - 1]
        self.commit_index = 0
        self.last_applied = 0
        self.snapshot_index = self.snapshot_term = 0  # with a snapshot (§7), log starts after it

        self._timers: dict[str, tuple[float, Callable[[], object]]] = {}
        self._outbox: list[bytes] = []
        self._reported: dict[str, Any] = {}
        self._watched: list[str] = []

    def start(self) -> None:
        """Override this to load the saved state and set the first timer, also after a restart."""

    def send(self, dest: str, kind: str, /, **fields: Any) -> None:
        """Send a message, as in ``send("n2", "request_vote", term=3)``. It may be lost."""
        self._outbox.append(_encode(self.id, dest, {"type": kind, **fields}))

    def reply(self, request: Message, kind: str, /, **fields: Any) -> None:
        """Answer a server or a client, as in ``reply(msg, "read_ok", value=7)``."""
        if "msg_id" in request:
            fields["in_reply_to"] = request["msg_id"]
        self.send(request.src, kind, **fields)

    def forward(self, request: Message, dest: str) -> None:
        """Pass a client's request on to another server, whose reply goes straight to the client.

        It may be lost or arrive late. ``check`` and ``seeds`` never duplicate it.
        """
        self._outbox.append(_encode(request.src, dest, request))

    def set_timer(self, name: str, seconds: float, callback: Callable[[], object]) -> None:
        """Call ``callback()`` once, after a delay. This replaces any timer of the same name.

        Name the election timer "election": raftviz draws it, and the command ``timeout`` fires it.
        """
        if not callable(callback):
            raise TypeError(f"timer {name!r} needs a function, without (), but got {callback!r}")
        self._timers[name] = (self.now + seconds, callback)

    def cancel_timer(self, name: str) -> None:
        """Cancel a timer, if it is set."""
        self._timers.pop(name, None)

    def save(self, **values: Any) -> None:
        """Store JSON values durably, as in ``save(term=self.term, log=self.log)``.

        A crash keeps all of them or none. Only changes are written, so saving a long log is cheap.
        """
        self._storage.save(values)

    def load(self, name: str, default: Any = None) -> Any:
        """Return the value that was last saved under a name, or else ``default``."""
        return deepcopy(self._storage.values.get(name, default))

    def watch(self, *names: str) -> None:
        """Show more attributes in raftviz, as in ``watch("next_index", "match_index")``."""
        self._watched += names

    def run(self, level: int = 3) -> None:
        """Serve until the input ends. Level 2 keeps its own clock; level 1 also reports nothing."""
        if sys.stdin.isatty():
            sys.exit('Start this server with: raftviz --maelstrom --program "all=COMMAND"')
        if "--listen" in sys.argv:  # raftviz expects its other protocol
            sys.exit("add --maelstrom")
        if not hasattr(self, "_outbox"):
            sys.exit(f"{type(self).__name__}.__init__ must call super().__init__()")
        with open(os.dup(1), "wb") as self._output:
            os.dup2(2, 1)  # from now on, only messages reach the real standard output
            if sys.__stdout__:
                sys.__stdout__.flush()
            sys.stdout = sys.stderr = open(  # noqa: SIM115
                2, "w", buffering=1, encoding="utf-8", errors="replace", newline="", closefd=False
            )
            _start_thread(_report_hang, _thread.get_ident())
            messages = _receive()
            # Under Maelstrom, a message of a faster server can arrive before init.
            if init := next((msg for msg in messages if msg["type"] == "init"), None):
                self._initialize(init, level)
                (self._serve_in_lockstep if self._lockstep else self._serve_in_real_time)(messages)

    # The rest of this file is the implementation.

    def _initialize(self, init: Message, level: int) -> None:
        self._lockstep = level >= 3 and init.get("lockstep", False)
        self._reporting = level >= 2 and "data" in init  # Maelstrom has no "lab" to report to
        self.id = init["node_id"]
        self.peers = [node for node in init["node_ids"] if node != self.id]
        self.now = init["now"] if self._lockstep else 0.0
        self.election_timeout = tuple(init.get("election_timeout", (0.5, 1.0)))
        self.heartbeat_interval = init.get("heartbeat", 0.1)
        self.snapshot_entries = init.get("snapshot_entries", 0)
        self._storage = _Storage(init.get("data"))
        random.seed(init.get("seed"))
        self.reply(init, "init_ok", **({"lockstep": True} if self._lockstep else {}))
        if self._lockstep:
            self._flush()  # if start() fails, raftviz knows that init was understood
        self._call(self.start)
        for name, others in _OTHER_NAMES.items():
            for other in others:
                if not isinstance(vars(self).get(other, {}), dict):  # a dict is a state machine
                    print(f"raftviz shows and checks self.{name}, but not self.{other}")
        self._flush()

    def _serve_in_lockstep(self, messages: Iterator[Message]) -> None:
        for msg in messages:
            if msg.src == "lab" and msg["type"] == "tick":
                self.now = msg["now"]
                self.send("lab", "idle", next=self._fire_timers())
                self._flush()
            else:
                self._dispatch(msg)

    def _serve_in_real_time(self, messages: Iterator[Message]) -> None:
        import queue

        def read() -> None:
            try:
                for msg in messages:
                    inbox.put(msg)
            finally:
                inbox.put(None)

        # Only a thread can wait for a pipe on every platform.
        inbox: queue.SimpleQueue[Message | None] = queue.SimpleQueue()
        _start_thread(read)
        started = time.monotonic()
        while True:
            self.now = time.monotonic() - started
            deadline = self._fire_timers()
            self._flush()
            try:
                msg = inbox.get(timeout=None if deadline is None else deadline - self.now)
            except queue.Empty:
                continue
            if msg is None:
                return
            self.now = time.monotonic() - started
            self._dispatch(msg)

    def _dispatch(self, msg: Message) -> None:
        kind = msg["type"]
        if msg.src == "lab" and kind == "timeout":
            if "election" in self._timers:
                self._call(self._timers.pop("election")[1])
        elif handler := getattr(self, f"on_{kind}", None):
            self._call(handler, msg)
        else:
            text = f"{type(self).__name__} has no method on_{kind}(self, msg)"
            print(f"ignored a message from {msg.src}: {text}")
            if "msg_id" in msg and msg.src not in (self.id, *self.peers):
                self.reply(msg, "error", code=10, text=text)

    def _fire_timers(self) -> float | None:
        """Fire the timers that are due, the earliest first. Return the next deadline."""
        allowed = len(self._timers) + _MAX_TIMERS_AT_ONCE
        while self._timers:
            name = min(self._timers, key=lambda name: self._timers[name][0])
            if self._timers[name][0] > self.now:
                return self._timers[name][0]
            if (allowed := allowed - 1) < 0:
                raise RuntimeError(f"timer {name!r} is always set with no delay, so no time passes")
            self._call(self._timers.pop(name)[1])
        return None

    def _call(self, handler: Callable[..., object], *arguments: Message) -> None:
        """Run a handler, and report the new state ahead of the messages that it sent."""
        position = len(self._outbox)
        handler(*arguments)
        if self._reporting and (changes := self._state_changes()):
            self._outbox.insert(position, _encode(self.id, "lab", {"type": "state", **changes}))

    def _state_changes(self) -> dict[str, Any]:
        if not hasattr(self.votes, "__iter__"):
            raise TypeError("self.votes must be the set of servers that voted, not their number")
        state: dict[str, Any] = {name: repr(getattr(self, name, None)) for name in self._watched}
        state |= {
            "role": self.role,
            "term": self.term,
            "voted_for": self.voted_for,
            "leader": self.leader,
            "votes": tuple(sorted(self.votes)),  # a tuple is always reported whole
            "snapshot_index": self.snapshot_index,
            "snapshot_term": self.snapshot_term,
            "log": self.log,
            "commit": self.commit_index,
            "applied": self.last_applied,
        }
        if self._lockstep:
            state["election_at"] = self._timers.get("election", [None])[0]
        if self._reported.get("snapshot_index") != self.snapshot_index:
            self._reported.pop("log", None)  # its entries have moved, so report all of them
        changes = _update(self._reported, state)
        report = {name: value for name, (_, value) in changes.items()}
        if "log" in changes:
            report["from"] = self.snapshot_index + changes["log"][0] + 1
            for entry in report["log"]:
                if not (isinstance(entry, dict) and entry.get("term") and "op" in entry):
                    expected = '{"term": 1 or more, "op": any JSON}, and no placeholder at index 0'
                    raise ValueError(f"self.log has the entry {entry!r}; expected {expected}")
        return report

    def _flush(self) -> None:
        self._output.writelines(self._outbox)
        self._output.flush()
        self._outbox.clear()


class _Storage:
    """A journal with one line of changes per save. Without a directory, it only remembers.

    It never calls fsync: it survives the end of the process, but not a power failure.
    """

    def __init__(self, directory: str | None) -> None:
        self.values: dict[str, Any] = {}
        self._path = directory and os.path.join(directory, "journal.jsonl")
        if self._path:
            with open(self._path, "a+b") as journal:
                journal.seek(0)
                *lines, torn = journal.read().split(b"\n")
                journal.truncate(journal.tell() - len(torn))  # a save that a kill interrupted
            for line in lines:
                _apply(self.values, json.loads(line))

    def save(self, values: dict[str, Any]) -> None:
        if (changes := _update(self.values, values)) and self._path:
            with open(self._path, "ab") as journal:
                journal.write(json.dumps(changes).encode() + b"\n")


def _update(known: dict[str, Any], values: dict[str, Any]) -> dict[str, tuple[int, Any]]:
    """Copy ``values`` into ``known``. Return the changes as (list items kept, the rest) by name."""
    changes = {}
    for name, new in values.items():
        old = known.get(name, ...)
        if old != new:
            kept = _common_length(old, new) if type(old) is type(new) is list else 0
            changes[name] = (kept, deepcopy(new[kept:] if kept else new))
    _apply(known, changes)
    return changes


def _apply(known: dict[str, Any], changes: dict[str, tuple[int, Any]]) -> None:
    for name, (kept, rest) in changes.items():
        known[name] = known[name][:kept] + rest if kept else rest


def _common_length(old: list[Any], new: list[Any]) -> int:
    length = min(len(old), len(new))
    if old[:length] == new[:length]:
        return length
    return next(index for index in range(length) if old[index] != new[index])


def _start_thread(function: Callable[..., None], *arguments: object) -> None:
    """Start a thread of the kit. If the host refuses it, exit so that the program is not blamed."""
    try:
        _thread.start_new_thread(function, arguments)
    except RuntimeError:
        print("has reached the host's limit on threads (ulimit -u): try fewer --jobs")
        sys.exit(_HARNESS_FAULT_STATUS)


def _report_hang(thread: int) -> None:
    """Print a thread's stack if it stays in one handler. Sampling costs the handlers nothing."""
    previous = None
    while True:
        time.sleep(_HANG_SECONDS)
        call = top = sys._current_frames().get(thread)
        while call and call.f_code is not Node._call.__code__:
            call = call.f_back
        if call and call is previous:
            import traceback

            stack = "".join(traceback.format_stack(top))
            print(f"A handler has not returned for {_HANG_SECONDS} s:\n{stack}", end="")
            return
        previous = call


def _encode(src: str, dest: str, body: dict[str, Any]) -> bytes:
    return json.dumps({"src": src, "dest": dest, "body": body}).encode() + b"\n"


def _receive() -> Iterator[Message]:
    # Not sys.stdin: Python aborts at exit if a thread still reads that.
    with open(0, "rb", closefd=False) as lines:
        for line in lines:
            envelope = json.loads(line)
            msg = Message(envelope["body"])
            msg.src = envelope["src"]
            yield msg
