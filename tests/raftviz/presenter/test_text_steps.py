"""A step that is only text, and a lesson's language: in a terminal, on the page and for guests."""

import pytest

from raftviz.lesson.parsing.parser import parse
from raftviz.presenter.navigator import NO_CLUSTER
from raftviz.presenter.sheet_json import encode_sheet
from tests.gallery.student import student_of
from tests.raftviz.share.phones import classroom
from tests.raftviz.tui.harness import NARROW, WIDE
from tests.raftviz.web.browser import CHROMIUM
from tests.support.cases import thorough

RULE = "Raft דורש רוב."
SOURCE = f"""+++
format = 9
simulation = 2
title = "Majorities"
language = "he"
servers = 3
+++

## The rule

```toml
id = "rule"
layout = "text"

[question]
text = "כמה?"
choices = ["שניים", "שלושה"]
answer = 1
why = "Two of three."
```

{RULE} <explorer>Choose one.</explorer>

## A cluster

```toml
id = "cluster"
leader = 1
scene = ["freeze"]
```

S1 leads.
"""
LESSON = parse("mine", SOURCE, "mine.md")
BARS = {"header", "status", "keys"}


def panels_of(student):
    return student.app.panels.visible.keys() - BARS


@pytest.mark.parametrize(("size", "in_class"), [(NARROW, False), thorough(WIDE, True)])
async def test_the_text_has_the_screen_until_a_step_has_a_cluster(size, in_class):
    async with student_of(LESSON, size, in_class=in_class) as student:
        await student.press("z", "o", "k")
        assert panels_of(student) == {"lesson"}
        assert f"{RULE} Choose one." in student.text()
        assert NO_CLUSTER in student.text()
        assert "3 of 3 up" not in student.text()
        assert encode_sheet(student.navigator.sheet)["language"] == "he"
        while student.run.index == 0:
            await student.press("n")
        assert "cluster" in panels_of(student)
        assert "3 of 3 up" in student.text()
        await student.press("N")
        await student.until(lambda: student.navigator.step_index == 0)
        assert panels_of(student) == {"lesson"}
        assert student.navigator.bookmark.step == "rule"


async def test_a_panel_that_was_enlarged_does_not_cover_the_text():
    async with student_of(LESSON, NARROW) as student:
        student.app.state.display.enlarged = "logs"
        await student.press("s")
        assert panels_of(student) == {"lesson"}


@pytest.mark.thorough
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
async def test_a_phone_shows_only_the_text_and_in_its_direction(tmp_path):
    def language_of(selector):
        return tab.evaluate(
            f"(({{ lang, dir }}) => [lang, dir])(document.querySelector({selector!r}))"
        )

    async with (
        student_of(LESSON, WIDE, in_class=True) as teacher,
        classroom(teacher.app, tmp_path) as room,
    ):
        teacher.navigator.open_step(1)
        tab = await room.new_tab(await room.new_phone())
        teacher.navigator.open_step(0)
        await tab.until_shows(RULE)
        await tab.until("!picture.offsetHeight")
        assert await language_of("#lesson .text") == ["he", "rtl"]
        assert await language_of("#lesson h2") == ["en", "ltr"]
        await teacher.press("n", "n")
        await tab.until_asked()
        assert await language_of("#ask h1") == await language_of("#choices button") == ["he", "rtl"]
        teacher.navigator.open_step(1)
        await tab.until("picture.offsetHeight && picture.children.length")
