"""Reads the files of a zip archive in memory, within limits that no class of students reaches.

Nothing is written to disk, so the name of a member is only a label.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterator
from contextlib import suppress
from io import BytesIO
from zipfile import ZIP_DEFLATED, ZIP_STORED, BadZipFile, ZipFile, ZipInfo

from raftviz.environment.text_file import KIB, MIB, TextError, text_of
from raftviz.exam.homework import MAX_BYTES, HomeworkError
from raftviz.lesson.grading.submission import ZIP_MEMBER, Submission, clutter_among

MAX_ARCHIVE_BYTES = 256 * MIB
"""The size limit of an archive on disk."""
MAX_INNER_BYTES = 16 * MIB
"""The size limit of an archive inside another."""
MAX_UNPACKED_BYTES = 256 * MIB
"""The most that is unpacked from an archive on disk, including the archives inside it."""
MAX_MEMBERS = 20_000
"""The most files and folders in an archive on disk, including the archives inside it."""
MAX_DEPTH = 3
"""The most archives around a file: the student's, the platform's, and one of the teacher's."""
MAX_RATIO = 200
"""The most times that a member may grow when it is unpacked, unless it stays small."""
SMALL_BYTES = 256 * KIB
"""The size up to which a member may have any ratio. A repetitive solution has a high one."""

_DIRECTORY_ENTRY = b"PK\x01\x02"
"""The signature that starts each member's entry in the directory of an archive."""
_ENCRYPTED_FLAG = 0x1
_UTF_8_FLAG = 0x800
_METHODS = (ZIP_STORED, ZIP_DEFLATED)
"""The methods that are read. ``zipfile`` cannot limit what the others unpack in one call."""
_DAMAGE = (BadZipFile, zlib.error, EOFError, RuntimeError, OverflowError, ValueError)
"""What ``zipfile`` raises for malformed bytes, and for features that it lacks."""


def is_archive(name: str) -> bool:
    """Return whether a file is to be read as an archive. By content, a .docx would be one too."""
    return name.lower().endswith(".zip")


class ArchiveReader:
    """Reads one archive on disk, and the archives inside it, which share its limits."""

    def __init__(self) -> None:
        self._members_left = MAX_MEMBERS
        self._bytes_left = MAX_UNPACKED_BYTES

    def submissions(self, name: str, content: bytes, depth: int = 1) -> Iterator[Submission]:
        """Yield the files of an archive, or else the archive itself with its problem."""
        if _is_renamed_hand_in(content):
            yield Submission(name, content)
            return
        try:
            archive = self._open(content, depth)
        except HomeworkError as error:
            yield Submission(name, problem=str(error))
            return
        with archive:
            is_empty = True
            for submission in self._submitted_files(name, archive, depth):
                is_empty = False
                yield submission
            if is_empty:
                yield Submission(name, problem="the archive has no files")

    def _submitted_files(self, name: str, archive: ZipFile, depth: int) -> Iterator[Submission]:
        """Yield the files except clutter. That is read last, so it uses up no student's limit."""
        members = _files_of(archive)
        clutter = clutter_among([path for path, _ in members])
        for path, member in sorted(members, key=lambda named: named[0] in clutter):
            for submission in self._submissions_in(f"{name}/{path}", archive, member, depth):
                if path not in clutter or submission.resembles_hand_in:
                    yield submission

    def _open(self, content: bytes, depth: int) -> ZipFile:
        """Read the directory of an archive. Raises HomeworkError."""
        if depth > MAX_DEPTH:
            raise HomeworkError(f"archives are nested more than {MAX_DEPTH} deep; unpack this one")
        if len(content) > MAX_ARCHIVE_BYTES:
            raise HomeworkError(f"{_larger_than(MAX_ARCHIVE_BYTES)}; unpack it first")
        # ZipFile() builds an object for every entry, so they are counted before.
        if content.count(_DIRECTORY_ENTRY) > self._members_left:
            raise HomeworkError(f"over the limit of {MAX_MEMBERS:,} files; unpack it first")
        try:
            archive = ZipFile(BytesIO(content))
        except _DAMAGE:
            raise HomeworkError("the archive is damaged, incomplete or not a zip") from None
        if _omits_first_member(archive, content):
            raise HomeworkError("the archive is damaged or incomplete; download it again")
        self._members_left -= len(archive.infolist())
        return archive

    def _submissions_in(
        self, name: str, archive: ZipFile, member: ZipInfo, depth: int
    ) -> Iterator[Submission]:
        """Yield a member, or its files if it is an archive."""
        try:
            content = self._unpack(archive, member)
        except HomeworkError as error:
            yield Submission(name, problem=str(error))
            return
        if is_archive(name):
            yield from self.submissions(name, content, depth + 1)
        else:
            yield Submission(name, content)

    def _unpack(self, archive: ZipFile, member: ZipInfo) -> bytes:
        """Return a member's content, never more than its stated size. Raises HomeworkError."""
        _check_member(member)
        if member.file_size > self._bytes_left:
            limit = f"{MAX_UNPACKED_BYTES // MIB} MiB"
            raise HomeworkError(f"the archive unpacks to more than {limit}; unpack it first")
        self._bytes_left -= member.file_size
        try:
            with archive.open(member) as stream:
                return stream.read(member.file_size)
        except _DAMAGE:
            raise HomeworkError("this file of the archive is damaged") from None


def _is_renamed_hand_in(content: bytes) -> bool:
    """Return whether a .zip holds a JSON object, as if renamed for a form that takes only zips."""
    try:
        return text_of(content, MAX_BYTES).lstrip().startswith("{")
    except TextError:
        return False


def _omits_first_member(archive: ZipFile, content: bytes) -> bool:
    """Return whether the content starts with a member that the directory does not list.

    ``zipfile`` searches for the directory from the end. In a download that broke off, it may find
    that of a student's zip, which would then pass for the whole class.
    """
    offsets = {member.header_offset for member in archive.infolist()}
    return content.startswith(ZIP_MEMBER) and 0 not in offsets


def _check_member(member: ZipInfo) -> None:
    """Raise HomeworkError if the directory's entry shows that a member cannot be unpacked."""
    if member.flag_bits & _ENCRYPTED_FLAG:
        raise HomeworkError("the file is encrypted; unpack the archive with its password")
    if member.compress_type not in _METHODS:
        raise HomeworkError("the file is not compressed with Deflate; unpack the archive first")
    if is_archive(member.filename):
        if member.file_size > MAX_INNER_BYTES:
            raise HomeworkError(f"{_larger_than(MAX_INNER_BYTES)}; grade it by itself")
    elif member.file_size > MAX_BYTES:
        raise HomeworkError(f"not a hand-in: {_larger_than(MAX_BYTES)}")
    if member.file_size > max(SMALL_BYTES, MAX_RATIO * member.compress_size):
        raise HomeworkError(f"the file unpacks to more than {MAX_RATIO} times its size")


def _larger_than(limit: int) -> str:
    return f"the file is larger than {limit // MIB} MiB"


def _files_of(archive: ZipFile) -> list[tuple[str, ZipInfo]]:
    """Return the path and the entry of each file. Paths may repeat."""
    members = [(_path_of(member), member) for member in archive.infolist()]
    return [(path, member) for path, member in members if not path.endswith("/")]


def _path_of(member: ZipInfo) -> str:
    """Return a member's path, also if it is in UTF-8 without the flag, or has backslashes."""
    path = member.filename
    if not member.flag_bits & _UTF_8_FLAG:
        with suppress(UnicodeError):
            path = path.encode("cp437").decode("utf-8")
    return path.replace("\\", "/")
