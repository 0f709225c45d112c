"""A reload of free play returns to the same cluster, or says why not. No browser is needed."""

import json
from dataclasses import replace
from random import Random

import pytest

from raftviz.export import scenario
from raftviz.lesson import load
from raftviz.tui.explorer import Explorer
from raftviz.web.free_play import TIME_INTERVAL
from tests.raftviz.web.test_program import record
from tests.raftviz.web.test_reload import Tab
from tests.support import sample
from tests.support.cases import slow

LINK = "?seed=7&simulation=2&servers=3"
"""In simulation version 1, clients retry during a freeze, which no link repeats."""
SAFARIS_LIMIT, SAFARIS_PERIOD = 100, 30
"""Safari refuses more changes of the history than this, within this many seconds."""
KEYS = "kill", "restart", "put", "heal", "undo", "freeze", "step", "next", "timeout"
COMMANDS = "cut 1 2", "advance 200ms", "put y 2", "get x", "add 4", "snapshot 1", "rate 1/4"


class FreePlayTab(Tab):
    """A tab whose address bar keeps the link that opened it."""

    address = LINK

    def _is_at_rest(self):
        explorer = self.page.explorer
        if self.guide is not None and not getattr(self.guide, "is_finished", False):
            return super()._is_at_rest()
        is_busy = any(worker.group == "commands" for worker in explorer.workers)
        lags = explorer.state.frozen and explorer._unread
        return explorer.is_ready and not (is_busy or lags)

    def run(self, *commands):
        for command in commands:
            self.act("run", command)

    def wait(self, seconds):
        self._recorder.advance(seconds)
        self.settle()

    def finish_tour(self):
        self.address = "?lesson=tour"
        ending = len(load("tour").steps) + 1
        self.open(f"{self.address}&step={load('tour').steps[-1].id}")
        self.page.follow(ending)
        self._recorder.wait_until(lambda: self.shown.get("ready") == ending)
        self.page.follow()
        self._recorder.wait_until(lambda: not self.page.explorer.state.frozen)

    def reload(self):
        self.open(self.address, self.shown["place"])

    @property
    def cluster(self):
        """The seed, rate, time and servers. A script rounds its times to nanoseconds."""
        view = self.page.explorer.state.live.view
        servers = [replace(one, reported_at=0.0, timer=None) for one in view.servers.values()]
        return view.settings.seed, view.clock.rate, round(view.time, 9), servers


@pytest.fixture
def tab(tmp_path, monkeypatch):
    opened = FreePlayTab(tmp_path, monkeypatch)
    yield opened
    opened.close()


def assert_reload_keeps_the_frozen_cluster(tab):
    tab.run("freeze")
    before = tab.cluster
    tab.reload()
    assert "lostRun" not in tab.shown
    assert tab.cluster == before


def test_a_reload_keeps_the_work_after_a_copied_link_and_so_does_a_second(tab):
    tab.open(LINK)
    tab.run("freeze", "advance 400ms", "put x 1")
    tab.address = tab.page.address()
    tab.run("advance 50ms", "kill leader", "step")
    assert_reload_keeps_the_frozen_cluster(tab)
    first = tab.shown["place"]
    tab.reload()
    assert tab.shown["place"] == first
    assert [is_alive for is_alive, *_ in tab.picture].count(False) == 1


def test_a_reload_keeps_an_undo_and_a_fork(tab):
    tab.open(LINK)
    tab.run("freeze", "advance 400ms", "kill 1", "advance 100ms", "kill 2", "undo")
    assert_reload_keeps_the_frozen_cluster(tab)
    assert [is_alive for is_alive, *_ in tab.picture] == [False, True, True]
    tab.run("fork 200ms", "kill 3")
    assert_reload_keeps_the_frozen_cluster(tab)
    assert [is_alive for is_alive, *_ in tab.picture] == [True, True, False]


def test_a_running_cluster_goes_on_from_its_last_save(tab):
    tab.open(f"{LINK}&rate=1/10")
    tab.wait(3 * TIME_INTERVAL)
    seed, rate, time, _ = tab.cluster
    tab.wait(TIME_INTERVAL)
    tab.reload()
    assert tab.cluster[:2] == (seed, rate)
    assert tab.cluster[2] > time


@pytest.mark.thorough
def test_a_reload_during_a_look_at_the_past_keeps_the_later_work(tab):
    tab.open(LINK)
    tab.run("freeze", "advance 400ms", "kill 1")
    before = tab.cluster
    tab.press("back", "back")
    assert tab.page.explorer.state.past is not None
    tab.wait(TIME_INTERVAL)
    tab.reload()
    assert tab.cluster == before


@pytest.mark.thorough_variants
@pytest.mark.parametrize("link", ["?lesson=elections&class", "?play=split-vote"])
def test_free_play_after_a_lesson_does_not_return_to_the_lesson(tab, link):
    tab.address = link
    tab.open(link)
    tab.press("next")
    tab.run("lesson off", "kill 2")
    assert_reload_keeps_the_frozen_cluster(tab)
    assert tab.guide is None
    assert tab.shown["inClass"] == ("class" in link)


def test_a_reload_keeps_the_play_at_the_tours_ending(tab):
    tab.finish_tour()
    assert tab.shown["place"] == {"link": "?lesson=tour", "hasTourEnded": True}
    tab.run("kill 2")
    assert "kill%202" in tab.page.address()
    assert_reload_keeps_the_frozen_cluster(tab)
    assert not tab.page.explorer.panels.has_lesson
    assert tab.page.explorer.state.live.view.lesson_step is None
    assert [is_alive for is_alive, *_ in tab.picture] == [True, False, True, True, True]


@pytest.mark.thorough
def test_going_back_from_the_play_at_the_tours_ending_returns_to_the_tour(tab):
    tab.finish_tour()
    tab.run("kill 2")
    assert "run" in tab.shown["place"]
    tab.press("back")
    assert tab.shown["place"] == {"link": "?lesson=tour", "hasTourEnded": False}


def test_a_reload_keeps_the_play_on_a_fork_of_a_recording(tab):
    record(tab.site / "run.raftviz")
    tab.address = "?replay=run.raftviz"
    tab.open(tab.address, awaited="logs")
    assert "place" not in tab.shown
    tab.press("fork")
    tab.run("kill 2", "advance 100ms")
    assert_reload_keeps_the_frozen_cluster(tab)
    assert [is_alive for is_alive, *_ in tab.picture] == [True, False, True]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("simulation", "command", "warns"),
    [(1, "put x 1", True), (1, "kill 1", False), (2, "put x 1", False)],
)
def test_a_reload_says_if_it_lacks_what_clients_did_in_a_freeze(tab, simulation, command, warns):
    tab.open(f"?seed=7&servers=3&simulation={simulation}")
    tab.run("freeze", "advance 400ms", "kill leader", command)
    tab.wait(3 * TIME_INTERVAL)
    tab.reload()
    assert ("may differ" in tab.shown.get("lostRun", "")) == warns


@pytest.mark.thorough
@pytest.mark.parametrize("seed", [1, *map(slow, range(2, 12))])
def test_a_reload_keeps_the_cluster_after_any_moves(tab, seed):
    random = Random(sample.seed(seed))
    tab.open(f"{LINK}&rate=1/10")
    for _ in range(3):
        for move in random.choices(KEYS + COMMANDS, k=6):
            print(move)
            tab.act("press" if move in KEYS else "run", move)
        assert_reload_keeps_the_frozen_cluster(tab)


def test_a_held_key_stays_within_the_browsers_limit_and_its_last_press_is_kept(tab):
    tab.open(LINK)
    tab.run("freeze")
    places, period, presses = set(), 3, 30
    for _ in range(presses):
        tab.page.act("run", "advance 1ms")
        tab._recorder.advance(period / presses)
        places.add(json.dumps(tab.shown["place"]))
    assert 1 < len(places) <= SAFARIS_LIMIT * period / SAFARIS_PERIOD
    tab.settle()
    before = tab.cluster
    tab.reload()
    assert tab.cluster == before


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "run", ["?seed=7&do=kill 9", 7, None, "?servers=x&do=freeze", "?lesson=elections", "?do"]
)
def test_a_run_that_cannot_be_restored_gives_a_new_cluster_and_the_reason(tab, run):
    tab.open(LINK, {"run": run})
    assert "could not be restored" in tab.shown["lostRun"]
    assert (len(tab.picture), tab.guide, "list" in tab.shown) == (5, None, False)


@pytest.mark.thorough
def test_a_run_that_has_outgrown_a_link_is_reported_and_not_cut_short(tab, monkeypatch):
    tab.open(LINK)
    monkeypatch.setattr(scenario, "MAX_BYTES", 1)
    tab.run("kill 1")
    assert tab.page.address() is None
    tab.reload()
    assert "too long" in tab.shown["lostRun"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("state", ["damaged", [1], {"hasTourEnded": True}])
def test_a_state_without_a_run_opens_the_address(tab, state):
    tab.open(LINK, state)
    assert (len(tab.picture), "lostRun" in tab.shown) == (3, False)


@pytest.mark.thorough
def test_a_broken_link_is_tried_again_until_the_reader_has_given_a_command(tab):
    tab.open("?lesson=not-yet-published", awaited="list")
    tab.wait(TIME_INTERVAL)
    assert "place" not in tab.shown
    tab.run("kill 1")
    assert "kill%201" in tab.shown["place"]["run"]


def test_time_starts_with_the_first_frame_of_a_new_cluster(tab, monkeypatch):
    times = []
    report_frame = Explorer._report_frame

    def report_late(explorer, lab):
        def report():
            times.append(explorer.state.virtual)
            report_frame(explorer, lab)

        explorer.set_timer(1.0, report)

    monkeypatch.setattr(Explorer, "_report_frame", report_late)
    tab.open(f"{LINK}&rate=1")
    tab._recorder.wait_until(lambda: tab.page.explorer.state.view.leader)
    assert times == [0.0]
