"""The figures of a lesson's deck have the moments of class mode, and hide what it hides."""

import re
from dataclasses import replace

import pytest

from raftviz.lesson.curriculum.core_path import load
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.lesson.parsing.parser import parse
from raftviz.model.screen_parts import FigureMark, LogMark, ScreenPart
from raftviz.picture.figure.diagram import EntryLook, ServerLook
from raftviz.picture.figure.sequence import SequenceDiagram
from raftviz.presenter.hiding import hidden_in, secrets_on_page
from raftviz.presenter.stages import Stage
from raftviz.slides.description import description_of
from raftviz.slides.lesson.edition import Edition
from raftviz.slides.lesson.pages import lesson_deck
from raftviz.slides.lesson.pictures import Exposure, Studio
from raftviz.slides.lesson.takes import takes_of
from raftviz.slides.sequences import sequence_description
from tests.raftviz.picture.figure.reading import words
from tests.support.cases import thorough

USUAL = "tour"
LESSONS = [USUAL, *map(thorough, sorted(set(listed_names()) - {USUAL}))]
WORDS_OF_PARTS = {
    ScreenPart.ROLES: r"leader|follower|candidate|learner|vote",
    ScreenPart.TERMS: r"\bterm\b|\bt\d",
    ScreenPart.TIMERS: r"timer|lease \d|\bago\b",
    ScreenPart.LOGS: r"[Ii]ndex \d|snapshot|overwritten",
    ScreenPart.COMMIT: r"(commit|match|next)Index|commits|: (not )?committed|counts copies",
    ScreenPart.STATE: r"\b(state|data) \w+=|executed",
    ScreenPart.RPCS: r"RequestVote|PreVote|AppendEntries|InstallSnapshot|TimeoutNow",
    ScreenPart.REMARKS: r"on \d+ of|\bIn C_|lease \d|last included|1–\d+[,:] \w+=|=\w+ over",
    ScreenPart.SAFETY: r"violated|\bsafe\b",
    ScreenPart.BROKEN: r"breaks|broken|Figure 2 only",
    ScreenPart.SIDES: r"majorit|minority|can lead",
    ScreenPart.FAULTS: r"The link|partition|all links|\bcut\b|clock ×|disk [+\w]|breaks|broken",
}


def stills_of(lesson, *numbers):
    """Yield each step with the still of its question, and that of its end."""
    indexes = [number - 1 for number in numbers] or range(len(lesson.steps))
    studio = Studio()
    for take in takes_of(lesson, indexes, lambda share: None, with_experiments=True):
        step = take.step
        exposures = [
            Exposure(is_done, secrets_on_page(stage, step, is_task_done=is_done))
            for stage, is_done in ((Stage.TEXT, False), (Stage.EXPLANATION, True))
        ]
        yield step, studio.stills(take, exposures)


def all_of(diagram):
    if isinstance(diagram, SequenceDiagram):
        return sequence_description(diagram)
    return description_of(replace(diagram, is_about_logs=True))


def described(name, step_id):
    """Return a step's figure in words, before its question is answered and at its end."""
    lesson = load(name)
    number = [step.id for step in lesson.steps].index(step_id) + 1
    ((_, stills),) = stills_of(lesson, number)
    return [description_of(still.diagram) for still in stills.values()]


def lesson_of(keys, version=9):
    text = f'+++\nformat = {version}\ntitle = "T"\n+++\n## A\n```toml\nid = "a"\n{keys}\n```\nText.'
    return parse("t", text, "t.md")


def diagrams_of(lesson):
    ((_, stills),) = stills_of(lesson)
    return [still.diagram for still in stills.values()]


@pytest.mark.parametrize("name", LESSONS)
def test_no_figure_of_a_built_in_lesson_has_a_hidden_part(name):
    figures = 0
    for step, stills in stills_of(load(name)):
        for exposure, still in stills.items():
            if still.diagram is None:
                continue
            figures += 1
            hidden = hidden_in(step, exposure.secrets)
            strip = (getattr(text, "text", text) for text in still.strip)
            shown = "\n".join([all_of(still.diagram), *strip])
            for part in hidden & WORDS_OF_PARTS.keys():
                assert not re.search(WORDS_OF_PARTS[part], shown), (step.id, part)
            is_sequence = isinstance(still.diagram, SequenceDiagram)
            if ScreenPart.ROLES in hidden:
                cards = still.diagram.heads if is_sequence else still.diagram.servers
                looks = {card.look for lane, card in cards.items() if lane > 0}
                assert looks <= {ServerLook.FOLLOWER, ServerLook.DOWN}, step.id
            if ScreenPart.COMMIT in hidden and not is_sequence:
                looks = {entry.look for _, entry in still.diagram.shown_entries}
                assert EntryLook.STORED not in looks, step.id
    assert figures


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "step_id", "at_question", "at_end"),
    [
        ("reads", "stale-leader", "put x=new, OK", "x=old, not latest.\n.*get x, timed out"),
        ("reads", "stale-follower", "S3: .*state x=old", r"earlier: x=old, not latest"),
        ("reads", "clock-skew", r"S1: leader, term 1, clock ×0.1\.", "S1: .*lease 168 ms"),
        ("snapshots", "crash-before-truncation", "S3. index 1: term 1, no-op", "commitIndex 6"),
        ("log-repair", "delayed-message", "from S1 to S2: AppendEntries 1 a=1", "to S1: ok"),
    ],
)
def test_a_figure_has_what_its_text_cites(name, step_id, at_question, at_end, monkeypatch):
    monkeypatch.setattr("raftviz.lab.cluster.operations.OPERATION_SECONDS", 0.2)
    question, end = described(name, step_id)
    assert re.search(at_question, question)
    assert re.search(at_end, end)


def test_the_rows_of_a_question_do_not_show_a_concealed_partition():
    lesson = load("debugging")
    index = [step.id for step in lesson.steps].index("acknowledged-too-early")
    question, *_, end = lesson_deck(lesson, [index], Edition.CLASS, "light", lambda _: None).pages
    before, after = (
        re.findall(r"S\d", words(page.picture.drawing.svg)) for page in (question, end)
    )
    assert before[:5] == ["S1", "S2", "S3", "S4", "S5"]
    assert after[:3] == ["S1", "S4", "S5"]


def test_the_words_of_a_step_do_not_change_its_figures():
    lesson = load("reads")
    step = lesson.steps[1]
    wordy = "timer heartbeat vote lease commitIndex state machine client index 1"
    reworded = replace(step, narrative=wordy, explanation=wordy)
    assert diagrams_of(replace(lesson, steps=(reworded,))) == diagrams_of(
        replace(lesson, steps=(step,))
    )


@pytest.mark.thorough_variants
@pytest.mark.parametrize("scene", ['["freeze"]', "[]"], ids=["in frozen time", "in running time"])
def test_a_figure_stops_at_the_goal_although_the_solution_goes_on(scene):
    keys = f"""leader = 1
        scene = {scene}
        task = "Write."
        moves = ["put * *"]
        goal = "s2.last_index == 2"
        solution = ["put x 1", "advance 200ms"]"""
    _, end = diagrams_of(lesson_of(keys))
    assert end.servers[1].log.entries[2].look is EntryLook.STORED
    assert end.requests[0].result.text == "waiting…"


@pytest.mark.parametrize(("version", "has_timers"), [(7, True), (9, False)])
def test_the_marks_of_an_earlier_format_restrict_only_the_logs(version, has_timers):
    scene, *_ = diagrams_of(lesson_of("leader = 1\nmarks = []", version))
    assert (scene.servers[2].timer is not None) == has_timers


def test_the_logs_of_a_lesson_from_before_marks_have_all_numbers():
    scene, *_ = diagrams_of(lesson_of('leader = 1\nlayout = "logs"', version=6))
    assert list(scene.servers[2].values) == ["commitIndex", "matchIndex", "nextIndex"]


def test_a_figures_marks_leave_the_explorers_logs_as_they_are():
    (step,) = lesson_of('marks = ["state", "Timers"]').steps
    assert (step.marks, step.figure_marks) == ({LogMark.STATE}, {FigureMark.TIMERS})
