"""How long the invitation's story takes on 50 seeds, and on how many each of its checks fails.

Run it with `python -m tests.bench.story [FIRST_SEED]`. The recorder's clock makes it repeatable.
"""

from collections import Counter
from statistics import median

from tests.bench.machine import asked
from tests.journeys.guided_story import LARGE, SMALL, GuidedStory, first_start

SEED_COUNT = 50


def measure(size, seeds):
    failures, durations, first_leaders = Counter(), [], []
    for seed in seeds:
        with first_start(size, seed) as audience:
            story = GuidedStory(audience).follow()
        failures.update({check: int(bool(found)) for check, found in story.faults.items()})
        durations.append(story.seconds)
        if len(story.first_candidates) == 1:  # as at a start without a seed
            first_leaders.append(story.first_leader_at)
        faults = {check: found for check, found in story.faults.items() if found}
        print(f"  seed {seed}: {story.seconds:.0f} s", faults or "", flush=True)
    print(f"{size[0]}×{size[1]}, seeds with a fault: {dict(failures)}")
    print(f"first leader: median {median(first_leaders):.1f} s, at most {max(first_leaders):.1f} s")
    print(f"story: median {median(durations):.0f} s, at most {max(durations):.0f} s")


def main():
    first = asked(__doc__, "FIRST_SEED", int, 1)
    for size in SMALL, LARGE:
        measure(size, range(first, first + SEED_COUNT))


if __name__ == "__main__":
    main()
