"""Gives the manual's demo, and keeps a proof of each stop."""

import re

from tests.journeys.audience import audience_of
from tests.journeys.plans import PAGE, read_plan
from tests.journeys.proofs import proof_of

HEADING = "A 15-minute demo"
NEXT = "PgDn"
GLANCE = 1.0
"""The seconds within which a row's cues must appear."""
MAX_PAUSE_IN_ROW = 10
"""The most seconds between the keys of one row of the plan."""


def audience_of_demo(size, record=None):
    command, _ = read_plan(HEADING)
    assert command == "raftviz --seed 7 --delay-spread 3ms --rate 0"
    return audience_of(size, seed=7, record=record, delay_spread=0.003, rate=0.0)


def give_demo(audience, pause, page=PAGE):
    """Press the plan's keys, check its cues, and return the proofs of its stops and its rows."""
    _, rows = read_plan(HEADING, page)
    proofs = []
    for minute, (keys, cues) in enumerate(rows):
        for number, key in enumerate(keys, start=1):
            press = audience.next if key == NEXT else audience.press
            press(key)
            audience.pause(min(pause, MAX_PAUSE_IN_ROW))
            if key == NEXT or number == len(keys):
                proofs.append(proof_of(audience, f"demo/minute {minute}, key {number}"))
        audience.pause(pause + GLANCE)
        for cue in ("frozen", *cues):
            assert audience.picture.shows(re.escape(cue)), f"{cue}:\n{audience.picture.text}"
    return proofs
