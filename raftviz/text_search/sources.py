"""Turns the glossary, the settings, the lessons and the walkthroughs into passages."""

from __future__ import annotations

import re
from collections.abc import Iterator

from raft.printable import printable
from raftviz import scenarios
from raftviz.commands import screen
from raftviz.commands.settings import SETTINGS, Setting
from raftviz.lesson import Outline, Question, Step, library
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.parsing import parser
from raftviz.lesson.parsing.outline import outline as outline_of
from raftviz.script.shipped import scenario_walkthrough
from raftviz.text_search.glossary import Definition, definitions
from raftviz.text_search.ranking import SearchPassage
from raftviz.text_search.results import (
    InGlossary,
    InLesson,
    InWalkthrough,
    OnCommandLine,
    SearchResult,
)
from raftviz.text_search.words import token_of, tokens_of, words_of

DEFINITION_WEIGHT = 1.1
"""A definition answers at once, and leaves the cluster alone."""
SCENE_WEIGHT = 0.7
"""A scene relies on those before it."""
SETTING_WEIGHT = 0.8
"""A setting explains little."""
QUIZ = "quiz"
"""The built-in lesson that is a quiz. Only its title is searched."""
_MARKUP = re.compile(r"[*`]")


def passages() -> Iterator[SearchPassage]:
    """Yield all passages. Each is read only when it is due, so that none takes long."""
    yield from map(_of_definition, definitions())
    yield from map(_of_setting, SETTINGS)
    yield from _of_screen_settings()
    yield from map(_of_outline, core_path.COMPOSED)
    for name in library.names():
        yield from _of_lesson(name)
    for name in scenarios.names():
        yield from _of_walkthrough(name)


def _of_definition(definition: Definition) -> SearchPassage:
    term = definition.term
    result = SearchResult("glossary", term, definition.section, definition.text, InGlossary(term))
    body = f"{definition.text} {definition.section}"
    return SearchPassage(
        result, (term, *definition.also), body, DEFINITION_WEIGHT, definition.asked
    )


def _of_setting(setting: Setting) -> SearchPassage:
    """Return a setting of the cluster. It leads to ``begin``, if that command can change it."""
    text = _plain(setting.help)
    place = None
    if setting.keyword is None:
        text += f" Give --{setting.flag} when you start raftviz."
    else:
        command = f"begin {setting.keyword}"
        if setting.syntax is not None:
            command += " "  # the user adds the value
        place = OnCommandLine(command, replaces_cluster=True)
    result = SearchResult("setting", setting.flag, f"--{setting.flag}", text, place)
    return SearchPassage(result, (setting.flag,), f"{setting.help} cluster setting", SETTING_WEIGHT)


def _of_screen_settings() -> Iterator[SearchPassage]:
    for spec in screen.SETTING_SPECS:
        place = OnCommandLine(f"{spec.name} ")
        result = SearchResult("setting", spec.name, f":{spec.syntax}", spec.summary, place)
        yield SearchPassage(result, (spec.name,), f"{spec.summary} screen setting", SETTING_WEIGHT)


def _of_outline(outline: Outline) -> SearchPassage:
    title = _plain(outline.title)
    text = "The whole lesson."
    if outline.minutes:
        text = f"The whole lesson takes about {outline.minutes} minutes."
    result = SearchResult("lesson", title, "", text, InLesson(outline.name))
    return SearchPassage(result, (outline.name, _short_title(outline)), title)


def _of_lesson(name: str) -> Iterator[SearchPassage]:
    """Yield the lesson as a whole, and its steps except for challenges and those of a quiz."""
    file = library.folder() / (name + library.SUFFIX)
    text = file.read_text(encoding="utf-8")
    outline = outline_of(name, text, file.name)
    yield _of_outline(outline)
    if name == QUIZ:
        return
    for number, step in enumerate(parser.step_texts(text, file.name), 1):
        if not step.par:
            yield step_passage(outline, number, step)


def step_passage(lesson: Outline, number: int, step: Step) -> SearchPassage:
    """Return a step's passage. It shows only what the step shows before its question is answered.

    The title could answer the question, so the question replaces it.
    """
    topic = _short_title(lesson)
    question = step.question
    result = SearchResult(
        kind="lesson",
        title=_plain(step.title if question is None else question.text),
        source=f"{topic}, step {number}",
        text=_plain(step.narrative),
        place=InLesson(lesson.name, number),
    )
    shown = f"{topic}. {result.text} {result.title}"
    if step.conceal:  # any other word could name the fault that the reader has to find
        return SearchPassage(result, (), shown)
    if question is None:
        return SearchPassage(result, (step.title,), f"{shown} {step.explanation}")
    names = tuple(_impartial(name, question) for name in (step.title, step.id))
    explanation = _impartial(f"{question.why} {step.explanation}", question)
    return SearchPassage(result, names, " ".join([shown, *question.choices, explanation]))


def _impartial(text: str, question: Question) -> str:
    """Remove the words that tell the choices apart, so that no ranking favours the right one."""
    choices = [set(tokens_of(choice)) for choice in question.choices]
    telling = set.union(*choices) - set.intersection(*choices)
    return " ".join(word for word in words_of(text) if token_of(word) not in telling)


def _of_walkthrough(name: str) -> Iterator[SearchPassage]:
    """Yield the walkthrough as a whole, without its outcome, and then its scenes."""
    walkthrough = scenario_walkthrough(name)
    heading = scenarios.heading(name)
    text = f"The whole walkthrough has {len(walkthrough.scenes)} scenes."
    result = SearchResult("walkthrough", heading, "", text, InWalkthrough(name))
    yield SearchPassage(result, (name,), heading)
    for number, scene in enumerate(walkthrough.scenes, 1):
        source = f"{heading}, scene {number}"
        place = InWalkthrough(name, number)
        result = SearchResult("walkthrough", scene.title, source, scene.caption, place)
        yield SearchPassage(result, (), f"{heading}. {scene.title}. {scene.caption}", SCENE_WEIGHT)


def _short_title(lesson: Outline) -> str:
    """Return the part of a lesson's title before the colon."""
    return _plain(lesson.title.partition(":")[0])


def _plain(markdown: str) -> str:
    """Return a text on one line, without the marks of emphasis and code."""
    return printable(" ".join(_MARKUP.sub("", markdown).split()))
