"""What a step is about is in view on a phone: on the web page, and for the guests of a class."""

import re

import pytest

from raftviz.lesson import load
from raftviz.lesson.library import TOUR, names
from raftviz.tui.phone_pictures import PhonePictures
from raftviz.viewer.panel_names import CLUSTER, LOGS
from tests.raftviz.presenter.test_core_path_pictures import (
    CORE_PARTS,
    PHONE,
    answer,
    open_step,
    studying,
)
from tests.raftviz.tui.harness import show
from tests.support.cases import each_once, slow

SCREENS = {"page": PHONE, "guest": (120, 30)}
"""The size of the explorer. A guest's pictures are drawn by the teacher's."""
ROWS_ABOVE_A_VOTE = 14
"""The most rows that a small phone shows at its full width above the choices."""
BIG_NAME = re.compile(" S +[▄█▀]")
"""A server's name with a big digit."""
ELECTIVES = [name for name in names() if name not in (*CORE_PARTS, TOUR)]


class Phone:
    def __init__(self, student):
        self._student = student
        self._panels = student.app.panels
        self._for_guests = PhonePictures(self._panels)

    def picture(self, name):
        """Return the text of the cluster or the logs, or "" if that panel is not shown."""
        panel = self._panels.logs if name == LOGS else self._panels.cluster
        if not panel.display:
            return ""
        if self._panels.picture_only:
            return self._student.text(panel.content_region)
        canvas = self._for_guests.draw(name, self._student.app.size.width)
        return "\n".join(canvas.read(y, 0, canvas.width) for y in range(canvas.height))

    def out_of_view(self, indexes):
        """Describe the servers, logs and ``indexes`` that are missing, in at most one text."""
        lesson = self._panels.state.lesson
        logs = self.picture(LOGS)
        both = f"{self.picture(CLUSTER)}\n{logs}"
        present = set(self._panels.state.view.servers)
        all_have_big_cards = len(BIG_NAME.findall(both)) == len(present)
        servers = () if all_have_big_cards else lesson.subject.named_servers() & present
        missing = [name for name in map(lesson.example.name, servers) if name not in both]
        missing += re.findall(r"\d+ more servers?", logs)
        index_line = logs.partition("\n")[0]
        missing += sorted(indexes - {int(index) for index in re.findall(r"\d+", index_line)})
        return [f"{self._student.run.step.id} lacks {missing}\n{both}"] if missing else []


def indexes_of_subject(state):
    """Return the subject's indexes at which some log has an entry."""
    logs = [server.log for server in state.view.servers.values()]
    indexes = (index for _, index in state.lesson.subject.entries)
    return {index for index in indexes if any(log.has(index) for log in logs)}


def disputed_ends(state):
    """Return the last indexes of the logs whose last entry conflicts with another log's."""
    logs = [server.log for server in state.view.servers.values() if server.log.entries]
    return {
        log.last_index
        for log in logs
        if any(other.entry(log.last_index) not in (None, log.entries[-1]) for other in logs)
    }


@pytest.mark.thorough_variants
@pytest.mark.parametrize("screen", ["guest", "page"])
async def test_a_question_about_five_logs_shows_every_entry(screen):
    async with studying("quiz", SCREENS[screen]) as student:
        assert student.run.step.id == "on-a-majority"
        await show(student.pilot)
        logs = Phone(student).picture(LOGS)
        for server in student.app.state.view.servers.values():
            row = next(line for line in logs.splitlines() if f"S{server.id}" in line[:5])
            terms = [int(term) for term in re.findall(r"t(\d)", row)]
            assert terms == [entry.term for entry in server.log.entries], logs
        if screen == "guest":
            assert len(logs.splitlines()) <= ROWS_ABOVE_A_VOTE


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "screen"),
    [
        *each_once(CORE_PARTS, SCREENS),
        *(slow(name, screen) for name in ELECTIVES for screen in SCREENS),
    ],
)
async def test_the_subject_is_in_view_at_each_question_and_at_its_goal(name, screen):
    problems = []
    async with studying(name, SCREENS[screen]) as student:
        state = student.app.state
        phone = Phone(student)
        for step in load(name).steps:
            await open_step(student, step.id)
            problems += phone.out_of_view(indexes_of_subject(state) | disputed_ends(state))
            if step.subject and step.goal is not None:
                await answer(student)
                assert await student.solve(), student.text()
                problems += phone.out_of_view(indexes_of_subject(state))
    assert not problems, "\n".join(problems)
