"""An experiment and its CSV from a release still resume, and the CSV keeps its columns.

Each release wrote ``golden/experiment/RELEASE/trials.csv`` with::

    raftviz experiment experiment.toml --csv trials.csv --jobs 1

Release 348488fd writes the same file as 1a2f8034, and cc7e194c the same as f3829ddd. The trials in
``f3829ddd-seeded`` share one seed; ``tests/raftviz/experiments/test_nothing_ignored.py`` resumes
them. Those in ``cc7e194c-seeded`` each derive their own from it. Releases bfd5c950 and 6cd2897f
write the same files as cc7e194c.
"""

import csv
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main

GOLDEN = Path(__file__).parent / "golden" / "experiment"


@pytest.fixture(params=["9a1ba67", "1a2f8034", "f3829ddd"])
def release(request):
    return GOLDEN / request.param


def resume(release, file):
    options = [str(release / "experiment.toml"), "--csv", str(file), "--jobs", "1"]
    result = CliRunner().invoke(main, ["experiment", *options])
    assert result.exit_code == 0, result.output
    return result.output


def test_a_complete_csv_is_shown_and_not_changed(release, tmp_path):
    file = Path(shutil.copy(release / "trials.csv", tmp_path))
    rows = [" ".join(row.split()) for row in resume(release, file).splitlines()]
    assert "as in the paper, 3 3 175 208 239 239" in rows
    assert "with pre-vote, 5 3 195 219 259 259" in rows
    assert file.read_bytes() == (release / "trials.csv").read_bytes()


def test_an_interrupted_csv_is_completed_with_the_same_columns_and_values(release, tmp_path):
    file, golden = tmp_path / "trials.csv", (release / "trials.csv").read_text().splitlines()
    file.write_text("\n".join(golden[:-1]))
    resume(release, file)
    rows = file.read_text().splitlines()
    assert rows[:-1] == golden[:-1]
    (*cells, commands), (*old_cells, checksum) = csv.reader([rows[-1], golden[-1]])
    assert cells == old_cells
    assert commands in (checksum, f"sim1-{checksum}")


def test_trials_keep_the_seeds_that_they_derive_from_the_settings(tmp_path):
    release, file = GOLDEN / "cc7e194c-seeded", tmp_path / "trials.csv"
    golden = (release / "trials.csv").read_text().splitlines()
    file.write_text("\n".join(golden[:-1]))
    resume(release, file)
    assert file.read_text().splitlines() == golden
