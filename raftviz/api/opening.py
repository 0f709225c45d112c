"""Prepares the start of free play, so that the user sees the first election from its beginning."""

from __future__ import annotations

from dataclasses import replace

from raft.clock import timeout_rng
from raft.core.messages import ServerId
from raft.core.rules import Rules
from raftviz.api.options import LabOptions, server_seed

MAX_TIMERS = 2000
"""The most election timers that the search for a seed computes. That takes some 40 ms."""
HOPS_WITH_PRE_VOTE = 3
"""A pre-vote's request and reply precede the RequestVote that resets the other timers."""


def with_opening(options: LabOptions, *, is_invited: bool) -> LabOptions:
    """Return options with which time awaits the first frame.

    If the invitation is shown and no seed is stated, the first election also has one candidate.
    """
    if options.real_time:
        return options
    options = replace(options, awaits_frame=True)
    if options.seed is not None or options.programs or not is_invited:
        return options
    draws = (options.with_seed() for _ in range(MAX_TIMERS // options.servers))
    return next(filter(_has_one_first_candidate, draws), options)


def _has_one_first_candidate(options: LabOptions) -> bool:
    """Return whether the first RequestVote reaches every server before its timer runs out."""
    servers = map(ServerId, range(1, options.servers + 1))
    first, *later = sorted(_first_timeout(server, options) for server in servers)
    hops = HOPS_WITH_PRE_VOTE if options.pre_vote else 1
    reset_at = first + hops * (options.delay + options.delay_spread)
    return all(timeout > reset_at for timeout in later)


def _first_timeout(server: ServerId, options: LabOptions) -> float:
    seed = server_seed(options.seed, server, start=1)
    return Rules().election_timeout(timeout_rng(seed, server), *options.election_timeout)
