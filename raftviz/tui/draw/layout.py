"""Which panel stands where at which size: one pure function.

Wide terminals show everything. Smaller ones keep the cluster and give the rest of the room to
one panel at a time, which the user switches; a lesson always stays beside the cluster.
"""

from __future__ import annotations

from textual.geometry import Region

from raft.core.value import value

TABS = ("lesson", "logs", "feed", "server")
"""The panels that take turns where there is no room for all."""
WHY = "why"
"""The panel that has its place in the others' stead while somebody asks why."""
DIAGRAM = "diagram"
"""The panel that has the place of the cluster while one looks at its messages over time, and on a
small terminal all of the room."""
WHY_ROWS = 12
"""Rows in which a broken rule and the right one have room, one below the other."""
MIN_WIDTH, MIN_HEIGHT = 40, 12
WIDE, HIGH = 120, 34
BESIDE = 72
"""From this width on a lesson stands beside the cluster; below it takes turns with the rest."""
MANY, SOME = 40, 20
"""Rows from which on one is for the timeline alone: always, and while the past is shown."""
BOTH = 100
"""From this width on a class sees cluster and logs side by side."""
LEAST_CLUSTER = 8
"""Rows in which five servers can still be told apart, with the messages between them."""
SERVER_ROWS, FEED_ROWS, TALL = 8, 7, 30


@value
class Arrangement:
    """Where each visible panel stands; with ``framed`` they have a border all around."""

    regions: dict[str, Region]
    framed: bool


def turns(width: int, lesson: bool, *, in_class: bool = False) -> tuple[str, ...]:
    """Return the panels that take turns on a narrow terminal, the first one first.

    In a class the cluster's turn means that nothing stands beside it.
    """
    if in_class:
        return ("logs", "cluster") if width >= BOTH else ("cluster", "logs")
    return TABS if lesson and width < BESIDE else TABS[1:]


def arrange(
    width: int, height: int, tab: str, lesson: bool, servers: int, *, past: bool = False
) -> Arrangement | None:
    """Arrange the panels on a terminal of this size; None when it is too small for any.

    ``tab`` is whose turn it is: one of ``TABS``, ``WHY`` or ``DIAGRAM``. ``servers`` is how
    many rows the logs need. The timeline has a row of its own where there is room, else it takes
    that of the status while the ``past`` is shown.
    """
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    wide = width >= WIDE and height >= HIGH
    head = 2 if wide else 1
    has_timeline = height >= (SOME if past else MANY)
    foot = 3 if has_timeline else 2
    regions = {
        "header": Region(0, 0, width, head),
        "status": Region(0, height - foot, width, 1),
        "keys": Region(0, height - 1, width, 1),
    }
    if has_timeline:
        regions["timeline"] = Region(0, height - foot, width, 1)
        regions["status"] = Region(0, height - foot + 1, width, 1)
    elif past:
        regions["timeline"] = regions.pop("status")
    body = Region(0, head, width, height - head - foot)
    if wide:
        regions["caption"], body = body.split_horizontal(1)
        regions |= _wide(body, tab == WHY, lesson, servers)
        if tab == DIAGRAM:
            regions[DIAGRAM] = regions.pop("cluster")
    else:
        regions |= _narrow(body, tab, lesson, servers)
        if tab != DIAGRAM:  # There it stands in the place of the cluster's border.
            regions["caption"], regions["cluster"] = regions["cluster"].split_horizontal(1)
    return Arrangement(regions, framed=wide)


def arrange_class(width: int, height: int, tab: str, *, past: bool = False) -> Arrangement | None:
    """Arrange the few panels that a whole class sees: cluster and logs above a lesson.

    Where there is no room for both of them they take turns.
    """
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    body = Region(0, 1, width, height - 3)
    above, lesson = body.split_horizontal(max(LEAST_CLUSTER + 2, body.height * 9 // 20))
    caption, cluster = above.split_horizontal(1)
    regions = {
        "header": Region(0, 0, width, 1),
        "caption": caption,
        "cluster": cluster,
        "lesson": lesson,
        "status": Region(0, height - 2, width, 1),
    }
    if past:
        regions["timeline"] = Region(0, height - 1, width, 1)
    order = turns(width, True, in_class=True)
    shown = tab if tab in (*order, WHY, DIAGRAM) else order[0]
    if shown != "cluster" and width >= BOTH and shown != DIAGRAM:
        regions["cluster"], regions[shown] = cluster.split_vertical(width * 11 // 20)
    elif shown != "cluster":
        regions[shown] = regions.pop("cluster")
    return Arrangement(regions, framed=False)


def _wide(body: Region, why: bool, lesson: bool, servers: int) -> dict[str, Region]:
    left, right = body.split_vertical(round(body.width * 0.54))
    logs_height = min(2 * servers + 4, right.height // 2)
    if lesson:
        rows = left.height * 2 // 5 if why else max(9, left.height // 5)
        cluster, feed = left.split_horizontal(left.height - rows)
        text, logs = right.split_horizontal(right.height - logs_height)
        return {"cluster": cluster, WHY if why else "feed": feed, "lesson": text, "logs": logs}
    logs, rest = right.split_horizontal(logs_height)
    if why:
        asked, feed = rest.split_horizontal(min(WHY_ROWS + 4, rest.height - FEED_ROWS))
        return {"cluster": left, "logs": logs, WHY: asked, "feed": feed}
    rows = min(SERVER_ROWS + servers, rest.height - FEED_ROWS)
    server, feed = rest.split_horizontal(rows)
    return {"cluster": left, "logs": logs, "server": server, "feed": feed}


def _narrow(body: Region, tab: str, lesson: bool, servers: int) -> dict[str, Region]:
    regions = {}
    order = turns(body.width, lesson)
    if lesson and "lesson" not in order:
        body, regions["lesson"] = body.split_vertical(body.width - max(36, body.width * 2 // 5))
    if tab == DIAGRAM:
        return {**regions, DIAGRAM: body}
    rows = min(servers + 2, body.height // 2 - 1)
    if body.height >= TALL:
        rows = max(rows, body.height * 2 // 5)
    shown = tab if tab in (*order, WHY) else order[0]
    if shown == WHY:
        rows = max(rows, body.height // 2, min(WHY_ROWS, body.height - LEAST_CLUSTER))
    if shown == "lesson":
        rows = max(rows, body.height - max(LEAST_CLUSTER, body.height * 2 // 5))
    regions["cluster"], regions[shown] = body.split_horizontal(body.height - rows)
    return regions
