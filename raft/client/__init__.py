"""Sends requests to a cluster, and decides what to do if no answer comes."""

from raft.core.compat import keep_old_names

keep_old_names(__name__)
