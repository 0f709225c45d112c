"""Decides whether a server may start on a directory that knows that it is a copy.

Such a server recovers from the other voters. If its settings put too many of them at new addresses,
they are copies too, or have moved with it. It must then not even dial the rest: they could belong
to the original cluster, to which it would lead the copy's clients.
"""

from __future__ import annotations

from collections.abc import Mapping

from raft.core.config import Config
from raft.core.membership import Configuration
from raft.core.messages import EntryKind, ServerId
from raft.core.quorum import majority
from raft.storage.base import Recovered
from raft.storage.formats.known_disks import KnownDisks
from raft.transport.addresses import are_aliases_blocking, may_be_aliases


def can_recover(
    config: Config, given: Mapping[ServerId, str], stored: Recovered, disks: KnownDisks
) -> bool:
    """Return whether the other voters that the ``given`` addresses leave in place are a quorum."""
    configurations = _configurations(stored) or [
        Configuration(config.members, addresses=config.addresses)
    ]
    latest = configurations[-1]
    if not latest.voters:
        return True  # it waits for a leader in any case

    def is_in_place(peer: ServerId) -> bool:
        if peer not in given or not latest.address(peer):
            return True
        logged = {known.address(peer) for known in configurations}
        if given[peer] in logged or disks.once_had(peer, given[peer]):
            return True
        return any(_is_other_spelling(given[peer], address) for address in logged)

    others = set(latest.members) - {config.server}
    return latest.is_quorum(set(filter(is_in_place, others)), majority)


def _is_other_spelling(given: str, logged: str) -> bool:
    return may_be_aliases(given, logged) and are_aliases_blocking(given, logged)


def _configurations(stored: Recovered) -> list[Configuration]:
    """Return the configurations in the snapshot and the log, oldest first."""
    in_snapshot = [stored.snapshot.configuration] if stored.snapshot else []
    changes = [entry for entry in stored.entries if entry.kind is EntryKind.CONFIGURATION]
    return in_snapshot + [Configuration.decode(entry.data) for entry in changes]
