"""How does a client find the leader, send requests and retry them safely?"""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
