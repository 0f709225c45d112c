"""The screen shown to a room: guests see what the teacher sees, and are asked what the class is."""

import asyncio
from collections.abc import Callable
from contextlib import suppress

import pytest
from textual.pilot import Pilot

from raft.core.events import Role, RoleChanged, RoleReason
from raft.core.messages import Term
from raftviz.model.events import StepTaught
from raftviz.model.screen_parts import ScreenPart
from raftviz.tui.panels import Panels
from tests.raftviz.presenter.test_class import TAUGHT
from tests.raftviz.share.guest import Guest, guest
from tests.raftviz.tui.harness import WIDE, explorer, show, text_of
from tests.raftviz.tui.teaching.test_lesson_panel import QUESTION, press, settle, whole_cluster
from tests.raftviz.viewer.presenting import present
from tests.support.deadline import DEADLINE
from tests.support.fake_lab import FakeLab, cluster


async def until(pilot: Pilot[None], student: Guest, holds: Callable[[], object]) -> None:
    """Draw, and let a guest hear, until something holds."""
    async with asyncio.timeout(DEADLINE):
        while not holds():
            await show(pilot)
            with suppress(TimeoutError):
                await asyncio.wait_for(student.hear(), 0.1)


async def test_a_guest_sees_the_screen_and_all_that_changes_on_it() -> None:
    lab = FakeLab(*cluster(5, leader=2, term=3))
    lab.feed(StepTaught("A lesson", "step 1", "Let them guess."))  # for the teacher only
    async with explorer(lab) as pilot:
        assert "Let them guess." in text_of(pilot)
        sharing = pilot.app.sharing
        await pilot.press(*":share", "enter")
        while "http://" not in text_of(pilot):
            await pilot.pause()
        assert sharing.server.endpoint.link in text_of(pilot)
        async with guest(sharing.server.endpoint) as student:
            # The link, too: who sits far behind can scan it from a neighbour's screen.
            await until(
                pilot, student, lambda: student.text == text_of(pilot) and "http://" in student.text
            )
            await pilot.press("escape")
            await until(
                pilot,
                student,
                lambda: student.text == text_of(pilot) and "leader S2" in student.text,
            )
            whole = student.pictures
            lab.feed((4, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
            lab.feed((4, RoleChanged(Role.LEADER, Term(4), RoleReason.WON_ELECTION)))
            await until(
                pilot,
                student,
                lambda: student.text == text_of(pilot) and "two leaders" in student.text,
            )
            assert student.pictures == whole
            assert "Let them guess." not in student.text
        await pilot.press(*":share off", "enter")
        while "the screen is not shared" not in text_of(pilot):
            await show(pilot)
        assert sharing.server is None
        assert "Let them guess." in text_of(pilot)


@pytest.mark.thorough
async def test_a_phone_gets_narrow_pictures_of_a_wide_screen() -> None:
    lab = FakeLab(*cluster(5, leader=2, term=3))
    async with explorer(lab, size=WIDE) as pilot:
        server = await pilot.app.sharing.start("127.0.0.1:0")
        async with guest(server.endpoint) as student:
            await until(pilot, student, lambda: "cluster" in student.parts)
            assert "LEADER" in "".join(student.part("cluster")), "in the same frame as the screen"
            for name in ("cluster", "logs"):
                assert {len(row) for row in student.part(name)} == {55}
                assert all(f"S{n}" in "".join(student.part(name)) for n in range(1, 6))
            lab.feed((4, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
            await until(pilot, student, lambda: "CANDIDATE" in "".join(student.part("cluster")))


async def test_a_phone_hides_and_holds_what_the_lesson_does(monkeypatch) -> None:
    monkeypatch.setattr(Panels, "has_lesson", True)
    lab = FakeLab(*cluster(5, leader=2, term=3))
    async with explorer(lab) as pilot:
        state = pilot.app.state
        present(state, hidden=frozenset({ScreenPart.LOGS}))
        server = await pilot.app.sharing.start("127.0.0.1:0")
        async with guest(server.endpoint) as student:
            await until(pilot, student, lambda: "LEADER" in "".join(student.part("cluster")))
            assert "logs" not in student.parts
            present(state, is_setting_up=True, holds_picture=True)
            lab.feed((4, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
            await show(pilot)
            present(state, hidden=frozenset())
            await until(pilot, student, lambda: "logs" in student.parts)
            assert "CANDIDATE" not in "".join(student.part("cluster"))
            state.follow(None)
            await until(pilot, student, lambda: "CANDIDATE" in "".join(student.part("cluster")))


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("typed", "covered"), [("partition 1 2", "caption"), ("", "feed")])
async def test_a_phone_keeps_a_panel_that_the_hint_covers(typed, covered) -> None:
    async with explorer(FakeLab(*cluster(5, leader=2, term=3)), size=(120, 30)) as pilot:
        server = await pilot.app.sharing.start("127.0.0.1:0")
        async with guest(server.endpoint) as student:
            await until(pilot, student, lambda: covered in student.parts)
            uncovered = student.part(covered)
            await pilot.press(":", *typed)
            await until(pilot, student, lambda: ":" in map(str.strip, student.text.splitlines()))
            panels = pilot.app.panels
            assert not student.text.splitlines()[panels.hint.region.y].strip()
            assert panels.hint.region.overlaps(pilot.app.query_one(f"#{covered}").region)
            assert student.part(covered) == uncovered
            assert {"header", "cluster", "logs"} <= student.parts.keys()


async def test_the_header_and_caption_of_a_phone_go_on_behind_the_palette() -> None:
    lab = FakeLab(*cluster(5, leader=2, term=3))
    async with explorer(lab, size=(120, 30)) as pilot:
        server = await pilot.app.sharing.start("127.0.0.1:0")
        async with guest(server.endpoint) as student:
            await until(pilot, student, lambda: "leader S2" in "".join(student.part("header")))
            await pilot.press("ctrl+p")
            lab.feed((4, RoleChanged(Role.CANDIDATE, Term(4), RoleReason.ELECTION_TIMEOUT)))
            await until(pilot, student, lambda: "CANDIDATE" in "".join(student.part("cluster")))
            await until(pilot, student, lambda: "term 4" in "".join(student.part("header")))
            await until(pilot, student, lambda: "S4" in "".join(student.part("caption")))
            assert "dialog" not in student.parts


@pytest.mark.parametrize(("mode", "has_code"), [("on", False), ("off", True)])
async def test_ascii_mode_shows_the_link_without_a_qr_code(mode, has_code) -> None:
    async with explorer(FakeLab(*cluster(5, leader=2, term=3))) as pilot:
        await pilot.press(*f":ascii {mode}", "enter", *":share", "enter")
        while "http://" not in text_of(pilot):
            await pilot.pause()
        assert bool(pilot.app.screen.query_one("#share-code").region) == has_code


def lesson_of(pilot: Pilot[None], student: Guest) -> str:
    """Return the lesson's panel in a guest's copy of the screen."""
    region = pilot.app.query_one("#lesson").region
    rows = student.text.splitlines()[region.y : region.bottom]
    return "\n".join(row[region.x : region.right] for row in rows)


@pytest.mark.thorough
async def test_guests_vote_before_the_answer_is_revealed() -> None:
    async with explorer(whole_cluster(), WIDE, TAUGHT, in_class=True) as pilot:
        room = await pilot.app.sharing.start("127.0.0.1")
        await settle(pilot)
        async with guest(room.endpoint) as student, guest(room.endpoint) as other:
            await press(pilot, "n")
            await until(pilot, student, lambda: QUESTION.text in student.text)
            assert student.ask is None, "the choices are not there yet"
            await press(pilot, "n")
            await until(pilot, student, lambda: student.ask)
            assert "answer" not in student.ask
            await student.vote(0)
            await until(pilot, student, lambda: "1 of 2 have voted." in student.text)
            assert "██" not in lesson_of(pilot, student)
            await press(pilot, "n")
            await until(pilot, student, lambda: "██" in lesson_of(pilot, student))
            assert "✓" not in lesson_of(pilot, student)
            await press(pilot, "n")
            await until(pilot, other, lambda: other.ask and "answer" in other.ask)
            assert (other.ask["answer"], other.ask["votes"]) == (1, [1, 0, 0])
            assert "✓ B another" in text_of(pilot)
            await press(pilot, "n")
            await until(pilot, other, lambda: other.ask is None)


async def test_sharing_can_restart_on_the_same_port() -> None:
    async with explorer(FakeLab(*cluster(3, leader=1, term=1))) as pilot:
        sharing = pilot.app.sharing
        first = (await sharing.start("127.0.0.1")).endpoint
        async with guest(first):
            again = (await sharing.start(first.address)).endpoint
        assert again.address == first.address
        assert again.secret != first.secret


@pytest.mark.parametrize("confirmation", ["enter", "ctrl+c"])
async def test_while_a_guest_watches_quitting_asks_first(confirmation: str) -> None:
    async with explorer(FakeLab(*cluster(5, leader=2, term=3))) as pilot:
        app = pilot.app
        await pilot.press(*":share", "enter")
        while "http://" not in text_of(pilot):
            await pilot.pause()
        await pilot.press("pagedown")
        assert "http://" not in text_of(pilot), "a remote closes the link's dialog"
        async with guest(app.sharing.server.endpoint) as student:
            await until(pilot, student, lambda: app.state.sharing.guests)
            for refusal in ("q", "escape", "pagedown"):
                await pilot.press("q")
                assert "Quitting disconnects 1 guest" in text_of(pilot)
                await pilot.press(refusal)
                assert (len(app.screen_stack), app.return_code) == (1, None)
            await pilot.press("q", confirmation)
            assert app.return_code == 0


async def test_a_browser_with_two_tabs_is_one_guest() -> None:
    async with explorer(FakeLab(*cluster(5, leader=2, term=3))) as pilot:
        room = await pilot.app.sharing.start("127.0.0.1")
        cookie = "guest=" + "1" * 16
        async with guest(room.endpoint, cookie), guest(room.endpoint, cookie) as second_tab:
            await until(pilot, second_tab, lambda: second_tab.pictures)
            assert (room.guests, pilot.app.state.sharing.guests) == (2, 1)
