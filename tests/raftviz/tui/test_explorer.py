"""The explorer starts before its lab, and stays open after the lab has ended."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from dataclasses import replace

import pytest

from raft.core.events import Role, RoleChanged, RoleReason, TermChanged
from raft.core.messages import Term
from raftviz.api.lab import Ending, Lab, LabError
from raftviz.model.events import Verdict, Warned
from raftviz.tui.explorer import BATCH_SIZE, Explorer
from raftviz.tui.output.frame_rate import FrameRate
from tests.raftviz.tui.harness import WIDE, explorer, lab_of, show, text_of
from tests.raftviz.tui.scenes import frozen, replication
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import FakeLab, cluster, started


@pytest.mark.thorough
async def test_the_screen_appears_before_the_lab_has_started() -> None:
    arrived: asyncio.Future[Lab] = asyncio.get_running_loop().create_future()

    async def promise() -> Lab:
        return await arrived

    screen = Explorer(promise(), now=lambda: 0.0)
    async with screen.run_test(size=WIDE) as pilot:
        await show(pilot)
        assert "starting the servers" in text_of(pilot)
        assert "✓ Election Safety" not in text_of(pilot), "nothing has been proved yet"
        assert "×0" not in text_of(pilot)
        await pilot.press("k", "space", "plus", "x", "0", "1")
        await show(pilot)
        arrived.set_result(lab_of(replication()))
        await show(pilot)
        await show(pilot)
        assert "★ leader S2" in text_of(pilot)


async def test_a_lab_that_cannot_start_says_why() -> None:
    async def promise() -> Lab:
        raise LabError("the lab did not start: no room")

    screen = Explorer(promise(), now=lambda: 0.0)
    async with screen.run_test(size=WIDE) as pilot:
        await show(pilot)
        assert "the lab did not start: no room" in text_of(pilot)
        await pilot.press("q")
    assert screen.return_code == 1


@pytest.mark.thorough
async def test_the_last_frame_stays_after_the_lab_ends() -> None:
    lab = lab_of(replication())
    async with explorer(lab) as pilot:
        lab.end(Ending("the disk is full"))
        await show(pilot)
        for expected in (
            "the lab ended",
            "the disk is full",
            "■ ended",
            "last known: 5 of 5 up",
            "Cluster · last known",
        ):
            assert expected in text_of(pilot)
        screen = pilot.app
        assert isinstance(screen, Explorer)
        colours = screen.state.palette.faint, screen.state.palette.fill_faint
        cluster = screen.panels.cluster
        strips = map(cluster.render_line, range(cluster.content_size.height))
        assert all(piece.style in colours for strip in strips for piece in strip), "it is dimmed"
        await pilot.press("k", "4")
        await show(pilot)
        assert "►S4" in text_of(pilot), "one can still look around"


async def test_a_flood_of_events_is_taken_in_portions() -> None:
    lab = FakeLab(*cluster(5))
    async with explorer(lab) as pilot:
        change = (1, RoleChanged(Role.CANDIDATE, Term(1), RoleReason.ELECTION_TIMEOUT))
        lab.feed(*[change] * (BATCH_SIZE + 10), Warned("last"))
        screen = pilot.app
        assert isinstance(screen, Explorer)
        await show(pilot)
        assert screen.state.lab.warning == ""
        await show(pilot)
        assert screen.state.lab.warning == "last"


@pytest.mark.parametrize(("watching", "status"), [(False, "a warning"), (True, "can only watch")])
async def test_only_a_viewer_who_can_dismiss_it_keeps_a_machines_warning(watching, status) -> None:
    start, *rest = cluster(5)
    lab = FakeLab(replace(start, machine="seats.py:Seats"), *rest, Warned("a warning"))
    lab.watching = watching
    async with explorer(lab) as pilot:
        pilot.app.state.prompt.notice = ""
        await show(pilot)
        assert status in text_of(pilot).splitlines()[-2]


async def test_a_broken_property_is_seen_at_once() -> None:
    lab = FakeLab(*cluster(5, leader=1, term=3))
    async with explorer(lab) as pilot:
        assert "✓ safe" in text_of(pilot)
        lab.feed(Verdict("One Vote a Term", "§5.2", "S3 votes twice"))
        lab.feed(Verdict("Election Safety", "§5.2", "two lead", "S1 wins\nS2 wins"))
        await show(pilot)
        header = text_of(pilot).splitlines()[0]
        assert "× Election Safety violated" in header
        assert "and 1 more" in header
        assert "│ S2 wins" in text_of(pilot)
        assert "!" in text_of(pilot), "on the timeline"
        assert "One Vote a Term is violated" in text_of(pilot).split("Events")[1]


@pytest.mark.thorough
async def test_an_unchanged_frame_is_not_redrawn(monkeypatch: pytest.MonkeyPatch) -> None:
    async with explorer(lab_of(frozen())) as pilot:
        screen = pilot.app
        assert isinstance(screen, Explorer)
        drawn = 0

        def count() -> None:
            nonlocal drawn
            drawn += 1

        monkeypatch.setattr(screen.panels, "repaint", count)
        screen.frame()
        assert drawn == 0
        await pilot.press("3")
        screen.frame()
        assert drawn == 1


@pytest.mark.thorough
async def test_frames_come_by_themselves_with_a_pace() -> None:
    lab = lab_of(replication())

    async def promise() -> Lab:
        return lab

    screen = Explorer(promise(), pace=FrameRate())
    drawn = []
    async with screen.run_test(size=WIDE) as pilot, asyncio.timeout(DEADLINE):
        while "★ leader S2" not in text_of(pilot):
            await pilot.pause(0.02)
        paint = screen.panels.repaint
        screen.panels.repaint = lambda **what: drawn.append(  # type: ignore[method-assign]
            paint(**what)
        )
        await pilot.press("3")
        while "►S3" not in text_of(pilot):
            await pilot.pause(0.02)
    assert drawn


async def test_no_animation_where_none_is_wanted(monkeypatch: pytest.MonkeyPatch) -> None:
    never: asyncio.Future[Lab] = asyncio.get_running_loop().create_future()
    assert Explorer(never).state.animation.enabled
    monkeypatch.setattr("textual.constants.TEXTUAL_ANIMATIONS", "none")
    assert not Explorer(never).state.animation.enabled


@pytest.mark.thorough
def test_the_package_starts_without_textual() -> None:
    code = "import sys, raftviz.tui.app; assert 'textual' not in sys.modules"
    subprocess.run([sys.executable, "-c", code], check=True)


async def test_a_leader_is_stale_once_a_majority_has_a_later_term() -> None:
    lab = FakeLab(*cluster(5, leader=5, term=4))
    async with explorer(lab) as pilot:
        assert "★ stale leader S5 (term" not in text_of(pilot)
        lab.feed((1, TermChanged(Term(9))), (2, TermChanged(Term(9))))
        await show(pilot)
        assert "term 9" in text_of(pilot)
        assert "★ leader S5 (term 4)" in text_of(pilot)
        lab.feed((3, TermChanged(Term(9))))
        await show(pilot)
        assert "★ stale leader S5 (term 4)" in text_of(pilot)


@pytest.mark.thorough
async def test_all_leaders_of_one_term_are_named() -> None:
    lab = FakeLab(*cluster(5, leader=5, term=4))
    async with explorer(lab) as pilot:
        lab.feed((2, RoleChanged(Role.LEADER, Term(4), RoleReason.WON_ELECTION)))
        await show(pilot)
        assert "★ S2 term 4   ★ S5 term 4" in text_of(pilot).splitlines()[0]


async def test_lag_is_shown_until_the_screen_catches_up() -> None:
    lab = FakeLab(*cluster(5, leader=1, term=1))
    now = 0.0

    async def promise() -> Lab:
        return lab

    screen = Explorer(promise(), now=lambda: now)
    async with screen.run_test(size=WIDE) as pilot:
        await show(pilot)
        assert "behind by" not in text_of(pilot)
        lab.feed(Warned("this happened long ago"))
        now = lab.emitted[-1].monotonic_time + 40
        await show(pilot)
        assert "behind by 40 s" in text_of(pilot)
        now += 2
        await show(pilot)
        assert "behind by" not in text_of(pilot)


@pytest.mark.thorough
async def test_the_options_of_the_lab_are_shown() -> None:
    _, *told = cluster(5, leader=1, term=1)
    lab = FakeLab(replace(started(5), pre_vote=True, check_quorum=True), *told)
    async with explorer(lab) as pilot:
        assert "pre-vote, check-quorum" in text_of(pilot).splitlines()[0]
        await pilot.press("question_mark", *"seed")
        await show(pilot)
        assert "seed 7, election timeouts from 150 ms to" in text_of(pilot)
        assert "check-quorum" in pilot.app.screen.spoken_text


@pytest.mark.thorough
async def test_going_back_to_an_invalid_condition_is_refused() -> None:
    async with explorer(lab_of(replication())) as pilot:
        await pilot.press(*":back until all", "enter")
        await show(pilot)
        assert "there is no all" in text_of(pilot)
