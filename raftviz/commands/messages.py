"""Commands on single messages in flight: deliver, drop, duplicate, hold, release, bytes."""

from __future__ import annotations

from dataclasses import replace

from raft.core.value import value
from raftviz.commands.syntax.reader import Reader
from raftviz.commands.syntax.spec import CommandSpec, Links, Takes, alone, read_links, written
from raftviz.commands.traits import NOTHING, Access, Purpose, Traits

_INTERVENTION = Traits(
    purpose=Purpose.CHANGE,
    access=Access.GUESTS,
    is_public=True,
    needs=(),
    adds=NOTHING,
    concerns_faults=False,
    may_be_pending=False,
)
_FAULT_OR_REPAIR = replace(_INTERVENTION, concerns_faults=True)
_LISTING = replace(_INTERVENTION, purpose=Purpose.INSPECT)


@value
class Numbered:
    """A command argument that selects messages in flight by their ids, such as ``#12 #13``."""

    numbers: tuple[int, ...]

    def __str__(self) -> str:
        return " ".join(f"#{number}" for number in self.numbers)


Messages = Numbered | Links
"""A command argument that selects messages, either by id or by the network links they are on."""


@written("{verb} {messages}")
class OnMessages:
    """Base class of commands whose only argument selects messages."""

    messages: Messages


@value
class Deliver(OnMessages):
    """``deliver #12`` · ``deliver AppendEntries 2 -> 3``: deliver messages now."""

    traits = _INTERVENTION


@value
class Drop(OnMessages):
    """``drop #12``: drop messages in flight."""

    traits = _INTERVENTION


@value
class Duplicate(OnMessages):
    """``duplicate #12``: send a copy of messages in flight."""

    traits = _INTERVENTION


@written("duplicate {links} {share:percent}")
class Duplication:
    """``duplicate 1 -> 2 10%``: duplicate this fraction of future messages."""

    links: Links
    share: float

    traits = _FAULT_OR_REPAIR


@value
class Hold(OnMessages):
    """The ``hold`` command, which keeps messages in flight, undelivered, until they are released.

    ``hold #12`` holds one message. ``hold AppendEntries 2 -> 3`` also holds future messages.
    """

    traits = _FAULT_OR_REPAIR


@written("hold sent {links}")
class HoldSent:
    """``hold sent AppendEntries 2 -> 3``: hold the messages that are now on a link, but no others.

    They outlast a cut of the link and a restart of either server, as a stray packet may.
    """

    links: Links

    traits = _FAULT_OR_REPAIR


@value
class Release(OnMessages):
    """The ``release`` command, which lets messages that ``hold`` has stopped be delivered.

    Examples: ``release #12``, ``release AppendEntries 2 -> 3``, ``release all``.
    """

    traits = _FAULT_OR_REPAIR


@written("messages")
class ShowMessages:
    """``messages``: list the messages in flight, with their ids."""

    traits = _LISTING


@written("bytes {messages}")
class ShowBytes:
    """``bytes #12`` · ``bytes AppendEntries 1 -> 2``: show the bytes of messages in flight."""

    messages: Messages

    traits = _LISTING


MessageCommand = (
    Deliver | Drop | Duplicate | Duplication | Hold | HoldSent | Release | ShowMessages | ShowBytes
)


def _messages(reader: Reader) -> Messages:
    if reader.has_message:
        return Numbered(reader.messages())
    if reader.at_end:
        reader.fail("messages (#12), or a link (2 -> 3)")
    return read_links(reader, one_side=True)


def _duplicate(reader: Reader) -> MessageCommand:
    if reader.has_message:
        return Duplicate(Numbered(reader.messages()))
    links = read_links(reader, one_side=True, last=False)
    return Duplicate(links) if reader.at_end else Duplication(links, reader.share())


def _hold(reader: Reader) -> MessageCommand:
    if reader.take("sent"):
        return HoldSent(read_links(reader, one_side=True))
    return Hold(_messages(reader))


SPECS: tuple[CommandSpec[MessageCommand], ...] = (
    CommandSpec(
        "deliver #MESSAGE … | deliver [KIND] A -> B",
        "deliver messages in flight now, even ahead of those that are due sooner",
        "deliver #12",
        lambda reader: Deliver(_messages(reader)),
        Takes.MESSAGES,
        more=("deliver AppendEntries 2 -> 3",),
    ),
    CommandSpec(
        "drop #MESSAGE … | drop [KIND] A -> B",
        "drop messages in flight",
        "drop #12",
        lambda reader: Drop(_messages(reader)),
        Takes.MESSAGES,
        more=("drop RequestVote 1 -> 2",),
    ),
    CommandSpec(
        "duplicate #MESSAGE … | duplicate [KIND] A -> B [PERCENT]",
        "duplicate messages in flight, or a percentage of all future ones",
        "duplicate #12",
        _duplicate,
        Takes.MESSAGES,
        more=("duplicate 1 -> 2 10%",),
    ),
    CommandSpec(
        "hold #MESSAGE … | hold [sent] [KIND] A -> B",
        "hold messages until they are released: by number, or all on a link from now on; "
        "with sent, only those now in flight, which then outlast cuts and restarts",
        "hold AppendEntries 2 -> 3",
        _hold,
        Takes.MESSAGES,
        more=("hold #12", "hold sent AppendEntries 2 -> 3"),
    ),
    CommandSpec(
        "release #MESSAGE … | release [KIND] A -> B | release all",
        "release held messages, and stop holding on the given links",
        "release all",
        lambda reader: Release(_messages(reader)),
        Takes.MESSAGES,
        more=("release #12", "release AppendEntries 2 -> 3"),
    ),
    CommandSpec(
        "messages",
        "list the messages in flight, with their numbers",
        "messages",
        alone(ShowMessages),
    ),
    CommandSpec(
        "bytes #MESSAGE … | bytes [KIND] A -> B",
        "show messages in flight as annotated bytes and as JSON",
        "bytes #12",
        lambda reader: ShowBytes(_messages(reader)),
        Takes.MESSAGES,
        more=("bytes AppendEntries 1 -> 2",),
    ),
)
