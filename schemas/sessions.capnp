@0x91d7ae2b92174fc1;
# Client sessions, which give any state machine exactly-once commands (thesis §6.3).
#
# A command (Propose.data) that begins with the 8 bytes "session\n" is a session request. Any other
# command, and its answer, is passed through unchanged. Every server decodes every request, so for
# speed the fields are little-endian numbers at fixed offsets:
#
#   request   "session\n" │ kind u8 │ session u64 │ sequence u64 │ first unanswered u64 │ command
#
#   kind 0  Open a session; all numbers are 0, and there is no command. Answered with 0. A retry
#           opens another session.
#        1  Keep-alive: mark the session as used, so that others expire before it. Answered with 1.
#        2  Close the session. Answered with 2. (1 and 2: sequence and first unanswered are 0,
#           and there is no command.)
#        3  Execute the command unless it has already been executed. Either way, answered with 3
#           and the result of that one execution. sequence counts the session's commands from 1; a
#           retry repeats it. The client has the answers to all commands before "first unanswered",
#           and will not ask for them again.
#
#   answer    kind u8, then its payload (Result.data)
#
#   kind 0  opened: the session's id, u64
#        1  kept
#        2  closed
#        3  performed: the remaining bytes are the state machine's answer
#        4  unknown session: no effect; the session has expired, was closed, or never existed. It is
#           no longer known whether a retried command was executed earlier.
#        5  answer forgotten: no effect; the sequence number is below "first unanswered".
#        6  malformed: no effect; the request cannot be decoded.

using Names = import "names.capnp";
$Names.cxxNamespace("raft::protocol");
$Names.goPackage("protocol");
$Names.goImport("raft/protocol");
$Names.javaPackage("raft");
$Names.javaOuterClassname("Sessions");

struct SessionsSnapshot {
  # The snapshot of a state machine with sessions.

  sessions @0 :List(SessionState);
  # The least recently used one, which expires next, comes first.
  machine @1 :Data;
  # The snapshot of the wrapped state machine.
}

struct InitialSnapshot {
  # A SessionsSnapshot with one more field. A reader may treat it as a SessionsSnapshot.

  sessions @0 :List(SessionState);
  machine @1 :Data;
  isInitial @2 :Bool;
  # No command had been applied. A state machine that is in this state need not restore it.
}

struct SessionState {
  session @0 :UInt64;
  firstUnanswered @1 :UInt64;
  answers @2 :List(KeptAnswer);
}

struct KeptAnswer {
  sequence @0 :UInt64;
  answer @1 :Data;
}
