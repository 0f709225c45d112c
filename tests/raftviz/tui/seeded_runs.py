"""Short runs with random faults, of which some are given at one instant of frozen time."""

from contextlib import asynccontextmanager
from random import Random

from raftviz.api.options import LabOptions
from raftviz.lab.launch.embedded import EmbeddedLab

SEEDS = range(1, 11)
SERVERS = range(1, 6)
ROUNDS = 3
PAUSES_MS = 5, 15, 45, 120
"""From half a hop to more than the interval between two heartbeats."""


def random_commands(seed):
    """Yield an election, and then rounds of a fault, a write, a rival's election and a repair."""
    random = Random(seed)
    yield "advance 700ms"
    for number in range(ROUNDS):
        victim, rival = random.sample(SERVERS, 2)
        fault, repair = random.choice(
            [
                (f"kill {victim}", f"restart {victim}"),
                (f"pause {victim}", f"resume {victim}"),
                (f"isolate {victim}", "heal"),
            ]
        )
        yield from (f"put x {number}", fault, f"advance {random.choice(PAUSES_MS)}ms")
        yield from (f"timeout {rival}", "step", "step", f"advance {random.choice(PAUSES_MS)}ms")
        yield from (repair, f"advance {max(PAUSES_MS)}ms")


@asynccontextmanager
async def played(seed, commands, **options):
    """Yield a lab that has executed the commands in frozen time, and all of its events."""
    options = LabOptions(servers=len(SERVERS), seed=seed, rate=0.0, in_process=True, **options)
    lab = await EmbeddedLab().start(options)
    try:
        events = list(await lab.next_events())
        for command in commands:
            answer = await lab.command(command)
            assert answer.ok or command.startswith("timeout"), answer.text  # a leader refuses
            while events[-1].sequence < answer.sequence:
                events += await lab.next_events()
        yield lab, events
    finally:
        await lab.close()
