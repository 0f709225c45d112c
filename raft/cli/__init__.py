"""What can be typed: the command ``raft``, a module for each family of its subcommands."""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
