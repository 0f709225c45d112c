"""A picture that a release exported is replaced without ``--overwrite``, because its mark holds.

Release cc7e194c wrote ``golden/pictures/cc7e194c`` from its stored recording and experiment::

    raftviz export failover.raftviz --at 0.2s --output export.svg
    raftviz export failover.raftviz --at 0.2s --show logs --output export.pdf
    raftviz export failover.raftviz --from 0.2s --until 0.201s --output export.gif
    raftviz logs 'S1: 1' --figure logs.png
    raftviz experiment experiment.toml --csv trials.csv --svg experiment.svg
"""

from pathlib import Path

import pytest

from raftviz.environment.export_mark import ExportKind

GOLDEN = Path(__file__).parent / "golden" / "pictures" / "cc7e194c"


@pytest.mark.parametrize(
    "name", ["export.svg", "export.pdf", "export.gif", "logs.png", "experiment.svg"]
)
def test_a_stored_picture_is_recognised_as_unchanged(name):
    subcommand, file_format = name.split(".")
    assert ExportKind(subcommand, file_format).is_kind_of(GOLDEN / name)
