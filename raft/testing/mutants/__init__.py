"""Raft with exactly one rule broken, to see whether a test or a person notices."""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
