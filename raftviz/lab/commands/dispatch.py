"""The laboratory itself: commands in, events out.

Commands that change the lab are carried out one after the other. What takes longer (an operation of
a client) begins in its turn, and then goes on beside other commands. Whatever a command causes is
in the stream before its answer.

A text with line breaks is a script: one command a line. It is played here, and not by whoever gave
it, so that no time passes between its lines.
"""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Awaitable, Callable, Coroutine

from raft.deterministic.loop import until_idle
from raftviz.api.lab import Answer
from raftviz.commands import language as cmd
from raftviz.commands.targets import CommandRefused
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

MAX_SHOWN_TEXT = 2000
"""The stream repeats at most this many characters of a command."""


class Dispatcher:
    """Hands each command to the family that it belongs to, and tells how it went."""

    def __init__(self, context: Context, note: Callable[[int, str], object]) -> None:
        self._note = note
        self._command_in_flight = context.time.command_in_flight
        self._stream = context.stream
        self._servers = ServerHandler(context)
        self._machines = HostHandler(context)
        self._rules = RuleHandler(context)
        self._members = MembershipHandler(context)
        self._network = NetworkHandler(context)
        self._messages = MessageHandler(context)
        self._clients = ClientHandler(context)
        self._load = LoadHandler(context)
        self._chaos = ChaosHandler(context, self._carry_out)
        self._time = TimeHandler(context)
        self._scripts = ScriptHandler(context, self._give)
        self._numbers = itertools.count(1)
        self._turn = asyncio.Lock()

    async def execute(self, text: str) -> Answer:
        """Carry out a command in the command language, or a script of them; say how it went."""
        with self._command_in_flight():
            return await (self._scripts.play(text) if "\n" in text else self._give(text))

    async def _give(self, text: str) -> Answer:
        """Carry out a command that is not of the laboratory's own making."""
        await until_idle()  # all else that is due at this moment comes first, also the next time
        return await self._carry_out(text, next(self._numbers))

    async def _carry_out(self, text: str, number: int = 0) -> Answer:
        is_private = False
        try:
            command = cmd.parse(text)
            # The class may see the list of commands, and ``teach`` carries the teacher's notes.
            is_private = isinstance(command, cmd.Teach)
            if number and not isinstance(command, cmd.ScriptCommand):
                self._note(number, text)
            if number and not is_private:
                self._stream.emit(CommandBegun(number, text[:MAX_SHOWN_TEXT]))
            answer = Answer(True, await self._obey(command))
        except (cmd.CommandError, CommandRefused, ServerStartError) as error:
            answer = Answer(False, str(error))
        except OSError as error:  # of the machine that this runs on: a disk that is full, say
            answer = Answer(False, error.strerror or str(error))
        if not is_private:
            self._stream.emit(CommandGiven(text[:MAX_SHOWN_TEXT], answer.ok, answer.text, number))
        return answer

    async def _obey(self, command: cmd.Command) -> str:
        async with self._turn:
            done = await self._begin(command)
            try:
                await (
                    until_idle()
                )  # what it caused at this moment is in the stream before its answer
            except asyncio.CancelledError:  # then nobody waits for what is left of it
                if isinstance(done, Coroutine):
                    done.close()
                raise
        return done if isinstance(done, str) else await done

    async def _begin(self, command: cmd.Command) -> str | Awaitable[str]:
        """Carry out a command, or that part of it during which no other may begin."""
        if isinstance(command, cmd.ServerCommand):
            return await self._servers.execute(command)
        if isinstance(command, cmd.HostCommand):
            return await self._machines.execute(command)
        if isinstance(command, cmd.RuleCommand):
            return await self._rules.execute(command)
        if isinstance(command, cmd.MemberCommand):
            return await self._members.execute(command)
        if isinstance(command, cmd.NetworkCommand):
            return await self._network.execute(command)
        if isinstance(command, cmd.MessageCommand):
            return await self._messages.execute(command)
        if isinstance(command, cmd.ClientCommand):
            return self._clients.execute(command)
        if isinstance(command, cmd.LoadCommand):
            return await self._load.execute(command)
        if isinstance(command, cmd.ChaosCommand):
            return self._chaos.execute(command)
        if isinstance(command, cmd.TimeCommand):
            return await self._time.execute(command)
        if isinstance(command, cmd.ScriptCommand):
            return self._scripts.execute(command)
        if isinstance(command, cmd.Teach):
            self._stream.emit(StepTaught(command.lesson, command.step, command.notes))
            return "announced to all viewers"
        if isinstance(command, cmd.BeginCommand):
            name = str(command).split()[0]
            raise CommandRefused(f"in a script, {name} has to be the first command")
        raise CommandRefused(f"{str(command).split()[0]} is for viewers, not for the laboratory")
