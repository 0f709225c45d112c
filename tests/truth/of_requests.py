"""The claims of the captions about the clients' requests."""

from raftviz.model.events import Outcome
from raftviz.model.key_value import command_text
from raftviz.model.link_rules import CLIENT
from tests.truth.claims import Prediction, claim, covers, misses
from tests.truth.probes import is_blocked


def _calls(real, operation, outcome):
    """Return the calls with this text and outcome. None is the outcome of a call that waits."""
    kind, key, *_ = operation.replace("=", " ").split()
    return [
        call
        for call in real.calls.values()
        if (call.request.kind.name.lower(), call.request.key.decode()) == (kind, key)
        if (call.reply and call.reply.outcome) is outcome
    ]


@claim("{operation} failed with no effect")
def failed_without_effect(real, operation):
    """The same pair may be committed only if another call has written it."""
    pair = operation.removeprefix("put ")
    others = (call for call in real.calls.values() if call not in failed(real, operation))
    written = (b"%s=%s" % (call.request.key, call.request.value) for call in others)
    return failed(real, operation) and (not is_committed(real, pair) or pair.encode() in written)


@claim("{operation} failed")
def failed(real, operation):
    return _calls(real, operation, Outcome.FAILED)


@claim(
    r"(?P<text>S\d+ (?:did not answer|does not lead and .*|declined .*))",
    "(?P<text>no leader answered in time|no server is running)",
)
def quotes_the_reply(real, operation, text):
    return any(text in call.reply.detail for call in failed(real, operation))


@claim("{server} is dead")
def is_dead(real, operation, server):
    return quotes_the_reply(real, operation, f"S{server.id} is dead")


@claim("the client cannot tell whether it took effect", "it may or may not take effect")
def may_take_effect(real, operation):
    return not any(call.request.kind.is_read for call in _calls(real, operation, Outcome.UNKNOWN))


@claim("the load ended before the answer")
def load_ended(real, operation):
    return any(call.ended == real.load_began for call in _calls(real, operation, Outcome.UNKNOWN))


@claim("{operation} has an unknown outcome")
def unknown_outcome(real, operation):
    return _calls(real, operation, Outcome.UNKNOWN)


@claim("{operation} returned (?P<text>no value|.+)")
def returned(real, operation, text):
    reply = _calls(real, operation, Outcome.OK)[-1].reply
    return (reply.value.decode() if reply.found else "no value").startswith(text.rstrip("…"))


@claim("it misses (?P<write>put .+?)(?:, which had succeeded)?")
def misses_a_write(real, operation, write):
    read = _calls(real, operation, Outcome.OK)[-1]
    writes = _calls(real, f"put {read.request.key.decode()}", Outcome.OK)
    latest = [call for call in writes if call.ended <= read.began][-1].request
    is_named = write.endswith(f"={latest.value.decode()}")
    return is_named and read.reply.value != latest.value


@claim("it overlapped (?P<write>.+?)(?:, so either may come first)?")
def overlapped_a_write(real, operation, write):
    read = _calls(real, operation, Outcome.OK)[-1]
    other = _calls(real, write, Outcome.OK)[-1]
    return other.began <= read.ended and read.began <= other.ended


@claim("{operation} got no answer", "the client has given up")
def gave_up(real, operation):
    return _calls(real, operation, Outcome.UNKNOWN)


@claim("{operation} waits")
def waits(real, operation):
    return _calls(real, operation, None)


@claim("{server} {verb} no {majority}")
def reaches_no_majority(real, server, verb, majority):
    is_missing = misses(majority, server.share(real.contacts(server, verb)))
    return is_missing and not real.contacts_majority(server, verb)


@claim(
    "{server} {verb} no {noun} (?P<as_leader>to confirm that it still leads)",
    "{server} {verb} no (?P<noun>quorum)",
)
def cannot_confirm_a_read(real, server, verb, noun, as_leader=None):
    is_cut_off = covers(noun, [server]) and not real.contacts_majority(server, verb)
    return is_cut_off and (server.leads or not as_leader)


@claim("the client's link to {server} is blocked")
def client_is_cut_off(real, server):
    return is_blocked(real.rules(CLIENT, server.id)) or is_blocked(real.rules(server.id, CLIENT))


def _write(real, name):
    """Return the last call that puts a pair such as ``x=1``, and that has not succeeded."""
    pair = tuple(name.encode().split(b"="))
    calls = (call for call in real.calls.values() if (call.request.key, call.request.value) == pair)
    return [call for call in calls if not (call.reply and call.reply.outcome is Outcome.OK)][-1]


def _holds(entry, name):
    return entry is not None and name in command_text(entry).split(", ")


def is_committed(real, name):
    return any(_holds(real.entries_held.get(place), name) for place in real.committed.items())


def _has_deleted(machine, name):
    return any(_holds(entry, name) for entries in machine.deleted.values() for entry in entries)


@claim(r"(?:(?P<kept>\S+) survives, )?(?P<lost>\S+) (?:was|and \d+ more were) overwritten")
def overwritten(real, lost, kept=None):
    is_gone = any(_has_deleted(machine, lost) for machine in real) and not is_committed(real, lost)
    if not is_gone or (kept is not None and not is_committed(real, kept)):
        return False
    entries = {
        (index, entry.term)
        for machine in real
        for first, deleted in machine.deleted.items()
        for index, entry in enumerate(deleted, first)
        if _holds(entry, lost)
    }
    return Prediction(
        lost, is_refuted=lambda: not entries.isdisjoint(real.committed.items()), is_forever=True
    )


@claim(r"{server}'s (?P<lost>\S+) (?:was|and \d+ more were) overwritten")
def overwritten_and_repeated(real, server, lost):
    """A later leader has committed the same pair."""
    return _has_deleted(server, lost) and is_committed(real, lost)


@claim(r"(?:the old leader )?{server} was in a minority(?:, and could not commit \S+)?")
def accepted_in_a_minority(real, server, lost):
    return _has_deleted(server, lost) and server.id in _write(real, lost).minority


@claim(r"{server} (?:lost its leadership before it could|could not) commit \S+=\S+")
def could_not_commit(real, server, lost):
    return _has_deleted(server, lost) and not is_committed(real, lost)


@claim("The client (?:(?P<knows>was told that it failed)|got no answer, and cannot tell)")
def client_knows(real, lost, knows=None):
    return _write(real, lost).reply.outcome is (Outcome.FAILED if knows else Outcome.UNKNOWN)
