"""A plan depends only on its seed, and covers the tables of keys and commands."""

import pytest

from raftviz.commands.language import TABLE, parse, verb
from tests.random_user import tables
from tests.random_user.drawing import User, draw
from tests.random_user.plan import from_text, to_text


def test_seed_determines_the_plan():
    assert draw(1, 100) == draw(1, 100)
    assert draw(1, 100).bursts != draw(5, 100).bursts


def test_printed_plan_reads_back():
    plan = draw(1, 300)
    assert from_text(to_text(plan)) == plan


@pytest.mark.thorough
def test_user_presses_every_bound_key():
    """These are the plans of the sweep in tests/README.md."""
    bursts = [burst for seed in range(1, 61) for burst in draw(seed, 500).bursts]
    actions = [action for burst in bursts for action in burst]
    sent = {text for action in actions for text in action.inputs}
    assert len(actions) == 30_000
    assert sent >= {key for group in tables.key_groups().values() for key in group}


def test_user_gives_every_command_except_share_and_quit():
    user = User(1)
    given = {verb(parse(user.valid_command())) for _ in range(1000)}
    assert {spec.name for spec in TABLE} - given == {"share", "quit"}
