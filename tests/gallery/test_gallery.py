"""The gallery command works, and its scenes show what their names say."""

import pytest
from PIL import Image

from tests.gallery.__main__ import arguments, draw_scenes, main
from tests.gallery.scenes import SCENES
from tests.support.cases import only

EXPECTED = {
    "first-screen": "Write a value",
    "steady": "★ LEADER",
    "write": "y=2",
    "many-writes": "state x=south",
    "logs-offer": "╎t1 x=south╎",
    "logs-rejection": "× rejected",
    "logs-overwrite": "overwritten",
    "duplicate": "skip",
    "figure-7-repaired": "(f)",
    "election": "CANDIDATE",
    "election-start": "RequestVote",
    "split-vote": "CANDIDATE",
    "split-result": "no leader",
    "two-leaders": "minority 2 of 5",
    "rival-writes": "x=1 → S1 waiting",
    "lost-write": "x=1 was overwritten",
    "isolated": "majority 4 of 5",
    "faults": "PAUSED",
    "held": "held",
    "joint": "S1 appends C_old,new",
    "snapshot": "▼Snapshot 1–20",
    "seven": "7 of 7 up",
    "nine-in-three": "majority 5 of 9",
    "fifteen-loaded": "14 of 15 up",
    "five-loaded": "4 of 5 up",
    "twenty-five": "24 of 25 up",
    "hundred-and-one": "99 of 101 up",
    "why": "Why",
    "diagram": "Messages over time",
    "diagram-rivals": "✓ vote",
    "help": "Help",
    "own-guessed": "★ LEADER?",
    "own-violation": "× Leader Completeness",
    "figure-7": "Figure 7",
    "figure-8": "on 3 of 5, yet not committed",
    "lesson": " A  ",
    "lesson-logs": "Experiment (guess: A)",
    "class-logs": "3/8",
    "class": "n task",
}
"""A text that each scene shows at 80×24."""


def test_every_scene_has_an_expected_text():
    assert EXPECTED.keys() == SCENES.keys()


@pytest.mark.parametrize("scene", only(SCENES, "steady"))
async def test_a_scene_is_printed_as_text(scene, tmp_path, capfd):
    await draw_scenes(
        arguments().parse_args([f"{tmp_path}", "--text", "--size=80x24", "--scene", scene])
    )
    name, *lines = capfd.readouterr().out.splitlines()
    assert name == f"{scene}-80x24-dark"
    assert len(lines) == 24
    picture = "\n".join(lines)
    assert EXPECTED[scene] in picture, picture


@pytest.mark.slow
async def test_a_picture_is_written_for_each_frame_and_theme(tmp_path):
    await draw_scenes(
        arguments().parse_args([f"{tmp_path}", "--size=80x24", "--scene=write", "--frames=2"])
    )
    pictures = {path.name: path.read_bytes() for path in tmp_path.iterdir()}
    assert set(pictures) == {
        f"write-80x24-{theme}-{frame}.png" for theme in ("dark", "light") for frame in ("00", "01")
    }
    assert all(picture.startswith(b"\x89PNG") for picture in pictures.values())
    assert len(set(pictures.values())) == 4


@pytest.mark.thorough
def test_a_contact_sheet_has_two_pictures_of_each_step(tmp_path):
    main(arguments().parse_args([f"{tmp_path}", "--sheets=core-challenges", "--zoom=0.5"]))
    (path,) = tmp_path.iterdir()
    assert path.name == "sheet-core-challenges-120x30-1.png"
    with Image.open(path) as sheet:
        width = sheet.width // 2
        height = sheet.height // 2
        boxes = [(x, y, x + width, y + height) for x in (0, width) for y in (0, height)]
        assert len({sheet.crop(box).tobytes() for box in boxes}) == 4
