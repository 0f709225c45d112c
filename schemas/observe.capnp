@0x9262f35123499f7a;
# The events that a server sends to an observer, and the observer's control frames.
#
# A server emits each event after the change has happened in memory. Applying the events in order to
# a ServerState gives the server's exact state. All times are in seconds.

using Names = import "names.capnp";
$Names.cxxNamespace("raft::protocol");
$Names.goPackage("protocol");
$Names.goImport("raft/protocol");
$Names.javaPackage("raft");
$Names.javaOuterClassname("Observe");

using Messages = import "messages.capnp";

struct Observation {
  virtualTime @0 :Float64;
  # The cluster's clock, see SetClock.
  monotonicTime @1 :Float64;
  # The host's monotonic clock, which all of its processes share.
  event :union {
    serverState @2 :ServerState;
    observationsLost @3 :ObservationsLost;
    unused4 @4 :Void;
    roleChanged @5 :RoleChanged;
    termChanged @6 :TermChanged;
    voteCast @7 :VoteCast;
    voteReceived @8 :VoteReceived;
    leaderChanged @9 :LeaderChanged;
    timerArmed @10 :TimerArmed;
    entriesAppended @11 :EntriesAppended;
    entriesTruncated @12 :EntriesTruncated;
    commitAdvanced @13 :CommitAdvanced;
    applied @14 :Applied;
    progressChanged @15 :ProgressChanged;
    messageIgnored @16 :MessageIgnored;
    preVoteCast @17 :PreVoteCast;
    preVoteReceived @18 :PreVoteReceived;
    configurationChanged @19 :ConfigurationChanged;
    logCompacted @20 :LogCompacted;
    snapshotSent @21 :SnapshotSent;
    snapshotInstalled @22 :SnapshotInstalled;
    transferChanged @23 :TransferChanged;
    promisesForgotten @24 :PromisesForgotten;
    diskBusy @25 :DiskBusy;
    ruleApplied @26 :RuleApplied;
    diskSynced @27 :DiskSynced;
    machineReport @28 :MachineReport;
    leaseChanged @29 :LeaseChanged;
    readServed @30 :ReadServed;
    commandSkipped @31 :CommandSkipped;
  }
}

# --- A server's whole state -----------------------------------------------------------------

struct ServerState {
  # The first observation. It is resent after ObservationsLost.

  server @0 :UInt64;
  pid @1 :UInt64;
  address @2 :Text;
  role @3 :UInt16;
  # 0 follower, 1 candidate, 2 leader, 3 pre-candidate.
  term @4 :UInt64;
  votedFor @5 :UInt64;
  leader @6 :UInt64;
  firstIndex @7 :UInt64;
  # The index of the first of the entries; 0 means 1.
  entries @8 :Messages.Entries;
  commitIndex @9 :UInt64;
  lastApplied @10 :UInt64;
  votes @11 :List(UInt64);
  # The voters that granted this candidate their vote.
  progress @12 :List(FollowerProgress);
  timerKind @13 :UInt16;
  # 0 election, 1 heartbeat.
  timerDeadline @14 :Float64;
  # Virtual time; 0 with no timer armed.
  timerInterval @15 :Float64;
  snapshotTerm @16 :UInt64;
  # The term of the entry before firstIndex, which a snapshot covers (0: there is none).
  configuration @17 :ConfigurationChanged;
  forgotten @18 :Bool;
  # As in PromisesForgotten.
  diskBusyUntil @19 :Float64;
  # As in DiskBusy.
}

struct FollowerProgress {
  # nextIndex and matchIndex of one follower (Figure 2, leaders' volatile state).

  follower @0 :UInt64;
  nextIndex @1 :UInt64;
  matchIndex @2 :UInt64;
  forgotten @3 :Bool;
  # The follower lost its disk: it receives entries, but does not count toward a majority.
}

struct ObservationsLost {
  # The observer read too slowly: count observations were dropped; a ServerState follows.

  count @0 :UInt64;
}

# --- Events of the core ---------------------------------------------------------------------

struct RoleChanged {
  role @0 :UInt16;
  # 0 follower, 1 candidate, 2 leader, 3 pre-candidate.
  term @1 :UInt64;
  reason @2 :UInt16;
  # 0 started, 1 election timeout, 2 requested by the user, 3 won the election, 4 saw a higher term,
  # 5 a leader of this term exists, 6 won the pre-vote, 7 lost contact with the majority,
  # 8 leadership transfer, 9 removed from the cluster, 10 lost its disk,
  # 11 reported by a program that gives no reason.
}

struct TermChanged {
  # currentTerm increased, and votedFor is cleared.

  term @0 :UInt64;
}

struct VoteCast {
  # The server granted or denied a vote. If it granted it, votedFor is now the candidate.

  term @0 :UInt64;
  candidate @1 :UInt64;
  outcome @2 :Messages.VoteOutcome;
}

struct VoteReceived {
  # A candidate received a vote or a denial. Its own vote is reported first.

  term @0 :UInt64;
  voter @1 :UInt64;
  outcome @2 :Messages.VoteOutcome;
}

struct LeaderChanged {
  # The server's known leader of the term changed; 0: it knows of none.

  term @0 :UInt64;
  leader @1 :UInt64;
}

struct TimerArmed {
  # The server's single timer was reset to fire after interval, at deadline (virtual time).

  kind @0 :UInt16;
  # 0 election, 1 heartbeat.
  deadline @1 :Float64;
  interval @2 :Float64;
}

struct EntriesAppended {
  firstIndex @0 :UInt64;
  entries @1 :Messages.Entries;
}

struct EntriesTruncated {
  # The entries from fromIndex on were removed: they conflict with the leader's (§5.3).

  fromIndex @0 :UInt64;
}

struct CommitAdvanced {
  index @0 :UInt64;
}

struct Applied {
  # lastApplied advanced to index.

  index @0 :UInt64;
}

struct ProgressChanged {
  # The leader's nextIndex or matchIndex for one follower changed.

  follower @0 :UInt64;
  nextIndex @1 :UInt64;
  matchIndex @2 :UInt64;
  forgotten @3 :Bool;
  # The follower lost its disk: it receives entries, but does not count toward a majority.
}

struct MessageIgnored {
  # The server ignored a message.

  src @0 :UInt64;
  kind @1 :Text;
  reason @2 :Text;
}

struct PreVoteCast {
  # The server granted or denied a pre-vote for electionTerm.

  electionTerm @0 :UInt64;
  candidate @1 :UInt64;
  outcome @2 :Messages.VoteOutcome;
}

struct PreVoteReceived {
  # A pre-candidate received a pre-vote or a denial. Its own pre-vote is reported first.

  electionTerm @0 :UInt64;
  voter @1 :UInt64;
  outcome @2 :Messages.VoteOutcome;
}

struct ConfigurationChanged {
  # The server now uses the configuration in the entry at index (0: the initial configuration).

  index @0 :UInt64;
  voters @1 :List(UInt64);
  outgoing @2 :List(UInt64);
  # The old voters while the configuration is joint.
  learners @3 :List(UInt64);
}

struct LogCompacted {
  # A snapshot up to index was taken; the log starts at firstIndex now (§7).

  index @0 :UInt64;
  term @1 :UInt64;
  firstIndex @2 :UInt64;
}

struct SnapshotSent {
  # The leader sent a follower the chunk at offset of a snapshot of size bytes.

  follower @0 :UInt64;
  index @1 :UInt64;
  offset @2 :UInt64;
  size @3 :UInt64;
}

struct SnapshotInstalled {
  # A leader's snapshot up to index replaced this server's state. If retained, the server kept the
  # entries after index; otherwise it discarded its log.

  index @0 :UInt64;
  term @1 :UInt64;
  retained @2 :Bool;
}

struct PromisesForgotten {
  # True: the server lost its disk, so it neither votes nor counts toward a majority. False: it has
  # recovered.

  forgotten @0 :Bool;
}

struct TransferChanged {
  # The leader started a leadership transfer to target; 0: the transfer ended.

  target @0 :UInt64;
}

struct RuleApplied {
  # The rule that caused the server's next events. All values are formatted as text.

  rule @0 :Text;
  # The method's name in raft/core/rules.py.
  values @1 :List(RuleValue);
  # The values that the rule used.
  result @2 :Text;
  broken @3 :Text;
  # If the rule is broken on purpose: the class in raft/testing/mutants whose method ran instead.
  right @4 :Text;
  # If the rule is broken on purpose: what the correct rule would have returned.
}

struct RuleValue {
  name @0 :Text;
  # An expression in the method's source, such as request.term.
  value @1 :Text;
}

struct DiskBusy {
  # A slow disk (SetDisk) is busy until this virtual time; 0: it is idle again. Messages that must
  # wait for stable storage are delayed until then.

  until @0 :Float64;
}

struct LeaseChanged {
  until @0 :Float64;
  # The virtual time at which the leader's lease ends; 0: it has none.
}

struct ReadServed {
  # The server answers linearizable reads that arrived on one connection.

  requestIds @0 :List(UInt64);
  leader @1 :UInt64;
  # The leader that has vouched, in `term`, that the state at `index` is recent enough.
  term @2 :UInt64;
  index @3 :UInt64;
  byLease @4 :Bool;
  # It relied on its lease, and not on a round of heartbeats.
}

struct CommandSkipped {
  # The state machine did not execute a session's command in the entry at `index`.

  index @0 :UInt64;
  session @1 :UInt64;
  serial @2 :UInt64;
  reason @3 :UInt16;
  # 0 it was executed before; 1 the client no longer waits for it; 2 the session is unknown.
}

struct DiskSynced {
  # What would survive a power cut. Until the next DiskSynced or ServerState, nothing else is synced.
  # Only a server in a lab sends this, while its disk has a fault or a broken rule skips a sync.

  isTracked @0 :Bool;
  # False: the reports end, and the other fields are zero.
  term @1 :UInt64;
  votedFor @2 :UInt64;
  index @3 :UInt64;
  # The server's log is synced up to this index.
  snapshotIndex @4 :UInt64;
  # The last index in the synced snapshot (0: there is none).
  repliesTo @5 :List(UInt64);
  # The peers to which a reply waits for the disk.
  requestsTo @6 :List(UInt64);
  # The peers to which a request does.
}

struct MachineReport {
  # The state of the state machine, which has applied the log up to index.
  # Only a server of raftviz --machine sends this.

  index @0 :UInt64;
  step @1 :UInt16;
  # What the state machine did last: 0 start, 1 apply, 2 restore, 3 query,
  # 4 restore its own snapshot as a test.
  query @2 :Text;
  # The query of step 3.
  facts @3 :List(MachineFact);
  snapshotChecksum @4 :UInt32;
  pairs @5 :List(MachinePair);
  # The state, for display.
  notCompared @6 :Text;
  # A sentence on the part of the state that the facts lack; empty if there is none.
}

struct MachineFact {
  # One thing in which two servers' state machines can be compared, by its checksum.

  kind @0 :UInt16;
  # 0 the answer to the entry, 1 the answer to a query, 2 an attribute of a new instance that has
  # restored a snapshot of this state, 3 an attribute of the running instance, 4 an attribute that
  # restore does not give back, 5 a file that other servers may use too.
  name @1 :Text;
  # The query or the attribute.
  text @2 :Text;
  # The beginning of the value.
  checksum @3 :UInt32;
  followsLog @4 :Bool;
  # False for an attribute that no command has changed since the process started.
}

struct MachinePair {
  name @0 :Text;
  text @1 :Text;
}

# --- Control, from an observer to the server ------------------------------------------------

struct SetClock {
  # From now on virtual time is virtual + rate · (monotonic clock − monotonic). At rate 0 it is
  # frozen: no timer fires, and no slow sync completes.

  virtual @0 :Float64;
  monotonic @1 :Float64;
  rate @2 :Float64;
}

struct SetProbe {
  # Where a leader next probes a follower's log. Any other server ignores it.

  follower @0 :UInt64;
  nextIndex @1 :UInt64;
  # The leader keeps it above matchIndex, and at most one past its last entry.
  fastBackup @2 :Bool;
  # The leader uses this follower's conflict hints in this term, even with --textbook.
}

struct WatchQuery {
  # Add the answer to this query to every MachineReport. A server that sends none ignores it.

  query @0 :Data;
}

struct SetDisk {
  # The faults that the disk injects from now on; all zero: the disk is healthy.

  delay @0 :Float64;
  # The extra virtual seconds that each sync takes.
  full @1 :Bool;
  # The disk accepts no new data, not even in place of a file's zeros.
  failSync @2 :Bool;
  # The next sync fails.
  tear @3 :Bool;
  # The power fails in the middle of the next write.
}

# --- A server in lockstep with a lab --------------------------------------------------------

struct Turn {
  # To the server: advance the clock to now, and handle all preceding frames.

  now @0 :Float64;
  # Seconds since the lab started; never decreases.
}

struct Resting {
  # To the lab: the server has handled all input, has sent all resulting frames, and is idle.

  next @0 :Float64;
  # The time of the server's next timer; 0: it has none.
}

struct Opened {
  # Requests a connection to this port. The other end echoes it once the connection is open.

  connection @0 :UInt64;
  # The lab uses even numbers, the server odd ones.
  port @1 :UInt16;
}

struct Carried {
  # The next bytes bytes of the stream are not a frame, but data of this connection.

  connection @0 :UInt64;
  bytes @1 :UInt32;
}

struct Closed {
  # This end of the connection is closed, or it could not be opened.

  connection @0 :UInt64;
}
