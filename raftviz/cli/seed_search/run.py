"""Runs the seeds of a search, and decides its exit status."""

from __future__ import annotations

from raft.testing.sim.search.campaign import Campaign, Ending, campaign
from raft.testing.sim.search.progress_bar import Progress, report_unchecked_seeds
from raftviz.cli.seed_search.job import ENDED_EARLY, adapted_job
from raftviz.cli.seed_search.output import report_writer
from raftviz.cli.seed_search.report import SearchReport
from raftviz.cli.seed_search.request import SearchFindings, SearchRequest
from raftviz.cli.seed_search.unchecked import unchecked_properties
from raftviz.environment.exit_status import FAILED, INCOMPLETE, PASSED
from raftviz.golab.findings import StudyFindings
from raftviz.seeds.blocks.layout import ReportWriter
from raftviz.seeds.program_plan import PLAN_VERSION
from raftviz.seeds.report import counted
from raftviz.seeds.run import SeedJob, SeedTotals, SeedWarning

NO_LEADER = 'warning: no server reported the role "leader", so only the answers were checked'
NOTHING_CHECKED = "? no operation was answered either, so nothing was checked"


def run_search(search: SearchRequest, study: StudyFindings | None, findings: SearchFindings) -> int:
    """Run the seeds, print the report, fill in ``findings``, and return the exit status."""
    writer = report_writer(study)
    job = adapted_job(search, study, findings, writer)
    status = _run_seeds(job, search, findings, writer)
    if status != PASSED or study is None:
        return status
    if study.is_harness_fault:
        writer.write(f"but the check is incomplete: {ENDED_EARLY}: {study.ending}")
        return INCOMPLETE
    is_left_out = study.ends_at_snapshots and job.settings.get("snapshot_entries") == 0
    if study.has_crashed and not is_left_out:
        writer.write(f"but the lab fails: {ENDED_EARLY}: {study.ending}")
        return FAILED
    return PASSED


def _campaign(
    job: SeedJob, search: SearchRequest, writer: ReportWriter
) -> tuple[Campaign[SeedTotals], float]:
    """Run the seeds. Return the result, and the real seconds that it took."""
    progress = Progress(len(search.seeds))
    result = campaign(
        job, search.seeds, search.workers, progress.show, chunk=1, keep_going=search.keep_going
    )
    writer.show_status("")  # in place of the progress bar
    return result, progress.seconds


def _earlier_parts_first(
    job: SeedJob, search: SearchRequest, writer: ReportWriter
) -> tuple[Campaign[SeedTotals], float]:
    """Run the seeds without the unfinished parts, and only if all pass, with them."""
    parts = " and ".join(part.value for part in job.unfinished)
    writer.write(f"warning: the program fails at {parts}, so the seeds first run without them")
    earlier, seconds = _campaign(job.without_unfinished(), search, writer)
    totals = earlier.summary
    if totals.failures or totals.harness_faults or earlier.ending is not Ending.DONE:
        return earlier, seconds
    writer.write(f"{counted(totals.seeds, 'seed')} passed without {parts}; now with them")
    whole, seconds = _campaign(job, search, writer)
    whole.summary.add_warnings_of(totals)
    return whole, seconds


def _run_seeds(
    job: SeedJob, search: SearchRequest, findings: SearchFindings, writer: ReportWriter
) -> int:
    run_all = _earlier_parts_first if job.unfinished else _campaign
    result, seconds = run_all(job, search, writer)
    totals = result.summary
    findings.seeds = totals.seeds
    findings.too_slow = min(totals.too_slow, key=_by_seed, default=None)
    findings.warnings = sorted(totals.warnings.values(), key=_by_seed)
    statistics = totals.lines(seconds)
    if "programs" in job.settings:
        findings.plan_version = PLAN_VERSION
        statistics.append(f"plan version: {PLAN_VERSION}")

    if totals.harness_faults:
        writer.write(_harness_fault_line(totals))

    report = SearchReport(search, findings, writer, shrinks=result.ending is not Ending.INTERRUPTED)
    if totals.failures:
        report_unchecked_seeds(result)
        report.write_failures(totals.failures if search.keep_going else totals.failures[:1])
        return FAILED
    writer.write(*statistics)
    report.write_warnings()
    if status := report_unchecked_seeds(result):
        return status
    if totals.harness_faults:
        writer.write("no seed failed, but the check is incomplete")
        return INCOMPLETE
    if not totals.leaders:
        writer.write(NO_LEADER)
        if not totals.answered:
            writer.write(NOTHING_CHECKED)
            return INCOMPLETE
    if "programs" in job.settings:
        findings.unchecked += unchecked_properties(job, search.seeds[0], totals)
        writer.write(report.success_line())
    return PASSED


def _harness_fault_line(totals: SeedTotals) -> str:
    count = counted(len(totals.harness_faults), "seed")
    first = min(totals.harness_faults)
    return f"{count} could not be judged; in seed {first}, {totals.harness_faults[first].text}"


def _by_seed(seen: SeedWarning) -> tuple[int, str]:
    return seen.seed, seen.warning.warned.text
