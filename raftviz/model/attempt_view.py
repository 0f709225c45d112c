"""A viewer's knowledge of one attempt of a client to get an operation answered."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from raft.core.messages import ServerId
from raft.core.value import value
from raft.wire.frames import ReadServed
from raftviz.model.events import AttemptChanged, AttemptStage


@value
class AttemptView:
    """One request to one server, and what came of it. Times are simulated.

    The fields up to ``leader`` are those of the latest ``AttemptChanged``.
    """

    number: int
    server: ServerId
    stage: AttemptStage
    request_id: int = 0
    opens_session: bool = False
    session: int = 0
    serial: int = 0
    leader: ServerId = ServerId(0)
    began: float = 0.0
    sent: float | None = None
    """When the request left; None if the client has had no connection."""
    loss: AttemptStage | None = None
    """What the network has dropped. Unlike ``stage``, this stays when the attempt ends."""
    lost: float | None = None
    ended: float | None = None
    read: ReadServed | None = None
    """The server's report on how it served this read, with only this attempt's request id."""

    @property
    def is_reply_lost(self) -> bool:
        """Whether the server has replied, and the network has dropped that."""
        return self.loss in (AttemptStage.ANSWER_LOST, AttemptStage.REFUSAL_LOST)

    def after(self, change: AttemptChanged, now: float) -> AttemptView:
        """Return this attempt after an event about it."""
        stage = change.stage
        return AttemptView(
            number=self.number,
            server=self.server,
            stage=stage,
            request_id=change.request_id,
            opens_session=change.opens_session,
            session=change.session,
            serial=change.serial,
            leader=change.leader,
            began=self.began,
            sent=now if stage is AttemptStage.SENT else self.sent,
            loss=stage if stage.is_loss else self.loss,
            lost=now if stage.is_loss else self.lost,
            ended=now if stage.is_end else self.ended,
            read=self.read,
        )

    def as_events(self, operation_id: int) -> Iterator[tuple[float, AttemptChanged | ReadServed]]:
        """Yield the (time, payload) pairs from which a new view rebuilds this attempt."""
        latest = AttemptChanged(
            operation_id=operation_id,
            number=self.number,
            server=self.server,
            stage=self.stage,
            request_id=self.request_id,
            opens_session=self.opens_session,
            session=self.session,
            serial=self.serial,
            leader=self.leader,
        )
        if self.sent != self.began:
            yield self.began, replace(latest, stage=AttemptStage.CONNECTING)
        if self.sent is not None:
            yield self.sent, replace(latest, stage=AttemptStage.SENT)
            if self.read is not None:
                yield self.sent, self.read
        if self.loss is not None and self.lost is not None:
            yield self.lost, replace(latest, stage=self.loss)
        if self.ended is not None:
            yield self.ended, latest
