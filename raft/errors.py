"""How a request to a cluster can fail, and what is certain then.

With ``OutcomeUnknownError`` the request may have been carried out. With ``LaggingError`` a part of
it was: the new server is a learner. With every other error nothing was done. Messages may quote
what a server said: pass them through ``raft.printable`` before you show them.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, ClassVar

from raft.core.compat import keep_old_names
from raft.core.messages import ServerId
from raft.core.ready import Refusal

if TYPE_CHECKING:
    from raft.wire.frames import Status


class RaftError(Exception):
    """A request to the cluster failed. A traceback also shows the ``advice``."""

    advice: ClassVar[str] = ""
    """What to do about it, if the message does not say so."""

    def __init__(self, message: str) -> None:
        super().__init__(message)
        if self.advice:
            self.add_note(self.advice)


class UnreachableError(RaftError):
    """A server cannot be reached, or did not answer in time."""

    advice = "see whether it runs, and listens there"

    def __init__(self, server: ServerId, reason: str) -> None:
        super().__init__(f"server {server}: {reason}")
        self.server = server
        self.reason = reason


class AccessDeniedError(UnreachableError):
    """A server runs but refuses this client: cluster, secret or server id do not match."""

    advice = "it will not change its mind: compare what both of you were told"


class UnknownServerError(RaftError):
    """The caller named a server whose address this handle does not know."""

    advice = "a member that was added is known once the handle has asked for the members"

    def __init__(self, server: ServerId, known: Iterable[ServerId]) -> None:
        ids = ", ".join(map(str, sorted(known)))
        super().__init__(f"there is no server {server} in this cluster: there are {ids}")
        self.server = server


class NotLeaderError(RaftError):
    """The server that the caller named does not lead; ``leader`` does, as far as it knows."""

    advice = "ask the leader, or no server in particular"

    def __init__(self, server: ServerId, leader: ServerId | None) -> None:
        who = "knows of no leader" if leader is None else f"says that server {leader} leads"
        super().__init__(f"server {server} does not lead; it {who}")
        self.server = server
        self.leader = leader


class NoLeaderError(RaftError):
    """No leader was found in time; the message says what each server answered."""

    advice = (
        "nothing was done: try again, once a majority of the servers runs; if a majority is lost "
        "for good, see raft new-cluster --help"
    )


class InvalidRequestError(RaftError):
    """The leader refused the request because of its content."""

    advice = "asking again will not help: change the request"


class OutcomeUnknownError(RaftError):
    """The answer was lost: the command may have taken effect, may still do so, or never.

    The client does not send it again: only the application knows whether it may be carried out
    twice.
    """

    advice = "read what became of it before doing it again"


class DeclinedError(RaftError):
    """A server did not carry out a request, for ``reason``; ``detail`` is its message.

    If the reason may pass by itself, the request is repeated until its time is up.
    """

    passes: ClassVar[bool] = False
    """The reason may pass by itself."""

    def __init__(self, server: ServerId, reason: Refusal, detail: str) -> None:
        super().__init__(f"server {server}: {detail}")
        self.server = server
        self.reason = reason
        self.detail = detail


class TransferringError(DeclinedError):
    """Leadership is being handed over."""

    advice = "try again when another server leads"
    passes = True


class BusyError(DeclinedError):
    """Too many requests wait at the leader already."""

    advice = "send less at once, or try again later"
    passes = True


class NoCommitYetError(DeclinedError):
    """The server does not know enough about what is committed.

    Either a new leader cannot change the members yet: it has not committed an entry of its term, or
    not heard from all servers that the change needs. Or a read with ``Consistency.STALE`` reached a
    server to which no leader has spoken since it started.
    """

    advice = "try again; if it stays so, the leader reaches no majority"
    passes = True


class ChangeInProgressError(DeclinedError):
    """Another change of the members is still going on."""

    advice = "try again; if it stays so, the change reaches no majority"
    passes = True


class ConfigurationMovedError(DeclinedError):
    """The members have changed since the index that was expected."""

    advice = "look at the members again before you change them"


class ImpossibleError(DeclinedError):
    """The change, or the target of the transfer, is impossible with the present members."""


class SilentError(DeclinedError):
    """The change needs servers that do not answer: without them nothing would be committed."""

    advice = (
        "start them first, or remove those that are down; a change that is forced (--force, "
        "force=True) is made all the same, and may stop the cluster until they are back"
    )


class NotInTimeError(RaftError):
    """A condition did not become true in time; ``status`` is the last one seen, or None."""

    advice = "wait on, or see in the status what is in the way"

    def __init__(self, timeout: float | None, status: Status | None, why: str = "") -> None:
        seen = why or (str(status) if status else "no server answered")
        within = "" if timeout is None else f" within {timeout:g} s"
        super().__init__(f"what was waited for did not come{within}; the last was: {seen}")
        self.status = status


class LaggingError(RaftError):
    """A new server was added as a learner, but did not become a voter, because it lags perhaps."""

    advice = "see whether it runs and keeps up; then promote it, or remove it"


class GivenUpError(DeclinedError):
    """The transfer of leadership was begun and did not succeed."""

    advice = "see with the status of the servers whether that one keeps up, and try again"


DECLINED: dict[Refusal, type[DeclinedError]] = {
    Refusal.TRANSFERRING: TransferringError,
    Refusal.BUSY: BusyError,
    Refusal.NO_COMMIT_YET: NoCommitYetError,
    Refusal.CHANGE_IN_PROGRESS: ChangeInProgressError,
    Refusal.CONFIGURATION_MOVED: ConfigurationMovedError,
    Refusal.IMPOSSIBLE: ImpossibleError,
    Refusal.GIVEN_UP: GivenUpError,
    Refusal.SILENT: SilentError,
}
"""The error for each reason."""


keep_old_names(__name__)
