"""The simulation version, which identifies the run that a seed produces.

Links, saved scenarios, exported lessons and experiment results store a seed instead of events.
They also store this version, so that a release that simulates differently can say so.
"""

from __future__ import annotations

SIMULATION_VERSION = 1
"""The version of the simulation's behaviour, which is stored with a seed.

Increment it when a seed starts to produce other roles, terms or logs, or produces them at other
times. The golden traces in ``tests/compatibility`` fail when that happens.
"""
UNSTATED_VERSION = 1
"""The simulation version of a file that has a seed but states no version."""
MAX_SIMULATION_VERSION = 9999


def version_notice(version: int, what: str) -> str:
    """Return a warning if ``what`` comes from another simulation version, else an empty string."""
    if version == SIMULATION_VERSION:
        return ""
    return (
        f"{what} was made with simulation version {version} and this raftviz has version "
        f"{SIMULATION_VERSION}: the run may differ"
    )
