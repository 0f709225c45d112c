"""What the text of each step of the core path claims about its picture.

A claim is a pattern, with the number of times that it occurs in the picture.
"""

from tests.raftviz.presenter.core_path_claims.basics import ELECTIONS, REPLICATION
from tests.raftviz.presenter.core_path_claims.log_safety import CHALLENGES, FIGURE_8, LOG_REPAIR

CLAIMS = {
    "elections": ELECTIONS,
    "replication": REPLICATION,
    "log-repair": LOG_REPAIR,
    "figure-8": FIGURE_8,
    "core-challenges": CHALLENGES,
}
