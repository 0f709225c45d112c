"""The words a minute that the captions ask of a room, in unattended elections and writes.

Run it with `python -m tests.bench.captions [SEEDS]`. The recorder's clock makes it repeatable. A
scene lasts from its first caption to its commit or to a leader at rest, and each word counts once.
"""

import re
from itertools import groupby
from statistics import median
from typing import NamedTuple

from tests.bench.machine import asked
from tests.journeys.audience import audience_of

SIZES = (80, 24), (120, 30)
COMMIT = r"▌ S\d commits index"
AT_REST = r"▌ S\d (sends heartbeats|leads, and)"
REST_SECONDS = 8


class Scene(NamedTuple):
    words: int
    seconds: float

    @property
    def words_a_minute(self):
        return 60 * self.words / self.seconds


def new_words(before, caption):
    """Count the words of a caption, without the headline that was there before its reason."""
    headline = before.removesuffix(".")
    is_continued = bool(before) and caption.startswith(f"{headline}:")
    return len(caption.split()) - (len(headline.split()) if is_continued else 0)


def watch(audience, keys, first_caption, last_caption):
    """Press keys, and measure the scene from one caption to another."""
    start = audience.now
    audience.press(*keys)
    audience.wait_for(first_caption)
    audience.wait_for(last_caption)
    *pictures, last = audience.since(start)
    first = next(picture for picture in pictures if re.search(first_caption, picture.caption))
    shown = pictures[pictures.index(first) :]
    captions = [caption for caption, _ in groupby(picture.caption for picture in shown)]
    words = sum(map(new_words, ["", *captions], captions))
    audience.pause(REST_SECONDS)
    return Scene(words, last.time - first.time)


def scenes_of(size, seed):
    with audience_of(size, seed) as audience:
        audience.wait_for(AT_REST)
        audience.pause(REST_SECONDS)
        write = watch(audience, ["w", "Enter"], "appends", COMMIT)
        election = watch(audience, ["k"], "starts an election", AT_REST)
    return {"election": election, "write": write}


def main():
    seeds = range(1, asked(__doc__, "SEEDS", int, 20) + 1)
    for size in SIZES:
        runs = [scenes_of(size, seed) for seed in seeds]
        for name in ("election", "write"):
            rates = [run[name].words_a_minute for run in runs]
            seconds = median(run[name].seconds for run in runs)
            print(
                f"{size[0]}×{size[1]} {name:9} {median(rates):4.0f} words a minute",
                f"(at most {max(rates):.0f}), {seconds:.1f} s",
            )


if __name__ == "__main__":
    main()
