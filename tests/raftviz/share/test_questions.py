"""During each vote of each built-in lesson, a guest's phone has all that the question cites."""

import re

import pytest

from raftviz.lesson import load
from raftviz.lesson.library import names
from raftviz.model.screen_parts import LogMark
from tests.gallery.student import student_of
from tests.raftviz.share.guest import guest
from tests.raftviz.tui.test_phone_pictures import BIG_NAME
from tests.raftviz.tui.test_share import until
from tests.support.cases import slow

TERMINAL = 120, 30
PICTURES = "cluster", "logs"
MAX_WIDTH, MAX_ROWS = 65, 24
"""The cells that a small upright phone shows legibly above the choices."""
MAX_PRESSES = 6
"""The presses of next that lead from a step's first page to its choices."""
TITLES = {
    LogMark.COMMIT_INDEX: r"commit(Index)?\b|✓\d",
    LogMark.MATCH_INDEX: r"match(Index)?\b",
    LogMark.NEXT_INDEX: r"next(Index)?\b",
    LogMark.STATE: r"\bstate\b",
}
"""How a picture shows that it has a mark."""
WORDS = {
    "commitIndex": LogMark.COMMIT_INDEX,
    "matchIndex": LogMark.MATCH_INDEX,
    "nextIndex": LogMark.NEXT_INDEX,
}
INDEXES = re.compile(r"(?:[Ii]ndex(?:es)?|[Ee]ntries) (\d+)(?:(?: and |–)(\d+))?")
HAVE_SHOWN_A_FAULT = {
    "debugging": {"no-progress", "acknowledged-too-early"},
    "handing-over": {"graceful-stop"},
    "log-repair": {"figure-7"},
    "production": {"monitoring"},
    "reads": {"stale-leader"},
}
LESSONS = [name for name in names() if any(step.question for step in load(name).steps)]


def cited_by(step, view, projector):
    """Return patterns for all that a question cites, or lists as a mark, and the projector has."""
    text = " ".join((step.narrative, step.question.text, *step.question.choices))
    text = " ".join(text.split())
    servers = {f"S{server}" for server in view.servers} & set(re.findall(r"S\d", text))
    marks = {mark for word, mark in WORDS.items() if word in text} | set(step.marks or ())
    if not view.leader:  # the projector's columns are empty
        marks -= {LogMark.MATCH_INDEX, LogMark.NEXT_INDEX}
    indexes = {index for found in INDEXES.findall(text) for index in found if index}
    newest = max(server.log.last_index for server in view.servers.values())
    if_on_projector = [
        *(re.escape(code) for code in re.findall(r"`([^`]{3,})`", text)),
        *(rf"\b(t|term ){term}\b|[▐\[ ]{term}[▌\] ]" for term in re.findall(r"term (\d+)", text)),
        *(rf"(?m)^\W*index.*\b{index}\b" for index in indexes if int(index) <= newest),
        *(TITLES[mark] for mark in marks & TITLES.keys()),
        *(word for word in ("crashed", "PAUSED", "partition", "snap") if word.lower() in text),
    ]
    names_on_cards = (f"{server}|{BIG_NAME.pattern}" for server in servers)
    return [
        *names_on_cards,
        *(pattern for pattern in if_on_projector if re.search(pattern, projector)),
    ]


async def open_vote(teacher, index):
    teacher.navigator.open_step(index)
    await teacher.until(lambda: teacher.run.index == index and teacher.run.ready)
    teacher.app.frame()
    for _ in range(MAX_PRESSES):
        if teacher.navigator.poll is None:
            teacher.navigator.next()
            teacher.app.frame()


async def lacking_on_phone(teacher, student, step):
    """Describe what the phone lacks during the open vote, in a list of at most one text."""
    question = teacher.navigator.poll.question
    await until(teacher.pilot, student, lambda: student.ask and student.ask["text"] == question)
    panels = [teacher.app.query_one(f"#{name}") for name in PICTURES]
    projector = "\n".join(teacher.text(panel.content_region) for panel in panels if panel.display)
    rows = [row for name in PICTURES for row in student.part(name)]
    phone = "\n".join(rows)
    cited = cited_by(step, teacher.app.state.view, projector)
    lacking = [pattern for pattern in cited if not re.search(pattern, phone)]
    if len(rows) > MAX_ROWS or max(map(len, rows)) > MAX_WIDTH:
        lacking.append("room")
    return [f"{step.id} lacks {lacking}\n{phone}"] if lacking else []


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("name", "is_whole"),
    [*((name, False) for name in LESSONS), *(slow(name, True) for name in LESSONS)],
)
async def test_a_phone_has_all_that_a_question_cites(name, is_whole):
    lesson = load(name)
    asking = [step for step in lesson.steps if step.question]
    chosen = HAVE_SHOWN_A_FAULT.get(name, {asking[0].id})
    problems = []
    async with student_of(lesson, TERMINAL, in_class=True) as teacher:
        teacher.app.state.animation.enabled = False
        server = await teacher.app.sharing.start("127.0.0.1")
        async with guest(server.endpoint) as student:
            for step in asking:
                if is_whole or step.id in chosen:
                    await open_vote(teacher, lesson.steps.index(step))
                    problems += await lacking_on_phone(teacher, student, step)
    assert not problems, "\n".join(problems)
