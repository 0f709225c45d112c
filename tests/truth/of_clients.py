"""The claims of the captions about redirects, lost replies, retries, duplicates and reads (§8)."""

from raft.core import messages as rpc
from raft.machine.sessions import Perform, decode_request, is_session_request
from raft.wire import frames
from raftviz.model.events import Outcome
from tests.truth.claims import claim, covers
from tests.truth.of_requests import is_committed
from tests.truth.reality import EPSILON, commands_in, messages

RUNS = {
    "redirect": "put y 2 via 2; put z 3 once via 3",
    "lost reply": "cut 1 -> client; put y 2?; heal; put y 2",
    "lost request": "cut client -> 1; put y 2?",
    "lost reply in a session": (
        "put y 1 once; cut 1 -> client; put y 2 once &; wait 1500ms; heal; wait 3s"
    ),
    "lost session": "cut 1 -> client; put y 2 once &; wait 100ms",
    "lost answer to a read": "cut 1 -> client; get x &; wait 1200ms",
    "commit after a crash": "put y 2 @1 &; wait 15ms; kill 1; timeout 2; wait 100ms",
    "reads": "get x; get x @2; get x lease; get x stale @3",
    "overlapping read": (
        "wait 60ms; delay 2 -> client 50ms; get x stale @2 &; wait 5ms; put x 2; wait 60ms"
    ),
    "lease reads": "wait 100ms; get x lease; get x lease via 2; delay client 30ms; get x lease",
    "lease of a new leader": "transfer 2 &; wait leader == 2; get x lease @2",
    "outdated lease": (
        "wait 100ms; clock 1 x1/10; isolate 1; wait leader > 1; put x 2; get x lease @1"
    ),
}
SETTINGS = {
    name: {"check_quorum": True}
    for name in ("lease reads", "lease of a new leader", "outdated lease")
}


def _requests(real):
    """Return the frames that the clients have sent, oldest first."""
    return [passage for passage in real.client_frames if not passage.is_reply]


def _commands_in(frame):
    match frame:
        case frames.ClientRequest(_, frames.Propose(command)):
            return [command]
        case frames.Proposals(_, commands):
            return list(commands)
    return []


def _serial_of(command):
    """Return a command's session and serial number; None if it has none."""
    request = decode_request(command) if is_session_request(command) else None
    return (request.session, request.sequence) if isinstance(request, Perform) else None


def _serials_in(entries):
    """Yield the session and serial number of each command in these entries that has them."""
    for entry in entries:
        yield from filter(None, map(_serial_of, commands_in(entry)))


def _calls(real, operation):
    kind, key, *_ = operation.replace("=", " ").split()
    return [
        call
        for call in real.calls.values()
        if (call.request.kind.name.lower(), call.request.key.decode()) == (kind, key)
    ]


def _asked_for(real, call):
    """Return the servers to which the clients have sent anything during a call."""
    return [passage.server for passage in _requests(real) if passage.at >= call.began - EPSILON]


@claim("{server} redirect(?:s|ed) the client to {other}")
def redirects(real, server, other):
    for position, passage in enumerate(real.client_frames):
        body = getattr(passage.frame, "body", None)
        names_other = isinstance(body, frames.NotLeader) and body.leader == other.id
        if names_other and passage.server == server.id:
            later = real.client_frames[position:]
            if any(not each.is_reply and each.server == other.id for each in later):
                return True
    return False


@claim("only a leader accepts {operation}")
def needs_a_leader(real, operation):
    return not operation.startswith("get") or operation.endswith("lease")


@claim("{server}'s reply to the client is lost")
def reply_is_lost(real, server):
    replies = [each for each in real.client_frames if each.is_reply and each.server == server.id]
    return any(reply.delivered_at is None for reply in replies)


@claim("{operation} waits for its session to open")
def awaits_session(real, operation):
    commands = [command for request in _requests(real) for command in _commands_in(request.frame)]
    is_pending = any(call.reply is None for call in _calls(real, operation))
    return is_pending and is_session_request(commands[-1]) and _serial_of(commands[-1]) is None


@claim("(?:{operation}|it) took effect(?:, but the client cannot tell)?")
def took_effect(real, operation):
    is_unanswered = any(
        call.reply is None or call.reply.outcome is Outcome.UNKNOWN
        for call in _calls(real, operation)
    )
    name = operation.removeprefix("put ").replace("delete ", "del ")
    return is_unanswered and is_committed(real, name)


@claim("The client retries {operation} at {server}")
def retries(real, operation, server):
    asked = [_asked_for(real, call) for call in _calls(real, operation)]
    return any(server.id in servers[1:] for servers in asked)


@claim("a read is safe to repeat")
def is_a_read(real, operation):
    return operation.startswith("get")


@claim("it repeats serial number {count}(?:, so the write takes effect at most once)?")
def repeats_serial_number(real, count):
    commands = (command for each in _requests(real) for command in _commands_in(each.frame))
    return _has_repeated(map(_serial_of, commands), count)


def _has_repeated(serials, number):
    found = [(session, serial) for session, serial in filter(None, serials) if serial == number]
    return len(set(found)) < len(found)


@claim("The client repeats {operation} at {server}")
def repeats(real, operation, server):
    *earlier, latest = _calls(real, operation)
    is_in_doubt = any(call.reply and call.reply.outcome is Outcome.UNKNOWN for call in earlier)
    return is_in_doubt and server.id in _asked_for(real, latest)


@claim("without a session, no server can recognize a duplicate", "it has no serial number")
def has_no_session(real, server):
    sent = (each.frame for each in _requests(real) if each.server == server.id)
    *_, latest = (command for frame in sent for command in _commands_in(frame))
    return _serial_of(latest) is None


@claim("{server} skips a duplicate of {operation}")
def skips_duplicate(real, server, index):
    entry = server.memory.entry(index)
    if entry is None:  # it has been compacted
        return index <= server.memory.compacted
    return any(has_executed(real, server, index, number) for _, number in _serials_in([entry]))


@claim(
    "it has already executed serial number {count}(?:, and has saved the response)?",
    "it knows serial number {count}",
)
def has_executed(real, server, index, count):
    held = real.entries_held.items()
    entries = [entry for (at, term), entry in held if at <= index and real.is_committed(at, term)]
    is_repeated = _has_repeated(_serials_in(entries), count)
    return index <= server.core.last_applied and is_repeated


# --- Reads -------------------------------------------------------------------------------------


def _latest_read(real):
    answered = [
        call for call in real.calls.values() if call.reply and call.reply.outcome is Outcome.OK
    ]
    reads = [call for call in answered if call.request.kind.is_read]
    return max(reads, key=lambda call: call.last_event)


def _answered_at_once(real, server):
    """Return whether a server's latest reply to a client left when a request arrived."""
    own = [passage for passage in real.client_frames if passage.server == server.id]
    replied = max(passage.at for passage in own if passage.is_reply)
    return any(not passage.is_reply and passage.delivered_at == replied for passage in own)


@claim(
    "a {noun} first confirmed that (?:the leader|{server}) still led",
    "a {noun} confirmed that (?:the leader|{server}) led",
)
def read_was_confirmed(real, noun, server=None):
    if noun == "majority" and server and not covers(noun, [server]):
        return False
    read = _latest_read(real)
    meanwhile = [passage for passage in real.delivered if read.began <= passage.at <= read.ended]

    def is_confirmed(leader, term):
        kinds = rpc.AppendEntriesReply | rpc.InstallSnapshotReply
        replies = messages(meanwhile, kinds, dst=leader, term=term)
        return real.machines[leader].is_majority({leader, *(reply.src for reply in replies)})

    return any(
        is_confirmed(leader, term)
        for term, leaders in real.winners.items()
        for leader in leaders
        if leader in real.machines and (server is None or leader == server.id)
    )


@claim("{other} answered with its read index")
def follower_answered(real, server, other):
    read = _latest_read(real)
    given = messages(real.delivered, rpc.ReadIndexReply, read.began, src=server.id, dst=other.id)
    return read.reply.server == other.id and any(given)


@claim("{server} relied on its lease(?:, and asked no other server)?")
def used_lease(real, server):
    has_led = any(server.id in leaders for leaders in real.winners.values())
    return real.options.check_quorum and has_led and _answered_at_once(real, server)


@claim("{server} timed its lease by its slow clock")
def had_slow_clock(real, server):
    return used_lease(real, server) and server.host.clock.factor < 1


@claim("{server} asked no other server")
def read_own_state(real, server):
    is_stale = _latest_read(real).request.consistency is frames.Consistency.STALE
    return is_stale and _answered_at_once(real, server)


@claim("{server} had no usable lease")
def had_no_lease(real, server):
    return real.options.check_quorum and not _answered_at_once(real, server)


@claim("there is no lease, because check-quorum is off", "no lease without check-quorum")
def has_no_check_quorum(real):
    return not real.options.check_quorum
