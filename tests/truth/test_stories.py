"""In random stories of membership changes, each count on the screen is that of the servers' cores.

To try other seeds: ``python -m tests.truth.stories 1000..1299``.
"""

import pytest

from tests.support.cases import slow, thorough
from tests.truth.of_snapshots import SNAPSHOT
from tests.truth.stories import told

USUAL_SEEDS = [0, 7]
THOROUGH_SEEDS = [1, 2, 3, 4]
SLOW_SEEDS = [seed for seed in range(200) if seed not in (*USUAL_SEEDS, *THOROUGH_SEEDS)]


@pytest.mark.parametrize(
    "seed", [*USUAL_SEEDS, *map(thorough, THOROUGH_SEEDS), *map(slow, SLOW_SEEDS)]
)
def test_no_claim_is_false_in_a_story(seed):
    findings = told(seed)
    assert findings.examples == {}
    assert findings.checked["committed_with"]
    assert findings.checked[SNAPSHOT] or seed not in USUAL_SEEDS
