"""The clients of each side of the network, with their pending or answered requests."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from textual.geometry import Region

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.explain.requests import missed_write
from raftviz.model.attempt_view import AttemptView
from raftviz.model.events import AttemptStage, Outcome
from raftviz.model.link_rules import CLIENT
from raftviz.model.operation_view import OperationView
from raftviz.model.server_view import ServerView
from raftviz.model.text.attempts import refusal_labels
from raftviz.model.view import ClusterView
from raftviz.picture.cells.seats import Seating
from raftviz.picture.content.requests import (
    client_letter,
    current_operations,
    followed_redirect,
    rivals_of,
    server_of,
)
from raftviz.viewer.partition import Division

CLIENT_NAME = "client"
"""The title of a picture's only client."""
LISTED = 3
"""The most requests that a box lists."""
MIN_LISTING_WIDTH = 21
"""The narrowest box that lists several requests of a load, each with its result beside it."""
REPLY_SECONDS = 0.4
"""How long the wire of a reply stays, in simulated seconds."""
BRIEF_REPLY_SECONDS = 0.02
"""What replaces ``REPLY_SECONDS`` where the wire would outlast several scenes or pages."""


@value
class Wire:
    """The wire between a client and the server that has or had its request."""

    server: ServerId
    is_reply: bool
    """Whether the wire points to the client."""
    is_lost: bool
    """Whether the wire ends in a ×."""
    refusal: tuple[str, ...] = ()
    """The forms of the label of a reply that is no answer, such as a redirect; longest first."""


@value
class Client:
    """A client box. ``operations`` are oldest first; ``more`` pending ones are not among them."""

    region: Region
    name: str
    operations: tuple[OperationView, ...]
    more: int = 0
    can_write: bool = False
    """Whether an idle client names the key that gives it a request."""
    lacking_writes: frozenset[int] = frozenset()
    """The ids of the reads whose answer lacks an acknowledged write."""
    action: str = "writes"
    """What an idle client says that the key w does."""


def clients_of(
    view: ClusterView,
    seating: Seating,
    division: Division,
    *,
    can_write: bool = False,
    omits_idle: bool = False,
) -> list[Client]:
    """Return a client for each side that has room for one. It keeps its seat and its name.

    With ``omits_idle``, only the sides with requests have one, or else the leader's.
    """
    seated = [side for side, region in enumerate(seating.clients) if region]
    if not seated:
        return []
    side_of = {server: side for side in seated for server in seating.groups[side]}
    requests: dict[int, list[OperationView]] = {side: [] for side in seated}
    for operation in current_operations(view, division):
        server = server_of(operation)
        side = side_of[server] if server in side_of else seated[0]
        requests[side].append(operation)
    if omits_idle:
        leaders_side = side_of[view.leader] if view.leader in side_of else seated[0]
        seated = [side for side in seated if requests[side]] or [leaders_side]
    action = "writes" if view.settings.supports.key_value else "proposes"
    clients = []
    by_lowest_id = sorted(seated, key=lambda side: seating.groups[side])  # lessons name client A
    for number, side in enumerate(by_lowest_id):
        name = f"client {client_letter(number)}" if len(seated) > 1 else CLIENT_NAME
        idle = Client(seating.clients[side], name, (), can_write=can_write, action=action)
        clients.append(_with_requests(idle, view, requests[side]) if requests[side] else idle)
    return clients


def _with_requests(client: Client, view: ClusterView, requests: list[OperationView]) -> Client:
    """Return a client with its side's requests, which are oldest first.

    Under load it lists the latest requests. Otherwise it lists the last one and its rivals. In too
    few rows, a rival that has gone on since the last one ended takes precedence.
    """
    region = client.region
    *earlier, latest = requests
    if view.load:
        capacity = _rows_of(region) if region.width >= MIN_LISTING_WIDTH else 1
        shown = requests[-capacity:]
    else:
        rivals = rivals_of(latest, earlier)
        rivals.sort(key=lambda rival: rival.outcome is not Outcome.OK)  # successes give way first
        by_priority = sorted([*rivals, latest], key=lambda each: _has_gone_on(each, latest))
        shown = by_priority[-_rows_of(region) :]
        shown.sort(key=lambda operation: operation.id)
    has_several = view.load or len({operation.server for operation in shown}) > 1
    return replace(
        client,
        name="clients" if has_several and client.name == CLIENT_NAME else client.name,
        operations=tuple(shown),
        more=_pending(requests) - _pending(shown),
        lacking_writes=frozenset(read.id for read in shown if missed_write(read, view)),
    )


def _has_gone_on(earlier: OperationView, latest: OperationView) -> bool:
    """Return whether an earlier request has been resent, or has ended, since the latest ended."""
    if latest.returned is None:
        return False
    is_resent = earlier.attempt is not None and earlier.attempt.began > latest.returned
    has_ended = earlier.returned is not None and earlier.returned > latest.returned
    return is_resent or has_ended


def _rows_of(region: Region) -> int:
    """Return how many requests a client's region can list: at least one."""
    rows_inside_border = region.height - 2
    return max(min(rows_inside_border, LISTED), 1)


def _pending(operations: Sequence[OperationView]) -> int:
    """Return how many of the operations have no result yet."""
    return sum(1 for operation in operations if operation.outcome is None)


# --- Wires -------------------------------------------------------------------------------------


def wires_of(
    client: Client,
    view: ClusterView,
    virtual: float,
    *,
    has_brief_reply: bool = False,
    set_up_end: int = 0,
) -> list[Wire]:
    """Return a client's wires, at most one to each server, the most important first.

    They show its latest request, the others that it lists as pending or that ended after it, and
    the redirect that the latest has just followed. ``virtual`` is the present simulated time. A
    reply has no wire if it came during a lesson's set-up, up to the event ``set_up_end``.
    """
    if not client.operations:
        return []
    since = virtual - (BRIEF_REPLY_SECONDS if has_brief_reply else REPLY_SECONDS)
    *earlier, latest = client.operations
    pending = [each for each in earlier if each.outcome is None]
    ended = [] if view.load else [each for each in earlier if each.outcome is not None]
    ended_later = [each for each in ended if _has_gone_on(each, latest)]
    operations = latest, *reversed(pending), *reversed(ended_later)
    current = [each for each in operations if not _was_answered_by(set_up_end, each)]
    wires = [_wire(operation, view, since) for operation in current]
    redirect = followed_redirect(latest)
    if redirect is not None and redirect.ended is not None and redirect.ended >= since:
        wires.append(_reply(latest, redirect))
    by_server: dict[ServerId, Wire] = {}
    for wire in filter(None, wires):
        by_server.setdefault(wire.server, wire)
    return list(by_server.values())


def _was_answered_by(event: int, operation: OperationView) -> bool:
    """Return whether a server's reply has ended a request no later than an event."""
    return operation.replied_by is not None and operation.returned_in <= event


def _wire(operation: OperationView, view: ClusterView, since: float) -> Wire | None:
    """Return the wire of a request that is pending, or has ended at the time ``since`` or later."""
    asked = server_of(operation)
    server = view.servers.get(asked) if asked else None
    if server is None:
        return None
    if operation.returned is not None:
        if operation.returned < since:
            return None
        if server.process.spawned_in > operation.returned_in:
            return None  # the request went to an earlier process
        if operation.replied_by and not server.process.alive:
            return None
    if operation.attempt is None:
        return _wire_without_attempts(operation, server, view)
    return _wire_of_attempt(operation, operation.attempt, view)


def _wire_of_attempt(
    operation: OperationView, attempt: AttemptView, view: ClusterView
) -> Wire | None:
    """Return the wire of an operation's latest attempt. A timeout without a loss has none."""
    if attempt.stage.is_reply:
        is_current = operation.outcome is None or operation.replied_by
        return _reply(operation, attempt) if is_current else None
    if attempt.loss is not None:
        return Wire(attempt.server, is_reply=attempt.is_reply_lost, is_lost=True)
    if attempt.stage in (AttemptStage.UNREACHABLE, AttemptStage.DISCONNECTED):
        return Wire(attempt.server, is_reply=False, is_lost=True)
    if attempt.ended is not None or operation.outcome is not None:
        return None
    flight = view.flight_of(operation)
    is_reply = flight is not None and flight.dst == CLIENT
    return Wire(attempt.server, is_reply=is_reply, is_lost=False)


def _reply(operation: OperationView, attempt: AttemptView) -> Wire:
    """Return the wire of the reply that has ended an attempt."""
    refusal = refusal_labels(operation, attempt)
    return Wire(attempt.server, is_reply=True, is_lost=False, refusal=refusal)


def _wire_without_attempts(
    operation: OperationView, server: ServerView, view: ClusterView
) -> Wire | None:
    """Return the wire of a load's request, or of one in an older recording.

    Only the first server and the one that replied are known.
    """
    if operation.replied_by:  # under load, the wire would flicker between requests and replies
        return Wire(server.id, is_reply=not view.load, is_lost=False)
    if not view.load and any(other.attempts for other in view.operations):
        return None  # the request is still in the client's queue
    if not (server.process.alive or operation.server):
        return None  # the client has gone on to another server
    link = view.client_links.get((CLIENT, server.id))
    is_lost = not server.process.alive or (link is not None and link.is_broken)
    if operation.outcome is None or is_lost or view.load:
        return Wire(server.id, is_reply=False, is_lost=is_lost)
    return None
