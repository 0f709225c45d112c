"""The pages of the built-in lessons' decks."""

import re
from dataclasses import replace
from functools import cache
from itertools import groupby

import pytest

from raftviz.cli.slides import typeset
from raftviz.lesson.curriculum.core_path import load
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.model.screen_parts import FigureMark
from raftviz.picture.figure.diagram import SUBSCRIPT
from raftviz.presenter.sheet import Block, ChoiceMark, Kind
from raftviz.slides.lesson.edition import Edition
from raftviz.slides.lesson.given_logs import given_logs, without_given_logs
from raftviz.slides.lesson.pages import lesson_deck
from tests.raftviz.picture.figure.reading import words
from tests.support.cases import slow, thorough
from tests.support.pdf import bookmarks, needs_poppler, needs_typst, page_texts

USUAL = "debugging"
THOROUGH = "core-challenges", "figure-8", "tour", "wire"
OTHERS = sorted(set(listed_names()) - {USUAL, *THOROUGH})
LESSONS = [USUAL, *map(thorough, THOROUGH), *map(slow, OTHERS)]

COMMENTARY = re.compile(r"\d+ of \d+(?: old|: )|(?:majority|minority) \d|: (?:not )?committed")
JUDGEMENT = re.compile(r"\bsafe\b|violated")
FAULT = re.compile(r"partition|\bcut\b|slow|stalled")
INSTRUCTION = re.compile(r"\b(?:[Pp]ress|[Tt]ype) `|[Rr]esume time|`Space`|dot key")


@cache
def deck_of(name, *numbers, edition=Edition.CLASS):
    """Return the deck of a lesson, or of some of its steps."""
    indexes = [number - 1 for number in numbers] or None
    return lesson_deck(load(name), indexes, edition, "light", lambda share: None)


def steps_with_pages(name):
    """Yield each step of a lesson that is no tour, with its pages."""
    steps = load(name).steps
    of_steps = (page for page in deck_of(name).pages if page.group is not None)
    for layout, pages in groupby(of_steps, key=lambda page: page.group[0]):
        if isinstance(layout, int):
            yield steps[layout], list(pages)


def text_of(*texts):
    parts = (text.text if isinstance(text, Block) else text for text in texts)
    return " ".join(" ".join(parts).split())


def drawing_of(page):
    return words(page.picture.drawing.svg) if page.picture else ""


def description_of(page):
    return page.picture.description if page.picture else ""


def is_verdict(page):
    return any(isinstance(text, Block) and text.mark is ChoiceMark.RIGHT for text in page.body)


@pytest.mark.parametrize("name", LESSONS)
def test_nothing_gives_an_answer_away_before_its_verdict(name):
    for step, pages in steps_with_pages(name):
        if step.question is None:
            continue
        verdict = next(at for at, page in enumerate(pages) if is_verdict(page))
        scene, question = pages[0], pages[verdict - 1]
        assert scene.title == question.title
        assert scene.bookmark == text_of(step.question.text).replace("`", "")
        assert not any(page.bookmark for page in pages[1:])
        assert text_of(question.title) == text_of(step.question.text)
        choices = [text for text in question.body if text.kind is Kind.CHOICE]
        assert [choice.text for choice in choices] == list(step.question.choices)
        assert {choice.mark for choice in choices} == {ChoiceMark.OPEN}
        told = (text for page in pages[:verdict] for text in page.body if text not in choices)
        narrative = without_given_logs((step.on_slides or step).narrative)
        assert text_of(*told) == text_of(given_logs(step), narrative)
        assert scene.picture in (None, question.picture)
        shown = text_of(drawing_of(question), description_of(question), *question.strip)
        assert not COMMENTARY.search(shown)
        assert "§" not in shown, "only a caption cites the paper"
        assert not (FAULT if step.conceal else JUDGEMENT).search(shown)


def test_the_goal_has_what_the_question_conceals():
    step, pages = list(steps_with_pages("debugging"))[3]
    assert step.conceal
    assert COMMENTARY.search(drawing_of(pages[-1]))
    assert FAULT.search(drawing_of(pages[-1]))
    assert text_of(*pages[0].strip).startswith("× Election Safety violated")


@pytest.mark.parametrize("name", LESSONS)
def test_a_picture_keeps_its_size_and_no_text_names_a_key(name):
    for step, pages in steps_with_pages(name):
        drawings = [page.picture.drawing for page in pages if page.picture]
        sizes = {(figure.width, figure.height) for figure in drawings}
        assert len(sizes) in (1, 2 if step.conceal or step.wants_sequence else 1), step.title
        assert all(page.picture.description for page in pages if page.picture)
        assert not INSTRUCTION.search(text_of(*(text for page in pages for text in page.body)))


@pytest.mark.parametrize("name", LESSONS)
def test_the_result_of_each_experiment_says_what_was_done(name):
    for step, pages in steps_with_pages(name):
        said = [text_of(page.body[0]) for page in pages if page.body]
        experiments = [text for text in said if text.startswith("Experiment: ")]
        assert len(experiments) == (1 if step.solution and not step.par else 0), step.title


@needs_typst
@needs_poppler
@pytest.mark.parametrize("name", LESSONS)
def test_the_pdf_has_every_question_as_text(name, tmp_path):
    pdf = tmp_path / "deck.pdf"
    pdf.write_bytes(typeset(deck_of(name), "light"))
    text = "".join("".join(page_texts(pdf)).split())
    steps = load(name).steps
    for step in steps:
        asked = (step.question.text, *step.question.choices) if step.question else (step.title,)
        for part in asked:
            printed = SUBSCRIPT.sub(r"\1", part.replace("`", ""))
            assert "".join(printed.split()) in text, part
    assert len([title for title, _ in bookmarks(pdf) if title != "Summary"]) == len(steps)


def test_a_prediction_has_its_verdict_at_the_goal():
    scene, verdict, explanation = deck_of("figure-8", 4).pages
    assert text_of(verdict.body[0]) == ("Experiment: S5 times out, and then a client reads `x`.")
    assert "not found" in drawing_of(verdict)
    assert "not found" not in drawing_of(scene)
    assert text_of(*verdict.strip) == "× Leader Completeness violated"
    assert explanation.title == "Without the rule"
    assert explanation.picture == verdict.picture


def test_another_question_has_its_verdict_on_the_scene():
    _, (question, verdict, result, _) = next(steps_with_pages("debugging"))
    assert is_verdict(verdict)
    assert verdict.strip == question.strip
    assert "crashed" not in drawing_of(verdict)
    assert "crashed" in drawing_of(result)
    assert text_of(result.body[1]).startswith("S2 commits index 3")


def test_a_quiz_has_its_verdict_beside_the_proof():
    _, verdict = deck_of("core-quiz", 2).pages
    assert is_verdict(verdict)
    assert "leader" in drawing_of(verdict)


@pytest.mark.thorough
def test_a_challenge_shows_only_its_problem():
    challenges = list(steps_with_pages("core-challenges"))
    assert len(deck_of("core-challenges").pages) == 1 + len(challenges)
    for step, (page,) in challenges:
        par = "2 actions are enough. An action is one fault, repair, timeout or request."
        assert text_of(*page.body) == text_of((step.on_slides or step).narrative, step.task, par)


def test_a_part_of_a_tour_has_the_pictures_of_the_whole():
    _, continued = deck_of("tour", 2, 3).pages
    (alone,) = deck_of("tour", 3).pages
    assert "crashed" in drawing_of(alone)
    assert alone == continued


def test_only_a_step_that_cites_the_clock_has_it():
    assert text_of(*deck_of("timing", 1).pages[0].strip).endswith("1.000 s")
    assert not any(page.strip for page in deck_of("elections", 1).pages)


def test_a_page_has_the_bytes_that_its_text_cites():
    explanation = deck_of("wire", 2).pages[-1]
    assert "The listing's last line shows the message as JSON" in text_of(*explanation.body)
    assert explanation.picture is None
    assert re.search(r"224 bytes.*more lines.*as JSON 183 bytes", text_of(explanation.body[0]))


@pytest.mark.thorough
def test_a_page_has_the_latency_that_its_text_cites():
    verdict = next(filter(is_verdict, deck_of("handing-over", 4).pages))
    assert "p99 20 ms" in drawing_of(verdict)


@pytest.mark.thorough
def test_a_picture_has_all_of_figure_7():
    shown = drawing_of(deck_of("log-repair", 1).pages[0])
    assert " ".join(map(str, range(1, 13))) in shown
    assert "(f) S7" in shown


def test_a_question_on_given_logs_shows_them_until_its_verdict():
    *asking, verdict, proof = deck_of("core-quiz", 6).pages
    assert is_verdict(verdict)
    for page in (*asking, verdict):
        assert "S2: 1 2 2 3 5" in text_of(*page.body)
        assert page.picture is None
    assert "rejected" in drawing_of(proof)


def test_no_page_calls_an_unchecked_read_safe():
    lesson = load("reads")
    step = replace(lesson.steps[-1], figure_marks=frozenset({FigureMark.STATUS}))
    deck = lesson_deck(replace(lesson, steps=(step,)), [0], Edition.CLASS, "light", lambda _: None)
    result = deck.pages[-1]
    assert "x=old" in drawing_of(result)
    assert "5 of 5 up" in text_of(*result.strip)
    assert "safe" not in text_of(*result.strip)


def test_a_timeout_and_its_votes_are_one_election():
    verdict = deck_of("core-quiz", 5).pages[-1]
    assert text_of(verdict.body[0]) == (
        "Experiment: S2, S4 and S1 hold elections one after another."
    )


def test_an_experiment_words_the_faults_of_links_and_disks():
    lesson = load("snapshots")
    solution = "loss all 20%", "cut AppendEntries 1 -> 2", "disk 3 full"
    step = replace(lesson.steps[0], solution=solution, goal=None)
    deck = lesson_deck(replace(lesson, steps=(step,)), [0], Edition.CLASS, "light", lambda _: None)
    assert text_of(deck.pages[2].body[0]).startswith(
        "Experiment: the network starts to drop 20% of the messages, the network starts to drop "
        "the AppendEntries messages from S1 to S2, and then the disk of S3 fills up"
    )
