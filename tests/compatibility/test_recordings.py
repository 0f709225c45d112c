"""Recordings and JSON events that earlier versions wrote still open, whole.

Commit 4bdcea2 wrote recordings of format 1, releases 9a1ba67 and dc82badc of format 2, release
1a2f8034 of format 3, commit a71bf292 of format 4, release 0072c85c of format 5, release 348488fd
of format 6, release ea8c7695 of format 7, release 3e46f83e of format 8, commit 88697107 of
format 9, release 9e85b536 of format 10, releases 9274d72e, 960b5793, 9fb9148c, 88a1bab4,
74f6a3e6, 05876d38, fd2aa89e and f3829ddd of format 11, release cc7e194c of format 12, and releases
bfd5c950 and 6cd2897f of format 13. Each version ran these commands on the scripts in
``golden/recordings``::

    raftviz run failover.txt --servers 3 --seed 7 --in-process --record failover.raftviz \
        --json > failover.jsonl
    raftviz run load.txt --servers 2 --seed 7 --in-process --record load.raftviz  # until 9a1ba67
    raftviz run faults.txt --servers 3 --seed 7 --in-process --snapshot-entries 4 \
        --record faults.raftviz    # 9a1ba67 to 1a2f8034
    raftviz run program.txt --servers 3 --seed 7 --maelstrom --record program.raftviz \
        --program 'all=python tests/programs/printing.py' --json > program.jsonl  # from 1a2f8034
    raftviz run clients.txt --servers 3 --seed 7 --in-process --check-quorum \
        --record clients.raftviz --json > clients.jsonl  # cc7e194c
    raftviz run members.txt --servers 4 --seed 7 --in-process --record members.raftviz \
        --json > members.jsonl  # from bfd5c950
    cat members.txt load.txt | raftviz run - --servers 4 --seed 7 --in-process \
        --record load.raftviz  # from bfd5c950

Release 5d39f32 had neither ``--in-process`` nor ``--record``, and wrote only ``failover.jsonl``.
"""

import io
import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from raftviz.api.lab import RecordingError
from raftviz.cli.main import main
from raftviz.export.json_events import open_json_events
from raftviz.model.events import ServerExited
from raftviz.model.text.json import event_json
from raftviz.model.view import ClusterView
from raftviz.recording.chapters import NAME, VERSION, open_recording, read, recorded_events

GOLDEN = Path(__file__).parent / "golden"
ADDED_BY_FORMAT_12 = (
    {"type": "AttemptChanged", "stage": "redirected", "leader": 1},
    {"type": "AttemptChanged", "stage": "answered", "opens_session": True},
    {"type": "AttemptChanged", "stage": "answer_lost", "session": 3, "serial": 2},
    {"type": "CommandSkipped", "reason": "duplicate"},
    {"type": "LeaseChanged"},
    {"type": "OperationInvoked", "via": 2},
    {"type": "OperationInvoked", "once": True},
    {"type": "OperationReturned", "server": 1},
    {"type": "ReadServed", "by_lease": True},
    {"type": "RequestSent", "attempts": [{"operation_id": 3, "number": 1}]},
)
ADDED_BY_FORMAT_13 = (
    {"type": "OperationReturned", "overwritten": True},
    {"type": "ServerExited", "removed": True},
)


def folded(events):
    view = ClusterView()
    for event in events:
        view.apply(event)
    return view


def contains(new, old):
    """Return whether a JSON value has all that an old one has; objects may have gained fields."""
    if isinstance(old, dict):
        return all(name in new and contains(new[name], old[name]) for name in old)
    if isinstance(old, list):
        return len(new) == len(old) and all(map(contains, new, old))
    return new == old


@pytest.mark.parametrize(
    "version", sorted(folder.name for folder in (GOLDEN / "json-events").iterdir())
)
def test_every_field_of_json_events_is_read(version):
    path = GOLDEN / "json-events" / version / "failover.jsonl"
    events = list(open_json_events(path))
    for event, line in zip(events, path.read_text().splitlines(), strict=True):
        assert contains(json.loads(event_json(event)), json.loads(line))
    view = folded(events)
    assert view.servers[view.leader].machine.kv == {b"x": b"1", b"y": "é".encode()}


@pytest.mark.parametrize(
    ("name", "additions"),
    [("cc7e194c/clients", ADDED_BY_FORMAT_12), ("bfd5c950/members", ADDED_BY_FORMAT_13)],
    ids=["format 12", "format 13"],
)
def test_the_additions_of_a_format_keep_every_field(name, additions):
    path = GOLDEN / "json-events" / f"{name}.jsonl"
    stored = [json.loads(line) for line in path.read_text().splitlines()]
    assert contains([json.loads(event_json(event)) for event in open_json_events(path)], stored)
    for added in additions:
        assert any(contains(line["event"], added) for line in stored), added


@pytest.mark.parametrize(
    ("version", "name", "number"),
    [
        ("4bdcea2", "failover", 1),
        ("9a1ba67", "failover", 2),
        ("dc82badc", "failover", 2),
        ("1a2f8034", "failover", 3),
        ("1a2f8034", "program", 3),
        ("a71bf292", "failover", 4),
        ("a71bf292", "program", 4),
        ("0072c85c", "failover", 5),
        ("0072c85c", "program", 5),
        ("348488fd", "failover", 6),
        ("348488fd", "program", 6),
        ("ea8c7695", "failover", 7),
        ("ea8c7695", "program", 7),
        ("3e46f83e", "failover", 8),
        ("3e46f83e", "program", 8),
        ("88697107", "failover", 9),
        ("88697107", "program", 9),
        ("9e85b536", "failover", 10),
        ("9e85b536", "program", 10),
        ("9274d72e", "failover", 11),
        ("9274d72e", "program", 11),
        ("960b5793", "failover", 11),
        ("960b5793", "program", 11),
        ("9fb9148c", "failover", 11),
        ("9fb9148c", "program", 11),
        ("88a1bab4", "failover", 11),
        ("88a1bab4", "program", 11),
        ("74f6a3e6", "failover", 11),
        ("74f6a3e6", "program", 11),
        ("05876d38", "failover", 11),
        ("05876d38", "program", 11),
        ("fd2aa89e", "failover", 11),
        ("fd2aa89e", "program", 11),
        ("f3829ddd", "failover", 11),
        ("f3829ddd", "program", 11),
        ("cc7e194c", "failover", 12),
        ("cc7e194c", "program", 12),
        ("cc7e194c", "clients", 12),
        ("bfd5c950", "failover", 13),
        ("bfd5c950", "program", 13),
        ("bfd5c950", "members", 13),
        ("6cd2897f", "failover", 13),
        ("6cd2897f", "program", 13),
        ("6cd2897f", "members", 13),
    ],
)
def test_a_recording_has_the_events_that_its_version_printed(version, name, number):
    path = GOLDEN / "recordings" / version / f"{name}.raftviz"
    assert path.read_bytes().startswith(NAME + b"%d\n" % number)
    printed = list(open_json_events(GOLDEN / "json-events" / version / f"{name}.jsonl"))
    # The printed events begin with the state at the moment when the viewer attached.
    attached, last = printed[0].sequence, printed[-1].sequence
    recorded = [event for event in recorded_events(open_recording(path)) if event.sequence <= last]
    assert recorded[attached:] == [event for event in printed if event.sequence > attached]
    assert folded(recorded) == folded(printed)


@pytest.mark.parametrize(
    ("name", "chapter_count", "event_count"),
    [
        ("4bdcea2/load", 3, 5224),
        ("9a1ba67/load", 3, 5336),
        ("9a1ba67/faults", 1, 1035),
        ("dc82badc/faults", 1, 1035),
        ("1a2f8034/faults", 1, 1035),
        ("bfd5c950/load", 3, 4962),
        ("6cd2897f/load", 3, 4962),
    ],
)
def test_every_chapter_opens_with_the_state_that_the_events_lead_to(
    name, chapter_count, event_count
):
    chapters = open_recording(GOLDEN / "recordings" / f"{name}.raftviz")
    events = list(recorded_events(chapters))
    assert len(chapters) == chapter_count
    assert len(events) == event_count
    # 4bdcea2 did not write the last event of a chapter, only the state after it.
    missing = set(range(1, events[-1].sequence)) - {event.sequence for event in events}
    assert missing == ({2002, 4003} if name.startswith("4bdcea2") else set())
    view = folded(chapters[-1].events())
    assert missing or view == folded(events)
    assert view.sequence == events[-1].sequence


@pytest.mark.parametrize("number", [VERSION + 1, 10 * VERSION])
def test_a_recording_of_a_newer_format_is_refused(number):
    body = (GOLDEN / "recordings" / "9a1ba67" / "failover.raftviz").read_bytes().partition(b"\n")[2]
    with pytest.raises(RecordingError, match=rf"newer version of raftviz \(format {number};"):
        read(io.BytesIO(NAME + b"%d\n" % number + body))


def test_a_recording_tells_the_exit_of_a_removed_server_from_a_crash(tmp_path):
    path = tmp_path / "removal.raftviz"
    options = ["--servers", "4", "--seed", "7", "--in-process", "--record", str(path)]
    script = "wait settled\nremove 3\nkill 2\n"
    result = CliRunner().invoke(main, ["run", "-", *options], input=script)
    assert result.exit_code == 0, result.output
    assert removals_in(path) == {3: True, 2: False}


def test_no_exit_in_a_recording_of_format_12_is_a_removal():
    exits = removals_in(GOLDEN / "recordings" / "cc7e194c" / "failover.raftviz")
    assert list(exits.values()) == [False]


def removals_in(path):
    happened = (event.what for event in recorded_events(open_recording(path)))
    return {what.server: what.removed for what in happened if isinstance(what, ServerExited)}
