"""Runs raftviz with the given arguments, and prints how many transports are open at the end."""

import runpy
from asyncio import proactor_events

transports = []
create = proactor_events._ProactorBasePipeTransport.__init__
close = proactor_events.BaseProactorEventLoop.close


def create_and_remember(transport, *arguments, **options):
    transports.append(transport)
    create(transport, *arguments, **options)


def count_and_close(loop):
    print(f"{sum(pipe._sock is not None for pipe in transports)} of {len(transports)} are open")
    close(loop)


proactor_events._ProactorBasePipeTransport.__init__ = create_and_remember
proactor_events.BaseProactorEventLoop.close = count_and_close
runpy.run_module("raftviz", run_name="__main__")
