"""Runs one operator with one seed."""

from __future__ import annotations

import logging
from collections.abc import Awaitable, Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Any
from unittest.mock import patch

from tests.random_operator.careless import CarelessOperator
from tests.random_operator.checker import Checker
from tests.random_operator.correct import CorrectOperator
from tests.random_operator.meddling import MeddlingOperator
from tests.random_operator.network import RUNNING_ON, Network
from tests.random_operator.releases import CURRENT, Release, earlier
from tests.random_operator.site import Site

Scenario = Callable[[Site], Awaitable[None]]

OPERATORS: dict[str, Scenario] = {
    "careless": lambda site: CarelessOperator(site).run(),
    "correct": lambda site: CorrectOperator(site).run(),
    "meddling": lambda site: MeddlingOperator(site).run(),
}


class _SiteLog(logging.Handler):
    def __init__(self, site: Site, lines: list[str]) -> None:
        super().__init__()
        self._site = site
        self._lines = lines

    def emit(self, record: logging.LogRecord) -> None:
        line = f"{self._site.network.time():7.3f} S{RUNNING_ON.get()} {record.getMessage()}"
        self._lines.append(line)
        if record.levelno >= logging.WARNING:
            self._site.warnings.append(line)


@contextmanager
def _logging_to(handler: logging.Handler, release: Release) -> Iterator[None]:
    """Capture a release's log, without its warning that the network is slow."""
    logger = logging.getLogger(release.__name__)
    level = logger.level
    logger.setLevel(logging.INFO)
    logger.addHandler(handler)
    try:
        with patch.object(release.Config, "timing_warning", lambda *_: None):
            yield
    finally:
        logger.removeHandler(handler)
        logger.setLevel(level)


def run(operator: str, seed: int) -> tuple[Checker, list[str]]:
    return run_scenario(OPERATORS[operator], seed)


def run_scenario(scenario: Scenario, seed: int) -> tuple[Checker, list[str]]:
    """Return what the checker saw, and the log of the operator and all servers."""
    network = Network(seed)
    site = Site(network)
    lines: list[str] = []
    handler = _SiteLog(site, lines)

    def report(_: object, context: dict[str, Any]) -> None:
        site.report_exception(context.get("exception") or RuntimeError(context["message"]))

    network.set_exception_handler(report)
    try:
        with ExitStack() as stack:
            for release in dict.fromkeys((CURRENT, earlier())):
                stack.enter_context(_logging_to(handler, release))
            network.run_until_complete(scenario(site))
            network.run_until_complete(site.close())
    finally:
        network.shutdown()
    return site.checker, lines
