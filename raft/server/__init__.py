"""How does a server drive the Raft core with a real disk, network and clock?"""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
