"""Renders the gallery: ``python -m tests.gallery DIRECTORY``. See ``--help``."""

import argparse
import asyncio
from pathlib import Path

from raftviz.style.theme import THEMES
from raftviz.tui.output.screenshot import png_of, rows_of, svg_of
from tests.gallery.scenes import SCENES
from tests.gallery.sheets import COURSE, proofs_of, sheets_of
from tests.gallery.stage import prepare
from tests.journeys.proofs import CLASSROOM
from tests.raftviz.tui.harness import show

SIZES = ("80x24", "100x28", "120x30", "160x48")


def arguments():
    parser = argparse.ArgumentParser(prog="python -m tests.gallery")
    themes = [theme.name.removeprefix("raftviz-") for theme in THEMES]
    add = parser.add_argument
    add("directory", type=Path)
    add("--scene", action="append", choices=SCENES, help="only this scene")
    add("--sheets", action="append", choices=COURSE, help="only these contact sheets")
    add("--size", action="append", help=f"default: {' '.join(SIZES)}; for sheets, 120x30")
    add("--theme", action="append", choices=themes, help="default: dark and light")
    add("--layout", help="replaces the scene's layout")
    add("--frames", type=int, default=1, help="consecutive frames, at 30 a second")
    add("--zoom", type=float, default=1.25, help="0.5 is a third of a projected picture")
    add("--text", action="store_true", help="print plain text instead of writing PNG files")
    return parser


async def render(given):
    """Yield the name and the content of each picture."""
    for name in given.scene or SCENES:
        opened = await prepare(SCENES[name], given.frames)
        for size in given.size or SIZES:
            async with opened(_parse_size(size)) as (pilot, advance):
                app = pilot.app
                if given.layout:
                    app.state.display.layout = given.layout
                    app.panels.arrange(app.size)
                for frame in range(given.frames):
                    for theme in given.theme or ["dark", "light"][: 1 if given.text else 2]:
                        app.theme = f"raftviz-{theme}"
                        await show(pilot)
                        number = f"-{frame:02}" if given.frames > 1 else ""
                        content = _text(app) if given.text else png_of(svg_of(app), given.zoom)
                        yield f"{name}-{size}-{theme}{number}", content
                    advance()


def _parse_size(text):
    return tuple(map(int, text.split("x")))


def _text(app):
    return "\n".join("".join(segment.text for segment in row) for row in rows_of(app))


def _save(directory, name, png):
    directory.mkdir(parents=True, exist_ok=True)
    path = directory / f"{name}.png"
    path.write_bytes(png)
    print(path)


async def draw_scenes(given):
    async for name, content in render(given):
        if given.text:
            print(name, content, sep="\n")
        else:
            _save(given.directory, name, content)


def draw_sheets(given):
    sizes = [_parse_size(size) for size in given.size] if given.size else [CLASSROOM]
    for part in given.sheets or COURSE:
        for width, height in sizes:
            proofs = proofs_of(part, (width, height))
            if given.text:
                print(*(proof.text for proof in proofs), sep="", end="")
                continue
            for number, sheet in enumerate(sheets_of(proofs, given.zoom), start=1):
                _save(given.directory, f"sheet-{part}-{width}x{height}-{number}", sheet)


def main(given):
    wants_all = not (given.scene or given.sheets)
    if given.scene or wants_all:
        asyncio.run(draw_scenes(given))
    if given.sheets or wants_all:
        draw_sheets(given)


if __name__ == "__main__":
    main(arguments().parse_args())
