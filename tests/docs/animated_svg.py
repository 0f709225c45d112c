"""Encodes terminal frames as one SVG that CSS animates, without scripts or web fonts.

Each frame is split into shapes, and a shape is written once for each run of consecutive frames
that contain it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from raftviz.picture.cells.svg import Rows, Shape, document, elements, shapes
from raftviz.style.theme import DARK

REDUCED_MOTION = "@media(prefers-reduced-motion:reduce){g{animation:none!important}}"


def encode(frames: Sequence[Rows], seconds: float, *, title: str, still: int) -> str:
    """Return a loop that shows each frame for ``seconds``.

    A viewer that plays no animations shows the frame with the index ``still``.
    """
    count = len(frames)
    runs = _runs([set(shapes(frame, DARK.background)) for frame in frames])
    animations = "".join(
        f".n{length}{{animation:n{length} {count * seconds:g}s step-end infinite}}"
        f"@keyframes n{length}{{0%{{visibility:visible}}"
        f"{100 * length / count:.3f}%,to{{visibility:hidden}}}}"
        for length in sorted({length for _, _, length in runs})
    )
    groups = []
    for (_, start, length), run in sorted(runs.items()):
        hidden = "" if start <= still < start + length else ' visibility="hidden"'
        timing = f'class="n{length}" style="animation-delay:{(start - count) * seconds:g}s"'
        groups.append(f"<g {timing}{hidden}>{''.join(elements(run))}</g>")
    return document(frames[0], DARK.background, title, REDUCED_MOTION + animations, groups)


def _runs(frames: list[set[Shape]]) -> dict[tuple[bool, int, int], list[Shape]]:
    """Group shapes by layer (backgrounds are lowest), first frame and number of frames."""
    runs = defaultdict(list)
    since: dict[Shape, int] = {}
    for index, found in enumerate([*frames, set()]):
        for shape in since.keys() - found:
            start = since.pop(shape)
            runs[shape.kind != "paper", start, index - start].append(shape)
        since |= dict.fromkeys(found - since.keys(), index)
    return runs
