@0xb1d8a5f04c7e9d23;
# The formats of the register, a state machine with one value: the contents of a command entry
# (Propose.data), and of the answers to commands and queries (Result.data). Any query reads the
# register and is answered with `holds`.

using Names = import "names.capnp";
$Names.cxxNamespace("raft::registers");
$Names.goPackage("registers");
$Names.goImport("raft/registers");
$Names.javaPackage("raft");
$Names.javaOuterClassname("Register");

struct RegisterCommand {
  union {
    write @0 :Write;
    # Answered with done.
    cas @1 :Cas;
    # Answered with done, or with `holds` if the comparison fails, which changes nothing.
  }
}

struct RegisterAnswer {
  # For session expiry (README.md), `holds` counts as 40 bytes plus the length of the value rounded
  # up to a multiple of 8. The other answers count as 32 bytes.

  union {
    done @0 :Void;
    holds @1 :Holds;
    malformed @2 :Void;
    # The command was malformed and changed nothing.
  }
}

struct Write {
  value @0 :Data;
}

struct Cas {
  # Compare and swap: write `value` if the register holds `expected`.

  expected @0 :Data;
  value @1 :Data;
}

struct Holds {
  value @0 :Data;
}
