"""Figures of logs: `raftviz logs --figure`, and a cluster's logs for a slide."""

import errno
import json
import os
import stat
import struct
import sys
from dataclasses import replace
from xml.etree import ElementTree

import pytest

from raft.core.events import Role
from raft.core.messages import Entry, EntryKind
from raftviz import scenarios
from raftviz.export.figure.content import FigureRow, LogsFigure, figure_of_cluster
from raftviz.export.figure.drawing import BLACK_ON_WHITE, FigureColours, figure_svg
from raftviz.export.figure.fonts import undrawable_character
from raftviz.export.figure.layout import layout_of
from raftviz.model.server.log import LogView
from raftviz.model.server.process import ProcessView
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView
from raftviz.script.example import parse_example
from raftviz.script.parser import read_script
from raftviz.script.subject import parse_subject
from raftviz.script.walkthrough import parse_walkthrough
from tests.raftviz.cli.test_main import raftviz


def elements(svg, tag):
    return ElementTree.fromstring(svg).findall(f".//{{*}}{tag}")


def words(svg):
    return " ".join(text.text for text in elements(svg, "text"))


def covers(box, text):
    left, top, width, height = (float(box.get(name)) for name in ("x", "y", "width", "height"))
    return left < float(text.get("x")) < left + width and top < float(text.get("y")) < top + height


def top_down(svg):
    """Return the labels and the legend of empty logs, with a hyphen for each dashed line."""
    texts = [(float(text.get("y")), text.text) for text in elements(svg, "text")]
    dashes = [(float(line.get("y1")), "-") for line in elements(svg, "line")]
    return " ".join(text for _, text in sorted(texts + dashes) if text != "empty")


def entries(*terms):
    return [Entry(term, data=b"invented") for term in terms]


def cluster(*states):
    view = ClusterView()
    for number, state in enumerate(states, 1):
        view.servers[number] = ServerView(number, **{"process": ProcessView(alive=True)} | state)
    return view


@pytest.mark.parametrize(
    ("logs", "expected"),
    [
        ("index 10 | (a): 3 | (b): 3 4", "log index 10 11 (a) 3 (b) 3 4"),
        ("2 1 | -", "log index 1 2 S1 2 1 S2 empty"),  # impossible
        ("- | -", "S1 empty S2 empty"),
        ("甲: 1 | 乙: 1", "log index 1 甲 1 乙 1"),
        (
            "1 | 1 | -; leader S1; term 2; down S3",
            "log index 1 S1 leader, term 2 1 S2 1 S3 down empty",
        ),
        ("Leader: 1 | F: 1", "log index 1 Leader 1 F 1"),
    ],
)
def test_an_exam_figure_shows_only_what_was_stated_in_black_and_white(tmp_path, logs, expected):
    file = tmp_path / "logs.svg"
    result = raftviz("logs", logs, "--figure", str(file), "--json")
    assert "possible" in json.loads(result.stdout)
    svg = file.read_bytes()
    assert words(svg) == expected
    assert {box.get("fill") for box in elements(svg, "rect")} == {"#ffffff"}
    assert {text.get("fill") for text in elements(svg, "text")} == {"#000000"}


def test_a_png_has_three_pixels_for_each_unit_of_the_svg(tmp_path):
    for name in ("logs.svg", "logs.PNG"):
        assert raftviz("logs", "1 2 | 1", "--figure", str(tmp_path / name)).exit_code == 0
    svg = ElementTree.parse(tmp_path / "logs.svg").getroot()
    size = struct.unpack_from(">II", (tmp_path / "logs.PNG").read_bytes(), 16)
    assert size == (3 * int(svg.get("width")), 3 * int(svg.get("height")))


@pytest.mark.parametrize(
    ("name", "error"),
    [
        ("old.pdf", "expected a name that ends in .svg or .png"),
        ("old.png", "needs the extra `png`"),
        ("old.svg", "old.svg: No space left"),
    ],
)
def test_a_failure_is_explained_and_leaves_the_existing_file(tmp_path, monkeypatch, name, error):
    def full(descriptor):
        raise OSError(errno.ENOSPC, "No space left")

    monkeypatch.setattr("raft.system.files.sync_data", full)
    monkeypatch.setitem(sys.modules, "resvg_py", None)
    (tmp_path / name).write_text("old")
    result = raftviz("logs", "1 | 1", "--figure", str(tmp_path / name), "--overwrite")
    assert (result.exit_code, error in result.stderr) == (2, True)
    assert [file.read_text() for file in tmp_path.glob("old*")] == ["old"]


def test_markup_and_control_characters_in_a_label_stay_text():
    figure = LogsFigure(range(0), (FigureRow("<b>&\x1b", {}),))
    assert words(figure_svg(figure)) == r"<b>&\x1b empty"


@pytest.mark.parametrize(("font", "missing"), [("1é甲", None), ("1é", "甲"), ("", "1")])
def test_a_script_without_a_font_is_found(font, missing):
    def render(svg):
        return words(svg).encode() if words(svg) in font else b"blank"

    figure = LogsFigure(range(0), (FigureRow("é 甲", {}),))
    assert undrawable_character(figure, render) == missing


def test_a_slide_has_the_labels_and_indexes_of_its_example_and_no_commands():
    view = cluster(
        {"log": LogView(entries(1, 2, 3)), "role": Role.LEADER, "term": 3, "commit_index": 2},
        {"log": LogView(entries(3), first_index=3), "process": ProcessView(alive=False)},
    )
    example = parse_example("S2 as (a), from index 2")
    figure = figure_of_cluster(view, parse_subject("S2 index 3"), example)
    svg = figure_svg(figure, FigureColours(term_fill=lambda term: f"#00000{term}"))
    logs = "log index 2 3 S1 leader, term 3 2 3 (a) down snapshot 1–2 3"
    assert words(svg) == f"{logs} known to be committed not known to be committed"
    assert [entry.is_committed for entry in figure.rows[0].entries.values()] == [True, False]
    assert [row.entries[3].is_highlighted for row in figure.rows] == [False, True]


def test_a_committed_entry_is_filled_and_any_other_is_outlined():
    figure = figure_of_cluster(cluster({"log": LogView(entries(2, 3)), "commit_index": 1}))
    colours = FigureColours(
        term_fill=lambda term: f"#00000{term}", term_outline=lambda term: f"#f0000{term}"
    )
    (row,) = elements(figure_svg(figure, colours), "g")[1:]
    boxes = [(box.get("fill"), box.get("stroke")) for box in row.findall("{*}rect")]
    assert boxes == [("#000002", "#000002"), (colours.background, "#f00003")]


def test_the_subject_is_a_shaded_column_with_a_highlighted_index():
    view = cluster({"log": LogView(entries(1, 7))}, {"log": LogView(entries(1, 7))})
    svg = figure_svg(figure_of_cluster(view, parse_subject("S1 index 2")))
    rectangles = elements(svg, "rect")
    (column,) = (box for box in rectangles if box.get("fill") == BLACK_ON_WHITE.shade)
    (named,) = (box for box in rectangles if box.get("fill") == BLACK_ON_WHITE.deep_shade)
    upper, lower = (text for text in elements(svg, "text") if text.text == "7")
    assert [covers(column, text) for text in (upper, lower)] == [True, True]
    assert [covers(named, text) for text in (upper, lower)] == [True, False]
    inverted = [text for text in elements(svg, "text") if text.get("fill") == "#ffffff"]
    assert [text.text for text in inverted] == ["2"]


@pytest.mark.parametrize(
    ("partitions", "has_fixed_order", "pages"),
    [
        (["", "12 34"], False, ["S1 S2 S3 S4", "S1 S2 - S3 S4 - partition"]),
        (["", "13 24"], False, ["S1 S3 S2 S4", "S1 S3 - S2 S4 - partition"]),
        (["134 2"], True, ["S1 - S2 - S3 S4 - partition: S1, S3, S4 | S2"]),
        (
            ["12 34", "14 23"],
            False,
            ["S1 S2 - S3 S4 - partition", "S1 - S2 S3 - S4 - partition: S1, S4 | S2, S3"],
        ),
    ],
)
def test_a_partition_is_a_dashed_line_between_rows_that_never_move(
    partitions, has_fixed_order, pages
):
    rows = tuple(FigureRow(f"S{server}", {}, server=server) for server in range(1, 5))
    figures = []
    for partition in partitions:
        sides = tuple(tuple(map(int, side)) for side in partition.split())
        figures.append(LogsFigure(range(0), rows, sides=sides, has_fixed_order=has_fixed_order))
    layout = layout_of(figures)
    assert [top_down(figure_svg(replace(figure, layout=layout))) for figure in figures] == pages


@pytest.mark.parametrize(
    ("role", "term", "is_marked"),
    [
        (Role.LEADER, 6, False),
        (Role.FOLLOWER, 7, False),
        (Role.LEADER, 7, True),
        (Role.FOLLOWER, 8, True),
    ],
)
def test_the_commits_of_an_examples_set_up_are_not_marked(role, term, is_marked):
    view = cluster({"log": LogView(entries(1)), "commit_index": 1, "role": role, "term": term})
    (row,) = figure_of_cluster(view, example=parse_example("after term 7")).rows
    assert row.entries[1].is_committed == is_marked


def test_commands_appear_where_equal_terms_would_hide_a_difference():
    no_op = Entry(1, EntryKind.NOOP)
    view = cluster({"log": LogView([no_op, no_op])}, {"log": LogView([no_op, *entries(1)])})
    for commands, expected in ((False, ["", "no-op"]), (True, ["no-op", "no-op"])):
        row, _ = figure_of_cluster(view, commands=commands).rows
        assert [entry.command for entry in row.entries.values()] == expected


@pytest.mark.parametrize(
    ("subject", "first", "ellipses"), [("S1", 81, 1), ("index 1", 1, 1), ("index 50", 49, 2)]
)
def test_a_long_log_is_cut_to_its_highlighted_or_latest_entries(subject, first, ellipses):
    figure = figure_of_cluster(cluster({"log": LogView(entries(1) * 100)}), parse_subject(subject))
    assert figure.indexes == range(first, first + 20)
    assert words(figure_svg(figure)).count("…") == ellipses


@pytest.mark.parametrize(
    ("name", "labels"),
    [("figure-7", "Leader (a) (b) (c) (d) (e) (f)"), ("figure-8", "S1 S2 S3 S4 S5")],
)
def test_a_scenario_of_the_paper_is_an_example_with_its_labels(name, labels):
    script = scenarios.path(name).read_bytes()
    servers = len(labels.split())
    walkthrough = parse_walkthrough(script.decode(), read_script(script, servers))
    assert walkthrough.problems == ()
    assert all(scene.example for scene in walkthrough.scenes)
    assert " ".join(map(walkthrough.scenes[-1].example.name, range(1, servers + 1))) == labels


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no umask")
def test_a_new_figure_follows_the_umask_and_a_replaced_one_keeps_its_mode(tmp_path):
    file = tmp_path / "a.svg"
    for umask in (0o027, 0o002):
        previous = os.umask(umask)
        try:
            raftviz("logs", "1 | 1", "--figure", str(file))
        finally:
            os.umask(previous)
        assert stat.S_IMODE(file.stat().st_mode) == 0o640
