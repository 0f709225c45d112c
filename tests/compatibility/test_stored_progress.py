"""Lesson progress that a release wrote still opens, and survives a save.

Release 9a1ba67 wrote ``golden/progress/9a1ba67/lessons.json`` with::

    progress = Progress(Path("lessons.json"))
    progress.keep("elections", Reading("Two", frozenset({"One", "Two"}), {"One": 1}))
    progress.keep("café", Reading(done=frozenset({"S1 → S2"})))
"""

import shutil
from pathlib import Path

from raftviz.lesson.progress import LessonProgress, ProgressStore

GOLDEN = Path(__file__).parent / "golden" / "progress" / "9a1ba67" / "lessons.json"


def test_progress_opens_and_survives_a_save(tmp_path):
    progress = ProgressStore(Path(shutil.copy(GOLDEN, tmp_path)))
    progress.save("reads", LessonProgress("One"))
    assert progress.load("elections") == LessonProgress(
        "Two", frozenset({"One", "Two"}), {"One": 1}
    )
    assert progress.load("café") == LessonProgress(done=frozenset({"S1 → S2"}))
    assert len(list(tmp_path.iterdir())) == 1
