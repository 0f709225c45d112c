"""What an arrangement of the panels depends on, and its result."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from textual.geometry import Region

from raft.core.value import value
from raftviz.model.screen_parts import ScreenPart, Staging
from raftviz.viewer.panel_names import (
    AUTO,
    CLUSTER,
    FEED,
    LOGS,
    SERVER,
)

BOX = "boxed"
"""The frame that is a border on all sides of a panel."""
RULE = "ruled"
"""The frame that is a titled line above a panel."""
BORDERS = 2
"""The rows, and also the columns, that a ``BOX`` takes."""
FRAME_ROWS = {BOX: BORDERS, RULE: 1, None: 0}

_DETAILS = ScreenPart.ROLES, ScreenPart.TERMS, ScreenPart.LOGS, ScreenPart.COMMIT, ScreenPart.RPCS
PARTS_SHOWN = {LOGS: (ScreenPart.LOGS,), FEED: _DETAILS, SERVER: _DETAILS}
"""While a lesson hides one of a panel's parts, the panel gets no room."""

RowsWanted = Callable[[str, int], int]
"""Given a panel's name and the width of its content, returns the rows that the content needs."""


@value
class Situation:
    """Everything that an arrangement depends on, except the size and the length of the texts."""

    layout: str = AUTO
    servers: int = 5
    tab: str | None = None
    """The panel that the user brought forward: one of the arrangement's tabs, WHY or DIAGRAM."""
    enlarged: str | None = None
    """The panel that fills the screen, if any."""
    has_lesson: bool = False
    """Whether a lesson, a walkthrough or the teacher's notes need a place."""
    is_class: bool = False
    """Whether lessons are presented as slides to a class."""
    staging: Staging = Staging.USUAL
    hidden: frozenset[ScreenPart] = frozenset()
    """The parts of the screen that the lesson has not yet introduced."""
    main_picture: str = CLUSTER
    """The picture that the lesson is about: CLUSTER or LOGS."""
    is_past: bool = False
    """Whether the user has rewound, which calls for the timeline."""
    is_loaded: bool = False
    """Whether clients generate a load, which calls for the graphs."""
    is_partitioned: bool = False
    """Whether the pictures are arranged by the sides of a partition, even a healed one."""
    previews_partition: bool = False
    is_changing_voters: bool = False
    """Whether the voters are changing, so that the logs may show two majorities."""
    has_long_caption: bool = False
    """Whether a lasting caption, such as the cause of a stall, needs two rows."""
    is_inviting: bool = False
    """Whether the invitation for first-time users is shown."""
    has_prints: bool = False
    """Whether the servers are programs whose printed lines deserve the full width."""
    has_logs: bool = True
    picture_only: bool = False
    """Whether the lesson and the keys are shown outside the terminal, as on a phone."""
    slide: tuple[str, ...] = ()
    """The pictures of a GIF's frame, which has no other panel: CLUSTER, LOGS or both."""

    @property
    def main(self) -> str:
        """The panel that holds the main picture."""
        by_layout = {"cluster": CLUSTER, "logs": LOGS}
        chosen = by_layout.get(self.layout, self.main_picture)
        return self.enlarged or (CLUSTER if self.hides(chosen) else chosen)

    @property
    def other(self) -> str:
        """The picture that is not the main one."""
        return LOGS if self.main == CLUSTER else CLUSTER

    @property
    def tabs_beside_cluster(self) -> tuple[str, ...]:
        """The panels that can accompany the cluster, starting with the default."""
        return (LOGS, FEED, SERVER) if self.has_logs else (FEED, SERVER, LOGS)

    def hides(self, panel: str) -> bool:
        """Return whether the lesson hides a part that a panel shows."""
        return not self.hidden.isdisjoint(PARTS_SHOWN.get(panel, ()))


@dataclass(slots=True)
class Arrangement:
    """The region of each visible panel, and the frame of those that have one."""

    regions: dict[str, Region] = field(default_factory=dict)
    frames: dict[str, str] = field(default_factory=dict)
    margins: list[Region] = field(default_factory=list)
    """The regions that stay blank. With those of the panels, they tile the screen."""
    tabs: tuple[str, ...] = ()
    """The panels that share one region, starting with the default."""
    shares_boundary: bool = False
    """Whether a partition's line runs through both the cluster and the logs."""
    spare_cluster_rows: int = 0
    """The cluster's bottom rows that stay blank, so that no card moves if a strip takes them."""
    has_airy_logs: bool = False
    """Whether each log beside the cluster has a blank row after it, even above the votes."""
    has_text_column: bool = False
    """Whether the lesson's text stands beside the picture, and not below it."""
