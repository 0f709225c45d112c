"""Forwards to ``raft.system.signals``."""

from raft.system.signals import SECONDS_TO_END, die_with_parent, end_within, ended_by, interruptible

__all__ = ["SECONDS_TO_END", "die_with_parent", "end_within", "ended_by", "interruptible"]
