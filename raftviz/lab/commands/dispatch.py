"""Passes each command to the handler of its family.

Handlers run one at a time. A handler whose command takes longer (a client operation, a membership
change) returns an awaitable, which completes concurrently with later commands. The events that a
command causes precede its answer in the stream.

A text with line breaks is a script, one command per line. The lab plays it, rather than the
viewer, so that no time passes between its lines.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, get_args

from raft.deterministic.loop import until_idle
from raftviz.api.cue import parse_cue
from raftviz.api.lab import Answer
from raftviz.commands import language as cmd
from raftviz.commands.availability import refusal
from raftviz.commands.begin import BeginCommand
from raftviz.commands.chaos import ChaosCommand
from raftviz.commands.clients import ClientCommand
from raftviz.commands.hosts import HostCommand
from raftviz.commands.language import CommandText
from raftviz.commands.load import LoadCommand
from raftviz.commands.members import MemberCommand
from raftviz.commands.messages import MessageCommand
from raftviz.commands.network import NetworkCommand
from raftviz.commands.rules import RuleCommand
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.servers import ServerCommand
from raftviz.commands.status import ShowStatus
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.targets import CommandRefused, ConditionUnmet
from raftviz.commands.teach import Teach
from raftviz.commands.time import TimeCommand
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.cluster.context import Context
from raftviz.lab.commands.chaos import ChaosHandler
from raftviz.lab.commands.clients import ClientHandler
from raftviz.lab.commands.hosts import HostHandler
from raftviz.lab.commands.load import LoadHandler
from raftviz.lab.commands.members import MembershipHandler
from raftviz.lab.commands.messages import MessageHandler
from raftviz.lab.commands.network import NetworkHandler
from raftviz.lab.commands.rules import RuleHandler
from raftviz.lab.commands.scripts import ScriptHandler
from raftviz.lab.commands.servers import ServerHandler
from raftviz.lab.commands.time import TimeHandler
from raftviz.model.events import CommandBegun, CommandGiven, StepTaught
from raftviz.model.text.logs import status_text
from raftviz.recording.changes import is_change

MAX_SHOWN_TEXT = 2000
"""The most characters of a command's text that are copied into an event."""

_Handler = Callable[[Any], Awaitable[str | Awaitable[str]]]
"""The type of a function that executes one family of commands. It returns the text of the answer,
or an awaitable of that text. The function and the awaitable may raise CommandRefused."""


class Dispatcher:
    """Executes commands on one cluster.

    ``log_command`` receives the number and the text of each command that a fork must replay.
    """

    def __init__(self, context: Context, log_command: Callable[[int, str], object]) -> None:
        self._log_command = log_command
        self._time = context.time
        self._stream = context.stream
        self.last_number = 0
        """The number of the latest command; 0 before the first."""
        self._handler_lock = asyncio.Lock()
        self._scripts = ScriptHandler(context, self._run_command)
        chaos = ChaosHandler(
            context, lambda text: self._run_command(CommandText(text), from_chaos=True)
        )
        families: dict[object, _Handler] = {
            ServerCommand: ServerHandler(context).execute,
            HostCommand: HostHandler(context).execute,
            RuleCommand: RuleHandler(context).execute,
            MemberCommand: MembershipHandler(context).execute,
            NetworkCommand: NetworkHandler(context).execute,
            MessageCommand: MessageHandler(context).execute,
            ClientCommand: ClientHandler(context).execute,
            LoadCommand: LoadHandler(context).execute,
            ChaosCommand: chaos.execute,
            TimeCommand: TimeHandler(context, self._scripts.interrupt_waits).execute,
            ScriptCommand: self._scripts.execute,
            ShowStatus: self._show_status,
            Teach: self._announce_step,
        }
        self._handlers: dict[object, _Handler] = {
            kind: handler
            for family, handler in families.items()
            for kind in get_args(family) or (family,)
        }

    async def execute(self, lines: list[CommandText]) -> Answer:
        """Execute a command or a script, which may end with a cue."""
        first, *rest = lines
        cue = parse_cue(rest[-1].text) if rest else None
        announces_step = not rest and isinstance(first.parsed, Teach) and first.parsed.lesson
        then_hold = self._time.rests_after_command if announces_step else cue is not None
        with self._time.command_in_flight(then_hold=then_hold):
            if cue is not None and cue.is_step and len(rest) == 1:
                following = CommandText(cue.following) if cue.following else None
                return await self._scripts.play_line(first, following)
            return await (self._scripts.play(lines) if rest else self._run_command(first))

    async def _run_command(self, line: CommandText, *, from_chaos: bool = False) -> Answer:
        """Log and dispatch one command, and emit the events that report it.

        Commands ``from_chaos`` are neither numbered nor logged: a replay derives them from the
        seed of ``chaos on``.
        """
        text, command, number = line.text, line.parsed, 0
        # The class may see the list of commands, and ``teach`` carries the teacher's notes.
        is_private = isinstance(command, Teach)
        if not from_chaos:
            await until_idle()  # everything else that is due now comes first, in a replay too
            self.last_number += 1
            number = self.last_number
        try:
            if isinstance(command, CommandError):
                raise cmd.without_screen(command)
            if number and not isinstance(command, ScriptCommand):
                self._log_command(number, text)
            if number and not is_private:
                begun = CommandBegun(number, text[:MAX_SHOWN_TEXT])
                self._stream.announce(begun, is_change=is_change(command))
            answer = Answer(True, await self._dispatch(command, from_chaos=from_chaos))
        except (CommandError, CommandRefused, ServerStartError) as error:
            answer = Answer(False, str(error), is_unmet=isinstance(error, ConditionUnmet))
        except OSError as error:  # from the real host, such as a full disk
            answer = Answer(False, error.strerror or str(error))
        if not is_private:
            self._stream.emit(CommandGiven(text[:MAX_SHOWN_TEXT], answer.ok, answer.text, number))
        return answer

    async def _dispatch(self, command: cmd.Command, *, from_chaos: bool) -> str:
        """Call the command's handler under the lock. Await any awaitable it returns, unlocked."""
        if reason := refusal(command, self._stream.view.settings.supports):
            raise CommandRefused(reason)
        if from_chaos and self._time.is_passing:  # the step that holds the lock waits for this
            result = await self._handle(command)
        else:
            async with self._handler_lock:
                with self._time.handling():
                    result = await self._handle(command)
        return result if isinstance(result, str) else await result

    async def _handle(self, command: cmd.Command) -> str | Awaitable[str]:
        result = await self._handlers.get(type(command), _refuse)(command)
        try:
            await until_idle()  # the command's immediate events precede its answer
        except asyncio.CancelledError:
            if isinstance(result, Coroutine):
                result.close()  # it will never be awaited
            raise
        return result

    async def _show_status(self, command: ShowStatus) -> str:
        return status_text(self._stream.view)

    async def _announce_step(self, command: Teach) -> str:
        self._stream.emit(
            StepTaught(command.lesson, command.step, command.notes, command.is_waiting)
        )
        return "announced to all viewers"


async def _refuse(command: cmd.Command) -> str:
    """Refuse a command that does not act on a running cluster."""
    name = cmd.verb(command)
    if isinstance(command, BeginCommand):
        raise CommandRefused(f"in a script, {name} has to be the first command")
    raise CommandRefused(f"{name} is for viewers, not for the lab")
