"""Plans the seats of a deck's cards, so that they stay in place when the network splits or heals.

In the explorer and in an animation, the cards glide to the sides of a partition. Pages cannot show
that movement, so they seat the cards by the sides of the partition from the first page on.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from raft.core.messages import ServerId
from raftviz.model.view import ClusterView
from raftviz.picture.cells.seats import can_seat_in_bands
from raftviz.picture.content.sides import Groups, groups_of
from raftviz.slides.clips import Clip


def sides_after(clips: Sequence[Clip]) -> Iterator[Groups]:
    """Yield the sides of the network at the end of each clip."""
    view = ClusterView()
    for clip in clips:
        for event in (*clip.before, *clip.events):
            view.apply(event)
        yield groups_of(view)


def bands_of_pages(pages: Sequence[Groups]) -> list[Groups]:
    """Return the bands for each page, given its sides.

    They change only at a page that no bands suit together with the pages since the last change.
    """
    runs: list[list[Groups]] = []
    for groups in pages:
        if runs and _have_common_bands([*runs[-1], groups]):
            runs[-1].append(groups)
        else:
            runs.append([groups])
    return [_finest_bands(run) for run in runs for _ in run]


def _have_common_bands(pages: Sequence[Groups]) -> bool:
    bands = _finest_bands(pages)
    return all(can_seat_in_bands(groups, bands) for groups in pages)


def _finest_bands(pages: Sequence[Groups]) -> Groups:
    """Return the sets of servers that no page separates, in the order of their sides."""
    sides_of: dict[ServerId, list[int]] = {}
    for groups in pages:
        for side, group in enumerate(groups):
            for server in group:
                sides_of.setdefault(server, []).append(side)
    bands: dict[tuple[int, ...], list[ServerId]] = {}
    for server in sorted(sides_of):
        bands.setdefault(tuple(sides_of[server]), []).append(server)
    return tuple(tuple(bands[sides]) for sides in sorted(bands))
