"""States the news of a server's process, disk, clock and broken rules."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.explain.disks import Reason, lost_data_reason, power_cut
from raftviz.explain.news.item import NewsContext, group_of
from raftviz.explain.statement import Statement
from raftviz.model import events as ev
from raftviz.model.faults import (
    DiskChanged,
    DiskDamaged,
    RuleBroken,
    RuleMended,
    ServerClockChanged,
)
from raftviz.model.presentation import Weight
from raftviz.model.quorum import count_for, is_quorum, voters_of
from raftviz.model.server_view import ServerView
from raftviz.model.storage.text import unsynced_text, wipe_preface
from raftviz.model.text.faults import disk_text
from raftviz.model.text.messages import LONG
from raftviz.model.text.servers import Group, names_of
from raftviz.model.view import ClusterView


class _Exit(NamedTuple):
    """How a server went down. Servers for which that is equal share a sentence."""

    has_stopped: bool
    lost_power: bool
    may_be_torn: bool
    server_with_loss: ServerId | None
    """The server itself if a power cut took its data, which needs a sentence of its own."""


def of_exit(what: ev.ServerExited, at: NewsContext) -> Statement | None:
    if at.server.process.alive:
        return None
    if not what.expected:
        details = wipe_preface(what, at.view) + printable(what.details, LONG)
        has_given_up = at.news.had_failing_disk and what.status > 0
        verb = "exited with a failing disk" if has_given_up else what.unexpected_verb
        return at.says(verb, details, Weight.TURN, is_bad=True)
    statement = _taken_down(at.group(_exit), at)
    return replace(statement, is_decisive=_is_gravest_exit(at))


def _is_gravest_exit(at: NewsContext) -> bool:
    """Of the exits of one instant, a loss of data matters most, and then that of the leader."""
    if at.news.lost_power:
        power_cuts = at.alike(_lost_power)
        if any(unsynced_text(cut.server) for cut in power_cuts):
            return bool(unsynced_text(at.server))
    return at.role_before is Role.LEADER


def _lost_power(what: ev.ServerExited, at: NewsContext) -> bool:
    return at.news.lost_power and not at.server.process.alive


def _exit(what: ev.ServerExited, at: NewsContext) -> _Exit | None:
    if at.server.process.alive or what.removed or not what.expected:
        return None
    lost_power = at.news.lost_power
    return _Exit(
        has_stopped=at.server.process.has_stopped,
        lost_power=lost_power,
        may_be_torn=lost_power and at.news.may_be_torn,
        server_with_loss=at.server.id if lost_power and unsynced_text(at.server) else None,
    )


def _taken_down(servers: Group, at: NewsContext) -> Statement:
    """State that a command has ended these servers, and what follows from that."""
    term = at.server.term
    if at.news.lost_power and at.news.may_be_torn:
        loss = "any unfinished write is lost"
        return Statement(f"{servers} lost power", loss, Weight.TURN, term, is_bad=True)
    reason, brief = _consequence_of_exit(servers, at)
    if at.news.lost_power:
        return power_cut(at.server, servers, at.view, consequence=brief)
    action = "stopped" if at.server.process.has_stopped else "crashed"
    statement = Statement(f"{servers} {action}", reason, Weight.TURN, term, is_bad=True)
    return statement.or_briefly(brief)


def _consequence_of_exit(servers: Group, at: NewsContext) -> Reason:
    running = {server.id for server in at.view.servers.values() if server.process.is_running}
    observer = _authority_on_voters(at)
    if lost := lost_data_reason(running, observer, at.view):
        return lost
    if at.role_before is Role.LEADER and is_quorum(running, observer, at.view):
        led = "appeared to lead" if at.server.is_guessed else "was the leader"
        brief = f"{servers.agree('it', at.me)} {led}"
        return Reason(f"{brief}, so its heartbeats have stopped", brief)
    return _survivors(running, servers, observer, at.view)


def _survivors(
    running: set[ServerId], exited: Group, observer: ServerView, view: ClusterView
) -> Reason:
    """Count the running voters. If more than the ``exited`` are absent, account for all of them."""
    tally = count_for(running, observer, view)
    if tally.is_quorum:
        verdict = f"still {tally.requirement}"
        brief_verdict = verdict
        outcome = tally.agree("still runs", "still run")
    else:
        verdict = f"not a {tally.shortfall}"
        brief_verdict = f"no {tally.shortfall}"
        outcome = f"{brief_verdict} runs"
    absent = view.servers.keys() - running
    remainder = f"that leaves {tally} voters running, which is {verdict}"
    if len(absent) == 1:
        return Reason(remainder, f"{tally} voters are {brief_verdict}")
    named, counted = _absences(absent, view)
    if not absent <= exited:
        remainder = f"with {named}, that leaves {tally} voters, {verdict}"
    return Reason(remainder, f"with {counted}, {outcome}")


def _absences(absent: set[ServerId], view: ClusterView) -> Reason:
    """Return ``S1 and S2 down and S3 paused``, and briefly ``2 down and 1 paused``."""
    paused = {server for server in absent if view.servers[server].process.paused}
    down = absent - paused
    named = f"{names_of(down)} down"
    counted = f"{len(down)} down"
    if paused:
        named += f" and {names_of(paused)} paused"
        counted += f" and {len(paused)} paused"
    return Reason(named, counted)


def _authority_on_voters(at: NewsContext) -> ServerView:
    """Return the leader, whose configuration may be newer than this server's, or else this one."""
    if at.view.leader is None:
        return at.server
    leader = at.view.servers[at.view.leader]
    return leader if leader.term >= at.server.term else at.server


def of_restart(what: ev.ServerSpawned, at: NewsContext) -> Statement | None:
    if not _runs_as_follower(what, at):
        return None
    restarts = at.alike(_runs_as_follower)
    servers = group_of(restarts)
    headline = f"{servers} restarted"
    if not any(restart.server.is_guessed for restart in restarts):
        headline += servers.agree(" as a follower", " as followers")
    damaged = group_of(restart for restart in restarts if restart.news.had_damaged_disk)
    each = servers.agree("it", "each")
    if not damaged and any(restart.news.had_unsynced_writes for restart in restarts):
        reason = f"{each} kept only what it had written, synced or not"
    elif not damaged:
        reason = f"{each} kept only what was on its disk"
    elif len(servers) == 1:
        reason = "its disk was damaged while it was down"
    else:
        reason = f"the disk was damaged on {damaged}"
    return Statement(headline, reason, Weight.NEWS, at.server.term)


def _runs_as_follower(what: ev.ServerSpawned, at: NewsContext) -> bool:
    server = at.server
    return server.process.is_running and server.role is Role.FOLLOWER and not server.forgotten


def of_pause(what: ev.ServerPaused | ev.ServerResumed, at: NewsContext) -> Statement | None:
    if not _is_still_in_effect(what, at):
        return None
    servers = at.group(_is_still_in_effect)
    in_lockstep = [at.view.settings.in_lockstep(server) for server in servers]
    each = servers.agree("it", "each")
    if isinstance(what, ev.ServerPaused):
        brief = f"{each} handles no messages"
        reason = f"{brief}, and its timers are suspended" if all(in_lockstep) else brief
        headline = f"{servers} {servers.agree('is', 'are')} paused"
        paused = Statement(headline, reason, Weight.TURN, at.server.term, is_bad=True)
        return paused.or_briefly(brief)
    if any(in_lockstep):
        reason = f"{each} heard nothing while it was paused"
    else:
        reason = f"{servers.agree('its', 'each')} clock kept running"
    headline = f"{servers} {servers.agree('has', 'have')} resumed"
    return Statement(headline, reason, Weight.NEWS, at.server.term)


def _is_still_in_effect(what: ev.ServerPaused | ev.ServerResumed, at: NewsContext) -> bool:
    process = at.server.process
    return process.paused if isinstance(what, ev.ServerPaused) else process.is_running


def of_disk_change(what: DiskChanged, at: NewsContext) -> Statement | None:
    if at.server.host.disk_faults != (None if what.is_healthy else what):
        return None
    return Statement(_disk_headline(what, at), "", Weight.NEWS, is_bad=not what.is_healthy)


def _disk_headline(what: DiskChanged, at: NewsContext) -> str:
    """Describe a disk along with those like it, because one command may have changed several."""
    servers = at.view.servers.values()
    faulty = [server.host.disk_faults for server in servers if server.host.disk_faults]
    if not faulty and not any(server.disk.damage for server in servers):
        return "Every disk is healthy"
    alike = [disk.server for disk in faulty if replace(disk, server=what.server) == what]
    if len(alike) > 1:
        return f"On {names_of(alike)}, the disk {disk_text(what)}"
    return f"{at.me}'s disk {disk_text(what)}"


def of_disk_damage(what: DiskDamaged, at: NewsContext) -> Statement | None:
    if at.server.process.alive:
        return None
    damage = printable(what.what, LONG)
    return Statement(f"{at.me}'s disk is damaged", damage, Weight.TURN, is_bad=True)


def of_clock_change(what: ServerClockChanged, at: NewsContext) -> Statement | None:
    if at.server.host.clock != what.factor:
        return None
    pace = "sooner" if what.factor > 1 else "later"
    reason = "" if what.factor == 1 else f"its timeouts elapse {pace}"
    return Statement(f"{at.me}'s clock runs at ×{what.factor:g}", reason, Weight.NEWS)


def of_rule_change(what: RuleBroken | RuleMended, at: NewsContext) -> Statement | None:
    """Report broken rules without their names, because a lesson may ask for them."""
    broken = Group(at.view.broken)
    restart = _restart_for_rules(broken, at)
    if not broken:
        mended = Statement("Every server follows Raft's rules again", restart.text, Weight.TURN)
        return mended.or_briefly(restart.brief)
    headline = f"{broken} {broken.agree('breaks', 'break')} a rule on purpose"
    warning = "Raft's guarantees may now fail"
    if not restart.text:
        return Statement(headline, warning, Weight.TURN, is_bad=True)
    brief = Statement(headline, restart.text).or_briefly(restart.brief)
    return Statement(headline, f"{restart.text}. {warning}", Weight.TURN, is_bad=True, brief=brief)


def _restart_for_rules(broken: Group, at: NewsContext) -> Reason:
    """Say which servers the lab has restarted to change their rules; nothing if all were down."""
    changes = at.news.simultaneous or [at.news]
    alive = {server.id for server in at.view.servers.values() if server.process.alive}
    restarted = Group(news.server for news in changes if news.was_alive and news.server in alive)
    if not restarted:
        return Reason("", "")
    servers = restarted.agree("it", "them") if restarted == broken else str(restarted)
    brief = f"this change restarted {servers}"
    return Reason(f"{brief}, which reset commitIndex", brief)


def of_lost_state(what: core.PromisesForgotten, at: NewsContext) -> Statement | None:
    if at.server.forgotten != what.forgotten or not at.server.process.alive:
        return None
    if not what.forgotten:
        is_voter = at.server.id in voters_of(at.server, at.view)
        reason = "it votes and counts toward a majority again" if is_voter else ""
        return at.says("has recovered", reason, Weight.NEWS)
    reason = "it neither votes nor counts until it has recovered"
    return at.says("lost stored data", reason, Weight.TURN, is_bad=True)
