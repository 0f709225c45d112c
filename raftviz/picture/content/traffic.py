"""Chooses the messages of a sequence diagram, for the explorer's panel and for a slide."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Mapping
from itertools import islice

from raftviz.model.journal import RECENT, Journal, Transmission
from raftviz.model.maelstrom import rpc_of
from raftviz.model.rpc import REPLIES, REPLY_TO
from raftviz.viewer.concealment import is_injected_loss
from raftviz.viewer.moment import Moment


def is_listed(transmission: Transmission, moment: Moment, *, with_routine: bool) -> bool:
    """Return whether a diagram has a message. None has one that a concealed fault has dropped."""
    ending = transmission.ending
    if moment.conceals and ending and is_injected_loss(ending.what):
        return False
    return with_routine or transmission.flight.message_id in moment.causes.notable


def with_requests(requests: Mapping[Transmission, Transmission | None]) -> list[Transmission]:
    """Return some messages and the requests that they answer, in the order of their sending.

    Without its request, a reply would seem to answer another one.
    """
    distinct = dict.fromkeys([*requests, *filter(None, requests.values())])
    return sorted(distinct, key=lambda transmission: transmission.sent_in)


def request_of(reply: Transmission, journal: Journal) -> Transmission | None:
    """Return the request that a message answers; None if it is no reply, or the journal has none.

    Pairing the whole journal takes too long for a frame, so this pairs an excerpt. A program's
    reply that identifies no request gets the last one that arrived.
    """
    if rpc_of(reply.message) not in REPLIES:
        return None
    while reply.original is not None:
        reply = reply.original
    excerpt = Journal()
    excerpt.messages = [reply]
    for request in islice(_requests_before(reply, journal), RECENT):
        excerpt.ended = [request]
        if excerpt.requests_by_reply():
            return request
    return next(_requests_before(reply, journal), None)


def _requests_before(reply: Transmission, journal: Journal) -> Iterator[Transmission]:
    """Yield the requests of a reply's RPC and link that had arrived by then, newest first."""
    link = reply.message.dst, reply.message.src
    count = bisect_left(journal.ended, reply.sent_in, key=lambda ended: ended.ended_in)
    for index in reversed(range(count)):
        ended = journal.ended[index]
        message = ended.message
        if (message.src, message.dst) != link or not ended.is_delivered:
            continue
        rpc = rpc_of(message)
        if rpc in REPLY_TO and REPLY_TO[rpc] is rpc_of(reply.message):
            yield ended
