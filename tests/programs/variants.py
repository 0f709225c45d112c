"""Correct servers that differ from ``kv_raft.py`` as students' servers do: variants.py NAME...

Each docstring says why the variant is still correct. A combination is correct only if its parts do
not depend on what another replaces. The classes after the comment "Bugs" are not correct.
"""

import random
import sys
from functools import partial

from kv_raft import UNAVAILABLE, Raft

OUTCOME_UNKNOWN = 13


def unwrap(msg, field):
    """Return a field of a message as a message from the same sender."""
    inner = type(msg)(msg[field])
    inner.src = msg.src
    return inner


class Forwards(Raft):
    """A follower passes requests on to its leader.

    A request travels at most one hop, and only its last receiver appends or refuses it. Like
    Maelstrom's demo, this relies on a network that does not duplicate a client's request.
    """

    def submit(self, request):
        if self.role != "leader" and self.leader and not request.get("forwarded"):
            request["forwarded"] = True
            self.forward(request, self.leader)
        else:
            super().submit(request)


class Proxies(Raft):
    """A follower asks its leader in a message of its own, and relays the answer.

    The network may duplicate that message. A leader appends it only if its log lacks the token, so
    by Log Matching no log has it twice. Other servers stay silent: a copy may have been committed.
    """

    def start(self):
        self.relayed = {}
        super().start()

    def submit(self, request):
        if self.role == "leader" or not self.leader:
            super().submit(request)
        else:
            token = random.getrandbits(48)
            self.relayed[token] = request
            self.send(self.leader, "proxy", request={**request, "msg_id": token, "token": token})

    def on_proxy(self, msg):
        request = unwrap(msg, "request")
        tokens = (entry["op"].get("token") for entry in self.log if entry["op"])
        if self.role == "leader" and request["token"] not in tokens:
            self.submit(request)

    def on_error(self, answer):
        if request := self.relayed.pop(answer.pop("in_reply_to"), None):
            self.reply(request, answer.pop("type"), **answer)

    on_read_ok = on_write_ok = on_cas_ok = on_error


class HoldsRequests(Raft):
    """Keeps requests while it knows no leader, and then appends or refuses them.

    A client cannot tell that from a slow network.
    """

    held = ()

    def submit(self, request):
        if self.leader:
            super().submit(request)
        else:
            self.held += (request,)

    def release(self):
        held, self.held = self.held, ()
        for request in held:
            self.submit(request)

    def follow(self, leader):
        super().follow(leader)
        self.release()

    def become_leader(self):
        super().become_leader()
        self.release()


class GivesUpOnRequests(Raft):
    """A deposed leader answers its waiting clients with an error that promises nothing."""

    def observe_term(self, term):
        if term > self.term:
            for request in self.waiting.values():
                self.reply(request, "error", code=OUTCOME_UNKNOWN, text="lost the leadership")
            self.waiting.clear()
        super().observe_term(term)


class RefusesLostRequests(Raft):
    """Tells a client to retry once another entry is committed at the index of its own.

    Only one entry is ever committed at an index, so the request can no longer take effect.
    """

    def commit(self, index):
        super().commit(index)
        for lost in [place for place in self.waiting if place[0] <= self.last_applied]:
            self.reply(self.waiting.pop(lost), "error", code=UNAVAILABLE, text="overwritten")


class ReadIndex(Raft):
    """Answers reads without the log (thesis §6.4).

    A read starts a round. It is answered once the leader has committed an entry of its term, and a
    majority has answered that round or a later one in this term. So no later leader had been
    elected when the read arrived, and the store has every write that was acknowledged by then.
    """

    def become_leader(self):
        self.round, self.reads, self.answered = 0, [], dict.fromkeys(self.peers, 0)
        super().become_leader()

    def send(self, dest, kind, /, **fields):
        if kind == "append_entries":
            fields["round"] = [self.term, self.round]
        super().send(dest, kind, **fields)

    def reply(self, request, kind, /, **fields):
        if kind == "append_entries_ok":
            fields["round"] = request["round"]
        super().reply(request, kind, **fields)

    def on_read(self, msg):
        if self.role == "leader":
            self.round += 1
            self.reads.append((self.round, msg))
            self.send_heartbeats()
            self.answer_reads()
        else:
            self.submit(msg)

    def on_append_entries_ok(self, msg):
        super().on_append_entries_ok(msg)
        term, number = msg["round"]
        if self.role == "leader" and term == self.term:
            self.answered[msg.src] = max(self.answered[msg.src], number)
            self.answer_reads()

    def answer_reads(self):
        while self.reads and self.is_confirmed(self.reads[0][0]):
            _, request = self.reads.pop(0)
            kind, fields = self.execute(request)
            self.reply(request, kind, **fields)

    def is_confirmed(self, number):
        servers = 1 + sum(answered >= number for answered in self.answered.values())
        return self.is_majority(servers) and self.term_at(self.commit_index) == self.term


class WithoutNoOp(Raft):
    """Follows Figure 2. Reads go through the log, so any request commits the older entries."""

    appends_no_op = False


class OneEntry(Raft):
    """Sends one entry at a time, and the next on its acknowledgement. More is only faster."""

    max_entries = 1


class BacksOffByOne(Raft):
    """After a refusal, lowers nextIndex by one and waits for the next heartbeat.

    That is Figure 2, which sets no time for the retry. It reaches the common prefix in the end.
    """

    def on_append_entries_ok(self, msg):
        if self.role == "leader" and self.is_current(msg) and not msg["success"]:
            self.next_index[msg.src] = max(self.next_index[msg.src] - 1, 1)
        else:
            super().on_append_entries_ok(msg)


class Batches(Raft):
    """Sends entries only with its heartbeats, all at once. That delays them, as a network may."""

    max_entries = 1_000_000
    is_heartbeat = False

    def send_heartbeats(self):
        self.is_heartbeat = True
        super().send_heartbeats()
        self.is_heartbeat = False

    def send_entries(self, peer):
        if self.is_heartbeat:
            super().send_entries(peer)


class Pipelines(Raft):
    """Raises nextIndex when it sends (thesis §10.2.2).

    Commitment depends only on matchIndex. After a loss, the follower refuses the next request or
    heartbeat, which lowers nextIndex again.
    """

    def send_entries(self, peer):
        super().send_entries(peer)
        self.next_index[peer] = min(self.next_index[peer] + self.max_entries, len(self.log) + 1)

    def record_match(self, peer, index):
        super().record_match(peer, index)
        if self.next_index[peer] <= len(self.log):
            self.send_entries(peer)


class ResendsWholeLog(Raft):
    """Answers a refusal with its whole log, which follows index 0 and so always matches.

    The follower keeps the entries that it already has, as after any repeated request.
    """

    max_entries = 1_000_000

    def retry_index(self, refused):
        return 1


class AnnouncesCommits(Raft):
    """Sends heartbeats as soon as its commit index rises. A leader may send them at any time."""

    def advance_commit_index(self):
        before = self.commit_index
        super().advance_commit_index()
        if self.commit_index > before:
            self.send_heartbeats()


class SavesCommitIndex(Raft):
    """Restores its commit index and its store at a restart. What was committed stays so."""

    def start(self):
        super().start()
        self.commit(self.load("commit", 0))

    def commit(self, index):
        super().commit(index)
        self.save(commit=self.commit_index)


class CommitIndexFalls(OneEntry):
    """Follows rule 5 of AppendEntries word for word, and backs up by a whole term.

    Its commit index may fall, but only to a committed entry, and nothing is applied twice.
    """

    def follow_commit(self, leader_commit, last_new):
        if leader_commit > self.commit_index:
            self.commit_index = 0
            self.commit(min(leader_commit, last_new))

    def retry_index(self, refused):
        if refused > len(self.log):
            return len(self.log) + 1
        return [entry["term"] for entry in self.log].index(self.term_at(refused)) + 1


class Slow(Raft):
    """Ignores the lab's timeouts, and uses those of Maelstrom's tutorial.

    Safety does not depend on timing, and a heartbeat still comes before the shortest timeout.
    """

    def start(self):
        self.election_timeout, self.heartbeat_interval = (2, 4), 1
        super().start()


class UniqueTerms(Raft):
    """A candidate takes the next term that ends in its own number, as with Paxos's ballots.

    That equals a series of elections whose requests were all lost.
    """

    terms_per_round = 10

    def start_election(self):
        own_digit = sorted([self.id, *self.peers]).index(self.id)
        next_round = self.term // self.terms_per_round + 1
        self.term = next_round * self.terms_per_round + own_digit - 1  # the election adds one
        super().start_election()


class ResetsTimerOnAnyTerm(Raft):
    """Restarts its election timer on any higher term, as etcd and Maelstrom's demo do.

    A candidate that cannot win delays the others. But all then draw a new timeout, so with equal
    clocks a server that can win is soon the first.
    """

    def observe_term(self, term):
        if term > self.term:
            self.reset_election_timer()
        super().observe_term(term)


class RepeatsVoteRequests(Raft):
    """A candidate asks again for the votes that it lacks (§5.1). It counts each voter once."""

    def start_election(self):
        super().start_election()
        self.set_timer("ask", self.heartbeat_interval, self.ask_again)

    def ask_again(self):
        if self.role == "candidate":
            last = {"last_log_index": len(self.log), "last_log_term": self.term_at(len(self.log))}
            for peer in self.peers:
                if peer not in self.votes:
                    self.send(peer, "request_vote", term=self.term, **last)
            self.set_timer("ask", self.heartbeat_interval, self.ask_again)


class RefusesSilently(Raft):
    """Answers neither a candidate that it denies nor a leader of an older term.

    That equals the loss of those replies. The highest term still spreads: its server either leads,
    or times out and asks for votes.
    """

    def reply(self, request, kind, /, **fields):
        is_stale = kind == "append_entries_ok" and self.is_stale(request)
        if not is_stale and fields.get("vote_granted", True):
            super().reply(request, kind, **fields)


class CheckQuorum(Raft):
    """A leader steps down if no majority answers within an election timeout (thesis §6.2).

    It keeps its term and its vote, so this equals a restart.
    """

    def become_leader(self):
        super().become_leader()
        self.await_quorum()

    def await_quorum(self):
        self.active = {self.id}
        self.set_timer("quorum", self.election_timeout[1], self.check_quorum)

    def on_append_entries_ok(self, msg):
        super().on_append_entries_ok(msg)
        if self.role == "leader" and self.is_current(msg):
            self.active.add(msg.src)

    def check_quorum(self):
        if self.role == "leader" and self.is_majority(len(self.active)):
            self.await_quorum()
        elif self.role == "leader":
            self.cancel_timer("heartbeat")
            self.follow(None)


class Polls(Raft):
    """Has pre-votes under other names, and ignores candidates while it hears from a leader.

    Both only prevent elections (thesis §9.6, §4.2.3), and neither does once the leader is silent.
    """

    heard, supporters = -1000, frozenset()

    def follow(self, leader):
        self.heard = self.now
        super().follow(leader)

    def has_leader(self):
        return self.role == "leader" or self.now - self.heard < self.election_timeout[0]

    def start_election(self):
        self.supporters = {self.id}
        self.reset_election_timer()
        last = [self.term_at(len(self.log)), len(self.log)]
        for peer in self.peers:
            self.send(peer, "poll", term=self.term + 1, last=last)

    def on_poll(self, msg):
        agrees = not self.has_leader() and self.is_up_to_date(*msg["last"])
        self.reply(msg, "opinion", term=self.term, asked=msg["term"], agrees=agrees)

    def on_opinion(self, msg):
        self.observe_term(msg["term"])
        if msg["agrees"] and msg["asked"] == self.term + 1 and not self.has_leader():
            self.supporters |= {msg.src}
            if self.is_majority(len(self.supporters)):
                self.supporters = frozenset()
                super().start_election()

    def on_request_vote(self, msg):
        if not self.has_leader():
            super().on_request_vote(msg)


class PreVote(Polls):
    """Sends its pre-votes as RequestVote with a flag, and considers every real candidate.

    A granted pre-vote looks like a vote, but changes no term or vote and is not counted as one.
    """

    def send(self, dest, kind, /, **fields):
        if kind == "poll":
            super().send(dest, "request_vote", pre_vote=True, **fields)
        elif kind == "opinion":
            super().send(
                dest, "request_vote_ok", pre_vote=True, vote_granted=fields["agrees"], **fields
            )
        else:
            super().send(dest, kind, **fields)

    def on_request_vote(self, msg):
        (Polls.on_poll if "pre_vote" in msg else Raft.on_request_vote)(self, msg)

    def on_request_vote_ok(self, msg):
        (Polls.on_opinion if "pre_vote" in msg else Raft.on_request_vote_ok)(self, msg)


class LeaderSavesLate(Raft):
    """A leader commits on a majority of the others, or else saves first (thesis §10.2.1).

    It counts itself only for what it has saved, so a committed entry is on a majority of disks.
    """

    def append(self, op):
        self.log.append({"term": self.term, "op": op})

    def send_heartbeats(self):
        self.persist()
        self.saved = len(self.log)
        super().send_heartbeats()
        self.advance_commit_index()

    def may_commit(self, index, replicas):
        return super().may_commit(index, replicas - (index > self.saved))


class ClearsVoteInMemory(Raft):
    """Resets ``voted_for`` once it knows the leader, but keeps it on disk and votes no more.

    A restart brings the vote back, so it never grants two in a term.
    """

    def persist(self):
        kept = self.load("voted_for") if self.leader else None
        self.save(term=self.term, voted_for=self.voted_for or kept, log=self.log)

    def follow(self, leader):
        self.voted_for = None
        super().follow(leader)

    def may_vote_for(self, candidate):
        return not self.leader and super().may_vote_for(candidate)


class OtherNames(Raft):
    """Wraps its messages to other servers, so that the lab recognises no type and no field."""

    def send(self, dest, kind, /, **fields):
        if dest in self.peers:
            super().send(dest, "packet", payload={"type": kind, **fields})
        else:
            super().send(dest, kind, **fields)

    def on_packet(self, packet):
        msg = unwrap(packet, "payload")
        getattr(self, f"on_{msg['type']}")(msg)


class ReportsRarely(Raft):
    """Skips most reports. Each one that it sends is true, and its Raft is unchanged."""

    def _state_changes(self):
        return {} if self._reported and random.random() < 0.6 else super()._state_changes()


class ReportsLate(Raft):
    """Reports the state that it had before each message or timer. Its Raft is unchanged."""

    def _call(self, handler, *arguments):
        if self._reported:
            super()._call(lambda: None)
            handler(*arguments)
        else:
            super()._call(handler, *arguments)


class ReportsNoLog(Raft):
    """Reports its elections, but neither its log nor an index. Its Raft is unchanged."""

    def _state_changes(self):
        shown = ("role", "term", "voted_for", "leader", "election_at")
        return {name: value for name, value in super()._state_changes().items() if name in shown}


class ReportsOnlyRole(Raft):
    """Reports no term, so that two leaders may appear to share one. Its Raft is unchanged."""

    def _state_changes(self):
        return {"role": self.role}


class ReportsNoCommit(Raft):
    """Reports its log, but no index. Its Raft is unchanged."""

    def _state_changes(self):
        changes = super()._state_changes().items()
        return {name: value for name, value in changes if name not in ("commit", "applied")}


class ReportsNoRole(Raft):
    """Reports everything but its role. Its Raft is unchanged."""

    def _state_changes(self):
        return {name: value for name, value in super()._state_changes().items() if name != "role"}


class ReportsFirstEntry(ReportsNoLog):
    """Its first report has an entry, as that of a server with old data. Its Raft is unchanged."""

    def _state_changes(self):
        log = {} if self._reported else {"log": [{"term": 1, "op": None}]}
        return super()._state_changes() | log


class IgnoresTimeout(Raft):
    """Like a server whose election timer has another name. The timer still expires by itself."""

    def _dispatch(self, msg):
        if msg["type"] != "timeout":
            super()._dispatch(msg)


# Bugs


class CountsOldEntries(Raft):
    """The bug of Figure 8 in a server that does append a no-op."""

    def may_commit(self, index, replicas):
        return self.is_majority(replicas)


class KeepsMatchIndex(Raft):
    """Keeps the matchIndex of its previous term as leader."""

    def become_leader(self):
        old = getattr(self, "match_index", None)
        super().become_leader()
        self.match_index = old or self.match_index


class NoTimerAfterStepDown(Raft):
    """A leader that steps down does not start its election timer."""

    def observe_term(self, term):
        steps_down = self.role == "leader" and term > self.term
        super().observe_term(term)
        if steps_down:
            self.cancel_timer("election")


class HidesItsLosses(Raft):
    """Saves and reports nothing, and its error for a missing key has no code."""

    def persist(self):
        pass

    def _state_changes(self):
        return {}

    def execute(self, op):
        kind, fields = super().execute(op)
        return kind, {} if kind == "error" else fields


class SendsOneHeartbeat(Raft):
    """A leader announces itself, and is silent from then on."""

    def send_heartbeats(self):
        super().send_heartbeats()
        self.cancel_timer("heartbeat")


class ServesNoWrites(Raft):
    """Has no handler for writes, as a program at the stage of elections."""

    on_write = None


class DelaysErrors(Raft):
    """Answers late with an error. Otherwise a client would retry thousands of times in a stage."""

    def reply(self, request, kind, /, **fields):
        send = partial(super().reply, request, kind, **fields)
        if kind == "error":
            self.set_timer(f"error for {request.src}", 0.4, send)
        else:
            send()


type("Variant", tuple(globals()[name] for name in sys.argv[1:]), {})().run()
