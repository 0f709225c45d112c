@0xf531e6a01dfc5d28;
# The root type of every frame on every connection. README.md lists the frames of each connection.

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
    # Fire the timer now, whatever its deadline: one step of frozen time.
    campaign @13 :Void;
    # Start an election now, as if the election timer had fired. A leader ignores it.
    unused14 @14 :Void;

    # From a peer (continued)
    requestPreVote @15 :Messages.RequestPreVote;
    requestPreVoteReply @16 :Messages.RequestPreVoteReply;
    timeoutNow @17 :Messages.TimeoutNow;
    installSnapshot @18 :Messages.InstallSnapshot;
    installSnapshotReply @19 :Messages.InstallSnapshotReply;
    readIndex @20 :Messages.ReadIndex;
    readIndexReply @21 :Messages.ReadIndexReply;

    # From an observer (continued)
    setDisk @22 :Observe.SetDisk;
    cutPower @23 :Void;
    # Discard all unsynced writes and exit at once, sending nothing more.

    # From and to a client (continued)
    proposals @24 :Client.Proposals;
    queries @25 :Client.Queries;
    results @26 :Client.Results;

    # Between a lab and a server that runs in lockstep with it (see README.md)
    turn @27 :Observe.Turn;
    resting @28 :Observe.Resting;
    opened @29 :Observe.Opened;
    carried @30 :Observe.Carried;
    closed @31 :Observe.Closed;

    endSync @32 :Void;
    # From an observer: complete the slow disk's current sync now.

    jsonMessage @33 :Messages.JsonMessage;
    # From a peer, only inside a lab

    setProbe @34 :Observe.SetProbe;
    # From an observer

    historyClaim @35 :HistoryClaim;
    watchQuery @36 :Observe.WatchQuery;
    # From a peer, and to a client; only if both ends have revision 2
  }
}

struct Preamble {
  # The first frame of a connection. It identifies the caller and the server that it wants.

  version @0 :UInt32;
  cluster @1 :Text;
  caller @2 :UInt16;
  # 0 peer, 1 client, 2 observer.
  src @3 :UInt64;
  # The caller's server id; 0 if it is not a server. A server may also call as client or observer.
  dst @4 :UInt64;
  # The server that the caller wants.
  nonce @5 :Data;
  # 32 fresh random bytes; empty under TLS.
  address @6 :Text;
  # The address at which a calling peer listens; empty if it announces none. The receiver connects
  # to the peer there, unless it reaches the peer through a relay (README.md, "Peers").
  clientSecret @7 :Bool;
  # The proofs use the client secret instead of the servers' secret.
  disk @8 :UInt64;
  # A random number that the caller drew when it first used its disk; 0: not given.
  known @9 :UInt64;
  # The first disk number that the caller ever received from dst; 0: none. If dst now has a
  # different number, it has lost its disk, including its votes and its log.
  revision @10 :UInt32;
  # As in Welcome, for the caller.
  history @11 :UInt64;
  # The committed history id of a calling peer; 0: none is known (README.md, "Histories").
  process @12 :UInt64;
  # A random, nonzero number that a calling peer drew at its start; 0: it sends neither this nor
  # generations (README.md, "Two processes with one id").
  generation @13 :UInt64;
  # The generation of the caller's disk (README.md, "A replaced disk").
  knownGeneration @14 :UInt64;
  # The highest generation that the caller ever recorded for dst.
  relocation @15 :UInt64;
  # The latest relocation when the caller's disk took its generation (README.md, "Relocations").
}

struct Welcome {
  # The server's half of the handshake.

  nonce @0 :Data;
  # 32 fresh random bytes; empty under TLS.
  proof @1 :Data;
  # HMAC-SHA256 with the cluster's secret, whose input README.md gives; empty under TLS.
  revision @2 :UInt32;
  # The latest addition to protocol version 1 that the server supports:
  # 1 log entries of kind 3; 2 history ids.
  history @3 :UInt64;
  # The server's committed history id; 0: none is known.
  process @4 :UInt64;
  # As in Preamble, for the server.
}

struct HistoryClaim {
  # The history id in a server's log. A peer sends it first, and again whenever it changes. A client
  # gets it when the id is committed after the Welcome.

  history @0 :UInt64;
  # 0: the log has none.
  index @1 :UInt64;
  # The index of the entry that proposed it.
  committed @2 :Bool;
  initialState @3 :Data;
  # The server's latest report of its state machine. Empty: the server is not compared.
}

struct Proof {
  # The caller's half of the handshake.

  proof @0 :Data;
}

struct Refused {
  # The server refuses this connection, and closes it after this frame.

  reason @0 :UInt16;
  # 0 version, 1 cluster, 2 wrong server, 3 unknown peer, 4 proof, 5 busy, 6 expected preamble,
  # 7 duplicate (only to a caller that sent a process).
  detail @1 :Text;
  hasCopiedDisk @2 :Bool;
  # The duplicate runs on a copy of the kept process's disk (README.md, "Two processes with one id").
}
