"""A seeded random student works in two tabs, with reloads and Back, and loses nothing."""

from __future__ import annotations

import csv
import io
from dataclasses import dataclass, field
from random import Random
from string import ascii_uppercase
from typing import NamedTuple

import pytest
from click.testing import CliRunner

from raftviz.cli.main import main
from raftviz.exam.homework import Assignment, HandIn
from raftviz.lesson import load
from raftviz.web.address import parse_link
from tests.raftviz.web import test_sheet
from tests.raftviz.web.student import CHOSEN, FILE_NAME, IS_LIVE, STEP, Student, student_at
from tests.raftviz.web.test_sheet import address  # noqa: F401 (a fixture)
from tests.support import sample

pytestmark = test_sheet.pytestmark

WEEK, ID = Assignment("week3", 4, 1), "amy"
HOMEWORK, QUIZ = f"?homework={WEEK}", "?quiz=7"
LESSONS = {f"?lesson={name}": load(name).title for name in ("elections", "replication")}
LINKS = (HOMEWORK, QUIZ, *LESSONS)
STEPS = 4
"""The student stays within this many steps, so that the tabs often meet at one question."""
ACTIONS = 40


class Place(NamedTuple):
    link: str
    step: int


@dataclass
class Tab:
    id: str
    history: list[Place] = field(default_factory=list)


class RandomStudent:
    """Acts at random, and compares what the page shows with a record of what was done."""

    def __init__(self, student: Student, seed: int) -> None:
        self._student, self._page = student, student.page
        self._random = Random(seed)
        self._answers: dict[Place, str] = {}
        self._tab = Tab(student.page.tab)
        self._load(HOMEWORK)
        self._other_tab = self._tab
        self._tab = Tab(student.new_tab())
        self._load(self._random.choice(LINKS))

    @property
    def _place(self) -> Place:
        return self._tab.history[-1]

    def act(self) -> None:
        weights = {
            self.answer: 7,
            self.go_to_step: 3,
            self.switch_tabs: 4,
            self.follow_link: 2,
            self.choose_from_list: 2,
            self.reload: 1,
            self.go_back: 2,
            self.hand_in: 2,
        }
        (action,) = self._random.choices(list(weights), list(weights.values()))
        print(action.__name__, self._place)
        action()
        self._check_screen()

    def answer(self) -> None:
        """Answer a question that is still open, if there is one."""
        link = self._place.link
        steps = parse_link(f"{link}&student={ID}").guide.steps[:STEPS]
        places = [Place(link, number) for number, step in enumerate(steps, 1) if step.question]
        if not (unanswered := [place for place in places if place not in self._answers]):
            return
        place = self._random.choice(unanswered)
        self._go_to(place.step)
        letter = self._random.choice(ascii_uppercase[: len(steps[place.step - 1].question.choices)])
        if link == HOMEWORK:
            self._student.confirm(letter)
        else:
            self._student.choose(letter)
        self._answers[place] = letter

    def go_to_step(self) -> None:
        self._go_to(self._random.randint(1, STEPS))

    def switch_tabs(self) -> None:
        self._tab, self._other_tab = self._other_tab, self._tab
        self._page.switch_to(self._tab.id)

    def follow_link(self) -> None:
        self._load(self._random.choice([link for link in LINKS if link != self._place.link]))

    def choose_from_list(self) -> None:
        link = self._random.choice([x for x in (HOMEWORK, *LESSONS) if x != self._place.link])
        self._student.open_from_list(LESSONS.get(link, "Homework week3"))
        if link == HOMEWORK:
            self._page.until("document.getElementById('sign-in').open")
            self._page.evaluate(f"document.querySelector('[name=student]').value = {ID!r}")
            self._page.click("#sign-in button", "Start")
        self._arrive_at(link)

    def reload(self) -> None:
        self._student.reload()

    def go_back(self) -> None:
        if len(self._tab.history) > 1:
            self._tab.history.pop()
            self._page.evaluate("history.back()")
            self._page.until_loaded(self._shows(self._place.link))

    def hand_in(self) -> None:
        if self._place.link == HOMEWORK:
            self._student.download()

    def check_everything(self) -> None:
        """Find every answer in a new tab, and grade the hand-in."""
        self._tab = Tab(self._student.new_tab())
        for link in reversed(LINKS):
            self._load(link)
            for place in sorted(place for place in self._answers if place.link == link):
                self._go_to(place.step)
                self._page.until(f"{CHOSEN} === {self._answers[place]!r}")
        self.hand_in()
        self._check_screen()

    def _check_screen(self) -> None:
        """Check the place, a final answer, and the file that the page names, if it does."""
        place = self._place
        self._page.until(f"{self._shows(place.link)} && {STEP} === {place.step}")
        if place in self._answers and place.link not in LESSONS:
            self._page.until(f"{CHOSEN} === {self._answers[place]!r}")
        if place.link == HOMEWORK and FILE_NAME.search(self._student.text):
            self._check_grade()

    def _check_grade(self) -> None:
        file = self._student.named_file()
        graded = CliRunner().invoke(main, ["grade", str(WEEK), str(file)])
        (row,) = csv.DictReader(io.StringIO(graded.stdout))
        given = {step: letter for (link, step), letter in self._answers.items() if link == HOMEWORK}
        key = [ascii_uppercase[question.answer] for question in HandIn(WEEK, ID).questions]
        earned = sum(letter == key[step - 1] for step, letter in given.items())
        assert (int(row["score"]), int(row["answered"])) == (earned, len(given)), file.name

    def _go_to(self, step: int) -> None:
        if step != self._place.step:
            self._student.go_to(step)
            self._tab.history[-1] = self._place._replace(step=step)

    def _load(self, link: str) -> None:
        self._student.open(f"{link}&student={ID}" if link == HOMEWORK else link)
        self._arrive_at(link)

    def _arrive_at(self, link: str) -> None:
        self._page.until(self._shows(link))
        self._tab.history.append(Place(link, self._student.step))

    def _shows(self, link: str) -> str:
        """Return the condition that the explorer shows a link's content, and takes input."""
        return f"{IS_LIVE} && history.state?.link === {link!r}"


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_no_answer_is_lost_and_the_named_file_gets_its_grade(address, tmp_path, seed):  # noqa: F811
    with student_at(address, tmp_path) as student:
        random_student = RandomStudent(student, sample.seed(seed))
        for _ in range(ACTIONS):
            random_student.act()
        random_student.check_everything()
