"""Saves the run of each distinct failure and warning of a search, and prints its block."""

from __future__ import annotations

import sys
from pathlib import Path

from raftviz.cli.seed_search.output import NOT_REPEATED
from raftviz.cli.seed_search.request import SearchFindings, SearchRequest
from raftviz.model.checkers.properties import ProtocolProperty
from raftviz.model.text.nouns import plural
from raftviz.seeds import shrink as shrinking
from raftviz.seeds.blocks.content import failure_block, needs_block, warning_block
from raftviz.seeds.blocks.layout import Pasteable, ReportWriter
from raftviz.seeds.groups import FailureGroup, group_failures
from raftviz.seeds.report import (
    counted,
    failure_fields,
    group_fields,
    opening_command,
    save,
    shell_command,
    size_note,
)
from raftviz.seeds.run import NO_RECOVERY, SeedResult, SeedWarning, repeats
from raftviz.staged_check.course import STAGES

STATE_TIMEOUTS = "if the program has its own election timeouts, state them with --election-timeout"
NO_CLIENTS = "if the program does not serve clients yet, add --safety-only"
MAX_SHOWN_WARNINGS = 10
UNSAVED = "FILE"
"""What a command has in place of the name of a script that was not saved."""


class SearchReport:
    """The report of one search. After an interruption, it no longer ``shrinks`` any run."""

    def __init__(
        self,
        search: SearchRequest,
        findings: SearchFindings,
        writer: ReportWriter,
        *,
        shrinks: bool,
    ) -> None:
        self._search = search
        self._findings = findings
        self._writer = writer
        self._shrinks = shrinks
        self._pipe_awaits_script = not (search.as_json or sys.stdout.isatty())
        """Whether the next script goes to standard output, which gets only one."""
        self._warnings = _reportable_warnings(findings)
        self._shown_warnings = self._warnings[:MAX_SHOWN_WARNINGS]

    def write_failures(self, failures: list[SeedResult]) -> None:
        """Print each distinct failure, the warnings and the next steps. Complete the findings."""
        groups = group_failures(failures)
        self._findings.failures = [group_fields(group) for group in groups]
        footer = ["", self._tally(groups), *self._next_steps(failures[0])]
        rows = self._writer.rows_per_block(len(groups) + len(self._shown_warnings), footer)
        for group, fields in zip(groups, self._findings.failures, strict=True):
            fields.update(self._write_failure(group, rows))
        self._write_warnings(rows)
        self._writer.write(*footer)

    def write_warnings(self) -> None:
        """Print the warnings of a search without failures."""
        if self._warnings:
            footer = ["", self.success_line()]
            self._write_warnings(self._writer.rows_per_block(len(self._shown_warnings), footer))
            self._writer.write("")

    def success_line(self) -> str:
        """Return the last line of a search in which a program passed all seeds."""
        caveats = []
        if self._findings.unchecked:
            caveats.append(f"not checked: {', '.join(self._findings.unchecked)}")
        if self._warnings:
            caveats.append(f"see also the {plural(len(self._warnings), 'warning')} above")
        if caveats:
            return "; ".join(("all seeds passed", *caveats))
        return "all seeds passed (under faults, some operations rightly get no answer)"

    def _write_failure(self, group: FailureGroup, rows: int) -> dict[str, object]:
        """Shrink, save and describe a group's best run. Return that run's fields for ``--json``."""
        notes = size_note(group)
        if len(group.runs) > 1:
            notes.append(f"{len(group.runs):,} seeds fail in this way")
        repeatable = self._shrunk(group.best, notes)
        shown = repeatable or group.best
        assert shown.failure is not None
        options = shown.plan.options
        file = None
        command = None
        if repeatable:
            file = self._deliver_script(shown)
            command = opening_command(file or UNSAVED, options)
            if file is None:
                notes.append(f"save the script as {UNSAVED}")
        rest = "with --json"
        if file:
            trace = "\n".join([shown.failure.text, *shown.failure.proof, ""])
            if log := self._save(trace, Path(file).stem, ".log"):
                rest = f"in {log}"
        block = failure_block(
            shown.failure,
            options,
            run=f"seed {shown.seed}",
            command=command,
            notes=notes,
            warnings=[seen.warning for seen in self._shown_warnings],
        )
        self._writer.write("", *block.lines(rows, rest))
        return failure_fields(shown) | {"file": file}

    def _shrunk(self, failed: SeedResult, notes: list[str]) -> SeedResult | None:
        """Return the shortest run with the same failure, or None if the failure does not repeat.

        Whatever cuts the shrinking short is added to ``notes``.
        """
        assert failed.failure is not None

        def note_limit(limit: str) -> None:
            notes.append(f"shrinking stopped at its limit of {limit}")

        if self._shrinks:
            self._writer.show_status(f"shrinking seed {failed.seed}: {failed.failure.text}")
            try:
                if failed.plan.options.programs and not repeats(failed):
                    notes.append(NOT_REPEATED.replace("\n", " "))
                    return None
                return shrinking.shrink(failed, on_limit=note_limit)
            except KeyboardInterrupt:
                self._shrinks = False
            finally:
                self._writer.clear_status()
        notes.append("interrupted, so the script has the whole run")
        return failed

    def _deliver_script(self, failed: SeedResult) -> str | None:
        """Send a script to a pipe, a file or both. Return the file's name, if there is one."""
        script = failed.scenario()
        is_in_output = self._pipe_awaits_script or self._search.as_json
        if self._pipe_awaits_script:
            print(script, end="", flush=True)
            self._pipe_awaits_script = False
        if is_in_output and not failed.plan.options.programs:
            return None
        file = self._save(script, f"seed-{failed.seed}")
        if file is None and not is_in_output:
            print(script, end="", file=sys.stderr)  # or it would be lost
        return file

    def _save(self, text: str, stem: str, suffix: str = ".txt") -> str | None:
        try:
            return save(text, stem, suffix)
        except OSError as error:
            self._writer.write(f"cannot save {stem}{suffix} in this directory: {error.strerror}")
            return None

    def _write_warnings(self, rows: int) -> None:
        for seen in self._shown_warnings:
            options = seen.run.plan.options
            file = self._save(seen.scenario(), f"seed-{seen.seed}-warning")
            block = warning_block(
                seen.warning,
                options,
                run=f"seed {seen.seed}",
                script=[file] if file else [],
                opens_there=seen.ends_its_script,
            )
            self._writer.write("", *block.lines(rows, "in the run"))
        if hidden := len(self._warnings) - len(self._shown_warnings):
            self._writer.write("", f"--json lists {counted(hidden, 'more warning')}")

    def _tally(self, groups: list[FailureGroup]) -> str:
        """Return the line that counts the failures, the warnings and the seeds."""
        ran = self._findings.seeds
        seeds = self._search.seeds
        failed = sum(len(group.runs) for group in groups)
        if self._search.keep_going:
            distinct = counted(len(groups), "distinct failure")
            tally = f"{distinct} in {failed:,} of {counted(ran, 'seed')}"
        else:
            tally = f"1 failure after {counted(ran, 'seed')}"
        if self._warnings:
            tally += f", and {counted(len(self._warnings), 'warning')}"
        if self._search.keep_going and ran < len(seeds):
            tally += f"; only {ran:,} of {len(seeds):,} seeds ran"
        if not self._search.keep_going and groups[0].best.seed < seeds[-1]:
            tally += "; to find others, add --keep-going"
        return tally

    def _next_steps(self, first: SeedResult) -> list[str]:
        """Return the command that checks a fix, and the usual causes of a failure to recover."""
        # Any edit can change the timing of all runs, so that another seed shows the bug.
        seeds = self._search.seeds
        same = f"{seeds[0]}..{seeds[-1]}" if seeds[0] < seeds[-1] else str(seeds[0])
        command = shell_command(["seeds", same, *self._search.flags()], first.plan.options)
        lines: list[str] = [Pasteable(f"to check a fix: {command}")]
        is_measured = first.plan.options.is_go_lab  # its timeouts and parts are
        if first.failure and first.failure.what == NO_RECOVERY and not is_measured:
            lines.append(STATE_TIMEOUTS)
            if not first.answered:
                lines.append(NO_CLIENTS)
        if stages := self._stages_before(first):
            command = shell_command(["check", *stages], first.plan.options)
            lines.append(Pasteable(f"to check only the earlier parts: {command}"))
        return lines

    def _stages_before(self, failed: SeedResult) -> list[str]:
        """Return the stages of ``check`` that a failure in a part not yet begun would hide.

        A Go lab needs none, because its search leaves such parts out.
        """
        options = failed.plan.options
        if failed.failure is None or options.is_go_lab or not options.maelstrom:
            return []
        if failed.failure.exited and failed.operations and not failed.answered:
            return _stages_up_to("replication")
        if failed.failure.what == ProtocolProperty.DURABILITY.value and failed.answered:
            return _stages_up_to("persistence")
        return []


def _stages_up_to(excluded: str) -> list[str]:
    names = list(STAGES)
    return names[: names.index(excluded)]


def _reportable_warnings(findings: SearchFindings) -> list[SeedWarning]:
    return [
        seen
        for seen in (findings.too_slow, *findings.warnings)
        if seen and needs_block(seen.warning, seen.run.failure, seen.run.plan.options)
    ]
