"""What one turn of a server's loop does: core, disk, network and clock meet here."""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
