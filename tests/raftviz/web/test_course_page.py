"""A teacher's course in the web page, without a browser."""

import json
import shutil
import time

import pytest

from raftviz import scenarios
from raftviz.exam.homework import Assignment, HandIn
from raftviz.lesson import library
from raftviz.lesson.curriculum.listing import following
from raftviz.lesson.students_copy import students_copy
from raftviz.web.address import parse_link
from raftviz.web.start import Page
from tests.raftviz.presenter.test_text_steps import SOURCE as TEXT_STEPS
from tests.support.deadline import DEADLINE

TITLE = "<img src=x onerror=alert(1)> [red]Ours"
LESSON = f"""\
+++
format = 4
title = "{TITLE}"
servers = 3
+++

## <b>Stop</b> it

```toml
id = "stop"
par = 1
leader = 1
scene = ["freeze"]
task = "Stop S1 with `:kill 1`."
goal = "!s1.alive"
solution = ["kill 1"]
```

A Vec<Entry> <script>alert(2)</script> ![a log](log.png)

## Restart it

```toml
id = "restart"
leader = 1
scene = ["kill 1"]
task = "Restart S1."
goal = "s1.alive"
solution = ["restart 1"]

[question]
text = "Is S1 still the leader?"
choices = ["Yes", "No"]
answer = 2
why = "A server restarts as a follower."
```

S1 is down.
"""


@pytest.fixture
def course(tmp_path, monkeypatch):
    """Install the lesson "ours" beside three of the built-in ones."""
    (folder := tmp_path / "lessons").mkdir()
    for name in ("tour", "elections", "challenges"):
        shutil.copy(library.folder() / f"{name}.md", folder)
    (folder / "ours.md").write_text(LESSON)
    (folder / library.COURSE).write_text("ours")
    monkeypatch.setattr(library, "folder", lambda: folder)
    monkeypatch.chdir(tmp_path)


def set_as_homework(lesson):
    """Replace the lesson "ours" by the homework a.challenges."""
    folder = library.folder()
    (folder / "ours.md").unlink()
    (folder / library.COURSE).write_text("")
    copy = students_copy(lesson, "ours.md", is_graded=True)
    (folder / f"a.challenges{library.HOMEWORK_SUFFIX}").write_text(copy)
    (folder / library.HOMEWORK).write_text("a.challenges ours")


class Visit:
    """A page, and what it has sent to the browser."""

    def __init__(self, address):
        self.shown, self.downloads = {}, {}
        self.page = Page(
            *(address, 160, 48, len, len, lambda: None),
            download=self.downloads.__setitem__,
            show=lambda changes: self.shown.update(json.loads(changes)),
        )
        self.until(lambda: self.page.explorer and self.page.explorer.state.view.servers)

    def until(self, holds):
        deadline = time.monotonic() + DEADLINE
        while not holds():
            wait = self.page.turn()
            assert wait >= 0
            assert time.monotonic() < deadline
            time.sleep(wait / 1000)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.page.act("quit", "")
        while self.page.turn() >= 0:
            pass
        self.page.loop.close()

    def screen(self):
        return "\n".join(row.text for row in self.page.explorer.screen._compositor.render_strips())

    @property
    def navigator(self):
        return self.page.explorer.panels.lesson


@pytest.mark.thorough
def test_a_step_that_is_only_text_takes_the_pictures_room_unless_a_dialog_needs_it(course):
    (library.folder() / "ours.md").write_text(TEXT_STEPS, encoding="utf-8")
    with Visit("?lesson=ours") as visit:
        visit.page.resized(55, 22, is_picture_only=True)
        visit.until(lambda: visit.shown.get("isTextOnly") and visit.navigator.has_scene)
        visit.until(lambda: visit.shown["sheet"] and visit.shown["sheet"]["language"] == "he")
        assert visit.shown["keys"] == visit.shown["logs"] == []
        visit.page.act("press", "help")
        visit.until(lambda: not visit.shown["isTextOnly"])


@pytest.mark.thorough
def test_the_list_has_everything_and_the_course_precedes_the_other_lessons(course):
    with Visit("") as visit:
        visit.page.act("list", "")
        visit.until(lambda: "list" in visit.shown)
    groups = visit.shown["list"]["groups"]
    assert [(heading, [row["name"] for row in rows]) for heading, rows in groups.items()] == [
        ("Start here", ["tour"]),
        ("This course", ["ours"]),
        ("Core path, about 40 minutes", ["elections", "core-quiz", "core-challenges"]),
        ("Electives", ["challenges"]),
        ("Walkthroughs", scenarios.names()),
        ("Quiz", [""]),
    ]


def test_the_course_comes_between_the_tour_and_the_rest_of_the_core_path(course):
    assert (following("tour").name, following("ours").name) == ("ours", "elections")


def test_the_quiz_of_a_seed_ignores_the_course(course):
    assert {item.lesson.name for item in parse_link("?quiz=7").guide.items} == {"elections"}


def test_a_scenario_without_a_comment_is_listed_by_its_name(tmp_path, monkeypatch):
    (tmp_path / "demo.txt").write_text("kill 1")
    monkeypatch.setattr(scenarios, "path", lambda name: tmp_path / f"{name}.txt")
    assert scenarios.title("demo") == "demo"


@pytest.mark.thorough
def test_q_asks_before_it_quits():
    with Visit("") as visit:
        visit.page.typed("q")
        visit.until(lambda: "quit" in visit.shown)
        visit.page.act("list", "")
        visit.until(lambda: "list" in visit.shown)


@pytest.mark.thorough
def test_a_link_turns_class_mode_on_and_the_list_turns_it_off(course):
    with Visit("?lesson=ours&class") as visit:
        assert visit.navigator.guide.name == "class"
        visit.page.act("class", "off")
        visit.until(lambda: visit.navigator.guide.name == "lesson")
        assert visit.navigator.position[0] == "ours"


@pytest.mark.thorough
def test_the_picture_names_no_key_on_a_phone(course):
    with_write = LESSON.replace("kill 1", "put x 1").replace("par = 1", 'par = 1\nallow = ["put"]')
    set_as_homework(with_write)
    with Visit("?homework=a.challenges&lesson=ours&student=alice") as visit:
        visit.until(lambda: "w writes" in visit.screen())
        visit.page.resized(55, 28, is_picture_only=True)
        visit.page.act("download", "")
        visit.until(lambda: "tap for all" in visit.screen() and "idle" in visit.screen())
        assert "w writes" not in visit.screen()


@pytest.mark.thorough
def test_the_tour_can_be_skipped_only_while_it_is_open(course):
    with Visit("?lesson=tour") as visit:
        visit.until(lambda: "isTouring" in visit.shown)
        assert visit.shown["isTouring"]
        visit.page.act("run", "lesson off")
        visit.until(lambda: not visit.shown["isTouring"])


@pytest.mark.thorough
def test_markup_is_drawn_as_text(course):
    with Visit("?lesson=ours") as visit:
        visit.until(lambda: "<b>Stop</b> it" in visit.screen())
        drawn = visit.screen()
    assert TITLE in drawn
    assert "A Vec<Entry> <script>alert(2)</script> a log" in drawn
    assert "🌆" not in drawn


@pytest.mark.thorough
@pytest.mark.parametrize(("code", "more"), [("a.q2.v1", ""), ("a.challenges", "&lesson=ours")])
def test_an_unfinished_hand_in_can_be_downloaded_repeatedly(course, code, more):
    set_as_homework(LESSON)
    with Visit(f"?homework={code}&student=alice{more}") as visit:
        for _ in range(2):
            visit.page.act("download", "")
            visit.until(lambda: visit.downloads)
            assert (
                HandIn.parse(visit.downloads.popitem()[1], Assignment.parse(code)).student
                == "alice"
            )
        assert visit.shown["homework"]
        assert visit.page.address() == f"?homework={code}{more}"
