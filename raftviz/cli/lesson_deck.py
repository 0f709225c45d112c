"""The part of ``raftviz export`` that makes a deck of a lesson, or its figures."""

from __future__ import annotations

from raftviz.api.lab import LabError
from raftviz.cli.console import fail, failing_on, print_error, progress_bar
from raftviz.cli.scene_choice import chosen_steps
from raftviz.cli.slides import SlidesRequest, check_output, typeset, write_figures, write_files
from raftviz.environment.extras import has_typst, missing_extra
from raftviz.lesson.curriculum.core_path import load
from raftviz.lesson.lesson import LessonError
from raftviz.slides.clips import SlidesError
from raftviz.slides.lesson.edition import Edition


def export_lesson(name: str, request: SlidesRequest, edition: Edition) -> None:
    """Export a built-in lesson or a ``.md`` file, or print an error and exit."""
    check_output(request)
    if not (request.is_figure_only or has_typst()):
        fail(missing_extra("pdf", "exporting a lesson"))
    with failing_on(LessonError):
        lesson = load(name)
    if lesson.is_students_copy:
        fail(f"{name}: this is a students' copy, which lacks solutions; export the original")
    from raftviz.slides.lesson.pages import lesson_deck  # it is slow to import

    try:
        indexes = chosen_steps(request.scene, lesson)
        steps = lesson.steps if indexes is None else [lesson.steps[index] for index in indexes]
        if not any(map(edition.includes, steps)):
            raise SlidesError("--questions-only finds no question or challenge in these steps")
        with failing_on(LabError), progress_bar("running  ") as show:
            deck = lesson_deck(lesson, indexes, edition, request.theme, show)
        for warning in deck.warnings:
            print_error(f"warning: {warning}")
        if not deck.pages:
            raise SlidesError("these steps have no slide: their text is only for the explorer")
        if not request.is_figure_only:
            write_files(request, [typeset(deck, request.theme)])
        elif deck.pictures:
            write_figures(request, deck.pictures, deck.language)
        else:
            raise SlidesError("the slides of these steps have no figure")
    except SlidesError as error:
        fail(f"{name}: {error}")
