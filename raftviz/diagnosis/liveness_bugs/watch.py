"""Watches a program's cluster during an ``expect``, and says what it does instead of progress."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterator
from itertools import dropwhile

from raftviz.commands.clients import OPERATION_SECONDS
from raftviz.diagnosis.liveness_bugs.activity import Activity, LivenessBug, LivenessBugKind
from raftviz.diagnosis.liveness_bugs.elections import (
    failed_elections,
    idle_servers,
    ignored_term,
    interrupted_leaders,
)
from raftviz.diagnosis.liveness_bugs.hindrances import invites_split_votes, is_hindered
from raftviz.diagnosis.liveness_bugs.replication import Replication
from raftviz.diagnosis.origin import Origin
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.variables import SERVER_FIELDS
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.server_view import LAB
from raftviz.model.text.servers import listed
from raftviz.model.text.values import clock_text

PUT_SUCCEEDS = 'last.kind == "put" && last.outcome == "ok"'
GET_SUCCEEDS = 'last.kind == "get" && last.outcome == "ok"'
LEADER_RUNS = 'servers.exists(s, s.role == "leader" && !s.paused)'
LEADER_EXISTS = "leader != 0"

TENURE_TIMEOUTS = 3
"""The number of election timeouts for which a leader must keep its term to count as lasting."""
ANSWER_SECONDS = 2 * OPERATION_SECONDS
"""The shortest wait for an answer. A correct Raft may lose an operation, whose client then waits
for its whole timeout before it sends the next."""
NOTABLE_TIMEOUTS = 2
"""The number of election timeouts for which something must be missing to be worth a mention."""
NOTABLE_FAILURES = 2
"""The number of failed operations that are worth one. A client retries each for seconds."""
CONCLUSIVE_TIMEOUTS = 15
"""The number of election timeouts for which a conclusive liveness bug must last to end a wait."""
CONCLUSIVE_SHARE = 0.15
"""The same as a fraction of the time allowed, which is longer for a program known to be slow."""
CONCLUSIVE_INTERVALS = 5
"""The same as a multiple of the longest interval that the program has been seen to wait."""


class _Demand(enum.Enum):
    """The kind of progress that a seed or a stage demands with an ``expect``."""

    ANSWER = enum.auto()
    LEADER = enum.auto()
    LASTING_LEADER = enum.auto()


def leader_has_lasted(election_timeout: float) -> str:
    """Return the condition that a leader has kept its term for ``TENURE_TIMEOUTS``."""
    seconds = TENURE_TIMEOUTS * election_timeout
    is_current = 'servers.all(o, o.role == "dead" || o.term <= s.term)'
    return f"servers.exists(s, s.tenure > {seconds:.3f} && {is_current})"


def _demand_of(condition: Condition) -> _Demand | None:
    """Return the progress that a condition demands, judging by the values that it reads.

    Return None if it reads any that a loop keeps changing, such as the term or the messages.
    """
    variables = set(condition.variables)
    fields = condition.identifiers.intersection(SERVER_FIELDS) - variables
    if variables == {"last"} and "outcome" in condition.identifiers:
        return _Demand.ANSWER
    if variables == {"servers"} and fields - {"role"} == {"tenure", "term"}:
        return _Demand.LASTING_LEADER
    if variables == {"leader"} or (variables == {"servers"} and fields == {"role", "paused"}):
        return _Demand.LEADER
    return None


def liveness_bugs(activity: Activity, now: float) -> list[LivenessBug]:
    """Return what a cluster keeps doing or has stopped doing, unless faults may explain that.

    Scripts, stages, seeds and the screen all accuse a program through this function.
    """
    view = activity.view
    if not view.settings.maelstrom or activity.has_lost_data or is_hindered(view):
        return []
    notable = NOTABLE_TIMEOUTS * activity.view.settings.election_timeout_max
    if (silence := _silence(activity)) and now - silence.since >= notable:
        return [*idle_servers(activity, silence), silence]
    found = list(filter(None, [interrupted_leaders(activity, now)]))
    lasting = [ignored_term(activity)]
    if activity.leader is None:
        lasting += _elections(activity)
    else:
        lasting += Replication(activity, activity.leader).liveness_bugs()
        lasting += _refusals(activity)
    return found + [bug for bug in lasting if bug and now - bug.since >= notable]


def _silence(activity: Activity) -> LivenessBug | None:
    """Describe the time since the last message. A single server has no one to send to."""
    if len(activity.view.servers) == 1:
        return None
    last = activity.last_sent
    is_any_down = len(activity.running) < len(activity.view.servers)
    receiver = " to a running server" if is_any_down else ""  # the lab sees no other message
    text = f"no server has sent any message{receiver}"
    if last is not None:
        text = f"no server has sent a message{receiver} since {clock_text(last.time)}"
    if activity.leader is not None:
        text += f", not even the leader S{activity.leader.id}"
    text += _stopped_timers(activity)
    if last is None:
        return LivenessBug(LivenessBugKind.SILENCE, text, activity.calm_since)
    return LivenessBug(LivenessBugKind.SILENCE, text, max(last.time, activity.calm_since), (last,))


def _elections(activity: Activity) -> list[LivenessBug]:
    """Describe the elections of a cluster without a leader, or their absence."""
    if failed := failed_elections(activity):
        is_split = failed.kind is LivenessBugKind.SPLIT_VOTES
        return [] if is_split and invites_split_votes(activity.view) else [failed]
    absence = _no_election(activity)
    return [*idle_servers(activity, absence), absence]


def _no_election(activity: Activity) -> LivenessBug:
    """Describe a cluster without a leader, in which no server changes its role or term."""
    changes = activity.transitions
    since = changes[-1].time if changes else activity.calm_since
    text = f"there is no leader, and no election has begun since {clock_text(since)}"
    origins = (changes[-1].origin,) if changes else ()
    return LivenessBug(
        LivenessBugKind.NO_ELECTION, text + _stopped_timers(activity), since, origins
    )


def _stopped_timers(activity: Activity) -> str:
    """Return a clause about the servers that have no timer, if the program ever reports any."""
    stopped = [server.id for server in activity.running if not server.timer.is_armed]
    if not stopped or not activity.reports_timers:
        return ""
    return f"; no timer is running on {listed(stopped)}"


def _refusals(activity: Activity) -> Iterator[LivenessBug]:
    """Yield each kind of operation that has never succeeded since the cluster began to answer."""
    ended = [operation for operation in activity.view.operations if operation.outcome is not None]
    calm = [operation for operation in ended if operation.invoked > activity.calm_since]
    served = list(dropwhile(lambda operation: operation.outcome is not Outcome.OK, calm))
    for kind in (OperationKind.PUT, OperationKind.GET):
        failed = [operation for operation in served if operation.kind is kind]
        if len(failed) < NOTABLE_FAILURES or any(
            operation.outcome is Outcome.OK for operation in failed
        ):
            continue
        since = failed[0].invoked
        if activity.last_success > since:
            name = kind.name.lower()
            text = f"other operations succeed, but none of the last {len(failed)} {name}s"
            are_refused = all(operation.outcome is Outcome.FAILED for operation in failed)
            yield LivenessBug(
                LivenessBugKind.UNANSWERED, text, since, (Origin(since, LAB),), are_refused
            )


class HopelessWait:
    """Decides whether an ``expect`` that begins now waits for progress that cannot come.

    It applies only to conditions that demand a leader or an answer, as those of seeds and stages
    do. Any other condition may be waiting for the very loop that the cluster is in.
    """

    def __init__(
        self, activity: Activity, condition: Condition, within: float, now: Callable[[], float]
    ) -> None:
        self._activity = activity
        self._within = within
        self._now = now
        self._start = now()
        self._next_check = self._start
        self._demand = _demand_of(condition)
        self.has_given_up = False

    def __call__(self) -> bool:
        """Return whether to stop waiting. This examines the cluster once an election timeout."""
        now = self._now()
        if now >= self._next_check and not self.has_given_up:
            self._next_check = now + self._activity.view.settings.election_timeout_max
            self.has_given_up = self._is_hopeless(now)
        return self.has_given_up

    def _is_hopeless(self, now: float) -> bool:
        activity = self._activity
        latest_start = now - self._conclusive_seconds()
        if self._start > latest_start or activity.view.settings.real_time:
            return False
        if self._demand is None:
            return False
        if self._demand is not _Demand.ANSWER and not self._lacks_its_leader(now):
            return False
        found = liveness_bugs(activity, now)
        return any(bug.is_conclusive and bug.since <= latest_start for bug in found)

    def _lacks_its_leader(self, now: float) -> bool:
        """Return whether elections are the obstacle. Replication does not matter to a leader."""
        activity = self._activity
        if activity.leader is None:
            return True
        interrupted = interrupted_leaders(activity, now)
        return self._demand is _Demand.LASTING_LEADER and interrupted is not None

    def _conclusive_seconds(self) -> float:
        """Return the seconds for which a liveness bug must last, however slow the program is."""
        activity = self._activity
        intervals = [server.timer.interval for server in activity.running]
        if activity.first_sent is not None:
            intervals.append(activity.first_sent.time)
        return max(
            CONCLUSIVE_TIMEOUTS * activity.view.settings.election_timeout_max,
            CONCLUSIVE_SHARE * self._within,
            ANSWER_SECONDS if self._demand is _Demand.ANSWER else 0.0,
            CONCLUSIVE_INTERVALS * max(intervals, default=0.0),
        )
