"""Completion offers only what a lab's servers support."""

import pytest

from raftviz.commands.availability import is_useful
from raftviz.commands.language import complete
from raftviz.model.capabilities import BUILT_IN, MAELSTROM


def offered(text, supports):
    return {
        completion.split()[-1] for completion in complete(text) if is_useful(completion, supports)
    }


@pytest.mark.parametrize(
    ("text", "refused"),
    [
        ("disk ", {"slow", "full", "failsync", "tear", "ok", "flip", "log", "vote", "snapshot"}),
        ("disk 1 ", {"slow", "full", "failsync", "tear", "ok", "flip", "log", "vote", "snapshot"}),
        ("chaos on ", {"power", "disk"}),
        ("chaos on kinds ", {"power", "disk"}),
        ("load ", {"sessions", "delete"}),
        ("put x 1 ", {"once"}),
        ("get x ", {"lease", "stale"}),
    ],
)
def test_a_refused_word_is_not_offered_even_if_the_command_is_unfinished(text, refused):
    assert offered(text, BUILT_IN) - offered(text, MAELSTROM) == refused
