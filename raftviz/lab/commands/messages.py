"""Handles the commands on single messages: deliver, drop, duplicate, hold, release, bytes."""

from __future__ import annotations

from raft.deterministic.loop import until_idle
from raft.wire.layout import WORD, words_of
from raftviz.commands import messages as cmd
from raftviz.commands.messages import Messages, Numbered
from raftviz.commands.syntax.spec import Links
from raftviz.commands.targets import CommandRefused
from raftviz.lab.cluster.context import Context
from raftviz.lab.cluster.stepper import name_flight
from raftviz.lab.commands.network import arrows, between
from raftviz.lab.network.in_flight import Delivery
from raftviz.model.events import DropReason
from raftviz.model.link_rules import CLIENT, LinkId, share_text
from raftviz.model.text.json import message_json
from raftviz.model.text.messages import message_text
from raftviz.model.text.servers import end_text

MAX_SHOWN = 3
"""The most messages that are listed in the answer to a command such as ``drop`` or ``hold``."""
MAX_WORDS = 60
MAX_JSON = 1000
"""The most characters of a message's JSON form that the ``bytes`` command shows."""
MAX_WITH_COPIES = 2000
"""The limit on messages in flight above which the ``duplicate`` command is refused. Each use of the
command can double their number."""


class MessageHandler:
    """Handles the commands on messages in flight, and the rules that hold or duplicate them."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._fabric = context.fabric
        self._traffic = context.fabric.traffic

    async def execute(self, command: cmd.MessageCommand) -> str:
        if self._context.time.frozen:
            # A server may have reported sending a message that the fabric has not yet read.
            await until_idle()
        match command:
            case cmd.Deliver(messages):
                return await self._deliver(self._find(messages))
            case cmd.Drop(messages):
                found = self._find(messages)
                self._traffic.lose(found, DropReason.BY_HAND)
                return f"lost: {_shown(found)}"
            case cmd.Duplicate(messages):
                found = self._find(messages)
                if len(found) + len(self._traffic.flights) > MAX_WITH_COPIES:
                    raise CommandRefused(f"more than {MAX_WITH_COPIES} messages would be in flight")
                copies = [self._fabric.duplicate(flight) for flight in found]
                numbers = ", ".join(f"#{copy}" for copy in copies)
                return f"duplicated as {numbers}: {_shown(found)}"
            case cmd.Duplication(links, share):
                for link in (wanted := self._links(links)):
                    self._fabric.rule(link, links.kind, duplication=share)
                return f"doubles {share_text(share)}: {arrows(wanted)}"
            case cmd.Hold(messages):
                return self._hold(messages)
            case cmd.HoldSent(links):
                found = self._find(links)
                for flight in found:
                    self._traffic.hold(flight, by_hand=True, set_aside=True)
                return f"held: {_shown(found)}"
            case cmd.Release(messages):
                return self._release(messages)
            case cmd.ShowMessages():
                return self._show()
            case cmd.ShowBytes(messages):
                return "\n\n".join(map(_bytes, self._find(messages)[:MAX_SHOWN]))

    # --- Which messages ----------------------------------------------------------------------

    def _find(self, messages: Messages) -> list[Delivery]:
        """Return the messages in flight that a command selects. Raises CommandRefused if none.

        Messages that are selected by link are ordered by arrival time.
        """
        if isinstance(messages, Links):
            found = sorted(self._on(self._links(messages), messages.kind))
            if not found:
                kind = messages.kind or "message"
                raise CommandRefused(f"no {kind} is in flight there; messages lists what is")
            return found
        return [self._numbered(number) for number in messages.numbers]

    def _numbered(self, number: int) -> Delivery:
        flight = self._traffic.flights.get(number)
        if flight is None:
            raise CommandRefused(f"#{number} is not in flight; messages lists those that are")
        return flight

    def _on(self, links: list[LinkId], kind: str) -> list[Delivery]:
        wanted, flights = set(links), self._traffic.flights.values()
        return [f for f in flights if (f.src, f.dst) in wanted and kind in ("", f.kind)]

    def _links(self, links: Links) -> list[LinkId]:
        if links.everywhere:
            return self._fabric.server_links
        return between(links, self._context.view)

    # --- Actions -----------------------------------------------------------------------------

    async def _deliver(self, found: list[Delivery]) -> str:
        arrived = [flight for flight in found if self._traffic.deliver(flight)]
        if self._context.time.frozen:
            await until_idle()
        if len(arrived) < len(found):
            lost = [flight for flight in found if flight not in arrived]
            return f"lost, the receiver is unavailable: {_shown(lost)}"
        return f"arrived: {_shown(arrived)}"

    def _hold(self, messages: Messages) -> str:
        if isinstance(messages, Numbered):
            held = [f for f in self._find(messages) if self._traffic.hold(f, by_hand=True)]
            return f"held: {_shown(held)}" if held else "already held"
        links = self._links(messages)
        changed = [link for link in links if self._fabric.rule(link, messages.kind, held=True)]
        kind = messages.kind or "every message"
        return f"held from now on, {kind}: {arrows(changed)}" if changed else "already held"

    def _release(self, messages: Messages) -> str:
        """Release held messages. If links are named, also stop holding later messages there."""
        if isinstance(messages, Numbered):
            found, ended = self._find(messages), False
        else:
            links = list(self._fabric.links) if messages.everywhere else self._links(messages)
            found = self._on(links, messages.kind)
            rule = self._fabric.rule
            ended = bool([link for link in links if rule(link, messages.kind, held=False)])
            # Messages on a stalled link are released only by healing it.
            found = [f for f in found if not self._fabric.links[f.src, f.dst].of(f.kind).stalled]
        waiting = [flight for flight in found if flight.held]
        for flight in waiting:
            self._fabric.release(self._traffic.flights[flight.message_id])
        if waiting:
            return f"released: {_shown(waiting)}"
        if not ended:
            raise CommandRefused("nothing is held there")
        return "nothing is held there any more"

    # --- The list ----------------------------------------------------------------------------

    def _show(self) -> str:
        now = self._context.time.clock.now()
        flights = sorted(self._traffic.flights.values())
        lines = [f"{_line(flight)}, {_when(flight, now)}" for flight in flights]
        return "\n".join(lines) if lines else "no message is in flight"


def _line(flight: Delivery) -> str:
    if flight.message is not None:
        return f"#{flight.message_id}  {message_text(flight.message)}"
    ends = f"{end_text(flight.src)} → {end_text(flight.dst)}"
    return f"#{flight.message_id}  {ends}  {flight.kind}"


def _bytes(flight: Delivery) -> str:
    """Return an annotated hex dump of a message, and its size as JSON."""
    words = words_of(flight.raw)
    lines = [f"{_line(flight)}: {len(flight.raw)} bytes"]
    for index, word in enumerate(words[:MAX_WORDS]):
        lines.append(f"{index * WORD:4}  {word.data.hex(' ')}  {word.meaning}")
    if len(words) > MAX_WORDS:
        lines.append(f"      … and {WORD * (len(words) - MAX_WORDS):,} bytes more")
    if flight.message is not None:
        text = message_json(flight.message)
        lines.append(f"as JSON {len(text.encode())} bytes: {text[:MAX_JSON]}")
    return "\n".join(lines)


def _when(flight: Delivery, now: float) -> str:
    if flight.held:
        return "held"
    return f"due in {max(flight.due - now, 0.0) * 1000:.4g} ms"


def _shown(flights: list[Delivery]) -> str:
    shown = [f"#{f.message_id} {name_flight(f)} to {_end(f)}" for f in flights[:MAX_SHOWN]]
    left = len(flights) - len(shown)
    return "; ".join([*shown, f"and {left} more"] if left else shown)


def _end(flight: Delivery) -> str:
    return "the client" if flight.dst == CLIENT else f"S{flight.dst}"
