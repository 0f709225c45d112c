"""A command is answered, whatever was done to the lab before, and is done meanwhile."""

import asyncio
import random
import re
from dataclasses import replace

import pytest

from raftviz.api.options import LabOptions
from raftviz.commands.language import TABLE, LabCommand, parse
from raftviz.commands.load import Load
from raftviz.commands.members import MemberCommand
from raftviz.lab.commands.members import CHANGE_SECONDS
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import CommandGiven
from tests.raftviz.conftest import WatchedLab
from tests.support.cases import few

OPTIONS = LabOptions(servers=5, seed=1, in_process=True)
HOUR = 3600.0  # not a deadline: simulated time
"""In slow motion five seconds of the cluster's time are minutes."""
EXAMPLES = [
    example
    for spec in TABLE
    for example in spec.examples
    if isinstance(parse(example), LabCommand) and not isinstance(parse(example), Load)
]
OF_MEMBERS = [text for text in EXAMPLES if isinstance(parse(text), MemberCommand)]


def with_lab(play, options=OPTIONS):
    """Play something as fast as it can go: an hour costs only what happens in it."""

    async def watch(lab):
        watched = WatchedLab(lab)
        try:
            await play(watched)
        finally:
            await watched.close()

    asyncio.run(run_batch(options, watch))


def any_command(rng):
    """Return an example of the table, for any servers."""
    text = rng.choice(rng.choice((EXAMPLES, OF_MEMBERS)))
    return re.sub(r"\b[1-6]\b", lambda _: str(rng.randint(1, 8)), text)


@pytest.mark.thorough
@pytest.mark.parametrize("seed", few(range(1, 13), 4))
def test_every_command_ends_whatever_else_is_done(seed):
    rng = random.Random(seed)
    unanswered = {}

    async def give(lab, number, text):
        unanswered[number] = text
        await lab.client.command(text)
        del unanswered[number]

    async def play(lab):
        given = []
        for number in range(30):
            given.append(asyncio.ensure_future(give(lab, number, any_command(rng))))
            await asyncio.wait(given[-1:], timeout=rng.choice((0, 0.01, 0.3, 5)))
        await asyncio.wait(given, timeout=HOUR)
        assert not lab.ended
        assert unanswered == {}

    with_lab(play, replace(OPTIONS, seed=seed))


@pytest.mark.thorough
def test_a_change_interrupted_by_a_freeze_continues_later_and_is_reported():
    async def play(lab):
        await lab.leader()
        replaced = asyncio.ensure_future(lab.client.command("replace 3 6"))
        await lab.until(lambda view: 6 in view.configuration.learners)
        await lab.do("freeze")
        assert (await replaced).text == "pending: time is frozen"
        await lab.do("thaw")
        done = CommandGiven(
            "replace 3 6",
            True,
            "S6 is a voter now; S3 has left the cluster, and its process has ended",
        )
        await lab.until(lambda view: done in lab.events_of(CommandGiven))

    with_lab(play)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("rate", "seconds"), [("1", CHANGE_SECONDS), ("1/10", 10 * CHANGE_SECONDS)]
)
def test_a_change_that_reaches_no_server_ends_all_the_same(rate, seconds):
    async def play(lab):
        await lab.leader()
        await lab.do("cut client all")
        await lab.do(f"rate {rate}")
        begun = asyncio.get_running_loop().time()
        answer = await lab.client.command("replace 3 6")
        assert answer.text.startswith("it is not known whether S6 is a member: it was not done in")
        assert asyncio.get_running_loop().time() - begun < seconds + 1

    with_lab(play)


def test_no_command_waits_for_a_disk_that_takes_an_hour():
    async def play(lab):
        await lab.leader()
        await lab.do("disk 2 slow 3600s")
        writing = asyncio.ensure_future(lab.client.command("put x 1"))
        await asyncio.sleep(1)
        begun = asyncio.get_running_loop().time()
        await lab.do("disk 3 full")
        assert asyncio.get_running_loop().time() - begun < 10
        await writing

    with_lab(play)


@pytest.mark.thorough
def test_clients_that_are_answered_at_once_leave_time_for_others():
    async def play(lab):
        await lab.do("delay 0ms")
        await lab.leader()
        await lab.do("load 2 clients")
        await asyncio.sleep(0.05)
        assert len(lab.view.operations) > 2, "the clients work"
        await lab.do("load off")

    with_lab(play)
