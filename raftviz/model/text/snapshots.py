"""Snapshots and client sessions in words, which all pictures and texts of the logs share."""

from __future__ import annotations

from collections.abc import Mapping

from raft.core.words import configuration_text
from raft.machine.sessions import SessionProgress
from raft.printable import printable
from raftviz.model.snapshots import SnapshotContents

MAX_PAIRS, MAX_SESSIONS, MAX_GAPS = 8, 2, 3
"""The most key-value pairs, sessions and gaps that are listed. More are only counted."""
_MAX_TEXT = 40
"""The most characters of a key, and of a value."""


def replaced_indexes(last_index: int) -> str:
    """Return the indexes that a snapshot replaces, such as ``1–5``."""
    return f"1–{last_index}"


def snapshot_names(last_index: int) -> tuple[str, str]:
    """Return ``snapshot 1–5``, and its short form."""
    indexes = replaced_indexes(last_index)
    return f"snapshot {indexes}", f"snap {indexes}"


def state_wordings(state: Mapping[bytes, bytes] | None) -> list[str]:
    """Return ways to state what a snapshot stores, such as ``x=3 y=2``, the most complete first."""
    if state is None:
        return []
    if not state:
        return ["no keys"]
    count = "1 key" if len(state) == 1 else f"{len(state)} keys"
    if len(state) > MAX_PAIRS:
        return [count]
    pairs = [
        f"{printable(key, _MAX_TEXT)}={printable(value, _MAX_TEXT)}"
        for key, value in sorted(state.items())
    ]
    beginnings = (" ".join(pairs[:kept]) + " …" for kept in range(len(pairs) - 1, 0, -1))
    return [" ".join(pairs), *beginnings, count]


def serial_text(serial: int) -> str:
    """Return a serial number as the entries and the client's box show it. They count from 1."""
    return f"#{serial}" if serial else "none"


def progress_text(progress: SessionProgress) -> str:
    """Return a session's latest serial number, with any that it has overtaken: ``#3 (not #2)``."""
    latest = serial_text(progress.latest)
    if not progress.gaps:
        return latest
    if len(progress.gaps) > MAX_GAPS:
        return f"{latest} (not {len(progress.gaps)} earlier)"
    gaps = ", ".join(map(serial_text, progress.gaps))
    return f"{latest} (not {gaps})"


def executed_text(progress: SessionProgress) -> str:
    """Return ``executed #3``."""
    return f"executed {progress_text(progress)}"


def session_name(session: int) -> str:
    """Return ``session id 2``. A bare number would read as a count."""
    return f"session id {session}"


def sessions_text(sessions: Mapping[int, SessionProgress] | None) -> str:
    """Return ``session id 2: executed #3`` for each session, or their number; empty without any."""
    if not sessions:
        return ""
    if len(sessions) > MAX_SESSIONS:
        return f"{len(sessions)} sessions"
    return ", ".join(
        f"{session_name(session)}: {executed_text(progress)}"
        for session, progress in sorted(sessions.items())
    )


def brief_sessions_text(sessions: Mapping[int, SessionProgress] | None) -> str:
    """Return ``session at #3`` for a single session, or else their number; empty without any."""
    if not sessions:
        return ""
    if len(sessions) > 1:
        return f"{len(sessions)} sessions"
    (progress,) = sessions.values()
    return f"session at {progress_text(progress)}" if progress.latest else "1 session"


def last_included_text(snapshot: SnapshotContents) -> str:
    return f"last included index {snapshot.last_index}, term {snapshot.last_term}"


def configuration_wordings(snapshot: SnapshotContents) -> list[str]:
    """Return ways to state a snapshot's configuration, the longest first; none if it is unknown."""
    if snapshot.configuration is None:
        return []
    named = configuration_text(snapshot.configuration)
    return [named, named.replace(" S", " ").replace(" voters", "")]


def metadata_texts(snapshot: SnapshotContents) -> list[str]:
    """Return all that is known to be in a snapshot besides the state."""
    texts = [last_included_text(snapshot)]
    if snapshot.configuration is not None:
        texts.append(configuration_text(snapshot.configuration))
    if snapshot.sessions:
        texts.append(sessions_text(snapshot.sessions))
    return texts
