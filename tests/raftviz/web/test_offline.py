"""A page whose host goes away once the explorer is live, in a real browser."""

import json
from importlib.util import find_spec

import pytest

from raftviz import lesson
from raftviz.tui.teaching.finder import REPLACES_CLUSTER
from tests.raftviz.web.browser import CHROMIUM, CTRL, ROWS, browser, drawn
from tests.raftviz.web.host import served
from tests.raftviz.web.test_hands_on import CLUSTER, LIVE, SCREENS, User, play_classic_demo
from tests.raftviz.web.test_page import SMALL_BUTTONS, locate, press_in_menu, written
from tests.raftviz.web.test_sheet import in_sight

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(find_spec("deno") is None, reason="needs the extra `page`"),
    pytest.mark.skipif(not CHROMIUM, reason="needs Chromium"),
]

on_a_phone = pytest.mark.parametrize("user", ["phone"], indirect=True)
NO_DIALOG = "!document.querySelector('dialog[open]')"


@pytest.fixture(params=SCREENS)
def user(request, tmp_path):
    with browser(tmp_path) as page:
        page.ask("Browser.setDownloadBehavior", behavior="deny")
        yield User(page, "", request.param)
        # Chromium asks for the icon again whenever the address changes.
        assert [error for error in page.errors if "/icon.svg" not in error] == []
        assert page.evaluate(f"{LIVE} && document.getElementById('failure').hidden")


@pytest.fixture
def page(user, page_folder):
    """The user's page, with a cluster that has a leader, and without its host."""
    with served(page_folder) as address:
        user.open(address + CLUSTER)
    forget_downloads(user.page)
    user.see_logs_with("term 1", 5)
    return user.page


def forget_downloads(page):
    page.ask("Network.clearBrowserCache")


def type_command(page, text):
    press_in_menu(page, "command")
    page.ask("Input.insertText", text=text)
    page.click("#command .main")


def search(user, query):
    user.click("#terms")
    user.click("#search input")
    user.page.until("document.activeElement.matches('#search input')")
    user.page.ask("Input.insertText", text=query)
    user.page.until("!document.querySelector('#search h3')")


def open_result(page, kind):
    """Press the button of the first result of a kind. Return that result's text."""
    return page.evaluate(f"""((sources) => {{
        const title = sources.find((source) => source.textContent.startsWith({kind!r})).parentNode;
        const text = title.innerText + title.nextSibling.innerText;
        title.nextSibling.querySelector("button").click();
        return text;
    }})([...document.querySelectorAll("#search small")])""")


def test_the_classic_demo_a_typo_a_stall_and_a_lesson(user, page):
    play_classic_demo(user)
    type_command(page, "kil 1 2 3")
    user.click("#advice button")
    page.until(drawn("2 of 5 up"))
    type_command(page, "put x 3")
    user.click("#keys [name=why]")
    if user.has_touch:
        page.until(written("#menu .notes", "majority"))
        page.click("#menu .rows button", "restart")
    else:  # the menu is in the terminal
        page.until(drawn("why the cluster is stalled"))
        user.click_at(locate(page, "restart 1 2 3"))
    page.until(f"!{drawn('stalled')}")

    question = lesson.load("elections").steps[0].question
    user.click("#lessons")
    page.click("#list li a", "Elections")
    page.click("#sheet button.choice", question.choices[question.answer])
    page.until("document.querySelector('#sheet .choice.guessed')")


@on_a_phone
def test_the_list_opens_a_walkthrough_and_a_quiz(user, page):
    user.click("#lessons")
    page.click("#list a[href='?play=split-vote']")
    page.until(f"{written('#sheet', 'Split vote')} && {drawn('4 of 4 up')}")
    page.until(f"{in_sight('#steps [name=next]')} && {drawn('S1')}")
    assert not page.evaluate(written("#sheet", "Press"))
    user.click("#lessons")
    page.click("#list a[href='?quiz']")
    page.until("document.querySelector('#sheet button.choice')")
    page.evaluate("history.go(-2)")
    page.until(f"document.getElementById('sheet').hidden && {drawn('LEADER')}")


def test_a_search_result_warns_and_opens_at_its_place(user, page):
    search(user, "theme")
    assert REPLACES_CLUSTER not in open_result(page, "setting")
    page.ask("Input.insertText", text="light")
    user.click("#command .main")
    page.until("document.documentElement.matches('.light')")

    search(user, "figure 8")
    assert not user.has_touch or page.evaluate(SMALL_BUTTONS) == []
    assert REPLACES_CLUSTER in open_result(page, "walkthrough")
    # A phone's header has no room for the title once the servers run, nor its list of scenes
    # for their names. So look for a scene's letter.
    page.until(f"{drawn(' (a) ')} && {drawn('leader S1')}")
    user.click("#share")
    page.until("location.search.startsWith('?play=figure-8')")

    step = lesson.load("elections").steps[2]
    search(user, step.title)
    assert REPLACES_CLUSTER in open_result(page, "lesson")
    page.until(written("#sheet", step.question.text))


@on_a_phone
def test_a_tap_on_a_message_shows_its_fields(user, page_folder):
    page = user.page
    with served(page_folder) as address:
        user.open(f"{address}?seed=7&do=freeze%0Atimeout 1%0Aadvance 5ms")
    followers = 4
    page.until(f"{ROWS}.filter((row) => row.includes('RequestVote')).length === {followers}")
    user.click_at(locate(page, "RequestVote", offset=4))
    page.until(f"{written('#menu dl', 'lastLogTerm')} && {in_sight('#menu :is(dt, button)')}")
    user.click("#menu [name=drop]")
    page.until(drawn(": drop #"))


@on_a_phone
def test_every_button_of_the_menus(user, page):
    type_command(page, "freeze")
    expected = {
        "actions": "picture",
        "network": "partition …",
        "cluster": "start a client load",
        "S2": "kill",
    }
    for tab, example in expected.items():
        pressed = []
        while name := press_another(page, tab, pressed):
            pressed.append(name)
            tidy_up(page)
        assert example in pressed
        tidy_up(page)
    for button in ("#share", "#in-words"):
        user.click(button)
    page.until("location.search.includes('do=')")


def press_another(page, tab, pressed):
    """Open a tab, and press a button that is not among ``pressed``. Return its name, if any."""
    page.click("#keys [name=actions]")
    if tab != "actions":
        page.click(f"#menu nav [name={tab}]")
    page.until(f"document.querySelector('#menu[open] nav .main')?.name === {tab!r}")
    return page.evaluate(f"""((buttons) => {{
        const nameOf = (button) => button.name || button.textContent;
        const button = buttons.find((button) => !{json.dumps(pressed)}.includes(nameOf(button)));
        button?.click();
        return button && nameOf(button);
    }})([...document.querySelectorAll("#menu .rows button")])""")


def tidy_up(page):
    """Close what a button has opened, remove its fault, and see that the explorer still answers."""
    page.evaluate("""((form) => {
        document.getElementById("leave").click();
        for (const command of ["live", "faults off", "kil"]) {
            form.querySelector("input").value = command;
            form.requestSubmit();
        }
    })(document.getElementById("command"))""")
    page.until("document.getElementById('advice').checkVisibility()")
    page.evaluate("document.getElementById('search').close()")
    page.click("#command button", "Cancel")


@pytest.mark.parametrize("user", ["laptop"], indirect=True)
def test_ctrl_u_undoes_wherever_the_focus_is(user, page):
    for target, has_focus in (("#about", "body"), ("#keys [name=actions]", "#menu *")):
        user.click("#keys [name=kill]")
        page.until(drawn("4 of 5 up"))
        user.click(target)
        page.until(f"document.activeElement.matches({has_focus!r})")
        page.shortcut("u", CTRL)
        page.until(f"{drawn('5 of 5 up')} && {NO_DIALOG}")


@pytest.mark.parametrize("user", ["laptop"], indirect=True)
def test_a_click_counts_although_the_keys_change_while_the_button_is_down(user, page):
    page.mouse(
        "Pressed", user.middle_of("#keys [name=freeze]"), button="left", buttons=1, clickCount=1
    )
    page.click("#keys [name=kill]")
    page.until("!document.querySelector('#keys [name=restart]').disabled")
    page.mouse("Released", user.middle_of("#keys [name=freeze]"), button="left", clickCount=1)
    page.until("document.querySelector('#keys [name=freeze]').textContent === 'resume'")


@on_a_phone
def test_the_tours_ending_offers_the_next_action(user, page_folder):
    page = user.page
    with served(page_folder) as address:
        page.open(f"{address}?lesson=tour&step={lesson.load('tour').steps[-1].id}")
        page.until("document.body?.matches('.touring')")
        user.click("#continue")
        page.until(LIVE)
    for remedy in ("undo", "restart"):
        user.click("#keys [name=kill]")
        page.until(f"{drawn('4 of 5 up')} && {in_sight('#keys button')}")
        user.click(f"#keys [name={remedy}]")
        page.until(drawn("5 of 5 up"))


@on_a_phone
def test_the_tour_can_be_skipped_and_taken_again(user, page_folder):
    page = user.page
    with served(page_folder) as address:
        page.open(address)
        page.until("document.getElementById('lessons')?.disabled === false")
    forget_downloads(page)
    user.click("#skip")
    page.until(f"{LIVE} && {in_sight('#keys [name=kill]')}")
    user.click("#lessons")
    page.click("#list a[href='?lesson=tour']")
    page.until(written("#sheet", lesson.load("tour").steps[0].title))
