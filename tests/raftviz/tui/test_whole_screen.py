"""What holds for the whole screen, in random runs and in any size, layout and theme.

Each seed selects a cluster, a run with chaos and load, and the ways of looking at it. The
properties of a single panel are tested beside that panel.
"""

import random
import re
from functools import cache

import pytest
from rich.cells import cell_len

from raft.core.events import Role
from raftviz.picture.cells.cards.full import block_digits
from raftviz.picture.content.faces import CardStatus, face_of, status_of
from raftviz.style.theme import THEMES
from raftviz.tui.output.screenshot import rows_of
from raftviz.viewer.panel_names import CLUSTER, LAYOUTS, LOGS
from tests.gallery.scenes import Run
from tests.gallery.stage import prepare
from tests.raftviz.tui.colour import contrast
from tests.raftviz.tui.harness import NARROW, show
from tests.support.cases import only

ALLOWED = re.compile("[ -~\u2500-\u259f★✓×●○◇■▲▼◄►△▽◁▷→…–·§]")
"""ASCII, box drawing, block elements, and the symbols that common terminal fonts have."""
MOST_SERVERS_WITH_DETAILS = 9
cached_contrast = cache(contrast)


def random_run(rng):
    servers = rng.choice([1, 2, 3, 3, 4, 5, 5, 5, 6, 7, 7, 8, 9, 9, 15])
    commands = (
        f"timeout 1; wait 50ms; load {rng.choice([10, 50])}/s;"
        f"chaos on seed {rng.randrange(1000)} every 80ms; wait {rng.randrange(100, 900)}ms"
    )
    options = {"servers": servers, "pre_vote": rng.random() < 0.3}
    return Run(commands, options, rate=rng.choice([0.1, 1]), inviting=rng.random() < 0.2)


def random_size(rng):
    return rng.choice([NARROW, (rng.randint(80, 120), rng.randint(24, 32)), large_size(rng)])


def large_size(rng):
    return rng.randint(120, 200), rng.randint(24, 60)


def lines_in(app, region=None):
    return ["".join(segment.text for segment in row) for row in rows_of(app, region)]


def check_cells(app, lines):
    assert [cell_len(line) for line in lines] == [app.size.width] * app.size.height
    characters = set("".join(lines))
    assert not {character for character in characters if not ALLOWED.match(character)}
    if app.appearance.is_ascii:
        assert not {character for character in characters if not character.isascii()}
    arrowhead = "v" if app.appearance.is_ascii else ""
    faint = {
        (text, round(cached_contrast(style), 1))
        for row in rows_of(app)
        for text, style, _ in row
        if any(map(str.isalnum, text.replace(arrowhead, ""))) and cached_contrast(style) < 4.5
    }
    assert not faint


def check_header(header, view):
    servers = view.servers.values()
    assert f" {sum(server.process.alive for server in servers)} of {len(servers)} up" in header
    if paused := re.search(r"(\d+) paused", header):
        assert int(paused[1]) == sum(server.process.paused for server in servers)
    assert re.search(rf" (term |t){view.term} ", header)
    leaders = {server.id for server in servers if server.role is Role.LEADER}
    if counted := re.search(r"(\d+) leaders(?!:)", header):
        assert int(counted[1]) == len(leaders)
    else:
        assert set(map(int, re.findall(r" S(\d+)", header))) == leaders
    assert ("no leader" in header) == (not leaders)


def check_cards(app):
    """Read each card from the finished screen, so that anything drawn over it is noticed."""
    panel, servers = app.panels.cluster, app.state.view.servers
    places = panel._glide.places
    assert set(places) == set(servers)
    for server in servers.values():
        card = lines_in(app, places[server.id].translate(panel.content_region.offset))
        text = "\n".join(card)
        digits = zip(block_digits(server.id), card[1:], strict=False)
        is_in_blocks = len(card) > 3 and all(row in line for row, line in digits)
        assert is_in_blocks or re.search(rf"S{server.id}(?!\d)", text), text
        status = status_of(server)
        # On a card of two rows, a fault replaces the word. A follower is the role without a sign.
        has_only_sign = len(card) == 2 and face_of(server, app.state.view).faults
        if status.sign:
            assert status.word in text or status.sign in text, text
        elif has_only_sign:
            assert not any(other.sign in text for other in CardStatus if other.sign), text
        else:
            assert status.word in text, text
        assert re.search(rf"(term | t){server.term}(?!\d)", text), text


def check_row_heads(app):
    """Without the cluster panel, the head of each log states the server's role and term."""
    lines = lines_in(app, app.panels.logs.region)
    for server in app.state.view.servers.values():
        status = status_of(server)
        role = "|".join(map(re.escape, (status.label, status.word, status.sign)))
        head = re.compile(rf"^.{{0,4}}S{server.id}[■! ]+({role}|■) *(term |t){server.term}(?!\d)")
        assert any(map(head.search, lines)), f"S{server.id}"


def check_screen(app):
    lines, view = lines_in(app), app.state.view
    check_cells(app, lines)
    check_header(lines[0], view)
    if len(view.servers) > MOST_SERVERS_WITH_DETAILS or app.appearance.is_ascii:
        return
    if app.query_one(f"#{CLUSTER}").display:
        check_cards(app)
    else:
        assert app.query_one(f"#{LOGS}").display
        check_row_heads(app)


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", only(range(40), 1, 2))
async def test_the_screen_is_readable_and_agrees_with_the_model(seed):
    rng = random.Random(seed)
    run = random_run(rng)
    opened = await prepare(run, frames=len(LAYOUTS))
    async with opened(NARROW) as (pilot, advance):
        app = pilot.app
        for layout in LAYOUTS:
            size, theme, is_ascii = random_size(rng), rng.choice(THEMES).name, rng.random() < 0.2
            app.state.display.layout = layout
            app.appearance.set_ascii(on=is_ascii)
            app.theme = theme
            await pilot.resize_terminal(*size)
            app.panels.cluster.on_hide()  # ends the glide, during which cards may overlap
            advance()
            await show(pilot)
            try:
                check_screen(app)
            except AssertionError as error:
                error.add_note("\n".join([f"{run}", f"{layout} {size} {theme}", *lines_in(app)]))
                raise
