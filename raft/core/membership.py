"""Cluster configurations, and the safe steps from one configuration to the next.

A configuration is a log entry that takes effect when it is *appended*, committed or not (§6; thesis
§4.1). If the entry is deleted, the server falls back to the previous configuration. Changes are
safe because the majorities of consecutive configurations overlap:

* if one voter is added or removed, any two majorities overlap (thesis §4.1);
* any other change goes through a *joint* configuration, in which elections and commitment
  need separate majorities of the old and the new voters (§6)::

      C_old ────▶ C_old,new ────▶ C_new
               appended        appended when C_old,new is committed
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace

from raft.core.bounds import MAX_SERVER
from raft.core.messages import Index, ServerId
from raft.core.quorum import Number, is_quorum, quorum_value
from raft.core.value import value

MAX_CONFIGURATION_BYTES = 128 * 1024
"""The maximum size of an encoded configuration, in bytes.

A configuration must fit in one message together with other data.
"""

_NOT_A_CONFIGURATION = (
    *(ValueError, KeyError, TypeError, AttributeError),
    OverflowError,  # JSON can hold an infinite number,
    RecursionError,  # and arbitrarily nested lists
)


class ConfigurationError(ValueError):
    """A membership change is impossible, or an encoded configuration is malformed."""


@value
class AddLearner:
    """A change that adds a learner, which gets the log but does not vote (thesis §4.2.1)."""

    server: ServerId
    address: str = ""


@value
class AddVoter:
    """A membership change that adds a new voter, or promotes a learner to voter."""

    server: ServerId
    address: str = ""


@value
class Demote:
    """A membership change that turns a voter into a learner."""

    server: ServerId


@value
class Remove:
    """A membership change that removes a server from the cluster."""

    server: ServerId


Change = AddLearner | AddVoter | Demote | Remove
"""The membership changes that users can request."""


@value
class Move:
    """A change that records a member's new address. Leaders propose it automatically."""

    server: ServerId
    address: str


@value
class Reserve:
    """A change that keeps an id from ever being used, as if its server had been removed."""

    server: ServerId


@value
class Configuration:
    """The servers of a cluster. Ids are sorted; ``addresses`` covers those that have one.

    ``outgoing`` holds the old voters while the configuration is joint, and is empty otherwise. A
    voter that is being demoted is in both ``outgoing`` and ``learners``.

    ``removed`` holds the ids of all removed servers. These ids are never reused: other servers may
    still count the removed server's votes and acknowledgements, and a new server with the same id
    could vote a second time in a term. It also holds the reserved ids.
    """

    voters: tuple[ServerId, ...]
    learners: tuple[ServerId, ...] = ()
    outgoing: tuple[ServerId, ...] = ()
    addresses: tuple[tuple[ServerId, str], ...] = ()
    removed: tuple[ServerId, ...] = ()

    @property
    def is_joint(self) -> bool:
        """Whether elections and commitment need majorities of both ``voters`` and ``outgoing``."""
        return bool(self.outgoing)

    @property
    def members(self) -> tuple[ServerId, ...]:
        """All servers: voters old and new, and learners."""
        return tuple(sorted({*self.voters, *self.outgoing, *self.learners}))

    def is_voter(self, server: ServerId) -> bool:
        """Return whether a server is among the old or the new voters."""
        return server in self.voters or server in self.outgoing

    def is_quorum(self, agreeing: Iterable[ServerId], quorum: Callable[[int], int]) -> bool:
        """Return whether ``agreeing`` is a quorum; if joint, of both old and new voters (§6).

        ``quorum`` maps a number of voters to the number that must agree.
        """
        agreed = set(agreeing)
        halves = (self.voters, self.outgoing) if self.outgoing else (self.voters,)
        return all(is_quorum(half, agreed, quorum(len(half))) for half in halves)

    def quorum_value(
        self, values: Mapping[ServerId, Number], quorum: Callable[[int], int], missing: Number
    ) -> Number:
        """Return the highest value, such as a matchIndex, that a quorum of voters has reached.

        ``quorum`` maps a number of voters to the quorum size. A voter that is not in ``values`` has
        the value ``missing``. In a joint configuration, the result is the lower of the results for
        the old and the new voters.
        """
        reached = quorum_value(
            [values.get(v, missing) for v in self.voters], quorum(len(self.voters))
        )
        if self.outgoing:
            old = [values.get(v, missing) for v in self.outgoing]
            reached = min(reached, quorum_value(old, quorum(len(self.outgoing))))
        return reached

    def address(self, server: ServerId) -> str:
        """Return a server's address, empty if none is known."""
        return dict(self.addresses).get(server, "")

    # --- Steps -------------------------------------------------------------------------------

    def after(self, changes: Iterable[Change | Move | Reserve]) -> Configuration:
        """Return the configuration that results from ``changes``. Raises ConfigurationError."""
        voters, learners, removed = set(self.voters), set(self.learners), set(self.removed)
        addresses = dict(self.addresses)
        for change in changes:
            server = change.server
            if server < 1:
                raise ConfigurationError(f"servers have numbers from 1, not {server}")
            if server in removed:
                raise ConfigurationError(
                    f"S{server} was removed, and its number is not used again: a new server needs "
                    "a new number, and an empty directory"
                )
            match change:
                case AddLearner(address=address):
                    if server in voters or server in learners:
                        raise ConfigurationError(f"S{server} is a member already")
                    learners.add(server)
                    addresses[server] = address
                case AddVoter(address=address):
                    if server in voters:
                        raise ConfigurationError(f"S{server} is a voter already")
                    voters.add(server)
                    learners.discard(server)
                    addresses[server] = address or addresses.get(server, "")
                case Demote():
                    if server not in voters:
                        raise ConfigurationError(f"S{server} is not a voter")
                    voters.remove(server)
                    learners.add(server)
                case Move() | Remove() if server not in voters and server not in learners:
                    raise ConfigurationError(f"S{server} is not a member")
                case Move(address=address):
                    addresses[server] = address
                case Remove():
                    voters.discard(server)
                    learners.discard(server)
                    removed.add(server)
                case Reserve():
                    removed.add(server)
        if not voters:
            raise ConfigurationError("a cluster needs at least one voter")
        return _configuration(voters, learners, (), addresses, removed)

    def next_step(self, target: Configuration) -> Configuration:
        """Return ``target`` if at most one voter changes, else the joint configuration (§6)."""
        if len(set(self.voters) ^ set(target.voters)) <= 1:
            return target
        return _configuration(
            target.voters,
            target.learners,
            self.voters,
            {**dict(self.addresses), **dict(target.addresses)},
            target.removed,
        )

    def left_joint(self) -> Configuration:
        """Return C_new of a joint configuration."""
        return _configuration(self.voters, self.learners, (), dict(self.addresses), self.removed)

    # --- In the log --------------------------------------------------------------------------

    def encode(self) -> bytes:
        """Return the configuration as the data of a log entry, in human-readable JSON."""
        return json.dumps(
            {
                "voters": self.voters,
                "learners": self.learners,
                "outgoing": self.outgoing,
                "addresses": {str(server): address for server, address in self.addresses},
                "removed": self.removed,
            },
            separators=(",", ":"),
        ).encode()

    def too_long(self) -> str | None:
        """Return an error message if the configuration is too large for the log, else None."""
        if (size := len(self.encode())) <= MAX_CONFIGURATION_BYTES:
            return None
        return f"the configuration has {size} bytes; at most {MAX_CONFIGURATION_BYTES} are allowed"

    @classmethod
    def decode(cls, data: bytes) -> Configuration:
        """Read what ``encode`` wrote. Raises ConfigurationError."""
        try:
            fields = {"removed": (), **json.loads(data)}  # Older logs lack "removed".
            addresses = {ServerId(int(s)): str(a) for s, a in fields["addresses"].items()}
            parts = [
                [ServerId(int(s)) for s in fields[name]]
                for name in ("voters", "learners", "outgoing", "removed")
            ]
        except _NOT_A_CONFIGURATION as error:
            raise ConfigurationError(f"not a configuration: {error}") from None
        if not all(0 < server <= MAX_SERVER for part in parts for server in part):
            raise ConfigurationError(f"not a configuration: servers have numbers to {MAX_SERVER}")
        voters, learners, outgoing, removed = parts
        return _configuration(voters, learners, outgoing, addresses, removed)


def _configuration(
    voters: Iterable[ServerId],
    learners: Iterable[ServerId],
    outgoing: Iterable[ServerId],
    addresses: Mapping[ServerId, str],
    removed: Iterable[ServerId],
) -> Configuration:
    made = Configuration(
        _sorted(voters), _sorted(learners), _sorted(outgoing), removed=_sorted(removed)
    )
    known = sorted((s, a) for s, a in addresses.items() if a and s in made.members)
    return replace(made, addresses=tuple(known))


def _sorted(servers: Iterable[ServerId]) -> tuple[ServerId, ...]:
    return tuple(sorted(set(servers)))


@value
class IndexedConfiguration:
    """A configuration and the index of the entry that holds it."""

    index: Index
    configuration: Configuration


class Configurations:
    """The configurations in one server's log. The latest one is in effect.

    Invariant: indexes increase, and the first configuration is the snapshot's or the initial one.
    """

    __slots__ = ("_history",)

    def __init__(self, first: Configuration, index: Index = Index(0)) -> None:
        self._history = [IndexedConfiguration(index, first)]

    @property
    def latest(self) -> Configuration:
        """The configuration that is in effect."""
        return self._history[-1].configuration

    @property
    def index(self) -> Index:
        """The index of the entry that holds the latest configuration."""
        return self._history[-1].index

    @property
    def first(self) -> Configuration:
        """The oldest configuration in the snapshot or the log, or else the initial one."""
        logged = (indexed for indexed in self._history if indexed.index > 0)
        return next(logged, self._history[0]).configuration

    @property
    def previous(self) -> Configuration:
        """The previous configuration, or the latest if there is only one."""
        if len(self._history) == 1:
            return self.latest
        return self._history[-2].configuration

    def at(self, index: Index) -> IndexedConfiguration:
        """Return the configuration that was in effect at ``index``."""
        for indexed in reversed(self._history):
            if indexed.index <= index:
                return indexed
        return self._history[0]

    def addresses_of(self, server: ServerId) -> set[str]:
        """Return a server's addresses in the log and the snapshot, but not in the settings."""
        logged = (indexed.configuration for indexed in self._history if indexed.index > 0)
        return {configuration.address(server) for configuration in logged}

    def append(self, index: Index, configuration: Configuration) -> None:
        """Record a configuration that was appended at ``index``."""
        self._history.append(IndexedConfiguration(index, configuration))

    def truncate(self, from_index: Index) -> bool:
        """Drop the configurations from ``from_index`` on. Return whether the latest changed."""
        before = len(self._history)
        while len(self._history) > 1 and self._history[-1].index >= from_index:
            self._history.pop()
        return len(self._history) != before

    def compact(self, index: Index) -> None:
        """Drop all configurations before the one that was in effect at ``index``."""
        while len(self._history) > 1 and self._history[1].index <= index:
            del self._history[0]

    def replace_first(self, indexed: IndexedConfiguration) -> None:
        """Replace the first configuration by the one in a snapshot."""
        self._history[0] = indexed
