"""A signal ends a program also when its event loop is held up."""

import signal
import subprocess
import sys

import pytest

from tests.support.deadline import DEADLINE

PROGRAM = """
import asyncio, signal, time
from raft.system.signals import ended_by

async def main(held_up):
    leave = asyncio.Event()
    with ended_by([signal.SIGTERM], leave.set, seconds={seconds}):
        print("ready", flush=True)
        # A signal that arrives just before a sleep begins is handled only when that sleep ends.
        while held_up:
            time.sleep(0.1)
        await leave.wait()

asyncio.run(main({held_up}))
"""


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("held_up", "status"), [(False, 0), (True, -signal.SIGALRM)])
def test_a_program_ends_in_order_or_else_by_the_kernel(held_up, status):
    program = PROGRAM.format(held_up=held_up, seconds=1.0 if held_up else DEADLINE)
    with subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE) as process:
        assert process.stdout.readline() == b"ready\n"
        process.terminate()
        assert process.wait() == status
