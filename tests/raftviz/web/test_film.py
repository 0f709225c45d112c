"""The films of the page's opening, recorded without a browser."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from raftviz import lesson
from raftviz.lesson.curriculum.core_path import COMPOSED
from raftviz.presenter.guides.tour import HEAD_START
from raftviz.style.palette import Palette
from raftviz.style.theme import THEMES
from raftviz.tui.appearance import THEME_PREFIX
from raftviz.tui.recorder.film_colours import RECORDED, colours_of, translations
from raftviz.web import film
from raftviz.web.build import PAGE_TERMINAL

FILMED_STEPS = 2


@pytest.fixture(autouse=True)
def _short_films_on_the_pages_terminal(monkeypatch):
    texts = film._texts
    monkeypatch.setattr(film, "_texts", lambda name: texts(name)[:FILMED_STEPS])
    for name, value in PAGE_TERMINAL.items():
        monkeypatch.setenv(name, value)


def untranslated_colours(scenes):
    """Return the colours of these scenes that would stay as they are in every theme."""
    frames = [frame for scene in scenes for _, frame in scene.get("frames", ())]
    used = {colour for frame in frames for look in frame["looks"] for colour in look[:2]}
    return used - set(colours_of(Palette.of(RECORDED)))


def test_the_tour_moves_at_once_and_later_steps_wait_for_the_reader(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    first, second, _ = film.tour(film.PHONE)["tour"]
    assert [first["id"], second["id"]] == [step.id for step in lesson.load("tour").steps[:2]]
    assert first["frames"][0][1]["size"] == second["frames"][0][1]["size"] == [55, 28]
    assert len([at for at, _ in first["frames"] if 0 < at < 500]) >= 3
    assert second["frames"][-1][0] > 1000 * HEAD_START
    assert untranslated_colours([first, second]) == set()
    assert RECORDED.success.lower() in json.dumps(second), "the client's OK has the film's colour"
    assert list(tmp_path.iterdir()) == [], "the user's progress is left alone"


@pytest.mark.parametrize("theme", THEMES, ids=lambda theme: theme.name)
def test_each_recorded_colour_has_one_translation(theme):
    translation = translations()[theme.name.removeprefix(THEME_PREFIX)]["colours"]
    translated = [translation[colour] for colour in colours_of(Palette.of(RECORDED))]
    assert translated == colours_of(Palette.of(theme))


@pytest.mark.thorough
@pytest.mark.parametrize(("screen", "columns"), [("desktop", 82), ("phone", 55)])
def test_a_lesson_opens_with_its_question_and_without_the_messages_of_its_set_up(screen, columns):
    first, _ = film.lessons(["tour", "figure-8"], film.LESSON_SIZES[screen])["figure-8"]
    ((_, frame),) = first["frames"]
    assert frame["size"][0] == columns
    runs = zip(frame["runs"][1::4], frame["runs"][3::4], strict=True)
    picture = "".join("".join(text) for row, text in runs if row < frame["size"][1])
    assert "x=ant" in picture
    assert "lost" not in picture
    assert "Question" not in picture, "the text is HTML"
    choices = lesson.load("figure-8").steps[0].question.choices
    kinds = [block["kind"] for block in first["sheet"]["prompt"]]
    assert kinds == ["question", *["choice"] * len(choices)]


@pytest.mark.thorough
def test_the_quiz_and_the_challenges_of_the_core_path_have_an_opening():
    scenes = film.lessons([part.name for part in COMPOSED], film.LESSON_SIZES["phone"])
    for part in COMPOSED:
        first, _ = scenes[part.name]
        assert first["id"] == part.ids[0]
        assert first["frames"]
        assert first["sheet"]["premise"]
        assert first["sheet"]["prompt"][0]["kind"] in ("question", "task")


@pytest.mark.thorough
def test_the_picture_behind_any_other_link_has_no_crash():
    (scene,) = film.cluster()[""]
    ((_, frame),) = scene["frames"]
    picture = "".join("".join(text) for text in frame["runs"][3::4])
    assert "LEADER" in picture
    assert "crashed" not in picture


def test_a_lesson_that_begins_with_only_text_opens_without_a_picture(monkeypatch):
    loaded = lesson.load("elections")
    step = replace(loaded.steps[0], layout="text")
    monkeypatch.setattr(lesson, "load", lambda name: replace(loaded, steps=(step,)))
    monkeypatch.setattr(film, "_still", lambda address, size: [])
    (scene,) = film.lessons(["elections"], film.PHONE)["elections"]
    assert "frames" not in scene
