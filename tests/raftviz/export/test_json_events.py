"""Files of JSON events as shells and editors save them, and files beyond the limits."""

import pytest

from raftviz.api.lab import RecordingError
from raftviz.export import json_events
from raftviz.export.comparison import ComparedRun, compare
from raftviz.export.json_events import is_json_events, open_json_events
from raftviz.export.shiviz import shiviz_log
from raftviz.model.text.json_reader import event_of
from tests.raftviz.cli.test_main import raftviz
from tests.support.paths import ROOT

GOLDEN = ROOT / "tests" / "compatibility" / "golden" / "json-events" / "9a1ba67"
LINES = (GOLDEN / "failover.jsonl").read_text().splitlines()
CLEAN = "".join(f"{line}\n" for line in LINES[:20])
FAILOVER = ROOT / "tests" / "compatibility/golden/recordings/9a1ba67/failover.raftviz"
EVENTS = [event_of(line) for line in LINES[:20]]


@pytest.fixture
def path(tmp_path):
    return tmp_path / "events.json"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-32"])
@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r", " \r\n\r\n"])
def test_a_saved_file_reads_like_a_clean_one(path, encoding, newline):
    path.write_bytes(f"\n{CLEAN}".replace("\n", newline).encode(encoding))
    assert is_json_events(path)
    assert list(open_json_events(path)) == EVENTS


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_utf_16_without_a_mark_is_refused_as_such(path, encoding):
    path.write_bytes(CLEAN.encode(encoding))
    assert is_json_events(path)
    with pytest.raises(RecordingError, match=r"line 1: .* UTF-16 without a byte-order mark"):
        list(open_json_events(path))


def test_only_the_last_of_two_concatenated_runs_counts(path):
    path.write_bytes(CLEAN.encode("utf-8-sig") * 2)
    assert list(open_json_events(path)) == EVENTS


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("\n", "it has no events"),
        (CLEAN + '{"a":' * 100_000, "line 21: .* nested too deeply"),
        (CLEAN + "[" + "[]," * 1_000_000, "line 21: .* limit of 1,000,000 objects and arrays"),
        (CLEAN + LINES[20][:20], "line 21: .* column"),
        (CLEAN.replace('"time":0.0', '"time":"0"'), "line 1: .* time: expected a finite number"),
        (CLEAN.replace('"time":0.0', '"time":NaN'), "line 1: .* time: expected a finite number"),
        (CLEAN.replace('"time":0.0', '"time":"max"'), "line 1: time is inf"),
        (CLEAN.replace('"seed":7', '"seed":-7'), "event: seed: expected an unsigned 64-bit"),
        (CLEAN.replace('"raftviz"', r'"\ud800"'), "cluster: .* unpaired surrogate"),
        (CLEAN.replace("ClockChanged", "Other"), "line 2: .* unknown type 'Other'"),
        (LINES[1], "line 1: the first event is ClockChanged, not LabStarted"),
        (CLEAN.replace("raftviz", "é"), "line 1: not UTF-8: byte 0xE9"),
    ],
    ids=lambda value: value[-30:],
)
def test_the_reason_is_named(path, text, reason):
    path.write_bytes(text.encode("latin-1"))
    with pytest.raises(RecordingError, match=reason):
        list(open_json_events(path))


@pytest.mark.parametrize(
    ("size", "reason"), [(2**31, "limit of 1 GiB"), (2**29, "line 21: .* limit of 10,000 char")]
)
def test_a_large_file_is_refused(path, size, reason, monkeypatch):
    monkeypatch.setattr(json_events, "MAX_LINE", 10_000)
    with path.open("w") as file:
        file.write(CLEAN)
        file.truncate(size)
    with pytest.raises(RecordingError, match=reason):
        list(open_json_events(path))


def changed(old, new):
    events = [event_of(line.replace(old, new)) for line in LINES]
    assert events != list(map(event_of, LINES))
    return events


def test_a_commit_index_far_beyond_the_log_does_not_hang_compare():
    events = changed('"commit_index":0', f'"commit_index":{2**60}')
    assert compare(ComparedRun("A", events), ComparedRun("B", events))[0]


def test_a_message_from_server_0_is_left_out_of_shiviz():
    assert not any(line.startswith("S0") for line in shiviz_log(changed('"src":1', '"src":0')))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_compare_reads_what_a_windows_shell_saved(tmp_path, encoding):
    printed = raftviz("export", str(FAILOVER), "--to", "json").stdout
    (path := tmp_path / "run.json").write_text(printed, encoding=encoding, newline="\r\n")
    result = raftviz("compare", str(path), str(FAILOVER))
    assert result.exit_code == 0, result.output


def test_compare_applies_the_limits(tmp_path, monkeypatch):
    (path := tmp_path / "run.json").write_text("{" + " " * 200 + "}")
    monkeypatch.setattr(json_events, "MAX_LINE", 100)
    result = raftviz("compare", str(path), str(path))
    assert result.exit_code == 2
    assert "line 1: it is over the limit of 100 characters" in result.output
