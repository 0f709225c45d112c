"""Handles ``break`` and ``mend``, which make servers violate or obey a rule of Raft."""

from __future__ import annotations

from functools import partial

from raft.core.messages import ServerId
from raft.testing.mutants.catalogue import broken, catalogue
from raftviz.commands import rules as cmd
from raftviz.commands.syntax.reader import Servers
from raftviz.commands.targets import eligible
from raftviz.lab.cluster.context import Context
from raftviz.model.faults import RuleBroken, RuleMended
from raftviz.model.text.servers import listed


class RuleHandler:
    """Changes the rules that servers break. A server reads them at start-up, so it is restarted."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._cluster = context.cluster

    async def execute(self, command: cmd.RuleCommand) -> str:
        match command:
            case cmd.Break(rule, servers):
                return await self._break(rule, servers)
            case cmd.Mend(rule, servers):
                return await self._mend(rule, servers)

    async def _break(self, rule: str, servers: Servers) -> str:
        chosen = eligible(servers, self._context.view, partial(self._cannot_break, rule))
        for server in chosen:
            self._cluster.host(server).broken += (rule,)
            self._context.stream.emit(RuleBroken(server, rule))
        await self._restart(chosen)
        known = catalogue()[rule]
        return f"{listed(chosen)} broken on purpose: {known.what} ({known.section})"

    async def _mend(self, rule: str | None, servers: Servers) -> str:
        chosen = eligible(servers, self._context.view, partial(self._cannot_mend, rule))
        for server in chosen:
            host = self._cluster.host(server)
            mended = host.broken if rule is None else (rule,)
            for rule_name in mended:
                self._context.stream.emit(RuleMended(server, rule_name))
            host.broken = tuple(
                broken_rule for broken_rule in host.broken if broken_rule not in mended
            )
        await self._restart(chosen)
        keep = "keeps" if len(chosen) == 1 else "keep"
        return f"from now on {listed(chosen)} {keep} {'all rules' if rule is None else rule}"

    async def _restart(self, servers: tuple[ServerId, ...]) -> None:
        """Restart those of ``servers`` that are live. Dead ones get the rules when they restart."""
        live = [server for server in servers if self._cluster.is_live(server)]
        await self._cluster.kill_all(live)
        await self._cluster.start_all(live)

    def _cannot_break(self, rule: str, server: ServerId) -> str | None:
        already = self._cluster.host(server).broken
        if rule in already:
            return f"S{server} breaks {rule} already"
        try:
            broken((*already, rule))
        except ValueError as error:
            return f"S{server}: {error}"
        return self._cluster.not_in_lockstep(server) or self._cluster.paused_objection(server)

    def _cannot_mend(self, rule: str | None, server: ServerId) -> str | None:
        already = self._cluster.host(server).broken
        if not already or (rule is not None and rule not in already):
            return f"S{server} keeps {rule or 'all rules'}"
        return self._cluster.paused_objection(server)
