"""The labels and indexes by which a text refers to servers and entries, and a drawing of logs."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from raftviz.exam.logs import Logs
from raftviz.model.text.lists import series

WIDTH = 79
"""The longest line of text, which fits a terminal of 80 columns."""
_INDEX_HEADING = "index"


@dataclass(frozen=True, slots=True)
class Names:
    """Translates the numbers of servers and entries, which count from 1, into those of a source."""

    labels: tuple[str, ...] = ()
    """The label of each server. Without labels, they are S1, S2 and so on."""
    first_index: int = 1

    def server(self, server: int) -> str:
        """Return the label of the server with this number."""
        return self.labels[server - 1] if self.labels else f"S{server}"

    def servers(self, servers: Iterable[int]) -> str:
        """Name one server or more as ``S1``, ``S1 and S2`` or ``S1, S2 and S3``."""
        return series(map(self.server, servers))

    def index(self, position: int) -> int:
        """Return the index of the entry at this position in a log."""
        return self.first_index + position - 1

    def hides(self, position: int) -> bool:
        """Return whether a position stands for an entry that precedes those shown."""
        return position < 1 <= self.index(position)


PLAIN = Names()
"""The names on raftviz's own screens: servers from S1, and indexes from 1."""


def drawn(logs: Logs, names: Names = PLAIN) -> list[str]:
    """Return the logs as rows of terms below a row of indexes."""
    indexes = [names.index(position) for position in range(1, max(map(len, logs)) + 1)]
    terms = [term for log in logs for term in log]
    width = len(str(max([*indexes, *terms], default=0)))
    labels = [names.server(server) for server in range(1, len(logs) + 1)]
    margin = max(map(len, [_INDEX_HEADING, *labels]))
    header = "".join(f" {index:>{width}} " for index in indexes)
    rows = [f"{_INDEX_HEADING:<{margin}} {header}".rstrip()]
    for label, log in zip(labels, logs, strict=True):
        entries = "".join(f"[{term:>{width}}]" for term in log)
        rows.append(f"{label:<{margin}} {entries or 'empty'}")
    return rows
