"""The page's search dialog, which ``page/search.js`` shows. Without a query it has the glossary."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence

from raftviz.text_search import glossary
from raftviz.text_search.results import InGlossary, OnCommandLine, ResultPlace, SearchResult
from raftviz.tui.explorer import Explorer
from raftviz.web.menus import Control

NO_RESULTS = "Nothing matches."


class SearchDialog:
    """Lists what the explorer's finder finds. ``show`` sends the page a JSON object."""

    def __init__(self, explorer: Explorer, show: Callable[[str], object]) -> None:
        self._explorer = explorer
        self._finder = explorer.actions.lessons.finder
        self._show = show
        self._places: dict[str, ResultPlace] = {}
        """Every place that was offered, by its button's argument, since a tap can arrive late."""

    def open(self) -> None:
        """Open the dialog, and prepare the search while the user types."""
        self._send(self._glossary(), opens=True)
        self._explorer.run_worker(self._finder.load(), group="search")

    def search(self, query: str) -> None:
        """List the results for a query."""
        if not query.strip():
            self._send(self._glossary())
            return
        results = self._finder.find(query)
        notes = ("" if results else NO_RESULTS, self._finder.restriction)
        self._send({"": results}, note=" ".join(notes).strip())

    def choose(self, argument: str) -> None:
        """Open the place of a result's button."""
        self._finder.open(self._places[argument])

    def _glossary(self) -> dict[str, list[SearchResult]]:
        """Return all terms by heading, those of the lesson's step first."""
        lesson = self._explorer.panels.lesson
        current = [] if lesson is None else glossary.mentioned_in(lesson.sheet.text)
        others = [entry for entry in glossary.search("") if entry not in current]
        groups = {"In this step": current, "Glossary": others}
        return {
            heading: [
                SearchResult("", entry.term, entry.section, entry.text, place=None)
                for entry in entries
            ]
            for heading, entries in groups.items()
        }

    def _send(
        self, groups: Mapping[str, Sequence[SearchResult]], *, note: str = "", opens: bool = False
    ) -> None:
        listing = [
            {"heading": heading, "entries": [self._entry(result) for result in results]}
            for heading, results in groups.items()
            if results
        ]
        self._show(json.dumps({"search": {"groups": listing, "note": note, "opens": opens}}))

    def _entry(self, result: SearchResult) -> dict[str, object]:
        """Return a result with its button, and what the user must know before pressing that."""
        refusal = self._finder.refusal(result.place)
        return {
            "title": result.title,
            "source": " · ".join(filter(None, (result.kind, result.source))),
            "text": result.text,
            "warning": refusal or self._finder.warning(result.place),
            "control": None if refusal else self._offer(result.place),
        }

    def _offer(self, place: ResultPlace | None) -> Control | None:
        """Return the button that opens a place. A definition needs none, as it is shown in full."""
        if place is None or isinstance(place, InGlossary):
            return None
        if isinstance(place, OnCommandLine):
            return Control("Change …", "edit", place.text)
        self._places[repr(place)] = place
        return Control("Open", "result", repr(place))
