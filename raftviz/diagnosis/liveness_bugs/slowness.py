"""Names the habits that can make a recovery take longer than MIT 6.5840's tests allow."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from itertools import pairwise

from raft.core.messages import ServerId
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.model.maelstrom import is_accepted, previous_index
from raftviz.model.rpc import Rpc

AGREEMENT_SECONDS = 10.0
"""The time after which the course's tests report "failed to reach agreement"."""
NOTABLE_SECONDS = 2.0
"""The time that a cause must have taken to be named."""
NOTABLE_STEPS = 5
"""The number of refusals, or of steps back, that show a pattern."""
BY_ONE_SHARE = 0.8
"""The fraction of a leader's steps back that must be of one entry to count as its method."""


def restarted_timer(arrivals: Sequence[MessageStep], voter: ServerId) -> str | None:
    """Describe the only electable server, if it campaigned only after a long series of refusals.

    The text states no time, because the seed decides how long that series lasts.
    """
    own = [step for step in arrivals if step.message.src == voter]
    campaign = next((step for step in own if step.rpc is Rpc.REQUEST_VOTE), None)
    if campaign is None:
        return None  # its timer may not run at all
    earlier = [step for step in own if step.sent < campaign.sent]
    refusals = _refusals(earlier, Rpc.REQUEST_VOTE_REPLY)
    if len(refusals) < NOTABLE_STEPS:
        return None
    return (
        f"S{voter}, the only server that could win, kept refusing its vote without starting an "
        f"election, while the seed made S{refusals[0].message.dst} time out early (a higher term "
        "alone should not restart a follower's timer, Figure 2)"
    )


def slow_backup(arrivals: Sequence[MessageStep]) -> str | None:
    """Describe the longest search for the entry at which two logs match, if it took long."""
    by_link: defaultdict[tuple[ServerId, ServerId], list[MessageStep]] = defaultdict(list)
    for rejection in _refusals(arrivals, Rpc.APPEND_ENTRIES_REPLY):
        if not rejection.is_stale:
            by_link[rejection.message.dst, rejection.message.src].append(rejection)
    rejections = max(by_link.values(), key=len, default=[])
    if len(rejections) < NOTABLE_STEPS:
        return None
    first = rejections[0]
    seconds = rejections[-1].time - first.time
    if seconds < NOTABLE_SECONDS:
        return None
    leader, follower = first.message.dst, first.message.src
    text = f"for {seconds:.1f} s, S{follower} rejected {len(rejections)} AppendEntries"
    if not _backs_up_by_one(arrivals, leader, follower):
        return f"{text} from S{leader}"
    return (
        f"{text}, and S{leader}'s nextIndex fell by one at a time (let the reply say how far to "
        "back up, §5.3)"
    )


def _refusals(arrivals: Sequence[MessageStep], rpc: Rpc) -> list[MessageStep]:
    return [step for step in arrivals if step.rpc is rpc and is_accepted(step.message) is False]


def _backs_up_by_one(arrivals: Sequence[MessageStep], leader: ServerId, follower: ServerId) -> bool:
    """Return whether a leader tried consecutive indexes. A very long request shows no index."""
    requests = (step.message for step in arrivals if step.rpc is Rpc.APPEND_ENTRIES)
    on_link = (request for request in requests if (request.src, request.dst) == (leader, follower))
    indexes = {index for index in map(previous_index, on_link) if index is not None}
    strides = [higher - lower for lower, higher in pairwise(sorted(indexes))]
    return strides.count(1) >= max(NOTABLE_STEPS, BY_ONE_SHARE * len(strides))
