"""A long GIF is sped up to fit, or refused with options that do fit."""

from itertools import islice
from pathlib import Path

import pytest
from PIL import Image

from raftviz import scenarios
from raftviz.slides.playback import FRAME
from raftviz.slides.speed import GLANCE_FRAMES, MAX_SECONDS, SpeedPlan
from tests.raftviz.export.test_export import record
from tests.raftviz.export.test_slides import export

WRITES = "wait leader != 0\n" + "put x 1\n" * 8
SCENES = "# @scene Write\nput x 1\n" * 12
CONDITIONS = "# @scene Write\nput x 1\nexpect leader != 0\n" * 12


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def plans(monkeypatch):
    """Collects the plan of each GIF, in place of recording and painting it."""
    collected = []

    def collect(clips, theme, pictures, show, plan):
        collected.append(plan)
        return []

    monkeypatch.setattr("raftviz.slides.animation.animation_shots", collect)
    monkeypatch.setattr("raftviz.slides.formats.gif_file", lambda *_: b"")
    return collected


def test_long_stretches_shrink_and_brief_ones_stay():
    plan = SpeedPlan([4, 12, 60], cap=8)
    choices = plan.choices()
    assert [sum(islice(choices, length)) for length in plan.stretches] == [4, 8, 20]
    assert plan.frames == 32


@pytest.mark.thorough
@pytest.mark.parametrize("scenario", scenarios.names())
def test_every_scenario_fits_and_says_if_it_is_sped_up(plans, scenario):
    messages = export(f"{scenario} --to gif")
    (plan,) = plans
    assert 0 < sum(plan.choices()) * FRAME <= MAX_SECONDS
    assert plan.cap >= GLANCE_FRAMES
    assert ("Sped up" in messages) == (sum(plan.stretches) * FRAME > MAX_SECONDS)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("file", "text", "options", "beginning"),
    [
        pytest.param("a.txt", SCENES, "", "--scene 1-", id="scenes"),
        pytest.param("a.txt", SCENES, "--scene 3-12", "--scene 3-", id="later scenes"),
        pytest.param("a.txt", SCENES, "--scene 1,3-12", "--scene 1,3", id="list"),
        pytest.param("a.txt", CONDITIONS, "", "--scene 1-", id="conditions"),
        pytest.param("a.txt", WRITES, "", "--from 0s", id="one scene"),
        pytest.param("a.txt", WRITES, "--from 100ms", "--from 100ms", id="span"),
        pytest.param("a.raftviz", WRITES, "", "--from 0s", id="recording"),
    ],
)
def test_the_options_in_a_refusal_work(plans, monkeypatch, file, text, options, beginning):
    limit = 10
    monkeypatch.setattr("raftviz.slides.speed.MAX_SECONDS", limit)
    Path("a.txt").write_text(text)
    if file == "a.raftviz":
        record(Path(file), text)
    _, _, advice = export(f"{file} --to gif {options}", status=2).partition("fits: ")
    assert advice.startswith(beginning)
    export(f"{file} --to gif {advice}")
    assert limit / 2 < plans[0].frames * FRAME <= limit


@pytest.mark.thorough
def test_no_span_is_named_if_all_happens_at_one_instant(monkeypatch):
    monkeypatch.setattr("raftviz.slides.speed.MAX_SECONDS", 1)
    Path("a.txt").write_text("kill 1\nkill 2\nkill 3\nkill 4\nkill 5\n")
    assert "too much happens at 0s" in export("a.txt --to gif", status=2)


@pytest.mark.thorough
def test_a_sped_up_gif_has_shorter_captions_and_the_same_end(monkeypatch):
    gifs = []

    def collect(shots, theme, show):
        gifs.append(shots)
        return b""

    monkeypatch.setattr("raftviz.slides.formats.gif_file", collect)
    Path("a.txt").write_text("wait leader != 0")
    export("a.txt --to gif")
    monkeypatch.setattr("raftviz.slides.speed.MAX_SECONDS", 3)
    export("a.txt --to gif")
    normal, fast = gifs
    assert 2.5 < sum(shot.seconds for shot in fast[:-1]) < 3 + FRAME / 2
    assert normal[0].caption.startswith(fast[0].caption)
    assert 0 < len(fast[0].caption) < len(normal[0].caption)
    assert fast[-1] == normal[-1]


@pytest.mark.slow
def test_figure_8_is_drawn_with_the_default_options():
    assert "Sped up" in export("figure-8 --to gif --output a.gif")
    with Image.open("a.gif") as gif:
        assert gif.n_frames > 100
