"""Each declared fault is applied, drawn, listed, known to the diagnosis, and removed."""

import random
from dataclasses import fields, replace
from itertools import combinations

import pytest

from raftviz.diagnosis.liveness_bugs.hindrances import is_hindered
from raftviz.diagnosis.stalls.obstacles import obstacles
from raftviz.diagnosis.stalls.wording import obstacle_text
from raftviz.lab.network.link import Link
from raftviz.model import link_rules
from raftviz.model.active_faults import active_faults, remedies_for_all
from raftviz.model.active_faults.servers import SERVER_FAULTS
from raftviz.model.events import CommandGiven, LinkChanged
from raftviz.model.groups import groups_of
from raftviz.model.link_rules import (
    FAULTS_BY_VERB,
    LINK_FAULTS,
    NO_FAULTS,
    DropReason,
    Harm,
    LinkRules,
    RandomFault,
)
from raftviz.picture.cells.seats import seating
from raftviz.picture.cells.wires.faults import fault_labels, faults_on_wires
from raftviz.picture.cells.wires.routes import wiring
from tests.raftviz.diagnosis.stall_runs import watch

FAULTS = (*LINK_FAULTS, *SERVER_FAULTS)
PAIRS = random.Random(1).sample(list(combinations(FAULTS, 2)), 15)
CASES = [*((fault,) for fault in FAULTS), *PAIRS]
LEADER = 1
START = f"timeout {LEADER}; wait settled"


def command_of(fault, follower):
    preset = fault.preset_on(f"{follower} -> {LEADER}") if fault in LINK_FAULTS else fault.preset
    return preset.format(a=follower, slow="30ms")


def last_answer(viewer):
    given = [event.what for event in viewer.events if isinstance(event.what, CommandGiven)]
    assert all(command.ok for command in given)
    return given[-1].answer


def arrivals(rules):
    link = Link(rules, "seed")
    return [link.arrivals("AppendEntries", size=100, now=second) for second in range(20)]


def check_link_fault(viewer, fault, ends):
    view = viewer.view
    rules = view.links[ends]
    if fault.harm is Harm.BLOCKS and fault.drops is None:
        assert view.held
    else:
        assert arrivals(fault.alone(rules)) != arrivals(NO_FAULTS)
    drawn = faults_on_wires(view, wiring(seating(groups_of(view), 77, 25))).links
    [wire] = [wire for wire in drawn if (wire.src, wire.dst) == ends]
    [label] = fault.wire_labels(rules, view.usual_link)
    assert label.description in fault_labels(wire)[0]
    assert fault.summary(rules) in last_answer(viewer)
    name = "S{} → S{}".format(*ends)
    assert f"{name}: {fault.label(rules)}" in [active.text for active in active_faults(view)]
    [known] = [found for found in obstacles(viewer.detector._record, view) if ends in found.links]
    assert known.has_acted
    assert known.fault is fault
    assert name in obstacle_text(known, view)


def check_server_fault(viewer, fault, server):
    view = viewer.view
    assert fault.label(view.servers[server]) in [active.text for active in active_faults(view)]
    known = obstacles(viewer.detector._record, view)
    assert (server,) in [found.servers for found in known if found.has_acted]


@pytest.mark.thorough
@pytest.mark.parametrize("faults", CASES, ids=lambda case: str([command_of(f, 2) for f in case]))
def test_a_fault_is_known_everywhere_until_it_is_removed(faults):
    by_follower = dict(enumerate(faults, start=LEADER + 1))
    commands = [command_of(fault, follower) for follower, fault in by_follower.items()]
    script = [START, *commands, "put x 1", "wait 400ms", "links"]
    viewer = watch("; ".join(script), servers=5)
    assert len(active_faults(viewer.view)) == len(faults)
    for follower, fault in by_follower.items():
        if fault in LINK_FAULTS:
            check_link_fault(viewer, fault, (follower, LEADER))
        else:
            check_server_fault(viewer, fault, follower)

    repaired = watch("; ".join([*script, *remedies_for_all(viewer.view), "links"]), servers=5)
    assert active_faults(repaired.view) == ()
    assert last_answer(repaired) == "every link: 10 ms"


def test_each_rule_of_a_link_belongs_to_one_fault():
    for field in fields(LinkRules):
        rules = LinkRules(**{field.name: 1})
        assert sum(fault.is_in(rules) for fault in LINK_FAULTS) == 1, field.name


def test_the_event_of_a_link_carries_each_rule():
    rules = {field.name for field in fields(LinkRules)}
    carried = {field.name for field in fields(LinkChanged)}
    assert rules - carried == set(), "add the field to LinkChanged in raftviz/model/events.py"


@pytest.mark.parametrize("fault", LINK_FAULTS, ids=lambda fault: fault.verb)
def test_a_link_is_blocked_if_its_fault_stops_every_message(fault):
    rules = LinkRules(**{fault.field: 1})
    drops_all = all(isinstance(fate, DropReason) for fate in arrivals(rules))
    if isinstance(fault, RandomFault):
        assert drops_all == (fault.harm is Harm.LOSES), "a fault that drops has Harm.LOSES"
    assert rules.blocked == (drops_all or fault.harm is Harm.BLOCKS)


def test_a_second_fault_that_loses_messages_blocks_a_link(monkeypatch):
    garble = replace(FAULTS_BY_VERB["loss"], field="duplication")
    monkeypatch.setattr(link_rules, "_LOSSES", [FAULTS_BY_VERB["loss"], garble])
    assert LinkRules(duplication=1).blocked
    assert LinkRules(loss=0.5, duplication=0.5).lost_share == 0.75


def test_reordering_that_outlasts_the_election_timeout_is_diagnosed():
    viewer = watch(
        "reorder all 100%; wait 150ms",
        servers=3,
        delay=0.0002,
        heartbeat=0.002,
        election_timeout=(0.005, 0.01),
    )
    assert "are reordered" in str(viewer.stall.cause)


def test_a_new_fault_that_delays_messages_is_diagnosed(monkeypatch):
    def postpone(message):
        message.due += 1.0

    declaration = vars(FAULTS_BY_VERB["reorder"])
    monkeypatch.setitem(declaration, "effect", postpone)
    monkeypatch.setitem(declaration, "harm", Harm.DELAYS)
    monkeypatch.setitem(declaration, "passive", "postponed")
    viewer = watch("reorder all 100%; wait 4s", servers=3)
    assert "are postponed" in str(viewer.stall.cause)
    assert is_hindered(watch("reorder all 100%", servers=3).view)


def test_add_says_whom_a_server_reaches_across_a_partition():
    answer = last_answer(watch(f"{START}; isolate 3; add 4", servers=3))
    assert answer.startswith("S4 is a voter now; it reaches S1")
    assert "S3" in answer
