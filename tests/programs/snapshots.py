"""A correct Raft with snapshots (§7), and mistakes in it: snapshots.py [BUG]

BUG is a key of ``BUGS``. A server takes a snapshot when it has applied ``--snapshot-entries``
entries since the last one.
"""

import sys

from kv_raft import UNAVAILABLE, Raft


class SnapshotRaft(Raft):
    """The entry with index i is ``log[i - snapshot_index - 1]``."""

    def start(self):
        super().start()
        self.watch("next_index", "match_index", "store")
        self.snapshot_index, self.snapshot_term, self.pairs = self.load("snapshot", (0, 0, []))
        self.commit_index = self.last_applied = self.snapshot_index
        self.store = dict(self.pairs)

    def persist(self):
        snapshot = self.snapshot_index, self.snapshot_term, self.pairs
        self.save(term=self.term, voted_for=self.voted_for, log=self.log, snapshot=snapshot)

    @property
    def last_index(self):
        return self.snapshot_index + len(self.log)

    def entries_after(self, index):
        return self.log[index - self.snapshot_index :]

    def term_at(self, index):
        position = index - self.snapshot_index
        return self.log[position - 1]["term"] if position else self.snapshot_term

    # Snapshots (§7, Figure 13)

    def take_snapshot(self):
        index = self.last_applied
        self.log, self.snapshot_term = self.entries_after(index), self.term_at(index)
        self.snapshot_index, self.pairs = index, list(self.store.items())
        self.persist()

    def send_snapshot(self, peer):
        last = {
            "last_included_index": self.snapshot_index,
            "last_included_term": self.snapshot_term,
        }
        self.send(peer, "install_snapshot", term=self.term, data=self.pairs, **last)

    def on_install_snapshot(self, msg):
        self.observe_term(msg["term"])
        index = msg["last_included_index"]
        if not self.is_stale(msg):
            self.follow(msg.src)
            if self.is_news(index):
                self.install(index, msg["last_included_term"], msg["data"])
        self.reply(msg, "install_snapshot_ok", term=self.term, match_index=index, of=msg["term"])

    def is_news(self, index):
        return index > self.commit_index

    def install(self, index, term, pairs):
        self.log = self.entries_after(index) if self.keeps_suffix(index, term) else []
        self.snapshot_index, self.snapshot_term, self.pairs = index, term, pairs
        self.commit_index = self.last_applied = index
        self.restore()
        self.persist()

    def keeps_suffix(self, index, term):
        return self.has_entry(index, term)

    def restore(self):
        self.store = dict(self.pairs)

    def on_install_snapshot_ok(self, msg):
        self.observe_term(msg["term"])
        if self.role == "leader" and msg["of"] == self.term:
            self.record_match(msg.src, msg["match_index"])

    # The methods of ``Raft`` that count entries

    def start_election(self):
        self.role, self.term, self.leader = "candidate", self.term + 1, None
        self.voted_for, self.votes = self.id, set()
        self.persist()
        self.reset_election_timer()
        last = {"last_log_index": self.last_index, "last_log_term": self.term_at(self.last_index)}
        for peer in self.peers:
            self.send(peer, "request_vote", term=self.term, **last)
        self.count_vote(self.id)

    def is_up_to_date(self, last_term, last_index):
        return (last_term, last_index) >= (self.term_at(self.last_index), self.last_index)

    def become_leader(self):
        self.role, self.leader = "leader", self.id
        self.next_index = dict.fromkeys(self.peers, self.last_index + 1)
        self.match_index = dict.fromkeys(self.peers, 0)
        self.cancel_timer("election")
        self.append(None)
        self.send_heartbeats()
        self.advance_commit_index()

    def send_entries(self, peer):
        previous = self.next_index[peer] - 1
        if previous < self.snapshot_index:
            self.send_snapshot(peer)
            return
        self.send(
            peer,
            "append_entries",
            term=self.term,
            prev_log_index=previous,
            prev_log_term=self.term_at(previous),
            entries=self.entries_after(previous)[: self.max_entries],
            leader_commit=self.commit_index,
        )

    def advance_commit_index(self):
        for index in range(self.last_index, self.commit_index, -1):
            replicas = 1 + sum(match >= index for match in self.match_index.values())
            if self.may_commit(index, replicas):
                self.commit(index)
                return

    def has_entry(self, index, term):
        """Entries in the snapshot are committed, so they match those of any current leader."""
        is_in_log = index <= self.last_index
        return index < self.snapshot_index or (is_in_log and self.term_at(index) == term)

    def retry_index(self, refused):
        return self.last_index + 1 if refused > self.last_index else self.commit_index + 1

    def merge(self, previous, entries):
        for index, entry in enumerate(entries, previous + 1):
            if not self.has_entry(index, entry["term"]):
                self.log[index - self.snapshot_index - 1 :] = [entry]

    def submit(self, request):
        if self.role != "leader":
            self.reply(request, "error", code=UNAVAILABLE, text="not the leader")
            return
        self.append({name: value for name, value in request.items() if name != "msg_id"})
        self.waiting[self.last_index, self.term] = request
        for peer in self.peers:
            self.send_entries(peer)
        self.advance_commit_index()

    def commit(self, index):
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            entry = self.log[self.last_applied - self.snapshot_index]
            self.last_applied += 1
            if entry["op"] is not None:
                kind, fields = self.execute(entry["op"])
                if request := self.take_request(self.last_applied, entry["term"]):
                    self.reply(request, kind, **fields)
        if 0 < self.snapshot_entries <= self.last_applied - self.snapshot_index:
            self.take_snapshot()


class KeepsOldStore(SnapshotRaft):
    """Installs a snapshot without resetting the state machine (step 8 of Figure 13)."""

    def restore(self):
        pass


class SnapshotNotPersisted(SnapshotRaft):
    """Saves the shortened log, but not the snapshot that replaced its start."""

    persist = Raft.persist


class InstallNotPersisted(SnapshotRaft):
    """Acknowledges a leader's snapshot, but leaves saving it to the next request."""

    def install(self, index, term, pairs):
        self.persist = lambda: None
        super().install(index, term, pairs)
        del self.persist


class InstallsStaleSnapshot(SnapshotRaft):
    """Installs a snapshot that arrives again, and so rolls its store back.

    It keeps its indexes, so the entries after the snapshot are never applied again.
    """

    def on_install_snapshot(self, msg):
        if not self.is_stale(msg) and msg["last_included_index"] < self.last_applied:
            self.store = dict(msg["data"])
        super().on_install_snapshot(msg)


class AcceptsOlderSnapshot(SnapshotRaft):
    """Takes any snapshot of its leader, even one that is older than its own."""

    def is_news(self, index):
        return True

    def keeps_suffix(self, index, term):
        return index >= self.snapshot_index and super().keeps_suffix(index, term)


class KeepsConflictingSuffix(SnapshotRaft):
    """Keeps the entries after a snapshot without comparing terms (step 6 of Figure 13)."""

    def keeps_suffix(self, index, term):
        return True


class KeepsConflictingEntry(SnapshotRaft):
    """Keeps its own entry at a snapshot's last index, even if that has another term.

    This is the mistake of a log whose first element stands for the snapshot. The reports look
    right, but the follower refuses every AppendEntries until it gets a later snapshot.
    """

    kept_index = kept_term = None

    def install(self, index, term, pairs):
        own_term = self.term_at(index) if index <= self.last_index else term
        super().install(index, term, pairs)
        self.kept_index, self.kept_term = index, own_term

    def term_at(self, index):
        return self.kept_term if index == self.kept_index else super().term_at(index)


class DropsMatchingSuffix(SnapshotRaft):
    """Discards its log for a repeated snapshot, with later entries that it has acknowledged."""

    def is_news(self, index):
        return index >= self.snapshot_index

    def keeps_suffix(self, index, term):
        return False


class OmitsFalsyValues(SnapshotRaft):
    """Leaves the keys whose value is 0 or empty out of a snapshot."""

    def take_snapshot(self):
        super().take_snapshot()
        self.pairs = [(key, value) for key, value in self.pairs if value]
        self.persist()


BUGS = {
    "keeps-old-store": KeepsOldStore,
    "snapshot-not-persisted": SnapshotNotPersisted,
    "install-not-persisted": InstallNotPersisted,
    "installs-stale-snapshot": InstallsStaleSnapshot,
    "accepts-older-snapshot": AcceptsOlderSnapshot,
    "keeps-conflicting-suffix": KeepsConflictingSuffix,
    "keeps-conflicting-entry": KeepsConflictingEntry,
    "drops-matching-suffix": DropsMatchingSuffix,
    "omits-falsy-values": OmitsFalsyValues,
}

if __name__ == "__main__":
    (BUGS[sys.argv[1]] if sys.argv[1:] else SnapshotRaft)().run()
