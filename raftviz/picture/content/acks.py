"""The acknowledgements of a client's write, which a leader's card counts in free play."""

from __future__ import annotations

from dataclasses import replace

from raft.printable import printable
from raftviz.model.key_value import command_text, is_from_client
from raftviz.model.quorum import copies_of
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView
from raftviz.picture.content.faces import CardStatus, Face
from raftviz.picture.content.notes import Note, NoteKind
from raftviz.viewer.messages import COMMAND_LIMIT


def with_acks(face: Face, view: ClusterView) -> Face:
    """Add a leader's count for its newest write, and a note that names the write."""
    is_readable = view.settings.supports.full_state and not (view.load or view.chaos)
    if face.status is not CardStatus.LEADER or not is_readable:
        return face
    leader = view.servers[face.id]
    for index in reversed(_open_indexes(leader, view)):
        entry = leader.log.known_entry(index)
        if entry is None or entry.term != leader.term:
            break  # no count commits an entry of an older term (§5.4.2)
        if is_from_client(entry):
            command = printable(command_text(entry), COMMAND_LIMIT)
            is_pending = index > leader.commit_index
            note = Note(NoteKind.WRITE_PENDING if is_pending else NoteKind.WRITE_COMMITTED, command)
            acks = copies_of(leader, max(index, leader.commit_index), view)
            return replace(face, acks=acks.halves, activities=(*face.activities, note))
    return face


def _open_indexes(leader: ServerView, view: ClusterView) -> range:
    """Return the uncommitted indexes, and those of the last commit until a follower knows of it."""
    first = leader.commit_index + 1
    followers = [view.servers[peer] for peer in leader.progress.keys() & view.servers.keys()]
    known = max((follower.last_commit_index for follower in followers), default=first)
    if leader.last_commit is not None and known < leader.commit_index:
        first = leader.last_commit.indexes.start
    return range(first, leader.log.last_index + 1)
