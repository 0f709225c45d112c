"""A server or a state machine that gives unusable answers, as that of a ``--program`` may."""

import pytest

from raft.core.ready import Refusal
from raft.errors import DeclinedError
from raft.machine import kv
from raft.server.replies import Replies
from raft.wire import frames
from raft.wire.encoding import encode
from raftviz.lab.backends import in_process
from raftviz.lab.cluster.operations import error_text
from raftviz.model.events import OperationReturned, Outcome, Verdict

REPLIES = {
    "text": b"unknown command",
    "empty": b"",
    "binary": b"\x1b[2J\xff" * 100,
    "truncated": kv.encode_answer(kv.Value(True, b"1"))[:-8],
    "number": kv.encode_answer(kv.Number(1)),
}


@pytest.fixture
def start_answering(start_lab, monkeypatch):
    """Return a function that starts a lab whose store works, but answers with the given bytes."""

    async def start(write=None, read=None):
        class Store(kv.KeyValue):
            def apply(self, index, command):
                answer = super().apply(index, command)
                return answer if write is None else write

            def query(self, query):
                return super().query(query) if read is None else read

            def answer_size(self, answer):
                return len(answer)

        monkeypatch.setattr(in_process, "KeyValue", Store)
        lab = await start_lab(servers=1, seed=1)
        await lab.do("\nwait settled")
        return lab

    return start


@pytest.mark.thorough_variants
@pytest.mark.parametrize("reply", REPLIES.values(), ids=REPLIES)
async def test_write_with_an_unusable_answer_has_an_unknown_outcome(start_answering, reply):
    lab = await start_answering(write=reply)
    for command in ("put x 1", "delete x", "put x 2 @1", "put x 3 once", "cas x 3 4"):
        text = await lab.do(command)
        assert text.startswith("the outcome is unknown: S1 answered ")
        assert text.isprintable()
    assert await lab.do("get x") == "x is 4"
    assert not [verdict for verdict in lab.events_of(Verdict) if verdict.violated]


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "reply", [*REPLIES.values(), kv.encode_answer(kv.Done())], ids=[*REPLIES, "done"]
)
async def test_read_with_an_unusable_answer_fails(start_answering, reply):
    lab = await start_answering(read=reply)
    assert (await lab.do("put x 1\nget x")).startswith("nothing was done: S1 answered ")
    assert not [verdict for verdict in lab.events_of(Verdict) if verdict.violated]


async def test_load_continues_after_unusable_answers(start_answering):
    lab = await start_answering(write=b"?", read=b"?")
    await lab.do("load 100/s\nwait 300ms\nload off")
    outcomes = {returned.outcome for returned in lab.events_of(OperationReturned)}
    assert outcomes == {Outcome.UNKNOWN, Outcome.FAILED}


def of_another_type(number):
    return encode(frames.ClientReply(number, frames.SnapshotTaken(0)))


def with_a_bad_root_pointer(number):
    frame = of_another_type(number)
    return frame[:8] + b"\xff" * 8 + frame[16:]


def a_request(number):
    return encode(frames.ClientRequest(number, frames.Read(b"")))


@pytest.mark.parametrize(
    ("wrong_reply", "reason"),
    [
        (of_another_type, "it answered with SnapshotTaken"),
        (with_a_bad_root_pointer, "unreadable frame: "),
        (a_request, "a server may not send ClientRequest"),
    ],
)
async def test_a_wrong_reply_keeps_its_reason(start_answering, monkeypatch, wrong_reply, reason):
    def send_results(self, results):
        for client, _ in results:
            client.connection.send(wrong_reply(client.ids[0]))

    lab = await start_answering()
    monkeypatch.setattr(Replies, "send_results", send_results)
    for command in ("put x 1", "get x", "get x @1"):
        assert reason in await lab.do(command)


def test_an_error_is_not_taken_for_a_wrong_reply_by_its_words():
    error = DeclinedError(1, Refusal.IMPOSSIBLE, "unreadable frame: of a picture")
    assert error_text(error) == "S1 declined (unreadable frame: of a picture)"
