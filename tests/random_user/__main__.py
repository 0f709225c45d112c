"""Let a random user operate the explorer, one session for each seed. Exit with 1 if any fails."""

import argparse
import shlex
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from tests.random_user.drawing import draw
from tests.random_user.plan import from_text, to_text
from tests.random_user.session import play
from tests.support.paths import ROOT

COMMAND = "python -m tests.random_user"


def seed_range(text):
    first, _, last = text.partition("..")
    seeds = range(int(first), int(last or first) + 1)
    if not seeds:
        raise argparse.ArgumentTypeError(f"expected a range such as 1..8, not {text}")
    return seeds


def positive(text):
    if int(text) < 1:
        raise argparse.ArgumentTypeError(f"expected at least 1, not {text}")
    return int(text)


def checkout(text):
    if not Path(text, "raftviz").is_dir():
        raise argparse.ArgumentTypeError(f"{text} is not a checkout of raftviz")
    return Path(text).resolve()


def saved_plan(text):
    try:
        return from_text(Path(text).read_text(encoding="utf-8"))
    except OSError as error:
        raise argparse.ArgumentTypeError(f"{text}: {error.strerror}") from None


def parse_options():
    parser = argparse.ArgumentParser(prog=COMMAND, description=__doc__)
    add = parser.add_argument
    add("--seeds", type=seed_range, default="1..4", metavar="A..B", help="both are included")
    add("--actions", type=positive, default=500, metavar="N", help="actions for each seed")
    add("--processes", action="store_true", help="run the servers as processes")
    add("--replay", type=saved_plan, metavar="FILE", help="play the sequence of a failure")
    add("--source", type=checkout, default=ROOT, metavar="CHECKOUT", help="the raftviz to run")
    add("--jobs", type=positive, default=2, metavar="N", help="sessions at a time")
    return parser.parse_args()


def report(name, outcome, source):
    """Print a session's result. For a failure, also save its sequence."""
    count = sum(map(len, outcome.played.bursts))
    opened = shlex.join(["raftviz", *outcome.played.arguments])
    result = f"FAILED: {outcome.failure}" if outcome.failure else "passed"
    print(f"{name} ({opened}), {count} actions: {result}", flush=True)
    if outcome.failure:
        with tempfile.NamedTemporaryFile("w", prefix="random-user-", delete=False) as file:
            file.write(to_text(outcome.played))
        options = shlex.join(["--replay", file.name, "--source", str(source)])
        print(f"to replay: {COMMAND} {options}", flush=True)


def print_counts(title, counts):
    print(f"{title}:")
    for name, count in counts.most_common():
        print(f"{count:8}  {name}")


def main():
    options = parse_options()
    if options.replay:
        plans = {"replay": options.replay}
    else:
        plans = {
            f"seed {seed}": draw(seed, options.actions, processes=options.processes)
            for seed in options.seeds
        }
    start = time.monotonic()
    actions = Counter()
    places = Counter()
    failed = 0
    pool = ThreadPoolExecutor(options.jobs)
    names = {pool.submit(play, plan, source=options.source): name for name, plan in plans.items()}
    try:
        for session in as_completed(names):
            outcome = session.result()
            report(names[session], outcome, options.source)
            actions.update(action.kind for burst in outcome.played.bursts for action in burst)
            places += outcome.places
            if outcome.failure:
                failed += 1
    finally:
        pool.shutdown(cancel_futures=True)
    print_counts("actions", actions)
    print_counts("keys and clicks by the place that received them", places)
    seconds = time.monotonic() - start
    print(f"{actions.total()} actions in {seconds:.0f} s; {failed} of {len(plans)} sessions failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
