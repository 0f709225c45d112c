"""Handles membership changes and leadership transfer.

A new server's process starts before it becomes a member, and a removed server's process runs
until its removal is committed. Only the start of such a command excludes other commands. The
change itself runs concurrently with them, so the user can cut a link in the middle of it.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from math import inf
from typing import Any

from raft.core.events import ConfigurationChanged
from raft.core.membership import AddVoter, Change, Remove
from raft.core.messages import ServerId
from raft.errors import OutcomeUnknownError, RaftError, SilentError
from raftviz.api.options import max_servers
from raftviz.commands import members as cmd
from raftviz.commands.syntax.reader import Servers
from raftviz.commands.targets import CommandRefused, resolve
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.cluster.context import Context
from raftviz.lab.cluster.operations import error_text
from raftviz.lab.commands.pending import in_time, outcome_or_pending
from raftviz.model.faults import ServerAdded, ServerRemoved
from raftviz.model.simulation import simulation_of
from raftviz.model.text.servers import listed

CHANGE_SECONDS = 5.0
"""The time limit for all membership changes that one command makes, in seconds of cluster time."""
FROZEN_IN_VERSION_1 = (
    "time is frozen, and simulation version 1 changes the membership only while time runs; "
    "thaw time first, or start anew with `begin simulation 2` or --simulation 2"
)

_Change = Callable[[], Awaitable[str]]
"""A function that makes a change and describes its outcome. It is never called if the command is
cancelled first."""


class MembershipHandler:
    """Handles the commands that change the configuration, and ``transfer``."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._raft = context.raft
        self._cluster = context.cluster
        self._gone: set[ServerId] = set()
        """The ids of removed servers. They are never reused, because the other servers remember
        the old server's votes and acknowledgements."""

    async def execute(self, command: cmd.MemberCommand) -> Awaitable[str]:
        """Start the change, and return an awaitable of its outcome.

        Raises CommandRefused and ServerStartError.
        """
        simulation = simulation_of(self._context.view.settings.simulation)
        if self._context.time.frozen and not simulation.changes_members_while_frozen:
            raise CommandRefused(FROZEN_IN_VERSION_1)
        return outcome_or_pending(self._context, command, await self._begin(command))

    async def _begin(self, command: cmd.MemberCommand) -> _Change:
        match command:
            case cmd.Add(server, learner):
                await self._start(server)
                return partial(self._add, server, self._limit(), learner=learner)
            case cmd.Replace(old, new):
                leaving = self._member(old)
                await self._start(new)
                return partial(self._replace, leaving, new, self._limit())
            case cmd.Remove(servers, force):
                server = self._one(servers)  # a removed server may still have a process to end
                self._keep_a_voter(server)
                return partial(self._remove, server, self._limit(), force=force)
            case cmd.Members(voters, force):
                return self._set_voters(self._members(voters), force=force)
            case cmd.Promote(servers, force):
                return self._promote(self._members(servers), force=force)
            case cmd.Demote(servers, force):
                return self._demote(self._member(servers), force=force)
            case cmd.Transfer(servers):
                return self._transfer(self._member(servers))

    # --- Preconditions and time limits ---------------------------------------------------------

    @property
    def _configuration(self) -> ConfigurationChanged:
        return self._context.view.configuration

    def _member(self, servers: Servers) -> ServerId:
        (server,) = self._members((self._one(servers),))
        return server

    def _one(self, servers: Servers) -> ServerId:
        server, *others = resolve(servers, self._context.view)
        if others:
            raise CommandRefused(f"one server at a time, not {listed((server, *others))}")
        return server

    def _members(self, servers: Servers) -> tuple[ServerId, ...]:
        known = self._configuration
        members = (*known.voters, *known.outgoing, *known.learners)
        meant = resolve(servers, self._context.view)
        for server in meant:
            if server not in members:
                raise CommandRefused(f"S{server} is not a member; a new server needs a new number")
        return meant

    def _keep_a_voter(self, leaving: ServerId) -> None:
        if self._configuration.voters == (leaving,):
            raise CommandRefused(f"S{leaving} is the last voter")

    def _limit(self) -> float:
        """Return the deadline, on the cluster's clock, of a command that starts now."""
        return self._context.time.clock.now() + CHANGE_SECONDS

    # --- Adding servers ------------------------------------------------------------------------

    async def _start(self, server: ServerId) -> None:
        """Start a new server, which waits to be contacted by the leader."""
        if server in self._context.view.servers:
            raise CommandRefused(f"there is an S{server} already")
        if server in self._gone:
            raise CommandRefused(f"there was an S{server}; a new server needs a new number")
        most = max_servers(in_process=self._context.view.settings.in_process)
        if len(self._context.view.servers) >= most:
            raise CommandRefused(f"a lab has at most {most} servers")
        if self._context.view.leader is None:
            raise CommandRefused("there is no leader; only a leader can change the membership")
        self._context.stream.emit(ServerAdded(server))
        await self._context.fabric.join(server)
        try:
            await self._cluster.start_joining(server)
        except ServerStartError:
            self._forget(server)
            raise

    async def _add(self, server: ServerId, limit: float, *, learner: bool) -> str:
        outcome = await self._join(server, limit, learner=learner)
        return outcome + self._reach_of(server)

    def _reach_of(self, server: ServerId) -> str:
        """Return a remark on whom a new server reaches, if it bridges a blocked link; else ""."""
        links = self._context.view.links
        blocked = {ends for ends, link in links.items() if link.blocked}
        linked = {dst for src, dst in links.keys() - blocked if src == server}
        reached = {peer for peer in linked if self._context.view.servers[peer].process.is_running}
        if not any(reached.issuperset(ends) for ends in blocked):
            return ""
        return f"; it reaches {listed(sorted(reached))}, which cannot all reach each other"

    async def _join(self, server: ServerId, limit: float, *, learner: bool) -> str:
        address = self._context.fabric.ports[server]
        try:
            await in_time(self._context, self._raft.add_learner(server, address, inf), limit)
        except OutcomeUnknownError as error:  # the server keeps running
            return f"it is not known whether S{server} is a member: {error_text(error)}"
        except RaftError as error:
            await self._end(server)
            raise CommandRefused(f"S{server} did not join: {error_text(error)}") from error
        if learner:
            return f"S{server} is a learner: it gets the log, and has no vote"
        try:
            await in_time(self._context, self._raft.add(server, address, inf), limit)
        except RaftError as error:
            return f"S{server} is a learner, and may or may not be a voter: {error_text(error)}"
        return f"S{server} is a voter now"

    async def _replace(self, old: ServerId, new: ServerId, limit: float) -> str:
        added = await self._add(new, limit, learner=False)
        if new not in self._configuration.voters:
            return f"{added}; S{old} stays"
        return f"{added}; {await self._remove(old, limit)}"

    # --- Removing servers ----------------------------------------------------------------------

    async def _remove(self, server: ServerId, limit: float, *, force: bool = False) -> str:
        try:
            await in_time(self._context, self._raft.remove(server, inf, force=force), limit)
        except OutcomeUnknownError as error:
            return f"it is not known whether S{server} is a member: {error_text(error)}"
        except RaftError as error:
            raise CommandRefused(f"S{server} stays: {_describe_refusal(error)}") from error
        await self._end(server)
        return f"S{server} has left the cluster, and its process has ended"

    async def _end(self, server: ServerId) -> None:
        self._gone.add(server)
        await self._cluster.end_removed(server)
        if server in self._context.view.servers:  # another command may have ended it meanwhile
            self._forget(server)

    def _forget(self, server: ServerId) -> None:
        self._context.fabric.leave(server)
        self._context.stream.emit(ServerRemoved(server))

    # --- Votes ---------------------------------------------------------------------------------

    def _promote(self, servers: tuple[ServerId, ...], *, force: bool) -> _Change:
        for server in servers:
            if server in self._configuration.voters:
                raise CommandRefused(f"S{server} has a vote already")
        if len(servers) > 1:
            voters = map(AddVoter, servers)
            together = partial(self._raft.change_membership, voters, inf, force=force)
            return partial(self._change, together, f"{listed(servers)} are voters now")
        change = partial(self._raft.promote, servers[0], inf, force=force)
        return partial(self._change, change, f"S{servers[0]} is a voter now")

    def _set_voters(self, servers: tuple[ServerId, ...], *, force: bool) -> _Change:
        known = self._configuration
        if known.outgoing:
            raise CommandRefused("another change is in progress: the configuration is C_old,new")
        joining = sorted(set(servers) - set(known.voters))
        leaving = sorted(set(known.voters) - set(servers))
        changes: list[Change] = [*map(AddVoter, joining), *map(Remove, leaving)]
        voters = listed(sorted(servers))
        subject = f"{voters} is the only voter" if len(servers) == 1 else f"the voters are {voters}"
        if not changes:
            raise CommandRefused(f"{subject} already")
        change = partial(self._raft.change_membership, changes, inf, known.index, force=force)
        return partial(self._change, change, f"{subject} now")

    def _demote(self, server: ServerId, *, force: bool) -> _Change:
        if server in self._configuration.learners:
            raise CommandRefused(f"S{server} is a learner already")
        self._keep_a_voter(server)
        change = partial(self._raft.demote, server, inf, force=force)
        done = f"S{server} is a learner now: it gets the log, and has no vote"
        return partial(self._change, change, done)

    def _transfer(self, server: ServerId) -> _Change:
        if server == self._context.view.leader:
            raise CommandRefused(f"S{server} leads already")
        change = partial(self._raft.transfer_leadership, server, inf)
        return partial(self._change, change, f"S{server} leads now")

    async def _change(self, change: Callable[[], Coroutine[Any, Any, object]], done: str) -> str:
        try:
            await in_time(self._context, change(), self._limit())
        except OutcomeUnknownError as error:
            return f"the outcome is unknown: {error_text(error)}"
        except RaftError as error:
            raise CommandRefused(_describe_refusal(error)) from error
        return done


def _describe_refusal(error: RaftError) -> str:
    """Describe why a change was refused, and how to force it if that is possible."""
    if isinstance(error, SilentError):
        return f'{error.detail}; "by force" after the command makes the change anyway'
    return error_text(error)
