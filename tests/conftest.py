"""What all tests share: no stopwatch, default signals, an end for each, no process left behind."""

from __future__ import annotations

import asyncio
import faulthandler
import gc
import math
import os
import random
import signal
import sys
import threading
from collections.abc import Iterator
from contextlib import nullcontext, suppress
from itertools import count
from pathlib import Path
from time import monotonic, sleep
from types import SimpleNamespace

import psutil
import pytest

from raft.system.sockets import MAX_UNIX_PATH
from tests.support import environment
from tests.support.deadline import DEADLINE
from tests.support.late_accept import close_late_connections as close_late_connections
from tests.support.pauses import steady_clock as steady_clock
from tests.support.pauses import without_pauses as without_pauses
from tests.support.workers import in_turn
from tests.support.workers import run_folder as run_folder

collect_ignore = ["portable"]
"""The portable set runs only if the command line names it."""

# Hundreds of processes are started, most of them servers: each would compile the same again.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

# A shell ignores these signals for what it starts in the background of a script, and whatever we
# start would inherit that, and never hear its Ctrl-C. A handler is not inherited: this one ignores
# them for us alone.
for _number in (
    number for number in signal.Signals if number.name in ("SIGINT", "SIGQUIT", "SIGHUP")
):
    if signal.getsignal(_number) is signal.SIG_IGN:
        signal.signal(_number, lambda *_: None)


@pytest.fixture(scope="session", autouse=True)
def _own_data(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Let no test see, or change, what whoever runs it has done of the lessons."""
    os.environ["XDG_DATA_HOME"] = str(tmp_path_factory.mktemp("data"))
    os.environ["XDG_CONFIG_HOME"] = str(tmp_path_factory.mktemp("settings"))


@pytest.fixture(scope="session", autouse=True)
def _own_options() -> None:
    """Keep the user's options from a nested pytest. By now, this process has read them."""
    os.environ.pop("PYTEST_ADDOPTS", None)


@pytest.fixture
def tmp_path(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return pytest's folder, or one with a shorter name if a lab's socket would not fit in it."""
    socket = tmp_path / "raftviz-12345678" / "viewers.sock"
    return tmp_path if len(bytes(socket)) <= MAX_UNIX_PATH else tmp_path_factory.mktemp("t")


_test_numbers = count()


@pytest.fixture(autouse=True)
def _fresh_data(_own_data: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Keep a lesson's progress, a theme or a dismissed invitation from reaching the next test.

    The folders are created only when a test saves something.
    """
    folder = tmp_path_factory.getbasetemp() / "users" / str(next(_test_numbers))
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_DATA_HOME", str(folder / "data"))
        patch.setenv("XDG_CONFIG_HOME", str(folder / "settings"))
        yield


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that help to find a test that hangs, or that depends on another."""
    parser.addoption("--limit", type=float, default=600.0, help="Seconds that one test may take.")
    parser.addoption("--shuffle", type=int, metavar="SEED", help="Run the tests in a random order.")


_running: tuple[float, str] = math.inf, ""
"""When the test that runs must have ended, and what to say if it has not."""


def _exploring_seed(config: pytest.Config) -> str | None:
    """Return the seed of ``--hypothesis-seed`` or ``--sample``, which ask for new random inputs."""
    return config.getoption("hypothesis_seed", None)


@pytest.hookimpl(tryfirst=True)  # before the fixtures
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Give a test the same numbers from the module ``random``, whichever tests ran before it."""
    random.seed(ascii((_exploring_seed(item.config), item.name)))


@pytest.fixture(scope="session", autouse=True)
def _seeded_labs() -> Iterator[None]:
    """Have a lab without a seed draw it from the module ``random``, instead of from the system."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.api.options.secrets", SimpleNamespace(randbits=random.getrandbits))
        yield


def _configure_hypothesis(config: pytest.Config) -> None:
    """Draw the same examples for everyone, and never fail because the host is slow."""
    # Not imported above, where its bytecode may not be cached yet: pytest rewrites all its modules.
    from hypothesis import HealthCheck, settings
    from hypothesis.internal.conjecture import providers
    from hypothesis.internal.entropy import deterministic_PRNG

    settings.register_profile(
        "raftviz",
        settings.get_profile("default"),  # not the one that the variable CI selects
        derandomize=_exploring_seed(config) is None,
        database=None,
        deadline=None,
        print_blob=True,
        suppress_health_check=[HealthCheck.too_slow],
    )
    settings.load_profile("raftviz")
    # Hypothesis also draws the constants of all imported modules, so its examples would depend on
    # the tests that a worker has run before. No setting turns that off.
    no_constants = providers.Constants()
    providers._get_local_constants = lambda: no_constants
    with deterministic_PRNG():  # its first use collects all garbage, which later takes seconds
        pass


@pytest.hookimpl(trylast=True)  # after pytest has chosen the colours of its own output
def pytest_configure(config: pytest.Config) -> None:
    """Keep the standard error that is not captured, for a thread that watches the tests."""
    environment.standardize()
    _configure_hypothesis(config)
    if hasattr(config, "workerinput"):
        config.option.no_summary = True  # nobody sees a worker's, and syrupy's takes seconds
    error = os.dup(2)
    threading.Thread(target=_watch, args=[error], name="watch", daemon=True).start()


def pytest_collection() -> None:
    """Do not look for garbage while the tests are loaded: there is hardly any."""
    gc.set_threshold(1_000_000)


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Iterator[None]:
    """Compile each module once. In a new checkout, all workers would do so at the same time."""
    with in_turn(collector.path) if isinstance(collector, pytest.Module) else nullcontext():
        return (yield)


@pytest.hookimpl(tryfirst=True)  # before -m and -k select, and pytest groups by shared fixtures
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Mark the variants before shuffling, so that every order has the same tests."""
    _mark_thorough_variants(items)
    seed = config.getoption("shuffle")
    if seed is not None:
        items.sort(key=lambda item: _shuffled_position(item, seed))


def _shuffled_position(item: pytest.Item, seed: int) -> tuple[float, float]:
    """Return a random sort key that keeps a module's tests together, because they share work.

    The key depends only on the seed and the test's name, so a selection keeps its relative order.
    """
    module, _, _ = item.nodeid.partition("::")
    among_modules = random.Random(f"{seed} {module}").random()
    within_module = random.Random(f"{seed} {item.nodeid}").random()
    return among_modules, within_module


def _mark_thorough_variants(items: list[pytest.Item]) -> None:
    """Leave one case of each test with ``thorough_variants`` in the usual suite."""
    represented = set()
    for item in items:
        marks = {mark.name for mark in item.iter_markers()}
        if "thorough_variants" not in marks or marks & {"thorough", "slow"}:
            continue
        function, _, _ = item.nodeid.partition("[")
        if function in represented:
            item.add_marker("thorough")
        represented.add(function)


def pytest_collection_finish() -> None:
    """Do not look for garbage among thousands of tests: that took a seventh of the time."""
    gc.freeze()
    gc.set_threshold(100_000, 20, 100)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    """Let no test hang: neither an exception nor a signal would end one that waits in `finally`."""
    global _running
    limit = item.config.getoption("limit") * (10 if item.get_closest_marker("slow") else 1)
    _running = monotonic() + limit, f"{item.nodeid} still runs after {limit:g} s"
    try:
        return (yield)
    finally:
        _running = math.inf, ""


def _watch(error: int) -> None:
    while monotonic() < (running := _running)[0]:
        sleep(0.5)
    _give_up(running[1], error)


def pytest_unconfigure(config: pytest.Config) -> None:
    """Look for garbage once, which may hold a file that was left open; pytest would five times."""
    if not hasattr(config, "workerinput"):  # xdist ignores what a worker finds after its last test
        gc.collect()
    gc.freeze()


def _give_up(reason: str, error: int) -> None:
    """Print what every thread and task is doing, and end this process and all that it started.

    With xdist the test counts as failed, and another process goes on with the next.
    """
    with os.fdopen(error, "w") as out:
        print(f"\n{reason}", file=out, flush=True)
        faulthandler.dump_traceback(out)
        for task in gc.get_objects():
            if isinstance(task, asyncio.Task) and not task.done():
                task.print_stack(file=out)
    for process in psutil.Process().children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            process.kill()
    os._exit(1)


@pytest.fixture(scope="session", autouse=True)
def no_process_left_behind() -> Iterator[None]:
    """Whatever the tests started is gone when they end."""
    before = set(psutil.Process().children(recursive=True))
    yield
    left = set(psutil.Process().children(recursive=True)) - before
    _, alive = psutil.wait_procs(filter(_does_not_end_with_us, left), timeout=DEADLINE)
    assert alive == [], f"still running: {[process.cmdline() for process in alive]}"


def _does_not_end_with_us(process: psutil.Process) -> bool:
    """All but what Python's own package starts for itself, which ``tests.support.warm`` uses."""
    try:
        return not any("from multiprocessing." in word for word in process.cmdline())
    except psutil.Error:
        return False  # it is gone
