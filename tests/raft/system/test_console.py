"""The console events of Windows end a program in order, or else its watchdog ends it."""

import subprocess
import sys

import pytest

from tests.support.deadline import DEADLINE

pytestmark = pytest.mark.skipif(sys.platform != "win32", reason="only Windows has console events")

CTRL_C, CTRL_BREAK, CTRL_CLOSE = 0, 1, 2

# The thread does what Windows does: it calls the routine, and ends the process if that returns
# after CTRL_CLOSE_EVENT. A real event would reach every process on the console.
PROGRAM = f"""
import asyncio, os, sys, threading, time
from raft.system import win32
from raft.system.signals import EXIT_SIGNALS, ended_by

def deliver(event):
    if not win32._ROUTINE(event) or event == 2:
        os._exit(99)

async def main(event, hangs):
    leave = asyncio.Event()
    with ended_by(EXIT_SIGNALS, leave.set, seconds=0.2 if hangs else {DEADLINE}):
        threading.Thread(target=deliver, args=(event,), daemon=True).start()
        if hangs:
            time.sleep(1000)
        await leave.wait()
    print("in order")

asyncio.run(main(*map(int, sys.argv[1:])))
"""


def run(event, hangs):
    command = [sys.executable, "-c", PROGRAM, str(event), str(int(hangs))]
    done = subprocess.run(command, input="", capture_output=True, text=True, timeout=DEADLINE)
    return done.returncode, done.stdout, done.stderr


@pytest.mark.parametrize("event", [CTRL_C, CTRL_BREAK, CTRL_CLOSE])
def test_a_console_event_ends_a_program_in_order(event):
    assert run(event, hangs=False) == (0, "in order\n", "")


def test_the_watchdog_ends_a_program_that_hangs():
    assert run(CTRL_C, hangs=True) == (1, "", "")
