"""Words the request and the outcome of a membership change, for which no caption names a server."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from raft.printable import printable
from raftviz.commands.language import try_parse
from raftviz.commands.members import Add, Change, Members, Replace
from raftviz.commands.pending import begins_pending_change
from raftviz.commands.targets import CommandRefused, resolve
from raftviz.model.events import CommandBegun, CommandGiven, Event
from raftviz.model.text.servers import listed
from raftviz.model.view import ClusterView
from raftviz.slides.milestones import MAX_JOINED


def request_text(action: str, view: ClusterView) -> str:
    """Return the change that an action asks of the cluster in this view; "" if it asks for none."""
    try:
        match command := try_parse(action):
            case Add(server, learner):
                change = f"add S{server} as a learner" if learner else f"add S{server}"
            case Replace(old, new):
                change = f"replace {listed(resolve(old, view))} with S{new}"
            case Members(voters):
                change = f"change its voters to {listed(resolve(voters, view))}"
            case Change(servers):
                verb, *_ = str(command).split()
                change = f"{verb} {listed(resolve(servers, view))}"
            case _:
                return ""
    except CommandRefused:
        return ""
    return f"The operator asks the cluster to {change}."


def outcomes_in(instant: Sequence[Event]) -> Iterator[CommandGiven]:
    """Yield the lab's answers to the changes that end in an instant, unless they never began."""
    begun = instant[0].what
    for given in (event.what for event in instant if isinstance(event.what, CommandGiven)):
        is_of_membership = isinstance(try_parse(given.text), Add | Replace | Members | Change)
        is_immediate = isinstance(begun, CommandBegun) and begun.number == given.number
        is_refused_at_once = is_immediate and not given.ok
        if is_of_membership and not (begins_pending_change(given) or is_refused_at_once):
            yield given


def outcome_text(outcome: CommandGiven) -> str:
    """Return the lab's answer as a sentence, such as "S4 is a voter now"."""
    answer = printable(outcome.answer, MAX_JOINED)
    return f"{answer[:1].upper()}{answer[1:]}."
