"""The logs and state machines in words."""

import asyncio

import pytest

from raftviz.api.options import LabOptions
from raftviz.explain.narrator import Narrator
from raftviz.lab.launch.batch import run_batch
from raftviz.model.text.logs import log_table
from raftviz.model.view import ClusterView

SCRIPT = "timeout 1\nwait settled\nkill 3\nput x 1\nwait 200ms\nfreeze"


@pytest.fixture(scope="module")
def events():
    found = []

    async def main(lab):
        answer = await lab.command(SCRIPT)
        while not found or found[-1].sequence < answer.sequence:
            found.extend(await lab.next_events())

    asyncio.run(run_batch(LabOptions(servers=3, seed=1, in_process=True), main))
    return found


def test_a_table_has_the_newest_entries_and_leaves_out_hidden_parts(events):
    view = ClusterView()
    for event in events:
        view.apply(event)
    assert log_table(view, 5) == [
        ["server", "index 1", "index 2", "commitIndex", "state machine"],
        ["S1", "term 1, no-op", "term 1, x=1", "2", "x=1"],
        ["S2", "term 1, no-op", "term 1, x=1", "2", "x=1"],
        ["S3", "term 1, no-op", "none", "down", "down"],
    ]
    assert log_table(view, 1, {"terms", "commit", "state"})[:2] == [
        ["server", "index 2"],
        ["S1", "x=1"],
    ]
    assert log_table(view, 5, {"logs"}) == log_table(ClusterView(), 5) == []


def test_the_narrator_reads_equal_logs_once(events):
    narrator = Narrator()
    for event in events:
        narrator.on_event(event)
    *_, logs = iter(narrator.next_sentence, None)
    assert logs.splitlines() == [
        "S1, S2. index 1: term 1, no-op; index 2: term 1, x=1; commitIndex: 2; state machine: x=1",
        "S3. index 1: term 1, no-op; index 2: none; commitIndex: down; state machine: down",
    ]
