"""What does the ``raft`` command accept, and what does each subcommand do?"""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
