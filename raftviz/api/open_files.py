"""Forwards to ``raft.system.limits``."""

from raft.system.limits import raise_open_file_limit

__all__ = ["raise_open_file_limit"]
