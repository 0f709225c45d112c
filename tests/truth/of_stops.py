"""The claims of the captions that explain a lost election and a leader's snapshot."""

from raft.core import messages as rpc
from tests.truth.claims import claim
from tests.truth.of_elections import saw_higher_term, timed_out
from tests.truth.reality import messages

RUNS = {
    "overtaken candidate": (
        "add 4; add 5; kill 1; timeout 2; wait 5ms; timeout 3; timeout 3; wait 100ms"
    ),
    "late votes": "kill 1; clock 3 x0.1; delay 3 -> 2 400ms; timeout 2; wait 350ms",
    "leader's snapshot": "put y 1; wait 50ms; put y 2; wait 50ms; put y 3; wait 100ms",
    "snapshot on demand": "wait 100ms; snapshot 1",
}


def _was_granted_a_majority_in_vain(real, server):
    requests = messages(real.sent, rpc.RequestVote, src=server.id)
    term = next(request.term for request in requests if request.term < server.term)
    votes = messages(
        real.sent, rpc.RequestVoteReply, dst=server.id, term=term, outcome=rpc.Granted()
    )
    voters = {server.id, *(vote.src for vote in votes)}
    return server.is_majority(voters) and server.id not in real.winners.get(term, ())


@claim("a higher term arrived before its winning votes")
def was_overtaken(real, server):
    return saw_higher_term(real, server) and _was_granted_a_majority_in_vain(real, server)


@claim("it timed out before its winning votes arrived")
def timed_out_too_soon(real, server):
    return timed_out(real, server, "majority") and _was_granted_a_majority_in_vain(real, server)


@claim("{server} committed index {index} and took a snapshot", "it covers the log to there")
def committed_and_compacted(real, server, index):
    return server.alive and server.core.snapshot.index == index <= server.core.commit_index
