@0xe5fe1f24a64ca018;
# The formats of the key-value state machine: the contents of a command entry (Propose.data),
# of a query (Read.query), and of the answers to both (Result.data).

using Names = import "names.capnp";
$Names.cxxNamespace("raft::kv");
$Names.goPackage("kv");
$Names.goImport("raft/kv");
$Names.javaPackage("raft");
$Names.javaOuterClassname("Kv");

struct KvCommand {
  # The comment on each member names its KvAnswer. If the key's value does not allow the command,
  # the answer is failed and nothing changes.

  union {
    put @0 :Put;
    # done
    delete @1 :Delete;
    # done
    cas @2 :Cas;
    # done, or value with the key's actual value if the comparison fails
    append @3 :Append;
    # number: the new length of the value
    increment @4 :Increment;
    # number: the new value
  }
}

struct KvQuery {
  # Get the value of `key`, answered with KvAnswer.value. With `scan`, get all pairs whose keys have
  # the prefix `key`, answered with KvAnswer.pairs.

  key @0 :Data;
  scan @1 :Bool;
  start @2 :Data;
  # A scan begins at this key, inclusive.
  limit @3 :UInt32;
  # The maximum number of pairs; 0: as many as fit into an answer.
  hold @4 :UInt16;
  # 0: the scan reads the current state. Otherwise, a number that the client chooses for this scan.
  # If the pairs do not fit into one answer, the server holds the rest under that number, for this
  # connection. A server without Status.holdsScans ignores this field and the next.
  continues @5 :Bool;
  # Get the next page of the scan `hold`, from the state of its first page, whatever the read's
  # consistency. `start` must be the last key received and a zero byte. The request is rejected if
  # the server does not hold that page.
}

struct KvAnswer {
  union {
    done @0 :Void;
    value @1 :Value;
    malformed @2 :Malformed;
    number @3 :Number;
    pairs @4 :Pairs;
    failed @5 :Failed;
  }
}

struct KvSnapshot {
  # The whole state, in the order of the keys.

  pairs @0 :List(Put);
}

struct Put {
  key @0 :Data;
  value @1 :Data;
}

struct Delete {
  key @0 :Data;
}

struct Cas {
  # Compare and swap: put `value` if the key has the expected value.

  key @0 :Data;
  expected @1 :Value;
  value @2 :Data;
}

struct Append {
  # Append `value` to the key's value. A missing key counts as empty.

  key @0 :Data;
  value @1 :Data;
}

struct Increment {
  # Add to the value, a number in decimal digits. A missing key counts as 0. The result must fit in
  # a signed 64-bit integer.

  key @0 :Data;
  amount @1 :Int64;
}

struct Value {
  found @0 :Bool;
  value @1 :Data;
  # Empty when nothing was found.
}

struct Malformed {
  # The command or query was malformed and changed nothing.

  detail @0 :Text;
  # For a command, exactly "not a key-value command": session expiry depends on its size (README.md).
}

struct Number {
  number @0 :Int64;
}

struct Pairs {
  # In the order of the keys.

  pairs @0 :List(Put);
  more @1 :Bool;
  # More pairs follow the last one.
}

struct Failed {
  # The key's value does not allow the command; nothing changed.

  detail @0 :Text;
  # Exactly one of these texts, because session expiry depends on its size (README.md):
  #   append       "the value would have more than 65536 bytes"
  #   increment    "the value is no number in decimal digits"
  #                "the sum needs more than 64 bits"
}
