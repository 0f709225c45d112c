"""How do two foundings of one cluster stay apart?

Raft identifies an entry by its index and term, which holds only among servers that descend from one
founding: one *history*. An operator can found a cluster twice under one name and secret, and both
histories then have an entry 1 of term 1. So each history gets a random id::

    no-op ──committed──▶ proposal of the id ──committed──▶ confirmation ──committed──▶ commands

Proposal and confirmation are configuration entries that change no member. A proposal may be
overwritten like any entry, so it binds no server until it is committed. A restart resets
commitIndex, and the confirmation in the log then proves the commit.

``keeper`` appends those entries, and says what this server claims. Connections between two
committed ids are refused (``raft.security.standing``). ``guard`` covers the time before that.
``founders`` prevents a second founding while any founder may have the first.

The id is stored in the configuration, which every log store preserves through compaction. The core
only reserves ids, and knows no histories. Servers in lockstep get no id, so that their logs stay as
in the paper. ``raft.client.history`` keeps a client in one history.
"""
