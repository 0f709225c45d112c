@0xd400c6b1fb7697c2;
# Client requests and the server's replies. Commands, queries and answers are opaque here:
# the state machine defines them (kv.capnp for the key-value machine).

using Names = import "names.capnp";
$Names.cxxNamespace("raft::protocol");
$Names.goPackage("protocol");
$Names.goImport("raft/protocol");
$Names.javaPackage("raft");
$Names.javaOuterClassname("Client");

using Observe = import "observe.capnp";

struct ClientRequest {
  id @0 :UInt64;
  # Chosen by the client; the reply repeats it. Requests may be in flight together, and their
  # replies come in any order.
  body :union {
    statusQuery @1 :Void;
    # Answered by any server, leader or not, with its status.
    propose @2 :Propose;
    read @3 :Read;
    membersQuery @4 :Void;
    # Answered by the leader with members, once it has confirmed that it is still the leader.
    changeMembers @5 :ChangeMembers;
    transferLeadership @6 :TransferLeadership;
    takeSnapshot @7 :Void;
    # Answered by any server with snapshotTaken, when the snapshot is on its disk.
    forgetLeader @8 :Void;
    # Forget a leader that is known to be dead. Answered by any server with its status.
  }
}

# Many requests in one frame, as columns: request i is (ids[i], commands[i]). Each is answered as if
# it had been sent alone, except that results are returned in Results frames.

struct Proposals {
  # Many propose requests.

  ids @0 :List(UInt64);
  commands @1 :List(Data);
}

struct Queries {
  # Many linearizable read requests.

  ids @0 :List(UInt64);
  queries @1 :List(Data);
}

struct Results {
  # The state machine's answers to requests that came in Proposals or Queries.

  ids @0 :List(UInt64);
  datas @1 :List(Data);
  configuration @2 :UInt64;
  # As in ClientReply.
}

struct Propose {
  # Replicate a command, apply it, and return what the state machine answered.

  data @0 :Data;
}

struct Read {
  # Answer a query. The client chooses how fresh the state must be.

  query @0 :Data;
  consistency @1 :UInt16;
  # 0 linearizable: includes every write acknowledged before the query (§8). Any server answers.
  # 1 lease: the same, but the leader answers without contacting followers while it holds a lease.
  #   This assumes that clocks run at nearly the same rate (thesis §6.4.1).
  # 2 stale: answered at once from the state that this server has applied.
}

struct ChangeMembers {
  # Change the cluster's membership: all changes together, or none. Answered by the leader with
  # members, once the change is committed.

  changes @0 :List(Change);
  compare @1 :Bool;
  # Only if the configuration is still the one at expectedIndex.
  expectedIndex @2 :UInt64;
  force @3 :Bool;
  # Make the change even if a majority of the new voters does not respond to the leader, so that
  # nothing could be committed, and even if it promotes a learner that does not respond.
}

struct Change {
  union {
    addLearner @0 :AddLearner;
    addVoter @1 :AddVoter;
    demote @2 :Demote;
    remove @3 :Remove;
  }
}

struct AddLearner {
  # Add a server that receives the log but does not count toward a majority (thesis §4.2.1).

  server @0 :UInt64;
  address @1 :Text;
}

struct AddVoter {
  # Add a new voter, or promote a learner. A learner keeps its address if address is empty.

  server @0 :UInt64;
  address @1 :Text;
}

struct Demote {
  # Make a voter a learner.

  server @0 :UInt64;
}

struct Remove {
  server @0 :UInt64;
}

struct TransferLeadership {
  # Transfer leadership (thesis §3.10). Answered by the leader with transferred, once another
  # server is the leader.

  to @0 :UInt64;
  # 0: the most up-to-date voter.
}

struct ClientReply {
  id @0 :UInt64;
  body :union {
    outcomeUnknown @1 :OutcomeUnknown;
    result @2 :Result;
    notLeader @3 :NotLeader;
    rejected @4 :Rejected;
    status @5 :Status;
    declined @7 :Declined;
    members @8 :Members;
    transferred @9 :Transferred;
    snapshotTaken @10 :SnapshotTaken;
    answerTooLong @11 :AnswerTooLong;
  }
  configuration @6 :UInt64;
  # The index of the latest configuration that the server knows. If it is higher than any that the
  # client has seen, the client should query the members.
}

struct OutcomeUnknown {
  # The server lost leadership: the command may still take effect, or never.

  detail @0 :Text;
}

struct Result {
  # The state machine's answer.

  data @0 :Data;
}

struct AnswerTooLong {
  # The query was answered or the command applied, but the state machine's answer is too long to
  # send.

  size @0 :UInt64;
}

struct NotLeader {
  # The request had no effect. leader is the leader that this server knows of, or 0.

  leader @0 :UInt64;
  address @1 :Text;
  # The address that the leader announced; empty if it is unknown.
}

struct Rejected {
  # The request had no effect, and retrying will not help.

  detail @0 :Text;
}

struct Declined {
  # The request had no effect. detail is a human-readable explanation of reason.

  reason @0 :UInt16;
  # Retrying may help:
  #   1 a leadership transfer is in progress
  #   2 the leader has too many uncommitted entries, or the server holds too many scans
  #   3 the leader has not committed an entry of its term, or has not heard from all servers that
  #     the change needs; for a stale read, the server does not know of any committed entry yet
  #   4 another membership change is in progress
  #   5 the configuration is not the expected one
  # Others:
  #   6 the change or the transfer target is invalid
  #   7 the leadership transfer started but did not succeed
  #   8 the change needs servers that do not respond to the leader (see ChangeMembers.force)
  detail @1 :Text;
}

struct Members {
  # The cluster's members, from the configuration at index, which is usually 3 after a founding.

  index @0 :UInt64;
  committed @1 :Bool;
  voters @2 :List(UInt64);
  outgoing @3 :List(UInt64);
  # The old voters, while the configuration is joint (§6).
  learners @4 :List(UInt64);
  addresses @5 :List(Address);
  # Only for members whose address is known.
  progress @6 :List(Observe.FollowerProgress);
  # The leader's view of the other members' logs.
  lastIndex @7 :UInt64;
  # The last index of the leader's own log.
  leader @8 :UInt64;
}

struct Address {
  server @0 :UInt64;
  address @1 :Text;
}

struct Transferred {
  leader @0 :UInt64;
  # The new leader.
}

struct SnapshotTaken {
  index @0 :UInt64;
  # The last index that the snapshot covers; 0: nothing is applied yet.
}

struct Status {
  server @0 :UInt64;
  role @1 :UInt16;
  # 0 follower, 1 candidate, 2 leader, 3 pre-candidate.
  term @2 :UInt64;
  votedFor @3 :UInt64;
  # 0: it has not voted in this term.
  leader @4 :UInt64;
  # 0: not known.
  lastIndex @5 :UInt64;
  lastTerm @6 :UInt64;
  commitIndex @7 :UInt64;
  lastApplied @8 :UInt64;
  snapshotIndex @9 :UInt64;
  # The last index that its snapshot covers; 0: it has no snapshot.
  configurationIndex @10 :UInt64;
  voters @11 :List(UInt64);
  outgoing @12 :List(UInt64);
  learners @13 :List(UInt64);
  # The newest configuration in its log, as in Members.
  recovering @14 :Bool;
  # The server lost entries, and does not vote until it has them back.
  forgotten @15 :Bool;
  # The server lost its disk, and does not count toward a majority either.
  history @16 :UInt64;
  # The server's committed history id; 0: none is known.
  problems @17 :List(Problem);
  # What the server currently finds wrong with itself or its peers.
  holdsScans @18 :Bool;
  # The server can answer all pages of a scan from one state (KvQuery.hold in kv.capnp).
  unsavedEntries @19 :UInt64;
  # The number of entries at the end of its log that are not on its disk yet.
  electionTimeout @20 :Float64;
  # Its longest election timeout, in seconds; 0: not reported.
  copied @21 :Bool;
  # It is forgotten because its data directory is a copy.
}

struct Problem {
  # Something that an operator must solve.

  server @0 :UInt64;
  # The peer that it concerns.
  detail @1 :Text;
  # The cause and the remedy, for people.
}
