"""What a client in the picture has suffered, although Raft's safety properties may all hold."""

from __future__ import annotations

from collections.abc import Iterator

from raftviz.explain.effects import has_run_twice
from raftviz.explain.requests import missed_write
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.operation_view import OperationView
from raftviz.model.view import ClusterView
from raftviz.picture.content.requests import current_operations, rivals_of, server_of
from raftviz.viewer.partition import Division
from raftviz.viewer.screen import ScreenState

STALE_READ = "stale read"
RAN_TWICE = "ran twice"


def anomalies(state: ScreenState) -> Iterator[str]:
    """Yield the anomalies of the listed requests. Under load, too few are kept to tell."""
    view = state.view
    if view.load or not view.operations:
        return
    requests = list(_listed_requests(view, state.division))
    may_have_lost_writes = any(safety.value in view.violations for safety in SafetyProperty)
    if not may_have_lost_writes and any(missed_write(request, view) for request in requests):
        yield STALE_READ
    if any(has_run_twice(request, view) for request in requests):
        yield RAN_TWICE


def _listed_requests(view: ClusterView, division: Division) -> Iterator[OperationView]:
    """Yield the latest request of each side's client, and its rivals."""
    operations = current_operations(view, division)
    for side in division.groups:
        requests = [operation for operation in operations if server_of(operation) in side]
        if requests:
            *earlier, latest = requests
            yield from (*rivals_of(latest, earlier), latest)
