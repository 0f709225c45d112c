"""How are frames encoded? As ``schemas/`` defines them. No other package uses pycapnp."""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
