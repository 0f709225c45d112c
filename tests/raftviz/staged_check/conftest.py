import pytest


@pytest.fixture(autouse=True)
def _fast_starts(forked_programs):
    """A staged check starts its programs again for each scenario."""
