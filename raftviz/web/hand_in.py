"""A hand-in in the page: it lives in the browser's storage, and the student downloads copies."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from raftviz.environment.downloads import as_download
from raftviz.exam.homework import HomeworkError
from raftviz.lesson.challenge.rules import count
from raftviz.lesson.homework import SavedAnswers
from raftviz.lesson.quiz.questions import Quiz
from raftviz.model.text.nouns import plural
from raftviz.web.storage import BrowserStorage


def mirror(answers: SavedAnswers, storage: BrowserStorage) -> None:
    """Create a hand-in's file from the browser's storage, and copy each later save back."""
    name = answers.path.name
    answers.path.write_text(storage.read(name), encoding="utf-8", newline="\n")
    answers.keep = partial(storage.write, name)


class StoredHandIn:
    """Keeps the ``answers`` to ``quiz`` in step with the other tabs, and offers them as downloads.

    ``download`` takes a file's name and text. Raises HomeworkError.
    """

    def __init__(
        self,
        answers: SavedAnswers,
        quiz: Quiz,
        storage: BrowserStorage,
        download: Callable[[str, str], object],
    ) -> None:
        self.answers = answers
        self._quiz = quiz
        self._storage = storage
        self._download = download
        self._latest_download = f"download of {answers.path.name}"
        """The stored file that holds the name of the latest download, from any tab."""
        storage.on_change[answers.path.name] = self._merge_with_stored
        answers.deliver = self._deliver
        answers.is_current = lambda copy: copy.name == self.download_name
        if latest := storage.read(self._latest_download):
            answers.delivered = as_download(latest)
        mirror(answers, storage)
        answers.save()

    @property
    def download_name(self) -> str:
        """The name of a download, which says how much work it holds.

        A browser never replaces a download, but numbers the later one without telling the page.
        Downloads with different grades therefore need different names.
        """
        if self.answers.hand_in.assignment.of_challenges:
            solutions = self.answers.solutions_of(self._quiz).values()
            done = len(solutions)
            commands = sum(map(count, solutions))
            effort = f"-in-{commands}-{plural(commands, 'command')}" if solutions else ""
        else:
            done, effort = len(self.answers), ""
        total = len(self._quiz.steps)
        extent = "complete" if done == total else f"{done}-of-{total}"
        return f"{self.answers.path.stem}-{extent}{effort}.json"

    @property
    def is_download_outdated(self) -> bool:
        """Whether the student has downloaded the hand-in, and has added to it since."""
        latest = self._storage.read(self._latest_download)
        return bool(latest) and latest != self.download_name

    def _deliver(self, path: Path) -> Path:
        name = self.download_name
        self._download(name, path.read_text(encoding="utf-8"))
        self._storage.write(self._latest_download, name)
        return as_download(name)

    def _merge_with_stored(self) -> None:
        """Take another tab's work, and store whatever of this tab's it lacks."""
        mirror(self.answers, self._storage)
        with suppress(HomeworkError):  # the next answer reports a file that cannot be used
            self.answers.save()
