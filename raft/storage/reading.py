"""Reads a server's data directory, intact or damaged, without changing it.

The directory contains::

    log-7, log-8 …      the log as a chain of segments, see ``log_file``
    snapshot-120        the state machine after applying entries 1 to 120, see ``snapshot_file``
    vote                a second copy of the term and vote, see ``vote_file``
    disks               the ID of each server's disk, see ``known_disks``
    original-…          two files that tell the directory from its copies, see ``original``
    damaged-…           damaged files, kept for inspection
    log-9.tmp …         one of these files, left unfinished by a crash

Files with other names are not the server's; see ``ownership``.

The live segments are the newest one and its chain of predecessors. The oldest are removed once a
snapshot covers all their entries. Any other segment or snapshot is obsolete: a crash prevented
its removal.
"""

from __future__ import annotations

import gc
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from raft.core.log import HardState, Snapshot
from raft.core.messages import Entry, ServerId, Term
from raft.storage.base import StorageError
from raft.storage.disk import UNFINISHED, Disk, read_file
from raft.storage.formats.log_file import (
    VERSION,
    DamagedError,
    Header,
    Reader,
    decode_entries,
    decode_header,
    seed_of,
    used_bytes,
)
from raft.storage.formats.snapshot_file import decode_snapshot
from raft.storage.formats.versions import VersionError
from raft.storage.formats.vote_file import VoteFile, decode_file
from raft.storage.replay import Replay

LOG_NAME, SNAPSHOT_NAME, VOTE_NAME, SET_ASIDE = "log-", "snapshot-", "vote", "damaged-"
EXPOSURE_NAME = "applied-without-snapshot"
REPLACED_NAME = "replaced-initial-state-"
_FILE_NUMBER = re.compile(r"[1-9]\d{0,18}")
_OLD_LOG = "raft.wal"

MAX_SMALL_FILE_BYTES = 1024 * 1024
"""The maximum size, in bytes, of the files ``vote``, ``disks`` and ``founders``."""


@dataclass(frozen=True, slots=True)
class Damage:
    """A report of corruption in a data directory: altered bytes in a file, or a missing file."""

    path: Path
    offset: int | None
    """The byte offset of the corruption within the file, or None if the file is missing."""
    what: str

    def __str__(self) -> str:
        where = "" if self.offset is None else f" damaged at byte {self.offset}:"
        return f"{self.path}:{where} {self.what}"


@dataclass(slots=True)
class Segment:
    """One file of the write-ahead log that is still in use, as read from the disk.

    ``end`` is the byte offset at which its last record ends.
    """

    path: Path
    header: Header
    raw: bytes
    """The segment's header as the bytes stored in the file, before decoding."""
    data: bytes
    batches: int = 0
    end: int = 0
    chain: int = 0


@dataclass(slots=True)
class Reading:
    """The result of reading a data directory.

    ``segments`` are the readable live segments, oldest first. ``damage`` is the first damage in the
    log or snapshot, and ``replay`` is the state of the log up to that point. ``torn`` is the size
    in bytes of the torn tail, which was never acknowledged.
    """

    directory: Path
    names: list[str]
    segments: list[Segment] = field(default_factory=list)
    replay: Replay = field(default_factory=Replay)
    snapshot: Snapshot | None = None
    entries: list[Entry] = field(default_factory=list)
    """The readable log entries that follow the snapshot, or start at index 1 if there is none."""
    vote: VoteFile | None = None
    torn: int = 0
    damage: Damage | None = None

    @property
    def is_new(self) -> bool:
        """Whether no server has ever used the directory."""
        return self.damage is None and not self.segments

    @property
    def newest(self) -> int:
        """The highest segment number in the directory, or 0."""
        return max(numbers(self.names, LOG_NAME), default=0)

    @property
    def owner(self) -> tuple[str, ServerId] | None:
        """The cluster and server that own the directory, or None if that is unreadable."""
        if self.segments:
            return self.segments[-1].header.cluster, self.segments[-1].header.server
        slot = self.vote.newest if self.vote else None
        return (slot.cluster, slot.server) if slot else None

    @property
    def hard_state(self) -> HardState | None:
        """The term and vote, or None if the latest values may be lost.

        The vote file is synced before the log gets the same values, so an intact vote file is at
        least as new as the log. The only exception is a crash during the replacement of the vote
        file: then the log is newer, and intact to its end.
        """
        log_is_whole = self.damage is None and not self.torn and bool(self.segments)
        logged = self.replay.hard_state or HardState()
        slot = self.vote.newest if self.vote else None
        if slot is None:
            return logged if log_is_whole else None
        assert self.vote is not None
        newer = max(slot.hard_state, logged, key=_age)
        if log_is_whole or (self.vote.is_whole and newer == slot.hard_state):
            return newer
        return None

    @property
    def last_term(self) -> Term:
        """The highest term in the readable parts of the log and the vote file."""
        slot = self.vote.newest if self.vote else None
        stored = slot.hard_state.term if slot else Term(0)
        return max(stored, self.replay.hard_state.term if self.replay.hard_state else Term(0))

    def remarks(self) -> list[Damage]:
        """Return any damage to the vote file, which is harmless while the log is intact."""
        path = self.directory / VOTE_NAME
        if self.vote is None:
            return [] if self.is_new else [Damage(path, None, "missing")]
        bad = [Damage(path, at, "this copy of term and vote is corrupt") for at in self.vote.bad]
        logged, slot = self.replay.hard_state, self.vote.newest
        if logged and slot and _age(logged) > _age(slot.hard_state):
            bad.append(
                Damage(path, slot.offset, "this copy of term and vote is older than the log's")
            )
        return bad


def _age(state: HardState) -> tuple[int, bool, bool]:
    return state.term, state.voted_for is not None, not state.recovering


class DamageFound(Exception):  # noqa: N818 (not the reader's error)
    """Raised to stop reading a data directory at the first ``damage``."""

    def __init__(self, damage: Damage) -> None:
        super().__init__(str(damage))
        self.damage = damage


@contextmanager
def damage_in(path: Path) -> Iterator[None]:
    """Turn a DamagedError into a DamageFound, and a VersionError into a StorageError."""
    try:
        yield
    except VersionError as error:
        raise StorageError(f"{path}: {error}") from None
    except DamagedError as error:
        raise DamageFound(Damage(path, error.offset, error.what)) from error


def numbers(names: list[str], prefix: str) -> list[int]:
    """Return the numbers of the files whose names are ``prefix`` and a number."""
    suffixes = [name.removeprefix(prefix) for name in names if name.startswith(prefix)]
    return sorted(map(int, filter(_FILE_NUMBER.fullmatch, suffixes)))


def read_directory(disk: Disk, directory: Path, reader: type[Reader] = Reader) -> Reading:
    """Read a server's directory.

    Raises OSError, and StorageError if a file has another format version or is too large.
    """
    try:
        return _read_directory(disk, directory, reader)
    except MemoryError:
        raise StorageError(f"{directory}: its log and snapshot do not fit into memory") from None


def _read_directory(disk: Disk, directory: Path, reader: type[Reader]) -> Reading:
    names = [name for name in disk.names(directory) if not name.endswith(UNFINISHED)]
    if _OLD_LOG in names:
        raise StorageError(f"{directory / _OLD_LOG}: {VersionError(2, VERSION)}")
    reading = Reading(directory, names)
    try:
        if VOTE_NAME in names:
            with damage_in(directory / VOTE_NAME):
                reading.vote = decode_file(read_small_file(disk, directory / VOTE_NAME))
        segments = list(reversed(list(_chain_of_segments(disk, reading))))
        if segments:
            _read_segments(reading, segments, reader)
    except DamageFound as found:
        reading.damage = found.damage
    try:
        _check_beginning(reading)
        _read_snapshot(disk, reading)
        reading.entries = _decoded_entries(reading)
    except DamageFound as found:
        reading.damage = reading.damage or found.damage
        reading.replay.forget()
        reading.snapshot = None
    return reading


def _chain_of_segments(disk: Disk, reading: Reading) -> Iterator[Segment]:
    """Yield the live segments, newest first."""
    present = set(numbers(reading.names, LOG_NAME))
    slot = reading.vote.newest if reading.vote else None
    wanted = max(reading.newest, slot.newest_segment if slot else 0)
    if not wanted and (reading.vote or numbers(reading.names, SNAPSHOT_NAME)):
        raise DamageFound(Damage(reading.directory / f"{LOG_NAME}1", None, "missing"))
    if wanted and wanted not in present:
        path = reading.directory / f"{LOG_NAME}{wanted}"
        raise DamageFound(Damage(path, None, "missing, the newest part of the log"))
    while wanted in present:
        path = reading.directory / f"{LOG_NAME}{wanted}"
        data = read_file(disk, path)
        with damage_in(path):
            header, raw = decode_header(data)
            if header.version != VERSION:
                raise VersionError(header.version, VERSION)
            if header.sequence != wanted or header.previous >= wanted:
                raise DamagedError(0, f"this is segment {header.sequence} of the log")
        yield Segment(path, header, raw, data)
        wanted = header.previous


def _read_segments(reading: Reading, segments: list[Segment], reader: type[Reader]) -> None:
    reading.replay = Replay(segments[0].header.last_index)
    if not segments[0].header.previous:
        reading.replay.unknown = 0
    for number, segment in enumerate(segments):
        following = segments[number + 1].header if number + 1 < len(segments) else None
        reading.segments.append(segment)
        _read_segment(reading.replay, segment, following, reader)
    last = segments[-1]
    reading.torn = used_bytes(last.data, last.end)
    with damage_in(last.path):
        _check_end(reading, last)


def _check_end(reading: Reading, last: Segment) -> None:
    """Check that nothing is missing at the end of the log. Raises DamagedError.

    Segments are preallocated, so a short file has been truncated. The log must also be at least as
    new as the vote file's older slot, whose term and vote reached the log before the newer slot was
    written.
    """
    if len(last.data) < last.header.size:
        raise DamagedError(
            len(last.data), f"the file ends here; it was created with {last.header.size} bytes"
        )
    logged, vote = reading.replay.hard_state or HardState(), reading.vote
    if vote is None or vote.older is None or vote.newest is None:
        return
    older = vote.older.hard_state
    if logged != vote.newest.hard_state and _age(logged) < _age(older):
        raise DamagedError(
            last.end, f"the log ends here, although it had reached term {older.term}"
        )


def _read_segment(
    replay: Replay, segment: Segment, following: Header | None, reader: type[Reader]
) -> None:
    replay.begin_segment(segment.header.sequence, segment.data)
    segment.end, segment.chain = len(segment.raw), seed_of(segment.raw)
    sealed = (following.previous_end, following.previous_chain) if following else (None, 0)
    with damage_in(segment.path):
        if segment.header.last_index != replay.last_index:
            raise DamagedError(
                0, f"it continues entry {segment.header.last_index}, not {replay.last_index}"
            )
        for batch in reader(segment.data, segment.end, segment.chain, *sealed).batches():
            replay.apply(batch)
            segment.batches += 1
            segment.end, segment.chain = batch.end, batch.chain


def _check_beginning(reading: Reading) -> None:
    """Check that no entry is missing between the snapshot and the oldest segment."""
    replay = reading.replay
    if replay.unknown >= replay.first_index:
        gone = reading.segments[0].header.previous
        lost = f"entries {replay.first_index} to {replay.unknown}"
        path = reading.directory / f"{LOG_NAME}{gone}"
        raise DamageFound(Damage(path, None, f"missing, and with it {lost}"))


def _read_snapshot(disk: Disk, reading: Reading) -> None:
    mark = reading.replay.snapshot
    if mark is None:
        return
    path = reading.directory / f"{SNAPSHOT_NAME}{mark.index}"
    if path.name not in reading.names:
        raise DamageFound(Damage(path, None, "missing, although the log refers to it"))
    with damage_in(path):
        reading.snapshot = decode_snapshot(read_file(disk, path), mark.check)


def _decoded_entries(reading: Reading) -> list[Entry]:
    entries: list[Entry] = []
    # The garbage collector would repeatedly scan up to a million new objects.
    collecting = gc.isenabled()
    gc.disable()
    try:
        for first, piece in reading.replay.pieces():
            skip, take = first - piece.first, piece.last - first + 1
            entries += decode_entries(piece.data, piece.batch, skip, take)
    except DamagedError as error:
        path = reading.directory / f"{LOG_NAME}{piece.segment}"
        raise DamageFound(Damage(path, error.offset, error.what)) from error
    finally:
        if collecting:
            gc.enable()
    return entries


def read_small_file(disk: Disk, path: Path) -> bytes:
    """Read a file of at most MAX_SMALL_FILE_BYTES. Raises OSError, or StorageError if larger."""
    data = read_file(disk, path, MAX_SMALL_FILE_BYTES + 1)
    if len(data) > MAX_SMALL_FILE_BYTES:
        raise StorageError(
            f"{path}: too large for this file of a server; "
            f"the limit is {MAX_SMALL_FILE_BYTES >> 20} MiB"
        )
    return data
