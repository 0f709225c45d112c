from __future__ import annotations

from pathlib import Path

import pytest

from raftviz.web.build import INDEX, build
from tests.raftviz.tui.fast_textual import speed_up_caches
from tests.support.workers import in_turn


@pytest.fixture(autouse=True)
def _fast_caches(monkeypatch: pytest.MonkeyPatch) -> None:
    """Parse the explorer's CSS once, instead of for each page that a test opens."""
    speed_up_caches(monkeypatch)


@pytest.fixture(scope="session")
def page_folder(run_folder: Path) -> Path:
    """The built page, which the browser tests of all workers share."""
    folder = run_folder / "page"
    folder.mkdir(exist_ok=True)
    with in_turn(folder):
        if not (folder / INDEX).exists():
            build(folder)
    return folder
