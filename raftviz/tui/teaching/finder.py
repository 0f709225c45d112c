"""Searches on behalf of one viewer, and opens the results. The palette and the page share it."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import ClassVar, assert_never

from rich.text import Text
from textual.app import App
from textual.binding import Binding, BindingType

from raftviz import lesson
from raftviz.commands.advice.machines import needs_other_machine
from raftviz.commands.availability import refusal
from raftviz.commands.viewer import Learn
from raftviz.script.shipped import scenario_walkthrough
from raftviz.script.walkthrough import Walkthrough
from raftviz.style.palette import Palette
from raftviz.text_search import catalogue
from raftviz.text_search.glossary import mentioned_in
from raftviz.text_search.results import (
    InGlossary,
    InLesson,
    InWalkthrough,
    OnCommandLine,
    ResultPlace,
    SearchResult,
)
from raftviz.tui.screens.glossary import GlossaryScreen
from raftviz.tui.screens.text import TextScreen
from raftviz.viewer.screen import ScreenState

REPLACES_CLUSTER = "Opening this replaces the current cluster."
SETTING_REPLACES_CLUSTER = "Changing this setting replaces the current cluster."
RESTRICTED = "Steps and scenes are left out while a question is open."


class ResultScreen(TextScreen):
    """Shows a result with a ``remark`` on opening it. Enter calls ``proceed``, if there is one."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("enter", "proceed", "open")]

    def __init__(
        self,
        result: SearchResult,
        palette: Palette,
        remark: str,
        proceed: Callable[[], None] | None = None,
    ) -> None:
        super().__init__(result.source or result.kind)
        self._found = result
        self._colours = palette
        self._remark = remark
        self._proceed = proceed
        if proceed is not None:
            self.SUBTITLE = "[@click=screen.proceed]Enter continues[/] · Esc keeps the cluster"

    def lines(self, width: int) -> Iterator[Text]:
        """Yield the remark first, because a long text scrolls."""
        if self._remark:
            yield Text(textwrap.fill(self._remark, width) + "\n", self._colours.key)
        yield Text(textwrap.fill(self._found.title, width), "bold")
        yield Text(textwrap.fill(self._found.text, width))

    def action_proceed(self) -> None:
        self.dismiss()
        if self._proceed is not None:
            self._proceed()


def _is_asked_for_by_name(place: ResultPlace | None, query: str) -> bool:
    """Return False for an entry of the glossary if the query does not name its term."""
    if not isinstance(place, InGlossary):
        return True
    is_part_of_term = query.strip().lower() in place.term.lower()
    return is_part_of_term or any(entry.term == place.term for entry in mentioned_in(query))


@dataclass(frozen=True, slots=True)
class Finder:
    """The search, as far as the viewer's role and the open lesson allow it."""

    app: App[None]
    state: ScreenState
    is_examining: Callable[[], bool]
    """Returns whether the user is to find an answer without help."""
    open_lesson: Callable[[lesson.Lesson | Walkthrough, int], None]
    open_line: Callable[[str], None]

    async def load(self) -> None:
        """Prepare the search without blocking the screen."""
        await catalogue.load()

    def find(self, query: str) -> list[SearchResult]:
        """Return the results for a query, the best first.

        During an examination the glossary still explains a term, but answers no question.
        """
        found = catalogue.find(query, with_excerpts=not self.is_examining())
        results = [result for result in found if not self._needs_other_machine(result.place)]
        if not self.is_examining():
            return results
        return [result for result in results if _is_asked_for_by_name(result.place, query)]

    def _needs_other_machine(self, place: ResultPlace | None) -> bool:
        """Return whether a place is of no use with this lab's kind of state machine."""
        supports = self.state.view.settings.supports
        match place:
            case InLesson() | InWalkthrough():
                return not supports.key_value
            case OnCommandLine(text):
                return needs_other_machine(text.partition(" ")[0], supports)
        return False

    @property
    def restriction(self) -> str:
        """A sentence on what ``find`` leaves out now; empty if it searches everything."""
        return RESTRICTED if self.is_examining() else ""

    def warning(self, place: ResultPlace | None) -> str:
        """Return what the user must be told before a place opens; empty if the cluster stays."""
        match place:
            case InLesson() | InWalkthrough():
                return REPLACES_CLUSTER
            case OnCommandLine(replaces_cluster=True):
                return SETTING_REPLACES_CLUSTER
        return ""

    def refusal(self, place: ResultPlace | None) -> str:
        """Return why this viewer cannot open a place; empty if it can."""
        match place:
            case InLesson(name) | InWalkthrough(name):
                supports = self.state.view.settings.supports
                return self.state.refusal or refusal(Learn(name), supports) or ""
            case OnCommandLine(replaces_cluster=True):
                return self.state.refusal
        return ""

    def choose(self, result: SearchResult) -> None:
        """Open a result, but ask first if that replaces the cluster."""
        place = result.place
        dialog = partial(ResultScreen, result, self.state.palette)
        if place is None:
            dialog("").open(self.app)
        elif reason := self.refusal(place):
            dialog(f"This cannot be opened, because {reason}").open(self.app)
        elif warning := self.warning(place):
            dialog(warning, partial(self.open, place)).open(self.app)
        else:
            self.open(place)

    def open(self, place: ResultPlace) -> None:
        """Open a place without asking, or say in the status line why it cannot be opened."""
        if reason := self.refusal(place):
            self.state.prompt.notice = reason
            return
        match place:
            case InGlossary(term):
                GlossaryScreen(self.state, term=term).open(self.app)
            case InLesson(name, step):
                self.open_lesson(lesson.load(name), step)
            case InWalkthrough(name, scene):
                self.open_lesson(scenario_walkthrough(name, scene or 1), 0)
            case OnCommandLine(text):
                self.open_line(text)
            case _:
                assert_never(place)

    def open_walkthrough(self, name: str) -> None:
        """Open a built-in scenario at its first scene."""
        self.open(InWalkthrough(name))
