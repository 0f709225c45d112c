"""State machines as users write them. A comment names the line that an error must name."""

import ctypes
import itertools
import json
import os
import pickle
import random
import sqlite3
import sys
import threading
import time
import uuid
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from pathlib import Path

from raft import StateMachine

unique = itertools.count(1)
"""Stands for a clock or a random number: no two calls agree."""


class Words(StateMachine):
    def __init__(self):
        self.words = []

    def apply(self, index, command):
        self.words.append(command.decode())
        return b"%d" % len(self.words)

    def query(self, query):
        return b"%d" % self.words.count(query.decode())

    def snapshot(self):
        return json.dumps(self.words).encode()

    def restore(self, snapshot):
        self.words = json.loads(snapshot)


class Pickled(Words):
    def snapshot(self):
        return pickle.dumps(vars(self))

    def restore(self, snapshot):
        vars(self).update(pickle.loads(snapshot))


# --- Correct, but unusual ---


class LocalAttributes(Words):
    def __init__(self):
        super().__init__()
        self.node, self.pid, self.lock = uuid.uuid4(), os.getpid(), threading.Lock()
        self._busy_seconds = 0

    def apply(self, index, command):
        self._busy_seconds += next(unique)
        return super().apply(index, command)

    def restore(self, snapshot):
        super().restore(snapshot)
        self.restored_at = next(unique)


class CountsSlowCalls(Words):
    is_slow = False

    def __init__(self):
        super().__init__()
        self._slow_calls = 0

    def apply(self, index, command):
        self._slow_calls += self.is_slow
        return super().apply(index, command)


class PickledCache(Pickled):
    def __init__(self):
        super().__init__()
        self.cache = {}

    def query(self, query):
        return self.cache.setdefault((query, len(self.words)), super().query(query))


class PickledName(Pickled):
    def __init__(self):
        super().__init__()
        self.name = uuid.uuid4().hex


class HashTable(Pickled):
    """Each instance spreads the words over its buckets differently."""

    def __init__(self):
        self.buckets = {}

    def apply(self, index, command):
        self.buckets.setdefault(next(unique) % 7, []).append(command)
        return b"OK"

    def query(self, query):
        return b"%d" % sum(bucket.count(query) for bucket in self.buckets.values())


class LargeHashTable(HashTable):
    def apply(self, index, command):
        self.buckets.setdefault(4000 + next(unique) % 96, []).append(command)
        return b"OK"


class ShuffledSnapshot(Words):
    def snapshot(self):
        return json.dumps(random.sample(self.words, len(self.words))).encode()


@dataclass(frozen=True, slots=True)
class Price:
    name: str
    amount: Decimal


class Objects(Pickled):
    def __init__(self):
        self.words, self.prices = [], set()

    def apply(self, index, command):
        self.prices.add(Price(command.decode(), Decimal(index) / 4))
        return super().apply(index, command)


class NotesTheSnapshot(ShuffledSnapshot):
    def restore(self, snapshot):
        super().restore(snapshot)
        self.source = snapshot.hex()


class Sentinel(Words):
    MISSING = object()

    def __init__(self):
        super().__init__()
        self.best = self.MISSING

    def query(self, query):
        return b"none" if self.best is self.MISSING else repr(self.best).encode()


# --- Not compared ---


class CountsQueries(Pickled):
    def query(self, query):
        self.words.append("query")
        return b""

    def apply(self, index, command):
        super().apply(index, command)
        return b""


class NameBesideCount(Pickled):
    def __init__(self):
        super().__init__()
        self.statistics = {"name": uuid.uuid4().hex, "applied": 0}

    def apply(self, index, command):
        self.statistics["applied"] += 1
        return super().apply(index, command)


class Database(Words):
    def __init__(self):
        super().__init__()
        self.db = sqlite3.connect(":memory:")

    def __del__(self):
        with suppress(sqlite3.ProgrammingError):  # the garbage collector runs in any thread
            self.db.close()


class NewHandles(Words):
    def apply(self, index, command):
        self.handles = [uuid.uuid4() for _ in self.words]
        return super().apply(index, command)

    def restore(self, snapshot):
        super().restore(snapshot)
        self.handles = [uuid.uuid4() for _ in self.words]


class Closure(Words):
    def __init__(self):
        words = Words()
        self.apply, self.query = words.apply, words.query
        self.snapshot, self.restore = words.snapshot, words.restore


class Large(Words):
    def apply(self, index, command):
        return super().apply(index, command * 70_000)


class LargeDatabase(Database):
    def snapshot(self):
        return super().snapshot() + b" " * 70_000


class LargeBesideDatabase(Database, Large):
    pass


class ManyValues(Words):
    def apply(self, index, command):
        self.words += [0] * 20_001
        return b""


# --- Not deterministic ---


class StampedAnswer(Words):
    def apply(self, index, command):
        return b"ticket %d" % next(unique)


class StampedState(Words):
    def apply(self, index, command):
        return super().apply(index, command + b"@%d" % next(unique))


class StampedQuery(Words):
    def query(self, query):
        return b"%d" % next(unique)


class ForgottenCounter(Words):
    def __init__(self):
        super().__init__()
        self.tickets = 0

    def apply(self, index, command):
        self.tickets += 1
        return b"%d" % self.tickets


class NumbersAsKeys(Words):
    def __init__(self):
        self.counts = {}

    def apply(self, index, command):
        self.counts[int(command)] = 1
        return b""

    def query(self, query):
        return b"%d" % self.counts.get(int(query), 0)

    def snapshot(self):
        return json.dumps(self.counts).encode()

    def restore(self, snapshot):
        self.counts = json.loads(snapshot)


class KeepsOldIndex(Words):
    """``restore`` adds to an index, which only a new instance has empty."""

    def __init__(self):
        super().__init__()
        self._known = set()

    def apply(self, index, command):
        self.words, self._known = [command.decode()], {command.decode()}
        return b""

    def query(self, query):
        return b"yes" if query.decode() in self._known else b"no"

    def restore(self, snapshot):
        super().restore(snapshot)
        self._known.update(self.words)


class LosesTable(Pickled):
    def apply(self, index, command):
        self.last = index
        return super().apply(index, command)

    def restore(self, snapshot):
        super().restore(snapshot)
        self.words = []


class LockedAndRaising(NumbersAsKeys):
    def __init__(self):
        self.counts, self.lock = {}, threading.Lock()

    def query(self, query):
        return b"%d" % self.counts[int(query)]


class RandomIds(Pickled):
    def __init__(self):
        self.rows = {}

    def apply(self, index, command):
        self.rows[10**6 + next(unique)] = {"name": command}
        return b""


class OneNumber(Words):
    def __init__(self):
        self.total = 0

    def apply(self, index, command):
        self.total += next(unique)
        return b""

    def snapshot(self):
        return b"%d" % self.total

    def restore(self, snapshot):
        self.total = int(snapshot)


class ConsumingQuery(Words):
    def query(self, query):
        return self.words.pop().encode() if self.words else b"none"


class ConsumingHandler(ConsumingQuery):
    def __init__(self):
        super().__init__()
        self.handlers = {b"next": super().query}

    def query(self, query):
        return self.handlers[query](query)


class ShuffledQueue(Words):
    def __init__(self):
        super().__init__()
        self._at_front = self.side()

    side = staticmethod(itertools.cycle([True, False]).__next__)

    def apply(self, index, command):
        if command == b"serve":
            return self.words.pop().encode()
        self.words.insert(0 if self._at_front else len(self.words), command.decode())
        return b"OK"


class Dice(Words):
    def apply(self, index, command):
        return super().apply(index, b"%f" % random.random())


class DiceQuery(Words):
    def query(self, query):
        return b"%f" % random.random()


class Clock(Words):
    def apply(self, index, command):
        return super().apply(index, b"%d" % time.time_ns())


class Seconds(Words):
    def apply(self, index, command):
        super().apply(index, b"%d" % time.time())
        return b"OK"


class Today(Words):
    def apply(self, index, command):
        super().apply(index, str(date.today()).encode())
        return b"OK"


# --- Failing ---


class Raises(Words):
    def apply(self, index, command):
        return json.loads(command)  # apply raises

    def query(self, query):
        return {}[query]  # query raises


class Endless(Words):
    def apply(self, index, command):
        print("working")
        os.write(1, b"still working")
        while True: pass  # apply is endless  # fmt: skip  # noqa: E701


class StaysInC(Words):
    """Keeps the interpreter's lock, as a regular expression does while it backtracks."""

    def apply(self, index, command):
        ctypes.PyDLL(None).pause()  # apply stays in C


class Exits(Words):
    def apply(self, index, command):
        sys.exit(3)  # apply exits


class EndsProcess(Words):
    def apply(self, index, command):
        os._exit(0)


class ReturnsText(Words):
    def apply(self, index, command):  # apply returns text
        return "OK"


class AnswersNumber(Words):
    def query(self, query):
        return next(unique)


class Debugs(Words):
    def apply(self, index, command):
        breakpoint()  # apply debugs
        return b""


class BadSnapshot(Words):
    def snapshot(self):
        return json.dumps(set(self.words) or []).encode()  # snapshot raises


class BadRestore(Words):
    def restore(self, snapshot):
        self.words = json.loads(snapshot)["words"]  # restore raises


class BoundToThread(Database):
    def snapshot(self):
        return self.db.execute("select x'00'").fetchone()[0]


class NeedsArguments(Words):
    def __init__(self, size):
        self.size = size


class Incomplete(StateMachine):
    def apply(self, index, command):
        return b""


class InsertsOnQuery(StateMachine):
    """Its query adds an empty list to the state."""

    def __init__(self):
        self.indexes = defaultdict(list)

    def apply(self, index, command):
        self.indexes[command].append(index)
        return b"ok"

    def query(self, query):
        return b"%d" % len(self.indexes[query])

    def snapshot(self):
        return pickle.dumps(self.indexes)

    def restore(self, snapshot):
        self.indexes = pickle.loads(snapshot)


class ThreadLocal(Words):
    def __init__(self):
        super().__init__()
        self.local = threading.local()
        self.local.handle = "open"

    def snapshot(self):
        assert self.local.handle
        return super().snapshot()


class Ledger(StateMachine):
    """Keeps its state only in a file."""

    def __init__(self):
        Path("ledger").touch()

    def apply(self, index, command):
        with Path("ledger").open("ab") as file:
            file.write(command)
        return self.snapshot()

    def query(self, query):
        return self.snapshot()

    def snapshot(self):
        return Path("ledger").read_bytes()

    def restore(self, snapshot):
        Path("ledger").write_bytes(snapshot)
