"""Each command states its own traits, and the rest of raftviz follows them."""

from typing import get_args

import pytest

from raftviz.commands.availability import refusal
from raftviz.commands.language import TABLE, Command, may_be_pending, parse, try_parse, verb
from raftviz.commands.traits import Access, Purpose, Traits
from raftviz.lesson.challenge.rules import RESERVED
from raftviz.lesson.referee.effects import as_action
from raftviz.model.capabilities import BUILT_IN, MAELSTROM, OWN_MACHINE, capabilities
from raftviz.recording.changes import is_change
from raftviz.viewer.forecast import Forecast, forecast_of

EXAMPLES = [parse(text) for spec in TABLE for text in spec.examples]
LABS = {
    "built-in": BUILT_IN,
    "machine": OWN_MACHINE,
    "program": MAELSTROM,
    "real-time": capabilities(maelstrom=True, real_time=True),
}
"""The usual lab, that of ``--machine``, and those of a program in lockstep and in real time."""


def verbs_that(holds):
    return {verb(command) for command in EXAMPLES if holds(command.traits)}


def words(*lines):
    return set(" ".join(lines).split())


def test_every_command_has_traits_that_it_does_not_inherit():
    assert [kind for kind in get_args(Command) if "traits" not in vars(kind)] == []
    assert {type(command) for command in EXAMPLES} == set(get_args(Command))
    assert {type(command.traits) for command in EXAMPLES} == {Traits}


@pytest.mark.parametrize(
    ("text", "is_move", "is_undone"),
    [
        ("kill 1", True, True),
        ("fire 1", True, True),
        ("begin", True, True),
        ("get x", True, False),
        ("query A7", True, False),
        ("links", False, False),
        ("step", False, False),
        ("wait 1s", False, False),
        ("fork now", False, True),
        ("put x 'the start of a long", False, True),
    ],
)
def test_the_purpose_decides_what_is_a_move_and_what_undo_takes_back(text, is_move, is_undone):
    command = try_parse(text)
    assert (as_action(command) is not None, is_change(command)) == (is_move, is_undone)


@pytest.mark.parametrize(
    ("text", "refusing"),
    [
        ("kill 1", ""),
        ("timeout 1", "real-time"),
        ("step", "real-time"),
        ("preempt 1 40ms", "built-in machine"),
        ("add 6", "program real-time"),
        ("disk 1 full", "program real-time"),
        ("disk 1 wipe", ""),
        ("chaos on kinds kill", ""),
        ("chaos on kinds kill power", "program real-time"),
        ("put x 1", "machine"),
        ("put x 1 once", "machine program real-time"),
        ("get x", "machine"),
        ("get x stale", "machine program real-time"),
        ("load 5/s", "machine"),
        ("load 5/s delete 100%", "machine program real-time"),
        ("load 5/s sessions 2", "machine program real-time"),
        ("propose A7", "built-in program real-time"),
        ("lesson elections", "machine program real-time"),
    ],
)
def test_a_lab_refuses_a_command_whose_needs_it_does_not_meet(text, refusing):
    command = parse(text)
    assert {name for name, lab in LABS.items() if refusal(command, lab)} == words(refusing)


def test_a_refusal_names_the_kind_of_server_and_the_first_unmet_need():
    learn = parse("lesson elections")
    assert refusal(learn, MAELSTROM).startswith("a Maelstrom program sends messages")
    assert refusal(learn, LABS["real-time"]).startswith("a server is not in lockstep")


@pytest.mark.parametrize(
    ("commands", "forecast"),
    [
        (("kill 1", "get x", "no command"), Forecast()),
        (("put x 1", "cas x 1 2", "delete x"), Forecast(entries=3, writes=("x=1",))),
        (("add 6 as learner", "promote 6"), Forecast(entries=3, servers=frozenset({6}))),
        (("add 6", "replace 1 7"), Forecast(entries=8, servers=frozenset({6, 7}))),
        (("partition 1",), Forecast(sides=2)),
        (("partition 1 | 2 | 3", "isolate 1"), Forecast(sides=3)),
    ],
)
def test_a_forecast_sums_up_what_commands_add(commands, forecast):
    assert forecast_of(commands) == forecast


def test_only_changes_of_members_stops_and_snapshots_may_be_pending():
    """Recordings rely on this: it tells the outcome of a pending change from a fault of chaos."""
    assert verbs_that(lambda traits: traits.may_be_pending) == words(
        "stop snapshot add promote demote remove replace members transfer"
    )


def test_the_verb_alone_decides_whether_a_command_may_be_pending():
    for command in EXAMPLES:
        assert may_be_pending(verb(command)) == command.traits.may_be_pending, command


def test_faults_off_waits_for_every_command_that_sets_or_removes_a_fault():
    assert verbs_that(lambda traits: traits.concerns_faults) >= words(
        "kill stop restart pause resume power disk clock break mend chaos begin fork",
        "cut stall reset heal partition isolate ring bridge delay loss reorder bandwidth",
        "duplicate hold release",
    )


def test_guests_may_give_only_these_commands():
    """Before you add a verb, check it against the conditions of ``Access.GUESTS``."""
    assert verbs_that(lambda traits: traits.access is Access.GUESTS) == words(
        "kill stop restart pause resume timeout snapshot preempt probe",
        "cut stall reset heal partition isolate ring bridge delay loss reorder bandwidth links",
        "deliver drop duplicate hold release messages bytes put get delete cas",
    )


def test_the_commands_that_write_a_file_or_open_a_port_must_be_typed():
    assert verbs_that(lambda traits: traits.access is Access.TYPED) >= words(
        "save share layout theme ascii screenshot"
    )


def test_the_wildcard_of_a_challenge_allows_only_these_commands():
    """Published challenges rely on this. A new verb that would solve them belongs in RESERVED."""
    moves = verbs_that(lambda traits: traits.purpose in (Purpose.CHANGE, Purpose.READ))
    assert moves - {*RESERVED, "begin"} == words(
        "kill stop restart pause resume timeout fire preempt probe power clock",
        "cut stall reset heal partition isolate ring bridge delay loss reorder bandwidth",
        "deliver drop duplicate hold release put get delete cas propose query",
        "add promote demote remove replace",
    )


def test_a_command_whose_syntax_has_a_file_is_hidden_from_guests():
    with_files = [spec for spec in TABLE if "FILE" in spec.syntax or "FOLDER" in spec.syntax]
    assert with_files
    assert [spec.name for spec in with_files if parse(spec.example).traits.is_public] == []


def test_guests_never_see_these_commands():
    assert verbs_that(lambda traits: not traits.is_public) == words(
        "help save share lesson screenshot teach"
    )
