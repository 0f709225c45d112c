"""The ``load`` command: a continuous workload from the lab's own clients."""

from __future__ import annotations

from dataclasses import replace

from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.quantities import PER_SECOND, PERCENT, read_quantity
from raftviz.commands.syntax.reader import Reader, ReadingError, format_number, read_count
from raftviz.commands.syntax.spec import CommandSpec, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits

MAX_LOAD, MAX_CLIENTS, MAX_KEYS, MAX_SESSIONS = 5000.0, 500, 10_000, 50
MAX_SIZE = 16384

_WORKLOAD = Traits(
    purpose=Purpose.CHANGE,
    access=Access.USER,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=False,
)


@value
class Mix:
    """The percentages of puts, gets and deletes in a client workload. They add up to 100."""

    put: int = 50
    get: int = 50
    delete: int = 0

    def __str__(self) -> str:
        shares = (("put", self.put), ("get", self.get), ("delete", self.delete))
        return " ".join(f"{kind} {share}%" for kind, share in shares if share)


@value
class Load:
    """The ``load`` command, which starts a continuous client workload.

    Examples: ``load 200/s``, ``load 8 clients put 90% get 10% keys 5 sessions 2``.

    With ``rate`` the load is open-loop: that many operations start per simulated second. Otherwise
    it is closed-loop: each of ``clients`` starts an operation when its previous one ends. With
    ``sessions``, writes are retried until answered and take effect once; without, each write is
    sent once.
    """

    rate: float = 0.0
    clients: int = 0
    mix: Mix = Mix()
    keys: int = 10
    sessions: int = 0
    size: int = 0
    """The size of each written value, in bytes. 0 makes values just long enough to be unique."""

    @property
    def traits(self) -> Traits:
        needed = [needs.KEYS]
        if self.mix.delete:
            needed.append(needs.DELETES)
        if self.sessions:
            needed.append(needs.SESSIONS)
        return replace(_WORKLOAD, needs=tuple(needed))

    def __str__(self) -> str:
        who = f"{self.clients} clients" if self.clients else f"{format_number(self.rate)}/s"
        sessions = f" sessions {self.sessions}" if self.sessions else ""
        size = f" size {self.size}" if self.size else ""
        return f"load {who} {self.mix} keys {self.keys}{sessions}{size}"


@written("load off")
class LoadOff:
    """``load off``: stop the client workload."""

    traits = _WORKLOAD


LoadCommand = Load | LoadOff


_LOAD = "a load (200/s, 8 clients), or off"
_LIMITS = {"keys": MAX_KEYS, "sessions": MAX_SESSIONS, "size": MAX_SIZE}
_DETAILS = ("put", "get", "delete", *_LIMITS)
_MIN_LOAD = 1e-6
_LOAD_MORE = "put, get or delete with a percentage (put 90%), keys, sessions or size with a number"


def _read_load(text: str) -> Load | None:
    """Parse a rate (``200/s``) or a number of clients (``8``). Return None if invalid."""
    if (rate := read_quantity(text, PER_SECOND)) is not None:
        return Load(rate=float(rate)) if _MIN_LOAD <= float(rate) <= MAX_LOAD else None
    clients = read_count(text, MAX_CLIENTS)
    return None if clients is None else Load(clients=clients)


def _load(reader: Reader) -> Load | LoadOff:
    if reader.take("off"):
        return LoadOff()
    load = reader.quantity(f"{_LOAD}: up to {MAX_LOAD:g}/s or {MAX_CLIENTS} clients", _read_load)
    if load.clients and not reader.take("clients") and not reader.take("client"):
        reader.fail("clients", ("clients",))
    return _load_details(load, reader)


def _load_details(load: Load, reader: Reader) -> Load:
    shares: dict[str, int] = {}
    counts: dict[str, int] = {}
    first = reader.column
    while not reader.at_end:
        word = reader.keyword(_DETAILS, _LOAD_MORE)
        if word in _LIMITS:
            counts[word] = reader.count(_LIMITS[word])
        else:
            shares[word] = reader.quantity("a percentage (50%)", _read_percent)
    if shares and sum(shares.values()) != 100:
        raise ReadingError(first, "percentages that add up to 100%")
    mix = Mix(**{"put": 0, "get": 0, "delete": 0, **shares}) if shares else Mix()
    return replace(load, mix=mix, **counts)


def _read_percent(text: str) -> int | None:
    share = read_quantity(text, PERCENT)
    return int(share * 100) if share is not None and share <= 1 and share * 100 % 1 == 0 else None


SPECS: tuple[CommandSpec[LoadCommand], ...] = (
    CommandSpec(
        "load RATE/s | COUNT clients | off",
        "run a client workload: [put 90% get 10%] [keys 10] [sessions 5] [size 100]",
        "load 200/s",
        _load,
        more=("load 8 clients put 90% get 10% keys 5 sessions 2", "load off"),
        words=("200/s", "8", "clients", "off", *_DETAILS),
    ),
)
