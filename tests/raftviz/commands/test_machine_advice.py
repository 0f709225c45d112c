"""Advice names the requests that the lab's state machine takes."""

import pytest

from raftviz.commands.advice.machines import fitted
from raftviz.commands.language import try_parse
from raftviz.model.capabilities import BUILT_IN, OWN_MACHINE


@pytest.mark.parametrize(
    ("typed", "supports", "advice"),
    [
        ("write A7 Ann", OWN_MACHINE, "propose A7 Ann"),
        ("read A7", OWN_MACHINE, "query A7"),
        ("put", OWN_MACHINE, "propose A7 Ann"),
        ("stress", OWN_MACHINE, "help"),
        ("crash 2", OWN_MACHINE, "kill 2"),
        ("write x 1", BUILT_IN, "put x 1"),
        ("propose", BUILT_IN, "put x 1"),
        ("query", BUILT_IN, "help get"),
        ("qeury x", BUILT_IN, "get x"),
    ],
)
def test_advice_fits_the_state_machine(typed, supports, advice):
    assert fitted(try_parse(typed).nearest, supports) == advice


def test_a_proposal_keeps_its_server_as_a_put():
    assert fitted("propose x=1 @2", BUILT_IN) == "put x 1 @2"


def test_a_text_that_is_no_key_and_value_leads_to_the_help():
    assert fitted("propose sell it to Ann now", BUILT_IN) == "help put"
