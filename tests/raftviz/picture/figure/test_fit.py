"""On every slide, a figure's texts are legible, within the figure, and clear of each other."""

import asyncio
import random
from dataclasses import replace
from functools import cache
from itertools import count, pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import pytest

from raftviz import scenarios
from raftviz.cli.slides import typeset
from raftviz.lesson.curriculum.core_path import load
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.picture.figure.metrics import FONT_SIZE
from raftviz.slides.clips import Clip
from raftviz.slides.deck import Picture
from raftviz.slides.lesson.edition import Edition
from raftviz.slides.lesson.pages import lesson_deck
from raftviz.slides.pages import deck_of, page_shots
from tests.gallery.scenes import Run
from tests.gallery.stage import record
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.picture.figure.reading import flaws, font, parts
from tests.support.cases import slow, thorough
from tests.support.pdf import needs_poppler, needs_typst, page_pieces
from tests.truth.stories import FAULTS, REPAIR, REQUESTS, Story

pytestmark = [needs_typst, needs_poppler]

FULL_SIZE, LEAST_SIZE = 18, 14
"""In points."""
SHARE_AT_FULL_SIZE = 0.95
MAX_SERVERS_AT_LEAST_SIZE = 9
PROBE, PROBE_SCALE = "Ж", 10
"""A letter that measures a figure's scale. Poppler rounds sizes, so it is ten times too large."""
PAGES = 12
PARTITIONS = "partition {a} | {b}", "partition {half}", "isolate {a}"
LOAD = "load 200/s", "load 4 clients", "load off"

DECKS = [*listed_names(), *(f"scenario {name}" for name in scenarios.names())]
USUAL_DECKS = ["scenario joint-consensus"]
THOROUGH_DECKS = ["tour", "log-repair", "scenario figure-7", "scenario log-compaction"]


class Measured(NamedTuple):
    figures: set[str]
    sizes: list[float]
    """The size of the figure's text on each page of the PDF."""


def with_probe(page):
    if page.picture is None:
        return page
    figure = page.picture.drawing
    root, _, _ = figure.svg.partition(">")
    probe = f'<text y="{figure.height}" font-size="{PROBE_SCALE * FONT_SIZE}">{PROBE}</text>'
    svg = f"{root}><!-- {hash(figure.svg)} -->{probe}</svg>"  # different figures stay different
    return replace(page, picture=Picture(replace(figure, svg=svg), page.picture.description))


def measured(deck):
    probed = replace(deck, pages=tuple(map(with_probe, deck.pages)))
    with TemporaryDirectory() as folder:
        pdf = Path(folder, "deck.pdf")
        pdf.write_bytes(typeset(probed, "light"))
        pieces = [piece for page in page_pieces(pdf) for piece in page]
    figures = {page.picture.drawing.svg for page in deck.pages if page.picture}
    sizes = [piece.size / PROBE_SCALE for piece in pieces if piece.text == PROBE]
    assert len(sizes) >= len(figures) > 0
    return Measured(figures, sizes)


@cache
def built_in(name):
    if not name.startswith("scenario "):
        return measured(lesson_deck(load(name), None, Edition.CLASS, "light", lambda share: None))
    decks = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.cli.slides.typeset", lambda deck, theme: decks.append(deck) or b"")
        result = raftviz("export", str(scenarios.path(name.split()[-1])), "--to", "pdf")
    assert result.exit_code == 0, (result.stderr, result.exception)
    return measured(*decks)


def characters_without_glyph(figures):
    """One of these would change the font of its whole text."""
    used = {letter for svg in figures for part in parts(svg, "text") for letter in part.text}
    missing = bytes(font(is_bold=False).getmask("\U000dfffd"))
    beyond_ascii = (letter for letter in used if not letter.isascii())
    return {each for each in beyond_ascii if bytes(font(is_bold=False).getmask(each)) == missing}


def check(figures, sizes, least_size=LEAST_SIZE):
    assert [flaw for svg in figures for flaw in flaws(svg)] == []
    assert characters_without_glyph(figures) == set()
    assert min(sizes) >= least_size


@pytest.mark.parametrize(
    "deck",
    [
        *USUAL_DECKS,
        *map(thorough, THOROUGH_DECKS),
        *(slow(deck) for deck in DECKS if deck not in USUAL_DECKS + THOROUGH_DECKS),
    ],
)
def test_the_figures_of_a_built_in_deck_are_legible(deck):
    check(*built_in(deck))


@pytest.mark.slow
def test_nearly_all_built_in_figures_have_their_full_size():
    sizes = [size for deck in DECKS for size in built_in(deck).sizes]
    assert sum(size >= FULL_SIZE for size in sizes) / len(sizes) >= SHARE_AT_FULL_SIZE


def deck_of_run(commands, **settings):
    """Return a deck whose pages are spread evenly over the events of a run."""
    events, _ = asyncio.run(record(Run("; ".join(commands), settings, rate=1.0), frames=0))
    cuts = [len(events) * page // PAGES for page in range(PAGES + 1)]
    stretches = [events[start:end] for start, end in pairwise(cuts)]
    clips = [Clip((), each, each[0].virtual_time, each[-1].virtual_time) for each in stretches]
    return deck_of("A story", page_shots(clips, "light", parts=()))


def faults_and_load(servers, seed):
    """Yield commands, any of which may be refused."""
    rng, values = random.Random(f"figures {servers} {seed}"), count(1)
    ids = range(1, servers + 1)
    yield "wait 400ms"
    for _ in range(PAGES):
        fault = rng.choice((*FAULTS, *PARTITIONS * 2, *LOAD, *[REPAIR] * 3))
        template = f"{fault}; {rng.choice(REQUESTS)}; wait {rng.choice((5, 12, 45, 300))}ms"
        a, b = rng.sample(ids, 2) if servers > 1 else (1, 1)
        half = " ".join(map(str, rng.sample(ids, (servers + 1) // 2)))
        commands = template.format(a=a, b=b, half=half, value=next(values))
        yield from (f"{command}?" for command in commands.split("; "))


@pytest.mark.parametrize(
    ("servers", "seed"),
    [
        (5, 0),
        *(thorough(servers, 0) for servers in (1, 9, 25)),
        *(slow(servers, seed) for servers in (*range(1, 11), 13, 25) for seed in (1, 2, 3)),
    ],
)
def test_the_figures_of_random_faults_and_load_are_legible(servers, seed):
    least_size = LEAST_SIZE if servers <= MAX_SERVERS_AT_LEAST_SIZE else 0
    check(*measured(deck_of_run(faults_and_load(servers, seed), servers=servers)), least_size)


@pytest.mark.parametrize("seed", [thorough(0), *map(slow, range(1, 10))])
def test_the_figures_of_random_membership_changes_are_legible(seed):
    story = Story(seed)
    check(*measured(deck_of_run(story.commands, **story.settings)))
