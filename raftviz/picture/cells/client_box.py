"""Draws a client's box: its requests with their servers, the results, and the reason for a failure.

The box says only what the client knows. What the network has dropped is on the wire.
"""

from __future__ import annotations

from collections.abc import Sequence

from rich.style import Style
from textual.geometry import Region, Spacing

from raftviz.model.events import OperationKind, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.text.attempts import failure_labels
from raftviz.picture.cells.box import ROUNDED, draw_box
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.clients import Client
from raftviz.picture.cells.results import RequestResult, result_of
from raftviz.picture.cells.sizes import CLIENT_SIZE
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.requests import (
    WAITING,
    request_forms,
    serial_of,
    server_of,
)
from raftviz.style.palette import Palette
from raftviz.style.widths import fit_or_clip, width_of

RESULT_COLUMNS = len(WAITING)
"""The most columns that a request gives up so that its result fits beside it."""
BOX_PADDING = Spacing(top=1, right=1, bottom=1, left=2)
"""From the edges of a box to its text: the border, and a blank column on the left."""


def draw_client(canvas: Canvas, client: Client, palette: Palette) -> None:
    """Draw a client: in a box, or in a single row if its region is too short for one."""
    if client.region.height < CLIENT_SIZE.height:
        _draw_row(canvas, client, palette)
        return
    inside = client.region.shrink(BOX_PADDING)
    _draw_border(canvas, client, inside, palette)
    if not client.operations:
        _draw_idle(canvas, inside, client, palette)
    elif _is_stacked(client, inside):
        _draw_stacked(canvas, inside, client, palette)
    else:
        _draw_list(canvas, inside, client, palette)


def _draw_border(canvas: Canvas, client: Client, inside: Region, palette: Palette) -> None:
    """Draw a client's box, with its name on top and a note below.

    The note is the number of unlisted requests, or why one has not succeeded, or a serial number.
    """
    draw_box(canvas, client.region, ROUNDED, palette.dim, palette.text)
    canvas.text(inside.x, client.region.y, _title(client, inside), palette.dim, inside.width)
    if client.more:
        more = fit_or_clip((f" +{client.more} waiting ", f" +{client.more} "), inside.width)
        canvas.text(inside.right - 1 - len(more), inside.bottom, more, palette.dim)
    elif explained := _explained_on_border(client):
        has_failed = explained.outcome is Outcome.FAILED
        reasons = failure_labels(explained)
        if len(client.operations) > 1:  # the sign tells which of the results is meant
            reasons = tuple(f"{'×' if has_failed else '?'} {reason}" for reason in reasons)
        _draw_note(canvas, client.region, reasons, palette.bad if has_failed else palette.warn)
    elif len(client.operations) == 1 and (serial := serial_of(client.operations[0])):
        _draw_note(canvas, client.region, (f"serial {serial}", f"#{serial}"), palette.text)


def _title(client: Client, inside: Region) -> str:
    """Return a box's title. It names the server of an only request that leaves no room for that."""
    plain = f" {client.name} "
    if not _is_stacked(client, inside):
        return plain
    (operation,) = client.operations
    if any(width_of(form) <= inside.width for form in _addressed_request(operation)):
        return plain
    titles = (f" {form} " for form in _addressed((client.name,), operation))
    return fit_or_clip((*titles, plain), inside.width)


def _is_stacked(client: Client, inside: Region) -> bool:
    """Return whether a box has a single request, and a row below that for its result."""
    return len(client.operations) == 1 and inside.height > 1


def _draw_note(canvas: Canvas, box: Region, forms: Sequence[str], style: Style) -> None:
    """Write a note at the right end of a box's bottom edge."""
    between_corners = box.width - 2
    note = fit_or_clip([f" {form} " for form in forms], between_corners)
    canvas.text(box.right - 1 - width_of(note), box.bottom - 1, note, style)


def _explained_on_border(client: Client) -> OperationView | None:
    """Return the latest request that has not succeeded, if the border is free for its reason."""
    if client.more or client.region.height < CLIENT_SIZE.height:
        return None
    return next(filter(failure_labels, reversed(client.operations)), None)


def _draw_idle(canvas: Canvas, inside: Region, client: Client, palette: Palette) -> None:
    """Write "idle" in a box, and below it the key that writes. In one row, the key covers it."""
    canvas.text(inside.x, inside.y, "idle", palette.dim)
    if client.can_write:
        y = inside.y + 1 if inside.height > 1 else inside.y
        canvas.spans(inside.x, y, (("w", palette.strong), (f" {client.action}", palette.dim)))


def _draw_stacked(canvas: Canvas, inside: Region, client: Client, palette: Palette) -> None:
    """Draw a client's only request, with its result below it."""
    (operation,) = client.operations
    result = _result(operation, client)
    request = fit_or_clip((*_addressed_request(operation), *request_forms(operation)), inside.width)
    canvas.text(inside.x, inside.y, request, palette.strong, inside.width)
    text = fit_or_clip(result.forms, inside.width)
    canvas.text(inside.x, inside.y + 1, text, _style(result, palette))


def _draw_row(canvas: Canvas, client: Client, palette: Palette) -> None:
    """Draw a client without a box: its request, the result, and the number of unlisted requests.

    Parentheses set a request apart from the cards beside it, unless its words need their room.
    """
    x, y, width, _ = client.region
    if not client.operations:
        offer = f"client: w {client.action}"
        forms = (offer, "client: idle") if client.can_write else ("client: idle",)
        canvas.text(x, y, fit_or_clip(forms, width), palette.dim)
        return
    more = f" +{client.more}" if client.more else ""
    request = request_forms(client.operations[-1])[0]
    opening, closing = "(", f"{more})"
    if width_of(f"{opening}{request} {WAITING}{closing}") > width:
        opening, closing = "", more
    start = canvas.text(x, y, opening, palette.dim)
    end = _draw_list(canvas, Region(start, y, x + width - start - len(closing), 1), client, palette)
    canvas.text(end, y, closing, palette.dim)


def _draw_list(canvas: Canvas, region: Region, client: Client, palette: Palette) -> int:
    """Draw each request in a row, with the results aligned beside them.

    Return the column at which the last row ends.
    """
    results = [_result(operation, client) for operation in client.operations]
    requests = _shortened_requests(client, results, region.width)
    result_x = region.x + max(width_of(request) for request in requests) + 1
    end = result_x
    for y, (request, result) in enumerate(zip(requests, results, strict=True), start=region.y):
        canvas.text(region.x, y, request, palette.strong)
        text = fit_or_clip(result.forms, region.right - result_x)
        end = canvas.text(result_x, y, text, _style(result, palette))
    return end


def _shortened_requests(client: Client, results: Sequence[RequestResult], width: int) -> list[str]:
    """Return the text of each request, leaving room in ``width`` for the shortest results.

    A request gives up its verb if that makes room for a result in words: a bare sign says little.
    """
    operations = client.operations
    result_width = max(width_of(result.forms[-1]) for result in results)
    request_width = max(width_of(request_forms(operation)[-1]) for operation in operations)
    if any(operation.outcome is not Outcome.OK for operation in operations):
        result_width = max(result_width, width - request_width - 1)
    room = width - min(result_width, RESULT_COLUMNS) - 1
    has_serial_on_border = len(operations) == 1 and client.region.height >= CLIENT_SIZE.height
    requests = []
    for operation in operations:
        addressed = _addressed_request(operation)
        forms = (*addressed, *request_forms(operation))
        if not has_serial_on_border:
            forms = _numbered(forms, operation)
        requests.append(fit_or_clip(forms, room))
    return requests


def _numbered(forms: tuple[str, ...], operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a request, first those with its serial number if it has one."""
    if serial := serial_of(operation):
        return (*(f"{form} #{serial}" for form in forms), *forms)
    return forms


def _addressed_request(operation: OperationView) -> tuple[str, ...]:
    """Return the forms of a request that name its server. Only a put gives up a word for that."""
    forms = request_forms(operation)
    return _addressed(forms if operation.kind is OperationKind.PUT else forms[:1], operation)


def _addressed(forms: Sequence[str], operation: OperationView) -> tuple[str, ...]:
    """Return each text followed by the server of a request; nothing if that server is unknown."""
    server = server_of(operation)
    if not server:
        return ()
    return tuple(f"{form}{arrow}S{server}" for form in forms for arrow in (" → ", "→"))


def _result(operation: OperationView, client: Client) -> RequestResult:
    return result_of(
        operation,
        lacks_write=operation.id in client.lacking_writes,
        gives_reason=operation is not _explained_on_border(client),
    )


def _style(result: RequestResult, palette: Palette) -> Style:
    has_ended = result.emphasis is not Emphasis.PLAIN
    return palette.style(result.emphasis.colour, bold=has_ended)
