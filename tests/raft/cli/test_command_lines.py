"""What ``raft`` does with the command lines in ``command_lines.tsv``.

A row has a command line and its outcome.
"""

from pathlib import Path

from tests.raft.cli.outcomes import effects_recorded, outcome

TABLE = Path(__file__).with_name("command_lines.tsv")


def test_every_command_line_has_its_stored_outcome(tmp_path):
    rows = [row.split("\t") for row in TABLE.read_text(encoding="utf-8").splitlines()]
    stored = dict(rows)
    with effects_recorded(tmp_path):
        found = {line: outcome(line) for line in stored}
    assert stored
    assert found == stored
