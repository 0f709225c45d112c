"""``raft inspect``: prints what is stored, locates damage, and changes nothing."""

from __future__ import annotations

from pathlib import Path
from random import Random

import pytest

from raft.cli import command_line, inspect
from raft.core.core import Config, Core
from raft.core.disk_loss import FORGOTTEN
from raft.core.log import HardState, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import Entry, EntryKind, Index, ServerId, Term
from raft.machine.batch import encode_batch
from raft.machine.kv import KeyValue, Put, encode_command
from raft.machine.sessions import Sessions
from raft.storage import StorageError, Wal
from raft.storage.formats.founders import check_founders
from raft.storage.formats.known_disks import KnownDisks
from raft.storage.formats.log_file import used_bytes
from raft.storage.reading import Damage, Reading

ONE = ServerId(1)
MEMBERS = Configuration((ONE, ServerId(2), ServerId(3)), addresses=((ServerId(2), "host:7"),))


def put(term: int, key: bytes, value: bytes) -> Entry:
    return Entry(Term(term), EntryKind.COMMAND, encode_command(Put(key, value)))


LOG = (
    Entry(Term(1), EntryKind.NOOP),
    put(1, b"x", b"1"),
    put(1, b"evil", b"\x1b]0;title\x07\xff"),
    Entry(Term(2), EntryKind.CONFIGURATION, MEMBERS.encode()),
    Entry(Term(2), EntryKind.COMMAND, b"\xffof another machine"),
    Entry(Term(2), EntryKind.COMMAND, b""),
)


@pytest.fixture
def wal(tmp_path: Path) -> Wal:
    """The open log of a server, with LOG in it."""
    wal = Wal(tmp_path / "data", "demo\x1b[2J", ONE, segment_bytes=1024)
    wal.load()
    wal.save(HardState(Term(3), ServerId(2)), Index(1), LOG)
    return wal


def files(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def newest(directory: Path) -> Path:
    return max(directory.glob("log-*"), key=lambda path: int(path.name.removeprefix("log-")))


class Report:
    """What the command printed, and its exit status."""

    def __init__(self, capsys: pytest.CaptureFixture[str], *arguments: str | Path) -> None:
        self.status = command_line.main(["inspect", *map(str, arguments)])
        self.out, self.err = capsys.readouterr()
        assert "\x1b" not in self.out + self.err
        assert "Traceback" not in self.err

    def line(self, start: str) -> str:
        """Return the one line that begins like this."""
        (line,) = (line for line in self.out.splitlines() if line.strip().startswith(start))
        return " ".join(line.split())


def test_the_whole_report(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    """Beside the server, which has the directory locked; what others wrote is made visible."""
    before = files(wal.path)
    report = Report(capsys, wal.path)
    assert report.status == 0
    assert report.line("server") == r"server 1 of cluster demo\x1b[2J"
    assert report.line("term") == "term 3, voted for 2"
    assert report.line("log:") == "log: entries 1 to 6, terms 1 to 2"
    assert report.line("1 ") == "1 1 noop 0"
    assert report.line("2 ").endswith("x=1")
    assert report.line("3 ").endswith(r"evil=\x1b]0;title\x07\xff")
    assert report.line("4 ").endswith("voters 1 2 3, 2 at host:7")
    assert report.line("5 ").endswith("(not a command)")
    assert report.line("6 ").endswith("(empty)")
    assert files(wal.path) == before


def test_an_entry_with_several_commands(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    commands = [put(3, b"x", b"2").data, b"\xff", put(3, b"y", b"3").data]
    wal.save(None, Index(7), [Entry(Term(3), EntryKind.BATCH, encode_batch(commands))])
    assert Report(capsys, wal.path).line("7 ").endswith("x=2, (not a command), y=3")


def test_a_part_of_the_log(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    report = Report(capsys, wal.path, "--from", "2", "--to", "3")
    assert "x=1" in report.out
    assert "evil" in report.out
    assert "noop" not in report.out
    assert "configuration" not in report.out
    assert "the log has none of these entries" in Report(capsys, wal.path, "--from", "7").out


def test_a_long_log_is_summarised(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    wal.save(None, Index(7), [put(3, b"key %d" % number, b"v") for number in range(7, 1001)])
    report = Report(capsys, wal.path)
    assert len(report.out.splitlines()) < 70
    assert "960 more; --from and --to show them" in report.out
    assert "key 1000=v" in report.out
    assert "key 500=v" not in report.out
    assert "key 500=v" in Report(capsys, wal.path, "--from", "500", "--to", "500").out


def test_a_snapshot_is_described(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    machine = Sessions(KeyValue())
    for index, entry in enumerate(LOG[1:3], 2):
        machine.apply(index, entry.data)
    wal.save(None, Index(0), [], Snapshot(Index(3), Term(1), MEMBERS, machine.snapshot()))
    report = Report(capsys, wal.path)
    assert report.line("snapshot-3").startswith(
        "snapshot-3: covers the entries up to 3, the last of term 1;"
    )
    assert report.line("x =") == "x = 1"
    assert report.line("log:") == "log: entries 4 to 6, term 2"


def test_a_snapshot_of_another_state_machine(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    for data in (b"", b"\xffnot a state", bytes(range(256)) * 40):
        index = Index(10 + len(data))
        wal.save(None, Index(0), [], Snapshot(index, Term(1), MEMBERS, data))
        report = Report(capsys, wal.path)
        assert report.status == 0
        assert f"{len(data):,} bytes" in report.line(f"snapshot-{index}")
        assert report.line("log:") == f"log: no entries after {index}"


def test_an_unfinished_write_is_no_damage(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    path = newest(wal.path)
    wal.save(None, Index(7), [put(3, b"after", b"v")])
    content = path.read_bytes()
    path.write_bytes(content[: used_bytes(content, 0) - 60].ljust(len(content), b"\0"))
    report = Report(capsys, wal.path)
    assert report.status == 0
    assert "bytes of an unfinished write" in report.out
    assert report.line("log:") == "log: entries 1 to 6, terms 1 to 2"


# --- Damage --------------------------------------------------------------------------------------


def damage(path: Path, offset: int) -> None:
    content = bytearray(path.read_bytes())
    content[offset] ^= 4
    path.write_bytes(content)


def filled(wal: Wal) -> Path:
    """Let there be several segments and a snapshot; return the directory."""
    wal.save(None, Index(0), [], Snapshot(Index(2), Term(1), MEMBERS, b"state" * 100))
    for index in range(7, 40):
        wal.save(None, Index(index), [put(3, b"key %d" % index, b"v" * 40)])
    wal.close()
    return wal.path


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "offset", "what"),
    [
        ("log-1", 0, "byte 0: this is not a raft log"),
        ("log-1", 30, "byte 0: the header's checksum does not match it"),
        ("log-1", 400, "byte 168: the batch's checksum does not match"),
        ("log-2", 100, "byte 96: no batch starts here"),
        ("snapshot-2", 50, "byte 0: the header's checksum does not match it"),
        ("snapshot-2", 300, "the checksum of the 65536 bytes from here is wrong"),
        ("vote", 60, "byte 0: this copy of term and vote is corrupt"),
        ("vote", 4096 + 60, "byte 4096: this copy of term and vote is corrupt"),
    ],
)
def test_damage_is_located(
    wal: Wal, capsys: pytest.CaptureFixture[str], name: str, offset: int, what: str
) -> None:
    directory = filled(wal)
    damage(directory / name, offset)
    before = files(directory)
    report = Report(capsys, directory)
    assert report.status == 1
    assert f"{directory / name}: damaged at" in report.line("DAMAGED")
    assert what in report.line("DAMAGED")
    assert files(directory) == before


@pytest.mark.parametrize("name", ["log-1", "log-3", "newest", "snapshot-2", "vote"])
def test_a_missing_file_is_named(wal: Wal, capsys: pytest.CaptureFixture[str], name: str) -> None:
    directory = filled(wal)
    path = newest(directory) if name == "newest" else directory / name
    path.unlink()
    report = Report(capsys, directory)
    assert report.status == 1
    assert f"{path}: missing" in report.out


def test_the_founders_are_shown_unless_that_file_is_damaged(
    wal: Wal, capsys: pytest.CaptureFixture[str]
) -> None:
    core = Core(Config(ONE, MEMBERS.voters), HardState(), [], Random(1), 0.0)
    check_founders(wal.path, core)
    report = Report(capsys, wal.path)
    assert (report.status, report.line("the cluster was")) == (
        0,
        "the cluster was founded by 1 2 3",
    )
    damage(wal.path / "founders", 2)
    report = Report(capsys, wal.path)
    assert report.status == 1
    assert report.line("DAMAGED").endswith(
        "founders: damaged at byte 0: the checksum does not match"
    )


def test_a_vote_that_is_not_certain(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    directory = filled(wal)
    damage(directory / "vote", 60)
    damage(newest(directory), 200)
    report = Report(capsys, directory)
    assert report.status == 1
    assert "term and vote are unknown" in report.out
    assert report.out.count("DAMAGED") == 2


def test_a_lost_disk_is_reported(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    wal.save(HardState(Term(4), None, FORGOTTEN), Index(0), ())
    report = Report(capsys, wal.path)
    assert report.status == 0
    assert report.line("the server lost its disk").endswith("committed an entry without it")


def test_inspect_names_files_that_were_set_aside(
    wal: Wal, capsys: pytest.CaptureFixture[str]
) -> None:
    directory = filled(wal)
    damage(newest(directory), 200)
    again = Wal(directory, "demo\x1b[2J", ONE, members=())
    again.load()
    report = Report(capsys, directory)
    assert report.status == 0
    assert "does not vote until it has a committed entry of term 4 or later" in report.out
    assert report.line("set aside after damage").count("damaged-log-") > 2


@pytest.mark.parametrize("what", ["nothing", "a file", "an empty directory", "another directory"])
def test_inspect_rejects_a_path_that_is_not_a_data_directory(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], what: str
) -> None:
    path = tmp_path / "data"
    if what == "a file":
        path.write_bytes(b"x")
    elif what != "nothing":
        path.mkdir()
    if what == "another directory":
        (path / "letter.txt").write_text("Dear …")
    report = Report(capsys, path)
    assert report.status == 2
    assert str(path) in report.err
    assert report.out == ""


@pytest.mark.parametrize("name", ["log-1", "vote"])
def test_inspect_names_an_unreadable_file(
    wal: Wal, capsys: pytest.CaptureFixture[str], name: str
) -> None:
    wal.close()
    (wal.path / name).unlink()
    (wal.path / name).mkdir()
    report = Report(capsys, wal.path)
    assert (report.status, report.out) == (2, "")
    assert f"{wal.path / name}: Is a directory" in report.err
    again = Wal(wal.path, "demo\x1b[2J", ONE)
    with pytest.raises(StorageError, match=f"{wal.path / name}: Is a directory"):
        again.load()
    again.close()


def test_the_log_of_another_version(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "raft.wal").write_bytes(b"raft-wal")
    report = Report(capsys, tmp_path)
    assert report.status == 2
    assert "format version 2; this program reads 4" in report.err


# --- Beside a server that writes -----------------------------------------------------------------


def test_inspect_reads_again_when_files_change_under_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Files come and go between the list of their names and their reading."""
    fine = Reading(tmp_path, [])
    seen: list[Reading | OSError] = [
        FileNotFoundError(2, "No such file or directory"),
        Reading(tmp_path, [], damage=Damage(tmp_path / "log-3", None, "missing")),
        Reading(tmp_path, [], damage=Damage(tmp_path / "log-4", None, "missing")),
        fine,
    ]

    def read(*_: object) -> Reading:
        found = seen.pop(0)
        if isinstance(found, OSError):
            raise found
        return found

    monkeypatch.setattr(inspect, "read_directory", read)
    assert inspect.read_steadily(tmp_path) is fine
    damaged = Reading(tmp_path, [], damage=Damage(tmp_path / "log-4", 7, "bad"))
    seen += [damaged, damaged]
    assert inspect.read_steadily(tmp_path) is damaged


def test_a_damaged_record_of_disk_ids_is_named_but_changes_no_status(
    wal: Wal, capsys: pytest.CaptureFixture[str]
) -> None:
    (wal.path / "disks").write_bytes(KnownDisks(7, {ServerId(2): 8}).encode())
    assert "?" not in Report(capsys, wal.path).out
    intact = (wal.path / "disks").read_bytes()
    (wal.path / "disks").write_bytes(intact[:30])
    assert "the record at byte 24 is torn" in Report(capsys, wal.path).line("?")
    (wal.path / "disks").write_bytes(intact)
    damage(wal.path / "disks", 30)
    report = Report(capsys, wal.path)
    assert report.status == 0
    assert "disks: the record at byte 24 is torn or damaged" in report.line("?")


def test_missing_disk_ids_are_named(wal: Wal, capsys: pytest.CaptureFixture[str]) -> None:
    (wal.path / "disks").unlink()
    assert "disks is missing or empty" in Report(capsys, wal.path).line("?")
    (wal.path / "disks").touch()
    assert "disks is missing or empty" in Report(capsys, wal.path).line("?")
