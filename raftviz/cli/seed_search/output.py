"""The output that ``seeds`` and ``check`` have in common."""

from __future__ import annotations

from raftviz.golab.findings import StudyFindings
from raftviz.seeds.blocks.layout import ReportWriter

_CAUSES = """\
The usual causes: the system's clock or timers, random numbers that do not come from the seed,
threads, iteration over a hash map or set, and files outside the data directory."""
NOT_DETERMINISTIC = f"warning: the program is not deterministic: a run did not repeat.\n{_CAUSES}"
NOT_REPEATED = f"the failure did not repeat, so the program is not deterministic.\n{_CAUSES}"
BUILD_ROWS = 3
"""The rows that the build of a Go lab prints: two with its folder, and one for the study."""
UNRECOGNISED_LOG_ROWS = 2
"""The rows of the warning that a Go lab's log is not recognised."""


def report_writer(study: StudyFindings | None) -> ReportWriter:
    """Return a writer that allows for the rows that the build of a Go lab has printed."""
    if study is None:
        return ReportWriter()
    if study.needs_correction:
        return ReportWriter(BUILD_ROWS + UNRECOGNISED_LOG_ROWS)
    return ReportWriter(BUILD_ROWS)
