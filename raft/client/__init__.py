"""How does a client find the leader, send requests and retry them safely?

This package contains the client class ``Raft``, with its connections, routing, request queues and
sessions.
"""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
