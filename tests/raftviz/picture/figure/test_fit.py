"""On every slide, a figure's texts are legible, within the figure, and clear of each other."""

import random
from dataclasses import replace
from functools import cache
from itertools import count

import pytest

from raftviz import scenarios
from raftviz.cli.scene_choice import MAX_SCENES
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.picture.figure.metrics import FONT_SIZE
from raftviz.slides.deck import Picture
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
SCENES = 12
PARTITIONS = "partition {a} | {b}", "partition {half}", "isolate {a}"
LOAD = "load 200/s", "load 4 clients", "load off"

DECKS = [*listed_names(), *(f"scenario {name}" for name in scenarios.names())]
USUAL_DECKS = ["scenario joint-consensus"]
THOROUGH_DECKS = ["tour", "log-repair", "scenario figure-7", "scenario log-compaction"]


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("decks")


def with_probe(page):
    if page.picture is None:
        return page
    figure = page.picture.drawing
    root, _, _ = figure.svg.partition(">")
    probe = f'<text y="{figure.height}" font-size="{PROBE_SCALE * FONT_SIZE}">{PROBE}</text>'
    svg = f"{root}><!-- {hash(figure.svg)} -->{probe}</svg>"  # different figures stay different
    return replace(page, picture=Picture(replace(figure, svg=svg), page.picture.description))


@cache
def exported(source, folder):
    """Return a deck's figures, and the size of the figure's text on each page of its PDF."""
    from raftviz.slides.pdf import typesetter

    pdf_of, figures = typesetter.pdf_of, set()

    def probed_pdf_of(deck, theme):
        figures.update(page.picture.drawing.svg for page in deck.pages if page.picture)
        return pdf_of(replace(deck, pages=tuple(map(with_probe, deck.pages))), theme)

    output = folder / "deck.pdf"
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(typesetter, "pdf_of", probed_pdf_of)
        result = raftviz("export", source, "--output", str(output), "--overwrite")
    assert result.exit_code == 0, (result.stderr, result.exception)
    pieces = (piece for page in page_pieces(output) for piece in page)
    sizes = [piece.size / PROBE_SCALE for piece in pieces if piece.text == PROBE]
    assert len(sizes) >= len(figures) > 0
    return figures, sizes


def built_in(deck, folder):
    _, is_scenario, name = deck.rpartition(" ")
    return exported(str(scenarios.path(name)) if is_scenario else name, folder)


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
def test_the_figures_of_a_built_in_deck_are_legible(deck, folder):
    check(*built_in(deck, folder))


@pytest.mark.slow
def test_nearly_all_built_in_figures_have_their_full_size(folder):
    sizes = [size for deck in DECKS for size in built_in(deck, folder)[1]]
    assert sum(size >= FULL_SIZE for size in sizes) / len(sizes) >= SHARE_AT_FULL_SIZE


def script_of(scenes, **settings):
    """Return a scenario with a scene for each line of commands, any of which may be refused."""
    options = " ".join(f"--{name} {value}" for name, value in settings.items())
    lines = [f"#!raftviz run {options}", "wait 500ms"]
    for number, scene in enumerate(scenes[:MAX_SCENES], 1):
        lines += [f"# @scene Scene {number}", "# What happened."]
        lines += [f"{command.removesuffix('?')}?" for command in scene.split("; ")]
    return "\n".join(lines) + "\n"


def faults_and_load(servers, seed):
    rng, values = random.Random(f"figures {servers} {seed}"), count(1)
    ids = range(1, servers + 1)
    scenes = []
    for _ in range(SCENES):
        fault = rng.choice((*FAULTS, *PARTITIONS * 2, *LOAD, *[REPAIR] * 3))
        template = f"{fault}; {rng.choice(REQUESTS)}; wait {rng.choice((5, 12, 45, 300))}ms"
        a, b = rng.sample(ids, 2) if servers > 1 else (1, 1)
        half = " ".join(map(str, rng.sample(ids, (servers + 1) // 2)))
        scenes.append(template.format(a=a, b=b, half=half, value=next(values)))
    return script_of(scenes, servers=servers, seed=seed)


def check_script(script, folder, least_size=LEAST_SIZE):
    file = folder / "story.txt"
    file.write_text(script, encoding="utf-8")
    check(*exported(str(file), folder), least_size)


@pytest.mark.parametrize(
    ("servers", "seed"),
    [
        (5, 0),
        *(thorough(servers, 0) for servers in (1, 9, 25)),
        *(slow(servers, seed) for servers in (*range(1, 11), 13, 25) for seed in (1, 2, 3)),
    ],
)
def test_the_figures_of_random_faults_and_load_are_legible(servers, seed, tmp_path):
    least_size = LEAST_SIZE if servers <= MAX_SERVERS_AT_LEAST_SIZE else 0
    check_script(faults_and_load(servers, seed), tmp_path, least_size)


@pytest.mark.parametrize("seed", [thorough(0), *map(slow, range(1, 10))])
def test_the_figures_of_random_membership_changes_are_legible(seed, tmp_path):
    story = Story(seed)
    scenes = "; ".join(story.commands[1:]).replace("ms?; ", "ms?\n").split("\n")
    check_script(script_of(scenes, servers=story.settings["servers"], seed=seed), tmp_path)
