"""Runs the ``raftviz`` command on a Go lab."""

import json
from dataclasses import dataclass

from tests.raftviz.cli.test_main import raftviz


@dataclass(frozen=True)
class Run:
    status: int
    events: list[dict]
    transcript: str

    def of_type(self, kind):
        return [record for record in self.events if record["event"]["type"] == kind]

    def printed(self, server=None):
        prints = self.of_type("Printed")
        return [record["event"]["text"] for record in prints if server in (None, record["source"])]

    def values(self, subject):
        """Return what the servers have printed about a subject."""
        lines = [line for line in self.printed() if line.startswith(f"{subject}: ")]
        return sorted(line.removeprefix(f"{subject}: ") for line in lines)


def run(option, script, *options, seed=1, servers=3):
    """Run a script on the lab that a ``--go-lab`` option names."""
    settings = f"--seed={seed}", f"--servers={servers}", *options
    result = raftviz("run", "-", "--comparable", option, *settings, given=script)
    assert isinstance(result.exception, SystemExit | None), result.exc_info
    events = [json.loads(line) for line in result.stdout.splitlines()]
    return Run(result.exit_code, events, result.stderr)


def passes(option, script, *options, **settings):
    """Run a script that must pass."""
    result = run(option, script, *options, **settings)
    assert result.status == 0, result.transcript
    return result


def findings(option):
    """Return the table that ``raftviz go-lab`` prints, as a dict."""
    result = raftviz("go-lab", option.removeprefix("--go-lab="))
    assert result.exit_code == 0, result.stderr
    table = result.stdout.partition("\n\n")[0]
    return {row[:21].strip(): row[21:] for row in table.splitlines()}
