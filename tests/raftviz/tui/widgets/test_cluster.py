"""The cluster panel: its glide, its marks, and what must be readable in any state."""

import random
import re

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from textual.geometry import Region

from raft.core.events import Role
from raftviz.model import events as ev
from raftviz.model.faults import DiskChanged
from raftviz.model.groups import in_seating_order
from raftviz.picture.cells.cards.full import block_digits
from raftviz.picture.cells.cards.glide import GLIDE_SECONDS
from raftviz.picture.cells.grids import grid_height
from raftviz.picture.cells.legend import symbols
from raftviz.picture.cells.seats import seating
from raftviz.picture.cells.sizes import TINY_CARD
from raftviz.script.subject import Subject
from raftviz.style.palette import Palette
from raftviz.style.theme import DARK, THEMES
from raftviz.style.widths import width_of
from raftviz.viewer.animation import AnimationState
from raftviz.viewer.user import ServerSelection
from tests.raftviz.nested import set_nested
from tests.raftviz.picture.clusters import (
    CUT,
    campaign,
    cluster,
    drawn,
    emit,
    kill,
    members,
    panel_of,
    picture,
    split,
    text_in,
)
from tests.raftviz.tui.colour import contrast
from tests.raftviz.viewer.presenting import present
from tests.support import sample

PALETTES = [Palette.of(theme) for theme in THEMES] + [Palette.of(DARK, ascii=True)]
GRAPHICS = re.compile("[ \u2500-\u259f▲▼◄►]*")
"""Blanks, box drawing, block elements and arrowheads: everything that is not text."""


@pytest.mark.thorough
def test_cards_glide_to_their_side_in_real_time():
    view = cluster()
    panel = panel_of(view, real_now=10.0)
    drawn(panel)
    split(view, (1, 2), (3, 4, 5))
    pictures, moving = [], []
    for share in (0, 0.5, 1.01):
        panel.state.real_now = 10 + share * GLIDE_SECONDS
        pictures.append(text_in(drawn(panel)))
        moving.append(panel.state.animation.gliding)
    assert moving == [True, True, False]
    assert len(set(pictures)) == 3
    assert pictures[-1] == picture(view)


@pytest.mark.parametrize(
    "state", [{"real_now": None}, {"real_now": 1.0, "animation": AnimationState(enabled=False)}]
)
def test_cards_jump_without_a_clock_or_without_animation(state):
    view = cluster()
    panel = panel_of(view, **state)
    drawn(panel)
    split(view, (1, 2), (3, 4, 5))
    assert text_in(drawn(panel)) == picture(view)


def test_only_a_server_that_the_user_chose_has_brackets():
    assert "┏" not in picture(cluster())
    assert picture(cluster(), selection=ServerSelection(chosen=2)).count("┏") == 1


def test_a_summary_gives_the_terms_and_tallies_that_the_smallest_cards_cannot_hold():
    view = cluster(101)
    view.servers[100].term = 2
    campaign(view.servers[100], range(88, 101))
    assert "★ S1 term 1    ◇ S100 term 2: 13/51 votes" in picture(view, 54, 20)


def test_the_majority_is_named_when_there_are_too_many_sides_for_boundaries():
    view = cluster(41)
    split(view, range(1, 22), *([server] for server in range(22, 42)))
    assert "21 sides, majority 21 of 41: S1 S2" in picture(view, 54, 13)


def test_tiny_panels_and_an_empty_cluster_can_be_drawn():
    view = cluster()
    campaign(view.servers[2], [2])
    split(view, (1, 2), (3, 4, 5))
    for width, height in ((1, 1), (5, 2), (12, 3), (30, 4), (44, 7)):
        assert (
            len(picture(view, width, height, selection=ServerSelection(chosen=1)).splitlines())
            == height
        )
    view.servers, view.links = {}, {}
    assert picture(view).isspace()


HELP_COLUMNS, LINES_FOR_SYMBOLS = 2, 17


@pytest.mark.parametrize("palette", PALETTES)
def test_the_symbols_are_readable_and_fit_one_page_of_help(palette):
    table = symbols(palette)
    rows = [symbol for section in table.values() for symbol in section]
    spacers = len(table) - HELP_COLUMNS
    assert len(table) + len(rows) + spacers <= HELP_COLUMNS * LINES_FOR_SYMBOLS
    for symbol in rows:
        assert width_of(symbol.sample) <= 11
        assert len(symbol.meaning) <= 24
        assert GRAPHICS.fullmatch(symbol.sample) or contrast(symbol.style) >= 4.5


# --- Random clusters -----------------------------------------------------------------------------


def random_configuration(rng, ids, index):
    def some():
        return sorted(rng.sample(ids, rng.randint(1, len(ids))))

    voters = some() if rng.random() < 0.5 else ids
    learners = [server for server in ids if server not in voters and rng.random() < 0.7]
    return members(voters, some() if rng.random() < 0.3 else (), learners, index)


def randomize(rng, server, ids, top_term):
    server.term = max(top_term - rng.choice((0, 0, 1, 2)), 0)
    server.role = rng.choice([Role.FOLLOWER] * 5 + list(Role))
    if server.role in (Role.CANDIDATE, Role.PRE_CANDIDATE):
        campaign(server, rng.sample(ids, rng.randint(0, len(ids) // 2)), server.role)
    faults = {
        "process.paused": True,
        "forgotten": True,
        "host.clock": 1.25,
        "host.broken": ("a-rule",),
        "host.disk_faults": DiskChanged(server.id, 0.05, full=True),
        "transferee": ids[-1],
    }
    for name, content in faults.items():
        if rng.random() < 0.1:
            set_nested(server, name, content)
    if rng.random() < 0.15:
        kill(server)


def random_cluster(count, seed):
    """Return a view, and its sides with the configuration that the servers of each side share."""
    rng = random.Random(seed)
    side_count, top_term = rng.randint(1, 3), rng.choice((1, 5, 12, 140))
    view, ids = cluster(count), list(range(1, count + 1))
    home = {server: rng.randrange(side_count) for server in ids}
    view.links.update({link: CUT for link in view.links if home[link[0]] != home[link[1]]})
    groups = in_seating_order(
        {tuple(peer for peer in ids if home[peer] == home[server]) for server in ids}
    )
    sides = {group: random_configuration(rng, ids, group[0]) for group in groups}
    for group, configuration in sides.items():
        for server in group:
            view.servers[server].configuration = configuration
            randomize(rng, view.servers[server], ids, top_term)
    for number in range(rng.randint(0, 4)):
        kind, value = rng.choice(list(ev.OperationKind)), rng.choice((b"1", "值".encode() * 30))
        emit(view, ev.OperationInvoked(number, kind, b"x", value, rng.choice([0, *ids])))
        if rng.random() < 0.6:
            emit(view, ev.OperationReturned(number, rng.choice(list(ev.Outcome)), True, value, ""))
    return view, sides


def counted(present, configuration):
    halves = [half for half in (configuration.outgoing, configuration.voters) if half]
    return [(len(set(present) & set(half)), len(half)) for half in halves]


def expected_role(server):
    """Return the word and the sign for a server's role."""
    known = server.configuration
    if not server.process.alive:
        return "crashed", "×"
    if server.role is not Role.FOLLOWER:
        return {
            Role.LEADER: ("LEADER", "★"),
            Role.CANDIDATE: (" CANDIDATE", "◇"),
            Role.PRE_CANDIDATE: ("PRE-", "?"),
        }[server.role]
    if server.id in known.voters + known.outgoing:
        return "follower", " !"
    return ("learner", "○") if server.id in known.learners else ("non-member", "–")


def has_fault(server):
    return bool(
        server.host.broken or server.forgotten or server.host.disk_faults or server.host.clock != 1
    )


def check_card(canvas, region, server, palette):
    text, (word, signs) = text_in(canvas, region), expected_role(server)
    is_candidate = server.role in (Role.CANDIDATE, Role.PRE_CANDIDATE)
    if region.width == 21 and server.id < 100 and not palette.ascii:
        rows = zip(block_digits(server.id), text.splitlines()[1:4], strict=True)
        assert all(digits in line[:9] for digits, line in rows), text
    else:
        assert re.search(rf"(S|^.){server.id}(?!\d)", text), text
    if region.height == 1:
        assert text[0] in signs, text
    elif region.height == 2 and has_fault(server) and not is_candidate:
        _, second_row = text.splitlines()  # the fault takes the place of the role's word
        assert word == "follower" or second_row[1] in signs, text
        assert re.search("rule|broken|lost|wiped|disk|clock|!", second_row), text
    elif region.height == 2 and (shown := re.search("C_[a-z,]+", text)):
        _, second_row = text.splitlines()  # so does the configuration's name
        assert word == "follower" or second_row[1] in signs, text
        assert (shown[0] == "C_old,new") == bool(server.configuration.outgoing), text
    else:
        assert word in text or (region.height == 2 and is_candidate and signs in text), text
    term = re.search(r"(?:term | t|  t)(\d+)", text)
    assert int(term[1]) == server.term if term else region.height == 1, text
    if is_candidate:
        check_tally(text, region, server)


def check_tally(text, region, server):
    """A joint tally shows both halves, or else names the one that decides: the first that lacks."""
    halves = counted(server.election.votes, server.configuration)
    votes = [(have, voters // 2 + 1) for have, voters in halves]
    text = "\n".join(text.splitlines()[: 3 if region.height > 2 else 2])
    named = re.findall(r"(?<![\w,])(old|new)(?![\w,])", text)
    if len(named) == 1:
        old, new = votes
        has_old_majority = old[0] >= old[1]
        assert named == ["new" if has_old_majority else "old"], text
        votes = [new if has_old_majority else old]
    if numbers := re.findall(r"(\d+)(?:/| of | votes? of )(\d+)", text):
        assert [tuple(map(int, pair)) for pair in numbers] == votes, text
    elif region.height > 1 and not re.search(r"●\d", text):
        dots = [(run.count("●"), len(run)) for run in re.findall("[●○]+", text)]
        assert dots == [(have, max(have, needed)) for have, needed in votes], text
    elif brief := re.search(r"●(\d+)", text):  # one row has no room for the half's name
        deciding = next((have for have, needed in votes if have < needed), votes[-1][0])
        assert int(brief[1]) == deciding, text


JOINT_VERDICTS = {
    (True, True): "both majorities",
    (True, False): "no C_new majority",
    (False, True): "no C_old majority",
    (False, False): "neither majority",
}


def check_label(canvas, region, servers, configuration, palette):
    able = [
        server.id
        for server in servers
        if server.process.alive and not server.process.paused and not server.forgotten
    ]
    halves, text = counted(able, configuration), text_in(canvas, region)
    majorities = tuple(2 * have > voters for have, voters in halves)
    wins = all(majorities)
    if numbers := re.findall(r"(\d+)(?:/| of )(\d+)", text):
        assert [tuple(map(int, pair)) for pair in numbers] == halves, text
        assert bool(re.match("[▲▼ ]*(C_(old|new): )?(majority|✓)", text)) == wins, text
    else:
        assert text.strip("▲▼━┃ ") == JOINT_VERDICTS[majorities]
    style = canvas.rows[region.y][1][region.x]
    assert style.color == (palette.good if wins else palette.bad).color


def check_picture(count, seed, width, height, theme):
    (view, sides), palette = random_cluster(count, seed), PALETTES[theme]
    subject = Subject(frozenset({2}))
    panel = panel_of(view, palette=palette, selection=ServerSelection(chosen=3))
    present(panel.state, subject=subject)
    canvas = drawn(panel, width, height)
    seats = seating(tuple(sides), width, height)
    assert set(seats.cards) <= set(view.servers)
    if unseated := len(view.servers) - len(seats.cards):
        assert grid_height(TINY_CARD, count, width) + seats.counts.height > height
        assert f"+{unseated} server" in text_in(canvas, seats.counts)
    for server, region in seats.cards.items():
        assert Region(0, 0, width, height).contains_region(region)
        check_card(canvas, region, view.servers[server], palette)
    for (group, configuration), label in zip(sides.items(), seats.labels, strict=True):
        if label:
            check_label(canvas, label, map(view.servers.get, group), configuration, palette)
    cells = {cell for row in canvas.rows for cell in zip(*row, strict=True)}
    faint = [cell for cell in cells if not GRAPHICS.fullmatch(cell[0]) and contrast(cell[1]) < 4.5]
    assert not faint


def test_servers_that_not_even_the_smallest_cards_can_seat_are_counted():
    check_picture(count=98, seed=0, width=50, height=13, theme=0)


PICTURES = st.tuples(
    st.one_of(st.integers(1, 9), st.integers(3, 7), st.integers(10, 101)),
    st.integers(0, 2**32),
    st.integers(50, 158),
    st.integers(13, 42),
    st.integers(0, len(PALETTES) - 1),
)
NO_SHRINKING = settings(phases=[Phase.reuse, Phase.generate])  # a smaller seed is not simpler


@pytest.mark.thorough
@settings(NO_SHRINKING, max_examples=20)
@given(PICTURES)
def test_every_server_and_count_is_readable_and_true(inputs):
    check_picture(*inputs)


def test_a_small_card_keeps_its_term_if_joint_votes_have_many_digits():
    check_picture(63, 186766, 126, 42, 1)


@pytest.mark.slow
@settings(NO_SHRINKING, max_examples=sample.size(2000, one_in=20))
@given(PICTURES)
def test_every_server_and_count_is_readable_and_true_in_many_clusters(inputs):
    check_picture(*inputs)
