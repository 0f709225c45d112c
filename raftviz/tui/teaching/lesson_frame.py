"""The lesson panel's header (step and goal) and footer (navigation buttons)."""

from __future__ import annotations

from string import ascii_uppercase

from rich.style import Style
from textual.geometry import Offset

from raftviz.lesson import LessonRun
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.widgets.panel import Panel

Span = tuple[str, Style]
AGAIN = " ✗ failed: s restarts the step "


class LessonHead(Panel):
    """Shows the step's title, the progress through the lesson, and the state of the goal."""

    run: LessonRun | None = None
    quiet = False
    """Whether to hide the status of the step's goal, because the class has not seen the task."""
    failed = False
    """Whether setting up the cluster for the current lesson step failed."""

    def clicked(self, at: Offset) -> None:
        """Restart a failed step."""
        if self.failed and at.y == 1:
            self.post_message(self.Pressed("again"))

    def draw(self, canvas: Canvas) -> None:
        """Draw the title above a row of steps."""
        palette = self.state.palette
        if self.run is None:
            canvas.text(0, 0, "starting the servers …", palette.faint)
            return
        canvas.text(0, 0, self.run.step.title, palette.strong, width=canvas.width)
        text, style = self._goal()
        goal = canvas.width - width_of(text)
        canvas.text(goal, 1, text, style)
        x = canvas.text(0, 1, f"{self.run.progress}  ", palette.dim)
        if x + len(self.run.lesson.steps) >= goal:
            return
        for index in range(len(self.run.lesson.steps)):
            here, done = index == self.run.index, index in self.run.done
            sign = "◉" if here else "✓" if done else "·"
            style = palette.key if here else palette.good if done else palette.dim
            x = canvas.text(x, 1, sign, style)

    def _goal(self) -> Span:
        palette, run = self.state.palette, self.run
        assert run is not None
        if self.failed:
            return AGAIN, palette.fill_bad
        if self.quiet:
            return "", palette.dim
        if run.asks and run.step.question is not None:
            keys = " ".join(ascii_uppercase[: len(run.step.question.choices)])
            return f"your answer: {keys}", palette.key
        if not run.ready:
            return "setting the scene …", palette.dim
        if run.step.goal is None:
            return "", palette.dim
        if run.goal_met:
            return " ✓ goal reached ", palette.fill_good
        return ("✗ out of reach", palette.bad_bold) if run.lost else ("goal: not yet", palette.dim)


class LessonFoot(Panel):
    """The buttons for back, hint, jump and next, at fixed positions."""

    ALLOW_SELECT = False
    has_more_text = False
    """Whether more text follows, so that the next button scrolls instead."""

    def draw(self, canvas: Canvas) -> None:
        palette = self.state.palette
        for x, name, text in self._buttons(canvas.width):
            style = palette.fill_key if name in ("back", "next") else palette.fill_panel
            canvas.text(x, 0, text, style)

    def _buttons(self, width: int) -> list[tuple[int, str, str]]:
        onward = " more n› " if self.has_more_text else " next n› "
        texts = {"back": " ‹N back ", "hint": " m hint ", "steps": " j jump ", "next": onward}
        spare = max(width - sum(map(len, texts.values())), 0)
        places = {
            "back": 0,
            "hint": len(texts["back"]) + spare // 2,
            "steps": width - spare // 2 - len(texts["next"]) - len(texts["steps"]),
            "next": width - len(texts["next"]),
        }
        return [(places[name], name, text) for name, text in texts.items()]

    def clicked(self, at: Offset) -> None:
        """Press the button that was clicked."""
        for x, name, text in self._buttons(self.content_size.width):
            if x <= at.x < x + len(text):
                self.post_message(self.Pressed(name))
