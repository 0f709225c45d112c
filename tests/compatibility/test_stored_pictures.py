"""A picture that a release exported is replaced without ``--overwrite``, because its mark holds.

Release cc7e194c wrote ``golden/pictures/cc7e194c`` from its stored recording and experiment::

    raftviz export failover.raftviz --at 0.2s --output export.svg
    raftviz export failover.raftviz --at 0.2s --show logs --output export.pdf
    raftviz export failover.raftviz --from 0.2s --until 0.201s --output export.gif
    raftviz logs 'S1: 1' --figure logs.png
    raftviz experiment experiment.toml --csv trials.csv --svg experiment.svg

Release bfd5c950 writes the same files, except for the PDF. It also wrote the slides of a lesson::

    raftviz lesson new mine.md; raftviz export mine.md --output export-lesson.pdf

Release 6cd2897f ran all these commands. Its ``experiment.svg`` is that of cc7e194c.
"""

from pathlib import Path

import pytest

from raftviz.environment.export_mark import ExportKind

GOLDEN = Path(__file__).parent / "golden" / "pictures"


@pytest.mark.parametrize(
    "path", sorted(GOLDEN.glob("*/*")), ids=lambda path: f"{path.parent.name}/{path.name}"
)
def test_a_stored_picture_is_recognised_as_unchanged(path):
    subcommand, _, _ = path.stem.partition("-")
    assert ExportKind(subcommand, path.suffix.removeprefix(".")).is_kind_of(path)
