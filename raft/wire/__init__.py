"""The bytes of every frame, as ``schemas/`` defines them. Nothing else touches pycapnp."""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
