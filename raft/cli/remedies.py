"""Words the problems that ``raft status`` finds by comparing the servers' answers.

A remedy that can lose an acknowledged write says so.
"""

from __future__ import annotations

from collections.abc import Mapping

from raft.core.messages import ServerId
from raft.security.problems import LOST_DISK


def lost_disk(server: ServerId) -> str:
    """Explain why a server does not count."""
    return f"server {server} {LOST_DISK}."


def left_out(server: ServerId, leader: ServerId) -> str:
    """Explain that a server lists itself as a member, although the leader does not."""
    return (
        f"server {server} lists itself as a member, but the leader, server {leader}, "
        "does not list it. If it was removed, stop it. If the cluster was founded without it, "
        "restart it with --join, and add it (raft add)."
    )


def cut_off(server: ServerId, address: str, recorded: Mapping[ServerId, str]) -> str:
    """Explain that a member without a leader is not at the address that the leader has for it."""
    peers = " ".join(f"--peer {peer}={at}" for peer, at in recorded.items() if peer != server)
    return (
        f"server {server} answers at {address} and has no leader, while the leader looks for it "
        f"at {recorded[server]}, as when a majority has moved with that address in --peer. "
        "Unless it is a copy, or these are two names of one address, "
        f"restart it with --join {peers}"
    )


def split(histories: str) -> str:
    """Add the cause and the remedy to a description of different histories."""
    return (
        f"{histories}. They were founded separately, by a start on an empty directory without "
        "--join or by raft new-cluster, and exchange no data. Choose the history to keep, and "
        "stop the other servers, which gives up the writes that they acknowledged; to reuse one, "
        "start it with --join on an empty directory, and unless it is a member, add it under an "
        "unused id (raft add). If the kept history has lost its majority, see raft new-cluster "
        "--help, which can lose acknowledged writes"
    )
