"""Frames explained word by word, as ``bytes`` shows them in the explorer."""

from raft.core.messages import AppendEntries, Entry, EntryKind, Index, ServerId, Term
from raft.wire.encoding import encode
from raft.wire.layout import words_of
from tests.raft.wire.samples import SAMPLES


def test_every_word_of_a_message_says_what_the_schema_means_by_it() -> None:
    src, dst, term, index = ServerId(1), ServerId(2), Term(3), Index(4)
    entries = Entry(term, EntryKind.COMMAND, b"x = 1, y = 2"), Entry(Term(5), EntryKind.NOOP)
    message = AppendEntries(src, dst, Term(6), index, term, entries, index, round=7)
    words = words_of(encode(message))
    assert b"".join(word.data for word in words) == encode(message)
    assert [word.meaning for word in words] == [
        "the frame: 23 words follow",
        "→ Envelope: 1 word, 1 pointer",
        "it is appendEntries (6)",
        "→ appendEntries: 9 words, 1 pointer",
        "src 1",
        "dst 2",
        "term 6",
        "prevLogIndex 4",
        "prevLogTerm 3",
        "leaderCommit 4",
        "round 7",
        "matchIndex 0",
        "recovered 0",
        "→ entries: 0 words, 3 pointers",
        "→ terms: a list of 2",
        "→ kinds: a list of 2",
        "→ datas: a list of 2",
        "terms[0] 3",
        "terms[1] 5",
        "kinds[0] 1, kinds[1] 0",
        "→ datas[0]: 12 bytes",
        "→ datas[1]: 0 bytes",
        "x·=·1,·y",
        "·=·2····",
    ]


def test_every_frame_can_be_explained() -> None:
    for sample in SAMPLES:
        frame = encode(sample)
        assert b"".join(word.data for word in words_of(frame)) == frame
