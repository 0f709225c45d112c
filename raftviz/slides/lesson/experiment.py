"""Says in one sentence what was done in a step's experiment, without keys or commands."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import assert_never

from raft.core.messages import RequestVote, RequestVoteReply, ServerId
from raft.printable import printable
from raft.wire.frames import Consistency, PeerMessage
from raftviz.commands import clients, hosts, members, messages, network, rules, servers, time
from raftviz.commands.begin import Begin, BeginCommand
from raftviz.commands.chaos import ChaosCommand
from raftviz.commands.language import Command, try_parse, verb
from raftviz.commands.load import LoadCommand
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.status import ShowStatus
from raftviz.commands.syntax.reader import CommandError, Selector, Servers, format_kind
from raftviz.commands.syntax.spec import Links
from raftviz.commands.teach import Teach
from raftviz.commands.viewer import ViewerCommand
from raftviz.lesson.challenge.rules import counts_towards_par
from raftviz.model import events as ev
from raftviz.model.text.lists import series
from raftviz.model.text.messages import SHORT, MessageKind, message_name
from raftviz.model.text.servers import end_text, listed
from raftviz.model.text.values import operation_text, value_text
from raftviz.model.view import ClusterView
from raftviz.slides.lesson.given_logs import given_logs
from raftviz.slides.lesson.takes import Take

MAX_CLAUSES = 5
"""The most actions that a sentence names. Of more, it names only the last ones."""
LAST_CLAUSES = 2
LONG_WAIT = 1.0
"""The seconds from which a wait is part of the story. The page's clock shows shorter ones."""
MAX_NAMED_MESSAGES = 2
"""More messages than this are described together."""
MAX_NAMED_WRITES = 4
"""More writes than this are only counted."""
MILLISECOND = 0.001
_GROUPED = servers.Kill | servers.Restart | servers.Timeout | rules.Mend
_Change = members.Promote | members.Demote | members.Remove
_DELIVERING = time.StepCommand | time.StepUntil | messages.Deliver
_ROLES = {
    Selector.ALL: "all servers",
    Selector.LEADER: "the leader",
    Selector.FOLLOWERS: "the followers",
    Selector.CANDIDATE: "the candidate",
}
_ONE_SERVER = Selector.LEADER, Selector.CANDIDATE


@dataclass(slots=True)
class _Action:
    """A command of the solution, and what came of it."""

    command: Command
    start: float
    end: float = 0.0
    """The time of its last event."""
    answer: str = ""
    operation: ev.OperationInvoked | None = None
    """The request of a client's command."""
    later_writes: tuple[ev.OperationInvoked, ...] = ()
    """The writes that directly follow that request, if it is a write, through the same server."""
    delivered: list[PeerMessage] = field(default_factory=list)
    dropped: list[PeerMessage] = field(default_factory=list)
    duplicated: list[PeerMessage] = field(default_factory=list)
    is_election: bool = False
    """Whether it is a timeout together with the votes that follow."""
    is_in_turn: bool = False
    """Whether it stands for several commands, each to other servers and at another time."""

    @property
    def delivers(self) -> bool:
        return isinstance(self.command, _DELIVERING)

    @property
    def takes_time(self) -> bool:
        return self.end - self.start >= MILLISECOND


def experiment_of(take: Take) -> str:
    """Return a sentence such as ``Experiment: S1 crashes, and then S2 times out``.

    It is plain text with `code` in backticks, and empty if nothing is done.
    """
    if not take.experiment:
        return ""
    clauses = list(_timed_clauses(take))
    if len(clauses) > MAX_CLAUSES:
        first, *others = clauses[-LAST_CLAUSES:]
        clauses = [f"at the end of a longer run, {first}", *others]
    if given_logs(take.step):
        clauses.insert(0, "correct servers try to produce those logs")
    sentence = series(clauses, before_last=", and then ")
    return take.step.example.relabel(f"Experiment: {sentence}.") if clauses else ""


def _timed_clauses(take: Take) -> Iterator[str]:
    """Yield a clause for each action, and for each long wait.

    Deliveries account for the time that they take.
    """
    now = take.scene[-1].virtual_time
    previous: list[str] = []
    for action in _with_writes(_grouped(_with_elections(_merged(_actions(take))))):
        if clause := _clause(action):
            is_repeat = clause in previous and isinstance(action.command, _GROUPED)
            previous.append(clause)
            clause += " again" if is_repeat else ""
            pause = action.start - now
            clause += " one after another" if action.is_in_turn else ""
            yield f"after {_seconds(pause)} {clause}" if pause >= LONG_WAIT else clause
            lasts = action.delivers or action.is_election or action.is_in_turn
            now = action.end if lasts else action.start
    rest = take.experiment[-1].virtual_time - now
    if rest >= LONG_WAIT:
        yield f"the cluster runs for {_seconds(rest)}"
    elif rest >= MILLISECOND and not previous:
        yield "the cluster keeps running"


def _seconds(wait: float) -> str:
    return "a second" if round(wait) == 1 else f"{round(wait)} seconds"


def _grouped(actions: Iterable[_Action]) -> list[_Action]:
    """Return the actions, with one for each run that does the same to different servers."""
    groups: list[_Action] = []
    for action in actions:
        last = groups[-1] if groups else None
        if last and last.is_election == action.is_election and (both := _joined(last, action)):
            is_in_turn = action.start - last.start >= MILLISECOND or action.is_election
            groups[-1] = replace(last, command=both, end=action.end, is_in_turn=is_in_turn)
        else:
            groups.append(action)
    return groups


def _joined(first: _Action, second: _Action) -> Command | None:
    """Return one command for the servers of two actions; None if they differ in anything else."""
    earlier, later = first.command, second.command
    if isinstance(earlier, _Change) and isinstance(later, _Change):
        return _joined_changes(earlier, later)
    if not (isinstance(earlier, _GROUPED) and isinstance(later, _GROUPED)):
        return None
    if isinstance(earlier.servers, Selector) or isinstance(later.servers, Selector):
        return None
    is_alike = replace(earlier, servers=later.servers) == later
    if not is_alike or set(earlier.servers) & set(later.servers):
        return None
    return replace(earlier, servers=(*earlier.servers, *later.servers))


def _joined_changes(earlier: _Change, later: _Change) -> Command | None:
    if isinstance(earlier.server, Selector) or isinstance(later.server, Selector):
        return None
    is_alike = replace(earlier, server=later.server) == later
    if not is_alike or set(earlier.server) & set(later.server):
        return None
    return replace(earlier, server=(*earlier.server, *later.server))


def _with_writes(actions: Iterable[_Action]) -> list[_Action]:
    """Return the actions, with one for each run of writes through the same server."""
    joined: list[_Action] = []
    for action in actions:
        if joined and action.operation and _continues_writes(joined[-1], action):
            writes = *joined[-1].later_writes, action.operation
            joined[-1] = replace(joined[-1], end=action.end, later_writes=writes)
        else:
            joined.append(action)
    return joined


def _continues_writes(run: _Action, action: _Action) -> bool:
    first, latest = run.operation, action.operation
    if first is None or latest is None or action.start - run.start >= LONG_WAIT:
        return False
    return first.kind is latest.kind is ev.OperationKind.PUT and first.server == latest.server


def _actions(take: Take) -> list[_Action]:
    """Return the commands of the experiment, each with the events until the next one."""
    view = ClusterView()
    for event in take.scene:
        view.apply(event)
    actions: list[_Action] = []
    for event in take.experiment:
        if isinstance(event.what, ev.CommandBegun):
            command = try_parse(event.what.text)
            if not isinstance(command, CommandError | Begin):
                actions.append(_Action(command, event.virtual_time))
        elif isinstance(event.what, ev.LabStarted):
            timeouts = event.what.election_timeout_min, event.what.election_timeout_max
            settings = Begin(election_timeout=timeouts)
            actions.append(_Action(settings, event.virtual_time))
        elif actions:
            actions[-1].end = event.virtual_time
            _note(actions[-1], event.what, view)
        view.apply(event)
    return actions


def _note(action: _Action, what: ev.Payload, view: ClusterView) -> None:
    """Add an event to the action that it follows. ``view`` is the cluster just before it."""
    match what:
        case ev.CommandGiven(answer=answer) if not action.answer:
            action.answer = answer
        case ev.OperationInvoked() if action.operation is None:
            action.operation = what
        case ev.MessageDelivered(message_id=number) if flight := view.flight(number):
            action.delivered.append(flight.message)
        case ev.MessageDropped(message_id=number) if flight := view.flight(number):
            action.dropped.append(flight.message)
        case ev.MessageDuplicated(message_id=number) if flight := view.flight(number):
            action.duplicated.append(flight.message)


def _merged(actions: Sequence[_Action]) -> Iterator[_Action]:
    """Yield the actions that change the cluster, and one for each run of deliveries."""
    deliveries: _Action | None = None
    for action in actions:
        if action.delivers:
            deliveries = deliveries or _Action(action.command, action.start)
            deliveries.end = action.end
            deliveries.delivered += action.delivered
        elif counts_towards_par(action.command):
            yield from filter(None, (deliveries, action))
            deliveries = None
    yield from filter(None, [deliveries])


def _with_elections(actions: Iterable[_Action]) -> list[_Action]:
    """Return the actions, with one for a timeout and the round of votes that follows it."""
    joined: list[_Action] = []
    for action in actions:
        kinds = {type(message) for message in action.delivered}
        is_voting = action.delivers and kinds == {RequestVote, RequestVoteReply}
        if is_voting and joined and isinstance(joined[-1].command, servers.Timeout):
            joined[-1] = replace(joined[-1], end=action.end, is_election=True)
        else:
            joined.append(action)
    return joined


def _clause(action: _Action) -> str:
    """Say what an action does; nothing if it is not worth a mention.

    Each function below covers a whole family of commands, so mypy reports one without a clause.
    """
    command = action.command
    if isinstance(command, servers.ServerCommand):
        return _of_servers(command, action)
    if isinstance(command, hosts.HostCommand):
        return _of_hosts(command)
    if isinstance(command, rules.RuleCommand):
        return _of_rules(command)
    if isinstance(command, members.MemberCommand):
        return _of_members(command)
    if isinstance(command, network.NetworkCommand):
        return _of_network(command, action)
    if isinstance(command, messages.MessageCommand):
        return _of_messages(command, action)
    if isinstance(command, clients.ClientCommand):
        if action.operation is None:
            return _as_answered(action)
        return _request(action.operation, action.later_writes)
    if isinstance(command, LoadCommand | ChaosCommand):
        return _as_answered(action)
    if isinstance(command, time.TimeCommand):
        return _of_time(command, action)
    if isinstance(command, BeginCommand):
        return _of_new_cluster(command, action)
    if isinstance(command, ShowStatus | Teach | ScriptCommand | ViewerCommand):
        return ""
    assert_never(command)


def _as_answered(action: _Action) -> str:
    return printable(action.answer)


def _of_servers(command: servers.ServerCommand, action: _Action) -> str:
    match command:
        case servers.Kill(servers=who):
            return _doing(who, "crashes", "crash")
        case servers.Restart(servers=who):
            return _doing(who, "restarts", "restart")
        case servers.Pause(servers=who):
            return _doing(who, "is paused", "are paused")
        case servers.Resume(servers=who):
            return _doing(who, "continues", "continue")
        case servers.Timeout(servers=who) if action.is_election:
            return _doing(who, "holds an election", "hold elections")
        case servers.Timeout(servers=who):
            return _doing(who, "times out", "time out")
        case servers.Stop(servers=who):
            return _doing(who, "is asked to shut down", "are asked to shut down")
        case servers.Snapshot(servers=who):
            return _doing(who, "takes a snapshot", "take snapshots")
        case servers.Preempt(servers=who, seconds=seconds):
            return f"{_doing(who, 'is paused', 'are paused')} for {_duration(seconds)}"
        case servers.Probe():
            return _as_answered(action)
    assert_never(command)


def _of_hosts(command: hosts.HostCommand) -> str:
    match command:
        case hosts.Power(servers=who):
            return _doing(who, "loses power", "lose power")
        case hosts.Clock(servers=who, factor=factor):
            clocks = "the clock of {} runs" if _is_one(who) else "the clocks of {} run"
            return f"{clocks.format(_names(who))} at {factor:g} times the normal speed"
        case hosts.Disk(servers=who, fault=fault):
            return f"the disk of {_names(who)} {_of_disk_fault(fault)}"
    assert_never(command)


def _of_disk_fault(fault: hosts.DiskFault | hosts.Slow | hosts.Flip) -> str:
    match fault:
        case hosts.Slow(delay=delay):
            return f"starts to take {_duration(delay)} for an fsync"
        case hosts.Flip():
            return "corrupts a file"
        case hosts.DiskFault.FULL:
            return "fills up"
        case hosts.DiskFault.FAIL_SYNC:
            return "fails its next fsync"
        case hosts.DiskFault.TEAR:
            return "tears a write"
        case hosts.DiskFault.NONE:
            return "is repaired"
        case hosts.DiskFault.WIPE:
            return "is wiped"
    assert_never(fault)


def _of_rules(command: rules.RuleCommand) -> str:
    match command:
        case rules.Break(servers=who, rule=rule):
            return f"{_doing(who, 'gets', 'get')} the bug `{rule}`"
        case rules.Mend(servers=who):
            return _doing(who, "gets the corrected code", "get the corrected code")
    assert_never(command)


def _of_members(command: members.MemberCommand) -> str:
    match command:
        case members.Add(server=server, learner=is_learner):
            return f"{end_text(server)} is added{' as a learner' if is_learner else ''}"
        case members.Change(server=who, force=is_forced):
            manner = " by force" if is_forced else ""
            return f"the leader is asked to {verb(command)} {_names(who)}{manner}"
        case members.Replace(old=old, new=new):
            return f"the leader is asked to replace {_names(old)} with {end_text(new)}"
        case members.Members(voters=voters):
            return f"the leader is asked to make {_names(voters)} the voters"
        case members.Transfer(server=who):
            return f"the leader is asked to hand over to {_names(who)}"
    assert_never(command)


def _of_network(command: network.NetworkCommand, action: _Action) -> str:
    match command:
        case network.Heal(links=links):
            return "the network heals" if links.everywhere else f"the links {_links(links)} heal"
        case network.Cut(links=links) if not links.kind:
            return f"the links {_links(links)} are cut"
        case network.Cut(links=links):
            return f"the network starts to drop {_traffic(links)}"
        case network.Stall(links=links):
            return _holding_back(links)
        case network.Reset(links=links):
            return f"the connections {_links(links)} break"
        case network.Isolate(servers=who):
            return _doing(who, "is cut off", "are cut off")
        case network.Partition(groups=groups):
            return _of_partition(groups) if len(groups) > 1 else _as_answered(action)
        case network.Ring():
            return "the network becomes a ring"
        case network.Bridge(servers=who, side=side, other_side=other_side):
            return f"{_names(side)} can reach {_names(other_side)} only through {_names(who)}"
        case network.Delay():
            return _of_delay(command)
        case network.Loss(links=links, share=share):
            return f"the network starts to drop {share:.0%} of {_traffic(links)}"
        case network.Reorder(links=links, share=share):
            return f"the network starts to reorder {share:.0%} of {_traffic(links)}"
        case network.Bandwidth(links=links, bytes=limit):
            rate = f"{limit:,.0f} bytes per second" if limit else "unlimited"
            return f"the bandwidth {_links(links)} becomes {rate}"
        case network.ShowLinks():
            return ""
    assert_never(command)


def _of_partition(groups: Sequence[Servers]) -> str:
    match groups:
        case side, other_side:
            return f"a partition separates {_names(side)} from {_names(other_side)}"
        case _:
            return f"the network splits into {series(f'({_names(group)})' for group in groups)}"


def _of_delay(delay: network.Delay) -> str:
    links, duration = delay.links, _duration(delay.seconds)
    if links.kind or delay.jitter:
        return f"{_traffic(links)} start to take about {duration}"
    where = "" if links.everywhere else f" {_links(links)}"
    return f"the message delay{where} becomes {duration}"


def _of_messages(command: messages.MessageCommand, action: _Action) -> str:
    match command:
        case messages.Deliver():
            return _arrivals(action.delivered)
        case messages.Drop():
            return f"the network drops {_messages(action.dropped)}" if action.dropped else ""
        case messages.Duplicate():
            return f"the network duplicates {_messages(action.duplicated)}"
        case messages.Duplication(links=links, share=share):
            return f"the network starts to duplicate {share:.0%} of {_traffic(links)}"
        case messages.Hold():
            return "the network delays messages in flight"
        case messages.HoldSent(links=links):
            return _holding_back(links)
        case messages.Release():
            return "the delayed messages are let through"
        case messages.ShowMessages() | messages.ShowBytes():
            return ""
    assert_never(command)


def _holding_back(links: Links) -> str:
    return f"the network starts to hold back {_traffic(links)}"


def _of_time(command: time.TimeCommand, action: _Action) -> str:
    match command:
        case time.Fire(servers=who):
            return f"the timer of {_names(who)} fires"
        case time.StepUntil() if len(action.delivered) > MAX_NAMED_MESSAGES and action.takes_time:
            return ""  # it only waits
        case time.StepCommand() | time.StepUntil():
            return _arrivals(action.delivered)
        case time.Rate() | time.Freeze() | time.FreezeAt() | time.Thaw():
            return ""
        case time.Advance() | time.RunUntil():
            return ""  # the sentence states the time between its clauses
    assert_never(command)


def _of_new_cluster(command: BeginCommand, action: _Action) -> str:
    match command:
        case Begin(election_timeout=(shortest, longest)):
            timeouts = f"{_duration(shortest)} to {_duration(longest)}"
            return f"a new cluster starts, with election timeouts of {timeouts}"
        case _:
            return _as_answered(action)


def _request(operation: ev.OperationInvoked, later_writes: Sequence[ev.OperationInvoked]) -> str:
    through = f" through {end_text(operation.server)}" if operation.server else ""
    key = printable(operation.key, SHORT)
    match operation.kind:
        case ev.OperationKind.PUT:
            return f"a client writes {_values([operation, *later_writes])}{through}"
        case ev.OperationKind.GET if operation.consistency is Consistency.LINEARIZABLE:
            return f"a client reads `{key}`{through}"
        case ev.OperationKind.GET:
            asked = end_text(operation.server) if operation.server else "the cluster"
            consistency = operation.consistency.name.lower()
            return f"a client asks {asked} for a {consistency} read of `{key}`"
        case _:
            return f"a client sends `{operation_text(operation)}`{through}"


def _values(writes: Sequence[ev.OperationInvoked]) -> str:
    if len(writes) > MAX_NAMED_WRITES:
        return f"{len(writes)} values"
    return series(f"`{printable(put.key, SHORT)}={value_text(put.value, SHORT)}`" for put in writes)


def _arrivals(delivered: Sequence[PeerMessage]) -> str:
    receivers: dict[str, list[ServerId]] = {}
    for message in delivered:
        receivers.setdefault(_name(message), []).append(message.dst)
    has_repeats = any(len(set(ids)) < len(ids) for ids in receivers.values())
    if has_repeats or len(receivers) > MAX_NAMED_MESSAGES:
        return _exchange(delivered)
    return ", and ".join(f"{name} reaches {listed(sorted(ids))}" for name, ids in receivers.items())


def _exchange(delivered: Sequence[PeerMessage]) -> str:
    """Describe many deliveries by the servers that take part."""
    pairs = [{message.src, message.dst} for message in delivered]
    first = delivered[0]
    hub = next((end for end in (first.src, first.dst) if all(end in pair for pair in pairs)), None)
    ends = set().union(*pairs)
    if hub is None:
        return f"{listed(sorted(ends))} exchange messages"
    peers = listed(sorted(ends - {hub}))
    if all(message.src == hub for message in delivered):
        return f"{end_text(hub)}'s messages reach {peers}"
    if all(message.dst == hub for message in delivered):
        return f"{end_text(hub)} hears from {peers}"
    return f"{end_text(hub)} exchanges messages with {peers}"


def _name(message: PeerMessage) -> str:
    """Return a message's name. A rejected request need not have had entries."""
    return message_name(message).replace(MessageKind.APPEND_REFUSED.value, "rejection")


def _messages(affected: Sequence[PeerMessage]) -> str:
    if len(affected) > MAX_NAMED_MESSAGES:
        return "several messages"
    return series(f"{_name(sent)} to {end_text(sent.dst)}" for sent in affected)


def _traffic(links: Links) -> str:
    what = f"the {format_kind(links.kind)} messages" if links.kind else "the messages"
    return what if links.everywhere else f"{what} {_links(links)}"


def _links(links: Links) -> str:
    near, far = _names(links.a), _names(links.b)
    if links.a is Selector.ALL and links.b is not Selector.ALL:
        near = "the others"
    elif links.b is Selector.ALL and links.a is not Selector.ALL:
        far = "the others"
    return f"between {near} and {far}" if links.both_ways else f"from {near} to {far}"


def _doing(who: Servers, singular: str, plural: str) -> str:
    """Return the servers with the form of the verb that agrees with them."""
    return f"{_names(who)} {singular if _is_one(who) else plural}"


def _is_one(who: Servers) -> bool:
    return who in _ONE_SERVER if isinstance(who, Selector) else len(who) == 1


def _names(who: Servers) -> str:
    return _ROLES[who] if isinstance(who, Selector) else listed(who)


def _duration(seconds: float) -> str:
    milliseconds = round(seconds / MILLISECOND)
    return f"{milliseconds} ms" if milliseconds < 1 / MILLISECOND else f"{seconds:.1f} s"
