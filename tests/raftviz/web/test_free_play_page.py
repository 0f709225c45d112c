"""Free play survives a reload, Back and Forward, in Chromium on a phone."""

import shutil
from importlib.util import find_spec

import pytest

from raftviz.lesson import load
from tests.raftviz.web.browser import CHROMIUM, drawn
from tests.raftviz.web.host import served
from tests.raftviz.web.student import IS_LIVE, student_at
from tests.raftviz.web.test_offline import type_command
from tests.raftviz.web.test_opening import LIVE, STEPS, reads, scene
from tests.raftviz.web.test_page import press_in_menu, written
from tests.raftviz.web.test_program import record
from tests.raftviz.web.test_sheet import in_sight

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

IS_READY = "!document.querySelector('#touch[inert]')"
AT_ENDING = reads("The cluster is yours", "sheet")
ENDLESS_RUN = "?seed=7&do=wait until 3000s"


@pytest.fixture
def student(page_folder, tmp_path):
    with served(page_folder) as address, student_at(address, tmp_path) as student:
        student.page.open(f"{address}?seed=7&servers=3")
        await_cluster(student.page, "3 of 3 up")
        yield student


def await_cluster(page, words):
    page.until_loaded(f"{IS_READY} && {drawn(words)}")


def kill(page, server):
    type_command(page, f"kill {server}")
    page.until(f"history.state?.run?.includes('kill%20{server}')")


def play_at_tours_ending(page, address):
    page.open(address)
    page.until(scene(1))
    for _ in STEPS:
        page.press("n")
    page.until(f"{LIVE} && {AT_ENDING}")
    page.click("#keys [name=kill]")
    page.until(f"history.state.run && {drawn('4 of 5 up')}")


def reload_with(page, state):
    """Reload with a state that the running explorer cannot overwrite."""
    page.evaluate(f"history.replaceState({state}, ''); history.replaceState = () => {{}}")
    page.reload()


def test_a_reload_back_and_forward_keep_free_play_and_its_address(student):
    page = student.page
    kill(page, 1)
    page.click("#share")
    page.until("location.search.includes('do=')")
    copied = page.evaluate("location.href")
    kill(page, 2)
    page.reload()
    await_cluster(page, "1 of 3 up")
    assert page.evaluate("location.href") == copied
    assert page.evaluate(in_sight("#lessons, #new, #in-words"))

    page.click("#new")
    await_cluster(page, "3 of 3 up")
    kill(page, 3)
    page.evaluate("history.back()")
    await_cluster(page, "1 of 3 up")
    page.evaluate("history.forward()")
    await_cluster(page, "2 of 3 up")

    student.open_from_list(load("elections").title)
    page.until(f"{IS_LIVE} && history.state?.link && document.getElementById('new').hidden")
    page.evaluate("history.back()")
    await_cluster(page, "2 of 3 up")


def test_a_link_that_is_entered_again_starts_again_and_back_returns_to_the_run(student):
    page = student.page
    kill(page, 1)
    page.open(page.evaluate("location.href"))
    await_cluster(page, "3 of 3 up")
    page.evaluate("history.back()")
    await_cluster(page, "2 of 3 up")


def test_the_address_of_a_live_cluster_starts_a_new_one_each_time(student):
    page = student.page
    page.open(f"{student.address}#cluster")
    await_cluster(page, "5 of 5 up")
    kill(page, 1)
    await_cluster(page, "4 of 5 up")
    page.ask("Page.navigate", url=f"{student.address}#cluster", transitionType="auto_bookmark")
    await_cluster(page, "5 of 5 up")
    page.evaluate("history.back()")
    await_cluster(page, "4 of 5 up")


def test_new_cluster_starts_the_link_again_with_its_commands(student):
    page = student.page
    link = "?seed=7&servers=3&do=kill%203"
    page.open(student.address + link)
    await_cluster(page, "2 of 3 up")
    kill(page, 2)
    await_cluster(page, "1 of 3 up")
    page.click("#new")
    await_cluster(page, "2 of 3 up")
    assert page.evaluate("location.search") == link


def test_back_from_play_at_the_tours_ending_returns_to_the_ending(page_folder, tmp_path):
    with served(page_folder) as address, student_at(address, tmp_path) as student:
        page = student.page
        play_at_tours_ending(page, address)
        page.evaluate("history.back()")
        page.until(f"{IS_READY} && {AT_ENDING} && {drawn('5 of 5 up')}")
        page.evaluate("history.forward()")
        await_cluster(page, "4 of 5 up")
        page.reload()
        await_cluster(page, "4 of 5 up")
        page.evaluate("history.back()")
        page.until_loaded(f"{IS_READY} && {AT_ENDING} && {drawn('5 of 5 up')}")
        page.reload()
        page.until(f"{LIVE} && {AT_ENDING}")


def test_free_play_after_a_lesson_leaves_the_lessons_link_and_place_alone(student):
    page = student.page
    student.open_from_list(load("elections").title)
    page.until(f"{IS_LIVE} && history.state?.link")
    student.go_to(2)
    page.click("#lessons")
    page.click("#close-lesson")
    page.until("history.state?.run")
    assert page.evaluate("location.search") == ""
    page.evaluate("history.back()")
    student.await_step(2)


def test_a_reload_keeps_the_play_at_the_ending_of_a_first_visit(page_folder, tmp_path):
    with served(page_folder) as address, student_at(address, tmp_path) as student:
        page = student.page
        play_at_tours_ending(page, address)
        page.click("#back")
        page.until(f"{scene(len(STEPS))} && location.search === '?lesson=tour'")
        page.evaluate("history.back()")
        await_cluster(page, "4 of 5 up")
        page.reload()
        await_cluster(page, "4 of 5 up")


def test_a_fork_survives_a_reload_and_leaves_the_recordings_entry_alone(page_folder, tmp_path):
    site = shutil.copytree(page_folder, tmp_path / "site")
    record(site / "run.raftviz")
    index = site / "index.html"
    opens_recording = b'<html data-opens="?replay=run.raftviz"'
    index.write_bytes(index.read_bytes().replace(b"<html", opens_recording, 1))
    with served(site) as address, student_at(address, tmp_path) as student:
        page = student.page
        page.open(address)
        await_cluster(page, "3 of 3 up")
        press_in_menu(page, "fork here")
        page.until("history.state?.run")
        kill(page, 1)
        page.reload()
        await_cluster(page, "2 of 3 up")
        page.click("#new")
        await_cluster(page, "5 of 5 up")
        page.evaluate("history.go(-2)")
        await_cluster(page, "3 of 3 up")


def test_a_replay_survives_a_reload_and_ends_at_one_press(student):
    page = student.page
    reload_with(page, {"run": ENDLESS_RUN})
    page.until(written("#stage", "Returning to your cluster"))
    page.reload()
    page.until(written("#stage", "Returning to your cluster"))
    assert page.evaluate("history.state.run") == ENDLESS_RUN
    page.click("#new")
    await_cluster(page, "3 of 3 up")

    page.evaluate("history.back()")  # this replay runs without a new load of the page
    page.until(f"history.state?.run === {ENDLESS_RUN!r} && !{drawn('3 of 3 up')}")
    page.click("#new")
    await_cluster(page, "3 of 3 up")


def test_the_page_says_that_a_run_is_lost_or_cannot_be_saved(student):
    page = student.page
    reload_with(page, {"run": "?seed=7&do=kill 9"})
    await_cluster(page, "5 of 5 up")
    assert "could not be restored" in student.text
    page.evaluate("history.replaceState = () => { throw new DOMException('', 'SecurityError') }")
    type_command(page, "kill 1")
    page.until(written("#warning", "cannot save your cluster"))
    page.evaluate("delete history.replaceState")
    page.until("document.getElementById('warning').hidden")
