"""A page's figure shows what its caption says, and keeps its position from page to page."""

import re
from itertools import pairwise
from typing import NamedTuple

import pytest

from raftviz.exam.answers.walkthrough import REWIND_NOTICE
from raftviz.picture.figure.diagram import Diagram, EntryLook, NoteTone, ServerLook
from raftviz.script.logs import as_excerpt, logs_walkthrough
from raftviz.slides import figures
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.picture.figure.reading import parts, words

FIGURE_7 = """\
Leader (term 8): 1 1 1 4 4 5 5 6 6 6
(a): 1 1 1 4 4 5 5 6 6
(b): 1 1 1 4
(c): 1 1 1 4 4 5 5 6 6 6 6
(d): 1 1 1 4 4 5 5 6 6 6 7 7
(e): 1 1 1 4 4 4 4
(f): 1 1 1 2 2 2 3 3 3 3 3
"""
FIGURE_8_C = """\
S1 (leader, term 4): 1 1 2 4
S2: 1 1 2
S3: 1 1 2
S4: 1 1
S5: 1 1 3 3 3
"""
ONE_BEHIND = "A (leader, term 3): 1 2\nB: 1 2\nC: 1"
PARTITIONS = """\
# @scene Whole
wait settled
# @scene Split
partition 1 3 | 2 4 5
# @scene Healed
heal
# @scene Isolated
isolate 5
"""
JOINT_CONSENSUS = """\
#!raftviz run --servers 3
# @layout logs
wait leader != 0
add 4 as learner
add 5 as learner
promote 4 5
"""


class Page(NamedTuple):
    title: str
    caption: str
    diagram: Diagram
    svg: str

    @property
    def servers(self):
        return list(self.diagram.servers.values())


@pytest.fixture
def deck(tmp_path, monkeypatch):
    """Returns the unpainted pages of a scenario's name, or of the text of a script or of logs."""
    shots, diagrams = [], []
    draw_pages = figures.draw_pages

    def draw(pages, *settings):
        diagrams[:] = pages
        return draw_pages(pages, *settings)

    def collect(pages, *settings):
        shots.extend(pages)
        return b""

    def export(source, *options):
        if "\n" in source:
            file = tmp_path / "logs.txt"
            file.write_text(source, encoding="utf-8")
            source = str(file)
        shots.clear()
        result = raftviz("export", source, "--to", "pdf", *options)
        assert result.exit_code == 0, (result.stderr, result.exception)
        return [
            Page(shot.title, shot.caption, diagram, shot.picture.drawing.svg)
            for shot, diagram in zip(shots, diagrams, strict=True)
        ]

    monkeypatch.setattr("raftviz.cli.slides._typeset_shots", collect)
    monkeypatch.setattr(figures, "draw_pages", draw)
    return export


def places_of_names(page):
    """Return where the name of each server's card stands."""
    names = [server.name for server in page.servers]
    places = {}
    for part in parts(page.svg, "text"):
        if part.text in names:
            places.setdefault(part.text, (round(part.left), round(part.top)))
    assert len(places) == len(names)
    return places


def svg_of(shot):
    return shot.svg


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "logs",
    [
        FIGURE_7,
        "A (leader, term 3): 1 2 2 2\nB: -\nC: 1 2",
        "index 10\nA (leader, term 5): 3 3 5\nB: 3 4\nC: 3 3",
    ],
    ids=["figure 7", "empty log", "later index"],
)
def test_each_page_of_a_repair_draws_its_caption(deck, logs):
    repairs = deck(logs, "--scene", "repairs")
    assert repairs
    assert all(before != after for before, after in pairwise(map(svg_of, repairs)))
    for shot in repairs:
        pattern = r"(accept|reject)s prevLogIndex (\d+).* is now (\d+)"
        verb, checked, next_index = re.search(pattern, shot.caption).groups()
        (log,) = (log for log in shot.diagram.logs if log.check)
        assert (log.check.index, log.next_index) == (int(checked), int(next_index))
        drawn = " ".join(part.text for part in parts(shot.svg, "text"))  # a note may take two lines
        assert re.search(rf"{verb}ed (prevLogIndex|at) {checked}\b.* nextIndex", drawn)


@pytest.mark.thorough
def test_figure_7_shows_who_voted_and_where_each_log_matched(deck):
    shots = deck("figure-7")
    assert all(before != after for before, after in pairwise(map(svg_of, shots)))
    rows = {shot.title: shot.servers for shot in shots}
    assert not any(row.notes for row in rows["Term 7"])  # the paper does not state these votes
    denials = [row.name for row in rows["Elected"] if row.notes[0].tone is NoteTone.NO]
    assert denials == ["(c)", "(d)"]
    assert [row.log.check.index for row in rows["Repaired"][1:]] == [9, 4, 10, 10, 5, 3]


@pytest.mark.thorough
def test_a_deck_has_one_scale_and_one_position(deck):
    pages = deck("figure-8")
    assert len({page.svg.partition(">")[0] for page in pages}) == 1
    assert all(places_of_names(page) == places_of_names(pages[0]) for page in pages)


@pytest.mark.thorough
def test_a_joint_and_a_final_configuration_read_differently(deck):
    *_, joint, final = deck(JOINT_CONSENSUS)[-1].diagram.logs[0].entries.values()
    assert (joint.command, final.command) == ("C_old,new", "C_new")


@pytest.mark.thorough_variants
@pytest.mark.parametrize("other", ["1:add", "2:sub 1:mov"], ids=["possible", "impossible"])
def test_typed_commands_are_drawn(deck, other):
    first, *_ = deck(f"A: 1:add 1:cmp\nB: {other}")
    assert "A 1 add 1 cmp B" in words(svg_of(first))


@pytest.mark.thorough
def test_a_next_index_that_lags_behind_a_lost_reply_is_not_drawn(deck):
    *_, overwrite = deck("A (leader, term 4): 1 2\nB: 1 2\nC: 1 2\nD: 1\nE: 1 3")
    assert overwrite.diagram.logs[0].entries[2].term == 3
    assert "nextIndex" not in words(svg_of(overwrite))


@pytest.mark.thorough
def test_a_scripts_writes_are_drawn(deck):
    *_, last = deck("# @layout logs\nwait settled\nput x 1\n")
    assert "x=1" in words(svg_of(last))


@pytest.mark.thorough
def test_a_second_election_in_one_term_is_marked_as_an_alternative(deck):
    captions = {shot.title: shot.caption for shot in deck("A: 1\nB: 1 2\nC: 1 3")}
    assert not captions["A cannot win"].startswith("Back to")
    assert captions["Term 4"].startswith("Back to the original logs and term. ")


REASON = ["What is committed", "What is safe", "Term 5: election", "Term 5: replication"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("source", "choice", "titles"),
    [
        (ONE_BEHIND, "figure,reason", ["The logs", "What is committed", "What is safe"]),
        (FIGURE_8_C, "1,11,14-16", ["The logs", *REASON]),
        (FIGURE_8_C, "what is safe, 1, Figure", ["The logs", "What is safe"]),
        (
            FIGURE_8_C,
            "elections,matching",
            ["Where the logs match", "Who can win", "S4 cannot win"],
        ),
        ("1 | 1 | 1\n", "history,1", ["Start", "Term 1", "The logs"]),
        ("1 2 | 1\n", "figure,reason", ["The logs", "More up-to-date"]),
        ("figure-7", "Terms 2, 3", ["Terms 2, 3"]),
    ],
    ids=["parts", "numbers", "any order", "other parts", "history", "no leader", "comma in title"],
)
def test_a_list_selects_scenes_in_the_order_of_the_deck(deck, source, choice, titles):
    assert [shot.title for shot in deck(source, "--scene", choice)] == titles


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("source", "numbers"), [(FIGURE_8_C, [1, 5, 9, 11, 16]), ("figure-8", [2, 5, 8])]
)
def test_a_selected_page_shows_what_it_shows_in_the_whole_deck(deck, source, numbers):
    whole = deck(source)
    selected = deck(source, "--scene", ",".join(map(str, numbers)))
    expected = [whole[number - 1].servers for number in numbers]
    assert [shot.servers for shot in selected] == expected


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("choice", "is_announced"), [("2,6", True), ("1,5", False)])
def test_a_return_to_the_given_logs_is_announced_only_if_a_page_left_them(
    deck, choice, is_announced
):
    _, second = deck(ONE_BEHIND, "--scene", choice)
    assert second.caption.startswith(REWIND_NOTICE) == is_announced


@pytest.mark.thorough_variants
@pytest.mark.parametrize("logs", [FIGURE_8_C, FIGURE_7, "1 | 1 2 | 1 3", "1 2 | 1 | 1 3; down S1"])
def test_an_excerpt_of_all_scenes_keeps_every_caption(logs):
    walkthrough = logs_walkthrough(logs)
    assert as_excerpt(walkthrough, walkthrough.scenes) == list(walkthrough.scenes)


def test_a_page_of_logs_draws_the_partition(deck):
    shots = deck(PARTITIONS, "--show", "logs")
    sides = [[side.servers for side in shot.diagram.sides] for shot in shots[:3]]
    assert sides == [[], [(1, 3), (2, 4, 5)], []]
    assert ["partition" in words(shot.svg) for shot in shots] == [False, True, False, True]


def test_a_page_of_logs_keeps_a_cut_link(deck):
    (page,) = deck("# @scene Cut\nfreeze\ncut 4 5", "--show", "logs")
    assert [arrow.label.text for arrow in page.diagram.arrows] == ["link S4–S5: cut"]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("show", ["cluster", "both"])
def test_cards_keep_their_places_from_page_to_page(deck, show):
    shots = deck(PARTITIONS, "--show", show)
    assert [places_of_names(shot) for shot in shots] == [places_of_names(shots[0])] * 4
    assert ["minority" in words(shot.svg) for shot in shots] == [False, True, False, True]


@pytest.mark.thorough
def test_a_crashed_servers_entries_are_filled_as_on_the_screen(deck):
    (last,) = deck("figure-8", "--scene", "9")
    crashed = last.servers[0]
    assert crashed.look is ServerLook.DOWN
    assert {entry.look for entry in crashed.log.entries.values()} == {EntryLook.COMMITTED}


@pytest.mark.parametrize(
    ("logs", "titles"),
    [
        ("leader: 1 1 1 2 3 | follower: 1 1 1 2", ["What is committed", "What is safe"]),
        ("1 2 | 1", ["The logs"]),
        ("1 2 | 1 | 1", ["What is safe"]),
        ("leader: 1 2 | follower: 1; servers 2", []),
        ("leader: 1 2 | follower: 1; servers 3", []),
    ],
)
def test_a_conclusion_states_the_cluster_size_that_it_assumes(logs, titles):
    scenes = logs_walkthrough(logs).scenes
    assert [scene.title for scene in scenes if "the whole cluster" in scene.caption] == titles
