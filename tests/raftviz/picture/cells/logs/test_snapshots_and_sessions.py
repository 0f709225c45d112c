"""What the logs, the details, the text and the slides show of snapshots and sessions."""

import asyncio
import re
from dataclasses import replace
from functools import cache

import pytest

from raft.core.events import SnapshotInstalled
from raft.core.messages import Entry, EntryKind
from raft.machine.batch import encode_batch
from raft.machine.kv import Put, encode_command
from raft.machine.sessions import OpenSession, Perform, encode_request
from raft.wire.frames import CommandSkipped, SkipReason
from raftviz.model.events import Event, Verdict
from raftviz.model.key_value import KnownMachine
from raftviz.model.screen_parts import LogMark, ScreenPart
from raftviz.model.snapshots import SnapshotContents, snapshot_of
from raftviz.model.storage.prefix import CompactedPrefix
from raftviz.model.text.logs import log_table
from raftviz.model.view import ClusterView
from raftviz.picture.cells.logs.contents import contents_blocks
from raftviz.script.subject import parse_subject
from raftviz.tui.output.ascii import to_ascii
from raftviz.tui.widgets.server import ServerPanel
from raftviz.viewer.screen import ScreenState
from tests.gallery.scenes import Run
from tests.gallery.stage import record
from tests.raftviz.picture.cells.logs.pictures import compact, drawn, lines_of, state_of, text_at
from tests.raftviz.picture.figure.reading import words
from tests.raftviz.picture.figure.test_cluster_logs import svg_of
from tests.raftviz.tui.bars.drawing import drawn as drawn_panel
from tests.raftviz.tui.scenes import noop, put
from tests.raftviz.viewer.presenting import present

WRITTEN = "timeout 1; wait settled; kill 3; put x 1; put y 2 once; put x 3; wait 100ms"
COMPACTED = f"{WRITTEN}; snapshot 1"
MOVED_ON = f"{COMPACTED}; put x 4; wait 100ms"
SENT = f'{COMPACTED}; freeze; restart 3; step until messages.exists(m, m.kind == "snapshot")'
CONTENTS = "index 5, term 1", "voters S1 S2 S3", "session id 3: executed #1"
PANELS = [(26, 16, False), (43, 20, False), (55, 14, True), (110, 20, True)]
"""The width and height of the logs beside the cluster, on a phone, and as the main picture."""


@cache
def _recorded(script):
    return asyncio.run(record(Run(script, {"servers": 3}), frames=0))


def after(script):
    state = ScreenState()
    state.fold(*_recorded(script))
    state.live.caption.settle(state.view)
    return state


def picture(state, width=110, height=20, is_main=True):
    return "\n".join(lines_of(state, width, height, is_main=is_main, allows_boxes=is_main))


def details(state, server):
    state.selection = replace(state.selection, chosen=server)
    return "\n".join(drawn_panel(ServerPanel, state, 40, 40))


@pytest.mark.parametrize("panel", PANELS)
def test_a_new_snapshot_shows_all_of_figure_12(panel):
    text = picture(after(COMPACTED), *panel)
    assert re.search(r"snap(shot)? 1–5", text)
    assert all(part in text for part in ("x=3 y=2", *CONTENTS[:2])), text
    assert re.search(r"session (id 3: executed|at) #1", text)


@pytest.mark.parametrize(("width", "lines"), [(29, 2), (54, 1)])
def test_the_lowest_whole_block_names_the_holder_the_voters_and_the_session(width, lines):
    state = after(COMPACTED)
    table, _ = drawn(state, 110, 20, is_main=True)
    block = next(block for block in contents_blocks(state, table, width) if len(block) <= lines)
    text = " ".join(text for line in block for text, _ in line)
    assert all(part in text for part in ("on S1: index 5", "voters S1–3", "session at #1")), text


def test_a_bar_has_edges_in_ascii():
    state = after(COMPACTED)
    state.palette = replace(state.palette, ascii=True)
    assert re.search(r"\| +snapshot 1-5: x=3 y=2 +\|", to_ascii(picture(state)))


def test_a_snapshot_out_of_view_is_named_with_its_state():
    state = after(f"{COMPACTED}; {'put x 4; ' * 9}wait 100ms")
    assert "snapshot 1–5 on S1: x=3 y=2" in picture(state, 60)


@pytest.mark.parametrize("conflicts", [True, False])
def test_an_installed_snapshot_marks_only_a_conflicting_entry_as_overwritten(conflicts):
    own = put(1, "x", "1") if conflicts else put(2, "x", "2")
    state = state_of([[noop(1), own], [noop(1), put(2, "x", "2"), noop(2)]], commits=[1, 3])
    compact(state.view.servers[2], 3)
    installed = Event(1, 0.0, 0.0, 1, SnapshotInstalled(3, 2, retained=False))
    state.shown.overwrites.apply(installed, state.view)
    state.view.servers[1].apply(installed.what)
    assert ("overwritten" in picture(state)) == conflicts


def test_an_older_snapshot_keeps_its_state_and_lists_the_rest_only_as_the_subject():
    state = after(MOVED_ON)
    assert "x=3 y=2" in picture(state)
    assert "state x=4 y=2" in picture(state)
    assert "last included" not in picture(state)
    present(state, subject=parse_subject("S1 index 5"))
    assert "snapshot on S1 · last included index 5, term 1" in picture(state)


@pytest.mark.parametrize("panel", PANELS)
def test_a_snapshot_of_all_servers_stands_below_the_indexes_that_it_replaces(panel):
    state = state_of([[put(1, "x", str(number)) for number in range(6)]] * 3, commits=[6] * 3)
    for server in state.view.servers.values():
        compact(server, 5)
    text = picture(state, *panel)
    assert re.search(r"index +1 +2 +3 +4 +5 +6", text)
    assert text.count("snapshot 1–5") == text.count("x=4") == 3


@pytest.mark.parametrize("panel", PANELS)
def test_install_snapshot_carries_what_the_leaders_bar_shows(panel):
    state = after(SENT)
    assert re.search(r"\+snap(shot)? 1–5: x=3 y=2", picture(state, *panel))
    (flight,) = (flight for flight in state.view.flights.values() if flight.dst == 3)
    assert "Snapshot 1–5" in state.shown.traffic.look(flight, state.view).labels


def test_the_details_the_text_and_a_slide_list_the_whole_snapshot():
    state = after(MOVED_ON)
    headings, leader, follower, _ = log_table(state.view, 5)
    figure = svg_of(state.view, "S1 index 5")
    for text in details(state, 1), leader[headings.index("snapshot")], words(figure):
        assert all(part in text for part in ("1–5", "x=3 y=2", *CONTENTS)), text
    assert follower[headings.index("index 4")] == "term 1, y=2, serial #1"


def test_the_states_that_a_step_cites_come_before_a_snapshots_contents():
    state = after(COMPACTED)
    assert "state x=3" not in picture(state, 26, 9, is_main=False)
    present(state, marks=frozenset({LogMark.STATE}))
    assert "state x=3" in picture(state, 26, 9, is_main=False)


def test_an_open_question_gets_only_the_indexes_of_a_snapshot():
    state = after(f"{COMPACTED}; kill all")
    hidden = frozenset({ScreenPart.REMARKS})
    present(state, subject=parse_subject("S1 index 5"), hidden=hidden)
    headings, leader, *_ = log_table(state.view, 5, hidden)
    for text in picture(state), details(state, 1), leader[headings.index("snapshot")]:
        assert "1–5" in text
        assert not re.search(r"x=3 y=2|voters S|executed", text)


def test_a_snapshot_keeps_its_configuration_after_a_change():
    view = after(f"{COMPACTED}; restart 3; add 4; wait 100ms; snapshot 2; demote 3").view
    assert snapshot_of(view.servers[1], view).configuration.voters == (1, 2, 3)
    assert snapshot_of(view.servers[2], view).configuration.voters == (1, 2, 3, 4)

    late = ClusterView()
    for event in view.as_events():
        late.apply(event)
    assert snapshot_of(late.servers[1], late).state == {b"x": b"3", b"y": b"2"}
    assert snapshot_of(late.servers[1], late).configuration.voters == (1, 2, 3)
    assert snapshot_of(late.servers[2], late).configuration.voters == (1, 2, 3, 4)


def test_the_state_of_entries_that_the_viewer_missed_is_unknown():
    view = after(COMPACTED).view
    view.servers[1].log.compacted = CompactedPrefix([], term_before=1, machine=None)
    snapshot = snapshot_of(view.servers[1], view)
    assert (snapshot.state, snapshot.sessions) == (None, None)


@pytest.mark.parametrize("doubt", ["program", "broken rule", "violation", "load"])
def test_only_the_end_of_a_doubtful_snapshot_is_shown(doubt):
    view = after(COMPACTED).view
    if doubt == "program":
        view.settings = replace(view.settings, maelstrom=True)
    elif doubt == "broken rule":
        view.servers[2].host.broken = ("applied-twice",)
    elif doubt == "violation":
        view.verdicts["Log Matching"] = 0.0, Verdict("Log Matching", "§5.3", "")
    else:
        view.load = "load 10/s"
    assert snapshot_of(view.servers[1], view) == SnapshotContents(5, 1)


def test_each_entry_is_replayed_once_however_many_snapshots_cover_it(monkeypatch):
    view = state_of([[put(1, "x", str(number)) for number in range(50)]]).view
    server, applied = view.servers[1], []
    monkeypatch.setattr(KnownMachine, "apply", lambda _, index, entry: applied.append(index))
    for last_index in 20, 20, 40:
        server.log.snapshot = last_index, 1
        snapshot_of(server, view)
    assert applied == list(range(1, 41))


# --- Sessions ------------------------------------------------------------------------------------


def in_session(serial, value):
    return encode_request(Perform(1, serial, 1, encode_command(Put(b"x", value))))


def applied(*entries):
    """Return two servers that have applied the opening of session 1, and then these entries."""
    log = [Entry(1, data=encode_request(OpenSession())), *entries]
    state = state_of([log] * 2, commits=[len(log)] * 2)
    for server in state.view.servers.values():
        server.machine.rebuild(server.log, len(log))
    return state


def test_duplicates_have_the_serial_number_that_was_executed_and_a_mark_each():
    state = applied(*[Entry(1, data=in_session(1, b"a"))] * 3)
    table, canvas = drawn(state, 36, 14, is_airy=True)
    assert [text_at(table, canvas, 1, index, below=1) for index in (2, 3, 4)] == ["#1 x=a"] * 3
    marks = [text_at(table, canvas, 1, index, below=2) for index in (2, 3, 4)]
    assert marks == ["", "skipped", "skipped"]
    without_marks = picture(state, 36, 14, is_main=False)
    assert "all: skipped at 3 and 4" in without_marks
    assert "session id 1: executed #1 on all" in without_marks
    slide = words(svg_of(state.view))
    assert "skipped: index 3, 4" in slide
    assert "session id 1: executed #1 on all" in slide


@pytest.mark.parametrize("reason", SkipReason)
def test_a_skipped_entry_is_explained_if_the_server_has_called_it_a_duplicate(reason):
    state = applied(*[Entry(1, data=in_session(1, b"a"))] * 2)
    state.view.servers[1].machine.note_skip(CommandSkipped(3, session=1, serial=1, reason=reason))
    is_explained = "skipped: #1 was already executed" in picture(state)
    assert is_explained == (reason is SkipReason.DUPLICATE)


def test_servers_that_have_executed_less_are_named():
    state = applied(Entry(1, data=in_session(1, b"a")), Entry(1, data=in_session(2, b"b")))
    behind = state.view.servers[2]
    behind.machine.rebuild(behind.log, 2)
    assert "session id 1: executed #2 on S1 · #1 on S2" in picture(state)


def test_a_serial_number_that_was_overtaken_is_named_until_it_is_executed():
    first, overtaken, third = (Entry(1, data=in_session(serial, b"a")) for serial in (1, 2, 3))
    state = applied(first, third, overtaken)
    behind = state.view.servers[2]
    behind.machine.rebuild(behind.log, 3)
    note = "session id 1: executed #3 on S1 · #3 (not #2) on S2"
    assert note in picture(state)
    assert note in words(svg_of(state.view))
    assert "session id 1: executed #3 (not #2)" in details(state, 2)


@pytest.mark.parametrize(
    ("serial", "first_unanswered", "text"),
    [(3, 1, "#3 (not #1, #2)"), (3, 2, "#3 (not #2)"), (3, 3, "#3"), (9, 1, "#9 (not 8 earlier)")],
)
def test_a_gap_has_the_serial_numbers_that_can_still_be_executed(serial, first_unanswered, text):
    request = Perform(1, serial, first_unanswered, encode_command(Put(b"x", b"a")))
    assert f"executed {text} on all" in picture(applied(Entry(1, data=encode_request(request))))


def test_writes_that_share_an_entry_are_called_a_batch():
    batch = encode_batch([in_session(1, b"a"), in_session(2, b"b")])
    text = picture(applied(Entry(1, EntryKind.BATCH, batch), noop(1)))
    assert "#1 x=a, #2 x=b" in text
    assert "index 2 is a batch: 2 writes arrived together" in text
