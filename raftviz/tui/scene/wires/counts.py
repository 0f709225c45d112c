"""Writes the counts of everything that has no place on a wire.

Messages in flight are counted by kind. If they are too fast to follow, the counts are per simulated
second and change once a real second. If the kinds do not fit, their total is shown.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from rich.style import Style
from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas, Piece, width_of
from raftviz.tui.scene.frame import Frame
from raftviz.tui.scene.wires.traffic import Traffic
from raftviz.tui.state.messages import LOST

GAP = 2


def draw_counts(canvas: Canvas, frame: Frame, traffic: Traffic) -> None:
    """Write the most detailed counts that fit, aligned to the right."""
    region = frame.seating.counts
    if not region:
        return
    lines: list[list[Piece]] = []
    for parts in _forms(frame, traffic):
        lines = _wrap(parts, region)
        if len(lines) <= region.height and all(_width(line) <= region.width for line in lines):
            break
    else:
        rest = " ".join(text for line in lines[region.height - 1 :] for text, _ in line)
        lines[region.height - 1 :] = [[(rest, frame.palette.dim)]] if rest else []
    for y, line in zip(region.line_range, lines, strict=False):
        x = max(region.right - _width(line), region.x)
        left = max(x - 1, region.x)
        canvas.text(left, y, " " * (region.right - left), frame.palette.dim)  # may be a boundary
        for text, style in line:
            x = canvas.text(x, y, text, style, region.right - x) + GAP


def _forms(frame: Frame, traffic: Traffic) -> Iterator[list[Piece]]:
    """Yield the counts in ever shorter forms."""
    palette, has_wires = frame.palette, frame.seating.has_wires
    if frame.followable:
        kinds, lost = Counter(one.look.name for one in traffic.counted), traffic.counted_losses
        sign, unit = "+" if has_wires else "", ""
    else:
        kinds = Counter(frame.traffic.rates)
        lost, sign, unit = kinds.pop(LOST, 0), "", "/s"
        if not kinds:  # the first second has not passed yet
            kinds, unit = Counter(one.look.name for one in traffic.counted), ""
    held = sum(one.flight.held for one in traffic.counted)
    unseated = len(frame.view.servers) - len(frame.seating.cards)
    faults, general = traffic.counted_faults, traffic.general_fault

    def some(count: object, text: str, style: Style) -> list[Piece]:
        return [(text, style)] if count else []

    notes = [
        *some(unseated > 0, f"+{unseated} servers", palette.warn),
        *some(held, f"■ {held} held", palette.frozen),
        *some(lost, f"× {lost} lost{unit}", palette.bad),
    ]
    named = [
        (f"S{f.src}{'–' if f.is_mutual else '►'}S{f.dst} {f.labels[0]}", palette.bad)
        for f in faults[:8]
    ]
    summed = some(faults, f"{len(faults)} bad link{'s' * (len(faults) > 1)}", palette.bad)
    total = kinds.total()
    by_kind = [(f"{sign}{n} {name}{unit}", palette.dim) for name, n in sorted(kinds.items())]
    messages = some(total, f"{sign}{total} message{'s' * (total > 1)}{unit}", palette.dim)
    shared = some(general, f"all links: {general}", palette.warn)
    title = some(total and not (sign or unit), "in flight:", palette.dim)
    by_kind = messages if "rpcs" in frame.hidden else by_kind
    if len(named) == len(faults):
        yield [*shared, *named, *notes, *title, *by_kind]
    yield [*shared, *summed, *notes, *by_kind]
    yield [*shared, *summed, *notes, *messages]
    yield [*some(general, general, palette.warn), *summed, *notes, *messages]
    brief = some(total, f"{sign}{total}{unit or ' msg'}", palette.dim)
    yield [*brief, *notes, *summed, *some(general, general, palette.warn)]


def _width(line: list[Piece]) -> int:
    return sum(width_of(text) + GAP for text, _ in line) - GAP


def _wrap(parts: list[Piece], region: Region) -> list[list[Piece]]:
    lines: list[list[Piece]] = []
    for part in parts:
        if lines and _width([*lines[-1], part]) <= region.width:
            lines[-1].append(part)
        else:
            lines.append([part])
    return lines
