"""Loads a server's stored state, and repairs a term that is impossibly high.

Old versions did not validate the terms in messages (``raft.core.bounds``). A server may therefore
have stored a term that no sequence of elections can reach, and its peers now reject its messages.
The server continues in a lower term that still exceeds every term in which it can have voted.

No repair is possible if the log has entries of such a term: other servers may have them too, and
the order of terms in the log decides what is committed.
"""

from __future__ import annotations

import logging
import time
from dataclasses import replace

from raft.core.bounds import CERTAIN, highest
from raft.core.log import HardState
from raft.core.messages import Index, Term
from raft.storage.base import LogStore, Recovered, StorageError

_log = logging.getLogger(__name__)


def load(store: LogStore) -> Recovered:
    """Return the stored state, with a term that the other servers accept.

    Raises StorageError if loading fails, or the log has an impossibly high term or index.
    """
    recovered = store.load()
    limit = highest(time.time())
    snapshot, entries, stored = recovered.snapshot, recovered.entries, recovered.hard_state
    last_term = entries[-1].term if entries else snapshot.term if snapshot else Term(0)
    last_index = (snapshot.index if snapshot else 0) + len(entries)
    if max(last_term, last_index) > limit:
        raise StorageError(
            f"the log ends with entry {last_index} of term {last_term}, which no cluster can have "
            "reached: an older version accepted a forged or damaged message. If the other servers "
            "work, remove this one and add another; otherwise create a new cluster from "
            "its data (raft new-cluster --help)"
        )
    if stored.term <= limit:
        return recovered
    state = HardState(Term(max(CERTAIN, last_term) + 1), None, stored.recovering)
    store.save(state, Index(0), ())
    _log.warning(
        "the stored term %d cannot result from elections: an older version accepted a forged or "
        "damaged message. This server continues in term %d, and nothing is lost. Restart the "
        "other servers with this version too",
        stored.term,
        state.term,
    )
    return replace(recovered, hard_state=state)
