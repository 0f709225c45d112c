"""A server that knows nothing of ``raft`` but the folder ``schemas/``.

It votes, follows a leader and keeps the log, and never leads itself. A lab runs it with
``raftviz --program 3='python tests/raftviz/lab/backends/own_server.py'``. It does only what
``schemas/README.md`` requires of a server in lockstep: if that page omits something, it fails.
"""

import argparse
import hmac
import json
import os
import sys
from pathlib import Path

import capnp

SCHEMAS = Path(__file__).parents[4] / "schemas"
Envelope = capnp.load(str(SCHEMAS / "raft.capnp"), imports=[str(SCHEMAS)]).Envelope
PEER, CLIENT, OBSERVER = 0, 1, 2


class Line:
    """A connection that the lab carries."""

    def __init__(self, number, preamble=None):
        self.number = number
        self.preamble = preamble
        self.nonce = os.urandom(32)
        self.proved = False


class Server:
    """Takes its turns on standard input and output."""

    def __init__(self, options):
        self.me, self.cluster = options.id, options.cluster
        self.secret = Path(options.secret_file).read_bytes().strip()
        self.listen, self.address = options.listen, options.advertise
        self.voters = sorted([self.me, *(int(peer.partition("=")[0]) for peer in options.peer)])
        Path(options.data).mkdir(exist_ok=True)
        self.file = Path(options.data, "state.json")
        kept = json.loads(self.file.read_text()) if self.file.exists() else [0, 0, []]
        self.term, self.vote, self.log = kept  # the log: [term, kind, data in hexadecimal]
        self.leader = self.commit = self.now = 0
        self.clock = (0.0, 0.0, 0.0)
        self.lines, self.peers = {}, {}
        self.numbers = iter(range(1, 2**63, 2))
        self.output = []

    # --- Turns -------------------------------------------------------------------------------

    def run(self):
        while header := sys.stdin.buffer.read(8):
            size = 8 * int.from_bytes(header[4:], "little")
            with Envelope.from_bytes(header + sys.stdin.buffer.read(size)) as frame:
                self.hear(frame)

    def hear(self, frame):
        match frame.which():
            case "opened" if frame.opened.connection % 2:  # one of ours is there
                line = self.lines[frame.opened.connection]
                self.send(line, "preamble", **line.preamble)
            case "opened":
                self.lines[frame.opened.connection] = Line(frame.opened.connection)
                self.say("opened", connection=frame.opened.connection, port=frame.opened.port)
            case "closed" if frame.closed.connection == 0:  # in place of SIGTERM
                sys.exit()
            case "closed":
                self.lines.pop(frame.closed.connection, None)
            case "carried":
                self.take(self.lines.get(frame.carried.connection), frame.carried.bytes)
            case "turn":
                self.now = frame.turn.now
                self.say("resting", next=0)  # it never stands for election, so it needs no timer
                sys.stdout.buffer.write(b"".join(self.output))
                sys.stdout.buffer.flush()
                self.output.clear()

    def take(self, line, size):
        data = sys.stdin.buffer.read(size)
        while data:
            end = 8 + 8 * int.from_bytes(data[4:8], "little")
            if line is not None:
                with Envelope.from_bytes(data[:end]) as frame:
                    self.receive(line, frame.which(), getattr(frame, frame.which()))
            data = data[end:]

    def say(self, kind, **fields):
        self.output.append(frame(kind, fields))

    def send(self, line, kind, **fields):
        data = frame(kind, fields)
        self.say("carried", connection=line.number, bytes=len(data))
        self.output.append(data)

    # --- Connections -------------------------------------------------------------------------

    def proof(self, who, preamble, nonce):
        numbers = [(preamble["version"], 4), (preamble["caller"], 2)]
        numbers += [(preamble["src"], 8), (preamble["dst"], 8)]
        said = b"".join(number.to_bytes(size, "little") for number, size in numbers)
        said = b"raft " + who + b"\0" + said + preamble["nonce"] + nonce
        secret = self.secret
        if preamble.get("clientSecret"):
            derived = hmac.digest(secret, b"raft client secret", "sha256")
            secret = b"raft-client-" + derived.hex().encode()
        return hmac.digest(secret, said + preamble["cluster"].encode(), "sha256")

    def receive(self, line, kind, what):
        if kind == "preamble":
            line.preamble = what.to_dict()
            proof = self.proof(b"server", line.preamble, line.nonce)
            self.send(line, "welcome", nonce=line.nonce, proof=proof)
        elif kind == "welcome":
            assert what.proof == self.proof(b"server", line.preamble, what.nonce)
            self.send(line, "proof", proof=self.proof(b"caller", line.preamble, what.nonce))
            line.proved = True
        elif kind == "proof":
            assert what.proof == self.proof(b"caller", line.preamble, line.nonce)
            line.proved = True
            self.meet(line)
        elif line.proved:
            getattr(self, kind, lambda line, what: None)(line, what)

    def meet(self, line):
        """Call back who called, or tell him everything."""
        if line.preamble["caller"] == PEER:
            number, peer = next(self.numbers), line.preamble["src"]
            preamble = {"version": 1, "cluster": self.cluster, "src": self.me, "dst": peer}
            preamble |= {"caller": PEER, "nonce": os.urandom(32), "address": self.address}
            self.peers[peer] = self.lines[number] = Line(number, preamble)
            port = int(line.preamble["address"].rpartition(":")[2])
            self.say("opened", connection=number, port=port)
        elif line.preamble["caller"] == OBSERVER:
            self.tell("serverState", **self.state())

    def answer(self, request, kind, **fields):
        if (line := self.peers.get(request.src)) is not None and line.proved:
            self.send(line, kind, src=self.me, dst=request.src, term=self.term, **fields)

    # --- Observers ---------------------------------------------------------------------------

    def setClock(self, line, what):
        self.clock = what.virtual, what.monotonic, what.rate

    def tell(self, kind, **fields):
        virtual, monotonic, rate = self.clock
        times = {"virtualTime": virtual + rate * (self.now - monotonic), "monotonicTime": self.now}
        for line in self.lines.values():
            if line.proved and line.preamble["caller"] == OBSERVER:
                self.send(line, "observation", **times, event={kind: fields})

    def state(self):
        me = {"server": self.me, "pid": os.getpid(), "address": self.listen, "term": self.term}
        me |= {"votedFor": self.vote, "entries": columns(self.log)}
        return me | {"configuration": {"voters": self.voters}}

    # --- Raft --------------------------------------------------------------------------------

    def keep(self):
        """Store what must not be forgotten, before anybody is told of it."""
        with open(self.file, "w") as file:
            json.dump([self.term, self.vote, self.log], file)
            file.flush()
            os.fsync(file.fileno())

    def enter(self, term):
        if term > self.term:
            self.term, self.vote, self.leader = term, 0, 0
            self.keep()
            self.tell("termChanged", term=term)

    def clientRequest(self, line, what):
        self.send_on(line, [what.id])

    def proposals(self, line, what):
        self.send_on(line, what.ids)

    queries = proposals

    def send_on(self, line, requests):
        """Send a client to the leader."""
        for request in requests:
            self.send(line, "clientReply", id=request, body={"notLeader": {"leader": self.leader}})

    def requestVote(self, line, what):
        self.enter(what.term)
        last = self.log[-1][0] if self.log else 0
        if what.term < self.term:
            outcome = {"staleTerm": None}
        elif self.vote not in (0, what.src):
            outcome = {"alreadyVoted": {"candidate": self.vote}}
        elif (what.lastLogTerm, what.lastLogIndex) < (last, len(self.log)):
            outcome = {"logBehind": {"lastLogIndex": len(self.log), "lastLogTerm": last}}
        else:
            self.vote, outcome = what.src, {"granted": None}
            self.keep()
        self.tell("voteCast", term=self.term, candidate=what.src, outcome=outcome)
        self.answer(what, "requestVoteReply", outcome=outcome)

    def appendEntries(self, line, what):
        self.enter(what.term)
        if what.term < self.term:
            self.answer(what, "appendEntriesReply", outcome={"staleTerm": None})
            return
        if self.leader != what.src:
            self.leader = what.src
            self.tell("leaderChanged", term=self.term, leader=self.leader)
        before = what.prevLogIndex
        there = 0 if before == 0 else self.log[before - 1][0] if before <= len(self.log) else None
        if there == what.prevLogTerm:
            self.append(before, what.entries)
            match = before + len(what.entries.terms)
            self.follow(min(what.leaderCommit, match))
            outcome = {"appended": {"matchIndex": match}}
        else:
            terms = [entry[0] for entry in self.log]
            first = len(terms) + 1 if there is None else terms.index(there) + 1
            place = {"prevLogIndex": before, "conflictTerm": there or 0, "firstIndex": first}
            outcome = {"mismatch": place}
        self.answer(what, "appendEntriesReply", outcome=outcome, round=what.round)

    def append(self, before, entries):
        new = [
            [term, kind, data.hex()]
            for term, kind, data in zip(entries.terms, entries.kinds, entries.datas, strict=True)
        ]
        while new and before < len(self.log) and self.log[before][0] == new[0][0]:
            before, new = before + 1, new[1:]
        if not new:
            return
        if before < len(self.log):
            del self.log[before:]
            self.tell("entriesTruncated", fromIndex=before + 1)
        self.log += new
        self.keep()
        self.tell("entriesAppended", firstIndex=before + 1, entries=columns(new))

    def follow(self, commit):
        if commit > self.commit:
            self.commit = commit
            self.tell("commitAdvanced", index=commit)
            self.tell("applied", index=commit)


def frame(kind, fields):
    # With so much room it has one segment.
    return Envelope.new_message(num_first_segment_words=1 << 16, **{kind: fields}).to_bytes()


def columns(log):
    terms, kinds, datas = zip(*log, strict=True) if log else ((), (), ())
    return {"terms": terms, "kinds": kinds, "datas": list(map(bytes.fromhex, datas))}


def options():
    parser = argparse.ArgumentParser()
    parser.add_argument("--id", type=int)
    parser.add_argument("--peer", action="append", default=[])
    for name in ("cluster", "secret-file", "data", "listen", "advertise"):
        parser.add_argument(f"--{name}")
    return parser.parse_known_args()[0]


if __name__ == "__main__":
    Server(options()).run()
