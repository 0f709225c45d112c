"""Every built-in lesson can be played to its end by keys."""

import pytest

from raftviz.lesson import names
from tests.gallery.lessons import arguments, play


@pytest.mark.slow
@pytest.mark.parametrize("size", ["80x24", "120x30"])
@pytest.mark.parametrize("name", names())
async def test_a_lesson_is_played_to_its_end(name, size, capfd):
    assert await play(arguments().parse_args([name, "--size", size])) == []
    end = capfd.readouterr().out.partition("--- end")[2]
    assert ("The cluster is yours" if name == "tour" else "The lesson is finished") in end
    assert "Not done yet" not in end
