"""Ties the frames on a client's connections to the attempts that they belong to.

A frame names no operation, and each connection counts its request ids from 1. So the client
announces each request, the fabric recognises its frame on a connection, and the id then identifies
the reply there.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Protocol
from weakref import WeakKeyDictionary

from raft.client.tracing import SentRequest
from raft.wire.encoding import DecodeError, decode
from raft.wire.frames import ClientReply, Frame, Result, Results
from raftviz.lab.network.proxy_connection import ProxyConnection
from raftviz.model.events import AttemptId, AttemptStage


class FollowedAttempt(Protocol):
    """An attempt whose frames the fabric follows."""

    id: AttemptId
    has_ended: bool

    def report(self, stage: AttemptStage) -> None:
        """Report that the attempt has reached a stage, unless it has ended."""


@dataclass(slots=True, eq=False)
class _Request:
    """One request. It serves several attempts if it opens the session of several writes."""

    attempts: list[FollowedAttempt] = field(default_factory=list)
    is_recognised: bool = False
    loss: AttemptStage | None = None


class TracedFrame:
    """A frame of known attempts. It is lost once the network has dropped all of its copies."""

    def __init__(self, requests: list[_Request], loss: AttemptStage) -> None:
        self._requests = requests
        self._loss = loss
        self._copies = 1

    @property
    def attempts(self) -> tuple[AttemptId, ...]:
        return tuple(attempt.id for request in self._requests for attempt in request.attempts)

    def duplicated(self) -> None:
        self._copies += 1

    def dropped(self) -> None:
        self._copies -= 1
        if self._copies:
            return
        for request in self._requests:
            request.loss = self._loss
            for attempt in request.attempts:
                attempt.report(self._loss)


class ClientFrames:
    """The announced requests, until their replies pass the fabric."""

    def __init__(self) -> None:
        self._announced: dict[SentRequest, _Request] = {}
        self._unreplied = WeakKeyDictionary[ProxyConnection, dict[int, _Request]]()
        """The recognised requests of each connection, by their ids."""

    def announce(self, sent: SentRequest, attempt: FollowedAttempt) -> None:
        """Follow a request for an attempt. An attempt that joins late learns of an earlier loss."""
        request = self._announced.setdefault(sent, _Request())
        request.attempts.append(attempt)
        if request.loss is not None:
            attempt.report(request.loss)

    def withdraw(self, sent: SentRequest) -> None:
        """Stop looking for a request, once all of its attempts have ended."""
        if all(attempt.has_ended for attempt in self._announced[sent].attempts):
            del self._announced[sent]

    def take_request(self, connection: ProxyConnection, raw: bytes) -> TracedFrame | None:
        """Recognise a frame from a client. Return None if it was not announced."""
        expected = [
            sent
            for sent, request in self._announced.items()
            if sent.server == connection.dst and not request.is_recognised
        ]
        if not expected:
            return None
        frame = decode(raw)
        # Two connections may carry equal frames. They arrive in the order of their announcements.
        original = next((sent.frame for sent in expected if sent.frame == frame), None)
        found = {
            sent.request_id: self._announced[sent] for sent in expected if sent.frame is original
        }
        if not found:
            return None
        for request in found.values():
            request.is_recognised = True
        self._unreplied.setdefault(connection, {}).update(found)
        return TracedFrame(list(found.values()), AttemptStage.REQUEST_LOST)

    def take_reply(self, connection: ProxyConnection, raw: bytes) -> TracedFrame | None:
        """Recognise a frame from a server. Return None if it replies to no announced request."""
        unreplied = self._unreplied.get(connection)
        if not unreplied:
            return None
        try:
            frame = decode(raw)
        except DecodeError:
            return None  # the client reports what a user's program has sent
        found = [unreplied.pop(number) for number in _request_ids(frame) if number in unreplied]
        if not found:
            return None
        is_refusal = isinstance(frame, ClientReply) and not isinstance(frame.body, Result)
        loss = AttemptStage.REFUSAL_LOST if is_refusal else AttemptStage.ANSWER_LOST
        return TracedFrame(found, loss)


def _request_ids(reply: Frame) -> tuple[int, ...]:
    if isinstance(reply, ClientReply):
        return (reply.id,)
    return reply.ids if isinstance(reply, Results) else ()
