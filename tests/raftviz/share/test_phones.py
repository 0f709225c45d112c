"""Phones as students use them, with second tabs, reloads, Back and outages, in a real browser."""

import random
from collections import Counter
from contextlib import asynccontextmanager
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest

from raftviz.lesson.quiz.questions import compose, eligible
from raftviz.presenter.guides.proofs import ProofPlayback
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON, QUESTION, STEP
from tests.raftviz.share.phones import SIDEWAYS, UPRIGHT, classroom
from tests.raftviz.web.browser import CHROMIUM
from tests.support import sample

pytestmark = [pytest.mark.thorough, pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")]

TERMINAL = 120, 30
ASKED = replace(QUESTION, choices=("No.", "Yes.", "Only for a while."))
WRONG, RIGHT = 0, ASKED.answer
CHOICES = range(len(ASKED.choices))
QUESTIONS, PHONES, MAX_TABS, ACTIONS = 3, 3, 2, 14
"""The size of a random class. The actions are those of one question."""
MISSED = "Your vote for B on an earlier question did not arrive in time. Your vote for A counted."
FIELD_IS_ON_TOP = """((box) => typed === document.elementFromPoint(box.x + 20, box.y + 20))
    (typed.getBoundingClientRect())"""


@pytest.fixture(autouse=True)
def quick_proofs(monkeypatch):
    monkeypatch.setattr(ProofPlayback, "pause", 0.0)


@asynccontextmanager
async def quiz_in_class(profile):
    """Yield the teacher and the room of a quiz whose questions all have the same words."""
    steps = (replace(STEP, question=ASKED),)
    lessons = [replace(LESSON, name=f"x{number}", steps=steps) for number in range(QUESTIONS)]
    quiz = compose(eligible(lessons), "Quiz")
    async with (
        student_of(quiz, TERMINAL, in_class=True) as teacher,
        classroom(teacher.app, profile) as room,
    ):
        yield teacher, room


async def reveal(teacher):
    while teacher.navigator.poll.takes_votes:
        await teacher.press("n")


async def next_question(teacher):
    index = teacher.run.index
    while teacher.run.index == index:
        await teacher.press("n")


async def until_judged(tab):
    await tab.until("document.querySelector('#ask.told') && document.querySelector('#lost').hidden")


async def test_a_question_with_the_same_words_has_its_own_votes(tmp_path):
    async with quiz_in_class(tmp_path) as (teacher, room):
        tab = await room.new_tab(await room.new_phone())
        await tab.until_asked()
        await tab.tap(RIGHT)
        await room.until(lambda: any(room.server.ballot.votes))
        await reveal(teacher)
        await tab.until_shows("You were right.")
        await next_question(teacher)
        await tab.until_asked()
        assert await tab.counted() is None
        await reveal(teacher)
        assert teacher.run.answers == {0: RIGHT, 1: None}

        teacher.navigator.open_step(0)
        await tab.until_shows("1 of 1 chose the right answer.")
        assert await tab.counted() == RIGHT


async def test_an_older_tab_replaces_no_newer_vote(tmp_path):
    async with quiz_in_class(tmp_path) as (teacher, room):
        phone = await room.new_phone()
        older, newer = await room.new_tab(phone), await room.new_tab(phone)
        await older.until_asked()
        await older.tap(WRONG)
        await room.until(lambda: room.server.ballot.votes[WRONG])
        await newer.until_asked()
        await newer.tap(RIGHT)
        await room.until(lambda: room.server.ballot.votes[RIGHT])
        for come_back in (older.reload, older.leave_and_go_back):
            await come_back()
            await older.until_asked()
            assert await older.counted() == RIGHT
        await reveal(teacher)
        await older.until_shows("1 of 1 chose the right answer.")


async def test_a_vote_that_never_arrived_is_not_judged(tmp_path):
    async with quiz_in_class(tmp_path) as (teacher, room):
        tab = await room.new_tab(await room.new_phone())
        await tab.until_asked()
        await tab.tap(WRONG)
        await room.until(lambda: room.server.ballot.votes[WRONG])
        await tab.until_counted(WRONG)
        room.wifi.cut_off(tab)
        await tab.tap(RIGHT)
        assert await tab.counted() == WRONG
        assert "Sending B … It is not counted yet." in await tab.text()
        await reveal(teacher)
        room.wifi.reconnect(tab)
        await until_judged(tab)
        text = await tab.text()
        assert "Your vote for B did not arrive in time. Your vote for A counted." in text
        assert "You were right" not in text


@pytest.mark.parametrize("has_arrived", [False, True])
async def test_a_phone_learns_at_the_next_question_whether_its_change_counted(
    has_arrived, tmp_path
):
    async with quiz_in_class(tmp_path) as (teacher, room):
        tab = await room.new_tab(await room.new_phone())
        await tab.until_asked()
        await tab.tap(WRONG)
        await tab.until_counted(WRONG)
        if has_arrived:
            await tab.evaluate("line.onmessage = null")  # only the confirmation is lost
            await tab.tap(RIGHT)
            await room.until(lambda: room.server.ballot.votes[RIGHT])
            room.wifi.cut_off(tab)
        else:
            room.wifi.cut_off(tab)
            await tab.tap(RIGHT)
        await next_question(teacher)
        await room.until(lambda: not any(room.server.ballot.votes))
        room.wifi.reconnect(tab)
        await tab.until_shows("What do you think?")
        assert (MISSED in await tab.text()) is not has_arrived
        await tab.reload()
        await tab.until_shows("What do you think?")
        assert (MISSED in await tab.text()) is not has_arrived

        room.wifi.deliver_held_data()
        await tab.tap(WRONG)
        await tab.until_counted(WRONG)
        assert room.server.ballot.votes == (1, 0, 0)
        assert MISSED not in await tab.text()


@pytest.mark.parametrize("reloads", [True, False], ids=["reload", "reconnect"])
async def test_a_phone_whose_cookies_are_cleared_keeps_its_one_vote(reloads, tmp_path):
    async with quiz_in_class(tmp_path) as (_, room):
        phone = await room.new_phone()
        tab = await room.new_tab(phone)
        await tab.until_asked()
        await tab.tap(WRONG)
        await tab.until_counted(WRONG)
        await room.ask({}, "Storage.clearCookies", browserContextId=phone)
        if reloads:
            await tab.reload()
        else:
            await tab.evaluate("globalThis.former = line")
            room.wifi.reconnect(tab)
            await tab.until("line !== former && document.querySelector('#lost').hidden")
        await tab.until_counted(WRONG)
        await tab.tap(RIGHT)
        await tab.until_counted(RIGHT)
        assert room.server.ballot.votes == (0, 1, 0)
        second = await room.new_tab(phone)
        await second.until_counted(RIGHT)


async def test_a_link_on_another_site_leads_to_the_same_vote(tmp_path):
    async with quiz_in_class(tmp_path) as (_, room):
        phone = await room.new_phone()
        first = await room.new_tab(phone)
        await first.until_asked()
        await first.tap(RIGHT)
        await room.until(lambda: any(room.server.ballot.votes))
        second = await room.new_tab(phone, joins=False)
        await second.open(f"data:text/html,<a href='{room.server.endpoint.link}'>the class</a>")
        await second.evaluate("document.links[0].click()")
        await second.until_asked()
        assert await second.counted() == RIGHT
        assert room.server.browsers == 1


async def test_a_new_link_tells_the_guests_and_the_teacher(tmp_path):
    async with quiz_in_class(tmp_path) as (teacher, room):
        tab = await room.new_tab(await room.new_phone())
        await tab.until_asked()
        await tab.tap(RIGHT)
        await room.until(lambda: any(room.server.ballot.votes))
        await teacher.pilot.press(*":share 127.0.0.1 tls", "enter")
        await tab.until("document.querySelector('#lost.ended')")
        assert "Scan the new code" in await tab.text()
        await room.until(lambda: "https://" in teacher.text())
        words = str(teacher.app.screen.query_one("#share-words").content)
        assert "1 guest must scan it again. This question has lost its 1 vote." in words


async def test_a_phone_says_that_it_has_joined_while_the_link_is_shown(tmp_path):
    async with (
        student_of(LESSON, TERMINAL, in_class=True) as teacher,
        classroom(teacher.app, tmp_path) as room,
    ):
        await teacher.pilot.press(*":share", "enter")
        await room.until(lambda: "http://" in teacher.text())
        tab = await room.new_tab(await room.new_phone())
        await tab.until_shows("You are connected.")
        await teacher.press("escape")
        await tab.until("!document.body.innerText.includes('You are connected.')")


async def test_a_phone_has_the_command_field_at_the_task_of_a_prediction(tmp_path):
    step = replace(STEP, question=replace(QUESTION, is_prediction=True))
    async with (
        student_of(replace(LESSON, steps=(step,)), TERMINAL, in_class=True) as teacher,
        classroom(teacher.app, tmp_path) as room,
    ):
        room.server.commands.handler = AsyncMock()
        tab = await room.new_tab(await room.new_phone())
        await teacher.press(*"nnn")
        await tab.until_shows("The vote is closed.")
        for size in (UPRIGHT, SIDEWAYS):
            await tab.resize(*size)
            await tab.until(FIELD_IS_ON_TOP)


class RandomClass:
    """Students who vote, open tabs, reload, go back and lose their connections at random."""

    def __init__(self, room, chance):
        self._room = room
        self._chance = chance
        self.tabs = {}
        """By phone."""
        self.last_taps = {}
        """Each phone's latest choice for the current question."""

    async def join(self):
        for _ in range(PHONES):
            phone = await self._room.new_phone()
            self.tabs[phone] = [await self._room.new_tab(phone)]

    @property
    def all_tabs(self):
        return [tab for tabs in self.tabs.values() for tab in tabs]

    async def act(self):
        phone = self._chance.choice(list(self.tabs))
        tab = self._chance.choice(self.tabs[phone])
        actions = ["vote"] * 5 + ["outage"] * 2 + ["reconnect", "reload", "back", "tab"]
        match self._chance.choice(actions):
            case "vote":
                choice = self._chance.choice(CHOICES)
                if await tab.tap(choice):
                    self.last_taps[phone] = choice
            case "outage":
                self._room.wifi.cut_off(tab)
            case "reconnect":
                self._room.wifi.reconnect(tab)
            case "reload":
                await tab.reload()
            case "back":
                await tab.leave_and_go_back()
            case "tab" if len(self.tabs[phone]) < MAX_TABS:
                self.tabs[phone].append(await self._room.new_tab(phone))

    async def until_last_taps_count(self):
        for phone, choice in self.last_taps.items():
            for tab in self.tabs[phone]:
                await tab.until_counted(choice)

    async def judged_choices(self):
        """Return the choice on which each phone's verdict rests, without those that have none."""
        choices = []
        for tabs in self.tabs.values():
            (choice,) = {await self._judged_choice(tab) for tab in tabs}
            if choice is not None:
                choices.append(choice)
        return choices

    async def _judged_choice(self, tab):
        await until_judged(tab)
        text = await tab.text()
        told = [choice for choice in CHOICES if f"You chose {'ABC'[choice]}" in text]
        told += [RIGHT] * ("You were right." in text)
        counted = await tab.counted()
        assert told == ([] if counted is None else [counted])
        return counted


@pytest.mark.parametrize(
    "seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 21))]
)
async def test_every_tally_of_a_random_class_equals_what_its_phones_show(seed, tmp_path):
    chance = random.Random(sample.seed(seed))
    async with quiz_in_class(tmp_path) as (teacher, room):
        students = RandomClass(room, chance)
        await students.join()
        for question in range(QUESTIONS):
            if question:
                await next_question(teacher)
            students.last_taps.clear()
            for tab in students.all_tabs:
                await tab.until_asked()
                assert await tab.counted() is None
            for _ in range(ACTIONS):
                await students.act()
            if chance.random() < 0.5:  # otherwise the vote closes during the outages
                room.wifi.deliver_held_data()
                await students.until_last_taps_count()
            await reveal(teacher)
            tally = teacher.app.state.sharing.votes
            room.wifi.deliver_held_data()
            shown = Counter(await students.judged_choices())
            assert tally == tuple(shown[choice] for choice in CHOICES)
            assert tally == room.server.ballot.votes
