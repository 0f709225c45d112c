"""Commands for membership changes and leadership transfer."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TypeVar

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.commands import needs
from raftviz.commands.syntax.reader import Reader, ReadingError, Selector, Servers, format_servers
from raftviz.commands.syntax.spec import CommandSpec, Takes, written
from raftviz.commands.traits import NOTHING, Access, Growth, Purpose, Traits

Made = TypeVar("Made", bound="Change")

_NEW = "the number of a new server"

_ENTRIES_OF_LEARNER = 1
_ENTRIES_OF_VOTERS = 2
"""A change of the voters appends the joint configuration, and then the new one (§6)."""

_REQUEST = Traits(
    purpose=Purpose.CHANGE,
    access=Access.USER,
    is_public=True,
    needs=(needs.MEMBERSHIP,),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=True,
)
_CHANGE_OF_VOTERS = replace(_REQUEST, adds=Growth(entries=_ENTRIES_OF_VOTERS))


@value
class Add:
    """``add 6``: start a server, and make it a voter once it has caught up.

    ``add 6 as learner`` leaves it a learner.
    """

    server: ServerId
    learner: bool = False

    @property
    def traits(self) -> Traits:
        entries = _ENTRIES_OF_LEARNER + (0 if self.learner else _ENTRIES_OF_VOTERS)
        return replace(_REQUEST, adds=Growth(entries=entries, server=self.server))

    def __str__(self) -> str:
        return f"add {self.server}{' as learner' if self.learner else ''}"


@written("{verb} {server:servers}")
class OnMember:
    """Base class of commands whose argument is one server (several for ``promote``)."""

    server: Servers


@value
class Change(OnMember):
    """Base class of the commands that promote, demote or remove a member of the cluster.

    Unless ``force`` is set, the change is refused if its quorum would depend on a dead server.
    """

    force: bool = False

    def __str__(self) -> str:
        return f"{OnMember.__str__(self)}{' by force' if self.force else ''}"


@value
class Promote(Change):
    """``promote 6`` · ``promote 6 7``: make learners voters in one configuration change (§6)."""

    traits = _CHANGE_OF_VOTERS


@value
class Demote(Change):
    """``demote 3``: make a voter a learner, which still receives the log."""

    traits = _CHANGE_OF_VOTERS


@value
class Remove(Change):
    """``remove 3`` · ``remove leader``: remove a server from the configuration, then stop it."""

    traits = _CHANGE_OF_VOTERS


@written("replace {old:servers} {new}")
class Replace:
    """``replace 3 6``: add the new server, and remove the old one once the new one is a voter."""

    old: Servers
    new: ServerId

    @property
    def traits(self) -> Traits:
        entries = _ENTRIES_OF_LEARNER + 2 * _ENTRIES_OF_VOTERS  # a promotion, and then a removal
        return replace(_REQUEST, adds=Growth(entries=entries, server=self.new))


@value
class Members:
    """``members 3 4 5``: make these servers the only voters, in one configuration change (§6).

    The other voters are removed, but their processes keep running. ``force`` is as for ``Change``.
    """

    voters: Servers
    force: bool = False

    traits = _CHANGE_OF_VOTERS

    def __str__(self) -> str:
        return f"members {format_servers(self.voters)}{' by force' if self.force else ''}"


@value
class Transfer(OnMember):
    """``transfer 4``: transfer leadership to a server."""

    traits = _REQUEST


MemberCommand = Add | Promote | Demote | Remove | Replace | Members | Transfer


def _new_server(reader: Reader) -> ServerId:
    column = reader.column
    found = reader.one_server()
    if isinstance(found, Selector):
        raise ReadingError(column, _NEW)
    return found[0]


def _change(
    kind: type[Made], read_servers: Callable[[Reader], Servers] = Reader.one_server
) -> Callable[[Reader], Made]:
    return lambda reader: kind(read_servers(reader), force=reader.take_phrase("by", "force"))


def _members(reader: Reader) -> Members:
    return Members(reader.servers_then(), force=reader.take_phrase("by", "force"))


SPECS: tuple[CommandSpec[MemberCommand], ...] = (
    CommandSpec(
        "add SERVER [as learner]",
        "start a new server; it becomes a voter once it has caught up with the log",
        "add 6",
        lambda reader: Add(_new_server(reader), learner=reader.take_phrase("as", "learner")),
        Takes.SERVERS,
        more=("add 6 as learner",),
    ),
    CommandSpec(
        "promote SERVERS [by force]",
        "make learners voters, all in one configuration change",
        "promote 6",
        _change(Promote, Reader.servers_then),
        Takes.SERVERS,
        more=("promote 6 7",),
    ),
    CommandSpec(
        "demote SERVER [by force]",
        "make a voter a learner, which receives the log but does not vote",
        "demote 3",
        _change(Demote),
        Takes.SERVERS,
    ),
    CommandSpec(
        "remove SERVER [by force]",
        "remove a server from the configuration, and stop it once that is committed",
        "remove 3",
        _change(Remove),
        Takes.SERVERS,
        more=("remove 3 by force",),
    ),
    CommandSpec(
        "replace OLD NEW",
        "add a new server, and remove the old one once the new one is a voter",
        "replace 3 6",
        lambda reader: Replace(reader.one_server(), _new_server(reader)),
        Takes.SERVERS,
    ),
    CommandSpec(
        "members SERVERS [by force]",
        "make these the only voters, through C_old,new if several change; removed servers run on",
        "members 3 4 5",
        _members,
        Takes.SERVERS,
        more=("members 3 4 5 by force",),
    ),
    CommandSpec(
        "transfer SERVER",
        "transfer leadership to a server (thesis §3.10)",
        "transfer 4",
        lambda reader: Transfer(reader.one_server()),
        Takes.SERVERS,
    ),
)
