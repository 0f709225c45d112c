from __future__ import annotations

import re

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands.syntax.reader import MAX_SCRIPT
from raftviz.lesson import Lesson, load
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from raftviz.model.events import CommandBegun, ServerExited
from raftviz.model.view import ClusterView
from raftviz.script.walkthrough import Walkthrough
from raftviz.web.address import AddressError, at_step, corrected_link, parse_link
from raftviz.web.lab import PageLab

FIRST = "wait until 400ms\nkill leader\nwait until 1s\nput x 1\nfreeze"


@pytest.mark.parametrize(
    ("address", "kind", "settings"),
    [
        ("", type(None), {"servers": 5, "rate": 0.1}),
        ("?seed=7&servers=3&pre-vote", type(None), {"seed": 7, "servers": 3, "pre_vote": True}),
        ("?seed=7&rate=1&utm_source=course", type(None), {"seed": 7, "rate": 1}),
        ("?lesson=figure-8", Lesson, {"servers": 5, "seed": 1}),
        ("?lesson=figure-8&seed=9", Lesson, {"seed": 9}),
        ("?play=split-vote&seed=7&rate=1/5", Walkthrough, {"servers": 4, "seed": 7, "rate": 0.2}),
    ],
)
def test_an_address_says_what_to_open(address: str, kind: type, settings: dict) -> None:
    found = parse_link(address)
    assert type(found.guide) is kind
    assert {name: getattr(found.options, name) for name in settings} == settings
    assert found.options.in_process


@pytest.mark.parametrize(
    ("address", "why"),
    [
        ("?lesson=figure-9", "there is no lesson 'figure-9'"),
        ("?play=figure-9", "there is no scenario 'figure-9'; there are clients, clock-skew"),
        ("?play=/etc/passwd", "there is no scenario"),
        ("?play=split-vote&servers=2", ": there is no S3 in a cluster of 2"),
        ("?homework=a.challenges&student=a&lesson=lessons/tour.md", "there is no lesson"),
        ("?homework=a.challenges&student=a&lesson=tour", "tour has no challenges"),
        ("?quiz&topic=logs", "there is no topic 'logs'; did you mean log"),
        ("?quiz&about=", "the name of a lesson is missing"),
        ("?quiz&about=../a.md", "there is no lesson '../a.md'"),
        ("?quiz=x", "'x' is not a quiz's seed"),
        ("?seed=x", "Invalid value for '--seed'"),
        ("?lesson=figure-8&step=last", "'last' is not a step"),
        ("?record=x", "--record needs a computer of your own"),
        ("?program=1=sh", "--program needs a computer of your own"),
        ("?lesson=%1b]0;x", r"\x1b]0;x"),
    ],
)
def test_an_invalid_link_is_reported(address: str, why: str) -> None:
    with pytest.raises(AddressError) as caught:
        parse_link(address)
    assert why in str(caught.value)
    assert "\x1b" not in str(caught.value)


@pytest.mark.slow
def test_a_random_quiz_has_a_seed_that_opens_it_again():
    first = parse_link("?quiz")
    assert len(first.guide.steps) == 10
    assert re.fullmatch(r"\?quiz=\d+", first.quiz_link)
    assert parse_link(first.quiz_link) == first


@pytest.mark.parametrize(
    ("choice", "lessons"),
    [
        ("topic=disk", {"stable-storage", "lost-disk"}),
        ("about=figure-8,reads", {"figure-8", "reads"}),
        ("finished", {"elections"}),
    ],
)
def test_a_link_chooses_the_lessons_of_its_quiz(choice, lessons, tmp_path):
    progress = ProgressStore(tmp_path / "progress.json")
    ids = frozenset(step.id for step in load("elections").steps)
    progress.save("elections", LessonProgress(done=ids))
    request = parse_link(f"?quiz=7&{choice}", progress)
    assert {item.lesson.name for item in request.guide.items} == lessons
    assert parse_link(request.quiz_link) == request, "the copied link needs no progress"


def test_a_link_opens_a_step_of_the_core_path_that_has_no_file():
    link = at_step("", 2, "core-challenges")
    assert link == "?lesson=core-challenges&step=on-three-servers"
    assert parse_link(link).step == 2


def test_a_step_past_the_end_is_valid() -> None:
    assert parse_link("?play=split-vote&step=999").step == 999


@pytest.mark.parametrize(
    ("address", "meant"),
    [
        ("?lesson=election", "?lesson=elections"),
        ("?seed=3&lesson=Figure8&step=2", "?lesson=figure-8&seed=3&step=2"),
        ("?lessons=elections", "?lesson=elections"),
        ("?play=splitvote", "?play=split-vote"),
        ("?lesson=split-vote", "?play=split-vote"),
        ("?lesson=elections&step=3.", "?lesson=elections&step=3"),
        ("?lesson=elections&step=last", "?lesson=elections"),
        ("?lesson=elections&step=leader-crash", "?lesson=elections&step=leader-crashes"),
        ("?lesson=election&step=minority", "?lesson=elections&step=minority"),
        ("?lesson=elections&steps=3", "?lesson=elections&step=3"),
        ("?lesson=elections&step=99", None),
        ("?lesson=zzzzzz", None),
        ("?lesson=election&seed=x", None),
        ("?session=1&utm_source=course", None),
    ],
)
def test_a_mistyped_link_gets_a_suggestion_that_works(address: str, meant: str | None) -> None:
    assert corrected_link(address) == meant


@pytest.mark.parametrize(
    ("address", "lesson", "link"),
    [
        (
            "?lesson=reads&seed=9&step=1&fbclid=x",
            "reads",
            "?lesson=reads&seed=9&simulation=1&step={id}",
        ),
        ("?seed=9&do=kill%201", "reads", "?lesson=reads&step={id}"),
        ("?play=split-vote", "", "?play=split-vote&step=3"),
        ("?replay=run.raftviz", "", "?replay=run.raftviz&step=3"),
    ],
)
def test_a_link_leads_to_a_step(address: str, lesson: str, link: str) -> None:
    link = link.format(id=load("reads").steps[2].id)
    assert at_step(address, 3, lesson) == link
    assert parse_link(link).step == 3


@pytest.mark.thorough_variants
@pytest.mark.parametrize("first", ["", "begin servers 3\n"])
async def test_the_first_command_of_an_address_is_given_at_time_0(first: str) -> None:
    lab = await PageLab().open(LabOptions(seed=7, in_process=True), f"{first}timeout 1\nfreeze")
    begun = [event for event in await lab.next_events() if isinstance(event.what, CommandBegun)]
    await lab.close()
    assert [event.virtual_time for event in begun] == [0, 0]


@pytest.mark.thorough
@pytest.mark.parametrize("then", ["expect true", "fork now"])
async def test_a_shared_address_opens_the_same_moment(then: str) -> None:
    async def seen(lab: PageLab) -> ClusterView:
        view, newest = ClusterView(), (await lab.command("expect true")).sequence
        while view.sequence < newest:
            for event in await lab.next_events():
                view.apply(event)
        return view

    lab = await PageLab().open(LabOptions(seed=7, in_process=True), FIRST)
    assert (await lab.command(then)).ok
    first = await seen(lab)
    asked = parse_link(lab.address())
    await lab.close()
    again = await PageLab().open(asked.options, asked.commands)
    second = await seen(again)
    await again.close()
    assert first.leader is not None
    assert first.servers == second.servers


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("given", "rate"), [("", "auto"), ("&rate=auto", "auto"), ("&rate=1/10", 0.1), ("&rate=1", 1)]
)
async def test_a_shared_address_keeps_the_rate(given: str, rate: float | str) -> None:
    lab = await PageLab().open(parse_link(f"?seed=7{given}").options, "wait until 10ms")
    asked = parse_link(lab.address())
    await lab.close()
    assert asked.options.stated_rate == rate


@pytest.mark.thorough
async def test_an_address_leads_to_the_past_that_is_shown() -> None:
    lab = await PageLab().open(LabOptions(seed=7, in_process=True), FIRST)
    killed = next(
        event for event in await lab.next_events() if isinstance(event.what, ServerExited)
    )
    asked = parse_link(lab.address(killed.sequence))
    await lab.close()
    assert asked.commands == "wait until 400ms\nkill leader\nfreeze"


def test_a_link_beyond_the_limits_is_refused() -> None:
    with pytest.raises(AddressError, match="24,000,004 characters; the limit is 2,097,152"):
        parse_link("?do=" + "%41" * 8_000_000)
    with pytest.raises(AddressError, match="201 parameters; the limit is 200"):
        parse_link("?" + "&".join(f"p{number}" for number in range(201)))
    with pytest.raises(AddressError, match="name is over the limit of 60 characters"):
        parse_link("?lesson=" + "x" * 300)


@pytest.mark.thorough
def test_the_longest_script_fits_into_a_link() -> None:
    assert len(parse_link("?do=" + "%0A" * MAX_SCRIPT).commands) == MAX_SCRIPT


RULES = "break=vote-twice&break=log-not-compared"


def test_a_link_breaks_every_rule_that_it_names() -> None:
    first, second = (parse_link(f"?{rule}").options.broken for rule in RULES.split("&"))
    assert set(parse_link(f"?{RULES}").options.broken) == {*first, *second}


def test_a_link_to_a_step_keeps_every_broken_rule() -> None:
    assert at_step(f"?play=split-vote&{RULES}", 2) == f"?play=split-vote&{RULES}&step=2"


def test_a_link_runs_the_commands_of_every_do_in_order() -> None:
    assert parse_link("?do=step&seed=7&do=kill 1&do=step").commands == "step\nkill 1\nstep"


def test_a_quiz_is_about_every_lesson_that_its_link_names() -> None:
    repeated = parse_link("?quiz=7&about=elections&about=replication")
    assert repeated.quiz_link == parse_link("?quiz=7&about=elections,replication").quiz_link


@pytest.mark.parametrize(
    "address",
    [
        "?seed=1&seed=2",
        "?lesson=elections&lesson=replication",
        "?lesson=elections&step=1&step=2",
        "?homework=a.q1.v1&homework=b.q1.v1&student=amy",
    ],
)
def test_a_parameter_with_two_values_is_refused(address: str) -> None:
    with pytest.raises(AddressError, match="is given with different values"):
        parse_link(address)


def test_an_equal_or_unknown_parameter_may_be_repeated() -> None:
    assert parse_link("?seed=7&utm_source=a&seed=7&utm_source=b").options.seed == 7
