"""The time that counts against a program begins when the lab stops interfering."""

from raftviz.diagnosis.liveness_bugs.activity import Activity
from raftviz.diagnosis.liveness_bugs.watch import liveness_bugs
from raftviz.model import events as ev
from tests.raftviz.diagnosis.test_reports import Programs


def test_silence_counts_only_from_the_end_of_the_labs_stalls():
    programs = Programs()
    activity = Activity(programs.view)
    commands = ev.CommandBegun(1, "preempt all 5s"), ev.CommandBegun(2, "heal")
    for event in programs.stream.events(*commands):
        activity.apply(event, programs.view)
    activity.settle(programs.view)
    assert liveness_bugs(activity, now=4.0) == []
    assert {bug.since for bug in liveness_bugs(activity, now=9.0)} == {5.0}
