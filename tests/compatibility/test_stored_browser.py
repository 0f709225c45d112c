"""What the web page has left in a browser's storage keeps its meaning.

``golden/browser/f3829ddd/storage.json`` has the files that the ``Page`` of that release passed to
``keep`` for one answer and one setting, and a note of the tour as ``opening.js`` writes it.
"""

import json
from pathlib import Path
from unittest import mock

from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.web.start import TOUR, Page

STORED = Path(__file__).parent / "golden" / "browser" / "f3829ddd" / "storage.json"


def test_the_page_reads_progress_settings_and_the_note_of_the_tour(tmp_path):
    stored, file = STORED.read_text(encoding="utf-8"), tmp_path / "progress.json"
    idle_loop = mock.Mock(create_task=lambda coroutine, **options: coroutine.close())
    page = Page("", 80, 24, len, len, lambda: None, kept=stored, progress_file=file, loop=idle_loop)
    progress, step = ProgressStore(file), "leader-crashes"
    assert progress.load("elections") == LessonProgress(step, frozenset({step}), {step: 1})
    note = json.loads(json.loads(stored)["scenes"])
    assert progress.load(TOUR) == LessonProgress(note["at"], frozenset(note["done"]))
    assert page._preferences.load()[0].theme == "colour-blind"
