"""Which rules can be broken on purpose, to show why they exist and that tests detect it?"""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
