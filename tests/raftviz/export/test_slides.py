"""``raftviz export`` makes pages and animations of scenarios, scripts, logs and recordings."""

import base64
import re
import sys
from functools import partial
from pathlib import Path

import pytest
import resvg_py
from PIL import Image, ImageSequence
from rich.segment import Segment

from raftviz.api.trust import Trusted
from raftviz.cli.scene_choice import LONG_DECK
from raftviz.exam.answers.problem import read_problem
from raftviz.slides.colours import figure_colours
from raftviz.slides.painter import SlidePainter
from raftviz.slides.shots import Shot
from tests.journeys.audience import audience_of
from tests.journeys.test_journeys import AT_ONCE, LECTURING, SMALL, TWO_LEADERS
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.export.test_export import STORY, record
from tests.raftviz.picture.figure.reading import words
from tests.raftviz.web.browser import CHROMIUM, browser
from tests.support.cases import slow

FAILOVER = """\
# @scene A leader
wait leader != 0
# @scene Failover
# The survivors have a new leader.
kill leader
wait leader != 0
"""
MANY_REPAIRS = "A (leader, term 1): 1 1 1\nB: 1\nC: 1"


@pytest.fixture(autouse=True)
def script(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    path = Path("a.txt")
    path.write_text(FAILOVER)
    return path


@pytest.fixture
def shots(monkeypatch):
    """Collects what a PDF or a GIF would show, in place of painting it."""
    collected = []

    def collect(shots, *settings):
        collected.extend(shots)
        return b""

    monkeypatch.setattr("raftviz.cli.slides._typeset_shots", collect)
    monkeypatch.setattr("raftviz.slides.formats.gif_file", collect)
    return collected


def export(arguments, status=0):
    result = raftviz("export", *arguments.split())
    assert result.exit_code == status, (result.stderr, result.exception)
    return result.stderr


def text_of(shot):
    """Return the words of a page's figure, or the cells of a frame."""
    if shot.figure is not None:
        return words(shot.figure.drawing.svg)
    return "\n".join("".join(segment.text for segment in row) for row in shot.picture)


def roles_of(shot):
    return re.findall(r"(?:stale )?(?:leader|candidate), term \d+", shot.figure.description)


@pytest.mark.thorough
def test_a_pdf_has_a_wide_page_for_each_scene():
    export("figure-8 --to pdf --output a.pdf")
    boxes = re.findall(rb"/MediaBox ?\[ ?0 0 (\d+)\S* (\d+)", Path("a.pdf").read_bytes())
    assert boxes == [(b"960", b"540")] * 10  # with the title page


@pytest.mark.thorough
@pytest.mark.parametrize(("option", "is_light"), [("", True), ("--theme dark", False)])
def test_numbered_pages_have_the_theme(option, is_light):
    export(f"a.txt --to png --output a.png {option}")
    assert sorted(map(str, Path().glob("*.png"))) == ["a-01.png", "a-02.png"]
    with Image.open("a-02.png") as page:
        assert page.size == (1920, 1080)
        light_share = sum(page.convert("L").histogram()[128:]) / (1920 * 1080)
    assert light_share == pytest.approx(float(is_light), abs=0.15)


@pytest.mark.thorough
@pytest.mark.parametrize(("show", "has_logs"), [("cluster", False), ("both", True)])
def test_a_page_shows_the_chosen_pictures_without_keys(shots, show, has_logs):
    export(f"a.txt --to pdf --scene failover --show {show}")
    (shot,) = shots
    assert (shot.title, shot.caption) == ("Failover", "The survivors have a new leader.")
    assert "crashed" in text_of(shot)
    assert ("index" in text_of(shot)) == has_logs
    assert not re.search("raftviz|quit|help", text_of(shot))


@pytest.mark.thorough
@pytest.mark.parametrize("command", ["", "logs\n"])
def test_typed_logs_open_with_their_labels_and_indexes(script, shots, command):
    script.write_text(f"{command}index 10 11 12\n(a) 3\n(b) 3 3 4\n(c) 3 3 5\n")
    export("a.txt --to pdf")
    assert text_of(shots[0]) == "log index 10 11 12 (a) 3 (b) 3 3 4 (c) 3 3 5"


@pytest.mark.thorough
@pytest.mark.parametrize("file", ["a.txt", "a.raftviz"])
def test_a_span_plays_at_the_automatic_rate(script, shots, file):
    script.write_text(STORY)
    record(Path("a.raftviz"), STORY)
    export(f"{file} --to gif --from 10ms --until 100ms")
    # Before the first election, a timeout of 150 ms takes 2.25 s.
    assert sum(shot.seconds for shot in shots[:-1]) == pytest.approx(1.35, abs=0.15)
    assert shots[0].picture != shots[-2].picture  # the timers run down


@pytest.mark.thorough
def test_messages_that_a_script_delivers_travel(shots):
    export("figure-8 --to gif --scene 1")
    assert len({text_of(shot) for shot in shots if "RequestVote" in text_of(shot)}) > 5


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("text", "options", "error"),
    [
        (FAILOVER, "--to pdf --scene 3", "2  Failover"),
        (FAILOVER, "--to pdf --scene 1,3", "'3' is not a number or an ascending range within 1-2"),
        (FAILOVER, "--to pdf --scene 2-1", "'2-1' is not a number or an ascending range"),
        (FAILOVER, "--to pdf --scene 1,,2", "--scene 1,,2: an item is empty"),
        (FAILOVER, "--to pdf --scene 1,all", "'all' cannot be part of a list"),
        (FAILOVER, "--to pdf --scene 1,reason", "no scene has the title 'reason'"),
        (FAILOVER * 2, "--to pdf --scene failover", "several scenes have the title"),
        ("1 | 1 | 1", "--to pdf --scene figure,repairs", "have no scene or part 'repairs'"),
        ("1 | 1 | 1", "--to pdf --scene rason", "parts: history, figure, matching, reason."),
        (FAILOVER, "--to pdf --from 1s", "--from applies to gif"),
        (FAILOVER, "--to gif --from 2s --until 1s", "later than --from"),
        (FAILOVER, "--to gif --scene 1 --until 1s", "cannot be combined"),
        ("wait 1ms", "--to gif --from 1s", "it ends at"),
        ("expect leader == 1", "--to pdf", "line 1: `expect leader == 1` failed"),
        ("kill 1\nkil 2", "--to pdf", "a.txt:2:1"),
        ("Dear class", "--to pdf", "neither a recording"),
        ("wait 301s", "--to gif", "at most 300 s"),
        pytest.param("# A scene\nheal all\n" * 51, "--to pdf", "at most 50 scenes", id="scenes"),
        pytest.param("put x 1\n" * 60, "--to gif", "at most 60 s", id="seconds"),
        ("#!raftviz run --record b\nkill 1", "--to pdf", "--record"),
        ("#!raftviz run --program ./b\nkill 1", "--to pdf", "--program"),
        ("save b.txt", "--to pdf", "not for scripts"),
    ],
)
def test_a_refused_export_says_why_and_changes_no_file(script, text, options, error):
    script.write_text(text)
    Path("old").write_text("kept")
    before = set(Path().iterdir())
    assert error in export(f"a.txt {options} --output old --overwrite", status=2)
    assert Path("old").read_text() == "kept"
    assert set(Path().iterdir()) == before


@pytest.mark.thorough
def test_waiting_for_a_condition_is_stopped_at_the_limit_on_time(script, monkeypatch):
    monkeypatch.setattr("raftviz.slides.scenes.MAX_WAITING", 1.0)
    script.write_text("wait false within 30s")
    assert "at most 1 s" in export("a.txt --to pdf", status=2)


def test_a_script_is_stopped_at_the_limit_on_events(monkeypatch):
    monkeypatch.setattr("raftviz.slides.clips.MAX_EVENTS", 50)
    assert "at most 50 events" in export("a.txt --to pdf", status=2)


@pytest.mark.thorough
def test_no_page_is_replaced_if_one_cannot_be():
    Path("a-01.png").write_text("kept")
    Path("a-02.png").mkdir()
    assert "a-02.png" in export("a.txt --to png --output a.png --overwrite", status=2)
    assert Path("a-01.png").read_text() == "kept"


@pytest.mark.thorough
@pytest.mark.parametrize(("pages", "left"), [(1, "a-01.png, a-03.png"), (2, "a-03.png"), (3, "")])
def test_pages_of_an_earlier_export_are_kept_with_a_warning(monkeypatch, pages, left):
    monkeypatch.setattr("raftviz.cli.slides._shots", lambda _: [None] * pages)
    monkeypatch.setattr("raftviz.cli.slides._contents", lambda *_: [b"new"] * pages)
    for name in ("a-01.png", "a-03.png", "ab-04.png"):
        Path(name).write_text("kept")
    _, _, warning = export("a.txt --to png --output a.png --overwrite").partition("warning:")
    assert warning.partition(":")[2].strip() == left
    assert Path("a-03.png").read_bytes().endswith(b"kept" if left else b"new")


@pytest.mark.thorough
def test_figure_7_marks_no_follower_of_the_paper_as_a_leader(shots):
    export("figure-7 --to pdf")
    roles = {shot.title: roles_of(shot) for shot in shots}
    assert roles["Terms 2, 3"] == ["leader, term 3"]
    assert roles["Figure 7"] == ["stale leader, term 3"]  # as its caption says


@pytest.mark.parametrize("module", ["PIL", "resvg_py"])
def test_a_missing_extra_is_named(monkeypatch, module):
    monkeypatch.setitem(sys.modules, module, None)
    assert "needs the extra `png`" in export("a.txt --to gif", status=2)


@pytest.mark.thorough
def test_a_missing_font_is_an_error(monkeypatch):
    without_fonts = partial(resvg_py.svg_to_bytes, skip_system_fonts=True)
    monkeypatch.setattr(resvg_py, "svg_to_bytes", without_fonts)
    assert "found no font" in export("a.txt --output a.png", status=2)


@pytest.mark.slow
@pytest.mark.skipif(CHROMIUM is None, reason="needs Chromium")
def test_a_gif_of_a_failover_is_small_and_plays_in_a_browser(tmp_path):
    export("a.txt --to gif --scene 2 --output a.gif")
    content = Path("a.gif").read_bytes()
    assert len(content) <= 2_000_000
    with Image.open("a.gif") as gif:
        assert 5000 < sum(frame.info["duration"] for frame in ImageSequence.Iterator(gif)) < 20_000
    with browser(tmp_path / "profile") as page:
        tag = f'<img src="data:image/gif;base64,{base64.b64encode(content).decode()}">'
        page.evaluate(f"void (document.body.innerHTML = {tag!r})")
        page.until("document.images[0].naturalWidth === 1280")
        pictures = set()
        for _ in range(200):
            pictures.add(page.ask("Page.captureScreenshot")["data"])
            if len(pictures) == 5:
                break
    assert len(pictures) == 5


@pytest.mark.parametrize(
    ("logs", "reason"),
    [("1 3 | 2 3 | 1", "Log Matching"), ("1 2 | 1 3 | 1 4", "with 3 servers: no majority")],
)
def test_impossible_logs_get_a_page_with_the_reason(script, shots, logs, reason):
    script.write_text(logs)
    export("a.txt --to pdf")
    (shot,) = shots
    assert re.findall(r"S\d", text_of(shot)) == ["S1", "S2", "S3"]
    assert reason in shot.caption


@pytest.mark.thorough
@pytest.mark.parametrize("logs", ["1 2 | 1 2 | 1", "1 2 | 1 | -"])
def test_each_election_is_for_the_term_after_the_given_logs(script, shots, logs):
    script.write_text(logs)
    export("a.txt --to pdf")
    remarks = [role for shot in shots for role in roles_of(shot)]
    assert remarks == ["candidate, term 3", "leader, term 3"]


@pytest.mark.thorough
def test_export_of_logs_says_how_to_include_their_history(script, shots):
    script.write_text("1 | 1 | 1")
    assert "--scene all" in export("a.txt --to pdf")
    usual = [shot.title for shot in shots]
    assert usual[0] == "The logs"
    shots.clear()
    export("a.txt --to pdf --scene all")
    assert [shot.title for shot in shots] == ["Start", "Term 1", *usual]


@pytest.mark.thorough
def test_the_only_comment_of_a_script_is_still_its_last_caption(script, shots):
    script.write_text("# Who leads next?\nwait settled\nkill leader")
    export("a.txt --to pdf")
    assert_pages(shots, "wins term 1", "crashed", "The end.*Who leads next")


@pytest.mark.thorough
def test_a_screenshot_with_rare_characters_still_names_a_missing_extra(monkeypatch):
    record(Path("a.raftviz"), 'put x "\N{CYRILLIC SMALL LETTER ZHE}"')
    for module in ("PIL", "resvg_py"):
        monkeypatch.setitem(sys.modules, module, None)
    assert "needs the extra `png`" in export("a.raftviz --output a.png", status=2)


def assert_pages(shots, *patterns):
    pages = [f"{shot.title} / {shot.caption}" for shot in shots]
    assert len(pages) == len(patterns), "\n".join(pages)
    assert all(map(re.search, patterns, pages)), "\n".join(pages)


@pytest.mark.thorough
@pytest.mark.parametrize("pause", [AT_ONCE, slow(2 * LECTURING)])
def test_the_partition_demo_tells_its_story_without_an_undone_crash(shots, pause):
    with audience_of(SMALL, seed=7, record=Trusted(Path("a.raftviz").resolve())) as audience:
        audience.wait_until(lambda: audience.state.view.commit_index)
        audience.press("%", "Enter")
        audience.wait_for(TWO_LEADERS)
        audience.press("w", "Enter", "w", "Enter")
        audience.wait_for(r"put x=2→S\d.*\n.*✓ OK")
        audience.pause(pause)
        audience.press("h")
        audience.wait_for("x=2 survives")
        audience.press("k")
        audience.wait_for("4 of 5 up")
        audience.press("Ctrl-U")
        audience.wait_for("5 of 5 up")
    export("a.raftviz --to scenario --output saved.txt")
    story = ["wins term 1", "partition.*cannot commit", "Split vote", "wins term 3"]
    story += ["x=1 waits.*no majority", "x=2 succeeds.*a majority stores it"]
    if pause:
        story.append("x=1 gets no answer")
    story += ["is healed", "steps down", "x=2 survives, x=1 was overwritten"]
    for file in ("a.raftviz", "saved.txt"):
        shots.clear()
        export(f"{file} --output a.pdf --overwrite")
        assert_pages(shots, *story)
        assert "x=1 overwritten" in text_of(shots[-1])


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("commands", "pages"),
    [
        ("put x 1\nget x\nkill leader", ["x=1 succeeds", "crashed: it was the leader"]),
        ("load 100/s\nwait 200ms\nload off\nwait 100ms", ["The end"]),
        ("loss all 10%\nheal all", ["Fault: .*10", "heals"]),
        ("freeze\ntimeout followers\ndrop all", ["Split vote", "messages dropped"]),
        ("remove 5", ["appends C_new: voters S1 S2 S3 S4", "S5 is removed"]),
        ("kill all", ["5 servers crashed: that leaves 0 of 5 voters"]),
        ("clock all x2", ["S1's clock.*S3's clock.*2 more events"]),
        ("begin\nwait leader != 0", ["wins term 1"]),
    ],
)
def test_a_script_without_scenes_has_a_page_for_each_milestone(script, shots, commands, pages):
    script.write_text(f"wait settled\n{commands}")
    export("a.txt --output a.PDF")
    assert_pages(shots, "wins term 1", *pages)


@pytest.mark.thorough
def test_endless_split_votes_get_one_page(script, shots):
    script.write_text("timeout 1\ntimeout 2\ntimeout 3\ntimeout 4\ntimeout 5\nwait 100ms\n" * 4)
    export("a.txt --to pdf")
    assert_pages(shots, "Split vote in term 1", "The end")


@pytest.mark.thorough
def test_a_long_recording_is_exported_in_parts(shots, monkeypatch):
    monkeypatch.setattr("raftviz.cli.scene_choice.MAX_SCENES", 2)
    monkeypatch.setattr("raftviz.slides.clips.MAX_EVENTS", 10)
    monkeypatch.setattr("raftviz.slides.milestones.LEAD_IN", 5)
    record(Path("a.raftviz"), STORY)
    assert "--scene 3-4" in export("a.raftviz --to pdf")
    export("a.raftviz --to pdf --scene 3-4")
    assert_pages(shots, "wins term 1", "x=1 succeeds", "crashed", "wins term")
    assert ["crashed" in text_of(shot) for shot in shots] == [False, False, True, True]
    shots.clear()
    export("a.raftviz --to pdf --scene 1,3")
    assert_pages(shots, "wins term 1", "crashed")


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        (MANY_REPAIRS, "only the 5 of the figure and its reason, add --scene figure,reason"),
        ("# A scene\nheal all\n" * LONG_DECK, "--scene 1,4-6"),
        (
            "wait settled\n" + "kill 1\nwait 10ms\nrestart 1\nwait 10ms\n" * LONG_DECK,
            "--scene 1,4-6",
        ),
    ],
    ids=["logs", "scenes", "milestones"],
)
@pytest.mark.thorough_variants
def test_export_of_a_long_deck_says_how_to_select_scenes(script, shots, text, advice):
    script.write_text(text)
    assert advice in export("a.txt --to pdf")
    assert "--scene" not in export("a.txt --to pdf --scene 1")


@pytest.mark.thorough
def test_export_of_a_short_deck_gives_no_advice(shots):
    assert "--scene" not in export("a.txt --to pdf")


@pytest.mark.thorough
@pytest.mark.parametrize("file", ["a.txt", "a.raftviz"])
def test_a_moment_or_a_plain_png_of_a_played_run_is_one_picture(script, shots, file):
    script.write_text(STORY)
    record(Path("a.raftviz"), STORY)
    export(f"{file} --to pdf --at 500ms")
    assert len(shots) == 1
    export(f"{file} --show logs --output a.png")
    export(f"{file} --show logs --output b.png --scene 1-2")
    assert sorted(map(str, Path().glob("*.png"))) == ["a.png", "b-01.png", "b-02.png"]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("command", "logs"), [("", "1 (1) | 1"), ("logs ", "1 (1) | 1"), ("", "1 (3) | 2 3")]
)
def test_notes_on_typed_logs_go_to_standard_error(script, shots, command, logs):
    script.write_text(command + logs)
    (note, *_) = read_problem(logs).table.notes
    assert note in export("a.txt --to pdf")
    assert not any(note in shot.caption for shot in shots)


@pytest.mark.parametrize("words", [50, 60, 100, 200])
def test_a_long_caption_keeps_clear_of_the_slides_edge(words):
    free_rows = 14
    shot = Shot("Title", [[Segment(" " * 80)]], "copy " * words)
    page = SlidePainter(figure_colours("light"), zoom=1).paint(shot)
    bottom = page.crop((0, page.height - free_rows, page.width, page.height))
    assert len(bottom.getcolors()) == 1
