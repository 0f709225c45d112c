"""The status line does not repeat what the caption or the header says."""

import pytest

from tests.journeys.audience import audience_of

ECHO = r"(?m)^ : "


@pytest.fixture
def audience():
    with audience_of((80, 24), seed=7, rate=0.5) as audience:
        audience.wait_until(lambda: audience.state.view.leader)
        yield audience


def test_keys_that_succeed_have_no_echo(audience):
    verbs = []
    for keys in ["Space"], ["w", "Enter"], ["k"], ["r"], ["%", "Enter"], ["h"], ["Space"]:
        audience.press(*keys)
        verbs.append(audience.state.prompt.last_command.text.split()[0])
        assert not audience.picture.shows(ECHO)
    assert verbs == ["freeze", "put", "kill", "restart", "partition", "heal", "thaw"]


@pytest.mark.thorough
def test_a_proposed_write_to_a_minority_has_no_echo(audience):
    old = audience.state.view.leader
    audience.press("%", "Enter")
    audience.wait_for(f"S{old} can commit nothing more")
    audience.press("w", "Enter")
    assert not audience.picture.shows(ECHO)
    audience.wait_for("put x=1 got no answer")
    assert not audience.picture.shows(ECHO)


def test_a_refusal_a_typed_line_and_a_heal_without_effect_are_answered(audience):
    audience.press("1", "r")
    assert audience.picture.shows(": restart 1  × S1 is not dead")
    audience.press("h")
    assert audience.picture.shows("there was nothing to heal")
    audience.press(":kill 1")
    assert audience.picture.shows(": kill 1  ✓ S1 killed")
    audience.press(":delay 2 50ms", "2", "i", "h")
    assert audience.picture.shows("still active")
