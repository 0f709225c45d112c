"""Commands that break a rule of Raft on purpose, and restore it."""

from __future__ import annotations

from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.reader import Reader, ReadingError, Selector, Servers, format_servers
from raftviz.commands.syntax.spec import CommandSpec, Takes
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits

_CHANGE_OF_RULES = Traits(
    purpose=Purpose.CHANGE,
    access=Access.USER,
    is_public=True,
    needs=(needs.BREAKABLE_RULES,),
    adds=NOTHING,
    concerns_faults=True,
    may_be_pending=False,
)


@value
class Break:
    """``break vote-twice`` · ``break vote-twice in 2 3``: make servers break a rule."""

    rule: str
    servers: Servers

    traits = _CHANGE_OF_RULES

    def __str__(self) -> str:
        return f"break {self.rule}{_where(self.servers)}"


@value
class Mend:
    """``mend`` · ``mend vote-twice`` · ``mend vote-twice in 2``: restore broken rules."""

    rule: str | None
    servers: Servers

    traits = _CHANGE_OF_RULES

    def __str__(self) -> str:
        rule = "" if self.rule is None else f" {self.rule}"
        return f"mend{rule}{_where(self.servers)}"


RuleCommand = Break | Mend


def rule_names() -> tuple[str, ...]:
    """Return the names of all rules that can be broken."""
    from raft.testing.mutants.catalogue import catalogue

    return tuple(catalogue())


def _where(servers: Servers) -> str:
    return "" if servers is Selector.ALL else f" in {format_servers(servers)}"


def read_rule(reader: Reader) -> str:
    """Consume the name of a rule."""
    column = reader.column
    word = reader.word("a rule (help rules lists them)").text.lower().replace("_", "-")
    names = rule_names()
    if word not in names:
        raise ReadingError(column, "a rule (help rules lists them)", names)
    return word


def _in(reader: Reader) -> Servers:
    return reader.servers() if reader.take("in") else Selector.ALL


def _mend(reader: Reader) -> Mend:
    if reader.take("in"):
        return Mend(None, reader.servers())
    return Mend(None if reader.at_end else read_rule(reader), _in(reader))


def rules_help() -> str:
    """Return the help that lists each breakable rule and the resulting misbehaviour."""
    from raft.testing.mutants.catalogue import catalogue

    rules = catalogue().values()
    width = max(len(rule.name) for rule in rules)
    lines = [f"  {rule.name:<{width}}  {rule.section}: {rule.what}" for rule in rules]
    return "\n".join(("rules that can be broken:", *lines))


SPECS: tuple[CommandSpec[RuleCommand], ...] = (
    CommandSpec(
        "break RULE [in SERVERS]",
        "restart servers, keeping their data, so that they break a rule of Raft",
        "break vote-twice in 2 3",
        lambda reader: Break(read_rule(reader), _in(reader)),
        Takes.RULE,
    ),
    CommandSpec(
        "mend [RULE] [in SERVERS]",
        "restart servers with a broken rule restored, or with all rules restored",
        "mend",
        _mend,
        Takes.RULE,
    ),
)
