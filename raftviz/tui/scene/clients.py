"""The clients of each side of the network, with their pending or answered requests."""

from __future__ import annotations

from collections.abc import Sequence

from rich.style import Style
from textual.geometry import Region

from raft.core.messages import ServerId
from raft.core.value import value
from raft.printable import printable
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.link_rules import CLIENT
from raftviz.model.text.events import operation_text
from raftviz.model.view import ClusterView, OperationView
from raftviz.tui.draw.box import ROUNDED, draw_box
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards.parts import fitting
from raftviz.tui.scene.seats import Seating

LISTED = 3
"""The most requests that a box lists."""
REPLY_SECONDS = 0.4
"""How long the wire of a reply stays, in simulated seconds."""
LONGEST_VALUE = 40


@value
class Wire:
    """The wire between a client and the server that it asked."""

    server: ServerId
    is_reply: bool
    is_lost: bool


@value
class Client:
    """A client box. ``operations`` are oldest first; ``more`` pending ones are not among them."""

    region: Region
    name: str
    operations: tuple[OperationView, ...]
    more: int = 0
    can_write: bool = False
    """Whether the user may give an idle client a request."""


def clients_of(view: ClusterView, seating: Seating, *, can_write: bool = False) -> list[Client]:
    """Return a client for each side that has a request, or else one idle client.

    During a partition, answers from before it are left out: an old "OK" on the minority's side
    would suggest that the minority can commit.
    """
    boxes = [side for side, region in enumerate(seating.clients) if region]
    if not boxes:
        return []
    since = view.rewired_in if len(seating.groups) > 1 else 0
    home = {server: side for side in boxes for server in seating.groups[side]}
    requests: dict[int, list[OperationView]] = {}
    for operation in view.operations:
        if operation.outcome is None or operation.returned_in >= since:
            side = home.get(_server(view, operation) or CLIENT, boxes[0])
            requests.setdefault(side, []).append(operation)
    if not requests:
        region = seating.clients[home.get(view.leader or CLIENT, boxes[0])]
        return [Client(region, "client", (), can_write=can_write)]
    clients = []
    for number, side in enumerate(sorted(requests)):
        name = f"client {chr(ord('A') + number % 26)}" if len(requests) > 1 else "client"
        clients.append(_client(view, seating.clients[side], name, requests[side]))
    return clients


def _client(view: ClusterView, region: Region, name: str, requests: list[OperationView]) -> Client:
    """Choose what a box lists: the latest requests under load, otherwise those that overlap."""
    rows = min(region.height - 2, LISTED) if region.width > 20 else 1
    pending = sum(operation.outcome is None for operation in requests)
    *earlier, latest = requests
    if not view.load:
        earlier = [one for one in earlier if one.returned is None or one.returned > latest.invoked]
    shown = [*earlier, latest][-max(rows, 1) :]
    more = pending - sum(operation.outcome is None for operation in shown)
    return Client(region, "clients" if view.load else name, tuple(shown), more)


def _server(view: ClusterView, operation: OperationView) -> ServerId | None:
    """Return the server that has the request. A client that names none looks for the leader."""
    if operation.outcome is not None or operation.server:
        return operation.asked
    asked = view.servers.get(operation.asked or CLIENT)
    return operation.asked if asked and asked.alive else view.leader or operation.asked


def wire_of(client: Client, view: ClusterView, virtual: float) -> Wire | None:
    """Return the wire of the client's latest request, while it is pending or just answered."""
    if not client.operations:
        return None
    operation = client.operations[-1]
    server = view.servers.get(_server(view, operation) or CLIENT)
    if server is None:
        return None
    if operation.returned is None:
        link = view.client_links.get((CLIENT, server.id))
        return Wire(server.id, False, not server.alive or (link is not None and link.blocked))
    if virtual - operation.returned > REPLY_SECONDS:
        return None
    if operation.outcome is Outcome.OK or (operation.outcome is Outcome.FAILED and server.alive):
        return Wire(server.id, not view.load, False) if server.alive else None
    return Wire(server.id, False, True)


def draw_client(canvas: Canvas, client: Client, palette: Palette) -> None:
    """Draw a client: in a box, or in a single row without one."""
    x, y, width, height = client.region
    more = f" +{client.more} " if client.more else ""
    if height < 3:
        _draw_row(canvas, client, more.rstrip(), palette)
        return
    operations = client.operations
    is_stacked = len(operations) == 1 and height > 3
    draw_box(canvas, client.region, ROUNDED, palette.dim, palette.text)
    canvas.text(x + 2, y, f" {client.name} ", palette.dim, width - 3)
    if more:
        more = fitting((f"{more}waiting ", more), width - 3)
        canvas.text(x + width - 2 - len(more), y + height - 1, more, palette.dim)
    if not operations:
        canvas.text(x + 2, y + 1, "idle", palette.dim)
        if client.can_write:
            place = (x + 2, y + 2) if height > 3 else (x + 2, y + 1)
            canvas.spans(*place, (("w", palette.strong), (" writes", palette.dim)))
    elif is_stacked:
        results, style = _result(operations[0], palette)
        canvas.text(x + 2, y + 1, fitting(_request(operations[0]), width - 3), palette.strong)
        canvas.text(x + 2, y + 2, fitting(results, width - 3), style)
    else:
        _draw_list(canvas, Region(x + 2, y + 1, width - 3, height - 2), operations, palette)


def _draw_row(canvas: Canvas, client: Client, more: str, palette: Palette) -> None:
    x, y, width, _ = client.region
    if not client.operations:
        forms = ("client: w writes", "client: idle") if client.can_write else ("client: idle",)
        canvas.text(x, y, fitting(forms, width), palette.dim)
        return
    end = _draw_list(canvas, Region(x, y, width - len(more), 1), client.operations, palette)
    canvas.text(end, y, more, palette.dim)


def _draw_list(
    canvas: Canvas, region: Region, operations: Sequence[OperationView], palette: Palette
) -> int:
    """Draw each request with its result beside it. Return where the last line ends."""
    results = [_result(operation, palette) for operation in operations]
    room = region.width - 1 - min(max(width_of(forms[-1]) for forms, _ in results), 8)
    requests = [fitting(_request(operation), room) for operation in operations]
    end = column = region.x + max(map(width_of, requests)) + 1
    for y, (request, (forms, style)) in enumerate(zip(requests, results, strict=True), region.y):
        canvas.text(region.x, y, request, palette.strong)
        end = canvas.text(column, y, fitting(forms, region.right - column), style)
    return end


def _request(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a request, longest first."""
    text = operation_text(operation)
    if operation.kind is OperationKind.PUT:
        return text, text.removeprefix("put ")
    return text, f"{operation.kind.name[:3].lower()} {printable(operation.key, LONGEST_VALUE)}"


def _result(operation: OperationView, palette: Palette) -> tuple[tuple[str, ...], Style]:
    """Return the forms of a request's result, longest first, and their style."""
    if operation.outcome is None:
        return ("waiting…", "…"), palette.text
    if operation.outcome is Outcome.FAILED:
        return ("× failed", "×"), palette.bad_bold
    if operation.outcome is Outcome.UNKNOWN:
        return ("? outcome unknown", "? unknown", "?"), palette.warn_bold
    good = palette.style("success", bold=True)
    if operation.kind is not OperationKind.GET:
        return ("✓ OK",), good
    if not operation.found:
        return ("✓ not found", "✓ none"), good
    key, answer = (printable(part, LONGEST_VALUE) for part in (operation.key, operation.answer))
    return (f"✓ {key}={answer}", f"✓ {answer}"), good
