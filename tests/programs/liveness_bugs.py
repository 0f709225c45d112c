"""Mistakes that stop all progress, but violate no invariant: liveness_bugs.py NAME"""

import sys

import bugs  # noqa: F401 - its classes can be named too
from kv_raft import UNAVAILABLE, Raft
from snapshots import SnapshotRaft


class NeverBacksUp(Raft):
    """Ignores a rejection of its entries."""

    def on_append_entries_ok(self, msg):
        self.observe_term(msg["term"])
        if msg["success"]:
            super().on_append_entries_ok(msg)


class AsksInOldTerm(Raft):
    """Copies the term into its RequestVote before it raises it."""

    def send(self, dest, kind, /, **fields):
        if kind == "request_vote":
            fields["term"] -= 1
        super().send(dest, kind, **fields)


class StopsAtOldEntry(Raft):
    """Commits nothing while an entry of an earlier term is uncommitted, even after a restart."""

    def may_commit(self, index, replicas):
        is_first_current = self.term_at(self.commit_index + 1) == self.term
        return is_first_current and super().may_commit(index, replicas)


class NoHeartbeats(Raft):
    """A leader sends only when it has a new entry."""

    def send_heartbeats(self):
        pass


class OneTimeout(Raft):
    """Sets its election timer only at the start."""

    def reset_election_timer(self):
        if self.term == 0:
            super().reset_election_timer()


class CampaignsOnce(Raft):
    """A candidate has no election timer."""

    def start_election(self):
        super().start_election()
        self.cancel_timer("election")


class KeepsVote(Raft):
    """Does not clear its vote in a new term."""

    def observe_term(self, term):
        vote = self.voted_for
        super().observe_term(term)
        self.voted_for = vote


class ResetsAtRefusal(Raft):
    """Resets its election timer at every request for a vote. S3 has the shortest timeout."""

    def on_request_vote(self, msg):
        super().on_request_vote(msg)
        self.reset_election_timer()

    def reset_election_timer(self):
        self.set_timer("election", 0.15 if self.id == "n3" else 0.3, self.start_election)


class NoTimerAfterLeading(Raft):
    """Never sets its election timer again once it has been the leader."""

    has_led = False

    def become_leader(self):
        self.has_led = True
        super().become_leader()

    def reset_election_timer(self):
        if not self.has_led:
            super().reset_election_timer()


class IgnoresTermOfReply(Raft):
    """A leader does not look at the term of a rejection, and a candidate does not try again."""

    def start_election(self):
        super().start_election()
        self.cancel_timer("election")

    def on_append_entries_ok(self, msg):
        if msg["term"] <= self.term:
            super().on_append_entries_ok(msg)


class WrongPreviousTerm(Raft):
    """Sends its current term as prevLogTerm, and does not back up."""

    def retry_index(self, refused):
        return refused + 1

    def send(self, peer, kind, **fields):
        if fields.get("prev_log_index"):
            fields["prev_log_term"] = self.term
        super().send(peer, kind, **fields)


class RejectsLastEntry(Raft):
    """Is off by one in the consistency check."""

    def has_entry(self, index, term):
        return index == 0 or (index < len(self.log) and super().has_entry(index, term))

    def retry_index(self, refused):
        return refused + 1


class HintsTooHigh(Raft):
    """Rejects an index, and asks the leader to go on after it."""

    def retry_index(self, refused):
        return refused + 1


class AcknowledgesTooMuch(Raft):
    """S3 answers a mismatch with a success once. A leader never goes back behind a success."""

    has_lied = False

    def refuse_entries(self, msg, retry_index):
        if self.id == "n3" and not self.has_lied:
            self.has_lied = True
            self.reply(msg, "append_entries_ok", term=self.term, success=True, match=4)
        else:
            super().refuse_entries(msg, retry_index)

    def acknowledged_index(self, reply):
        return reply.get("match") or reply["match_index"]

    def on_append_entries_ok(self, msg):
        if msg["success"] or msg["retry_index"] > self.match_index[msg.src]:
            super().on_append_entries_ok(msg)


class SendsNoCommit(Raft):
    """Leaves leaderCommit at 0."""

    def send(self, peer, kind, **fields):
        if "leader_commit" in fields:
            fields["leader_commit"] = 0
        super().send(peer, kind, **fields)


class IgnoresCommit(Raft):
    """A follower does not look at leaderCommit."""

    def follow_commit(self, leader_commit, last_new):
        pass


class RefusesEqualLog(Raft):
    """Votes only for a log that is more up-to-date than its own."""

    def is_up_to_date(self, last_term, last_index):
        return (last_term, last_index) > (self.term_at(len(self.log)), len(self.log))


class IgnoresOwnVote(Raft):
    """Does not count its own vote."""

    def count_vote(self, voter):
        if voter != self.id:
            super().count_vote(voter)


class NeverCommits(Raft):
    """Does not count its own copy of an entry."""

    def may_commit(self, index, replicas):
        return super().may_commit(index, replicas - 1)


class NeverApplies(Raft):
    """Only raises its commit index."""

    def commit(self, index):
        self.commit_index = max(self.commit_index, index)


class GuessesLog(Raft):
    """Correct, but declares its log a guess, so that only its messages show its progress."""

    def start(self):
        self.send("lab", "guessed")
        Raft.start(self)


class GuessesAndNeverCommits(Raft):
    """Does so too, and commits nothing."""

    start = GuessesLog.start

    def may_commit(self, index, replicas):
        return False


class GuessesAndNeverApplies(Raft):
    """Does so too, and only raises its commit index."""

    start = GuessesLog.start
    commit = NeverApplies.commit


class NeverAnswers(Raft):
    """Does not find the request of an applied entry."""

    def take_request(self, index, term):
        return None


class RefusesReads(Raft):
    """Takes itself for a follower whenever a client reads."""

    def on_read(self, msg):
        self.reply(msg, "error", code=UNAVAILABLE)


class RepeatsSnapshot(Raft):
    """Sends a snapshot in place of entries, and ignores the reply."""

    def send_entries(self, peer):
        self.send(peer, "install_snapshot", term=self.term, last_included_index=0)

    def on_install_snapshot(self, msg):
        self.observe_term(msg["term"])
        self.follow(msg.src)
        self.reply(msg, "install_snapshot_ok", term=self.term)

    def on_install_snapshot_ok(self, msg):
        pass


class RejectsEndOfSnapshot(SnapshotRaft):
    """Takes a snapshot at every commit, and then does not recognise the last entry in it."""

    def commit(self, index):
        self.snapshot_entries = 1
        super().commit(index)

    def has_entry(self, index, term):
        return not 0 < index == self.snapshot_index and super().has_entry(index, term)


class Crawls(Raft):
    """Correct, but backs up by one entry only with every fourth heartbeat."""

    rejections = 0

    def on_append_entries_ok(self, msg):
        self.observe_term(msg["term"])
        if msg["success"]:
            super().on_append_entries_ok(msg)
        elif self.role == "leader" and self.is_current(msg):
            self.rejections += 1
            if self.rejections % 4 == 0:
                self.next_index[msg.src] = max(self.next_index[msg.src] - 1, 1)


class RetriesLate(Raft):
    """Correct, but has one request with entries outstanding for each follower, and retries late.

    Its heartbeats are separate and empty, and only the term of their replies counts.
    """

    RETRY_HEARTBEATS = 280  # 14 s

    def become_leader(self):
        self.heartbeats_until_retry = dict.fromkeys(self.peers, 0)
        super().become_leader()

    def send_heartbeats(self):
        for peer in self.peers:
            self.heartbeats_until_retry[peer] -= 1
            previous = self.next_index[peer] - 1
            position = {"prev_log_index": previous, "prev_log_term": self.term_at(previous)}
            self.send(peer, "heartbeat", term=self.term, entries=[], **position)
        super().send_heartbeats()

    def on_heartbeat(self, msg):
        self.observe_term(msg["term"])
        if not self.is_stale(msg):
            self.follow(msg.src)
        matches = self.has_entry(msg["prev_log_index"], msg["prev_log_term"])
        self.reply(msg, "heartbeat_ok", term=self.term, success=matches)

    def on_heartbeat_ok(self, msg):
        self.observe_term(msg["term"])

    def send_entries(self, peer):
        if self.heartbeats_until_retry[peer] <= 0 and self.next_index[peer] <= len(self.log):
            self.heartbeats_until_retry[peer] = self.RETRY_HEARTBEATS
            super().send_entries(peer)

    def on_append_entries_ok(self, msg):
        if self.role == "leader" and self.is_current(msg):
            self.heartbeats_until_retry[msg.src] = 0
        super().on_append_entries_ok(msg)


class StoresNothing(Raft):
    """As a follower, neither stores nor answers a request with entries once it has an entry."""

    kept = 1

    def on_append_entries(self, msg):
        self.observe_term(msg["term"])
        self.follow(msg.src)
        if len(self.log) < self.kept or not msg["entries"]:
            super().on_append_entries(msg)


class ReportsNoEntry(Raft):
    """Does so from the start, and so looks like a follower that never reports its log."""

    kept = 0
    on_append_entries = StoresNothing.on_append_entries


class AsksOnlyOneServer(Raft):
    """Sends its requests for votes to a single server."""

    def send(self, dest, kind, /, **fields):
        if kind != "request_vote" or dest == "n3":
            super().send(dest, kind, **fields)


class RefusesByAnotherName(Raft):
    """Refuses every vote, in a reply whose type the lab does not recognise."""

    def on_request_vote(self, msg):
        self.observe_term(msg["term"])
        self.reply(msg, "nay", term=self.term)

    def on_nay(self, msg):
        self.observe_term(msg["term"])


class CampaignsAfterVoting(Raft):
    """Starts an election before the first heartbeat of the leader that it has voted for."""

    def on_request_vote(self, msg):
        super().on_request_vote(msg)
        self.set_timer("election", 0.015, self.start_election)


class CountsFromZeroAndNeverBacksUp(Raft):
    """Numbers the entries in its requests from 0, and ignores a rejection."""

    def send(self, dest, kind, /, **fields):
        if kind == "append_entries":
            fields["prev_log_index"] -= 1
        super().send(dest, kind, **fields)

    def on_append_entries(self, msg):
        msg["prev_log_index"] += 1
        super().on_append_entries(msg)

    def on_append_entries_ok(self, msg):
        self.observe_term(msg["term"])
        if msg["success"]:
            super().on_append_entries_ok(msg)


if __name__ == "__main__":
    programs = *Raft.__subclasses__(), RejectsEndOfSnapshot
    {program.__name__: program for program in programs}[sys.argv[1]]().run()
