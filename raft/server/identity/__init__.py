"""How does a server know whom it is talking to?

``raft.security.standing`` decides what a peer is. This package gathers the facts for that decision,
and acts on it:

* ``roster`` keeps what each connected peer has said, refuses connections and drops messages.
* ``disks`` tracks this server's own disk: whether it was lost, and when it may count again.
* ``duplicates`` finds out whether a process that holds a server id is still alive.
* ``restored`` decides whether a directory that knows that it is a copy may start.
* ``copies`` tells an unmarked copy of the cluster from a majority that has moved.
* ``moves`` records the members' present and past addresses.
* ``removals`` revokes the certificates of removed servers.

A server in lockstep announces no process and no generation, so a lab's runs stay reproducible.
"""
