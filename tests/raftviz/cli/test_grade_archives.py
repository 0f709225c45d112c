"""``raftviz grade`` on zip archives: the layouts of learning platforms, damage, and the limits."""

import csv
import os
import struct
import zipfile
from io import BytesIO
from pathlib import Path

import pytest

from raftviz.exam.homework import MAX_BYTES, Assignment, HandIn
from tests.raftviz.cli.test_main import raftviz

WEEK = Assignment("week3", 1)
ALICE, BOB = (HandIn(WEEK, student, {0: 0}).serialize() for student in ("alice", "bob"))
ATTEMPT = "Week 3_{}_attempt_2025-03-01-12-00-00".format
APPLE_DOUBLE = b"\0\5\26\7\0\2\0\0Mac OS X"
FLAGS, CHECKSUM, SIZE = 8, 16, 24
"""The offsets of fields in a member's entry of the directory."""


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def zipped(members, method=zipfile.ZIP_DEFLATED):
    stream = BytesIO()
    with zipfile.ZipFile(stream, "w", method) as archive:
        for name, content in members.items():
            archive.writestr(zipfile.ZipInfo(name), content, method)
    return stream.getvalue()


def with_field(offset, number):
    """Return an archive of one hand-in, with two bytes of its entry replaced."""
    content = bytearray(zipped({"a.json": ALICE}))
    struct.pack_into("<H", content, content.index(b"PK\1\2") + offset, number)
    return bytes(content)


def graded(content, status):
    Path("all.zip").write_bytes(content)
    result = raftviz("grade", str(WEEK), "all.zip")
    assert result.exit_code == status, result.output
    assert os.listdir() == ["all.zip"]
    return list(csv.DictReader(result.stdout.splitlines()))


LAYOUTS = {
    "Moodle with folders": {
        "Alice A_101_assignsubmission_file_/": "",
        "Alice A_101_assignsubmission_file_/hand-in.json": ALICE,
        "Bob B_102_assignsubmission_file/hand-in.json": BOB,
    },
    "Moodle without folders": {
        "Alice A_101_assignsubmission_file_hand-in.json": ALICE,
        "Bob B_102_assignsubmission_file_hand-in.json": BOB,
    },
    "Canvas, with a student's own zip": {
        "aalice_11_901_hand-in-1.json": ALICE,
        "bbob_LATE_12_902_Work.ZIP": zipped({"b.json": BOB, "__MACOSX/._b.json": APPLE_DOUBLE}),
    },
    "Blackboard": {
        f"{ATTEMPT('alice')}.txt": "Name: Alice A (alice)",
        f"{ATTEMPT('alice')}_hand-in.json": ALICE,
        f"{ATTEMPT('bob')}.txt": "Name: Bob B (bob)",
        f"{ATTEMPT('bob')}_hand-in.txt": BOB,
    },
    "Gradescope": {
        "assignment_7_export/submission_metadata.yml": "---",
        "assignment_7_export/submission_1/hand-in.json": ALICE,
        "assignment_7_export/submission_2/hand-in.json": BOB,
    },
    "macOS": {
        "in/a.json": ALICE,
        "in/b.json": BOB,
        "in/.DS_Store": b"\0",
        "__MACOSX/in/._a.json": APPLE_DOUBLE,
    },
    "Windows": {
        "in\\a.json": ALICE.replace("\n", "\r\n").encode("utf-8-sig"),
        "in\\b.json": BOB.encode("utf-16"),
        "in\\Thumbs.db": b"\0",
    },
    "hand-ins renamed to .zip": {"a.zip": ALICE, "b.zip": BOB.encode("utf-16")},
    "relative paths": {"./a.json": ALICE, "../b.json": BOB},
    "three deep": {"a.json": ALICE, "2.zip": zipped({"3.zip": zipped({"b.json": BOB})})},
}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_download_is_graded_as_it_comes(layout):
    rows = graded(zipped(LAYOUTS[layout]), status=0)
    assert [(row["student"], row["answered"]) for row in rows] == [("alice", "1"), ("bob", "1")]


@pytest.mark.parametrize("layout", ["Blackboard", "Gradescope", "Canvas, with a student's own zip"])
def test_an_unpacked_download_is_graded_too(layout):
    zipfile.ZipFile(BytesIO(zipped(LAYOUTS[layout]))).extractall("in")
    assert raftviz("grade", str(WEEK), "in").stderr == "2 ok\n"


@pytest.mark.parametrize("source", ["in", "all.zip"])
@pytest.mark.parametrize(
    ("path", "content", "summary"),
    [
        (". Bob_102_assignsubmission_file/b.json", BOB, "2 ok"),
        (". Bob_102_assignsubmission_file_b.json", BOB, "2 ok"),
        (". Bob_102_assignsubmission_file/b.pdf", "%PDF", "1 ok, 1 unreadable"),
        ("._Bob/b.json", BOB.encode("utf-16"), "2 ok"),
        ("__MACOSX/b.zip", zipped({"b.json": BOB}), "2 ok"),
        (".git/b.json", BOB[:-9], "1 ok, 1 unreadable"),
        ("desktop.ini", BOB, "2 ok"),
        (f"{ATTEMPT('alice')}.txt", BOB, "2 ok"),
        (".git/objects/0a/1b", b"x\x9c", "1 ok"),
        ("._b.zip", APPLE_DOUBLE, "1 ok"),
        (".venv/homework.py", 'FORMAT = "raftviz hand-in"', "1 ok"),
        (".venv/exams.md", f"An example:\n{BOB}", "1 ok"),
    ],
    ids=lambda value: value if isinstance(value, str) and len(value) < 50 else "",
)
def test_a_hand_in_gets_a_row_whatever_its_path(source, path, content, summary):
    archive = zipped({f"{ATTEMPT('alice')}_a.json": ALICE, path: content})
    Path("all.zip").write_bytes(archive)
    zipfile.ZipFile(BytesIO(archive)).extractall("in")
    assert raftviz("grade", str(WEEK), source).stderr == f"{summary}\n"


def test_a_name_in_utf_8_is_read_without_its_flag():
    content = zipped({"zoXX.json": ALICE}).replace(b"zoXX", "zoë".encode())
    assert graded(content, status=0)[0]["file"] == "all.zip/zoë.json"


def test_members_of_one_name_are_both_graded():
    content = zipped({"a.json": ALICE, "b.json": BOB}).replace(b"b.json", b"a.json")
    assert [row["student"] for row in graded(content, status=0)] == ["alice", "bob"]


def test_a_hand_in_on_disk_is_graded_although_it_is_named_zip():
    assert graded(ALICE.encode(), status=0)[0]["student"] == "alice"


def test_a_download_that_breaks_off_is_not_mistaken_for_the_zip_inside_it():
    members = {"a.json": ALICE, "bob.zip": zipped({"b.json": BOB}), "late.json": ALICE}
    content = zipped(members, zipfile.ZIP_STORED)
    (row,) = graded(content[: content.index(b"late.json")], status=1)
    assert (row["file"], row["status"]) == ("all.zip", "unreadable")
    assert "incomplete" in row["problem"]


PROBLEMS = [
    ("c.json", "", "", "the file is empty"),
    ("download", zipped({"a.json": ALICE}), "", "if it is a zip, add .zip to its name"),
    ("c.zip", "<html>Log in</html>", "", "or not a zip"),
    (f"{ATTEMPT('carol')}.txt", "Name: Carol C (carol)", "", "not a hand-in"),
    ("c.docx", zipped({"a.xml": "<a/>", "b.xml": "<b/>"}), "", "not a hand-in"),
    ("c.7z", b"7z\xbc\xaf\x27\x1c", "", "a 7z archive, but only zip is read"),
    ("c.json", " " * (MAX_BYTES + 1), "", "larger than 1 MiB"),
    ("c.json", " " * MAX_BYTES, "", "more than 200 times its size"),
    ("c.zip", zipped({"a.json": ALICE})[:-30], "", "damaged, incomplete or not a zip"),
    ("c.zip", zipped({"folder/": ""}), "", "the archive has no files"),
    ("c.zip", with_field(FLAGS, 1), "/a.json", "encrypted"),
    ("c.zip", with_field(CHECKSUM, 0), "/a.json", "damaged"),
    ("c.zip", with_field(SIZE, 9), "/a.json", "damaged"),
    ("c.zip", zipped({"a.json": ALICE}, zipfile.ZIP_BZIP2), "/a.json", "not compressed with Def"),
    ("c.zip", zipped({"3.zip": zipped({"4.zip": b""})}), "/3.zip/4.zip", "more than 3 deep"),
]


@pytest.mark.parametrize(
    ("name", "content", "inner", "problem"), PROBLEMS, ids=[case[-1] for case in PROBLEMS]
)
def test_a_bad_file_gets_one_row_and_spares_the_others(name, content, inner, problem):
    good, bad = graded(zipped({name: content, "b.json": BOB}), status=1)
    assert (good["student"], good["status"]) == ("bob", "ok")
    assert (bad["file"], bad["status"]) == (f"all.zip/{name}{inner}", "unreadable")
    assert problem in bad["problem"]


INNER = zipped({"a.json": ALICE, "b.json": BOB})
OUTER = zipped({"in.zip": INNER})


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("limit", "enough", "file", "problem"),
    [
        ("MAX_ARCHIVE_BYTES", len(OUTER), "all.zip", "larger than"),
        ("MAX_INNER_BYTES", len(INNER), "all.zip/in.zip", "larger than"),
        ("MAX_MEMBERS", 3, "all.zip/in.zip", "over the limit of 2 files"),
        ("MAX_UNPACKED_BYTES", len(INNER) + len(ALICE + BOB), "all.zip/in.zip/b.json", "unpacks"),
    ],
)
def test_a_limit_covers_the_archives_inside(limit, enough, file, problem, monkeypatch):
    monkeypatch.setattr(f"raftviz.lesson.grading.archive.{limit}", enough)
    graded(OUTER, status=0)
    monkeypatch.setattr(f"raftviz.lesson.grading.archive.{limit}", enough - 1)
    refused = graded(OUTER, status=1)[-1]
    assert refused["file"] == file
    assert problem in refused["problem"]
