"""The panels that explain the cluster are empty while a question is open."""

import pytest

from raftviz.tui.widgets.panel import WITHHELD
from tests.gallery.student import student_of
from tests.raftviz.presenter.test_guidance import LESSON
from tests.raftviz.tui.harness import WIDE


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("key", "name"), [("y", "why"), ("o", "diagram")])
async def test_decisions_and_messages_appear_only_with_the_answer(key, name):
    async with student_of(LESSON, WIDE) as student:
        panel = getattr(student.app.panels, name)

        def shown():
            return "".join(panel.render_line(y).text for y in range(panel.size.height)).strip()

        await student.press(key)
        assert shown() == WITHHELD
        await student.press("b")
        assert "S5" in shown()
