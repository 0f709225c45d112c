"""Records in a configuration that a majority of the voters has moved at once.

Such a *relocation* needs no server that has stayed in place, so it is also how a copy of a cluster
begins. Its random id tells the copy's log from the original's. Like the history id
(``raft.storage.formats.founding``), it is written as an id in ``removed``, which every log store
keeps::

    tag 0x7f4852 u24 │ number of earlier relocations u16 │ random u24
"""

from __future__ import annotations

from raft.clock import host_rng
from raft.core.membership import Configuration
from raft.core.messages import ServerId

_TAG = 0x7F4852
_COUNT_BITS = 16
_RANDOM_BITS = 24


def is_relocation_id(reserved: ServerId) -> bool:
    """Return whether an id in ``removed`` stands for a relocation."""
    return reserved >> (_COUNT_BITS + _RANDOM_BITS) == _TAG


def latest_relocation(configuration: Configuration) -> int:
    """Return the id of the latest relocation in a configuration; 0 if it has none."""
    return max(filter(is_relocation_id, configuration.removed), default=0)


def new_relocation(configuration: Configuration) -> ServerId:
    """Draw the id of the next relocation. A configuration has room for far fewer than 65,536."""
    count = sum(map(is_relocation_id, configuration.removed))
    prefix = _TAG << _COUNT_BITS | count
    return ServerId(prefix << _RANDOM_BITS | host_rng().getrandbits(_RANDOM_BITS))
