"""The clients of each side of the network, with their pending or answered requests."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Mapping, Sequence
from string import ascii_uppercase
from typing import NamedTuple, assert_never

from rich.style import Style
from textual.geometry import Region, Spacing

from raft.core.messages import ServerId
from raft.core.value import value
from raft.printable import printable
from raftviz.model.events import Mismatch, OperationKind, Outcome
from raftviz.model.explain.requests import missed_write
from raftviz.model.link_rules import CLIENT
from raftviz.model.operation_view import OperationView
from raftviz.model.text.values import operation_text, value_text
from raftviz.model.view import ClusterView
from raftviz.tui.draw.box import ROUNDED, draw_box
from raftviz.tui.draw.canvas import Canvas, fit_or_clip, width_of
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.seats import Seating
from raftviz.tui.scene.sizes import CLIENT_SIZE

LISTED = 3
"""The most requests that a box lists."""
MIN_LISTING_WIDTH = 21
"""The narrowest box that lists several requests of a load, each with its result beside it."""
WAITING = "waiting…"
RESULT_COLUMNS = len(WAITING)
"""The most columns that a request gives up so that its result fits beside it."""
BOX_PADDING = Spacing(top=1, right=1, bottom=1, left=2)
"""From the edges of a box to its text: the border, and a blank column on the left."""
REPLY_SECONDS = 0.4
"""How long the wire of a reply stays, in simulated seconds."""
BRIEF_REPLY_SECONDS = 0.02
"""What replaces ``REPLY_SECONDS`` where the wire would outlast several scenes or pages."""
LONGEST_TEXT = 80
"""The most characters of a request to the user's own state machine, or of its answer."""
LONGEST_VALUE = 40
"""The most characters of a key or a value that are shown. No box is wider."""


@value
class Wire:
    """The wire between a client and the server that has or had its request."""

    server: ServerId
    is_reply: bool
    """Whether the wire points to the client."""
    is_lost: bool
    """Whether the wire ends in a ×."""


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


class _Result(NamedTuple):
    """The text of a request's result."""

    forms: tuple[str, ...]
    """Longest first."""
    style: Style


# --- What the clients show ---------------------------------------------------------------------


def clients_of(view: ClusterView, seating: Seating, *, can_write: bool = False) -> list[Client]:
    """Return a client for each side that has a request, or else one idle client by the leader."""
    if not any(seating.clients):
        return []
    side_of = _client_sides(seating)
    requests: dict[int, list[OperationView]] = {}
    for operation in _current_operations(view, seating):
        side = side_of[_server(view, operation)]
        requests.setdefault(side, []).append(operation)
    if not requests:
        region = seating.clients[side_of[view.leader]]
        action = "writes" if view.settings.supports.key_value else "proposes"
        return [Client(region, "client", operations=(), can_write=can_write, action=action)]
    clients = []
    by_lowest_id = sorted(requests, key=lambda side: seating.groups[side])  # lessons name client A
    for number, side in enumerate(by_lowest_id):
        letter = ascii_uppercase[number % len(ascii_uppercase)]
        name = f"client {letter}" if len(requests) > 1 else "client"
        clients.append(_client(view, seating.clients[side], name, requests[side]))
    return clients


def _client_sides(seating: Seating) -> Mapping[ServerId | None, int]:
    """Map each server to the number of the side whose client shows the requests to that server.

    A side is a part of a partitioned network; a whole network has one. That is the server's own
    side if it has room for a client. For any other key it is the first side that has room, and
    there must be one.
    """
    sides = [side for side, region in enumerate(seating.clients) if region]
    side_of: dict[ServerId | None, int] = defaultdict(lambda: sides[0])
    for side in sides:
        for server in seating.groups[side]:
            side_of[server] = side
    return side_of


def _current_operations(view: ClusterView, seating: Seating) -> Sequence[OperationView]:
    """Return the operations that a client may show, oldest first.

    During a partition, answers from before it are left out: an old "OK" on the minority's side
    would suggest that the minority can commit.
    """
    since = view.rewired_in if len(seating.groups) > 1 else 0
    return [
        operation
        for operation in view.operations
        if operation.outcome is None or operation.returned_in >= since
    ]


def _client(view: ClusterView, region: Region, name: str, requests: list[OperationView]) -> Client:
    """Return the client in ``region`` for a side's requests, which are oldest first.

    Under load it lists the latest requests. Otherwise it lists the last one and its rivals.
    """
    *earlier, latest = requests
    if view.load:
        capacity = _rows_of(region) if region.width >= MIN_LISTING_WIDTH else 1
        shown = requests[-capacity:]
    else:
        rivals = _rivals(latest, earlier)
        rivals.sort(key=lambda rival: rival.outcome is not Outcome.OK)  # successes give way first
        shown = [*rivals, latest][-_rows_of(region) :]
        shown.sort(key=lambda operation: operation.id)
    has_several = view.load or len({operation.server for operation in shown}) > 1
    return Client(
        region=region,
        name="clients" if has_several else name,
        operations=tuple(shown),
        more=_pending(requests) - _pending(shown),
        lacking_writes=frozenset(read.id for read in shown if missed_write(read, view)),
    )


def _rivals(latest: OperationView, earlier: Sequence[OperationView]) -> list[OperationView]:
    """Return the earlier requests whose outcomes the user compares with that of the latest.

    These were still pending when it was invoked, or they asked another server for the same kind of
    operation just before it, as a write to each side of a partition does.
    """
    last_by_server = {latest.server: latest.id}
    for operation in reversed(earlier):
        if not (latest.server and operation.server) or operation.kind is not latest.kind:
            break
        last_by_server.setdefault(operation.server, operation.id)
    rivals = []
    for operation in earlier:
        overlaps = operation.returned is None or operation.returned > latest.invoked
        if overlaps or operation.id in last_by_server.values():
            rivals.append(operation)
    return rivals


def _rows_of(region: Region) -> int:
    """Return how many requests a client's region can list: at least one."""
    rows_inside_border = region.height - 2
    return max(min(rows_inside_border, LISTED), 1)


def _pending(operations: Sequence[OperationView]) -> int:
    """Return how many of the operations have no result yet."""
    return sum(1 for operation in operations if operation.outcome is None)


def _server(view: ClusterView, operation: OperationView) -> ServerId | None:
    """Return the server that has or had a request, or None if that is unknown.

    That is the server that has answered, or else the one that the client asked. If a pending
    request is addressed to the leader and the server that was asked is dead, the request is
    presumed to go to the current leader, if there is one.
    """
    if _has_answer(operation) and operation.replied_by:
        return operation.replied_by
    if operation.outcome is not None or operation.server:
        return operation.asked
    asked = view.servers.get(operation.asked) if operation.asked else None
    if asked is not None and asked.process.alive:
        return operation.asked
    return view.leader or operation.asked


def wire_of(
    client: Client, view: ClusterView, virtual: float, *, has_brief_reply: bool = False
) -> Wire | None:
    """Return the wire of the client's latest request, while it is pending or just answered.

    ``virtual`` is the present simulated time. Only a dead server or a blocked link gets a ×. A
    reply whose sender is unknown has no wire.
    """
    if not client.operations:
        return None
    operation = client.operations[-1]
    asked = _server(view, operation)
    server = view.servers.get(asked) if asked else None
    if server is None:
        return None
    link = view.client_links.get((CLIENT, server.id))
    is_blocked = link is not None and link.blocked
    request = Wire(server.id, is_reply=False, is_lost=is_blocked or not server.process.alive)
    if operation.returned is None:
        may_be_elsewhere = operation.kind.is_read and server.id != operation.asked
        return None if may_be_elsewhere else request  # a follower can serve a retried read
    if virtual - operation.returned > (BRIEF_REPLY_SECONDS if has_brief_reply else REPLY_SECONDS):
        return None
    if server.process.spawned_in > operation.returned_in:
        return None  # the request went to an earlier process
    if view.load:
        return request  # the wire would flicker between requests and replies
    if not _has_answer(operation):
        if request.is_lost:
            return request
        if not _is_prompt_refusal(operation):
            return None
    if server.id != operation.replied_by or not server.process.alive:
        return None
    return Wire(server.id, is_reply=True, is_lost=False)


def _has_answer(operation: OperationView) -> bool:
    """Return whether a server certainly replied. Any other failure may be the client's timeout."""
    return operation.outcome is Outcome.OK or operation.mismatch is not Mismatch.NONE


def _is_prompt_refusal(operation: OperationView) -> bool:
    """Return whether a request failed too soon for a timeout, as one to a follower does."""
    if operation.outcome is not Outcome.FAILED or operation.returned is None:
        return False
    return operation.returned - operation.invoked < REPLY_SECONDS


# --- Drawing -----------------------------------------------------------------------------------


def draw_client(canvas: Canvas, client: Client, palette: Palette) -> None:
    """Draw a client: in a box, or in a single row if its region is too short for one."""
    if client.region.height < CLIENT_SIZE.height:
        _draw_row(canvas, client, palette)
        return
    inside = client.region.shrink(BOX_PADDING)
    _draw_border(canvas, client, inside, palette)
    if not client.operations:
        _draw_idle(canvas, inside, client, palette)
    elif len(client.operations) == 1 and inside.height > 1:
        _draw_stacked(canvas, inside, client, palette)
    else:
        _draw_list(canvas, inside, client, palette)


def _draw_border(canvas: Canvas, client: Client, inside: Region, palette: Palette) -> None:
    """Draw a client's box, with its name on top and the number of unlisted requests below."""
    draw_box(canvas, client.region, ROUNDED, palette.dim, palette.text)
    canvas.text(inside.x, client.region.y, f" {client.name} ", palette.dim, inside.width)
    if client.more:
        more = fit_or_clip((f" +{client.more} waiting ", f" +{client.more} "), inside.width)
        canvas.text(inside.right - 1 - len(more), inside.bottom, more, palette.dim)


def _draw_idle(canvas: Canvas, inside: Region, client: Client, palette: Palette) -> None:
    """Write "idle" in a box, and below it the key that writes. In one row, the key covers it."""
    canvas.text(inside.x, inside.y, "idle", palette.dim)
    if client.can_write:
        y = inside.y + 1 if inside.height > 1 else inside.y
        canvas.spans(inside.x, y, (("w", palette.strong), (f" {client.action}", palette.dim)))


def _draw_stacked(canvas: Canvas, inside: Region, client: Client, palette: Palette) -> None:
    """Draw a client's only request, with its result below it."""
    (operation,) = client.operations
    result = _result(operation, client, palette)
    canvas.text(inside.x, inside.y, fit_or_clip(_request(operation), inside.width), palette.strong)
    canvas.text(inside.x, inside.y + 1, fit_or_clip(result.forms, inside.width), result.style)


def _draw_row(canvas: Canvas, client: Client, palette: Palette) -> None:
    """Draw a client without a box: its request, the result, and the number of unlisted requests."""
    x, y, width, _ = client.region
    if not client.operations:
        offer = f"client: w {client.action}"
        forms = (offer, "client: idle") if client.can_write else ("client: idle",)
        canvas.text(x, y, fit_or_clip(forms, width), palette.dim)
        return
    more = f" +{client.more}" if client.more else ""
    end = _draw_list(canvas, Region(x, y, width - len(more), 1), client, palette)
    canvas.text(end, y, more, palette.dim)


def _draw_list(canvas: Canvas, region: Region, client: Client, palette: Palette) -> int:
    """Draw each request in a row, with the results aligned beside them.

    Return the column at which the last row ends.
    """
    results = [_result(operation, client, palette) for operation in client.operations]
    requests = _shortened_requests(client.operations, results, region.width)
    result_x = region.x + max(width_of(request) for request in requests) + 1
    end = result_x
    for y, (request, result) in enumerate(zip(requests, results, strict=True), start=region.y):
        canvas.text(region.x, y, request, palette.strong)
        end = canvas.text(
            result_x, y, fit_or_clip(result.forms, region.right - result_x), result.style
        )
    return end


def _shortened_requests(
    operations: Sequence[OperationView], results: Sequence[_Result], width: int
) -> list[str]:
    """Return the text of each request, leaving room in ``width`` for the shortest results.

    A request gives up its verb if that makes room for a result in words: a bare sign says little.
    """
    result_width = max(width_of(result.forms[-1]) for result in results)
    request_width = max(width_of(_request(operation)[-1]) for operation in operations)
    if any(operation.outcome is not Outcome.OK for operation in operations):
        result_width = max(result_width, width - request_width - 1)
    room = width - min(result_width, RESULT_COLUMNS) - 1
    return [fit_or_clip(_request(operation), room) for operation in operations]


def _request(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a request, longest first."""
    text = operation_text(operation)
    if operation.kind is OperationKind.PUT:
        return text, text.removeprefix("put ")
    if operation.kind.is_text:
        return operation_text(operation, LONGEST_TEXT), printable(operation.key, LONGEST_TEXT)
    verb = operation.kind.name[:3].lower()  # such as "get" or "del"
    return text, f"{verb} {printable(operation.key, LONGEST_VALUE)}"


def _result(operation: OperationView, client: Client, palette: Palette) -> _Result:
    """Return the text and the style of a request's result, or of the wait for it."""
    match operation.outcome:
        case None:
            return _Result((WAITING, "waiting", "…"), palette.text)
        case Outcome.FAILED:
            return _Result(("× failed", "failed", "×"), palette.bad_bold)
        case Outcome.UNKNOWN:
            return _Result(("? outcome unknown", "? unknown", "unknown", "?"), palette.warn_bold)
        case Outcome.OK if operation.id in client.lacking_writes:
            return _Result(_lacking_write(operation), palette.warn_bold)
        case Outcome.OK:
            return _Result(_success(operation), palette.style("success", bold=True))
        case _:
            assert_never(operation.outcome)


def _success(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a successful operation's result, longest first."""
    if operation.kind.is_text:
        return (f"✓ {value_text(operation.answer, LONGEST_TEXT)}",)
    if operation.kind is not OperationKind.GET:
        return ("✓ OK",)
    if not operation.found:
        return "✓ not found", "✓ none"
    key = printable(operation.key, LONGEST_VALUE)
    answer = printable(operation.answer, LONGEST_VALUE)
    return f"✓ {key}={answer}", f"✓ {answer}"


def _lacking_write(read: OperationView) -> tuple[str, ...]:
    """Return the forms of an answer that lacks an acknowledged write, longest first.

    They name no cause: the server may lag behind, or the write may be lost.
    """
    if not read.found:
        return "not found!", "none!"
    key = printable(read.key, LONGEST_VALUE)
    answer = printable(read.answer, LONGEST_VALUE)
    return f"{key}={answer}, not latest", f"{key}={answer}!", f"{answer}!"
