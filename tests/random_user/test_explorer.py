"""The explorer survives a random user."""

import pytest

from tests.random_user.drawing import OPENINGS, draw
from tests.random_user.plan import to_text
from tests.random_user.session import play
from tests.support import sample
from tests.support.systems import linux_only

pytestmark = linux_only("elsewhere, a pseudo-terminal is revoked when its program exits")
REPLAY = "To replay, save these lines and run `python -m tests.random_user --replay FILE`:"


def assert_survives(seed, actions, processes):
    outcome = play(draw(seed, actions, processes=processes))
    if outcome.failure:
        pytest.fail(f"seed {seed}: {outcome.failure}\n{REPLAY}\n{to_text(outcome.played)}", False)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("seed", "processes"), [(1, False), (2, True), (3, False), (4, True)])
def test_explorer_survives_fixed_seeds(seed, processes):
    assert_survives(seed, actions=150, processes=processes)


@pytest.mark.slow
def test_explorer_survives_new_seeds():
    first = sample.seed(100)
    sessions = len(OPENINGS) * sample.size(15)
    for seed in range(first, first + sessions):
        assert_survives(seed, actions=500, processes=seed % 3 == 0)
