from __future__ import annotations

from pathlib import Path

import pytest

from raftviz.web.build import INDEX, build
from tests.support.workers import in_turn


@pytest.fixture(scope="session")
def page_folder(run_folder: Path) -> Path:
    """The built page, which the browser tests of all workers share."""
    folder = run_folder / "page"
    folder.mkdir(exist_ok=True)
    with in_turn(folder):
        if not (folder / INDEX).exists():
            build(folder)
    return folder
