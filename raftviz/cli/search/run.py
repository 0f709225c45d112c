"""Runs the seeds of a search, and decides its exit status."""

from __future__ import annotations

from raft.testing.sim.search.campaign import Ending, campaign
from raft.testing.sim.search.progress_bar import Progress, report_unchecked_seeds
from raftviz.cli.search.job import ENDED_EARLY, adapted_job
from raftviz.cli.search.output import report_writer
from raftviz.cli.search.report import SearchReport
from raftviz.cli.search.request import SearchFindings, SearchRequest
from raftviz.environment.exit_status import FAILED, INCOMPLETE, PASSED
from raftviz.golab.findings import StudyFindings
from raftviz.seeds.blocks.layout import ReportWriter
from raftviz.seeds.program_plan import PLAN_VERSION
from raftviz.seeds.run import SeedJob, SeedWarning

NO_LEADER = 'warning: no server reported the role "leader", so only the answers were checked'


def run_search(search: SearchRequest, study: StudyFindings | None, findings: SearchFindings) -> int:
    """Run the seeds, print the report, fill in ``findings``, and return the exit status."""
    writer = report_writer(study)
    job = adapted_job(search, study, findings, writer)
    status = _run_seeds(job, search, findings, writer)
    if status == PASSED and study and study.has_crashed:
        writer.write(f"but the lab fails: {ENDED_EARLY}: {study.ending}")
        return FAILED
    return status


def _run_seeds(
    job: SeedJob, search: SearchRequest, findings: SearchFindings, writer: ReportWriter
) -> int:
    progress = Progress(len(search.seeds))
    result = campaign(
        job, search.seeds, search.workers, progress.show, chunk=1, keep_going=search.keep_going
    )
    writer.show_status("")  # in place of the progress bar
    totals = result.summary
    findings.seeds = totals.seeds
    findings.too_slow = min(totals.too_slow, key=_by_seed, default=None)
    findings.warnings = sorted(totals.warnings.values(), key=_by_seed)
    statistics = totals.lines(progress.seconds)
    if "programs" in job.settings:
        findings.plan_version = PLAN_VERSION
        statistics.append(f"plan version: {PLAN_VERSION}")

    report = SearchReport(search, findings, writer, shrinks=result.ending is not Ending.INTERRUPTED)
    if totals.failures:
        report_unchecked_seeds(result)
        report.write_failures(totals.failures if search.keep_going else totals.failures[:1])
        return FAILED
    writer.write(*statistics)
    report.write_warnings()
    if status := report_unchecked_seeds(result):
        return status
    if not totals.leaders:
        writer.write(NO_LEADER)
        return PASSED if totals.answered else INCOMPLETE
    if "programs" in job.settings:
        writer.write(report.success_line())
    return PASSED


def _by_seed(seen: SeedWarning) -> tuple[int, str]:
    return seen.seed, seen.warning.warned.text
