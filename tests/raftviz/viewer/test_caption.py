"""The caption tells a real run in order, and stays long enough to be read."""

import asyncio
from dataclasses import replace
from functools import cache
from itertools import groupby, pairwise
from operator import attrgetter, itemgetter

import pytest

from raftviz.model.events import FULL_SPEED
from raftviz.model.pace import AUTO, rate_fields
from raftviz.model.view import ClusterView
from raftviz.tui.widgets.caption import TEXT_COLUMN, form_that_fits
from raftviz.viewer.caption import MIN_CAPTION_SECONDS, Caption
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from tests.raftviz.lab.commands.test_every_command_ends import OPTIONS, with_lab
from tests.raftviz.viewer.presenting import present
from tests.support.cases import only

FRAME = 1 / 30
LATE_EVENT = 0.002
"""The real seconds between two events of one instant on a busy host."""
ELECTED = "rate 1; timeout 1; wait settled; put x 1"
TOUR = (
    f"{ELECTED}; get x; cut 1 -> 2; cut 1 2; heal all; partition 1 2 | 3 4 5; put y 2 &; "
    "wait 600ms; heal all; wait 300ms; pause leader; wait 50ms; resume all; wait 300ms; kill 2; "
    "put a 1; put b 2; put c 3; put d 4; put e 5; restart 2; wait 200ms; add 6; wait 100ms; "
    "kill 1 2 3 4; wait 400ms; restart all; wait 700ms"
)


@cache
def events_of(script, **options):
    events, pending = [], []

    async def play(lab):
        for command in script.split("; "):
            if command.endswith(" &"):
                pending.append(asyncio.ensure_future(lab.client.command(command[:-2])))
            else:
                await lab.do(command)
        await asyncio.gather(*pending)
        events.extend(lab.events)

    with_lab(play, replace(OPTIONS, **options))
    return events


def frames(events):
    """Yield the real time, the caption and the view of each frame."""
    moment, waiting = Moment(), list(reversed(events))
    now, real = events[0].monotonic_time, 0.0
    while waiting:
        now, real, due = now + FRAME * min(moment.pace.rate or 1, FULL_SPEED), real + FRAME, []
        if events[0].what.auto_rate:  # the lab chooses a new speed at each event
            now = min(now, waiting[-1].monotonic_time)
        while waiting and waiting[-1].monotonic_time <= now:
            due.append(waiting.pop())
        moment.fold(due, now)
        yield real, moment.caption.line.text, moment.view


def story(script, **options):
    texts = (text for _, text, _ in frames(events_of(script, **options)))
    return [text for text, _ in groupby(texts)]


def last_caption(script, **options):
    moment = Moment()
    moment.fold(events_of(script, **options))
    return moment.caption


def test_at_the_automatic_rate_the_caption_describes_each_hop_but_a_no_ops():
    told = story(
        "wait 1ms; timeout 1; wait 45ms; put x 1; wait 10ms", servers=3, **rate_fields(AUTO)
    )
    assert [text.split(":")[0] for text in told[-6:]] == [
        "S1 starts an election",
        "S2 and S3 grant S1 their votes",
        "S1 wins term 1",
        "S1 appends x=1 at index 2",
        "S2 and S3 store x=1",
        "S1 commits index 2",
    ]


def test_a_caption_reports_nothing_of_a_set_up():
    state = ScreenState()
    present(state, is_setting_up=True)
    state.fold(events_of("freeze; timeout 1"), 0.0)
    assert "a command forced" in state.caption.line.text
    present(state, is_setting_up=False)
    state.fold([], 0.1)
    assert "command" not in state.caption.line.text


@pytest.mark.thorough
@pytest.mark.parametrize("seed", only(range(1, 25), 9))
def test_under_chaos_and_load_the_caption_does_not_flicker(seed):
    script = f"{ELECTED}; load 10/s; chaos on every 300ms; wait 4s"
    events = events_of(script, seed=seed, pre_vote=seed % 2 == 0, check_quorum=seed % 3 == 0)
    changes, shown = [], ""
    for real, text, _ in frames(events):
        headline = text.split(":")[0]
        if headline != shown:
            changes.append(real)
            shown = headline
    assert len(changes) >= 3
    assert all(
        last - first >= MIN_CAPTION_SECONDS
        for first, last in zip(changes, changes[3:], strict=False)
    )


@pytest.mark.thorough
def test_a_failover_in_slow_motion_is_told_in_order():
    told = story(f"{ELECTED}; rate 1/10; wait 400ms; kill 1; wait 1200ms")
    crash = told.index("S1 crashed: it was the leader, so its heartbeats have stopped.")
    assert told[crash - 1] == "S1 sends heartbeats: each one resets a follower's election timer."
    assert told[crash + 1].endswith(
        "an election: its election timeout elapsed without a heartbeat."
    )
    victory = "wins term 2: it needed only 3 of 5 votes, a majority."
    assert any(text.endswith(victory) for text in told)
    assert told[-1].endswith("reaches 4 of 5 servers: a majority is enough to commit entries.")


@pytest.mark.thorough
def test_under_load_the_caption_names_no_index_that_is_out_of_date():
    told = story("rate 1; timeout 1; wait settled; load 10/s; wait 4500ms", servers=3)
    assert told[-1] == "S1 serves the load: it commits each write once a majority stores it."
    assert not any("index" in text for text in told)


@pytest.mark.thorough
def test_breaking_a_rule_in_frozen_time_leaves_no_server_dead():
    caption = last_caption(f"{ELECTED}; freeze; break vote-twice")
    assert caption.line.text.startswith("5 servers break a rule on purpose")


def test_in_slow_motion_a_crash_is_the_caption_at_once():
    script = f"{ELECTED}; rate 1/10; wait 10ms; kill 2; wait 10ms"
    after = (
        text for _, text, view in frames(events_of(script)) if not view.servers[2].process.alive
    )
    assert next(text for text in after if "starting" not in text).startswith("S2 crashed")


@pytest.mark.thorough
def test_every_caption_keeps_a_reason_in_one_row_of_80_columns():
    view, caption = ClusterView(), Caption()
    for event in events_of(TOUR, snapshot_entries=4):
        caption.apply(event, view)
        view.apply(event)
        caption.settle(view)
        if caption.line and caption.line.reason:
            form = form_that_fits(caption.line, 80 - TEXT_COLUMN, height=1)
            assert form.reason, caption.line.text
            assert "…" not in form.text


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("killed", "brief"),
    [
        ("kill 1", "S1 crashed: it was the leader."),
        ("kill 2", "S2 crashed: 4 of 5 voters are still a majority."),
        ("kill 2; kill 3; kill 4", "S4 crashed: with 3 down, no majority runs."),
    ],
)
def test_the_brief_caption_of_a_crash_keeps_its_reason(killed, brief):
    view, caption = ClusterView(), Caption()
    for event in events_of(f"{ELECTED}; freeze; {killed}"):
        caption.apply(event, view)
        view.apply(event)
        caption.settle(view)
    assert form_that_fits(caption.line, len(brief), height=1).text == brief


def test_a_split_vote_is_named():
    script = f"{ELECTED}; kill 1; delay 2 4 40ms; delay 3 5 40ms; timeout 2; timeout 3; wait 25ms"
    caption = last_caption(f"{script}; freeze")
    assert caption.line.text.startswith("Split vote in term 2")


def test_a_commit_points_at_its_entry():
    caption = last_caption(f"{ELECTED}; freeze")
    assert caption.line.headline == "S1 commits index 2"
    assert caption.subject.entries == {(1, 2)}


@pytest.mark.thorough
def test_the_newest_fault_replaces_the_caption_of_a_heavier_one_at_once():
    told = story(f"{ELECTED}; kill 2; wait 100ms; clock 3 x2; wait 100ms")
    assert [text.split(":")[0] for text in told[-2:]] == ["S2 crashed", "S3's clock runs at ×2"]


def headlines_on_a_busy_host(script):
    """Return each headline with its real seconds, if each server's events arrive on their own."""
    events = events_of(script, **rate_fields(AUTO))
    batches = [list(run) for _, run in groupby(events, attrgetter("source", "virtual_time"))]
    moment, real, shown = Moment(), 0.0, []
    for batch, following in pairwise(batches):
        now = batch[-1].monotonic_time
        moment.fold(batch, now, real)
        gap = (following[0].monotonic_time - now) / (moment.pace.rate or 1)
        count = max(round(gap / FRAME), 1)
        for seconds in [max(gap / count, LATE_EVENT)] * count:
            shown.append((moment.statement and moment.statement.headline, seconds))
            real += seconds
            moment.fold([], now, real)
    runs = groupby(shown, itemgetter(0))
    return [(headline, sum(seconds for _, seconds in run)) for headline, run in runs]


def test_no_caption_flashes_on_a_busy_host():
    shown = headlines_on_a_busy_host("timeout 1; wait settled; partition 1 2 | 3 4 5; wait 500ms")
    headlines = [headline for headline, _ in shown]
    partitioned = headlines.index("S1 cannot commit")
    assert "S5 wins term 2" in headlines[partitioned:-1]
    assert min(seconds for _, seconds in shown[partitioned:-1]) >= MIN_CAPTION_SECONDS


def test_the_count_of_a_stall_changes_once_a_second():
    shown = headlines_on_a_busy_host("wait 1ms; kill 1 2 3; wait 2s")
    counts = [seconds for headline, seconds in shown[:-1] if "No leader for" in str(headline)]
    assert len(counts) > 1
    assert min(counts) >= MIN_CAPTION_SECONDS
