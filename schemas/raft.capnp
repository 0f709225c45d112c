@0xf531e6a01dfc5d28;
# The one root type of every frame on every connection; README.md tells which frames go where.

using Names = import "names.capnp";
$Names.cxxNamespace("raft::protocol");
$Names.goPackage("protocol");
$Names.goImport("raft/protocol");
$Names.javaPackage("raft");
$Names.javaOuterClassname("Raft");

using Client = import "client.capnp";
using Messages = import "messages.capnp";
using Observe = import "observe.capnp";

struct Envelope {
  union {
    # The handshake
    preamble @0 :Preamble;
    welcome @1 :Welcome;
    proof @2 :Proof;
    refused @3 :Refused;

    # From a peer
    requestVote @4 :Messages.RequestVote;
    requestVoteReply @5 :Messages.RequestVoteReply;
    appendEntries @6 :Messages.AppendEntries;
    appendEntriesReply @7 :Messages.AppendEntriesReply;

    # From and to a client
    clientRequest @8 :Client.ClientRequest;
    clientReply @9 :Client.ClientReply;

    # To an observer
    observation @10 :Observe.Observation;

    # From an observer
    setClock @11 :Observe.SetClock;
    fireTimer @12 :Void;
    # Let the armed timer fire now, whatever its deadline: one step of frozen time.
    campaign @13 :Void;
    # Start an election now, as if the election timer had fired. A leader ignores it.
    unused14 @14 :Void;

    # From a peer, too
    requestPreVote @15 :Messages.RequestPreVote;
    requestPreVoteReply @16 :Messages.RequestPreVoteReply;
    timeoutNow @17 :Messages.TimeoutNow;
    installSnapshot @18 :Messages.InstallSnapshot;
    installSnapshotReply @19 :Messages.InstallSnapshotReply;
    readIndex @20 :Messages.ReadIndex;
    readIndexReply @21 :Messages.ReadIndexReply;

    # From an observer, too
    setDisk @22 :Observe.SetDisk;
    cutPower @23 :Void;
    # Lose at once what is not synced, and end without a word.

    # From a client, too, and to it
    proposals @24 :Client.Proposals;
    queries @25 :Client.Queries;
    results @26 :Client.Results;

    # Between a laboratory and a server that it holds (README.md, "How a laboratory holds a server")
    turn @27 :Observe.Turn;
    resting @28 :Observe.Resting;
    opened @29 :Observe.Opened;
    carried @30 :Observe.Carried;
    closed @31 :Observe.Closed;

    endSync @32 :Void;
    # From an observer, as fireTimer is: the disk has done now what it works on.
  }
}

struct Preamble {
  # The first frame of a connection: who calls, and whom it wants.

  version @0 :UInt32;
  cluster @1 :Text;
  caller @2 :UInt16;
  # 0 peer, 1 client, 2 observer.
  src @3 :UInt64;
  # The caller's server id; 0 if it is none. A server may call as a client or an observer, too.
  dst @4 :UInt64;
  # The server it wants.
  nonce @5 :Data;
  # 32 fresh random bytes; empty under TLS.
  address @6 :Text;
  # Where the caller itself listens, if it is a peer. It is called there, unless a relay leads to it
  # (README.md, "Peers"). Empty: it does not say.
  clientSecret @7 :Bool;
  # The proofs are made with the secret of clients, and not with that of servers.
  disk @8 :UInt64;
  # A number that the caller drew when it first used its disk; 0: it does not say.
  known @9 :UInt64;
  # The first such number that the caller heard from the server that it wants, in all its life; 0:
  # none. A server that has another one now has lost its disk, and what it promised.
}

struct Welcome {
  # The server's half of the handshake.

  nonce @0 :Data;
  # 32 fresh random bytes; empty under TLS.
  proof @1 :Data;
  # HMAC-SHA256 with the cluster's secret, whose input README.md gives; empty under TLS.
  revision @2 :UInt32;
  # What the server knows of all that was added to the protocol since its version 1:
  # 1 log entries of kind 3.
}

struct Proof {
  # The caller's half of the handshake.

  proof @0 :Data;
}

struct Refused {
  # The server does not want this connection; it closes right after.

  reason @0 :UInt16;
  # 0 version, 1 cluster, 2 wrong server, 3 unknown peer, 4 proof, 5 busy, 6 expected preamble.
  detail @1 :Text;
}
