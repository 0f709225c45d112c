"""What a search finds, and the places that a result can open."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class InGlossary:
    """An entry of the glossary."""

    term: str


@dataclass(frozen=True, slots=True)
class InLesson:
    """A step of a built-in lesson, counted from 1. With 0, the saved progress decides."""

    name: str
    step: int = 0


@dataclass(frozen=True, slots=True)
class InWalkthrough:
    """A scene of a built-in scenario, counted from 1. With 0, it opens at its beginning."""

    name: str
    scene: int = 0


@dataclass(frozen=True, slots=True)
class OnCommandLine:
    """The beginning of the command that changes a setting. The user completes and runs it."""

    text: str
    replaces_cluster: bool = False


ResultPlace = InGlossary | InLesson | InWalkthrough | OnCommandLine


@dataclass(frozen=True, slots=True)
class SearchResult:
    """One result. All texts are plain, and none has the answer to a step's question."""

    kind: str
    """The label of its kind: glossary, lesson, walkthrough or setting."""
    title: str
    source: str
    """Where it is from, such as ``§5.2`` or ``Elections, step 3``."""
    text: str
    place: ResultPlace | None
    """What it opens; None if ``text`` is all there is."""

    def defines(self, query: str) -> bool:
        """Return whether it is the glossary's entry for a term that begins with the query."""
        return isinstance(self.place, InGlossary) and self.title.lower().startswith(query.lower())

    @property
    def is_excerpt(self) -> bool:
        """Whether it quotes a step or a scene, which could answer a question that is open."""
        match self.place:
            case InLesson(step=number) | InWalkthrough(scene=number):
                return number > 0
        return False
