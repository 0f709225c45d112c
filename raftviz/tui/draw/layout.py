"""Computes the region of each panel from the terminal's size.

Wide terminals show every panel. Smaller ones keep the cluster and give the remaining space to one
tab at a time. A lesson stays beside the cluster if the width allows.
"""

from __future__ import annotations

from textual.geometry import Region

from raft.core.value import value

TABS = ("lesson", "logs", "feed", "server")
"""The names of the panels that become tabs of one region on a small terminal."""
WHY = "why"
"""The name of the panel that explains a server's decisions. It replaces another while open."""
DIAGRAM = "diagram"
"""The name of the panel with the sequence diagram of messages.

It replaces the cluster panel and, on a small terminal, the tabbed panels too.
"""
WHY_ROWS = 12
"""The rows that the panel for decisions needs to show a broken rule above the correct rule."""
MIN_WIDTH, MIN_HEIGHT = 40, 12
WIDE, HIGH = 120, 34
LESSON_BESIDE_WIDTH = 72
"""The minimum terminal width, in columns, at which a lesson is shown beside the cluster.

On a narrower terminal, the lesson is a tab.
"""
TIMELINE_HEIGHT, PAST_TIMELINE_HEIGHT = 40, 20
"""The minimum terminal heights, in rows, at which the timeline gets a row of its own.

The first applies while the live cluster is shown, and the second while the past is.
"""
SIDE_BY_SIDE_WIDTH = 100
"""The minimum width, in columns, for cluster and logs side by side when presenting to a class."""
MIN_CLUSTER_ROWS = 8
"""The fewest rows in which five servers and their messages are distinguishable."""
SERVER_ROWS, FEED_ROWS, TALL = 8, 7, 30


@value
class Arrangement:
    """The region of each visible panel. If ``framed``, panels have a border on all sides."""

    regions: dict[str, Region]
    framed: bool


def tabs(width: int, lesson: bool, *, in_class: bool = False) -> tuple[str, ...]:
    """Return the tabs of a narrow terminal, starting with the default.

    In class mode, the tab "cluster" shows the cluster with nothing beside it.
    """
    if in_class:
        return ("logs", "cluster") if width >= SIDE_BY_SIDE_WIDTH else ("cluster", "logs")
    return TABS if lesson and width < LESSON_BESIDE_WIDTH else TABS[1:]


def arrange(
    width: int, height: int, tab: str, lesson: bool, servers: int, *, past: bool = False
) -> Arrangement | None:
    """Arrange the panels for a terminal of this size. Return None if it is too small.

    ``tab`` is the active tab: one of ``TABS``, ``WHY`` or ``DIAGRAM``. ``servers`` determines the
    height of the logs. If the timeline has no row of its own, it replaces the status line while
    the ``past`` is shown.
    """
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    wide = width >= WIDE and height >= HIGH
    head = 2 if wide else 1
    has_timeline = height >= (PAST_TIMELINE_HEIGHT if past else TIMELINE_HEIGHT)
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
        if tab != DIAGRAM:  # the caption replaces the cluster's top border
            regions["caption"], regions["cluster"] = regions["cluster"].split_horizontal(1)
    return Arrangement(regions, framed=wide)


def arrange_class(width: int, height: int, tab: str, *, past: bool = False) -> Arrangement | None:
    """Arrange the panels for class mode: cluster and logs above the lesson.

    If cluster and logs do not fit side by side, they are tabs.
    """
    if width < MIN_WIDTH or height < MIN_HEIGHT:
        return None
    body = Region(0, 1, width, height - 3)
    above, lesson = body.split_horizontal(max(MIN_CLUSTER_ROWS + 2, body.height * 9 // 20))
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
    order = tabs(width, True, in_class=True)
    shown = tab if tab in (*order, WHY, DIAGRAM) else order[0]
    if shown != "cluster" and width >= SIDE_BY_SIDE_WIDTH and shown != DIAGRAM:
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
        explanation, feed = rest.split_horizontal(min(WHY_ROWS + 4, rest.height - FEED_ROWS))
        return {"cluster": left, "logs": logs, WHY: explanation, "feed": feed}
    rows = min(SERVER_ROWS + servers, rest.height - FEED_ROWS)
    server, feed = rest.split_horizontal(rows)
    return {"cluster": left, "logs": logs, "server": server, "feed": feed}


def _narrow(body: Region, tab: str, lesson: bool, servers: int) -> dict[str, Region]:
    regions = {}
    order = tabs(body.width, lesson)
    if lesson and "lesson" not in order:
        body, regions["lesson"] = body.split_vertical(body.width - max(36, body.width * 2 // 5))
    if tab == DIAGRAM:
        return {**regions, DIAGRAM: body}
    rows = min(servers + 2, body.height // 2 - 1)
    if body.height >= TALL:
        rows = max(rows, body.height * 2 // 5)
    shown = tab if tab in (*order, WHY) else order[0]
    if shown == WHY:
        rows = max(rows, body.height // 2, min(WHY_ROWS, body.height - MIN_CLUSTER_ROWS))
    if shown == "lesson":
        rows = max(rows, body.height - max(MIN_CLUSTER_ROWS, body.height * 2 // 5))
    regions["cluster"], regions[shown] = body.split_horizontal(body.height - rows)
    return regions
