"""The claims about violations. They occur where a run breaks a rule or loses a disk on purpose."""

from functools import cache

from raft.core.messages import Appended, AppendEntriesReply
from raft.wire.frames import Consistency
from raftviz.model.checkers.properties import ProtocolProperty
from raftviz.model.events import OperationKind, Outcome
from tests.truth.claims import claim, numbers_in
from tests.truth.of_faults import ENTRIES
from tests.truth.reality import messages

ENTRY = r"{index} \(t{term}\) .+?"
KNEW = "which {other} knew to be committed in term {count}"


def violated(*properties):
    """Return the wordings of the caption and of the header that report one of these properties."""
    names = "|".join(properties)
    return f"(?:{names}) was violated", f"× (?:{names}) violated at .*"


@claim("[Aa]fter (?:S\\d+'s disk was|the disks of .* were) wiped")
def after_a_wipe(real):
    return real.has_wiped_a_disk


RULES = [rule.value for rule in ProtocolProperty if rule is not ProtocolProperty.ONE_VOTE]


@claim(*violated(*RULES, "Leader Append-Only"))
def rule_violated(real):
    """Only the cause is checked: a correct server with an intact disk violates no rule."""
    return real.has_broken_a_rule or real.has_wiped_a_disk


# --- Logs --------------------------------------------------------------------------------------


@claim(*violated("Log Matching"))
def logs_diverge(real):
    return real.logs_have_diverged


@claim(*violated("Leader Completeness"))
def commit_lost(real):
    is_in_no_log = any(
        not real.storing(commit.index, commit.term) for commit in real.commits.values()
    )
    return is_in_no_log or real.incomplete_leaders


@claim(f"{{server}} leads term {{last}} without the entry {ENTRY}, {KNEW}")
def leads_without(real, server, last, index, term, other, count):
    commit = real.commits.get((other.id, index, term))
    is_known = commit is not None and commit.in_term == count
    return is_known and (server.id, last, index, term) in real.incomplete_leaders


@claim(*violated("State Machine Safety"))
def commits_conflict(real):
    first = {}
    commits = (commit for commit in real.commits.values() if commit.entry)
    return any(first.setdefault(commit.index, commit.entry) != commit.entry for commit in commits)


@claim(rf"{{server}} applied {ENTRY}, {{other}} applied {{last}} \(t{{count}}\) .+")
def applied_differently(real, server, index, term, other, last, count):
    own, theirs = (
        real.commits.get((server.id, index, term)),
        real.commits.get((other.id, last, count)),
    )
    return own and theirs and index == last and own.entry != theirs.entry


@claim("{server} leads term {term} and commits entry {index} of term {last} by counting replicas")
def commits_an_old_entry(real, server, term, index, last):
    commit = real.commits.get((server.id, index, last))
    return commit and last < commit.in_term == term and server.id in real.winners[term]


@claim("{server} restarts without entry {index}, which it acknowledged")
def forgets_an_entry(real, server, index):
    outcomes = (reply.outcome for reply in messages(real.sent, AppendEntriesReply, src=server.id))
    matches = (outcome.match_index for outcome in outcomes if isinstance(outcome, Appended))
    return index <= max(matches, default=0) and any(last < index for last in server.restarted_at)


@claim(f"{ENTRIES} (?:was|were) committed without a majority of synced copies")
def committed_unsynced(real, server, span):
    index = numbers_in(span)[0]
    term = server.memory.entry(index).term
    return real.is_committed(index, term) and not server.is_majority(real.storing(index, term))


# --- Linearizability ---------------------------------------------------------------------------


@claim(
    *violated("Linearizability"),
    r"[Nn]o order of the operations on key (?P<key>\w+) explains their answers",
)
def not_linearizable(real, key=None):
    keys = {key.encode()} if key else {call.request.key for call in real.calls.values()}
    return not all(_is_linearizable(_history(real, key)) for key in keys)


def _history(real, key):
    """Return the calls on a key that have taken effect or returned a value, or may have."""
    calls = []
    for call in real.calls.values():
        outcome = call.reply.outcome if call.reply else Outcome.UNKNOWN
        is_write = call.request.kind is not OperationKind.GET
        counts = outcome is Outcome.OK or (is_write and outcome is Outcome.UNKNOWN)
        if counts and call.request.key == key and call.request.consistency is not Consistency.STALE:
            calls.append(call)
    return calls


def _is_linearizable(calls):
    """Try every order in which no call precedes one that had succeeded before it began."""
    succeeded = {
        n for n, call in enumerate(calls) if call.reply and call.reply.outcome is Outcome.OK
    }

    @cache
    def can_finish(left, value):
        if not left & succeeded:
            return True
        deadline = min(calls[n].last_event for n in left & succeeded)
        ready = (n for n in left if calls[n].first_event < deadline)
        return any(
            can_finish(left - {n}, _value_after(calls[n], value))
            for n in ready
            if _agrees(calls[n], value)
        )

    return can_finish(frozenset(range(len(calls))), None)


def _agrees(call, value):
    """Return whether a call can take effect on a key with this value. None is no value."""
    match call.request.kind:
        case OperationKind.GET:
            return value == (call.reply.value if call.reply.found else None)
        case OperationKind.CAS:
            return value == call.request.expected
    return True


def _value_after(call, value):
    match call.request.kind:
        case OperationKind.GET:
            return value
        case OperationKind.DELETE:
            return None
    return call.request.value
