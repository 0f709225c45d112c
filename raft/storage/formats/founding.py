"""Records a cluster's founding in its configuration.

The record must survive compaction and membership changes in every log store. Otherwise a cluster
could lose its history id, draw a second one, and refuse its own members. A configuration keeps one
thing for ever: the ids that it lists as ``removed``, which no server may use. So the record is
written as such ids::

    tag 0x7f4849 u24 │ position u8 │ word u32

The words at positions 0 to 4 are the history id (u64), the index of the entry that proposed it
(u64), and the number of founders (u32), big-endian. The id at position 5 confirms the record.
"""

from __future__ import annotations

import struct

from raft.clock import host_rng
from raft.core.membership import Configuration
from raft.core.messages import Index, ServerId
from raft.core.value import value
from raft.storage.formats.relocations import is_relocation_id

_TAG = 0x7F4849
_WORD_BITS = 32
_POSITION_BITS = 8
_WORD_COUNT = 5
_FIELDS = struct.Struct(">QQI")
_WORDS = struct.Struct(f">{_WORD_COUNT}I")


def _reserved_id(position: int, word: int) -> ServerId:
    return ServerId((_TAG << _POSITION_BITS | position) << _WORD_BITS | word)


CONFIRMATION = _reserved_id(position=_WORD_COUNT, word=0)
"""The id that a leader reserves once the record is committed."""


@value
class Founding:
    """The record that tells one history of a cluster's name from every other."""

    history: int
    """A random number other than 0."""
    index: Index
    """The index of the first entry that holds this record."""
    founders: int
    """The number of the first members; 0 if the members had changed before the record was made."""

    def reserved_ids(self) -> list[ServerId]:
        """Return the ids that encode this record."""
        words = _WORDS.unpack(_FIELDS.pack(self.history, self.index, self.founders))
        return [_reserved_id(position, word) for position, word in enumerate(words)]


def founding_of(configuration: Configuration) -> Founding | None:
    """Return the record in a configuration, or None if it has none."""
    words = {}
    for reserved in filter(_is_reserved, configuration.removed):
        position, word = divmod(reserved - _reserved_id(0, 0), 1 << _WORD_BITS)
        words[position] = word
    positions = range(_WORD_COUNT)
    if not all(position in words for position in positions):
        return None
    return Founding(*_FIELDS.unpack(_WORDS.pack(*(words[position] for position in positions))))


def is_confirmed(configuration: Configuration) -> bool:
    """Return whether a configuration proves that its record is committed, even if it is not."""
    return CONFIRMATION in configuration.removed


def removed_servers(configuration: Configuration) -> tuple[ServerId, ...]:
    """Return the ids of the servers that were removed, without those that encode records."""
    return tuple(
        server
        for server in configuration.removed
        if not (_is_reserved(server) or is_relocation_id(server))
    )


def _is_reserved(server: ServerId) -> bool:
    return _reserved_id(0, 0) <= server <= CONFIRMATION


def new_history(*, is_upgrade: bool = False) -> int:
    """Draw a history id. It is odd if the cluster had data before it had an id."""
    even = 2 * host_rng().randrange(1, 2**62)
    return even + 1 if is_upgrade else even


def is_upgraded(history: int) -> bool:
    """Return whether a history continues a cluster that ran without an id."""
    return history % 2 == 1


def history_text(history: int) -> str:
    """Return a history id as logs and commands print it."""
    return f"{history:016x}"
