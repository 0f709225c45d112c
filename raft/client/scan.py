"""Reads a range of the key-value store as one state, however many pages it has.

The server that answers the first page holds the others (``raft.server.scans``). It needs no leader
for them, so a scan outlasts an election. If that server fails, the scan begins again at another.
"""

# ruff: noqa: ASYNC109 - the timeout applies to each request

from __future__ import annotations

import itertools

from raft.client.handle import Raft
from raft.core.messages import ServerId
from raft.errors import InvalidRequestError, RaftError
from raft.machine import kv
from raft.wire.frames import Consistency

MAX_ATTEMPTS = 3
"""How often a scan of several pages is begun before its error is raised."""

_scans_begun = itertools.count()
"""Gives different numbers to the scans that share a connection."""


async def read_pairs(
    raft: Raft, scan: kv.Scan, timeout: float, consistency: Consistency
) -> list[kv.Put]:
    """Return all pairs that ``scan`` asks for. Raises RaftError, TooLongError, DecodeError."""
    held = kv.HeldScan(scan, 1 + next(_scans_begun) % kv.MAX_SCAN_NUMBER)
    attempts = 0
    while True:
        page = await _read_page(raft, scan, timeout, consistency)
        if scan.after(page) is None:
            return list(page.pairs)
        # Any server may have answered, so the first page is read again from a known one.
        attempts += 1
        try:
            server = raft.preferred or (await raft.status(timeout=timeout)).server
            return await _read_from(server, raft, held, timeout, consistency)
        except RaftError:
            if attempts == MAX_ATTEMPTS:
                raise


async def _read_from(
    server: ServerId, raft: Raft, held: kv.HeldScan, timeout: float, consistency: Consistency
) -> list[kv.Put]:
    """Read all pages from one server. Raises RaftError unless they are of one state."""
    scan = held.scan
    before = await raft.status(server, timeout)
    page = await _read_page(raft, held, timeout, consistency, server)
    pairs = list(page.pairs)
    while page.more and not 0 < scan.limit <= len(pairs):
        following = kv.HeldScan(kv.Scan(scan.prefix, page.next_start), held.number, continues=True)
        page = await _read_page(raft, following, timeout, Consistency.STALE, server)
        pairs += page.pairs
    if not before.holds_scans:
        after = await raft.status(server, timeout)
        if after.commit_index != before.last_applied:
            raise RaftError(
                f"the store changed during the scan, and server {server} runs a release that "
                "cannot hold one state for it: upgrade that server, or pause the writes"
            )
    return pairs[: scan.limit or None]


async def _read_page(
    raft: Raft,
    scan: kv.Scan | kv.HeldScan,
    timeout: float,
    consistency: Consistency,
    server: ServerId | None = None,
) -> kv.Pairs:
    answer = kv.decode_answer(await raft.read(kv.encode_query(scan), timeout, server, consistency))
    if not isinstance(answer, kv.Pairs):
        raise InvalidRequestError(f"unexpected answer from the cluster: {answer}")
    return answer
