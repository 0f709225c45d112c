"""The drawer shows all that a diagram says, and keeps the servers' places from page to page."""

import re
from dataclasses import replace
from itertools import pairwise

import pytest

from raftviz.picture.figure.colours import BLACK_AND_WHITE, DiagramColours
from raftviz.picture.figure.diagram import (
    ArrowHeads,
    Diagram,
    DiagramArrow,
    DiagramCheck,
    DiagramEntry,
    DiagramLog,
    DiagramMajority,
    DiagramNote,
    DiagramRequest,
    DiagramServer,
    DiagramSide,
    DiagramSnapshot,
    DiagramTally,
    DiagramVoter,
    EntryLook,
    NoteTone,
    ServerLook,
)
from raftviz.picture.figure.drawer import draw_pages
from raftviz.picture.figure.metrics import FONT_SIZE, MAX_WIDTH, MIN_SCALE, text_width
from raftviz.picture.figure.pen import THICK, DrawnSign
from raftviz.style.palette import Palette
from raftviz.style.theme import LIGHT, THEMES
from tests.raftviz.picture.figure.reading import ems, flaws, parts, text, words

COLOURS = DiagramColours.of(Palette.of(LIGHT))
SLIDE_WIDTH = 936


def log_of(*terms, first=1, **marks):
    entries = {index: DiagramEntry(term, term) for index, term in enumerate(terms, first)}
    return DiagramLog(entries, **marks)


def diagram_of(*logs, **fields):
    """Return a diagram with a row for each log. None stands for a hidden one."""
    servers = {number: DiagramServer(f"S{number}", log=log) for number, log in enumerate(logs, 1)}
    last = max((index for log in logs if log for index in log.entries), default=0)
    return Diagram(servers, **{"indexes": range(1, last + 1)} | fields)


def changed(diagram, server, **fields):
    servers = {**diagram.servers, server: replace(diagram.servers[server], **fields)}
    return replace(diagram, servers=servers)


def sides_of(partition):
    return tuple(DiagramSide(tuple(map(int, side))) for side in partition.split())


def arrow(hub, peer, label):
    return DiagramArrow(hub, peer, ArrowHeads.TO_PEER, DiagramNote(label), colour=1)


def drawn(*diagrams, colours=COLOURS):
    """Return the SVG of each page, which must have no flaw."""
    pages = [figure.svg for figure in draw_pages(diagrams, colours)]
    assert [flaw for page in pages for flaw in flaws(page)] == []
    return pages


def boxes_around(svg, part):
    return [box for box in parts(svg, "rect") if box.contains(part)]


def with_everything(**fields):
    """Return a diagram with each kind of part."""
    entries = {
        3: DiagramEntry(1, 1, EntryLook.COMMITTED, "x=1", is_skipped=True),
        4: DiagramEntry(2, 2, EntryLook.STORED, "C_old,new", is_subject=True),
        5: DiagramEntry(2, 2, EntryLook.IN_FLIGHT),
    }
    log = DiagramLog(entries, DiagramSnapshot(2, "snapshot"), DiagramCheck(3, 1, True), 5)
    servers = {
        number: DiagramServer(f"S{number}", look, 2, term="term 2", timer=0.5, log=log)
        for number, look in enumerate(ServerLook, 1)
    }
    voters = DiagramVoter("S1", is_counted=True), None, DiagramVoter("S3", is_counted=False)
    return Diagram(
        servers,
        range(3, 6),
        sides=sides_of("123 456"),
        arrows=(arrow(1, 2, "heartbeat"),),
        requests=(DiagramRequest(1, "get x", DiagramNote("OK", NoteTone.YES), client="A"),),
        tally=DiagramTally("S1 counts", (DiagramMajority("C_new", voters, DiagramNote("1 of 2")),)),
        footnotes=tuple(DiagramNote(tone.name, tone) for tone in NoteTone),
        has_legend=True,
        **fields,
    )


@pytest.mark.parametrize("is_bold", [False, True])
def test_no_character_is_wider_than_it_is_measured(is_bold):
    codes = *range(0x20, 0x7F), *range(0xC0, 0x100), *range(0x391, 0x3A2), *range(0x410, 0x430)
    pangrams = "съешь же ещё этих мягких булок", "ξεσκεπάζω την ψυχοφθόρα βδελυγμία"
    for sample in (*map(chr, codes), *"–…→▲▼×", *pangrams):
        assert text_width(sample, is_bold=is_bold) > FONT_SIZE * ems(sample, is_bold) - 1, sample


@pytest.mark.parametrize("name", ["<b>&\"'", "]]><!--", "甲乙丙丁戊己", "Жора", "שלום", "a  b"])
@pytest.mark.parametrize("is_about_logs", [True, False], ids=["rows", "ring"])
def test_a_users_text_stays_text(name, is_about_logs):
    log = DiagramLog({1: DiagramEntry(1, command=name)})
    request = DiagramRequest(1, name, DiagramNote(name))
    diagram = diagram_of(log, log, requests=(request,), is_about_logs=is_about_logs)
    (svg,) = drawn(changed(diagram, 1, name=name, look=ServerLook.CANDIDATE))
    assert [part.text for part in parts(svg, "text")].count(name) == (5 if is_about_logs else 3)


def test_a_control_character_is_shown_as_its_escape():
    (svg,) = drawn(changed(diagram_of(log_of()), 1, name="a\x1b"))
    assert words(svg) == r"a\x1b empty"


def test_a_hidden_log_is_not_called_empty():
    (svg,) = drawn(diagram_of(None, None))
    assert words(svg) == "S1 S2"


def test_a_committed_entry_is_filled_and_any_other_is_outlined():
    entries = {
        number: DiagramEntry(number, number, look) for number, look in enumerate(EntryLook, 1)
    }
    (svg,) = drawn(diagram_of(DiagramLog(entries)))
    boxes = [box for term in entries for box in boxes_around(svg, text(svg, f"t{term}"))]
    assert [(box["fill"], box["stroke"], bool(box["stroke-dasharray"])) for box in boxes] == [
        (COLOURS.of_term(1).committed, None, False),
        (COLOURS.paper, COLOURS.of_term(2).full, False),
        (COLOURS.paper, COLOURS.of_term(3).full, True),
    ]


def test_the_subject_is_a_shaded_column_in_which_a_named_entry_is_framed():
    named = DiagramLog({1: DiagramEntry(1), 2: DiagramEntry(7, is_subject=True)})
    (svg,) = drawn(diagram_of(named, log_of(1, 8)))
    (column,) = (box for box in parts(svg, "rect") if box["fill"] == COLOURS.shade)
    (frame,) = (box for box in parts(svg, "rect") if box["stroke-width"] == str(THICK))
    assert [part.text for part in parts(svg, "text") if column.contains(part)] == ["2", "t7", "t8"]
    assert [part.text for part in parts(svg, "text") if frame.contains(part)] == ["t7"]
    assert [text(svg, index)["font-weight"] for index in "12"] == [None, "bold"]


def test_a_check_frames_its_entry_or_names_the_term_that_is_missing():
    matched = log_of(5, 6, check=DiagramCheck(2, 6, has_passed=True), next_index=3)
    too_short = log_of(5, check=DiagramCheck(2, 6, has_passed=False))
    (svg,) = drawn(diagram_of(matched, too_short, indexes=range(1, 4)))
    assert words(svg) == "log index 1 2 3 S1 t5 t6 S2 t5 t6? nextIndex"
    frames = [boxes_around(svg, text(svg, term))[-1] for term in ("t6", "t6?")]
    assert [frame["stroke"] for frame in frames] == [COLOURS.good, COLOURS.bad]
    assert [svg.count(sign.value) for sign in DrawnSign] == [1, 1, 2]  # the legend has a pointer


def test_a_snapshot_is_one_bar_across_the_entries_that_it_replaced():
    compacted = log_of(7, first=3, snapshot=DiagramSnapshot(2, "snapshot 1–2", ("x=1",)))
    (svg,) = drawn(diagram_of(compacted, log_of(5, 6, 7)))
    (bar,) = boxes_around(svg, text(svg, "snapshot 1–2: x=1"))
    below = [part.text for part in parts(svg, "text") if bar.left < part.left < bar.right]
    assert below == ["1", "2", "snapshot 1–2: x=1", "t5", "t6"]


def top_down(svg):
    """Return the texts of a figure, with a hyphen for each dashed line."""
    texts = [(part.middle[1], part.left, part.text) for part in parts(svg, "text")]
    dashes = [(line.middle[1] - 2, line.left, "-") for line in parts(svg, "polyline")]
    return " ".join(words for *_, words in sorted(texts + dashes))


@pytest.mark.parametrize(
    ("partitions", "has_fixed_order", "pages"),
    [
        (["", "12 34"], False, ["S1 S2 S3 S4", "S1 S2 - partition S3 S4"]),
        (["", "13 24"], False, ["S1 S3 S2 S4", "S1 S3 - partition S2 S4"]),
        (["134 2"], True, ["S1 - S2 - S3 S4 - partition side: S1, S3, S4 side: S2"]),
        (
            ["12 34", "14 23"],
            False,
            [
                "S1 S2 - partition S3 S4",
                "S1 - S2 S3 - S4 - partition side: S1, S4 side: S2, S3",
            ],
        ),
    ],
)
def test_a_partition_is_a_dashed_line_between_rows(partitions, has_fixed_order, pages):
    whole = diagram_of(*[None] * 4, has_fixed_order=has_fixed_order)
    diagrams = [replace(whole, sides=sides_of(partition)) for partition in partitions]
    assert list(map(top_down, drawn(*diagrams))) == pages


@pytest.mark.parametrize("is_about_logs", [True, False], ids=["rows", "ring"])
def test_servers_keep_their_places_from_page_to_page(is_about_logs):
    calm = diagram_of(*[log_of(1)] * 5, is_about_logs=is_about_logs)
    request = DiagramRequest(4, "put x=1", DiagramNote("waiting…"))
    busy = replace(calm, sides=sides_of("14 235"), arrows=(arrow(2, 3, "vote?"),))
    asked = replace(calm, requests=(request,), footnotes=(DiagramNote("all links: 40 ms"),))
    pages = drawn(calm, busy, asked)
    places = {tuple(text(page, f"S{server}").middle for server in calm.servers) for page in pages}
    (middles,) = places
    assert (len({x for x, _ in middles}) == 1) == is_about_logs


def test_a_long_note_on_one_page_moves_no_name_in_a_ring():
    calm = diagram_of(*[None] * 4, is_about_logs=False)
    noted = changed(calm, 2, notes=(DiagramNote("denied S4: voted for S1"),))
    assert len({text(page, "S4").middle for page in drawn(calm, noted)}) == 1


@pytest.mark.parametrize("rows", [3, 7])
def test_a_page_without_a_partition_has_even_gaps(rows):
    whole = diagram_of(*[log_of(1)] * rows)
    divided = replace(whole, sides=sides_of("12 " + "34567"[: rows - 2]))
    before, after = drawn(whole, divided)
    middles = [text(before, f"S{server}").top for server in whole.servers]
    gaps = [lower - upper for upper, lower in pairwise(middles)]
    assert max(gaps) - min(gaps) < 1
    assert "partition" in words(after)


@pytest.mark.parametrize("is_about_logs", [True, False], ids=["rows", "ring"])
def test_requests_that_cross_have_an_arrow_each(is_about_logs):
    arrows = arrow(1, 2, "there"), arrow(2, 1, "back")
    (svg,) = drawn(diagram_of(None, None, arrows=arrows, is_about_logs=is_about_logs))
    assert len({line.middle for line in parts(svg, "polyline")}) == 2
    assert {"there", "back"} <= set(words(svg).split())


def test_a_blocked_link_has_no_arrowhead():
    link = DiagramArrow(1, 2, ArrowHeads.NONE, DiagramNote("link S1–S2: cut"))
    (svg,) = drawn(diagram_of(None, None, arrows=(link,)))
    assert parts(svg, "polyline")
    assert "<path" not in svg


def test_a_clients_arrow_ends_on_the_log_and_not_on_a_note():
    request = DiagramRequest(1, "put x=1", DiagramNote("waiting…"))
    asked = diagram_of(log_of(1), log_of(1), requests=(request,))
    (svg,) = drawn(changed(asked, 1, notes=(DiagramNote("votes: 1 of 2"),)))
    (line,) = parts(svg, "polyline")
    assert line.bottom < text(svg, "S1: votes: 1 of 2").top


def test_a_side_lists_the_servers_of_merged_rows_in_order():
    logs = [log_of(2 if server == 8 else 1) for server in range(1, 11)]
    sides = DiagramSide((1, 2, 4, 6, 7, 8)), DiagramSide((3, 5, 9, 10))
    (svg,) = drawn(diagram_of(*logs, sides=sides, has_fixed_order=True))
    assert "side: S1–S2, S4, S6–S8" in words(svg)


def test_a_partition_divides_a_ring_into_left_and_right():
    (svg,) = drawn(diagram_of(*[None] * 5, sides=sides_of("14 235"), is_about_logs=False))
    (line,) = parts(svg, "polyline")
    on_the_left = [server for server in range(1, 6) if text(svg, f"S{server}").right < line.left]
    assert on_the_left == [1, 4]


def test_an_arrow_without_room_beside_the_rows_becomes_a_footnote():
    arrows = arrow(1, 4, "first"), arrow(2, 4, "second"), arrow(3, 4, "third")
    (svg,) = drawn(diagram_of(*[None] * 4, arrows=arrows))
    assert words(svg) == "S1 S2 S3 first S4 second third: S3 → S4"


def test_equal_rows_merge_only_above_nine_servers_and_only_if_they_stay_equal():
    (nine,) = drawn(diagram_of(*[log_of(1)] * 9))
    assert len(re.findall(r"S\d", words(nine))) == 9
    before = diagram_of(*[log_of(1)] * 25)
    pages = drawn(before, changed(before, 25, log=log_of(2)))
    assert list(map(words, pages)) == [f"log index 1 S1–S24 t1 S25 t{term}" for term in (1, 2)]


def test_pages_of_many_servers_merge_their_own_rows_if_shared_ones_would_be_illegible():
    alike = diagram_of(*[log_of(1)] * 25)
    pages = drawn(*(changed(alike, server, log=log_of(2)) for server in alike.servers))
    assert words(pages[4]) == "log index 1 S1–S4, S6–S25 t1 S5 t2"


def test_words_are_shortened_before_the_figure_outgrows_a_slide():
    note = DiagramNote("accepted prevLogIndex 10 from the leader", short="accepted")
    for entries, expected in ((3, note.text), (22, note.short)):
        diagram = changed(diagram_of(log_of(*[1] * entries)), 1, notes=(note,))
        (figure,) = draw_pages([diagram], COLOURS)
        assert figure.width <= SLIDE_WIDTH
        assert words(figure.svg).endswith(expected)


def test_a_page_that_is_too_wide_drops_the_older_commands_unless_they_matter():
    entries = {index: DiagramEntry(1, command=f"command {index}") for index in range(1, 10)}
    entries[1] = replace(entries[1], is_subject=True)
    differing = {**entries, 2: DiagramEntry(1, command="other")}
    (svg,) = drawn(diagram_of(DiagramLog(entries), DiagramLog(differing)))
    assert set(re.findall(r"command (\d)", words(svg))) == set("1256789")


def test_only_the_least_size_of_text_costs_indexes_and_never_the_subjects():
    entries = {index: DiagramEntry(1, command="x" * 14) for index in range(1, 51)}
    entries[5] = DiagramEntry(9, is_subject=True)
    diagram = diagram_of(DiagramLog(entries))
    (figure,) = draw_pages([diagram], COLOURS)
    assert figure.width * MIN_SCALE <= SLIDE_WIDTH
    assert (words(figure.svg).count("…"), "t9" in words(figure.svg)) == (2, True)
    (whole,) = drawn(replace(diagram, is_unabridged=True))
    assert words(whole).count("x" * 14) == 49


@pytest.mark.parametrize("word", ["word ", "x", "語"])
def test_a_long_footnote_takes_several_lines(word):
    (svg,) = drawn(diagram_of(None, footnotes=(DiagramNote(word * 200, NoteTone.NO),)))
    assert words(svg).count(word.strip()) == 200
    assert max(part.right for part in parts(svg, "text")) < MAX_WIDTH + FONT_SIZE


def colours_in(svg):
    return set(re.findall(r'(?:fill|stroke)="(?!none)([^"]+)"', svg))


def test_a_figure_in_black_and_white_has_only_greys():
    (svg,) = drawn(with_everything(), colours=BLACK_AND_WHITE)
    assert all(re.fullmatch(r"#(..)\1\1", colour) for colour in colours_in(svg))


def luminance(colour):
    channels = [int(colour[start : start + 2], 16) / 255 for start in (1, 3, 5)]
    red, green, blue = (
        c / 12.92 if c <= 0.04045 else ((c + 0.055) / 1.055) ** 2.4 for c in channels
    )
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


@pytest.mark.parametrize("theme", [*THEMES, None], ids=lambda theme: theme.name if theme else "b/w")
def test_every_text_stands_out_from_what_is_behind_it(theme):
    least_contrast = 3  # WCAG's, for text of 18 pt
    colours = DiagramColours.of(Palette.of(theme)) if theme else BLACK_AND_WHITE
    (svg,) = drawn(with_everything(), colours=colours)
    for part in parts(svg, "text"):
        fills = [box["fill"] for box in boxes_around(svg, part) if box["fill"] != "none"]
        dark, light = sorted(map(luminance, (part["fill"], [colours.paper, *fills][-1])))
        assert (light + 0.05) / (dark + 0.05) >= least_contrast, part.text


def test_the_headings_stand_above_the_first_row_that_a_page_has():
    whole = diagram_of(log_of(1), log_of(1), log_of(1))
    shrunk = replace(whole, servers={3: whole.servers[3]})
    before, after = (figure.svg for figure in draw_pages([whole, shrunk], COLOURS))
    rise = text(before, "S1").middle[1] - text(before, "log index").middle[1]
    assert text(after, "S3").middle[1] - text(after, "log index").middle[1] == pytest.approx(rise)


def test_a_page_that_cannot_begin_with_its_neighbour_leaves_no_empty_columns():
    whole = diagram_of(log_of(1, 1, 1, 1, 1, 1))
    end = diagram_of(log_of(1, 1, 1, first=4), indexes=range(5, 7))
    before, after = (figure.svg for figure in draw_pages([whole, end], COLOURS))
    assert text(after, "5").left < text(before, "3").left
