"""Renders the manual's still pictures and slides: ``python -m tests.docs.pictures``."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory

from PIL import Image

from raftviz.tui.output.screenshot import svg_of
from tests.gallery.scenes import SCENES
from tests.gallery.stage import prepare
from tests.raftviz.tui.harness import show

FOLDER = Path(__file__).parents[2] / "docs" / "images"
SIZE = (100, 28)
CLASSROOM = (120, 30)
PICTURES = {
    "votes.svg": ("election", SIZE),
    "partition.svg": ("two-leaders", SIZE),
    "logs.svg": ("figure-8", SIZE),
    "lesson.svg": ("class-logs", CLASSROOM),
}
"""The gallery's scene and the terminal's size for each file."""
SLIDES = {
    "lesson-slide.png": ("replication", 7, 2),
    "scene-slide.png": ("joint-consensus", 4, 1),
}
"""For each file: what is exported, its step or scene, and the page of that."""
SLIDE_WIDTH = 1200


def render_slide(source: str, scene: int, page: int) -> bytes:
    """Return a page of an exported PDF as PNG. It needs Poppler."""
    with TemporaryDirectory() as folder:
        pdf = Path(folder, "deck.pdf")
        export = "export", source, "--scene", str(scene), "--output", str(pdf)
        subprocess.run([sys.executable, "-m", "raftviz", *export], check=True)
        options = "-png", "-singlefile", "-f", str(page), "-scale-to", str(SLIDE_WIDTH)
        png = subprocess.check_output(["pdftoppm", *options, str(pdf)])
    small = BytesIO()
    Image.open(BytesIO(png)).quantize(dither=Image.Dither.NONE).save(small, "PNG", optimize=True)
    return small.getvalue()


async def render(scene: str, size: tuple[int, int]) -> str:
    """Return a scene of the gallery as SVG."""
    opened = await prepare(SCENES[scene], frames=1)
    async with opened(size) as (pilot, _):
        await show(pilot)
        return svg_of(pilot.app)


async def main() -> None:
    for name, (scene, size) in PICTURES.items():
        file = FOLDER / name
        file.write_text(await render(scene, size), encoding="utf-8")
        print(f"wrote {file}: {file.stat().st_size // 1000} kB")
    for name, slide in SLIDES.items():
        file = FOLDER / name
        file.write_bytes(render_slide(*slide))
        print(f"wrote {file}: {file.stat().st_size // 1000} kB")


if __name__ == "__main__":
    asyncio.run(main())
